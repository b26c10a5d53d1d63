#include "aws/client.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <optional>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/pages.h"
#include "aws/retry.h"
#include "aws/slow_call_log.h"
#include "aws/timestamp.h"
#include "base/encoding.h"
#include "base/text.h"

namespace terrace::aws {

namespace {

using Json = nlohmann::json;

constexpr Duration kQuickResponse = std::chrono::seconds(5);  // the Date of a slower one is too old to compare clocks

bool is_skew_code(std::string_view code) {
  return code == "RequestTimeTooSkewed" || code == "RequestExpired" || code == "InvalidSignatureException" ||
         code == "SignatureDoesNotMatch" || code == "SignatureExpired" || code == "AuthFailure";
}

bool is_expired_code(std::string_view code) {
  return code == "ExpiredToken" || code == "ExpiredTokenException" || code == "RequestExpired" ||
         code == "TokenRefreshRequired";
}

// "Auto Scaling" as AWS_ENDPOINT_URL_ and services sections have it: auto_scaling.
std::string settings_id(const ServiceModel& model) {
  std::string id = ascii_lower(model.service_id);
  for (char& c : id) {
    if (c == ' ' || c == '-') c = '_';
  }
  return id;
}

// The value of the URI label "Bucket", as every S3 operation on a bucket has it.
std::string bucket_of(const ServiceModel& model, const Json& params) {
  if (!model.is_s3) return {};
  auto bucket = params.find("Bucket");
  return bucket != params.end() && bucket->is_string() ? bucket->get<std::string>() : std::string();
}

std::string shown(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string bytes_of_hex(std::string_view text) {
  std::string bytes;
  for (std::size_t i = 0; i + 1 < text.size(); i += 2)
    bytes += static_cast<char>(std::strtol(std::string(text.substr(i, 2)).c_str(), nullptr, 16));
  return bytes;
}

// Whether the model promises a document as the answer's body: without one nothing was said, not even that there is
// nothing.
bool promises_document(const ServiceModel& model, const Operation& operation) {
  const Shape* output = operation.output.shape;
  if (output == nullptr || operation.method == "HEAD") return false;
  if (model.protocol == Protocol::kEc2 || model.protocol == Protocol::kQuery) return true;
  if (const Member* payload = output->member(operation.output.payload)) {
    return payload->reference.shape->type == ShapeType::kStructure;
  }
  return std::any_of(output->members.begin(), output->members.end(),
                     [](const Member& member) { return member.reference.location == Location::kBody; });
}

// Gives a slot back when it goes.
struct Slot {
  Semaphore& semaphore;
  ~Slot() { semaphore.release(); }
};

}  // namespace

struct Client::Impl {
  Loop& loop;
  Network& network;
  Random& random;
  Models& models;
  CredentialsProvider& credentials;
  ClientConfig config;
  Log& log;
  Partitions partitions{};
  std::map<std::string, Semaphore, std::less<>> slots{};  // by service and region
  std::map<std::string, std::string, std::less<>> bucket_regions{};
  std::map<std::string, RetryQuota, std::less<>> quotas{};  // by service
  Duration route53_turn = Duration::min() / 2;              // monotonic; of its last request, less what goes at once
  Duration skew{0};                                         // AWS's clock less ours
  Duration clock_offset{0};                                 // the same as last seen, also where signatures pass
  std::map<std::string, Endpoint> endpoints{};              // by service, region and what the call adds
  // The last large object that was sent: each group of nodes gets the same agent.
  struct {
    std::string body, md5, sha256;
  } hashed{};

  // One call on its way; lives in call()'s frame.
  struct Call {
    const ServiceModel* model = nullptr;
    const Operation* operation = nullptr;
    std::string service;
    std::string region;
    Json params;
    CallOptions options;
    WireRequest wire;
    nlohmann::ordered_json endpoint_context;
    std::string bucket;
    int max_attempts = 1;
    int attempt = 0;
    int paid = 0;                          // retry tokens
    bool refreshed = false;                // the credentials, once
    bool redirected = false;               // to the bucket's region, once
    bool unskewed = false;                 // the clock, once
    bool in_doubt = false;                 // an earlier try may have been carried out
    std::optional<HttpResponse> response;  // the last try's
  };

