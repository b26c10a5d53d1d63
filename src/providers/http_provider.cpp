// hashicorp/http: fetches a URL.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "base/descriptor.h"
#include "base/encoding.h"
#include "base/url.h"
#include "diag/utf8.h"
#include "lang/hash.h"
#include "providers/data_providers.h"
#include "providers/table_provider.h"

namespace terrace::providers {

namespace {

using lang::Type;
using lang::Value;

constexpr int kMaxRedirects = 10;

// Makes text from the configuration available under a path, without writing it to disk.
class TextAsFile {
 public:
  explicit TextAsFile(const std::string& text) : file_(text.empty() ? Descriptor(-1) : memory_file(text)) {}
  std::string path() const { return file_.valid() ? fmt::format("/proc/self/fd/{}", file_.get()) : ""; }

 private:
  Descriptor file_;
};

// Returns the canonical header name, "Content-Type" for "content-type". Configurations index the headers by it.
std::string usual_name(std::string name) {
  bool starts = true;
  for (char& c : name) {
    c = static_cast<char>(starts ? std::toupper(static_cast<unsigned char>(c))
                                 : std::tolower(static_cast<unsigned char>(c)));
    starts = c == '-';
  }
  return name;
}

Value header_map(const Headers& headers) {
  std::map<std::string, std::string> joined;
  for (const auto& [name, value] : headers) {
    std::string& known = joined[usual_name(name)];
    known += (known.empty() ? "" : ", ") + as_utf8(value);
  }
  std::vector<Value::Member> members;
  for (auto& [name, value] : joined) members.emplace_back(name, Value::string(std::move(value)));
  return Value::map(Type::string(), std::move(members));
}

HttpRequest request_of(const Value& config) {
  HttpRequest request;
  request.url = text_of(config, "url");
  if (config.attribute("method").has_content()) request.method = text_of(config, "method");
  request.body = text_of(config, "request_body");
  request.verify_peer = !truth_of(config, "insecure");
  if (const int64_t limit = number_of(config, "request_timeout_ms"); limit > 0)
    request.timeout = std::chrono::milliseconds(limit);
  const Value& headers = config.attribute("request_headers");
  for (std::size_t i = 0; headers.has_content() && i < headers.length(); ++i) {
    if (headers.elements()[i].has_content())
      request.headers.emplace_back(headers.keys()[i], headers.elements()[i].as_string());
  }
  return request;
}

bool is_web_address(const std::string& url) {
  return url.starts_with("http://") || url.starts_with("https://");
}

// Points the request at the response's redirect target. Returns false if there is none.
bool redirect(HttpRequest& request, const HttpResponse& response) {
  const std::string* location = find_header(response.headers, "location");
  if (response.status < 301 || response.status > 308 || location == nullptr) return false;
  const std::string next = resolve_url(request.url, *location);
  if (!is_web_address(next)) return false;
  // Credentials for one host must not be sent to another.
  if (origin_of(next) != origin_of(request.url)) {
    std::erase_if(request.headers, [](const auto& header) {
      const std::string name = usual_name(header.first);
      return name == "Authorization" || name == "Cookie" || name == "Www-Authenticate";
    });
  }
  if (response.status < 307 && request.method != "HEAD") {
    request.method = "GET";
    request.body.clear();
  }
  request.url = next;
  return true;
}

Task<HttpResult> send(Network& network, HttpRequest request) {
  for (int redirects = 0;; ++redirects) {
    HttpResult response = co_await network.send(request);
    if (!response.ok() || redirects == kMaxRedirects || !redirect(request, *response)) co_return response;
  }
}

bool is_worth_another_try(const HttpResult& response) {
  return !response.ok() || response->status == 429 || (response->status >= 500 && response->status != 501);
}

Task<HttpResult> send_with_retries(DataEffects effects, HttpRequest request, Value retry) {
  const int64_t attempts = retry.has_content() ? number_of(retry, "attempts") : 0;
  Duration pause = std::chrono::milliseconds(retry.has_content() ? number_of(retry, "min_delay_ms", 1000) : 0);
  const Duration longest =
      std::chrono::milliseconds(retry.has_content() ? number_of(retry, "max_delay_ms", 30'000) : 0);
  for (int64_t attempt = 0;; ++attempt) {
    HttpResult response = co_await send(effects.network, request);
    if (attempt >= attempts || !is_worth_another_try(response)) co_return response;
    Loop::Sleep sleep = effects.loop.sleep(std::min(pause, longest));
    co_await sleep;
    pause *= 2;
  }
}

Task<Checked<Value>> read_url(DataEffects effects, Value config) {
  const TextAsFile ca(text_of(config, "ca_cert_pem")), certificate(text_of(config, "client_cert_pem")),
      key(text_of(config, "client_key_pem"));
  HttpRequest request = request_of(config);
  request.tls = {ca.path(), certificate.path(), key.path()};
  const std::string what = request.method + " " + request.url;
  Value retry = config.attribute("retry");
  const HttpResult response = co_await send_with_retries(effects, std::move(request), std::move(retry));
  if (!response.ok()) co_return refusal("Error making request", fmt::format("{}: {}.", what, response.error().message));
  if (is_worth_another_try(response))
    co_return refusal("Error making request", fmt::format("{}: the server responded with {}.", what, response->status));
  Checked<Value> result;
  const std::string text = as_utf8(response->body);
  if (text != response->body)
    result.diagnostics.warning("Response body is not recognized as UTF-8",
                               "Invalid bytes are replaced in response_body. Use response_body_base64 instead.");
  const Value id = Value::string(text_of(config, "url"));
  result.value = with(std::move(config), {{"id", id},
                                          {"body", Value::string(text)},
                                          {"response_body", Value::string(text)},
                                          {"response_body_base64", Value::string(base64_encode(response->body))},
                                          {"response_headers", header_map(response->headers)},
                                          {"status_code", Value::number(int64_t{response->status})}});
  co_return result;
}

schema::NestedBlock retry_block() {
  schema::NestedBlock retry;
  retry.name = "retry";
  retry.nesting = schema::Nesting::kSingle;
  for (const char* name : {"attempts", "max_delay_ms", "min_delay_ms"}) {
    schema::Attribute attribute;
    attribute.name = name;
    attribute.type = Type::number();
    attribute.optional = true;
    retry.block.attributes.push_back(std::move(attribute));
  }
  return retry;
}

void validate(const Value& config, Diagnostics& diagnostics) {
  const std::string method = text_of(config, "method");
  if (!method.empty() && method != "GET" && method != "POST" && method != "HEAD")
    diagnostics.error(
        "Invalid Attribute Value Match",
        fmt::format("Attribute method value must be one of: [\"GET\" \"POST\" \"HEAD\"], got: \"{}\"", method));
  const std::string url = text_of(config, "url");
  if (!url.empty() && !is_web_address(url))
    diagnostics.error("Invalid URL", fmt::format("\"{}\" must start with http:// or https://.", url));
  at_least(config, "request_timeout_ms", 1, diagnostics);
  const Value& headers = config.attribute("request_headers");
  for (std::size_t i = 0; headers.has_content() && i < headers.length(); ++i) {
    const Value& value = headers.elements()[i];
    const std::string line = headers.keys()[i] + (value.has_content() ? value.as_string() : "");
    if (line.find_first_of("\r\n") != std::string::npos)
      diagnostics.error("Invalid request header", "The name or value of a header in request_headers has a line break.");
  }
}

}  // namespace

std::unique_ptr<schema::Provider> make_http_provider(const DataEffects& effects) {
  TableData data;
  data.fields = {{"body", Type::string(), Mode::kComputed, false, false, Value(), "Use response_body"},
                 {"insecure", Type::boolean()},
                 {"request_headers", Type::map(Type::string())},
                 {"request_timeout_ms", Type::number()},
                 {"response_headers", Type::map(Type::string()), Mode::kComputed},
                 {"status_code", Type::number(), Mode::kComputed},
                 {"url", Type::string(), Mode::kRequired}};
  for (const char* name : {"ca_cert_pem", "client_cert_pem", "client_key_pem", "method", "request_body"})
    data.fields.push_back({name, Type::string()});
  for (const char* name : {"id", "response_body", "response_body_base64"})
    data.fields.push_back({name, Type::string(), Mode::kComputed});
  data.blocks = {retry_block()};
  data.validate = validate;
  data.read = [effects](Value config) { return read_url(effects, std::move(config)); };
  Tables tables;
  tables.data_sources["http"] = std::move(data);
  return make_table_provider(std::move(tables));
}

}  // namespace terrace::providers
