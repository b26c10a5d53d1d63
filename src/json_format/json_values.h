// Values in the shapes of Terraform's JSON formats for states and plans: what is known, what is not, what is sensitive
// (https://developer.hashicorp.com/terraform/internals/json-format). state_json and plan_json include it.
#pragma once

#include <nlohmann/json.hpp>

#include "lang/function.h"
#include "lang/value.h"
#include "state/state.h"

namespace terrace::json_format {

using OrderedJson = nlohmann::ordered_json;

// The known parts: unknown ones are left out of objects and maps, and null in lists.
OrderedJson known_json(const lang::Value& value);
// True for what is sensitive, in the value's shape; object members with nothing sensitive in them are left out.
OrderedJson sensitive_json(const lang::Value& value);
// True for what is unknown, in the value's shape; false for a value that is wholly known where it has no shape.
OrderedJson unknown_json(const lang::Value& value);

// "string", ["list","number"] and so on.
OrderedJson type_json(const lang::Type& type);

// JSON that is kept as text, with all digits of its numbers. Null where it can't be read.
OrderedJson stored_json(std::string_view text);
// A stored output's value, and its type.
OrderedJson output_value_json(const state::Output& output);
OrderedJson output_type_json(const state::Output& output);

// The text of a document with such values in it. JSON's numbers have any number of digits, those of the library those
// of a double: known_json() keeps the digits, which only this function writes. An `indent` of -1 is one line.
std::string json_text(const OrderedJson& json, int indent = -1);

// A function of the language or of a provider: its parameters and the type of its result.
OrderedJson signature_json(const lang::Function& function);

// Null for the key of an instance without one.
OrderedJson key_json(const state::InstanceKey& key);

// "checks" of a plan or state: what came of the configuration's rules.
OrderedJson checks_json(const std::vector<state::CheckResult>& checks);

// A tree of modules from a list of resources: puts each resource's JSON where its module instance is.
class ModuleTree {
 public:
  void add(const std::string& module, OrderedJson resource);
  // {"resources": [...], "child_modules": [...]}
  OrderedJson json() const;

 private:
  OrderedJson module_json(const std::string& module) const;
  std::map<std::string, OrderedJson> resources_;
};

}  // namespace terrace::json_format
