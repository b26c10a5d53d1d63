#include "node/runtime/certificates.h"

#include <algorithm>

#include "aws/timestamp.h"
#include "aws/to_error.h"
#include "base/json_fields.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr std::chrono::seconds kAuthorityLife = std::chrono::hours(24 * 3650);
// After half of its life every certificate has been replaced by one of the new CA.
constexpr std::chrono::seconds kChangeLasts = kCertificateLife / 2 + std::chrono::hours(1);
constexpr std::chrono::seconds kBackdate = std::chrono::hours(1);  // clocks differ

pki::Moment now_by(const Clock& clock) {
  return std::chrono::duration_cast<pki::Moment>(clock.wall());
}

// The CA's certificates that lead from `certificate` to others of `trusted`, for a reader who trusts only one of those:
// etcd reads whom to trust at its start alone.
std::string issuers_of(const std::string& certificate, const std::string& trusted) {
  const Result<pki::Certificate> mine = pki::read_certificate(certificate);
  const Result<std::vector<pki::Certificate>> known = pki::read_certificates(trusted);
  std::string text;
  if (!mine.ok() || !known.ok()) return text;
  // The way to the earliest first, and up to the root: OpenSSL takes the first that fits and tries no other.
  std::vector<pki::Certificate> below = {*mine};
  for (auto each = known->rbegin(); each != known->rend(); ++each) {
    const bool leads = std::any_of(below.begin(), below.end(),
                                   [&](const pki::Certificate& lower) { return pki::issued_by(lower, *each); });
    if (!leads || pki::issued_by(*each, *each)) continue;
    text += each->pem;
    below.push_back(*each);
  }
  return text;
}

}  // namespace

std::string ca_parameter(const std::string& cluster) {
  return "/" + cluster + "/etcd/ca";
}

std::string Authority::bundle() const {
  std::string text;
  for (const pki::Certificate& each : certificates) text += each.pem;
  return text;
}

void Authority::end_change() {
  const pki::Certificate signing = certificates.front();
  std::erase_if(certificates, [&](const pki::Certificate& each) {
    return each.pem != signing.pem && !pki::issued_by(signing, each);
  });
}

std::string trusted_of(const std::vector<pki::Certificate>& bundle) {
  const pki::Certificate& signing = bundle.front();
  const bool certifies_successor = signing.path_length.value_or(1) > 0;
  std::string text;
  for (const pki::Certificate& each : bundle) {
    const bool above = each.pem != signing.pem && pki::issued_by(signing, each);
    if (!above || !certifies_successor) text += each.pem;
  }
  return text;
}

Result<std::string> make_authority(const std::string& cluster, const Clock& clock, Random& random) {
  const Result<pki::PrivateKey> key = pki::make_key(pki::KeyKind::kEcdsaP256);
  if (!key.ok()) return Failure{key.error()};
  pki::CertificatePlan plan;
  plan.subject.common_name = cluster + " etcd CA";
  plan.validity = pki::valid_from_now(clock, kAuthorityLife, kBackdate);
  plan.is_ca = true;
  plan.path_length = 1;  // an operator's CA may take its place, certified by it
  plan.key_usages = {"keyCertSign", "cRLSign"};
  const Result<std::string> certificate = pki::self_sign(plan, *key, random);
  if (!certificate.ok()) return certificate;
  return *certificate + key->pem();
}

Result<Authority> parse_authority(const std::string& pem) {
  Result<std::vector<pki::Certificate>> certificates = pki::read_certificates(pem);
  if (!certificates.ok()) return Failure{"the CA's certificate: " + certificates.error().message};
  Result<pki::PrivateKey> key = pki::read_key(pem);
  if (!key.ok()) return Failure{"the CA's key: " + key.error().message};
  const auto signing = std::find_if(certificates->begin(), certificates->end(),
                                    [&](const pki::Certificate& each) { return each.public_key == key->public_key(); });
  if (signing == certificates->end()) return Failure{"the CA's key does not match any of its certificates"};
  std::iter_swap(certificates->begin(), signing);
  return Authority{std::move(*certificates), std::move(*key)};
}

