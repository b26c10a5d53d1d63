#include "aws/provider/older_schema.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "aws/provider/table.h"
#include "aws/provider/values.h"
#include "base/text.h"
#include "lang/convert.h"
#include "lang/members.h"
#include "schema/former.h"
#include "schema/sameness.h"

namespace terrace::aws {

namespace {

using lang::Type;
using lang::Value;

struct OlderAttribute {
  std::string_view type;
  int64_t removed_in;
  const char* row;          // as in a table
  const char* parent = "";  // the block, or the set of objects, that has it
};

constexpr OlderAttribute kOlderAttributes[] = {
    {"provider", 5, "duration_seconds number o", "assume_role"},
    {"provider", 6, "", "endpoints"},
    {"aws_alb_listener", 5, "read string o", "timeouts"},
    {"aws_autoscaling_attachment", 5, "alb_target_group_arn string o"},
    {"aws_autoscaling_group", 5, "tags set(map(string)) o"},
    {"aws_db_instance", 5, "name string oc"},
    {"aws_db_instance", 5, "security_group_names set(string) oc"},
    {"aws_default_route_table", 5, "instance_id string o", "route"},
    {"aws_eip", 6, "vpc bool oc"},
    {"aws_flow_log", 6, "log_group_name string oc"},
    {"aws_iam_role", 5, "role_last_used list(object({last_used_date=string,region=string})) c"},
    {"aws_instance", 6, "cpu_core_count number oc"},
    {"aws_instance", 6, "cpu_threads_per_core number oc"},
    {"aws_launch_configuration", 5, "vpc_classic_link_id string oc"},
    {"aws_launch_configuration", 5, "vpc_classic_link_security_groups set(string) oc"},
    {"aws_launch_template", 6, "elastic_gpu_specifications list(object({type=string})) oc"},
    {"aws_launch_template", 6, "elastic_inference_accelerator list(object({type=string})) oc"},
    {"aws_lb_listener", 5, "read string o", "timeouts"},
    {"aws_route", 5, "instance_id string oc"},
    {"aws_route_table", 5, "instance_id string o", "route"},
    {"aws_secretsmanager_secret", 5, "rotation_enabled bool c"},
    {"aws_secretsmanager_secret", 5, "rotation_lambda_arn string oc"},
    {"aws_secretsmanager_secret", 5,
     "rotation_rules list(object({automatically_after_days=number,duration=string,schedule_expression=string})) oc"},
    {"aws_vpc", 5, "enable_classiclink bool oc"},
    {"aws_vpc", 5, "enable_classiclink_dns_support bool oc"},
    {"data.aws_db_instance", 5, "db_security_groups list(string) c"},
    {"data.aws_launch_template", 6, "elastic_gpu_specifications list(object({type=string})) c"},
    {"data.aws_launch_template", 6, "elastic_inference_accelerator list(object({type=string})) c"},
    {"data.aws_secretsmanager_secret", 5, "rotation_enabled bool c"},
    {"data.aws_secretsmanager_secret", 5, "rotation_lambda_arn string c"},
    {"data.aws_secretsmanager_secret", 5,
     "rotation_rules list(object({automatically_after_days=number,duration=string,schedule_expression=string})) c"},
};

// No built-in type calls these services.
constexpr const char* kOlderEndpoints =
    "alexaforbusiness amplifybackend amplifyuibuilder apigatewaymanagementapi appconfigdata applicationcostprofiler "
    "applicationdiscovery applicationdiscoveryservice augmentedairuntime backupgateway billingconductor braket "
    "chimesdkidentity chimesdkmeetings chimesdkmessaging clouddirectory cloudsearchdomain codestar cognitosync "
    "comprehendmedical connectcontactlens connectparticipant connectwisdomservice discovery dynamodbstreams ebs "
    "ec2instanceconnect elasticinference finspacedata forecast forecastquery forecastqueryservice forecastservice "
    "frauddetector greengrassv2 health honeycode iot1clickdevices iot1clickdevicesservice iot1clickprojects "
    "iotanalytics iotdata iotdataplane iotdeviceadvisor iotevents ioteventsdata iotfleethub iotjobsdata "
    "iotjobsdataplane iotsecuretunneling iotsitewise iotthingsgraph iottwinmaker iotwireless "
    "kinesisvideoarchivedmedia kinesisvideomedia kinesisvideosignaling kinesisvideosignalingchannels lexruntime "
    "lexruntimeservice lexruntimev2 lexv2runtime lookoutequipment lookoutforvision lookoutmetrics lookoutvision "
    "machinelearning macie managedblockchain marketplacecatalog marketplacecommerceanalytics marketplaceentitlement "
    "marketplaceentitlementservice marketplacemetering mediastoredata mediatailor meteringmarketplace mgh "
    "migrationhub migrationhubconfig migrationhubrefactorspaces migrationhubstrategy "
    "migrationhubstrategyrecommendations mobile mturk nimble nimblestudio opsworks opsworkscm panorama personalize "
    "personalizeevents personalizeruntime pi pinpointemail pinpointsmsvoice proton qldbsession robomaker "
    "route53recoverycluster sagemakera2iruntime sagemakeredge sagemakeredgemanager sagemakerfeaturestoreruntime "
    "sagemakerruntime sdb simpledb sms snowball snowdevicemanagement ssooidc support textract transcribestreaming "
    "transcribestreamingservice translate voiceid wisdom workdocs worklink workmailmessageflow";

// A type whose id was another of its attributes.
struct OlderId {
  std::string_view type;
  int64_t changed_in;
  const char* before;
  const char* after;  // null if the built-in type finds its objects without the id
};

constexpr OlderId kOlderIds[] = {{"aws_cloudtrail", 5, "name", "arn"},
                                 {"aws_db_instance", 5, "identifier", "resource_id"},
                                 {"aws_s3_object", 6, "key", nullptr}};

const OlderId* older_id(std::string_view type, int64_t major) {
  const OlderId* found = std::ranges::find(kOlderIds, type, &OlderId::type);
  return found != std::end(kOlderIds) && major < found->changed_in ? found : nullptr;
}

// ---- schemas ----

void put_attribute(schema::Block& block, const schema::Attribute& attribute) {
  std::erase_if(block.attributes, [&](const schema::Attribute& each) { return each.name == attribute.name; });
  block.attributes.insert(std::ranges::lower_bound(block.attributes, attribute.name, {}, &schema::Attribute::name),
                          attribute);
}

void put_attribute(schema::Block& block, std::string_view parent, const schema::Attribute& attribute) {
  if (parent.empty()) return put_attribute(block, attribute);
  for (schema::NestedBlock& nested : block.blocks) {
    if (nested.name == parent) put_attribute(nested.block, attribute);
  }
  for (schema::Attribute& objects : block.attributes) {
    if (objects.name != parent || objects.type.element().find_attribute(attribute.name) != nullptr) continue;
    std::vector<Type::Attribute> members = objects.type.element().attributes();
    members.push_back({attribute.name, attribute.type});
    objects.type = Type::set(Type::object(std::move(members)));
  }
}

std::vector<schema::Attribute> attributes_of(const OlderAttribute& older) {
  std::string table = std::string(older.row) + "\n";
  if (std::string_view(older.parent) == "endpoints") {
    for (const std::string& service : split(kOlderEndpoints, ' ')) table += service + " string o\n";
  }
  return block_of(parse_rows(table).value()).attributes;
}

// ---- values ----

// Returns the attribute of an object, or null if there is none.
Value member_of(const Value& object, std::string_view name) {
  const Value* member = object.has_content() ? object.find_attribute(name) : nullptr;
  return member == nullptr ? Value() : *member;
}

std::vector<Value> member_elements(const Value& object, std::string_view name) {
  const Value member = member_of(object, name);
  return member.has_content() ? std::vector(member.elements().begin(), member.elements().end()) : std::vector<Value>();
}

// Returns `object` with `change` applied to each element of a list or set of objects in it.
template <typename Function>
Value with_each_element(const Value& object, std::string_view name, Function change) {
  const Value& all = object.attribute(name);
  if (!all.has_content()) return object;
  std::vector<Value> elements;
  for (const Value& each : all.elements()) elements.push_back(each.has_content() ? change(each) : each);
  const Type& type = all.type().element();
  const Value changed = all.type().kind() == lang::TypeKind::kSet ? Value::set(type, std::move(elements))
                                                                  : Value::list(type, std::move(elements));
  return object.with_attribute(name, changed.with_marks(all.marks()));
}

Value zero_of(const Type& type) {
  if (type.is_collection()) return from_json(Json::array(), type);
  return type == Type::string() ? Value::string("") : from_json(Json(false), type);
}

// Returns what the successor of `former` in `object` means for the former argument.
Value from_successor(const Value& object, const schema::FormerArgument& former, const Type& type) {
  Value value = object;
  for (const std::string& step : split(former.successor, '.')) {
    if (value.has_content() && value.type().is_collection()) value = value.length() > 0 ? value.elements()[0] : Value();
    if (value.has_content()) value = value.attribute(step);
  }
  if (value.has_content() && !former.if_true.empty()) return Value::boolean(value.as_string() == former.if_true);
  return schema::reshaped(value, type);
}

// Adds a "tag" block for each map in "tags" whose key has none.
Value with_tag_blocks(const Value& group, Diagnostics& diagnostics) {
  const Value& tags = group.attribute("tags");
  const Value& blocks = group.attribute("tag");
  if (schema::is_empty(tags) || !blocks.is_known()) return group;
  if (!tags.is_wholly_known()) return group.with_attribute("tag", Value::unknown(blocks.type()));
  std::vector<Value> all = member_elements(group, "tag");
  for (const Value& tag : tags.elements()) {
    const Result<Value, lang::ConvertError> block = lang::convert(tag, blocks.type().element());
    if (!block || !block->has_content()) {
      diagnostics.error("Invalid value for \"tags\"",
                        "Each element needs key, value and propagate_at_launch, which is true or false.");
    } else if (std::ranges::none_of(all, [&](const Value& each) {
                 return lang::text_of(each, "key") == lang::text_of(*block, "key");
               })) {
      all.push_back(*block);
    }
  }
  return group.with_attribute("tag", Value::set(blocks.type().element(), std::move(all)));
}

// Moves a route's instance_id to network_interface_id, where the built-in types accept it. If one of the `known` routes
// leads to that instance, the route gets its interface instead, so that nothing changes.
Value with_interface(const Value& route, const std::vector<Value>& known) {
  Value target = route.attribute("instance_id");
  if (schema::is_empty(target)) return route;
  for (const Value& each : known) {
    if (member_of(each, "instance_id").identical(target) && !lang::text_of(each, "network_interface_id").empty())
      target = each.attribute("network_interface_id");
  }
  return route.with_attribute("network_interface_id", target)
      .with_attribute("instance_id", Value::null(Type::string()));
}

// The reverse, for a route in a table.
Value with_instance(const Value& route, const std::vector<Value>& known) {
  const Value& interface = route.attribute("network_interface_id");
  if (!interface.is_known()) return route.with_attribute("instance_id", interface);
  const std::string id = lang::text_of(route, "network_interface_id");
  if (id.starts_with("i-"))
    return route.with_attribute("instance_id", interface).with_attribute("network_interface_id", Value::string(""));
  for (const Value& each : known) {
    if (!id.empty() && lang::text_of(each, "network_interface_id") == id)
      return route.with_attribute("instance_id", each.attribute("instance_id"));
  }
  return route.with_attribute("instance_id", Value::string(""));
}

bool has_inline_routes(std::string_view type) {
  return type == "aws_route_table" || type == "aws_default_route_table";
}

// Moves log_group_name to log_destination, where the built-in type accepts it.
Value with_log_destination(const Value& log, const Value* prior, Diagnostics& diagnostics) {
  const Value& name = log.attribute("log_group_name");
  if (schema::is_empty(name)) return log;
  if (prior == nullptr && name.is_known() && !lang::text_of(log, "log_destination").empty())
    diagnostics.error("Conflicting configuration arguments", "\"log_group_name\": conflicts with log_destination");
  if (prior == nullptr || member_of(*prior, "log_group_name").identical(name)) return log;
  return log.with_attribute("log_destination", name);
}

}  // namespace

bool OlderType::differs(std::string_view name, int64_t major) {
  return older_id(name, major) != nullptr || std::ranges::any_of(kOlderAttributes, [&](const OlderAttribute& each) {
           return each.type == name && major < each.removed_in;
         });
}

OlderType::OlderType(std::string_view name, const schema::TypeSchema& current, int64_t major)
    : name_(name), major_(major), current_(current), schema_(current) {
  for (const OlderAttribute& older : kOlderAttributes) {
    if (older.type != name || major >= older.removed_in) continue;
    for (const schema::Attribute& attribute : attributes_of(older)) {
      if (*older.parent == '\0' && current.block.find_attribute(attribute.name) == nullptr)
        added_.push_back(attribute.name);
      put_attribute(schema_.block, older.parent, attribute);
    }
  }
  schema_.implied_type = schema_.block.implied_type();
  if (current.reported) {
    // The built-in type reports only the attributes that it has.
    schema_.reported = [this](const Value& config, const Value& before, const Value& after) {
      const auto lowered = [this](const Value& value) { return schema::reshaped(value, current_.implied_type); };
      const Value reported = current_.reported(lowered(config), lowered(before), lowered(after));
      const Value object = schema::reshaped(reported, schema_.implied_type, after);
      return has_inline_routes(name_) && object.has_content() ? object.with_attribute("route", after.attribute("route"))
                                                              : object;
    };
  }
  if (current.block.former == nullptr) return;
  for (const schema::FormerArgument& former : *current.block.former) {
    if (std::ranges::count(added_, former.name) == 0)
      former_.push_back(former);
    else if (former.name != "tags" && former.name != "log_group_name")  // these have functions of their own
      translated_.push_back(former);
  }
  schema_.block.former = &former_;
}

Value OlderType::translated(const Value& value, Diagnostics& diagnostics) const {
  Value object = value;
  for (const schema::FormerArgument& former : translated_)
    object = schema::with_former_argument(schema_.block, object, former, {}, value.attribute(former.name), diagnostics);
  return name_ == "aws_autoscaling_group" ? with_tag_blocks(object, diagnostics) : object;
}

Value OlderType::with_successors(const Value& stored) const {
  if (name_ == "aws_autoscaling_group" && !schema::is_empty(stored.attribute("tag"))) return stored;
  Diagnostics ignored;  // where a successor has a value already, that one holds
  return translated(stored, ignored);
}

Value OlderType::lower_state(const Value& state) const {
  if (!state.has_content()) return schema::reshaped(state, current_.implied_type);
  Value object = state;
  if (has_inline_routes(name_))
    object = with_each_element(object, "route", [](const Value& route) { return with_interface(route, {route}); });
  return schema::reshaped(with_current_id(object), current_.implied_type);
}

Value OlderType::lower_config(const Value& config, const Value* prior, Diagnostics& diagnostics) const {
  if (!config.has_content()) return schema::reshaped(config, current_.implied_type);
  Value object = translated(config, diagnostics);
  const Value before = prior == nullptr ? Value() : *prior;
  if (name_ == "aws_route") {
    const std::string instance = lang::text_of(object, "instance_id");
    const bool stays = !instance.empty() && instance == lang::text_of(before, "instance_id");
    object = with_interface(object, {});
    if (stays) object = object.with_attribute("network_interface_id", before.attribute("network_interface_id"));
  }
  if (name_ == "aws_flow_log") object = with_log_destination(object, prior, diagnostics);
  if (has_inline_routes(name_)) {
    const std::vector<Value> known = member_elements(before, "route");
    object = with_each_element(object, "route", [&](const Value& route) { return with_interface(route, known); });
  }
  if (name_ == "provider") {
    object = with_each_element(object, "assume_role", [](const Value& role) {
      const Value seconds = member_of(role, "duration_seconds");
      if (schema::is_empty(seconds)) return role;
      const Value text = schema::reshaped(seconds, Type::string());
      return role.with_attribute("duration", text.is_known() ? Value::string(text.as_string() + "s") : text);
    });
  }
  return schema::reshaped(object, current_.implied_type);
}

Value OlderType::lower_planned(const Value& planned, const Value& config, const Value& prior) const {
  if (!planned.has_content()) return schema::reshaped(planned, current_.implied_type);
  Value object = with_current_id(planned);
  if (name_ == "aws_route" && !lang::text_of(config, "instance_id").empty())
    object = object.with_attribute("network_interface_id", config.attribute("instance_id"));
  if (name_ == "aws_flow_log" && prior.is_null() && !lang::text_of(config, "log_group_name").empty())
    object = object.with_attribute("log_destination", config.attribute("log_group_name"));
  if (has_inline_routes(name_))
    object = with_each_element(object, "route", [](const Value& route) { return with_interface(route, {route}); });
  return schema::reshaped(object, current_.implied_type);
}

Value OlderType::raise(const Value& value, const Value& source) const {
  Value object = schema::reshaped(value, schema_.implied_type, source);
  if (!object.has_content()) return object;
  for (const std::string& name : added_) {
    const schema::Attribute& attribute = *schema_.block.find_attribute(name);
    const auto former = std::ranges::find(translated_, name, &schema::FormerArgument::name);
    if (former != translated_.end() && !former->successor.empty())
      object = object.with_attribute(name, from_successor(value, *former, attribute.type));
    else if (attribute.computed && object.attribute(name).is_null())
      object = object.with_attribute(name, zero_of(attribute.type));
  }
  const Value unknown = Value::unknown(Type::string());
  if (name_ == "aws_route" && lang::text_of(object, "network_interface_id").starts_with("i-"))
    object = object.with_attribute("instance_id", value.attribute("network_interface_id"))
                 .with_attribute("network_interface_id", unknown);
  if (name_ == "aws_flow_log") {
    const std::vector<std::string> parts = split(lang::text_of(object, "log_destination"), ':');
    if (parts.size() == 1 && !parts[0].empty()) object = object.with_attribute("log_destination", unknown);
    if (!value.attribute("log_destination").is_known() && schema::is_empty(object.attribute("log_group_name")))
      object = object.with_attribute("log_group_name", unknown);
    if (parts.size() > 6 && parts[5] == "log-group")
      object = object.with_attribute("log_group_name", Value::string(parts[6]));
  }
  if (has_inline_routes(name_)) {
    const std::vector<Value> known = member_elements(source, "route");
    object = with_each_element(object, "route", [&](const Value& route) { return with_instance(route, known); });
  }
  return with_old_id(object, source);
}

// An object that already has the id of version 6 keeps it: other objects may have been given that id.
Value OlderType::with_old_id(const Value& value, const Value& source) const {
  const OlderId* id = older_id(name_, major_);
  if (id == nullptr || !value.attribute("id").has_content() || schema::is_empty(value.attribute(id->before)))
    return value;
  const std::string known = lang::text_of(source, "id");
  const bool is_old =
      known.empty() || known == lang::text_of(source, id->before) || known == lang::text_of(value, id->before);
  return is_old ? value.with_attribute("id", value.attribute(id->before)) : value;
}

Value OlderType::with_current_id(const Value& value) const {
  const OlderId* id = older_id(name_, major_);
  if (id == nullptr || id->after == nullptr || lang::text_of(value, id->after).empty()) return value;
  return value.with_attribute("id", value.attribute(id->after));
}

}  // namespace terrace::aws
