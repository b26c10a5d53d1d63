// Data sources that find databases and file systems: aws_db_instance, aws_db_subnet_group, aws_efs_file_system.
#include "aws/provider/table.h"
#include "aws/types/found.h"
#include "base/json_fields.h"

namespace terrace::aws::types::aws_data_storage {

namespace {

constexpr const char* kInstanceTable = R"(
  address string c
  allocated_storage number c
  auto_minor_version_upgrade bool c
  availability_zone string c
  backup_retention_period number c
  ca_cert_identifier string c api=CACertificateIdentifier
  database_insights_mode string c
  db_cluster_identifier string c api=DBClusterIdentifier
  db_instance_arn string c api=DBInstanceArn
  db_instance_class string c api=DBInstanceClass
  db_instance_identifier string oc api=DBInstanceIdentifier
  db_instance_port number c
  db_name string c api=DBName
  db_parameter_groups list(string) c api=-
  db_subnet_group string c api=-
  enabled_cloudwatch_logs_exports list(string) c
  endpoint string c api=-
  engine string c
  engine_version string c
  hosted_zone_id string c
  id string oc api=-
  iops number c
  kms_key_id string c
  license_model string c
  master_user_secret list(object({kms_key_id=string,secret_arn=string,secret_status=string})) c api=-
  master_username string c
  max_allocated_storage number c
  monitoring_interval number c
  monitoring_role_arn string c
  multi_az bool c api=MultiAZ
  network_type string c
  option_group_memberships list(string) c api=-
  port number c
  preferred_backup_window string c
  preferred_maintenance_window string c
  publicly_accessible bool c
  region string oc api=-
  replicate_source_db string c api=ReadReplicaSourceDBInstanceIdentifier
  resource_id string c api=DbiResourceId
  storage_encrypted bool c
  storage_throughput number c
  storage_type string c
  tags map(string) oc api=-
  timezone string c
  upgrade_rollout_order string c
  vpc_security_groups list(string) c api=-
)";
constexpr const char* kSubnetGroupTable = R"(
  arn string c api=DBSubnetGroupArn
  description string c api=DBSubnetGroupDescription
  id string oc api=-
  name string r api=DBSubnetGroupName
  region string oc api=-
  status string c api=SubnetGroupStatus
  subnet_ids set(string) c api=-
  supported_network_types set(string) c
  vpc_id string c
)";
constexpr const char* kFileSystemTable = R"(
  arn string c
  availability_zone_id string c
  availability_zone_name string c
  creation_token string oc
  dns_name string c
  encrypted bool c
  file_system_id string oc
  id string oc
  kms_key_id string c
  lifecycle_policy list(object({transition_to_archive=string,transition_to_ia=string,transition_to_primary_storage_class=string})) c
  name string c
  performance_mode string c
  protection list(object({replication_overwrite=string})) c
  provisioned_throughput_in_mibps number c
  region string oc
  size_in_bytes number c
  tags map(string) oc
  throughput_mode string c
)";

// The values of `member` in a list of the API's.
Json each_of(const Json& object, const char* list, const char* member) {
  Json values = Json::array();
  for (const Json& one : object.value(list, Json::array())) values.push_back(text_at(one, member));
  return values;
}

Task<bool> find_database(Context& c, Json& found) {
  std::string name = text_at(c.config, "db_instance_identifier");
  Json params = Json::object();
  if (!name.empty()) params["DBInstanceIdentifier"] = name;
  ApiResult answer = co_await c.backend.batches().share_all("rds", "DescribeDBInstances", params, c.region);
  const bool is_absent = !answer && is_code(answer.error(), {"DBInstanceNotFound", "DBInstanceNotFoundFault"});
  if (!answer && !is_absent) co_return c.fail(answer.error(), "finding the RDS DB Instance");
  const Json all = answer ? answer->value("DBInstances", Json::array()) : Json::array();
  int matching = 0;
  for (const Json& one : all) {
    if (!has_tags(c.config["tags"], tag_map(one.value("TagList", Json::array())))) continue;
    found = one;
    ++matching;
  }
  if (matching == 1) co_return true;
  co_return c.fail("finding the RDS DB Instance",
                   matching == 0 ? "no DB instance has this identifier and these tags"
                                 : std::to_string(matching) + " match; choose one by its identifier");
}

