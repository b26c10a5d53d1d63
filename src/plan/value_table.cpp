#include "plan/value_table.h"

namespace terrace::plan {

using lang::Value;

void ValueTable::set(uint32_t resource, const schema::TypeSchema& type, const std::string& module,
                     const state::InstanceKey& key, Value value) {
  resources_[resource].begun = true;
  value = schema::referenced(type, std::move(value));
  // Plans and `show` hide another state's sensitive outputs. Expressions get them unmarked, as in Terraform.
  if (desired_.resources()[resource].type == "terraform_remote_state" && value.has_content() &&
      value.type().attribute_index("outputs") >= 0)
    value = value.with_attribute("outputs", value.attribute("outputs").without_marks_deep());
  if (module.empty() && std::holds_alternative<std::monostate>(key)) {
    resources_[resource].only = std::move(value);
    return;
  }
  Entry& entry = resources_[resource].modules.edit()[module];
  entry.assembled.reset();
  if (const std::string* name = std::get_if<std::string>(&key)) {
    entry.named.insert_or_assign(entry.named.end(), *name, std::move(value));
  } else if (const int64_t* index = std::get_if<int64_t>(&key)) {
    if (*index < 0 || *index >= config::kMaxInstances) return;
    const auto at = static_cast<size_t>(*index);
    if (at >= entry.counted.size()) entry.counted.resize(at + 1, Value::dynamic());
    entry.counted[at] = std::move(value);
  } else {
    entry.single = std::move(value);
  }
}

Value ValueTable::resource_value(uint32_t resource, const std::string& module) {
  Resource& known = resources_[resource];
  if (!known.begun || known.failed) return Value::dynamic();
  Repetition repetition = desired_.repetition(resource);
  if (module.empty() && repetition == Repetition::kSingle) return known.only.value_or(Value::dynamic());
  if (!known.modules->contains(module)) {
    if (repetition == Repetition::kSingle) return Value::dynamic();
    return repetition == Repetition::kCount ? Value::tuple({}) : Value::object(std::vector<Value::Member>());
  }
  Entry& entry = known.modules.edit().at(module);
  if (repetition == Repetition::kSingle) return entry.single.value_or(Value::dynamic());
  if (!entry.assembled) {
    entry.assembled = repetition == Repetition::kCount
                          ? Value::tuple(entry.counted)
                          : Value::object(std::vector<Value::Member>(entry.named.begin(), entry.named.end()));
  }
  return *entry.assembled;
}

}  // namespace terrace::plan
