#include "cluster/edits/database_changes.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "aws/types/rds/iops.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/wait.h"
#include "lang/members.h"

namespace terrace::cluster {

namespace {

// "Settings for DB instances" in the RDS guide has the downtimes.
struct DeferredSetting {
  const char* member;
  const char* attribute;
  const char* option;  // of the AWS CLI
  const char* name;
  const char* downtime;
  bool is_planned = true;  // the stack decides it, and not RDS
};
constexpr std::array<DeferredSetting, 6> kDeferredSettings = {{
    {"AllocatedStorage", "allocated_storage", "allocated-storage", "storage in GiB", "no downtime"},
    {"DBInstanceClass", "instance_class", "db-instance-class", "class", "the server is down for some minutes"},
    {"MultiAZ", "multi_az", "multi-az", "standby", "no downtime, but slower for a while"},
    {"EngineVersion", "engine_version", "engine-version", "version", "the server is down during the upgrade", false},
    {"BackupRetentionPeriod", "backup_retention_period", "backup-retention-period", "days of backups",
     "the server restarts if backups are switched on or off"},
    {"Iops", "iops", "iops", "IOPS", "no downtime", false},
}};

std::string plain_text(const nlohmann::json& value) {
  return value.is_string() ? value.get<std::string>() : json_text(value);
}

std::string changes_text(const nlohmann::json& values) {
  std::vector<std::string> changes;
  for (const auto& [member, value] : values.items()) {
    const auto* known = std::ranges::find(kDeferredSettings, member, &DeferredSetting::member);
    changes.push_back(known == kDeferredSettings.end()
                          ? member + " (its downtime is unknown)"
                          : fmt::format("{} {} ({})", known->name, plain_text(value), known->downtime));
  }
  return joined(changes);
}

// Returns the attribute with the type of `like`.
nlohmann::json attribute_of(const lang::Value& object, const char* attribute, const nlohmann::json& like) {
  if (like.is_boolean()) return lang::truth_of(object, attribute);
  if (like.is_number()) return lang::number_of(object, attribute);
  return lang::text_of(object, attribute);
}

// Returns the planned values that differ from pending ones.
nlohmann::json overruled_values(const nlohmann::json& pending, const plan::ResourceChange& change) {
  nlohmann::json planned = nlohmann::json::object();
  for (const DeferredSetting& each : kDeferredSettings) {
    if (!each.is_planned || !pending.contains(each.member)) continue;
    nlohmann::json value = attribute_of(change.after, each.attribute, pending.at(each.member));
    if (value != pending.at(each.member)) planned[each.member] = std::move(value);
  }
  return planned;
}

// Returns what RDS changes at once with a request that has the planned values.
nlohmann::json applied_values(const PendingChanges& pending, const plan::ResourceChange& change) {
  nlohmann::json values = pending.values;
  values.update(pending.planned);
  for (const DeferredSetting& each : kDeferredSettings) {
    if (values.contains(each.member) &&
        values[each.member] == attribute_of(change.before, each.attribute, values[each.member]))
      values.erase(each.member);
  }
  return values;
}

std::vector<const plan::ResourceChange*> servers_in(const plan::Plan& plan) {
  std::vector<const plan::ResourceChange*> servers;
  for (const plan::ResourceChange& change : plan.changes) {
    const bool stays = change.action == plan::Action::kNoOp || change.action == plan::Action::kUpdate;
    if (stays && plan.resource_of(change).address.type == "aws_db_instance") servers.push_back(&change);
  }
  return servers;
}

Result<nlohmann::json> describe_database(Directory& directory, const std::string& name) {
  TRY(directory.connect());
  const nlohmann::json found =
      TRY(directory.cluster().call("Reading " + name, "rds", "DescribeDBInstances", {{"DBInstanceIdentifier", name}}));
  if (list_at(found, "DBInstances").empty()) return Failure{action_failed("Reading " + name, "RDS does not list it")};
  return list_at(found, "DBInstances").front();
}

int64_t planned_size(const plan::ResourceChange& change) {
  return lang::number_of(change.after, "allocated_storage");
}

int64_t present_size(const plan::ResourceChange& change) {
  return lang::number_of(change.before, "allocated_storage");
}

// `server` is what RDS says of it.
int64_t iops_for(const nlohmann::json& server, int64_t size) {
  nlohmann::json next = server;
  next.update(object_at(server, "PendingModifiedValues"));
  return aws::types::iops_to_send(
      {text_at(next, "Engine"), text_at(next, "StorageType"), size, static_cast<int64_t>(number_at(next, "Iops"))});
}

// RDS has no code of its own for a step that comes too soon. `size` is that of all servers, or 0 if they differ.
Error explain_refusal(const std::string& name, const aws::ApiError& refusal, int64_t size) {
  Error error = request_failed("Adding storage to " + name, refusal);
  if (refusal.code != "InvalidParameterCombination") return error;
  error.detail += "\n\nThe usual cause: after a step of storage, RDS takes no other for six hours or more. ";
  error.detail +=
      size == 0 ? "Run the same command again later." : fmt::format("Set rds_storage_gib back to {} until then.", size);
  return error;
}

Status<> await_storage(Directory& directory, const std::string& name, uint64_t size, ClusterLock* lock) {
  const std::string continues = "RDS goes on. Run the same command again.";
  const WaitOptions options{.max_interval = std::chrono::seconds(15),
                            .timeout = std::chrono::minutes(80),
                            .timed_out = {Error::kTimeout, name + " does not have its new storage yet", continues},
                            .interrupted = Error{Error::kInterrupted, "Interrupted", continues}};
  const Status<> grown = wait_until(directory.loop, directory.reporter, options, [&]() -> Result<Poll> {
    if (lock != nullptr) TRY(lock->renew());
    const nlohmann::json server = TRY(describe_database(directory, name));
    const std::string status = text_at(server, "DBInstanceStatus");
    directory.reporter.progress(fmt::format("Waiting for the storage of {}, which is {}", name, status));
    const bool is_usable = status == "available" || status == "storage-optimization";
    return is_usable && number_at(server, "AllocatedStorage") >= size ? Poll::kDone : Poll::kWaiting;
  });
  directory.reporter.progress("");
  return grown;
}

}  // namespace

bool PendingChanges::covers(const plan::ResourceChange& change) const {
  if (change.action != plan::Action::kUpdate || lang::text_of(change.before, "identifier") != server) return false;
  return std::ranges::all_of(changed_attributes(change.before, change.after), [&](const std::string& attribute) {
    const auto* known = std::ranges::find(kDeferredSettings, attribute, &DeferredSetting::attribute);
    if (known == kDeferredSettings.end() || !values.contains(known->member)) return false;
    const nlohmann::json& value = values.at(known->member);
    return value == attribute_of(change.after, known->attribute, value);
  });
}

std::string PendingChanges::text() const {
  return fmt::format("RDS changes {} in its next weekly maintenance window, {} UTC: {}. {}", server, window,
                     changes_text(values),
                     planned.empty() ? "To apply them now, run:"
                                     : "The cluster's files have other values. To apply those instead, run:");
}

std::string PendingChanges::command(const std::string& region) const {
  nlohmann::json sent = values;
  sent.update(planned);
  if (sent.contains("AllocatedStorage")) {
    sent.erase("Iops");
    if (iops != 0) sent["Iops"] = iops;
  }
  std::string options;
  for (const DeferredSetting& each : kDeferredSettings) {
    if (!sent.contains(each.member)) continue;
    const nlohmann::json& value = sent.at(each.member);
    options += value.is_boolean() ? fmt::format(" --{}{}", value.get<bool>() ? "" : "no-", each.option)
                                  : fmt::format(" --{} {}", each.option, plain_text(value));
  }
  return fmt::format("aws rds modify-db-instance --region {} --db-instance-identifier {}{} --apply-immediately", region,
                     server, options);
}

Result<std::vector<PendingChanges>> find_pending_changes(Directory& directory, const plan::Plan& plan) {
  std::vector<PendingChanges> found;
  for (const plan::ResourceChange* change : servers_in(plan)) {
    const std::string name = lang::text_of(change->before, "identifier");
    const nlohmann::json server = TRY(describe_database(directory, name));
    nlohmann::json values = object_at(server, "PendingModifiedValues");
    values.erase("MasterUserPassword");  // RDS applies it as soon as it can
    if (values.empty()) continue;
    found.push_back({name, values, overruled_values(values, *change), text_at(server, "PreferredMaintenanceWindow"),
                     iops_for(server, planned_size(*change))});
  }
  return found;
}

Status<> warn_of_pending_changes(Directory& directory, const plan::Plan& plan) {
  for (const PendingChanges& each : TRY(find_pending_changes(directory, plan)))
    directory.reporter.warn("Changes of the database are pending",
                            fmt::format("{}\n  {}", each.text(), each.command(directory.values().region)));
  return {};
}

Result<StorageGrowth> grow_storage(Directory& directory, const plan::Plan& plan, ClusterLock* lock, Consent consent) {
  const std::vector<const plan::ResourceChange*> servers = servers_in(plan);
  std::vector<const plan::ResourceChange*> growing = servers;
  std::erase_if(growing, [](const plan::ResourceChange* each) { return planned_size(*each) <= present_size(*each); });
  StorageGrowth growth;
  if (growing.empty()) return growth;
  std::map<std::string, nlohmann::json> planned;
  for (const PendingChanges& each : TRY(find_pending_changes(directory, plan))) {
    const auto is_it = [&](const auto* change) { return lang::text_of(change->before, "identifier") == each.server; };
    const auto change = std::ranges::find_if(growing, is_it);
    if (change == growing.end()) continue;
    planned[each.server] = each.planned;
    nlohmann::json values = applied_values(each, **change);
    for (const char* member : {"AllocatedStorage", "StorageType", "Iops", "StorageThroughput"}) values.erase(member);
    if (values.empty()) continue;
    const Question question{"Apply", "Do you want to apply these changes now?",
                            fmt::format("With more storage, RDS also applies all that is pending for {}: {}.",
                                        each.server, changes_text(values))};
    if (consent.auto_approve) directory.reporter.caution(question.detail);
    TRY(lock != nullptr ? consent.ask(*lock, question) : consent.ask(directory.reporter, question));
  }
  std::map<std::string, aws::ApiError> refused;
  for (const plan::ResourceChange* change : growing) {
    const std::string name = lang::text_of(change->before, "identifier");
    const int64_t size = planned_size(*change);
    TRY(directory.reporter.check_interrupt());
    nlohmann::json request = planned[name];
    request.update({{"DBInstanceIdentifier", name}, {"AllocatedStorage", size}, {"ApplyImmediately", true}});
    const nlohmann::json server = TRY(describe_database(directory, name));
    if (const int64_t iops = iops_for(server, size); iops != 0) request["Iops"] = iops;
    // An interrupted run may have asked already, and RDS takes no request while it works.
    if (text_at(server, "DBInstanceStatus") != "modifying" ||
        std::cmp_not_equal(number_at(object_at(server, "PendingModifiedValues"), "AllocatedStorage"), size)) {
      const auto asked =
          directory.loop.run(directory.cluster().aws().client().call("rds", "ModifyDBInstance", std::move(request)));
      if (!asked.ok()) {
        refused.emplace(name, asked.error());
        continue;
      }
    }
    TRY(await_storage(directory, name, static_cast<uint64_t>(size), lock));
    directory.reporter.say(fmt::format("{} has {} GiB of storage now.", name, size));
    growth.grown.push_back(change);
  }
  const int64_t size = present_size(*servers.front());
  const auto has_size = [&](const plan::ResourceChange* each) { return present_size(*each) == size; };
  const bool can_go_back = growth.grown.empty() && std::ranges::all_of(servers, has_size);
  for (const auto& [name, refusal] : refused) {
    const Error error = explain_refusal(name, refusal, can_go_back ? size : 0);
    growth.refusals.error(error.message, error.detail);
  }
  return growth;
}

}  // namespace terrace::cluster
