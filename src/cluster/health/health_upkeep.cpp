#include "cluster/health/health_upkeep.h"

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
       "The leader takes a snapshot every hour. A restore loses all data written after the newest snapshot.",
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

void add_unsealed_backups(const HealthFacts& facts, const std::string& app, std::vector<Problem>& problems) {
  const auto root = std::ranges::find(facts.certificates, kRootCa, &CertificateReport::name);
  const bool has_root_ca = root != facts.certificates.end() && root->certificate;
  problems.push_back({Problem::Level::kNotice, HealthArea::kApplications, "backup_unsealed",
                      "The backups can be read only with a key in the cluster's region",
                      "Once the cluster has a root CA, each application's next backup stores its password for certs/.",
                      has_root_ca ? "terrace apps backup " + app : "terrace certs create"});
}

void judge_alarms(const HealthFacts& facts, std::vector<Problem>& problems) {
  if (!facts.alarm_recipients) {
    problems.push_back({Problem::Level::kWarning, HealthArea::kUpkeep, "alarms_missing", "The cluster has no alarms",
                        "cluster.tfvars sets alarm_emails, but their topic does not exist.", "terrace up alarms"});
    return;
  }
  const std::vector<std::string> unconfirmed = unconfirmed_addresses(facts.alarm_emails, *facts.alarm_recipients);
  if (unconfirmed.empty()) return;
  problems.push_back({Problem::Level::kWarning, HealthArea::kUpkeep, "alarm_unconfirmed",
                      "Alarms are not mailed to " + joined(unconfirmed),
                      "Open the link in the mail from AWS Notifications. If it has expired, or the address was "
                      "unsubscribed, subscribe again.",
                      "terrace up alarms"});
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
                     "The stack's files differ from its state.", "plan");
    case Condition::kInterrupted:
      return problem(Problem::Level::kWarning, "stack_interrupted", "is not complete",
                     "An earlier run was interrupted.", "up");
    case Condition::kLocked:
      return problem(Problem::Level::kNotice, "stack_locked", "is locked",
                     fmt::format("{} has held the lock since {}. The stack was not checked for drift.", stack.lock->who,
                                 stack.lock->created),
                     "status");
    default:
      return std::nullopt;
  }
}

// Stacks that cannot be checked mostly share one cause, so each condition is one problem.
void judge_unchecked_stacks(const HealthFacts& facts, std::vector<Problem>& problems) {
  for (const Condition condition : {Condition::kNoState, Condition::kUnreadable, Condition::kError}) {
    std::vector<std::string> names;
    std::string cause;  // of the first stack, which depends on none of the others
    for (const StackStatus& stack : facts.stacks) {
      if (stack.condition != condition) continue;
      names.push_back(stack.name);
      if (cause.empty() && !stack.errors.empty()) cause = stack.errors[0];
    }
    if (names.empty()) continue;
    if (condition == Condition::kNoState) {
      problems.push_back(
          {Problem::Level::kWarning, HealthArea::kUpkeep, "state_missing",
           "This directory has no state of " + joined(names),
           "The cluster's nodes, or earlier versions of the state, show that objects were created. Get the "
           "state from another operator, or restore its last version. Otherwise import the objects.",
           "terrace import all"});
      continue;
    }
    const bool is_one = names.size() == 1;
    if (condition == Condition::kUnreadable)
      cause = is_one ? "Its state cannot be read." : "Their states cannot be read.";
    problems.push_back({Problem::Level::kUnknown, HealthArea::kUpkeep, "unreadable",
                        fmt::format("The {} {} cannot be checked", is_one ? "stack" : "stacks", joined(names)),
                        cause.empty() ? "The plan failed." : cause, "terrace plan " + joined(names, " ")});
  }
}

