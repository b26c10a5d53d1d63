#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/age.h"
#include "cli/block_header.h"
#include "cli/shown_diagnostics.h"
#include "cli/views/apply_text.h"
#include "cli/views/run_view.h"
#include "json_format/json_values.h"
#include "json_format/plan_json.h"
#include "lang/function.h"
#include "plan/plan_run.h"
#include "state/address.h"
#include "state/version.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::ordered_json;

Json resource_json(const state::ResourceAddress& address, const state::InstanceKey& key) {
  state::ResourceAddress inside = address;
  inside.module.clear();
  return {{"addr", address.instance_text(key)},
          {"module", address.module},
          {"resource", inside.instance_text(key)},
          {"implied_provider", address.type.substr(0, address.type.find('_'))},
          {"resource_type", address.type},
          {"resource_name", address.name},
          {"resource_key", json_format::key_json(key)}};
}

Json resource_json(const std::string& address) {
  Result<state::Address, std::string> parsed = state::parse_instance_address(address);
  return parsed ? resource_json(parsed->resource, parsed->key) : Json({{"addr", address}});
}

const char* change_action(plan::Action action) {
  switch (action) {
    case plan::Action::kCreate:
      return "create";
    case plan::Action::kRead:
      return "read";
    case plan::Action::kUpdate:
      return "update";
    case plan::Action::kDelete:
      return "delete";
    case plan::Action::kDeleteThenCreate:
    case plan::Action::kCreateThenDelete:
    case plan::Action::kCreateThenForget:
      return "replace";
    case plan::Action::kForget:
      return "remove";
    case plan::Action::kNoOp:
      break;
  }
  return "noop";
}

// The reasons' names differ here from those of a plan's JSON.
std::string change_reason(plan::ActionReason reason) {
  switch (reason) {
    case plan::ActionReason::kReplaceBecauseTainted:
      return "tainted";
    case plan::ActionReason::kReplaceBecauseCannotUpdate:
      return "cannot_update";
    case plan::ActionReason::kReplaceByRequest:
      return "requested";
    case plan::ActionReason::kReplaceByTriggers:
      return "replace_triggered_by";
    default:
      return plan::action_reason(reason);
  }
}

// The words of an apply's step: what it does, while it does it, and when it is done.
struct StepWords {
  const char* action;
  const char* begin;
  const char* still;
  const char* done;
};
StepWords words_of(plan::Step step) {
  switch (step) {
    case plan::Step::kCreate:
      return {"create", "Creating...", "creating", "Creation"};
    case plan::Step::kUpdate:
      return {"update", "Modifying...", "modifying", "Modifications"};
    case plan::Step::kReadData:
      return {"read", "Refreshing...", "refreshing", "Refresh"};
    default:
      return {"delete", "Destroying...", "destroying", "Destruction"};
  }
}

void put_id(Json& hook, const std::string& id) {
  if (id.empty()) return;
  hook["id_key"] = "id";
  hook["id_value"] = id;
}

std::string id_text(const std::string& id) {
  return id.empty() ? "" : fmt::format(" [id={}]", id);
}

class JsonView final : public RunView, plan::PlanObserver, apply::Observer {
 public:
  JsonView(Context& context, std::string stack) : context_(context), stack_(std::move(stack)) {
    if (stack_.empty()) print_json_version(context_);
  }

  plan::PlanObserver& plan_observer() override { return *this; }
  apply::Observer& apply_observer() override { return *this; }

  void diagnostics(const Diagnostics& diagnostics) override {
    Diagnostics arranged = arrange(without_secrets(diagnostics, context_.typed));
    for (const Diagnostic& one : arranged.items()) {
      bool error = one.severity == Severity::kError;
      line(error ? "error" : "warn", fmt::format("{}: {}", error ? "Error" : "Warning", one.summary), "diagnostic",
           {{"diagnostic", diagnostic_json(one, block_header)}});
    }
  }

