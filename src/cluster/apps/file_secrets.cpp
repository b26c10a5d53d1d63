#include "cluster/apps/file_secrets.h"

#include <fmt/format.h>

#include "base/shell.h"
#include "base/text.h"

namespace terrace::cluster {

namespace {

// `terrace apps secret set` drops the line break that a file ends with.
bool is_same_secret(const std::string& one, const std::string& other) {
  const auto line = [](const std::string& text) { return text.substr(0, text.find_last_not_of("\r\n") + 1); };
  return line(one) == line(other);
}

// What the stored versions tell about a secret's present value.
struct SecretPast {
  bool came_with_deploy = false;
  bool was_sent_by_me = false;
  std::set<std::string> earlier;  // other versions of the parameter
};

SecretPast past_of(const std::vector<AppVersion>& versions, const std::string& key, const std::string& present,
                   const std::string& me) {
  SecretPast past;
  for (const AppVersion& version : versions) {
    if (!version.secrets.contains(key)) continue;
    if (version.secrets.at(key) != present) past.earlier.insert(version.secrets.at(key));
    const SecretVersions& sent = version.sent_secrets ? *version.sent_secrets : version.secrets;
    if (!sent.contains(key) || sent.at(key) != present) continue;
    past.came_with_deploy = true;
    past.was_sent_by_me = past.was_sent_by_me || (version.who == me && version.sent_secrets == version.secrets);
  }
  return past;
}

// Returns why the project's value may not replace the stored one, or an empty string.
Result<std::string> objection(const Apps& apps, const DeployPlan& plan, const std::vector<AppVersion>& versions,
                              const std::string& key) {
  const SecretPast past = past_of(versions, key, plan.stored_secrets.at(key).version, apps.cluster.who);
  if (!past.came_with_deploy) return std::string("The stored value was set in another way than by a deploy.");
  if (past.was_sent_by_me) return std::string();
  const std::string parameter = apps.parameter_of(plan.app.name, key);
  for (const std::string& version : past.earlier) {
    const std::optional<app::SecretValue> earlier =
        TRY(apps.run("Reading " + parameter, app::read_secret(apps.cluster.aws().client(), parameter, version)));
    if (earlier && is_same_secret(earlier->value, plan.app.secrets.at(key)))
      return std::string("The project has an earlier value, which has been replaced since.");
  }
  return std::string();
}

std::string ways_on(const DeployPlan& plan, const std::string& key) {
  const std::string& file = plan.app.package.secrets.at(key).file;
  return fmt::format(
      "To keep the stored value, give the secret \"external: true\" in place of its {0}. To use the {0}'s value, "
      "first run \"terrace apps secret set {1} {2}{3}\"{4}.",
      file.empty() ? "variable" : "file", plan.app.name, key, file.empty() ? "" : " < " + shell_word(file),
      file.empty() ? ", and enter it" : "");
}

}  // namespace

Status<> check_file_secrets(const Apps& apps, const DeployPlan& plan) {
  std::vector<std::string> replaced;
  for (const auto& [key, stored] : plan.stored_secrets) {
    if (!is_same_secret(stored.value, plan.app.secrets.at(key))) replaced.push_back(key);
  }
  if (replaced.empty()) return {};
  std::vector<AppVersion> versions;
  for (const Apps::Version& each : TRY(apps.versions(plan.app.name))) {
    if (auto stored = TRY(apps.read_version(plan.app.name, each.name))) versions.push_back(std::move(stored->version));
  }
  std::vector<std::string> keys, details;
  for (const std::string& key : replaced) {
    const std::string reason = TRY(objection(apps, plan, versions, key));
    if (reason.empty()) continue;
    keys.push_back(key);
    details.push_back(fmt::format("{}: {} {}", key, reason, ways_on(plan, key)));
  }
  if (keys.empty()) return {};
  return refuse(fmt::format("This deploy would overwrite the secret{} {} of {}", keys.size() == 1 ? "" : "s",
                            joined(keys), plan.app.name),
                joined(details, "\n\n") + "\n\nNothing was changed.");
}

}  // namespace terrace::cluster
