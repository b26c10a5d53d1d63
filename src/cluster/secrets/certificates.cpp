#include "cluster/secrets/certificates.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/age.h"
#include "cluster/directory/wanted_stacks.h"

namespace terrace::cluster {

namespace {

using std::chrono::hours;

constexpr hours kDay{24};
constexpr hours kBackdate{1};  // nodes' clocks may lag
constexpr int64_t kForeignWarningDays = 30;

std::set<std::string> names_of(const pki::AlternativeNames& names) {
  std::set<std::string> all(names.dns.begin(), names.dns.end());
  all.insert(names.ips.begin(), names.ips.end());
  return all;
}

pki::AlternativeNames etcd_names(const std::string& internal) {
  return {{"localhost", "etcd." + internal, "*.etcd." + internal}, {"127.0.0.1"}, {}};
}

pki::AlternativeNames site_names(const CertificateOwner& owner) {
  pki::AlternativeNames names;
  if (!owner.domain.empty()) names.dns = {owner.domain, "*." + owner.domain};
  names.dns.insert(names.dns.end(), {owner.internal_domain, "*." + owner.internal_domain});
  return names;
}

// How long after a change of the etcd CA somebody may still show what the one before has signed.
constexpr hours kChangeLasts = 2 * kDay;

}  // namespace

CertificateOwner certificate_owner(const Values& values) {
  return {values.name, values.text("domain"), values.text("internal_domain", "cluster.local"),
          asks_for_stack(values, "elb-ci") || asks_for_stack(values, "elb-dockerhub")};
}

std::vector<std::string> certificate_file_names() {
  std::vector<std::string> names;
  for (const std::string name : {kRootCa, kEtcdCa, "etcd-server", "etcd-peer", "etcd-client", "site"})
    names.insert(names.end(), {name + ".pem", name + "-key.pem"});
  return names;
}

Status<FileError> make_certificate_folder(FileSystem& files) {
  const std::string ignore = join_path(kCertificateFolder, ".gitignore");
  const Status<FileError> made = files.make_directories(kCertificateFolder, 0755);
  return !made || files.exists(ignore) ? made : files.write_atomic(ignore, "*\n");
}

bool is_issued_by_terrace(const pki::Certificate& certificate) {
  const pki::Subject& issuer = certificate.issuer;
  return issuer.common_name == issuer.organization + " root CA" ||
         issuer.common_name == issuer.organization + " etcd CA";
}

const char* to_string(CertificateState state) {
  switch (state) {
    case CertificateState::kMissing:
      return "missing";
    case CertificateState::kStale:
      return "stale";
    case CertificateState::kForeign:
      return "foreign";
    case CertificateState::kExpired:
      return "expired";
    case CertificateState::kExpiring:
      return "expiring";
    case CertificateState::kGood:
      return "good";
  }
  return "";
}

const char* to_string(Published published) {
  switch (published) {
    case Published::kNothing:
      return "nothing";
    case Published::kSame:
      return "same";
    case Published::kOlder:
      return "older";
    case Published::kNewer:
      return "newer";
    case Published::kNodes:
      return "nodes";
    case Published::kForeign:
      return "foreign";
  }
  return "";
}

Certificates::Certificates(FileSystem& files, const Clock& clock, Random& random, CertificateOwner owner,
                           int passphrase_rounds)
    : files_(files), clock_(clock), random_(random), owner_(std::move(owner)), passphrase_rounds_(passphrase_rounds) {
  const std::string& cluster = owner_.cluster;
  const hours year = 365 * kDay;
  // Browsers take no certificate that is valid for more than 398 days.
  const hours leaf = 397 * kDay;
  plans_ = {
      {kRootCa, "root CA", "", cluster + " root CA", 10 * year, 180 * kDay, 1, {}, {}},
      {kEtcdCa,
       "etcd CA",
       kRootCa,
       cluster + " etcd CA",
       5 * year,
       180 * kDay,
       1,  // it certifies its successor
       {},
       {}},
      {"etcd-server",
       "etcd server",
       kEtcdCa,
       "etcd-server",
       leaf,
       30 * kDay,
       std::nullopt,
       {"serverAuth", "clientAuth"},
       etcd_names(owner_.internal_domain)},
      {"etcd-peer",
       "etcd peer",
       kEtcdCa,
       "etcd-peer",
       leaf,
       30 * kDay,
       std::nullopt,
       {"serverAuth", "clientAuth"},
       etcd_names(owner_.internal_domain)},
      {"etcd-client", "etcd client", kEtcdCa, "etcd-client", leaf, 30 * kDay, std::nullopt, {"clientAuth"}, {}},
      {kSiteCertificate,
       "for the load balancers",
       kRootCa,
       owner_.domain.empty() ? owner_.internal_domain : owner_.domain,
       leaf,
       30 * kDay,
       std::nullopt,
       {"serverAuth"},
       site_names(owner_)},
  };
  if (!owner_.wants_site && !files_.exists(join_path(kCertificateFolder, "site.pem"))) plans_.pop_back();
  for (const Plan& plan : plans_) {
    CertificateReport report;
    report.name = plan.name;
    report.purpose = plan.purpose;
    report.file = fmt::format("{}/{}.pem", kCertificateFolder, plan.name);
    report.key_file = fmt::format("{}/{}-key.pem", kCertificateFolder, plan.name);
    report.is_ca = plan.is_ca();
    reports_.push_back(std::move(report));
  }
  texts_.resize(plans_.size());
  keys_.resize(plans_.size());
}

size_t Certificates::index_of(std::string_view name) const {
  return static_cast<size_t>(std::find_if(plans_.begin(), plans_.end(), [&](auto& p) { return p.name == name; }) -
                             plans_.begin());
}

const CertificateReport& Certificates::report(std::string_view name) const {
  return reports_[index_of(name)];
}

bool Certificates::knows(std::string_view name) const {
  return index_of(name) < plans_.size();
}

bool Certificates::has_key(std::string_view name) const {
  return keys_[index_of(name)].has_value();
}

Status<std::string> Certificates::read() {
  auto take = [&](const std::string& path, std::optional<std::string>& text) -> Status<std::string> {
    Result<std::string, FileError> content = files_.read(path);
    if (!content && !content.error().not_found()) return Failure<std::string>{content.error().message};
    text = content ? std::optional(std::move(*content)) : std::nullopt;
    return {};
  };
  for (size_t i = 0; i < plans_.size(); ++i) {
    Status<std::string> taken = take(reports_[i].file, texts_[i]);
    if (taken) taken = take(reports_[i].key_file, keys_[i]);
    if (!taken) return taken;
    judge(i);
  }
  return {};
}

void Certificates::read_without_keys(const std::map<std::string, std::string>& certificates) {
  checks_keys_ = false;
  for (size_t i = 0; i < plans_.size(); ++i) {
    const auto found = certificates.find(plans_[i].name + ".pem");
    texts_[i] = found == certificates.end() ? std::nullopt : std::optional(found->second);
    judge(i);
  }
}

// A copy of another cluster's certs/ keeps only its root CA.
bool Certificates::is_of_other_cluster(size_t index) const {
  const std::optional<pki::Certificate>& certificate = reports_[index].certificate;
  if (!certificate || plans_[index].issuer.empty()) return false;
  const std::string& cluster = certificate->subject.organization;
  return !cluster.empty() && cluster != owner_.cluster;
}

// How the certificate is, from its files' texts. Those that sign it are judged before.
void Certificates::judge(size_t index) {
  const Plan& plan = plans_[index];
  CertificateReport& report = reports_[index];
  report.certificate.reset();
  report.why.clear();
  report.days_left = 0;
  report.state = CertificateState::kMissing;
  if (!texts_[index]) return;
  Result<pki::Certificate, std::string> certificate = pki::read_certificate(*texts_[index]);
  if (!certificate) {
    report.state = CertificateState::kForeign;
    report.why = "cannot be read: " + certificate.error();
    return;
  }
  report.certificate = std::move(*certificate);
  auto now = std::chrono::duration_cast<pki::Moment>(clock_.wall());
  pki::Moment left = report.certificate->validity.not_after - now;
  report.days_left = std::chrono::floor<std::chrono::duration<int64_t, std::ratio<86400>>>(left).count();
  report.state = left <= pki::Moment(0)      ? CertificateState::kExpired
                 : left <= plan.renew_before ? CertificateState::kExpiring
                                             : CertificateState::kGood;
  judge_signature(plan, report, *texts_[index]);
}

void Certificates::judge_signature(const Plan& plan, CertificateReport& report, const std::string& text) {
  const pki::Certificate& certificate = *report.certificate;
  auto is = [&](CertificateState state, std::string why) {
    report.state = state;
    report.why = std::move(why);
  };
  size_t index = index_of(plan.name);
  if (plan.issuer.empty()) {
    if (!pki::issued_by(certificate, certificate)) is(CertificateState::kForeign, "is not self-signed");
    return;
  }
  const CertificateReport& issuer = this->report(plan.issuer);
  const std::string& issuer_name = plans_[index_of(plan.issuer)].common_name;
  // The CAs in a copy of another cluster's certs/ have that cluster's name.
  const bool is_copied =
      is_issued_by_terrace(certificate) &&
      (plan.issuer == kEtcdCa || (issuer.certificate && issuer.certificate->subject_text == certificate.issuer_text));
  if (certificate.issuer.common_name != issuer_name && !is_copied)
    return is(CertificateState::kForeign, "was issued by " + certificate.issuer_text);
  if (is_of_other_cluster(index))
    return is(CertificateState::kStale, "was issued for the cluster " + certificate.subject.organization);
  if (!issuer.certificate || !pki::issued_by(certificate, *issuer.certificate))
    return is(CertificateState::kStale, "is signed by an earlier " + plan.issuer);
  // A chain up to the root goes with it, where there is something between.
  std::string chain = plan.issuer == kRootCa ? "" : issuer.certificate->pem;
  if (text != certificate.pem + chain) return is(CertificateState::kStale, "includes an earlier " + plan.issuer);
  if (names_of(certificate.names) != names_of(plan.names))
    return is(CertificateState::kStale, "is not valid for the names of this cluster");
  if (plan.is_ca() || !checks_keys_) return;
  if (!keys_[index]) return is(CertificateState::kStale, "has no key file");
  Result<pki::PrivateKey, std::string> key = pki::read_key(*keys_[index]);
  if (!key || !(key->public_key() == certificate.public_key))
    is(CertificateState::kStale, "does not match the key in " + report.key_file);
}

void Certificates::renew(std::string_view name, Renewal how) {
  named_[index_of(name)] = how;
}

void Certificates::renew_expiring() {
  for (size_t i = 0; i < reports_.size(); ++i) {
    CertificateState state = reports_[i].state;
    if (state == CertificateState::kExpiring || state == CertificateState::kExpired)
      named_.try_emplace(i, Renewal::kSameKey);
  }
}

size_t Certificates::next_due() const {
  size_t i = 0;
  for (; i < reports_.size(); ++i) {
    CertificateState state = reports_[i].state;
    if (named_.contains(i) || state == CertificateState::kMissing || state == CertificateState::kStale) break;
  }
  return i;
}

Result<std::string, std::string> Certificates::issue_next(std::string_view passphrase) {
  size_t index = next_due();
  Status<std::string> issued = issue(index, passphrase);
  if (!issued) return Failure<std::string>{issued.error()};
  named_.erase(index);
  for (size_t i = index; i < plans_.size(); ++i) judge(i);
  return plans_[index].name;
}

Result<pki::PrivateKey, std::string> Certificates::decrypt(size_t index, std::string_view passphrase) {
  auto known = opened_.find(index);
  if (known != opened_.end()) return known->second;
  Result<pki::PrivateKey, std::string> key = pki::read_key(*keys_[index], passphrase);
  if (!key) return Failure<std::string>{fmt::format("{}: {}.", reports_[index].key_file, key.error())};
  opened_.emplace(index, *key);
  return key;
}

Status<std::string> Certificates::check_passphrase(std::string_view name, std::string_view passphrase) {
  Result<pki::PrivateKey, std::string> key = decrypt(index_of(name), passphrase);
  if (!key) return Failure<std::string>{key.error()};
  return {};
}

Result<pki::PrivateKey, std::string> Certificates::open_ca(std::string_view name, std::string_view passphrase) {
  size_t index = index_of(name);
  const CertificateReport& report = reports_[index];
  if (!keys_[index])
    return Failure<std::string>{fmt::format(
        "{} is missing, and it is needed to sign certificates. Run this command on the machine that created it, "
        "or download it with \"terrace certs fetch\".",
        report.key_file)};
  Result<pki::PrivateKey, std::string> key = decrypt(index, passphrase);
  if (!key) return key;
  if (report.certificate && !(key->public_key() == report.certificate->public_key))
    return Failure<std::string>{fmt::format(
        "{} does not match {}. Restore the right key, or create both again with \"terrace certs renew -new-key {}\".",
        report.key_file, report.file, report.name)};
  return key;
}

// The key that the certificate gets: the one it has, or a new one, which is then on disk.
Result<pki::PrivateKey, std::string> Certificates::key_for(size_t index, std::string_view passphrase) {
  const Plan& plan = plans_[index];
  auto renewal = named_.find(index);
  bool anew = renewal != named_.end() && renewal->second == Renewal::kNewKey;
  anew = anew || is_of_other_cluster(index);
  if (keys_[index] && !anew) {
    if (plan.is_ca()) return open_ca(plan.name, passphrase);
    Result<pki::PrivateKey, std::string> kept = pki::read_key(*keys_[index]);
    if (kept) return kept;
  }
  if (plan.is_ca() && !anew && reports_[index].certificate) return open_ca(plan.name, passphrase);  // says what to do
  Result<pki::PrivateKey, std::string> key = pki::make_key(pki::KeyKind::kEcdsaP256);
  if (!key) return Failure<std::string>{"Failed to create the key: " + key.error()};
  std::string text = plan.is_ca() ? key->encrypted_pem(passphrase, passphrase_rounds_) : key->pem();
  Status<FileError> written = files_.make_directories(kCertificateFolder, 0755);
  if (written) written = files_.write_atomic(reports_[index].key_file, text, 0600);
  if (!written) return Failure<std::string>{"Failed to write the key: " + written.error().message};
  keys_[index] = std::move(text);
  if (plan.is_ca()) opened_.insert_or_assign(index, *key);
  return key;
}

Status<std::string> Certificates::issue(size_t index, std::string_view passphrase) {
  const Plan& plan = plans_[index];
  CertificateReport& report = reports_[index];
  if (report.state == CertificateState::kForeign)
    return Failure<std::string>{
        fmt::format("{} {}, so terrace does not overwrite it. To get a certificate from this cluster's CA, move this "
                    "file and {} elsewhere.",
                    report.file, report.why, report.key_file)};
  bool is_root = plan.issuer.empty();
  Result<pki::PrivateKey, std::string> issuer_key =
      is_root ? key_for(index, passphrase) : open_ca(plan.issuer, passphrase);
  if (!issuer_key) return Failure<std::string>{issuer_key.error()};
  Result<pki::PrivateKey, std::string> key = is_root ? issuer_key : key_for(index, passphrase);
  if (!key) return Failure<std::string>{key.error()};

  pki::CertificatePlan wanted;
  wanted.subject.common_name = plan.common_name;
  wanted.subject.organization = owner_.cluster;
  wanted.names = plan.names;
  wanted.validity = pki::valid_from_now(clock_, plan.length, kBackdate);
  if (report.certificate) {
    // What the root has signed names it, also if another cluster created it.
    if (is_root && is_issued_by_terrace(*report.certificate)) wanted.subject = report.certificate->subject;
    // The start tells which of two certificates is newer, also if the operators' clocks differ.
    const pki::Moment next = report.certificate->validity.not_before + pki::Moment(1);
    if (next < wanted.validity.not_before + kBackdate)
      wanted.validity.not_before = std::max(wanted.validity.not_before, next);
  }
  wanted.is_ca = plan.is_ca();
  wanted.path_length = plan.path_length;
  wanted.key_usages =
      plan.is_ca() ? std::vector<std::string>{"keyCertSign", "cRLSign"} : std::vector<std::string>{"digitalSignature"};
  wanted.extended_key_usages = plan.extended_key_usages;
  std::string chain;
  Result<std::string, std::string> pem = Failure<std::string>{""};
  if (is_root) {
    pem = pki::self_sign(wanted, *key, random_);
  } else {
    const pki::Certificate& issuer = *this->report(plan.issuer).certificate;
    wanted.validity.not_after = std::min(wanted.validity.not_after, issuer.validity.not_after);
    if (plan.issuer != kRootCa) chain = issuer.pem;
    pem = pki::sign(wanted, key->public_key(), issuer, *issuer_key, random_);
  }
  if (!pem) return Failure<std::string>{fmt::format("{} was not signed: {}", report.file, pem.error())};
  std::string text = *pem + chain;
  Status<FileError> written = files_.write_atomic(report.file, text, 0644);
  if (!written) return Failure<std::string>{"Failed to write the certificate: " + written.error().message};
  texts_[index] = std::move(text);
  return {};
}

namespace {

// The CA `ca` as `last` certifies it, whose key lies in `bundle`. An etcd that runs trusts until its next start whom it
// trusted at its last one, and nothing else leads from there to ours.
Result<std::string, std::string> cross_certificate(const pki::Certificate& ca, const pki::Certificate& last,
                                                   const std::string& bundle, Random& random) {
  Result<pki::PrivateKey, std::string> key = pki::read_key(bundle);
  if (!key) return Failure<std::string>{"Failed to read the key of the previous etcd CA: " + key.error()};
  pki::CertificatePlan plan;
  plan.subject = ca.subject;
  plan.validity = {std::max(ca.validity.not_before, last.validity.not_before),
                   std::min(ca.validity.not_after, last.validity.not_after)};
  plan.is_ca = true;
  plan.path_length = 0;
  plan.key_usages = ca.key_usages;
  return pki::sign(plan, ca.public_key, last, *key, random);
}

}  // namespace

Result<std::string, std::string> Certificates::etcd_ca_bundle(std::string_view passphrase,
                                                              const std::optional<std::string>& published) {
  Result<pki::PrivateKey, std::string> key = open_ca(kEtcdCa, passphrase);
  if (!key) return Failure<std::string>{key.error()};
  const pki::Certificate& ca = *report(kEtcdCa).certificate;
  const pki::Certificate& root = *report(kRootCa).certificate;
  std::string text = ca.pem + root.pem;
  Result<std::vector<pki::Certificate>, std::string> before = pki::read_certificates(published.value_or(""));
  if (before && before->front().public_key == ca.public_key) {
    const auto now = std::chrono::duration_cast<pki::Moment>(clock_.wall());
    const bool changing = now - before->front().validity.not_before < kChangeLasts;
    for (size_t i = 2; changing && i < before->size(); ++i) text += (*before)[i].pem;
  } else if (before) {
    const pki::Certificate& last = before->front();
    text += last.pem;
    // One that may certify no other CA has been trusted together with its root.
    if (last.path_length.value_or(1) > 0) {
      Result<std::string, std::string> crossed = cross_certificate(ca, last, *published, random_);
      if (!crossed) return Failure<std::string>{crossed.error()};
      text += *crossed;
    }
  }
  return text + key->pem();
}

Published compare_bundle(const Certificates& certificates, const std::optional<std::string>& bundle) {
  if (!bundle) return Published::kNothing;
  Result<std::vector<pki::Certificate>, std::string> theirs = pki::read_certificates(*bundle);
  if (!theirs) return Published::kForeign;
  const pki::Certificate& published = theirs->front();
  if (theirs->size() == 1 && pki::issued_by(published, published)) return Published::kNodes;
  const std::optional<pki::Certificate>& ca = certificates.report(kEtcdCa).certificate;
  const std::optional<pki::Certificate>& root = certificates.report(kRootCa).certificate;
  if (!ca || !root) return Published::kForeign;
  if (theirs->size() > 1 && published.pem == ca->pem && (*theirs)[1].pem == root->pem) {
    Result<pki::PrivateKey, std::string> key = pki::read_key(*bundle);
    return key && key->public_key() == ca->public_key ? Published::kSame : Published::kOlder;
  }
  // Of a root with a new key only the etcd CA's own key tells that it is the same.
  bool is_ours = pki::issued_by(published, *root) || published.public_key == ca->public_key;
  if (!is_ours) return Published::kForeign;
  return published.validity.not_before > ca->validity.not_before ? Published::kNewer : Published::kOlder;
}

std::string etcd_ca_parameter(const std::string& cluster) {
  return "/" + cluster + "/etcd/ca";
}

std::optional<CertificateWarning> warning_about(const CertificateReport& report) {
  const std::string renew = "terrace certs renew " + report.name;
  if (report.state == CertificateState::kExpired)
    return {{"A certificate has expired",
             fmt::format("{} expired on {}.", report.file, pki::moment_text(report.certificate->validity.not_after)),
             renew}};
  if (report.state == CertificateState::kExpiring)
    return {{"A certificate expires soon",
             fmt::format("{} is valid for {}.", report.file, count_text(report.days_left, "more day")), renew}};
  if (report.state == CertificateState::kStale)
    return {{"A certificate is not valid for this cluster", fmt::format("{} {}.", report.file, report.why),
             "terrace certs create"}};
  if (report.state == CertificateState::kForeign && (report.is_ca || !report.certificate))
    return {{"A certificate is from another CA",
             fmt::format("{} {}. terrace does not change it.", report.file, report.why), ""}};
  if (report.state == CertificateState::kForeign && report.days_left <= kForeignWarningDays)
    return {{report.days_left < 0 ? "A certificate has expired" : "A certificate expires soon",
             fmt::format("{} {}, and is valid until {}. terrace does not change it. Renew the certificate with its "
                         "issuer, and replace the file.",
                         report.file, report.why, pki::moment_text(report.certificate->validity.not_after)),
             ""}};
  return std::nullopt;
}

Diagnostics warnings_about(const Certificates& certificates) {
  Diagnostics warnings;
  for (const CertificateReport& report : certificates.reports()) {
    const std::optional<CertificateWarning> warning = warning_about(report);
    if (!warning) continue;
    const char* verb = report.state == CertificateState::kStale ? "replace" : "renew";
    warnings.warning(warning->summary, warning->command.empty() ? warning->cause
                                                                : fmt::format("{} To {} it, run \"{}\".",
                                                                              warning->cause, verb, warning->command));
  }
  return warnings;
}

}  // namespace terrace::cluster
