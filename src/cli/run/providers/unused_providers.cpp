#include "cli/run/providers/unused_providers.h"

#include <set>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/run/aws_access.h"
#include "plan/uses.h"
#include "plugins/cli_config.h"
#include "plugins/lock_file.h"
#include "plugins/package.h"

namespace terrace::cli {

namespace {

std::set<std::string> sources_named_by(const config::ObjectGraph& graph) {
  std::set<std::string> sources;
  for (const schema::TypeUse& use : plan::uses_of(graph)) sources.insert(use.source);
  for (const config::ModulePath& path : graph.paths()) {
    const config::Module& module = *path.module;
    for (const config::Import& import : module.imports) {
      const std::vector<std::string> words = split(import.resource, '.');
      if (words.size() >= 2) sources.insert(module.provider_source(split(words[words.size() - 2], '_').front()));
    }
  }
  return sources;
}

// Test files can require providers that the configuration does not.
bool tests_may_name_providers(FileSystem& files) {
  for (const char* folder : {".", "tests"}) {
    const Result<std::vector<DirectoryEntry>, FileError> entries = files.list(folder);
    if (!entries) continue;
    for (const DirectoryEntry& entry : *entries) {
      if (entry.name.find(".tftest.") == std::string::npos && entry.name.find(".tofutest.") == std::string::npos)
        continue;
      const Result<std::string, FileError> text = files.read(join_path(folder, entry.name));
      if (!text || text->find("provider") != std::string::npos || text->find("module") != std::string::npos)
        return true;
    }
  }
  return false;
}

// OpenTofu locks the same providers under the name of its own registry.
std::string in_default_registry(const std::string& source) {
  constexpr std::string_view kOpenTofu = "registry.opentofu.org/";
  return source.starts_with(kOpenTofu) ? "registry.terraform.io/" + source.substr(kOpenTofu.size()) : source;
}

std::vector<std::string> unused_in(const plugins::LockFile& locked, const std::set<std::string>& used) {
  std::set<std::string> normal;
  for (const std::string& source : used) normal.insert(in_default_registry(plugins::full_source(source)));
  std::vector<std::string> unused;
  for (const auto& [source, provider] : locked) {
    if (!normal.contains(in_default_registry(source))) unused.push_back(source);
  }
  return unused;
}

}  // namespace

Diagnostics remove_unused_providers(Context& context, const apply::Operation& operation, bool is_lock_readonly,
                                    const std::function<void(const std::string&)>& print) {
  Checked<plugins::LockFile> locked = plugins::read_lock_file(context.files, plugins::kLockFile);
  std::set<std::string> used = sources_named_by(operation.graph());
  if (locked.diagnostics.has_errors() || unused_in(locked.value, used).empty() ||
      tests_may_name_providers(context.files))
    return {};
  AwsAccess aws(context);
  RootState::Place place;
  place.root = &*operation.configuration().root;
  place.quiet = true;
  const std::optional<state::State> state = RootState(aws.host, std::move(place)).read();
  if (!state) return {};
  for (const schema::TypeUse& use : plan::uses_of(*state)) used.insert(use.source);
  const std::vector<std::string> unused = unused_in(locked.value, used);
  if (unused.empty()) return {};
  for (const std::string& source : unused) locked.value.erase(source);
  Diagnostics diagnostics = plugins::write_lock_file(context.files, locked.value, is_lock_readonly);
  if (diagnostics.has_errors()) return diagnostics;
  for (const std::string& source : unused)
    print(fmt::format("- Removed {} from the lock file, because it is no longer used", plugins::shown_source(source)));
  return diagnostics;
}

}  // namespace terrace::cli
