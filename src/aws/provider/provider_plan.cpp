#include "aws/provider/provider_plan.h"

#include <algorithm>

#include "aws/policy.h"
#include "aws/provider/unset.h"
#include "aws/provider/values.h"
#include "aws/types/acm/acm.h"
#include "aws/types/ec2/protocols.h"
#include "base/text.h"
#include "lang/members.h"
#include "schema/sameness.h"

namespace terrace::aws {

namespace {

using lang::Type;
using lang::Value;

// Returns a block's value with `change` applied to each of its objects.
template <typename Function>
Value with_objects(const Row& block, const Value& value, Function change) {
  if (!value.has_content()) return value;
  if (block.nesting == schema::Nesting::kSingle) return change(value);
  std::vector<Value> objects;
  for (const Value& object : value.elements()) objects.push_back(object.has_content() ? change(object) : object);
  const Type& type = value.type().element();
  return block.nesting == schema::Nesting::kSet ? Value::set(type, std::move(objects))
                                                : Value::list(type, std::move(objects));
}

// ---- normalizing the configuration ----

// Treats "" as unset: modules pass it for values that they leave to AWS.
Value without_empty_texts(const std::vector<Row>& rows, Value value) {
  if (!value.has_content()) return value;
  for (const Row& row : rows) {
    const Value& configured = value.attribute(row.name);
    if (row.is_block) {
      value = value.with_attribute(row.name, with_objects(row, configured, [&](const Value& each) {
                                     return without_empty_texts(row.rows, each);
                                   }));
    } else if (row.optional && row.computed && row.type == "string" && schema::is_empty(configured)) {
      value = value.with_attribute(row.name, Value::null(configured.type()));
    }
  }
  return value;
}

bool amends(const Row& row) {
  if (row.is_block) return std::any_of(row.rows.begin(), row.rows.end(), amends);
  return row.default_value || row.letters != Letters::kAny;
}

Value amended(const Row& row, bool is_given, const Value& value) {
  if (row.default_value && !is_given) return from_json(*row.default_value, value.type());
  if (row.letters == Letters::kAny || !value.has_content()) return value;
  return Value::string(row.letters == Letters::kUpper ? ascii_upper(value.as_string())
                                                      : ascii_lower(value.as_string()));
}

// Makes a set unknown if any of its names is, because two of them may turn out to be equal.
Value with_unknown_sets(const std::vector<Row>& rows, Value planned) {
  for (const Row& row : rows) {
    const Value& value = planned.attribute(row.name);
    if (row.is_block || !value.has_content() || value.is_wholly_known()) continue;
    if (value.type().kind() == lang::TypeKind::kSet && value.type().element().is_primitive())
      planned = planned.with_attribute(row.name, Value::unknown(value.type()));
  }
  return planned;
}

Value all_tags(const Value& planned, const Backend* backend) {
  const Value* tags = planned.find_attribute("tags");
  if (tags != nullptr && !tags->is_wholly_known()) return Value::unknown(Type::map(Type::string()));
  std::vector<Value::Member> members;
  if (backend) {
    for (const auto& [key, value] : backend->default_tags) members.emplace_back(key, Value::string(value));
  }
  if (tags != nullptr && tags->has_content()) {
    for (std::size_t i = 0; i < tags->length(); ++i) members.emplace_back(tags->keys()[i], tags->elements()[i]);
  }
  return Value::map(Type::string(), std::move(members));
}

// ---- suppressing differences ----

Value unchanged(const std::vector<Row>& rows, bool empty_is_null, const Value& before, Value after);

// Normalizes the protocols in a set of rules: "TCP" and "6" become "tcp".
Value with_protocol_names(const Value& rules) {
  std::vector<Value> named(rules.elements().begin(), rules.elements().end());
  for (Value& rule : named) {
    const Value* protocol = rule.has_content() ? rule.find_attribute("protocol") : nullptr;
    if (protocol != nullptr && protocol->has_content())
      rule = rule.with_attribute("protocol", Value::string(types::protocol_name(protocol->as_string())));
  }
  return Value::set(rules.type().element(), std::move(named));
}

// Returns `after`, with the parts of `before` that are equivalent: values that AWS chose, reformatted policies, and for
// most types null versus empty (schema/sameness.h).
Value unchanged(const Row& row, bool empty_is_null, const Value& before, const Value& after) {
  const bool is_left_out = after.is_null() || (row.is_block && after.has_content() && after.length() == 0);
  if (row.computed && is_left_out) return before;
  auto text = [](const Value& policy) { return policy.has_content() ? policy.as_string() : std::string(); };
  const bool has_both = before.has_content() && after.has_content();
  if (row.policy && (has_both || (empty_is_null && before.is_known() && after.is_known())) &&
      same_policy(text(before), text(after)))
    return before;
  if (has_both && empty_is_null && row.type.starts_with("set(object(")) {
    const Value named = with_protocol_names(before);
    if (schema::as_before(named, with_protocol_names(after)).identical(named)) return before;
  }
  if (!row.is_block || !before.has_content() || !after.has_content())
    return empty_is_null ? schema::as_before(before, after) : after;
  if (row.nesting == schema::Nesting::kSingle) return unchanged(row.rows, empty_is_null, before, after);
  std::vector<Value> known(before.elements().begin(), before.elements().end());
  if (row.nesting == schema::Nesting::kSet) {
    return with_objects(row, after, [&](const Value& object) {
      auto same = std::find_if(known.begin(), known.end(), [&](const Value& old) {
        return unchanged(row.rows, empty_is_null, old, object).identical(old);
      });
      if (same == known.end()) return object;
      Value old = std::move(*same);
      known.erase(same);
      return old;
    });
  }
  std::size_t index = 0;
  return with_objects(row, after, [&](const Value& object) {
    const std::size_t at = index++;
    return at < known.size() ? unchanged(row.rows, empty_is_null, known[at], object) : object;
  });
}

Value unchanged(const std::vector<Row>& rows, bool empty_is_null, const Value& before, Value after) {
  if (!before.has_content() || !after.has_content()) return after;
  for (const Row& row : rows) {
    const Value& now = after.attribute(row.name);
    const Value& then = before.attribute(row.name);
    if (!now.identical(then)) after = after.with_attribute(row.name, unchanged(row, empty_is_null, then, now));
  }
  return after;
}

// Keeps the values of previous blocks out of the blocks that replace them.
Value with_exact_blocks(const std::vector<Row>& rows, const Value& config, const Value& prior, Value planned) {
  for (const Row& row : rows) {
    if (!row.exact) continue;
    const Value &configured = config.attribute(row.name), &before = prior.attribute(row.name);
    const bool is_same =
        planned.attribute(row.name).identical(before) && schema::as_before(before, configured).identical(before);
    if (!is_same) planned = planned.with_attribute(row.name, configured);
  }
  return planned;
}

// Returns true if time alone causes a change: a certificate is to be renewed early, or ACM has given it up.
bool is_due(const Value& prior) {
  if (prior.find_attribute("pending_renewal") == nullptr) return false;
  return lang::truth_of(prior, "pending_renewal") || types::is_abandoned_certificate(to_json(prior));
}

// ---- the effects of a change ----

// Makes the computed values of a changed block unknown.
Value with_unknown_choices(const schema::Block& block, const std::string& name, const Value& planned) {
  schema::Block one;
  one.blocks.push_back(*block.find_block(name));
  std::vector<Value::Member> members;
  members.emplace_back(name, planned.attribute(name));
  return schema::computed_unknown(one, Value::object(std::move(members))).attribute(name);
}

// Collects the paths of changes that force a replacement. `config` is null if the configuration omits the path.
void find_replacing(const std::vector<Row>& rows, const Value* config, const Value& prior, const Value& planned,
                    const lang::Path& argument_path, std::vector<lang::Path>& replaces) {
  for (const Row& row : rows) {
    const Value& before = prior.attribute(row.name);
    const Value& after = planned.attribute(row.name);
    if (before.identical(after)) continue;
    const Value* configured = config && config->has_content() ? &config->attribute(row.name) : nullptr;
    // An unknown value that AWS chooses does not force a replacement.
    if (!row.is_block && !after.is_known() && (configured == nullptr || configured->is_null())) continue;
    // An older provider lacked the argument, so the object has its default.
    if (before.is_null() && row.default_value && after.identical(from_json(*row.default_value, after.type()))) continue;
    lang::Path path = argument_path;
    path.push_back(lang::PathStep::attribute(row.name));
    if (!row.is_block || row.force_new) {
      if (row.force_new) replaces.push_back(path);
      continue;
    }
    if (row.nesting != schema::Nesting::kList || !before.has_content() || !after.has_content()) continue;
    for (std::size_t i = 0; i < std::min(before.length(), after.length()); ++i) {
      lang::Path element = path;
      element.push_back(lang::PathStep::index(Value::number(static_cast<int64_t>(i))));
      const Value* inside =
          configured && configured->has_content() && i < configured->length() ? &configured->elements()[i] : nullptr;
      find_replacing(row.rows, inside, before.elements()[i], after.elements()[i], element, replaces);
    }
  }
}

// Returns a set of objects with their null members made unknown.
Value with_unknown_members(const Value& value) {
  if (!value.has_content() || value.type().kind() != lang::TypeKind::kSet || !value.type().element().is_object())
    return value;
  std::vector<Value> elements;
  for (Value element : value.elements()) {
    for (const Type::Attribute& each : value.type().element().attributes()) {
      if (element.attribute(each.name).is_null())
        element = element.with_attribute(each.name, Value::unknown(each.type));
    }
    elements.push_back(std::move(element));
  }
  return Value::set(value.type().element(), std::move(elements));
}

void run_hook(const ResourceType& type, const std::vector<Row>& rows, const schema::PlanRequest& request,
              PlannedObject& object) {
  if (type.plan == nullptr) return;
  Value& planned = object.value;
  Json json = to_json(planned);
  Json before = json;
  std::vector<std::string> unknown, replace;
  for (const Row& row : rows) {
    const bool is_awaited = row.computed && !request.config.attribute(row.name).is_known();
    if (!planned.attribute(row.name).is_known() && !is_awaited) unknown.push_back(row.name);
  }
  type.plan(to_json(request.config), to_json(request.prior), json, unknown, replace);
  for (const Row& row : rows) {
    const Json& value = json[row.name];
    if (value == before[row.name]) continue;
    const Value known = from_json(value, planned.attribute(row.name).type());
    // JSON cannot express unknown values inside a list. A value that reverts to the prior one has none.
    const bool is_known_in_parts =
        planned.attribute(row.name).is_known() && !planned.attribute(row.name).is_wholly_known();
    const bool reverts = !request.prior.is_null() && known.identical(request.prior.attribute(row.name));
    if (is_known_in_parts && !reverts) continue;
    // A result that is planned before the object exists is only partly known.
    const bool is_result = row.computed && !row.optional && !row.is_block;
    planned = planned.with_attribute(row.name, is_result ? with_unknown_members(known) : known);
  }
  for (const std::string& name : unknown) {
    const Value& configured = request.config.attribute(name);
    const Row& row = *std::ranges::find(rows, name, &Row::name);
    if (configured.is_null() || (row.is_block && row.computed && schema::is_empty(configured)))
      planned = planned.with_attribute(name, Value::unknown(planned.attribute(name).type()));
  }
  for (const std::string& name : replace) object.replaces.push_back({lang::PathStep::attribute(name)});
}

// Returns the configured block object that became `object`, the one at `index`; null if it cannot be determined.
const Json* source_of(const Row& block, const Json& configured, const Json& object, std::size_t index) {
  if (!object.is_object()) return nullptr;
  if (block.nesting != schema::Nesting::kSet) return index < configured.size() ? &configured[index] : nullptr;
  auto found = std::find_if(configured.begin(), configured.end(), [&](const Json& each) {
    return std::all_of(block.rows.begin(), block.rows.end(), [&](const Row& row) {
      return row.is_block || each[row.name].is_null() || each[row.name] == object[row.name];
    });
  });
  return found == configured.end() ? nullptr : &*found;
}

}  // namespace

Value amended(const std::vector<Row>& rows, const Value& config, Value value) {
  for (const Row& row : rows) {
    // Values that AWS chose get no defaults.
    if (!amends(row) || (row.is_block && row.computed && schema::is_empty(config.attribute(row.name)))) continue;
    const Value& configured = value.attribute(row.name);
    auto amend = [&](const Value& object) { return amended(row.rows, object, object); };
    value =
        value.with_attribute(row.name, row.is_block ? with_objects(row, configured, amend)
                                                    : amended(row, !config.attribute(row.name).is_null(), configured));
  }
  return value;
}

PlannedObject plan_object(const ResourceType& type, const std::vector<Row>& rows, const schema::Block& block,
                          const Backend* backend, schema::PlanRequest request) {
  if (request.proposed.is_null()) return {request.proposed, {}};
  const Value& prior = request.prior;
  request.config = without_empty_texts(rows, without_null_members(request.config));
  request.proposed = without_empty_texts(rows, without_null_members(request.proposed));
  PlannedObject object{amended(rows, request.config, std::move(request.proposed)), {}};
  Value& planned = object.value;
  if (backend && type.regional && planned.find_attribute("region") != nullptr && planned.attribute("region").is_null())
    planned = planned.with_attribute("region", Value::string(backend->region()));
  if (type.tags != TagStyle::kNone && planned.find_attribute("tags_all") != nullptr)
    planned = planned.with_attribute("tags_all", all_tags(planned, backend));
  planned = with_unknown_sets(rows, std::move(planned));
  if (prior.is_null()) {
    planned = schema::computed_unknown(block, planned);
    run_hook(type, rows, request, object);
    return object;
  }
  // Before version 6, hashicorp/aws stored no region. Such an object is in the provider's region.
  if (const Value* region = type.regional && backend ? prior.find_attribute("region") : nullptr;
      region != nullptr && schema::is_empty(*region) &&
      planned.attribute("region").identical(Value::string(backend->region())))
    planned = planned.with_attribute("region", *region);
  planned = unchanged(rows, type.empty_is_null, prior, std::move(planned));
  planned = with_exact_blocks(rows, request.config, prior, std::move(planned));
  if (planned.identical(prior) && !is_due(prior)) return object;
  for (const Row& row : rows) {
    if (row.is_block && !planned.attribute(row.name).identical(prior.attribute(row.name)))
      planned = planned.with_attribute(row.name, with_unknown_choices(block, row.name, planned));
  }
  find_replacing(rows, &request.config, prior, planned, {}, object.replaces);
  run_hook(type, rows, request, object);
  const bool is_same =
      type.empty_is_null ? schema::as_before(prior, planned).identical(prior) : planned.identical(prior);
  return is_same && !is_due(prior) ? PlannedObject{prior, {}} : object;
}

void forget_unset(const std::vector<Row>& rows, const Json& config, Json& object) {
  for (const Row& row : rows) {
    const Json& configured = config[row.name];
    Json& value = object[row.name];
    if (row.is_block) {
      for (std::size_t i = 0; value.is_array() && configured.is_array() && i < value.size(); ++i) {
        if (const Json* source = source_of(row, configured, value[i], i)) forget_unset(row.rows, *source, value[i]);
      }
    } else if (row.optional && !row.computed && !row.default_value && configured.is_null() && is_unset(value)) {
      value = nullptr;
    }
  }
}

}  // namespace terrace::aws
