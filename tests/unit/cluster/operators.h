// Runs operations of several operators against one bucket, on virtual time. Each has a thread, but only one runs at a
// time, so a seed repeats everything. They take turns at each request and each sleep.
#pragma once

#include <deque>
#include <functional>
#include <random>
#include <semaphore>
#include <set>
#include <string>

#include "cluster/cluster.h"
#include "cluster/reporter.h"
#include "support/memory_file_system.h"
#include "support/memory_store.h"

namespace terrace::cluster::simulation {

class Operator;

// What all operators share. A simulation adds its nodes.
class World {
 public:
  explicit World(uint64_t seed) : dice_(seed) {}
  virtual ~World() = default;

  VirtualClock clock;
  test::MemoryStore bucket{clock};
  bool has_faults = true;            // requests fail, and operators are interrupted, killed and frozen
  bool ignores_conditions = false;   // a mutation: each conditional write succeeds
  std::set<std::string> local_keys;  // a mutation: each operator sees only their own object
  std::string violation;             // the first

  int pick(int low, int high) { return low + static_cast<int>(dice_() % static_cast<uint64_t>(high - low + 1)); }
  bool happens(int per_mille) { return pick(1, 1000) <= per_mille; }
  int64_t now_s() const { return std::chrono::duration_cast<std::chrono::seconds>(clock.wall()).count(); }
  void require(bool holds, const std::string& rule);

  using Script = std::function<void(Operator&)>;
  // Runs each script as another operator, until all have ended.
  void run(const std::vector<Script>& scripts);
  void advance(Duration length);

  // Called before an operator's write takes effect.
  virtual void on_write(const std::string& /*key*/, const std::string& /*text*/) {}

 protected:
  virtual void tick() = 0;  // once a second

 private:
  friend class Operator;
  struct Turn {
    Duration wake{0};
    bool has_ended = false;
    std::binary_semaphore go{0};
  };
  // Lets time pass until the next operator wakes. Returns null if all have ended.
  Turn* next_turn();
  void sleep(Turn& turn, Duration length);

  std::mt19937_64 dice_;
  std::deque<Turn> turns_;
};

class Operator final : public Reporter, private Waiter {
 public:
  Operator(World& world, World::Turn& turn, const std::string& name);

  World& world;
  test::MemoryFileSystem files;
  const Cluster& cluster() const { return cluster_; }

  // Starts another run of a command.
  void restart() { is_interrupted_ = is_killed_ = false; }
  bool is_killed() const { return is_killed_; }
  void sleep(Duration length) { world.sleep(turn_, length); }
  // Sends a request that `effect` performs. It may be lost on its way there or back.
  Status<> send(const std::function<void()>& effect);

  void event(const nlohmann::ordered_json&, const std::string&) override {}
  void table(std::vector<std::vector<std::string>>) override {}
  void progress(const std::string&) override {}
  void remark(const std::string&, Remark) override {}
  void diagnostics(const Diagnostics&, const std::string&, Show) override {}
  Status<> run_until_signal(Task<bool> task) override { return shown_unless(loop_.run(std::move(task))); }
  Status<> confirm(const Question& question) override;
  Status<> check_interrupt() override;

 private:
  class Bucket;
  void wait(std::optional<Duration> timeout) override;

  World::Turn& turn_;
  Loop loop_{world.clock, this};
  SeededRandom random_;
  Cluster cluster_;
  bool is_interrupted_ = false;
  bool is_killed_ = false;
};

}  // namespace terrace::cluster::simulation
