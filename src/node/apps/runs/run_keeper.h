// Performs the steps that node/apps/runs/runs.h decides. Runs on the swarm leader.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "app/render/listing.h"
#include "node/apps/registry/login_updater.h"
#include "node/apps/runs/runs.h"
#include "node/apps/state/observed_state.h"
#include "node/apps/state/stack_settings_cache.h"
#include "records/catalog.h"
#include "records/storage/bucket_store.h"
#include "records/storage/cached_record.h"

namespace terrace::node {

// The jobs on data, whose runs are no copies of services.
class DataRuns {
 public:
  virtual ~DataRuns() = default;
  virtual std::optional<std::vector<Run>> wanted_runs() const = 0;  // see RunView::data_runs
  virtual AppStops stops() const = 0;
  // Fails with kRefused if the run can never start.
  virtual Task<Result<nlohmann::json>> spec_of(Run run) = 0;
};

// What the operators have asked for. See RunView.
struct RunRequests {
  std::vector<Run> runs;
  std::set<std::string> deferred;
  std::map<std::string, std::string> cancelled;
};

class RunKeeper {
 public:
  struct Parts {
    const Clock& clock;
    BucketStore& store;
    DockerEngine& docker;
    const ObservedState& observed;
    const VolumeLedger& volumes;
    LoginUpdater& logins;
    Log& log;
    std::function<std::string()> swarm;  // returns RunView::swarm
    const StackSettingsCache& stacks;
    Listing cluster;  // what the listings of all applications have in common
  };
  explicit RunKeeper(Parts parts) : parts_(std::move(parts)), book_(parts_.store, kRunBook) {}

  // Reads the book, unless it is cached.
  Task<Status<>> load() { return book_.load(); }
  // The book must be loaded, and the observed state newer than the book.
  Task<Status<>> reconcile(DataRuns& data, RunRequests requests);
  // Makes the next deploy of the application run its migrations again.
  Task<Status<>> undo_migrations(std::string app);

  bool is_loaded() const { return book_.is_loaded(); }
  bool has_stored_book() const { return book_.has_existed(); }
  const RunBook& book() const { return book_.value(); }

 private:
  RunView view(const DataRuns& data, RunRequests requests) const;
  const Service* service_named(const std::string& name) const;
  Task<Status<>> write(RunBook next);
  // Returns the spec of the run's service. Fails with kRefused if the run must not start at all.
  Task<Result<nlohmann::json>> admitted_spec(Run run);
  // Returns the specs by the runs' names, and ends the refused runs in the step's book.
  Task<std::map<std::string, nlohmann::json>> admit(RunStep& step, DataRuns& data);
  Task<Status<>> create(Run run, nlohmann::json spec, Duration decided);
  Task<Status<>> end_service(std::string name, bool removes);

  Parts parts_;
  CachedRecord<RunBook> book_;
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
