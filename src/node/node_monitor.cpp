#include "node/node_monitor.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "node/boot/file_units.h"
#include "node/etcd/etcd_image.h"
#include "node/runtime/background_task.h"
#include "node/runtime/supervisor.h"
#include "records/catalog.h"
#include "records/cluster/bad_versions.h"

namespace terrace::node {

namespace {

constexpr Duration kConditionInterval = std::chrono::seconds(5);
constexpr Duration kCertificateCheckInterval = std::chrono::minutes(1);
constexpr Duration kDockerCheckInterval = std::chrono::seconds(15);
constexpr Duration kFreeSpaceInterval = std::chrono::seconds(30);
constexpr Duration kProblemsRetry = std::chrono::minutes(1);
constexpr Duration kSystemctlTimeout = std::chrono::minutes(1);
constexpr double kFreeSpaceAbove = 0.80;
constexpr double kFreeSpaceAtOnceAbove = 0.95;
constexpr double kFreeSpaceDownTo = 0.70;

}  // namespace

NodeMonitor::NodeMonitor(const ProgramEffects& effects, const ProgramOptions& options, const Settings& settings,
                         aws::Client& client, const Bootstrap& bootstrap)
    : effects_(effects),
      systemd_(options.systemd),
      root_(options.root),
      settings_(settings),
      bootstrap_(bootstrap),
      log_(effects.clock, "node"),
      store_(client, settings.bucket),
      processes_(effects.network),
      docker_(effects.network, processes_, join_path(root_, "run/docker.sock")),
      cleaner_(docker_, log_),
      disks_(effects.files, root_),
      pending_(effects.loop) {}

void NodeMonitor::start(Registration& registration, const NodeCertificate& certificate,
                        std::function<std::string()> etcd_failure) {
  registration_ = &registration;
  certificate_ = &certificate;
  etcd_failure_ = std::move(etcd_failure);
  Loop& loop = effects_.loop;
  loop.spawn(poll([this] { return check(); }, kConditionInterval, "checking the node"));
  if (etcd_failure_) loop.spawn(poll([this] { return publish(); }, kConditionInterval, "publishing problems"));
  // A request would start a Docker that nothing needs.
  if (!settings_.containers.empty() || (systemd_ && etcd_failure_))
    loop.spawn(poll([this] { return read_docker_version(); }, kDockerCheckInterval, "reading Docker's version"));
  // Without systemd, the disks and Docker are not the node's own.
  if (!systemd_) return;
  loop.spawn(poll([this] { return retry_mounts(); }, kConditionInterval, "mounting disks"));
  if (etcd_failure_ || !settings_.containers.empty())
    loop.spawn(poll([this] { return check_docker(); }, kDockerCheckInterval, "checking Docker"));
  loop.spawn(poll([this] { return free_space(); }, kConditionInterval, "freeing space on Docker's disk"));
}

Task<void> NodeMonitor::poll(std::function<Task<Status<>>()> pass, Duration interval, std::string subject) {
  while (true) {
    const Status<> done = co_await catch_exceptions(pass());
    warnings_.check(subject, done);
    co_await effects_.loop.sleep(interval);
  }
}

Task<Status<>> NodeMonitor::check() {
  NodeCondition condition;
  // Read before the pending files, so that a new version never appears without them.
  if (bootstrap_.applied().unsettled.empty()) condition.configuration = bootstrap_.applied().version;
  const bool changes_disk = data_disk_ != nullptr && data_disk_->is_changing();
  if (systemd_) {
    disks_.refresh(changes_disk);
    WaitingFiles waiting = bootstrap_.waiting_files();
    if (const Result<FileInfo, FileError> image = effects_.files.info(root_ + kEtcdImageRecord); image.ok())
      waiting[kEtcdImageRecord] = WaitingFile{kEtcdUnit, Duration(image->modified_ns)};
    co_await pending_.refresh(std::move(waiting));
  }
  condition.problems = disks_.problems();
  for (const Disk& disk : disks_.disks()) {
    const double used = disk.usage.value_or(DiskUsage{}).used;
    condition.disk_percent = std::max(condition.disk_percent, 5 * static_cast<int64_t>(std::ceil(used * 20)));
  }
  const auto add = [&](const char* code, const std::string& message) {
    if (!message.empty()) condition.problems.push_back(node_problem(code, message));
  };
  if (!changes_disk) add(problem_code::kDockerStart, docker_failure_);
  if (etcd_failure_) {
    add(problem_code::kEtcdStart, etcd_failure_());
    add(problem_code::kEtcdImage, etcd_image_problem(effects_.files, root_));
  }
  if (is_certificate_due_ || effects_.clock.monotonic() >= next_certificate_check_) {
    next_certificate_check_ = effects_.clock.monotonic() + kCertificateCheckInterval;
    const std::chrono::seconds left = certificate_->left();
    is_certificate_due_ = left.count() > 0 && left <= kCertificateOverdue;
  }
  if (is_certificate_due_) add(problem_code::kCertificateDue, "Its certificate expires within 12 hours");
  for (const auto& [code, message] : reports_) add(code.c_str(), message());
  add(problem_code::kUpdateStuck, system_.problem());
  add(problem_code::kUpdateRefused, system_.refusal());
  add(problem_code::kConfiguration, bootstrap_.problem());
  if (!pending_.paths().empty())
    add(problem_code::kRebootPending, "These changes wait for a reboot: " + joined(pending_.paths()));
  set_condition(std::move(condition));
  registration_->set_versions(versions());
  co_return Status<>();
}

// Docker changes only with the system, and so with a reboot. Other checks report a Docker that does not respond.
Task<Status<>> NodeMonitor::read_docker_version() {
  if (!docker_version_.empty() || !docker_failure_.empty() || docker_lacked_disk_) co_return Status<>();
  const DockerEngine::Response version = co_await docker_.get("/version");
  if (version.ok()) docker_version_ = text_at(*version, "Version");
  co_return Status<>();
}

NodeVersions NodeMonitor::versions() const {
  NodeVersions versions = system_.versions();
  versions.docker = docker_version_;
  return versions;
}

void NodeMonitor::set_condition(NodeCondition condition) {
  for (const NodeProblem& each : condition.problems) {
    const bool is_new = std::ranges::find(condition_.problems, each) == condition_.problems.end();
    if (is_new) log_.write(LogLevel::kWarn, each.code + ": " + each.message);
  }
  for (const NodeProblem& each : condition_.problems) {
    if (!condition.has(each.code)) log_.write(LogLevel::kInfo, each.code + ": resolved");
  }
  registration_->set_condition(condition);
  condition_ = std::move(condition);
}

Task<Status<>> NodeMonitor::systemctl(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "systemctl");
  const Result<int> code = co_await run_to_end(effects_.loop, arguments, kSystemctlTimeout);
  if (!code.ok()) co_return Failure{code.error()};
  if (*code != 0) co_return Failure{fmt::format("{} failed with status {}", joined(arguments, " "), *code)};
  co_return Status<>();
}

