// How an aws_dynamodb_table becomes what is planned. The API takes most changes one at a time, each when the one before
// is done.
#include "aws/types/dynamodb/dynamodb.h"

#include <algorithm>
#include <iterator>

namespace terrace::aws::types {

namespace {

constexpr TagCalls kTags{"dynamodb", "TagResource", "UntagResource", "Tags", "TagKeys"};
// A table that is still being changed, the limit on tables in the making, and a new table's backups, which are not
// there at once.
constexpr const char* kBusy = "ResourceInUseException|simultaneously|ContinuousBackupsUnavailableException";

// The element of a block whose `key` is `value`, or null.
Json find_by(const Json& blocks, const char* key, const Json& value) {
  for (const Json& block : blocks.is_array() ? blocks : Json::array()) {
    if (block[key] == value) return block;
  }
  return nullptr;
}

// What AWS changes on its way to a state: "UPDATING" of any member that is called a status; empty where all is settled.
std::string transition(const Json& described) {
  if (!described.is_structured()) return {};
  for (const auto& [name, value] : described.items()) {
    bool is_status = described.is_object() && name.ends_with("Status") && value.is_string();
    std::string found = is_status ? value.get<std::string>() : transition(value);
    if (is_status && !found.ends_with("ING")) continue;
    if (!found.empty()) return found;
  }
  return {};
}

// Asks for a change of the table in a region: each replica has settings of its own.
Task<ApiResult> call_in(Context& c, std::string region, std::string operation, Json params) {
  std::string own = std::exchange(c.region, std::move(region));
  ApiResult result = co_await call_while(c, "dynamodb", std::move(operation), std::move(params), kBusy);
  c.region = std::move(own);
  co_return result;
}

// One change, until it is done.
Task<bool> change(Context& c, Json params) {
  params["TableName"] = c.state["id"];
  ApiResult done = co_await call_in(c, c.region, "UpdateTable", std::move(params));
  // What a deletion wants gone may be.
  bool gone = !done && c.planned.is_null() &&
              (done.error().code == "ResourceNotFoundException" || done.error().message.ends_with("was not found"));
  if (gone) co_return true;
  if (!done) co_return c.fail(done.error(), "updating");
  bool ok = co_await settle(c);
  co_return ok;
}

// Is `after` something else than `before`? What is not known yet, is not.
bool is_new(const Json& before, const Json& after) {
  if (after.is_null()) return false;
  if (!after.is_structured()) return after != before;
  if (after.is_array() && after.size() != before.size()) return true;
  for (const auto& [key, value] : after.items()) {
    const Json old = after.is_array() ? before[std::stoul(key)] : before.value(key, Json());
    if (is_new(old, value)) return true;
  }
  return false;
}

bool differs(const Json& before, const Json& after, std::initializer_list<const char*> names) {
  return std::any_of(names.begin(), names.end(), [&](const char* name) { return is_new(before[name], after[name]); });
}

void append(std::vector<Json>& list, std::vector<Json> more) {
  std::move(more.begin(), more.end(), std::back_inserter(list));
}

// --- indexes

Json index_change(const char* action, Json what) {
  return one_member("GlobalSecondaryIndexUpdates", one_block(one_member(action, std::move(what))));
}

bool same_names(const Json& a, const Json& b) {
  return difference(a, b).empty() && difference(b, a).empty();
}

// Is some number of the block `name` less than before? An index can only be made anew with less.
bool is_less(const Json& before, const Json& after, const char* name) {
  const Json old = first_block(before, name), wanted = first_block(after, name);
  if (!old.is_object() || !wanted.is_object()) return false;
  bool less = false;
  for (const auto& [unit, value] : wanted.items()) less = less || (value.is_number() && value < old[unit]);
  return less;
}

// Can the index `before` not become `after`?
bool is_other(const Json& before, const Json& after) {
  return index_keys(before) != index_keys(after) || before["projection_type"] != after["projection_type"] ||
         !same_names(before["non_key_attributes"], after["non_key_attributes"]) ||
         is_less(before, after, "warm_throughput");
}

struct IndexChanges {
  std::vector<Json> first;  // deletions, one at a time
  Json with_table;          // new capacities and limits go with those of the table
  std::vector<Json> then;   // what is held ready, and new indexes, one at a time
};

// Of an index that stays: what it costs and bears.
void change_capacity(const Context& c, const Json& before, const Json& after, IndexChanges& changes) {
  Json update = one_member("IndexName", after["name"]);
  if (is_provisioned(c.planned)) {
    if (c.changed("billing_mode") || differs(before, after, {"read_capacity", "write_capacity"}))
      update["ProvisionedThroughput"] = capacity_of(after);
  } else if (differs(before, after, {"on_demand_throughput"})) {
    update["OnDemandThroughput"] = units_of(first_block(after, "on_demand_throughput"));
  }
  if (update.size() > 1) changes.with_table.push_back(one_member("Update", std::move(update)));
  if (after["warm_throughput"].empty() || !differs(before, after, {"warm_throughput"})) return;
  update = one_member("IndexName", after["name"]);
  update["WarmThroughput"] = units_of(first_block(after, "warm_throughput"));
  changes.then.push_back(index_change("Update", std::move(update)));
}

IndexChanges changes_of_indexes(Context& c) {
  IndexChanges changes;
  changes.with_table = Json::array();
  const Json &old = c.prior["global_secondary_index"], &wanted = c.planned["global_secondary_index"];
  for (const Json& before : old) {
    const Json after = find_by(wanted, "name", before["name"]);
    if (after.is_object() && !is_other(before, after)) {
      change_capacity(c, before, after, changes);
    } else {
      changes.first.push_back(index_change("Delete", one_member("IndexName", before["name"])));
    }
  }
  const Json table = to_api(c.rows, c.planned, input_shape(c, "dynamodb", "UpdateTable"));
  for (const Json& after : wanted) {
    const Json before = find_by(old, "name", after["name"]);
    if (before.is_object() && !is_other(before, after)) continue;
    Json creation = index_change("Create", index_params(after, c.planned));
    creation["AttributeDefinitions"] = table.value("AttributeDefinitions", Json::array());
    changes.then.push_back(std::move(creation));
  }
  return changes;
}

Task<bool> change_each(Context& c, std::vector<Json> changes) {
  for (Json& each : changes) {
    bool ok = co_await change(c, std::move(each));
    if (!ok) co_return false;
  }
  co_return true;
}

// --- the table

// What one request may change together.
Json settings(const Context& c, Json index_updates) {
  Json params = Json::object();
  bool provisioned = is_provisioned(c.planned);
  if (c.changed("billing_mode") || (provisioned && differs(c.prior, c.planned, {"read_capacity", "write_capacity"}))) {
    params["BillingMode"] = c.planned["billing_mode"];
    if (provisioned) params["ProvisionedThroughput"] = capacity_of(c.planned);
  }
  bool protect = flag_at(c.planned, "deletion_protection_enabled");
  if (protect != flag_at(c.prior, "deletion_protection_enabled")) params["DeletionProtectionEnabled"] = protect;
  if (!provisioned && differs(c.prior, c.planned, {"on_demand_throughput"}))
    params["OnDemandThroughput"] = units_of(first_block(c.planned, "on_demand_throughput"));
  if (!index_updates.empty()) params["GlobalSecondaryIndexUpdates"] = std::move(index_updates);
  return params;
}

// A stream of another kind is another stream.
std::vector<Json> changes_of_stream(const Context& c) {
  bool was = flag_at(c.prior, "stream_enabled"), is = flag_at(c.planned, "stream_enabled");
  bool other = text_at(c.prior, "stream_view_type") != text_at(c.planned, "stream_view_type");
  std::vector<Json> changes;
  if (was && (!is || other)) changes.push_back(one_member("StreamSpecification", one_member("StreamEnabled", false)));
  if (is && (!was || other)) {
    Json stream = one_member("StreamEnabled", true);
    stream["StreamViewType"] = c.planned["stream_view_type"];
    changes.push_back(one_member("StreamSpecification", std::move(stream)));
  }
  return changes;
}

// The keys of a table with replicas are changed together. A key that nobody names is AWS's own.
std::vector<Json> changes_of_encryption(const Context& c) {
  const Json before = first_block(c.prior, "server_side_encryption"),
             after = first_block(c.planned, "server_side_encryption");
  if (!after.is_object()) return {};
  bool enabled = flag_at(after, "enabled");
  std::string key = text_at(first_block(c.config, "server_side_encryption"), "kms_key_arn");
  bool was = before.is_object() && flag_at(before, "enabled");
  if (enabled == was && (!enabled || key.empty() || key == text_at(before, "kms_key_arn"))) return {};
  if (!enabled || key.empty() || c.planned["replica"].empty())
    return {one_member("SSESpecification", encryption_params(enabled, key))};
  Json updates = Json::array();
  auto add = [&updates](const Json& region, const Json& own) {
    Json update = one_member("RegionName", region);
    update["KMSMasterKeyId"] = own;
    updates.push_back(one_member("Update", std::move(update)));
  };
  for (const Json& replica : c.planned["replica"]) {
    if (!text_at(replica, "kms_key_arn").empty()) add(replica["region_name"], replica["kms_key_arn"]);
  }
  add(c.region, key);
  return {one_member("ReplicaUpdates", std::move(updates))};
}

Task<bool> put_expiry(Context& c) {
  const Json before = first_block(c.prior, "ttl"), after = first_block(c.planned, "ttl");
  if (!after.is_object()) co_return true;
  bool enabled = flag_at(after, "enabled"), was = before.is_object() && flag_at(before, "enabled");
  std::string attribute = text_at(after, "attribute_name");
  if (enabled == was && (!enabled || attribute == text_at(before, "attribute_name"))) co_return true;
  if (attribute.empty()) attribute = text_at(before, "attribute_name");
  Json params = one_member("TableName", c.state["id"]);
  params["TimeToLiveSpecification"] = one_member("Enabled", enabled);
  params["TimeToLiveSpecification"]["AttributeName"] = attribute;
  ApiResult done = co_await call_in(c, c.region, "UpdateTimeToLive", std::move(params));
  if (!done) co_return c.fail(done.error(), "setting the TTL of");
  co_return true;
}

// `days` may be null.
Task<bool> put_backups(Context& c, std::string region, bool enabled, Json days) {
  Json params = one_member("TableName", c.state["id"]);
  params["PointInTimeRecoverySpecification"] = one_member("PointInTimeRecoveryEnabled", enabled);
  if (enabled && days.is_number()) params["PointInTimeRecoverySpecification"]["RecoveryPeriodInDays"] = std::move(days);
  ApiResult done = co_await call_in(c, std::move(region), "UpdateContinuousBackups", std::move(params));
  if (!done) co_return c.fail(done.error(), "setting the backups of");
  co_return true;
}

Task<bool> put_own_backups(Context& c) {
  const Json before = first_block(c.prior, "point_in_time_recovery"),
             after = first_block(c.planned, "point_in_time_recovery");
  if (!after.is_object()) co_return true;
  bool enabled = flag_at(after, "enabled"), was = before.is_object() && flag_at(before, "enabled");
  if (enabled == was && (!enabled || !differs(before, after, {"recovery_period_in_days"}))) co_return true;
  bool ok = co_await put_backups(c, c.region, enabled, after["recovery_period_in_days"]);
  co_return ok;
}

// --- replicas

bool is_strong(const Json& replica) {
  return text_at(replica, "consistency_mode") == "STRONG";
}

// Requests that create or delete these replicas: one for each, but for those that are consistent at once, which come
// and go together with their witness.
std::vector<Json> replica_changes(const Json& replicas, const Json& witness, const char* action) {
  std::vector<Json> changes;
  Json together = Json::array();
  bool creates = std::string_view(action) == "Create";
  for (const Json& replica : replicas) {
    Json member = one_member("RegionName", replica["region_name"]);
    if (creates && !text_at(replica, "kms_key_arn").empty()) member["KMSMasterKeyId"] = replica["kms_key_arn"];
    Json update = one_member(action, std::move(member));
    if (is_strong(replica)) {
      together.push_back(std::move(update));
    } else {
      changes.push_back(one_member("ReplicaUpdates", one_block(std::move(update))));
    }
  }
  if (together.empty()) return changes;
  Json params = one_member("ReplicaUpdates", std::move(together));
  if (creates) params["MultiRegionConsistency"] = "STRONG";
  if (const Json region = witness.is_object() ? witness["region_name"] : Json(); region.is_string())
    params["GlobalTableWitnessUpdates"] = one_block(one_member(action, one_member("RegionName", region)));
  changes.push_back(std::move(params));
  return changes;
}

// A replica with another key, or consistent in another way, is another replica.
bool is_other_replica(const Json& before, const Json& after) {
  std::string key = text_at(after, "kms_key_arn");
  return is_strong(before) != is_strong(after) || (!key.empty() && key != text_at(before, "kms_key_arn"));
}

Task<bool> settle_replica(Context& c, Json before, Json after) {
  std::string region = text_at(after, "region_name");
  bool backups = flag_at(after, "point_in_time_recovery"), protect = flag_at(after, "deletion_protection_enabled");
  bool ok = true;
  Json days;
  if (backups != (before.is_object() && flag_at(before, "point_in_time_recovery")))
    ok = co_await put_backups(c, region, backups, std::move(days));
  if (!ok) co_return false;
  bool says = after["deletion_protection_enabled"].is_boolean();
  if (!says || protect == (before.is_object() && flag_at(before, "deletion_protection_enabled"))) co_return true;
  Json params = one_member("TableName", c.state["id"]);
  params["DeletionProtectionEnabled"] = protect;
  ApiResult done = co_await call_in(c, region, "UpdateTable", std::move(params));
  if (!done) co_return c.fail(done.error(), "protecting the replica in " + region + " of");
  co_return true;
}

Task<bool> tag_replica(Context& c, std::string region) {
  std::string arn = text_at(c.state, "arn"), own = ":" + c.region + ":";
  arn.replace(arn.find(own), own.size(), ":" + region + ":");
  Json params = one_member("ResourceArn", arn);
  params["TagKeys"] = tag_changes(c).remove;
  if (!params["TagKeys"].empty()) {
    ApiResult done = co_await call_in(c, region, "UntagResource", params);
    if (!done) co_return c.fail(done.error(), "updating tags in " + region + " of");
  }
  params.erase("TagKeys");
  params["Tags"] = tag_list(c.planned["tags_all"]);
  if (params["Tags"].empty()) co_return true;
  ApiResult done = co_await call_in(c, region, "TagResource", std::move(params));
  if (!done) co_return c.fail(done.error(), "updating tags in " + region + " of");
  co_return true;
}

Task<bool> change_replicas(Context& c) {
  Json gone = Json::array(), made = Json::array();
  const Json old = c.prior["replica"], wanted = c.planned["replica"];
  for (const Json& before : old) {
    const Json after = find_by(wanted, "region_name", before["region_name"]);
    if (after.is_null() || is_other_replica(before, after)) gone.push_back(before);
  }
  for (const Json& after : wanted) {
    const Json before = find_by(old, "region_name", after["region_name"]);
    if (before.is_null() || is_other_replica(before, after)) made.push_back(after);
  }
  std::vector<Json> changes = replica_changes(gone, first_block(c.prior, "global_table_witness"), "Delete");
  append(changes, replica_changes(made, first_block(c.planned, "global_table_witness"), "Create"));
  bool ok = co_await change_each(c, std::move(changes));
  for (const Json& after : wanted) {
    bool is_made = find_by(made, "region_name", after["region_name"]).is_object();
    Json before = is_made ? Json() : find_by(old, "region_name", after["region_name"]);
    bool tags = flag_at(after, "propagate_tags") &&
                (c.changed("tags_all") || before.is_null() || !flag_at(before, "propagate_tags"));
    if (ok) ok = co_await settle_replica(c, std::move(before), after);
    if (ok && tags) ok = co_await tag_replica(c, text_at(after, "region_name"));
  }
  co_return ok;
}

}  // namespace

Json units_of(const Json& block) {
  if (!block.is_object()) return {{"MaxReadRequestUnits", -1}, {"MaxWriteRequestUnits", -1}};  // takes limits away
  Json units = Json::object();
  for (const auto& [name, value] : block.items()) {
    if (value.is_number()) units[camel_case(name)] = value;
  }
  return units;
}

Json capacity_of(const Json& attributes) {
  auto units = [&](const char* name) {
    const Json& value = attributes[name];
    return value.is_number() ? std::max<int64_t>(value.get<int64_t>(), 1) : 1;
  };
  Json capacity = one_member("ReadCapacityUnits", units("read_capacity"));
  capacity["WriteCapacityUnits"] = units("write_capacity");
  return capacity;
}

bool is_provisioned(const Json& table) {
  return text_at(table, "billing_mode") != "PAY_PER_REQUEST";
}

Json key_schema(const std::string& hash, const std::string& range) {
  Json keys = Json::array();
  for (const auto& [name, type] : {std::pair(hash, "HASH"), std::pair(range, "RANGE")}) {
    if (name.empty()) continue;
    Json key = one_member("AttributeName", name);
    key["KeyType"] = type;
    keys.push_back(std::move(key));
  }
  return keys;
}

Json index_keys(const Json& index) {
  const Json blocks = index.value("key_schema", Json());
  if (!blocks.is_array() || blocks.empty()) return key_schema(text_at(index, "hash_key"), text_at(index, "range_key"));
  Json keys = Json::array();
  for (const Json& block : blocks) {
    Json key = one_member("AttributeName", block["attribute_name"]);
    key["KeyType"] = block["key_type"];
    keys.push_back(std::move(key));
  }
  return keys;
}

Json encryption_params(bool enabled, const std::string& key) {
  Json params = one_member("Enabled", enabled);
  if (!enabled || key.empty()) return params;
  params["SSEType"] = "KMS";
  params["KMSMasterKeyId"] = key;
  return params;
}

Json index_params(const Json& index, const Json& table) {
  bool is_global = index.contains("hash_key");
  Json params = one_member("IndexName", index["name"]);
  params["KeySchema"] =
      is_global ? index_keys(index) : key_schema(text_at(table, "hash_key"), text_at(index, "range_key"));
  params["Projection"] = one_member("ProjectionType", index["projection_type"]);
  if (!index["non_key_attributes"].empty()) params["Projection"]["NonKeyAttributes"] = index["non_key_attributes"];
  if (!is_global) return params;
  if (is_provisioned(table)) params["ProvisionedThroughput"] = capacity_of(index);
  if (!is_provisioned(table) && !index["on_demand_throughput"].empty())
    params["OnDemandThroughput"] = units_of(index["on_demand_throughput"][0]);
  if (!index["warm_throughput"].empty()) params["WarmThroughput"] = units_of(index["warm_throughput"][0]);
  return params;
}

Task<bool> settle(Context& c) {
  for (Wait wait(c);;) {
    Json params = one_member("TableName", c.state["id"]);
    ApiResult answer = co_await c.call("dynamodb", "DescribeTable", std::move(params));
    if (!answer && !is_code(answer.error(), {"ResourceNotFoundException"}))
      co_return c.fail(answer.error(), "waiting for");
    std::string now = answer ? transition(answer->value("Table", Json::object())) : "CREATING";
    if (now.empty()) co_return true;
    if (wait.is_over("waiting for", "it is still " + now)) co_return false;
    co_await wait.pause();
  }
}

Task<bool> change_table(Context& c) {
  IndexChanges indexes = changes_of_indexes(c);
  std::vector<Json> changes = std::move(indexes.first);
  if (c.changed("table_class")) changes.push_back(one_member("TableClass", c.planned["table_class"]));
  if (Json params = settings(c, std::move(indexes.with_table)); !params.empty()) changes.push_back(std::move(params));
  append(changes, std::move(indexes.then));
  append(changes, changes_of_stream(c));
  append(changes, changes_of_encryption(c));
  if (!c.planned["warm_throughput"].empty() && differs(c.prior, c.planned, {"warm_throughput"}))
    changes.push_back(one_member("WarmThroughput", units_of(first_block(c.planned, "warm_throughput"))));
  bool ok = co_await change_each(c, std::move(changes));
  if (ok) ok = co_await put_expiry(c);
  if (ok) ok = co_await change_replicas(c);
  if (ok) ok = co_await put_own_backups(c);
  if (!ok) co_return false;
  Json object = one_member("ResourceArn", c.state["arn"]);
  ok = co_await update_tags(c, kTags, std::move(object));
  co_return ok;
}

Task<bool> remove_replicas(Context& c, Json replicas) {
  std::vector<Json> changes = replica_changes(replicas, first_block(c.prior, "global_table_witness"), "Delete");
  bool ok = co_await change_each(c, std::move(changes));
  co_return ok;
}

}  // namespace terrace::aws::types
