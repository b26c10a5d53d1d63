#include "plugins/external.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "plugins/package.h"

namespace terrace::plugins {

namespace {

// Returns true if a configuration can set `path`, as in "block.name".
bool takes_argument(const schema::Block& block, std::string_view path) {
  const std::size_t dot = path.find('.');
  const schema::NestedBlock* nested = block.find_block(path.substr(0, dot));
  if (nested != nullptr) return dot == std::string_view::npos || takes_argument(nested->block, path.substr(dot + 1));
  const schema::Attribute* attribute = block.find_attribute(path);
  return attribute != nullptr && (attribute->optional || attribute->required);
}

// Returns the built-in types in the state that the external provider cannot read.
std::set<std::string> unreadable_types(const ExternalNeed& need, const schema::ProviderSchema& external) {
  std::set<std::string> types;
  for (const auto& [type, version] : need.stored) {
    const schema::TypeSchema* theirs = external.resources.find(type);
    if (theirs == nullptr || theirs->version < version) types.insert(type);
  }
  return types;
}

// Returns true if the external provider has to serve the whole type for the sake of these arguments.
bool takes_over(const ExternalNeed& need, const TypeName& type, const schema::Block& theirs) {
  return std::ranges::any_of(need.arguments.at(type), [&](const std::string& path) {
    const auto is_delegated = [&](const ExternalArgument& each) {
      return each.type == type.second && each.name == path;
    };
    return takes_argument(theirs, path) &&
           (type.second.empty() || std::ranges::none_of(need.stand_in->arguments, is_delegated));
  });
}

bool is_older(const ExternalNeed& need) {
  return need.pin->newest && *need.pin->newest < need.stand_in->version;
}

}  // namespace

Diagnostics check_installed_version(FileSystem& files, const std::string& data_directory, const CliConfig& config,
                                    const LockFile& locked, const ProviderNeed& need) {
  Diagnostics diagnostics;
  const auto entry = locked.find(need.source);
  if (entry == locked.end() || config.overrides.contains(need.source)) return diagnostics;
  const std::string& version = entry->second.version;
  if (is_allowed(need.constraints, version) ||
      program_in(files, installed_folder(data_directory, need.source, version), need.source).empty())
    return diagnostics;
  diagnostics.error("Inconsistent dependency lock file",
                    fmt::format("{} selects {} {}, but the configuration requires version \"{}\". To select a version "
                                "that matches, run \"terrace init -upgrade\".",
                                kLockFile, shown_source(need.source), version, need.constraints),
                    need.range);
  return diagnostics;
}

Diagnostic pin_warning(const ExternalNeed& need, const std::string& why, const std::string& advice) {
  const std::string name = shown_source(need.provider.source);
  std::vector<std::string> paragraphs = {
      fmt::format("For {}, {}, but {}. terrace uses its built-in provider, which works like version {}.", name,
                  need.pin->reason, why, need.stand_in->version[0])};
  if (is_older(need) && need.stand_in->differences != nullptr)
    paragraphs.push_back(need.stand_in->differences(*need.pin->newest, need.built_in_types));
  paragraphs.push_back(advice);
  Diagnostics diagnostics;
  diagnostics.warning(fmt::format("Configuration for {} version of {}", is_older(need) ? "an older" : "another", name),
                      joined(paragraphs, "\n\n"), need.provider.range);
  return diagnostics.items().front();
}

Diagnostics ExternalProviders::add(const std::vector<schema::TypeUse>& uses, providers::Registry& registry) {
  if (!needs_) {
    for (const std::string& source : registry.sources()) built_in_.add(source, registry.factory(source));
    locked_ = read_lock_file(files_, join_path(directory_, kLockFile));
    needs_.emplace(built_in_, stand_ins_, config_.value, locked_.value, false);
  }
  for (const schema::TypeUse& use : uses) {
    if (use.kind == schema::TypeUse::Kind::kSavedPlan) read_selection(use.text);
  }
  needs_->add(uses);
  Diagnostics diagnostics;
  std::vector<PluginProgram> programs;
  for (const auto& [source, need] : needs_->by_source()) {
    Served& served = served_[source];
    diagnostics.append(locate(need, served));
    if (diagnostics.has_errors()) return diagnostics;
    if (served.program && !served.has_external) programs.push_back(*served.program);
  }
  if (!programs.empty()) diagnostics.append(load_schemas(programs, host_()));
  for (const auto& [source, need] : needs_->by_source()) {
    Served& served = served_[source];
    const Selection selection = select(need, served);
    if (selection != served.selection || served.has_external != served.program.has_value()) {
      served.selection = selection;
      served.has_external = served.program.has_value();
      put_into(registry, need, served);
    }
    if (!selection.warning.empty() && !std::exchange(served.has_warned, true))
      diagnostics.warning(selection.summary, selection.warning, need.provider.range);
  }
  return diagnostics;
}

Diagnostics ExternalProviders::locate(const ExternalNeed& need, Served& served) {
  const std::string& source = need.provider.source;
  const bool is_recorded = recorded_ && recorded_->contains(source);
  const std::string planned_with = is_recorded ? recorded_->at(source).version : "";
  served.program.reset();
  // What a saved plan did without the external provider is applied without it.
  const bool is_needed = need.is_required() || (recorded_ ? !planned_with.empty() : need.is_pinned());
  if (!is_needed && (recorded_ || need.arguments.empty())) return {};
  Diagnostics diagnostics;
  if (!served.installed || config_.diagnostics.has_errors()) diagnostics = config_.diagnostics;
  if (config_.value.allows_external && !diagnostics.has_errors()) {
    diagnostics.append(locked_.diagnostics);
    diagnostics.append(check_installed_version(files_, data_directory_, config_.value, locked_.value, need.provider));
    if (!served.installed && !diagnostics.has_errors())
      served.installed = installed_program(files_, data_directory_, config_.value, locked_.value, source);
  }
  if (served.installed && !diagnostics.has_errors()) {
    const Result<PluginProgram, std::string>& program = *served.installed;
    if (!program)
      diagnostics.error("Invalid provider package", program.error() + ".", need.provider.range);
    else if (!program->path.empty())
      served.program = *program;
  }
  if (!diagnostics.has_errors() && !planned_with.empty() &&
      (!served.program || served.program->version != planned_with))
    diagnostics.error(
        "Inconsistent dependency lock file",
        fmt::format("The plan was made with {} {}, but {}. Install that version with \"terrace init\" and the same {}, "
                    "or create a new plan.",
                    shown_source(source), planned_with,
                    served.program ? "another version is selected now" : "it is not installed", kLockFile));
  // An argument may turn out to be empty. If it is not, the built-in provider refuses it.
  return is_needed ? diagnostics : Diagnostics();
}

ExternalProviders::Selection ExternalProviders::select(const ExternalNeed& need, const Served& served) {
  Selection selection;
  std::set<std::string> unreadable;
  if (recorded_) {
    if (const auto found = recorded_->find(need.provider.source); found != recorded_->end()) selection = found->second;
  } else if (served.program && !need.is_whole) {
    const std::unique_ptr<schema::Provider> external = make_plugin_provider(*served.program, host_());
    const schema::ProviderSchema& theirs = external->schema();
    unreadable = unreadable_types(need, theirs);
    selection.is_whole = need.is_pinned();
    for (const auto& [type, arguments] : need.arguments) {
      const schema::TypeSchema* found = theirs.find(type.first, type.second);
      if (type.second.empty() && takes_over(need, type, theirs.provider)) selection.is_whole = true;
      if (found != nullptr && !unreadable.contains(type.second) && takes_over(need, type, found->block))
        selection.types.insert(type);
    }
    if (!unreadable.empty()) selection.is_whole = false;
  }
  if (served.program) {
    selection.version = served.program->version;
    selection.is_whole = selection.is_whole || need.is_whole;
  }
  if (selection.is_whole || !need.is_pinned() || need.built_in_types.empty()) return selection;
  if (!recorded_ && is_older(need)) selection.older_major = (*need.pin->newest)[0];
  // The lock file alone says nothing about a saved plan, whose configuration may not be loaded yet.
  if (recorded_ && (!selection.warning.empty() || need.provider.constraints.empty())) return selection;
  const std::string upgrade = fmt::format(
      "To move to version {}, allow it in the configuration and run \"terrace init "
      "-upgrade\".",
      need.stand_in->version[0]);
  const Diagnostic warning =
      !unreadable.empty()
          ? pin_warning(need, fmt::format("that version cannot read {} in the state", fmt::join(unreadable, ", ")),
                        upgrade)
      : recorded_ ? pin_warning(need, "the plan was made without it", "To use that version, create a new plan.")
      : !config_.value.allows_external
          ? pin_warning(need, "TERRACE_EXTERNAL_PROVIDERS=none forbids external providers", upgrade)
          : pin_warning(need, "that version is not installed",
                        "To use the required version, run \"terrace init\" before the state is written.");
  selection.summary = warning.summary;
  selection.warning = warning.detail;
  return selection;
}

void ExternalProviders::put_into(providers::Registry& registry, const ExternalNeed& need, const Served& served) {
  const std::string& source = need.provider.source;
  const Selection& selection = served.selection;
  providers::Factory external;
  if (served.program) external = [program = *served.program, this] { return make_plugin_provider(program, host_()); };
  if (external && selection.is_whole) return registry.add(source, external);
  if (built_in_.schema(source) == nullptr) return;
  Division division{selection.types, {}};
  if (need.stand_in != nullptr) division.arguments = need.stand_in->arguments;
  const auto as_older = need.stand_in == nullptr || selection.older_major == 0 ? nullptr : need.stand_in->as_older;
  registry.add(source,
               [built_in = built_in_.factory(source), external, division, as_older, major = selection.older_major] {
                 std::unique_ptr<schema::Provider> provider = built_in();
                 if (as_older != nullptr) provider = as_older(std::move(provider), major);
                 if (external) provider = combine(std::move(provider), external(), division);
                 return provider;
               });
}

std::string ExternalProviders::selection() const {
  nlohmann::json all = nlohmann::json::object();
  for (const auto& [source, served] : served_) {
    const Selection& one = served.selection;
    if (one == Selection()) continue;
    nlohmann::json& entry = all[source] = {{"version", one.version},
                                           {"whole", one.is_whole},
                                           {"older", one.older_major},
                                           {"summary", one.summary},
                                           {"warning", one.warning}};
    for (const auto& [mode, type] : one.types)
      entry[mode == lang::ResourceMode::kData ? "data_sources" : "resources"].push_back(type);
  }
  return json_text(all);
}

void ExternalProviders::read_selection(const std::string& text) {
  recorded_.emplace();
  const nlohmann::json all = checked_json(text);
  if (!all.is_object()) return;
  for (const auto& [source, entry] : all.items()) {
    Selection& one = (*recorded_)[source];
    one.version = text_at(entry, "version");
    one.is_whole = flag_at(entry, "whole");
    one.older_major = static_cast<int64_t>(number_at(entry, "older"));
    one.summary = text_at(entry, "summary");
    one.warning = text_at(entry, "warning");
    for (const auto& [key, mode] :
         {std::pair("resources", lang::ResourceMode::kManaged), std::pair("data_sources", lang::ResourceMode::kData)}) {
      for (const nlohmann::json& type : list_at(entry, key)) {
        if (type.is_string()) one.types.emplace(mode, type.get<std::string>());
      }
    }
  }
}

}  // namespace terrace::plugins
