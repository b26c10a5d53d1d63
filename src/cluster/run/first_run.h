// What `terrace up` does around the first apply of a stack, so that a new cluster needs no other command.
#pragma once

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

  // Changes nothing in AWS, unless the cluster has begun to exist.
  Status<> before_plan();
  Status<> after_approval();

 private:
  Status<> check_account();
  Result<std::string> passphrase(bool is_new);

  Directory& directory_;
  std::vector<std::string> names_;
  Options options_;
  ClusterCertificates::AskPassphrase ask_;
  bool has_secrets_to_publish_ = false;
};

// Returns what only the operator can do, each as sentences and indented records. The states are those of these stacks.
// Without a resolver, no record counts as done.
std::vector<std::string> operator_tasks(const Directory& directory, const state::State& route53,
                                        const state::State& https, const Resolver& resolver);

}  // namespace terrace::cluster
