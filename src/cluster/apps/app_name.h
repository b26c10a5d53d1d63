// Asks the cluster what app_choice.h needs, and words its stops.
#pragma once

#include <optional>
#include <string>

#include "cluster/apps/apps.h"
#include "cluster/apps/project/app_choice.h"
#include "cluster/apps/project/folder.h"

namespace terrace::cluster {

struct AppName {
  std::string name;
  Candidates candidates;
  bool is_given = false;  // by -name
  // If set, the deploy ends with this error unless it changes nothing.
  std::optional<Error> unless_equal = {};

  // Returns the record to store with a request. `present` is the application's, which may have changed since the
  // choice.
  Result<std::optional<ProjectOrigin>> record_over(const DesiredApp& present) const;
};

// The settings must have been read.
Result<AppName> choose_name(Apps& apps, const AppFolder& folder);

}  // namespace terrace::cluster
