// What `terrace up` does around the first apply of a stack, so that a new cluster needs no other command.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/finding.h"
#include "cluster/names/dns.h"
#include "cluster/secrets/cluster_certificates.h"

namespace terrace::cluster {

// Returns those of the stacks that may have objects in AWS.
std::set<std::string> begun_stacks(Directory& directory, const std::vector<std::string>& names);
// Runs the checks of cluster/account/doctor.h for these stacks.
Task<std::vector<Finding>> examine_stacks(Directory& directory, aws::Backend& backend,
                                          const std::vector<std::string>& names, std::set<std::string> optional = {});

class FirstRun {
 public:
  struct Options {
    bool checks = false;
    bool creates_key = false;
    bool creates_certificates = false;
  };

  // `names` are the stacks of the run.
  FirstRun(Directory& directory, std::vector<std::string> names, Options options,
           ClusterCertificates::AskPassphrase ask);

  // Changes nothing in AWS. It writes the SSH key of a new cluster to keys/, because the plan reads it.
  Status<> before_plan();
  // Returns whether after_approval() changes something in AWS.
  bool publishes_secrets() const { return has_secrets_to_publish_; }
  // `lock` is the cluster's, or null if the run has not taken it.
  Status<> after_approval(ClusterLock* lock);
  // Deletes a new SSH key again, if nothing was approved.
  void close();

 private:
  Status<> check_account();
  Result<std::string> passphrase(bool is_new);

  Directory& directory_;
  std::vector<std::string> names_;
  Options options_;
  ClusterCertificates::AskPassphrase ask_;
  bool has_secrets_to_publish_ = false;
  bool has_new_key_ = false;
};

// Returns the one of operator_tasks() that is about the NS records, if it is open.
std::optional<std::string> delegation_task(const Values& values, const state::State& route53, const Resolver& resolver);

// Returns what only the operator can do, each as sentences and indented records. The states are those of these stacks.
// Without a resolver, no record counts as done.
std::vector<std::string> operator_tasks(const Directory& directory, const state::State& route53,
                                        const state::State& https, const Resolver& resolver);

}  // namespace terrace::cluster
