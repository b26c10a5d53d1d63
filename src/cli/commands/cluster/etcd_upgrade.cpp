// terrace etcd upgrade: takes a snapshot, gives the members a configuration with the new image, and then asks one
// member after the other to restart its etcd. The bucket holds the progress, so that another run can continue.
#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "cli/activity.h"
#include "cli/commands/cluster/etcd_command.h"
#include "cli/commands/cluster/etcd_upgrade_checks.h"
#include "cli/commands/stack_commands.h"
#include "cli/run/cluster_access.h"
#include "cli/run/own_process.h"
#include "cli/run/roll_lock.h"
#include "cli/run/signals.h"
#include "cli/run/wake_nodes.h"
#include "cli/views/table.h"
#include "cluster/etcd/etcd_versions.h"
#include "cluster/health/health_facts.h"
#include "cluster/session_lock.h"
#include "node/boot/bootstrap.h"
#include "node/runtime/node_condition.h"

namespace terrace::cli {

namespace {

constexpr const char* kUpgradeLockReason = "terrace etcd upgrade in ";
constexpr Duration kMemberRetryTime = std::chrono::minutes(5);  // a slow registry takes several tries

struct EtcdUpgradeOptions {
  bool json = false;
  bool dry_run = false;
  bool approved = false;
  std::optional<node::EtcdVersion> to;
  Duration timeout = std::chrono::minutes(10);
};

class EtcdUpgrade {
 public:
  EtcdUpgrade(Context& context, EtcdUpgradeOptions options)
      : context_(context), access_(context), options_(options), roll_lock_(context, access_, "etcd") {}

  int run() {
    if (!access_.connect()) return 1;
    if (!options_.dry_run && !access_.may_change()) return 1;
    if (!access_.was_created("etcd")) return access_.never_created("etcd");
    bucket_ = access_.bucket("cloudinit");
    store_.emplace(access_.aws().client(), bucket_);
    if (!options_.dry_run && !roll_lock_.lock_directory()) return 1;
    if (!prepare()) return 1;
    if (is_complete()) {
      print_plan();
      return options_.dry_run && options_.json ? 0 : print_done();
    }
    if (!require_applied_files(context_, access_, file_image_)) return 1;
    print_plan();
    if (options_.dry_run) return 0;
    if (!options_.approved && !is_approved()) return 1;
    if (!lock_cluster()) return 1;
    const bool is_upgraded = roll_lock_.acquire() && upgrade();
    roll_lock_.release();
    if (!unlock_cluster() || !is_upgraded) return 1;
    return print_done();
  }

 private:
  using Json = nlohmann::ordered_json;

  bool shown(const Diagnostics& diagnostics) const {
    context_.show(diagnostics);
    return !diagnostics.has_errors();
  }

  bool succeeded(const std::string& action, const Status<std::string>& status) const {
    if (!status.ok()) context_.fail_action(action, status.error());
    return status.ok();
  }

  void print_event(const Json& event, const std::string& text) const {
    context_.print(options_.json ? json_text(event) + "\n" : text + "\n");
  }

  // A lock that this user took with `terrace session lock` stays theirs. That of an upgrade in this directory is taken
  // over: its process has ended, because this one holds the directory's lock.
  bool lock_cluster() {
    const cluster::SessionLock wanted{context_.random.uuid(), user_at_host(), rfc3339(context_.clock.wall()),
                                      kUpgradeLockReason + working_directory()};
    const auto held = context_.loop.run(cluster::take_session_lock(access_.aws(), access_.bucket("config"), wanted));
    if (!held) return access_.refuse("Locking the cluster", held.error());
    if (held->who != wanted.who || (held->why.starts_with(kUpgradeLockReason) && held->why != wanted.why))
      return context_.refuse("The cluster is locked",
                             fmt::format("{} holds the session lock. Nothing was changed. If that command has died, "
                                         "run \"terrace session unlock{}\".",
                                         visible(cluster::describe(*held)), held->who == wanted.who ? "" : " -force"));
    if (held->why == wanted.why) session_lock_ = held->id;
    return true;
  }

