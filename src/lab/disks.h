// The data of the emulated AWS's volumes and snapshots. Each is a folder or a sparse file with the name of its ID, and
// outlives the nodes. The emulator waits for the lab: ID appears once it has all data, and ID.held is there for as long
// as a node has the volume.
#pragma once

#include <map>
#include <set>
#include <string>

#include <nlohmann/json.hpp>

#include "lab/node_options.h"
#include "lab/state.h"
#include "node/program.h"
#include "node/runtime/warn_once.h"

namespace terrace::lab {

class Disks {
 public:
  Disks(const node::ProgramEffects& effects, std::string folder, NodeKind kind, ManagedNodes& nodes, EventLog& events,
        node::WarnOnce& warnings);

  // Takes a step towards what the emulator's control /disks has listed. No volume is ever in two machines.
  void follow(const nlohmann::json& listed, const Groups& groups);
  // Returns whether the last list had the volumes that an instance was launched with.
  bool knows(const std::string& instance) const;
  // Gives a new machine its volumes, before it starts.
  Status<> equip(Machine& machine);
  // Takes the volumes from a machine that is off for good. Returns false if that must be tried again.
  bool take_back(Machine& machine);

 private:
  struct Listed {
    std::string source = {};  // a snapshot's volume, or a volume's snapshot
    uint64_t gib = 0;         // 0 for a snapshot
    std::string instance = {};
    std::string device = {};
  };

  std::string path_of(const std::string& id) const { return folder_ + "/" + id; }
  Volume volume_of(const std::string& id) const;
  Machine* holder_of(const std::string& id) const;
  bool is_being_read(const std::string& id) const;

  Status<> make(const std::string& id, const Listed& listed);
  Task<void> copy(std::string source, std::string id);
  Task<void> remove(std::string id);
  Status<> attach(Machine& machine, const std::string& id);
  // Returns false while the machine uses the volume.
  Result<bool> detach(Machine& machine, const std::string& id);
  void follow_detachments(Machine& machine, bool is_ending);

  node::ProgramEffects effects_;
  std::string folder_;
  bool has_folders_;
  ManagedNodes& nodes_;
  EventLog& events_;
  node::WarnOnce& warnings_;
  std::map<std::string, Listed> listed_;       // volumes and snapshots, by ID
  std::map<std::string, uint64_t> sizes_;      // of those that have their data
  std::map<std::string, std::string> copies_;  // the source of each that is being made
  std::set<std::string> faults_;
};

}  // namespace terrace::lab
