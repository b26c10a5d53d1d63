#include "plan/ephemerals.h"

#include <algorithm>
#include <set>

#include "base/age.h"
#include "plan/lacking.h"

namespace terrace::plan {

using lang::Value;

struct Ephemerals::Opened {
  std::string address;
  schema::Provider* provider = nullptr;  // null once closing has started
  schema::Lease lease;
  Value value;
  std::shared_ptr<Event> renewing;
  Diagnostics diagnostics;  // from renewals
};

namespace {

Diagnostics placed(Diagnostics diagnostics, const std::string& address, const SourceRange& range) {
  for (Diagnostic& one : diagnostics.items()) {
    if (one.address.empty()) one.address = address;
    if (!one.subject.valid()) one.subject = range;
  }
  return diagnostics;
}

}  // namespace

Ephemerals::Ephemerals(Environment& environment, Desired& desired, ProviderTable& providers)
    : environment_(environment),
      desired_(desired),
      providers_(providers),
      exist_(std::any_of(desired.resources().begin(), desired.resources().end(),
                         [](const DesiredResource& one) { return one.mode == state::Mode::kEphemeral; })) {}

Ephemerals::~Ephemerals() {
  for (const std::shared_ptr<Opened>& one : opened_) one->provider = nullptr;
}

// Renews a lease. The task may outlive the run, so it holds only `opened`.
Task<void> Ephemerals::keep_renewing(Loop& loop, PlanObserver* observer, std::shared_ptr<Opened> opened) {
  while (opened->lease.renew_at_s && !opened->diagnostics.has_errors()) {
    const int64_t now = whole_seconds(loop.clock().wall());
    constexpr int64_t kDay = 86'400;
    Loop::Sleep pause =
        loop.sleep(std::chrono::seconds(std::clamp(*opened->lease.renew_at_s, now + 1, now + kDay) - now));
    co_await pause;
    if (opened->provider == nullptr) co_return;
    opened->renewing = std::make_shared<Event>(loop);
    const Duration start = loop.clock().monotonic();
    if (observer) observer->lease_started(opened->address, LeaseStep::kRenew);
    Task<Checked<schema::Lease>> renewing = opened->provider->renew_ephemeral(opened->lease);
    Checked<schema::Lease> renewed = co_await renewing;
    if (!renewed.diagnostics.has_errors()) {
      opened->lease = std::move(renewed.value);
      if (observer) observer->lease_completed(opened->address, LeaseStep::kRenew, loop.clock().monotonic() - start);
    }
    opened->diagnostics.append(std::move(renewed.diagnostics));
    opened->renewing->set();
  }
}

Task<Checked<Value>> Ephemerals::open_instance(uint32_t unit, DesiredInstance instance, std::string address,
                                               schema::Provider& provider) {
  Checked<Value> result;
  for (const std::shared_ptr<Opened>& one : opened_) {
    if (one->address != address) continue;
    result.value = one->value;
    co_return result;
  }
  const DesiredResource& resource = desired_.resources()[unit];
  const schema::TypeSchema& type = *provider.schema().find(resource.mode, resource.type);
  result.diagnostics = desired_.check_request(unit, instance);
  if (!result.diagnostics.has_errors()) result = desired_.evaluate(unit, instance);
  if (!result.diagnostics.has_errors())
    result.diagnostics.append(provider.validate_ephemeral(resource.type, result.value));
  std::vector<lang::PathMarks> marks;
  const schema::DataRequest request{resource.type, lang::unmark_deep(result.value, marks)};
  result.value = Value::unknown(type.implied_type).with_marks(lang::Marks::kEphemeral);
  if (result.diagnostics.has_errors() || !request.config.is_wholly_known() ||
      !providers_.configured(desired_.providers()[resource.provider].address))
    co_return result;

  Loop& loop = environment_.loop;
  PlanObserver* observer = environment_.observer;
  const Duration start = loop.clock().monotonic();
  if (observer) observer->lease_started(address, LeaseStep::kOpen);
  Task<schema::OpenResponse> opening = provider.open_ephemeral(request);
  schema::OpenResponse response = co_await opening;
  result.diagnostics.append(std::move(response.diagnostics));
  if (result.diagnostics.has_errors()) co_return result;
  if (observer) observer->lease_completed(address, LeaseStep::kOpen, loop.clock().monotonic() - start);
  result.value =
      schema::mark_sensitive(type.block, lang::mark_paths(response.value, marks)).with_marks(lang::Marks::kEphemeral);
  auto opened = std::make_shared<Opened>();
  opened->address = std::move(address);
  opened->provider = &provider;
  opened->lease = std::move(response.lease);
  opened->value = result.value;
  opened_.push_back(opened);
  if (opened->lease.renew_at_s) loop.spawn(keep_renewing(loop, observer, opened));
  result.diagnostics.append(desired_.check_result(unit, instance, result.value));
  co_return result;
}

Task<Diagnostics> Ephemerals::open_instances(uint32_t unit, ValueTable& values) {
  const DesiredResource& resource = desired_.resources()[unit];
  const DesiredProvider& described = desired_.providers()[resource.provider];
  Checked<Expansion> expansion = desired_.expand(unit);
  Diagnostics diagnostics = std::move(expansion.diagnostics);
  values.begin(unit);
  attempts_[unit].is_settled = true;
  if (diagnostics.has_errors() || expansion.value.instances.empty()) co_return diagnostics;
  Task<schema::Provider*> getting = providers_.get(described.address, diagnostics);
  schema::Provider* provider = co_await getting;
  if (provider == nullptr) {
    if (!diagnostics.has_errors())
      diagnostics.error("Failed to open ephemeral resource", "Its provider could not be configured.");
    co_return diagnostics;
  }
  const schema::TypeSchema* type = provider->schema().find(resource.mode, resource.type);
  if (type == nullptr)
    co_return lacking_type(provider->schema(), described.source, resource.mode, resource.type, resource.range);
  for (const DesiredInstance& instance : expansion.value.instances) {
    const state::ResourceAddress address{desired_.module_address(instance.module), resource.mode, resource.type,
                                         resource.name};
    const std::string name = address.instance_text(instance.key);
    Task<Checked<Value>> opening = open_instance(unit, instance, name, *provider);
    Checked<Value> opened = co_await opening;
    diagnostics.append(placed(std::move(opened.diagnostics), name, resource.range));
    if (diagnostics.has_errors()) break;
    if (!opened.value.is_known()) attempts_[unit].is_settled = false;
    values.set(unit, *type, address.module, instance.key, std::move(opened.value));
  }
  co_return diagnostics;
}

Task<Diagnostics> Ephemerals::open(uint32_t unit, ValueTable& values) {
  while (const std::shared_ptr<Event> other = attempts_[unit].running) {
    Event& done = *other;
    co_await done;
  }
  if (attempts_[unit].is_settled) co_return attempts_[unit].errors;
  const auto running = std::make_shared<Event>(environment_.loop);
  attempts_[unit].running = running;
  Task<Diagnostics> opening = open_instances(unit, values);
  Diagnostics diagnostics = co_await opening;
  const DesiredResource& resource = desired_.resources()[unit];
  diagnostics = placed(std::move(diagnostics), std::string(resource.config_address), resource.range);
  Attempt& attempt = attempts_[unit];
  if (diagnostics.has_errors()) {
    values.fail(unit);
    attempt.is_settled = true;
    attempt.errors = diagnostics;
  }
  attempt.running = nullptr;
  running->set();
  co_return diagnostics;
}

Task<Diagnostics> Ephemerals::open_needed(std::vector<uint32_t> needs, ValueTable& values) {
  std::set<uint32_t> found;  // a resource's index is greater than those of its dependencies
  while (!needs.empty()) {
    const uint32_t unit = needs.back();
    needs.pop_back();
    const DesiredResource& resource = desired_.resources()[unit];
    if ((resource.relay || resource.mode == state::Mode::kEphemeral) && found.insert(unit).second)
      needs.insert(needs.end(), resource.needs.begin(), resource.needs.end());
  }
  Diagnostics diagnostics;
  for (const uint32_t unit : found) {
    if (desired_.resources()[unit].relay || diagnostics.has_errors()) continue;
    Task<Diagnostics> opening = open(unit, values);
    diagnostics.append(co_await opening);
  }
  co_return diagnostics;
}

Task<Diagnostics> Ephemerals::close() {
  Diagnostics diagnostics;
  PlanObserver* observer = environment_.observer;
  const Clock& clock = environment_.loop.clock();
  while (!opened_.empty()) {
    const std::shared_ptr<Opened> one = std::move(opened_.back());
    opened_.pop_back();
    schema::Provider* provider = std::exchange(one->provider, nullptr);
    if (one->renewing) {
      Event& renewed = *one->renewing;
      co_await renewed;
    }
    const Duration start = clock.monotonic();
    if (observer) observer->lease_started(one->address, LeaseStep::kClose);
    Task<Diagnostics> closing = provider->close_ephemeral(one->lease);
    Diagnostics reported = co_await closing;
    if (observer && !reported.has_errors())
      observer->lease_completed(one->address, LeaseStep::kClose, clock.monotonic() - start);
    reported.append(one->diagnostics);
    diagnostics.append(placed(std::move(reported), one->address, {}));
  }
  attempts_.clear();
  co_return diagnostics;
}

}  // namespace terrace::plan
