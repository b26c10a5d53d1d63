#include "cluster/secrets/site_certificate.h"

#include <algorithm>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "cluster/secrets/certificates.h"
#include "cluster/state_values.h"

namespace terrace::cluster {

namespace {

// Returns the certificate and its chain. Empty if the certificate can't be read.
std::vector<pki::Certificate> served_chain(const SiteCertificate& site) {
  auto chain = pki::read_certificates(site.certificate);
  if (!chain) return {};
  const auto root = pki::read_certificates(site.root);
  if (chain->size() == 1 && root) chain->insert(chain->end(), root->begin(), root->end());
  return std::move(*chain);
}

}  // namespace

SiteCertificate site_certificate(const CertificateFiles& files) {
  const auto text = [&](const char* name) { return files.contains(name) ? files.at(name) : std::string(); };
  return {text("site.pem"), text("site-key.pem"), text("rootCA.pem")};
}

std::optional<SiteCertificate> applied_site_certificate(const state::State& state) {
  for (const auto& [address, attributes] : objects_of_type(state, "aws_iam_server_certificate")) {
    if (!address.starts_with("module.") || !address.ends_with(".site[0]")) continue;
    return SiteCertificate{text_at(attributes, "certificate_body"), text_at(attributes, "private_key"),
                           text_at(attributes, "certificate_chain"), text_at(attributes, "upload_date")};
  }
  return std::nullopt;
}

bool serves_the_same(const SiteCertificate& a, const SiteCertificate& b) {
  const std::vector<pki::Certificate> chain = served_chain(a);
  return !chain.empty() &&
         std::ranges::equal(chain, served_chain(b), {}, &pki::Certificate::sha256, &pki::Certificate::sha256);
}

bool is_rollback(const SiteCertificate& wanted, const SiteCertificate& applied, bool is_chosen) {
  const std::vector<pki::Certificate> ours = served_chain(wanted), theirs = served_chain(applied);
  const auto [our, their] =
      std::ranges::mismatch(ours, theirs, {}, &pki::Certificate::sha256, &pki::Certificate::sha256);
  if (our == ours.end() || their == theirs.end() || our->validity.not_before >= their->validity.not_before)
    return false;
  if (our != ours.begin() && our->subject_text != their->subject_text) return false;  // another chain
  if (is_issued_by_terrace(*our) && is_issued_by_terrace(*their)) return true;
  return !is_chosen && (is_issued_by_terrace(*our) || our->issuer_text == their->issuer_text);
}

bool is_newer_than_stored(const SiteCertificate& applied, const StoredCertificates& stored) {
  const auto certificate = pki::read_certificate(applied.certificate);
  const std::optional<Duration> uploaded = aws::parse_timestamp(applied.uploaded);
  const std::optional<Duration> written = aws::parse_timestamp(stored.modified);
  return certificate && !is_issued_by_terrace(*certificate) && uploaded && written &&
         whole_seconds(*uploaded) > whole_seconds(*written);
}

std::string cluster_of(const SiteCertificate& site) {
  const auto certificate = pki::read_certificate(site.certificate), root = pki::read_certificate(site.root);
  if (!certificate || !root || !is_issued_by_terrace(*certificate) || !pki::issued_by(*certificate, *root)) return {};
  return certificate->subject.organization;
}

}  // namespace terrace::cluster
