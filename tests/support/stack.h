// Plans and applies configuration files in the small world.
#pragma once

#include "config/variables.h"
#include "plan/configured.h"
#include "support/small_world.h"

namespace terrace::test {

// A root module in memory, and the machine that it is applied on.
struct Stack {
  World world;
  std::map<std::string, Value> variables;
  std::vector<SourceFilePtr> kept;

  void write(const std::string& text) { world.files.put("main.tf", text); }

  World::Run run(bool and_apply, plan::PlanOptions options = {}, apply::Options apply_options = {}) {
    VirtualWaiter waiter(world.clock);
    Loop loop(world.clock, &waiter);
    state::Backends backends(loop, world.random, {}, {});
    providers::Registry registry;
    registry.add("terraform.io/builtin/terraform",
                 [&] { return providers::make_terraform_provider(world.files, world.random, backends, "", nullptr); });
    registry.add("registry.terraform.io/hashicorp/thing",
                 [this, &loop] { return std::make_unique<ThingProvider>(world.cloud, loop); });
    World::Run result;
    Checked<std::shared_ptr<config::Configuration>> configuration = config::load_configuration(world.files, ".");
    result.diagnostics = std::move(configuration.diagnostics);
    if (result.diagnostics.has_errors()) return result;
    config::VariableSources sources;
    sources.directory = ".";
    Checked<std::map<std::string, Value>> given =
        config::collect_variables(world.files, *configuration.value->root, sources, kept);
    result.diagnostics.append(std::move(given.diagnostics));
    Checked<config::ObjectGraph> graph = config::build_object_graph(*configuration.value);
    result.diagnostics.append(std::move(graph.diagnostics));
    if (result.diagnostics.has_errors()) return result;
    lang::FunctionContext functions;
    functions.files = &world.files;
    functions.clock = &world.clock;
    functions.random = &world.random;
    plan::Configured desired(*configuration.value, graph.value, given.value, functions, "default", registry);
    state::LocalStateStore store(world.files, loop, world.random, state::Identity{"ada", "host"},
                                 {"terraform.tfstate", "", ""});
    state::StateSession session(store, world.files, loop, world.random);
    result.diagnostics.append(loop.run(session.open()));
    plan::PlanRun run(plan::Environment{loop, registry, nullptr}, desired, session);
    result.diagnostics.append(loop.run(run.make(std::move(options))));
    for (const plan::ResourceChange& change : run.plan().changes) {
      if (change.action == plan::Action::kNoOp) continue;
      result.summary.push_back(std::string(World::verb(change.action)) + " " + run.plan().address_of(change));
    }
    result.all = run.plan().changes;
    result.outputs = run.plan().outputs;
    result.changes = plan::has_changes(run.plan());
    if (and_apply && !result.diagnostics.has_errors()) {
      result.applied = loop.run(apply::apply(run, session, loop, world.random, std::move(apply_options)));
    }
    result.state = world.files.text("terraform.tfstate");
    return result;
  }
};

inline std::string first_error(const World::Run& run) {
  for (const Diagnostics* diagnostics : {&run.diagnostics, &run.applied.diagnostics}) {
    for (const Diagnostic& diagnostic : diagnostics->items()) {
      if (diagnostic.severity == Severity::kError) return diagnostic.summary + ": " + diagnostic.detail;
    }
  }
  return "";
}

}  // namespace terrace::test
