#include "node/boot/updaters.h"

#include <cerrno>
#include <cstring>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "base/try.h"
#include "records/cluster/updates.h"

namespace terrace::node {

namespace {

constexpr Duration kUpdaterTimeout = std::chrono::minutes(2);  // rpm-ostree prunes its repository

// Runs the commands in order, until one fails. Their arguments are separated by spaces.
Task<Status<>> run_commands(Processes& processes, std::vector<std::string> commands) {
  for (const std::string& command : commands) {
    std::vector<std::string> words = split(command, ' ');
    CO_TRY(co_await ask_program(processes, std::move(words)));
  }
  co_return Status<>();
}

}  // namespace

std::string assigned_value(const std::string& text, const std::string& name) {
  static const RE2 kValue(R"(["']?([\w.+~-]{1,64}))");
  const size_t at = ("\n" + text).find("\n" + name + "=");
  if (at == std::string::npos) return {};
  re2::StringPiece rest(text);
  rest.remove_prefix(at + name.size() + 1);
  std::string value;
  RE2::Consume(&rest, kValue, &value);
  return value;
}

Task<Result<std::string>> ask_program(Processes& processes, std::vector<std::string> arguments) {
  const std::string name = joined(arguments, " ");
  std::string output;
  std::string errors;
  Command command{std::move(arguments), "", {}, "", &errors, kUpdaterTimeout};
  std::function<void(std::string_view)> collect = [&output](std::string_view bytes) { output += bytes; };
  const Result<ExitStatus, std::string> ended = co_await processes.execute(std::move(command), std::move(collect));
  if (!ended.ok() && ended.error().ends_with(std::strerror(ENOENT)))
    co_return fail_with(Error::kNotFound, ended.error());
  if (!ended.ok()) co_return Failure{ended.error()};
  if (!ended->success()) co_return Failure{fmt::format("{} failed: {}", name, ended->text())};
  co_return output;
}

Task<Result<UpdaterStatus>> read_update_engine(Processes& processes) {
  std::vector<std::string> command = {"update_engine_client", "-status"};
  const Result<std::string> text = co_await ask_program(processes, std::move(command));
  if (!text.ok()) co_return Failure{text.error()};
  // The client also succeeds if the engine has not answered, and prints "(null)".
  const std::string operation = assigned_value(*text, "CURRENT_OP");
  if (!operation.starts_with("UPDATE_STATUS_") || !text->ends_with('\n'))
    co_return Failure{"update_engine_client -status gives no status"};
  UpdaterStatus status{UpdaterStatus::kBusy, assigned_value(*text, "NEW_VERSION"),
                       assigned_value(*text, "LAST_CHECKED_TIME")};
  if (operation == "UPDATE_STATUS_IDLE") status.phase = UpdaterStatus::kIdle;
  if (operation == "UPDATE_STATUS_UPDATED_NEED_REBOOT") status.phase = UpdaterStatus::kStaged;
  // The engine forgets the number when it restarts.
  if (status.phase == UpdaterStatus::kIdle || status.release.starts_with("0.0.0")) status.release.clear();
  if (status.phase == UpdaterStatus::kStaged && status.release.empty()) status.release = kUnknownRelease;
  co_return status;
}

Task<Result<UpdaterStatus>> read_staged_deployment(Processes& processes) {
  std::vector<std::string> command = {"rpm-ostree", "status", "--json"};
  const Result<std::string> text = co_await ask_program(processes, std::move(command));
  if (!text.ok()) co_return Failure{text.error()};
  const nlohmann::json document = checked_json(*text);
  if (list_at(document, "deployments").empty()) co_return Failure{"rpm-ostree status lists no deployments"};
  // Zincati does not notice if its deployment is gone.
  UpdaterStatus status{UpdaterStatus::kStaged, kUnknownRelease};
  for (const nlohmann::json& each : list_at(document, "deployments")) {
    if (flag_at(each, "staged") && !text_at(each, "version").empty()) status.release = text_at(each, "version");
  }
  co_return status;
}

Task<Result<UpdaterStatus>> read_zincati(Processes& processes) {
  static const RE2 kFetching(R"(^(?:found update on remote:|trying to stage|update staged:) ([\w.]{1,64}))");
  std::vector<std::string> command = {"systemctl", "show", "--value", "--property=StatusText", "zincati.service"};
  const Result<std::string> text = co_await ask_program(processes, std::move(command));
  if (!text.ok()) co_return Failure{text.error()};
  UpdaterStatus status;
  if (RE2::PartialMatch(*text, kFetching, &status.release)) status.phase = UpdaterStatus::kBusy;
  co_return status;
}

Task<Status<>> boot_running_partition(Processes& processes) {
  return run_commands(processes, {"flatcar-setgoodroot"});
}

// cgpt's names of partitions are wrong on NVMe disks, so only its numbers count.
Task<Result<Partition>> find_staged_partition(Processes& processes) {
  static const RE2 kPartition(R"((/dev/\w+?)(?:(\d)p)?(\d+)\n)");
  std::vector<std::string> command = {"rootdev", "-s", "/usr"};
  const Result<std::string> running = co_await ask_program(processes, command);
  if (!running.ok()) co_return Failure{running.error()};
  std::string disk, last_digit, own;
  if (!RE2::FullMatch(*running, kPartition, &disk, &last_digit, &own))
    co_return Failure{"rootdev does not name the partition of /usr"};
  disk += last_digit;
  // Without the disk, cgpt would also search that of another Flatcar.
  command = {"cgpt", "find", "-n", "-t", "flatcar-usr", disk};
  const Result<std::string> found = co_await ask_program(processes, command);
  if (!found.ok()) co_return Failure{found.error()};
  std::string first, second;
  if (!RE2::FullMatch(*found, R"((\d+)\n(\d+)\n)", &first, &second) || (first == own) == (second == own))
    co_return Failure{fmt::format("cgpt does not find two partitions for /usr on {}, with number {}", disk, own)};
  co_return Partition{disk, first == own ? second : first};
}

Task<Status<>> boot_partition(Processes& processes, const Partition& partition) {
  return run_commands(processes, {fmt::format("cgpt prioritize -i {} {}", partition.number, partition.disk)});
}

Task<Status<>> reset_update_engine(Processes& processes) {
  return run_commands(processes, {"update_engine_client -reset_status", "update_engine_client -check_for_update"});
}

Task<Status<>> reset_zincati(Processes& processes) {
  return run_commands(processes, {"rpm-ostree cleanup --pending", "systemctl try-restart --no-block zincati.service"});
}

}  // namespace terrace::node
