// Scripted scenarios for the rules about time and cost. Each forms a cluster without faults, causes one event, and
// checks how long the agents take. world.cpp includes this.
#pragma once

#include <algorithm>
#include <functional>

#include "records/catalog.h"
#include "simulation/etcd/world.h"

namespace terrace::simulation {

class Drills {
 public:
  explicit Drills(World& world) : world_(world) {}

  Task<void> run() {
    co_await form();
    if (world_.over_) co_return;
    switch (world_.chaos.drill) {
      case Drill::kNone:
        break;
      case Drill::kIdle:
        co_await idle();
        break;
      case Drill::kTerminatedMember:
        co_await lose_member(Seconds(20));
        break;
      case Drill::kVanishedMember:
        world_.chaos.silent_ec2 = true;
        co_await lose_member(world_.policy_.grace + Seconds(25));
        break;
      case Drill::kRestoreWithoutTheFirst:
        co_await restore_without_the_first();
        break;
      case Drill::kAllTerminated:
        co_await terminate_twice();
        break;
      case Drill::kPausedRestore:
        co_await paused_restore();
        break;
      case Drill::kBadSnapshots:
        co_await bad_snapshots();
        break;
      case Drill::kFormerMember:
        co_await former_member();
        break;
      case Drill::kUnlistedMember:
        co_await unlisted_member();
        break;
      case Drill::kSlowSuccessor:
        co_await slow_successor();
        break;
      case Drill::kStuckSuccessor:
        world_.boot_time_ = std::chrono::hours(24);
        co_await leave_alone(Minutes(35));
        break;
      case Drill::kNoSuccessor:
        world_.launches_ = false;
        co_await leave_alone(Minutes(3));
        break;
    }
  }

 private:
  using Seconds = std::chrono::seconds;
  using Minutes = std::chrono::minutes;

  // Records a violation unless `holds` becomes true within `limit`.
  Task<void> expect(const char* what, Duration limit, const std::function<bool()>& holds) {
    const Duration end = world_.now() + limit;
    while (!holds() && !world_.over_) {
      if (world_.now() >= end) world_.violated(std::string("too slow: ") + what + world_.picture());
      co_await world_.loop().sleep(std::chrono::milliseconds(500));
    }
  }

  Task<void> form() {
    const std::function<bool()> is_formed = [this] {
      for (const Machine& each : world_.machines_) {
        if (each.agent != nullptr && each.agent->action().why.find("restore a snapshot") != std::string::npos)
          world_.violated(each.id + " suggests a restore on an ordinary first boot");
      }
      return world_.settled();
    };
    co_await expect("forming the cluster", Minutes(5), is_formed);
    co_await world_.loop().sleep(world_.draw_duration(30, 120));  // the agents become idle
  }

  // The limits are those of a day, for a 48th of it.
  Task<void> idle() {
    for (Machine& each : world_.machines_) each.management_calls = each.store_reads = 0;
    co_await world_.loop().sleep(Minutes(30));
    for (const Machine& each : world_.machines_) {
      if (each.management_calls * 48 > 2000 || each.store_reads * 48 > 1200)
        world_.violated(each.id + " is idle and makes " + std::to_string(each.management_calls * 48) + " and " +
                        std::to_string(each.store_reads * 48) + " requests a day");
    }
  }

  Task<void> lose_member(Duration limit) {
    Machine& victim = *world_.pick();
    const std::string token = victim.data->token;
    world_.launches_ = false;
    world_.die(victim);
    const std::function<bool()> is_removed = [&] { return world_.newest_config(token)->size() == 2; };
    co_await expect("removing a dead member", limit, is_removed);
  }

  // The two instances that come first hang, and the group still lists them.
  Task<void> restore_without_the_first() {
    Machine& last = *std::max_element(world_.machines_.begin(), world_.machines_.end(),
                                      [](const Machine& a, const Machine& b) { return a.id < b.id; });
    world_.snapshot(last);
    for (Machine& each : world_.machines_)
      if (&each != &last) each.frozen_until = world_.now() + std::chrono::hours(1);
    world_.request_restore();
    const std::function<bool()> serves = [&] {
      return last.record && last.record->generation == world_.generation_ && last.running && !last.privately;
    };
    co_await expect("restoring", Seconds(35), serves);
  }

