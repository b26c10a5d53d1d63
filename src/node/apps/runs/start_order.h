// Orders a rollout by depends_on. A service goes to Docker, and a migration runs, as soon as its own conditions hold.
// The first part of a rollout plans the waits, and the record keeps those that are left.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "app/composition.h"
#include "records/apps_report.h"

namespace terrace::node {

struct RolloutPlan {
  std::set<std::string> changing = {};    // the services that it changes or starts
  std::set<std::string> migrations = {};  // that it runs
  // The changing services that serve now, or take the place of one that does. Each also waits for the migrations,
  // unless one of those needs it.
  std::set<std::string> serving = {};
};

// Each migration has an entry. So has an unchanged service that stands between two changing ones.
Waits plan_waits(const AppServices& services, const RolloutPlan& plan);

// Returns the migrations of a record that may run, or have run.
std::vector<std::string> due_migrations(const std::string& app, const AppRecord& record, const RunBook& runs);

struct RolloutView {
  const std::string& app;
  const AppRecord& record;
  const std::vector<ServiceView>& services;
  const RunBook& runs;
  Duration now;  // wall time
};

// Returns the record's waits without those whose conditions hold.
Waits remaining_waits(const RolloutView& view);

}  // namespace terrace::node
