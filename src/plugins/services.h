// The effects and settings that all parts of the plugin host share.
#pragma once

#include "plugins/host.h"

namespace terrace::plugins {

struct Services {
  Loop& loop;
  Readiness& readiness;
  FileSystem& files;
  Random& random;
  Log& log;
  HostSettings settings;
};

}  // namespace terrace::plugins
