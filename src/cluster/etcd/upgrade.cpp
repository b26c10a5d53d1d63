#include "cluster/etcd/upgrade.h"

#include <fmt/format.h>
#include <algorithm>
#include "base/age.h"
#include "cluster/cluster_lock.h"
#include "cluster/etcd/backups.h"
#include "cluster/health/health.h"
#include "cluster/wait.h"
#include "node/boot/bootstrap.h"

namespace terrace::cluster {

namespace {

constexpr const char* kUpgradeLockReason = "terrace etcd upgrade in ";
constexpr Duration kUpgradePollInterval = std::chrono::seconds(2);
constexpr Duration kMemberRetryTime = std::chrono::minutes(5);  // a slow registry takes several tries

// Returns the first member that is not a healthy voter, or null.
const MemberReport* first_unhealthy(const ClusterReport& report) {
  const auto found = std::ranges::find_if(report.members, [](const MemberReport& each) {
    return !each.member.healthy || each.member.learner || !node::parse_etcd_version(each.status.version);
  });
  return found == report.members.end() ? nullptr : &*found;
}

// Returns why the upgrade must not begin, or an empty string.
std::string obstacle_to_upgrade(const HealthFacts& facts) {
  const Verdict verdict = judge_health(facts).about({HealthArea::kEtcd, HealthArea::kNodes});
  if (verdict.state() != HealthState::kHealthy) return verdict.problems.front().summary;
  if (!facts.etcd || facts.etcd->members.empty()) return "The etcd nodes have not reported yet";
  if (const MemberReport* member = first_unhealthy(*facts.etcd))
    return fmt::format("The member at {} is not a healthy voter", member->member.address);
  if (!facts.etcd->alarms.empty()) return "etcd has the alarm " + facts.etcd->alarms.front();
  if (facts.etcd->members.size() == 2) return "etcd has two members, so restarting either one would lose the quorum";
  return {};
}

Result<std::string> read_image_file(FileSystem& files) {
  return on_disk("Cannot read etcd's image", files.read(kEtcdImageFile));
}

Status<> write_image_file(FileSystem& files, const std::string& image) {
  const std::string text = TRY(read_image_file(files));
  const std::string old = node::image_in_environment(text);
  if (old == image) return {};
  // A comment may name the old image, too.
  for (std::size_t at = text.find(old); !old.empty() && at != std::string::npos; at = text.find(old, at + 1)) {
    const std::string edited = std::string(text).replace(at, old.size(), image);
    if (node::image_in_environment(edited) != image) continue;
    return on_disk("Cannot write etcd's image", files.write_atomic(kEtcdImageFile, edited));
  }
  return fail_with(Error::kOther, "Cannot write etcd's image",
                   fmt::format("Set ETCD_IMAGE={} in {}.", image, kEtcdImageFile));
}

class EtcdUpgrade {
 public:
  EtcdUpgrade(const Cluster& cluster, Reporter& reporter, UpgradeEffects& effects, const UpgradeOptions& options)
      : cluster_(cluster), reporter_(reporter), effects_(effects), options_(options), lock_(cluster, reporter) {}

  Status<> run() {
    // A second run in this directory would take the session lock for its own, and remove it.
    std::optional<std::unique_ptr<FileLock>> only_run;
    if (!options_.dry_run && !options_.folder.empty()) {
      const std::string path = options_.folder + "/.terraform.roll.lock";
      only_run = TRY(on_disk("Cannot lock the stack etcd", cluster_.files.try_lock(path)));
      if (!only_run)
        return fail_with(Error::kConflict, "Another run is upgrading etcd or replacing its nodes",
                         "Nothing was changed. Wait until it is done, or interrupt it.");
    }
    TRY(prepare());
    const bool has_work = !is_complete();
    if (has_work) TRY(effects_.require_applied_files(file_image_));
    report_plan();
    if (has_work) {
      if (options_.dry_run) return {};
      if (!options_.consent.auto_approve) TRY(get_approval());
      TRY(upgrade_with_locks());
    }
    report_done();
    return {};
  }

