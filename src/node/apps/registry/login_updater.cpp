#include "node/apps/registry/login_updater.h"

#include <algorithm>

#include "app/registry/ecr_login.h"
#include "base/age.h"
#include "docker/labels.h"
#include "node/apps/tasks/volumes.h"

namespace terrace::node {

namespace {

constexpr Duration kTokenRetryDelay = std::chrono::seconds(30);

}  // namespace

int64_t LoginUpdater::now() const {
  return whole_seconds(client_.loop().clock().wall());
}

bool LoginUpdater::uses_ecr(const Service& service) const {
  const ListedApp* listed = stacks_.find(service.app);
  return listed != nullptr && listed->is_in_cluster_registry(service.task.image);
}

Task<Result<Login>> LoginUpdater::current_login(Service service) {
  if (uses_ecr(service)) {
    const Duration time = client_.loop().clock().monotonic();
    if (token_.ok() ? token_age(token_->id, now()) != TokenAge::kFresh : time >= retry_at_) {
      token_ = co_await read_ecr_login(client_);
      retry_at_ = time + kTokenRetryDelay;
    }
    co_return token_;
  }
  if (!registries_.contains(registry_of(service.task.image))) {
    std::set<std::string> registries = {registry_of(service.task.image)};
    for (const Service& each : observed_.docker().services) registries.insert(registry_of(each.task.image));
    Result<Logins> read = co_await read_logins(client_, cluster_, registries);
    if (!read.ok()) co_return Failure{read.error()};
    logins_ = std::move(*read);
    registries_ = std::move(registries);
  }
  co_return login_for(logins_, service.task.image);
}

Task<Result<std::string>> LoginUpdater::auth_for(Service service) {
  const Result<Login> login = co_await current_login(service);
  if (!login.ok()) co_return Failure{login.error()};
  co_return registry_auth({{registry_of(service.task.image), *login}}, service.task.image);
}

Task<Status<>> LoginUpdater::update(Service service) {
  const std::string id = label_text(service.labels, kLoginLabel);
  if (uses_ecr(service) && token_age(id, now()) == TokenAge::kFresh) co_return Status<>();
  const Result<Login> login = co_await current_login(service);
  if (!login.ok()) co_return Failure{login.error()};
  if (login->id == id) co_return Status<>();
  nlohmann::json spec = service.spec;
  spec["Labels"][kLoginLabel] = login->id;
  log_.write(LogLevel::kInfo, service.full_name + " gets the current login of its registry");
  const std::string path = service.update_path();
  const std::string auth = registry_auth({{registry_of(service.task.image), *login}}, service.task.image);
  const DockerEngine::Response updated = co_await docker_.post(path, std::move(spec), auth);
  if (!updated.ok()) co_return Failure{updated.error().message};
  co_return Status<>();
}

// A task that is held on its node finds its image there, so its service can wait for the login until the next task.
std::vector<const Service*> LoginUpdater::renewable_services() const {
  std::vector<const Service*> services = observed_.updatable_services();
  std::erase_if(services, [&](const Service* each) { return restarts_for_login(*each, observed_.docker().tasks); });
  return services;
}

Task<Status<>> LoginUpdater::reconcile() {
  Status<> done;
  const std::vector<const Service*> services = renewable_services();
  for (const Service* service : services) {
    // After an error, only tokens are tried: their retries are spaced.
    if (!done.ok() && !uses_ecr(*service)) continue;
    const Status<> updated = co_await update(*service);
    if (!updated.ok()) done = updated;
  }
  co_return done;
}

void LoginUpdater::add_to(AppsReport& report) const {
  for (const Service* service : renewable_services()) {
    if (!uses_ecr(*service) || token_age(label_text(service->labels, kLoginLabel), now()) != TokenAge::kOverdue)
      continue;
    const auto app = std::ranges::find(report.applications, service->app, &AppReport::name);
    if (app == report.applications.end()) continue;
    const auto view = std::ranges::find(app->services, service->name, &ServiceView::name);
    if (view == app->services.end()) continue;
    if (app->state != AppState::kFailed) app->state = AppState::kDegraded;
    if (view->why.empty())
      view->why = "its token for ECR was not renewed" + (token_.ok() ? "" : ": " + token_.error().message);
  }
}

}  // namespace terrace::node