  // Returns its key.
  std::string take_snapshot() {
    world_.snapshot(*world_.pick());
    return world_.snapshots.rbegin()->first;
  }

  Task<void> expect_recovery(Duration limit) {
    const uint64_t generation = world_.generation_;
    const std::function<bool()> is_back = [&] { return world_.generation_ > generation && world_.settled(); };
    co_await expect("restoring without an operator", limit, is_back);
  }

  // World::judge_marker judges a restore that comes too soon.
  Task<void> terminate_twice() {
    take_snapshot();
    world_.terminate_all();
    co_await expect_recovery(Minutes(4));
    world_.terminate_all();
    co_await world_.loop().sleep(Minutes(5));
    // As if six hours had passed.
    EtcdRecovery record = *from_text<EtcdRecovery>(world_.store[kEtcdRecovery.key].body);
    for (AutomaticRestore& each : record.restores) each.time -= kAutomaticRestoreInterval_s;
    world_.store[kEtcdRecovery.key] = StoredObject{to_text(record), std::to_string(++world_.etag)};
    world_.recovered_.reset();
    co_await expect_recovery(Minutes(3));
  }

  // EC2 forgets the terminated instances.
  void forget_the_terminated() {
    for (Machine& each : world_.machines_) each.ended -= std::chrono::hours(1);
  }

  Task<void> paused_restore() {
    take_snapshot();
    world_.pause_repairs(true);
    world_.terminate_all();
    co_await world_.loop().sleep(Minutes(3));
    forget_the_terminated();
    world_.terminate_all();  // those that have seen the evidence
    world_.store[kRepairs.key].body = "{";
    co_await world_.loop().sleep(Minutes(3));
    world_.pause_repairs(false);
    co_await expect_recovery(Minutes(3));
  }

  Task<void> bad_snapshots() {
    take_snapshot();
    co_await world_.loop().sleep(Seconds(5));
    world_.unloadable.insert(take_snapshot());
    co_await world_.loop().sleep(Seconds(5));
    world_.damaged.insert(take_snapshot());
    world_.terminate_all();
    co_await expect_recovery(Minutes(9));
  }

  Task<void> former_member() {
    Machine& first = world_.machines_.front();
    world_.begin_termination(world_.group_.instances.front());
    const std::function<bool()> is_replaced = [&] { return !first.alive && world_.settled(); };
    co_await expect("replacing a member", Minutes(5), is_replaced);
    co_await world_.loop().sleep(Minutes(2));
    forget_the_terminated();
    world_.terminate_all();
    co_await expect_recovery(Minutes(4));
  }

  // Its group no longer lists it, and the others are terminated.
  Task<void> unlisted_member() {
    take_snapshot();
    Machine& survivor = world_.machines_.front();
    survivor.frozen_until = world_.now() + std::chrono::hours(1);
    for (Machine& each : world_.machines_)
      if (&each != &survivor) world_.terminate(each);
    world_.group_.instances.clear();
    co_await world_.loop().sleep(Minutes(5));
    world_.terminate(survivor);
    co_await expect_recovery(Minutes(3));
  }

  Task<void> slow_successor() {
    const std::string token = world_.machines_.front().data->token;
    world_.boot_time_ = Minutes(12);
    world_.begin_termination(world_.group_.instances.front());
    const std::function<bool()> is_handed_over = [&] {
      return !world_.machines_.front().alive && world_.settled() && world_.machines_.back().data->token == token;
    };
    co_await expect("handing the data to a successor that boots slowly", Minutes(15), is_handed_over);
  }

  Task<void> leave_alone(Duration limit) {
    const size_t snapshots = world_.snapshots.size();
    world_.begin_termination(world_.group_.instances.front());
    const std::function<bool()> has_left = [&] {
      return !world_.machines_.front().alive && world_.snapshots.size() > snapshots;
    };
    co_await expect("leaving with a snapshot when no successor joins", limit, has_left);
  }

  World& world_;
};

}  // namespace terrace::simulation
