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
  std::vector<std::string> shell() const override { return {}; }
  std::string network() const override { return Wires::path_of(instance().id); }
  std::string disk() const override { return folder() + "/disk"; }

 private:
  // Its processes are the first stage by its user-data, then the agent, again where that ends.
  Status<> prepare_boot(Contained* process) override;
  Status<> write_tools(const std::string& folder);

  NodeOptions options_;
  Duration ahead_{0};
};

}  // namespace terrace::lab
