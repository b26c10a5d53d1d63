// Performs the steps that node/apps/runs/runs.h decides. Runs on the swarm leader.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "node/apps/registry/login_updater.h"
#include "node/apps/runs/runs.h"
#include "node/apps/state/observed_state.h"
#include "node/runtime/bucket_store.h"

namespace terrace::node {

class RunKeeper {
 public:
  struct Parts {
    const Clock& clock;
    BucketStore& store;
    DockerEngine& docker;
    const ObservedState& observed;
    LoginUpdater& logins;
    Log& log;
    std::function<std::string()> swarm;  // returns RunView::swarm
  };
  explicit RunKeeper(Parts parts) : parts_(std::move(parts)) {}

  // Reads the book, unless it is cached.
  Task<Status<std::string>> load();
  // The book must be loaded, and the observed state newer than the book.
  Task<Status<std::string>> reconcile();
  // Discards the cache.
  void reset() { etag_.reset(); }
  // Makes the next pass look for requests.
  void expect_requests() { lists_requests_ = true; }

  bool is_loaded() const { return etag_.has_value(); }
  const RunBook& book() const { return book_; }

 private:
  RunView view() const;
  const nlohmann::json* service_named(const std::string& name) const;
  Task<Status<std::string>> read_requests();
  Task<Status<std::string>> write(RunBook book);
  Task<Status<std::string>> delete_recorded_requests();
  Task<Status<std::string>> create(Run run, Duration decided);
  Task<Status<std::string>> end_service(std::string name, bool removes);

  Parts parts_;
  RunBook book_;
  std::optional<std::string> etag_;  // empty if the object does not exist; nullopt if it must be read
  std::vector<Run> requests_;
  bool lists_requests_ = true;
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
