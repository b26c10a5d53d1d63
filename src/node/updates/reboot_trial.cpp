#include "node/updates/reboot_trial.h"

#include <fmt/format.h>

#include "base/age.h"
#include "base/try.h"
#include "records/storage/fields.h"

namespace terrace::node {

void describe(Fields& fields, WorkingParts& parts) {
  fields.required("boot", parts.boot);
  fields.required("time", AsTime{parts.time_s});
  fields.optional("update", parts.is_update);
  fields.optional("substitute", parts.has_substitute);
  fields.optional("starts_containers", parts.starts_containers);
  fields.optional("reaches_nodes", parts.reaches_nodes);
  fields.optional("resolves_services", parts.resolves_services);
  fields.optional("resolves_outside", parts.resolves_outside);
  fields.optional("routes", parts.routes);
  fields.optional("services", parts.services);
}

RebootTrial::RebootTrial(ContainerProbes& probes, FileSystem& files, const Clock& clock, Log& log, std::string path,
                         std::string boot)
    : probes_(probes), files_(files), clock_(clock), log_(log), path_(std::move(path)), boot_(std::move(boot)) {
  const Result<std::string, FileError> text = files_.read(path_);
  if (!text.ok() && text.error().not_found()) return;
  Result<WorkingParts> stored = text.ok() ? from_text<WorkingParts>(*text) : Failure{text.error().message};
  if (!stored.ok()) {
    trouble_ = fmt::format("It cannot tell what worked before the reboot. {}: {}", path_, stored.error().message);
    return;
  }
  due_ = std::move(*stored);
  if (is_on()) trouble_ = "Its containers have not been tried yet";
}

Task<bool> RebootTrial::works_before(Task<Status<>> probe) {
  const Status<> tried = co_await probe;
  if (!tried.ok())
    log_.write(LogLevel::kWarn, "already before the reboot, so not tried after it: " + tried.error().message);
  co_return tried.ok();
}

Task<Status<>> RebootTrial::prepare(bool is_update, bool has_substitute, std::set<std::string> routes) {
  WorkingParts working{boot_, whole_seconds(clock_.wall()), is_update, has_substitute};
  working.reaches_nodes = co_await works_before(probes_.reach_other_nodes());
  if (is_update) {
    working.starts_containers = co_await works_before(probes_.start_container());
    working.resolves_services = co_await works_before(probes_.resolve_services());
    working.resolves_outside = co_await works_before(probes_.resolve_outside());
    const WorkingParts owed = from_text<WorkingParts>(files_.read(failed_path()).value_or("")).value_or(WorkingParts());
    for (bool WorkingParts::*part : {&WorkingParts::starts_containers, &WorkingParts::reaches_nodes,
                                     &WorkingParts::resolves_services, &WorkingParts::resolves_outside})
      working.*part = working.*part || owed.*part;
  }
  for (const std::string& route : routes) {
    const bool answers = co_await works_before(probes_.request(route));
    if (answers) working.routes.insert(route);
  }
  Result<std::map<std::string, std::string>> services = co_await probes_.services(0);
  // An update's trial would check nothing. Another reboot goes on, because it may be what Docker needs.
  if (is_update && !services.ok()) co_return Failure{services.error()};
  for (const auto& [service, fault] : std::move(services).value_or({})) {
    if (fault.empty()) working.services.insert(service);
  }
  Status<FileError> written = files_.make_directories(directory_of(path_), 0700);
  if (written.ok()) written = files_.write_atomic(path_, records::to_text(working), 0600);
  if (!written.ok()) co_return Failure{written.error().message};
  due_ = std::move(working);
  co_return Status<>();
}

// Takes the container and the routes out of `due` once they have worked.
Task<Status<>> RebootTrial::try_parts(WorkingParts& due) {
  if (due.reaches_nodes) CO_TRY(co_await probes_.reach_other_nodes());
  if (due.starts_containers) CO_TRY(co_await probes_.start_container());
  due.starts_containers = false;
  has_network_ = true;
  const Result<std::map<std::string, std::string>> services = co_await probes_.services(due.time_s + 1);
  if (!services.ok()) co_return Failure{services.error()};
  Status<> answered;
  const std::set<std::string> routes = due.routes;
  for (const std::string& route : routes) {
    answered = co_await probes_.request(route);
    if (!answered.ok()) break;
    due.routes.erase(route);
  }
  for (const auto& [service, fault] : *services) {
    if (!fault.empty() && due.services.contains(service))
      co_return Failure{fmt::format("Its task of {} does not run: {}", service, fault)};
  }
  // These need containers, which come only with the tasks.
  if (due.resolves_services) CO_TRY(co_await probes_.resolve_services());
  if (due.resolves_outside) CO_TRY(co_await probes_.resolve_outside());
  co_return answered;
}

Task<void> RebootTrial::check(std::optional<std::set<std::string>> routes) {
  if (!is_on()) co_return;
  WorkingParts due = *due_;
  if (routes) std::erase_if(due.routes, [&](const std::string& each) { return !routes->contains(each); });
  const Status<> works = co_await try_parts(due);
  if (!is_on()) co_return;  // it has ended meanwhile
  due_ = std::move(due);
  if (!works.ok()) {
    works_since_.reset();
    trouble_ = works.error().message;
    co_return;
  }
  if (!works_since_) works_since_ = clock_.monotonic();
  const bool is_observed = due_->is_update && clock_.monotonic() - *works_since_ < kUpdateObservation;
  trouble_ = is_observed ? "It has worked for less than two minutes" : "";
}

void RebootTrial::end() {
  if (!due_ && trouble_.empty()) return;
  if (is_on() && due_->is_update)
    (void)(trouble_.empty() ? files_.remove(failed_path()) : files_.rename(path_, failed_path()));
  (void)files_.remove(path_);  // or else the next start tries once more
  due_.reset();
  trouble_.clear();
}

}  // namespace terrace::node
