#include "plugins/needs.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "config/module.h"
#include "config/version_constraints.h"
#include "hcl/native_body.h"

namespace terrace::plugins {

namespace {

using schema::TypeUse;

std::optional<Version> parsed_version(const std::string& text) {
  const auto read = config::parse_version_constraints(text);
  return read && read->size() == 1 ? std::optional(read->front().version) : std::nullopt;
}

// Returns allowed versions, ascending. If a major version has any, its newest one is among them.
std::set<Version> allowed_versions(const std::vector<config::VersionConstraint>& constraints, int64_t major) {
  constexpr int64_t kLast = 99'999;
  std::set<Version> versions = {{major, kLast, kLast}, {kLast, kLast, kLast}};
  for (const config::VersionConstraint& each : constraints) {
    const auto [x, y, z] = each.version;
    if (each.op == "=" && !each.prerelease.empty()) return {each.version};
    const Version before = z > 0   ? Version{x, y, z - 1}
                           : y > 0 ? Version{x, y - 1, kLast}
                                   : Version{x - 1, kLast, kLast};
    versions.insert({each.version, before, {x, y, kLast}, {x, kLast, kLast}});
  }
  std::erase_if(versions, [&](const Version& version) {
    return !std::ranges::all_of(constraints, [&](const auto& each) { return each.allows(version); });
  });
  return versions;
}

bool is_misspelt(const std::string& name, const schema::Block& block) {
  std::vector<std::string> known;
  for (const schema::Attribute& attribute : block.attributes) known.push_back(attribute.name);
  for (const schema::NestedBlock& nested : block.blocks) known.push_back(nested.name);
  return !hcl::did_you_mean(name, known).empty();
}

// Returns the arguments and blocks in `body` by name, each with the bodies of the nested blocks that `block` has.
std::map<std::string, std::vector<const hcl::Body*>> written_in(const hcl::Body& body, const schema::Block& block) {
  std::map<std::string, std::vector<const hcl::Body*>> written;
  hcl::BodySchema nested = {{}, {{"dynamic", {"type"}}}};
  for (const std::string& name : body.attribute_names()) written[name];
  for (const std::string& name : body.block_types()) {
    if (written.try_emplace(name); block.find_block(name) != nullptr) nested.blocks.push_back({name, {}});
  }
  written.erase("dynamic");
  const hcl::BodyContent content = body.partial_content(nested).value;
  for (const hcl::Block& each : content.blocks) {
    if (each.type != "dynamic") {
      written[each.type].push_back(each.body);
      continue;
    }
    const hcl::BodyContent parts = each.body->partial_content({{}, {{"content", {}}}}).value;
    for (const hcl::Block& part : parts.blocks) written[each.labels[0]].push_back(part.body);
  }
  return written;
}

bool is_meta_argument(const std::string& name) {
  static const std::set<std::string> kOthers = {"alias", "connection", "lifecycle", "provisioner", "version"};
  return kOthers.contains(name) || std::ranges::count(config::resource_meta_arguments(), name) > 0;
}

// Collects the paths of what `body` has and `block` lacks.
void find_unknown(const hcl::Body& body, const schema::Block& block, const std::string& prefix,
                  std::set<std::string>& found) {
  for (const auto& [name, bodies] : written_in(body, block)) {
    if (const schema::NestedBlock* nested = block.find_block(name)) {
      for (const hcl::Body* inner : bodies) find_unknown(*inner, nested->block, prefix + name + ".", found);
      continue;
    }
    if (block.find_attribute(name) != nullptr || (prefix.empty() && is_meta_argument(name))) continue;
    const bool is_former =
        block.former != nullptr && std::ranges::count(*block.former, name, &schema::FormerArgument::name) > 0;
    if (!is_former && !is_misspelt(name, block)) found.insert(prefix + name);
  }
}

// The same for the values of a stored object.
void find_unknown(const nlohmann::json& object, const schema::Block& block, const std::string& prefix,
                  std::set<std::string>& found) {
  if (!object.is_object()) return;
  for (const auto& [name, value] : object.items()) {
    if (const schema::NestedBlock* nested = block.find_block(name)) {
      for (const nlohmann::json& inner : value) find_unknown(inner, nested->block, prefix + name + ".", found);
    } else if (block.find_attribute(name) == nullptr && !value.empty() && value != "" && value != false && value != 0) {
      found.insert(prefix + name);
    }
  }
}

bool may_set(const TypeUse& use, const schema::Block& block, const ExternalArgument& argument) {
  const auto is_written = [&](const hcl::Body* body) {
    if (argument.values.empty()) return written_in(*body, block).contains(argument.name);
    const hcl::BodyContent content = body->partial_content({{{argument.name}}, {}}).value;
    if (content.attributes.empty()) return false;
    const std::string* text = hcl::as_literal_string(*content.attributes[0].expression);
    return text != nullptr && std::ranges::count(argument.values, *text) > 0;
  };
  const auto is_set = [&](const lang::Value& instance) {
    return !instance.has_content() || may_be_set(instance.attribute(argument.name));
  };
  return std::ranges::any_of(use.bodies, is_written) &&
         (use.instances.empty() || std::ranges::any_of(use.instances, is_set));
}

}  // namespace

void Needs::add(const std::vector<TypeUse>& uses) {
  for (auto& [source, need] : needs_) need.provider.range = {};
  std::map<std::string, SourceRange> constrained_at;
  for (const TypeUse& use : uses) {
    if (use.kind == TypeUse::Kind::kSavedPlan) continue;
    ExternalNeed& need = needs_[use.source];
    need.provider.source = use.source;
    if (const auto found = stand_ins_.find(use.source); found != stand_ins_.end()) need.stand_in = &found->second;
    add_use(use, need);
    if (use.kind != TypeUse::Kind::kDeclared || use.text.empty()) continue;
    std::string& constraints = need.provider.constraints;
    constraints += (constraints.empty() ? "" : ", ") + use.text;
    if (const auto read = config::parse_version_constraints(constraints)) constraints = config::constraints_text(*read);
    // The range is that of the constraint with which the pin begins.
    if (!constrained_at.contains(use.source) && pin_of(need)) constrained_at[use.source] = use.range;
  }
  for (auto& [source, need] : needs_) need.pin = pin_of(need);
  for (const TypeUse& use : uses) {
    if (use.kind == TypeUse::Kind::kSavedPlan) continue;
    SourceRange& range = needs_.at(use.source).provider.range;
    if (!range.valid()) range = constrained_at.contains(use.source) ? constrained_at.at(use.source) : use.range;
  }
}

void Needs::add_use(const TypeUse& use, ExternalNeed& need) {
  const bool is_declaration = use.kind == TypeUse::Kind::kDeclared;
  if (is_declaration && is_installing_ && !config_.overrides.contains(use.source))
    need.is_declared = built_in_.schema(use.source) == nullptr;
  if (is_declaration && use.bodies.empty()) return;
  const schema::ProviderSchema* schema = built_in_.schema(use.source);
  if (schema == nullptr || config_.overrides.contains(use.source) ||
      std::ranges::count(config_.external, use.source) > 0) {
    if (is_declaration) return;
    need.is_whole = true;
  } else if (use.type.empty()) {
    return add_arguments(use, schema->provider, need);
  } else if (const schema::TypeSchema* type = schema->find(use.mode, use.type)) {
    need.built_in_types.emplace(use.mode, use.type);
    if (use.kind == TypeUse::Kind::kStored && use.mode == lang::ResourceMode::kManaged)
      need.stored[use.type] = use.schema_version;
    return add_arguments(use, type->block, need);
  } else {
    need.provider.types.insert(use.type);
  }
  if (!need.provider.range.valid()) need.provider.range = use.range;
}

void Needs::add_arguments(const TypeUse& use, const schema::Block& block, ExternalNeed& need) {
  const auto locked = locked_.find(use.source);
  if (need.stand_in == nullptr || need.stand_in->differences == nullptr) return;
  if (!is_installing_ && locked == locked_.end()) return;
  std::set<std::string> found;
  for (const hcl::Body* body : use.bodies) find_unknown(*body, block, "", found);
  // An argument that was removed from the configuration must be unset by the provider that has it.
  if (use.mode == lang::ResourceMode::kManaged && locked != locked_.end() &&
      parsed_version(locked->second.version) > need.stand_in->version) {
    for (const std::string_view object : use.objects) find_unknown(checked_json(object), block, "", found);
  }
  for (const ExternalArgument& argument : need.stand_in->arguments) {
    if (argument.type == use.type && use.mode == lang::ResourceMode::kManaged && may_set(use, block, argument))
      found.insert(argument.name);
  }
  if (!found.empty()) need.arguments[{use.mode, use.type}].merge(found);
}

std::optional<Pin> Needs::pin_of(const ExternalNeed& need) const {
  if (need.stand_in == nullptr) return std::nullopt;
  const int64_t major = need.stand_in->version[0];
  const std::string& text = need.provider.constraints;
  const auto locked = locked_.find(need.provider.source);
  std::optional<Version> chosen;
  if (locked != locked_.end() && is_allowed(text, locked->second.version))
    chosen = parsed_version(locked->second.version);
  if (const auto constraints = config::parse_version_constraints(text); constraints && !text.empty()) {
    const std::set<Version> allowed = allowed_versions(*constraints, major);
    if (std::ranges::none_of(allowed, [major](const Version& each) { return each[0] == major; })) {
      if (!chosen && !allowed.empty()) chosen = *allowed.rbegin();
      return Pin{fmt::format("the configuration requires version \"{}\"", text), chosen};
    }
  }
  if (!chosen || (*chosen)[0] == major) return std::nullopt;
  return Pin{fmt::format("{} selects version {}", kLockFile, locked->second.version), chosen};
}

}  // namespace terrace::plugins