  ApiError error(const Call& call, ApiError::Kind kind, std::string message) const {
    ApiError error;
    error.kind = kind;
    error.message = std::move(message);
    error.service = call.service;
    if (call.model != nullptr) error.service_id = call.model->service_id;
    error.operation = call.operation == nullptr ? std::string() : call.operation->name;
    error.attempts = std::max(call.attempt, 1);
    return error;
  }

  Semaphore& slot(const Call& call) {
    std::string key = call.service + "/" + call.region;
    return slots.try_emplace(key, loop, config.requests_in_flight).first->second;
  }

  RetryQuota& quota(const Call& call) { return quotas.try_emplace(call.service, config.retry_tokens).first->second; }

  // Finds model and operation and writes the request; what is wrong with the call, or nothing.
  std::optional<ApiError> prepare(Call& call, const std::string& operation) {
    const CallOptions& options = call.options;
    call.model = models.service(call.service);
    if (call.model == nullptr) {
      return error(call, ApiError::Kind::kRequest, "terrace has no model of a service called " + call.service);
    }
    call.operation = call.model->operation(operation);
    if (call.operation == nullptr) {
      return error(call, ApiError::Kind::kRequest,
                   "terrace's model of " + call.service + " has no operation called " + operation);
    }
    call.region = options.region.empty() ? config.region : options.region;
    call.max_attempts = std::max(options.max_attempts > 0 ? options.max_attempts : config.max_attempts, 1);
    if (call.params.is_null()) call.params = Json::object();
    std::vector<std::string> problems = check_parameters(*call.operation, call.params);
    if (!problems.empty()) {
      return error(call, ApiError::Kind::kRequest, fmt::format("invalid parameters: {}", fmt::join(problems, "; ")));
    }
    // Every try carries the same tokens.
    fill_idempotency_tokens(*call.operation, call.params, random);
    auto wire = serialize(*call.model, *call.operation, nlohmann::ordered_json(call.params), random);
    if (!wire.ok()) return error(call, ApiError::Kind::kRequest, wire.error());
    call.wire = std::move(wire).value();
    add_sum(call);
    call.endpoint_context = endpoint_context(*call.operation, call.params);
    call.bucket = bucket_of(*call.model, call.params);
    if (auto known = bucket_regions.find(call.bucket); known != bucket_regions.end()) call.region = known->second;
    return std::nullopt;
  }

  // A bucket with Object Lock takes no object without a sum. Older stores know only MD5 for DeleteObjects.
  void add_sum(Call& call) {
    if (call.model->is_s3 && call.operation->name == "DeleteObjects") {
      std::erase_if(call.wire.headers,
                    [](const auto& header) { return header.first.find("checksum") != std::string::npos; });
      call.wire.headers.emplace_back("Content-MD5", base64_encode(md5(call.wire.body)));
    }
    if (!call.model->is_s3 || (call.operation->name != "PutObject" && call.operation->name != "UploadPart")) return;
    Headers& headers = call.wire.headers;
    const bool has_sum = std::any_of(headers.begin(), headers.end(), [](const auto& header) {
      const std::string name = ascii_lower(header.first);
      return name == "content-md5" || name.starts_with("x-amz-checksum-");
    });
    if (has_sum) return;
    constexpr std::size_t kLarge = 1 << 20;
    const std::string& body = call.wire.body;
    if (!call.options.body_file.empty()) {
      headers.emplace_back("x-amz-checksum-sha256", base64_encode(bytes_of_hex(call.options.body_sha256)));
    } else if (body.size() < kLarge || call.operation->name != "PutObject") {
      headers.emplace_back("Content-MD5", base64_encode(md5(body)));
    } else {
      if (hashed.body != body) hashed = {body, md5(body), sha256(body)};
      headers.emplace_back("Content-MD5", base64_encode(hashed.md5));
      headers.emplace_back("x-amz-content-sha256", hex_encode(hashed.sha256));
    }
  }

  Result<Endpoint, std::string> endpoint_of(const Call& call, const EndpointOptions& options) {
    const std::string context = call.endpoint_context.dump(-1, ' ', false, Json::error_handler_t::replace);
    const std::string key = call.service + " " + call.region + " " + context;
    if (const auto known = endpoints.find(key); known != endpoints.end()) return known->second;
    Result<Endpoint, std::string> endpoint = resolve_endpoint(*call.model, partitions, options, call.endpoint_context);
    constexpr std::size_t kMost = 1000;  // the context of an object has its key
    if (endpoints.size() == kMost) endpoints.clear();
    if (endpoint.ok()) endpoints.emplace(key, *endpoint);
    return endpoint;
  }

