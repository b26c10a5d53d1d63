// aws_dynamodb_table: what a table is. How it is changed is in dynamodb_changes.cpp.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "aws/provider/table.h"
#include "aws/provider/unset.h"
#include "aws/types/dynamodb/dynamodb.h"
#include "aws/types/s3/s3.h"
#include "aws/types/together.h"
#include "base/json_fields.h"

namespace terrace::aws::types::aws_dynamodb_table {

namespace {

constexpr const char* kTable = R"(
  arn string c api=TableArn
  billing_mode string o default="PROVISIONED" one_of=PAY_PER_REQUEST|PROVISIONED
  deletion_protection_enabled bool o
  hash_key string oc new api=-
  id string oc api=-
  name string r new api=TableName length=1..
  range_key string o new api=- zero
  read_capacity number oc api=-
  region string oc new api=-
  restore_backup_arn string o api=- conflicts=import_table|restore_source_name|restore_source_table_arn is=arn
  restore_date_time string o new api=- is=rfc3339
  restore_source_name string o api=-
  restore_source_table_arn string o api=- is=arn
  restore_to_latest_time bool o new api=-
  stream_arn string c api=LatestStreamArn
  stream_enabled bool o api=- zero
  stream_label string c api=LatestStreamLabel
  stream_view_type string oc api=- one_of=NEW_IMAGE|OLD_IMAGE|NEW_AND_OLD_IMAGES|KEYS_ONLY|
  table_class string o default="STANDARD" one_of=STANDARD|STANDARD_INFREQUENT_ACCESS
  include tags
  write_capacity number oc api=-
  block attribute set computed api=AttributeDefinitions {
    name string r api=AttributeName
    type string r api=AttributeType one_of=B|N|S
  }
  block global_secondary_index set api=- {
    hash_key string oc one_with=key_schema
    name string r
    non_key_attributes set(string) o
    projection_type string r one_of=ALL|INCLUDE|KEYS_ONLY
    range_key string o
    read_capacity number oc
    write_capacity number oc
    block key_schema list computed {
      attribute_name string r
      key_type string r one_of=HASH|RANGE
    }
    block on_demand_throughput list max=1 {
      max_read_request_units number oc
      max_write_request_units number oc
    }
    block warm_throughput list max=1 {
      read_units_per_second number oc range=12000..
      write_units_per_second number oc range=4000..
    }
  }
  block global_table_witness list max=1 computed api=- {
    region_name string oc
  }
  block import_table list max=1 api=- conflicts=restore_source_name|restore_source_table_arn {
    input_compression_type string o one_of=GZIP|NONE|ZSTD
    input_format string r one_of=CSV|DYNAMODB_JSON|ION
    block input_format_options list max=1 {
      block csv list max=1 {
        delimiter string o
        header_list set(string) o
      }
    }
    block s3_bucket_source list min=1 max=1 new {
      bucket string r api=S3Bucket
      bucket_owner string o api=S3BucketOwner
      key_prefix string o api=S3KeyPrefix
    }
  }
  block local_secondary_index set new api=- {
    name string r
    non_key_attributes list(string) o
    projection_type string r one_of=ALL|INCLUDE|KEYS_ONLY
    range_key string r
  }
  block on_demand_throughput list max=1 conflicts=read_capacity|write_capacity {
    max_read_request_units number oc
    max_write_request_units number oc
  }
  block point_in_time_recovery list max=1 computed api=- {
    enabled bool r
    recovery_period_in_days number oc range=1..35 zero
  }
  block replica set api=- {
    arn string c
    consistency_mode string o default="EVENTUAL" one_of=EVENTUAL|STRONG
    deletion_protection_enabled bool oc
    kms_key_arn string oc is=arn
    point_in_time_recovery bool o default=false
    propagate_tags bool o default=false
    region_name string r
    stream_arn string c
    stream_label string c
  }
  block server_side_encryption list max=1 computed api=- {
    enabled bool r
    kms_key_arn string oc is=arn
  }
  block ttl list max=1 computed api=- {
    attribute_name string o
    enabled bool o default=false
  }
  block warm_throughput list max=1 computed {
    read_units_per_second number oc range=12000..
    write_units_per_second number oc range=4000..
  }
  timeouts create=30m delete=10m update=60m
)";

Json named(const Context& c) {
  return one_member("TableName", c.state["id"]);
}

// --- reading it

// What is there; where there is nothing, `before` if that said nothing, too: null and [] are both left out.
Json or_nothing(Json found, const Json& before) {
  return found.empty() && before.empty() ? before : found;
}

void take_keys(const Json& schema, Json& attributes) {
  for (const Json& key : schema)
    attributes[text_at(key, "KeyType") == "HASH" ? "hash_key" : "range_key"] = key["AttributeName"];
}

// Limits of requests; without one the API says nothing or -1.
Json limits_of(const Json& described, const Json& before) {
  const Json found = described.value("OnDemandThroughput", Json::object());
  Json limits = one_member("max_read_request_units", found.value("MaxReadRequestUnits", -1));
  limits["max_write_request_units"] = found.value("MaxWriteRequestUnits", -1);
  bool none = limits["max_read_request_units"] == -1 && limits["max_write_request_units"] == -1;
  return none && before.empty() ? Json::array() : one_block(std::move(limits));
}

// What is held ready for a rush, of a configuration that says so. AWS raises it by itself as a table is used: that is
// no change.
Json warmth_of(const Json& described, const Json& before) {
  if (before.empty()) return Json::array();
  const Json found = described.value("WarmThroughput", Json::object());
  Json units = before[0];
  for (const auto& [name, member] : {std::pair("read_units_per_second", "ReadUnitsPerSecond"),
                                     std::pair("write_units_per_second", "WriteUnitsPerSecond")}) {
    const Json now = found.value(member, Json(0));
    if (!units[name].is_number() || now < units[name]) units[name] = now;
  }
  return one_block(std::move(units));
}

Json index_of(const Json& described, const Json& before, bool global) {
  Json index = one_member("name", described["IndexName"]);
  take_keys(described.value("KeySchema", Json::array()), index);
  const Json projection = described.value("Projection", Json::object());
  index["projection_type"] = projection.value("ProjectionType", Json());
  index["non_key_attributes"] =
      or_nothing(projection.value("NonKeyAttributes", Json()), before.value("non_key_attributes", Json()));
  if (!global) {
    index.erase("hash_key");
    return index;
  }
  index["key_schema"] = Json::array();
  for (const Json& key : described.value("KeySchema", Json::array())) {
    Json block = one_member("attribute_name", key["AttributeName"]);
    block["key_type"] = key["KeyType"];
    index["key_schema"].push_back(std::move(block));
  }
  // Several keys of a kind have no place in the older arguments.
  for (const auto& [name, kind] : {std::pair("hash_key", "HASH"), std::pair("range_key", "RANGE")}) {
    const Json& keys = index["key_schema"];
    if (std::count_if(keys.begin(), keys.end(), [kind = kind](const Json& key) { return key["key_type"] == kind; }) > 1)
      index[name] = "";
  }
  const Json capacity = described.value("ProvisionedThroughput", Json::object());
  index["read_capacity"] = capacity.value("ReadCapacityUnits", 0);
  index["write_capacity"] = capacity.value("WriteCapacityUnits", 0);
  index["on_demand_throughput"] = limits_of(described, before.value("on_demand_throughput", Json()));
  index["warm_throughput"] = warmth_of(described, before.value("warm_throughput", Json()));
  return index;
}

void take_indexes(const Json& described, const char* block, bool global, Json& state) {
  const Json before = state[block].is_array() ? state[block] : Json::array();
  Json indexes = Json::array();
  for (const Json& index : described) {
    auto same = std::find_if(before.begin(), before.end(),
                             [&](const Json& each) { return each["name"] == index["IndexName"]; });
    indexes.push_back(index_of(index, same == before.end() ? Json::object() : *same, global));
  }
  state[block] = std::move(indexes);
}

void take_encryption(const Json& table, Json& state) {
  const Json found = table.value("SSEDescription", Json::object());
  std::string status = text_at(found, "Status");
  bool enabled = status == "ENABLED" || status == "ENABLING" || status == "UPDATING";
  const Json before = first_block(state, "server_side_encryption");
  if (!enabled && before.is_null()) {
    state["server_side_encryption"] = Json::array();
    return;
  }
  Json block = one_member("enabled", enabled);
  block["kms_key_arn"] = text_at(found, "KMSMasterKeyArn");
  state["server_side_encryption"] = one_block(std::move(block));
}

void take_table(const Json& table, Context& c) {
  Json flat = table;
  const Json billing = table.value("BillingModeSummary", Json::object());
  flat["BillingMode"] = billing.value("BillingMode", "PROVISIONED");
  flat["TableClass"] = table.value("TableClassSummary", Json::object()).value("TableClass", "STANDARD");
  const Json limits = c.state["on_demand_throughput"], warmth = c.state["warm_throughput"];
  c.state = from_api(c.rows, flat, c.state);
  Json& state = c.state;
  state["on_demand_throughput"] = limits_of(table, limits);
  state["warm_throughput"] = warmth_of(table, warmth);
  take_keys(table.value("KeySchema", Json::array()), state);
  const Json capacity = table.value("ProvisionedThroughput", Json::object());
  state["read_capacity"] = capacity.value("ReadCapacityUnits", 0);
  state["write_capacity"] = capacity.value("WriteCapacityUnits", 0);
  take_indexes(table.value("GlobalSecondaryIndexes", Json::array()), "global_secondary_index", true, state);
  take_indexes(table.value("LocalSecondaryIndexes", Json::array()), "local_secondary_index", false, state);
  take_encryption(table, state);
  const Json stream = table.value("StreamSpecification", Json::object());
  bool streams = flag_at(stream, "StreamEnabled");
  if (streams || state["stream_enabled"].is_boolean()) state["stream_enabled"] = streams;
  state["stream_view_type"] = text_at(stream, "StreamViewType");
  for (const char* result : {"stream_arn", "stream_label"}) {
    if (state[result].is_null()) state[result] = "";
  }
  state["global_table_witness"] = Json::array();
  for (const Json& witness : table.value("GlobalTableWitnesses", Json::array()))
    state["global_table_witness"].push_back(one_member("region_name", witness["RegionName"]));
}

Task<bool> read_tags(Context& c) {
  Json params = one_member("ResourceArn", c.state["arn"]);
  ApiResult tags = co_await c.backend.batches().share_all("dynamodb", "ListTagsOfResource", params, c.region);
  if (!tags) co_return c.fail(tags.error(), "reading tags of");
  c.state["tags_all"] = tag_map(tags->value("Tags", Json::array()));
  co_return true;
}

// The answer's description of a table's backups in a region; an archived table has none.
Task<bool> describe_backups(Context& c, std::string region, Json& found) {
  Json params = named(c);
  ApiResult answer = co_await c.backend.batches().share("dynamodb", "DescribeContinuousBackups", params, region);
  if (!answer && !is_code(answer.error(), {"TableNotFoundException"}))
    co_return c.fail(answer.error(), "reading the backups of");
  found = Json::object();
  if (answer) found = answer->value("ContinuousBackupsDescription", Json::object());
  found = found.value("PointInTimeRecoveryDescription", Json::object());
  co_return true;
}

Task<bool> read_backups(Context& c) {
  Json found;
  bool ok = co_await describe_backups(c, c.region, found);
  if (!ok) co_return false;
  bool enabled = text_at(found, "PointInTimeRecoveryStatus") == "ENABLED";
  const Json before = first_block(c.state, "point_in_time_recovery");
  Json block = one_member("enabled", enabled);
  // While there are none, how far they would reach is what the configuration says.
  block["recovery_period_in_days"] = enabled              ? found.value("RecoveryPeriodInDays", Json())
                                     : before.is_object() ? before["recovery_period_in_days"]
                                                          : Json();
  c.state["point_in_time_recovery"] = one_block(std::move(block));
  co_return true;
}

Task<bool> read_expiry(Context& c) {
  Json params = named(c);
  ApiResult answer = co_await c.backend.batches().share("dynamodb", "DescribeTimeToLive", params, c.region);
  if (!answer) co_return c.fail(answer.error(), "reading the TTL of");
  const Json found = answer->value("TimeToLiveDescription", Json::object());
  std::string status = text_at(found, "TimeToLiveStatus");
  Json block = one_member("enabled", status == "ENABLED" || status == "ENABLING");
  block["attribute_name"] = text_at(found, "AttributeName");
  c.state["ttl"] = one_block(std::move(block));
  co_return true;
}

// A replica knows its own key, stream and protection; only its region tells them.
Task<bool> read_replica(Context& c, std::string region, std::string consistency, Json& replica) {
  Json params = named(c);
  ApiResult answer = co_await c.backend.batches().share("dynamodb", "DescribeTable", params, region);
  if (!answer) co_return c.fail(answer.error(), "reading the replica in " + region + " of");
  const Json table = answer->value("Table", Json::object());
  Json backups;
  bool ok = co_await describe_backups(c, region, backups);
  if (!ok) co_return false;
  replica["arn"] = text_at(table, "TableArn");
  replica["consistency_mode"] = consistency;
  replica["deletion_protection_enabled"] = flag_at(table, "DeletionProtectionEnabled");
  std::string key = text_at(table.value("SSEDescription", Json::object()), "KMSMasterKeyArn");
  if (!key.empty()) replica["kms_key_arn"] = key;
  replica["point_in_time_recovery"] = text_at(backups, "PointInTimeRecoveryStatus") == "ENABLED";
  replica["region_name"] = region;
  replica["stream_arn"] = text_at(table, "LatestStreamArn");
  replica["stream_label"] = text_at(table, "LatestStreamLabel");
  co_return true;
}

Task<bool> read_replicas(Context& c, Json table) {
  const Json before = c.state["replica"].is_array() ? c.state["replica"] : Json::array();
  const Json described = table.value("Replicas", Json::array());
  std::string consistency = table.value("MultiRegionConsistency", "EVENTUAL");
  std::vector<Json> replicas;
  replicas.reserve(described.size());
  std::vector<Task<bool>> parts;
  for (const Json& replica : described) {
    std::string region = text_at(replica, "RegionName");
    if (region == c.region) continue;
    bool propagates = std::any_of(before.begin(), before.end(), [&](const Json& each) {
      return each["region_name"] == region && flag_at(each, "propagate_tags");
    });
    replicas.push_back(one_member("propagate_tags", propagates));
    replicas.back()["kms_key_arn"] = text_at(replica, "KMSMasterKeyId");
    parts.push_back(read_replica(c, region, consistency, replicas.back()));
  }
  bool ok = co_await together(c, std::move(parts));
  c.state["replica"] = replicas;
  co_return ok;
}

Task<bool> read(Context& c) {
  Json params = named(c);
  ApiResult answer = co_await c.backend.batches().share("dynamodb", "DescribeTable", params, c.region);
  if (!answer && is_code(answer.error(), {"ResourceNotFoundException"})) {
    c.state = nullptr;
    co_return true;
  }
  if (!answer) co_return c.fail(answer.error(), "reading");
  Json table = answer->value("Table", Json::object());
  take_table(table, c);
  std::vector<Task<bool>> parts;
  parts.push_back(read_tags(c));
  parts.push_back(read_backups(c));
  parts.push_back(read_expiry(c));
  parts.push_back(read_replicas(c, std::move(table)));
  bool ok = co_await together(c, std::move(parts));
  co_return ok;
}

// --- making one

Json indexes_of(const Context& c, const char* block) {
  Json list = Json::array();
  for (const Json& index : c.planned[block]) list.push_back(index_params(index, c.planned));
  return list;
}

// All that CreateTable takes of the plan.
Json whole_table(Context& c) {
  const Json& planned = c.planned;
  Json params = to_api(c.rows, planned, input_shape(c, "dynamodb", "CreateTable"));
  params["KeySchema"] = key_schema(text_at(planned, "hash_key"), text_at(planned, "range_key"));
  if (is_provisioned(planned)) params["ProvisionedThroughput"] = capacity_of(planned);
  const std::pair<const char*, Json> lists[] = {{"GlobalSecondaryIndexes", indexes_of(c, "global_secondary_index")},
                                                {"LocalSecondaryIndexes", indexes_of(c, "local_secondary_index")},
                                                {"Tags", tag_list(planned["tags_all"])}};
  for (const auto& [member, list] : lists) {
    if (!list.empty()) params[member] = list;
  }
  if (flag_at(planned, "stream_enabled")) {
    params["StreamSpecification"] = one_member("StreamEnabled", true);
    params["StreamSpecification"]["StreamViewType"] = planned["stream_view_type"];
  }
  const Json encryption = first_block(planned, "server_side_encryption");
  if (encryption.is_object() && flag_at(encryption, "enabled"))
    params["SSESpecification"] = encryption_params(true, text_at(encryption, "kms_key_arn"));
  return params;
}

// From another table's past. What it does not take over is said anew; tables that pay by request have no capacity.
Json restored_table(Context& c) {
  constexpr std::pair<const char*, const char*> kOverrides[] = {
      {"BillingMode", "BillingModeOverride"},
      {"GlobalSecondaryIndexes", "GlobalSecondaryIndexOverride"},
      {"LocalSecondaryIndexes", "LocalSecondaryIndexOverride"},
      {"OnDemandThroughput", "OnDemandThroughputOverride"},
      {"SSESpecification", "SSESpecificationOverride"}};
  const Json whole = whole_table(c);
  Json params = one_member("TargetTableName", c.planned["name"]);
  for (const auto& [member, override] : kOverrides) {
    if (whole.contains(member)) params[override] = whole[member];
  }
  if (is_provisioned(c.planned) && c.planned["read_capacity"].is_number() && c.planned["write_capacity"].is_number())
    params["ProvisionedThroughputOverride"] = whole["ProvisionedThroughput"];
  if (!text_at(c.planned, "restore_backup_arn").empty()) {
    params["BackupArn"] = c.planned["restore_backup_arn"];
    return params;
  }
  put_if_set(params, "SourceTableName", c, "restore_source_name");
  put_if_set(params, "SourceTableArn", c, "restore_source_table_arn");
  put_if_set(params, "RestoreDateTime", c, "restore_date_time");
  put_if_set(params, "UseLatestRestorableTime", c, "restore_to_latest_time");
  return params;
}

// From files in S3. `source` is the block import_table.
Json imported_table(Context& c, const Json& source) {
  const Shape& shape = input_shape(c, "dynamodb", "ImportTable");
  auto block = std::find_if(c.rows.begin(), c.rows.end(), [](const Row& row) { return row.name == "import_table"; });
  Json params = to_api(block->rows, source, shape);
  params["ClientToken"] = Backend::generated_name("terraform-", c.token);
  const Json whole = whole_table(c);
  for (const Member& member : shape.member("TableCreationParameters")->reference.shape->members) {
    if (whole.contains(member.name)) params["TableCreationParameters"][member.name] = whole[member.name];
  }
  return params;
}

Task<bool> wait_for_import(Context& c, Json arn) {
  for (Wait wait(c);;) {
    Json params = one_member("ImportArn", arn);
    ApiResult answer = co_await c.call("dynamodb", "DescribeImport", std::move(params));
    if (!answer) co_return c.fail(answer.error(), "waiting for the import into");
    const Json import = answer->value("ImportTableDescription", Json::object());
    std::string status = text_at(import, "ImportStatus");
    if (status == "COMPLETED") co_return true;
    if (status != "IN_PROGRESS")
      co_return c.fail("importing into", "it is " + status + ": " + text_at(import, "FailureMessage"));
    if (wait.is_over("importing into", "the import is still running")) co_return false;
    co_await wait.pause();
  }
}

// What a create can't say is a change of what it made.
Task<bool> complete(Context& c) {
  Json planned = c.state;
  bool ok = co_await read(c);
  if (!ok) co_return false;
  if (c.state.is_null()) co_return c.fail("reading", "it was created, but the API does not show it");
  split_tags(c.backend, c);
  c.prior = std::move(c.state);
  c.state = std::move(planned);
  c.state["arn"] = c.prior["arn"];
  ok = co_await change_table(c);
  co_return ok;
}

Task<bool> create(Context& c) {
  const Json source = first_block(c.planned, "import_table");
  const bool from_backup = !text_at(c.planned, "restore_backup_arn").empty();
  bool restores = from_backup || !text_at(c.planned, "restore_source_name").empty() ||
                  !text_at(c.planned, "restore_source_table_arn").empty();
  bool says_capacity = c.planned["read_capacity"].is_number() && c.planned["write_capacity"].is_number();
  if (!restores && is_provisioned(c.planned) && !says_capacity)
    co_return c.fail("creating",
                     "billing_mode = \"PROVISIONED\" needs read_capacity and write_capacity; with \"PAY_PER_REQUEST\" "
                     "the table needs neither");
  const char* operation = from_backup          ? "RestoreTableFromBackup"
                          : restores           ? "RestoreTableToPointInTime"
                          : source.is_object() ? "ImportTable"
                                               : "CreateTable";
  Json params = restores ? restored_table(c) : source.is_object() ? imported_table(c, source) : whole_table(c);
  // A few tables may be in the making at the same time.
  ApiResult made = co_await call_while(c, "dynamodb", operation, std::move(params), "simultaneously");
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = c.planned["name"];
  bool ok = true;
  Json import = made->value("ImportTableDescription", Json::object()).value("ImportArn", Json());
  if (source.is_object()) ok = co_await wait_for_import(c, std::move(import));
  if (ok) ok = co_await settle(c);
  if (ok) ok = co_await complete(c);
  co_return ok;
}

// --- its end

Task<bool> remove(Context& c) {
  Json replicas = c.prior["replica"];
  bool ok = co_await remove_replicas(c, std::move(replicas));
  if (!ok) co_return false;
  Json params = named(c);
  ApiResult done =
      co_await call_while(c, "dynamodb", "DeleteTable", std::move(params), "ResourceInUseException|simultaneously");
  if (!done && is_code(done.error(), {"ResourceNotFoundException"})) co_return true;
  if (!done) co_return c.fail(done.error(), "deleting");
  for (Wait wait(c);;) {
    params = named(c);
    ApiResult left = co_await c.call("dynamodb", "DescribeTable", std::move(params));
    if (!left && is_code(left.error(), {"ResourceNotFoundException"})) co_return true;
    if (!left) co_return c.fail(left.error(), "waiting for the deletion of");
    if (wait.is_over("deleting", "it still exists")) co_return false;
    co_await wait.pause();
  }
}

Task<bool> recover(Context& c) {
  Json params = one_member("TableName", c.planned["name"]);
  ApiResult answer = co_await c.call("dynamodb", "DescribeTable", std::move(params));
  if (!answer && is_code(answer.error(), {"ResourceNotFoundException"})) co_return true;
  if (!answer) co_return c.fail(answer.error(), "looking for");
  if (!made_since(c, text_at((*answer)["Table"], "CreationDateTime"))) co_return true;
  c.state["id"] = c.planned["name"];
  bool ok = co_await settle(c);
  co_return ok;
}

// --- what a plan has to know

bool is_off(const Json& block) {
  return block.is_array() && (block.empty() || block[0]["enabled"] == false);
}

Json without_projected(Json indexes) {
  for (Json& index : indexes) index["non_key_attributes"] = nullptr;
  return indexes;
}

// An index whose keys are written in blocks is stored with the older arguments, too.
bool is_same_index(const Json& before, const Json& planned) {
  for (const auto& [name, value] : planned.items()) {
    const bool is_filled_in = name == "hash_key" || name == "range_key" ||
                              (name.ends_with("_capacity") && value.is_null()) || name == "warm_throughput";
    if (value != before[name] && !(is_unset(value) && (is_filled_in || is_unset(before[name])))) return false;
  }
  return true;
}

void plan(const Json&, const Json& prior, Json& planned, std::vector<std::string>& unknown,
          std::vector<std::string>& replace) {
  if (prior.is_null()) return;
  // Off is off, however it is said.
  for (const char* block : {"point_in_time_recovery", "server_side_encryption", "ttl"}) {
    if (is_off(prior[block]) && is_off(planned[block])) planned[block] = prior[block];
  }
  if (!flag_at(prior, "stream_enabled") && planned["stream_enabled"] == prior["stream_enabled"])
    planned["stream_view_type"] = prior["stream_view_type"];
  // AWS changes no local index. hashicorp/aws leaves it as it is, where only another table could have other attributes.
  if (without_projected(planned["local_secondary_index"]) == without_projected(prior["local_secondary_index"]))
    planned["local_secondary_index"] = prior["local_secondary_index"];
  const Json &indexes = prior["global_secondary_index"], &wanted = planned["global_secondary_index"];
  const auto is_there = [&](const Json& index) {
    return std::any_of(indexes.begin(), indexes.end(), [&](const Json& old) { return is_same_index(old, index); });
  };
  if (wanted.is_array() && wanted.size() == indexes.size() && std::all_of(wanted.begin(), wanted.end(), is_there))
    planned["global_secondary_index"] = indexes;
  // Attributes are the keys of the table, which stay, and of its indexes.
  if (planned["global_secondary_index"] == prior["global_secondary_index"] &&
      planned["hash_key"] == prior["hash_key"] && planned["range_key"] == prior["range_key"] &&
      planned["local_secondary_index"] == prior["local_secondary_index"])
    planned["attribute"] = prior["attribute"];
  if (planned["billing_mode"] != prior["billing_mode"]) {
    unknown.emplace_back("read_capacity");
    unknown.emplace_back("write_capacity");
  }
  if (flag_at(planned, "stream_enabled") != flag_at(prior, "stream_enabled") ||
      planned["stream_view_type"] != prior["stream_view_type"]) {
    unknown.emplace_back("stream_arn");
    unknown.emplace_back("stream_label");
    unknown.emplace_back("stream_view_type");
  }
  // A source that is no longer named has served its purpose.
  for (const char* source : {"restore_backup_arn", "restore_source_name", "restore_source_table_arn"}) {
    if (!text_at(planned, source).empty() && planned[source] != prior[source]) replace.emplace_back(source);
  }
  if (planned["import_table"].empty() != prior["import_table"].empty()) replace.emplace_back("import_table");
  // It can only be raised.
  const Json before = first_block(prior, "warm_throughput"), after = first_block(planned, "warm_throughput");
  for (const char* units : {"read_units_per_second", "write_units_per_second"}) {
    if (before.is_object() && after.is_object() && after[units].is_number() && after[units] < before[units])
      replace.emplace_back("warm_throughput");
  }
}

// Every key has an attribute, and every attribute is a key.
std::string check_attributes(const Json& config) {
  if (config["attribute"].empty()) return "";
  std::set<std::string> keys, attributes;
  auto take = [&keys](const Json& from) {
    for (const char* key : {"hash_key", "range_key"}) {
      if (!text_at(from, key).empty()) keys.insert(text_at(from, key));
    }
    for (const Json& key : from.value("key_schema", Json::array())) keys.insert(text_at(key, "attribute_name"));
  };
  take(config);
  for (const char* indexes : {"global_secondary_index", "local_secondary_index"}) {
    for (const Json& index : config[indexes]) take(index);
  }
  for (const Json& attribute : config["attribute"]) attributes.insert(text_at(attribute, "name"));
  for (const std::string& key : keys) {
    if (!attributes.contains(key)) return fmt::format("The key \"{}\" needs an attribute block with its type.", key);
  }
  for (const std::string& attribute : attributes) {
    if (!keys.contains(attribute))
      return fmt::format(
          "\"{}\" is not a key of the table or of an index. Remove its attribute block: items can have the attribute "
          "without it.",
          attribute);
  }
  return "";
}

std::string stream_problem(const Json& config) {
  if (config["stream_enabled"].is_null() && !text_at(config, "stream_view_type").empty())
    return "stream_view_type needs stream_enabled.";
  return flag_at(config, "stream_enabled") && text_at(config, "stream_view_type").empty()
             ? "stream_enabled needs a stream_view_type."
             : "";
}

std::string capacity_problem(const Json& config, const char* capacity) {
  const Json& units = config[capacity];
  const bool on_demand = text_at(config, "billing_mode") == "PAY_PER_REQUEST";
  if (units.is_number() && on_demand && units != Json(0))
    return fmt::format(
        "{} is only for tables with billing_mode = \"PROVISIONED\", and this table is billed per request.", capacity);
  if (units.is_number() && !on_demand && units < Json(1))
    return fmt::format("{} is {}. It must be 1 or more, or billing_mode \"PAY_PER_REQUEST\".", capacity,
                       json_text(units));
  return "";
}

std::string expiry_problem(const Json& ttl) {
  return flag_at(ttl, "enabled") && text_at(ttl, "attribute_name").empty()
             ? "ttl needs attribute_name: the attribute that says when an item expires."
             : "";
}

}  // namespace

