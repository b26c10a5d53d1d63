// Performs the steps that node/database/rotation.h decides, one at a time and in the background. Runs on the swarm
// leader.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/loop.h"
#include "node/database/database_effects.h"
#include "node/database/database_url.h"
#include "node/runtime/warn_once.h"
#include "records/catalog.h"

namespace terrace::node {

class DatabaseKeeper {
 public:
  // Returns whether a service, task, run or deploy of an application may have a version of its secret.
  using IsUsed = std::function<bool(const std::string& app, const std::string& version)>;

  DatabaseKeeper(const Clock& clock, TaskGroup& tasks, DurableStore& store, DatabaseEffects& effects, Log& log,
                 DatabasePolicy policy = {})
      : clock_(clock), tasks_(tasks), store_(store), effects_(effects), log_(log), policy_(policy) {}

  // Starts the next step for one of `apps`, unless a step is running. What `is_used` knows must have been observed
  // after the last step ended.
  void reconcile(const std::set<std::string>& apps, const IsUsed& is_used);
  bool is_busy() const { return is_busy_; }
  const DatabaseBook& book() const { return book_; }
  // Makes the keeper read its book, the secrets and the requests again, once it has no step to take.
  void expect_requests() { should_read_ = true; }

  std::vector<SwarmProblem> problems() const;
  // Returns the message that concerns an application's database, or an empty string.
  std::string problem_of(const std::string& app) const;

 private:
  using Outcome = Task<Status<>>;

  int64_t now() const;
  DatabaseRecord record_of(const std::string& app) const;
  DatabaseView view_of(const std::string& app, const IsUsed& is_used) const;
  void start(Outcome work);
  Task<void> run_in_background(Outcome work);
  Outcome read();
  Outcome write(std::string app, DatabaseRecord record);
  Outcome perform(std::string app, DatabaseStep step);
  Outcome set_password(std::string app, DatabaseRecord record);
  Outcome send_url(std::string app, std::string url);
  Outcome remove_password(std::string app, DatabaseRecord after);
  Outcome record_failure(std::string app, DatabaseRecord record, std::string error);

  const Clock& clock_;
  TaskGroup& tasks_;
  DurableStore& store_;
  DatabaseEffects& effects_;
  Log& log_;
  DatabasePolicy policy_;
  WarnOnce warnings_{log_};

  std::set<std::string> apps_;
  DatabaseBook book_;
  StoredObject book_object_;
  std::map<std::string, StoredUrl> urls_;  // these three by application
  std::map<std::string, RotationRequest> requests_;
  std::map<std::string, SwarmProblem> problems_;
  int64_t read_ = 0;  // when the last successful read() began
  bool must_read_ = true;
  bool should_read_ = false;
  bool is_busy_ = false;
  // Failures that the book can't hold, because it or the secrets can't be read or written.
  int64_t failures_ = 0;
  int64_t retry_ = 0;
  std::string error_;
};

}  // namespace terrace::node