  Result<HttpRequest, ApiError> address_and_sign(const Call& call, const Credentials& keys) {
    EndpointOptions options;
    options.region = call.region;
    options.custom_url = custom_endpoint(config, call.service, settings_id(*call.model));
    options.use_fips = config.use_fips;
    options.use_dual_stack = config.use_dual_stack;
    options.s3_use_path_style = config.s3_use_path_style;
    options.s3_use_global_endpoint = config.s3_use_global_endpoint;
    auto endpoint = endpoint_of(call, options);
    if (!endpoint.ok()) return Failure(error(call, ApiError::Kind::kRequest, endpoint.error()));
    SignableRequest request;
    request.method = call.wire.method;
    request.path = call.wire.path;
    if (!call.bucket.empty()) {
      // The endpoint says where the bucket goes.
      request.path = request.path.substr(std::min(request.path.size(), percent_encode(call.bucket).size() + 1));
    }
    request.path = endpoint->base_path + request.path;
    if (!request.path.starts_with('/')) request.path.insert(0, "/");
    request.query = call.wire.query;
    request.headers = call.wire.headers;
    bool prefixed = options.custom_url.empty() && !call.wire.host_prefix.empty();
    std::string host = (prefixed ? call.wire.host_prefix : std::string()) + endpoint->host;
    request.headers.emplace_back("Host", host);
    request.headers.emplace_back("User-Agent", config.user_agent);
    request.headers.insert(request.headers.end(), endpoint->headers.begin(), endpoint->headers.end());
    request.body = call.wire.body;
    if (!call.options.body_file.empty()) request.headers.emplace_back("x-amz-content-sha256", call.options.body_sha256);
    Headers headers = request.headers;
    if (!call.operation->unsigned_request) {
      SigningOptions signing;
      signing.region = endpoint->signing_region;
      signing.service = endpoint->signing_name;
      signing.timestamp = loop.clock().wall() + skew;
      signing.normalize_path = !call.model->is_s3;
      signing.double_encode = !call.model->is_s3;
      signing.unsigned_payload = call.operation->unsigned_payload && endpoint->scheme == "https";
      signing.sign_body = call.model->is_s3 || signing.unsigned_payload;
      headers = sign_headers(request, keys, signing).headers;
    }
    HttpRequest out;
    out.method = request.method;
    out.url = endpoint->scheme + "://" + host + request.path + (request.query.empty() ? "" : "?" + request.query);
    out.headers = std::move(headers);
    out.body = std::move(request.body);
    out.body_file = call.options.body_file;
    out.on_body = call.options.on_body;
    out.max_body_bytes = call.options.max_body_bytes;
    out.timeout = config.timeout;
    out.connect_timeout = std::min(config.connect_timeout, config.timeout);
    return out;
  }

  void log_request(const Call& call, const HttpRequest& request) {
    if (!log.enabled(LogLevel::kDebug)) return;
    std::string text = fmt::format("aws: {} {} ({}), try {}: {} {}", call.service, call.operation->name, call.region,
                                   call.attempt, request.method, request.url);
    if (log.enabled(LogLevel::kTrace)) text += " " + shown(redact(call.operation->input, call.params));
    log.write(LogLevel::kDebug, text);
  }

  void log_answer(const Call& call, const ApiResult& result, Duration elapsed) {
    if (!log.enabled(LogLevel::kDebug)) return;
    auto milliseconds = std::chrono::duration_cast<std::chrono::milliseconds>(elapsed).count();
    std::string text = fmt::format("aws: {} {}, try {}: ", call.service, call.operation->name, call.attempt);
    if (!result.ok()) {
      text += fmt::format("{} after {} ms", result.error().describe(), milliseconds);
    } else {
      text += fmt::format("status {} after {} ms", call.response->status, milliseconds);
      if (log.enabled(LogLevel::kTrace)) text += " " + shown(redact(call.operation->output, result.value()));
    }
    log.write(LogLevel::kDebug, text);
  }

