// Which services an automatic rollback leaves on their new definition. A newer image of a database may have converted
// its files, and the old one could not read them. These are pure functions of what Docker runs, so any leader decides
// alike, also about a service that an earlier, superseded deploy has changed.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "app/versions/mix.h"
#include "records/apps_report.h"

namespace terrace::node {

// Returns the services with local volumes that have another version than the record's good one.
std::vector<ServiceView> services_ahead(const AppRecord& record, std::vector<ServiceView> services);

// Returns whether one of them could be kept, but has neither run well nor failed yet. `now` is wall time.
bool has_undecided_service(const AppRecord& record, const std::vector<ServiceView>& ahead, Duration now);

struct RollbackChoice {
  std::map<std::string, NewDefinition> kept;  // by their names in the good version
  std::set<std::string> reverted;             // as in AppRecord
};

// `versions` has the good one, and those of `ahead` that can be read. The result points into it.
RollbackChoice choose_rollback(const std::string& app, const AppRecord& record, const std::vector<ServiceView>& ahead,
                               const std::map<std::string, ReadVersion>& versions);

// Returns sentences for a service of AppRecord::reverted that has failed the rollback.
std::string old_image_advice(const AppRecord& record, const std::string& service);

}  // namespace terrace::node
