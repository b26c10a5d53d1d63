#include "app/parameters.h"

#include <fmt/format.h>

#include "aws/to_error.h"
#include "base/json_fields.h"

namespace terrace::inline app {

using Json = nlohmann::json;

namespace {

// SSM's version number restarts when a parameter is deleted and created again, so the date is included.
std::string parameter_version(const Json& parameter) {
  return fmt::format("{} {}", number_at(parameter, "Version"), text_at(parameter, "LastModifiedDate"));
}

}  // namespace

std::string secret_parameter(const std::string& cluster, const std::string& app, const std::string& key) {
  return fmt::format("/{}/apps/secrets/{}/{}", cluster, app, key);
}

Task<Result<SecretVersions>> read_parameter_versions(aws::Client& client, std::set<std::string> names) {
  SecretVersions versions;
  while (!names.empty()) {
    Json batch = Json::array();
    while (!names.empty() && batch.size() < kMaxParameterNames) batch.push_back(names.extract(names.begin()).value());
    Json params{{"Names", std::move(batch)}, {"WithDecryption", false}};
    const aws::ApiResult response = co_await client.call("ssm", "GetParameters", std::move(params));
    if (!response.ok()) co_return Failure{aws::to_error(response.error())};
    for (const Json& each : list_at(*response, "Parameters")) versions[text_at(each, "Name")] = parameter_version(each);
  }
  co_return versions;
}

Task<Result<SecretVersions>> read_secret_versions(aws::Client& client, std::string cluster, std::string app,
                                                  std::set<std::string> keys) {
  const std::string prefix = secret_parameter(cluster, app, "");
  std::set<std::string> names;
  for (const std::string& key : keys) names.insert(prefix + key);
  const Result<SecretVersions> read = co_await read_parameter_versions(client, std::move(names));
  if (!read.ok()) co_return Failure{read.error()};
  SecretVersions secret_versions;
  for (const auto& [name, version] : *read) secret_versions[name.substr(prefix.size())] = version;
  co_return secret_versions;
}

Task<Result<std::optional<SecretValue>>> read_secret(aws::Client& client, std::string parameter, std::string version) {
  if (!version.empty()) parameter += ":" + version.substr(0, version.find(' '));
  Json params{{"Name", std::move(parameter)}, {"WithDecryption", true}};
  const aws::ApiResult response = co_await client.call("ssm", "GetParameter", std::move(params));
  std::optional<SecretValue> secret;
  if (response.ok()) {
    const Json& found = object_at(*response, "Parameter");
    secret = SecretValue{text_at(found, "Value"), parameter_version(found)};
  } else if (response.error().code != "ParameterNotFound" && response.error().code != "ParameterVersionNotFound") {
    co_return Failure{aws::to_error(response.error())};
  }
  co_return secret;
}

}  // namespace terrace::inline app
