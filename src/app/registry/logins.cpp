#include "app/registry/logins.h"

#include <algorithm>

#include "app/parameters.h"
#include "base/encoding.h"
#include "base/json_fields.h"

namespace terrace::inline app {

using Json = nlohmann::json;

std::string registry_key(std::string host) {
  for (const std::string_view scheme : {"https://", "http://"}) {
    if (host.starts_with(scheme)) host.erase(0, scheme.size());
  }
  host.erase(std::min(host.find('/'), host.size()));
  const bool is_hub = host == "docker.io" || host == "index.docker.io" || host == "hub.docker.com";
  return is_hub ? "https://index.docker.io/v1/" : host;
}

std::string registry_of(const std::string& image) {
  const std::string first = image.substr(0, image.find('/'));
  const bool is_host = first != image && (first.find_first_of(".:") != std::string::npos || first == "localhost");
  return registry_key(is_host ? first : "docker.io");
}

std::string logins_parameter(const std::string& cluster) {
  return "/" + cluster + "/apps/registries";
}

// No application's name has an underscore.
std::string long_login_parameter(const std::string& cluster, const std::string& registry) {
  return secret_parameter(cluster, "_logins", short_hash(registry));
}

Task<Result<Logins>> read_logins(aws::Client& client, std::string cluster, std::set<std::string> registries) {
  std::string parameter = logins_parameter(cluster);
  const Result<std::optional<SecretValue>> list = co_await read_secret(client, parameter);
  if (!list.ok()) co_return Failure{list.error()};
  const Json config = checked_json(*list ? (*list)->value : "{}");
  const Json& entries = object_at(config, "auths");
  Logins logins;
  for (auto entry = entries.begin(); entry != entries.end(); ++entry) {
    const std::string registry = registry_key(entry.key());
    if (!registries.contains(registry)) continue;
    Login login{text_at(*entry, "id"), base64_decode(text_at(*entry, "auth")).value_or("")};
    if (flag_at(*entry, "long")) {
      parameter = long_login_parameter(cluster, registry);
      const Result<std::optional<SecretValue>> own = co_await read_secret(client, parameter);
      if (!own.ok()) co_return Failure{own.error()};
      if (*own) login.credentials = (*own)->value;
    }
    if (!login.credentials.empty()) logins[registry] = std::move(login);
  }
  co_return logins;
}

Login login_for(const Logins& logins, const std::string& image) {
  const auto found = logins.find(registry_of(image));
  return found == logins.end() ? Login() : found->second;
}

std::string registry_auth(const Logins& logins, const std::string& image) {
  const std::string credentials = login_for(logins, image).credentials;
  Json auth = Json::object();
  if (const size_t colon = credentials.find(':'); colon != std::string::npos)
    auth = {{"username", credentials.substr(0, colon)},
            {"password", credentials.substr(colon + 1)},
            {"serveraddress", registry_of(image)}};
  std::string encoded = base64_url(json_text(auth));
  encoded.append((4 - encoded.size() % 4) % 4, '=');
  return encoded;
}

std::string docker_config(const Logins& logins) {
  Json config{{"auths", Json::object()}};
  for (const auto& [registry, login] : logins) config["auths"][registry]["auth"] = base64_encode(login.credentials);
  return json_text(config);
}

}  // namespace terrace::inline app
