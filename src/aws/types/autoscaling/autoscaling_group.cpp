// aws_autoscaling_group
#include <algorithm>

#include <fmt/format.h>

#include "aws/provider/table.h"
#include "aws/types/autoscaling/autoscaling.h"
#include "aws/types/found.h"
#include "base/duration.h"

namespace terrace::aws::types::aws_autoscaling_group {

namespace {

constexpr const char* kTable = R"(
  arn string c api=AutoScalingGroupARN
  availability_zones set(string) oc conflicts=vpc_zone_identifier
  capacity_rebalance bool o
  context string o
  default_cooldown number oc
  default_instance_warmup number o
  desired_capacity number oc
  desired_capacity_type string o one_of=memory-mib|units|vcpu
  enabled_metrics set(string) o api=- zero
  force_delete bool o default=false api=-
  force_delete_warm_pool bool o default=false api=-
  health_check_grace_period number o default=300
  health_check_type string oc
  id string oc api=-
  ignore_failed_scaling_activities bool o default=false api=-
  launch_configuration string o api=LaunchConfigurationName one_with=launch_template|mixed_instances_policy
  load_balancers set(string) oc api=LoadBalancerNames
  max_instance_lifetime number o
  max_size number r
  metrics_granularity string o api=- default="1Minute"
  min_elb_capacity number o api=-
  min_size number r
  name string oc new api=AutoScalingGroupName length=..255
  name_prefix string oc new api=- conflicts=name length=..229 prefix_of=name
  placement_group string o
  predicted_capacity number c api=PredictedCapacity
  protect_from_scale_in bool o default=false api=NewInstancesProtectedFromScaleIn
  region string oc new api=-
  service_linked_role_arn string oc api=ServiceLinkedRoleARN
  suspended_processes set(string) o api=- zero
  target_group_arns set(string) oc api=TargetGroupARNs
  termination_policies list(string) o
  vpc_zone_identifier set(string) oc api=-
  wait_for_capacity_timeout string o api=- default="10m" is=duration
  wait_for_elb_capacity number o api=-
  warm_pool_size number c api=WarmPoolSize
  block availability_zone_distribution list max=1 computed {
    capacity_distribution_strategy string o one_of=balanced-only|balanced-best-effort
  }
  block capacity_reservation_specification list max=1 computed {
    capacity_reservation_preference string oc one_of=capacity-reservations-only|capacity-reservations-first|none|default
    block capacity_reservation_target list max=1 {
      capacity_reservation_ids list(string) o
      capacity_reservation_resource_group_arns list(string) o conflicts=capacity_reservation_ids is=arn
    }
  }
  block initial_lifecycle_hook set api=- new {
    default_result string oc one_of=ABANDON|CONTINUE
    heartbeat_timeout number o range=30..7200
    lifecycle_transition string r one_of=autoscaling:EC2_INSTANCE_LAUNCHING|autoscaling:EC2_INSTANCE_TERMINATING
    name string r is=hook_name length=1..255
    notification_metadata string o
    notification_target_arn string o is=arn
    role_arn string o is=arn
  }
  block instance_maintenance_policy list max=1 {
    max_healthy_percentage number r range=-1|100..200
    min_healthy_percentage number r range=-1..100
  }
  block instance_refresh list max=1 api=- {
    strategy string r one_of=Rolling|ReplaceRootVolume
    triggers set(string) o
    block preferences list max=1 {
      auto_rollback bool o
      checkpoint_delay string o
      checkpoint_percentages list(number) o
      instance_warmup string o
      max_healthy_percentage number o default=100 range=100..200
      min_healthy_percentage number o default=90 range=0..100
      scale_in_protected_instances string o default="Ignore" one_of=Refresh|Ignore|Wait
      skip_matching bool o default=false
      standby_instances string o default="Ignore" one_of=Terminate|Ignore|Wait
      block alarm_specification list max=1 {
        alarms list(string) o
      }
    }
  }
  block launch_template list max=1 api=- {
    id string oc is=template_id length=1..
    name string oc conflicts=id is=template_name length=3..125
    version string oc length=1..255
  }
  block mixed_instances_policy list max=1 {
    block instances_distribution list max=1 {
      on_demand_allocation_strategy string oc
      on_demand_base_capacity number oc range=0..
      on_demand_percentage_above_base_capacity number oc range=0..100
      spot_allocation_strategy string oc
      spot_instance_pools number oc range=0..
      spot_max_price string o
    }
    block launch_template list min=1 max=1 {
      block launch_template_specification list min=1 max=1 {
        launch_template_id string oc
        launch_template_name string oc
        version string oc
      }
      block override list api=Overrides {
        instance_type string o
        weighted_capacity string o
        block instance_requirements list max=1 {
          include instance_requirements
          accelerator_manufacturers set(string) o one_of=nvidia|amd|amazon-web-services|xilinx
          accelerator_names set(string) o one_of=a100|v100|k80|t4|m60|radeon-pro-v520|vu9p
          accelerator_types set(string) o one_of=gpu|fpga|inference
          excluded_instance_types set(string) o
          spot_max_price_percentage_over_lowest_price number o range=1..
          block memory_mib list max=1 api=MemoryMiB {
            max number o range=1..
            min number o range=1..
          }
          block vcpu_count list max=1 api=VCpuCount {
            max number o range=1..
            min number o range=1..
          }
        }
        block launch_template_specification list max=1 {
          launch_template_id string oc
          launch_template_name string oc
          version string oc
        }
      }
    }
  }
  block tag set api=- {
    key string r
    propagate_at_launch bool r
    value string r
  }
  timeouts delete=10m update=10m
  block traffic_source set api=TrafficSources conflicts=load_balancers|target_group_arns {
    identifier string r length=1..2048
    type string o length=1..2048
  }
  block warm_pool list max=1 api=- {
    max_group_prepared_capacity number o default=-1 range=-1..
    min_size number o default=0 range=0..
    pool_state string o default="Stopped" one_of=Stopped|Running|Hibernated
    block instance_reuse_policy list max=1 {
      reuse_on_scale_in bool o default=false
    }
  }
)";

// AWS tells a launch template's id and its name, but takes one of them: the one that the configuration has.
void name_once(Json& specification, const Json& configured, const char* name) {
  if (!specification.contains("LaunchTemplateId") || !specification.contains("LaunchTemplateName")) return;
  bool by_name = configured.is_object() && !text_at(configured, name).empty();
  specification.erase(by_name ? "LaunchTemplateId" : "LaunchTemplateName");
}

void put_launch_source(const Context& c, Json& params) {
  const Json& config = c.config.is_object() ? c.config : c.planned;
  const Json block = first_block(c.planned, "launch_template");
  if (block.is_object()) {
    Json specification = Json::object();
    if (!text_at(block, "id").empty()) specification["LaunchTemplateId"] = block["id"];
    if (!text_at(block, "name").empty()) specification["LaunchTemplateName"] = block["name"];
    specification["Version"] = text_at(block, "version").empty() ? Json("$Default") : block["version"];
    name_once(specification, first_block(config, "launch_template"), "name");
    params["LaunchTemplate"] = std::move(specification);
  }
  if (!params.contains("MixedInstancesPolicy")) return;
  Json& source = params["MixedInstancesPolicy"]["LaunchTemplate"];
  const Json policy = first_block(config, "mixed_instances_policy");
  const Json configured = policy.is_object() ? first_block(policy, "launch_template") : Json();
  auto specified = [](const Json& where) {
    return where.is_object() ? first_block(where, "launch_template_specification") : Json();
  };
  name_once(source["LaunchTemplateSpecification"], specified(configured), "launch_template_name");
  const Json overrides = configured.is_object() ? configured.value("override", Json::array()) : Json::array();
  for (std::size_t i = 0; source.contains("Overrides") && i < source["Overrides"].size(); ++i) {
    Json& override = source["Overrides"][i];
    if (override.contains("LaunchTemplateSpecification"))
      name_once(override["LaunchTemplateSpecification"], i < overrides.size() ? specified(overrides[i]) : Json(),
                "launch_template_name");
  }
}

Json tags_of(const Json& planned, const std::string& group) {
  Json tags = Json::array();
  const Json blocks = planned.value("tag", Json::array());
  for (const Json& block : blocks.is_array() ? blocks : Json::array()) {
    Json tag = Json::object();
    tag["Key"] = block["key"];
    tag["Value"] = block["value"];
    tag["PropagateAtLaunch"] = block["propagate_at_launch"];
    tag["ResourceId"] = group;
    tag["ResourceType"] = "auto-scaling-group";
    tags.push_back(std::move(tag));
  }
  return tags;
}

std::string joined(const Json& list) {
  std::vector<std::string> parts;
  if (list.is_array()) {
    for (const Json& each : list) parts.push_back(each.get<std::string>());
  }
  std::sort(parts.begin(), parts.end());
  return fmt::format("{}", fmt::join(parts, ","));
}

Json common_params(Context& c, const char* operation, const std::string& name) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "autoscaling", operation));
  params["AutoScalingGroupName"] = name;
  // Zero is a size like any other.
  for (const auto& [attribute, member] : {std::pair("min_size", "MinSize"), std::pair("max_size", "MaxSize"),
                                          std::pair("desired_capacity", "DesiredCapacity"),
                                          std::pair("health_check_grace_period", "HealthCheckGracePeriod")}) {
    if (c.planned[attribute].is_number()) params[member] = c.planned[attribute];
  }
  std::string subnets = joined(c.planned["vpc_zone_identifier"]);
  if (!subnets.empty()) {
    params["VPCZoneIdentifier"] = subnets;
    params.erase("AvailabilityZones");
  }
  put_launch_source(c, params);
  return params;
}