  void planned(const plan::Plan& plan, schema::ProviderRegistry&, bool errored) override {
    for (const plan::Drift& drift : plan.drift) {
      Json resource = resource_json(plan.resources[drift.resource].address, drift.key);
      const char* action = drift.action == plan::Action::kNoOp ? "move" : change_action(drift.action);
      std::string message = fmt::format("{}: Drift detected ({})", resource["addr"].get<std::string>(), action);
      Json change = {{"resource", resource}};
      if (!drift.previous_address.empty()) change["previous_resource"] = resource_json(drift.previous_address);
      change["action"] = action;
      line("info", message, "resource_drift", {{"change", change}});
    }
    for (const plan::ResourceChange& change : plan.changes) planned_change(plan, change);
    plan::Counts counts = plan::count_changes(plan);
    std::string imports = counts.import > 0 ? fmt::format("{} to import, ", counts.import) : "";
    summary(fmt::format("Plan: {}{} to add, {} to change, {} to destroy.", imports, counts.create, counts.update,
                        counts.destroy),
            counts.create, counts.update, counts.import, counts.destroy, "plan");
    if (errored) return;
    Json outputs = Json::object();
    for (const auto& [name, output] : plan.outputs)
      outputs[name] = {{"sensitive", output.is_hidden()}, {"action", change_action(output.action)}};
    if (!outputs.empty()) line("info", fmt::format("Outputs: {}", outputs.size()), "outputs", {{"outputs", outputs}});
  }

  // Of a plan file, which told of moves and imports when it was made.
  void loaded(const plan::Plan& plan) override {
    for (const plan::ResourceChange& change : plan.changes) {
      if (change.action != plan::Action::kNoOp) planned_change(plan, change);
    }
  }

  void saved(const plan::Plan&, const std::string&) override {}

  void applied(const apply::ApplyResult& result, const state::State& state, bool destroy) override {
    if (!result.diagnostics.has_errors() && !result.interrupted) {
      summary(apply_summary(result, destroy), result.added, result.changed, result.imported, result.destroyed,
              destroy ? "destroy" : "apply");
      if (!destroy) {
        Json outputs = Json::object();
        for (const auto& [name, output] : state.outputs) {
          Json one = {{"sensitive", output.sensitive}, {"type", Json::parse(output.type)}};
          if (!output.sensitive) one["value"] = json_format::output_value_json(output);
          outputs[name] = one;
        }
        line("info", fmt::format("Outputs: {}", outputs.size()), "outputs", {{"outputs", outputs}});
      }
    }
  }

 private:
  void line(const char* level, const std::string& message, const char* type, Json more) {
    if (!stack_.empty()) more["stack"] = stack_;
    print_json_line(context_, level, message, type, more);
  }

  void summary(const std::string& message, int add, int change, int import, int remove, const char* operation) {
    Json counts = {{"add", add}, {"change", change}, {"import", import}, {"remove", remove}, {"operation", operation}};
    line("info", message, "change_summary", {{"changes", counts}});
  }

  void planned_change(const plan::Plan& plan, const plan::ResourceChange& change) {
    if (change.action == plan::Action::kNoOp && change.details->previous_address.empty() &&
        change.details->importing_id.empty())
      return;
    const plan::PlannedResource& resource = plan.resource_of(change);
    bool moved = !change.details->previous_address.empty();
    const char* action = change.action != plan::Action::kNoOp ? change_action(change.action)
                         : moved                              ? "move"
                                                              : "import";
    Json body = {{"resource", resource_json(resource.address, change.key)}};
    if (moved) body["previous_resource"] = resource_json(change.details->previous_address);
    body["action"] = action;
    std::string reason = change_reason(change.reason);
    if (!reason.empty()) body["reason"] = reason;
    if (!change.details->importing_id.empty()) body["importing"] = json_format::importing_json(change);
    line("info", fmt::format("{}: Plan to {}", plan.address_of(change), action), "planned_change", {{"change", body}});
  }

  void refresh_started(const std::string& address, const std::string& id) override {
    Json hook = {{"resource", resource_json(address)}};
    put_id(hook, id);
    line("info", fmt::format("{}: Refreshing state...{}", address, id_text(id)), "refresh_start", {{"hook", hook}});
  }
  void refresh_completed(const std::string& address, const std::string& id) override {
    Json hook = {{"resource", resource_json(address)}};
    put_id(hook, id);
    line("info", fmt::format("{}: Refresh complete{}", address, id_text(id)), "refresh_complete", {{"hook", hook}});
  }
  void read_started(const std::string& address) override {
    line("info", fmt::format("{}: Refreshing...", address), "apply_start",
         {{"hook", {{"resource", resource_json(address)}, {"action", "read"}}}});
  }
  void read_completed(const std::string& address, const std::string& id, Duration elapsed) override {
    Json hook = {{"resource", resource_json(address)}, {"action", "read"}};
    put_id(hook, id);
    hook["elapsed_seconds"] = whole_seconds(elapsed);
    line("info", fmt::format("{}: Refresh complete after {}s{}", address, whole_seconds(elapsed), id_text(id)),
         "apply_complete", {{"hook", hook}});
  }

  void lease_started(const std::string& address, plan::LeaseStep step) override {
    line("info", fmt::format("{}: {}...", address, lease_words(step).doing), "ephemeral_op_start",
         {{"hook", {{"resource", resource_json(address)}, {"action", lease_words(step).action}}}});
  }

