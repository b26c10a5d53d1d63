// The requests of an application that wait or run, as the swarm leader reports them, and the request to cancel one.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/clock.h"
#include "records/apps/app_changes.h"
#include "records/apps/runs.h"
#include "records/data/data_report.h"

namespace terrace::inline records {

struct DataRequest;

struct PendingRequest {
  enum Type : uint8_t { kChange, kRun, kJob };  // kChange is an AppChange, and kJob a DataJob

  std::string app;
  std::string id;
  Type type = kChange;
  std::string kind = {};     // "deploy", "run", "migration", "restore"
  std::string subject = {};  // a version, a service, a backup or a volume; may be empty
  std::string who = {};
  int64_t sent = 0;                    // milliseconds since 1970. Requests take effect in this order
  std::string doing = {};              // empty until it begins
  std::set<std::string> awaited = {};  // the IDs of the requests that it waits for
  int64_t waits_since = 0;             // for those, in seconds since 1970
  std::string why_final = {};          // sentences about what happens next, once it can't be cancelled
  bool is_stopping = false;            // it is cancelled or over, but a task or its cleanup has not ended
  std::string obstacle = {};           // what is in its way outside of the requests: "the node i-1 is down"
  std::string node = {};               // a move: from where
  std::string target = {};             // a move: to where; empty if the swarm leader chooses

  std::string title() const;  // "the run 1a2b3c4d (web)"
  std::string cancel_command() const { return "terrace apps cancel " + app + " " + id; }
};

inline int64_t whole_milliseconds(Duration time) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
}

// These return a request as its sender has stored it.
PendingRequest pending_change(const std::string& app, const AppChange& change);
PendingRequest pending_change(const std::string& app, const DesiredApp& desired);
PendingRequest pending_run(const Run& run);
PendingRequest pending_job(const std::string& id, const DataRequest& request);

// Returns the ID by which an operator names a change.
std::string short_request_id(const std::string& request);

// Its key names what is cancelled. That key is next to the request's own, so the same policies allow both.
struct CancelRequest {
  std::string who;
};

void describe(Fields& fields, PendingRequest& request);
void describe(Fields& fields, CancelRequest& request);

}  // namespace terrace::inline records
