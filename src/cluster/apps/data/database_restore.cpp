#include "cluster/apps/data/database_restore.h"

#include <algorithm>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <re2/re2.h>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/account/listed_applications.h"
#include "cluster/cluster_lock.h"
#include "cluster/state_edit.h"
#include "cluster/state_values.h"
#include "cluster/wait.h"

namespace terrace::cluster {

namespace {

constexpr const char* kRestoredToTag = "RestoredTo";
constexpr Duration kServerTimeout = std::chrono::hours(4);
constexpr Duration kBusyServerTimeout = std::chrono::minutes(30);
constexpr Duration kMaxServerPollInterval = std::chrono::seconds(15);

class ServerRestore {
 public:
  ServerRestore(Directory& directory, const std::string& engine)
      : directory_(directory),
        cluster_(directory.cluster()),
        engine_(engine),
        name_(cluster_.values.name + "-" + engine),
        new_name_(name_ + "-restored"),
        lock_(cluster_, directory.reporter) {}

  Status<> restore(const std::string& time, Consent consent) {
    TRY(begin("database restore"));
    const nlohmann::json named = TRY(describe("db-instance-id", name_));
    if (!named.empty() && text_at(named, "DbiResourceId") != known_id_) {
      directory_.reporter.say(fmt::format("{} has already been restored, but is not in the state yet.", name_));
      return {};
    }
    const nlohmann::json restored = TRY(describe("db-instance-id", new_name_));
    const nlohmann::json source = time.empty() ? named : TRY(server_at(time, named));
    if (restored.empty()) {
      TRY(check_time(source, time));
    } else {
      TRY(check_same_restore(restored, time));
    }
    TRY(consent.ask(lock_, question(time)));
    if (restored.empty()) TRY(create(source, time));
    TRY(await_server(new_name_));

    if (!named.empty()) TRY(rename(named, retired_name(cluster_.aws_time())));
    return rename(TRY(describe("db-instance-id", new_name_)), name_);
  }

  Result<std::optional<std::string>> adopt() {
    TRY(begin("database adopt"));
    const nlohmann::json named = TRY(describe("db-instance-id", name_));
    if (named.empty())
      return refuse(
          "RDS has no server " + name_,
          "Give that name to the server that you want. If \"terrace database restore\" was interrupted, run it again.");
    const std::string id = text_at(named, "DbiResourceId");
    if (id == known_id_) return std::optional<std::string>();
    // A plan would replace it with an empty one.
    if (text_at(named, "Engine") != engine_ || !flag_at(named, "StorageEncrypted"))
      return refuse(name_ + " does not fit the stack rds",
                    fmt::format("It must be an encrypted server of {}.", engine_));
    TRY(await_server(name_));
    if (has_managed_password_ && !named.contains("MasterUserSecret")) TRY(manage_password());
    const nlohmann::json old = TRY(describe("dbi-resource-id", known_id_));
    // A plan holds the state's lock without the cluster's, and soon gives it back.
    TRY(edit_state(directory_, "rds", std::chrono::minutes(2), [&](state::State& state) {
      return edit_objects(state, "aws_db_instance", [&](nlohmann::ordered_json& attributes) {
        if (text_at(attributes, "engine") != engine_) return false;
        attributes["id"] = attributes["resource_id"] = id;
        attributes["identifier"] = name_;
        return true;
      });
    }));
    directory_.reporter.say(fmt::format("The state has the server that is now called {}.", name_));
    return old.empty() ? std::nullopt : std::optional(text_at(old, "DBInstanceIdentifier"));
  }

 private:
  Status<> begin(const std::string& command) {
    TRY(lock_.acquire(command));
    for (const auto& [address, attributes] : objects_of_type(directory_.state("rds"), "aws_db_instance")) {
      if (text_at(attributes, "engine") != engine_) continue;
      known_id_ = text_at(attributes, "id");
      has_managed_password_ = flag_at(attributes, "manage_master_user_password");
    }
    return known_id_.empty() ? Failure{directory_.never_created("rds")} : Status<>();
  }

  // Returns an empty object if there is no such server.
  Result<nlohmann::json> describe(const char* filter, const std::string& value) const {
    nlohmann::json params;
    params["Filters"].push_back({{"Name", filter}, {"Values", nlohmann::json::array({value})}});
    const nlohmann::json found = TRY(cluster_.call("Reading the databases", "rds", "DescribeDBInstances", params));
    return list_at(found, "DBInstances").empty() ? nlohmann::json::object() : list_at(found, "DBInstances").front();
  }

  std::string retired_name(Duration time) const {
    return fmt::format("{}-before-{:%Y%m%d-%H%M%S}", name_, fmt::gmtime(whole_seconds(time)));
  }

