#include "json_format/json_values.h"

#include <optional>
#include <set>

#include "base/encoding.h"
#include "base/ordered_reader.h"
#include "lang/json.h"
#include "state/address.h"
#include "state/value_json.h"

namespace terrace::json_format {

namespace {

// A number that a double can't hold is kept as its digits, in the one kind of value that no JSON text has.
OrderedJson number_json(const lang::Number& number) {
  if (const std::optional<int64_t> whole = number.to_int64()) return *whole;
  const std::string digits = number.text();
  return OrderedJson::binary({digits.begin(), digits.end()});
}

void write_line(std::string& out, int indent, int depth) {
  if (indent >= 0) out.append("\n").append(static_cast<std::size_t>(indent) * static_cast<std::size_t>(depth), ' ');
}

void write_json(std::string& out, const OrderedJson& json, int indent, int depth) {
  if (json.is_binary()) {
    out.append(json.get_binary().begin(), json.get_binary().end());
    return;
  }
  if (!json.is_structured() || json.empty()) {
    out += json.dump(-1, ' ', false, OrderedJson::error_handler_t::replace);
    return;
  }
  out += json.is_object() ? '{' : '[';
  for (auto member = json.begin(); member != json.end(); ++member) {
    if (member != json.begin()) out += ',';
    write_line(out, indent, depth + 1);
    if (json.is_object()) {
      write_json(out, member.key(), indent, depth);
      out += indent < 0 ? ":" : ": ";
    }
    write_json(out, *member, indent, depth + 1);
  }
  write_line(out, indent, depth);
  out += json.is_object() ? '}' : ']';
}

bool is_mapping(const lang::Type& type) {
  return type.is_object() || type.kind() == lang::TypeKind::kMap;
}

// Names of one value differ, so this need not search the members before it, as operator[] does.
void add_member(OrderedJson& object, const lang::Value& value, std::size_t index, OrderedJson member) {
  const std::string& name = value.type().is_object() ? value.type().attributes()[index].name : value.keys()[index];
  auto& members = object.get_ref<OrderedJson::object_t&>();
  members.reserve(value.length());
  members.emplace_back(name, std::move(member));
}

// The address of the module around `module` that lies in `parent`: one more step.
std::string child_of(const std::string& module, const std::string& parent) {
  std::size_t from = parent.empty() ? 0 : parent.size() + 1;
  bool quoted = false;
  for (std::size_t at = from + 7; at < module.size(); ++at) {
    if (module[at] == '"' && module[at - 1] != '\\') quoted = !quoted;
    if (!quoted && module.compare(at, 8, ".module.") == 0) return module.substr(0, at);
  }
  return module;
}

// The parts of an address in the results of checks: module.a["x"].aws_vpc.main[0], module.a.output.id, var.size.
std::optional<state::Address> checked_address(const state::CheckResult& check, const std::string& text) {
  if (check.kind == "resource") {
    Result<state::Address, std::string> address = state::parse_address(text);
    return address ? std::optional(*std::move(address)) : std::nullopt;
  }
  std::size_t dot = text.rfind('.');
  if (dot == std::string::npos || dot < check.kind.size()) return std::nullopt;
  state::Address address;
  address.resource.name = text.substr(dot + 1);
  std::size_t module_size = dot - check.kind.size();
  if (module_size > 0) address.resource.module = text.substr(0, module_size - 1);
  return address;
}

}  // namespace

OrderedJson known_json(const lang::Value& value) {
  if (!value.has_content()) return nullptr;
  if (value.type().kind() == lang::TypeKind::kNumber) return number_json(value.as_number());
  if (value.type().kind() == lang::TypeKind::kString) return value.as_string();
  if (value.type().is_primitive()) return value.as_bool();
  if (is_mapping(value.type())) {
    OrderedJson json = OrderedJson::object();
    for (std::size_t i = 0; i < value.length(); ++i) {
      if (value.elements()[i].is_known()) add_member(json, value, i, known_json(value.elements()[i]));
    }
    return json;
  }
  OrderedJson json = OrderedJson::array();
  for (const lang::Value& element : value.elements()) json.push_back(known_json(element));
  return json;
}

OrderedJson stored_json(std::string_view text) {
  const Result<lang::Value, std::string> value = lang::decode_json(to_utf8(std::string(text)));
  return value ? known_json(*value) : OrderedJson();
}

OrderedJson output_value_json(const state::Output& output) {
  Result<lang::Type, std::string> type = state::decode_type(output.type);
  if (type) {
    if (Result<lang::Value, std::string> value = state::decode_value(output.value, *type)) return known_json(*value);
  }
  return stored_json(output.value);
}

OrderedJson type_json(const lang::Type& type) {
  return read_ordered_json(state::encode_type(type));
}

OrderedJson output_type_json(const state::Output& output) {
  // A type has two levels for each level of its value, which is more than stored_json reads.
  const Result<lang::Type, std::string> type = state::decode_type(output.type);
  return type ? type_json(*type) : stored_json(output.type);
}

std::string json_text(const OrderedJson& json, int indent) {
  std::string out;
  write_json(out, json, indent, 0);
  return out;
}

OrderedJson sensitive_json(const lang::Value& value) {
  if (value.has(lang::Marks::kSensitive)) return true;
  const lang::Type& type = value.type();
  if (value.is_null() || type.is_primitive() || type.is_dynamic()) return false;
  if (is_mapping(type)) {
    OrderedJson json = OrderedJson::object();
    for (std::size_t i = 0; value.is_known() && i < value.length(); ++i) {
      OrderedJson inner = sensitive_json(value.elements()[i]);
      if (inner != OrderedJson(false)) add_member(json, value, i, std::move(inner));
    }
    return json;
  }
  OrderedJson json = OrderedJson::array();
  if (value.is_known()) {
    for (const lang::Value& element : value.elements()) json.push_back(sensitive_json(element));
  }
  return json;
}

OrderedJson unknown_json(const lang::Value& value) {
  if (!value.is_known()) return true;
  const lang::Type& type = value.type();
  if (value.is_null() || type.is_primitive()) return false;
  if (is_mapping(type)) {
    OrderedJson json = OrderedJson::object();
    for (std::size_t i = 0; i < value.length(); ++i) {
      OrderedJson inner = unknown_json(value.elements()[i]);
      if (inner != OrderedJson(false)) add_member(json, value, i, std::move(inner));
    }
    return json;
  }
  OrderedJson json = OrderedJson::array();
  for (const lang::Value& element : value.elements()) json.push_back(unknown_json(element));
  return json;
}

OrderedJson key_json(const state::InstanceKey& key) {
  if (const auto* index = std::get_if<int64_t>(&key)) return *index;
  if (const auto* name = std::get_if<std::string>(&key)) return *name;
  return nullptr;
}

OrderedJson checks_json(const std::vector<state::CheckResult>& checks) {
  std::map<std::string, OrderedJson> sorted;
  for (const state::CheckResult& check : checks) {
    std::optional<state::Address> config = checked_address(check, check.config);
    if (!config) continue;
    OrderedJson address = {{"kind", check.kind == "output" ? "output_value" : check.kind}};
    if (check.kind == "resource") address["mode"] = mode_name(config->resource.mode);
    if (!config->resource.module.empty()) address["module"] = config->resource.module;
    address["name"] = config->resource.name;
    address["to_display"] = check.config;
    if (check.kind == "resource") address["type"] = config->resource.type;
    OrderedJson one = {{"address", std::move(address)}, {"status", state::status_text(check.status)}};
    for (const state::CheckObject& object : check.objects) {
      std::optional<state::Address> own = checked_address(check, object.address);
      if (!own) continue;
      OrderedJson instance = OrderedJson::object();
      if (OrderedJson key = key_json(own->key); !key.is_null()) instance["instance_key"] = std::move(key);
      if (!own->resource.module.empty()) instance["module"] = own->resource.module;
      instance["to_display"] = object.address;
      OrderedJson entry = {{"address", std::move(instance)}, {"status", state::status_text(object.status)}};
      for (const std::string& message : object.failure_messages) {
        OrderedJson problem = {{"message", message}};
        entry["problems"].push_back(std::move(problem));
      }
      one["instances"].push_back(std::move(entry));
    }
    sorted[check.config] = std::move(one);
  }
  OrderedJson json = OrderedJson::array();
  for (auto& [config, one] : sorted) json.push_back(std::move(one));
  return json;
}

OrderedJson signature_json(const lang::Function& function) {
  const auto parameter_json = [](const lang::Parameter& parameter) {
    OrderedJson json = {{"name", parameter.name}};
    if (parameter.allow_null) json["is_nullable"] = true;
    json["type"] = type_json(parameter.type);
    return json;
  };
  OrderedJson json = {{"return_type", type_json(function.result)}};
  for (const lang::Parameter& parameter : function.parameters) json["parameters"].push_back(parameter_json(parameter));
  if (function.variadic) json["variadic_parameter"] = parameter_json(*function.variadic);
  return json;
}

void ModuleTree::add(const std::string& module, OrderedJson resource) {
  resources_.try_emplace(module, OrderedJson::array()).first->second.push_back(std::move(resource));
}

OrderedJson ModuleTree::json() const {
  return module_json("");
}

OrderedJson ModuleTree::module_json(const std::string& module) const {
  OrderedJson json = OrderedJson::object();
  auto own = resources_.find(module);
  if (own != resources_.end()) json["resources"] = own->second;
  if (!module.empty()) json["address"] = module;
  std::set<std::string> children;
  for (const auto& [address, resources] : resources_) {
    if (module.empty() ? !address.empty() : address.starts_with(module + ".module.")) {
      children.insert(child_of(address, module));
    }
  }
  for (const std::string& child : children) json["child_modules"].push_back(module_json(child));
  return json;
}

}  // namespace terrace::json_format