 private:
  // Reads the cluster and the file, and chooses the image.
  Status<> prepare() {
    stored_ = TRY(in_step("Reading the state of etcd", cluster_.loop.run(read_etcd_version(*cluster_.bucket))));
    TRY(read_healthy_cluster());
    file_image_ = node::image_in_environment(TRY(read_image_file(cluster_.files)));
    const std::vector<node::EtcdVersion> running = running_versions(report_);
    const node::EtcdVersion of_platform = platform_etcd_version();
    target_ = options_.to.value_or(default_upgrade_target(running, node::version_of_image(file_image_), of_platform));
    TRY(check_versions());
    const std::optional<std::string> image = image_with_version(file_image_, target_);
    if (!image)
      return refuse("Cannot determine the image for etcd " + target_.text(),
                    fmt::format("ETCD_IMAGE in {} has a digest, or no version. Nothing was changed. Set it to the "
                                "image with the tag v{}, and run the same command again.",
                                kEtcdImageFile, target_.text()));
    const bool continues = stored_.upgrade.image == stored_.image && !stored_.upgrade.previous_image.empty();
    request_ = {cluster_.random.uuid(), *image, continues ? stored_.upgrade.previous_image : stored_.image, ""};
    return {};
  }

  Status<> check_versions() const {
    const Diagnostics refusal = check_upgrade(running_versions(report_), target_, platform_etcd_version());
    if (!refusal.has_errors()) return {};
    return refuse(refusal.items().front().summary, refusal.items().front().detail);
  }

  Status<> read_healthy_cluster() {
    // The member that an interrupted run has named may be restarting.
    const Duration grace_period = stored_.upgrade.id.empty() ? Duration(0) : std::chrono::minutes(1);
    const WaitOptions wait{.interval = kUpgradePollInterval, .timeout = std::min(grace_period, options_.timeout)};
    std::string obstacle;
    reporter_.progress("Checking that etcd is healthy");
    Status<> waited = wait_until(cluster_.loop, reporter_, wait, [&]() -> Result<Poll> {
      HealthFacts facts = effects_.read_health();
      obstacle = obstacle_to_upgrade(facts);
      if (!obstacle.empty()) return Poll::kWaiting;
      report_ = std::move(*facts.etcd);
      return Poll::kDone;
    });
    if (waited.ok() || waited.error().code != Error::kTimeout) return waited;
    return fail_with(
        Error::kRefused, "etcd is not healthy",
        obstacle + ". An upgrade needs all members. Nothing was changed. For the cause, run \"terrace etcd status\".");
  }

  // Returns the members that do not run the target. The leader is last, so that it changes only once.
  std::vector<MemberReport> pending() const {
    std::vector<MemberReport> members = report_.members;
    std::erase_if(members, [&](const auto& each) { return node::parse_etcd_version(each.status.version) == target_; });
    std::ranges::stable_partition(members, [&](const auto& each) { return each.member.id != report_.leader; });
    return members;
  }

  bool is_complete() const {
    return pending().empty() && stored_.upgrade.id.empty() && file_image_ == request_.image &&
           stored_.image == request_.image;
  }

  void report_plan() const {
    nlohmann::ordered_json members = nlohmann::ordered_json::array();
    std::vector<std::vector<std::string>> rows = {{"NAME", "ADDRESS", "ROLE", "VERSION"}};
    for (const MemberReport& each : pending()) {
      members.push_back({{"name", each.member.name}, {"version", each.status.version}});
      rows.push_back({each.member.name, each.member.address, each.member.id == report_.leader ? "leader" : "follower",
                      each.status.version + " -> " + target_.text()});
    }
    const std::string text = members.empty()
                                 ? fmt::format("All members run etcd {}. Their configuration will be updated to {}.",
                                               target_.text(), request_.image)
                                 : fmt::format("{} of {} members will restart with {}, in this order:\n",
                                               members.size(), report_.members.size(), request_.image);
    reporter_.event({{"type", "plan"},
                     {"version", target_.text()},
                     {"image", request_.image},
                     {"members", report_.members.size()},
                     {"outdated", members}},
                    is_complete() ? "" : text);
    if (!members.empty()) reporter_.table(std::move(rows));
  }

  Status<> get_approval() const {
    return reporter_.confirm(
        {"Upgrade", fmt::format("Do you want to upgrade etcd to {}?", target_.text()),
         fmt::format(
             "A snapshot is taken first. {}{}",
             report_.members.size() == 1 ? "etcd is unavailable while its only member restarts."
                                         : "A member restarts only while all are healthy.",
             changes_minor_version(request_.previous_image, request_.image) ? " etcd cannot be downgraded." : "")});
  }

