// certs: the cluster's certificates. They lie in certs/ of the cluster directory, keys with mode 0600 and those of CAs
// encrypted by a passphrase that only the operator has. The etcd CA is published in SSM's Parameter Store, where etcd
// nodes alone may read it, for they sign certificates for themselves. Other operators get certs/ from the config
// bucket.
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/objects.h"
#include "base/json_fields.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster/operation.h"
#include "cli/views/table.h"
#include "cluster/parameters.h"
#include "cluster/secrets/certificates.h"
#include "cluster/secrets/stored_certificates.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::ordered_json;
using cluster::CertificateReport;
using cluster::CertificateState;
using cluster::LocalCopy;
using cluster::Published;

constexpr const char* kPassphraseVariable = "TERRACE_CA_PASSPHRASE";
constexpr size_t kShortestPassphrase = 8;

class Certs {
 public:
  Certs(Context& context, bool json) : context_(context), access_(context), json_(json) {}

  // Reads certs/ and what is published. Where `changing`, also takes the folder for this process. False after an error
  // was shown.
  bool open(bool changing);

  int create();
  int renew(const Arguments& names, cluster::Renewal how);
  int show();
  int fetch();
  int remove(bool approved);

 private:
  std::string parameter() const { return cluster::etcd_ca_parameter(access_.values().name); }
  Published published() const { return cluster::compare_bundle(*certificates_, bundle_); }
  void say(const std::string& line) const {
    if (!json_) context_.print(line);
  }
  std::string bucket() const { return access_.bucket("config"); }
  LocalCopy local_copy() const { return cluster::compare_certificates(local_, stored_); }
  bool take_folder();
  bool read_folder();
  bool read_stored();
  bool catch_up();
  bool write_files(const std::string& folder, const cluster::CertificateFiles& files);
  bool record(const cluster::CertificateFiles& stored);
  bool download();
  bool store();
  bool may_publish();
  int bring_up();
  bool get_passphrase();
  bool publish();
  bool needs_care() const;
  void print_json();
  void print_table();

  Context& context_;
  ClusterAccess access_;
  bool json_;
  std::unique_ptr<FileLock> lock_;
  std::optional<cluster::Certificates> certificates_;
  cluster::LocalCertificates local_;
  std::optional<cluster::StoredCertificates> stored_;
  std::optional<std::string> bundle_;
  std::string passphrase_;
};

bool Certs::take_folder() {
  Status<FileError> made = cluster::make_certificate_folder(context_.files);
  if (!made) return context_.refuse("Cannot create the folder for certificates", made.error().message);
  Result<std::optional<std::unique_ptr<FileLock>>, FileError> lock =
      context_.files.try_lock(std::string(cluster::kCertificateFolder) + "/.lock");
  if (!lock) return context_.refuse("Cannot lock the folder for certificates", lock.error().message);
  if (!lock->has_value())
    return context_.refuse(
        "The certificates are locked",
        "Another terrace process is working on them and holds certs/.lock. Nothing was changed. Wait "
        "for it to finish, then run the same command again.");
  lock_ = std::move(**lock);
  return true;
}

bool Certs::read_folder() {
  certificates_.emplace(context_.files, context_.clock, context_.random, cluster::certificate_owner(access_.values()));
  Status<std::string> read = certificates_->read();
  if (!read) return context_.refuse("Cannot read a certificate", read.error());
  Result<cluster::LocalCertificates, FileError> local = cluster::read_local_certificates(context_.files);
  if (!local) return context_.refuse("Cannot read a certificate", local.error().message);
  local_ = std::move(*local);
  return true;
}

bool Certs::open(bool changing) {
  if (!access_.connect()) return false;
  if (changing && (!access_.may_change() || !take_folder())) return false;
  if (!read_folder()) return false;
  Result<std::optional<std::string>, aws::ApiError> bundle =
      context_.loop.run(cluster::read_parameter(access_.aws(), parameter()));
  if (!bundle) return access_.refuse("Reading the published etcd CA", bundle.error());
  bundle_ = std::move(*bundle);
  return true;
}

bool Certs::read_stored() {
  if (!access_.was_created("s3")) return access_.can_read("s3");
  auto stored = context_.loop.run(cluster::read_stored_certificates(access_.aws(), bucket()));
  if (!stored) return access_.refuse("Reading the stored certificates", stored.error());
  stored_ = std::move(*stored);
  return true;
}

