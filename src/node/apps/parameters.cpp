#include "node/apps/parameters.h"

#include <fmt/format.h>

#include "base/json_fields.h"
#include "node/runtime/api_words.h"

namespace terrace::node {

using Json = nlohmann::json;

namespace {

constexpr size_t kMostNames = 10;  // that SSM takes in one request

}  // namespace

std::string secret_parameter(const std::string& cluster, const std::string& app, const std::string& key) {
  return fmt::format("/{}/apps/secrets/{}/{}", cluster, app, key);
}

std::string registries_parameter(const std::string& cluster) {
  return fmt::format("/{}/apps/registries", cluster);
}

Task<Result<Stamps, std::string>> read_stamps(aws::Client& client, std::string cluster, std::string app,
                                              std::set<std::string> keys) {
  Stamps stamps;
  const std::string prefix = secret_parameter(cluster, app, "");
  while (!keys.empty()) {
    Json names = Json::array();
    while (!keys.empty() && names.size() < kMostNames) names.push_back(prefix + keys.extract(keys.begin()).value());
    Json params{{"Names", std::move(names)}, {"WithDecryption", false}};
    const std::string service = "ssm";
    const std::string operation = "GetParameters";
    const aws::ApiResult answer = co_await client.call(service, operation, std::move(params));
    if (!answer.ok()) co_return Failure{words_of(answer.error())};
    for (const Json& each : list_at(*answer, "Parameters")) {
      // The version begins again where a parameter was deleted and made.
      const std::string stamp = fmt::format("{} {}", number_at(each, "Version"), text_at(each, "LastModifiedDate"));
      stamps[text_at(each, "Name").substr(prefix.size())] = stamp;
    }
  }
  co_return stamps;
}

Task<Result<std::optional<std::string>, std::string>> read_secret(aws::Client& client, std::string parameter) {
  using Answer = Result<std::optional<std::string>, std::string>;
  Json params{{"Name", std::move(parameter)}, {"WithDecryption", true}};
  const std::string service = "ssm";
  const std::string operation = "GetParameter";
  const aws::ApiResult answer = co_await client.call(service, operation, std::move(params));
  if (answer.ok()) co_return Answer(text_at(object_at(*answer, "Parameter"), "Value"));
  if (answer.error().code == "ParameterNotFound") co_return Answer(std::optional<std::string>());
  co_return Answer(Failure{words_of(answer.error())});
}

}  // namespace terrace::node
