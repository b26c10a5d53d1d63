#include "node/apps/tasks/service_update.h"

namespace terrace::node {

Task<Status<>> update_service(DockerEngine& docker, const Service& service, nlohmann::json spec) {
  const std::string path = service.update_path();
  const DockerEngine::Response updated = co_await docker.post(path, std::move(spec));
  if (!updated.ok()) co_return Failure{updated.error().message};
  co_return Status<>();
}

}  // namespace terrace::node
