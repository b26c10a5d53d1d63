#include "cluster/run/stack_import.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/own_process.h"
#include "base/text.h"
#include "plan/import.h"
#include "state/value_json.h"

namespace terrace::cluster {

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
Diagnostics ambiguities(const std::vector<Stray>& strays) {
  std::string commands;
  for (const Stray& stray : strays) {
    const auto rivals = std::ranges::count_if(strays, [&](const Stray& other) {
      return other.as.address == stray.as.address || (other.as.type == stray.as.type && other.id == stray.id);
    });
    if (rivals > 1)
      commands += fmt::format("\n  terrace -chdir=stacks/{} import -var-file=../../{} '{}' {}", stray.as.stack,
                              kValuesFile, stray.as.address, stray.id);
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

}  // namespace

Result<int> StackImporter::run(const std::vector<std::string>& selected, const OpenStack& open) {
  for (const std::string& stack : directory_.stacks().order()) {
    TRY(shown_unless(directory_.can_read(stack)));
    known_.add(directory_.state(stack));
  }
  int total = 0;
  for (const std::string& stack : selected) {
    directory_.reporter.progress("Searching for the objects of " + stack);
    imported_ = 0;
    for (is_finished_ = false; !is_finished_;) {
      const Status<> done = run_round(stack, *open(stack));
      if (!done.ok())
        directory_.reporter.note("\nThe import is not complete. To continue it, run the same command again.");
      TRY(done);
    }
    total += imported_;
  }
  return total;
}

Task<std::optional<lang::Value>> StackImporter::outputs_for(std::string state) {
  std::optional<lang::Value> outputs;
  for (const auto& [stack, planned] : outputs_) {
    const std::string& name = directory_.stacks().at(stack).state;
    if (state == name || state == join_path(working_directory(), name)) outputs = planned;
  }
  co_return outputs;
}

Status<> StackImporter::run_round(const std::string& stack, apply::Operation& operation) {
  Result<Diagnostics> diagnostics = operation.load();
  lines_.clear();
  if (!diagnostics->has_errors()) diagnostics = directory_.until_signal(plan_and_import(stack, operation));
  const bool has_failed = !diagnostics || diagnostics->has_errors();
  Diagnostics closing;
  if (!has_failed && imported_ > 0) {
    store_outputs(operation);
    closing = directory_.loop.run(operation.session().save());
    if (!closing.has_errors()) directory_.reporter.say(joined(lines_, "\n"));
  }
  closing.append(directory_.loop.run(operation.close()));
  if (diagnostics && has_failed) (void)directory_.reporter.check(*diagnostics, directory_.folder_of(stack));
  TRY(directory_.reporter.check(closing, directory_.folder_of(stack)));
  return shown_unless(!has_failed);
}

Task<Diagnostics> StackImporter::plan_and_import(std::string stack, apply::Operation& operation) {
  std::string purpose = "OperationTypeImport";
  Diagnostics diagnostics = co_await operation.open(std::move(purpose));
  if (diagnostics.has_errors()) co_return diagnostics;
  plan::PlanOptions options;
  diagnostics = co_await operation.plan(std::move(options));
  if (diagnostics.has_errors()) co_return diagnostics;
  const plan::Plan& plan = operation.run().plan();
  operation.run().add_dependencies();
  known_.add(plan.prior_state);
  int added = co_await import_found(stack, operation, &Creation::is_wholly_known, diagnostics);
  if (added == 0 && imported_ > 0) added = co_await recreate_terraform_data(operation, diagnostics);
  // An object may refer to one that is missing in AWS, or that the next apply changes.
  if (added == 0 && !diagnostics.has_errors())
    added = co_await import_found(stack, operation, &Creation::is_identified, diagnostics);
  is_finished_ = added == 0;
  if (!is_finished_) co_return diagnostics;
  outputs_[stack] = plan::planned_outputs(plan);
  if (imported_ > 0) remaining_ += remaining_changes(stack, plan);
  co_return diagnostics;
}

// Searches for the creations that `is_ready` accepts and that were not searched for yet. Returns how many it
// imported.
Task<int> StackImporter::import_found(std::string stack, apply::Operation& operation,
                                      bool (Creation::*is_ready)() const, Diagnostics& diagnostics) {
  plan::PlanRun& run = operation.run();
  std::vector<Creation> ready;
  for (Creation& creation : creations_of(stack, run.plan())) {
    if (!(creation.*is_ready)() || settled_.contains({stack, creation.address})) continue;
    if (creation.is_wholly_known()) settled_.emplace(stack, creation.address);
    ready.push_back(std::move(creation));
  }
  for (Creation& creation : ready)
    creation.provider = co_await run.providers().get(*run.plan().resource_of(*creation.change).provider, diagnostics);
  if (diagnostics.has_errors()) co_return 0;
  Checked<std::vector<Stray>> found = co_await find_strays(directory_.aws(), std::move(ready), known_);
  diagnostics.append(std::move(found.diagnostics));
  diagnostics.append(ambiguities(found.value));
  for (const Stray& stray : found.value) {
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
    lines_.push_back(fmt::format("{}: {}: Imported [id={}]", stack, stray.as.address, stray.id));
    ++imported_;
  }
  co_return static_cast<int>(found.value.size());
}

}  // namespace terrace::cluster
