#include "node/worker/worker_reporter.h"

#include <utility>

#include "base/json_fields.h"
#include "docker/labels.h"
#include "node/etcd/announcement.h"
#include "node/runtime/background_task.h"
#include "node/worker/overlay_keeper.h"
#include "node/worker/probe_file.h"
#include "node/worker/traffic_counter.h"

namespace terrace::node {

namespace {

constexpr Duration kVolumeSizeInterval = std::chrono::minutes(1);
constexpr Duration kLoadInterval = std::chrono::seconds(10);
constexpr Duration kTrafficInterval = std::chrono::seconds(5);
constexpr Duration kExitPollInterval = std::chrono::seconds(2);
constexpr Duration kReportRepairInterval = std::chrono::minutes(1);  // a restore of etcd may have changed the key

// Returns how many tenths of Docker's disk are used, or 0 if that is unknown.
uint64_t docker_disk_tenths(const WorkerReport& report) {
  if (!report.node || !report.node->disks.contains("docker")) return 0;
  const Space& space = report.node->disks.at("docker");
  return 10 * space.used / std::max<uint64_t>(space.size, 1);
}

}  // namespace

Task<void> WorkerReporter::watch_volumes() {
  while (true) {
    const Duration began = parts_.loop.clock().monotonic();
    const uint64_t tenths = docker_disk_tenths(report_);
    co_await update_sizes();
    const Status<> measured = co_await catch_exceptions(measure_containers());
    warnings_.check("measuring the containers", measured);
    // Docker walks through all files, so only a disk that fills shortens the pause.
    const Duration due = began + std::max(kVolumeSizeInterval, 100 * (parts_.loop.clock().monotonic() - began));
    while (parts_.loop.clock().monotonic() < due && docker_disk_tenths(report_) <= tenths)
      co_await parts_.loop.sleep(kVolumeSizeInterval);
  }
}

Task<void> WorkerReporter::update_sizes() {
  const Status<> measured = co_await catch_exceptions(measure_volumes());
  warnings_.check("measuring the volumes", measured);
}

Task<Status<>> WorkerReporter::measure_volumes() {
  const DockerEngine::Response usage = co_await parts_.docker.get("/system/df?type=volume&verbose=1");
  if (!usage.ok()) co_return Failure{usage.error().message};
  report_.volumes = volume_sizes(parse_volumes(*usage));
  co_return Status<>();
}

Task<Status<>> WorkerReporter::measure_containers() {
  const std::string path = docker_path("/containers/json", {{"label", {kTaskIdLabel}}}) + "&size=1";
  const DockerEngine::Response containers = co_await parts_.docker.get(path);
  layer_sizes_.clear();
  if (!containers.ok()) co_return Failure{containers.error().message};
  for (const nlohmann::json& container : *containers) {
    // Docker leaves out a size of 0, and gives -1 if it can't tell.
    if (container.contains("SizeRw") && !container["SizeRw"].is_number_unsigned()) continue;
    layer_sizes_[text_at(object_at(container, "Labels"), kTaskIdLabel)] = number_at(container, "SizeRw");
  }
  co_return Status<>();
}

Task<Status<>> WorkerReporter::list_volumes() {
  const VolumesDisk disk = parts_.disk();
  const DockerEngine::Response listed = co_await parts_.docker.get("/volumes");
  report_.inventory.reset();
  report_.disk.clear();
  if (disk.is_away || disk != parts_.disk()) co_return Status<>();
  if (!listed.ok()) co_return Failure{listed.error().message};
  volumes_ = parse_volumes(*listed);
  VolumeInventory inventory = take_inventory(parts_.files, parts_.random, volumes_);
  if (inventory.size() > kMaxReportedVolumes) co_return Failure{std::string("this node has too many to report")};
  report_.inventory = std::move(inventory);
  report_.disk = disk.id;
  co_return Status<>();
}

// After an error the last list stays.
Task<Status<>> WorkerReporter::list_networks() {
  const std::string path = docker_path("/networks", {{"label", {kStackLabel}}});
  const DockerEngine::Response networks = co_await parts_.docker.get(path);
  if (!networks.ok()) co_return Failure{networks.error().message};
  report_.network_owners.clear();
  for (const nlohmann::json& each : *networks) {
    if (text_at(each, "Driver") == "overlay")
      report_.network_owners.insert(text_at(object_at(each, "Labels"), kStackLabel));
  }
  co_return Status<>();
}

// Reports another disk's volumes at once. Their sizes take longer.
Task<void> WorkerReporter::follow_disk() {
  const VolumesDisk disk = parts_.disk();
  const VolumesDisk last = std::exchange(followed_, disk);
  if (disk == last) co_return;
  const Status<> listed = co_await catch_exceptions(list_volumes());
  warnings_.check("listing the volumes", listed);
  if (!disk.is_away && disk.releases > 0) parts_.loop.spawn(update_sizes());
}

Task<void> WorkerReporter::watch_traffic() {
  TrafficCounter counter(parts_.loop.clock().wall());
  const TrafficCounter::Reader read = std::bind_front(read_proxy_lines, std::ref(parts_.docker));
  while (true) {
    Status<> counted;
    if (parts_.proxy->is_running())
      counted = co_await catch_exceptions(counter.update(read, parts_.loop.clock().wall()));
    warnings_.check("counting the requests", counted);
    report_.traffic = counted.ok() ? std::optional(counter.traffic()) : std::nullopt;
    co_await parts_.loop.sleep(kTrafficInterval);
  }
}

Task<void> WorkerReporter::watch_load() {
  while (true) {
    measure_node();
    if (parts_.runs_tasks) {
      const Status<> listed = co_await catch_exceptions(list_volumes());
      warnings_.check("listing the volumes", listed);
      const Status<> measured = co_await catch_exceptions(measure_tasks());
      warnings_.check("measuring the tasks", measured);
      if (!measured.ok()) report_.tasks.clear();
    }
    co_await parts_.loop.sleep(kLoadInterval);
  }
}

void WorkerReporter::measure_node() {
  const Result<std::string, FileError> meminfo = parts_.files.read("/proc/meminfo");
  const std::optional<Space> memory = memory_in(meminfo.ok() ? *meminfo : "");
  if (!memory) return report_.node.reset();
  NodeLoad load{*memory, {}};
  disks_.refresh();
  for (const Disk& disk : disks_.disks()) {
    if (disk.usage)
      load.disks[disk.label] = {disk.usage->size_bytes - disk.usage->available_bytes, disk.usage->size_bytes};
  }
  if (!report_.node || !is_close(*report_.node, load)) report_.node = std::move(load);
}

Task<Status<>> WorkerReporter::measure_tasks() {
  std::string path = docker_path("/containers/json", {{"label", {kTaskIdLabel}}});
  const DockerEngine::Response containers = co_await parts_.docker.get(path);
  if (!containers.ok()) co_return Failure{containers.error().message};
  report_.image_volumes = filled_image_volumes(parts_.files, volumes_, *containers);
  std::map<std::string, TaskSample> samples;
  std::map<std::string, TaskLoad> loads;
  for (const nlohmann::json& container : *containers) {
    if (loads.size() == kMaxReportedTasks) break;
    path = "/containers/" + text_at(container, "Id") + "/stats?stream=false&one-shot=true";
    const DockerEngine::Response stats = co_await parts_.docker.get(path);
    const auto sample = stats.ok() ? sample_of(*stats, parts_.loop.clock().monotonic()) : std::nullopt;
    const std::string task = text_at(object_at(container, "Labels"), kTaskIdLabel);
    if (!sample && !layer_sizes_.contains(task)) continue;  // it has just ended, or the kernel counts no memory
    TaskLoad load;
    if (sample) {
      load = load_between(samples_.contains(task) ? std::optional(samples_[task]) : std::nullopt, *sample);
      samples[task] = *sample;
    }
    if (layer_sizes_.contains(task)) load.written = layer_sizes_[task];
    const auto reported = report_.tasks.find(task);
    loads[task] = reported != report_.tasks.end() && is_close(reported->second, load) ? reported->second : load;
  }
  samples_ = std::move(samples);
  report_.tasks = std::move(loads);
  co_return Status<>();
}

Task<void> WorkerReporter::run() {
  if (parts_.runs_tasks) parts_.loop.spawn(watch_volumes());
  parts_.loop.spawn(watch_load());
  if (parts_.proxy != nullptr) parts_.loop.spawn(watch_traffic());
  while (true) {
    next_pass_ = std::make_shared<Event>(parts_.loop);
    if (parts_.runs_tasks) {
      if (!report_.has_probe && !parts_.probe.empty()) {
        const Status<> installed = install_probe(parts_.files, parts_.root, parts_.probe);
        warnings_.check("installing the probe", installed);
        report_.has_probe = installed.ok();
      }
      if (parts_.overlay != nullptr) {
        report_.overlay = parts_.overlay->faults();
        report_.endpoints = parts_.overlay->endpoints();
      }
      co_await follow_disk();
      const Duration now = parts_.loop.clock().monotonic();
      const Status<> exits = co_await catch_exceptions(exits_.update(report_));
      warnings_.check("listing the exited tasks", exits);
      const Status<> starts = co_await catch_exceptions(ports_.update_starts(report_, now));
      warnings_.check("checking the ports of new tasks", starts);
      const Status<> networks = co_await catch_exceptions(list_networks());
      warnings_.check("listing the networks", networks);
    }
    if (parts_.proxy != nullptr) {
      const Status<> read = co_await catch_exceptions(read_proxy());
      warnings_.check("checking the ports of the public services", read);
    }
    const Status<> written = co_await catch_exceptions(write());
    warnings_.check("reporting to the swarm leader", written);
    parts_.loop.spawn(set_after(parts_.loop, kExitPollInterval, next_pass_));
    Event& due = *next_pass_;
    co_await due;
  }
}

// The ports come last, so that they are never those of older routes than the report names.
Task<Status<>> WorkerReporter::read_proxy() {
  report_.unserved = parts_.proxy->unserved();
  report_.routes = parts_.proxy->loaded_routes();
  const Duration now = parts_.loop.clock().monotonic();
  const Result<PortCheck::Causes> closed = co_await ports_.find_closed(parts_.proxy->routes(), now);
  if (!closed.ok()) co_return Failure{closed.error()};
  report_.closed_ports = *closed;
  report_.one_address = ports_.tasks_on_one_address();
  co_return Status<>();
}

Task<Status<>> WorkerReporter::write() {
  const Duration now = parts_.loop.clock().monotonic();
  const std::vector<std::string> endpoints = parts_.endpoints();
  if (endpoints.empty() || (written_ == report_ && now - written_at_ < kReportRepairInterval)) co_return Status<>();
  const std::string& endpoint = endpoints[endpoint_ % endpoints.size()];
  const std::string key = kWorkerReports + parts_.instance;
  const WorkerReport sent = report_;
  std::optional<std::string> text = to_text(sent);
  const Status<> written = co_await announce(parts_.etcd, endpoint, key, std::move(text));
  if (!written.ok()) ++endpoint_;
  written_ = written.ok() ? std::optional(sent) : std::nullopt;
  written_at_ = now;
  co_return written;
}

}  // namespace terrace::node
