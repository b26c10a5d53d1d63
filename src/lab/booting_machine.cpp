#include "lab/booting_machine.h"

#include <algorithm>
#include <cstring>
#include <set>

#include <fmt/format.h>

#include "base/age.h"
#include "base/text.h"
#include "lab/control_groups.h"
#include "lab/emulator.h"
#include "lab/loop_device.h"
#include "node/runtime/supervisor.h"

namespace terrace::lab {

namespace {

// The platform's disks, by their use.
const std::map<std::string, std::string> kDiskNames = {{"docker", "xvdb"}, {"data", "xvdc"}};

// guest/units/terrace-lab-health.socket passes requests on to the agent.
std::string guest_health_url(const Instance& instance) {
  return "http://" + instance.address + ":19977/health";
}

class BootingMachine : public WiredMachine {
 public:
  Status<> wipe() final {
    kill();
    const std::string& name = kDiskNames.at("data");
    release(name);
    const Status<FileError> removed = effects().files.remove(path_of(name));
    if (!removed.ok() && !removed.error().not_found()) return Failure{removed.error().message};
    return boot();
  }

  Status<> set_missing_disks(const std::vector<std::string>& uses) final {
    std::set<std::string> missing;
    for (const std::string& use : uses) {
      if (!kDiskNames.contains(use)) return Failure{"There is no disk \"" + use + "\". Use \"data\" or \"docker\"."};
      missing.insert(kDiskNames.at(use));
    }
    missing_ = std::move(missing);
    return {};
  }

  Status<> request_reboot() final {
    if (!up()) return Failure{name() + " is down."};
    std::vector<std::string> command = shell();
    command.insert(command.begin(), {"timeout", "--signal=KILL", "20"});
    command.insert(command.end(), {"touch", update_marker()});
    node::ChildProcess request(effects().loop, std::move(command));
    const Status<> started = request.launch();
    if (!started.ok() || request.wait() == 0) return started;
    return Failure{name() + " does not respond. It may still be booting."};
  }

  std::string disk() const final { return path_of(kDiskNames.at("data")); }

 protected:
  BootingMachine(const Placement& place, NodeOptions options, Wiring wiring, Duration poll_interval,
                 Duration poll_timeout)
      : WiredMachine(place, {wiring, guest_health_url(place.instance), poll_interval, poll_timeout}),
        options_(std::move(options)) {}

  // Sets the script, and adds the variables that only it needs. `disks` are the attached ones, in their order.
  virtual Status<> prepare_script(const std::vector<std::string>& disks, Contained* process) = 0;
  // Returns the file that says that an update of the system is staged.
  virtual std::string update_marker() const { return "/run/reboot-required"; }
  // Lets go of a disk's file before it is removed.
  virtual void release(const std::string& /*disk*/) {}

  const NodeOptions& options() const { return options_; }
  std::string script(const std::string& name) const { return join_path(options_.scripts, name); }
  std::string path_of(const std::string& disk) const { return join_path(folder(), disk); }

 private:
  Status<> prepare_boot(Contained* process) final {
    std::vector<std::string> disks;
    for (const auto& [disk, gib] : instance().disks) {
      const Status<> created = create_blank(path_of(disk), gib);
      if (!created.ok()) return created;
      if (!missing_.contains(disk)) disks.push_back(disk);
    }
    // EC2 promises no order of NVMe disks, so each boot has another one.
    std::rotate(disks.begin(), disks.begin() + (boots() + 1) % std::ssize(disks), disks.end());
    process->environment = {"PATH=" + options_.path, "ADDRESS=" + instance().address, "DISKS=" + joined(disks, " ")};
    return prepare_script(disks, process);
  }

  // Creates a sparse file, unless it exists.
  Status<> create_blank(const std::string& path, uint64_t gib) {
    if (effects().files.exists(path)) return {};
    const Descriptor file = open_file(path, O_WRONLY | O_CREAT, 0600);
    if (file.valid() && ::ftruncate(file.get(), static_cast<off_t>(gib << 30)) == 0) return {};
    const std::string error = path + ": " + std::strerror(errno);
    (void)effects().files.remove(path);
    return Failure{error};
  }

  NodeOptions options_;
  std::set<std::string> missing_;
};

class Container final : public BootingMachine {
 public:
  Container(const Placement& place, const NodeOptions& options)
      : BootingMachine(place, options, Wiring::kRouted, Duration(0), std::chrono::seconds(2)) {}
  ~Container() override {
    kill();
    forget_containers(instance().id);
  }

  Status<> set_clock(Duration ahead) override {
    if (ahead == Duration(0)) return {};
    return Failure{
        std::string("With -systemd, nodes share this machine's clock. Use a lab with -machines, or one "
                    "with neither option.")};
  }
  std::vector<std::string> shell() const override {
    return {script("shell"), "container", control_group_of_container(instance().id)};
  }
  std::string network() const override { return fmt::format("/proc/{}/root/run/netns/guest", pid()); }

 private:
  Status<> prepare_script(const std::vector<std::string>& disks, Contained* process) override {
    std::vector<int> numbers;
    for (const std::string& disk : disks) {
      if (!loops_.contains(disk)) {
        Result<LoopDevice> attached = attach_loop_device(path_of(disk));
        if (!attached.ok()) return Failure{attached.error()};
        loops_.emplace(disk, std::move(*attached));
      }
      numbers.push_back(loops_.at(disk).minor);
    }
    process->arguments = {script("start-container")};
    process->environment.push_back(fmt::format("LOOPS={}", fmt::join(numbers, " ")));
    process->environment.push_back("CGROUP=" + control_group_of_container(instance().id));
    process->environment.emplace_back(is_fedora() ? "SHAPE=fedora-coreos" : "SHAPE=flatcar");
    return {};
  }
  bool is_fedora() const { return instance().image == kFedoraImage; }
  std::string update_marker() const override {
    return is_fedora() ? "/run/ostree/staged-deployment" : BootingMachine::update_marker();
  }
  void release(const std::string& disk) override { loops_.erase(disk); }

  std::map<std::string, LoopDevice> loops_;  // by disk
};

class VirtualMachine final : public BootingMachine {
 public:
  // Under software emulation, each request costs the guest much of its time.
  VirtualMachine(const Placement& place, const NodeOptions& options)
      : BootingMachine(place, options, Wiring::kRoutedMachine, std::chrono::seconds(options.kvm ? 0 : 3),
                       std::chrono::seconds(5)) {}

  Status<> set_clock(Duration ahead) override {
    ahead_ = ahead;
    return {};
  }
  std::vector<std::string> shell() const override {
    return {script("shell"), "machine", Wires::path_of(instance().id), instance().address};
  }
  std::string network() const override { return {}; }

 private:
  Status<> prepare_script(const std::vector<std::string>& /*disks*/, Contained* process) override {
    process->arguments = {script("start-machine")};
    process->environment.insert(
        process->environment.end(),
        {fmt::format("ACCELERATOR={}", options().kvm ? "kvm" : "tcg"), fmt::format("MEMORY={}", options().memory_mib),
         fmt::format("AHEAD={}", whole_seconds(ahead_)), "IMAGE=" + options().image});
    return {};
  }

  Duration ahead_{0};
};

}  // namespace

std::unique_ptr<Machine> make_container(const Placement& place, const NodeOptions& options) {
  return std::make_unique<Container>(place, options);
}

std::unique_ptr<Machine> make_virtual_machine(const Placement& place, const NodeOptions& options) {
  return std::make_unique<VirtualMachine>(place, options);
}

}  // namespace terrace::lab
