// The parts that the simulations share: virtual time, seeded randomness, the trace, and the check of mutations.
#pragma once

#include <cstdio>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/loop.h"
#include "base/random.h"

namespace terrace::simulation {

// One run of a simulated world. The seed determines everything that happens in it.
class Scenario {
 public:
  Loop& loop() { return loop_; }
  Duration now() const { return clock_.monotonic(); }
  int faults() const { return faults_; }

  double draw() { return random_.uniform(); }
  int draw_below(int n) { return static_cast<int>(random_.next_u64() % static_cast<uint64_t>(n)); }
  Duration draw_duration(double from_s, double to_s) {
    return Duration(static_cast<int64_t>((from_s + (to_s - from_s) * draw()) * 1e9));
  }

  bool traces() const { return trace_; }
  // Prints a line of the trace, if tracing is on.
  void say(const std::string& text) const {
    if (trace_) std::printf("%9.3f  %s\n", static_cast<double>(now().count()) / 1e9, text.c_str());
  }
  // Records a violated invariant and ends the scenario.
  void violated(const std::string& invariant) {
    if (violations_.size() < 5) violations_.push_back(invariant);
    say("VIOLATION " + invariant);
    over_ = true;
  }

 protected:
  Scenario(uint64_t seed, bool trace) : random_(seed), trace_(trace) {}

  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  SeededRandom random_;
  bool trace_;
  Event never_{loop_};  // the requests of a killed agent wait for it
  bool over_ = false;
  bool calm_ = false;  // no more faults are injected
  int faults_ = 0;
  std::vector<std::string> violations_;
};

// Writes an agent's log into the trace.
class TraceLog final : public Log {
 public:
  TraceLog(const Scenario& scenario, std::string instance) : scenario_(scenario), instance_(std::move(instance)) {}
  bool enabled(LogLevel) const override { return scenario_.traces(); }
  void write(LogLevel, std::string_view message) override {
    if (scenario_.traces()) scenario_.say("  " + instance_ + " " + std::string(message));
  }

 private:
  const Scenario& scenario_;
  std::string instance_;
};

// Turns one safety rule off. The simulation must then find a violation.
template <typename Policy, typename Chaos>
struct Mutation {
  const char* name;
  void (*apply)(Policy&);
  void (*focus)(Chaos&);  // enables the faults that need the rule; may be null
  uint64_t seed;          // the first seed that catches the mutation
};

// Returns a violation that occurs with the mutation and not without it, or an empty string.
template <typename World, typename Policy, typename Chaos>
std::string violation_of(const Mutation<Policy, Chaos>& mutation, uint64_t seed) {
  Policy policy;
  mutation.apply(policy);
  const std::vector<std::string> violations = World(seed, policy, false, mutation.focus).run();
  if (violations.empty() || !World(seed, Policy{}, false, mutation.focus).run().empty()) return {};
  return violations.front();
}

// Runs each mutation whose name contains `filter` with its stored seed, then with up to `count` later seeds, because a
// change of the agent or the model shifts the random draws. Returns the exit code.
template <typename World, typename Mutations>
int run_mutations(const Mutations& mutations, uint64_t count, const std::string& filter) {
  int missed = 0;
  for (const auto& mutation : mutations) {
    if (std::string(mutation.name).find(filter) == std::string::npos) continue;
    uint64_t seed = mutation.seed;
    std::string violation = violation_of<World>(mutation, seed);
    while (violation.empty() && seed < mutation.seed + count) violation = violation_of<World>(mutation, ++seed);
    if (violation.empty()) ++missed;
    std::printf("%s seed %-6llu %s\n", violation.empty() ? "NOT NOTICED up to" : "noticed by",
                static_cast<unsigned long long>(seed), mutation.name);
    if (!violation.empty()) std::printf("    %s\n", violation.substr(0, violation.find('\n')).c_str());
  }
  return missed == 0 ? 0 : 1;
}

struct SeedCounts {
  uint64_t scenarios;
  uint64_t per_mutation;
};

// Handles the command lines "[COUNT [FIRST]]", "-seed N" and "-mutations [COUNT [FILTER]]". Returns the exit code.
template <typename World, typename Policy, typename Mutations>
int run_command(std::vector<std::string> words, const Mutations& mutations, SeedCounts defaults,
                int (*run_scenarios)(uint64_t count, uint64_t first)) {
  words.resize(3);
  const auto number = [&](size_t at, uint64_t otherwise) {
    return words[at].empty() ? otherwise : std::stoull(words[at]);
  };
  if (words[0] == "-seed") return World(number(1, 1), Policy{}, true).run().empty() ? 0 : 1;
  if (words[0] == "-mutations") return run_mutations<World>(mutations, number(1, defaults.per_mutation), words[2]);
  return run_scenarios(number(0, defaults.scenarios), number(1, 1));
}

}  // namespace terrace::simulation
