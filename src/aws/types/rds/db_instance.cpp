// aws_db_instance
#include <algorithm>
#include <cstring>

#include <fmt/format.h>

#include "aws/provider/table.h"
#include "aws/types/rds/iops.h"
#include "aws/types/rds/rds.h"
#include "aws/types/s3/s3.h"
#include "base/text.h"

namespace terrace::aws::types::aws_db_instance {

namespace {

constexpr const char* kTable = R"(
  address string c api=-
  allocated_storage number oc
  allow_major_version_upgrade bool o api=-
  apply_immediately bool o default=false api=-
  arn string c api=DBInstanceArn
  auto_minor_version_upgrade bool o default=true
  availability_zone string oc new
  backup_retention_period number oc range=0..35
  backup_target string oc new one_of=outposts|region
  backup_window string oc api=PreferredBackupWindow is=daily_window|empty
  ca_cert_identifier string oc api=CACertificateIdentifier
  character_set_name string oc new conflicts=replicate_source_db
  copy_tags_to_snapshot bool o default=false
  custom_iam_instance_profile string o new is=custom_profile
  customer_owned_ip_enabled bool o api=EnableCustomerOwnedIp
  database_insights_mode string oc one_of=standard|advanced
  db_name string oc new api=DBName conflicts=replicate_source_db
  db_subnet_group_name string oc api=DBSubnetGroupName
  dedicated_log_volume bool o default=false
  delete_automated_backups bool o default=true api=-
  deletion_protection bool o
  domain string o conflicts=domain_auth_secret_arn|domain_dns_ips|domain_fqdn|domain_ou
  domain_auth_secret_arn string o is=arn
  domain_dns_ips list(string) o items=2.. zero
  domain_fqdn string oc
  domain_iam_role_name string o api=DomainIAMRoleName conflicts=domain_fqdn
  domain_ou string o
  enabled_cloudwatch_logs_exports set(string) o api=EnableCloudwatchLogsExports one_of=agent|alert|audit|diag.log|error|general|iam-db-auth-error|listener|notify.log|oemagent|postgresql|slowquery|trace|upgrade zero
  endpoint string c api=-
  engine string oc new lower
  engine_lifecycle_support string oc one_of=open-source-rds-extended-support|open-source-rds-extended-support-disabled
  engine_version string oc
  engine_version_actual string c api=-
  final_snapshot_identifier string o api=- is=snapshot_name
  hosted_zone_id string c api=-
  iam_database_authentication_enabled bool o api=EnableIAMDatabaseAuthentication
  id string oc api=-
  identifier string oc api=DBInstanceIdentifier is=db_name
  identifier_prefix string oc api=- conflicts=identifier prefix_of=identifier
  instance_class string r api=DBInstanceClass
  iops number oc
  kms_key_id string oc new is=arn
  latest_restorable_time string c
  license_model string oc
  listener_endpoint list(object({address=string,hosted_zone_id=string,port=number})) c api=-
  maintenance_window string oc api=PreferredMaintenanceWindow lower is=weekly_window|empty
  manage_master_user_password bool o null conflicts=password_wo
  master_user_secret list(object({kms_key_id=string,secret_arn=string,secret_status=string})) c api=-
  master_user_secret_kms_key_id string oc length=1..
  max_allocated_storage number o
  monitoring_interval number o default=0 one_of=0|1|5|10|15|30|60
  monitoring_role_arn string oc is=arn
  multi_az bool oc api=MultiAZ
  nchar_character_set_name string oc new
  network_type string oc one_of=DUAL|IPV4
  option_group_name string oc
  parameter_group_name string oc api=DBParameterGroupName
  password string o api=MasterUserPassword secret conflicts=manage_master_user_password|password_wo
  password_wo string o api=- wo secret with=password_wo_version
  password_wo_version number o api=- with=password_wo
  performance_insights_enabled bool o api=EnablePerformanceInsights default=false
  performance_insights_kms_key_id string oc api=PerformanceInsightsKMSKeyId is=arn
  performance_insights_retention_period number oc one_of=7|731 step=31
  port number oc
  publicly_accessible bool o default=false
  region string oc new api=-
  replica_mode string oc one_of=open-read-only|mounted
  replicas list(string) c api=-
  replicate_source_db string o api=SourceDBInstanceIdentifier
  resource_id string c api=DbiResourceId
  skip_final_snapshot bool o default=false api=-
  snapshot_identifier string oc new api=DBSnapshotIdentifier
  status string c api=DBInstanceStatus
  storage_encrypted bool o new
  storage_throughput number oc
  storage_type string oc
  include tags
  timezone string oc new
  upgrade_storage_config bool o null
  upgrade_rollout_order string c
  username string oc new api=MasterUsername conflicts=replicate_source_db
  vpc_security_group_ids set(string) oc
  block blue_green_update list max=1 api=- {
    enabled bool o
  }
  block restore_to_point_in_time list max=1 new api=- {
    restore_time string o
    source_db_instance_automated_backups_arn string o
    source_db_instance_identifier string o
    source_dbi_resource_id string o
    use_latest_restorable_time bool o
  }
  block s3_import list max=1 new api=- conflicts=backup_target|restore_to_point_in_time|snapshot_identifier|timezone {
    bucket_name string r
    bucket_prefix string o
    ingestion_role string r
    source_engine string r
    source_engine_version string r
  }
  timeouts create=50m delete=60m update=80m
)";

constexpr Kind kInstances{"rds", "DescribeDBInstances", "dbi-resource-id", "", "DBInstances", "DbiResourceId", 100};
constexpr Kind kByName{"rds", "DescribeDBInstances", "db-instance-id", "", "DBInstances", "DBInstanceIdentifier", 100};

Json named(const char* member, const std::string& value) {
  Json params = Json::object();
  params[member] = value;
  return params;
}

std::string identifier_for(const Context& c) {
  std::string name = name_or_generated(c, "identifier", "identifier_prefix", "terraform-");
  return ascii_lower(name);
}

// Waits until the instance is usable and has what was asked of it at once; other ends of the way than that are errors.
Task<bool> wait_until_available(Context& c, std::string identifier, bool at_once = false) {
  for (Wait wait(c);;) {
    Result<Json, ApiError> found = co_await c.describe(kByName, identifier);
    if (!found) co_return c.fail(found.error(), "waiting for");
    std::string status = found->is_object() ? text_at(*found, "DBInstanceStatus") : "";
    // A change shows as pending until RDS begins it; up to then the instance is still available.
    const bool pending =
        at_once && found->is_object() && !found->value("PendingModifiedValues", Json::object()).empty();
    if (!pending && (status == "available" || status == "storage-optimization")) co_return true;
    if (status == "failed" || status.starts_with("incompatible-") || status == "restore-error")
      co_return c.fail("waiting for", fmt::format("its status became {}", status));
    if (wait.is_over("waiting for",
                     fmt::format("it is {} (AWS is still working on it; run the same command again later)",
                                 status.empty() ? "not there" : status)))
      co_return false;
    co_await wait.pause();
  }
}

// The operation that makes the instance: from nothing, a snapshot, another instance, a point in its time, or S3.
struct Creation {
  const char* operation;
  Json more;
};

Creation creation_of(const Context& c) {
  const Json& planned = c.planned;
  if (!text_at(planned, "replicate_source_db").empty()) return {"CreateDBInstanceReadReplica", Json::object()};
  if (!text_at(planned, "snapshot_identifier").empty()) return {"RestoreDBInstanceFromDBSnapshot", Json::object()};
  Json more = Json::object();
  auto take = [&](const Json& block, std::initializer_list<std::pair<const char*, const char*>> names) {
    for (const auto& [attribute, member] : names) {
      const Json& value = block[attribute];
      if (!value.is_null() && value != Json("")) more[member] = value;
    }
  };
  for (const Json& block : planned["restore_to_point_in_time"]) {
    take(block, {{"restore_time", "RestoreTime"},
                 {"source_db_instance_automated_backups_arn", "SourceDBInstanceAutomatedBackupsArn"},
                 {"source_db_instance_identifier", "SourceDBInstanceIdentifier"},
                 {"source_dbi_resource_id", "SourceDbiResourceId"},
                 {"use_latest_restorable_time", "UseLatestRestorableTime"}});
    more["TargetDBInstanceIdentifier"] = c.state["identifier"];
    return {"RestoreDBInstanceToPointInTime", more};
  }
  for (const Json& block : planned["s3_import"]) {
    take(block, {{"bucket_name", "S3BucketName"},
                 {"bucket_prefix", "S3Prefix"},
                 {"ingestion_role", "S3IngestionRoleArn"},
                 {"source_engine", "SourceEngine"},
                 {"source_engine_version", "SourceEngineVersion"}});
    return {"RestoreDBInstanceFromS3", more};
  }
  return {"CreateDBInstance", more};
}

bool has_named_databases(std::string_view engine) {
  return engine == "mysql" || engine == "postgres" || engine == "mariadb";
}

std::string password_of(const Context& c) {
  std::string written = c.config.is_object() ? text_at(c.config, "password_wo") : std::string();
  return written.empty() ? text_at(c.planned, "password") : written;
}

// RDS refuses numbers that are zero where hashicorp/aws takes them for nothing said; without backups is an answer.
void leave_zeros_out(Json& params) {
  for (auto member = params.begin(); member != params.end();)
    member = *member == Json(0) && member.key() != "BackupRetentionPeriod" ? params.erase(member) : std::next(member);
}

// What a restore's operation cannot say is set when the instance is there.
Task<bool> set_the_rest(Context& c, const char* operation) {
  if (std::string_view(operation) == "CreateDBInstance") co_return true;
  const Shape& made_with = input_shape(c, "rds", operation);
  const Shape& modify = input_shape(c, "rds", "ModifyDBInstance");
  Json given = to_api(c.rows, c.config.is_object() ? c.config : c.planned, modify);
  Json already = to_api(c.rows, c.planned, made_with);
  Json params = Json::object();
  for (const auto& [member, value] : given.items()) {
    bool fixed = member == "DBInstanceIdentifier" || member == "Engine";
    if (!fixed && !already.contains(member)) params[member] = value;
  }
  leave_zeros_out(params);
  std::string password = password_of(c);
  if (!password.empty()) params["MasterUserPassword"] = password;
  if (params.empty()) co_return true;
  params["DBInstanceIdentifier"] = c.state["identifier"];
  params["ApplyImmediately"] = true;
  ApiResult done = co_await c.call("rds", "ModifyDBInstance", std::move(params));
  if (!done) co_return c.fail(done.error(), "setting up");
  bool ok = co_await wait_until_available(c, text_at(c.state, "identifier"), true);
  co_return ok;
}

Task<bool> create(Context& c) {
  std::string identifier = identifier_for(c);
  c.state["identifier"] = identifier;
  Creation creation = creation_of(c);
  Json params = to_api(c.rows, c.planned, input_shape(c, "rds", creation.operation));
  params["DBInstanceIdentifier"] = identifier;
  leave_zeros_out(params);
  const std::string_view operation = creation.operation;
  if (operation == "RestoreDBInstanceToPointInTime") params.erase("DBInstanceIdentifier");
  bool from_nothing = operation == "CreateDBInstance";
  // Left out, it is one day for AWS, and none for hashicorp/aws.
  if ((from_nothing || operation == "RestoreDBInstanceFromS3") && !params.contains("BackupRetentionPeriod"))
    params["BackupRetentionPeriod"] = 0;
  // These engines' databases have the names that the snapshot gives them, and RDS takes no other.
  if (operation == "RestoreDBInstanceFromDBSnapshot" && has_named_databases(text_at(c.planned, "engine")))
    params.erase("DBName");
  std::string password = password_of(c);
  if (from_nothing && !password.empty()) params["MasterUserPassword"] = password;
  for (const auto& [member, value] : creation.more.items()) params[member] = value;
  Json tags = tag_list(c.planned["tags_all"]);
  if (!tags.empty()) params["Tags"] = std::move(tags);
  // A role, a key or a subnet group that was just made may not be known to RDS yet.
  ApiResult made = co_await call_while(
      c, "rds", creation.operation, std::move(params),
      "IAM role ARN value is invalid or does not include the required permissions|ENHANCED_MONITORING", kPropagation);
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = (*made)["DBInstance"]["DbiResourceId"];
  bool ok = co_await wait_until_available(c, identifier);
  if (ok) ok = co_await set_the_rest(c, creation.operation);
  co_return ok;
}

// The source of a replica may be written as its name or as its ARN.
bool is_same_source(const std::string& one, const std::string& other) {
  return one == other || one.ends_with(":db:" + other) || other.ends_with(":db:" + one);
}

std::string first_name(const Json& object, const char* list, const char* member) {
  const Json found = object.value(list, Json::array());
  return found.empty() ? std::string() : text_at(found[0], member);
}

Json endpoint_of(const Json& endpoint) {
  Json one = Json::object();
  one["address"] = text_at(endpoint, "Address");
  one["hosted_zone_id"] = text_at(endpoint, "HostedZoneId");
  one["port"] = endpoint.value("Port", 0);
  return one;
}

void take(Context& c, const Json& instance, const Json& before) {
  Json& state = c.state;
  state["id"] = instance["DbiResourceId"];
  const Json endpoint = instance.value("Endpoint", Json());
  state["address"] = endpoint.is_object() ? text_at(endpoint, "Address") : "";
  state["hosted_zone_id"] = endpoint.is_object() ? text_at(endpoint, "HostedZoneId") : "";
  state["endpoint"] = "";
  if (endpoint.is_object() && !text_at(endpoint, "Address").empty()) {
    state["port"] = endpoint.value("Port", 0);
    state["endpoint"] = fmt::format("{}:{}", text_at(endpoint, "Address"), endpoint.value("Port", 0));
  }
  state["listener_endpoint"] = Json::array();
  if (const Json listener = instance.value("ListenerEndpoint", Json()); listener.is_object())
    state["listener_endpoint"].push_back(endpoint_of(listener));
  state["db_subnet_group_name"] = text_at(instance.value("DBSubnetGroup", Json::object()), "DBSubnetGroupName");
  state["parameter_group_name"] = first_name(instance, "DBParameterGroups", "DBParameterGroupName");
  state["option_group_name"] = first_name(instance, "OptionGroupMemberships", "OptionGroupName");
  Json groups = Json::array();
  for (const Json& group : instance.value("VpcSecurityGroups", Json::array()))
    groups.push_back(group["VpcSecurityGroupId"]);
  state["vpc_security_group_ids"] = std::move(groups);
  state["replicas"] = instance.value("ReadReplicaDBInstanceIdentifiers", Json::array());
  std::string source = text_at(instance, "ReadReplicaSourceDBInstanceIdentifier");
  std::string known = text_at(before, "replicate_source_db");
  state["replicate_source_db"] = source.empty() ? Json(nullptr) : Json(is_same_source(known, source) ? known : source);
  // The configuration may name a version by its beginning, or one that the next maintenance brings.
  std::string actual = text_at(instance, "EngineVersion"), asked = text_at(before, "engine_version");
  std::string pending = text_at(instance.value("PendingModifiedValues", Json::object()), "EngineVersion");
  state["engine_version_actual"] = actual;
  bool is_asked = !asked.empty() && (asked == actual || asked == pending || actual.starts_with(asked + "."));
  state["engine_version"] = is_asked ? asked : actual;
  auto flag = [&](const char* attribute, const char* member) {
    bool on = flag_at(instance, member);
    if (on || state[attribute].is_boolean()) state[attribute] = on;
  };
  flag("iam_database_authentication_enabled", "IAMDatabaseAuthenticationEnabled");
  flag("performance_insights_enabled", "PerformanceInsightsEnabled");
  flag("customer_owned_ip_enabled", "CustomerOwnedIpEnabled");
  flag("deletion_protection", "DeletionProtection");
  const Json exports = instance.value("EnabledCloudwatchLogsExports", Json::array());
  state["enabled_cloudwatch_logs_exports"] =
      exports.empty() && before["enabled_cloudwatch_logs_exports"].is_null() ? Json(nullptr) : exports;
  state["master_user_secret"] = Json::array();
  if (const Json secret = instance.value("MasterUserSecret", Json()); secret.is_object()) {
    Json one = Json::object();
    one["secret_arn"] = text_at(secret, "SecretArn");
    one["secret_status"] = text_at(secret, "SecretStatus");
    one["kms_key_id"] = text_at(secret, "KmsKeyId");
    state["master_user_secret"].push_back(std::move(one));
    state["manage_master_user_password"] = true;
    if (!text_at(secret, "KmsKeyId").empty()) state["master_user_secret_kms_key_id"] = secret["KmsKeyId"];
  } else if (flag_at(before, "manage_master_user_password")) {
    state["manage_master_user_password"] = nullptr;
  }
  state["password"] = before["password"];
  state["password_wo"] = nullptr;
  // Strings that AWS leaves out are empty, as everyone who reads the state expects.
  for (const Row& row : c.rows) {
    if (!row.is_block && row.computed && row.type == "string" && state[row.name].is_null()) state[row.name] = "";
    if (!row.is_block && row.computed && row.type == "number" && state[row.name].is_null()) state[row.name] = 0;
    if (!row.is_block && row.computed && row.type == "bool" && state[row.name].is_null()) state[row.name] = false;
  }
}

// db-ABCDEFGHIJKLMNOPQRSTUVWXYZ, where an identifier is in lower case.
bool is_resource_id(const std::string& id) {
  return id.starts_with("db-") && std::any_of(id.begin(), id.end(), [](unsigned char ch) { return std::isupper(ch); });
}

Task<bool> read(Context& c) {
  std::string id = c.text("id");
  std::string identifier = c.text("identifier");
  const bool has_resource_id = is_resource_id(id);
  if (!has_resource_id) identifier = id;
  // By its name first, where the id agrees; under another name by the id.
  Result<Json, ApiError> found = Json();
  if (!identifier.empty()) found = co_await c.describe(kByName, identifier);
  if (!found) co_return c.fail(found.error(), "reading");
  if (has_resource_id && (found->is_null() || text_at(*found, "DbiResourceId") != id)) {
    found = co_await c.describe(kInstances, id);
    if (!found) co_return c.fail(found.error(), "reading");
  }
  if (found->is_null()) {
    c.state = nullptr;
    co_return true;
  }
  if (!has_resource_id && c.planned.is_null() && id == c.text("identifier") && !c.text("resource_id").empty() &&
      id != c.text("resource_id"))
    c.diagnostics.warning(
        "The id of a database changes",
        fmt::format("Up to version 4 of hashicorp/aws, the id was the identifier, {}. It is the resource id "
                    "now. Where the configuration uses id as the database's name, use identifier.",
                    id));
  Json before = c.state;
  c.state = from_api(c.rows, *found, c.state);
  take(c, *found, before);
  if (found->contains("TagList")) {
    c.state["tags_all"] = tag_map((*found)["TagList"]);
    co_return true;
  }
  bool ok = co_await read_rds_tags(c, text_at(c.state, "arn"));
  co_return ok;
}

// Arguments that RDS takes only together: where one of them changed, all that say something are sent.
constexpr std::initializer_list<const char*> kTogether[] = {
    {"performance_insights_enabled", "performance_insights_kms_key_id", "performance_insights_retention_period",
     "database_insights_mode"},
    {"domain", "domain_iam_role_name"},
    {"domain_auth_secret_arn", "domain_dns_ips", "domain_fqdn", "domain_ou"}};

// The changed arguments as ModifyDBInstance takes them.
Json modification(Context& c) {
  Json all = to_api(c.rows, c.planned, input_shape(c, "rds", "ModifyDBInstance"));
  Json params = Json::object();
  auto changed = [&](const char* name) { return c.changed(name); };
  auto is_sent = [&](const std::string& name) {
    return c.changed(name) || std::any_of(std::begin(kTogether), std::end(kTogether), [&](const auto& group) {
             return std::find(group.begin(), group.end(), name) != group.end() &&
                    std::any_of(group.begin(), group.end(), changed);
           });
  };
  for (const Row& row : c.rows) {
    if (!row.is_block && all.contains(row.api) && is_sent(row.name)) params[row.api] = all[row.api];
  }
  if (c.planned["performance_insights_retention_period"] == Json(0)) params.erase("PerformanceInsightsRetentionPeriod");
  if (c.changed("port")) params["DBPortNumber"] = c.planned["port"];
  if (c.changed("identifier")) params["NewDBInstanceIdentifier"] = c.planned["identifier"];
  if (c.changed("password") && !text_at(c.planned, "password").empty())
    params["MasterUserPassword"] = c.planned["password"];
  if (c.changed("password_wo_version") && !password_of(c).empty()) params["MasterUserPassword"] = password_of(c);
  if (c.changed("manage_master_user_password")) {
    params["ManageMasterUserPassword"] = flag_at(c.planned, "manage_master_user_password");
    if (!flag_at(c.planned, "manage_master_user_password") && !password_of(c).empty())
      params["MasterUserPassword"] = password_of(c);
  }
  for (const char* name : {"deletion_protection", "iam_database_authentication_enabled"}) {
    if (c.changed(name) && !flag_at(c.planned, name))
      params[name == std::string_view("deletion_protection") ? "DeletionProtection"
                                                             : "EnableIAMDatabaseAuthentication"] = false;
  }
  if (c.changed("enabled_cloudwatch_logs_exports")) {
    Json exports = Json::object();
    exports["EnableLogTypes"] =
        difference(c.planned["enabled_cloudwatch_logs_exports"], c.prior["enabled_cloudwatch_logs_exports"]);
    exports["DisableLogTypes"] =
        difference(c.prior["enabled_cloudwatch_logs_exports"], c.planned["enabled_cloudwatch_logs_exports"]);
    params["CloudwatchLogsExportConfiguration"] = std::move(exports);
  }
  // The kinds of storage belong together: AWS refuses some of them alone.
  if (c.changed("allocated_storage") || c.changed("iops") || c.changed("storage_throughput") ||
      c.changed("storage_type")) {
    put_if_set(params, "AllocatedStorage", c, "allocated_storage");
    put_if_set(params, "StorageType", c, "storage_type");
    const auto number = [&](const char* name) { return c.planned[name].is_number() ? c.planned[name].get<int>() : 0; };
    const int64_t iops = c.changed("iops") && number("iops") != 0
                             ? number("iops")
                             : iops_to_send({text_at(c.planned, "engine"), text_at(c.planned, "storage_type"),
                                             number("allocated_storage"), number("iops")});
    if (iops != 0) params["Iops"] = iops;
  }
  const Json& most = c.planned["max_allocated_storage"];
  if (c.changed("max_allocated_storage") && (most.is_null() || most == Json(0)))
    params["MaxAllocatedStorage"] = c.planned["allocated_storage"];
  if (params.contains("EngineVersion") && flag_at(c.planned, "allow_major_version_upgrade"))
    params["AllowMajorVersionUpgrade"] = true;
  return params;
}

Task<bool> update(Context& c) {
  std::string identifier = text_at(c.prior, "identifier");
  if (c.changed("replicate_source_db") && text_at(c.planned, "replicate_source_db").empty()) {
    Json params = named("DBInstanceIdentifier", identifier);
    put_if_set(params, "BackupRetentionPeriod", c, "backup_retention_period");
    put_if_set(params, "PreferredBackupWindow", c, "backup_window");
    ApiResult done = co_await c.call("rds", "PromoteReadReplica", std::move(params));
    if (!done) co_return c.fail(done.error(), "promoting");
    bool ok = co_await wait_until_available(c, identifier);
    if (!ok) co_return false;
  } else if (c.changed("replicate_source_db")) {
    co_return c.fail("updating",
                     "it can't become the replica of another database. Replace it with -replace=ADDRESS, or restore "
                     "the previous replicate_source_db");
  }
  Json params = modification(c);
  if (!params.empty()) {
    params["DBInstanceIdentifier"] = identifier;
    params["ApplyImmediately"] = flag_at(c.planned, "apply_immediately");
    ApiResult done = co_await call_while(c, "rds", "ModifyDBInstance", std::move(params), "InvalidDBInstanceState");
    if (!done) co_return c.fail(done.error(), "updating");
    std::string now = c.changed("identifier") && flag_at(c.planned, "apply_immediately")
                          ? text_at(c.planned, "identifier")
                          : identifier;
    bool ok = co_await wait_until_available(c, now, flag_at(c.planned, "apply_immediately"));
    if (!ok) co_return false;
  }
  bool ok = co_await update_rds_tags(c, text_at(c.prior, "arn"));
  co_return ok;
}

Task<bool> remove(Context& c) {
  std::string identifier = text_at(c.prior, "identifier");
  if (flag_at(c.prior, "deletion_protection"))
    co_return c.fail(
        "deleting",
        fmt::format("{} is protected from deletion. Set deletion_protection = false, apply, and destroy again",
                    identifier));
  bool skip = flag_at(c.prior, "skip_final_snapshot");
  std::string snapshot = text_at(c.prior, "final_snapshot_identifier");
  if (!skip && snapshot.empty())
    co_return c.fail("deleting",
                     "the final snapshot has no name. Set final_snapshot_identifier, or skip_final_snapshot = true if "
                     "the data may be lost. Then apply, and destroy again");
  Json params = named("DBInstanceIdentifier", identifier);
  params["SkipFinalSnapshot"] = skip;
  params["DeleteAutomatedBackups"] = flag_at(c.prior, "delete_automated_backups");
  if (!skip) params["FinalDBSnapshotIdentifier"] = snapshot;
  ApiResult done = co_await call_while(c, "rds", "DeleteDBInstance", std::move(params), "InvalidDBInstanceState");
  if (!done && is_code(done.error(), {"DBInstanceNotFound", "DBInstanceNotFoundFault"})) co_return true;
  if (!done) co_return c.fail(done.error(), "deleting");
  bool ok = co_await wait_until_gone(c, kByName, identifier);
  co_return ok;
}

Task<bool> recover(Context& c) {
  std::string identifier = identifier_for(c);
  Result<Json, ApiError> found = co_await c.describe(kByName, identifier);
  if (!found) co_return c.fail(found.error(), "looking for");
  if (!found->is_object() || text_at(*found, "DBInstanceStatus") == "deleting") co_return true;
  // One that is still being made does not say when it was.
  std::string created = text_at(*found, "InstanceCreateTime");
  if (!created.empty() && !made_since(c, created)) co_return true;
  c.state["identifier"] = identifier;
  c.state["id"] = (*found)["DbiResourceId"];
  if (c.token.empty()) co_return true;  // no create was interrupted: the database may be stopped on purpose
  bool ok = co_await wait_until_available(c, identifier);
  co_return ok;
}

// By identifier, as the console shows it.
Task<bool> import(Context& c) {
  c.state["identifier"] = c.state["id"];
  c.state["delete_automated_backups"] = true;
  c.state["skip_final_snapshot"] = true;
  co_return true;
}

// Returns true if `asked` begins with the major version of `actual`, or is a beginning of it. A major version is one
// number for Oracle and for PostgreSQL since 10, and two for the other engines.
bool has_major_version(const std::string& engine, const std::string& actual, const std::string& asked) {
  const bool is_one_number = engine.find("oracle") != std::string::npos ||
                             (engine.find("postgres") != std::string::npos && !actual.starts_with("9."));
  const std::vector<std::string> running = split(actual, '.'), wanted = split(asked, '.');
  const std::size_t parts = std::min({running.size(), wanted.size(), std::size_t{is_one_number ? 1U : 2U}});
  return std::equal(running.begin(), running.begin() + static_cast<std::ptrdiff_t>(parts), wanted.begin());
}

// What RDS changes by itself stays as it is.
void plan(const Json&, const Json& prior, Json& planned, std::vector<std::string>&, std::vector<std::string>&) {
  if (!prior.is_object()) return;
  const Json &storage = planned["allocated_storage"], &most = planned["max_allocated_storage"];
  if (storage.is_number() && most.is_number() && prior["allocated_storage"] > storage && most > storage)
    planned["allocated_storage"] = prior["allocated_storage"];
  std::string asked = text_at(planned, "engine_version"), runs = text_at(prior, "engine_version_actual");
  bool upgrades = flag_at(planned, "auto_minor_version_upgrade");
  if (upgrades && !asked.empty() && !runs.empty() && ::strverscmp(asked.c_str(), runs.c_str()) <= 0 &&
      has_major_version(text_at(prior, "engine"), runs, asked))
    planned["engine_version"] = prior["engine_version"];
  std::string source = text_at(planned, "replicate_source_db"), known = text_at(prior, "replicate_source_db");
  if (!source.empty() && !known.empty() && is_same_source(source, known)) planned["replicate_source_db"] = known;
}

std::string update_problem(const Json& block) {
  return flag_at(block, "enabled")
             ? "blue_green_update needs the external provider hashicorp/aws, version 5 or newer. To install it, run "
               "\"terrace init\"."
             : "";
}

}  // namespace

ResourceType db_instance() {
  ResourceType type(HeldData{"the database", "identifier", "deletion_protection"});
  type.name = "aws_db_instance";
  type.schema_version = 2;
  type.table = kTable;
  type.service = "rds";
  type.title = "RDS DB Instance";
  type.tags = TagStyle::kOther;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.import = import;
  type.plan = plan;
  type.checks = {{"blue_green_update", "enabled", update_problem}};
  type.reads = "rds:DescribeDBInstances rds:ListTagsForResource";
  type.changes =
      "rds:AddTagsToResource rds:CreateDBInstance rds:CreateDBInstanceReadReplica rds:DeleteDBInstance "
      "rds:ModifyDBInstance rds:PromoteReadReplica rds:RemoveTagsFromResource "
      "rds:RestoreDBInstanceFromDBSnapshot rds:RestoreDBInstanceFromS3 rds:RestoreDBInstanceToPointInTime";
  return type;
}

}  // namespace terrace::aws::types::aws_db_instance
