// terrace certs (cluster/secrets/cluster_certificates.h).
#include <fmt/format.h>
#include "base/age.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster/passphrase.h"
#include "cli/views/table.h"
#include "cluster/secrets/cluster_certificates.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::ordered_json;
using cluster::CertificateReport;
using cluster::CertificateState;
using cluster::LocalCopy;
using cluster::Published;

void print_certificates_json(Context& context, const cluster::ClusterCertificates& certs,
                             const std::string& cluster_name) {
  Json list = Json::array();
  for (const CertificateReport& report : certs.certificates().reports()) {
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
  Json report = {{"cluster", cluster_name},
                 {"certificates", std::move(list)},
                 {"etcd_ca", {{"parameter", certs.parameter()}, {"published", to_string(certs.published())}}},
                 {"stored", certs.stored().has_value()},
                 {"local_copy", to_string(certs.local_copy())}};
  context.print_json(report);
}

void print_certificates(Context& context, const cluster::ClusterCertificates& certs) {
  std::vector<std::vector<std::string>> rows = {{"CERTIFICATE", "IS", "EXPIRES", "STATE"}};
  for (const CertificateReport& report : certs.certificates().reports()) {
    std::string expires = "-";
    if (report.certificate)
      expires = fmt::format("{} ({})", pki::moment_text(report.certificate->validity.not_after).substr(0, 10),
                            count_text(report.days_left, "day"));
    rows.push_back({report.file, report.purpose, expires, to_string(report.state)});
  }
  context.print(table_text(rows, context.terminal.color()) + "\n");
  for (const CertificateReport& report : certs.certificates().reports()) {
    if (!report.certificate || report.certificate->names.empty()) continue;
    std::string names;
    for (const auto* list : {&report.certificate->names.dns, &report.certificate->names.ips}) {
      for (const std::string& name : *list) names += (names.empty() ? "" : ", ") + name;
    }
    context.print(fmt::format("{} is valid for {}\n", report.file, names));
  }
  for (const CertificateReport& report : certs.certificates().reports()) {
    if (report.state == CertificateState::kForeign)
      context.print(fmt::format("{} {} and is not changed\n", report.file, report.why));
  }
  static const std::map<Published, std::string> kSentences = {
      {Published::kNothing, "is not published yet. To publish it, run \"terrace certs create\""},
      {Published::kSame, "is published as "},
      {Published::kOlder, "is published in an older version. To update it, run \"terrace certs create\""},
      {Published::kNewer, "in certs/ is older than the published one: another operator renewed it"},
      {Published::kNodes,
       "was created by the nodes themselves. To replace it with yours, run \"terrace certs create\""},
      {Published::kForeign, "in certs/ is not the published one"}};
  context.print("The etcd CA " + kSentences.at(certs.published()) +
                (certs.published() == Published::kSame ? certs.parameter() : "") + ".\n");
  if (cluster::is_outdated(certs.local_copy()))
    context.print(cluster::outdated_text(certs.local_copy()) + "\n");
  else if (certs.local_copy() == LocalCopy::kAhead)
    context.print("The config bucket does not have these files yet. \"terrace up\" stores them.\n");
  else if (certs.stored() && certs.local().files.size() < certs.stored()->digests.size())
    context.print("The config bucket has the missing files. To download them, run \"terrace certs fetch\".\n");
}

// Runs an operation that issues certificates, and prints its result.
int issue(Context& context, bool json, const std::function<Result<bool>(cluster::ClusterCertificates&)>& operation) {
  return run_change(context, json, [&](cluster::Directory& directory) -> Status<> {
    cluster::ClusterCertificates certs(directory, [&](bool is_new) { return ask_passphrase(context, is_new); });
    if (!TRY(operation(certs))) directory.reporter.say("All certificates exist. Nothing to do.");
    json ? print_certificates_json(context, certs, directory.values().name)
         : context.show(cluster::warnings_about(certs.certificates()));
    return {};
  });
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
  return issue(context, json, [](cluster::ClusterCertificates& certs) { return certs.create(true); });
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
  const cluster::Renewal how = new_key ? cluster::Renewal::kNewKey : cluster::Renewal::kSameKey;
  return issue(context, json, [&](cluster::ClusterCertificates& certs) { return certs.renew(rest, how); });
}

int show_certs_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("certs show [options]",
              "Shows the state and expiry date of each certificate, and whether the nodes have the same etcd CA. Exit "
              "code 1 if one is missing, expired or not valid for this cluster.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  return run_query(context, json, [&](cluster::Directory& directory) -> Result<int> {
    cluster::ClusterCertificates certs(directory);
    TRY(certs.read());
    json ? print_certificates_json(context, certs, directory.values().name) : print_certificates(context, certs);
    if (!json) context.show(cluster::warnings_about(certs.certificates()));
    TRY(certs.check_stored());
    return certs.needs_care() ? 1 : 0;
  });
}

int delete_command(Context& context, const Arguments& arguments) {
  cluster::Consent consent;
  Flags flags("certs delete [options]",
              "Deletes the cluster's certificates and keys, their copy in the config bucket, and the published etcd "
              "CA. Use this after the cluster was "
              "destroyed.");
  consent.add_auto_approve(flags);
  consent.add_allow_data_loss(flags, "Let -auto-approve delete the key that opens the backups.");
  if (auto code = context.parse(flags, arguments)) return *code;
  return run_change(context, false, [&](cluster::Directory& directory) {
    return cluster::ClusterCertificates(directory).remove(consent);
  });
}

int fetch_certs_command(Context& context, const Arguments& arguments) {
  Flags flags("certs fetch",
              "Downloads the cluster's certificates and their keys from the config bucket into certs/. Local files "
              "that differ are kept in a folder there.");
  if (auto code = context.parse(flags, arguments)) return *code;
  return run_query(context, false,
                   [](cluster::Directory& directory) { return cluster::ClusterCertificates(directory).fetch(); });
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
