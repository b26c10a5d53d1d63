#include "cluster/values.h"

#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/endpoint.h"
#include "cluster/value_checks.h"
#include "config/variables.h"
#include "hcl/native_body.h"
#include "hcl/parser.h"

namespace terrace::cluster {

std::string Values::text(const std::string& name, std::string otherwise) const {
  auto found = all.find(name);
  if (found == all.end() || !found->second.has_content() || found->second.type().kind() != lang::TypeKind::kString)
    return otherwise;
  return found->second.as_string();
}

namespace {

// The variable, or with `attribute` a part of it; null unless that is of this kind and has a value.
const lang::Value* value_in(const Values& values, const std::string& name, const char* attribute, lang::TypeKind kind) {
  const auto found = values.all.find(name);
  if (found == values.all.end() || !found->second.has_content()) return nullptr;
  const lang::Value* value = &found->second;
  if (attribute != nullptr)
    value = value->type().kind() == lang::TypeKind::kObject ? value->find_attribute(attribute) : nullptr;
  return value != nullptr && value->has_content() && value->type().kind() == kind ? value : nullptr;
}

}  // namespace

double Values::number(const std::string& name, double otherwise) const {
  return number(name, nullptr, otherwise);
}

double Values::number(const std::string& name, const char* attribute, double otherwise) const {
  const lang::Value* value = value_in(*this, name, attribute, lang::TypeKind::kNumber);
  return value == nullptr ? otherwise : value->as_number().to_double();
}

bool Values::flag(const std::string& name, const char* attribute) const {
  const lang::Value* value = value_in(*this, name, attribute, lang::TypeKind::kBool);
  return value != nullptr && value->as_bool();
}

std::vector<std::string> Values::texts(const std::string& name, const char* attribute) const {
  std::vector<std::string> texts;
  const lang::Value* list = value_in(*this, name, attribute, lang::TypeKind::kList);
  if (list == nullptr) return texts;
  for (const lang::Value& each : list->elements()) {
    if (each.has_content() && each.type().kind() == lang::TypeKind::kString) texts.push_back(each.as_string());
  }
  return texts;
}

std::string Values::bucket(const std::string& account, const std::string& purpose) const {
  return account + "-" + name + "-" + purpose;
}

nlohmann::json Values::provider_config() const {
  nlohmann::json config = nlohmann::json::object();
  config["region"] = region;
  if (!profile.empty()) config["profile"] = profile;
  if (!allowed_account_ids.empty()) config["allowed_account_ids"] = allowed_account_ids;
  return config;
}

namespace {

// What is written in cluster.tfvars or given with -var, and is no variable of any stack: a name misspelt.
Diagnostics unused_values(FileSystem& files, const stacks::StackGraph& stacks,
                          const std::vector<config::VariableOption>& options, std::vector<SourceFilePtr>& kept) {
  std::set<std::string> declared;
  for (const auto& [name, stack] : stacks.stacks()) {
    for (const auto& [variable, declaration] : stack.configuration->root->variables) declared.insert(variable);
  }
  const std::vector<std::string> names(declared.begin(), declared.end());
  auto explain = [](const std::string& name, const std::string& meant) {
    return fmt::format("No stack declares a variable named \"{}\", so this value changes nothing.{}", name, meant);
  };
  Diagnostics diagnostics;
  if (Result<std::string, FileError> text = files.read(kValuesFile)) {
    // No excerpts: a value without a declaration may be a secret.
    auto source = std::make_shared<SourceFile>(SourceFile{kValuesFile, *std::move(text), true});
    kept.push_back(source);
    const Checked<hcl::File> parsed = hcl::parse_file(source);
    if (parsed.diagnostics.has_errors()) return diagnostics;
    for (const hcl::Attribute& attribute : parsed.value.body->just_attributes().value) {
      if (declared.contains(attribute.name)) continue;
      // A value of a stack that was removed may stay; a misspelt name is a setting that does not work.
      const std::string meant = hcl::did_you_mean(attribute.name, names);
      Diagnostic unused;
      unused.severity = meant.empty() ? Severity::kWarning : Severity::kError;
      unused.summary = "Value for undeclared variable";
      unused.detail = explain(attribute.name, meant);
      unused.subject = attribute.range;
      diagnostics.add(std::move(unused));
    }
  }
  for (const config::VariableOption& option : options) {
    const std::string name = option.text.substr(0, option.text.find('='));
    // Without an equals sign, the whole text may be a secret. The stacks report that option.
    if (option.kind == config::VariableOption::Kind::kValue && name != option.text && !declared.contains(name))
      diagnostics.error("Value for undeclared variable", explain(name, hcl::did_you_mean(name, names)));
  }
  return diagnostics;
}

}  // namespace

std::string overridden_warning(FileSystem& files, const std::map<std::string, std::string>& environment) {
  const auto first = environment.lower_bound("TF_VAR_");
  if (first == environment.end() || !first->first.starts_with("TF_VAR_")) return {};
  Result<std::string, FileError> text = files.read(kValuesFile);
  if (!text) return {};
  const Checked<hcl::File> parsed =
      hcl::parse_file(std::make_shared<SourceFile>(SourceFile{kValuesFile, *std::move(text)}));
  if (parsed.diagnostics.has_errors()) return {};
  std::string warning;
  for (const hcl::Attribute& attribute : parsed.value.body->just_attributes().value) {
    if (environment.contains("TF_VAR_" + attribute.name))
      warning += fmt::format("Warning: TF_VAR_{0} is ignored, because {1} sets {0}. Unset it, or change {1}.\n",
                             attribute.name, kValuesFile);
  }
  return warning;
}

Checked<Values> read_values(FileSystem& files, const stacks::StackGraph& stacks,
                            const std::map<std::string, std::string>& environment,
                            const std::vector<config::VariableOption>& options) {
  Checked<Values> result;
  for (const auto& [name, stack] : stacks.stacks()) {
    const config::Module& root = *stack.configuration->root;
    Checked<std::map<std::string, lang::Value>> given =
        config::collect_variables(files, root, variable_sources(stack, environment, options), result.value.sources);
    if (given.diagnostics.has_errors()) result.value.unreadable.insert(name);
    // What is wrong with a value that every stack declares is said once.
    if (!result.diagnostics.has_errors()) result.diagnostics.append(std::move(given.diagnostics));
    for (auto& [variable, value] : given.value) {
      result.value.stated.insert(variable);
      result.value.all.emplace(variable, std::move(value));
    }
    for (const auto& [variable, declared] : root.variables) {
      if (declared.default_value) result.value.all.emplace(variable, *declared.default_value);
    }
  }
  Values& values = result.value;
  values.unused = unused_values(files, stacks, options, values.sources);
  values.name = values.text("cluster_name");
  values.region = values.text("region");
  values.profile = values.text("profile");
  values.allowed_account_ids = values.texts("allowed_account_ids");
  if (result.diagnostics.has_errors() || !aws::Partitions().known_region(values.region)) {
    // Every command explains a wrong value as `plan` does.
    Diagnostics explained = check_values(files, stacks, stacks.order(), environment, options, values.sources);
    if (explained.has_errors()) result.diagnostics = std::move(explained);
  }
  if (!result.diagnostics.has_errors() && (values.name.empty() || values.region.empty())) {
    result.diagnostics.error("The cluster has no name or region",
                             "Set cluster_name and region in cluster.tfvars. At least one stack must declare them.");
  }
  return result;
}

}  // namespace terrace::cluster