// Makes sure that a change starts from the certificates that the other operators have.
bool Certs::catch_up() {
  if (!read_stored()) return false;
  if (cluster::is_outdated(local_copy()))
    return context_.refuse("The certificates of this machine are outdated",
                           "Nothing was changed. " + cluster::outdated_text(local_copy()));
  return !stored_ || local_copy() != LocalCopy::kMissing || download();
}

bool Certs::write_files(const std::string& folder, const cluster::CertificateFiles& files) {
  Status<FileError> written = context_.files.make_directories(folder, 0755);
  for (const auto& [name, text] : files) {
    const bool is_secret = text.find("PRIVATE KEY") != std::string::npos;
    if (written) written = context_.files.write_atomic(join_path(folder, name), text, is_secret ? 0600 : 0644);
  }
  return written || context_.refuse("Cannot write a certificate", written.error().message);
}

bool Certs::record(const cluster::CertificateFiles& stored) {
  const Status<FileError> written = cluster::write_certificate_base(context_.files, stored);
  return written || context_.refuse("Cannot write to certs/", written.error().message);
}

bool Certs::download() {
  const auto files = context_.loop.run(cluster::download_certificates(access_.aws(), bucket(), *stored_));
  if (!files) return access_.refuse("Downloading the certificates", files.error());
  if (local_copy() != LocalCopy::kMissing && local_copy() != LocalCopy::kSame) {
    const std::string backup =
        fmt::format("{}/replaced-{}", cluster::kCertificateFolder, context_.random.uuid().substr(0, 8));
    if (!write_files(backup, local_.files)) return false;
    say(fmt::format("Copied the previous files to {}/\n", backup));
  }
  if (!write_files(cluster::kCertificateFolder, *files) || !record(*files)) return false;
  say(fmt::format("Downloaded {} files from s3://{} into certs/\n", files->size(), bucket()));
  return read_folder();
}

// Runs before the etcd CA is published: of two operators, only the one who stores first publishes.
bool Certs::store() {
  if (!access_.was_created("s3")) {
    say("The certificates are not stored in the config bucket, which does not exist yet. \"terrace up\" stores "
        "them.\n");
    return true;
  }
  Result<cluster::LocalCertificates, FileError> local = cluster::read_local_certificates(context_.files);
  if (!local) return context_.refuse("Cannot read a certificate", local.error().message);
  local_ = std::move(*local);
  if (local_copy() == LocalCopy::kSame) return record(local_.files);
  const auto won = context_.loop.run(cluster::store_certificates(access_.aws(), bucket(), local_.files, stored_));
  if (!won) return access_.refuse("Storing the certificates", won.error());
  if (!*won)
    return context_.refuse("Another operator changed the certificates at the same time",
                           "The cluster keeps theirs. To download them, run \"terrace certs fetch\".");
  say(fmt::format("Stored the certificates in s3://{} (encrypted with KMS)\n", bucket()));
  return record(local_.files) && read_stored();
}

// Whether what is published may be replaced by what is here.
bool Certs::may_publish() {
  switch (published()) {
    case Published::kForeign:
      return context_.refuse(
          "The cluster uses a different etcd CA",
          fmt::format(
              "The nodes of etcd trust the CA published as {}, and it is not the one in certs/ on this "
              "machine. Nothing was changed. Run \"terrace up s3\" on the machine that created it, which stores "
              "certs/, and then \"terrace certs fetch\" here. If that folder is lost, run \"terrace certs delete\" and "
              "create new certificates.",
              parameter()));
    case Published::kNewer:
      return context_.refuse(
          "The cluster uses a newer etcd CA",
          fmt::format("Another operator renewed it: the CA published as {} is newer than certs/etcd-ca.pem on "
                      "this machine. Nothing was changed. That operator must run \"terrace up s3\", which stores it. "
                      "Then run \"terrace certs fetch\".",
                      parameter()));
    default:
      return true;
  }
}

