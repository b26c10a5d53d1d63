#include "lab/booting_machine.h"

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <set>

#include <fmt/format.h>

#include "base/age.h"
#include "base/text.h"
#include "lab/control_groups.h"
#include "lab/emulator.h"
#include "lab/loop_device.h"

namespace terrace::lab {

namespace {

// The platform's disks, by their use.
const std::map<std::string, std::string> kDiskNames = {{"docker", "xvdb"}, {"data", "xvdc"}};

// guest/units/terrace-lab-health.socket passes requests on to the agent.
std::string guest_health_url(const Instance& instance) {
  return "http://" + instance.address + ":19977/health";
}

// EBS's serial number is the volume's ID without the dash.
std::string serial_of(const Volume& volume) {
  std::string serial = volume.id;
  std::erase(serial, '-');
  return serial;
}

class BootingMachine : public WiredMachine {
 public:
  Status<> wipe() final {
    kill();
    const Volume* data = data_volume();
    if (!data) return Failure{name() + " has no data disk."};
    release(*data);
    std::error_code error;
    std::filesystem::remove(data->path, error);
    open_file(data->path, O_WRONLY | O_CREAT, 0600);
    if (!error) std::filesystem::resize_file(data->path, data->gib << 30, error);
    if (error) return Failure{data->path + ": " + error.message()};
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
    return run_inside({"touch", update_marker()});
  }

  std::string disk() const final { return data_volume() ? data_volume()->path : ""; }

 protected:
  BootingMachine(const Placement& place, NodeOptions options, Wiring wiring, Duration poll_interval,
                 Duration poll_timeout)
      : WiredMachine(place, {wiring, guest_health_url(place.instance), poll_interval, poll_timeout}),
        options_(std::move(options)) {}

  // Sets the script, and adds the variables that only it needs. `disks` are the attached ones, in their order.
  virtual Status<> prepare_script(const std::vector<Volume>& disks, Contained* process) = 0;
  // Returns the file that says that an update of the system is staged.
  virtual std::string update_marker() const { return "/run/reboot-required"; }
  // Lets go of a disk's file before it is removed.
  virtual void release(const Volume& /*volume*/) {}

  const NodeOptions& options() const { return options_; }
  std::string script(const std::string& name) const { return join_path(options_.scripts, name); }

  Result<int> status_inside(std::vector<std::string> command) const {
    const std::vector<std::string> entry = shell();
    command.insert(command.begin(), entry.begin(), entry.end());
    return run_briefly(std::move(command));
  }
  Status<> run_inside(std::vector<std::string> command) const {
    const Result<int> status = status_inside(std::move(command));
    if (!status.ok()) return Failure{status.error()};
    if (*status != 0) return Failure{name() + " does not respond. It may still be booting."};
    return {};
  }

 private:
  const Volume* data_volume() const {
    for (const auto& [id, volume] : volumes()) {
      if (volume.device == kDiskNames.at("data")) return &volume;
    }
    return nullptr;
  }

  Status<> prepare_boot(Contained* process) final {
    std::vector<Volume> disks;
    for (const auto& [id, volume] : volumes()) {
      if (!missing_.contains(volume.device)) disks.push_back(volume);
    }
    if (disks.empty()) return Failure{std::string("it has no disks")};
    // EC2 promises no order of NVMe disks, so each boot has another one.
    std::ranges::sort(disks, {}, &Volume::device);
    std::rotate(disks.begin(), disks.begin() + (boots() + 1) % std::ssize(disks), disks.end());
    std::vector<std::string> names;
    for (const Volume& disk : disks) names.push_back(disk.device + "=" + serial_of(disk));
    process->environment = {"PATH=" + options_.path, "ADDRESS=" + instance().address, "DISKS=" + joined(names, " ")};
    return prepare_script(disks, process);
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
    return {script("shell"), "container", control_group_of(instance().id)};
  }
  std::string network() const override { return fmt::format("/proc/{}/root/run/netns/guest", pid()); }
  // fsfreeze would outlast a lab that is killed meanwhile, and so would each process that waits for it.
  Pause pause() const override {
    const std::string group = control_group_of(instance().id);
    return Pause{
        fmt::format("{}'{}' sync --file-system /opt/data || :", freeze_command(group, true), joined(shell(), "' '")),
        freeze_command(group, false)};
  }

 private:
  Status<> plug(const Volume& volume) override {
    if (volumes().contains(volume.id))
      return loops_.contains(volume.id) ? follow_size(loops_.at(volume.id)) : Status<>();
    if (!up()) return {};
    const Result<int> minor = minor_of(volume);
    if (!minor.ok()) return Failure{minor.error()};
    Status<> added = run_inside({"/usr/lib/lab/disk", "add", volume.device, serial_of(volume), std::to_string(*minor)});
    if (!added.ok()) release(volume);
    return added;
  }

  Result<bool> unplug(const Volume& volume) override {
    if (!loops_.contains(volume.id)) return true;
    const Result<bool> is_mounted = is_in_use(loops_.at(volume.id));
    if (!is_mounted.ok()) return is_mounted;
    if (*is_mounted && !up()) return Failure{std::string("the kernel has not unmounted it yet")};
    if (*is_mounted) return false;
    const Status<> removed = up() ? run_inside({"/usr/lib/lab/disk", "remove", serial_of(volume)}) : Status<>();
    if (!removed.ok()) return Failure{removed.error()};
    release(volume);
    return true;
  }

