// Asks the swarm leader a question that changes nothing. Both the question and the answer are objects in the bucket.
#pragma once

#include <string>
#include "base/age.h"
#include "cluster/apps/apps.h"
#include "cluster/wait.h"
#include "cluster/wake_nodes.h"

namespace terrace::cluster {

struct Asking {
  std::string subject;  // "the logs"
  Duration timeout = std::chrono::minutes(2);
  bool has_woken = false;  // the etcd nodes. Once is enough: each notification keeps the leader awake.
};

// The keys of both records lack only an ID.
template <typename Request, typename Answer>
Result<Answer> ask_leader(Apps& apps, Asking& asking, const Record<Request>& requests, const Request& request,
                          const Record<Answer>& answers) {
  Loop& loop = apps.cluster.loop;
  const std::string id = apps.cluster.random.uuid();
  TRY(apps.run("Requesting " + asking.subject, requests.of(id).write(apps.store(), request)));
  TRY(apps.run("Requesting " + asking.subject, kAppsNotification.write(apps.store(), {id})));
  if (!std::exchange(asking.has_woken, true)) wake_etcd_nodes(apps.cluster);
  std::optional<Answer> answer;
  const WaitOptions wait{.interval = std::chrono::milliseconds(40),
                         .max_interval = std::chrono::milliseconds(500),
                         .timeout = asking.timeout,
                         .timed_out = {Error::kTimeout, "The swarm is not responding",
                                       "No manager has sent " + asking.subject + " in " + elapsed_text(asking.timeout) +
                                           ". To see why, run \"terrace status\"."}};
  pause(loop, apps.reporter, wait.interval);
  const Status<> waited = wait_until(loop, apps.reporter, wait, [&]() -> Result<Poll> {
    answer = TRY(apps.run("Reading " + asking.subject, answers.of(id).read(apps.store()))).value;
    return answer ? Poll::kDone : Poll::kWaiting;
  });
  // If this fails, the leader deletes it later.
  (void)loop.run(apps.store().erase(answer ? answers.of(id).key : requests.of(id).key));
  if (!waited.ok() && waited.error().code == Error::kTimeout) TRY(apps.require_recent(TRY(apps.report())));
  TRY(waited);
  return std::move(*answer);
}

}  // namespace terrace::cluster
