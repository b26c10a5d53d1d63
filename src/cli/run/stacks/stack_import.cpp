#include "cli/run/stacks/stack_import.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/age.h"
#include "cli/activity.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster/moved_states.h"
#include "cli/run/own_process.h"
#include "cli/run/providers/providers.h"
#include "cli/run/signals.h"
#include "cluster/states/strays.h"
#include "plan/import.h"
#include "state/value_json.h"

namespace terrace::cli {

namespace {

// Puts `object` into the state, with what an apply would have stored about it.
void store_object(apply::Operation& operation, const plan::ResourceChange& change, state::Object object) {
  const plan::PlannedResource& resource = operation.run().plan().resource_of(change);
  std::vector<lang::PathMarks> marks;
  (void)lang::unmark_deep(change.after, marks);
  std::vector<lang::Path> sensitive;
  sensitive.reserve(marks.size());
  for (lang::PathMarks& each : marks) sensitive.push_back(std::move(each.path));
  if (!sensitive.empty()) object.sensitive_attributes = state::encode_paths(sensitive);
  object.dependencies = resource.dependencies;
  object.create_before_destroy = resource.create_before_destroy;
  operation.session().edit().at(resource.address, change.key, *resource.provider).current =
      std::make_shared<state::Object>(std::move(object));
}

const schema::TypeSchema& type_of(plan::PlanRun& run, const plan::ResourceChange& change) {
  const plan::PlannedResource& resource = run.plan().resource_of(change);
  return *run.providers().type_schema(plan::provider_source(*resource.provider), state::Mode::kManaged,
                                      resource.address.type);
}

void store_value(apply::Operation& operation, const plan::ResourceChange& change, const lang::Value& value) {
  const schema::TypeSchema& type = type_of(operation.run(), change);
  state::Object object;
  object.schema_version = type.version;
  object.attributes = state::encode_value(value, type.implied_type);
  store_object(operation, change, std::move(object));
}

// Other stacks read the outputs from the state.
void store_outputs(apply::Operation& operation) {
  for (const auto& [name, output] : operation.run().plan().outputs) {
    const lang::Value value = output.after.without_marks_deep();
    if (output.action == plan::Action::kDelete || !value.is_wholly_known() || value.is_null()) continue;
    operation.session().edit().outputs[name] = {state::encode_value(value, value.type()),
                                                state::encode_type(value.type()), output.sensitive};
  }
}

// A terraform_data exists only in the state, so a lost one is created again, unless that would run provisioners.
// Returns how many were created.
Task<int> recreate_terraform_data(apply::Operation& operation, Diagnostics& diagnostics) {
  plan::PlanRun& run = operation.run();
  int created = 0;
  for (const plan::ResourceChange& change : run.plan().changes) {
    const plan::PlannedResource& resource = run.plan().resource_of(change);
    if (change.action != plan::Action::kCreate || resource.address.type != "terraform_data" ||
        !change.config.is_wholly_known() || !run.desired().resources()[resource.unit].meta->provisioners.empty())
      continue;
    schema::Provider* provider = co_await run.providers().get(*resource.provider, diagnostics);
    if (provider == nullptr) break;
    schema::ApplyRequest request;
    request.type = resource.address.type;
    request.prior = change.before;
    request.planned = change.after.without_marks_deep();
    request.config = change.config;
    schema::ApplyResponse response = co_await provider->apply_resource(std::move(request));
    diagnostics.append(std::move(response.diagnostics));
    if (!response.new_state.has_content()) continue;
    store_value(operation, change, response.new_state);
    ++created;
  }
  co_return created;
}

// Returns an error if a creation matches several objects, or an object matches several creations.
Diagnostics ambiguities(const std::vector<cluster::Stray>& strays) {
  std::string commands;
  for (const cluster::Stray& stray : strays) {
    const auto rivals = std::ranges::count_if(strays, [&](const cluster::Stray& other) {
      return other.as.address == stray.as.address || (other.as.type == stray.as.type && other.id == stray.id);
    });
    if (rivals > 1)
      commands += fmt::format("\n  terrace -chdir=stacks/{} import -var-file=../../{} '{}' {}", stray.as.stack,
                              cluster::kValuesFile, stray.as.address, stray.id);
  }
  Diagnostics diagnostics;
  if (!commands.empty())
    diagnostics.error("Several objects have the same tags",
                      "terrace cannot tell which object belongs to which address. Run the correct commands from this "
                      "list, then run the same command again:\n" +
                          commands);
  return diagnostics;
}

// Returns the lines that describe what an apply of the plan would change.
std::string remaining_changes(const std::string& stack, const plan::Plan& plan) {
  std::string text;
  for (const plan::ResourceChange& change : plan.changes) {
    if (change.action == plan::Action::kNoOp || change.action == plan::Action::kRead) continue;
    const char* verb = change.action == plan::Action::kCreate   ? "create"
                       : change.action == plan::Action::kUpdate ? "update"
                       : plan::is_replace(change.action)        ? "replace"
                                                                : "remove";
    text += fmt::format("  {}: {} {}\n", stack, verb, plan.address_of(change));
  }
  return text;
}

// Imports stack after stack. An object is found by the IDs of those that it refers to, so each stack is planned again
// until a plan finds nothing more.
class StackImporter final : public providers::SiblingOutputs {
 public:
  StackImporter(Context& context, ClusterAccess& access, RunFlags flags)
      : context_(context), access_(access), flags_(std::move(flags)), providers_(context, this, &access.aws_access()) {
    flags_.variables.insert(flags_.variables.begin(), {config::VariableOption::Kind::kFile, cluster::kValuesFile});
    for (config::VariableOption& option : flags_.variables) {
      if (option.kind == config::VariableOption::Kind::kFile) option.text = join_path(working_directory(), option.text);
    }
  }

