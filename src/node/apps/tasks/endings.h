// Judges the replicas to which Docker gives no further task. Docker goes by exit codes, but a server also exits with 0
// when Docker stops it, and Docker counts a drain as a retry. So only a task that has ended by itself stays ended.
#pragma once

#include <cstdint>
#include <vector>

#include "node/apps/tasks/slots.h"

namespace terrace::node {

// The value of kSupervisedLabel on a service that another one needs healthy.
inline constexpr const char* kNeededServer = "server";
// Keeps the result of looks_like_server() after the tasks are gone.
inline constexpr const char* kDoneServerLabel = "terrace.done-server";

enum class Ending : uint8_t {
  kNone,  // the slot has a task, or is not judged
  kDone,
  kFailed,
  kStopped,    // it must start again
  kUndecided,  // its node has not told yet who has ended it
};

Ending ending_of(const Service& service, const Slot& slot);

// Returns whether the service is restarted after each exit with 0.
bool is_never_done(const Service& service);

// Returns whether a task's node has rejected it, or could not start its container.
bool has_not_run(const SwarmTask& task);

// Returns whether a task has exited with 0, and that is the end of its work.
bool is_done(const Service& service, const SwarmTask& task);

// Returns whether a service that is done, or one of its replicas, was probably meant to keep running.
bool looks_like_server(const Service& service, const std::vector<Slot>& slots);

// Changes a spec so that Docker replaces the tasks that have ended. One that fails at once does not pause that.
void run_again(nlohmann::json& spec);

}  // namespace terrace::node
