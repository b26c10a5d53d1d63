// Shares the files of a cluster directory that git ignores with other operators: the ssh key and the certificates.
// stack_files.h gives them to plans.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/context.h"
#include "cli/run/cluster/cluster_access.h"
#include "cluster/edits/protections.h"
#include "cluster/health/health_facts.h"
#include "cluster/secrets/certificates.h"

namespace terrace::cli {

// Stores the ssh key and the certificates if the config bucket exists and lacks them, and records the other ignored
// files. With `json`, it prints only errors. Returns false after printing an error.
bool share_local_files(Context& context, ClusterAccess& access, bool json);

// Returns whether the cluster has a certificate for its load balancers, on this machine or elsewhere.
bool has_site_certificate(Context& context, ClusterAccess& access);

// Adds the cluster's certificates: the stored ones if certs/ is missing or outdated. AWS must be open. Returns false
// after printing an error.
bool add_certificate_facts(Context& context, ClusterAccess& access, cluster::HealthFacts& facts);

// If `plans` destroy the config bucket, returns its objects ("BUCKET/KEY") that are copies of this machine's ssh key
// and certificates. They don't protect the bucket. AWS must be open.
std::set<std::string> stored_copies(Context& context, ClusterAccess& access, const cluster::Destructions& plans);
// Deletes them. Returns false after printing an error.
bool remove_stored_copies(Context& context, ClusterAccess& access, const std::set<std::string>& copies);

}  // namespace terrace::cli