  void lease_completed(const std::string& address, plan::LeaseStep step, Duration elapsed) override {
    const Json hook = {{"resource", resource_json(address)},
                       {"action", lease_words(step).action},
                       {"elapsed_seconds", whole_seconds(elapsed)}};
    line("info", fmt::format("{}: {} complete after {}s", address, lease_words(step).doing, whole_seconds(elapsed)),
         "ephemeral_op_complete", {{"hook", hook}});
  }

  Json hook_of(const Event& event, const StepWords& words) const {
    return {{"resource", resource_json(event.resource.address, event.change.key)}, {"action", words.action}};
  }
  void started(const Event& event) override {
    StepWords words = words_of(event.step);
    Json hook = hook_of(event, words);
    std::string id = event.step == plan::Step::kCreate ? "" : event.id;
    put_id(hook, id);
    line("info", fmt::format("{}: {}{}", event.address, words.begin, id_text(id)), "apply_start", {{"hook", hook}});
  }
  void still_running(const Event& event) override {
    StepWords words = words_of(event.step);
    Json hook = hook_of(event, words);
    hook["elapsed_seconds"] = whole_seconds(event.elapsed);
    line("info", fmt::format("{}: Still {}... [{}s elapsed]", event.address, words.still, whole_seconds(event.elapsed)),
         "apply_progress", {{"hook", hook}});
  }
  void completed(const Event& event) override {
    StepWords words = words_of(event.step);
    Json hook = hook_of(event, words);
    bool gone = event.step == plan::Step::kDelete || event.step == plan::Step::kDeleteReplaced;
    if (!gone) put_id(hook, event.id);
    hook["elapsed_seconds"] = whole_seconds(event.elapsed);
    line("info",
         fmt::format("{}: {} complete after {}s{}", event.address, words.done, whole_seconds(event.elapsed),
                     gone ? "" : id_text(event.id)),
         "apply_complete", {{"hook", hook}});
  }
  void failed(const Event& event) override {
    StepWords words = words_of(event.step);
    Json hook = hook_of(event, words);
    hook["elapsed_seconds"] = whole_seconds(event.elapsed);
    line("info", fmt::format("{}: {} errored after {}s", event.address, words.done, whole_seconds(event.elapsed)),
         "apply_errored", {{"hook", hook}});
  }
  void provisioning(const std::string& address, const std::string& provisioner) override {
    line("info", fmt::format("{}: Provisioning with '{}'...", address, provisioner), "provision_start",
         {{"hook", provisioner_hook(address, provisioner)}});
  }
  void provisioner_said(const std::string& address, const std::string& provisioner, const std::string& said) override {
    Json hook = provisioner_hook(address, provisioner);
    hook["output"] = said;
    line("info", fmt::format("{}: ({}): {}", address, provisioner, said), "provision_progress", {{"hook", hook}});
  }
  void provisioned(const std::string& address, const std::string& provisioner, bool failed) override {
    line("info", fmt::format("{}: ({}) Provisioning {}", address, provisioner, failed ? "errored" : "complete"),
         failed ? "provision_errored" : "provision_complete", {{"hook", provisioner_hook(address, provisioner)}});
  }
  static Json provisioner_hook(const std::string& address, const std::string& provisioner) {
    return {{"resource", resource_json(address)}, {"provisioner", provisioner}};
  }

  Context& context_;
  std::string stack_;
};

}  // namespace

void print_json_line(Context& context, const char* level, const std::string& message, const char* type,
                     const Json& more) {
  Json object = {{"@level", level},
                 {"@message", message},
                 {"@module", "terraform.ui"},
                 {"@timestamp", rfc3339_nano(context.clock.wall())}};
  for (const auto& [name, value] : more.items()) object[name] = value;
  object["type"] = type;
  const std::string text = json_format::json_text(object) + "\n";
  if (!context.json_file) return context.print(text);
  const Status<FileError> written = context.json_file->append(text);
  if (written.ok()) return;
  Diagnostics lost;
  lost.warning("Failed to write the -json-into file",
               written.error().message + ". The file is incomplete. The command continues.");
  context.show_once(lost);
}

std::unique_ptr<RunView> make_json_view(Context& context, std::string stack) {
  return std::make_unique<JsonView>(context, std::move(stack));
}

void print_json_version(Context& context) {
  print_json_line(context, "info", fmt::format("Terraform {}", state::kTerraformVersion), "version",
                  {{"terraform", state::kTerraformVersion}, {"ui", "1.2"}});
}

}  // namespace terrace::cli
