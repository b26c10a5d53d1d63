// certs: the cluster's certificates. They lie in certs/ of the cluster directory, keys with mode 0600 and those of CAs
// encrypted by a passphrase that only the operator has. The etcd CA is published in SSM's Parameter Store, where etcd
// nodes alone may read it, for they sign certificates for themselves.
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "cli/commands/commands.h"
#include "cli/run/cluster_access.h"
#include "cli/views/table.h"
#include "cluster/certificates.h"
#include "cluster/parameters.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::ordered_json;
using cluster::CertificateReport;
using cluster::CertificateState;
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
  int remove(bool approved);

 private:
  std::string parameter() const { return cluster::etcd_ca_parameter(access_.values().name); }
  Published published() const { return cluster::compare_bundle(*certificates_, bundle_); }
  void say(const std::string& line) const {
    if (!json_) context_.print(line);
  }
  bool take_folder();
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
  std::optional<std::string> bundle_;
  std::string passphrase_;
};

bool Certs::take_folder() {
  Status<FileError> made = context_.files.make_directories(cluster::kCertificateFolder, 0755);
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

bool Certs::open(bool changing) {
  if (!access_.connect()) return false;
  if (changing && (!access_.check_session_lock() || !take_folder())) return false;
  const cluster::Values& values = access_.values();
  certificates_.emplace(
      context_.files, context_.clock, context_.random,
      cluster::CertificateOwner{values.name, values.text("domain"), values.text("internal_domain", "cluster.local")});
  Status<std::string> read = certificates_->read();
  if (!read) return context_.refuse("Cannot read a certificate", read.error());
  Result<std::optional<std::string>, aws::ApiError> bundle =
      context_.loop.run(cluster::read_parameter(access_.aws(), parameter()));
  if (!bundle) return access_.refuse("Reading the published etcd CA", bundle.error());
  bundle_ = std::move(*bundle);
  return true;
}

// Whether what is published may be replaced by what is here.
bool Certs::may_publish() {
  switch (published()) {
    case Published::kForeign:
      return context_.refuse(
          "The cluster uses a different etcd CA",
          fmt::format("The nodes of etcd trust the CA published as {}, and it is not the one in certs/ on this "
                      "machine. Nothing was changed. Copy the folder certs/ from the machine that created it. "
                      "If that folder is lost, run \"terrace certs delete\" and create new certificates.",
                      parameter()));
    case Published::kNewer:
      return context_.refuse(
          "The cluster uses a newer etcd CA",
          fmt::format("Another operator renewed it: the CA published as {} is newer than certs/etcd-ca.pem on "
                      "this machine. Nothing was changed. Copy the folder certs/ from that operator.",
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
  Result<bool, aws::ApiError> written = context_.loop.run(cluster::write_parameter(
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
  if (has_work || published() != Published::kSame) {
    if (!get_passphrase()) return 1;
    // What an interrupted run has not published goes first: after two new keys nothing would tell that it is ours.
    if (published() == Published::kOlder && !publish()) return 1;
    while (certificates_->is_due()) {
      Result<std::string, std::string> name = certificates_->issue_next(passphrase_);
      if (!name) return context_.fail("Cannot create a certificate", name.error());
      const CertificateReport& made = certificates_->report(*name);
      say(fmt::format("Created {:<22} valid until {}\n", made.file,
                      pki::moment_text(made.certificate->validity.not_after)));
    }
    if (published() != Published::kSame && !publish()) return 1;
  }
  if (json_) {
    print_json();
  } else {
    if (!has_work) context_.print("All certificates exist. Nothing to do.\n");
    context_.show(cluster::warnings_about(*certificates_));
  }
  return 0;
}

int Certs::create() {
  return bring_up();
}

int Certs::renew(const Arguments& names, cluster::Renewal how) {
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
    return context_.fail(
        "-new-key needs one certificate",
        "Give the name of one certificate: the nodes must receive a CA's new key before the next one is changed.");
  if (names.empty()) certificates_->renew_expiring();
  return bring_up();
}

bool Certs::needs_care() const {
  for (const CertificateReport& report : certificates_->reports()) {
    if (report.state == CertificateState::kMissing || report.state == CertificateState::kStale ||
        report.state == CertificateState::kExpired)
      return true;
  }
  return published() != Published::kSame;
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
                 {"etcd_ca", {{"parameter", parameter()}, {"published", to_string(published())}}}};
  context_.print(report.dump(2) + "\n");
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
}

int Certs::show() {
  if (json_) {
    print_json();
  } else {
    print_table();
    context_.show(cluster::warnings_about(*certificates_));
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
  if (files.empty() && !bundle_) {
    context_.print("This cluster has no certificates.\n");
    return 0;
  }
  if (!approved &&
      !approve(context_, "Do you really want to delete the cluster's certificates?",
               fmt::format("  This deletes {} files in certs/, including the CA keys, and the SSM parameter {}.\n  "
                           "Running nodes keep their certificates for up to two days, then switch to another CA. etcd "
                           "is unavailable\n  during the switch.\n  Only 'yes' will be accepted to confirm.",
                           files.size(), parameter()))) {
    context_.print("Cancelled. Nothing was deleted.\n");
    return 1;
  }
  Result<bool, aws::ApiError> removed = context_.loop.run(cluster::remove_parameter(access_.aws(), parameter()));
  if (!removed) return access_.fail("Deleting the published etcd CA", removed.error());
  for (const std::string& file : files) {
    Status<FileError> gone = context_.files.remove(file);
    if (!gone) return context_.fail("Cannot delete a file", gone.error().message);
  }
  context_.print("Deleted the cluster's certificates: all files and the published etcd CA.\n");
  return 0;
}

int create_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("certs create [options]",
              "Creates the cluster's certificates: the root CA, the CA of the etcd nodes, the certificates for etcd's "
              "server, peers and clients, and the site's certificate. Publishes the etcd CA for the nodes. Existing "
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
              "Deletes the cluster's certificates and keys, and the published etcd CA. Use this after the cluster was "
              "destroyed.");
  flags.boolean("auto-approve", &approved, "Don't ask for confirmation.");
  if (auto code = context.parse(flags, arguments)) return *code;
  Certs certs(context, false);
  return certs.open(true) ? certs.remove(approved) : 1;
}

constexpr Command kCertsSubcommands[] = {
    {"create", "Create missing certificates and publish the etcd CA", create_command, true},
    {"show", "Show all certificates", show_certs_command, true},
    {"renew", "Renew certificates", renew_command, true},
    {"delete", "Delete all certificates", delete_command, true},
};

}  // namespace

int certs_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "certs", "This command has subcommands for the cluster's certificates.",
                        kCertsSubcommands, arguments);
}

}  // namespace terrace::cli
