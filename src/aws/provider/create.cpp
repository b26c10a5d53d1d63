#include "aws/provider/create.h"

#include <algorithm>

#include "aws/provider/backend.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::aws {

namespace {

// The attributes by which other requests refer to an object, or to the objects that AWS creates with it.
constexpr const char* kNameAttributes[] = {"name", "identifier", "key_name", "bucket"};
constexpr const char* kIdAttributes[] = {"id",
                                         "arn",
                                         "association_id",
                                         "default_network_acl_id",
                                         "default_route_table_id",
                                         "default_security_group_id",
                                         "primary_network_interface_id"};

YoungObject young_object(const Context& context) {
  const std::string title = ascii_lower(context.type.title);
  YoungObject object{context.type.name, text_at(context.state, "id"), title.substr(title.rfind(' ') + 1), {}, {}};
  if (object.id.empty()) return object;
  for (const char* attribute : kNameAttributes) {
    if (std::string name = text_at(context.state, attribute); !name.empty()) object.names.push_back(std::move(name));
  }
  for (const char* attribute : kIdAttributes) {
    std::string id = text_at(context.state, attribute);
    if (id.empty()) continue;
    const bool is_chosen = std::ranges::count(object.names, id) > 0 ||
                           std::find(context.planned.begin(), context.planned.end(), Json(id)) != context.planned.end();
    (is_chosen ? object.names : object.ids).push_back(std::move(id));
  }
  return object;
}

// Reads a new object, which may not be visible everywhere yet.
Task<bool> read_created(Context& context, Hook read) {
  for (YoungObjects::Backoff backoff(context.backend.young());;) {
    Json made = context.state;
    const bool was_read = co_await read(context);
    if (was_read && !context.state.is_null()) co_return true;
    context.state = std::move(made);
    if (!was_read) co_return false;
    const bool keep_waiting = co_await backoff.pause();
    if (keep_waiting) continue;
    context.is_resumable = context.is_resumable || context.is_interrupted();
    co_return context.fail("reading", "it was created, but the API does not return it");
  }
}

}  // namespace

Task<bool> create_object(Context& context, Hook read) {
  context.state = context.planned;
  context.state["id"] = nullptr;
  YoungObjects& young = context.backend.young();
  auto source = std::make_shared<YoungObjects::Source>([&context] { return young_object(context); });
  young.watch(source);
  const bool is_created = co_await context.type.create(context);
  if (!is_created && (!context.is_resumable || text_at(context.state, "id").empty())) co_return false;
  young.add(young_object(context));
  const bool is_read = co_await read_created(context, read);
  young.add(young_object(context));  // now with the IDs that only the read returns
  co_return is_created&& is_read;
}

Duration time_spent(const Context& context) {
  if (context.intent_time_s == 0) return Duration{0};
  return std::max(Duration{0}, context.backend.loop().clock().wall() - std::chrono::seconds(context.intent_time_s));
}

Task<bool> recover_object(Context& context, Hook read) {
  context.state = context.planned;
  context.state["id"] = nullptr;
  bool ok = true;
  if (context.type.recover != nullptr) ok = co_await context.type.recover(context);
  if (!context.state.is_object() || context.state["id"].is_null()) co_return ok;
  context.backend.young().add(young_object(context));
  // An object that exists but is not ready still belongs in the state.
  for (Diagnostic& each : context.diagnostics.items()) each.severity = Severity::kWarning;
  ok = co_await read(context);
  co_return ok;
}

}  // namespace terrace::aws
