// What all kinds of machine share: a cable to the lab's network, instance metadata, and one process whose end is the
// end of the machine.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "lab/machine.h"
#include "lab/metadata_service.h"
#include "lab/namespaces.h"
#include "lab/wires.h"
#include "node/program.h"

namespace terrace::lab {

// Where a machine is, and which instance it stands in for.
struct Placement {
  node::ProgramEffects effects;
  Wires& wires;
  Instance instance;
  std::string name;    // the lab's own, "etcd-1"
  std::string folder;  // start() creates it
  int memory_mib = 0;  // the limit for all processes and containers of a plain node; 0 for none
};

class WiredMachine : public Machine {
 public:
  ~WiredMachine() override;
  WiredMachine(const WiredMachine&) = delete;
  WiredMachine& operator=(const WiredMachine&) = delete;

  Status<> start(const std::string& account, const std::string& region) final;
  Status<> boot() final;
  void kill() final;
  bool up() final;
  Status<> attach(const Volume& volume) final;
  Result<bool> detach(const std::string& id) final;
  const Volumes& volumes() const final { return volumes_; }
  void announce_termination() final { metadata_.set("meta-data/autoscaling/target-lifecycle-state", "Terminated"); }
  void set_tags(const std::map<std::string, std::string>& tags) final { metadata_.set_tags(tags); }
  Task<void> poll() final;
  const std::optional<nlohmann::json>& health() const final { return health_; }
  const Instance& instance() const final { return place_.instance; }
  const std::string& name() const final { return place_.name; }
  int boots() const final { return boots_; }
  std::string log() const final { return folder() + "/log"; }

 protected:
  // How a kind of machine is connected. The addresses hold in the network namespace of its cable.
  struct Connection {
    Wiring wiring;
    std::string health_url;
    Duration poll_interval;  // at least
    Duration poll_timeout;
  };
  WiredMachine(Placement place, Connection connection);

  // Prepares a boot, and sets the arguments and the environment of the machine's process.
  virtual Status<> prepare_boot(Contained* process) = 0;
  // What attach() and detach() do in a kind of machine. volumes() changes afterwards.
  virtual Status<> plug(const Volume& volume) = 0;
  virtual Result<bool> unplug(const Volume& volume) = 0;
  // Runs a program of the host that ends soon, and returns its exit status.
  Result<int> run_briefly(std::vector<std::string> command) const;

  const node::ProgramEffects& effects() const { return place_.effects; }
  const std::string& folder() const { return place_.folder; }
  // Returns the ID of the machine's process, or 0 if it is down.
  pid_t pid() const { return pid_; }

 private:
  void describe_instance(const std::string& account, const std::string& region);
  Task<std::optional<nlohmann::json>> request_health();

  Placement place_;
  Connection connection_;
  MetadataService metadata_;
  Volumes volumes_;
  pid_t pid_ = 0;
  int boots_ = 0;
  Duration next_poll_{0};
  std::optional<nlohmann::json> health_;
};

}  // namespace terrace::lab
