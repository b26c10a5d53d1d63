// The `terraform` block, with the providers and the language version that a module wants, and `provider` blocks.
#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "config/block_parts.h"
#include "config/blocks.h"
#include "config/version_constraints.h"
#include "diag/location.h"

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
    if (alias->name == provider.name && !alias->alias.empty()) {
      provider.aliases.push_back(*std::move(alias));
    } else {
      diagnostics.error(
          "Invalid configuration_aliases value",
          fmt::format("Configuration aliases of this provider begin with its name: {}.ALIAS.", provider.name),
          list.range);
    }
  }
}

void read_required_providers(Module& module, const Block& block, Diagnostics& diagnostics) {
  Checked<std::vector<Attribute>> attributes = block.body->just_attributes();
  diagnostics.append(std::move(attributes.diagnostics));
  for (const Attribute& attribute : attributes.value) {
    RequiredProvider provider;
    provider.name = attribute.name;
    provider.range = attribute.range;
    SourceRange source_range = attribute.expression->range;
    SourceRange version_range = attribute.expression->range;
    if (const std::string* version = hcl::as_literal_string(*attribute.expression)) {
      provider.version = *version;
    } else if (attribute.expression->kind == hcl::ExpressionKind::kObject) {
      for (const hcl::ObjectItem& item : static_cast<const hcl::Object&>(*attribute.expression).items) {
        const std::string* key = hcl::as_literal_string(*item.key);
        const std::string* value = hcl::as_literal_string(*item.value);
        if (key != nullptr && *key == "configuration_aliases") {
          read_aliases(provider, *item.value, diagnostics);
          continue;
        }
        if (key == nullptr || value == nullptr || (*key != "source" && *key != "version")) {
          diagnostics.error("Invalid required_providers object",
                            "required_providers objects can only contain \"version\", \"source\" and "
                            "\"configuration_aliases\" attributes.",
                            item.key->range);
          continue;
        }
        (*key == "source" ? provider.source : provider.version) = *value;
        (*key == "source" ? source_range : version_range) = item.value->range;
      }
    } else {
      diagnostics.error("Invalid required_providers object", "Required provider entries must be strings or objects.",
                        attribute.expression->range);
    }
    if (hcl::as_literal_string(*attribute.expression) != nullptr || !provider.version.empty()) {
      Result<std::vector<VersionConstraint>, std::string> constraints = parse_version_constraints(provider.version);
      if (constraints)
        provider.version = constraints_text(*constraints);
      else
        diagnostics.error("Invalid version constraint", constraints.error(), version_range);
    }
    if (!provider.source.empty()) {
      auto slashes = std::count(provider.source.begin(), provider.source.end(), '/');
      if (slashes > 2) {
        diagnostics.error("Invalid provider source string",
                          "The \"source\" of a provider is written as [hostname/][namespace/]name.", source_range);
      }
      if (slashes == 0) provider.source = "hashicorp/" + provider.source;
      if (slashes <= 1) provider.source = "registry.terraform.io/" + provider.source;
    }
    if (provider.source == "registry.terraform.io/terraform.io/builtin/terraform")
      provider.source = "terraform.io/builtin/terraform";
    module.required_providers[provider.name] = std::move(provider);
  }
}

}  // namespace

void read_terraform(Module& module, const Block& block, bool overriding, std::vector<Attribute>& required_versions,
                    Diagnostics& diagnostics) {
  static const BodySchema kSchema = {
      {{"required_version", false}, {"experiments", false}, {"language", false}},
      {{"required_providers", {}}, {"backend", {"type"}}, {"cloud", {}}, {"provider_meta", {"provider"}}}};
  Checked<BodyContent> content = block.body->content(kSchema);
  diagnostics.append(std::move(content.diagnostics));
  for (const Block& inner : content.value.blocks) {
    if (inner.type == "required_providers") {
      read_required_providers(module, inner, diagnostics);
    } else if (inner.type == "backend") {
      if (module.backend && (!overriding || module.backend->range.file == inner.definition_range.file)) {
        diagnostics.error("Duplicate backend configuration", "A module may have only one backend configuration.",
                          inner.definition_range);
      }
      module.backend = Backend{inner.labels[0], inner.body, inner.definition_range};
    } else if (inner.type == "cloud") {
      module.cloud = inner.definition_range;
    }
  }
  if (const Attribute* experiments = content.value.find("experiments")) {
    diagnostics.error("Language experiments are not supported",
                      "Remove this argument: terrace has the stable language only.", experiments->name_range);
  }
  if (const Attribute* version = content.value.find("required_version")) {
    if (overriding) required_versions.clear();
    required_versions.push_back(*version);
  }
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

void read_provider(Module& module, const Block& block, Diagnostics& diagnostics) {
  static const BodySchema kSchema = {{{"alias", false}, {"version", false}}, {}};
  Checked<BodyContent> content = block.body->partial_content(kSchema);
  diagnostics.append(std::move(content.diagnostics));
  ProviderConfig provider;
  provider.name = block.labels[0];
  provider.body = block.body;
  provider.range = block.definition_range;
  set_string(content.value, "alias", provider.alias, diagnostics);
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
