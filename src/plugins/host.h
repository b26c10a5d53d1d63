// Runs external providers: plugins that serve calls on a socket. A terrace process has one PluginHost, which starts and
// stops all plugins.
#pragma once

#include <memory>
#include <string>

#include "base/clock.h"
#include "base/file_system.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/random.h"
#include "base/readiness.h"

namespace terrace::plugins {

struct HostSettings {
  std::string terraform_version;  // reported to providers
  std::string cache;              // the folder of cached schemas; empty disables the cache
  int parallelism = 10;           // concurrent calls per plugin
};

class PluginHost {
 public:
  // Starts nothing until a provider is created.
  PluginHost(Loop& loop, Readiness& readiness, FileSystem& files, Random& random, Log& log, HostSettings settings);
  // Stops all plugins that still run.
  ~PluginHost();
  PluginHost(const PluginHost&) = delete;
  PluginHost& operator=(const PluginHost&) = delete;

  // Asks all plugins to cancel their operations, on the first Ctrl-C.
  void interrupt();

  struct Impl;
  Impl& impl() { return *impl_; }

 private:
  std::unique_ptr<Impl> impl_;
};

}  // namespace terrace::plugins
