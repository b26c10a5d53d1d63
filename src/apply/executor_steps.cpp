// Creates, updates, destroys and reads one object, and records the result.
#include <fmt/format.h>

#include "apply/executor.h"
#include "base/age.h"
#include "lang/members.h"
#include "state/stored_value.h"
#include "state/value_json.h"

namespace terrace::apply {

namespace {

std::vector<lang::PathMarks> marks_of(const Value& value) {
  std::vector<lang::PathMarks> marks;
  (void)lang::unmark_deep(value, marks);
  return marks;
}

std::string sensitive_json(const std::vector<lang::PathMarks>& marks) {
  std::vector<Path> paths;
  for (const lang::PathMarks& mark : marks) {
    if (any(mark.marks & lang::Marks::kSensitive)) paths.push_back(mark.path);
  }
  return paths.empty() ? std::string() : state::encode_paths(paths);
}

// Returns the object with its taint set or cleared.
ObjectPtr with_taint(const ObjectPtr& object, bool tainted) {
  if (object->tainted == tainted) return object;
  auto other = std::make_shared<Object>(*object);
  other->tainted = tainted;
  return other;
}

}  // namespace

Task<schema::Provider*> Executor::provider_of(const ResourceChange& change) {
  Diagnostics diagnostics;
  Task<schema::Provider*> getting = run_.providers().get(*resource_of(change).provider, diagnostics);
  schema::Provider* provider = co_await getting;
  add_diagnostics(std::move(diagnostics), change);
  const PlannedResource& resource = resource_of(change);
  co_return run_.providers().for_instance(provider, *resource.provider, resource.address, change.key);
}

// Prints a provider's progress lines like a provisioner's, under the provider's name.
std::function<void(const std::string&)> Executor::reporter(const ResourceChange& change) {
  return [this, &change](const std::string& line) {
    const std::string source = plan::provider_source(*resource_of(change).provider);
    if (options_.observer)
      options_.observer->provisioner_said(plan_.address_of(change), source.substr(source.rfind('/') + 1), line);
  };
}

const schema::TypeSchema* Executor::type_of(const ResourceChange& change) {
  const PlannedResource& resource = resource_of(change);
  return run_.providers().type_schema(plan::provider_source(*resource.provider), resource.address.mode,
                                      resource.address.type);
}

Value Executor::stored_value(const ObjectPtr& object, const schema::TypeSchema& type, const std::string& address) {
  Result<Value, std::string> value = state::decode_value(object->attributes, type.implied_type);
  if (!value.ok()) {
    result_.diagnostics.error("Failed to decode resource from state", fmt::format("{}: {}.", address, value.error()));
    return Value::null(type.implied_type);
  }
  return lang::mark_paths(*value, state::stored_marks(*object));
}

std::shared_ptr<Object> Executor::make_object(const ResourceChange& change, const schema::TypeSchema& type,
                                              const Value& value, const std::vector<lang::PathMarks>& marks,
                                              std::string private_data) {
  const PlannedResource& resource = resource_of(change);
  auto object = std::make_shared<Object>();
  object->schema_version = type.version;
  object->attributes = state::encode_value(value, type.implied_type);
  object->sensitive_attributes =
      sensitive_json(marks_of(schema::mark_sensitive(type.block, lang::mark_paths(value, marks))));
  object->private_data = std::move(private_data);
  if (resource.address.mode == state::Mode::kManaged) {
    object->dependencies = resource.dependencies;
    object->create_before_destroy = resource.create_before_destroy;
  }
  return object;
}

Value Executor::without_unknowns(Value value, const std::string& address) {
  if (value.is_wholly_known()) return value;
  result_.diagnostics.error(
      "Provider returned invalid result object after apply",
      fmt::format("After the apply operation, the provider still indicated an unknown value for {}. All "
                  "values must be known after apply, so this is always a bug in the provider. The object "
                  "was saved with what is known of it.",
                  address));
  // Unknown values are stored as null.
  Result<Value, std::string> known = state::decode_value(state::encode_value(value, value.type()), value.type());
  return known.ok() ? *known : value;
}

void Executor::record(const std::vector<Outcome>& outcomes, const std::string& token) {
  if (journal_failed_) return;
  Status<FileError> written = session_.journal().record(outcomes, token);
  if (written.ok()) return;
  journal_failed_ = true;
  result_.diagnostics.error("Journal could not be written",
                            fmt::format("{}. No more operations were started.", written.error().message));
}

void Executor::put(const ResourceChange& change, const std::string& deposed, ObjectPtr object,
                   const std::string& token) {
  const PlannedResource& resource = resource_of(change);
  state::Instance& instance = state_.at(resource.address, change.key, *resource.provider);
  if (deposed.empty())
    instance.current = object;
  else if (object)
    instance.deposed[deposed] = object;
  else
    instance.deposed.erase(deposed);
  record({Outcome{resource.address, change.key, deposed, *resource.provider, std::move(object)}}, token);
  state_.prune(resource.address, change.key);
}

// Deposes the current object for create_before_destroy, and returns its deposed key.
std::string Executor::depose(const ResourceChange& change) {
  const PlannedResource& resource = resource_of(change);
  state::Instance& instance = state_.at(resource.address, change.key, *resource.provider);
  std::string deposed = state::new_deposed_key(random_);
  ObjectPtr old = instance.current;
  instance.deposed[deposed] = old;
  instance.current.reset();
  deposed_by_[&change] = deposed;
  record({Outcome{resource.address, change.key, deposed, *resource.provider, old},
          Outcome{resource.address, change.key, "", *resource.provider, nullptr}},
         "");
  return deposed;
}

// Restores the deposed object, because its replacement was not created.
void Executor::reinstate(const ResourceChange& change, const std::string& deposed, const std::string& token) {
  const PlannedResource& resource = resource_of(change);
  state::Instance& instance = state_.at(resource.address, change.key, *resource.provider);
  ObjectPtr old = instance.deposed[deposed];
  instance.deposed.erase(deposed);
  instance.current = old;
  record({Outcome{resource.address, change.key, "", *resource.provider, old},
          Outcome{resource.address, change.key, deposed, *resource.provider, nullptr}},
         token);
}

// Records the intent to create an object. Returns false if that fails.
Task<bool> Executor::intend(const ResourceChange& change, const Resolved& resolved, std::string token, bool deposes) {
  const PlannedResource& resource = resource_of(change);
  state::Intent intent;
  intent.address = resource.address;
  intent.key = change.key;
  intent.provider = *resource.provider;
  intent.token = std::move(token);
  intent.time_s = whole_seconds(loop_.clock().wall());
  intent.planned = state::encode_value(resolved.planned, resolved.type->implied_type);
  intent.unknown = state::encode_paths(state::unknown_paths(resolved.planned));
  intent.sensitive = sensitive_json(resolved.marks);
  intent.deposes = deposes;
  Task<Status<FileError>> writing = session_.journal().intend(std::move(intent));
  Status<FileError> written = co_await writing;
  if (!written.ok()) {
    Diagnostics diagnostics;
    diagnostics.error("Journal could not be written",
                      fmt::format("{} was not created: {}. terrace records each object before creating it, so that an "
                                  "interrupted run cannot lose it.",
                                  plan_.address_of(change), written.error().message));
    add_diagnostics(std::move(diagnostics), change);
    journal_failed_ = true;
  }
  co_return written.ok();
}

Task<Executor::Outcomes> Executor::create(const ResourceChange& change, Resolved resolved) {
  const PlannedResource& resource = resource_of(change);
  std::string address = plan_.address_of(change);
  Outcomes failed{true, ""};
  schema::Provider* provider = resolved.provider;
  const schema::TypeSchema* type = resolved.type;

  const bool forgets = change.action == Action::kCreateThenForget;
  const std::string deposed = change.action == Action::kCreateThenDelete || forgets ? depose(change) : std::string();
  schema::ApplyRequest request;
  request.type = resource.address.type;
  request.prior = resolved.prior;
  request.planned = resolved.planned;
  request.config = resolved.config;
  request.private_data = resolved.private_data;
  request.report = reporter(change);
  if (provider->needs_intent(resource.address.type)) {
    request.intent_token = random_.uuid();
    Task<bool> intending = intend(change, resolved, request.intent_token, !deposed.empty());
    const bool is_written = co_await intending;
    if (!is_written) co_return failed;
  }
  Task<schema::ApplyResponse> applying = provider->apply_resource(request);
  schema::ApplyResponse response = co_await applying;
  bool wrong = response.diagnostics.has_errors();
  add_diagnostics(std::move(response.diagnostics), change);
  if (response.unsettled && !response.new_state.has_content()) {
    session_.leave_open();
    co_return failed;
  }
  ObjectPtr object;
  if (response.new_state.has_content()) {
    Value value = without_unknowns(response.new_state.without_marks_deep(), address);
    const std::shared_ptr<Object> made =
        make_object(change, *type, value, resolved.marks, std::move(response.private_data));
    made->identity = std::move(response.identity);
    made->identity_schema_version = type->identity_version;
    // The object stays tainted until its provisioners have run, in case this run is killed.
    object = with_taint(made, (wrong && !response.is_resumable) || has_provisioners(change, false));
    values_.set(resource.unit, *type, resource.address.module, change.key,
                schema::mark_sensitive(type->block, lang::mark_paths(value, resolved.marks)));
  } else if (!wrong) {
    Diagnostics diagnostics;
    diagnostics.error(
        "Provider produced inconsistent result after apply",
        fmt::format("When applying changes to {}, the provider returned no object and no error. This is a bug in "
                    "the provider.",
                    address));
    add_diagnostics(std::move(diagnostics), change);
    wrong = true;
  }
  if (!object && !deposed.empty()) {
    reinstate(change, deposed, request.intent_token);
    co_return failed;
  }
  std::string id = response.new_state.has_content() ? lang::text_of(response.new_state, "id") : "";
  put(change, "", object, request.intent_token);
  if (forgets) {
    put(change, deposed, nullptr, "");
    ++result_.forgotten;
  }
  if (!wrong && has_provisioners(change, false)) {
    const Value self =
        schema::mark_sensitive(type->block, lang::mark_paths(response.new_state.without_marks_deep(), resolved.marks));
    Task<bool> provisioning = provision(change, self, false);
    wrong = !co_await provisioning;
    if (!wrong) put(change, "", with_taint(object, false), "");
  }
  if (!wrong) ++result_.added;
  co_return Outcomes{wrong, std::move(id)};
}

Task<Executor::Outcomes> Executor::update(const ResourceChange& change, Resolved resolved) {
  const PlannedResource& resource = resource_of(change);
  std::string address = plan_.address_of(change);
  const schema::TypeSchema* type = resolved.type;
  const Value& prior = resolved.prior;
  const ObjectPtr old = state_.find(resource.address, change.key)->current;
  schema::ApplyRequest request;
  request.type = resource.address.type;
  request.prior = prior;
  request.planned = resolved.planned;
  request.config = resolved.config;
  request.private_data = resolved.private_data;
  request.report = reporter(change);
  schema::ApplyResponse response;
  if (resolved.planned.identical(prior)) {
    // Only the sensitivity of values changed.
    response.new_state = prior;
    response.private_data = old->private_data;
  } else {
    Task<schema::ApplyResponse> applying = resolved.provider->apply_resource(request);
    response = co_await applying;
  }
  bool wrong = response.diagnostics.has_errors();
  add_diagnostics(std::move(response.diagnostics), change);
  if (!response.new_state.has_content()) co_return Outcomes{wrong, lang::text_of(prior, "id")};
  Value value = without_unknowns(response.new_state.without_marks_deep(), address);
  if (response.private_data.empty()) response.private_data = old->private_data;
  std::shared_ptr<Object> made = make_object(change, *type, value, resolved.marks, std::move(response.private_data));
  made->identity = response.identity.empty() ? old->identity : response.identity;
  made->identity_schema_version = response.identity.empty() ? old->identity_schema_version : type->identity_version;
  put(change, "", with_taint(std::move(made), old->tainted), "");
  values_.set(resource.unit, *type, resource.address.module, change.key,
              schema::mark_sensitive(type->block, lang::mark_paths(value, resolved.marks)));
  if (!wrong) ++result_.changed;
  co_return Outcomes{wrong, lang::text_of(value, "id")};
}

Task<Executor::Outcomes> Executor::destroy(const ResourceChange& change, std::string deposed) {
  const PlannedResource& resource = resource_of(change);
  std::string address = plan_.address_of(change);
  Outcomes failed{true, ""};
  Task<schema::Provider*> getting = provider_of(change);
  schema::Provider* provider = co_await getting;
  const schema::TypeSchema* type = type_of(change);
  if (!provider || !type) co_return failed;
  const state::Instance* stored = state_.find(resource.address, change.key);
  ObjectPtr old;
  if (stored && deposed.empty()) old = stored->current;
  if (stored && !deposed.empty() && stored->deposed.count(deposed) > 0) old = stored->deposed.at(deposed);
  if (!old) co_return Outcomes{};
  const Value marked = stored_value(old, *type, address);
  Value prior = marked.without_marks_deep();
  // Tainted and deposed objects are destroyed without provisioners.
  if (deposed.empty() && !old->tainted && has_provisioners(change, true)) {
    const Value self = schema::mark_sensitive(type->block, marked);
    Task<bool> provisioning = provision(change, self, true);
    const bool provisioned = co_await provisioning;
    if (!provisioned) co_return Outcomes{true, lang::text_of(prior, "id")};
  }
  schema::ApplyRequest request;
  request.type = resource.address.type;
  request.prior = prior;
  request.planned = Value::null(type->implied_type);
  request.config = request.planned;
  request.private_data = old->private_data;
  Task<schema::ApplyResponse> applying = provider->apply_resource(request);
  schema::ApplyResponse response = co_await applying;
  bool wrong = response.diagnostics.has_errors();
  add_diagnostics(std::move(response.diagnostics), change);
  std::string id = lang::text_of(prior, "id");
  if (!wrong) {
    put(change, deposed, nullptr, "");
    ++result_.destroyed;
    co_return Outcomes{false, std::move(id)};
  }
  if (response.new_state.has_content() && !response.new_state.identical(prior)) {
    auto rest = std::make_shared<Object>(*old);
    rest->attributes = state::encode_value(response.new_state.without_marks_deep(), type->implied_type);
    put(change, deposed, std::move(rest), "");
  }
  co_return Outcomes{true, std::move(id)};
}

Task<Executor::Outcomes> Executor::read(const ResourceChange& change) {
  const PlannedResource& resource = resource_of(change);
  std::string address = plan_.address_of(change);
  Outcomes failed{true, ""};
  Task<schema::Provider*> getting = provider_of(change);
  schema::Provider* provider = co_await getting;
  const schema::TypeSchema* type = type_of(change);
  if (!provider || !type) co_return failed;
  Diagnostics diagnostics;
  Value config = change.config;
  std::vector<lang::PathMarks> marks = marks_of(change.after);
  if (!config.is_wholly_known()) {
    const plan::DesiredInstance* instance = instance_of(change, diagnostics);
    if (!instance) {
      diagnostics.error(
          "Provider produced inconsistent final plan",
          fmt::format("{} is no longer in the configuration, now that more values are known. Plan again.", address));
    } else {
      Checked<Value> evaluated = final_config(change, *instance);
      diagnostics.append(std::move(evaluated.diagnostics));
      marks.clear();
      config = lang::unmark_deep(evaluated.value, marks);
    }
  }
  Value state;
  if (!diagnostics.has_errors()) {
    schema::DataRequest request{resource.address.type, config};
    Task<schema::DataResponse> reading = provider->read_data(request);
    schema::DataResponse response = co_await reading;
    diagnostics.append(std::move(response.diagnostics));
    state = std::move(response.state);
  }
  bool wrong = diagnostics.has_errors();
  Diagnostics none;
  const plan::DesiredInstance* checked =
      wrong && run_.desired().resources()[resource.unit].in_check ? instance_of(change, none) : nullptr;
  if (checked) {
    add_diagnostics(plan::check_failed(run_.desired(), resource.unit, *checked, std::move(diagnostics)), change);
    co_return Outcomes{true, "", true};
  }
  add_diagnostics(std::move(diagnostics), change);
  if (wrong || !state.has_content()) co_return failed;
  Value value = without_unknowns(lang::unmark_deep(state, marks), address);
  put(change, "", make_object(change, *type, value, marks, ""), "");
  values_.set(resource.unit, *type, resource.address.module, change.key,
              schema::mark_sensitive(type->block, lang::mark_paths(value, marks)));
  co_return Outcomes{false, lang::text_of(value, "id")};
}

Executor::Outcomes Executor::forget(const ResourceChange& change) {
  put(change, change.deposed, nullptr, "");
  ++result_.forgotten;
  return {};
}

}  // namespace terrace::apply
