#include "config/provider_passing.h"

#include <algorithm>

#include <fmt/format.h>

namespace terrace::config {

namespace {

bool is_empty(const ProviderConfig& provider) {
  std::vector<std::string> arguments = provider.body->attribute_names();
  return std::all_of(arguments.begin(), arguments.end(), [](const std::string& name) { return name == "alias"; }) &&
         (provider.range.file->path.ends_with(".json") || provider.body->block_types().empty());
}

std::string name_of(const ProviderConfig& provider) {
  return ProviderReference{provider.name, provider.alias, {}}.text();
}

bool configures(const Module& module, const ProviderReference& reference) {
  return std::ranges::any_of(module.providers,
                             [&](const ProviderConfig& provider) { return name_of(provider) == reference.text(); });
}

// Returns true if `module` has a configuration with this alias: its own, or one that it expects from its caller.
bool has_alias(const Module& module, const ProviderReference& reference) {
  const auto required = module.required_providers.find(reference.name);
  return configures(module, reference) ||
         (required != module.required_providers.end() &&
          std::ranges::count(required->second.aliases, reference.alias, &ProviderReference::alias) > 0);
}

class Checker {
 public:
  explicit Checker(Diagnostics& diagnostics) : diagnostics_(diagnostics) {}

  // `repeated`: what makes several instances of this module, or has it wait, here or further up.
  void calls_of(const Module& module, const ModuleCall* caller, const std::string& address,
                const SourceRange& repeated) {
    for (const auto& [name, call] : module.calls) {
      if (call.module == nullptr) continue;
      std::string child = address.empty() ? "module." + name : address + ".module." + name;
      SourceRange here = call.count != nullptr      ? call.count->range
                         : call.for_each != nullptr ? call.for_each->range
                         : !call.depends_on.empty() ? call.depends_on[0].range()
                                                    : repeated;
      calls_of(*call.module, &call, child, here);
      own_configurations(call, child, here);
      passed(module, call, child);
      for (const auto& [inside, given] : call.providers) check_given(module, caller, call, inside, given);
    }
  }

 private:
  void own_configurations(const ModuleCall& call, const std::string& child, const SourceRange& repeated) {
    bool configured = false;
    for (const ProviderConfig& provider : call.module->providers) {
      std::string name = name_of(provider);
      if (is_empty(provider)) {
        diagnostics_.warning(
            "Redundant empty provider block",
            fmt::format("An empty provider block only declares that {} uses \"{}\". Use an entry in its "
                        "required_providers block instead, which also lets callers pass a configuration.",
                        child, name),
            provider.range);
        continue;
      }
      configured = true;
      if (auto given = call.providers.find(name); given != call.providers.end()) {
        diagnostics_.error("Cannot override provider configuration",
                           fmt::format("{} configures \"{}\" itself, so its caller can't pass another configuration. "
                                       "Remove one of the two.",
                                       child, name),
                           call.provider_ranges.at(name));
      }
    }
    if (configured && repeated.valid()) {
      diagnostics_.error("Module is incompatible with count, for_each, and depends_on",
                         fmt::format("{} configures providers itself, so calls to it can't have count, for_each or "
                                     "depends_on. Let the module take its providers from its caller.",
                                     child),
                         repeated);
    }
  }

  void passed(const Module& parent, const ModuleCall& call, const std::string& child) {
    for (const auto& [name, provider] : call.module->required_providers) {
      for (const ProviderReference& alias : provider.aliases) {
        if (call.providers.contains(alias.text()) || configures(*call.module, alias)) continue;
        diagnostics_.error("Missing required provider configuration",
                           fmt::format("{0} needs a provider configuration named \"{1}\". Pass it in the \"providers\" "
                                       "argument: {1} = {2}.",
                                       child, alias.text(), name),
                           call.range);
      }
    }
    for (const auto& [name, given] : call.providers) {
      std::string local = name.substr(0, name.find('.'));
      if (call.module->required_providers.count(local) == 0) undeclared(local, child, call.provider_ranges.at(name));
      bool known = parent.required_providers.count(given.name) != 0 ||
                   std::any_of(parent.providers.begin(), parent.providers.end(),
                               [&](const ProviderConfig& provider) { return provider.name == given.name; });
      if (!known) undeclared(given.name, "the calling module", given.range);
    }
  }

  // `given` is the configuration of `parent` that `call` passes under the name `inside`.
  void check_given(const Module& parent, const ModuleCall* caller, const ModuleCall& call, const std::string& inside,
                   const ProviderReference& given) {
    const std::string source = parent.provider_source(given.name);
    const std::string expected = call.module->provider_source(inside.substr(0, inside.find('.')));
    if (source != expected) {
      diagnostics_.error("Provider type mismatch",
                         fmt::format("\"{}\" is a configuration of {}, but \"{}\" in module \"{}\" means {}. Give both "
                                     "the same source in required_providers.",
                                     given.text(), source, inside, call.name, expected),
                         call.provider_ranges.at(inside));
    } else if (!given.alias.empty() && !has_alias(parent, given) &&
               (caller == nullptr || !caller->providers.contains(given.text()))) {
      diagnostics_.error("Provider configuration not present",
                         fmt::format("Module \"{}\" is given {}, but there is no provider \"{}\" block with alias = "
                                     "\"{}\". Add that block.",
                                     call.name, given.text(), given.name, given.alias),
                         given.range);
    }
  }

  void undeclared(const std::string& name, const std::string& module, const SourceRange& range) {
    diagnostics_.warning(
        "Reference to undefined provider",
        fmt::format(
            "No required_providers block of {0} has an entry \"{1}\", so terrace assumes the provider hashicorp/{1}.",
            module, name),
        range);
  }

  Diagnostics& diagnostics_;
};

}  // namespace

void check_passed_providers(const Configuration& configuration, Diagnostics& diagnostics) {
  Checker(diagnostics).calls_of(*configuration.root, nullptr, {}, {});
}

}  // namespace terrace::config
