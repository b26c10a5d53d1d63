#include "node/apps/observed_state.h"

namespace terrace::node {

Task<Status<std::string>> ObservedState::refresh() {
  DockerView docker;
  const std::pair<const char*, nlohmann::json*> lists[] = {
      {"/services", &docker.services}, {"/tasks", &docker.tasks}, {"/nodes", &docker.nodes}};
  for (const auto& [name, list] : lists) {
    const std::string path = name;
    DockerEngine::Response response = co_await engine_.get(path);
    if (!response.ok()) co_return Failure{response.error().message};
    *list = std::move(*response);
  }
  const Status<std::string> read = co_await records_.refresh();
  if (!read.ok()) co_return read;
  docker_ = std::move(docker);
  services_ = applications_in(docker_, clock_.wall());
  co_return Status<std::string>();
}

std::vector<ServiceView> ObservedState::services(const std::string& app) const {
  const auto found = services_.find(app);
  return found == services_.end() ? std::vector<ServiceView>() : found->second;
}

const AppRecord* ObservedState::record(const std::string& app) const {
  const auto found = records().find(app);
  return found == records().end() ? nullptr : &found->second;
}

}  // namespace terrace::node
