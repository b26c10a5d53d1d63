#include "cluster/edits/protections.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <map>
#include <nlohmann/json.hpp>

#include "aws/provider/table.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/shell.h"
#include "base/text.h"
#include "cluster/account/listed_applications.h"
#include "cluster/edits/uses.h"
#include "cluster/state_edit.h"
#include "lang/members.h"
#include "records/catalog.h"
#include "state/address.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

constexpr const char* kIdentityProvider = "aws_iam_openid_connect_provider";
constexpr const char* kWhenProviderIsManaged =
    "The stack has it only with github_provider = true and an application that sets github. ";

struct Removed {
  std::string stack;
  std::string address;
  lang::Value object;

  Protection protection(Protection::Kind kind, const char* name, std::string why) const {
    return {kind, stack, address, text_of(object, name), std::move(why)};
  }
};

// Returns the objects of a type that the plans delete or replace.
std::vector<Removed> removed_objects(const Plans& plans, const std::string& type) {
  std::vector<Removed> found;
  for (const auto& [stack, plan] : plans) {
    for (const plan::ResourceChange& change : plan->changes) {
      const state::ResourceAddress& resource = plan->resource_of(change).address;
      if (removes(change) && resource.type == type && resource.mode == state::Mode::kManaged &&
          change.before.has_content())
        found.push_back({stack, plan->address_of(change), change.before});
    }
  }
  return found;
}

// The keys in a bucket that no stack manages. `more` is set if only a part of the bucket was listed.
struct Contents {
  std::set<std::string> keys;
  bool more = false;
};

Task<Result<Contents, aws::ApiError>> contents_of(aws::Backend& backend, std::string bucket,
                                                  const std::set<std::string>& known) {
  Contents contents;
  Json params = Json::object({{"Bucket", bucket}});
  const std::string service = "s3", operation = "ListObjectVersions";
  do {
    Json page = params;
    const aws::ApiResult listed = co_await backend.client().call(service, operation, std::move(page));
    if (!listed && listed.error().code == "NoSuchBucket") co_return contents;
    if (!listed) co_return Failure{listed.error()};
    for (const char* member : {"Versions", "DeleteMarkers"}) {
      for (const Json& version : listed->value(member, Json::array())) {
        std::string key = version.value("Key", "");
        if (!known.contains(bucket + "/" + key)) contents.keys.insert(std::move(key));
      }
    }
    contents.more = listed->value("IsTruncated", false);
    params["KeyMarker"] = listed->value("NextKeyMarker", "");
    params["VersionIdMarker"] = listed->value("NextVersionIdMarker", "");
  } while (contents.more && contents.keys.empty());
  co_return contents;
}

void add_flagged_objects(const Plans& plans, std::vector<Protection>& found) {
  for (const aws::ResourceType& type : aws::resource_types()) {
    if (type.data.protection == nullptr) continue;
    for (const Removed& each : removed_objects(plans, type.name)) {
      if (!truth_of(each.object, type.data.protection) || truth_of(each.object, "force_destroy")) continue;
      found.push_back(type.name == "aws_db_instance"
                          ? each.protection(Protection::Kind::kDatabase, type.data.name, "is protected from deletion")
                          : each.protection(Protection::Kind::kFlag, type.data.name,
                                            fmt::format("has {} = true", type.data.protection)));
    }
  }
}

Status<> add_filled_buckets(Directory& directory, const Plans& plans, std::set<std::string> known,
                            std::vector<Protection>& found) {
  for (const Removed& each : removed_objects(plans, "aws_s3_object"))
    known.insert(text_of(each.object, "bucket") + "/" + text_of(each.object, "key"));
  for (const Removed& each : removed_objects(plans, "aws_s3_bucket")) {
    if (truth_of(each.object, "force_destroy")) continue;
    const std::string bucket = text_of(each.object, "bucket");
    TRY(directory.connect());
    known.insert(directory.bucket("cloudinit") + "/" + kClusterLease.key);
    const Contents contents =
        TRY(directory.query("Listing the bucket " + bucket, contents_of(directory.aws(), bucket, known)));
    if (contents.keys.empty()) continue;
    found.push_back(each.protection(
        Protection::Kind::kBucket, "bucket",
        fmt::format("contains {}{} object{} that no stack created, such as {}", contents.more ? "more than " : "",
                    contents.keys.size(), contents.keys.size() == 1 ? "" : "s", *contents.keys.begin())));
  }
  return {};
}

