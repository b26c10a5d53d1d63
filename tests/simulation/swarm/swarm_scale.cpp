// Counts the requests of the swarm agents in a large cluster without faults.
#include <algorithm>

#include "simulation/swarm/swarm_world.h"

namespace terrace::simulation {

namespace {

constexpr Duration kScaleTimeout = std::chrono::minutes(10);
constexpr Duration kSteadyFor = std::chrono::minutes(1);

}  // namespace

// Returns the time until every node has its role and no other entry is left.
Task<Duration> SwarmWorld::until_settled() {
  const Duration begin = now();
  while (!over_ && !settled()) {
    if (now() - begin > kScaleTimeout) violated("the swarm does not settle");
    co_await loop_.sleep(std::chrono::seconds(1));
  }
  co_return now() - begin;
}

Task<void> SwarmWorld::play_scale(int workers, SwarmLoad* load) {
  loop_.spawn(heartbeat());
  for (int i = 0; i < chaos.managers; ++i) launch("etcd");
  co_await loop_.sleep(std::chrono::minutes(2));
  (void)co_await until_settled();
  if (over_) co_return;
  SwarmMachine& first = *leader(*machines_.front().data->raft);
  const auto restart_counts = [&] {
    for (SwarmMachine& each : machines_) each.requests = {};
  };

  restart_counts();
  for (int i = 0; i < workers; ++i) launch("worker");
  load->join_time = co_await until_settled();
  load->join = first.requests;

  co_await loop_.sleep(std::chrono::seconds(20));
  restart_counts();
  co_await loop_.sleep(kSteadyFor);
  load->leader = first.requests;
  load->worker = machines_.back().requests;
  load->state_bytes = key_.text.size();

  restart_counts();
  for (SwarmMachine& each : machines_)
    if (each.role != "etcd") terminate(each);
  (void)co_await until_settled();
  load->removal = first.requests;
  over_ = true;
}

std::vector<std::string> SwarmWorld::measure(int workers, SwarmLoad* load) {
  chaos = SwarmChaos{};
  loop_.run(play_scale(workers, load));
  return violations_;
}

}  // namespace terrace::simulation
