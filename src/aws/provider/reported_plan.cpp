// The general rules are those of Terraform's plugin SDK. kQuirks has what the provider's schema adds to them for single
// arguments. `./terrace-dev agree` compares the result with the provider's.
#include "aws/provider/reported_plan.h"

#include <fnmatch.h>

#include <algorithm>

#include "aws/provider/values.h"
#include "aws/types/ec2/protocols.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "lang/json.h"
#include "schema/sameness.h"

namespace terrace::aws {

namespace {

using lang::Type;
using lang::TypeKind;
using lang::Value;

enum class Planned : uint8_t {
  kDefault,        // left out, it is Quirk::value
  kSoleDefault,    // likewise if its block sets nothing, and else null
  kNullByDefault,  // a create has null for its default
  kComputed,       // left out, it is unknown
  kNotComputed,    // a block: left out, it is empty
  kAsConfigured,   // it keeps its spelling
  kDocument,       // JSON is written on one line with sorted keys, as all policies are
  kVersionFirst,   // likewise, but "Version" comes first
  kProtocolName,
  kDomainName,  // in lower case, without a final period
};

struct Quirk {
  const char* type;
  const char* paths;  // shell patterns, separated by spaces
  Planned how;
  const char* value = "";  // JSON
};

constexpr Quirk kQuirks[] = {
    {"aws_autoscaling_group", "availability_zone_distribution.capacity_distribution_strategy", Planned::kDefault,
     R"("balanced-best-effort")"},
    {"aws_autoscaling_group", "mixed_instances_policy traffic_source", Planned::kComputed},
    {"aws_cloudwatch_event_rule", "event_pattern", Planned::kDocument},
    {"aws_db_parameter_group", "parameter.apply_method parameter.name", Planned::kAsConfigured},
    {"aws_default_security_group", "*gress.protocol", Planned::kProtocolName},
    {"aws_default_security_group", "*gress.self", Planned::kDefault, "false"},
    {"aws_dynamodb_table", "global_secondary_index global_secondary_index.warm_throughput", Planned::kComputed},
    {"aws_dynamodb_table", "table_class", Planned::kNullByDefault},
    {"aws_ecr_repository", "encryption_configuration image_scanning_configuration", Planned::kNotComputed},
    {"aws_efs_access_point", "root_directory.creation_info", Planned::kComputed},
    {"aws_efs_file_system", "protection", Planned::kComputed},
    {"aws_elb", "listener.*_protocol", Planned::kAsConfigured},
    {"aws_flow_log", "destination_options", Planned::kNotComputed},
    {"aws_iam_openid_connect_provider", "url", Planned::kAsConfigured},
    {"aws_iam_role", "force_detach_policies", Planned::kDefault, "false"},
    {"aws_iam_role", "inline_policy.policy", Planned::kVersionFirst},
    {"aws_iam_role_policy", "policy", Planned::kVersionFirst},
    {"aws_iam_user_policy", "policy", Planned::kVersionFirst},
    {"aws_instance", "credit_specification", Planned::kNotComputed},
    {"aws_instance", "instance_market_options.spot_options", Planned::kComputed},
    {"aws_instance", "instance_market_options.spot_options.max_price", Planned::kAsConfigured},
    {"aws_launch_template", "metadata_options", Planned::kComputed},
    {"aws_lb", "access_logs connection_logs health_check_logs", Planned::kNotComputed},
    {"aws_lb_listener", "mutual_authentication tcp_idle_timeout_seconds", Planned::kComputed},
    {"aws_lb_listener", "routing_http_*", Planned::kAsConfigured},
    {"aws_lb_target_group", "preserve_client_ip", Planned::kAsConfigured},
    {"aws_route53_record", "alias.name", Planned::kDomainName},
    {"aws_s3_bucket", "force_destroy versioning.enabled versioning.mfa_delete", Planned::kDefault, "false"},
    {"aws_s3_bucket_lifecycle_configuration", "rule.expiration.expired_object_delete_marker", Planned::kDefault,
     "false"},
    {"aws_s3_bucket_lifecycle_configuration", "rule.filter.and.object_size_* rule.expiration.days rule.transition.days",
     Planned::kDefault, "0"},
    {"aws_s3_bucket_lifecycle_configuration", "rule.filter.object_size_*", Planned::kDefault, "null"},
    {"aws_s3_bucket_lifecycle_configuration", "rule.filter.prefix", Planned::kSoleDefault, R"("")"},
    {"aws_s3_bucket_lifecycle_configuration", "rule.prefix rule.filter.and.prefix", Planned::kDefault, R"("")"},
    {"aws_s3_bucket_lifecycle_configuration", "transition_default_minimum_object_size", Planned::kDefault,
     R"("all_storage_classes_128K")"},
    {"aws_s3_bucket_public_access_block", "*_public_*", Planned::kDefault, "false"},
    {"aws_s3_object", "force_destroy", Planned::kDefault, "false"},
    {"aws_secretsmanager_secret", "replica", Planned::kComputed},
    {"aws_security_group", "*gress.protocol", Planned::kProtocolName},
    {"aws_security_group", "revoke_rules_on_delete *gress.self", Planned::kDefault, "false"},
    {"aws_security_group_rule", "protocol", Planned::kProtocolName},
    {"aws_subnet",
     "assign_ipv6_address_on_creation enable_dns64 enable_resource_name_* ipv6_native map_public_ip_on_launch",
     Planned::kDefault, "false"},
    {"aws_vpc_endpoint", "dns_options subnet_configuration", Planned::kComputed},
};

bool is_sequence(const Type& type) {
  return type.kind() == TypeKind::kList || type.kind() == TypeKind::kSet;
}

bool has_no_elements(const Value& value) {
  return value.has_content() && !value.type().is_primitive() && value.length() == 0;
}

Value empty_collection(const Type& type) {
  return from_json(type.kind() == TypeKind::kMap ? Json::object() : Json::array(), type);
}

// Returns the attribute of an object that may be null or unknown.
Value member_of(const Value& object, const Type::Attribute& attribute) {
  return object.has_content() ? object.attribute(attribute.name) : Value::null(attribute.type);
}

Value one_line_document(const Value& text, bool version_first) {
  const Result<Value, std::string> document = lang::decode_json(text.as_string());
  if (!document) return text;
  if (!version_first || !document->type().is_object() || document->find_attribute("Version") == nullptr)
    return Value::string(lang::encode_json(*document));
  std::string line = R"({"Version":)" + lang::encode_json(document->attribute("Version"));
  for (const Type::Attribute& each : document->type().attributes()) {
    if (each.name == "Version") continue;
    line.append(",").append(lang::json_string(each.name)).append(":");
    line.append(lang::encode_json(document->attribute(each.name)));
  }
  return Value::string(line + "}");
}

// Returns true if `planned`, a part of a set's element, can have been planned from `config`.
bool is_planned_from(const Value& config, const Value& planned) {
  if (!config.is_known()) return !planned.is_known();
  if (config.is_null() || has_no_elements(config)) return true;
  if (!planned.has_content()) return schema::is_empty(config);
  // A plan changes the letter case of some strings, and the names of protocols.
  const auto plain = [](const Value& text) { return types::protocol_number(ascii_lower(text.as_string())); };
  if (config.type().kind() == TypeKind::kString) return plain(config) == plain(planned);
  if (config.type().is_primitive()) return config.identical(planned);
  return std::ranges::equal(config.elements(), planned.elements(), is_planned_from);
}

// Returns the element of `config` that became `planned`: of those that can have, the one that sets the most.
Value configured_element(const Value& config, const Value& planned) {
  if (!config.has_content()) return planned;
  const auto arguments_set = [](const Value& object) {
    return std::ranges::count_if(object.elements(), [](const Value& each) { return !schema::is_empty(each); });
  };
  const Value* best = nullptr;
  for (const Value& each : config.elements()) {
    if (!each.has_content() || !is_planned_from(each, planned)) continue;
    if (best == nullptr || arguments_set(each) > arguments_set(*best)) best = &each;
  }
  return best == nullptr ? planned : *best;
}

// The SDK plans the members of a set's elements by rules of their own, and only if the set changes.
enum class Within : uint8_t { kNoSet, kNewElement, kKeptElement };

// One attribute or block of one object.
struct Planning {
  std::string path;
  const Row* row;  // null for a member of an attribute's objects
  Within within;
  Value config;
  Value before;
  Value after;

