#include "config/object_graph.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <unordered_map>

#include <fmt/format.h>

#include "diag/location.h"

namespace terrace::config {

namespace {

// Calls `found` for all that a body refers to, blocks inside included.
void for_each_body_traversal(const hcl::Body& body, const std::function<void(const hcl::Traversal&)>& found) {
  body.for_each_expression(
      [&found](const std::string&, const hcl::Expression& expression) { hcl::for_each_traversal(expression, found); });
}

}  // namespace

class GraphBuilder {
 public:
  explicit GraphBuilder(const Configuration& configuration) : configuration_(configuration) {}

  Checked<ObjectGraph> build() {
    graph_.paths_.push_back(ModulePath{configuration_.root, 0, nullptr, ""});
    for (uint32_t path = 0; path < graph_.paths_.size(); ++path) add_objects(path);
    graph_.objects_.shrink_to_fit();
    // Those of one module are in order.
    if (graph_.paths_.size() > 1)
      std::ranges::sort(graph_.resources_, {},
                        [this](uint32_t index) { return std::string_view(graph_.objects_[index].text); });
    by_text_.reserve(graph_.objects_.size());
    for (uint32_t index = 0; index < graph_.objects_.size(); ++index)
      by_text_.emplace(graph_.objects_[index].text, index);
    graph_.needs_.resize(graph_.objects_.size());
    for (uint32_t index = 0; index < graph_.objects_.size(); ++index) add_references(index);
    // A resource that is imported needs what its id is made of.
    for (uint32_t path = 0; path < graph_.paths_.size(); ++path) {
      for (const Import& import : graph_.paths_[path].module->imports) {
        auto resource = by_text_.find(in(graph_.paths_[path], import.resource));
        if (resource == by_text_.end()) continue;
        references(resource->second, path, import.id);
        references(resource->second, path, import.for_each);
      }
    }
    for (std::vector<uint32_t>& needs : graph_.needs_) {
      std::sort(needs.begin(), needs.end());
      needs.erase(std::unique(needs.begin(), needs.end()), needs.end());
    }
    sort();
    return {std::move(graph_), std::move(diagnostics_)};
  }

 private:
  static std::string in(const ModulePath& path, const std::string& name) {
    return path.address.empty() ? name : path.address + "." + name;
  }

  void add(ObjectKind kind, uint32_t path, const void* subject, const SourceRange& range, std::string text) {
    graph_.objects_.push_back(Object{kind, path, 0, subject, range, std::move(text)});
  }

  void add_objects(uint32_t path) {
    const Module& module = *graph_.paths_[path].module;
    std::string address = graph_.paths_[path].address;
    auto named = [&](const std::string& name) { return address.empty() ? name : address + "." + name; };
    for (const auto& [name, variable] : module.variables)
      add(ObjectKind::kVariable, path, &variable, variable.range, named("var." + name));
    for (const auto& [name, local] : module.locals)
      add(ObjectKind::kLocal, path, &local, local.range, named("local." + name));
    for (const auto& [name, output] : module.outputs)
      add(ObjectKind::kOutput, path, &output, output.range, named("output." + name));
    for (const ProviderConfig& provider : module.providers) {
      add(ObjectKind::kProvider, path, &provider, provider.range,
          named("provider." + provider.name + (provider.alias.empty() ? "" : "." + provider.alias)));
    }
    std::map<std::tuple<ResourceMode, std::string_view, std::string>, uint32_t> types;
    for (const auto& [key, resource] : module.resources) {
      const auto [type, is_new] =
          types.try_emplace({resource.mode, resource.type, resource.provider ? resource.provider->text() : ""},
                            static_cast<uint32_t>(graph_.resource_types_.size()));
      if (is_new) graph_.resource_types_.push_back({path, &resource, resource.provider_reference()});
      add(ObjectKind::kResource, path, &resource, resource.range, named(key));
      graph_.objects_.back().resource_type = type->second;
      graph_.resources_.push_back(static_cast<uint32_t>(graph_.objects_.size() - 1));
    }
    for (const auto& [name, check] : module.checks)
      add(ObjectKind::kCheck, path, &check, check.range, named("check." + name));
    for (const auto& [name, call] : module.calls) {
      std::string text = named("module." + name);
      add(ObjectKind::kModuleCall, path, &call, call.range, text + " (expand)");
      add(ObjectKind::kModuleClose, path, &call, call.range, text);
      if (call.module != nullptr) graph_.paths_.push_back(ModulePath{call.module, path, &call, text});
    }
  }