void judge_directory(const HealthFacts& facts, std::vector<Problem>& problems) {
  const auto add = [&](Problem::Level level, const char* code, std::string summary, std::string cause,
                       std::string command) {
    problems.push_back({level, HealthArea::kUpkeep, code, std::move(summary), std::move(cause), std::move(command)});
  };
  for (const HealthFacts::Message& each : facts.refused_edits)
    add(Problem::Level::kWarning, "edit_refused", "terrace refuses to apply the configuration: " + each.summary,
        each.detail, "terrace plan all");
  for (const FolderlessState& each : facts.folderless_states)
    add(Problem::Level::kWarning, "state_without_folder",
        fmt::format("The stack {} has a state, but no folder", each.name),
        fmt::format("{} has {}. To manage them again, restore the files of stacks/{}. To keep them without terrace:\n"
                    "  {}\nTo destroy them:",
                    each.place, count_text(each.objects, "object"), each.name, each.keep_command),
        each.destroy_command);
  for (const std::string& name : facts.unshared_stacks)
    add(Problem::Level::kWarning, "state_not_shared", fmt::format("The stack {} keeps its state on one machine", name),
        "The cluster's other states are shared. On the machine that has this one, run:", "terrace backend s3");
  for (const HealthFacts::Message& each : facts.unread_states)
    add(Problem::Level::kUnknown, "unreadable", each.summary, each.detail, "terrace doctor");
  for (const Addition& each : facts.additions.found)
    add(Problem::Level::kWarning, "added_by_hand", fmt::format("Added by hand to {}: {}", each.object, each.text),
        fmt::format(
            "No stack manages it, so \"terrace up {}\" does not remove it. Import it into a stack, or delete it.",
            each.stack),
        each.command);
  for (const Additions::Unchecked& each : facts.additions.unchecked)
    add(Problem::Level::kUnknown, "unreadable", each.what + " cannot be checked for manual additions", each.why,
        each.is_denied ? "terrace permissions -read-only" : "terrace status");
  if (facts.withheld_records > 0)
    add(Problem::Level::kNotice, "records_unchecked",
        count_text(facts.withheld_records, "private record") + " in the bucket went unchecked",
        "These credentials may not read applications' files or the swarm's token. With an operator's, run:",
        "terrace status");
  if (!facts.additions_skipped.empty())
    add(Problem::Level::kNotice, "additions_unchecked",
        "Security groups, route tables and roles were not checked for manual additions",
        facts.additions_skipped + ", so terrace cannot tell which rules, routes and policies are its own.",
        "terrace status");
}

}  // namespace

std::vector<Problem> upkeep_problems(const HealthFacts& facts, const Verdict& verdict) {
  using Part = Unreadable::Part;
  const bool etcd_works = verdict.etcd_works;
  std::vector<Problem> problems;
  if (verdict.covers_applications && facts.swarm->data && !facts.swarm->data->unsealed.empty())
    add_unsealed_backups(facts, *facts.swarm->data->unsealed.begin(), problems);
  if (etcd_works && facts.has(Part::kCa) && !facts.is_ca_published)
    problems.push_back({Problem::Level::kWarning, HealthArea::kEtcdUpkeep, "ca_missing",
                        "The CA of etcd is not published",
                        "The CA's parameter is missing in SSM. Without it no node can join, and the nodes' "
                        "certificates expire within two days.",
                        "terrace certs create"});
  if (etcd_works && facts.has(Part::kSnapshots)) judge_snapshots(facts, problems);
  if (!facts.alarm_emails.empty() && facts.has(Part::kAlarms)) judge_alarms(facts, problems);
  for (const CertificateReport& report : facts.certificates) {
    std::optional<CertificateWarning> warning = warning_about(report);
    if (!warning || (report.name == kSiteCertificate && !facts.uses_site_certificate)) continue;
    const bool stops_etcd = report.name == kEtcdCa && report.state == CertificateState::kExpired;
    problems.push_back({stops_etcd ? Problem::Level::kCritical : Problem::Level::kWarning, HealthArea::kUpkeep,
                        "certificate", std::move(warning->summary), std::move(warning->cause),
                        warning->command.empty() ? "terrace certs show" : std::move(warning->command)});
  }
  if (facts.has_wide_deploy_roles)
    problems.push_back({Problem::Level::kNotice, HealthArea::kUpkeep, "wide_deploy_roles",
                        "Deploy roles may list the names of all objects in two buckets",
                        "Only CI jobs with terrace 0.1.0 need that. Upgrade those, remove wide_deploy_roles from "
                        "cluster.tfvars, and run:",
                        "terrace up applications"});
  for (const Group& group : facts.groups) {
    if (facts.has(Part::kImages) && !group.image_id.empty()) judge_image(facts, group, problems);
  }
  for (const StackStatus& stack : facts.stacks) {
    for (const PendingChange& each : stack.pending)
      problems.push_back({Problem::Level::kNotice, HealthArea::kUpkeep, "database_pending",
                          "Changes of the database are pending", each.text, each.command});
    if (is_refused(facts, stack) && stack.drifted.empty()) continue;
    if (std::optional<Problem> problem = problem_of(stack)) problems.push_back(std::move(*problem));
  }
  judge_unchecked_stacks(facts, problems);
  judge_directory(facts, problems);
  return problems;
}

}  // namespace terrace::cluster