Result<std::string> certify(const Authority& authority, const Holder& holder, const pki::PublicKey& key,
                            std::chrono::seconds life, const Clock& clock, Random& random) {
  pki::CertificatePlan plan;
  plan.subject.common_name = holder.instance;
  plan.validity = pki::valid_from_now(clock, life, kBackdate);
  plan.key_usages = {"digitalSignature"};
  plan.extended_key_usages = {"clientAuth"};
  if (!holder.addresses.empty()) {
    plan.names.dns = {holder.instance, kMemberName};
    plan.names.ips = holder.addresses;
    plan.extended_key_usages = {"serverAuth", "clientAuth"};
  }
  return pki::sign(plan, key, authority.certificates.front(), authority.key, random);
}

Task<Result<Authority>> read_authority(aws::Client& client, std::string cluster, bool make, const Clock& clock,
                                       Random& random) {
  const std::string service = "ssm";
  const std::string get = "GetParameter";
  const std::string put = "PutParameter";
  const std::string name = ca_parameter(cluster);
  for (bool made = false;; made = true) {
    Json params{{"Name", name}, {"WithDecryption", true}};
    const aws::ApiResult answer = co_await client.call(service, get, std::move(params));
    if (answer.ok()) {
      Result<Authority> authority = parse_authority(text_at(object_at(*answer, "Parameter"), "Value"));
      if (!authority.ok()) co_return Failure{"parameter " + name + ": " + authority.error().message};
      const std::optional<Duration> published =
          aws::parse_timestamp(text_at(object_at(*answer, "Parameter"), "LastModifiedDate"));
      if (published && clock.wall() - *published >= kChangeLasts) authority->end_change();
      co_return authority;
    }
    if (answer.error().code != "ParameterNotFound" || !make || made) co_return Failure{aws::to_error(answer.error())};
    Result<std::string> text = make_authority(cluster, clock, random);
    if (!text.ok()) co_return Failure{text.error()};
    Json creation{{"Name", name},
                  {"Type", "SecureString"},
                  {"Overwrite", false},
                  {"Description", "CA of the etcd cluster: certificate and key"},
                  {"Value", std::move(*text)}};
    const aws::ApiResult created = co_await client.call(service, put, std::move(creation));
    // Another node may have been first: what counts is what stands there then.
    if (!created.ok() && created.error().code != "ParameterAlreadyExists")
      co_return Failure{aws::to_error(created.error())};
  }
}

NodeCertificate::NodeCertificate(FileSystem& files, const Clock& clock, Random& random, std::string folder,
                                 Holder holder)
    : files_(files), clock_(clock), random_(random), folder_(std::move(folder)), holder_(std::move(holder)) {
  paths_ = TlsFiles{join_path(folder_, "ca.pem"), join_path(folder_, "node.pem"), join_path(folder_, "node.key")};
  bundle_ = join_path(folder_, "ca-bundle.pem");
}

TlsFiles NodeCertificate::paths() const {
  return paths_;
}

std::optional<pki::Certificate> NodeCertificate::current() const {
  const Result<std::string, FileError> certificate_text = files_.read(paths_.certificate);
  const Result<std::string, FileError> key_text = files_.read(paths_.key);
  if (!certificate_text.ok() || !key_text.ok() || !files_.exists(paths_.ca)) return std::nullopt;
  if (*certificate_text != parsed_.certificate_text || *key_text != parsed_.key_text)
    parsed_ = {*certificate_text, *key_text, parse(*certificate_text, *key_text)};
  return parsed_.certificate;
}

std::optional<pki::Certificate> NodeCertificate::parse(const std::string& certificate_text,
                                                       const std::string& key_text) const {
  Result<pki::Certificate> certificate = pki::read_certificate(certificate_text);
  const Result<pki::PrivateKey> key = pki::read_key(key_text);
  if (!certificate.ok() || !key.ok() || !(key->public_key() == certificate->public_key)) return std::nullopt;
  const bool mine = certificate->subject.common_name == holder_.instance && certificate->names.ips == holder_.addresses;
  if (!mine) return std::nullopt;
  return *certificate;
}