  bool unlock_cluster() {
    if (session_lock_.empty()) return true;
    const auto removed =
        context_.loop.run(cluster::remove_session_lock(access_.aws(), access_.bucket("config"), session_lock_));
    return removed.ok() || access_.refuse("Unlocking the cluster", removed.error());
  }

  // Reads the cluster and the file, and chooses the image.
  bool prepare() {
    auto stored = context_.loop.run(cluster::read_etcd_version(access_.aws(), bucket_));
    if (!stored) return access_.refuse("Reading the state of etcd", stored.error());
    stored_ = std::move(*stored);
    if (!read_healthy_cluster()) return false;
    Result<std::string, FileError> text = context_.files.read(cluster::kEtcdImageFile);
    if (!text) return context_.refuse("Cannot read etcd's image", text.error().message);
    file_image_ = node::image_in_environment(*text);

    const std::vector<node::EtcdVersion> running = cluster::running_versions(report_);
    const node::EtcdVersion of_platform = cluster::platform_etcd_version();
    target_ = options_.to.value_or(
        cluster::default_upgrade_target(running, node::version_of_image(file_image_), of_platform));
    if (!shown(cluster::check_upgrade(running, target_, of_platform))) return false;
    const std::optional<std::string> image = cluster::image_with_version(file_image_, target_);
    if (!image)
      return context_.refuse(
          "Cannot determine the image for etcd " + target_.text(),
          fmt::format("ETCD_IMAGE in {} has a digest, or no version. Nothing was changed. Set it to the image with the "
                      "tag v{}, and run the same command again.",
                      cluster::kEtcdImageFile, target_.text()));
    const bool continues = stored_.upgrade.image == stored_.image && !stored_.upgrade.previous_image.empty();
    request_ = {context_.random.uuid(), *image, continues ? stored_.upgrade.previous_image : stored_.image, ""};
    return true;
  }

  bool read_healthy_cluster() {
    // The member that an interrupted run has named may be restarting.
    const Duration patience = stored_.upgrade.id.empty() ? Duration(0) : std::chrono::minutes(1);
    return require_healthy_etcd(context_, access_, std::min(patience, options_.timeout), report_);
  }

  // Returns the members that do not run the target. The leader is last, so that it changes only once.
  std::vector<node::MemberReport> pending() const {
    std::vector<node::MemberReport> members = report_.members;
    std::erase_if(members, [&](const auto& each) { return node::parse_etcd_version(each.status.version) == target_; });
    std::ranges::stable_partition(members, [&](const auto& each) { return each.member.id != report_.leader; });
    return members;
  }

  bool is_complete() const {
    return pending().empty() && stored_.upgrade.id.empty() && file_image_ == request_.image &&
           stored_.image == request_.image;
  }

  void print_plan() const {
    Json members = Json::array();
    std::vector<std::vector<std::string>> rows = {{"NAME", "ADDRESS", "ROLE", "VERSION"}};
    for (const node::MemberReport& each : pending()) {
      members.push_back({{"name", each.member.name}, {"version", each.status.version}});
      rows.push_back({each.member.name, each.member.address, each.member.id == report_.leader ? "leader" : "follower",
                      each.status.version + " -> " + target_.text()});
    }
    if (!options_.json && is_complete()) return;
    print_event({{"type", "plan"},
                 {"version", target_.text()},
                 {"image", request_.image},
                 {"members", report_.members.size()},
                 {"outdated", members}},
                members.empty()
                    ? fmt::format("All members run etcd {}. Their configuration will be updated to {}.", target_.text(),
                                  request_.image)
                    : fmt::format("{} of {} members will restart with {}, in this order:\n\n{}", members.size(),
                                  report_.members.size(), request_.image, table_text(rows, context_.terminal.color())));
  }

