// What all nodes of a lab have in common.
#pragma once

#include <string>

namespace terrace::lab {

enum class NodeKind {
  kPlain,     // the agent in namespaces, without systemd
  kSystemd,   // a container that boots
  kMachines,  // a virtual machine
};

struct NodeOptions {
  NodeKind kind = NodeKind::kPlain;
  std::string path;    // PATH of their processes
  int memory_mib = 0;  // of each plain node or virtual machine; 0 for no limit

  // Plain nodes.
  std::string terraced;       // the agent's program
  bool containers = false;    // each node has a Docker Engine
  std::string preload;        // a folder of image archives, which each engine loads at its first start
  std::string registry;       // ECR's host, if the hub plays it
  std::string shared_folder;  // stands in for EFS; may be empty

  // Nodes that boot.
  std::string scripts;  // the lab's copy of lab/boot

  // Virtual machines.
  std::string image;  // a bootable disk; empty for the stand-in
  bool kvm = false;
};

}  // namespace terrace::lab
