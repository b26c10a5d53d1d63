// The provisioners "file" and "remote-exec", which work on another machine
// (https://developer.hashicorp.com/terraform/language/resources/provisioners/connection).
#pragma once

#include <functional>
#include <string>

#include "base/loop.h"
#include "base/processes.h"
#include "base/random.h"
#include "base/task.h"
#include "diag/diagnostic.h"
#include "lang/value.h"

namespace terrace::apply {

struct RemoteEffects {
  Processes& processes;
  Loop& loop;
  Random& random;
  std::function<bool()> is_interrupted;
};

// Runs a provisioner of `type`. `config` is a value of schema::provisioner(type), including its `connection`. Local
// paths are relative to `directory`. `print` receives one line at a time.
Task<Diagnostics> remote_provisioner(RemoteEffects effects, std::string type, lang::Value config, std::string directory,
                                     std::function<void(const std::string&)> print);

}  // namespace terrace::apply