  bool is_approved() const {
    if (options_.json) return context_.refuse("The upgrade needs approval", "With -json, add -auto-approve.");
    const std::string detail = fmt::format(
        "  A snapshot is taken first. {}\n  {}Only 'yes' will be accepted to approve.",
        report_.members.size() == 1 ? "etcd is unavailable while its only member restarts."
                                    : "A member restarts only while all are healthy.",
        cluster::changes_minor_version(request_.previous_image, request_.image) ? "etcd cannot be downgraded. " : "");
    if (approve(context_, fmt::format("Do you want to upgrade etcd to {}?", target_.text()), detail)) return true;
    context_.print("Upgrade cancelled. Nothing was changed.\n");
    return false;
  }

  int print_done() const {
    const node::EtcdVersion of_platform = cluster::platform_etcd_version();
    print_event(
        {{"type", "done"}, {"version", target_.text()}, {"restarted", restarted_}},
        fmt::format("All members run etcd {} and are healthy.{}{}", target_.text(),
                    file_image_ == request_.image ? "" : fmt::format(" Commit {}.", cluster::kEtcdImageFile),
                    target_ < of_platform
                        ? fmt::format(" To upgrade further to {}, run \"terrace etcd upgrade\".", of_platform.text())
                        : ""));
    return 0;
  }

  bool upgrade() {
    // The question may have been open for long.
    if (!options_.approved && !read_healthy_cluster()) return false;
    // A member that reboots takes the new image by itself, so the snapshot comes before the configuration.
    if (!take_snapshot() || !write_request() || !configure(request_.image)) return false;
    if (restart_members()) return delete_request();
    request_.member.clear();  // no member restarts while nobody watches
    if (!write_request()) return false;
    if (must_roll_back_ && configure(request_.previous_image) && delete_request())
      print_event({{"type", "back"}, {"image", request_.previous_image}},
                  fmt::format("Rolled back: the file and the configuration use {} again.", request_.previous_image));
    return false;
  }

  bool take_snapshot() {
    Signals signals(context_);
    const Doing doing(context_, "Waiting for an etcd node to take the snapshot");
    wake_etcd_nodes(context_, access_);
    const auto snapshot = run_until_signal(context_, request_snapshot(context_.loop, *store_, request_.id));
    if (!snapshot) return false;
    if (!snapshot->ok()) return succeeded("Taking a snapshot", Failure{snapshot->error()});
    const std::string url = fmt::format("s3://{}/{}", bucket_, **snapshot);
    print_event({{"type", "snapshot"}, {"snapshot", url}}, "took the snapshot " + url);
    return true;
  }

  bool write_request() {
    return succeeded("Requesting the upgrade",
                     context_.loop.run(store_->put(node::kUpgradeRequestObject, to_text(request_))));
  }

  bool delete_request() {
    return succeeded("Deleting the request for the upgrade",
                     context_.loop.run(store_->erase(node::kUpgradeRequestObject)));
  }

  bool write_image_file(const std::string& image) const {
    Result<std::string, FileError> text = context_.files.read(cluster::kEtcdImageFile);
    if (!text) return context_.refuse("Cannot read etcd's image", text.error().message);
    const std::string old = node::image_in_environment(*text);
    if (old == image) return true;
    // A comment may name the old image, too.
    for (std::size_t at = text->find(old); !old.empty() && at != std::string::npos; at = text->find(old, at + 1)) {
      const std::string edited = std::string(*text).replace(at, old.size(), image);
      if (node::image_in_environment(edited) != image) continue;
      const Status<FileError> written = context_.files.write_atomic(cluster::kEtcdImageFile, edited);
      return written.ok() || context_.refuse("Cannot write etcd's image", written.error().message);
    }
    return context_.refuse("Cannot write etcd's image",
                           fmt::format("Set ETCD_IMAGE={} in {}.", image, cluster::kEtcdImageFile));
  }

