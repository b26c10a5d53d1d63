#include "node/apps/deploy/cleanup.h"

#include <algorithm>

#include "app/versions/versions.h"
#include "aws/to_error.h"
#include "base/json_fields.h"
#include "base/try.h"
#include "node/apps/state/observed_state.h"
#include "records/apps/apps.h"
#include "records/catalog.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kRemoveTimeout = std::chrono::minutes(1);

// Adds the names of a service's configs and secrets, and the ids of its networks.
void add_used_objects(const Service& service, std::set<std::string>& used) {
  const TaskSpec& task = service.task;
  for (const auto* each : {&task.configs, &task.secrets, &task.networks}) used.insert(each->begin(), each->end());
}

}  // namespace

Task<Status<>> remove_stack(DockerEngine& docker, std::string app) {
  std::vector<std::string> arguments = {"stack", "rm", app};
  const Result<std::string, DockerError> ran = co_await docker.run(std::move(arguments), kRemoveTimeout);
  if (!ran.ok()) co_return Failure{ran.error().last_line()};
  co_return Status<>();
}

Task<Status<>> remove_services(DockerEngine& docker, std::vector<std::string> ids) {
  for (const std::string& id : ids) {
    const std::string path = "/services/" + id;
    const DockerEngine::Response removed = co_await docker.erase(path);
    if (!removed.ok()) co_return Failure{removed.error().message};
  }
  co_return Status<>();
}

Task<Status<>> prune_stack(DockerEngine& docker, std::string app, std::vector<std::string> kept) {
  std::string path = stack_path("/services", app);
  const DockerEngine::Response services = co_await docker.get(path);
  if (!services.ok()) co_return Failure{services.error().message};
  std::set<std::string> used;
  std::vector<std::string> unwanted;
  for (const Service& service : parse_services(*services)) {
    if (std::ranges::count(kept, service.name) > 0) {
      add_used_objects(service, used);
    } else {
      unwanted.push_back(service.id);
    }
  }
  CO_TRY(co_await remove_services(docker, std::move(unwanted)));
  const std::vector<std::string> kinds = {"/configs", "/secrets", "/networks"};
  for (const std::string& kind : kinds) {
    const bool is_network = kind == "/networks";
    path = stack_path(kind, app);
    const DockerEngine::Response existing = co_await docker.get(path);
    if (!existing.ok()) co_return Failure{existing.error().message};
    for (const Json& each : *existing) {
      const std::string id = text_at(each, is_network ? "Id" : "ID");
      if (used.contains(is_network ? id : text_at(object_at(each, "Spec"), "Name"))) continue;
      path = kind + "/" + id;
      const DockerEngine::Response removed = co_await docker.erase(path);
      // Docker keeps what a run, another application or a stopping task uses.
      if (!removed.ok() && removed.error().kind != DockerError::kRejected) co_return Failure{removed.error().message};
    }
  }
  co_return Status<>();
}

Task<Status<>> prune_versions(aws::Client& client, BucketStore& store, std::string app, std::set<std::string> kept) {
  Json params{{"Bucket", store.bucket()}, {"Prefix", kAppVersion.of(app).prefix()}};
  const aws::ApiResult listed = co_await client.call_all("s3", "ListObjectsV2", std::move(params));
  if (!listed.ok()) co_return Failure{aws::to_error(listed.error())};
  std::vector<std::pair<std::string, std::string>> versions;  // by time
  for (const Json& each : list_at(*listed, "Contents"))
    versions.emplace_back(text_at(each, "LastModified"), text_at(each, "Key"));
  std::sort(versions.rbegin(), versions.rend());
  for (size_t i = kVersionsKept; i < versions.size(); ++i) {
    const std::string key = versions[i].second;
    if (std::ranges::any_of(kept, [&](const std::string& name) { return key == kAppVersion.of(app).of(name).key; }))
      continue;
    const Status<> removed = co_await store.erase(key);
    if (!removed.ok()) co_return removed;
  }
  co_return Status<>();
}

}  // namespace terrace::node
