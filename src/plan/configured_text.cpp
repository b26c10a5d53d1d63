// Finds the errors in a block that do not depend on its values.
#include "plan/configured.h"
#include "schema/decode.h"

namespace terrace::plan {

namespace {

using lang::Value;

bool is_mistake_in_text(const Diagnostic& diagnostic) {
  return diagnostic.code == Code::kNotInSchema || diagnostic.code == Code::kUndeclared;
}

}  // namespace

Diagnostics Configured::check_text(uint32_t resource) {
  Diagnostics found;
  const Source& source = sources_[resource];
  for (uint32_t path = source.path; path != 0; path = graph_.paths()[path].parent) {
    if (!graph_.paths()[path].call->source.starts_with('.')) return found;
  }
  // One instance with unknown variables represents all instances of the module.
  const config::ModulePath& path = graph_.paths()[source.path];
  config::ModuleInstance any;
  any.module = path.module;
  any.address = any.static_address = path.address;
  for (const auto& [name, variable] : path.module->variables)
    any.variables[name] = {config::ModuleInstance::Memo::State::kDone, Value::unknown(variable.constraint.type)};
  const config::InstanceKey key = source.resource->for_each ? config::InstanceKey("") : config::InstanceKey(int64_t{0});
  config::InstanceContext context;
  if (repetition(resource) != Repetition::kSingle) context.key = &key;
  context.is_any = true;
  const std::unique_ptr<lang::Scope> scope = evaluation_->scope(any, context);
  Checked<Value> decoded =
      schema::decode_body(*source.resource->body, source.type->block, *scope, config::resource_meta_arguments(),
                          {"lifecycle", "connection", "provisioner"});
  (void)evaluation_->take_errors();  // errors of other objects are reported with those objects
  for (Diagnostic& each : decoded.diagnostics.items()) {
    if (is_mistake_in_text(each)) found.add(std::move(each));
  }
  return found;
}

}  // namespace terrace::plan
