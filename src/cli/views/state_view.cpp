#include "cli/views/state_view.h"

#include <sstream>

#include <fmt/format.h>

#include "cli/views/plan_text.h"
#include "cli/views/plan_view.h"
#include "plan/provider_table.h"
#include "state/stored_value.h"
#include "state/value_json.h"

namespace terrace::cli {

std::string object_listing(schema::ProviderRegistry& registry, const state::ResourceAddress& address,
                           const state::Resource& resource, const state::InstanceKey& key, const std::string& deposed,
                           const state::Object& object, bool color) {
  const schema::TypeSchema* type = plan::schema_of(registry, resource.provider, address);
  if (type == nullptr)
    return fmt::format("# {}: the provider {} is not installed. Run \"terrace init\".\n", address.instance_text(key),
                       plan::provider_source(resource.provider));
  std::optional<lang::Value> value = state::stored_value(object, *type);
  if (!value) return fmt::format("# {}: the stored object does not match its schema\n", address.instance_text(key));
  ChangeView view;
  view.address = address.instance_text(key);
  view.type = address.type;
  view.name = address.name;
  view.module = address.module;
  view.is_data = address.mode == state::Mode::kData;
  view.index_key = state::key_text(key);
  view.deposed = deposed;
  view.after = display_of(*value, type->block);
  return object_text(view, object.tainted ? "(tainted)" : "", color);
}

// `name = value` with the value as in a listing of an object.
std::string output_listing(const std::string& name, const state::Output& output, bool color) {
  if (output.sensitive) return name + " = (sensitive value)\n";
  Result<lang::Type, std::string> type = state::decode_type(output.type);
  Result<lang::Value, std::string> value =
      type ? state::decode_value(output.value, *type) : Result<lang::Value, std::string>(lang::Value());
  if (!value) return name + " = (unreadable)\n";
  Display block;
  block.kind = Display::Kind::kBlock;
  block.members.emplace_back(name, typed_display_of(*value));
  std::istringstream lines(block_change_text(&block, &block, Change::kNone, 0, {}, {color}));
  std::string text;
  // A block's members stand four columns to the right.
  for (std::string line; std::getline(lines, line);)
    text += line.substr(std::min<std::size_t>(line.find_first_not_of(' '), 4)) + "\n";
  return text;
}

std::string state_text(schema::ProviderRegistry& registry, const state::State& state, bool color) {
  std::string text, module;
  for (const auto& [address, resource] : state.resources) {
    // A line more stands between modules.
    if (&address != &state.resources.begin()->first && address.module != module) text += "\n";
    module = address.module;
    for (const auto& [key, instance] : resource.instances) {
      if (instance.current)
        text += object_listing(registry, address, resource, key, "", *instance.current, color) + "\n\n";
      for (const auto& [deposed, object] : instance.deposed)
        text += object_listing(registry, address, resource, key, deposed, *object, color) + "\n\n";
    }
  }
  if (!state.outputs.empty()) text += "\nOutputs:\n\n";
  for (const auto& [name, output] : state.outputs) text += output_listing(name, output, color);
  return text;
}

}  // namespace terrace::cli
