// Judges what becomes of the requests. It knows what was sent and cancelled, and which files were replaced. It never
// asks the product whether a change is due, or whether an application must stay stopped.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "records/pending.h"
#include "simulation/scenario.h"

namespace terrace::simulation {

class RequestJudge {
 public:
  explicit RequestJudge(Scenario& scenario) : scenario_(scenario) {}

  // `is_restoring` is what its sender sees: a restore of the application is going on.
  void send(const std::string& app, const Change& change, int64_t time, bool is_restoring) {
    const bool ends_stop = change.action == "deploy" && must_stay_stopped(app) && !is_restoring;
    changes_.push_back({app, change.id, change.action, ends_stop ? restores_.at(app).id : "", time});
  }
  void cancel(const std::string& id) { drop(find(id), kCancelled); }
  // The change is part of the state that the swarm leader rolls out.
  void apply(const std::string& id, bool is_removed) {
    Sent& change = find(id);
    if (change.fate == kCancelled || change.fate == kRefused)
      scenario_.violated("the dropped change " + id + " takes effect");
    const bool is_new = std::exchange(change.fate, kApplied) == kWaiting;
    if (is_new && !is_removed && must_stay_stopped(change.app) && restores_.at(change.app).id == change.ends_restore)
      restores_.erase(change.app);
  }
  void refuse(const std::string& id) {
    Sent& change = find(id);
    if (change.fate != kWaiting) return;
    const bool lacks_app = (change.action == "scale" || change.action == "restart") && !is_deployed_before(change);
    const bool is_stopped = must_stay_stopped(change.app) && restores_.at(change.app).id != change.ends_restore;
    if (!lacks_app && (!is_stopped || change.action == "remove"))
      scenario_.violated("the " + change.action + " " + id + " is refused without a cause");
    drop(change, kRefused);
  }
  // No request waits any more.
  void check_all_ended() {
    for (const Sent& each : changes_) {
      if (each.fate == kWaiting) scenario_.violated("the " + each.action + " " + each.id + " is lost");
    }
  }

  // A request has reached Docker, or the data.
  void note_effect(const PendingRequest& request) {
    int64_t& last = last_effects_[request.app];
    const int64_t place = request.type == PendingRequest::kChange ? find(request.id).place : request.sent;
    if (last > place) scenario_.violated(request.title() + " takes effect after a later request");
    last = std::max(last, request.sent);
  }

  // A restore of so many copies begins to replace files, or has replaced those of one.
  void begin_swap(const std::string& app, const std::string& job, size_t copies) {
    if (begun_.insert(job).second) restores_[app] = {job, copies};
  }
  void swap(const std::string& app, const std::string& copy) {
    const auto restore = restores_.find(app);
    if (restore == restores_.end()) return;
    restore->second.replaced.insert(copy);
    if (restore->second.replaced.size() == restore->second.copies) restores_.erase(restore);
  }
  bool must_stay_stopped(const std::string& app) const { return restores_.contains(app); }
  // Returns the restore that keeps it so.
  std::string stopped_by(const std::string& app) const { return must_stay_stopped(app) ? restores_.at(app).id : ""; }
  void use_data(const std::string& app, const std::string& how) {
    if (must_stay_stopped(app)) scenario_.violated(how + " with half-restored data");
  }

  // The cluster is gone.
  void forget() {
    changes_.clear();
    restores_.clear();
  }

 private:
  enum Fate : uint8_t { kWaiting, kApplied, kCancelled, kRefused };
  struct Sent {
    std::string app;
    std::string id;
    std::string action;
    std::string ends_restore;  // whose failure its sender has seen
    int64_t place = 0;         // the latest in the order that it may have had
    Fate fate = kWaiting;
  };
  struct Restore {
    std::string id;
    size_t copies = 0;
    std::set<std::string> replaced = {};
  };

  Sent& find(const std::string& id) { return *std::ranges::find(changes_, id, &Sent::id); }
  // The changes that wait share the place of the last one. What has passed them stays ahead if that one is dropped.
  void drop(Sent& dropped, Fate fate) {
    dropped.fate = fate;
    for (Sent& each : changes_) {
      if (each.app == dropped.app && each.fate == kWaiting) each.place = std::max(each.place, dropped.place);
    }
  }
  bool is_deployed_before(const Sent& change) const {
    bool is_deployed = false;
    for (const Sent* each = changes_.data(); each != &change; ++each) {
      if (each->app != change.app || each->fate == kCancelled || each->fate == kRefused) continue;
      if (each->action != "scale" && each->action != "restart") is_deployed = each->action != "remove";
    }
    return is_deployed;
  }

  Scenario& scenario_;
  std::vector<Sent> changes_;
  std::map<std::string, int64_t> last_effects_;  // when their requests were sent, by application
  std::map<std::string, Restore> restores_;      // that have not replaced all copies, by application
  std::set<std::string> begun_;
};

}  // namespace terrace::simulation
