#include "node/worker/writer_pause.h"

#include <algorithm>
#include <map>

#include "app/volumes/folders.h"
#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "base/try.h"
#include "docker/labels.h"
#include "node/apps/tasks/logs.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

constexpr Duration kBackupPollInterval = std::chrono::seconds(2);
constexpr Duration kPausePollInterval = std::chrono::milliseconds(200);  // while a backup runs
constexpr Duration kPauseMargin = std::chrono::seconds(35);              // the script waits 30 seconds for its signal
constexpr size_t kLastLineBytes = 4096;

std::set<std::string> mounted_volumes(const nlohmann::json& container) {
  std::set<std::string> names;
  for (const nlohmann::json& mount : list_at(container, "Mounts")) {
    if (!flag_at(mount, "RW")) continue;
    const std::string type = text_at(mount, "Type"), source = text_at(mount, "Source");
    if (type == "volume") names.insert(text_at(mount, "Name"));
    if (type == "bind" && is_within(source, "/opt/data")) names.insert(source);
  }
  return names;
}

bool has_same_files(const std::set<std::string>& written, const std::set<std::string>& saved) {
  return std::ranges::any_of(written, [&](const std::string& own) {
    return std::ranges::any_of(saved, [&](const std::string& other) {
      return own == other || is_within(own, other) || is_within(other, own);
    });
  });
}

bool is_backup(const nlohmann::json& container) {
  return object_at(container, "Labels").contains(kPauseLabel);
}

}  // namespace

Task<void> WriterPause::run() {
  while (true) {
    const Result<bool> has_backup = co_await catch_exceptions(reconcile());
    warnings_.check("pausing containers for a backup", has_backup);
    Duration pause = has_backup.ok() && *has_backup ? kPausePollInterval : kBackupPollInterval;
    co_await loop_.sleep(pause);
  }
}

Task<Status<>> WriterPause::post(std::string container, std::string action) {
  const std::string path = "/containers/" + container + "/" + action;
  const DockerEngine::Response done = co_await docker_.post(path, nlohmann::json());
  if (!done.ok()) co_return Failure{done.error().message};
  co_return Status<>();
}

Task<Result<WriterPause::Request>> WriterPause::request_of(nlohmann::json backup) {
  if (!is_backup(backup)) co_return Request::kNothing;
  const std::string id = text_at(backup, "Id");
  const std::string path = "/containers/" + id + "/logs?stdout=1&timestamps=1&details=1&tail=1";
  const Result<std::string, DockerError> output = co_await docker_.read(path, kLastLineBytes);
  if (!output.ok()) co_return Failure{output.error().message};
  const std::vector<LogLine> lines = log_lines(*output, "", {}).lines;
  if (lines.empty()) co_return Request::kNothing;
  const Duration limit = std::chrono::seconds(number_at(object_at(backup, "Labels"), kPauseLabel)) + kPauseMargin;
  if (loop_.clock().wall() - aws::parse_timestamp(lines.back().time).value_or(Duration{0}) >= limit)
    co_return Request::kNothing;
  if (lines.back().text == "snapshot" && !snapshots_.has_answered(id)) co_return Request::kSnapshot;
  co_return lines.back().text == "pause" ? Request::kPause : Request::kNothing;
}

Task<Status<>> WriterPause::pause_writers(std::set<std::string> volumes) {
  const std::string path = docker_path("/containers/json", {{"label", {kTaskIdLabel}}});
  const DockerEngine::Response tasks = co_await docker_.get(path);
  if (!tasks.ok()) co_return Failure{tasks.error().message};
  Status<> all;
  for (const nlohmann::json& task : *tasks) {
    const bool must_pause = !is_backup(task) && has_same_files(mounted_volumes(task), volumes);
    const bool is_paused = text_at(task, "State") == "paused";
    if (must_pause == is_paused || mounted_volumes(task).empty()) continue;
    const std::string action = must_pause ? "pause" : "unpause";
    const Status<> done = co_await post(text_at(task, "Id"), action);
    if (all.ok()) all = done;
  }
  co_return all;
}

Task<Result<bool>> WriterPause::reconcile() {
  const std::string path = docker_path("/containers/json", {{"label", {kPauseLabel}}});
  const DockerEngine::Response backups = co_await docker_.get(path);
  if (!backups.ok()) co_return Failure{backups.error().message};
  const Status<> released = co_await snapshots_.release(*backups);
  warnings_.check("looking for the snapshots of backups", released);
  std::map<std::string, Request> asking;  // by container
  std::set<std::string> volumes, confirmed_volumes;
  for (const nlohmann::json& backup : *backups) {
    const Result<Request> request = co_await request_of(backup);
    warnings_.check("reading a backup's output", request);
    if (!request.ok() || *request == Request::kNothing) continue;
    asking[text_at(backup, "Id")] = *request;
    volumes.merge(mounted_volumes(backup));
    if (confirmed_.contains(text_at(backup, "Id"))) confirmed_volumes.merge(mounted_volumes(backup));
  }
  std::erase_if(confirmed_, [&](const std::string& id) { return !asking.contains(id); });
  if (asking.empty() && !may_have_paused_) co_return !backups->empty();

  may_have_paused_ = true;
  const Status<> paused = co_await pause_writers(volumes);
  // A backup has no use for a part of its writers. The next pass tries again.
  if (!paused.ok() && confirmed_volumes != volumes) (void)co_await pause_writers(confirmed_volumes);
  if (!paused.ok()) co_return Failure{paused.error()};
  may_have_paused_ = !asking.empty();
  for (const nlohmann::json& backup : *backups) {
    const std::string id = text_at(backup, "Id");
    if (!asking.contains(id)) continue;
    if (!confirmed_.contains(id)) CO_TRY(co_await post(id, "kill?signal=USR1"));
    confirmed_.insert(id);
    if (asking.at(id) == Request::kSnapshot) snapshots_.take(backup);
  }
  co_return !backups->empty();
}

}  // namespace terrace::node