  // Returns the server that was in use at that time: the first one that was retired later, or else the present one.
  Result<nlohmann::json> server_at(const std::string& time, const nlohmann::json& present) const {
    const nlohmann::json all =
        TRY(cluster_.call("Reading the databases",
                          cluster_.aws().client().call_all("rds", "DescribeDBInstances", nlohmann::json::object())));
    std::map<std::string, nlohmann::json> retired;
    for (const nlohmann::json& each : list_at(all, "DBInstances")) {
      const std::string name = text_at(each, "DBInstanceIdentifier");
      if (RE2::FullMatch(name, RE2::QuoteMeta(name_) + R"(-before-\d{8}-\d{6})")) retired[name] = each;
    }
    const auto first = retired.lower_bound(retired_name(aws::parse_timestamp(time).value()));
    return first == retired.end() ? present : first->second;
  }

  // RDS can report a server as available just before it reboots it, or backs it up.
  Status<> change(const std::string& action, const std::string& operation, const nlohmann::json& params) {
    WaitOptions options{.max_interval = kMaxServerPollInterval, .timeout = kBusyServerTimeout};
    return wait_until(cluster_.loop, directory_.reporter, options, [&]() -> Result<Poll> {
      TRY(lock_.renew());
      aws::ApiResult done = cluster_.loop.run(cluster_.aws().client().call("rds", operation, params));
      if (done.ok() || !done.error().code.starts_with("InvalidDBInstanceState")) {
        TRY(as_step(action, std::move(done)));
        return Poll::kDone;
      }
      options.timed_out = {Error::kTimeout, action + " failed",
                           done.error().message + "\n\nRun the same command again."};
      directory_.reporter.progress(action + ": RDS is busy");
      return Poll::kWaiting;
    });
  }

  Status<> check_time(const nlohmann::json& server, const std::string& time) const {
    if (server.empty())
      return refuse("RDS has no server " + name_,
                    "Restore one of its snapshots under that name, and run \"terrace database adopt\".");
    const uint64_t days = number_at(server, "BackupRetentionPeriod");
    if (days == 0)
      return refuse(name_ + " has no automated backups", "Use \"terrace apps restore\" for each application.");
    if (time.empty()) return {};
    const Duration wanted = aws::parse_timestamp(time).value();
    const Duration latest = aws::parse_timestamp(text_at(server, "LatestRestorableTime")).value_or(cluster_.aws_time());
    if (const Duration created = aws::timestamp_at(server, "InstanceCreateTime"); wanted < created)
      return refuse(fmt::format("{} can't be restored to {}", name_, time),
                    fmt::format("The backups of {} begin at {}. If RDS has kept those of a deleted server, restore one "
                                "by hand, and run \"terrace database adopt\".",
                                text_at(server, "DBInstanceIdentifier"), rfc3339(created)));
    if (wanted <= latest && latest - wanted <= std::chrono::hours(24 * (days + 1))) return {};
    return refuse(fmt::format("{} can't be restored to {}", name_, time),
                  fmt::format("RDS keeps {} up to {}.", count_text(days, "day"), rfc3339(latest)));
  }

  Status<> check_same_restore(const nlohmann::json& server, const std::string& time) const {
    std::string restored_to = "an unknown time";
    for (const nlohmann::json& tag : list_at(server, "TagList")) {
      if (text_at(tag, "Key") == kRestoredToTag) restored_to = text_at(tag, "Value");
    }
    if (restored_to == (time.empty() ? "latest" : time)) return {};
    return refuse(
        fmt::format("The server {} exists", new_name_),
        fmt::format("It was restored to {}. Run this command with that -time, or delete or rename the server.",
                    restored_to));
  }

  Question question(const std::string& time) const {
    return {
        "Restore",
        fmt::format("Do you really want to take {} back to {}?", name_,
                    time.empty() ? "its latest restorable time" : time),
        "All databases on this server go back, and are away for some minutes while the servers swap names. The present "
        "server stays under another name until you delete it. For one application, use \"terrace apps restore\".",
        cluster_.values.name};
  }

  Status<> create(const nlohmann::json& source, const std::string& time) {
    nlohmann::json params{{"SourceDBInstanceIdentifier", text_at(source, "DBInstanceIdentifier")},
                          {"TargetDBInstanceIdentifier", new_name_},
                          {"DBSubnetGroupName", text_at(object_at(source, "DBSubnetGroup"), "DBSubnetGroupName")},
                          {"DBInstanceClass", text_at(source, "DBInstanceClass")},
                          {"MultiAZ", flag_at(source, "MultiAZ")},
                          {"PubliclyAccessible", false},
                          {"EngineLifecycleSupport", "open-source-rds-extended-support-disabled"}};
    for (const nlohmann::json& group : list_at(source, "VpcSecurityGroups"))
      params["VpcSecurityGroupIds"].push_back(text_at(group, "VpcSecurityGroupId"));
    for (const nlohmann::json& tag : list_at(source, "TagList")) {
      if (text_at(tag, "Key") != kRestoredToTag && !text_at(tag, "Key").starts_with("aws:"))
        params["Tags"].push_back(tag);
    }
    params["Tags"].push_back({{"Key", kRestoredToTag}, {"Value", time.empty() ? "latest" : time}});
    if (time.empty()) params["UseLatestRestorableTime"] = true;
    if (!time.empty()) params["RestoreTime"] = time;
    TRY(directory_.reporter.check_interrupt());
    TRY(change("Restoring " + name_, "RestoreDBInstanceToPointInTime", params));
    directory_.reporter.say(
        fmt::format("RDS is creating {} from {}.", new_name_, text_at(source, "DBInstanceIdentifier")));
    return {};
  }