// Returns whether the plans end a role's trust in `provider`, an ARN.
bool ends_trust(const Plans& plans, const std::string& role, const std::string& provider) {
  for (const auto& [stack, plan] : plans) {
    for (const plan::ResourceChange& change : plan->changes) {
      if (plan->resource_of(change).address.type != "aws_iam_role" || text_of(change.before, "name") != role) continue;
      if (removes(change) || change.action == plan::Action::kUpdate)
        return text_of(change.after, "assume_role_policy").find(provider) == std::string::npos;
    }
  }
  return false;
}

// An account has one identity provider for each URL, so all its clusters use the same.
Status<> add_shared_objects(Directory& directory, const Plans& plans, std::vector<Protection>& found) {
  for (const Removed& each : removed_objects(plans, kIdentityProvider)) {
    TRY(directory.connect());
    const Json roles = TRY(directory.query("Listing the roles that may trust " + text_of(each.object, "url"),
                                           directory.aws().client().call_all("iam", "ListRoles", Json::object())));
    const std::string arn = text_of(each.object, "arn");
    std::vector<std::string> users;
    for (const Json& role : list_at(roles, "Roles")) {
      const std::string name = text_at(role, "RoleName");
      const bool trusts = percent_decode(text_at(role, "AssumeRolePolicyDocument")).find(arn) != std::string::npos;
      if (trusts && !ends_trust(plans, name, arn)) users.push_back(name);
    }
    if (!users.empty())
      found.push_back(
          each.protection(Protection::Kind::kShared, "url", "is the identity provider of the roles " + joined(users)));
  }
  return {};
}

bool changes_server(const Plans& plans, const std::string& identifier) {
  return any_change(plans, [&](const plan::Plan&, const plan::ResourceChange& change) {
    return change.action != plan::Action::kNoOp && text_of(change.before, "identifier") == identifier;
  });
}

// A restore leaves the earlier server in the group, and in no state.
Status<> add_used_subnet_groups(Directory& directory, const Plans& plans, std::vector<Protection>& found) {
  const std::vector<Removed> groups = removed_objects(plans, "aws_db_subnet_group");
  if (groups.empty()) return {};
  TRY(directory.connect());
  const Json servers = TRY(directory.query(
      "Listing the databases", directory.aws().client().call_all("rds", "DescribeDBInstances", Json::object())));
  for (const Removed& group : groups) {
    for (const Json& server : list_at(servers, "DBInstances")) {
      const std::string name = text_at(server, "DBInstanceIdentifier");
      if (text_at(object_at(server, "DBSubnetGroup"), "DBSubnetGroupName") == text_of(group.object, "name") &&
          !changes_server(plans, name))
        found.push_back(group.protection(Protection::Kind::kInUse, "name", "is the subnet group of " + name));
    }
  }
  return {};
}

}  // namespace

Result<std::vector<Protection>> find_protections(Directory& directory, const Plans& plans,
                                                 const std::set<std::string>& known) {
  std::vector<Protection> found;
  add_flagged_objects(plans, found);
  TRY(add_filled_buckets(directory, plans, known, found));
  TRY(add_shared_objects(directory, plans, found));
  TRY(add_used_subnet_groups(directory, plans, found));
  return found;
}

std::string protection_lines(const std::vector<Protection>& protections) {
  std::string lines;
  for (const Protection& each : protections) lines += fmt::format("  {}: {} {}\n", each.stack, each.id, each.why);
  return lines;
}

Status<> refuse_protected(const std::vector<Protection>& protections) {
  if (protections.empty()) return {};
  std::vector<Protection> used = protections;
  std::erase_if(used, [](const Protection& each) { return each.kind != Protection::Kind::kInUse; });
  if (!used.empty())
    return refuse("This plan deletes a subnet group that another database uses",
                  fmt::format("{}\nNothing was changed. \"terrace database restore\" keeps the earlier server. Delete "
                              "it in RDS, wait until it is gone, and run the command again.",
                              protection_lines(used)));
  const auto shared = std::ranges::find(protections, Protection::Kind::kShared, &Protection::kind);
  if (shared != protections.end())
    return refuse(
        "This plan deletes an object that others in the account use",
        fmt::format("{}\nNothing was changed. {}To leave it in AWS, remove it from the state, and run the "
                    "command again:\n  terrace -chdir=stacks/{} state rm {}",
                    protection_lines({*shared}), shared->stack == kApplicationsStack ? kWhenProviderIsManaged : "",
                    shared->stack, shell_word(shared->address)));
  std::set<std::string> settings;
  for (const Protection& each : protections) {
    if (each.kind == Protection::Kind::kDatabase) settings.insert("rds_deletion_protection = false");
    if (each.kind == Protection::Kind::kBucket) settings.insert("buckets_force_destroy = true");
  }
  const std::string how = settings.empty() ? "set that argument to false in the present configuration, and apply it"
                                           : fmt::format(
                                                 "apply {} to the present configuration. In a stack of your own, set "
                                                 "deletion_protection or force_destroy instead",
                                                 joined({settings.begin(), settings.end()}, " and "));
  return refuse("This plan deletes objects that are protected",
                fmt::format("{}\nNothing was changed. To delete them, first {}.", protection_lines(protections), how));
}

