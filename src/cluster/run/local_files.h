// Shares the files of a cluster directory that git ignores with other operators: the ssh key and the certificates.
// stack_files.h gives them to plans.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/cluster_directory.h"
#include "cluster/edits/protections.h"
#include "cluster/health/health_facts.h"
#include "cluster/secrets/certificates.h"

namespace terrace::cluster {

// Stores the ssh key and the certificates if the config bucket exists and lacks them, and records the other ignored
// files. `disk` has them: a directory may see the files of a saved plan.
Status<> share_local_files(Directory& directory, FileSystem& disk);

// Returns whether the cluster has a certificate for its load balancers, on this machine or elsewhere.
bool has_site_certificate(Directory& directory);

// Adds the cluster's certificates: the stored ones if certs/ is missing or outdated. AWS must be open.
Status<> add_certificate_facts(Directory& directory, HealthFacts& facts);

// If `plans` destroy the config bucket, returns its objects ("BUCKET/KEY") that are copies of this machine's ssh key
// and certificates. They don't protect the bucket. AWS must be open.
std::set<std::string> stored_copies(Directory& directory, const Plans& plans);
// Deletes them.
Status<> remove_stored_copies(Directory& directory, const std::set<std::string>& copies);

}  // namespace terrace::cluster
