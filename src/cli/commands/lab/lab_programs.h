// The programs of this machine that a lab runs in place of the nodes' own.
#pragma once

#include <string>
#include <vector>

#include "cli/commands/commands.h"

namespace terrace::cli {

// Returns the psql next to the server on PATH, or else next to Debian's newest, or an empty string. Debian's psql on
// PATH is a script.
std::string find_psql(Context& context);

// Returns the versions of those of etcd, dockerd, haproxy and psql that are named: "etcd 3.6.18, Docker 28.5.2".
std::string program_versions(Context& context, const std::vector<std::string>& programs);

}  // namespace terrace::cli