// An instance profile or a template may not be known to the service yet.
constexpr const char* kNotYet =
    "Invalid IamInstanceProfile|Invalid IAM Instance Profile|Authentication Failure|You are not authorized to use "
    "launch template|does not exist in the launch template|is not yet";

Task<bool> set_processes(Context& c, const char* operation, const Json& names) {
  if (!names.is_array() || names.empty()) co_return true;
  Json params = Json::object();
  params["AutoScalingGroupName"] = c.state["id"];
  params["ScalingProcesses"] = names;
  ApiResult done = co_await c.call("autoscaling", operation, params);
  if (!done) co_return c.fail(done.error(), "changing the suspended processes of");
  co_return true;
}

// The processes that bring the capacity are suspended after the wait, all others before it.
Task<bool> suspend_and_wait(Context& c, Json processes, bool waits) {
  static const Json kBringCapacity = {"Launch", "AddToLoadBalancer"};
  const Json early = waits ? difference(processes, kBringCapacity) : processes;
  const Json late = difference(processes, early);
  bool ok = co_await set_processes(c, "SuspendProcesses", early);
  if (!ok && waits) defer_capacity_wait(c);
  if (ok && waits) ok = co_await wait_for_capacity(c);
  if (ok) ok = co_await set_processes(c, "SuspendProcesses", late);
  co_return ok;
}