  void need(uint32_t from, const std::string& text) {
    auto found = by_text_.find(text);
    if (found != by_text_.end() && found->second != from) graph_.needs_[from].push_back(found->second);
  }
  // An edge from an object to itself is a cycle, too, when the object refers to itself.
  void need_reference(uint32_t from, const std::string& text) {
    auto found = by_text_.find(text);
    if (found != by_text_.end()) graph_.needs_[from].push_back(found->second);
  }

  void references(uint32_t from, uint32_t path, const hcl::Expression* expression) {
    if (expression == nullptr) return;
    hcl::for_each_traversal(*expression, [&](const hcl::Traversal& traversal) { reference(from, path, traversal); });
  }

  void rules(uint32_t from, uint32_t path, const std::vector<CheckRule>& rules) {
    const Object& object = graph_.objects_[from];
    for (const CheckRule& rule : rules) {
      for (const hcl::Expression* expression : {rule.condition, rule.error_message}) {
        hcl::for_each_traversal(*expression, [&](const hcl::Traversal& traversal) {
          // A variable's own validation refers to it.
          bool itself = object.kind == ObjectKind::kVariable && traversal.root == "var" && !traversal.steps.empty() &&
                        traversal.steps[0].text == static_cast<const Variable*>(object.subject)->name;
          if (!itself && traversal.root != "self") reference(from, path, traversal);
        });
      }
    }
  }

  void reference(uint32_t from, uint32_t path, const hcl::Traversal& traversal, bool depends_on = false) {
    const ModulePath& place = graph_.paths_[path];
    const std::string& root = traversal.root;
    auto step = [&](std::size_t i) {
      return i < traversal.steps.size() && traversal.steps[i].kind == hcl::TraversalStep::Kind::kAttribute
                 ? traversal.steps[i].text
                 : std::string();
    };
    if (depends_on) check_dependency(traversal, place);
    if (root == "var" || root == "local") {
      need_reference(from, in(place, root + "." + step(0)));
    } else if (root == "module") {
      module_reference(from, path, traversal, depends_on);
    } else if (root == "each" || root == "count" || root == "path" || root == "terraform" || root == "self") {
      return;
    } else {
      std::string address = root + "." + step(0);
      if (lang::mode_of(root) != ResourceMode::kManaged) address += "." + step(1);
      if (root == "resource") address = step(0) + "." + step(1);
      const auto named = by_text_.find(in(place, address));
      if (named == by_text_.end() || graph_.objects_[named->second].kind != ObjectKind::kResource) {
        if (depends_on) undeclared(traversal, place, address);
        return;
      }
      const std::string& check = *graph_.objects_[named->second].resource().in_check;
      if (!check.empty() && graph_.objects_[from].text != in(place, "check." + check)) {
        diagnostics_.error("Reference to scoped resource",
                           fmt::format("{} is declared inside the block check \"{}\", and only that block can refer to "
                                       "it.",
                                       address, check),
                           named_range(traversal));
      }
      graph_.needs_[from].push_back(named->second);
      if (named->second == from) self_references_.emplace(from, named_range(traversal));
    }
  }

  // An entry of depends_on names a whole object. The caller reports undeclared resources and modules.
  void check_dependency(const hcl::Traversal& traversal, const ModulePath& place) {
    const std::string& root = traversal.root;
    if (root == "module" || traversal.steps.empty()) return;
    const std::string& name = traversal.steps[0].text;
    const bool is_value = root == "var" || root == "local";
    if (is_value ? traversal.steps.size() > 1 : named_range(traversal).end != traversal.range().end) {
      diagnostics_.error("Invalid depends_on reference",
                         "depends_on refers to whole objects, such as resources. Remove the attribute from this "
                         "reference.",
                         traversal.range());
    } else if (is_value && !by_text_.contains(in(place, root + "." + name))) {
      diagnostics_.error(
          Code::kUndeclared,
          root == "var" ? "Reference to undeclared input variable" : "Reference to undeclared local value",
          fmt::format("{}.{} has not been declared.", root, name), traversal.range());
    }
  }