  Result<int> minor_of(const Volume& volume) {
    if (!loops_.contains(volume.id)) {
      Result<LoopDevice> attached = attach_loop_device(volume.path);
      if (!attached.ok()) return Failure{attached.error()};
      loops_.emplace(volume.id, std::move(*attached));
    }
    return loops_.at(volume.id).minor;
  }

  Status<> prepare_script(const std::vector<Volume>& disks, Contained* process) override {
    std::vector<int> numbers;
    for (const Volume& disk : disks) {
      const Result<int> minor = minor_of(disk);
      if (!minor.ok()) return Failure{minor.error()};
      numbers.push_back(*minor);
    }
    process->arguments = {script("start-container")};
    process->environment.push_back(fmt::format("LOOPS={}", fmt::join(numbers, " ")));
    process->environment.push_back("CGROUP=" + control_group_of(instance().id));
    process->environment.emplace_back(is_fedora() ? "SHAPE=fedora-coreos" : "SHAPE=flatcar");
    return {};
  }
  bool is_fedora() const { return instance().image == kFedoraImage; }
  std::string update_marker() const override {
    return is_fedora() ? "/run/ostree/staged-deployment" : BootingMachine::update_marker();
  }
  void release(const Volume& volume) override { loops_.erase(volume.id); }

  std::map<std::string, LoopDevice> loops_;  // by volume ID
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
  Pause pause() const override {
    return Pause{fmt::format("kill -STOP {}", processes()), fmt::format("kill -CONT {} || :", processes())};
  }

 private:
  static constexpr size_t kPorts = 8;  // each takes one disk in a boot

  // Returns the shell's words for QEMU and the other children of start-machine.
  std::string processes() const { return fmt::format("$(cat /proc/{0}/task/{0}/children)", pid()); }

  Status<> tell_monitor(const std::string& commands) const {
    const Descriptor monitor = open_file(folder() + "/monitor.in", O_WRONLY | O_NONBLOCK);
    if (monitor.valid() && ::write(monitor.get(), commands.data(), commands.size()) == std::ssize(commands)) return {};
    return Failure{std::string("writing to QEMU's monitor: ") + std::strerror(errno)};
  }

  // start-machine finds a volume by its serial number. A guest sees a new size after its next boot.
  Status<> plug(const Volume& volume) override {
    if (volumes().contains(volume.id)) return {};
    const std::string serial = serial_of(volume);
    std::error_code error;
    std::filesystem::create_directories(folder(), error);
    std::filesystem::create_symlink(volume.path, join_path(folder(), serial), error);
    if (error && error != std::errc::file_exists) return Failure{folder() + ": " + error.message()};
    if (!up()) return {};
    if (used_ports_ >= kPorts) return Failure{name() + " must reboot before it takes another disk"};
    Status<> told =
        tell_monitor(fmt::format("drive_add 0 file={0},format=raw,if=none,id={0},discard=unmap\n"
                                 "device_add nvme,drive={0},id=nvme-{0},serial={0},bus=port{1}\n",
                                 serial, used_ports_));
    if (told.ok()) ++used_ports_;
    return told;
  }

  Result<bool> unplug(const Volume& volume) override {
    if (!up()) return true;
    const std::string is_open =
        fmt::format(R"(for each in {}; do ls -l /proc/$each/fd; done | grep -q "/$0$")", processes());
    const Result<int> open = run_briefly({"sh", "-c", is_open, volume.id});
    if (open.ok() && *open == 1) return true;
    const Result<int> mounted =
        status_inside({"sh", "-c", R"(lsblk -rno SERIAL,MOUNTPOINTS | grep -q "^$0.* /")", serial_of(volume)});
    if (mounted.ok() && *mounted == 0) return false;
    if (mounted.ok() && *mounted == 1)
      (void)tell_monitor(fmt::format("device_del nvme-{0}\ndrive_del {0}\n", serial_of(volume)));
    return Failure{name() + " has not ejected it yet"};
  }

  Status<> prepare_script(const std::vector<Volume>& disks, Contained* process) override {
    used_ports_ = disks.size();
    process->arguments = {script("start-machine")};
    process->environment.insert(
        process->environment.end(),
        {fmt::format("ACCELERATOR={}", options().kvm ? "kvm" : "tcg"), fmt::format("MEMORY={}", options().memory_mib),
         fmt::format("AHEAD={}", whole_seconds(ahead_)), "IMAGE=" + options().image, fmt::format("PORTS={}", kPorts)});
    return {};
  }

  Duration ahead_{0};
  size_t used_ports_ = 0;
};

}  // namespace

std::unique_ptr<Machine> make_container(const Placement& place, const NodeOptions& options) {
  return std::make_unique<Container>(place, options);
}

std::unique_ptr<Machine> make_virtual_machine(const Placement& place, const NodeOptions& options) {
  return std::make_unique<VirtualMachine>(place, options);
}

}  // namespace terrace::lab
