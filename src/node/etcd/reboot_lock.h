// Reboots of a group's nodes in turn: whoever has something to reboot for takes a place among the holders, a key of
// etcd's, reboots, and gives the place back when it is well again. An updater that reboots by itself asks first. The
// node's program runs it; `terraced reboot-lock` runs it alone.
#pragma once

#include <ctime>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/random.h"
#include "node/boot/system_updates.h"
#include "node/etcd/etcd_client.h"
#include "node/runtime/settings.h"

namespace terrace::node {

// When reboots may begin. "05:30 3h" each day, "Sun 04:00 90m" once a week, as locksmith's REBOOT_WINDOW_START and
// _LENGTH.
struct RebootWindow {
  std::optional<int> day;  // of the week, 0 is Sunday
  int start = 0;           // minutes after midnight
  int length = 0;          // minutes, at most a week
  bool contains(const std::tm& local) const;
};
Result<RebootWindow> parse_reboot_window(const std::string& text);

struct RebootHolder {
  std::string instance;
  std::string boot;  // boot_identity() of when it was taken
  std::string since;
  std::string update = {};   // the release that the reboot installs
  std::string failure = {};  // why the node does not work since its reboot
  bool operator==(const RebootHolder&) const = default;
};
// The instance of the entry by which etcd's leader stops all reboots.
inline constexpr const char* kHoldEntry = "hold";
// How long a node may take to work again after its reboot.
inline constexpr Duration kRebootTrialTimeout = std::chrono::minutes(5);

std::string to_text(const std::vector<RebootHolder>& holders);
Result<std::vector<RebootHolder>> parse_reboot_holders(const std::string& text);
std::string reboot_key(const std::string& group);  // "terrace/reboot/worker"
// The key with the releases that have failed their trial, one on each line. etcd's leader writes it.
inline constexpr const char* kFailedReleasesKey = "terrace/failed-releases";

// What should be done about the lock now.
enum class RebootStep : uint8_t { kNothing, kWait, kTake, kReboot, kGiveBack, kFail };
struct RebootView {
  std::string me;
  std::string boot;
  std::vector<RebootHolder> holders;
  size_t places = 1;
  bool wanted = false;  // something waits for a reboot of this node
  bool in_window = true;
  bool took_place = true;     // this process wrote its entry; any node can write one
  bool well = true;           // this node
  bool group_well = true;     // nothing speaks against one node of the group less
  bool is_rebooting = false;  // too late for a hold
  bool is_overdue = false;    // it has not been well for kRebootTrialTimeout
  std::string update = {};    // the release that a reboot would install
  bool is_unclear = false;    // the updater leaves that open
  bool is_turn_over = false;  // it has had its place for too long without a reboot
};
RebootStep next_reboot_step(const RebootView& view);

// The window that node.json names; nothing for any time.
std::optional<RebootWindow> window_of(const Settings& settings);

class RebootLock {
 public:
  struct Parts {
    Loop& loop;
    FileSystem& files;
    Random& random;
    EtcdClient& etcd;
    Log& log;
    std::function<std::vector<std::string>()> endpoints;  // where etcd may be asked now
    SystemUpdates& system;
    std::function<std::string()> trouble;     // returns why this node is not back from its reboot, or an empty string
    std::function<Task<bool>()> group_well;   // whether the group can spare a node now
    std::function<Task<bool>()> let_go;       // whether this one, whose turn it is, has nothing left to do
    std::function<void()> released = [] {};   // called while this node has no place
    std::function<void()> end_drain = [] {};  // undoes let_go
  };
  RebootLock(const Parts& parts, std::string group, std::string instance, size_t places,
             std::optional<RebootWindow> window);
  Task<void> keep();
  // One look and one step.
  Task<RebootStep> step();
  // Returns whether an updater that reboots this node itself may do so now. If it is this node's turn, the answer waits
  // until the node is drained: Zincati waits for half an hour, and would not ask again for five minutes.
  Task<bool> may_reboot();
  const std::string& problem() const { return problem_; }

 private:
  Task<void> round();
  Task<Result<KeyValue>> read(std::string key);
  Task<Result<KeyValue>> review_updates();
  Task<RebootView> observe(std::vector<RebootHolder> holders);
  Task<Status<>> perform(RebootStep step, RebootView view, uint64_t revision);
  bool is_within(const std::optional<Duration>& time, Duration length) const;
  Task<Status<>> write(std::vector<RebootHolder> holders, uint64_t revision);

  Parts parts_;
  std::string group_;
  std::string instance_;
  size_t places_;
  std::optional<RebootWindow> window_;
  std::string problem_;
  // All times are monotonic.
  std::optional<Duration> turn_since_;
  std::optional<Duration> unhealthy_since_;
  bool is_kept_ = false;  // keep() runs
  int open_requests_ = 0;
  bool took_place_ = false;     // and has not been allowed to reboot since
  std::optional<bool> answer_;  // for the updater, by the last step; nullopt while it should wait
  std::shared_ptr<Event> next_step_ = std::make_shared<Event>(parts_.loop);  // set to end the pause
  std::shared_ptr<Event> stepped_ = std::make_shared<Event>(parts_.loop);
};

}  // namespace terrace::node