  void tell_observer(const Call& call, const ApiResult& result, Duration elapsed) {
    if (!config.observer) return;
    Attempt attempt;
    attempt.service = call.service;
    attempt.operation = call.operation->name;
    attempt.region = call.region;
    attempt.number = call.attempt;
    attempt.status = call.response ? call.response->status : 0;
    if (!result.ok()) attempt.code = result.error().code;
    attempt.elapsed = elapsed;
    config.observer(attempt);
  }

  // Route 53 takes 50 requests at once and then ten a second, of a whole account: many zones read together ask for
  // more. A part is left to others.
  Task<void> wait_for_turn(const Call& call) {
    if (call.service != "route53") co_return;
    constexpr Duration kApart = std::chrono::milliseconds(120);
    constexpr Duration kAtOnce = 40 * kApart;
    const Duration now = loop.clock().monotonic();
    route53_turn = std::max(route53_turn, now - kAtOnce) + kApart;
    if (route53_turn <= now) co_return;
    Loop::Sleep pause = loop.sleep(route53_turn - now);
    co_await pause;
  }

  ApiResult read_answer(const Call& call) const {
    ApiResult result = parse_response(*call.model, *call.operation, *call.response);
    if (result.ok() && promises_document(*call.model, *call.operation)) {
      const std::string start = ascii_lower(trim(call.response->body).substr(0, 9));
      if (start.empty() || start == "<!doctype" || start.starts_with("<html")) {
        ApiError unfit =
            error(call, ApiError::Kind::kResponse,
                  start.empty() ? "the response is empty" : "the response is a web page that does not come from AWS");
        unfit.status = call.response->status;
        return Failure(std::move(unfit));
      }
    }
    if (result.ok()) return result;
    ApiError& failed = result.error();
    failed.service = call.service;
    failed.service_id = call.model->service_id;
    failed.operation = call.operation->name;
    failed.attempts = call.attempt;
    return result;
  }

  // One try. `network_error` is set where no answer came.
  Task<ApiResult> exchange(Call& call, std::optional<NetworkError>& network_error) {
    call.response.reset();
    Semaphore& free_slots = slot(call);
    Semaphore::Acquire acquire = free_slots.acquire();
    co_await acquire;
    Slot held{free_slots};
    co_await wait_for_turn(call);
    Credentials keys;
    if (!call.operation->unsigned_request) {
      auto given = co_await credentials.credentials();
      if (!given.ok()) co_return Failure(error(call, ApiError::Kind::kCredentials, given.error().describe()));
      keys = std::move(given).value();
    }
    auto request = address_and_sign(call, keys);
    if (!request.ok()) co_return Failure(request.error());
    log_request(call, request.value());
    Duration start = loop.clock().monotonic();
    HttpRequest to_send = std::move(request).value();
    HttpResult answer = co_await network.send(std::move(to_send));
    Duration elapsed = loop.clock().monotonic() - start;
    std::optional<ApiResult> result;
    if (!answer.ok()) {
      network_error = answer.error();
      result = Failure(error(call, ApiError::Kind::kNetwork, answer.error().message));
    } else {
      call.response = std::move(answer).value();
      result = read_answer(call);
      if (elapsed < kQuickResponse) clock_offset = offset_in(*call.response).value_or(clock_offset);
    }
    log_answer(call, *result, elapsed);
    tell_observer(call, *result, elapsed);
    co_return std::move(*result);
  }

  std::optional<Duration> offset_in(const HttpResponse& response) const {
    const std::string* date = find_header(response.headers, "Date");
    const std::optional<Duration> theirs = date == nullptr ? std::nullopt : parse_timestamp(*date);
    return theirs ? std::optional(*theirs - loop.clock().wall()) : std::nullopt;
  }

  // Errors that are mended at once rather than waited out: our clock, the bucket's region, expired credentials.
  bool mend(Call& call, const ApiError& failed) {
    if (is_skew_code(failed.code) && !call.unskewed) {
      constexpr Duration kTolerated = std::chrono::minutes(4);
      if (const std::optional<Duration> found = offset_in(*call.response)) {
        Duration change = *found - skew;
        if (change > kTolerated || change < -kTolerated) {
          call.unskewed = true;
          skew = *found;
          return true;
        }
      }
    }
    if (call.model->is_s3 && !call.bucket.empty() && !call.redirected &&
        (failed.status == 301 || failed.status == 307 || failed.status == 400)) {
      const std::string* region = find_header(call.response->headers, "x-amz-bucket-region");
      if (region != nullptr && !region->empty() && *region != call.region) {
        call.redirected = true;
        call.region = *region;
        bucket_regions[call.bucket] = *region;
        return true;
      }
    }
    if (is_expired_code(failed.code) && !call.refreshed) {
      call.refreshed = true;
      credentials.expired();
      return true;
    }
    return false;
  }