  bool is_computed() const { return row != nullptr && row->computed; }
  bool has_objects() const { return is_sequence(after.type()) && after.type().element().is_object(); }
  bool is_left_out() const { return config.is_null() || (row != nullptr && row->is_block && has_no_elements(config)); }
};

class Reporter {
 public:
  Reporter(const ResourceType& type, bool is_update) : type_(type), is_update_(is_update) {
    for (const Quirk& quirk : kQuirks) {
      if (type.name != quirk.type) continue;
      for (std::string& pattern : split(quirk.paths, ' ')) quirks_.emplace_back(std::move(pattern), &quirk);
    }
  }

  Value object(const std::vector<Row>* rows, const Planning& whole) const {
    if (!whole.after.has_content()) return whole.after;
    std::vector<Value> members;
    for (const Type::Attribute& attribute : whole.after.type().attributes()) {
      const Row* row = nullptr;
      if (rows != nullptr) row = &*std::ranges::find(*rows, attribute.name, &Row::name);
      members.push_back(member({whole.path + attribute.name, row, whole.within, member_of(whole.config, attribute),
                                member_of(whole.before, attribute), whole.after.attribute(attribute.name)},
                               whole.config));
    }
    return Value::object_like(whole.after.type(), std::move(members));
  }

 private:
  const Quirk* quirk_of(const std::string& path) const {
    for (const auto& [pattern, quirk] : quirks_) {
      if (fnmatch(pattern.c_str(), path.c_str(), 0) == 0) return quirk;
    }
    return nullptr;
  }

