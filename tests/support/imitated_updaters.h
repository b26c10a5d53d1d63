// A node's system with its updater, on virtual time. The states, the commands and their answers follow the sources of
// Flatcar's update_engine 7382641, Zincati 0.0.32 and rpm-ostree 2026.2.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/processes.h"
#include "base/random.h"
#include "base/text.h"
#include "support/memory_file_system.h"

namespace terrace::test {

// Its disk has the root "/". Releases are ordered as strings.
class ImitatedSystem : public Processes {
 public:
  ImitatedSystem(const Clock& clock, Random& random, std::string release)
      : running(release), channel(std::move(release)), clock_(clock), random_(random) {}

  // Starts the system, after a reboot or a power cut. Call this first.
  void boot() {
    for (const char* each : {"reboot-required", "update_engine_autoupdate_completed", "terrace/update-outdated"})
      (void)files.remove(std::string("/run/") + each);
    files.put("/proc/sys/kernel/random/boot_id", std::to_string(++boots));
    is_shutting_down = false;
    start_release();
    restart_updater();
  }
  // An empty release ends the pin.
  virtual void pin(const std::string& release) { files.put("/etc/terrace/pinned-release", pinned = release); }
  virtual void restart_updater() = 0;
  // Lets the updater take its next step, if that is due.
  virtual void tick() {
    if (!is_shutting_down && clock_.monotonic() >= next_) step();
  }

  Task<Result<ExitStatus, std::string>> execute(Command command,
                                                std::function<void(std::string_view)> output) override {
    const std::string line = joined(command.arguments, " ");
    std::optional<std::string> text = "";
    if (!failing.empty() && line.starts_with(failing)) {
      ++failed_commands;
      text.reset();
    } else if (line == "systemctl reboot") {
      is_shutting_down = true;
    } else if (line != ignored) {
      text = respond(line);
    }
    if (text) output(std::string_view(*text).substr(0, cut_at));
    co_return ExitStatus{text ? 0 : 1};
  }

  MemoryFileSystem files;
  std::string running;
  std::string channel;  // the newest release
  std::string pinned;
  int boots = 0;
  int downloads = 0;
  int failed_commands = 0;
  bool is_shutting_down = false;

  bool fails_downloads = false;
  std::string unfinalizable;          // a release that does not get installed
  std::string failing;                // the commands that begin with this fail
  std::string ignored;                // this command succeeds, and does nothing
  size_t cut_at = std::string::npos;  // of each output

 protected:
  virtual void start_release() = 0;
  virtual void step() = 0;
  // Returns the output, or nullopt for a failure.
  virtual std::optional<std::string> respond(const std::string& command) = 0;
  void wait(double from_s, double to_s) {
    next_ = clock_.monotonic() + Duration(static_cast<int64_t>((from_s + (to_s - from_s) * random_.uniform()) * 1e9));
  }

  const Clock& clock_;
  Random& random_;
  Duration next_{0};
};

class ImitatedFlatcar final : public ImitatedSystem {
 public:
  using ImitatedSystem::ImitatedSystem;

  void pin(const std::string& release) override {
    ImitatedSystem::pin(release);
    files.put("/etc/flatcar/update.conf", release.empty() ? "GROUP=stable\n" : "GROUP=stable\nSERVER=disabled\n");
  }
  // The engine remembers that it has staged a release, but not which.
  void restart_updater() override {
    operation = files.has(kCompleted) ? kNeedsReboot : "IDLE";
    version_ = "0.0.0";
    checked_ = 0;
    marks_good_at_ = clock_.monotonic() + std::chrono::seconds(45);
    wait(120, 720);
  }
  // Once after each start, the engine runs flatcar-setgoodroot: after 45 seconds (main.cc), or before its first check
  // (update_attempter.cc). That takes the priority from a staged release.
  void tick() override {
    if (marks_good_at_ && !is_shutting_down && (clock_.monotonic() >= *marks_good_at_ || operation == kChecking)) {
      marks_good_at_.reset();
      boots_passive = false;
    }
    ImitatedSystem::tick();
  }

  std::string disk = "/dev/nvme1n1";
  std::string operation;
  std::string passive;         // the release on the other partition; empty while it is overwritten
  bool boots_passive = false;  // that partition has the higher priority
  bool reaches_server = true;
  Duration installed_at = -std::chrono::hours(1);  // when the engine last gave it the priority