std::vector<Protection> application_records(const Plans& plans) {
  std::vector<Protection> found;
  const auto add = [&](const char* type, const char* why) {
    for (const Removed& each : removed_objects(plans, type)) {
      if (each.stack == kApplicationsStack) found.push_back(each.protection(Protection::Kind::kRecords, "name", why));
    }
  };
  add("aws_ecr_repository", "is an application's image repository");
  add("aws_cloudwatch_log_group", "is an application's log group");
  return found;
}

bool destroys_bucket(const Plans& plans, const std::string& bucket) {
  return std::ranges::any_of(removed_objects(plans, "aws_s3_bucket"),
                             [&](const Removed& each) { return text_of(each.object, "bucket") == bucket; });
}

std::vector<std::string> final_snapshots(const Plans& plans) {
  std::vector<std::string> names;
  for (const Removed& each : removed_objects(plans, "aws_db_instance")) {
    std::string name = text_of(each.object, "final_snapshot_identifier");
    if (!truth_of(each.object, "skip_final_snapshot") && !name.empty()) names.push_back(std::move(name));
  }
  return names;
}

namespace {

Task<Status<aws::ApiError>> unprotect_databases(aws::Backend& backend, std::vector<Protection> protections) {
  for (const Protection& each : protections) {
    if (each.kind != Protection::Kind::kDatabase) continue;
    Json params = {{"DBInstanceIdentifier", each.id}, {"DeletionProtection", false}, {"ApplyImmediately", true}};
    const std::string service = "rds", operation = "ModifyDBInstance";
    const aws::ApiResult done = co_await backend.client().call(service, operation, std::move(params));
    if (!done) co_return Failure<aws::ApiError>{done.error()};
  }
  co_return Status<aws::ApiError>();
}

// Returns false if the state has none of the buckets.
bool set_force_destroy(state::State& state, const std::vector<Protection>& protections) {
  return edit_objects(state, "aws_s3_bucket", [&](nlohmann::ordered_json& attributes) {
    attributes["force_destroy"] = true;
    return std::ranges::any_of(protections, [&](const Protection& each) {
      return each.kind == Protection::Kind::kBucket && attributes.value("bucket", "") == each.id;
    });
  });
}

// Returns false if the state has none of the shared objects.
bool forget_shared_objects(state::State& state, const std::vector<Protection>& protections) {
  bool changed = false;
  for (const Protection& each : protections) {
    const Result<state::Address, std::string> address = state::parse_instance_address(each.address);
    if (each.kind != Protection::Kind::kShared || !address || state.find(address->resource, address->key) == nullptr)
      continue;
    state.resources.at(address->resource).instances[address->key] = {};
    state.prune(address->resource, address->key);
    changed = true;
  }
  return changed;
}

}  // namespace

Status<> remove_protections(Directory& directory, const std::vector<Protection>& protections,
                            std::optional<Duration> lock_timeout) {
  TRY(directory.cluster().call("Removing the deletion protection of a database",
                               unprotect_databases(directory.aws(), protections)));
  std::map<std::string, std::vector<Protection>> stacks;
  for (const Protection& each : protections) {
    if (each.kind == Protection::Kind::kBucket || each.kind == Protection::Kind::kShared)
      stacks[each.stack].push_back(each);
  }
  for (const auto& [stack, own] : stacks) {
    TRY(edit_state(directory, stack, lock_timeout, [&kept = own](state::State& state) {
      const bool has_forgotten = forget_shared_objects(state, kept);
      return set_force_destroy(state, kept) || has_forgotten;
    }));
  }
  return {};
}

}  // namespace terrace::cluster
