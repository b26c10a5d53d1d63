#include "cluster/run/first_run.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/encoding.h"
#include "cluster/account/doctor.h"
#include "cluster/names/domains.h"
#include "cluster/secrets/ssh_key.h"
#include "cluster/state_values.h"

namespace terrace::cluster {

namespace {

std::vector<std::string> texts_of_output(const state::State& state, const std::string& name) {
  std::vector<std::string> texts;
  const nlohmann::json list = output_of(state, name);
  for (const nlohmann::json& each : list.is_array() ? list : nlohmann::json::array()) {
    if (each.is_string()) texts.push_back(each.get<std::string>());
  }
  return texts;
}

}  // namespace

std::optional<std::string> delegation_task(const Values& values, const state::State& route53,
                                           const Resolver& resolver) {
  std::set<std::string> servers;
  for (const std::string& each : texts_of_output(route53, "name_servers")) servers.insert(plain_name(each));
  const std::string domain = values.text("domain");
  if (servers.empty() || !values.text("dns_parent_zone").empty()) return std::nullopt;
  if (resolver && delegation_finding(domain, servers, resolver(domain, DnsType::kNs)).level == Finding::Level::kOk)
    return std::nullopt;
  std::string text = fmt::format(
      "Add these records to the DNS of the domain above {0}. If you have registered {0} itself, enter the name servers "
      "at its registrar instead: that drops its present records.",
      domain);
  for (const std::string& server : servers) text += fmt::format("\n  {}. NS {}.", domain, server);
  return text;
}

std::set<std::string> begun_stacks(Directory& directory, const std::vector<std::string>& names) {
  std::set<std::string> begun;
  for (const std::string& name : names) {
    if (directory.was_created(name) || !directory.can_read(name) || directory.root_state(name).is_interrupted())
      begun.insert(name);
  }
  return begun;
}

Task<std::vector<Finding>> examine_stacks(Directory& directory, aws::Backend& backend,
                                          const std::vector<std::string>& names, std::set<std::string> optional) {
  return examine_account(backend, directory.values(), {names.begin(), names.end()}, begun_stacks(directory, names),
                         std::move(optional), texts_of_output(directory.state("vpc"), "zones"));
}

FirstRun::FirstRun(Directory& directory, std::vector<std::string> names, Options options,
                   ClusterCertificates::AskPassphrase ask)
    : directory_(directory), names_(std::move(names)), options_(options), ask_(std::move(ask)) {}

Status<> FirstRun::check_account() {
  directory_.reporter.progress("Checking the account");
  const std::vector<Finding> findings =
      TRY(directory_.until_signal(examine_stacks(directory_, directory_.aws(), names_)));
  directory_.reporter.progress("");
  std::string errors;
  for (const Finding& each : findings) {
    const std::string text = fmt::format("{}: {}. {}", each.name, each.text, each.fix);
    if (each.level == Finding::Level::kWarning) directory_.reporter.caution(text);
    if (each.level == Finding::Level::kError) errors += "- " + text + "\n";
  }
  if (errors.empty()) return {};
  return refuse(
      "The account is not ready for this cluster",
      errors + "\nNothing was changed. Fix that, and run the same command again. -skip-checks goes on anyway.");
}

Status<> FirstRun::before_plan() {
  if (!options_.checks && !options_.creates_key && !options_.creates_certificates) return {};
  const std::set<std::string> begun = begun_stacks(directory_, names_);
  if (begun.size() == names_.size()) return {};
  TRY(directory_.connect());
  if (options_.checks) TRY(check_account());
  // Running nodes would get another key only with a roll, and another CA only with an outage.
  if (std::ranges::count(names_, "etcd") == 0 || begun.contains("etcd")) return {};
  const Values& values = directory_.values();
  if (options_.creates_key && values.text("ssh_public_key").empty() &&
      !directory_.files.exists(key_path(values.name) + ".pub")) {
    has_new_key_ = !directory_.files.exists(key_path(values.name));
    TRY(write_ssh_key(directory_));
  }
  has_secrets_to_publish_ = true;
  return {};
}

Status<> FirstRun::after_approval(ClusterLock* lock) {
  if (!std::exchange(has_secrets_to_publish_, false)) return {};
  if (options_.creates_certificates)
    TRY(ClusterCertificates(
            directory_, [this](bool is_new) { return passphrase(is_new); }, lock)
            .create(false));
  return options_.creates_key ? import_ssh_key(directory_) : Status<>();
}

void FirstRun::close() {
  if (!has_secrets_to_publish_ || !has_new_key_) return;
  if (directory_.reporter.check_interrupt().ok()) return discard_ssh_key(directory_);
  // After Ctrl-C, AWS can't be asked whether another run has published the key.
  directory_.reporter.note(fmt::format("The new key {} stays for the next run.", key_path(directory_.values().name)));
}

Result<std::string> FirstRun::passphrase(bool is_new) {
  if (!is_new || directory_.has_variable(kPassphraseVariable) || directory_.files.exists(kPassphraseFile))
    return ask_(is_new);
  std::array<uint8_t, 16> bytes{};
  directory_.random.fill(bytes);
  const std::string text = hex_encode(std::string(bytes.begin(), bytes.end()));
  TRY(on_disk("Cannot write the passphrase", directory_.files.make_directories(directory_of(kPassphraseFile))));
  TRY(on_disk("Cannot write the passphrase", directory_.files.write_atomic(kPassphraseFile, text + "\n", 0600)));
  return text;
}

std::vector<std::string> operator_tasks(const Directory& directory, const state::State& route53,
                                        const state::State& https, const Resolver& resolver) {
  std::vector<std::string> tasks;
  if (std::optional<std::string> task = delegation_task(directory.values(), route53, resolver))
    tasks.push_back(std::move(*task));
  for (const Finding& each : examine_external_records(directory.values(), https, resolver, false)) {
    if (each.level != Finding::Level::kOk) tasks.push_back(each.fix);
  }
  if (directory.files.exists(kPassphraseFile))
    tasks.push_back(fmt::format(
        "Save {} and certs/ in your password manager, then delete the former. Together they open the backups if the "
        "cluster is lost.",
        kPassphraseFile));
  return tasks;
}

}  // namespace terrace::cluster