Task<bool> enable_metrics(Context& c, const Json& names) {
  if (!names.is_array() || names.empty()) co_return true;
  Json params = Json::object();
  params["AutoScalingGroupName"] = c.state["id"];
  params["Granularity"] = "1Minute";
  params["Metrics"] = names;
  ApiResult done = co_await c.call("autoscaling", "EnableMetricsCollection", params);
  if (!done) co_return c.fail(done.error(), "enabling metrics of");
  co_return true;
}

Task<bool> create(Context& c) {
  std::string name = name_or_generated(c, "name", "name_prefix", "terraform-");
  Json params = common_params(c, "CreateAutoScalingGroup", name);
  Json tags = tags_of(c.planned, name);
  if (!tags.empty()) params["Tags"] = std::move(tags);
  const Json hooks =
      c.planned["initial_lifecycle_hook"].is_array() ? c.planned["initial_lifecycle_hook"] : Json::array();
  for (const Json& hook : hooks) {
    Json one = Json::object();
    one["LifecycleHookName"] = hook["name"];
    one["LifecycleTransition"] = hook["lifecycle_transition"];
    for (const auto& [attribute, member] :
         {std::pair("default_result", "DefaultResult"), std::pair("heartbeat_timeout", "HeartbeatTimeout"),
          std::pair("notification_metadata", "NotificationMetadata"),
          std::pair("notification_target_arn", "NotificationTargetARN"), std::pair("role_arn", "RoleARN")}) {
      if (!hook[attribute].is_null()) one[member] = hook[attribute];
    }
    params["LifecycleHookSpecificationList"].push_back(std::move(one));
  }
  ApiResult made = co_await call_while(c, "autoscaling", "CreateAutoScalingGroup", params, kNotYet, kPropagation);
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = name;
  c.state["name"] = name;
  bool ok = co_await suspend_and_wait(c, c.planned["suspended_processes"], true);
  if (ok) ok = co_await enable_metrics(c, c.planned["enabled_metrics"]);
  if (ok && !c.planned["warm_pool"].empty()) ok = co_await put_warm_pool(c);
  // What is still to be set, the next plan finds. Replacing the group would terminate its instances.
  c.is_resumable = true;
  co_return ok;
}

