// Obeys the swarm leader's orders for this node's data disk, and grows its file system. The program data-disk
// (platform/nodes/common/files/etc/terrace/) stops, finds and mounts; this decides when.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "base/loop.h"
#include "base/processes.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/docker_engine.h"
#include "node/worker/task_finisher.h"
#include "records/cluster/swarm.h"

namespace terrace::node {

// Has "NUMBER VOLUME" or "NUMBER none". prepare-disks obeys it, too.
inline constexpr const char* kDiskOrderFile = "var/lib/terrace/disk-order";

// Where Docker's volumes are. Two equal values mean that they have not changed in between.
struct VolumesDisk {
  bool is_away = false;
  std::string id = {};  // empty if it is unknown, or they are not on the data disk
  uint64_t releases = 0;
  bool operator==(const VolumesDisk&) const = default;
};

// Fails while anything has the device mounted, also in another mount namespace.
Status<> check_unused(const std::string& device);

class DataDisk {
 public:
  // In the order of a handover.
  enum class Phase : uint8_t {
    kInUse,
    kWithdrawing,  // the proxy leaves the load balancer, while the tasks still run
    kDraining,
    kAway,  // from Docker's stop until it responds again
  };
  struct Parts {
    Loop& loop;
    FileSystem& files;
    Processes& processes;
    DockerEngine& docker;
    Log& log;
    std::string root;
    std::vector<std::string> program;  // data-disk, without its command
    std::function<bool()> has_proxy;   // returns whether the proxy runs
    std::function<void()> changed;     // is called after a change of phase()
    std::function<Status<>(const std::string&)> check_device = check_unused;
    TaskFinisher* finisher = nullptr;
  };
  explicit DataDisk(Parts parts) : parts_(std::move(parts)) {}

  // Runs passes for ever.
  Task<void> run();
  // Stores an order that is newer than the last one.
  void obey(const DiskOrder& order);

  // Returns nullopt while it can't tell which disk is mounted.
  std::optional<DiskAnswer> answer() const;
  Phase phase() const { return phase_; }
  VolumesDisk volumes() const;
  // Returns whether an order keeps Docker stopped. Nothing else may then mount a disk or start Docker.
  bool holds_docker() const { return phase_ == Phase::kAway && !has_ordered_disk(); }
  // Returns whether a recent order explains why the disk, Docker or the proxy is missing.
  bool is_changing() const;

 private:
  struct Output {
    ExitStatus status;
    std::string text;
  };
  Task<Result<Output>> call(std::vector<std::string> words);
  Task<Result<std::string>> output_of(std::string verb);
  Status<> load();
  Task<Status<>> pass();
  Task<Status<>> look();
  Task<Status<>> use_disk(DiskOrder order);
  Task<bool> drain(DiskOrder order);
  Task<void> pull(std::string image);
  Task<Status<>> release();
  Task<Status<>> mount(DiskOrder order);
  bool has_ordered_disk() const { return disk_ && !order_.volume.empty() && disk_->mounted == order_.volume; }
  void enter(Phase phase);
  Duration pause() const;

  Parts parts_;
  bool is_loaded_ = false;
  DiskOrder order_;                 // its number is 0 without one
  Duration ordered_{0};             // wall time
  std::optional<DiskAnswer> disk_;  // what look() has seen
  Phase phase_ = Phase::kInUse;
  Duration phase_since_{0};             // monotonic
  std::optional<Duration> idle_since_;  // monotonic: since when drain() has seen no task
  uint64_t releases_ = 0;
  uint64_t released_ = 0;  // the number of the order for which no other disk is in use
  uint64_t pulled_ = 0;    // of the one whose images were pulled
  uint64_t started_ = 0;   // and of the one for which Docker was started
  int failures_ = 0;       // of mounts in a row
  std::string error_;      // of the last one
  std::shared_ptr<Event> next_pass_ = std::make_shared<Event>(parts_.loop);
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