  int run(const std::vector<std::string>& selected) {
    for (const std::string& stack : access_.stacks().order()) {
      if (!access_.can_read(stack)) return 1;
      known_.add(access_.state(stack));
    }
    int total = 0;
    for (const std::string& stack : selected) {
      const Doing doing(context_, "Searching for the objects of " + stack);
      imported_ = 0;
      for (is_finished_ = false; !is_finished_;) {
        if (run_round(stack)) continue;
        context_.terminal.print_error("\nThe import is not complete. To continue it, run the same command again.\n");
        return 1;
      }
      total += imported_;
    }
    summarize(total);
    return 0;
  }

  Task<std::optional<lang::Value>> outputs_for(std::string state) override {
    std::optional<lang::Value> outputs;
    for (const auto& [stack, planned] : outputs_) {
      const std::string& name = access_.stacks().at(stack).state;
      if (state == name || state == join_path(working_directory(), name)) outputs = planned;
    }
    co_return outputs;
  }

 private:
  // Prints the errors and returns false on failure.
  bool run_round(const std::string& stack) {
    const std::string& directory = access_.stacks().at(stack).directory;
    apply::OperationSettings settings = flags_.settings(context_, directory);
    settings.workspace = state::kDefaultWorkspace;
    settings.variables.undeclared_allowed = true;
    apply::Operation operation(providers_.effects(join_path(working_directory(), directory)), std::move(settings));
    std::optional<Diagnostics> diagnostics = operation.load();
    lines_.clear();
    if (!diagnostics->has_errors()) diagnostics = run_until_signal(context_, plan_and_import(stack, operation));
    const bool has_failed = !diagnostics || diagnostics->has_errors();
    Diagnostics closing;
    if (!has_failed && imported_ > 0) {
      store_outputs(operation);
      closing = context_.loop.run(operation.session().save());
      if (!closing.has_errors()) context_.print(lines_);
    }
    closing.append(context_.loop.run(operation.close()));
    if (diagnostics && has_failed) context_.show(*diagnostics, directory);
    context_.show(closing, directory);
    return !has_failed && !closing.has_errors();
  }

  Task<Diagnostics> plan_and_import(std::string stack, apply::Operation& operation) {
    std::string purpose = "OperationTypeImport";
    Diagnostics diagnostics = co_await operation.open(std::move(purpose));
    if (diagnostics.has_errors()) co_return diagnostics;
    plan::PlanOptions options;
    diagnostics = co_await operation.plan(std::move(options));
    if (diagnostics.has_errors()) co_return diagnostics;
    const plan::Plan& plan = operation.run().plan();
    operation.run().add_dependencies();
    known_.add(plan.prior_state);
    int added = co_await import_found(stack, operation, &cluster::Creation::is_wholly_known, diagnostics);
    if (added == 0 && imported_ > 0) added = co_await recreate_terraform_data(operation, diagnostics);
    // An object may refer to one that is missing in AWS, or that the next apply changes.
    if (added == 0 && !diagnostics.has_errors())
      added = co_await import_found(stack, operation, &cluster::Creation::is_identified, diagnostics);
    is_finished_ = added == 0;
    if (!is_finished_) co_return diagnostics;
    outputs_[stack] = plan::planned_outputs(plan);
    if (imported_ > 0) remaining_ += remaining_changes(stack, plan);
    co_return diagnostics;
  }

