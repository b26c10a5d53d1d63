// Finds a node's own problems, and repairs what is safe to repair: it retries mounts and Docker, and removes stopped
// containers and unused images. /health, the metrics, the registry and, on members of etcd, the bucket get its results.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/processes.h"
#include "node/boot/bootstrap.h"
#include "node/boot/disks.h"
#include "node/boot/system_updates.h"
#include "node/program.h"
#include "node/runtime/certificates.h"
#include "node/runtime/journal.h"
#include "node/runtime/report_page.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/machines.h"
#include "node/swarm/stopped_containers.h"
#include "node/swarm/unused_images.h"
#include "node/worker/data_disk.h"
#include "records/storage/bucket_store.h"

namespace terrace::node {

class NodeMonitor final : public Reporter {
 public:
  NodeMonitor(const ProgramEffects& effects, const ProgramOptions& options, const Settings& settings,
              aws::Client& client, const Bootstrap& bootstrap);

  // Starts its tasks. `etcd_failure` returns why etcd does not start; it is empty on nodes that are not members.
  void start(Registration& registration, const NodeCertificate& certificate, std::function<std::string()> etcd_failure);
  // Adds a problem to the node's condition, for as long as `message` returns a text.
  void report(const char* code, std::function<std::string()> message) { reports_[code] = std::move(message); }
  // Leaves the data disk and Docker alone while an order changes the disk.
  void use(const DataDisk& disk) { data_disk_ = &disk; }
  // The reboot lock refreshes it.
  SystemUpdates& system() { return system_; }
  // A node is unhealthy while a disk is missing, unusable or full.
  bool health(nlohmann::json& document) const override;
  void metrics(Metrics& metrics) const override;

 private:
  Task<void> poll(std::function<Task<Status<>>()> pass, Duration interval, std::string subject);
  Task<Status<>> check();
  Task<Status<>> retry_mounts();
  Task<Status<>> check_docker();
  Task<Status<>> start_docker();
  Task<Status<>> read_docker_version();
  NodeVersions versions() const;
  Task<Status<>> systemctl(std::vector<std::string> arguments);
  Task<Status<>> free_space();
  Task<Status<>> publish();
  bool is_docker_held() const { return data_disk_ != nullptr && data_disk_->holds_docker(); }
  void set_condition(NodeCondition condition);

  const ProgramEffects& effects_;
  const bool systemd_;
  const std::string root_;
  const Settings& settings_;
  const Bootstrap& bootstrap_;
  Journal log_;
  WarnOnce warnings_{log_};
  BucketStore store_;
  SystemProcesses processes_;
  DockerEngine docker_;
  ImageCleaner cleaner_;
  ContainerCleaner container_cleaner_{docker_, processes_, log_};
  Duration next_freeing_{0};  // monotonic
  NodeDisks disks_;
  PendingReboot pending_;
  SystemUpdates system_{effects_.clock, effects_.files, processes_, log_, root_};
  std::string docker_version_;
  const DataDisk* data_disk_ = nullptr;
  Registration* registration_ = nullptr;
  const NodeCertificate* certificate_ = nullptr;
  std::function<std::string()> etcd_failure_;
  std::map<std::string, std::function<std::string()>> reports_;  // by code
  bool is_certificate_due_ = false;
  Duration next_certificate_check_{0};  // monotonic
  NodeCondition condition_;
  bool docker_lacked_disk_ = false;
  std::string docker_failure_;
  std::optional<std::string> published_;  // the bucket's object; empty if there is none, nullopt if unknown
  Status<> publish_result_;
  Duration next_publish_{0};  // monotonic
};

}  // namespace terrace::node
