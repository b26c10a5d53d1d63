#include "cluster/edits/protections.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "cluster/account/listed_applications.h"
#include "lang/members.h"
#include "records/catalog.h"
#include "state/session.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

// Calls `found(stack, object)` for each object of a type that the plans destroy.
template <typename Found>
void each_destroyed(const Destructions& plans, const std::string& type, const Found& found) {
  for (const auto& [stack, plan] : plans) {
    for (const plan::ResourceChange& change : plan->changes) {
      if (change.action == plan::Action::kDelete && plan->resource_of(change).address.type == type &&
          change.before.has_content())
        found(stack, change.before);
    }
  }
}

// The keys in a bucket that no stack manages. `more` is set if only a part of the bucket was listed.
struct Contents {
  std::set<std::string> keys;
  bool more = false;
};

Task<Contents> contents_of(aws::Backend& backend, std::string bucket, const std::set<std::string>& known) {
  Contents contents;
  Json params = Json::object({{"Bucket", bucket}});
  const std::string service = "s3", operation = "ListObjectVersions";
  do {
    Json page = params;
    const aws::ApiResult listed = co_await backend.client().call(service, operation, std::move(page));
    if (!listed) co_return contents;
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

}  // namespace

Task<std::vector<Protection>> find_protections(aws::Backend& backend, Destructions plans, std::set<std::string> known) {
  std::vector<Protection> found;
  each_destroyed(plans, "aws_db_instance", [&](const std::string& stack, const lang::Value& database) {
    if (truth_of(database, "deletion_protection"))
      found.push_back(
          {Protection::Kind::kDatabase, stack, text_of(database, "identifier"), "is protected from deletion"});
  });
  each_destroyed(plans, "aws_s3_object", [&](const std::string&, const lang::Value& object) {
    known.insert(text_of(object, "bucket") + "/" + text_of(object, "key"));
  });
  std::vector<Protection> buckets;
  each_destroyed(plans, "aws_s3_bucket", [&](const std::string& stack, const lang::Value& bucket) {
    if (!truth_of(bucket, "force_destroy"))
      buckets.push_back({Protection::Kind::kBucket, stack, text_of(bucket, "bucket"), ""});
  });
  for (Protection& bucket : buckets) {
    if (bucket.id.ends_with("-cloudinit")) known.insert(bucket.id + "/" + kClusterLease.key);
    const Contents contents = co_await contents_of(backend, bucket.id, known);
    if (contents.keys.empty()) continue;
    bucket.why =
        fmt::format("contains {}{} object{} that no stack created, such as {}", contents.more ? "more than " : "",
                    contents.keys.size(), contents.keys.size() == 1 ? "" : "s", *contents.keys.begin());
    found.push_back(std::move(bucket));
  }
  co_return found;
}

std::vector<Protection> application_records(const Destructions& plans) {
  std::vector<Protection> found;
  const auto add = [&](const char* type, const char* why) {
    each_destroyed(plans, type, [&](const std::string& stack, const lang::Value& object) {
      if (stack == kApplicationsStack)
        found.push_back({Protection::Kind::kRecords, stack, text_of(object, "name"), why});
    });
  };
  add("aws_ecr_repository", "is an application's image repository");
  add("aws_cloudwatch_log_group", "is an application's log group");
  return found;
}

bool destroys_bucket(const Destructions& plans, const std::string& bucket) {
  bool found = false;
  each_destroyed(plans, "aws_s3_bucket", [&](const std::string&, const lang::Value& each) {
    found = found || text_of(each, "bucket") == bucket;
  });
  return found;
}

std::vector<std::string> final_snapshots(const Destructions& plans) {
  std::vector<std::string> names;
  each_destroyed(plans, "aws_db_instance", [&](const std::string&, const lang::Value& database) {
    std::string name = text_of(database, "final_snapshot_identifier");
    if (!truth_of(database, "skip_final_snapshot") && !name.empty()) names.push_back(std::move(name));
  });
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
  bool changed = false;
  for (auto& [address, resource] : state.resources) {
    if (address.mode != state::Mode::kManaged || address.type != "aws_s3_bucket") continue;
    for (auto& [key, instance] : resource.instances) {
      if (!instance.current) continue;
      nlohmann::ordered_json attributes = checked_json<nlohmann::ordered_json>(instance.current->attributes);
      const bool is_meant = std::any_of(protections.begin(), protections.end(), [&](const Protection& each) {
        return each.kind == Protection::Kind::kBucket && attributes.value("bucket", "") == each.id;
      });
      if (!is_meant) continue;
      attributes["force_destroy"] = true;
      auto object = std::make_shared<state::Object>(*instance.current);
      object->attributes = json_text(attributes);
      instance.current = std::move(object);
      changed = true;
    }
  }
  return changed;
}

Task<Diagnostics> mark_buckets(state::StateSession& session, const std::vector<Protection>& protections,
                               std::optional<Duration> lock_timeout) {
  Diagnostics diagnostics;
  if (lock_timeout) {
    std::string operation = "OperationTypeApply";
    diagnostics = co_await session.lock(std::move(operation), *lock_timeout);
  }
  if (diagnostics.has_errors()) co_return diagnostics;
  Diagnostics opened = co_await session.open();
  diagnostics.append(std::move(opened));
  if (diagnostics.has_errors() || !set_force_destroy(session.edit(), protections)) co_return diagnostics;
  Diagnostics saved = co_await session.save();
  diagnostics.append(std::move(saved));
  co_return diagnostics;
}

}  // namespace

Status<> remove_protections(Directory& directory, const std::vector<Protection>& protections,
                            std::optional<Duration> lock_timeout) {
  TRY(directory.cluster().call("Removing the deletion protection of a database",
                               unprotect_databases(directory.aws(), protections)));
  std::set<std::string> stacks;
  for (const Protection& each : protections) {
    if (each.kind == Protection::Kind::kBucket) stacks.insert(each.stack);
  }
  for (const std::string& stack : stacks) {
    RootState root = directory.root_state(stack);
    TRY(shown_unless(root.open()));
    state::StateSession session(root.store(), directory.files, directory.loop, directory.random);
    Diagnostics diagnostics = directory.loop.run(mark_buckets(session, protections, lock_timeout));
    diagnostics.append(directory.loop.run(session.unlock()));
    TRY(directory.reporter.check(diagnostics));
  }
  return {};
}

}  // namespace terrace::cluster