  void report_done() const {
    const node::EtcdVersion of_platform = platform_etcd_version();
    const nlohmann::ordered_json event = {{"type", "done"}, {"version", target_.text()}, {"restarted", restarted_}};
    reporter_.event(
        options_.dry_run ? nlohmann::ordered_json() : event,
        fmt::format("All members run etcd {} and are healthy.{}{}", target_.text(),
                    file_image_ == request_.image ? "" : fmt::format(" Commit {}.", kEtcdImageFile),
                    target_ < of_platform
                        ? fmt::format(" To upgrade further to {}, run \"terrace etcd upgrade\".", of_platform.text())
                        : ""));
  }

  // A session lock that this user took with `terrace session lock` stays theirs. That of an upgrade in this directory
  // is taken over: its process has ended, because this one holds the directory's lock.
  Status<> upgrade_with_locks() {
    const SessionLock wanted{cluster_.random.uuid(), cluster_.who, rfc3339(cluster_.loop.clock().wall()),
                             kUpgradeLockReason + options_.directory};
    const SessionLock held = TRY(effects_.take_session_lock(wanted));
    if (held.who != wanted.who || (held.why.starts_with(kUpgradeLockReason) && held.why != wanted.why))
      return fail_with(Error::kConflict, "The cluster is locked",
                       fmt::format("{} holds the session lock. Nothing was changed. If that command has died, run "
                                   "\"terrace session unlock{}\".",
                                   describe(held), held.who == wanted.who ? "" : " -force"));
    Status<> done = lock_.acquire("etcd upgrade");
    if (done.ok()) done = upgrade();
    lock_.release();
    if (held.why != wanted.why) return done;
    Status<> unlocked = effects_.remove_session_lock(held.id);
    if (done.ok()) return unlocked;
    if (!unlocked.ok()) reporter_.warn(unlocked.error().message, unlocked.error().detail);
    return done;
  }

  Status<> upgrade() {
    // Until now, another run could change the members.
    TRY(read_healthy_cluster());
    TRY(check_versions());
    // A member that reboots takes the new image by itself, so the snapshot comes before the configuration.
    const std::string snapshot = TRY(take_snapshot(cluster_, reporter_));
    reporter_.event({{"type", "snapshot"}, {"snapshot", snapshot}}, "took the snapshot " + snapshot);
    TRY(write_request());
    TRY(configure(request_.image));
    Status<> restarted = restart_members();
    if (restarted.ok()) return delete_request();
    const Status<> stopped = stop();
    if (stopped.ok()) return restarted;
    const bool has_lost_lock = stopped.error().code == Error::kConflict && restarted.error().code == Error::kConflict;
    if (!has_lost_lock) reporter_.warn(stopped.error().message, stopped.error().detail);
    return restarted;
  }

  // No member restarts while nobody watches.
  Status<> stop() {
    request_.member.clear();
    TRY(write_request());
    if (!must_roll_back_) return {};
    TRY(configure(request_.previous_image));
    TRY(delete_request());
    reporter_.event({{"type", "back"}, {"image", request_.previous_image}},
                    fmt::format("Rolled back: the file and the configuration use {} again.", request_.previous_image));
    return {};
  }

  Status<> write_request() {
    TRY(lock_.renew_now());
    return in_step("Requesting the upgrade", cluster_.loop.run(kUpgradeRequest.write(*cluster_.bucket, request_)));
  }

  Status<> delete_request() const {
    return in_step("Deleting the operation for the upgrade",
                   cluster_.loop.run(cluster_.bucket->erase(kUpgradeRequest.key)));
  }

  // Writes the image to the file, and does what `terrace config push -now etcd` does.
  Status<> configure(const std::string& image) {
    TRY(write_image_file(cluster_.files, image));
    TRY(effects_.apply_configuration(image));
    const std::optional<StoredObject> stored = TRY(in_step(
        "Reading the configuration of etcd", cluster_.loop.run(cluster_.bucket->get(kEtcdConfiguration, kNoLimit))));
    if (!stored || etcd_image_in(stored->body) != image)
      return fail_with(Error::kOther, "The configuration does not use the image " + image,
                       "No member was restarted. To see the configuration, run \"terrace config show etcd\".");
    configuration_ = node::node_configuration_version(stored->body);
    return cluster_.write(kApplyRequest.of("etcd"), {configuration_});
  }

  Status<> restart_members() {
    const WaitOptions wait{.interval = kUpgradePollInterval, .timeout = options_.timeout};
    Status<> waited = wait_until(cluster_.loop, reporter_, wait, [this] { return take_step(); });
    if (waited.ok() || waited.error().code != Error::kTimeout) return waited;
    TRY(check_members(true));
    return fail_with(Error::kTimeout, "The upgrade of etcd timed out",
                     fmt::format("After {}, {}. No other member is restarted. Check the members with \"terrace etcd "
                                 "status\", and run the same command again to continue.",
                                 elapsed_text(options_.timeout), reason_));
  }

