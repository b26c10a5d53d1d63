// What a command may do without a question: -auto-approve and -allow-data-loss, and the rule for lost data.
#pragma once

#include <string>
#include <utility>

#include "cluster/reporter.h"
#include "cluster/values.h"

namespace terrace::cluster {

class ClusterLock;

// Data that an operation is about to delete, in the words of the error that rejects it.
struct Deletion {
  std::string summary;
  std::string cause = {};            // lines or sentences that name the data
  std::string advice = {};           // how to keep it
  bool is_always_protected = false;  // also without protect_data
};

struct Consent {
  bool auto_approve = false;
  bool allow_data_loss = false;  // also true for `down` and `destroy`, whose names say it

  // Each registers one flag in the command line's table.
  template <typename Flags>
  void add_auto_approve(Flags& flags, std::string help = "Don't ask for confirmation.") {
    flags.boolean("auto-approve", &auto_approve, std::move(help));
  }
  template <typename Flags>
  void add_allow_data_loss(Flags& flags, std::string help) {
    flags.boolean("allow-data-loss", &allow_data_loss, std::move(help));
  }

  // These ask, unless -auto-approve has answered. The second then renews the lock.
  Status<> ask(Reporter& reporter, const Question& question) const;
  Status<> ask(ClusterLock& lock, const Question& question) const;

  // Fails if protected data would be deleted without a question and without -allow-data-loss. Data is protected unless
  // the cluster's directory says that protect_data is off.
  Status<> allow(const Values& values, const Deletion& deletion) const;
};

}  // namespace terrace::cluster