 private:
  static constexpr const char* kCompleted = "/run/update_engine_autoupdate_completed";
  static constexpr const char* kChecking = "CHECKING_FOR_UPDATE";
  static constexpr const char* kNeedsReboot = "UPDATED_NEED_REBOOT";

  // The kernel's name of a partition.
  std::string device(int number) const { return fmt::format("{}{}{}", disk, disk.back() <= '9' ? "p" : "", number); }
  // GRUB falls back from a release that does not boot.
  void start_release() override {
    if (std::exchange(boots_passive, false) && !passive.empty() && passive != unfinalizable) {
      std::swap(running, passive);
      runs_second_ = !runs_second_;
    }
    files.put("/etc/os-release", "NAME=\"Flatcar\"\nID=flatcar\nID_LIKE=coreos\nVERSION_ID=" + running + "\n");
  }
  void become(const char* next, double from_s, double to_s) {
    operation = next;
    wait(from_s, to_s);
  }
  // From src/update_engine/update_attempter.cc and flatcar-postinst.
  void step() override {
    if (operation == "IDLE") {
      become(kChecking, 0, 4);
    } else if (operation == kChecking) {
      if (!pinned.empty() || !reaches_server) return become("REPORTING_ERROR_EVENT", 0, 4);
      checked_ = std::chrono::duration_cast<std::chrono::seconds>(clock_.wall()).count();
      if (channel <= running) return become("IDLE", 2400, 3000);
      version_ = channel;
      become("UPDATE_AVAILABLE", 2, 20);
    } else if (operation == "UPDATE_AVAILABLE") {
      ++downloads;
      passive.clear();
      become("DOWNLOADING", 40, 240);
    } else if (operation == "DOWNLOADING") {
      become(fails_downloads ? "REPORTING_ERROR_EVENT" : "FINALIZING", 20, 40);
    } else if (operation == "FINALIZING" && passive.empty()) {  // the postinstall script, then a request to the server
      passive = version_;
      boots_passive = true;
      installed_at = clock_.monotonic();
      files.put("/run/reboot-required", "");
      wait(1, 20);
    } else if (operation == "REPORTING_ERROR_EVENT") {
      version_ = "0.0.0";
      become("IDLE", 2400, 3000);
    } else {  // from now on it only pings its server
      files.put(kCompleted, "");
      become(kNeedsReboot, 2400, 3000);
    }
  }
  std::optional<std::string> respond(const std::string& command) override {
    // From seismograph 231f8b3: rootdev/main.c, cgpt/cgpt_find.c and cgpt/cmd_prioritize.c. cgpt puts no "p" between a
    // disk and a number, unless the disk is an SD card. Without a disk, it searches all.
    const int own = runs_second_ ? 4 : 3;
    const auto prioritizes = [&](int number) {
      return command == fmt::format("cgpt prioritize -i {} {}", number, disk) ||
             command == "cgpt prioritize " + device(number);
    };
    if (command == "rootdev -s /usr") return device(own) + "\n";
    if (command == "cgpt find -t flatcar-usr") return fmt::format("{0}3\n{0}4\n/dev/sdf3\n/dev/sdf4\n", disk);
    if (command == "cgpt find -n -t flatcar-usr " + disk) return "3\n4\n";
    if (command == "flatcar-setgoodroot" || prioritizes(own)) {
      boots_passive = false;
    } else if (prioritizes(runs_second_ ? 3 : 4)) {
      boots_passive = true;
    } else if (command == "update_engine_client -status") {  // src/update_engine/update_engine_client.cc
      return fmt::format("LAST_CHECKED_TIME={}\nPROGRESS=0.000000\nCURRENT_OP={}\nNEW_VERSION={}\nNEW_SIZE=0\n",
                         checked_, is_shutting_down ? "(null)" : "UPDATE_STATUS_" + operation, version_);
    } else if (command == "update_engine_client -reset_status") {  // the priority and /run/reboot-required stay
      if (operation != "IDLE" && operation != kNeedsReboot) return std::nullopt;
      operation = "IDLE";
      version_ = "0.0.0";
      (void)files.remove(kCompleted);
    } else if (command == "update_engine_client -check_for_update") {
      if (operation == "IDLE") step();
    } else {
      return std::nullopt;
    }
    return "";
  }

