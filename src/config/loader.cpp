// Reads the files of a configuration into modules, and the modules that they call.
#include <algorithm>

#include <fmt/format.h>

#include "config/blocks.h"
#include "config/constants.h"
#include "config/file_names.h"
#include "config/installed_modules.h"
#include "config/module.h"
#include "config/module_source.h"
#include "config/overrides.h"
#include "config/provider_passing.h"
#include "config/variables.h"
#include "config/version_constraints.h"
#include "hcl/json.h"
#include "hcl/native_body.h"
#include "hcl/parser.h"
#include "hcl/scanner.h"

namespace terrace::config {

namespace {

using hcl::Block;
using hcl::BodyContent;
using hcl::BodySchema;

const BodySchema& file_schema() {
  static const BodySchema kSchema = {{},
                                     {{"terraform", {}},
                                      {"variable", {"name"}},
                                      {"locals", {}},
                                      {"output", {"name"}},
                                      {"module", {"name"}},
                                      {"provider", {"name"}},
                                      {"resource", {"type", "name"}},
                                      {"data", {"type", "name"}},
                                      {"ephemeral", {"type", "name"}},
                                      {"action", {"type", "name"}},
                                      {"moved", {}},
                                      {"import", {}},
                                      {"removed", {}},
                                      {"check", {"name"}}}};
  return kSchema;
}

constexpr std::size_t kMostModuleCalls = 100'000;
constexpr std::size_t kDeepestModule = 1000;

// The size of the tree of calls under a module. A module that is called twice counts twice.
struct Extent {
  std::size_t calls = 0;
  std::size_t depth = 0;
};

class Loader {
 public:
  Loader(FileSystem& files, const std::string& root, const std::string& data_directory, Configuration& configuration,
         Diagnostics& diagnostics)
      : files_(files), root_(root), configuration_(configuration), diagnostics_(diagnostics) {
    const std::string path = installed_modules_path(join_path(root == "." ? "" : root, data_directory));
    Result<InstalledModules, std::string> installed = read_installed_modules(files, path);
    if (!installed)
      diagnostics.error("Failed to read the installed modules",
                        installed.error() + ". Run \"terrace init\" to install them again.");
    else
      installed_ = *std::move(installed);
  }

  // `key` as in installed_modules.h.
  const Module* load(const std::string& directory, const std::string& key, const SourceRange& called_at,
                     const Constants::Passed& passed) {
    if (const auto first = first_.find(directory); first != first_.end()) {
      const auto known = configuration_.modules.find(name_of(directory, Constants(*first->second, passed)));
      if (known != configuration_.modules.end()) return known->second.get();
    }
    if (std::find(loading_.begin(), loading_.end(), directory) != loading_.end()) {
      diagnostics_.error("Module cycle",
                         fmt::format("The module in {} calls itself, directly or through others.", directory),
                         called_at);
      return nullptr;
    }
    if (!is_within_limits({configuration_.modules.size(), loading_.size()}, called_at)) return nullptr;
    loading_.push_back(directory);
    auto module = std::make_unique<Module>();
    module->directory = directory;
    bool readable = read_files(*module, called_at);
    const Constants constants(*module, passed);
    Extent extent;
    for (auto& [name, call] : module->calls) {
      load_call(*module, key.empty() ? name : key + "." + name, call, constants);
      if (call.module == nullptr) continue;
      const Extent inside = extents_.at(call.module);
      extent = {extent.calls + inside.calls + 1, std::max(extent.depth, inside.depth + 1)};
      if (!is_within_limits(extent, call.range)) call.module = nullptr;
    }
    loading_.pop_back();
    if (!readable) return nullptr;
    const Module* made =
        configuration_.modules.emplace(name_of(directory, constants), std::move(module)).first->second.get();
    first_.emplace(directory, made);
    extents_[made] = extent;
    return made;
  }

 private:
  // Reports the first excess, and returns false from then on.
  bool is_within_limits(const Extent& extent, const SourceRange& range) {
    if (!is_too_large_ && (extent.calls > kMostModuleCalls || extent.depth > kDeepestModule)) {
      is_too_large_ = true;
      diagnostics_.error(
          "Too many modules",
          fmt::format("The limit is {} module calls, nested up to {} levels. The calls in a module count "
                      "again for each call of that module.",
                      kMostModuleCalls, kDeepestModule),
          range);
    }
    return !is_too_large_;
  }

  // In Configuration::modules.
  static std::string name_of(const std::string& directory, const Constants& constants) {
    const std::string text = constants.text();
    return text.empty() ? directory : directory + "\n" + text;
  }

  // A text that is made of `const` variables.
  void make_early(const hcl::Expression* expression, const Constants& constants, std::string& text) {
    if (expression == nullptr) return;
    const std::optional<lang::Value> value = constants.evaluate(*expression);
    if (value && value->has_content() && value->type().kind() == lang::TypeKind::kString)
      text = value->as_string();
    else
      diagnostics_.error(
          "Unsuitable value type",
          "A module's source and version can use only literal values, const variables and locals made of these.",
          expression->range);
  }