std::chrono::seconds NodeCertificate::left() const {
  const std::optional<pki::Certificate> certificate = current();
  const pki::Moment now = now_by(clock_);
  const bool holds = certificate && certificate->validity.not_before <= now && now < certificate->validity.not_after;
  return holds ? std::chrono::seconds(certificate->validity.not_after - now) : std::chrono::seconds(0);
}

bool NodeCertificate::due(const Authority* authority) const {
  const std::optional<pki::Certificate> certificate = current();
  if (!certificate) return true;
  const pki::Moment now = now_by(clock_);
  const pki::Validity& validity = certificate->validity;
  if (now < validity.not_before || now >= validity.not_before + (validity.not_after - validity.not_before) / 2)
    return true;
  const std::vector<std::string>& names = certificate->names.dns;
  const bool is_named = holder_.addresses.empty() || std::find(names.begin(), names.end(), kMemberName) != names.end();
  if (!is_named) return true;  // a release before 0.4.0 has stored it
  if (authority == nullptr) return false;
  if (known_bundle() != authority->bundle()) return true;
  pki::Verification against{{authority->certificates.front()}, {}, now, pki::Purpose::kClient, {}};
  return !pki::verify(*certificate, against).ok();
}

Task<void> NodeCertificate::rest(Loop& loop) const {
  constexpr Duration kLook = std::chrono::seconds(10);
  for (int looks = 0; looks < 60 && valid(); ++looks) co_await loop.sleep(kLook);
}

// Empty where there is none yet. An agent before 0.4.0 trusted all of it, and had one file.
std::string NodeCertificate::known_bundle() const {
  Result<std::string, FileError> text = files_.read(bundle_);
  if (!text.ok()) text = files_.read(paths_.ca);
  return text.ok() ? *text : std::string();
}

bool NodeCertificate::trusts(const Authority& authority) const {
  const Result<std::vector<pki::Certificate>> trusted = pki::read_certificates(known_bundle());
  if (!trusted.ok()) return true;
  return std::any_of(trusted->begin(), trusted->end(), [&](const pki::Certificate& known) {
    return std::any_of(authority.certificates.begin(), authority.certificates.end(),
                       [&](const pki::Certificate& each) { return each.public_key == known.public_key; });
  });
}

Result<pki::PrivateKey> NodeCertificate::key() {
  const Result<std::string, FileError> text = files_.read(paths_.key);
  if (text.ok()) {
    Result<pki::PrivateKey> known = pki::read_key(*text);
    if (known.ok()) return known;
  }
  Result<pki::PrivateKey> made = pki::make_key(pki::KeyKind::kEcdsaP256);
  if (!made.ok()) return made;
  const Status<FileError> folder = files_.make_directories(folder_, 0700);
  if (!folder.ok()) return Failure{folder.error().message};
  const Status<FileError> written = files_.write_atomic(paths_.key, made->pem(), 0600);
  if (!written.ok()) return Failure{written.error().message};
  return made;
}

Status<> NodeCertificate::write(const std::string& certificate, const std::string& bundle) {
  const Result<std::vector<pki::Certificate>> authorities = pki::read_certificates(bundle);
  if (!authorities.ok()) return Failure{"the CA's certificates: " + authorities.error().message};
  const Status<FileError> folder = files_.make_directories(folder_, 0700);
  if (!folder.ok()) return Failure{folder.error().message};
  // Trust first: a new certificate is never shown by a node that would refuse its own kind.
  const Status<FileError> ca = files_.write_atomic(paths_.ca, trusted_of(*authorities), 0644);
  if (!ca.ok()) return Failure{ca.error().message};
  const Status<FileError> known = files_.write_atomic(bundle_, bundle, 0644);
  if (!known.ok()) return Failure{known.error().message};
  const Status<FileError> written =
      files_.write_atomic(paths_.certificate, certificate + issuers_of(certificate, bundle), 0644);
  if (!written.ok()) return Failure{written.error().message};
  return {};
}

}  // namespace terrace::node
