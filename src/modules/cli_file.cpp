#include "modules/cli_file.h"

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "base/try.h"
#include "modules/git.h"

namespace terrace::modules {

namespace {

std::string normal_host(std::string_view host) {
  constexpr std::string_view kDefaultPort = ":443";
  if (host.ends_with(kDefaultPort)) host.remove_suffix(kDefaultPort.size());
  return ascii_lower(host);
}

// TF_TOKEN_app_terraform_io is for app.terraform.io. A hyphen may be written as two underscores.
std::string token_of_environment(const Environment& environment, const std::string& host) {
  for (const char* hyphen : {"__", "-"}) {
    std::string name = "TF_TOKEN_";
    for (const char c : host) name += c == '.' ? "_" : c == '-' ? hyphen : std::string(1, c);
    for (const std::string& spelling : {name, ascii_upper(name)}) {
      if (std::string token = environment(spelling); !token.empty()) return token;
    }
  }
  return {};
}

std::string token_of_login(FileSystem& files, const Environment& environment, const std::string& host) {
  const Result<std::string, FileError> text = files.read(environment("HOME") + "/.terraform.d/credentials.tfrc.json");
  const nlohmann::json document = text ? checked_json(*text) : nlohmann::json();
  for (const auto& [name, credentials] : object_at(document, "credentials").items()) {
    if (normal_host(name) == host) return text_at(credentials, "token");
  }
  return {};
}

// Returns the path of terraform-credentials-NAME, which may have a version, or an empty string.
std::string find_credentials_helper(FileSystem& files, const Environment& environment, const std::string& name) {
  const std::string program = "terraform-credentials-" + name;
  std::string found;
  for (const char* platform : {"", "/linux_amd64", "/linux_arm64"}) {
    const std::string folder = environment("HOME") + "/.terraform.d/plugins" + platform;
    for (const DirectoryEntry& each : files.list(folder).value_or({})) {
      if (each.name == program || each.name.starts_with(program + "_v")) found = join_path(folder, each.name);
    }
  }
  return found;
}

Task<Result<std::string, std::string>> token_of_helper(Processes& processes, Command command) {
  const std::string program = command.arguments.front();
  const Result<std::string, std::string> output = co_await output_of(processes, std::move(command));
  if (!output) co_return Failure{output.error()};
  const nlohmann::json credentials = checked_json(*output);
  if (!credentials.is_object()) co_return Failure{program + " did not print JSON"};
  co_return text_at(credentials, "token");
}

std::vector<std::string> cli_file_paths(FileSystem& files, const Environment& environment) {
  for (const char* variable : {"TF_CLI_CONFIG_FILE", "TERRAFORM_CONFIG"}) {
    if (!environment(variable).empty()) return {environment(variable)};
  }
  std::vector<std::string> paths = {join_path(environment("HOME"), ".terraformrc")};
  const std::string folder = join_path(environment("HOME"), ".terraform.d");
  for (const DirectoryEntry& each : files.list(folder).value_or({})) {
    if (each.name.ends_with(".tfrc") || each.name.ends_with(".tfrc.json"))
      paths.push_back(join_path(folder, each.name));
  }
  return paths;
}

}  // namespace

Result<Setting, std::string> read_cli_files(FileSystem& files, const Environment& environment) {
  Setting all;
  for (const std::string& path : cli_file_paths(files, environment)) {
    if (!files.exists(path)) continue;
    Result<std::string, FileError> text = files.read(path);
    if (!text) return Failure{text.error().message};
    Setting file = TRY(parse_hcl1(to_utf8(*std::move(text)), path));
    for (Setting& each : file.children) all.children.push_back(std::move(each));
  }
  return all;
}

const Setting* block_for_host(const Setting& settings, const std::string& type, const std::string& host) {
  const Setting* found = nullptr;
  for (const Setting& setting : settings.children) {
    for (const Setting& block : setting.children) {
      if (setting.name == type && normal_host(block.name) == normal_host(host)) found = &block;
    }
  }
  return found;
}

Task<Result<std::string, std::string>> token_for(FileSystem& files, Processes& processes, Environment environment,
                                                 Setting settings, std::string host) {
  host = normal_host(host);
  std::string token = token_of_environment(environment, host);
  if (const Setting* block = block_for_host(settings, "credentials", host); block != nullptr && token.empty())
    token = (*block)["token"].text;
  if (token.empty()) token = token_of_login(files, environment, host);
  if (!token.empty() || settings["credentials_helper"].children.empty()) co_return token;
  const Setting& helper = settings["credentials_helper"].children.front();
  Command command;
  command.arguments = helper["args"].texts();
  command.arguments.insert(command.arguments.begin(), find_credentials_helper(files, environment, helper.name));
  command.arguments.insert(command.arguments.end(), {"get", host});
  if (command.arguments.front().empty()) co_return token;  // Terraform ignores a helper that is not installed
  co_return co_await token_of_helper(processes, std::move(command));
}

}  // namespace terrace::modules
