// A machine of the lab, which stands in for one EC2 instance. The hub uses machines only through this interface.
// lab/node.h implements it with Linux namespaces, lab/booting_machine.h with systemd-nspawn and with QEMU.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/clock.h"
#include "base/result.h"
#include "base/task.h"

namespace terrace::lab {

struct RoleCredentials {
  std::string role;
  std::string key;
  std::string secret;
  std::string token;
};

// An instance, as the emulated AWS describes it.
struct Instance {
  std::string id;
  std::string group;
  std::string role;  // the group's tag Role, or else the group's name
  std::string address;
  std::string zone;
  std::string image;
  std::string type;
  std::optional<RoleCredentials> credentials;
  std::string user_data;                    // decoded, as IMDS serves it
  std::map<std::string, std::string> tags;  // at its launch
  bool tags_in_metadata = false;
};

// An EBS volume of an instance.
struct Volume {
  std::string id;
  std::string device;  // without "/dev/": "xvdc"
  std::string path;    // of its data: a folder for a plain node, and otherwise a file
  uint64_t gib = 0;
};
using Volumes = std::map<std::string, Volume>;  // by ID

// Shell commands for the hub. Between them, nothing writes to a machine's volumes.
struct Pause {
  std::string begin;
  std::string end;
};

// Destroying a machine kills it and disconnects it from the lab's network.
class Machine {
 public:
  virtual ~Machine() = default;

  // Connects the machine to the lab's network, starts its instance metadata service, and boots it.
  virtual Status<> start(const std::string& account, const std::string& region) = 0;
  // Boots the machine, unless it is up.
  virtual Status<> boot() = 0;
  // Cuts the power. The disk keeps its data.
  virtual void kill() = 0;
  // Kills the machine, erases its data disk, and boots it.
  virtual Status<> wipe() = 0;
  virtual bool up() = 0;

  // Adds a volume, also before start(), or tells the machine of its new size. After a failure, it can be repeated.
  virtual Status<> attach(const Volume& volume) = 0;
  // Takes a volume away. Returns false, and changes nothing, while the machine uses it.
  virtual Result<bool> detach(const std::string& id) = 0;
  virtual const Volumes& volumes() const = 0;
  virtual Pause pause() const = 0;

  // Shifts the wall clock from the next boot on. Fails if this kind of machine can't.
  virtual Status<> set_clock(Duration ahead) = 0;
  // Leaves out disks, "data" or "docker", from the next boot on. Fails if this kind of machine can't.
  virtual Status<> set_missing_disks(const std::vector<std::string>& uses) = 0;
  // Requests a reboot, as an OS update does. The agent waits for its turn.
  virtual Status<> request_reboot() = 0;
  // Announces in instance metadata that the group is terminating the instance.
  virtual void announce_termination() = 0;
  // Replaces the tags in instance metadata.
  virtual void set_tags(const std::map<std::string, std::string>& tags) = 0;

  // Returns the program, with arguments, that runs further arguments as a command in the machine. It is empty if the
  // machine has only the host's programs. This and network() hold in the hub's namespaces.
  virtual std::vector<std::string> shell() const = 0;
  // Returns the path of the machine's network namespace. It is empty if the machine has a kernel of its own.
  virtual std::string network() const = 0;

  // Requests /health from the agent.
  virtual Task<void> poll() = 0;
  // Returns the response of the last poll, or nullopt if there was none.
  virtual const std::optional<nlohmann::json>& health() const = 0;
  bool healthy() const { return health() && health()->value("healthy", false); }

  virtual const Instance& instance() const = 0;
  virtual const std::string& name() const = 0;  // such as "etcd-1"
  virtual int boots() const = 0;
  // Return the paths of the machine's data disk and console log on the host.
  virtual std::string disk() const = 0;
  virtual std::string log() const = 0;
};

}  // namespace terrace::lab
