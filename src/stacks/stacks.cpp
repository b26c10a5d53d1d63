#include "stacks/stacks.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "apply/directory_view.h"
#include "config/evaluation.h"
#include "config/file_names.h"
#include "hcl/native_body.h"

namespace terrace::stacks {

namespace {

// Nothing of AWS is needed to tell where another state lies.
class NoResources final : public config::ResourceValues {
 public:
  lang::Value resource_value(const config::ModuleInstance&, const config::Resource&) override {
    return lang::Value::dynamic();
  }
};

// The stack vpc keeps its NAT gateway while private nodes of an earlier topology run, which only AWS knows. Without
// such nodes, the topology alone decides.
class NoRunningNodes final : public config::ResourceValues {
 public:
  explicit NoRunningNodes(const Stack& stack) : is_vpc_(stack.name == "vpc") {}
  lang::Value resource_value(const config::ModuleInstance&, const config::Resource& resource) override {
    return is_vpc_ && resource.address() == "data.aws_instances.nodes" ? lang::Value::tuple({})
                                                                       : lang::Value::dynamic();
  }

 private:
  bool is_vpc_;
};

void add_resource_addresses(const config::Module& module, const std::string& prefix, std::set<std::string>& addresses) {
  for (const auto& [address, resource] : module.resources) addresses.insert(prefix + resource.address());
  for (const auto& [name, call] : module.calls) {
    if (call.module != nullptr) add_resource_addresses(*call.module, prefix + "module." + name + ".", addresses);
  }
}

class Finder {
 public:
  Finder(FileSystem& files, state::Backends& backends, const std::map<std::string, std::string>& environment,
         const std::vector<config::VariableOption>& options, std::map<std::string, Stack>& stacks,
         Diagnostics& diagnostics)
      : files_(files),
        backends_(backends),
        environment_(environment),
        options_(options),
        stacks_(stacks),
        diagnostics_(diagnostics) {}

  void find() {
    Result<std::vector<DirectoryEntry>, FileError> entries = files_.list("stacks");
    if (!entries) {
      diagnostics_.error(
          "Not a cluster directory",
          fmt::format("{}. Change to a directory that \"terrace new\" created.", entries.error().message));
      return;
    }
    for (const DirectoryEntry& entry : *entries) {
      if (entry.is_directory && has_configuration("stacks/" + entry.name)) load(entry.name);
    }
    if (stacks_.empty())
      diagnostics_.error("No stacks", "No folder under stacks/ contains configuration files (*.tf).");
    if (diagnostics_.has_errors()) return;
    for (auto& [name, stack] : stacks_) dependencies(stack);
  }

 private:
  // Whether a data source is read at all, by its count.
  enum class Use : uint8_t { kNo, kUnknown, kYes };

  bool has_configuration(const std::string& directory) {
    Result<std::vector<DirectoryEntry>, FileError> entries = files_.list(directory);
    if (!entries) return false;
    return std::any_of(entries->begin(), entries->end(),
                       [](const DirectoryEntry& entry) { return config::is_configuration_file(entry.name); });
  }

  void load(const std::string& name) {
    Stack stack;
    stack.name = name;
    stack.directory = "stacks/" + name;
    Checked<std::shared_ptr<config::Configuration>> loaded =
        config::load_configuration(files_, stack.directory, backends_.data_directory());
    diagnostics_.append(std::move(loaded.diagnostics));
    stack.configuration = std::move(loaded.value);
    if (stack.configuration && stack.configuration->root != nullptr) {
      apply::DirectoryView own_files(files_, stack.directory);
      Checked<state::BackendChoice> backend = backends_.configured(own_files, *stack.configuration->root);
      diagnostics_.append(std::move(backend.diagnostics));
      backends_.complete(backend.value, backends_.recorded(own_files).value);  // what is wrong there, opening it says
      stack.state = state_of(stack, backend.value);
      if (backend.value.type == "s3") {
        const lang::Value profile = backend.value.settings.attribute("profile");
        stack.profile = profile.has_content() ? profile.as_string() : std::string();
      }
    }
    stacks_.emplace(name, std::move(stack));
  }

