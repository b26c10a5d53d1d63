// Chooses the certificate that a load balancer is planned with: the local one, the stored one, or the one it has.
#pragma once

#include <optional>
#include <string>

#include "cluster/secrets/stored_certificates.h"
#include "state/state.h"

namespace terrace::cluster {

// The files that the module load-balancer reads. A missing one is empty.
struct SiteCertificate {
  std::string certificate;    // site.pem
  std::string key;            // site-key.pem
  std::string root;           // rootCA.pem: the chain, unless site.pem has one
  std::string uploaded = {};  // when it was applied; empty for files
};

SiteCertificate site_certificate(const CertificateFiles& files);
// Returns the files from which the module plans no change, or nullopt if the stack has no certificate.
std::optional<SiteCertificate> applied_site_certificate(const state::State& state);

// Returns whether a load balancer would serve the same certificates with both.
bool serves_the_same(const SiteCertificate& a, const SiteCertificate& b);

// Returns whether `wanted` is an earlier version of `applied`. Going back to an earlier certificate of another CA is
// allowed if the bucket shows that an operator chose it (`is_chosen`).
bool is_rollback(const SiteCertificate& wanted, const SiteCertificate& applied, bool is_chosen);

// Returns whether `applied` is a certificate of another CA that was applied after `stored` was written. The run that
// applied it ended before it could store it.
bool is_newer_than_stored(const SiteCertificate& applied, const StoredCertificates& stored);

// Returns the cluster that `terrace certs create` issued the certificate for. Empty if `root` did not issue it.
std::string cluster_of(const SiteCertificate& site);

}  // namespace terrace::cluster
