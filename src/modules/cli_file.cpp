#include "modules/cli_file.h"

#include "base/json_fields.h"
#include "base/text.h"
#include "hcl/json.h"
#include "lang/evaluator.h"

namespace terrace::modules {

namespace {

// Rewrites dev_overrides as an object. The file is HCL 1, whose quoted argument names HCL 2 allows only in objects.
std::string with_object_of_overrides(std::string text) {
  const std::string name = "dev_overrides";
  for (std::size_t at = text.find(name); at != std::string::npos; at = text.find(name, at + 1)) {
    const std::size_t next = text.find_first_not_of(" \t\r\n", at + name.size());
    if (next != std::string::npos && text[next] == '{') text.replace(at, next - at, name + " = ");
  }
  return text;
}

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

std::string token_of_cli_file(FileSystem& files, const Environment& environment, const std::string& host) {
  Checked<hcl::File> file = read_cli_file(files, environment);
  if (file.value.body == nullptr || file.diagnostics.has_errors()) return {};
  const Checked<hcl::BodyContent> content = file.value.body->partial_content({{}, {{"credentials", {"host"}}}});
  for (const hcl::Block& block : content.value.blocks) {
    const Checked<hcl::BodyContent> arguments = block.body->partial_content({{{"token"}}, {}});
    const hcl::Attribute* token = arguments.value.find("token");
    if (token == nullptr || normal_host(block.labels[0]) != host) continue;
    const lang::Value value = lang::constant(*token->expression, file.diagnostics).value_or(lang::Value());
    if (value.has_content() && value.type() == lang::Type::string()) return value.as_string();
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

}  // namespace

Checked<hcl::File> read_cli_file(FileSystem& files, const Environment& environment) {
  const std::string named = environment("TF_CLI_CONFIG_FILE");
  const std::string path = named.empty() ? join_path(environment("HOME"), ".terraformrc") : named;
  Result<std::string, FileError> text = files.read(path);
  if (!text) {
    Checked<hcl::File> none;
    if (!named.empty() && !text.error().not_found())
      none.diagnostics.error("Unable to open CLI configuration file", text.error().message + ".");
    return none;
  }
  const auto source = std::make_shared<SourceFile>(SourceFile{path, with_object_of_overrides(*std::move(text)), true});
  return path.ends_with(".json") ? hcl::parse_json_file(source) : hcl::parse_file(source);
}

std::string token_for(FileSystem& files, const Environment& environment, const std::string& host) {
  const std::string normal = normal_host(host);
  std::string token = token_of_environment(environment, normal);
  if (token.empty()) token = token_of_cli_file(files, environment, normal);
  return token.empty() ? token_of_login(files, environment, normal) : token;
}

}  // namespace terrace::modules