Task<Status<>> NodeMonitor::start_docker() {
  // Each request to Docker has tried to start it, which may have exceeded the socket's limit.
  std::vector<std::string> reset = {"reset-failed", "docker.socket", "docker.service"};
  (void)co_await systemctl(std::move(reset));
  std::vector<std::string> start = {"start", "--no-block", "docker.socket", "docker.service"};
  if (etcd_failure_) start.emplace_back(kEtcdImageUnit);
  co_return co_await systemctl(std::move(start));
}

// systemd does not retry a mount that failed, nor start the units that failed with it.
Task<Status<>> NodeMonitor::retry_mounts() {
  if (is_docker_held()) co_return Status<>();
  std::vector<std::string> mounts;
  bool docker_lacks_disk = false;
  for (const Disk& disk : disks_.disks()) {
    if (disk.usage) continue;
    mounts.push_back(disk.mount_unit);
    docker_lacks_disk = docker_lacks_disk || disk.path != kEtcdDiskPath;
  }
  if (docker_lacked_disk_ && !docker_lacks_disk) {
    const Status<> started = co_await start_docker();
    if (!started.ok()) co_return started;
  }
  docker_lacked_disk_ = docker_lacks_disk;
  if (mounts.empty()) co_return Status<>();
  mounts.insert(mounts.begin(), {"start", "--no-block"});
  co_return co_await systemctl(std::move(mounts));
}

// systemd gives up on a Docker that fails repeatedly, so corrected settings would wait for a reboot.
Task<Status<>> NodeMonitor::check_docker() {
  const bool seems_to_run = docker_failure_.empty() && effects_.files.exists(root_ + "/run/docker.pid");
  const bool is_configured = effects_.files.exists(root_ + "/var/lib/docker");
  if (seems_to_run || !is_configured || docker_lacked_disk_ || is_docker_held()) {
    docker_failure_.clear();
    co_return Status<>();
  }
  SystemdUnit unit(effects_.loop, "docker.service");
  const Result<UnitState> state = co_await unit.state();
  if (!state.ok()) co_return Failure{state.error()};
  if (state->active == "active") {
    const bool has_recovered = !std::exchange(docker_failure_, "").empty();
    if (has_recovered) co_return co_await start_docker();
  } else if (!state->exit.empty() && state->exit != "exit status 0") {
    const std::string exit = co_await unit.last_exit();
    if (docker_failure_.empty() && !exit.empty()) docker_failure_ = "Docker exited with " + exit;
    if (state->active == "failed") co_return co_await start_docker();
  }
  co_return Status<>();
}