  // The name of the state that a choice of the stack's means.
  std::string state_of(const Stack& stack, const state::BackendChoice& choice) const {
    const std::string name = backends_.state_name(choice, state::kDefaultWorkspace);
    if (choice.type != "local") return name;
    // path.module is the stack's folder as seen from here; a bare relative path starts in the stack's own.
    return clean_path(name.starts_with("stacks/") ? name : join_path(stack.directory, name));
  }

  void dependencies(Stack& stack) {
    if (!stack.configuration || stack.configuration->root == nullptr) return;
    NoResources resources;
    lang::FunctionContext functions;
    functions.files = &files_;
    // Wrong values are reported by the commands that use them.
    std::vector<SourceFilePtr> sources;
    Checked<std::map<std::string, lang::Value>> values = config::collect_variables(
        files_, *stack.configuration->root, variable_sources(stack, environment_, options_), sources);
    add_named_balancers(stack, values.value);
    config::Evaluation evaluation(*stack.configuration, std::move(values.value), functions, resources, "default");
    for (const auto& [address, resource] : stack.configuration->root->resources) {
      if (resource.mode != config::ResourceMode::kData || resource.type != "terraform_remote_state") continue;
      Diagnostics problems;
      if (resource.for_each == nullptr) {
        const config::Expansion count = evaluation.expand(resource.count, nullptr, evaluation.root(), problems);
        Use use = count.count == 0 ? Use::kNo : Use::kYes;
        if (count.kind == config::Expansion::Kind::kUnknown) use = Use::kUnknown;
        read_source(stack, resource, evaluation, {}, use);
        continue;
      }
      const config::Expansion each = evaluation.expand(nullptr, resource.for_each, evaluation.root(), problems);
      // Where the keys are not known, neither is a place that is made of them.
      const lang::Value any = lang::Value::dynamic();
      if (each.kind == config::Expansion::Kind::kUnknown)
        read_source(stack, resource, evaluation, {.each_value = &any}, Use::kYes);
      for (const auto& [name, value] : each.each) {
        const config::InstanceKey key = name;
        read_source(stack, resource, evaluation, {.key = &key, .each_value = &value}, Use::kYes);
      }
    }
    std::sort(stack.needs.begin(), stack.needs.end());
    stack.needs.erase(std::unique(stack.needs.begin(), stack.needs.end()), stack.needs.end());
  }

  // In directories of 83f99f6 and d128274, admiral names its load balancers and does not read their states.
  void add_named_balancers(Stack& stack, const std::map<std::string, lang::Value>& values) const {
    const auto named = values.find("admiral_load_balancers");
    if (stack.name != "admiral" || named == values.end() || !named->second.has_content() ||
        named->second.type() != lang::Type::list(lang::Type::string()))
      return;
    for (const lang::Value& service : named->second.elements()) {
      if (service.has_content() && stacks_.contains("elb-" + service.as_string()))
        stack.needs.push_back("elb-" + service.as_string());
    }
  }

  void read_source(Stack& stack, const config::Resource& resource, config::Evaluation& evaluation,
                   const config::InstanceContext& instance, Use use) {
    const std::string address = resource.address();
    static const hcl::BodySchema kSchema = {{{"backend", false}, {"config", false}}, {}};
    Checked<hcl::BodyContent> content = resource.body->partial_content(kSchema);
    const hcl::Attribute* backend = content.value.find("backend");
    const hcl::Attribute* config = content.value.find("config");
    if (backend == nullptr || config == nullptr) return;
    Diagnostics problems;
    lang::Value type = evaluation.evaluate(*backend->expression, evaluation.root(), instance, problems);
    lang::Value settings = evaluation.evaluate(*config->expression, evaluation.root(), instance, problems);
    if (problems.has_errors() || !type.has_content() || !settings.has_content()) return;
    Checked<state::BackendChoice> choice = backends_.choice_of(type.as_string(), settings);
    if (choice.diagnostics.has_errors()) return;  // the plan says it at its place
    const char* unknown = unknown_part(choice.value);
    if (unknown != nullptr && use == Use::kNo) return;
    if (unknown != nullptr && resource.for_each != nullptr) {
      diagnostics_.warning(
          "Unknown dependency",
          fmt::format(
              "The {} of {} in the stack {} is not known before a plan, so terrace can't tell which stacks this one "
              "needs. If it reads stacks of this cluster, use fixed values, such as for_each = toset([\"vpc\"]).",
              unknown, address, stack.name),
          resource.for_each->range);
      return;
    }
    if (unknown != nullptr) {
      diagnostics_.error("Unknown dependency",
                         fmt::format("The {} of {} in the stack {} is not known before a plan, so terrace can't tell "
                                     "which stacks this one needs. Use a fixed value, such as "
                                     "\"${{path.module}}/../vpc/terraform.tfstate\".",
                                     unknown, address, stack.name),
                         config->expression->range);
      return;
    }
    add_need(stack, address, instance.key ? std::get<std::string>(*instance.key) : "", state_of(stack, choice.value),
             config->expression->range, use);
  }

