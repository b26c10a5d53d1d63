#include "cluster/leader_requests.h"

#include "cluster/wake_nodes.h"

namespace terrace::cluster {

namespace {

constexpr Duration kLongestBlindWait = std::chrono::seconds(30);

bool is_failed_read(const Error& error) {
  return error.code == Error::kOther || error.code == Error::kDenied || error.code == Error::kDamaged ||
         error.code == Error::kNotFound;
}

}  // namespace

Error with_doubt(Error error, const std::string& doubt) {
  if (error.code != Error::kOther) return error;
  return {Error::kTimeout, error.message, error.detail + "\n\n" + doubt};
}

void notify_swarm_leader(const Cluster& cluster, Reporter& reporter) {
  const Status<> notified = cluster.write(kAppsNotification, {cluster.random.uuid()});
  if (!notified.ok())
    reporter.warn(
        "The change is stored, but may be late",
        "The swarm leader finds it within an hour, because the notification failed. " + sentences_of(notified.error()));
  wake_etcd_nodes(cluster);
}

Status<> send_request(const Cluster& cluster, Reporter& reporter, Leader leader,
                      const std::function<Status<>()>& write) {
  const bool is_for_swarm = leader == Leader::kSwarm;
  const char* doubt = is_for_swarm
                          ? "The operation may be stored, and would then run within an hour. \"terrace apps\" "
                            "shows an operation that waits. The same deploy, backup or restore is safe to repeat."
                          : "The operation may be stored, and would then run. The command is safe to repeat.";
  if (const Status<> written = write(); !written.ok()) return Failure{with_doubt(written.error(), doubt)};
  if (is_for_swarm) {
    notify_swarm_leader(cluster, reporter);
  } else {
    wake_etcd_nodes(cluster);
  }
  return {};
}

Status<> await_leader(const Cluster& cluster, Reporter& reporter, const WaitOptions& options,
                      const std::string& continues, const std::function<Result<Poll>()>& probe) {
  const Duration began = cluster.now();
  Duration last_read = began;
  const Status<> waited = wait_until(cluster.loop, reporter, options, [&]() -> Result<Poll> {
    Result<Poll> poll = probe();
    if (poll.ok() || !is_failed_read(poll.error())) {
      last_read = cluster.now();
      return poll;
    }
    if (poll.error().code != Error::kOther || cluster.now() - last_read >= kLongestBlindWait ||
        cluster.now() - began >= options.timeout)
      return fail_with(Error::kTimeout, poll.error().message, poll.error().detail);
    reporter.progress("Waiting for a response from AWS");
    return Poll::kWaiting;
  });
  if (waited.ok()) return {};
  Error error = waited.error();
  if (error.code == Error::kInterrupted) error.detail = continues;
  if (error.code == Error::kTimeout) error.detail += (error.detail.empty() ? "" : "\n\n") + continues;
  return Failure{error};
}

}  // namespace terrace::cluster