Task<Status<>> NodeMonitor::free_space() {
  const std::string path = join_path(root_, "var/lib/docker");
  const auto is_above = [this, path](double share) {
    const std::optional<DiskUsage> usage = disk_usage(path);
    return usage && usage->used > share && is_mount_point(effects_.files, path);
  };
  // On a full disk, a new task fails every five seconds. After four, Docker deletes the crashed one with its logs.
  const Duration now = effects_.clock.monotonic();
  const bool is_due = now >= next_freeing_;
  if (!is_due && !is_above(kFreeSpaceAtOnceAbove)) co_return Status<>();
  if (is_due) next_freeing_ = now + kFreeSpaceInterval;
  std::string kept = etcd_image_id(effects_.files, root_);
  // A member that has no record cannot tell which image is etcd's last good one.
  if (!is_above(kFreeSpaceAbove) || is_docker_held() || (etcd_failure_ && kept.empty())) {
    cleaner_.reset();
    co_return Status<>();
  }
  std::function<bool()> needs_space = [&is_above] { return is_above(kFreeSpaceDownTo); };
  const Status<> containers = co_await container_cleaner_.pass(needs_space);
  if (!is_due) co_return containers;
  const Status<> images = co_await cleaner_.pass(std::move(kept), std::move(needs_space));
  co_return containers.ok() ? images : containers;
}

// A member registers through its own etcd. Without that, only the bucket can tell the operator why.
Task<Status<>> NodeMonitor::publish() {
  const bool is_serious = std::ranges::any_of(condition_.problems, [](const NodeProblem& each) {
    return each.code != problem_code::kRebootPending && each.code != problem_code::kUpdateRefused;
  });
  const std::string text = is_serious ? to_text(condition_) : "";
  if (published_ == text) co_return Status<>();
  if (effects_.clock.monotonic() < next_publish_) co_return publish_result_;
  const auto record = kMemberProblems.of(settings_.instance);
  Status<> done;
  if (is_serious) {
    done = co_await record.write(store_, condition_);
  } else {
    // Deleting a missing object would leave a delete marker at each start.
    const Result<Stored<NodeCondition>> stored = co_await record.read(store_);
    if (!stored.ok() || stored->value) done = co_await store_.erase(record.key);
  }
  published_ = done.ok() ? std::optional(text) : std::nullopt;
  if (!done.ok()) next_publish_ = effects_.clock.monotonic() + kProblemsRetry;
  publish_result_ = done;
  co_return done;
}

bool NodeMonitor::health(nlohmann::json& document) const {
  nlohmann::json condition = nlohmann::json::object();
  write_condition(condition_, &condition);
  document["problems"] = list_at(condition, "problems");
  document["versions"] = json_of(versions());
  std::string problem = bootstrap_.problem();
  for (const NodeProblem& each : condition_.problems) {
    if (each.code == problem_code::kEtcdImage) problem = problem.empty() ? each.message : each.message + "; " + problem;
  }
  document["configuration"] = nlohmann::json{
      {"version", bootstrap_.applied().version}, {"problem", problem}, {"reboot_pending", pending_.paths()}};
  for (const Disk& disk : disks_.disks()) {
    const DiskUsage usage = disk.usage.value_or(DiskUsage{});
    document["disks"][disk.label] = nlohmann::json{{"path", disk.path},
                                                   {"mounted", disk.usage.has_value()},
                                                   {"size_bytes", usage.size_bytes},
                                                   {"available_bytes", usage.available_bytes}};
  }
  return disks_.problems().empty();
}

void NodeMonitor::metrics(Metrics& metrics) const {
  using namespace problem_code;
  for (const char* code : {kDiskMissing, kDiskUnusable, kDiskFull, kDockerStart, kEtcdStart, kEtcdImage, kConfiguration,
                           kRebootPending, kCertificateDue, kRoles, kProxy, kUpdateStuck, kUpdateRefused})
    metrics.gauge("problem", "Whether this node has the problem.", condition_.has(code) ? 1 : 0,
                  fmt::format("code=\"{}\"", code));
  const NodeVersions now = versions();
  metrics.gauge("versions_info", "The versions of this node's system and Docker, and the update that waits.", 1,
                fmt::format("os={},release={},docker={},update={}", json_text(now.os), json_text(now.release),
                            json_text(now.docker), json_text(now.update)));
  if (!condition_.configuration.empty())
    metrics.gauge("configuration_info", "The applied version of the configuration.", 1,
                  "version=" + json_text(condition_.configuration));
  const auto label = [](const Disk& disk) { return fmt::format("disk=\"{}\"", disk.label); };
  for (const Disk& disk : disks_.disks())
    metrics.gauge("disk_mounted", "Whether a disk is mounted.", disk.usage ? 1 : 0, label(disk));
  for (const Disk& disk : disks_.disks()) {
    if (disk.usage)
      metrics.gauge("disk_size_bytes", "Size of a disk.", static_cast<double>(disk.usage->size_bytes), label(disk));
  }
  for (const Disk& disk : disks_.disks()) {
    if (disk.usage)
      metrics.gauge("disk_available_bytes", "Free space of a disk.", static_cast<double>(disk.usage->available_bytes),
                    label(disk));
  }
}

}  // namespace terrace::node