  bool read_files(Module& module, const SourceRange& called_at) {
    Result<std::vector<DirectoryEntry>, FileError> entries = files_.list(module.directory);
    if (!entries) {
      diagnostics_.error(called_at.valid() ? "Unreadable module directory" : "Failed to read module directory",
                         fmt::format("Module directory {} does not exist or cannot be read: {}.", module.directory,
                                     entries.error().message),
                         called_at);
      return false;
    }
    std::vector<std::string> primary, overrides;
    for (const std::string& name : configuration_files(*entries))
      (is_override_file(name) ? overrides : primary).push_back(name);
    std::vector<Block> blocks, settings;
    for (const std::string& name : primary) {
      std::vector<Block> more = read_file(module, name);
      if (blocks.empty())
        blocks = std::move(more);
      else
        std::move(more.begin(), more.end(), std::back_inserter(blocks));
    }
    for (const std::string& name : overrides) {
      for (Block& block : read_file(module, name)) {
        if (block.type == "terraform" || block.type == "locals")
          settings.push_back(std::move(block));
        else
          override_block(module, blocks, block, diagnostics_);
      }
    }
    terraform_ = {};
    for (const Block& block : blocks) read_block(module, block);
    for (const Block& block : settings) {
      if (block.type == "terraform")
        read_terraform(module, block, true, terraform_, diagnostics_);
      else
        read_locals(module, block, true, diagnostics_);
    }
    check_settings(module, terraform_, diagnostics_);
    check_imports(module, diagnostics_);
    return true;
  }

  std::vector<Block> read_file(Module& module, const std::string& name) {
    std::string path = join_path(module.directory == "." ? "" : module.directory, name);
    Result<std::string, FileError> text = files_.read(path);
    if (!text) {
      diagnostics_.error("Failed to read file",
                         fmt::format("The file {} could not be read: {}.", path, text.error().message));
      return {};
    }
    auto source = std::make_shared<SourceFile>(SourceFile{path, *std::move(text)});
    Checked<hcl::File> file = name.ends_with(".json") ? hcl::parse_json_file(source) : hcl::parse_file(source);
    diagnostics_.append(std::move(file.diagnostics));
    module.files.push_back(std::move(file.value));
    Checked<BodyContent> content = module.files.back().body->content(file_schema());
    diagnostics_.append(std::move(content.diagnostics));
    return std::move(content.value.blocks);
  }

  void read_block(Module& module, const Block& block) {
    if (block.type == "terraform") return read_terraform(module, block, false, terraform_, diagnostics_);
    if (block.type == "locals") return read_locals(module, block, false, diagnostics_);
    if (block.type == "moved") return read_moved(module, block, diagnostics_);
    if (block.type == "removed") return read_removed(module, block, diagnostics_);
    if (block.type == "import") return read_import(module, block, diagnostics_);
    if (!block.labels.empty() && block.type != "provider") {
      for (std::size_t i = 0; i < block.labels.size(); ++i) {
        if (!hcl::is_identifier(block.labels[i])) {
          bool is_name = i + 1 == block.labels.size();
          std::string what = block.labels.size() == 2 ? (is_name ? "resource name" : "resource type")
                             : block.type == "module" ? "module instance name"
                                                      : block.type + " name";
          diagnostics_.error("Invalid " + what,
                             "A name must start with a letter or underscore and may contain only letters, digits, "
                             "underscores, and dashes.",
                             block.label_ranges[i]);
          return;
        }
      }
    }
    if (block.type == "variable") return read_variable(module, block, diagnostics_);
    if (block.type == "output") return read_output(module, block, diagnostics_);
    if (block.type == "module") return read_module_call(module, block, diagnostics_);
    if (block.type == "provider") return read_provider(module, block, diagnostics_);
    if (block.type == "resource" || block.type == "data" || block.type == "ephemeral")
      return read_resource(module, block, diagnostics_);
    if (block.type == "check") return read_check(module, block, diagnostics_);
    diagnostics_.error(fmt::format("Blocks of type \"{}\" are not supported yet", block.type),
                       fmt::format("This version of terrace does not support \"{}\" blocks. Remove the block, or run "
                                   "this configuration with Terraform.",
                                   block.type),
                       block.definition_range);
  }

