#include "cluster/health_upkeep.h"

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/text.h"
#include "node/etcd/snapshots.h"

namespace terrace::cluster {

namespace {

constexpr int64_t kSnapshotLimit_s = 2 * 3600;  // the leader takes one each hour
constexpr int64_t kFirstSnapshot_s = 10 * 60;   // after the launch of etcd's oldest node
constexpr int64_t kImageLimit_s = 180 * 86400;  // Flatcar withdraws images after nine months

void judge_snapshots(const HealthFacts& facts, std::vector<Problem>& problems) {
  const bool is_new = facts.now_s - facts.group("etcd")->nodes.front().launched_s < kFirstSnapshot_s;
  std::string newest = node::newest_snapshot(facts.snapshots, std::chrono::seconds(facts.now_s));
  if (newest.empty() && is_new) newest = facts.etcd->newest_snapshot;
  const std::optional<Duration> taken = node::snapshot_time(newest);
  if (taken ? facts.now_s - whole_seconds(*taken) <= kSnapshotLimit_s : is_new) return;
  problems.push_back(
      {Problem::Level::kWarning, HealthArea::kEtcdUpkeep, "snapshot_old",
       taken ? fmt::format("The newest snapshot of etcd is {} old", age_text(whole_seconds(*taken), facts.now_s))
             : std::string("The bucket has no snapshot of etcd"),
       "The leader takes a snapshot every hour. A restore loses everything that was written after the newest.",
       "terrace etcd backup"});
}

void judge_image(const HealthFacts& facts, const Group& group, std::vector<Problem>& problems) {
  const auto image = facts.images.find(group.image_id);
  if (image == facts.images.end()) {
    problems.push_back(
        {Problem::Level::kWarning, HealthArea::kUpkeep, "image_withdrawn",
         fmt::format("The image of {} no longer exists", group.name),
         fmt::format("{} was withdrawn by its publisher, so the group can't launch new nodes.", group.image_id),
         "terrace up " + group.role});
    return;
  }
  const std::optional<Duration> created = aws::parse_timestamp(image->second.created);
  if (!created || facts.now_s - whole_seconds(*created) <= kImageLimit_s) return;
  problems.push_back({Problem::Level::kWarning, HealthArea::kUpkeep, "image_old",
                      fmt::format("The image of {} is old", group.name),
                      fmt::format("{} was created on {}. Old images are withdrawn over time, and then the group can't "
                                  "launch new nodes.",
                                  group.image_id, image->second.created),
                      "terrace image"});
}

std::optional<Problem> problem_of(const StackStatus& stack) {
  const auto problem = [&](Problem::Level level, const char* code, const char* what, std::string cause,
                           const char* verb) {
    return Problem{level,
                   HealthArea::kUpkeep,
                   code,
                   fmt::format("The stack {} {}", stack.name, what),
                   std::move(cause),
                   fmt::format("terrace {} {}", verb, stack.name)};
  };
  const std::string drift = joined(stack.drifted, "; ") + ".";
  if (!stack.drifted.empty())
    return problem(Problem::Level::kWarning, "stack_drifted", "was changed outside of terrace", drift, "plan");
  switch (stack.condition) {
    case Condition::kChanged:
      return problem(Problem::Level::kNotice, "stack_changed", "has changes that are not applied",
                     "Its files differ from its state.", "plan");
    case Condition::kInterrupted:
      return problem(Problem::Level::kWarning, "stack_interrupted", "is not complete",
                     "An earlier run was interrupted.", "up");
    case Condition::kLocked:
      return problem(Problem::Level::kNotice, "stack_locked", "is locked",
                     fmt::format("{} has held the lock since {}. The stack was not checked for drift.", stack.lock->who,
                                 stack.lock->created),
                     "status");
    case Condition::kUnreadable:
      return problem(Problem::Level::kUnknown, "unreadable", "cannot be checked", "Its state cannot be read.", "plan");
    case Condition::kError:
      return problem(Problem::Level::kUnknown, "unreadable", "cannot be checked",
                     stack.errors.empty() ? "Its plan failed." : stack.errors[0], "plan");
    default:
      return std::nullopt;
  }
}

}  // namespace

std::vector<Problem> upkeep_problems(const HealthFacts& facts, bool etcd_works) {
  using Part = Unreadable::Part;
  std::vector<Problem> problems;
  if (etcd_works && facts.has(Part::kCa) && !facts.is_ca_published)
    problems.push_back({Problem::Level::kWarning, HealthArea::kEtcdUpkeep, "ca_missing",
                        "The CA of etcd is not published",
                        "Its parameter is missing in SSM. Without it no node can join, and the nodes' certificates "
                        "expire within two days.",
                        "terrace certs create"});
  if (etcd_works && facts.has(Part::kSnapshots)) judge_snapshots(facts, problems);
  for (const CertificateReport& report : facts.certificates) {
    std::optional<CertificateWarning> warning = warning_about(report);
    if (!warning) continue;
    const bool stops_etcd = report.name == kEtcdCa && report.state == CertificateState::kExpired;
    problems.push_back({stops_etcd ? Problem::Level::kCritical : Problem::Level::kWarning, HealthArea::kUpkeep,
                        "certificate", std::move(warning->summary), std::move(warning->cause),
                        warning->command.empty() ? "terrace certs show" : std::move(warning->command)});
  }
  for (const Group& group : facts.groups) {
    if (facts.has(Part::kImages) && !group.image_id.empty()) judge_image(facts, group, problems);
  }
  for (const StackStatus& stack : facts.stacks) {
    if (std::optional<Problem> problem = problem_of(stack)) problems.push_back(std::move(*problem));
  }
  return problems;
}

}  // namespace terrace::cluster
