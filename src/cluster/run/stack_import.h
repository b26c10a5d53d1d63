// terrace import STACK...|all: rebuilds lost states from the objects that exist in AWS.
#pragma once
#include "apply/operation.h"
#include "cluster/cluster_directory.h"
#include "cluster/states/strays.h"
#include "providers/terraform_provider.h"

namespace terrace::cluster {

// Imports the objects that the stacks' plans would create and that AWS already has. Writes only states. An object is
// found by the IDs of those that it refers to, so each stack is planned again until a plan finds nothing more.
class StackImporter final : public providers::SiblingOutputs {
 public:
  using OpenStack = std::function<std::unique_ptr<apply::Operation>(const std::string& stack)>;

  explicit StackImporter(Directory& directory) : directory_(directory) {}
  // Returns the number of imported objects.
  Result<int> run(const std::vector<std::string>& selected, const OpenStack& open);
  // Returns the lines that describe what the next apply would change.
  const std::string& remaining() const { return remaining_; }

  Task<std::optional<lang::Value>> outputs_for(std::string state) override;

 private:
  Status<> run_round(const std::string& stack, apply::Operation& operation);
  Task<Diagnostics> plan_and_import(std::string stack, apply::Operation& operation);
  Task<int> import_found(std::string stack, apply::Operation& operation, bool (Creation::*is_ready)() const,
                         Diagnostics& diagnostics);

  Directory& directory_;
  KnownObjects known_;
  std::map<std::string, lang::Value> outputs_;             // of the finished stacks, as planned
  std::set<std::pair<std::string, std::string>> settled_;  // stacks and addresses that need no further search
  std::string remaining_;
  int imported_ = 0;  // in the current stack
  bool is_finished_ = false;
  std::vector<std::string> lines_;  // of the current round; reported when its state is saved
};

}  // namespace terrace::cluster
