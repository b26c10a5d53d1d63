// The number of workers follows what the services need. Pure functions of what Docker says; node/apps/workers.h
// carries out what they decide.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/apps/tasks.h"

namespace terrace::node {

// How many more workers the tasks need that have found no place for a minute; 0 where none would help. `why` names one
// of their services and Docker's reason.
struct Need {
  uint64_t workers = 0;
  std::string why;
};
Need missing_workers(const DockerView& docker, Duration now);

// The worker that has least to do, where the others have room for all of its tasks: its instance.
std::optional<std::string> spare_worker(const DockerView& docker);

}  // namespace terrace::node
