// Scripts that a node runs when something of its has changed: those of its configuration, and those of the
// applications.
#pragma once

#include <string>

#include "base/file_system.h"
#include "base/log.h"
#include "base/loop.h"

namespace terrace::node {

// Runs the files of a folder by name, one after the other, each for five minutes at most: itself where it may be
// executed, else by /bin/sh. What they print is in this program's log. One that fails does not keep the next from
// running; the result says which did, and how they ended. A folder that is not there has none.
//
// They run once a `version`: the file `record` tells which one's have. Where they were interrupted they begin anew,
// three times at most: a hook may be what ends this process, or the machine.
Task<std::string> run_hooks_once(Loop& loop, FileSystem& files, Log& log, std::string folder, std::string version,
                                 std::string record);

}  // namespace terrace::node