Json strings_from(const Json& list, const char* member) {
  Json names = Json::array();
  for (const Json& each : list) names.push_back(text_at(each, member));
  return names;
}

void take_warm_pool(Context& c, const Json& group) {
  const Json before = first_block(c.state, "warm_pool");
  const Json pool = group.value("WarmPoolConfiguration", Json::object());
  c.state["warm_pool"] = Json::array();
  if (pool.empty() || text_at(pool, "Status") == "PendingDelete") return;
  Json block = one_member("max_group_prepared_capacity", pool.value("MaxGroupPreparedCapacity", -1));
  block["min_size"] = pool.value("MinSize", 0);
  block["pool_state"] = pool.value("PoolState", "Stopped");
  bool reuses = flag_at(pool.value("InstanceReusePolicy", Json::object()), "ReuseOnScaleIn");
  bool told = before.is_object() && !before["instance_reuse_policy"].empty();
  block["instance_reuse_policy"] = reuses || told ? one_block(one_member("reuse_on_scale_in", reuses)) : Json::array();
  c.state["warm_pool"] = one_block(std::move(block));
}

// Blocks that say what instances are made of: they are as AWS has them, whatever the configuration says.
void take_launch_source(Context& c, const Json& group, bool imported) {
  if (imported) {
    Json told = Json::object();
    for (const char* member : {"MixedInstancesPolicy", "InstanceMaintenancePolicy"}) {
      if (group.contains(member)) told[member] = group[member];
    }
    c.state = from_api(c.rows, told, c.state, Blocks::kAll);
  }
  if (!group.contains("MixedInstancesPolicy")) c.state["mixed_instances_policy"] = Json::array();
  if (!group.contains("LaunchConfigurationName")) c.state["launch_configuration"] = nullptr;
  const Json specification = group.value("LaunchTemplate", Json::object());
  const Json before = first_block(c.state, "launch_template");
  c.state["launch_template"] = Json::array();
  if (specification.empty()) return;
  Json block = Json::object();
  for (const auto& [name, member] : {std::pair("id", "LaunchTemplateId"), std::pair("name", "LaunchTemplateName"),
                                     std::pair("version", "Version")}) {
    block[name] = specification.value(member, before.is_object() ? text_at(before, name) : "");
  }
  c.state["launch_template"] = one_block(std::move(block));
}

Task<bool> read(Context& c) {
  bool imported = c.state["name"].is_null();
  Result<Json, ApiError> found = co_await c.describe(kAutoScalingGroups, c.text("id"));
  if (!found) co_return c.fail(found.error(), "reading");
  if (found->is_null() || text_at(*found, "Status") == "Delete in progress") {
    c.state = nullptr;
    co_return true;
  }
  Json group = *found;
  // The API spells the absence of policies as its default.
  if (c.state["termination_policies"].empty() &&
      group.value("TerminationPolicies", Json()) == Json::array({"Default"})) {
    group.erase("TerminationPolicies");
  }
  c.state = from_api(c.rows, group, c.state);
  Json subnets = Json::array();
  std::string list = text_at(group, "VPCZoneIdentifier");
  for (std::size_t at = 0; at < list.size();) {
    std::size_t end = std::min(list.find(',', at), list.size());
    if (end > at) subnets.push_back(list.substr(at, end - at));
    at = end + 1;
  }
  c.state["vpc_zone_identifier"] = subnets;
  take_launch_source(c, group, imported);
  take_warm_pool(c, group);
  const Json wanted = c.state["tag"].is_array() ? c.state["tag"] : Json::array();
  const Json shown = shown_tags(c, group.value("Tags", Json::array()));
  Json tags = Json::array();
  for (const Json& tag : group.value("Tags", Json::array())) {
    std::string key = text_at(tag, "Key");
    bool own = std::any_of(wanted.begin(), wanted.end(), [&](const Json& w) { return text_at(w, "key") == key; });
    if (!own && (c.backend.default_tags.contains(key) || !shown.contains(key))) continue;
    Json block = Json::object();
    block["key"] = key;
    block["value"] = text_at(tag, "Value");
    block["propagate_at_launch"] = flag_at(tag, "PropagateAtLaunch");
    tags.push_back(std::move(block));
  }
  c.state["tag"] = tags;
  Json suspended = strings_from(group.value("SuspendedProcesses", Json::array()), "ProcessName");
  if (!suspended.empty() || c.state["suspended_processes"].is_array()) c.state["suspended_processes"] = suspended;
  Json metrics = strings_from(group.value("EnabledMetrics", Json::array()), "Metric");
  if (!metrics.empty() || c.state["enabled_metrics"].is_array()) c.state["enabled_metrics"] = metrics;
  for (const char* name : {"load_balancers", "target_group_arns"}) {
    if (c.state[name].is_null()) c.state[name] = Json::array();
  }
  for (const char* name : {"predicted_capacity", "warm_pool_size"}) {
    if (c.state[name].is_null()) c.state[name] = 0;
  }
  if (c.state["service_linked_role_arn"].is_null()) c.state["service_linked_role_arn"] = "";
  for (const Row& row : c.rows) {
    if (row.default_value && c.state[row.name].is_null()) c.state[row.name] = *row.default_value;
  }
  co_return true;
}

