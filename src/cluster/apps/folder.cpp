#include "cluster/apps/folder.h"

#include <fmt/format.h>
#include <re2/re2.h>
#include <filesystem>
#include <set>
#include "base/encoding.h"

namespace terrace::cluster {

namespace {

// The errors never show a value.
Status<AppProblem> check_assignment(const std::string& assignment) {
  static const RE2 kVariableName(R"([A-Za-z_]\w*)");
  const size_t equals = assignment.find('=');
  if (equals == std::string::npos)
    return Failure{AppProblem{"The -set option has no value", "Write -set NAME=VALUE, such as -set TAG=v2."}};
  const std::string name = assignment.substr(0, equals);
  if (!RE2::FullMatch(name, kVariableName))
    return Failure{AppProblem{fmt::format("Invalid variable name \"{}\"", to_utf8(name)),
                              "A name has letters, digits and underscores, and does not begin with a digit."}};
  if (name.starts_with("TERRACE_") || name == "COMPOSE_PROJECT_NAME")
    return Failure{AppProblem{fmt::format("-set can't set {}", name),
                              "COMPOSE_PROJECT_NAME and the TERRACE_ variables are set by terrace. Use another "
                              "name."}};
  if (to_utf8(assignment) != assignment)
    return Failure{
        AppProblem{fmt::format("The value of {} is not UTF-8 text", name), "Encode it, for example with base64."}};
  return {};
}

}  // namespace

AppFolder::AppFolder(const Host& host, std::string path, std::string name, std::vector<std::string> assignments)
    : host_(host), folder_(std::move(path)), name_(std::move(name)), assignments_(std::move(assignments)) {
  if (const Result<FileInfo, FileError> info = host.files.info(folder_); info.ok() && !info->is_directory) {
    file_ = std::filesystem::path(folder_).filename().string();
    folder_ = directory_of(folder_);
  }
  std::error_code error;
  if (name_.empty()) name_ = std::filesystem::canonical(folder_, error).filename().string();
}

Status<AppProblem> AppFolder::check() const {
  if (!host_.files.exists(folder_))
    return Failure{AppProblem{fmt::format("No application in {}", folder_), "There is no such folder."}};
  for (const std::string& each : assignments_) {
    if (Status<AppProblem> checked = check_assignment(each); !checked.ok()) return checked;
  }
  const Status<AppProblem> name = node::check_app_name(name_);
  if (name.ok()) return {};
  return Failure{AppProblem{name.error().summary, name.error().detail + " Choose another name with -name."}};
}

Result<LocalApp, AppProblem> AppFolder::read(Variables variables) const {
  if (const Status<AppProblem> checked = check(); !checked.ok()) return Failure{checked.error()};
  std::set<std::string> intended;  // warnings
  for (const std::string& each : assignments_) {
    const std::string name = each.substr(0, each.find('='));
    variables[name] = each.substr(name.size() + 1);
    intended.insert(name + " in .env is not used.");
  }
  FolderReader reader(host_.files, folder_);
  const FileReader read = [&reader](const std::string& path) { return reader.read(path); };
  Result<node::AppPackage, AppProblem> package = node::package_application(name_, read, variables, file_);
  if (!package.ok()) return Failure{package.error()};
  std::erase_if(package->warnings, [&](const std::string& each) { return intended.contains(each); });
  Result<std::map<std::string, std::string>, AppProblem> secrets = node::read_secret_values(*package, read);
  if (!secrets.ok()) return Failure{secrets.error()};
  for (const char* name : {"COMPOSE_FILE", "COMPOSE_PROFILES", "COMPOSE_ENV_FILES", "COMPOSE_PROJECT_NAME"}) {
    if (host_.has_variable(name))
      package->warnings.push_back(fmt::format("{} from your shell is ignored. Set it in the file .env instead.", name));
  }
  const std::string version = version_of(package->files);
  return LocalApp{name_, version, std::move(*package), std::move(*secrets)};
}

nlohmann::json describe_version(const node::Composition& composition) {
  nlohmann::json description = nlohmann::json::object();
  for (const auto& [part, entries] : composition.document.items()) {
    if (!entries.empty()) description[part] = entries;
  }
  for (nlohmann::json& service : description["services"]) {
    if (service["deploy"]["labels"].empty()) service["deploy"].erase("labels");
    if (service["deploy"].empty()) service.erase("deploy");
  }
  for (const auto& [key, text] : composition.configs) {
    const bool is_text = to_utf8(text) == text;
    description["configs"][key][is_text ? "content" : "sha256"] = is_text ? text : hex_encode(sha256(text));
  }
  for (const auto& [key, secret] : composition.secrets) {
    nlohmann::json& entry = description["secrets"][key] = {{"external", true}, {"name", secret.parameter}};
    if (!secret.template_driver.empty()) entry["template_driver"] = secret.template_driver;
  }
  return description;
}

}  // namespace terrace::cluster
