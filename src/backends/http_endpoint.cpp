#include "backends/http_endpoint.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/url.h"
#include "state/json_text.h"

namespace terrace::backends {

namespace {

constexpr std::size_t kLargestResponse = std::size_t{1} << 30;
constexpr int kMostRedirects = 10;

// Returns "LINEAGE:SERIAL" of a state. Its text can't be compared, because servers may change the layout.
std::string state_version(const std::optional<std::string>& text) {
  if (!text) return {};
  std::string lineage, key;
  int64_t serial = 0;
  state::JsonCursor cursor(*text);
  cursor.begin_object();
  while (cursor.next_key(key)) {
    if (key == "lineage")
      lineage = cursor.string();
    else if (key == "serial")
      serial = cursor.integer();
    else
      cursor.skip();
  }
  return fmt::format("{}:{}", lineage, serial);
}

bool is_transient(const HttpResult& result) {
  if (!result) return result.error().retryable;
  return result->status == 429 || (result->status >= 500 && result->status != 501);
}

Duration retry_after(const HttpResult& result) {
  const std::string* header = result ? find_header(result->headers, "Retry-After") : nullptr;
  int seconds = 0;
  if (header != nullptr) std::from_chars(header->data(), header->data() + header->size(), seconds);
  return std::chrono::seconds(seconds);
}

// Only 307 and 308 repeat a request with its body. The others would turn an upload into a GET that succeeds.
bool is_redirect(const std::string& method, int status) {
  return status == 307 || status == 308 || (method == "GET" && status >= 301 && status <= 303);
}

}  // namespace

std::string shown_url(const std::string& url) {
  const std::size_t query = url.find('?');
  if (query == std::string::npos) return url;
  return fmt::format("{}?(query {})", url.substr(0, query), hex_encode(sha256(url.substr(query))).substr(0, 6));
}

std::string HttpEndpoint::unexpected(const HttpTarget& target, int status) {
  const char* advice = "";
  if (status == 401 || status == 403)
    advice =
        ". Check username and password (TF_HTTP_USERNAME, TF_HTTP_PASSWORD): they may have expired, or lack access";
  else if (status == 405 || status == 501)
    advice = ". Check update_method, lock_method and unlock_method";
  else if (status == 409 || status == 423)
    advice = ". Another run may hold the state lock";
  else if (status / 100 == 3)
    advice = ". Set the address to the target of this redirect";
  return fmt::format("{} {}: the server responded with status {}{}", target.method, shown_url(target.url), status,
                     advice);
}

Task<HttpResult> HttpEndpoint::follow_redirects(HttpRequest request) {
  for (int redirects = 0;; ++redirects) {
    Task<HttpResult> sending = network_.send(request);
    HttpResult result = co_await sending;
    if (log_.enabled(LogLevel::kDebug))
      log_.write(LogLevel::kDebug, fmt::format("backend http: {} {}: {}", request.method, shown_url(request.url),
                                               result ? std::to_string(result->status) : result.error().message));
    if (!result || !is_redirect(request.method, result->status) || redirects == kMostRedirects) co_return result;
    const std::string* location = find_header(result->headers, "Location");
    if (location == nullptr) co_return result;
    std::string next = resolve_url(request.url, *location);
    if (request.url.starts_with("https://") && !next.starts_with("https://")) co_return result;
    if (origin_of(next) != origin_of(request.url))
      std::erase_if(request.headers, [](const auto& header) { return header.first == "Authorization"; });
    request.url = std::move(next);
  }
}

Task<Result<HttpResponse, std::string>> HttpEndpoint::send(HttpTarget target, std::string body) {
  HttpRequest request;
  request.method = target.method;
  request.url = target.url;
  request.tls = settings_.tls;
  request.verify_peer = settings_.verify_peer;
  request.max_body_bytes = kLargestResponse;
  if (!target.authorization.empty()) request.headers.emplace_back("Authorization", target.authorization);
  if (!body.empty()) {
    request.headers.emplace_back("Content-Type", "application/json");
    request.headers.emplace_back("Content-MD5", base64_encode(md5(body)));
  }
  request.body = std::move(body);
  Duration wait = std::min(settings_.retry_wait_min, settings_.retry_wait_max);
  for (int64_t retries = 0;; ++retries) {
    Task<HttpResult> sending = follow_redirects(request);
    HttpResult result = co_await sending;
    if (!is_transient(result) || retries >= settings_.retry_max) {
      if (result && !result->truncated) co_return std::move(*result);
      const std::string cause = result ? "the response is larger than 1 GiB" : result.error().message;
      co_return Failure<std::string>{fmt::format("{} {}: {}", target.method, shown_url(target.url), cause)};
    }
    Loop::Sleep pause = loop_.sleep(std::clamp(retry_after(result), wait, settings_.retry_wait_max));
    co_await pause;
    wait = std::min(wait * 2, settings_.retry_wait_max);
  }
}

Task<Result<std::optional<std::string>, std::string>> HttpEndpoint::get() {
  HttpTarget target = settings_.update;
  target.method = "GET";
  Task<Result<HttpResponse, std::string>> sending = send(target, std::string());
  Result<HttpResponse, std::string> response = co_await sending;
  if (!response) co_return Failure<std::string>{response.error()};
  const int status = response->status;
  if (status != 200 && status != 204 && status != 404) co_return Failure<std::string>{unexpected(target, status)};
  std::optional<std::string> text;
  if (status == 200 && !response->body.empty()) text = std::move(response->body);
  co_return text;
}

Task<Result<std::optional<std::string>, std::string>> HttpEndpoint::download() {
  Result<std::optional<std::string>, std::string> text = co_await get();
  if (text) own_versions_ = {state_version(*text)};
  co_return text;
}

Task<Status<std::string>> HttpEndpoint::upload(std::string text) {
  HttpTarget target = settings_.update;
  if (!lock_id_.empty()) {
    target.url += (target.url.find('?') == std::string::npos ? "?ID=" : "&ID=") + percent_encode(lock_id_);
  } else if (!own_versions_.empty()) {
    Result<std::optional<std::string>, std::string> stored = co_await get();
    if (!stored) co_return Failure<std::string>{stored.error()};
    if (!own_versions_.contains(state_version(*stored)))
      co_return Failure<std::string>{
          fmt::format("Another run wrote {} after this run had read it, and its state was not overwritten. Use state "
                      "locking to prevent this",
                      name())};
  }
  const std::string version = state_version(text);
  Task<Result<HttpResponse, std::string>> sending = send(std::move(target), text);
  Result<HttpResponse, std::string> response = co_await sending;
  if (!response || (response->status != 200 && response->status != 201 && response->status != 204)) {
    // The server may have stored an attempt whose response was lost.
    Result<std::optional<std::string>, std::string> stored = co_await get();
    if (!stored) own_versions_.insert(version);
    if (!stored || *stored != text)
      co_return Failure<std::string>{response ? unexpected(settings_.update, response->status) : response.error()};
  }
  own_versions_ = {version};
  co_return Status<std::string>{};
}

}  // namespace terrace::backends