  std::string version_;
  int64_t checked_ = 0;
  std::optional<Duration> marks_good_at_;
  bool runs_second_ = false;
};

class ImitatedFedora final : public ImitatedSystem {
 public:
  using ImitatedSystem::ImitatedSystem;
  using Answer = std::function<void(bool)>;

  void pin(const std::string& release) override {
    ImitatedSystem::pin(release);
    restart_updater();  // as the agent does after a change of its configuration
  }
  // The deployment stays staged, but Zincati begins anew.
  void restart_updater() override {
    state_ = pinned.empty() ? kPolling : kEnded;
    ++starts_;
    wait(1, 10);
  }

  std::function<void(Answer)> ask;  // FleetLock's pre-reboot
  std::string staged;
  bool has_session = false;  // somebody is logged in
  int finalizations = 0;

 private:
  enum State : uint8_t { kPolling, kAvailable, kStaged, kAsking, kEnded };

  // A deployment whose finalization is locked ends with the boot.
  void start_release() override {
    if (std::exchange(is_unlocked_, false) && !staged.empty()) rollback_ = std::exchange(running, staged);
    staged.clear();
    files.put("/etc/os-release", "ID=fedora\nVERSION_ID=43\nVARIANT_ID=coreos\nOSTREE_VERSION='" + running + "'\n");
  }
  void step() override {
    wait(300, 330);
    if (state_ == kPolling && channel > running) {
      wanted_ = channel;
      state_ = kAvailable;
      failures_ = 0;
      wait(40, 240);
    } else if (state_ == kAvailable && fails_downloads) {
      if (++failures_ == 12) state_ = kPolling;
    } else if (state_ == kAvailable) {
      ++downloads;
      staged = wanted_;
      state_ = kStaged;
      postponements_ = 0;
      wait(0, 0);
    } else if (state_ == kStaged) {
      state_ = kAsking;
      wait(1800, 1800);
      ask([this, start = starts_](bool is_granted) {
        if (start == starts_ && state_ == kAsking) finalize(is_granted);
      });
    } else if (state_ == kAsking) {
      finalize(false);
    }
  }
  void finalize(bool is_granted) {
    state_ = kStaged;
    wait(300, 330);
    if (!is_granted) {
      postponements_ = 0;
    } else if (has_session && postponements_ < 10) {
      ++postponements_;
      wait(60, 66);
    } else {
      ++finalizations;
      if (staged == wanted_ && staged != unfinalizable) is_unlocked_ = is_shutting_down = true;
    }
  }
  // Each has its image's manifest. From rust/src/daemon.rs and src/daemon/rpmostreed-deployment-utils.cxx.
  static std::string deployment(const std::string& release, const char* flag) {
    return fmt::format(R"({{"base-commit-meta": {{"ostree.manifest": "{}"}}, "version": "{}", "{}": true}})",
                       std::string(26000, 'x'), release, flag);
  }
  std::optional<std::string> respond(const std::string& command) override {
    if (command == "rpm-ostree status --json")
      return R"({"deployments": [)" + (staged.empty() ? "" : deployment(staged, "staged") + ",") +
             deployment(running, "booted") + (rollback_.empty() ? "" : "," + deployment(rollback_, "pinned")) + "]}\n";
    if (command == "systemctl show --value --property=StatusText zincati.service") {  // src/update_agent/actor.rs
      if (state_ == kPolling || state_ == kEnded) return "periodically polling for updates\n";
      if (state_ != kAvailable) return "update staged: " + wanted_ + "; reboot pending due to update strategy\n";
      if (failures_ == 0) return "found update on remote: " + wanted_ + "\n";
      return fmt::format("trying to stage {} (failed attempts: {})\n", wanted_, failures_);
    }
    if (command == "rpm-ostree cleanup --pending") {
      staged.clear();
    } else if (command == "systemctl try-restart --no-block zincati.service") {
      restart_updater();
    } else {
      return std::nullopt;
    }
    return "";
  }

  State state_ = kPolling;
  std::string wanted_;
  std::string rollback_;
  bool is_unlocked_ = false;
  int starts_ = 0;
  int failures_ = 0;
  int postponements_ = 0;
};

}  // namespace terrace::test