  Result<Poll> take_step() {
    TRY(lock_.renew());
    std::string reason = refresh_report();
    const auto is_named = [&](const MemberReport& each) { return each.member.name == request_.member; };
    const bool takes_next = reason.empty() && std::ranges::none_of(pending(), is_named);
    if (takes_next) {
      if (!request_.member.empty()) {
        ++restarted_;
        reporter_.event({{"type", "upgraded"}, {"member", request_.member}, {"version", target_.text()}},
                        fmt::format("{} runs {} and is healthy", request_.member, target_.text()));
      }
      if (pending().empty()) return Poll::kDone;
      request_.member = pending().front().member.name;
      TRY(write_request());
      reporter_.event({{"type", "restart"}, {"member", request_.member}}, "upgrading " + request_.member);
    }
    if (reason.empty()) reason = fmt::format("{} does not run {} yet", request_.member, target_.text());
    if (std::exchange(reason_, reason) != reason)
      reporter_.event({{"type", "wait"}, {"why", reason}}, "  waiting: " + reason);
    reporter_.progress("Waiting: " + reason);
    TRY(check_members(false));
    return takes_next ? Poll::kProgress : Poll::kWaiting;
  }

  // Updates report_. Returns why no member may restart now, or an empty string.
  std::string refresh_report() {
    Result<Stored<ClusterReport>> stored = cluster_.loop.run(kEtcdReport.read(*cluster_.bucket));
    if (!stored.ok()) return stored.error().message;
    if (!stored->value) return kEtcdReport.lost().message;
    ClusterReport& report = *stored->value;
    if (report.members.empty() || !is_recent_report(report.time, cluster_.aws_time()))
      return "no leader of etcd has reported since " + report.time;
    const std::size_t size = report_.members.size();
    if (report.members.size() < size) return fmt::format("etcd has {} of {} members", report.members.size(), size);
    if (const MemberReport* each = first_unhealthy(report)) return name_of(each->member) + " is not healthy";
    report_ = std::move(report);
    return {};
  }

  // Fails if a member keeps failing to pull the image, or to start its etcd.
  Status<> check_members(bool is_timed_out) {
    const auto conditions = cluster_.loop.run(read_member_conditions(*cluster_.bucket));
    if (!conditions.ok()) return {};  // they only explain the wait
    for (const MemberReport& each : report_.members) {
      const std::string& name = each.member.name;
      const auto condition = conditions->find(name);
      if (condition == conditions->end() || condition->second.configuration != configuration_) continue;
      for (const NodeProblem& problem : condition->second.problems) {
        const bool is_image = problem.code == problem_code::kEtcdImage;
        if (!is_image && problem.code != problem_code::kEtcdStart) continue;
        const auto [since, is_new] = failing_since_.try_emplace(name + problem.code, cluster_.now());
        if (is_new)
          reporter_.event({{"type", "problem"}, {"member", name}, {"message", problem.message}},
                          fmt::format("  {} will try again: {}", name, problem.message));
        if (!is_timed_out && cluster_.now() - since->second < kMemberRetryTime) continue;
        // A new node would have no earlier image to fall back on.
        must_roll_back_ = is_image && pending().size() == report_.members.size() && !request_.previous_image.empty();
        return fail_with(
            Error::kOther, fmt::format("{} cannot {} {}", name, is_image ? "use" : "start", request_.image),
            problem.message + "\n\nNo other member is restarted. Fix the cause, and run the same command again.");
      }
    }
    return {};
  }

  const Cluster& cluster_;
  Reporter& reporter_;
  UpgradeEffects& effects_;
  const UpgradeOptions& options_;
  ClusterLock lock_;
  StoredEtcdVersion stored_;
  std::string file_image_;  // before the upgrade
  ClusterReport report_;    // the last one in which all members were healthy
  node::EtcdVersion target_;
  UpgradeRequest request_;
  std::string configuration_;                      // the version that the members were told to apply
  std::string reason_;                             // of the present wait
  std::map<std::string, Duration> failing_since_;  // by member and problem
  std::size_t restarted_ = 0;
  bool must_roll_back_ = false;
};

}  // namespace

Status<> upgrade_etcd(const Cluster& cluster, Reporter& reporter, UpgradeEffects& effects,
                      const UpgradeOptions& options) {
  return EtcdUpgrade(cluster, reporter, effects, options).run();
}

}  // namespace terrace::cluster