  Task<ApiResult> run(std::string service, std::string operation, Json params, CallOptions options) {
    Call call;
    call.service = std::move(service);
    call.params = std::move(params);
    call.options = std::move(options);
    if (auto problem = prepare(call, operation)) co_return Failure(std::move(*problem));
    SlowCallLog waiting(loop, log, call.model->service_id);
    while (true) {
      ++call.attempt;
      std::optional<NetworkError> network_error;
      ApiResult result = co_await exchange(call, network_error);
      if (result.ok()) {
        quota(call).give_back(call.paid);
        co_return result;
      }
      ApiError& failed = result.error();
      failed.maybe_done = call.in_doubt;
      bool answered = call.response.has_value();
      if (!answered && !network_error) co_return result;
      if (answered && call.attempt < call.max_attempts && mend(call, failed)) continue;
      RetryKind kind = network_error ? classify(*network_error) : classify(failed);
      bool unclear = network_error ? is_in_doubt(*network_error) : is_in_doubt(failed, kind);
      if (unclear && !is_read(*call.operation)) failed.maybe_done = call.in_doubt = true;
      if (unclear && !is_repeatable(*call.operation, call.params)) co_return result;
      if (kind == RetryKind::kNone || call.attempt >= attempts_allowed(kind, call.max_attempts)) co_return result;
      std::optional<int> cost = quota(call).take(kind);
      if (!cost) {
        failed.message += " (not retried: too many requests have failed)";
        co_return result;
      }
      call.paid += *cost;
      Duration delay = retry_delay(call.attempt - 1, answered ? &*call.response : nullptr, random);
      waiting.try_again(call.attempt + 1, failed.code.empty() ? failed.message : failed.code);
      co_await loop.sleep(delay);
    }
  }

  Task<ApiResult> run_all(std::string service, std::string operation, Json params, CallOptions options) {
    const ServiceModel* model = models.service(service);
    const Paginator* paginator = model == nullptr ? nullptr : model->paginator(operation);
    if (params.is_null()) params = Json::object();
    std::vector<Json> parts;
    if (service == "ec2" && paginator != nullptr) {
      parts = within_filter_limit(std::move(params));
    } else {
      parts.push_back(std::move(params));
    }
    Json all;
    bool first = true;
    for (Json& part : parts) {
      for (bool more = true; more; first = false) {
        ApiResult page = co_await run(service, operation, part, options);
        if (!page.ok() || paginator == nullptr) co_return page;
        more = next_page(*paginator, page.value(), part);
        if (first) {
          all = std::move(page).value();
        } else {
          append_page(*paginator, std::move(page).value(), all);
        }
      }
    }
    drop_tokens(*paginator, all);
    co_return all;
  }
};

Client::Client(Loop& loop, Network& network, Random& random, Models& models, CredentialsProvider& credentials,
               ClientConfig config, Log& log)
    : impl_(new Impl{loop, network, random, models, credentials, std::move(config), log}) {}
Client::~Client() = default;

Task<ApiResult> Client::call(std::string service, std::string operation, Json params) {
  return impl_->run(std::move(service), std::move(operation), std::move(params), CallOptions{});
}

Task<ApiResult> Client::call(std::string service, std::string operation, Json params, CallOptions options) {
  return impl_->run(std::move(service), std::move(operation), std::move(params), std::move(options));
}

Task<ApiResult> Client::call_all(std::string service, std::string operation, Json params) {
  return impl_->run_all(std::move(service), std::move(operation), std::move(params), CallOptions{});
}

Task<ApiResult> Client::call_all(std::string service, std::string operation, Json params, CallOptions options) {
  return impl_->run_all(std::move(service), std::move(operation), std::move(params), std::move(options));
}

Duration Client::clock_offset() const {
  return impl_->clock_offset;
}
const ClientConfig& Client::config() const {
  return impl_->config;
}
const Partitions& Client::partitions() const {
  return impl_->partitions;
}
Models& Client::models() const {
  return impl_->models;
}
Loop& Client::loop() const {
  return impl_->loop;
}

}  // namespace terrace::aws