  // Unlike apply_stacks(), this does not advise a roll.
  bool apply_configuration(const std::string& image) {
    RunFlags flags;
    flags.only = true;
    flags.targets = {kEtcdConfigurationAddress};
    flags.warns_of_targets = false;
    flags.auto_approve = true;
    flags.json = options_.json;
    flags.unchanged = fmt::format("The configuration already names {}.\n", image);
    Signals signals(context_);
    ClusterAccess access(context_);
    ClusterRun run(context_, access, flags);
    if (!choose_stacks(context_, access, run, flags, {"etcd"})) return false;
    run.plan("OperationTypeApply");
    int code = run.show_plans(Listing::kCompact);
    if (code == 0 && run.has_changes()) code = run.apply(signals);
    run.close();
    return code == 0 && !signals.interrupt.requested;
  }

  // Writes the image to the file, and does what `terrace config push -now etcd` does.
  bool configure(const std::string& image) {
    if (!write_image_file(image)) return false;
    if (!apply_configuration(image)) return false;
    const auto stored = context_.loop.run(store_->get(cluster::kEtcdConfiguration));
    if (!stored.ok()) return succeeded("Reading the configuration of etcd", Failure{stored.error()});
    if (!stored->has_value() || cluster::etcd_image_in((*stored)->body) != image)
      return context_.refuse("The configuration does not use the image " + image,
                             "No member was restarted. To see the configuration, run \"terrace config show etcd\".");
    configuration_ = node::node_configuration_version((*stored)->body);
    return succeeded("Notifying the members of the new configuration",
                     context_.loop.run(store_->put(node::apply_marker_key(cluster::kEtcdConfiguration),
                                                   node::apply_marker(configuration_))));
  }

  bool restart_members() {
    Signals signals(context_);
    Doing doing(context_, "Waiting for the members");
    Duration progress = context_.clock.monotonic();
    std::string last_reason;
    while (!signals.interrupt.requested) {
      if (!roll_lock_.renew()) return false;
      std::string reason = refresh_report();
      if (reason.empty() && !is_waiting_for_member()) {
        if (!request_.member.empty()) {
          ++restarted_;
          print_event({{"type", "upgraded"}, {"member", request_.member}, {"version", target_.text()}},
                      fmt::format("{} runs {} and is healthy", request_.member, target_.text()));
        }
        if (pending().empty()) return true;
        request_.member = pending().front().member.name;
        if (!write_request()) return false;
        print_event({{"type", "restart"}, {"member", request_.member}}, "upgrading " + request_.member);
        progress = context_.clock.monotonic();
      }
      if (reason.empty()) reason = fmt::format("{} does not run {} yet", request_.member, target_.text());
      if (reason != last_reason) print_event({{"type", "wait"}, {"why", reason}}, "  waiting: " + reason);
      last_reason = reason;
      doing.update("Waiting: " + reason);
      const bool is_timed_out = context_.clock.monotonic() - progress > options_.timeout;
      if (!check_members(is_timed_out)) return false;
      if (is_timed_out)
        return context_.refuse(
            "The upgrade of etcd timed out",
            fmt::format("After {}, {}. No other member is restarted. Check the members with \"terrace etcd status\", "
                        "and run the same command again to continue.",
                        elapsed_text(options_.timeout), reason));
      context_.sleep(kUpgradePollInterval);
    }
    context_.terminal.print_error("Interrupted. To continue, run the same command again.\n");
    return false;
  }

  bool is_waiting_for_member() const {
    return std::ranges::any_of(pending(), [&](const auto& each) { return each.member.name == request_.member; });
  }

  // Updates report_. Returns why no member may restart now, or an empty string.
  std::string refresh_report() {
    const auto object = context_.loop.run(store_->get(node::kStatusObject));
    if (!object.ok()) return object.error();
    Result<node::ClusterReport, std::string> report = node::parse_cluster_report(*object ? (*object)->body : "");
    if (!report.ok()) return report.error();
    if (report->members.empty() || !cluster::is_recent_report(report->time, access_.aws()))
      return "no leader of etcd has reported since " + report->time;
    const std::size_t size = report_.members.size();
    if (report->members.size() < size) return fmt::format("etcd has {} of {} members", report->members.size(), size);
    if (const node::MemberReport* each = first_unhealthy(*report))
      return (each->member.name.empty() ? each->member.address : each->member.name) + " is not healthy";
    report_ = std::move(*report);
    return {};
  }