  // Searches for the creations that `is_ready` accepts and that were not searched for yet. Returns how many it
  // imported.
  Task<int> import_found(std::string stack, apply::Operation& operation, bool (cluster::Creation::*is_ready)() const,
                         Diagnostics& diagnostics) {
    plan::PlanRun& run = operation.run();
    std::vector<cluster::Creation> ready;
    for (cluster::Creation& creation : cluster::creations_of(stack, run.plan())) {
      if (!(creation.*is_ready)() || settled_.contains({stack, creation.address})) continue;
      if (creation.is_wholly_known()) settled_.emplace(stack, creation.address);
      ready.push_back(std::move(creation));
    }
    for (cluster::Creation& creation : ready)
      creation.provider = co_await run.providers().get(*run.plan().resource_of(*creation.change).provider, diagnostics);
    if (diagnostics.has_errors()) co_return 0;
    Checked<std::vector<cluster::Stray>> found = co_await cluster::find_strays(access_.aws(), std::move(ready), known_);
    diagnostics.append(std::move(found.diagnostics));
    diagnostics.append(ambiguities(found.value));
    for (const cluster::Stray& stray : found.value) {
      if (diagnostics.has_errors()) co_return 0;
      const plan::ResourceChange& change = *stray.as.change;
      if (stray.as.is_nameless()) {
        Task<Checked<state::ObjectPtr>> reading = plan::find_object(
            *stray.as.provider, type_of(run, change), stray.as.type, stray.as.address, lang::Value::string(stray.id));
        Checked<state::ObjectPtr> object = co_await reading;
        diagnostics.append(std::move(object.diagnostics));
        if (object.value) store_object(operation, change, *object.value);
      } else {
        store_value(operation, change, stray.object);
      }
      settled_.emplace(stack, stray.as.address);
      lines_ += fmt::format("{}: {}: Imported [id={}]\n", stack, stray.as.address, visible(stray.id));
      ++imported_;
    }
    co_return static_cast<int>(found.value.size());
  }

  void summarize(int total) const {
    if (total == 0) {
      context_.print("Nothing to import: terrace found no object of these stacks that is missing from the states.\n");
      return;
    }
    context_.print(context_.style("\n[green][bold]") + fmt::format("Imported {}.", count_text(total, "object")) +
                   context_.style("[reset]") + " Nothing was changed in AWS.\n");
    if (remaining_.empty()) return;
    context_.print(
        "\nThe next apply would make these changes. If it would create an object that exists, import that one by its "
        "ID.\n\n" +
        remaining_ + "\nFor the details, run \"terrace plan all\".\n");
  }

  Context& context_;
  ClusterAccess& access_;
  RunFlags flags_;
  Providers providers_;
  cluster::KnownObjects known_;
  std::map<std::string, lang::Value> outputs_;             // of the finished stacks, as planned
  std::set<std::pair<std::string, std::string>> settled_;  // stacks and addresses that need no further search
  std::string remaining_;
  int imported_ = 0;  // in the current stack
  bool is_finished_ = false;
  std::string lines_;  // of the current round; printed when its state is saved
};

}  // namespace

int import_stacks(Context& context, const RunFlags& flags, const Arguments& names) {
  if (names.empty())
    return context.fail("Stack missing", "Name the stacks whose objects to import. For example: terrace import all");
  Signals signals(context);
  ClusterAccess access(context);
  if (!access.read(flags.variables)) return 1;
  const Checked<std::vector<std::string>> selected = access.stacks().select(names, flags.only, false);
  context.show(selected.diagnostics);
  if (selected.diagnostics.has_errors()) return 1;
  if (!access.connect() || !access.matches_states() || !access.is_free() || !require_current_states(context, access))
    return 1;
  return StackImporter(context, access, flags).run(selected.value);
}

}  // namespace terrace::cli
