#include "node/swarm/stopped_containers.h"

#include <algorithm>
#include <csignal>
#include <map>

#include <re2/re2.h>

#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "docker/labels.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr uint64_t kExitOfSigterm = 128 + SIGTERM;
constexpr Duration kEmptyingTimeout = std::chrono::minutes(10);

bool has_anonymous_volume(const Json& container) {
  static const RE2 kRandomName("[0-9a-f]{64}");
  return std::ranges::any_of(list_at(container, "Mounts"),
                             [](const Json& mount) { return RE2::FullMatch(text_at(mount, "Name"), kRandomName); });
}

std::string written_layer(const Json& container) {
  static const RE2 kLayer("/.+/overlay2/[0-9a-f]{64}/diff");
  const std::string folder = text_at(object_at(object_at(container, "GraphDriver"), "Data"), "UpperDir");
  return RE2::FullMatch(folder, kLayer) ? folder : "";
}

}  // namespace

std::vector<StoppedContainer> stopped_containers(const std::vector<Json>& inspected) {
  std::multimap<Duration, const Json*, std::greater<>> newest_first;
  for (const Json& each : inspected)
    newest_first.emplace(aws::timestamp_at(object_at(each, "State"), "FinishedAt"), &each);
  std::vector<StoppedContainer> stopped;
  std::set<std::string> ended, crashed;  // replicas
  for (const auto& [time, container] : newest_first) {
    const Json& state = object_at(*container, "State");
    const Json& labels = object_at(object_at(*container, "Config"), "Labels");
    if (text_at(state, "Status") != "exited" || !labels.contains(kTaskIdLabel)) continue;
    const std::string name = text_at(labels, "com.docker.swarm.task.name");
    const std::string replica = name.substr(0, name.rfind('.'));
    const uint64_t code = number_at(state, "ExitCode");
    const bool is_last = ended.insert(replica).second;
    const bool is_last_crash = code != 0 && code != kExitOfSigterm && crashed.insert(replica).second;
    stopped.push_back({text_at(*container, "Id"), name,
                       is_last || is_last_crash || labels.contains(kRunLabel) || has_anonymous_volume(*container),
                       written_layer(*container)});
  }
  std::ranges::reverse(stopped);
  return stopped;
}

Task<Status<>> ContainerCleaner::pass(std::function<bool()> needs_space) {
  std::string path = docker_path("/containers/json", {{"label", {kTaskIdLabel}}, {"status", {"exited"}}}) + "&all=1";
  const DockerEngine::Response listed = co_await docker_.get(path);
  if (!listed.ok()) co_return Failure{listed.error().message};
  std::vector<Json> inspected;
  std::set<std::string> ids;
  for (const Json& each : *listed) {
    path = "/containers/" + *ids.insert(text_at(each, "Id")).first + "/json";
    DockerEngine::Response container = co_await docker_.get(path);
    if (container.ok()) inspected.push_back(std::move(*container));  // without one, more of the others stay
  }
  std::erase_if(emptied_, [&](const std::string& id) { return !ids.contains(id); });
  Status<> outcome;
  const std::vector<StoppedContainer> stopped = stopped_containers(inspected);
  for (const StoppedContainer& container : stopped) {
    if (!needs_space()) break;
    Task<Status<>> freeing = container.stays ? empty(container) : remove(container);
    const Status<> freed = co_await freeing;
    if (!freed.ok()) outcome = freed;
  }
  co_return outcome;
}

// Without "force" and "v", Docker keeps a running container, and all volumes.
Task<Status<>> ContainerCleaner::remove(StoppedContainer container) {
  const std::string path = "/containers/" + container.id;
  const DockerEngine::Response removed = co_await docker_.erase(path);
  if (!removed.ok() && removed.error().status != 404) co_return Failure{removed.error().message};
  log_.write(LogLevel::kInfo, "removed the stopped container " + container.name);
  co_return Status<>();
}

// Docker has no call for that. Its layer has only the empty mount points of volumes, and find follows no link.
Task<Status<>> ContainerCleaner::empty(StoppedContainer container) {
  if (container.layer.empty() || emptied_.contains(container.id)) co_return Status<>();
  Command command;
  command.arguments = {"find", container.layer, "-xdev", "-mindepth", "1", "-delete"};
  command.timeout = kEmptyingTimeout;
  std::string output;
  std::function<void(std::string_view)> collect = [&output](std::string_view piece) {
    if (output.empty()) output = piece.substr(0, piece.find('\n'));
  };
  const Status<> ran = co_await processes_.run(std::move(command), std::move(collect));
  if (!ran.ok()) co_return Failure{container.name + ": " + ran.error().message + " " + output};
  emptied_.insert(container.id);
  log_.write(LogLevel::kInfo, "deleted what the stopped container " + container.name + " had written");
  co_return Status<>();
}

}  // namespace terrace::node
