// What the pages on applications show, beyond the swarm leader's report. A part that can't be read has its error.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/apps/apps.h"
#include "cluster/apps/load_reader.h"
#include "records/data/backups.h"

namespace terrace::cluster {

class AppsPast {
 public:
  void update(const Result<Apps>& apps);

  Result<AppHistory> history = AppHistory();
  Result<LoadSamples> load = LoadSamples();  // of a week

 private:
  LoadReader reader_;
};

// What costs requests for each application, and so is read only for a page that somebody looks at.
struct AppExtras {
  std::string crashed = {};                                    // a service; empty for none
  std::optional<Result<LogResponse>> lines = {};               // its last ones
  std::optional<Result<std::vector<AppBackup>>> backups = {};  // the oldest first
};
AppExtras read_extras(Apps& apps, const AppsReport& report, const AppReport& app);

}  // namespace terrace::cluster
