// A plain node: the agent, and what it starts, in Linux namespaces. It has no systemd, and its disk is a folder.
#pragma once

#include <string>
#include <vector>

#include "lab/node_options.h"
#include "lab/wired_machine.h"

namespace terrace::lab {

class Node final : public WiredMachine {
 public:
  Node(const Placement& place, NodeOptions options);

  Status<> wipe() override;
  Status<> set_clock(Duration ahead) override;
  Status<> set_missing_disks(const std::vector<std::string>& uses) override;
  Status<> request_reboot() override;
  Pause pause() const override;
  std::vector<std::string> shell() const override { return {}; }
  std::string network() const override { return Wires::path_of(instance().id); }
  std::string disk() const override { return folder() + "/disk"; }

 private:
  // Its processes are the first stage by its user-data, then the agent, again where that ends.
  Status<> prepare_boot(Contained* process) override;
  Status<> plug(const Volume& volume) override;
  Result<bool> unplug(const Volume& volume) override;
  Status<> write_tools(const std::string& folder);
  // Returns whether Docker's volumes are on a data disk. All else is in the node's folder.
  bool has_data_disk() const { return options_.containers && instance().role != "etcd"; }
  std::string link_to(const Volume& volume) const { return folder() + "/attached/" + volume.id; }

  NodeOptions options_;
  Duration ahead_{0};
};

}  // namespace terrace::lab