  // Returns false after printing an error if a member keeps failing to pull the image, or to start its etcd.
  bool check_members(bool is_timed_out) {
    std::vector<std::string> names;
    for (const node::MemberReport& each : report_.members) names.push_back(each.member.name);
    const auto conditions = context_.loop.run(node::read_member_problems(*store_, names));
    if (!conditions.ok()) return true;  // they only explain the wait
    for (const auto& [name, condition] : *conditions) {
      for (const node::NodeProblem& problem : condition.problems) {
        const bool is_image = problem.code == node::problem_code::kEtcdImage;
        if (condition.configuration != configuration_) continue;
        if (!is_image && problem.code != node::problem_code::kEtcdStart) continue;
        const auto [since, is_new] = failing_since_.try_emplace(name + problem.code, context_.clock.monotonic());
        if (is_new)
          print_event({{"type", "problem"}, {"member", name}, {"message", problem.message}},
                      fmt::format("  {} will try again: {}", name, visible(problem.message)));
        if (!is_timed_out && context_.clock.monotonic() - since->second < kMemberRetryTime) continue;
        // A new node would have no earlier image to fall back on.
        must_roll_back_ = is_image && pending().size() == names.size() && !request_.previous_image.empty();
        return context_.refuse(
            fmt::format("{} cannot {} {}", name, is_image ? "use" : "start", request_.image),
            fmt::format("{}\n\nNo other member is restarted. Fix the cause, and run the same command again.",
                        visible(problem.message)));
      }
    }
    return true;
  }

  Context& context_;
  ClusterAccess access_;
  EtcdUpgradeOptions options_;
  std::string bucket_;
  std::optional<node::BucketStore> store_;
  RollLock roll_lock_;
  std::string session_lock_;  // its id, if this command must release it
  cluster::StoredEtcdVersion stored_;
  std::string file_image_;      // before the upgrade
  node::ClusterReport report_;  // the last one in which all members were healthy
  node::EtcdVersion target_;
  node::UpgradeRequest request_;
  std::string configuration_;                      // the version that the members were told to apply
  std::map<std::string, Duration> failing_since_;  // by member and problem
  std::size_t restarted_ = 0;
  bool must_roll_back_ = false;
};

}  // namespace

int etcd_upgrade_command(Context& context, const Arguments& arguments) {
  EtcdUpgradeOptions options;
  std::string to;
  Flags flags("etcd upgrade [options]",
              "Upgrades etcd, by default to the version that new clusters run. Takes a snapshot, changes the image in "
              "etcd.env, applies the configuration on the members, and restarts them one at a time, and only while all "
              "are healthy. After an interruption, run the same command again to continue.");
  flags.text("to", &to, "VERSION",
             "The version to upgrade to: a later release of the same minor version, or of the next one.");
  flags.boolean("dry-run", &options.dry_run, "Run the checks, show which members would restart, and change nothing.");
  flags.boolean("json", &options.json, "Print each step as a line of JSON.");
  flags.boolean("auto-approve", &options.approved, "Don't ask for confirmation.");
  flags.duration("timeout", &options.timeout, "DURATION", "How long to wait for each member. Defaults to 10m.");
  if (auto code = context.parse(flags, arguments)) return *code;
  options.to = node::parse_etcd_version(to);
  if (!to.empty() && !options.to)
    return context.fail("Invalid value for -to", fmt::format("\"{}\" is not a release of etcd, such as {}.",
                                                             visible(to), cluster::platform_etcd_version().text()));
  return EtcdUpgrade(context, options).run();
}

}  // namespace terrace::cli