bool Certs::get_passphrase() {
  if (!passphrase_.empty()) return true;
  bool is_new = !certificates_->has_key(cluster::kRootCa) && !certificates_->has_key(cluster::kEtcdCa);
  passphrase_ = context_.environment.get(kPassphraseVariable);
  if (passphrase_.empty()) {
    if (!context_.terminal.input_is_terminal())
      return context_.refuse(
          "The CA passphrase is missing",
          fmt::format("The CA keys are encrypted with it. Set {}, or run the command in a terminal and enter it there.",
                      kPassphraseVariable));
    std::optional<std::string> first =
        context_.terminal.read_secret(is_new ? "New passphrase for the CA keys: " : "Passphrase for the CA keys: ");
    std::optional<std::string> again =
        first && is_new ? context_.terminal.read_secret("Repeat the passphrase: ") : first;
    if (!first || !again) return context_.refuse("No passphrase entered", "Nothing was changed.");
    if (*first != *again)
      return context_.refuse("The passphrases do not match", "Nothing was changed. Run the same command again.");
    passphrase_ = *first;
  }
  if (is_new && passphrase_.size() < kShortestPassphrase)
    return context_.refuse(
        "The passphrase is too short",
        fmt::format("It protects the CA keys and must have at least {} characters. Nothing was changed.",
                    kShortestPassphrase));
  for (const CertificateReport& report : certificates_->reports()) {
    if (!report.is_ca || report.state == CertificateState::kForeign || !certificates_->has_key(report.name)) continue;
    Status<std::string> opens = certificates_->check_passphrase(report.name, passphrase_);
    if (!opens) return context_.refuse("Wrong passphrase", opens.error() + " Nothing was changed.");
  }
  return true;
}

bool Certs::publish() {
  Result<std::string, std::string> bundle = certificates_->etcd_ca_bundle(passphrase_, bundle_);
  if (!bundle) return context_.refuse("Cannot publish the etcd CA", bundle.error());
  Result<uint64_t, aws::ApiError> written = context_.loop.run(cluster::write_parameter(
      access_.aws(), parameter(), *bundle, "The CA that the etcd nodes of this cluster sign with",
      access_.values().name, bundle_.has_value()));
  if (!written) return access_.refuse("Publishing the etcd CA", written.error());
  bundle_ = std::move(*bundle);
  say(fmt::format("Published the etcd CA for the nodes as {} (encrypted with KMS)\n", parameter()));
  return true;
}

// Makes everything that is due, and publishes the etcd CA where that changed.
int Certs::bring_up() {
  if (!may_publish()) return 1;
  bool has_work = certificates_->is_due();
  if ((has_work || published() != Published::kSame) && !get_passphrase()) return 1;
  // What an interrupted run has not published goes first: after two new keys nothing would tell that it is ours.
  if (published() == Published::kOlder && (!store() || !publish())) return 1;
  while (certificates_->is_due()) {
    Result<std::string, std::string> name = certificates_->issue_next(passphrase_);
    if (!name) return context_.fail("Cannot create a certificate", name.error());
    const CertificateReport& made = certificates_->report(*name);
    say(fmt::format("Created {:<22} valid until {}\n", made.file,
                    pki::moment_text(made.certificate->validity.not_after)));
  }
  if (!store() || (published() != Published::kSame && !publish())) return 1;
  if (json_) {
    print_json();
  } else {
    if (!has_work) context_.print("All certificates exist. Nothing to do.\n");
    context_.show(cluster::warnings_about(*certificates_));
  }
  return 0;
}

int Certs::create() {
  return catch_up() ? bring_up() : 1;
}

int Certs::fetch() {
  if (!access_.connect() || !read_stored()) return 1;
  if (!stored_)
    return context_.fail("The config bucket has no certificates",
                         "To store them, run \"terrace up s3\" on the machine that has certs/. If the cluster has none "
                         "yet, run \"terrace certs create\".");
  return take_folder() && read_folder() && download() ? 0 : 1;
}

int Certs::renew(const Arguments& names, cluster::Renewal how) {
  if (!catch_up()) return 1;
  for (const std::string& name : names) {
    if (!certificates_->knows(name)) {
      std::string known;
      for (const CertificateReport& report : certificates_->reports())
        known += (known.empty() ? "" : ", ") + report.name;
      return context_.fail("Unknown certificate",
                           fmt::format("There is no certificate \"{}\". The certificates are: {}.", name, known));
    }
    certificates_->renew(name, how);
  }
  if (how == cluster::Renewal::kNewKey && names.size() != 1)
    return context_.fail("-new-key needs one certificate",
                         "Give the name of one certificate. Keys are changed one at a time, because the nodes must "
                         "receive each new CA key first.");
  if (names.empty()) certificates_->renew_expiring();
  return bring_up();
}

bool Certs::needs_care() const {
  for (const CertificateReport& report : certificates_->reports()) {
    if (report.state == CertificateState::kMissing || report.state == CertificateState::kStale ||
        report.state == CertificateState::kExpired)
      return true;
  }
  return published() != Published::kSame || cluster::is_outdated(local_copy());
}

