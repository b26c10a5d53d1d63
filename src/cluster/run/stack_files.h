// The files that the plan of a cluster's stack reads. They are the same on every machine: a certificate, public key or
// agent that is missing or outdated on the disk is taken from AWS or from the stack's state. The disk is not changed.
// Any other file that git ignores stops the plan, or causes a warning.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "apply/operation.h"
#include "cluster/cluster_directory.h"

namespace terrace::cluster {

class StackFiles {
 public:
  explicit StackFiles(const Host& host);
  ~StackFiles();

  // Returns `effects` with these files if the absolute `directory` is a stack of a cluster, and otherwise unchanged.
  // This object must outlive them.
  apply::Effects in(const std::string& directory, apply::Effects effects);

 private:
  struct Shared;
  class View;

  std::unique_ptr<Shared> shared_;
  std::map<std::string, std::unique_ptr<View>> views_;  // by directory
};

}  // namespace terrace::cluster
