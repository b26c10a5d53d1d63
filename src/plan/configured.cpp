#include "plan/configured.h"

#include <fmt/format.h>

#include <algorithm>

#include "lang/explain.h"

namespace terrace::plan {

using lang::Value;

namespace {

constexpr size_t kInlineReach = 4;

void unique_sorted(std::vector<uint32_t>& list) {
  std::sort(list.begin(), list.end());
  list.erase(std::unique(list.begin(), list.end()), list.end());
}

lang::Path path_of(const hcl::Traversal& traversal) {
  lang::Path path{lang::PathStep::attribute(traversal.root)};
  for (const hcl::TraversalStep& step : traversal.steps) {
    if (step.kind == hcl::TraversalStep::Kind::kAttribute) {
      path.push_back(lang::PathStep::attribute(step.text));
    } else if (step.kind == hcl::TraversalStep::Kind::kStringKey) {
      path.push_back(lang::PathStep::index(Value::string(step.text)));
    } else if (std::optional<lang::Number> number = lang::Number::parse(step.text)) {
      path.push_back(lang::PathStep::index(Value::number(*number)));
    }
  }
  return path;
}

// "aws_vpc.main" or "data.aws_ami.x" of a reference, and how many of its steps that takes; empty for anything else.
std::string resource_name(const hcl::Traversal& traversal, size_t& steps) {
  size_t wanted = lang::mode_of(traversal.root) == lang::ResourceMode::kManaged ? 1 : 2;
  if (traversal.steps.size() < wanted) return {};
  std::string out = traversal.root;
  for (size_t i = 0; i < wanted; ++i) {
    if (traversal.steps[i].kind != hcl::TraversalStep::Kind::kAttribute) return {};
    out += "." + traversal.steps[i].text;
  }
  steps = wanted;
  return out;
}

}  // namespace

std::string in_module(const std::string& module, const std::string& name) {
  return module.empty() ? name : module + "." + name;
}

Diagnostics without_unknown_counts(Diagnostics diagnostics) {
  Diagnostics rest;
  for (Diagnostic& one : diagnostics.items()) {
    if (one.code != Code::kUnknownExpansion) rest.add(std::move(one));
  }
  return rest;
}

// Answers the evaluation with the values of the run.
class Configured::Bridge final : public config::ResourceValues {
 public:
  explicit Bridge(const Configured& owner) : owner_(owner) {}
  Value resource_value(const config::ModuleInstance& module, const config::Resource& resource) override {
    const std::optional<uint32_t> unit = unit_of(module, resource);
    return unit ? owner_.values_->resource_value(*unit, module.address) : Value::dynamic();
  }
  const lang::Type* object_type(const config::ModuleInstance& module, const config::Resource& resource) override {
    const std::optional<uint32_t> unit = unit_of(module, resource);
    return unit && owner_.sources_[*unit].type ? &owner_.sources_[*unit].type->implied_type : nullptr;
  }

 private:
  std::optional<uint32_t> unit_of(const config::ModuleInstance& module, const config::Resource& resource) {
    // A reference asks for the type and then for the value.
    if (last_resource_ == &resource && last_module_ == &module) return last_unit_;
    last_module_ = &module;
    last_resource_ = &resource;
    last_unit_ = owner_.find_unit(in_module(module.static_address, resource.address()));
    return last_unit_;
  }

