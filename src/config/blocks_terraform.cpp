// The `terraform` block, with the providers and the language version that a module wants, and `provider` blocks.
#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "config/block_parts.h"
#include "config/blocks.h"
#include "config/provider_names.h"
#include "config/version_constraints.h"
#include "diag/location.h"
#include "hcl/scanner.h"
#include "lang/convert.h"
#include "lang/evaluator.h"

namespace terrace::config {

namespace {

using hcl::Attribute;
using hcl::Block;
using hcl::BodyContent;
using hcl::BodySchema;

// terrace reads configurations for every release of Terraform up to this line of releases. What it lacks of them is an
// error where it is used.
constexpr std::array<int64_t, 3> kLanguageVersion = {1, 17, 999};
// Configurations for this release and later ones get no warning.
constexpr std::array<int64_t, 3> kOldestCurrent = {1, 13, 0};

// What is meant for older releases is read as it was there; only what asks for a newer one can't be.
bool asks_for_newer(const VersionConstraint& constraint) {
  const bool from_there_on = constraint.op != "<" && constraint.op != "<=" && constraint.op != "!=";
  return from_there_on && !constraint.allows(kLanguageVersion) && constraint.version >= kLanguageVersion;
}

void read_aliases(RequiredProvider& provider, const hcl::Expression& list, Diagnostics& diagnostics) {
  if (list.kind != hcl::ExpressionKind::kTuple) {
    diagnostics.error("Invalid expression", "A static list expression is required.", list.range);
    return;
  }
  for (const hcl::ExpressionPtr& element : static_cast<const hcl::Tuple&>(list).elements) {
    std::optional<ProviderReference> alias = provider_reference(*element, diagnostics);
    if (!alias) continue;
    if (alias->name == provider.name) {
      if (!alias->alias.empty()) provider.aliases.push_back(*std::move(alias));
    } else {
      diagnostics.error(
          "Invalid configuration_aliases value",
          fmt::format("Configuration aliases of this provider begin with its name: {}.ALIAS.", provider.name),
          list.range);
    }
  }
}

// Returns the constraints as constraints_text() writes them. Empty after an error.
std::string read_constraints(const hcl::Expression& expression, Diagnostics& diagnostics) {
  const std::optional<lang::Value> value = lang::constant(expression, diagnostics);
  if (!value) return {};
  const Result<lang::Value, lang::ConvertError> text = lang::convert(*value, lang::Type::string());
  if (!text) {
    diagnostics.error("Invalid version constraint", "A version constraint must be a string.", expression.range);
    return {};
  }
  if (text->is_null()) return {};
  const Result<std::vector<VersionConstraint>, std::string> constraints = parse_version_constraints(text->as_string());
  if (constraints) return constraints_text(*constraints);
  diagnostics.error("Invalid version constraint", constraints.error(), expression.range);
  return {};
}

void read_requirement(RequiredProvider& provider, const hcl::ObjectItem& item, Diagnostics& diagnostics) {
  const std::string* name = hcl::as_literal_string(*item.key);
  const std::string key = name == nullptr ? "" : *name;
  if (key == "configuration_aliases") return read_aliases(provider, *item.value, diagnostics);
  if (key != "source" && key != "version") {
    diagnostics.error("Invalid required_providers object",
                      "required_providers objects can only contain \"version\", \"source\" and "
                      "\"configuration_aliases\" attributes.",
                      item.key->range);
    return;
  }
  Diagnostics ignored;
  const std::optional<lang::Value> value = lang::constant(*item.value, ignored);
  if (!value || !value->has_content() || value->type() != lang::Type::string()) {
    diagnostics.error(key == "source" ? "Invalid source" : "Invalid version constraint",
                      fmt::format("The {} of a provider must be a string without references.", key), item.value->range);
  } else if (key == "source") {
    provider.source = read_provider_source(value->as_string(), item.value->range, diagnostics);
  } else {
    provider.version = read_constraints(*item.value, diagnostics);
  }
}

void read_required_providers(Module& module, const Block& block, Diagnostics& diagnostics) {
  Checked<std::vector<Attribute>> attributes = block.body->just_attributes();
  diagnostics.append(std::move(attributes.diagnostics));
  for (const Attribute& attribute : attributes.value) {
    const hcl::Expression& written = *attribute.expression;
    RequiredProvider provider;
    provider.name = attribute.name;
    provider.range = attribute.range;
    // Only the old form, which is a version alone, may have capitals.
    if (written.kind == hcl::ExpressionKind::kLiteral || hcl::as_literal_string(written) != nullptr) {
      if (!check_provider_name(ascii_lower(provider.name), written.range, diagnostics)) continue;
      provider.version = read_constraints(written, diagnostics);
    } else if (written.kind == hcl::ExpressionKind::kObject) {
      if (!check_provider_name(provider.name, written.range, diagnostics)) continue;
      for (const hcl::ObjectItem& item : static_cast<const hcl::Object&>(written).items)
        read_requirement(provider, item, diagnostics);
    } else {
      diagnostics.error("Invalid required_providers object", "Required provider entries must be strings or objects.",
                        written.range);
    }
    module.required_providers[provider.name] = std::move(provider);
  }
}

// terrace does not pass these values to providers, which use them only for usage statistics.
void check_provider_meta(const Block& block, Diagnostics& diagnostics) {
  Checked<std::vector<Attribute>> attributes = block.body->just_attributes();
  diagnostics.append(std::move(attributes.diagnostics));
  if (!block.type_range.file->path.ends_with(".json")) {
    for (const Attribute& attribute : attributes.value) (void)lang::constant(*attribute.expression, diagnostics);
  }
  check_provider_name(block.labels[0], block.definition_range, diagnostics);
}

// Reads a `backend` or `cloud` block. One in an override file replaces either.
void read_state_place(Module& module, const Block& block, bool overriding, Diagnostics& diagnostics) {
  const bool is_cloud = block.type == "cloud";
  const SourceRange earlier = module.backend ? module.backend->range : module.cloud;
  if (earlier.valid() && (!overriding || earlier.file == block.definition_range.file)) {
    diagnostics.error(
        is_cloud == module.backend.has_value() ? "Conflicting 'cloud' and 'backend' configuration blocks are present"
        : is_cloud                             ? "Duplicate HCP Terraform configurations"
                                               : "Duplicate backend configuration",
        fmt::format("A module may have only one backend configuration. Another one is at {}.", file_and_range(earlier)),
        block.definition_range);
  }
  module.backend.reset();
  module.cloud = is_cloud ? block.definition_range : SourceRange();
  if (!is_cloud) module.backend = Backend{block.labels[0], block.body, block.definition_range};
}

void check_edition(const hcl::Expression& expression, Diagnostics& diagnostics) {
  const hcl::Traversal* keyword = hcl::as_traversal(expression);
  const std::string* edition = expression.range.file->path.ends_with(".json") ? hcl::as_literal_string(expression)
                               : keyword != nullptr && keyword->steps.empty() ? &keyword->root
                                                                              : nullptr;
  if (edition != nullptr && *edition == "TF2021") return;
  diagnostics.error(edition == nullptr ? "Invalid language edition" : "Unsupported language edition",
                    "The only language edition is TF2021, written without quotes.", expression.range);
}

void check_version(const Attribute& attribute, Diagnostics& diagnostics) {
  const std::string* text = hcl::as_literal_string(*attribute.expression);
  if (text == nullptr) {
    diagnostics.error("Invalid version constraint", "A string value is required for required_version.",
                      attribute.expression->range);
    return;
  }
  Result<std::vector<VersionConstraint>, std::string> constraints = parse_version_constraints(*text);
  if (!constraints) {
    diagnostics.error("Invalid version constraint", constraints.error(), attribute.expression->range);
  } else if (std::ranges::any_of(*constraints, [](const auto& one) { return !one.prerelease.empty(); })) {
    diagnostics.error("Invalid required_version constraint",
                      "required_version can't name a prerelease. Remove the part after the dash.",
                      attribute.expression->range);
  } else if (std::any_of(constraints->begin(), constraints->end(), asks_for_newer)) {
    diagnostics.error("Unsupported Terraform Core version",
                      fmt::format("This configuration requires version \"{}\", but terrace supports the language up to "
                                  "version {}. Use a newer terrace, or change required_version.",
                                  *text, fmt::join(kLanguageVersion.begin(), kLanguageVersion.end() - 1, ".")),
                      attribute.expression->range);
  } else if (!std::all_of(constraints->begin(), constraints->end(), [](const auto& one) {
               return one.allows(kLanguageVersion) || one.version >= kOldestCurrent;
             })) {
    diagnostics.warning("Configuration for an older version of Terraform",
                        fmt::format("This configuration requires version \"{}\". terrace reads it like version {}.",
                                    *text, fmt::join(kLanguageVersion.begin(), kLanguageVersion.end() - 1, ".")),
                        attribute.expression->range);
  }
}

}  // namespace

void read_terraform(Module& module, const Block& block, bool overriding, TerraformSettings& settings,
                    Diagnostics& diagnostics) {
  static const BodySchema kSchema = {{{"required_version", false}, {"experiments", false}, {"language", false}},
                                     {{"required_providers", {}},
                                      {"backend", {"type"}},
                                      {"cloud", {}},
                                      {"encryption", {}},
                                      {"provider_meta", {"provider"}}}};
  Checked<BodyContent> content = block.body->content(kSchema);
  diagnostics.append(std::move(content.diagnostics));
  for (const Block& inner : content.value.blocks) {
    if (inner.type == "required_providers") {
      if (settings.required_providers.valid() && !overriding) {
        diagnostics.error("Duplicate required providers configuration",
                          fmt::format("A module may have only one required_providers block. Move these entries to the "
                                      "block at {}.",
                                      file_and_range(settings.required_providers)),
                          inner.definition_range);
      }
      settings.required_providers = inner.definition_range;
      read_required_providers(module, inner, diagnostics);
    } else if (inner.type == "provider_meta") {
      check_provider_meta(inner, diagnostics);
      if (!overriding) settings.provider_metas.push_back(inner);
    } else if (inner.type == "encryption") {
      diagnostics.error("State encryption is not supported",
                        "terrace can't read or write OpenTofu's encrypted states and plans. Decrypt the state with "
                        "OpenTofu, then remove this block.",
                        inner.definition_range);
    } else {
      read_state_place(module, inner, overriding, diagnostics);
    }
  }
  if (const Attribute* experiments = content.value.find("experiments")) {
    diagnostics.error("Language experiments are not supported",
                      "Remove this argument: terrace supports only the stable language.", experiments->name_range);
  }
  if (const Attribute* language = content.value.find("language")) check_edition(*language->expression, diagnostics);
  if (const Attribute* version = content.value.find("required_version")) {
    if (overriding) settings.required_versions.clear();
    settings.required_versions.push_back(*version);
  }
}

void check_settings(const Module& module, const TerraformSettings& settings, Diagnostics& diagnostics) {
  for (const Attribute& version : settings.required_versions) check_version(version, diagnostics);
  std::map<std::string, SourceRange> metas;
  for (const Block& block : settings.provider_metas) {
    const auto [first, is_new] = metas.try_emplace(module.provider_source(block.labels[0]), block.definition_range);
    if (is_new) continue;
    diagnostics.error("Duplicate provider_meta block",
                      fmt::format("The provider {} already has a provider_meta block at {}. Remove one of them.",
                                  first->first, file_and_range(first->second)),
                      block.definition_range);
  }
}

void read_provider(Module& module, const Block& block, Diagnostics& diagnostics) {
  static const BodySchema kSchema = {{{"alias", false}, {"version", false}}, {}};
  static const BodySchema kReserved = {{{"count"}, {"depends_on"}, {"for_each"}, {"source"}},
                                       {{"lifecycle", {}}, {"locals", {}}}};
  Checked<BodyContent> content = block.body->partial_content(kSchema);
  diagnostics.append(std::move(content.diagnostics));
  if (!check_provider_name(block.labels[0], block.definition_range, diagnostics)) return;
  reject_reserved(block, kReserved, diagnostics);
  if (const Attribute* version = content.value.find("version")) read_constraints(*version->expression, diagnostics);
  ProviderConfig provider;
  provider.name = block.labels[0];
  provider.body = block.body;
  provider.range = block.definition_range;
  set_string(content.value, "alias", provider.alias, diagnostics);
  if (const Attribute* alias = content.value.find("alias"); alias != nullptr && !hcl::is_identifier(provider.alias)) {
    diagnostics.error("Invalid provider configuration alias",
                      "An alias must start with a letter or underscore and may contain only letters, digits, "
                      "underscores, and dashes.",
                      alias->expression->range);
  }
  for (const ProviderConfig& other : module.providers) {
    if (other.name == provider.name && other.alias == provider.alias) {
      diagnostics.error(
          "Duplicate provider configuration",
          provider.alias.empty()
              ? fmt::format("A default (non-aliased) provider configuration for \"{}\" was already given at "
                            "{}. If multiple configurations are required, set the \"alias\" argument for "
                            "alternative configurations.",
                            provider.name, file_and_range(other.range))
              : fmt::format("A provider configuration for \"{}\" with alias \"{}\" was already given at {}. "
                            "Each configuration for the same provider must have a distinct alias.",
                            provider.name, provider.alias, file_and_range(other.range)),
          provider.range);
      return;
    }
  }
  module.providers.push_back(std::move(provider));
}

}  // namespace terrace::config