  // The argument without which nobody can tell which state is meant; null where it is known.
  static const char* unknown_part(const state::BackendChoice& choice) {
    for (const char* name : {"path", "bucket", "key"}) {
      const lang::Value* value = choice.settings.find_attribute(name);
      if (value != nullptr && !value->is_known()) return name;
    }
    return nullptr;
  }

  void add_need(Stack& stack, const std::string& address, const std::string& key, const std::string& state,
                const SourceRange& range, Use use) {
    auto found =
        std::find_if(stacks_.begin(), stacks_.end(), [&](const auto& each) { return each.second.state == state; });
    // A file where a stack has it by default means that stack, wherever its state is.
    std::string name = found == stacks_.end() ? default_owner(state) : found->first;
    if (name.empty()) {
      stack.reads[address][key] = "";
      return;
    }
    const bool exists = stacks_.contains(name);
    if (exists || use != Use::kYes) {
      if (exists && use != Use::kNo && name != stack.name) stack.needs.push_back(name);
      stack.reads[address][key] = std::move(name);
      return;
    }
    std::string known;
    for (const auto& [each, other] : stacks_) known += (known.empty() ? "" : ", ") + each;
    diagnostics_.error("Missing stack",
                       fmt::format("{} in the stack {} reads the state of the stack \"{}\", but there are no "
                                   "configuration files in stacks/{}. The stacks are: {}.",
                                   address, stack.name, name, name, known),
                       range);
  }

  // "vpc" of "stacks/vpc/terraform.tfstate"; empty for any other place.
  static std::string default_owner(const std::string& state) {
    const std::string_view beginning = "stacks/", ending = "/terraform.tfstate";
    if (!state.starts_with(beginning) || !state.ends_with(ending)) return {};
    std::string name = state.substr(beginning.size(), state.size() - beginning.size() - ending.size());
    return name.find('/') == std::string::npos ? name : std::string();
  }

  FileSystem& files_;
  state::Backends& backends_;
  const std::map<std::string, std::string>& environment_;
  const std::vector<config::VariableOption>& options_;
  std::map<std::string, Stack>& stacks_;
  Diagnostics& diagnostics_;
};

// Depth first; a circle is told by the stacks on it.
class Sorter {
 public:
  Sorter(const std::map<std::string, Stack>& stacks, std::vector<std::string>& order, Diagnostics& diagnostics)
      : stacks_(stacks), order_(order), diagnostics_(diagnostics) {}
  void visit(const std::string& name) {
    if (done_.count(name) != 0) return;
    auto open = std::find(path_.begin(), path_.end(), name);
    if (open != path_.end()) {
      std::string circle;
      for (auto at = open; at != path_.end(); ++at) circle += *at + " → ";
      diagnostics_.error("Dependency cycle between stacks",
                         fmt::format("Each of these stacks reads the state of the next one, and the last reads that of "
                                     "the first: {}{}. Remove one of the terraform_remote_state data sources.",
                                     circle, name));
      return;
    }
    path_.push_back(name);
    for (const std::string& needed : stacks_.at(name).needs) visit(needed);
    path_.pop_back();
    if (done_.insert(name).second) order_.push_back(name);
  }

