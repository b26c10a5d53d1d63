#include "node/worker/data_disk.h"

#include <sstream>
#include <system_error>
#include <utility>

#include <fmt/format.h>

#include "base/descriptor.h"
#include "base/text.h"
#include "base/try.h"
#include "node/runtime/background_task.h"
#include "node/swarm/departures.h"

namespace terrace::node {

namespace {

constexpr Duration kIdleDiskPause = std::chrono::seconds(10);
constexpr Duration kBusyDiskPause = std::chrono::milliseconds(500);
constexpr Duration kDiskProgramTimeout = std::chrono::minutes(5);
constexpr Duration kQuickPullTimeout = std::chrono::seconds(20);
constexpr Duration kWithdrawalTimeout = std::chrono::seconds(30);
// Docker must tell the swarm that the tasks have ended. Otherwise their successors wait until the node counts as down.
constexpr Duration kTaskReportDelay = std::chrono::seconds(3);
constexpr Duration kDiskChangeTimeout = std::chrono::minutes(15);
constexpr int kMountAttempts = 3;  // a device that has just appeared may not be readable yet
constexpr int kNotAttachedCode = 3;
constexpr const char* kNoVolumeWord = "none";

}  // namespace

Status<> check_unused(const std::string& device) {
  const Descriptor opened = open_file(device, O_RDONLY | O_EXCL);
  const int error = errno;
  if (opened.valid() || error == ENOENT || error == ENXIO) return {};
  return Failure{device + ": " + std::generic_category().message(error)};
}

Task<void> DataDisk::run() {
  while (true) {
    next_pass_ = std::make_shared<Event>(parts_.loop);
    const Status<> done = co_await catch_exceptions(pass());
    warnings_.check("the data disk", done);
    parts_.loop.spawn(set_after(parts_.loop, pause(), next_pass_));
    Event& due = *next_pass_;
    co_await due;
  }
}

Duration DataDisk::pause() const {
  const bool has_nothing_to_do = order_.volume.empty() && released_ == order_.number;
  return is_changing() && !has_nothing_to_do && failures_ < kMountAttempts ? kBusyDiskPause : kIdleDiskPause;
}

Status<> DataDisk::load() {
  if (is_loaded_) return {};
  const std::string path = join_path(parts_.root, kDiskOrderFile);
  const Result<std::string, FileError> text = parts_.files.read(path);
  if (!text.ok() && !text.error().not_found()) return Failure{text.error().message};
  if (text.ok()) {
    DiskOrder order;
    std::istringstream words(*text);
    if (!(words >> order.number >> order.volume)) return Failure{path + " is damaged"};
    if (order.volume == kNoVolumeWord) order.volume.clear();
    order_ = std::move(order);
    ordered_ = Duration(parts_.files.info(path).value_or(FileInfo()).modified_ns);
  }
  is_loaded_ = true;
  return {};
}

void DataDisk::obey(const DiskOrder& order) {
  if (!is_loaded_ || !disk_ || order.number <= order_.number) return;
  const std::string path = join_path(parts_.root, kDiskOrderFile);
  const std::string volume = order.volume.empty() ? kNoVolumeWord : order.volume;
  Status<FileError> stored = parts_.files.make_directories(directory_of(path), 0700);
  if (stored.ok()) stored = parts_.files.write_atomic(path, fmt::format("{} {}\n", order.number, volume));
  if (!stored.ok()) return warnings_.warn("storing an order for the data disk", stored.error().message);
  parts_.log.write(LogLevel::kInfo, fmt::format("order {} for the data disk: {}", order.number, volume));
  order_ = order;
  ordered_ = parts_.loop.clock().wall();
  failures_ = 0;
  next_pass_->set();
}

std::optional<DiskAnswer> DataDisk::answer() const {
  std::optional<DiskAnswer> answer = disk_;
  if (!answer) return answer;
  answer->order = order_.number;
  answer->is_released = order_.number != 0 && released_ == order_.number;
  if (failures_ >= kMountAttempts) answer->error = error_;
  return answer;
}

VolumesDisk DataDisk::volumes() const {
  const bool is_away = phase_ == Phase::kAway;
  return {is_away, !is_away && disk_ && disk_->has_volumes ? disk_->mounted : "", releases_};
}

bool DataDisk::is_changing() const {
  const bool is_open = phase_ != Phase::kInUse || (order_.number != 0 && !has_ordered_disk());
  return is_open && parts_.loop.clock().wall() - ordered_ < kDiskChangeTimeout;
}

void DataDisk::enter(Phase phase) {
  if (phase == phase_) return;
  phase_ = phase;
  phase_since_ = parts_.loop.clock().monotonic();
  if (phase == Phase::kAway) ++releases_;
  parts_.changed();
}

Task<Result<DataDisk::Output>> DataDisk::call(std::vector<std::string> words) {
  std::string errors;
  Command command{parts_.program, "", {}, "", &errors, kDiskProgramTimeout};
  command.arguments.insert(command.arguments.end(), words.begin(), words.end());
  std::string text;
  const std::function<void(std::string_view)> append = [&text](std::string_view bytes) { text += bytes; };
  const Result<ExitStatus, std::string> ended = co_await parts_.processes.execute(std::move(command), append);
  if (!ended.ok()) co_return Failure{ended.error()};
  Output output{*ended, std::string(trim(text))};
  if (!ended->success() && output.text.empty())
    output.text = fmt::format("data-disk {} has failed ({}). {}", words.front(), ended->text(), trim(errors));
  co_return output;
}

Task<Result<std::string>> DataDisk::output_of(std::string verb) {
  std::vector<std::string> words = {std::move(verb)};
  const Result<Output> output = co_await call(std::move(words));
  if (!output.ok()) co_return Failure{output.error()};
  if (!output->status.success()) co_return Failure{output->text};
  co_return output->text;
}

Task<Status<>> DataDisk::look() {
  const Result<std::string> shown = co_await output_of("show");
  if (!shown.ok()) {
    disk_.reset();
    co_return Failure{shown.error()};
  }
  DiskAnswer disk;
  std::string type;
  std::string volumes;
  std::istringstream(*shown) >> disk.mounted >> type >> volumes;
  disk.is_btrfs = type == "btrfs";
  disk.has_volumes = volumes == "yes";
  disk_ = std::move(disk);
  co_return Status<>();
}

// A new order can arrive at each co_await. So a pass works on a copy, and notes its results with that one's number.
Task<Status<>> DataDisk::pass() {
  CO_TRY(load());
  const DiskOrder order = order_;
  if (phase_ == Phase::kInUse) {
    const Result<std::string> grown = co_await output_of("grow");
    warnings_.check("growing the data disk's file system", grown);
  }
  CO_TRY(co_await look());
  if (order.number == 0) co_return Status<>();
  const std::string mounted = disk_->mounted;
  if (!mounted.empty() && mounted == order.volume) co_return co_await use_disk(order);
  started_ = 0;
  if (!mounted.empty()) {
    released_ = 0;
    const bool is_drained = co_await drain(order);
    if (!is_drained || order.number != order_.number) co_return Status<>();
  }
  enter(Phase::kAway);
  if (released_ != order.number) CO_TRY(co_await release());
  released_ = order.number;
  if (order.volume.empty() || order.number != order_.number) co_return Status<>();
  co_return co_await mount(order);
}

// A release that was called off may have stopped Docker.
Task<Status<>> DataDisk::use_disk(DiskOrder order) {
  released_ = order.number;
  idle_since_.reset();
  if (started_ != order.number) CO_TRY(co_await mount(order));
  if (phase_ == Phase::kInUse) co_return Status<>();
  const Result<std::string, DockerError> responds = co_await parts_.docker.ping();
  if (responds.ok()) enter(Phase::kInUse);
  co_return Status<>();
}

Task<void> DataDisk::pull(std::string image) {
  std::vector<std::string> words = {"pull", "--quiet", "--", std::move(image)};
  (void)co_await parts_.docker.run(std::move(words), kQuickPullTimeout);
}

// Returns whether Docker may stop now.
Task<bool> DataDisk::drain(DiskOrder order) {
  if (phase_ == Phase::kAway) co_return true;
  if (std::exchange(pulled_, order.number) != order.number) {
    TaskGroup pulls(parts_.loop);
    for (const std::string& image : order.images) pulls.add(pull(image));
    co_await pulls.join();
  }
  Duration timeout = SwarmPolicy{}.drain_timeout;
  if (parts_.finisher != nullptr) {
    const bool has_finished = co_await parts_.finisher->finish();
    if (!has_finished && phase_ == Phase::kInUse) co_return false;
    timeout += parts_.finisher->time_for_rest();
  }
  const Result<bool> is_busy = co_await has_replicated_tasks(parts_.docker);
  const Duration now = parts_.loop.clock().monotonic();
  const bool is_idle = is_busy.ok() && !*is_busy;
  idle_since_ = is_idle ? std::optional(idle_since_.value_or(now)) : std::nullopt;
  if (order.number != order_.number) co_return false;
  // The proxy of a node without tasks has requests, too.
  if (phase_ == Phase::kInUse && parts_.has_proxy()) enter(Phase::kWithdrawing);
  const Duration waited = now - phase_since_;
  if (phase_ == Phase::kWithdrawing && parts_.has_proxy() && waited < kWithdrawalTimeout) co_return false;
  if (idle_since_) {
    const bool had_no_tasks = phase_ == Phase::kInUse && !order.volume.empty();
    co_return had_no_tasks || now - *idle_since_ >= kTaskReportDelay;
  }
  if (phase_ == Phase::kDraining) co_return waited >= timeout;
  enter(Phase::kDraining);
  co_return false;
}

Task<Status<>> DataDisk::release() {
  const Result<std::string> devices = co_await output_of("release");
  if (!devices.ok()) co_return Failure{devices.error()};
  CO_TRY(co_await look());
  std::istringstream lines(*devices);
  for (std::string device; lines >> device;) CO_TRY(parts_.check_device(device));
  parts_.log.write(LogLevel::kInfo, "the data disk is released");
  co_return Status<>();
}

Task<Status<>> DataDisk::mount(DiskOrder order) {
  std::vector<std::string> words = {"mount", order.volume};
  const Result<Output> output = co_await call(std::move(words));
  if (!output.ok()) co_return Failure{output.error()};
  const bool has_failed = !output->status.success() && output->status.shell_code() != kNotAttachedCode;
  failures_ = has_failed && order.number == order_.number ? failures_ + 1 : 0;
  error_ = output->text;
  if (has_failed) co_return Failure{error_};
  if (!output->status.success()) co_return Status<>();
  started_ = order.number;
  parts_.log.write(LogLevel::kInfo, order.volume + " is the data disk");
  co_return co_await look();
}

}  // namespace terrace::node