  // The address in front of a traversal to a resource's attributes.
  static SourceRange named_range(const hcl::Traversal& traversal) {
    std::size_t last = lang::mode_of(traversal.root) != ResourceMode::kManaged || traversal.root == "resource" ? 1 : 0;
    const std::vector<hcl::TraversalStep>& steps = traversal.steps;
    if (last + 1 < steps.size() && steps[last + 1].kind != hcl::TraversalStep::Kind::kAttribute) ++last;
    return last < steps.size() ? between(traversal.root_range, steps[last].range) : traversal.range();
  }

  void undeclared(const hcl::Traversal& traversal, const ModulePath& place, const std::string& address) {
    const ResourceMode mode = lang::mode_of(traversal.root);
    const std::size_t prefix = std::string_view(mode_prefix(mode)).size();
    std::string type = address.substr(prefix, address.rfind('.') - prefix);
    diagnostics_.error(
        Code::kUndeclared, "Reference to undeclared resource",
        fmt::format("{} resource \"{}\" \"{}\" has not been declared in {}.", with_article(mode), type,
                    address.substr(address.rfind('.') + 1), place.address.empty() ? "the root module" : place.address),
        traversal.range());
  }

  // module.x.out needs that output. The module as a whole, and any use in depends_on, needs everything inside.
  void module_reference(uint32_t from, uint32_t path, const hcl::Traversal& traversal, bool depends_on) {
    const ModulePath& place = graph_.paths_[path];
    std::string name = traversal.steps.empty() ? "" : traversal.steps[0].text;
    auto call = place.module->calls.find(name);
    if (call == place.module->calls.end() && depends_on) {
      diagnostics_.error(Code::kUndeclared, "Reference to undeclared module",
                         fmt::format("No module call named \"{}\" is declared in {}.", name,
                                     place.address.empty() ? "the root module" : place.address),
                         traversal.range());
    }
    if (call == place.module->calls.end() || call->second.module == nullptr) return;
    std::string module_text = in(place, "module." + name);
    if (depends_on) return need_reference(from, module_text);
    need_reference(from, module_text + " (expand)");
    const std::string* output = nullptr;
    for (std::size_t i = 1; i < traversal.steps.size(); ++i) {
      if (traversal.steps[i].kind != hcl::TraversalStep::Kind::kAttribute) continue;
      output = &traversal.steps[i].text;
      break;
    }
    if (output != nullptr && call->second.module->outputs.count(*output) != 0) {
      const std::string& instead = call->second.module->outputs.at(*output).deprecated;
      if (!instead.empty()) {
        diagnostics_.warning("Deprecated value used",
                             fmt::format("The deprecation originates from {}.{}\n\n{}", module_text, *output, instead),
                             traversal.range());
      }
      return need_reference(from, module_text + ".output." + *output);
    }
    need_reference(from, module_text);
  }

  void add_references(uint32_t index) {
    const Object& object = graph_.objects_[index];
    uint32_t path = object.module_path;
    const ModulePath& place = graph_.paths_[path];
    // Everything in a called module needs to know its instances.
    if (place.call != nullptr) need(index, place.address + " (expand)");
    switch (object.kind) {
      case ObjectKind::kVariable: {
        const auto& variable = *static_cast<const Variable*>(object.subject);
        rules(index, path, variable.validations);
        if (place.call == nullptr) return;
        auto argument = place.call->arguments.find(variable.name);
        if (argument != place.call->arguments.end()) references(index, place.parent, argument->second.expression);
        return;
      }
      case ObjectKind::kLocal:
        return references(index, path, static_cast<const Local*>(object.subject)->expression);
      case ObjectKind::kOutput: {
        const auto& output = *static_cast<const Output*>(object.subject);
        references(index, path, output.expression);
        for (const hcl::Traversal& traversal : output.depends_on) reference(index, path, traversal, true);
        return rules(index, path, output.preconditions);
      }
      case ObjectKind::kModuleCall: {
        const auto& call = *static_cast<const ModuleCall*>(object.subject);
        references(index, path, call.count);
        references(index, path, call.for_each);
        for (const hcl::Traversal& traversal : call.depends_on) reference(index, path, traversal, true);
        return;
      }
      case ObjectKind::kModuleClose:
        return close_module(index, object);
      case ObjectKind::kProvider:
        return for_each_body_traversal(*static_cast<const ProviderConfig*>(object.subject)->body,
                                       [&](const hcl::Traversal& traversal) { reference(index, path, traversal); });
      case ObjectKind::kCheck:
        return rules(index, path, static_cast<const Check*>(object.subject)->asserts);
      case ObjectKind::kResource:
        return resource_references(index, object.resource(), path);
    }
  }