Task<bool> update_tags(Context& c) {
  std::string name = c.text("id");
  Json before = tags_of(c.prior, name);
  Json after = tags_of(c.planned, name);
  Json gone = Json::array();
  for (const Json& tag : before) {
    bool kept = std::any_of(after.begin(), after.end(), [&](const Json& other) { return other["Key"] == tag["Key"]; });
    if (!kept) gone.push_back(tag);
  }
  if (!gone.empty()) {
    Json params = Json::object();
    params["Tags"] = std::move(gone);
    ApiResult done = co_await c.call("autoscaling", "DeleteTags", params);
    if (!done) co_return c.fail(done.error(), "updating tags of");
  }
  if (after.empty() || after == before) co_return true;
  Json params = Json::object();
  params["Tags"] = std::move(after);
  ApiResult done = co_await c.call("autoscaling", "CreateOrUpdateTags", params);
  if (!done) co_return c.fail(done.error(), "updating tags of");
  co_return true;
}

// What was taken out of the configuration keeps its value in AWS until it is told otherwise.
void reset_what_is_gone(const Context& c, Json& params) {
  static const std::tuple<const char*, const char*, Json> kDefaults[] = {
      {"capacity_rebalance", "CapacityRebalance", false},
      {"context", "Context", ""},
      {"default_instance_warmup", "DefaultInstanceWarmup", -1},
      {"desired_capacity_type", "DesiredCapacityType", "units"},
      {"max_instance_lifetime", "MaxInstanceLifetime", 0},
      {"placement_group", "PlacementGroup", ""},
      {"termination_policies", "TerminationPolicies", Json::array({"Default"})},
      {"availability_zone_distribution", "AvailabilityZoneDistribution",
       Json{{"CapacityDistributionStrategy", "balanced-best-effort"}}},
      {"capacity_reservation_specification", "CapacityReservationSpecification",
       Json{{"CapacityReservationPreference", "default"}}},
      {"instance_maintenance_policy", "InstanceMaintenancePolicy",
       Json{{"MinHealthyPercentage", -1}, {"MaxHealthyPercentage", -1}}}};
  for (const auto& [attribute, member, value] : kDefaults) {
    if (c.changed(attribute) && !params.contains(member)) params[member] = value;
  }
}

// Of `params` only what the plan changes: sizes that a policy or a schedule has set since stay as they are.
Json changes_of(const Context& c, const Json& params) {
  Json changes = params;
  for (const Row& row : c.rows) {
    if (!c.changed(row.name)) changes.erase(row.api == "-" ? camel_case(row.name) : row.api);
  }
  if (!c.changed("vpc_zone_identifier")) changes.erase("VPCZoneIdentifier");
  return changes;
}

