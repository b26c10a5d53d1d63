// Runs an operation of src/cluster for a command. Its steps, questions, interrupts and errors are the same for all.
#pragma once

#include "cli/run/aws_access.h"
#include "cli/run/signals.h"
#include "cluster/cluster_directory.h"

namespace terrace::cli {

struct AwsAccessOwner {
  AwsAccess aws_access;
};

// The cluster of the working directory, with this process as its host.
struct ClusterAccess : AwsAccessOwner, cluster::Directory {
  explicit ClusterAccess(Context& context, bool json = false)
      : AwsAccessOwner{AwsAccess(context, json)}, Directory(aws_access.host) {}
};

// Calls `operation` with a ClusterAccess. It returns a Status, or a Result with the exit code. Prints its error, and
// returns the exit code. Ctrl-C ends the process.
template <typename Operation>
int run_query(Context& context, bool json, Operation operation) {
  ClusterAccess access(context, json);
  return context.exit_code(operation(access));
}

// The same for an operation that changes something or waits. Ctrl-C lets it end its step, and release its locks.
template <typename Operation>
int run_change(Context& context, bool json, Operation operation) {
  const Signals signals(context);
  return run_query(context, json, std::move(operation));
}

// Prints the error of a request to a leader. Returns 2 if the request may still run, otherwise 1.
inline int request_exit_code(const Context& context, const Status<>& done, bool is_stored = false) {
  if (done.ok()) return 0;
  context.fail(done.error());
  return done.error().code == Error::kTimeout || (is_stored && done.error().code == Error::kInterrupted) ? 2 : 1;
}

}  // namespace terrace::cli