 private:
  const std::map<std::string, Stack>& stacks_;
  std::vector<std::string>& order_;
  Diagnostics& diagnostics_;
  std::vector<std::string> path_;
  std::set<std::string> done_;
};

}  // namespace

config::VariableSources variable_sources(const Stack& stack, const std::map<std::string, std::string>& environment,
                                         const std::vector<config::VariableOption>& options) {
  config::VariableSources sources;
  sources.directory = stack.directory;
  for (const auto& [variable, value] : environment) sources.environment.emplace_back(variable, value);
  sources.options.push_back({config::VariableOption::Kind::kFile, kValuesFile});
  sources.options.insert(sources.options.end(), options.begin(), options.end());
  sources.undeclared_allowed = true;
  return sources;
}

std::set<std::string> absent_resources(FileSystem& files, const Stack& stack,
                                       const std::map<std::string, std::string>& environment,
                                       const std::vector<config::VariableOption>& options) {
  NoRunningNodes resources(stack);
  lang::FunctionContext functions;
  functions.files = &files;
  std::vector<SourceFilePtr> sources;
  Checked<std::map<std::string, lang::Value>> values = config::collect_variables(
      files, *stack.configuration->root, variable_sources(stack, environment, options), sources);
  // Wrong values are reported by the commands that use them. Defaults must not stand in for them here.
  if (values.diagnostics.has_errors()) return {};
  config::Evaluation evaluation(*stack.configuration, std::move(values.value), functions, resources, "default");
  std::set<std::string> absent;
  add_resource_addresses(*stack.configuration->root, "", absent);
  Diagnostics ignored;
  for (config::ModuleInstance* module : evaluation.all_instances(ignored)) {
    const std::string prefix = module->static_address.empty() ? "" : module->static_address + ".";
    for (const auto& [address, resource] : module->module->resources) {
      if (evaluation.expand(resource.count, resource.for_each, *module, ignored).size() > 0)
        absent.erase(prefix + resource.address());
    }
  }
  return absent;
}

Checked<StackGraph> find_stacks(FileSystem& files, state::Backends& backends,
                                const std::map<std::string, std::string>& environment,
                                const std::vector<config::VariableOption>& options) {
  Checked<StackGraph> result;
  Finder(files, backends, environment, options, result.value.stacks_, result.diagnostics).find();
  if (result.diagnostics.has_errors()) return result;
  Sorter sorter(result.value.stacks_, result.value.order_, result.diagnostics);
  for (const auto& [name, stack] : result.value.stacks_) {
    sorter.visit(name);
    if (result.diagnostics.has_errors()) break;
  }
  return result;
}

Checked<std::vector<std::string>> StackGraph::select(const std::vector<std::string>& names, bool only,
                                                     bool dependents) const {
  Checked<std::vector<std::string>> result;
  bool all = names.empty() || std::find(names.begin(), names.end(), "all") != names.end();
  std::set<std::string> wanted;
  std::string known;
  for (const auto& [name, stack] : stacks_) known += (known.empty() ? "" : ", ") + name;
  for (const std::string& name : names) {
    if (name == "all") continue;
    if (stacks_.count(name) == 0) {
      result.diagnostics.error("Unknown stack",
                               fmt::format("There is no stack \"{}\".{} The stacks of this cluster are: {}.", name,
                                           hcl::did_you_mean(name, order_), known));
    }
    wanted.insert(name);
  }
  if (result.diagnostics.has_errors()) return result;
  if (all) wanted.insert(order_.begin(), order_.end());
  if (!only && !dependents) {
    for (auto name = order_.rbegin(); name != order_.rend(); ++name) {
      if (wanted.count(*name) != 0) wanted.insert(stacks_.at(*name).needs.begin(), stacks_.at(*name).needs.end());
    }
  }
  if (!only && dependents) {
    for (const std::string& name : order_) {
      for (const std::string& needed : stacks_.at(name).needs) {
        if (wanted.count(needed) != 0) wanted.insert(name);
      }
    }
  }
  for (const std::string& name : order_) {
    if (wanted.count(name) != 0) result.value.push_back(name);
  }
  return result;
}

}  // namespace terrace::stacks