void Certs::print_json() {
  Json list = Json::array();
  for (const CertificateReport& report : certificates_->reports()) {
    Json one = {{"name", report.name},         {"purpose", report.purpose}, {"file", report.file},
                {"key_file", report.key_file}, {"is_ca", report.is_ca},     {"state", to_string(report.state)}};
    if (!report.why.empty()) one["why"] = report.why;
    if (report.certificate) {
      const pki::Certificate& certificate = *report.certificate;
      one["subject"] = certificate.subject_text;
      one["issuer"] = certificate.issuer_text;
      one["dns_names"] = certificate.names.dns;
      one["ip_addresses"] = certificate.names.ips;
      one["not_before"] = pki::moment_text(certificate.validity.not_before);
      one["not_after"] = pki::moment_text(certificate.validity.not_after);
      one["days_left"] = report.days_left;
      one["serial"] = certificate.serial;
      one["sha256"] = certificate.sha256;
    }
    list.push_back(std::move(one));
  }
  Json report = {{"cluster", access_.values().name},
                 {"certificates", std::move(list)},
                 {"etcd_ca", {{"parameter", parameter()}, {"published", to_string(published())}}},
                 {"stored", stored_.has_value()},
                 {"local_copy", to_string(local_copy())}};
  context_.print(json_text(report, 2) + "\n");
}

void Certs::print_table() {
  std::vector<std::vector<std::string>> rows = {{"CERTIFICATE", "IS", "EXPIRES", "STATE"}};
  for (const CertificateReport& report : certificates_->reports()) {
    std::string expires = "-";
    if (report.certificate)
      expires = fmt::format("{} ({} days)", pki::moment_text(report.certificate->validity.not_after).substr(0, 10),
                            report.days_left);
    rows.push_back({report.file, report.purpose, expires, to_string(report.state)});
  }
  context_.print(table_text(rows, context_.terminal.color()) + "\n");
  for (const CertificateReport& report : certificates_->reports()) {
    if (!report.certificate || report.certificate->names.empty()) continue;
    std::string names;
    for (const auto* list : {&report.certificate->names.dns, &report.certificate->names.ips}) {
      for (const std::string& name : *list) names += (names.empty() ? "" : ", ") + name;
    }
    context_.print(fmt::format("{} is valid for {}\n", report.file, names));
  }
  for (const CertificateReport& report : certificates_->reports()) {
    if (report.state == CertificateState::kForeign)
      context_.print(fmt::format("{} {} and is not changed\n", report.file, report.why));
  }
  static const std::map<Published, std::string> kSentences = {
      {Published::kNothing, "is not published yet. To publish it, run \"terrace certs create\""},
      {Published::kSame, "is published as "},
      {Published::kOlder, "is published in an older version. To update it, run \"terrace certs create\""},
      {Published::kNewer, "in certs/ is older than the published one: another operator renewed it"},
      {Published::kNodes,
       "was created by the nodes themselves. To replace it with yours, run \"terrace certs create\""},
      {Published::kForeign, "in certs/ is not the published one"}};
  context_.print("The etcd CA " + kSentences.at(published()) + (published() == Published::kSame ? parameter() : "") +
                 ".\n");
  if (cluster::is_outdated(local_copy()))
    context_.print(cluster::outdated_text(local_copy()) + "\n");
  else if (local_copy() == LocalCopy::kAhead)
    context_.print("The config bucket does not have these files yet. \"terrace up\" stores them.\n");
  else if (stored_ && local_.files.size() < stored_->digests.size())
    context_.print("The config bucket has the missing files. To download them, run \"terrace certs fetch\".\n");
}

int Certs::show() {
  if (!read_stored()) return 1;
  if (json_) {
    print_json();
  } else {
    print_table();
    context_.show(cluster::warnings_about(*certificates_));
  }
  if (stored_) {
    const auto exists = context_.loop.run(cluster::has_stored_version(access_.aws(), bucket(), *stored_));
    if (!exists) return access_.fail("Reading the stored certificates", exists.error());
    if (!*exists) return context_.fail(cluster::lost_version(bucket(), *stored_));
  }
  return needs_care() ? 1 : 0;
}

