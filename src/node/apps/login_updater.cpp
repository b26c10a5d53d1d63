#include "node/apps/login_updater.h"

#include <algorithm>

#include "base/json_fields.h"

namespace terrace::node {

Task<Status<std::string>> LoginUpdater::load(std::set<std::string> registries) {
  if (std::ranges::includes(registries_, registries)) co_return Status<std::string>();
  registries.insert(registries_.begin(), registries_.end());
  Result<Logins, std::string> read = co_await read_logins(client_, cluster_, registries);
  if (!read.ok()) co_return Failure{read.error()};
  logins_ = std::move(*read);
  registries_ = std::move(registries);
  co_return Status<std::string>();
}

Task<Result<std::string, std::string>> LoginUpdater::auth_for(std::string image) {
  std::set<std::string> registries = {registry_of(image)};
  const Status<std::string> loaded = co_await load(std::move(registries));
  if (!loaded.ok()) co_return Failure{loaded.error()};
  co_return registry_auth(logins_, image);
}

Task<Status<std::string>> LoginUpdater::reconcile() {
  const std::vector<const nlohmann::json*> services = observed_.updatable_services();
  std::set<std::string> registries;
  for (const nlohmann::json* service : services) registries.insert(registry_of(image_of(*service)));
  const Status<std::string> loaded = co_await load(std::move(registries));
  if (!loaded.ok()) co_return loaded;
  for (const nlohmann::json* each : services) {
    const nlohmann::json& service = *each;
    const std::string id = login_for(logins_, image_of(service)).id;
    if (text_at(object_at(object_at(service, "Spec"), "Labels"), kLoginLabel) == id) continue;
    nlohmann::json spec = object_at(service, "Spec");
    spec["Labels"][kLoginLabel] = id;
    log_.write(LogLevel::kInfo, text_at(spec, "Name") + " gets the current login of its registry");
    const std::string path = update_path(service);
    const std::string auth = registry_auth(logins_, image_of(service));
    const DockerEngine::Response updated = co_await docker_.post(path, std::move(spec), auth);
    if (!updated.ok()) co_return Failure{updated.error().message};
  }
  co_return Status<std::string>();
}

}  // namespace terrace::node
