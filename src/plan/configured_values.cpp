// Evaluates blocks by their schemas: resources, provisioners, providers and outputs.
#include <fmt/format.h>

#include <algorithm>
#include "plan/configured.h"
#include "schema/decode.h"
#include "schema/provisioners.h"

namespace terrace::plan {

using lang::Value;

namespace {

// The blocks that belong to the language, not to the type.
const std::vector<std::string> kMetaBlocks = {"lifecycle", "connection", "provisioner"};
const std::vector<std::string> kProviderMeta = {"alias", "version"};

constexpr int kLevels = 1000;

// Rejects infinite numbers and deeper nesting, which would make the state unreadable.
bool is_storable(const Value& value, int levels) {
  if (!value.has_content()) return true;
  if (value.type().is_primitive()) return value.type() != lang::Type::number() || !value.as_number().is_infinite();
  return levels > 0 &&
         std::ranges::all_of(value.elements(), [=](const Value& each) { return is_storable(each, levels - 1); });
}

bool is_deeper_than(const Value& value, int levels) {
  if (!value.has_content() || value.type().is_primitive()) return false;
  return levels == 0 ||
         std::ranges::any_of(value.elements(), [=](const Value& each) { return is_deeper_than(each, levels - 1); });
}

void reject_unstorable(const Value& value, const std::string& what, const SourceRange& range,
                       Diagnostics& diagnostics) {
  if (is_deeper_than(value, kLevels)) {
    diagnostics.error("Value nested too deeply",
                      fmt::format("The value of {} can't be stored. The limit is {} levels.", what, kLevels), range);
    return;
  }
  diagnostics.error("Infinite number",
                    fmt::format("A number in {} is infinite and can't be stored. Functions such as log and pow can "
                                "return infinity: log(0, 2), pow(10, 400). Make sure that the result is finite.",
                                what),
                    range);
}

// Rejects ephemeral values in anything that is stored in the plan or the state.
Diagnostics reject_ephemeral(const Value& value, const config::Resource& resource, const schema::Block& block) {
  Diagnostics diagnostics;
  if (!any(value.marks_deep() & lang::Marks::kEphemeral)) return diagnostics;
  std::vector<lang::PathMarks> marks;
  (void)lang::unmark_deep(schema::write_only_unknown(block, value), marks);
  for (const lang::PathMarks& mark : marks) {
    const std::string name = mark.path.empty() ? "" : mark.path[0].name;
    if (!any(mark.marks & lang::Marks::kEphemeral)) continue;
    const hcl::BodyContent written = resource.body->partial_content({{{name, false}}, {}}).value;
    diagnostics.error("Invalid use of ephemeral value",
                      fmt::format("Ephemeral values are not valid for \"{}\", because it is not a write-only attribute "
                                  "and must be persisted to state.",
                                  name),
                      written.find(name) != nullptr ? written.find(name)->expression->range : resource.range);
  }
  return diagnostics;
}

// Merges the `connection` blocks. The provisioner's block overrides the resource's.
void add_connection(const hcl::Body& resource, const hcl::Body& provisioner, lang::Scope& scope,
                    Checked<Value>* value) {
  const schema::Block& schema = schema::connection();
  Value connection = schema::empty_value(schema);
  for (const hcl::Body* body : {&resource, &provisioner}) {
    for (const hcl::Block& block : body->partial_content({{}, {{"connection", {}}}}).value.blocks) {
      Checked<Value> block_value = schema::decode_body(*block.body, schema, scope, {}, {});
      value->diagnostics.append(std::move(block_value.diagnostics));
      if (value->diagnostics.has_errors()) return;
      for (const schema::Attribute& each : schema.attributes) {
        const Value& own = block_value.value.attribute(each.name);
        if (!own.is_null()) connection = connection.with_attribute(each.name, own);
      }
    }
  }
  std::vector<Value::Member> members = {{"connection", std::move(connection)}};
  const std::vector<lang::Type::Attribute>& attributes = value->value.type().attributes();
  for (std::size_t i = 0; i < attributes.size(); ++i)
    members.emplace_back(attributes[i].name, value->value.elements()[i]);
  value->value = Value::object(std::move(members));
}

}  // namespace

const Value* Configured::each_value(const Source& source, const DesiredInstance& instance) const {
  auto expansion = source.expansions->find(modules_[instance.module]->address);
  if (expansion == source.expansions->end() || expansion->second.kind != config::Expansion::Kind::kForEach)
    return nullptr;
  std::optional<size_t> index = expansion->second.find(instance.key);
  return index ? &expansion->second.each[*index].second : nullptr;
}

Checked<Value> Configured::evaluate(uint32_t resource, const DesiredInstance& instance) {
  Checked<Value> result;
  const Source& source = sources_[resource];
  config::ModuleInstance& module = *modules_[instance.module];
  config::InstanceContext context;
  if (repetition(resource) != Repetition::kSingle) context.key = &instance.key;
  context.each_value = each_value(source, instance);
  std::unique_ptr<lang::Scope> scope = evaluation_->scope(module, context);
  Checked<Value> decoded = schema::decode_body(*source.resource->body, source.type->block, *scope,
                                               config::resource_meta_arguments(), kMetaBlocks);
  result.diagnostics.append(std::move(decoded.diagnostics));
  result.diagnostics.append(evaluation_->take_errors());
  result.value = std::move(decoded.value);
  if (source.resource->mode != state::Mode::kEphemeral)
    result.diagnostics.append(reject_ephemeral(result.value, *source.resource, source.type->block));
  if (!is_storable(result.value, kLevels))
    reject_unstorable(result.value, source.resource->address(), resources_[resource].range, result.diagnostics);
  return result;
}

Checked<Value> Configured::evaluate_provisioner(uint32_t resource, size_t provisioner, const DesiredInstance& instance,
                                                const Value& self) {
  static const std::vector<std::string> kOfAll = {"when", "on_failure"};
  const Source& source = sources_[resource];
  const config::Provisioner& written = (*source.resource->provisioners)[provisioner];
  // A destroy-time provisioner uses nothing of its module, so a placeholder instance is enough.
  config::ModuleInstance alone;
  alone.module = graph_.paths()[source.path].module;
  config::InstanceContext context;
  if (repetition(resource) != Repetition::kSingle) context.key = &instance.key;
  if (!written.at_destroy) context.each_value = each_value(source, instance);
  context.self = &self;
  std::unique_ptr<lang::Scope> scope =
      evaluation_->scope(written.at_destroy ? alone : *modules_[instance.module], context);
  Checked<Value> decoded =
      schema::decode_body(*written.body, *schema::provisioner(written.type), *scope, kOfAll, {"connection"});
  if (written.type != "local-exec" && !decoded.diagnostics.has_errors())
    add_connection(*source.resource->body, *written.body, *scope, &decoded);
  decoded.diagnostics.append(evaluation_->take_errors());
  return decoded;
}

Checked<Value> Configured::evaluate_provider(uint32_t provider) {
  Checked<Value> result;
  const ProviderOrigin& origin = provider_origins_[provider];
  const schema::ProviderSchema* schema = registry_.schema(providers_[provider].source);
  if (!schema) return result;
  result.value = schema::empty_value(schema->provider);
  if (!origin.config) return result;
  std::vector<config::ModuleInstance*> modules = instances_of(origin.path, result.diagnostics);
  if (modules.empty()) return result;
  config::InstanceContext context;
  std::unique_ptr<lang::Scope> scope = evaluation_->scope(*modules[0], context);
  Checked<Value> decoded = schema::decode_body(*origin.config->body, schema->provider, *scope, kProviderMeta, {});
  result.diagnostics.append(std::move(decoded.diagnostics));
  result.diagnostics.append(evaluation_->take_errors());
  result.value = std::move(decoded.value);
  return result;
}

Checked<Value> Configured::evaluate_output(uint32_t output) {
  Checked<Value> result;
  const DesiredOutput& desired = outputs_[output];
  result.value = evaluation_->output(evaluation_->root(), desired.name, result.diagnostics);
  if (!is_storable(result.value, kLevels))
    reject_unstorable(result.value, "output." + desired.name, desired.range, result.diagnostics);
  return result;
}

}  // namespace terrace::plan
