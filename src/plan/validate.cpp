#include "plan/validate.h"

#include <fmt/format.h>

#include <set>

#include "plan/configured.h"
#include "plan/lacking.h"
#include "plan/plan_run.h"

namespace terrace::plan {

namespace {

using lang::Value;

void place(Diagnostics& into, Diagnostics said, const SourceRange& range) {
  for (Diagnostic& diagnostic : said.items()) {
    if (!diagnostic.subject.valid()) diagnostic.subject = range;
  }
  into.append(std::move(said));
}

// Checks the first instance of every block that has one.
Diagnostics check_blocks(Configured& desired, schema::ProviderRegistry& registry) {
  Diagnostics diagnostics;
  std::map<std::string, std::unique_ptr<schema::Provider>> providers;
  for (uint32_t i = 0; i < desired.providers().size(); ++i) {
    const DesiredProvider& used = desired.providers()[i];
    std::unique_ptr<schema::Provider>& provider = providers[used.source];
    if (!provider) provider = registry.make(used.source);
    if (!provider) continue;
    Checked<Value> config = desired.evaluate_provider(i);
    if (!config.diagnostics.has_errors()) {
      config.diagnostics.append(provider->validate_provider(config.value));
    }
    place(diagnostics, std::move(config.diagnostics), used.range);
  }
  for (uint32_t unit = 0; unit < desired.resources().size(); ++unit) {
    const DesiredResource& resource = desired.resources()[unit];
    if (resource.relay) continue;
    const std::string& source = desired.providers()[resource.provider].source;
    const std::unique_ptr<schema::Provider>& provider = providers[source];
    const schema::TypeSchema* type = provider ? provider->schema().find(resource.mode, resource.type) : nullptr;
    for (const lang::Path& ignored : resource.meta->ignore_changes) {
      const std::string& name = ignored[0].name;
      if (!type || type->block.find_attribute(name) != nullptr || type->block.find_block(name) != nullptr) continue;
      diagnostics.error(
          "Unsupported attribute",
          fmt::format("This object has no argument, nested block, or exported attribute named \"{}\".", name),
          resource.range);
    }
    bool unknown = false;
    Checked<Expansion> expansion = desired.expand_known(unit, unknown);
    if (unknown) expansion.diagnostics = without_unknown_counts(std::move(expansion.diagnostics));
    place(diagnostics, std::move(expansion.diagnostics), resource.range);
    if (unknown || expansion.value.instances.empty()) continue;
    if (!provider) {
      diagnostics.append(lacking_provider(source, resource.range));
      continue;
    }
    if (!type) {
      diagnostics.append(lacking_type(provider->schema(), source, resource.mode, resource.type, resource.range));
      continue;
    }
    const DesiredInstance& first = expansion.value.instances[0];
    Checked<Value> config = desired.evaluate(unit, first);
    // Whether a resource's rules hold is the plan's to say; here they only have to make sense.
    Value self = Value::unknown(type->implied_type);
    Diagnostics rules = desired.check_request(unit, first);
    rules.append(desired.check_result(unit, first, self));
    for (Diagnostic& one : rules.items()) {
      if (one.code != Code::kPrecondition && one.code != Code::kPostcondition) config.diagnostics.add(std::move(one));
    }
    Diagnostics lacking = lacking_provisioners(resource);
    for (size_t i = 0; i < resource.meta->provisioners.size() && !lacking.has_errors(); ++i) {
      place(config.diagnostics, desired.evaluate_provisioner(unit, i, first, self).diagnostics,
            resource.meta->provisioners[i].range);
    }
    config.diagnostics.append(std::move(lacking));
    if (!config.diagnostics.has_errors()) {
      config.diagnostics.append(
          resource.mode == state::Mode::kData        ? provider->validate_data(resource.type, config.value)
          : resource.mode == state::Mode::kEphemeral ? provider->validate_ephemeral(resource.type, config.value)
                                                     : provider->validate_resource(resource.type, config.value));
    }
    place(diagnostics, std::move(config.diagnostics), resource.range);
  }
  diagnostics.append(desired.moves().diagnostics);
  diagnostics.append(desired.validate_imports());
  for (uint32_t i = 0; i < desired.outputs().size(); ++i) {
    place(diagnostics, desired.evaluate_output(i).diagnostics, desired.outputs()[i].range);
  }
  // What `check` blocks warn of is the plan's to say.
  Diagnostics rules = desired.check_modules();
  for (Diagnostic& one : rules.items()) {
    if (one.severity == Severity::kError) diagnostics.add(std::move(one));
  }
  return diagnostics;
}

bool is_wrong_name(const Diagnostic& error) {
  return error.code == Code::kNotInSchema || error.code == Code::kUndeclared;
}

// Returns the files of the root module and of the modules that it reaches through local paths.
std::set<const SourceFile*> local_files(const config::ObjectGraph& graph) {
  std::set<const SourceFile*> files;
  std::vector<bool> is_local;
  for (const config::ModulePath& path : graph.paths()) {
    is_local.push_back(path.call == nullptr || (is_local[path.parent] && path.call->source.starts_with('.')));
    if (!is_local.back()) continue;
    for (const hcl::File& file : path.module->files) files.insert(file.source.get());
  }
  return files;
}

}  // namespace

std::map<std::string, Value> unknown_variables(const config::Module& root) {
  std::map<std::string, Value> values;
  for (const auto& [name, variable] : root.variables) {
    Value value = Value::unknown(variable.constraint.type);
    values[name] = variable.sensitive ? value.with_marks(lang::Marks::kSensitive) : value;
  }
  return values;
}

Diagnostics validate(const config::Configuration& configuration, const config::ObjectGraph& graph,
                     lang::FunctionContext functions, schema::ProviderRegistry& registry) {
  Configured desired(configuration, graph, unknown_variables(*configuration.root), std::move(functions), "default",
                     registry);
  ValueTable nothing(desired);
  desired.begin(nothing, false);
  desired.evaluation().isolate_modules();
  Diagnostics found = check_blocks(desired, registry);
  if (!found.has_errors()) return found;

  // Blocks that may have no instance need no installed provider, and may be written for another version of it. The
  // errors of blocks that have one appear again when the modules are evaluated together.
  desired.begin(nothing, false);
  const Diagnostics together = without_unknown_counts(check_blocks(desired, registry));
  std::set<std::pair<const SourceFile*, uint32_t>> confirmed;
  for (const Diagnostic& each : together.items()) {
    if (each.severity == Severity::kError) confirmed.emplace(each.subject.file, each.subject.start);
  }
  const std::set<const SourceFile*> local = local_files(graph);
  Diagnostics diagnostics;
  std::set<std::string> lacking;
  for (Diagnostic& each : found.items()) {
    const bool counts = each.severity != Severity::kError ||
                        confirmed.contains({each.subject.file, each.subject.start}) ||
                        (is_wrong_name(each) && local.contains(each.subject.file));
    // A missing provider is reported once.
    if (counts && (each.summary != "Provider not available" || lacking.insert(each.detail).second))
      diagnostics.add(std::move(each));
  }
  return diagnostics;
}

}  // namespace terrace::plan
