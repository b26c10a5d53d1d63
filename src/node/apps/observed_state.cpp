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
  const std::string prefix = kAppRecords;
  const Result<std::vector<KeyValue>, std::string> stored = co_await etcd_.list(endpoint_, prefix);
  if (!stored.ok()) co_return Failure{stored.error()};
  records_.clear();
  revisions_.clear();
  for (const KeyValue& each : *stored) {
    const std::string app = each.key.substr(prefix.size());
    const Result<AppRecord, std::string> parsed = parse_app_record(each.value);
    warnings_.check("the record of " + app, parsed);
    if (!parsed.ok()) continue;
    records_[app] = *parsed;
    revisions_[app] = each.mod_revision;
  }
  docker_ = std::move(docker);
  services_ = applications_in(docker_, clock_.wall());
  co_return Status<std::string>();
}

std::vector<ServiceView> ObservedState::services(const std::string& app) const {
  const auto found = services_.find(app);
  return found == services_.end() ? std::vector<ServiceView>() : found->second;
}

const AppRecord* ObservedState::record(const std::string& app) const {
  const auto found = records_.find(app);
  return found == records_.end() ? nullptr : &found->second;
}

Task<Status<std::string>> ObservedState::write_record(std::string app, AppRecord record) {
  const std::string key = kAppRecords + app;
  const std::string text = to_text(record);
  const auto known = revisions_.find(app);
  const uint64_t revision = known == revisions_.end() ? 0 : known->second;
  const Result<bool, std::string> written = co_await etcd_.put_if(endpoint_, key, text, 0, revision);
  if (!written.ok()) co_return Failure{written.error()};
  if (!*written) co_return Failure{"another node has changed the record of " + app};
  // Reads the key back to learn its new revision.
  const Result<std::vector<KeyValue>, std::string> stored = co_await etcd_.list(endpoint_, key);
  if (!stored.ok()) co_return Failure{stored.error()};
  for (const KeyValue& each : *stored) {
    if (each.key != key || each.value != text) continue;
    records_[app] = std::move(record);
    revisions_[app] = each.mod_revision;
    break;
  }
  co_return Status<std::string>();
}

}  // namespace terrace::node