  void close_module(uint32_t index, const Object& object) {
    need(index, object.text + " (expand)");
    const auto& call = *static_cast<const ModuleCall*>(object.subject);
    if (call.module == nullptr) return;
    for (const auto& [name, resource] : call.module->resources) need(index, object.text + "." + name);
    for (const auto& [name, output] : call.module->outputs) need(index, object.text + ".output." + name);
    for (const auto& [name, variable] : call.module->variables) need(index, object.text + ".var." + name);
    for (const auto& [name, local] : call.module->locals) need(index, object.text + ".local." + name);
    for (const auto& [name, inner] : call.module->calls) need(index, object.text + ".module." + name);
  }

  // Where the names of provisioners and connections stand: their own resource is there when they are evaluated.
  static std::set<uint32_t> places_in_provisioners(const Resource& resource) {
    static const hcl::BodySchema kSchema = {{}, {{"connection", {}}, {"provisioner", {"type"}}}};
    std::set<uint32_t> places;
    for (const hcl::Block& block : resource.body->partial_content(kSchema).value.blocks) {
      for_each_body_traversal(*block.body,
                              [&](const hcl::Traversal& traversal) { places.insert(traversal.root_range.start); });
    }
    return places;
  }

  // Does `reference` in this module stand for the root's configuration of a provider without an alias, passed down by
  // the calls? That needs no block.
  bool is_default_provider(uint32_t path, const ProviderReference& written) const {
    for (const ProviderReference* reference = &written;; path = graph_.paths_[path].parent) {
      const ModuleCall* call = graph_.paths_[path].call;
      if (call == nullptr) return reference->alias.empty();
      auto passed = call->providers.find(reference->text());
      if (passed == call->providers.end()) return reference->alias.empty();
      reference = &passed->second;
    }
  }

  void resource_references(uint32_t index, const Resource& resource, uint32_t path) {
    const bool single = resource.count == nullptr && resource.for_each == nullptr;
    for_each_body_traversal(*resource.body, [&](const hcl::Traversal& traversal) {
      if (traversal.root == "self") return;
      const bool itself = !traversal.steps.empty() && traversal.root == resource.type &&
                          traversal.steps[0].text == resource.name && resource.mode == ResourceMode::kManaged;
      if (itself && single && places_in_provisioners(resource).contains(traversal.root_range.start)) return;
      reference(index, path, traversal);
    });
    for (const hcl::Traversal& traversal : *resource.depends_on) reference(index, path, traversal, true);
    // In JSON these are strings, which the body does not show as references.
    if (resource.range.file->path.ends_with(".json")) {
      for (const hcl::Expression* trigger : resource.lifecycle->replace_triggered_by) references(index, path, trigger);
    }
    uint32_t found_in = 0;
    const ProviderReference& wanted = graph_.resource_types_[graph_.objects_[index].resource_type].provider;
    const ProviderConfig* provider = graph_.provider_of(path, wanted, found_in);
    if (provider != nullptr) {
      need(index, in(graph_.paths_[found_in],
                     "provider." + provider->name + (provider->alias.empty() ? "" : "." + provider->alias)));
    } else if (!is_default_provider(path, wanted)) {
      diagnostics_.error(
          "Provider configuration not present",
          fmt::format("{} uses the provider configuration {}, but {} has no provider \"{}\" block with alias = \"{}\", "
                      "and its module call does not pass one in the argument \"providers\".",
                      graph_.objects_[index].text, wanted.text(),
                      path == 0 ? "the root module" : graph_.paths_[path].address, wanted.name, wanted.alias),
          resource.provider_reference().range);
    }
  }

