#include "cluster/state_edit.h"

#include "base/json_fields.h"
#include "state/session.h"

namespace terrace::cluster {

namespace {

Task<Diagnostics> edit_session(state::StateSession& session, const std::function<bool(state::State&)>& edit,
                               std::optional<Duration> lock_timeout) {
  Diagnostics diagnostics;
  if (lock_timeout) {
    std::string operation = "OperationTypeApply";
    diagnostics = co_await session.lock(std::move(operation), *lock_timeout);
  }
  if (diagnostics.has_errors()) co_return diagnostics;
  Diagnostics opened = co_await session.open();
  diagnostics.append(std::move(opened));
  if (diagnostics.has_errors()) co_return diagnostics;
  if (!edit(session.edit())) co_return diagnostics;
  Diagnostics saved = co_await session.save();
  diagnostics.append(std::move(saved));
  co_return diagnostics;
}

}  // namespace

Status<> edit_state(Directory& directory, const std::string& stack, std::optional<Duration> lock_timeout,
                    const std::function<bool(state::State&)>& edit) {
  RootState root = directory.root_state(stack);
  TRY(shown_unless(root.open()));
  state::StateSession session(root.store(), directory.files, directory.loop, directory.random);
  Diagnostics diagnostics = directory.loop.run(edit_session(session, edit, lock_timeout));
  diagnostics.append(directory.loop.run(session.unlock()));
  return directory.reporter.check(diagnostics);
}

bool edit_objects(state::State& state, const std::string& type,
                  const std::function<bool(nlohmann::ordered_json&)>& edit) {
  bool changed = false;
  for (auto& [address, resource] : state.resources) {
    if (address.mode != state::Mode::kManaged || address.type != type) continue;
    for (auto& [key, instance] : resource.instances) {
      if (!instance.current) continue;
      auto attributes = checked_json<nlohmann::ordered_json>(instance.current->attributes);
      if (!edit(attributes)) continue;
      auto object = std::make_shared<state::Object>(*instance.current);
      object->attributes = json_text(attributes);
      instance.current = std::move(object);
      changed = true;
    }
  }
  return changed;
}

}  // namespace terrace::cluster