  const config::ModuleInstance* last_module_ = nullptr;
  const config::Resource* last_resource_ = nullptr;
  std::optional<uint32_t> last_unit_;
  const Configured& owner_;
};

Configured::Configured(const config::Configuration& configuration, const config::ObjectGraph& graph,
                       std::map<std::string, Value> variables, lang::FunctionContext functions, std::string workspace,
                       schema::ProviderRegistry& providers, const Replacements* replaced)
    : configuration_(configuration),
      graph_(graph),
      variables_(std::move(variables)),
      functions_(std::move(functions)),
      workspace_(std::move(workspace)),
      registry_(providers),
      replaced_(replaced),
      bridge_(std::make_unique<Bridge>(*this)) {
  functions_.external = [&providers](const std::string& source, const std::string& name) {
    return providers.function(source, name);
  };
  collect();
}

Configured::~Configured() = default;

// ---- the shape ----

void Configured::collect() {
  const std::vector<config::Object>& objects = graph_.objects();
  unit_of_object_.assign(objects.size(), -1);
  reach_.resize(objects.size());
  types_.resize(graph_.resource_types().size());
  resources_.reserve(objects.size());
  sources_.reserve(objects.size());
  // In the graph's order everything that an object needs has been seen before it.
  for (uint32_t object : graph_.order()) {
    if (objects[object].kind == config::ObjectKind::kResource) {
      collect_resource(object);
      continue;
    }
    // Also one that no resource uses any more: objects of the state may still need its settings.
    if (objects[object].kind == config::ObjectKind::kProvider) {
      const auto& config = *static_cast<const config::ProviderConfig*>(objects[object].subject);
      provider_index(objects[object].module_path, {config.name, config.alias, config.range});
    }
    if (objects[object].kind == config::ObjectKind::kModuleCall) collect_call(object);
    std::vector<uint32_t> units = needed_units(graph_.needs(object));
    const bool is_module = objects[object].kind == config::ObjectKind::kModuleClose;
    if (units.size() > kInlineReach || is_module) {
      DesiredResource relay;
      relay.relay = true;
      relay.is_module = is_module;
      relay.config_address = relay_names_.emplace_back(fmt::format("{}.#{}", objects[object].text, object));
      relay.range = objects[object].range;
      relay.needs = std::move(units);
      units = {static_cast<uint32_t>(resources_.size())};
      resources_.push_back(std::move(relay));
      sources_.emplace_back();
    }
    reach_[object] = std::move(units);
    if (objects[object].kind == config::ObjectKind::kOutput && objects[object].module_path == 0) {
      const config::Output& output = *static_cast<const config::Output*>(objects[object].subject);
      DesiredOutput made;
      made.name = output.name;
      made.sensitive = output.sensitive;
      made.needs = reach_[object];
      made.range = output.range;
      outputs_.push_back(std::move(made));
    }
  }
  // These may name resources that come later in the order, so they wait until all are there.
  for (uint32_t unit = 0; unit < resources_.size(); ++unit) {
    if (sources_[unit].resource) replace_triggers(resources_[unit], sources_[unit].path, *sources_[unit].resource);
  }
  for (uint32_t path = 0; path < graph_.paths().size(); ++path) {
    for (const config::Import& import : graph_.paths()[path].module->imports) {
      if (const auto unit = find_unit(in_module(graph_.paths()[path].address, import.resource)))
        imports_[*unit].emplace_back(path, &import);
    }
  }
  reach_ = decltype(reach_)();
  awaited_by_call_.clear();
}

std::optional<uint32_t> Configured::find_unit(const std::string& config_address) const {
  const int64_t object = graph_.find_resource(config_address);
  if (object < 0 || unit_of_object_[object] < 0) return std::nullopt;
  return static_cast<uint32_t>(unit_of_object_[object]);
}

std::vector<uint32_t> Configured::needed_units(const std::vector<uint32_t>& objects) {
  std::vector<uint32_t> units;
  for (uint32_t object : objects) {
    if (unit_of_object_[object] >= 0)
      units.push_back(static_cast<uint32_t>(unit_of_object_[object]));
    else
      units.insert(units.end(), reach_[object].begin(), reach_[object].end());
  }
  unique_sorted(units);
  return units;
}

void Configured::collect_resource(uint32_t object) {
  const config::Object& here = graph_.objects()[object];
  const config::Resource& resource = here.resource();
  uint32_t unit = static_cast<uint32_t>(resources_.size());
  DesiredResource made;
  made.config_address = here.text;
  made.mode = resource.mode;
  made.type = resource.type;
  made.name = resource.name;
  std::optional<TypeOrigin>& type = types_[here.resource_type];
  if (!type) {
    const uint32_t provider = provider_index(here.module_path, graph_.resource_types()[here.resource_type].provider);
    type = TypeOrigin{provider, registry_.type(providers_[provider].source, made.mode, made.type)};
  }
  made.provider = type->provider;
  made.needs = needed_units(graph_.needs(object));
  const std::vector<uint32_t>& configured_by = providers_[made.provider].needs;
  made.needs.insert(made.needs.end(), configured_by.begin(), configured_by.end());
  unique_sorted(made.needs);
  made.create_before_destroy = resource.lifecycle->create_before_destroy;
  made.prevent_destroy = resource.lifecycle->prevent_destroy != nullptr;
  made.destroy = resource.lifecycle->destroy;
  made.ignore_all = resource.lifecycle->ignore_all;
  for (const hcl::Traversal& traversal : resource.lifecycle->ignore_changes)
    made.meta.edit().ignore_changes.push_back(path_of(traversal));
  made.range = resource.range;
  for (const config::Provisioner& one : *resource.provisioners)
    made.meta.edit().provisioners.push_back({one.type, one.at_destroy, one.continues, one.range});
  made.in_check = !resource.in_check->empty();
  made.has_rules = !resource.lifecycle->preconditions.empty() || !resource.lifecycle->postconditions.empty();
  if (made.mode != state::Mode::kManaged) collect_awaited(made, object);
  Source source;
  source.resource = &resource;
  source.path = here.module_path;
  source.type = type->schema;
  unit_of_object_[object] = static_cast<int32_t>(unit);
  resources_.push_back(std::move(made));
  sources_.push_back(std::move(source));
}

uint32_t Configured::provider_index(uint32_t path, const config::ProviderReference& reference) {
  uint32_t found_in = 0;
  const config::ProviderConfig* config = graph_.provider_of(path, reference, found_in);
  std::string source = graph_.provider_source(path, reference);
  std::string address = fmt::format("provider[\"{}\"]", source);
  if (config) {
    address = in_module(graph_.paths()[found_in].address, address);
    if (!config->alias.empty()) address += "." + config->alias;
  }
  auto [place, is_new] = provider_by_address_.try_emplace(address, static_cast<uint32_t>(providers_.size()));
  if (!is_new) return place->second;
  DesiredProvider made;
  made.address = std::move(address);
  made.source = std::move(source);
  if (config) {
    made.range = config->range;
    int64_t object = graph_.find(found_in, config);
    if (object >= 0) made.needs = needed_units(graph_.needs(static_cast<uint32_t>(object)));
  }
  providers_.push_back(std::move(made));
  provider_origins_.push_back({config, found_in});
  return place->second;
}

// Returns the units of the modules that `depends_on` of `object` names.
std::vector<uint32_t> Configured::named_modules(uint32_t object, const std::vector<hcl::Traversal>& depends_on) {
  std::vector<uint32_t> closes;
  for (const uint32_t need : graph_.needs(object)) {
    const config::Object& named = graph_.objects()[need];
    const auto names_it = [&named](const hcl::Traversal& traversal) {
      return traversal.root == "module" && !traversal.steps.empty() &&
             traversal.steps[0].text == static_cast<const config::ModuleCall*>(named.subject)->name;
    };
    if (named.kind == config::ObjectKind::kModuleClose && std::ranges::any_of(depends_on, names_it))
      closes.push_back(need);
  }
  return needed_units(closes);
}

std::vector<uint32_t> Configured::named_resources(uint32_t path, const std::vector<hcl::Traversal>& depends_on) const {
  std::vector<uint32_t> units;
  for (const hcl::Traversal& traversal : depends_on) {
    size_t steps = 0;
    if (const auto unit = find_unit(in_module(graph_.paths()[path].address, resource_name(traversal, steps))))
      units.push_back(*unit);
  }
  return units;
}

void Configured::collect_call(uint32_t object) {
  const config::Object& here = graph_.objects()[object];
  const auto& call = *static_cast<const config::ModuleCall*>(here.subject);
  std::vector<uint32_t> units = named_resources(here.module_path, call.depends_on);
  const std::vector<uint32_t> of_modules = named_modules(object, call.depends_on);
  units.insert(units.end(), of_modules.begin(), of_modules.end());
  awaited_by_call_[in_module(graph_.paths()[here.module_path].address, "module." + call.name)] = std::move(units);
}

void Configured::collect_awaited(DesiredResource& made, uint32_t object) {
  const config::Object& here = graph_.objects()[object];
  const std::vector<hcl::Traversal>& depends_on = *here.resource().depends_on;
  std::vector<uint32_t> named = named_resources(here.module_path, depends_on);
  std::vector<uint32_t> deep = named_modules(object, depends_on);
  if (made.mode == state::Mode::kData) {
    for (const uint32_t need : graph_.needs(object)) {
      if (unit_of_object_[need] >= 0) named.push_back(static_cast<uint32_t>(unit_of_object_[need]));
    }
    if (made.has_rules) deep = made.needs;
  }
  for (uint32_t path = here.module_path; path != 0; path = graph_.paths()[path].parent) {
    const std::vector<uint32_t>& around = awaited_by_call_[graph_.paths()[path].address];
    deep.insert(deep.end(), around.begin(), around.end());
  }
  if (!named.empty()) made.meta.edit().explicit_needs = std::move(named);
  if (!deep.empty()) made.meta.edit().deep_needs = std::move(deep);
}

void Configured::replace_triggers(DesiredResource& made, uint32_t path, const config::Resource& resource) {
  for (const hcl::Expression* expression : resource.lifecycle->replace_triggered_by) {
    // aws_vpc.main[count.index].id: an index that has to be evaluated stands between two static parts.
    MetaArguments::Trigger trigger;
    std::vector<hcl::TraversalStep> rest;
    if (expression->kind == hcl::ExpressionKind::kRelativeTraversal) {
      rest = static_cast<const hcl::RelativeTraversal*>(expression)->steps;
      expression = static_cast<const hcl::RelativeTraversal*>(expression)->source.get();
    }
    if (expression->kind == hcl::ExpressionKind::kIndex) {
      trigger.has_key = trigger.own_key = true;
      expression = static_cast<const hcl::Index*>(expression)->collection.get();
    }
    const hcl::Traversal* traversal = hcl::as_traversal(*expression);
    size_t used = 0;
    if (traversal == nullptr) continue;
    auto unit = find_unit(in_module(graph_.paths()[path].address, resource_name(*traversal, used)));
    if (!unit) continue;
    trigger.resource = *unit;
    rest.insert(rest.begin(), traversal->steps.begin() + static_cast<int64_t>(used), traversal->steps.end());
    if (!rest.empty() && rest[0].kind != hcl::TraversalStep::Kind::kAttribute) {
      trigger.has_key = true;
      if (rest[0].kind == hcl::TraversalStep::Kind::kStringKey)
        trigger.key = rest[0].text;
      else if (std::optional<lang::Number> number = lang::Number::parse(rest[0].text))
        trigger.key = number->to_int64().value_or(0);
      rest.erase(rest.begin());
    }
    if (!rest.empty()) {
      hcl::Traversal inside;
      inside.root = rest[0].text;
      inside.steps.assign(rest.begin() + 1, rest.end());
      trigger.path = path_of(inside);
    }
    made.meta.edit().replace_triggered_by.push_back(std::move(trigger));
  }
}

Repetition Configured::repetition(uint32_t resource) const {
  const config::Resource* source = sources_[resource].resource;
  if (source && source->count) return Repetition::kCount;
  if (source && source->for_each) return Repetition::kForEach;
  return Repetition::kSingle;
}

bool Configured::is_written(uint32_t resource, const std::string& name) const {
  const config::Resource* source = sources_[resource].resource;
  if (source == nullptr || source->body == nullptr) return false;
  const hcl::Body& body = *source->body;
  if (std::ranges::count(body.attribute_names(), name) + std::ranges::count(body.block_types(), name) > 0) return true;
  return std::ranges::any_of(body.partial_content({{}, {{"dynamic", {"type"}}}}).value.blocks,
                             [&](const hcl::Block& block) { return block.labels[0] == name; });
}

std::vector<Removal> Configured::removals() const {
  std::vector<Removal> removals;
  for (const config::ModulePath& path : graph_.paths()) {
    for (const config::Removed& removed : path.module->removed)
      removals.push_back({in_module(path.address, lang::traversal_text(removed.from)), removed.destroy, removed.range});
  }
  return removals;
}

Checked<std::vector<Move>> Configured::moves() const {
  Checked<std::vector<Move>> result;
  for (const config::ModulePath& path : graph_.paths()) {
    for (const config::Moved& written : path.module->moved) {
      Move move{path.address, {}, {}, written.range};
      bool whole = true;
      for (const auto& [traversal, end] : {std::pair(&written.from, &move.from), {&written.to, &move.to}}) {
        Result<state::Address, std::string> address = state::parse_address(lang::traversal_text(*traversal));
        if (address)
          *end = *std::move(address);
        else
          result.diagnostics.error("Invalid address", address.error(), traversal->range());
        whole = whole && address.ok();
      }
      if (whole && move.from.is_module() != move.to.is_module()) {
        result.diagnostics.error("Invalid \"moved\" addresses",
                                 "The \"from\" and \"to\" addresses must either both refer to resources or both refer "
                                 "to modules.",
                                 written.range);
      } else if (whole) {
        result.value.push_back(std::move(move));
      }
    }
  }
  return result;
}

// ---- the instances ----

void Configured::begin(ResourceValues& values, bool applying) {
  values_ = &values;
  functions_.pure = !applying;
  evaluation_ = std::make_unique<config::Evaluation>(configuration_, variables_, functions_, *bridge_, workspace_);
  if (replaced_) evaluation_->replace_modules(*replaced_);
  modules_.clear();
  expanded_imports_.clear();
  module_index_.clear();
  unread_checks_.clear();
  for (Source& source : sources_) source.expansions = {};
}

void Configured::resume(ResourceValues& values, bool applying) {
  if (!evaluation_) begin(values, applying);
  values_ = &values;
}

std::vector<config::ModuleInstance*> Configured::instances_of(uint32_t path, Diagnostics& diagnostics, bool* unknown) {
  if (path == 0) return {&evaluation_->root()};
  const config::ModulePath& here = graph_.paths()[path];
  std::vector<config::ModuleInstance*> instances;
  for (config::ModuleInstance* parent : instances_of(here.parent, diagnostics, unknown)) {
    config::ModuleInstance::Children& children = evaluation_->children(*parent, *here.call, diagnostics);
    if (children.expansion.kind == config::Expansion::Kind::kUnknown) {
      if (unknown) *unknown = true;
      continue;
    }
    for (const std::unique_ptr<config::ModuleInstance>& child : children.instances) {
      if (evaluation_->replacement(*child) == nullptr) instances.push_back(child.get());
    }
  }
  return instances;
}

uint32_t Configured::module_index(config::ModuleInstance* module) {
  auto [place, is_new] = module_index_.try_emplace(module, static_cast<uint32_t>(modules_.size()));
  if (is_new) modules_.push_back(module);
  return place->second;
}

bool Configured::has_module(const std::string& module) {
  config::ModuleInstance* place = &evaluation_->root();
  for (const state::ModuleStep& step : state::module_steps(module)) {
    Diagnostics of_others;
    const auto& children = evaluation_->children(*place, place->module->calls.at(step.name), of_others);
    const std::optional<size_t> index = children.expansion.find(step.key);
    if (!index) return false;
    place = children.instances[*index].get();
  }
  return true;
}

Checked<Expansion> Configured::expand(uint32_t resource) {
  bool unknown = false;
  return expand_known(resource, unknown);
}

Checked<Expansion> Configured::expand_known(uint32_t resource, bool& unknown) {
  Checked<Expansion> result;
  Source& source = sources_[resource];
  if (!source.resource) return result;
  if (resources_[resource].has_rules) evaluation_->expanded(std::string(resources_[resource].config_address));
  for (config::ModuleInstance* module : instances_of(source.path, result.diagnostics, &unknown)) {
    config::Expansion expansion =
        evaluation_->expand(source.resource->count, source.resource->for_each, *module, result.diagnostics);
    unknown = unknown || expansion.kind == config::Expansion::Kind::kUnknown;
    if (result.diagnostics.has_errors() || unknown) continue;
    uint32_t index = module_index(module);
    if (result.value.instances.empty()) result.value.instances.reserve(expansion.size());
    for (size_t i = 0; i < expansion.size(); ++i) result.value.instances.push_back({index, expansion.key(i)});
    if (expansion.kind != config::Expansion::Kind::kSingle)
      source.expansions.edit()[module->address] = std::move(expansion);
  }
  return result;
}

}  // namespace terrace::plan