int Certs::remove(bool approved) {
  std::vector<std::string> files;
  for (const CertificateReport& report : certificates_->reports()) {
    if (report.state == CertificateState::kForeign) continue;
    for (const std::string& file : {report.file, report.key_file}) {
      if (context_.files.exists(file)) files.push_back(file);
    }
  }
  std::vector<std::string> objects;
  if (access_.was_created("s3")) {
    auto listed = context_.loop.run(cluster::list_stored_certificates(access_.aws(), bucket()));
    if (!listed) return access_.fail("Reading the stored certificates", listed.error());
    objects = std::move(*listed);
  }
  if (files.empty() && objects.empty() && !bundle_) {
    context_.print("This cluster has no certificates.\n");
    return 0;
  }
  const cluster::Question question{
      "Deletion", "Do you really want to delete the cluster's certificates?",
      fmt::format(
          "This deletes {} files in certs/, including the CA keys, their copy in the config bucket, and the SSM "
          "parameter {}. Running nodes keep their certificates for up to two days, then switch to another CA. "
          "etcd is unavailable during the switch.",
          files.size(), parameter())};
  if (!approved && !context_.check(confirm(context_, question))) return 1;
  Result<bool, aws::ApiError> removed = context_.loop.run(cluster::remove_parameter(access_.aws(), parameter()));
  if (!removed) return access_.fail("Deleting the published etcd CA", removed.error());
  for (const std::string& key : objects) {
    removed = context_.loop.run(aws::remove_object(access_.aws(), bucket(), key));
    if (!removed) return access_.fail("Deleting the stored certificates", removed.error());
  }
  for (const std::string& file : files) {
    Status<FileError> gone = context_.files.remove(file);
    if (!gone) return context_.fail("Cannot delete a file", gone.error().message);
  }
  context_.print("Deleted the cluster's certificates: all files, the stored copy and the published etcd CA.\n");
  return 0;
}

int create_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("certs create [options]",
              "Creates the cluster's certificates: the root CA, the CA of the etcd nodes, the certificates for etcd's "
              "server, peers and clients, and the site's certificate. Publishes the etcd CA for the nodes, and stores "
              "certs/ in the config bucket. Existing "
              "certificates are kept; those that are no longer valid for this cluster are replaced.\n\nThe CA keys are "
              "encrypted with a passphrase. Enter it when asked, or set TERRACE_CA_PASSPHRASE.");
  flags.boolean("json", &json, "Print the certificates as JSON at the end.");
  if (auto code = context.parse(flags, arguments)) return *code;
  Certs certs(context, json);
  return certs.open(true) ? certs.create() : 1;
}

int renew_command(Context& context, const Arguments& arguments) {
  bool json = false;
  bool new_key = false;
  Flags flags("certs renew [options] [NAME...]",
              "Renews the named certificates, or all that expire soon (within 30 days; CAs within 180 days). A renewed "
              "certificate keeps its key, so existing trust in it remains.");
  flags.boolean("json", &json, "Print the certificates as JSON at the end.");
  flags.boolean("new-key", &new_key, "Also create a new key. Use this when the old key was leaked.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  Certs certs(context, json);
  return certs.open(true) ? certs.renew(rest, new_key ? cluster::Renewal::kNewKey : cluster::Renewal::kSameKey) : 1;
}

int show_certs_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("certs show [options]",
              "Shows the state and expiry date of each certificate, and whether the nodes have the same etcd CA. Exit "
              "code 1 if one is missing, expired or not valid for this cluster.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  Certs certs(context, json);
  return certs.open(false) ? certs.show() : 1;
}

int delete_command(Context& context, const Arguments& arguments) {
  bool approved = false;
  Flags flags("certs delete [options]",
              "Deletes the cluster's certificates and keys, their copy in the config bucket, and the published etcd "
              "CA. Use this after the cluster was "
              "destroyed.");
  flags.boolean("auto-approve", &approved, "Don't ask for confirmation.");
  if (auto code = context.parse(flags, arguments)) return *code;
  Certs certs(context, false);
  return certs.open(true) ? certs.remove(approved) : 1;
}

int fetch_certs_command(Context& context, const Arguments& arguments) {
  Flags flags("certs fetch",
              "Downloads the cluster's certificates and their keys from the config bucket into certs/. Local files "
              "that differ are kept in a folder there.");
  if (auto code = context.parse(flags, arguments)) return *code;
  return Certs(context, false).fetch();
}

constexpr Command kCertsSubcommands[] = {
    {"create", "Create missing certificates and publish the etcd CA", create_command},
    {"show", "Show all certificates", show_certs_command},
    {"fetch", "Download the certificates from the config bucket", fetch_certs_command},
    {"renew", "Renew certificates", renew_command},
    {"delete", "Delete all certificates", delete_command},
};

}  // namespace

int certs_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "certs", "This command has subcommands for the cluster's certificates.",
                        kCertsSubcommands, arguments);
}

}  // namespace terrace::cli
