#include "modules/registry.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <optional>

#include "base/json_fields.h"
#include "base/url.h"
#include "config/version_constraints.h"

namespace terrace::modules {

namespace {

using Json = nlohmann::json;

constexpr int kMostRedirects = 10;

std::string host_of(const std::string& package) {
  return package.substr(0, package.find('/'));
}

Result<Json, std::string> parsed(const HttpResponse& answer, const std::string& url) {
  Json document = checked_json(answer.body);
  if (!document.is_object()) return Failure{url + " did not return JSON"};
  return document;
}

}  // namespace

Task<Result<HttpResponse, std::string>> get(Network& network, std::string url, Headers headers, std::string* final_url,
                                            std::function<void(std::string_view)> on_body, uint64_t max_bytes) {
  for (int redirects = 0; redirects <= kMostRedirects; ++redirects) {
    HttpRequest request;
    request.url = url;
    request.headers = headers;
    request.on_body = on_body;
    request.max_body_bytes = max_bytes;
    HttpResult answer = co_await network.send(std::move(request));
    if (!answer.ok()) co_return Failure{answer.error().message};
    const std::string* location = find_header(answer->headers, "location");
    if (answer->status >= 300 && answer->status < 400 && location != nullptr) {
      const std::string next = resolve_url(url, *location);
      if (origin_of(next) != origin_of(url)) headers.clear();
      url = next;
      continue;
    }
    if (final_url != nullptr) *final_url = url;
    if (answer->status != 200 && answer->status != 204)
      co_return Failure{fmt::format("{} responded with {}", url.substr(0, url.find('?')), answer->status)};
    if (answer->truncated)
      co_return Failure{
          fmt::format("{} is too large; the limit is {} MiB", url.substr(0, url.find('?')), max_bytes >> 20)};
    co_return std::move(*answer);
  }
  co_return Failure{url.substr(0, url.find('?')) + " has a redirect loop"};
}

Result<Setting, std::string> Registry::settings() const {
  Result<Setting, std::string> read = read_cli_files(files_, environment_);
  if (!read) return Failure{"the CLI configuration can't be read: " + read.error()};
  return read;
}

Task<Result<HttpResponse, std::string>> Registry::get_as_user(std::string host, std::string url,
                                                              std::string* final_url) {
  if (!tokens_.contains(host)) {
    const Result<Setting, std::string> read = settings();
    if (!read) co_return Failure{read.error()};
    const Result<std::string, std::string> token = co_await token_for(files_, processes_, environment_, *read, host);
    if (!token) co_return Failure{token.error()};
    tokens_[host] = *token;
  }
  Headers headers;
  if (!tokens_[host].empty()) headers.emplace_back("Authorization", "Bearer " + tokens_[host]);
  co_return co_await get(network_, url, std::move(headers), final_url);
}

Task<Result<std::string, std::string>> Registry::discover(std::string host, std::string name) {
  std::string url = "https://" + host + "/.well-known/terraform.json", base;
  const Result<Setting, std::string> read = settings();
  if (!read) co_return Failure{read.error()};
  if (const Setting* block = block_for_host(*read, "host", host)) {
    base = (*block)["services"][name].text;
    if (base.empty()) co_return Failure{fmt::format("{}: the host block has no service {}", block->place, name)};
  } else {
    const Result<HttpResponse, std::string> answer = co_await get_as_user(host, url, &url);
    if (!answer) co_return Failure{answer.error()};
    const Result<Json, std::string> services = parsed(*answer, url);
    if (!services) co_return Failure{services.error()};
    base = text_at(*services, name.c_str());
  }
  if (base.empty())
    co_return Failure{host + (name == "modules.v1" ? " has no module registry" : " has no provider registry")};
  base = resolve_url(url, base);
  co_return base.ends_with('/') ? base : base + "/";
}

Task<Result<std::string, std::string>> Registry::service(std::string host, std::string name) {
  const std::string key = host + " " + name;
  if (services_.contains(key)) co_return services_[key];
  Result<std::string, std::string> base = co_await discover(host, name);
  if (base) services_[key] = *base;
  co_return base;
}

Task<Result<std::string, std::string>> Registry::newest(std::string package, std::string constraints) {
  const std::string host = host_of(package);
  const Result<std::string, std::string> base = co_await service(host, "modules.v1");
  if (!base) co_return Failure{base.error()};
  const std::string url = *base + package.substr(host.size() + 1) + "/versions";
  const Result<HttpResponse, std::string> answer = co_await get_as_user(host, url, nullptr);
  if (!answer) co_return Failure{answer.error()};
  const Result<Json, std::string> document = parsed(*answer, url);
  if (!document) co_return Failure{document.error()};
  std::vector<config::VersionConstraint> wanted;
  if (!constraints.empty()) {
    Result<std::vector<config::VersionConstraint>, std::string> read = config::parse_version_constraints(constraints);
    if (!read) co_return Failure{constraints + ": " + read.error()};
    wanted = *std::move(read);
  }
  std::optional<config::VersionConstraint> best;
  std::string newest;
  for (const Json& module : list_at(*document, "modules")) {
    for (const Json& each : list_at(module, "versions")) {
      const std::string text = text_at(each, "version");
      const auto version = config::parse_version_constraints(text);
      if (!version || version->empty() || !config::allow(wanted, version->front())) continue;
      if (best && best->version >= version->front().version) continue;
      best = version->front();
      newest = text;
    }
  }
  if (newest.empty())
    co_return Failure{constraints.empty() ? package + " has no released version"
                                          : fmt::format("{} has no version that {} allows", package, constraints)};
  co_return newest;
}

Task<Result<std::string, std::string>> Registry::location(std::string package, std::string version) {
  const std::string host = host_of(package);
  const Result<std::string, std::string> base = co_await service(host, "modules.v1");
  if (!base) co_return Failure{base.error()};
  const std::string url = fmt::format("{}{}/{}/download", *base, package.substr(host.size() + 1), version);
  const Result<HttpResponse, std::string> answer = co_await get_as_user(host, url, nullptr);
  if (!answer) co_return Failure{answer.error()};
  std::string location;
  if (const std::string* header = find_header(answer->headers, "x-terraform-get")) location = *header;
  if (const Json body = checked_json(answer->body); location.empty() && body.is_object())
    location = text_at(body, "location");
  if (location.empty()) co_return Failure{url + " did not return the module's location"};
  const bool is_relative = location.starts_with('/') || location.starts_with("./") || location.starts_with("../");
  co_return is_relative ? resolve_url(url, location) : location;
}

}  // namespace terrace::modules
