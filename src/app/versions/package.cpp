#include "app/versions/package.h"

#include <set>

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/message_secrets.h"
#include "base/try.h"
#include "compose/interpolation.h"
#include "compose/loader.h"
#include "compose/secret_references.h"
#include "compose/stack/stack.h"
#include "compose/yaml.h"

namespace terrace::inline app {

namespace {

// A message quotes the files, where a line of `environment` may have slipped under another key.
std::string printable(const std::string& message) {
  return without_variable_values(without_url_passwords(to_utf8(message)));
}

AppPackage package_of(const std::string& app, const FileReader& read, const Variables& variables,
                      const compose::ProjectOptions& options) {
  compose::Budget budget;
  compose::Project project = compose::read_project(app, read, variables, options, budget);
  compose::translate_to_stack(project, read, options, budget);
  AppPackage package;
  for (auto& [key, text] : project.configs) {
    const std::string path = "configs/" + short_hash(text);
    project.document["configs"][key]["file"] = path;
    package.files[path] = std::move(text);
  }
  for (nlohmann::json& service : project.document["services"]) {
    // This was for agents of 0.1.0. It stays, because the name of a version is the hash of these files.
    if (compose::is_scheduled(service)) service["profiles"].push_back("scheduled");
  }
  compose::escape_dollars(project.document);  // the swarm leader substitutes variables in a stored version
  const std::string& stack = package.files["compose.yaml"] = json_text(project.document) + "\n";
  if (stack.size() > compose::kMaxYamlBytes)
    throw AppProblem{"The application is too large",
                     fmt::format("Its merged Compose file has {} bytes, and the limit is {}. Move long texts into "
                                 "configs, or split the application.",
                                 stack.size(), compose::kMaxYamlBytes)};
  Result<Composition, AppProblem> composition = read_composition(app, package.files, variables);
  if (compose::Budget again; !composition.ok() && !compose::read_plain_yaml(stack, again).ok())
    throw AppProblem{
        "The application is too large",
        "Its merged Compose file has more values than a file may have. A shipped file counts once for each "
        "service that mounts it. Copy large folders into the image, or split the application."};
  if (!composition.ok()) throw AppProblem{composition.error()};
  package.composition = std::move(*composition);
  package.secrets = std::move(project.secrets);
  package.sources = std::move(project.sources);
  for (const auto& [weight, text] : project.warnings.list()) {
    (weight == compose::Weight::kTranslation ? package.translations : package.warnings).push_back(printable(text));
    if (weight == compose::Weight::kNote) package.harmless.insert(package.warnings.back());
  }
  package.builds = std::move(project.builds);
  package.https_proxies = std::move(project.https_proxies);
  package.passwords = std::move(project.passwords);
  return package;
}

std::string secret_value(const std::string& key, const compose::SecretSource& secret,
                         const std::set<std::string>& in_clear, const FileReader& read) {
  const std::optional<std::string> value = secret.value ? secret.value : read(secret.file);
  const std::string subject = "The secret " + key;
  if (!value) throw compose::missing_file(subject, secret.file);
  if (value->empty()) throw AppProblem{subject + " is empty", "Docker and Parameter Store need at least one byte."};
  if (secret.value ? compose::has_reference(*value) : compose::is_reference(*value))
    throw AppProblem{
        subject + " would get a secret:// reference as its value",
        "To use the stored value, give the secret \"external: true\" in place of its file or environment."};
  if (value->size() > compose::kMaxSecretBytes)
    throw AppProblem{subject + " is too large", fmt::format("It has {} bytes, and the limit of Parameter Store is {}.",
                                                            value->size(), compose::kMaxSecretBytes)};
  if (to_utf8(*value) != *value || value->find('\0') != std::string::npos)
    throw AppProblem{subject + " is not text",
                     "Parameter Store keeps only UTF-8. Encode the file, for example with base64, and decode it in the "
                     "container."};
  if (in_clear.contains(short_hash(*value)))
    throw AppProblem{subject + " would be stored unencrypted",
                     "A config or another file of the application has the same content. Remove one of them."};
  return *value;
}

}  // namespace

Result<AppPackage, AppProblem> package_application(const std::string& app, const FileReader& read,
                                                   const Variables& variables, const compose::ProjectOptions& options) {
  const Status<AppProblem> name = check_app_name(app);
  if (!name.ok()) return Failure{name.error()};
  try {
    return package_of(app, read, variables, options);
  } catch (const AppProblem& problem) {
    AppProblem readable{printable(problem.summary), printable(problem.detail)};
    for (const auto& each : problem.more) readable.more.push_back({printable(each.summary), printable(each.detail)});
    return Failure{std::move(readable)};
  } catch (const nlohmann::json::exception& error) {
    return Failure{
        AppProblem{fmt::format("The Compose file of {} can't be read", app), std::string(error.what()) + "."}};
  }
}

Status<AppProblem> set_images(const std::string& app, AppPackage& package, const PinnedImages& images) {
  std::string& stack = package.files["compose.yaml"];
  nlohmann::json document = checked_json(stack);
  for (const auto& [service, image] : images) document["services"][service]["image"] = image;
  stack = json_text(document) + "\n";
  package.composition = TRY(read_composition(app, package.files, {}));
  return {};
}

Result<std::map<std::string, std::string>, AppProblem> read_secret_values(const AppPackage& package,
                                                                          const FileReader& read) {
  std::map<std::string, std::string> values;
  try {
    std::set<std::string> in_clear;  // hashes
    for (const auto& [path, text] : package.files) in_clear.insert(short_hash(text));
    for (const std::string& path : package.sources) in_clear.insert(short_hash(read(path).value_or("")));
    compose::Problems problems;
    for (const auto& each : package.secrets)
      problems.attempt([&] { values[each.first] = secret_value(each.first, each.second, in_clear, read); });
    problems.throw_if_any();
  } catch (const AppProblem& problem) {
    return Failure{problem};
  }
  return values;
}

}  // namespace terrace::inline app
