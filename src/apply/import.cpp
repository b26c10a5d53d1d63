#include "apply/import.h"

#include <fmt/format.h>

#include "plan/import.h"

namespace terrace::apply {

using lang::Value;

namespace {

Diagnostics refuse(std::string summary, std::string detail, const std::string& address) {
  Diagnostic diagnostic;
  diagnostic.summary = std::move(summary);
  diagnostic.detail = std::move(detail);
  diagnostic.address = address;
  return Diagnostics(std::move(diagnostic));
}

}  // namespace

Task<Diagnostics> import_object(plan::PlanRun& run, state::StateSession& session, state::ResourceAddress address,
                                state::InstanceKey key, std::string provider_address, std::string id) {
  std::string name = address.instance_text(key);
  const state::Instance* there = session.state().find(address, key);
  if (there && there->current) {
    co_return refuse(
        "Resource already managed by Terraform",
        fmt::format("Terraform is already managing a remote object for {}. To import to this address you must first "
                    "remove the existing object from the state.",
                    name),
        name);
  }
  plan::ValueTable nothing(run.desired());
  run.desired().begin(nothing, false);
  Diagnostics diagnostics;
  Task<schema::Provider*> getting = run.providers().get(provider_address, diagnostics);
  schema::Provider* provider = co_await getting;
  const schema::TypeSchema* type =
      run.providers().type_schema(plan::provider_source(provider_address), state::Mode::kManaged, address.type);
  if (!provider) co_return diagnostics;
  if (!type) {
    co_return refuse("Invalid resource type",
                     fmt::format("The provider {} does not support resource type \"{}\".",
                                 plan::provider_source(provider_address), address.type),
                     name);
  }
  Task<Checked<state::ObjectPtr>> finding = plan::find_object(*provider, *type, address.type, name, Value::string(id));
  Checked<state::ObjectPtr> found = co_await finding;
  diagnostics.append(std::move(found.diagnostics));
  if (diagnostics.has_errors()) co_return diagnostics;
  session.edit().at(address, key, provider_address).current = std::move(found.value);
  Task<Diagnostics> saving = session.save();
  diagnostics.append(co_await saving);
  co_return diagnostics;
}

}  // namespace terrace::apply
