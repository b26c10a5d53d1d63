#include "aws/retry.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>

#include <nlohmann/json.hpp>

namespace terrace::aws {

namespace {

// The lists of AWS's SDKs.
constexpr std::array<std::string_view, 16> kThrottlingCodes = {"Throttling",
                                                               "ThrottlingException",
                                                               "ThrottledException",
                                                               "RequestThrottledException",
                                                               "RequestThrottled",
                                                               "TooManyRequestsException",
                                                               "ProvisionedThroughputExceededException",
                                                               "TransactionInProgressException",
                                                               "RequestLimitExceeded",
                                                               "Client.RequestLimitExceeded",
                                                               "BandwidthLimitExceeded",
                                                               "LimitExceededException",
                                                               "SlowDown",
                                                               "PriorRequestNotComplete",
                                                               "EC2ThrottledException",
                                                               "RequestRateExceeded"};
// The last two are S3's, where another change of the same bucket or object is under way.
constexpr std::array<std::string_view, 5> kTransientCodes = {"RequestTimeout", "RequestTimeoutException",
                                                             "IDPCommunicationError", "OperationAborted",
                                                             "ConditionalRequestConflict"};

// Creations and other verbs that do their work again when they are asked again.
constexpr std::array<std::string_view, 15> kOnceOnly = {"Create",  "Run",      "Allocate", "Import",  "Copy",
                                                        "Restore", "Upload",   "Send",     "Publish", "Start",
                                                        "Request", "Generate", "Complete", "Reboot",  "Authorize"};
// Those of them that come to the same, and those that AWS refuses the second time: a name, an address block or a place
// can be taken once.
constexpr std::array<std::string_view, 51> kMakesOne = {"AuthorizeSecurityGroupEgress",
                                                        "AuthorizeSecurityGroupIngress",
                                                        "CopyObject",
                                                        "CreateAlias",
                                                        "CreateAutoScalingGroup",
                                                        "CreateBucket",
                                                        "CreateDBInstance",
                                                        "CreateDBInstanceReadReplica",
                                                        "CreateDBParameterGroup",
                                                        "CreateDBSubnetGroup",
                                                        "CreateDefaultVpc",
                                                        "CreateGroup",
                                                        "CreateInstanceProfile",
                                                        "CreateKeyPair",
                                                        "CreateLaunchConfiguration",
                                                        "CreateListener",
                                                        "CreateLoadBalancer",
                                                        "CreateLoadBalancerListeners",
                                                        "CreateLogGroup",
                                                        "CreateMountTarget",
                                                        "CreateNetworkAclEntry",
                                                        "CreateOpenIDConnectProvider",
                                                        "CreateOrUpdateTags",
                                                        "CreatePlacementGroup",
                                                        "CreatePolicy",
                                                        "CreateQueue",
                                                        "CreateRepository",
                                                        "CreateRole",
                                                        "CreateRoute",
                                                        "CreateRule",
                                                        "CreateSecurityGroup",
                                                        "CreateSubnet",
                                                        "CreateTable",
                                                        "CreateTags",
                                                        "CreateTargetGroup",
                                                        "CreateTopic",
                                                        "CreateTrail",
                                                        "CreateUser",
                                                        "GenerateDataKey",
                                                        "ImportKeyPair",
                                                        "RestoreDBInstanceFromDBSnapshot",
                                                        "RestoreDBInstanceFromS3",
                                                        "RestoreDBInstanceToPointInTime",
                                                        "RestoreTableToPointInTime",
                                                        "StartInstanceRefresh",
                                                        "StartInstances",
                                                        "StartLogging",
                                                        "UploadPart",
                                                        "UploadServerCertificate",
                                                        "CompleteMultipartUpload",
                                                        "CompleteLifecycleAction"};
constexpr std::array<std::string_view, 4> kReading = {"Describe", "Get", "List", "Head"};
constexpr std::array<std::string_view, 6> kTokenMembers = {"ClientToken",     "ClientRequestToken", "CreationToken",
                                                           "CallerReference", "IdempotencyToken",   "CreatorRequestId"};

template <std::size_t N>
bool contains(const std::array<std::string_view, N>& list, std::string_view text) {
  return std::find(list.begin(), list.end(), text) != list.end();
}

}  // namespace

RetryKind classify(const ApiError& error) {
  if (error.kind == ApiError::Kind::kResponse) return RetryKind::kForeign;
  const bool is_quota = error.operation == "RequestCertificate" && error.code == "LimitExceededException";
  if ((contains(kThrottlingCodes, error.code) && !is_quota) || error.status == 429) return RetryKind::kThrottled;
  if (contains(kTransientCodes, error.code)) return RetryKind::kTransient;
  bool foreign = error.code == std::to_string(error.status);
  switch (error.status) {
    case 500:
      return foreign ? RetryKind::kForeign : RetryKind::kTransient;
    case 502:
    case 504:
      return foreign ? RetryKind::kLost : RetryKind::kTransient;
    case 503:
      return RetryKind::kTransient;
    default:
      return RetryKind::kNone;
  }
}

RetryKind classify(const NetworkError& error) {
  if (!error.retryable) return RetryKind::kNone;
  return error.maybe_received ? RetryKind::kLost : RetryKind::kUnreachable;
}

bool is_in_doubt(const ApiError& error, RetryKind kind) {
  constexpr int kServerError = 500;
  const bool is_fault = kind == RetryKind::kTransient || kind == RetryKind::kLost || kind == RetryKind::kForeign;
  return is_fault && (error.status >= kServerError || error.kind == ApiError::Kind::kResponse);
}

bool is_in_doubt(const NetworkError& error) {
  return error.maybe_received;
}

bool is_read(const Operation& operation) {
  return operation.method == "GET" || operation.method == "HEAD" ||
         std::any_of(kReading.begin(), kReading.end(),
                     [&](std::string_view verb) { return operation.name.starts_with(verb); });
}

bool is_repeatable(const Operation& operation, const nlohmann::json& params) {
  if (operation.method != "POST" || contains(kMakesOne, operation.name)) return true;
  bool once_only = std::any_of(kOnceOnly.begin(), kOnceOnly.end(),
                               [&](std::string_view verb) { return operation.name.starts_with(verb); });
  if (!once_only) return true;
  if (operation.input.shape != nullptr) {
    for (const Member& member : operation.input.shape->members) {
      if (member.reference.idempotency_token) return true;
    }
  }
  return std::any_of(kTokenMembers.begin(), kTokenMembers.end(),
                     [&](std::string_view name) { return params.contains(name); });
}

int attempts_allowed(RetryKind kind, int max_attempts) {
  constexpr int kUnreachableAttempts = 14;  // about 100 s: a machine that wakes up needs some of them
  constexpr int kForeignAttempts = 3;
  switch (kind) {
    case RetryKind::kNone:
      return 1;
    case RetryKind::kUnreachable:
      return std::min(max_attempts, kUnreachableAttempts);
    case RetryKind::kForeign:
      return std::min(max_attempts, kForeignAttempts);
    default:
      return max_attempts;
  }
}

Duration retry_delay(int retry, const HttpResponse* response, Random& random) {
  constexpr double kLongest = 20;
  constexpr double kLongestAsked = 60;
  double seconds = random.uniform() * std::min(std::ldexp(1.0, std::min(retry, 10)), kLongest);
  if (response != nullptr) {
    double asked = 0;
    if (const std::string* header = find_header(response->headers, "x-amz-retry-after")) {
      asked = std::strtod(header->c_str(), nullptr) / 1000;
    } else if (const std::string* after = find_header(response->headers, "Retry-After")) {
      asked = std::strtod(after->c_str(), nullptr);
    }
    if (std::isfinite(asked)) seconds = std::max(seconds, std::min(asked, kLongestAsked));
  }
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

Task<HttpResult> send_patiently(Loop& loop, Network& network, Random& random, HttpRequest request, int max_attempts) {
  for (int attempt = 1;; ++attempt) {
    HttpRequest same = request;
    HttpResult answer = co_await network.send(std::move(same));
    RetryKind kind = RetryKind::kNone;
    if (answer.ok()) {
      ApiError error;
      error.status = answer->status;
      kind = classify(error);
    } else {
      kind = classify(answer.error());
    }
    if (attempt >= attempts_allowed(kind, max_attempts)) co_return answer;
    Duration delay = retry_delay(attempt - 1, answer.ok() ? &*answer : nullptr, random);
    Loop::Sleep pause = loop.sleep(delay);
    co_await pause;
  }
}

std::optional<int> RetryQuota::take(RetryKind kind) {
  if (kind == RetryKind::kUnreachable || kind == RetryKind::kThrottled) return 0;
  int cost = kind == RetryKind::kLost ? 10 : 5;
  if (tokens_ < cost) return std::nullopt;
  tokens_ -= cost;
  return cost;
}

void RetryQuota::give_back(int cost) {
  tokens_ = std::min(capacity_, tokens_ + std::max(cost, 1));
}

}  // namespace terrace::aws