ResourceType dynamodb_table() {
  ResourceType type(HeldData{"the table", "id", "deletion_protection_enabled"});
  type.name = "aws_dynamodb_table";
  type.schema_version = 1;
  type.table = kTable;
  type.service = "dynamodb";
  type.title = "DynamoDB Table";
  type.checks = {
      {"", "hash_key range_key global_secondary_index* local_secondary_index* attribute*", check_attributes},
      {"", "stream_enabled stream_view_type", stream_problem},
      {"", "billing_mode read_capacity", [](const Json& table) { return capacity_problem(table, "read_capacity"); }},
      {"", "billing_mode write_capacity", [](const Json& table) { return capacity_problem(table, "write_capacity"); }},
      {"ttl", "enabled attribute_name", expiry_problem}};
  type.tags = TagStyle::kOther;
  type.create = create;
  type.read = read;
  type.update = change_table;
  type.remove = remove;
  type.recover = recover;
  type.plan = plan;
  type.reads =
      "dynamodb:DescribeContinuousBackups dynamodb:DescribeTable dynamodb:DescribeTimeToLive "
      "dynamodb:ListTagsOfResource";
  type.changes =
      "dynamodb:CreateTable dynamodb:DeleteTable dynamodb:DescribeImport dynamodb:ImportTable "
      "dynamodb:RestoreTableFromBackup dynamodb:RestoreTableToPointInTime dynamodb:TagResource dynamodb:UntagResource "
      "dynamodb:UpdateContinuousBackups "
      "dynamodb:UpdateTable dynamodb:UpdateTimeToLive";
  return type;
}

}  // namespace terrace::aws::types::aws_dynamodb_table