  Status<> rename(const nlohmann::json& server, const std::string& to) {
    const std::string from = text_at(server, "DBInstanceIdentifier");
    // An interrupted command may have asked for it.
    const std::string pending = text_at(object_at(server, "PendingModifiedValues"), "DBInstanceIdentifier");
    if (!pending.empty()) return await_server(pending);
    TRY(directory_.reporter.check_interrupt());
    const nlohmann::json params{
        {"DBInstanceIdentifier", from}, {"NewDBInstanceIdentifier", to}, {"ApplyImmediately", true}};
    TRY(change("Renaming " + from, "ModifyDBInstance", params));
    directory_.reporter.say(fmt::format("{} becomes {}.", from, to));
    return await_server(to);
  }

  // A restored server has no secret. An apply would create one, but leave it out of the stack's outputs.
  Status<> manage_password() {
    TRY(directory_.reporter.check_interrupt());
    const nlohmann::json params{{"DBInstanceIdentifier", name_}, {"ManageMasterUserPassword", true}};
    TRY(change("Renewing the password of " + name_, "ModifyDBInstance", params));
    directory_.reporter.say(fmt::format("The administrator of {} gets a new password in Secrets Manager.", name_));
    return await_server(name_);
  }

  Status<> await_server(const std::string& name) {
    const char* again = "RDS goes on. Run the same command again to continue.";
    const WaitOptions options{.max_interval = kMaxServerPollInterval,
                              .timeout = kServerTimeout,
                              .timed_out = {Error::kTimeout, name + " is not available yet", again},
                              .interrupted = Error(Error::kInterrupted, "Interrupted", again)};
    return wait_until(cluster_.loop, directory_.reporter, options, [&]() -> Result<Poll> {
      TRY(lock_.renew());
      const nlohmann::json server = TRY(describe("db-instance-id", name));
      std::string status = text_at(server, "DBInstanceStatus");
      if (status == "available" && text_at(object_at(server, "MasterUserSecret"), "SecretStatus") == "creating")
        status = "getting its password";
      if (status == "available" || status == "storage-optimization" || status == "storage-full") return Poll::kDone;
      if (status == "failed" || status == "restore-error" || status.starts_with("incompatible-"))
        return fail_with(Error::kOther, fmt::format("The server {} is {}", name, status),
                         "Its events in RDS have the cause.");
      directory_.reporter.progress(
          fmt::format("Waiting for {}{}{}", name, status.empty() ? "" : ", which is ", status));
      return Poll::kWaiting;
    });
  }

  Directory& directory_;
  const Cluster& cluster_;
  std::string engine_;
  std::string name_;
  std::string new_name_;
  ClusterLock lock_;
  std::string known_id_;  // of the server in the state
  bool has_managed_password_ = false;
};

}  // namespace

Result<std::string> choose_engine(const Values& values, const std::string& engine) {
  const std::vector<std::string> engines = rds_engines(values);
  if (engines.empty()) return refuse("The cluster has no database", "rds_engines in cluster.tfvars is empty.");
  if (engine.empty()) return engines.size() == 1 ? engines.front() : "postgres";
  if (std::ranges::count(engines, engine) > 0) return engine;
  return refuse(fmt::format("The cluster has no server of \"{}\"", engine), fmt::format("It has {}.", joined(engines)));
}

Status<> restore_server(Directory& directory, const std::string& engine, const std::string& time, Consent consent) {
  const std::optional<Duration> parsed = aws::parse_timestamp(time);
  const bool has_zone = RE2::PartialMatch(time, R"([Tt ]\d[\d:.,]+ ?([Zz]|GMT|UTC?|[+-][\d:]+)\s*$)");
  if (!time.empty() && (!parsed || !has_zone))
    return refuse(fmt::format("Invalid time \"{}\"", time),
                  "Write it with its time zone, such as 2026-12-24T03:00:00Z.");
  return ServerRestore(directory, engine).restore(time.empty() ? "" : rfc3339(parsed.value()), consent);
}

Result<std::optional<std::string>> adopt_server(Directory& directory, const std::string& engine) {
  return ServerRestore(directory, engine).adopt();
}

}  // namespace terrace::cluster