Task<bool> read_database(Context& c) {
  Json instance;
  bool ok = co_await find_database(c, instance);
  if (!ok) co_return false;
  c.state = from_api(c.rows, instance, c.state);
  c.state["id"] = c.state["db_instance_identifier"];
  c.state["tags"] = shown_tags(c, instance.value("TagList", Json::array()));
  c.state["db_subnet_group"] = text_at(instance.value("DBSubnetGroup", Json::object()), "DBSubnetGroupName");
  c.state["db_parameter_groups"] = each_of(instance, "DBParameterGroups", "DBParameterGroupName");
  c.state["option_group_memberships"] = each_of(instance, "OptionGroupMemberships", "OptionGroupName");
  c.state["vpc_security_groups"] = each_of(instance, "VpcSecurityGroups", "VpcSecurityGroupId");
  c.state["master_user_secret"] = Json::array();
  if (const Json secret = instance.value("MasterUserSecret", Json()); secret.is_object()) {
    Json one = one_member("kms_key_id", text_at(secret, "KmsKeyId"));
    one["secret_arn"] = text_at(secret, "SecretArn");
    one["secret_status"] = text_at(secret, "SecretStatus");
    c.state["master_user_secret"].push_back(std::move(one));
  }
  // One that is still being made has none.
  if (const Json endpoint = instance.value("Endpoint", Json()); endpoint.is_object()) {
    c.state["address"] = text_at(endpoint, "Address");
    c.state["port"] = endpoint.value("Port", Json(0));
    c.state["endpoint"] = text_at(endpoint, "Address") + ":" + json_text(c.state["port"]);
    c.state["hosted_zone_id"] = text_at(endpoint, "HostedZoneId");
  }
  fill_results(c);
  co_return true;
}

Task<bool> read_subnet_group(Context& c) {
  std::string name = text_at(c.config, "name");
  Json params = one_member("DBSubnetGroupName", name);
  ApiResult answer = co_await c.backend.batches().share("rds", "DescribeDBSubnetGroups", params, c.region);
  if (!answer) co_return c.fail(answer.error(), "finding the RDS DB Subnet Group " + name);
  for (const Json& group : answer->value("DBSubnetGroups", Json::array())) {
    c.state = from_api(c.rows, group, c.state);
    c.state["subnet_ids"] = each_of(group, "Subnets", "SubnetIdentifier");
  }
  c.state["id"] = c.state["name"];
  fill_results(c);
  co_return true;
}

Task<bool> read_file_system(Context& c) {
  Json params = Json::object();
  ApiResult all = co_await c.backend.batches().share_all("efs", "DescribeFileSystems", params, c.region);
  if (!all) co_return c.fail(all.error(), "finding the EFS File System");
  std::string id = text_at(c.config, "file_system_id"), token = text_at(c.config, "creation_token"), found;
  int matching = 0;
  for (const Json& one : all->value("FileSystems", Json::array())) {
    const bool fits = (id.empty() || text_at(one, "FileSystemId") == id) &&
                      (token.empty() || text_at(one, "CreationToken") == token) &&
                      has_tags(c.config["tags"], tag_map(one.value("Tags", Json::array())));
    if (!fits) continue;
    found = text_at(one, "FileSystemId");
    ++matching;
  }
  if (matching != 1)
    co_return c.fail("finding the EFS File System",
                     matching == 0
                         ? "no file system matches the id, creation_token and tags"
                         : std::to_string(matching) + " match; add arguments or filters so that only one matches");
  const ResourceType type = resource_type("aws_efs_file_system");
  Json known = one_member("id", found), system;
  std::string what = "the EFS File System " + found;
  bool ok = co_await read_as(c, type, known, what, system);
  if (!ok) co_return false;
  c.state["file_system_id"] = found;
  c.state["size_in_bytes"] = system["size_in_bytes"][0]["value"];
  co_return true;
}

}  // namespace

DataSource db_instance_data() {
  return {"aws_db_instance", kInstanceTable, read_database, "rds:DescribeDBInstances", true};
}
DataSource db_subnet_group_data() {
  return {"aws_db_subnet_group", kSubnetGroupTable, read_subnet_group, "rds:DescribeDBSubnetGroups", true};
}
DataSource efs_file_system_data() {
  return {"aws_efs_file_system", kFileSystemTable, read_file_system,
          "efs:DescribeFileSystems efs:DescribeLifecycleConfiguration", true};
}

}  // namespace terrace::aws::types::aws_data_storage
