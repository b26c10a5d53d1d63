#include "stacks/own_states.h"

#include <algorithm>
#include <cctype>
#include <filesystem>

#include <fmt/format.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "apply/directory_view.h"
#include "base/json_fields.h"
#include "base/url.h"

namespace terrace::stacks {

namespace {

// A state that a run in a stack may open.
struct StateUse {
  std::string stack;
  std::string location;      // the same for every spelling
  bool is_recorded = false;  // only the data directory names it, so `init` would migrate it
  std::string lineage = {};  // of a local state
};

std::string canonical_file(const std::string& path) {
  std::error_code error;
  const std::filesystem::path resolved = std::filesystem::weakly_canonical(path, error);
  return error ? clean_path(path) : resolved.string();
}

// Returns an empty string for an invalid URL, which no run can open.
std::string canonical_url(const std::string& url) {
  const std::size_t scheme = url.find("://");
  if (scheme == std::string::npos) return {};
  const std::size_t path = std::min(url.find_first_of("/?#", scheme + 3), url.size());
  std::string origin = url.starts_with("s3://") ? url.substr(0, path) : origin_of(url);
  if (origin.empty()) return {};
  std::ranges::transform(origin, origin.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return origin + clean_path("/" + url.substr(path));
}

std::string lineage_in(FileSystem& files, const std::string& path) {
  static const RE2 kLineage(R"re("lineage"\s*:\s*"([^"]+)")re", RE2::Latin1);
  std::string lineage;
  if (const Result<std::string, FileError> text = files.read(path)) RE2::PartialMatch(*text, kLineage, &lineage);
  return lineage;
}

// Returns the type and ID of each managed resource.
std::set<std::string> resources_in(FileSystem& files, const std::string& path) {
  const Result<std::string, FileError> text = files.read(path);
  const nlohmann::json state = checked_json(text ? *text : "");
  std::set<std::string> found;
  for (const nlohmann::json& resource : list_at(state, "resources")) {
    if (text_at(resource, "mode") != "managed") continue;
    for (const nlohmann::json& instance : list_at(resource, "instances"))
      found.insert(text_at(resource, "type") + " " + text_at(object_at(instance, "attributes"), "id"));
  }
  return found;
}

// A backend with errors is left out: opening it fails.
void add_state_uses(FileSystem& files, state::Backends& backends, const Stack& stack, std::vector<StateUse>& uses) {
  apply::DirectoryView own_files(files, stack.directory);
  std::set<std::string> workspaces = {state::kDefaultWorkspace};
  if (const Checked<std::string> selected = backends.workspace(own_files); !selected.diagnostics.has_errors())
    workspaces.insert(selected.value);
  std::set<std::string> added;
  const auto add = [&](const state::BackendChoice& choice, bool is_recorded) {
    if (backends.missing_arguments(choice, {}).has_errors()) return;
    const bool is_local = choice.type == "local";
    for (const std::string& workspace : workspaces) {
      const std::string name = backends.state_name(choice, workspace);
      const std::string location = is_local ? canonical_file(join_path(stack.directory, name)) : canonical_url(name);
      if (location.empty() || !added.insert(location).second) continue;
      uses.push_back({stack.name, location, is_recorded, is_local ? lineage_in(files, location) : ""});
    }
  };
  const std::optional<state::RecordedBackend> recorded = backends.recorded(own_files).value;
  if (stack.configuration && stack.configuration->root != nullptr) {
    Checked<state::BackendChoice> configured = backends.configured(own_files, *stack.configuration->root);
    if (!configured.diagnostics.has_errors()) {
      backends.complete(configured.value, recorded);
      add(configured.value, false);
    }
  }
  // Without a record, `init` migrates a state that is in the default file.
  add(recorded ? recorded->choice : state::BackendChoice(), true);
}

void add_shared_location(const StateUse& a, const StateUse& b, const std::string& data_directory,
                         Diagnostics& diagnostics) {
  const std::string advice =
      a.is_recorded == b.is_recorded
          ? fmt::format(
                "In the newer stack, give the backend another key, path or address, and delete the folder {}. If you "
                "don't need that stack, delete its folder.",
                data_directory)
          : fmt::format("stacks/{0}/{1} still records it. If {0} is a copy, delete that folder.",
                        a.is_recorded ? a.stack : b.stack, data_directory);
  diagnostics.error(fmt::format("The stacks {} and {} use the same state", a.stack, b.stack),
                    fmt::format("Both name {}, so a run in one would change or destroy the resources of the other. "
                                "Nothing was changed.\n\n{}",
                                a.location, advice));
}

void check_copied_state(FileSystem& files, const StateUse& a, const StateUse& b, Diagnostics& diagnostics) {
  if (a.lineage.empty() || a.lineage != b.lineage) return;
  // A state that was copied and then split is fine.
  const std::set<std::string> first = resources_in(files, a.location);
  const std::set<std::string> second = resources_in(files, b.location);
  const auto shared = std::ranges::find_first_of(first, second);
  if (shared == first.end()) return;
  diagnostics.error(fmt::format("The stacks {} and {} have copies of the same state", a.stack, b.stack),
                    fmt::format("{} and {} both have {}, so a run in one stack would change or destroy the resources "
                                "of the other. Nothing was changed.\n\nIn the stack that is the copy, delete the state "
                                "and its backup. To split a stack instead, remove each resource from one of the states "
                                "with \"terrace -chdir=stacks/NAME state rm ADDRESS\".",
                                a.location, b.location, *shared));
}

}  // namespace

Diagnostics check_own_states(FileSystem& files, state::Backends& backends, const StackGraph& graph, StateCheck check,
                             const std::string& only) {
  std::vector<StateUse> uses;
  for (const auto& [name, stack] : graph.stacks()) add_state_uses(files, backends, stack, uses);
  Diagnostics diagnostics;
  for (auto a = uses.begin(); a != uses.end(); ++a) {
    for (auto b = a + 1; b != uses.end(); ++b) {
      if (a->stack == b->stack || (!only.empty() && a->stack != only && b->stack != only)) continue;
      if (a->location == b->location)
        add_shared_location(*a, *b, backends.data_directory(), diagnostics);
      else if (check == StateCheck::kLocationsAndCopies)
        check_copied_state(files, *a, *b, diagnostics);
    }
  }
  return diagnostics;
}

}  // namespace terrace::stacks