Task<bool> update(Context& c) {
  Json params = common_params(c, "UpdateAutoScalingGroup", c.text("id"));
  reset_what_is_gone(c, params);
  Json changes = changes_of(c, params);
  if (!changes.empty()) {
    changes["AutoScalingGroupName"] = params["AutoScalingGroupName"];
    ApiResult done =
        co_await call_while(c, "autoscaling", "UpdateAutoScalingGroup", std::move(changes), kNotYet, kPropagation);
    if (!done) co_return c.fail(done.error(), "updating");
  }
  bool ok = true;
  if (c.changed("tag")) ok = co_await update_tags(c);
  if (ok) ok = co_await update_traffic(c);
  Json resumed = difference(c.prior["suspended_processes"], c.planned["suspended_processes"]);
  if (ok) ok = co_await set_processes(c, "ResumeProcesses", resumed);
  if (ok && c.changed("enabled_metrics")) {
    Json disabled = difference(c.prior["enabled_metrics"], c.planned["enabled_metrics"]);
    if (!disabled.empty()) {
      Json names = Json::object();
      names["AutoScalingGroupName"] = c.state["id"];
      names["Metrics"] = disabled;
      ApiResult off = co_await c.call("autoscaling", "DisableMetricsCollection", names);
      if (!off) co_return c.fail(off.error(), "disabling metrics of");
    }
    Json enabled = difference(c.planned["enabled_metrics"], c.prior["enabled_metrics"]);
    ok = co_await enable_metrics(c, enabled);
  }
  if (ok) ok = co_await refresh_instances(c, params);
  if (ok && c.changed("warm_pool")) ok = co_await put_warm_pool(c);
  const bool waits = c.changed("desired_capacity") || c.changed("min_size") || resumes_capacity_wait(c);
  Json suspended = difference(c.planned["suspended_processes"], c.prior["suspended_processes"]);
  if (ok) ok = co_await suspend_and_wait(c, suspended, waits);
  co_return ok;
}

// Its warm pool goes first, then its instances, then the group itself.
Task<bool> remove(Context& c) {
  std::string name = c.text("id");
  bool force = flag_at(c.prior, "force_delete"), ok = true;
  if (!c.prior["warm_pool"].empty()) ok = co_await put_warm_pool(c);
  if (ok && !force) ok = co_await drain_group(c);
  if (!ok) co_return false;
  Json params = Json::object();
  params["AutoScalingGroupName"] = name;
  params["ForceDelete"] = force;
  ApiResult done = co_await call_while(c, "autoscaling", "DeleteAutoScalingGroup", params,
                                       "ResourceInUse|ScalingActivityInProgress");
  if (!done && done.error().message.find("not found") == std::string::npos) co_return c.fail(done.error(), "deleting");
  ok = co_await wait_until_gone(c, kAutoScalingGroups, name);
  co_return ok;
}

Task<bool> recover(Context& c) {
  std::string name = name_or_generated(c, "name", "name_prefix", "terraform-");
  Result<Json, ApiError> group = co_await c.describe(kAutoScalingGroups, name);
  if (!group) co_return c.fail(group.error(), "looking for");
  if (group->is_null()) co_return true;
  c.state["id"] = name;
  c.state["name"] = name;
  if (!c.token.empty() && may_lack_capacity(c, *group)) defer_capacity_wait(c);
  co_return true;
}

}  // namespace

ResourceType autoscaling_group() {
  ResourceType type(kNoData);
  type.name = "aws_autoscaling_group";
  type.schema_version = 1;
  type.table = kTable;
  type.service = "autoscaling";
  type.title = "Auto Scaling Group";
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.reads = "autoscaling:DescribeAutoScalingGroups";
  type.changes =
      "autoscaling:AttachLoadBalancerTargetGroups autoscaling:AttachLoadBalancers autoscaling:AttachTrafficSources "
      "autoscaling:CancelInstanceRefresh autoscaling:CreateAutoScalingGroup autoscaling:CreateOrUpdateTags "
      "autoscaling:DeleteAutoScalingGroup autoscaling:DeleteTags autoscaling:DeleteWarmPool "
      "autoscaling:DescribeLoadBalancerTargetGroups autoscaling:DescribeLoadBalancers "
      "autoscaling:DescribeScalingActivities autoscaling:DescribeTrafficSources "
      "autoscaling:DetachLoadBalancerTargetGroups autoscaling:DetachLoadBalancers autoscaling:DetachTrafficSources "
      "autoscaling:DisableMetricsCollection autoscaling:EnableMetricsCollection autoscaling:PutWarmPool "
      "autoscaling:ResumeProcesses autoscaling:SetInstanceProtection autoscaling:StartInstanceRefresh "
      "autoscaling:SuspendProcesses autoscaling:UpdateAutoScalingGroup elb:DescribeInstanceHealth "
      "elbv2:DescribeTargetHealth";
  return type;
}

}  // namespace terrace::aws::types::aws_autoscaling_group