  // Depth first; a cycle is told by the objects on it.
  void sort() {
    enum : uint8_t { kNew, kOpen, kDone };
    std::vector<uint8_t> state(graph_.objects_.size(), kNew);
    struct Frame {
      uint32_t object;
      std::size_t next;
    };
    std::vector<Frame> stack;
    for (uint32_t start = 0; start < graph_.objects_.size(); ++start) {
      if (state[start] != kNew) continue;
      stack.push_back({start, 0});
      state[start] = kOpen;
      while (!stack.empty()) {
        Frame& frame = stack.back();
        const std::vector<uint32_t>& needs = graph_.needs_[frame.object];
        if (frame.next == needs.size()) {
          state[frame.object] = kDone;
          graph_.order_.push_back(frame.object);
          stack.pop_back();
          continue;
        }
        uint32_t next = needs[frame.next++];
        if (state[next] == kNew) {
          state[next] = kOpen;
          stack.push_back({next, 0});
        } else if (state[next] == kOpen) {
          std::vector<uint32_t> cycle;
          for (const Frame& each : stack) {
            if (!cycle.empty() || each.object == next) cycle.push_back(each.object);
          }
          report_cycle(cycle);
        }
      }
    }
  }

  void report_cycle(const std::vector<uint32_t>& cycle) {
    const Object& first = graph_.objects_[cycle[0]];
    if (cycle.size() == 1) {
      diagnostics_.error("Self-referential block",
                         fmt::format("Configuration for {} may not refer to itself.", first.text),
                         self_references_.count(cycle[0]) != 0 ? self_references_.at(cycle[0]) : first.range);
      return;
    }
    std::string names;
    for (uint32_t each : cycle) names += (names.empty() ? "" : ", ") + graph_.objects_[each].text;
    std::string path = first.text;
    std::string places;
    for (std::size_t i = 0; i < cycle.size(); ++i) {
      const Object& object = graph_.objects_[cycle[i]];
      path += " → " + graph_.objects_[cycle[(i + 1) % cycle.size()]].text;
      places += fmt::format("\n  {} ({})", object.text, file_and_line(object.range));
    }
    diagnostics_.error(
        "Cycle: " + names,
        fmt::format("Each of these depends on the next one, and the last one depends on the first: {}.\n{}\n\nRemove "
                    "one of these references, for example by moving the shared expression into a local value.",
                    path, places),
        first.range);
  }

  const Configuration& configuration_;
  ObjectGraph graph_;
  std::unordered_map<std::string_view, uint32_t> by_text_;  // of the objects
  Diagnostics diagnostics_;
  std::map<uint32_t, SourceRange> self_references_;  // where objects name themselves
};

Checked<ObjectGraph> build_object_graph(const Configuration& configuration) {
  return GraphBuilder(configuration).build();
}

int64_t ObjectGraph::find(uint32_t module_path, const void* subject) const {
  for (std::size_t i = 0; i < objects_.size(); ++i) {
    if (objects_[i].module_path == module_path && objects_[i].subject == subject) return static_cast<int64_t>(i);
  }
  return -1;
}

int64_t ObjectGraph::find_resource(std::string_view text) const {
  const auto found = std::ranges::lower_bound(
      resources_, text, {}, [this](uint32_t index) { return std::string_view(objects_[index].text); });
  return found != resources_.end() && objects_[*found].text == text ? int64_t{*found} : -1;
}

const ProviderConfig* ObjectGraph::provider_of(uint32_t module_path, const ProviderReference& reference,
                                               uint32_t& found_in) const {
  const ProviderReference* wanted = &reference;
  for (uint32_t path = module_path;; path = paths_[path].parent) {
    for (const ProviderConfig& provider : paths_[path].module->providers) {
      if (provider.name == wanted->name && provider.alias == wanted->alias) {
        found_in = path;
        return &provider;
      }
    }
    const ModuleCall* call = paths_[path].call;
    if (call == nullptr) return nullptr;
    auto passed = call->providers.find(wanted->text());
    if (passed != call->providers.end()) {
      wanted = &passed->second;
    } else if (!wanted->alias.empty()) {
      return nullptr;
    }
  }
}

std::string ObjectGraph::provider_source(uint32_t module_path, const ProviderReference& reference) const {
  return paths_[module_path].module->provider_source(reference.name);
}

}  // namespace terrace::config