  // Where the module of a call lies; empty where it can't be found, and why is said.
  std::string directory_of_call(const Module& module, const std::string& key, const ModuleCall& call) {
    const Result<ModuleSource, std::string> source = parse_module_source(call.source);
    if (!source) {
      diagnostics_.error("Invalid module source address", source.error(), call.source_range);
      return {};
    }
    if (source->kind == ModuleSource::Kind::kLocal)
      return clean_path(join_path(module.directory == "." ? "" : module.directory, call.source));
    if (!call.version.empty() && source->kind != ModuleSource::Kind::kRegistry) {
      diagnostics_.error(
          "Invalid registry module source address",
          fmt::format("The argument \"version\" applies only to modules from a registry, and \"{}\" is not one.",
                      call.source),
          call.source_range);
      return {};
    }
    const auto found = installed_.find(key);
    if (found != installed_.end() && found->second.source == source->text() && fits(found->second.version, call))
      return clean_path(join_path(root_ == "." ? "" : root_, found->second.directory));
    configuration_.absent.push_back(AbsentModule{key, call.source, call.version, call.range});
    const std::string command = root_ == "." ? "terrace init" : "terrace -chdir=" + root_ + " init";
    diagnostics_.error("Module not installed",
                       fmt::format("This module is not yet installed. Run \"{}\" to install all modules required by "
                                   "this configuration.",
                                   command),
                       call.range);
    return {};
  }

  static bool fits(const std::string& version, const ModuleCall& call) {
    if (version.empty() || call.version.empty()) return true;
    const Result<std::vector<VersionConstraint>, std::string> is = parse_version_constraints(version);
    const Result<std::vector<VersionConstraint>, std::string> wanted = parse_version_constraints(call.version);
    return !is || !wanted || allow(*wanted, is->front());
  }

  void load_call(const Module& module, const std::string& key, ModuleCall& call, const Constants& constants) {
    make_early(call.source_expression, constants, call.source);
    make_early(call.version_expression, constants, call.version);
    if (call.source.empty()) return;
    const std::string directory = directory_of_call(module, key, call);
    if (directory.empty()) return;
    call.module = load(directory, key, call.source_range, [&](const Module&, const Variable& variable) {
      const auto argument = call.arguments.find(variable.name);
      return argument == call.arguments.end() ? std::nullopt : constants.evaluate(*argument->second.expression);
    });
    if (call.module == nullptr) return;
    for (const auto& [name, argument] : call.arguments) {
      if (auto known = call.module->variables.find(name); known != call.module->variables.end()) {
        if (!known->second.deprecated.empty())
          diagnostics_.warning("Deprecated variable got a value", known->second.deprecated, argument.expression->range);
        continue;
      }
      std::vector<std::string> names;
      for (const auto& [known, variable] : call.module->variables) names.push_back(known);
      diagnostics_.error(
          Code::kNotInSchema, "Unsupported argument",
          fmt::format("An argument named \"{}\" is not expected here.{}", name, hcl::did_you_mean(name, names)),
          argument.name_range);
    }
    for (const auto& [name, variable] : call.module->variables) {
      if (!variable.default_value && call.arguments.count(name) == 0) {
        diagnostics_.error(Code::kNotInSchema, "Missing required argument",
                           fmt::format("The argument \"{}\" is required, but no definition was found.", name),
                           call.range);
      }
    }
  }

  FileSystem& files_;
  std::string root_;  // the root module's directory
  InstalledModules installed_;
  Configuration& configuration_;
  Diagnostics& diagnostics_;
  std::vector<std::string> loading_;
  std::map<std::string, const Module*> first_;  // by directory
  TerraformSettings terraform_;                 // of the module whose files are being read
  std::map<const Module*, Extent> extents_;
  bool is_too_large_ = false;
};

// Of the root's variables. What is wrong with them is said when they are wanted.
std::map<std::string, lang::Value> root_values(FileSystem& files, const Module& root, const VariableSources* given) {
  VariableSources sources = given == nullptr ? VariableSources() : *given;
  sources.directory = root.directory;
  sources.ask = nullptr;
  std::vector<SourceFilePtr> kept;
  return collect_variables(files, root, sources, kept).value;
}

}  // namespace

Checked<std::shared_ptr<Configuration>> load_configuration(FileSystem& files, const std::string& directory,
                                                           const std::string& data_directory,
                                                           const VariableSources* variables) {
  Checked<std::shared_ptr<Configuration>> result;
  result.value = std::make_shared<Configuration>();
  const std::string root = clean_path(directory);
  Loader loader(files, root, data_directory, *result.value, result.diagnostics);
  std::optional<std::map<std::string, lang::Value>> given;
  const auto passed = [&](const Module& module, const Variable& variable) -> std::optional<lang::Value> {
    if (!given) given = root_values(files, module, variables);
    const auto value = given->find(variable.name);
    return value == given->end() ? std::nullopt : std::optional(value->second);
  };
  result.value->root = loader.load(root, "", {}, passed);
  if (!result.diagnostics.has_errors()) check_passed_providers(*result.value, result.diagnostics);
  if (result.value->root != nullptr && result.value->root->cloud.valid())
    result.diagnostics.error(
        "HCP Terraform is not supported",
        "terrace has the backends local, s3 and http. Replace the \"cloud\" block by a \"backend\" "
        "block, or remove it.",
        result.value->root->cloud);
  return result;
}

}  // namespace terrace::config
