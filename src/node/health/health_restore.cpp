#include "node/health/health_restore.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "base/age.h"
#include "node/etcd/snapshots.h"
#include "node/health/health_nodes.h"

namespace terrace::node {

namespace {

constexpr int64_t kRestoreShown_s = int64_t{24} * 3600;
constexpr const char* kRestoreCommand = "terrace etcd restore";

struct RestoreAdvice {
  std::string cause;
  std::string command = kRestoreCommand;
};

RestoreAdvice advice_for(const ClusterFacts& facts, const RestoreWait& wait) {
  const std::string names = some_of({wait.names.begin(), wait.names.end()});
  switch (wait.hold) {
    case RestoreHold::kNotTerminated:
      return {
          fmt::format("etcd does not restore itself while its data may still be on {}, which EC2 does not show as "
                      "terminated. If that data is lost, restore a snapshot.",
                      names)};
    case RestoreHold::kUnreadable:
      return {fmt::format("etcd does not restore itself while its nodes cannot read {} in the bucket.", names)};
    case RestoreHold::kPaused:
      return {"etcd does not restore itself while auto-repair is paused.",
              "terrace autorepair resume" +
                  (wait.names.size() == 1 && !wait.names.contains(kAllNodes) ? " " + names : std::string())};
    case RestoreHold::kTooSoon:
      return {
          fmt::format("etcd restores itself at most once in six hours, so not before {}. Find out why its nodes "
                      "are terminated with \"terrace events\". To go on sooner, restore a snapshot.",
                      rfc3339(std::chrono::seconds(facts.recovery->next_restore(wait.generation))))};
    case RestoreHold::kNoSnapshot:
      return {wait.names.empty() ? "etcd cannot restore itself, because the bucket has no snapshot."
                                 : fmt::format("etcd cannot restore itself, because no snapshot loads: {}.", names),
              "terrace etcd snapshots"};
    case RestoreHold::kNone:
    case RestoreHold::kOther:
      break;
  }
  return {"This version of terrace does not know why etcd does not restore itself."};
}

}  // namespace

const RestoreWait* restore_wait(const ClusterFacts& facts) {
  const bool is_current = facts.recovery && facts.marker && facts.recovery->wait.generation == facts.marker->generation;
  return is_current ? &facts.recovery->wait : nullptr;
}

Problem lost_etcd_problem(const ClusterFacts& facts, std::string summary, const std::string& loss, bool are_all_gone) {
  const auto problem = [&](const char* code, const RestoreAdvice& advice) {
    return Problem{Problem::Level::kCritical, HealthArea::kEtcd, code, summary,
                   loss + " " + advice.cause, advice.command};
  };
  const RestoreWait* wait = restore_wait(facts);
  if (wait != nullptr && wait->hold == RestoreHold::kNone) {
    summary = "etcd is being restored";
    return problem("etcd_restoring",
                   {"A new node restores the newest good snapshot by itself.", "terrace etcd status"});
  }
  if (wait != nullptr) return problem(kDataLost, advice_for(facts, *wait));
  if (!are_all_gone)
    return problem(kDataLost, {"Unless the others recover, etcd needs a restore, which loses all data written after "
                               "the snapshot."});
  if (!facts.marker || !facts.recovery)
    return problem(kDataLost, {fmt::format("etcd does not restore itself while {} is missing or cannot be read.",
                                           facts.marker ? kEtcdRecovery.key : kMarker.key)});
  const bool is_booting = std::ranges::any_of(
      facts.group("etcd")->nodes, [&](const Node& each) { return facts.now_s - each.launched_s < kBootTimeout_s; });
  if (is_booting)
    return problem("etcd_restoring", {"Once EC2 shows that the members are terminated, a new node restores the newest "
                                      "good snapshot by itself.",
                                      "terrace etcd status"});
  return problem(kDataLost, {"No node has begun a restore. The nodes may have an outdated agent or IAM policy, or may "
                             "not have booted."});
}

std::string restore_outlook(const ClusterFacts& facts) {
  const RestoreWait* wait = restore_wait(facts);
  if (wait == nullptr || wait->hold != RestoreHold::kNotTerminated) return {};
  return fmt::format(" etcd restores itself only once EC2 shows as terminated: {}.",
                     some_of({wait->names.begin(), wait->names.end()}));
}

std::vector<Problem> restore_notices(const ClusterFacts& facts) {
  if (!facts.recovery) return {};
  for (const AutomaticRestore& each : facts.recovery->restores | std::views::reverse) {
    if (!each.has_happened(facts.marker) || facts.now_s - each.time >= kRestoreShown_s) continue;
    return {{Problem::Level::kNotice, HealthArea::kEtcdUpkeep, "etcd_restored",
             fmt::format("etcd restored itself {} ago", age_text(each.time, facts.now_s)), restore_text(each),
             "terrace events"}};
  }
  return {};
}

std::string restore_text(const AutomaticRestore& restore) {
  const std::optional<Duration> taken = snapshot_time(restore.snapshot);
  std::string text = fmt::format(
      "Every instance with etcd's data was terminated. etcd's keys have gone back to the snapshot of {}. The "
      "applications' tasks restart once.",
      taken ? rfc3339(*taken) : restore.snapshot);
  if (restore.passed_over.empty()) return text;
  return fmt::format("{} Newer snapshots did not load: {}.", text,
                     some_of({restore.passed_over.begin(), restore.passed_over.end()}));
}

}  // namespace terrace::node