  Value member(const Planning& one, const Value& configured_block) const {
    if (one.row != nullptr && (one.row->write_only || one.row->name == "timeouts")) return one.after;
    // What does not change is reported as the state has it.
    if (is_update_ && one.within == Within::kNoSet && one.after.identical(one.before)) return one.after;
    const Type& type = one.after.type();
    const Quirk* quirk = quirk_of(one.path);
    const auto is = [&](Planned how) { return quirk != nullptr && quirk->how == how; };
    if (is(Planned::kNullByDefault) && !is_update_ && to_json(one.after) == *one.row->default_value)
      return Value::null(type);
    if (one.is_left_out()) {
      if (is(Planned::kSoleDefault) && !schema::is_empty(configured_block)) return Value::null(type);
      if (is(Planned::kDefault) || is(Planned::kSoleDefault)) return from_json(checked_json(quirk->value), type);
      if (is(Planned::kNotComputed) && !one.after.is_known()) return empty_collection(type);
      if (is(Planned::kComputed) && (!is_update_ || one.within == Within::kNewElement)) return Value::unknown(type);
    }
    if (one.has_objects() && one.after.has_content()) return objects(one);
    if (type.kind() == TypeKind::kString) return text(one, quirk);
    if (!type_.empty_is_null) return one.after;
    if (!type.is_primitive()) return collection(one);
    const bool is_unset = one.config.is_null() && !one.is_computed() && schema::is_empty(one.after) &&
                          (one.row == nullptr || !one.row->default_value);
    return one.within != Within::kNoSet && is_unset ? Value::null(type) : one.after;
  }

  Value objects(const Planning& one) const {
    const bool is_set = one.after.type().kind() == TypeKind::kSet;
    const Type& element = one.after.type().element();
    const auto at = [&](const Value& list, std::size_t index) {
      return list.has_content() && index < list.length() ? list.elements()[index] : Value::null(element);
    };
    if (one.is_left_out() && one.is_computed()) return one.after;
    std::vector<Value> elements;
    for (const Value& after : one.after.elements()) {
      Planning each{
          one.path + ".", nullptr, one.within, at(one.config, elements.size()), at(one.before, elements.size()), after};
      if (is_set) {
        const auto is_same = [&](const Value& old) { return old.identical(after); };
        const bool is_kept = one.before.has_content() && std::ranges::any_of(one.before.elements(), is_same);
        if (type_.empty_is_null) each.within = is_kept ? Within::kKeptElement : Within::kNewElement;
        each.config = configured_element(one.config, after);
        each.before = is_kept ? after : Value::null(element);
      }
      elements.push_back(object(one.row != nullptr && one.row->is_block ? &one.row->rows : nullptr, each));
    }
    return is_set ? Value::set(element, std::move(elements)) : Value::list(element, std::move(elements));
  }

  Value text(const Planning& one, const Quirk* quirk) const {
    const auto is = [&](Planned how) { return quirk != nullptr && quirk->how == how; };
    const bool is_policy = one.row != nullptr && one.row->policy;
    const bool stays_empty = !type_.empty_is_null || (is_policy && one.path == "policy");
    if (one.config.has_content() && (is(Planned::kAsConfigured) || (stays_empty && one.config.as_string().empty())))
      return one.config;
    if (one.config.is_null() && !one.is_computed() && schema::is_empty(one.after) && one.within != Within::kNoSet)
      return one.within == Within::kNewElement ? Value::string("") : Value::null(Type::string());
    if (!one.after.has_content()) return one.after;
    const std::string& written = one.after.as_string();
    if (is(Planned::kProtocolName)) return Value::string(types::protocol_name(written));
    if (is(Planned::kDomainName))
      return Value::string(ascii_lower(written.ends_with('.') ? written.substr(0, written.size() - 1) : written));
    return is_policy || is(Planned::kDocument) ? one_line_document(one.after, is(Planned::kVersionFirst)) : one.after;
  }

  Value collection(const Planning& one) const {
    const Type& type = one.after.type();
    const bool is_map = type.kind() == TypeKind::kMap;
    if (one.row != nullptr && one.row->is_block) return one.after;
    if (!one.after.is_wholly_known()) return Value::unknown(type);
    if (one.path == "tags_all") {
      const bool has_empty_tag = one.after.has_content() && std::ranges::any_of(one.after.elements(), schema::is_empty);
      return has_empty_tag || (!is_update_ && schema::is_empty(one.after)) ? Value::unknown(type) : one.after;
    }
    if (!schema::is_empty(one.after)) return one.after;
    if (!one.before.is_null() || (one.within != Within::kNoSet && !is_map && !one.is_computed()))
      return empty_collection(type);
    const bool is_kept = !one.is_computed() || (one.config.has_content() && one.within == Within::kNoSet);
    if (type.kind() == TypeKind::kList && is_kept) return one.after;
    return one.is_computed() && !is_update_ ? Value::unknown(type) : Value::null(type);
  }

  const ResourceType& type_;
  bool is_update_;
  std::vector<std::pair<std::string, const Quirk*>> quirks_;  // by pattern
};

}  // namespace

Value reported_plan(const ResourceType& type, const std::vector<Row>& rows, const Value& config, const Value& before,
                    const Value& after) {
  return Reporter(type, !before.is_null()).object(&rows, {"", nullptr, Within::kNoSet, config, before, after});
}

}  // namespace terrace::aws
