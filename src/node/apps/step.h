// What the keeper does next about one application: a pure function of what is wanted, how far it is, and how Docker's
// services are. node/apps/applications.cpp carries it out.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/apps/documents.h"
#include "node/apps/tasks.h"

namespace terrace::node {

struct AppView {
  std::optional<WantedApp> wanted;
  std::optional<AppRecord> record;
  std::vector<ServiceView> services;
  Stamps secrets;     // as the record's parameters are now; those that are gone are missing
  std::string alarm;  // one that goes off now, of a service's label; empty for none
  int64_t now = 0;    // seconds since 1970
};

enum class AppMove : uint8_t {
  kNothing,
  kDeploy,  // give `next.target` to Docker
  kNote,    // only write `next`
  kRemove,  // take its services away
  kForget,  // they are gone: drop what is written down
};

struct AppStep {
  AppMove move = AppMove::kNothing;
  AppRecord next;  // for kDeploy without what only the rendering tells
};

AppStep next_step(const AppView& view);

// What follows where the target of `record` does not run: back to the last good version, or nothing more to do.
AppStep step_after_failure(const AppRecord& record, const std::string& why, int64_t now);

}  // namespace terrace::node
