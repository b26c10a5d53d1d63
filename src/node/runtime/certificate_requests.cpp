#include "node/runtime/certificate_requests.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/to_error.h"
#include "base/json_fields.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kAskAgain = std::chrono::seconds(30);  // times the number of unanswered requests, up to four
constexpr size_t kRequestsPerBatch = 100;
constexpr size_t kRequestsAtOnce = 10;

}  // namespace

std::string requester_of(const std::string& key) {
  const size_t colon = key.rfind(':');
  return colon == std::string::npos ? "" : key.substr(colon + 1);
}

Task<Result<bool>> CertificateRequester::take_answer() {
  const Result<Stored<std::string>> answer =
      co_await kNodeCertificate.of(certificate_.holder().instance).read(store_, IfDamaged::kNoValue);
  if (!answer.ok()) co_return Failure{answer.error()};
  if (!answer->value) co_return false;
  const Result<std::vector<pki::Certificate>> chain = pki::read_certificates(*answer->value);
  const Result<pki::PrivateKey> mine = certificate_.key();
  if (!mine.ok()) co_return Failure{mine.error()};
  if (!chain.ok() || chain->size() < 2 || !(chain->front().public_key == mine->public_key())) co_return false;
  std::string trusted;
  for (size_t i = 1; i < chain->size(); ++i) trusted += (*chain)[i].pem;
  // An old answer is no better than what is there, nor is one from before a clock was put back.
  const pki::Validity& validity = chain->front().validity;
  const pki::Moment now = std::chrono::duration_cast<pki::Moment>(clock_.wall());
  if (now < validity.not_before || now >= validity.not_before + (validity.not_after - validity.not_before) / 2)
    co_return false;
  const Status<> written = certificate_.write(chain->front().pem, trusted);
  if (!written.ok()) co_return Failure{written.error()};
  co_return true;
}

Task<Status<>> CertificateRequester::ask() {
  if (role_id_.empty()) {
    const aws::ApiResult answer = co_await client_.call("sts", "GetCallerIdentity", Json::object());
    if (!answer.ok()) co_return Failure{aws::to_error(answer.error())};
    const std::string user = text_at(*answer, "UserId");
    role_id_ = user.substr(0, user.find(':'));
  }
  const Result<pki::PrivateKey> key = certificate_.key();
  if (!key.ok()) co_return Failure{key.error()};
  const std::string& instance = certificate_.holder().instance;
  pki::Subject subject;
  subject.common_name = instance;
  const Result<std::string> request = pki::make_request(subject, pki::AlternativeNames{}, *key);
  if (!request.ok()) co_return Failure{request.error()};
  const Status<> put = co_await kCertificateRequest.of(role_id_ + ":" + instance).write(store_, *request);
  if (put.ok()) {
    asked_ = clock_.monotonic();
    ++unanswered_;
  }
  co_return put;
}

Task<Status<>> CertificateRequester::step() {
  if (!certificate_.due(nullptr)) co_return Status<>();
  const Result<bool> taken = co_await take_answer();
  if (!taken.ok()) co_return Failure{taken.error()};
  if (*taken) unanswered_ = 0;
  if (*taken || (asked_ && clock_.monotonic() - *asked_ < kAskAgain * std::clamp(unanswered_, 1, 4)))
    co_return Status<>();
  co_return co_await ask();
}

Task<Result<bool>> CertificateSigner::is_ours(std::string instance) {
  Json filters = Json::array({Json{{"Name", "instance-id"}, {"Values", Json::array({instance})}},
                              Json{{"Name", "tag:Cluster"}, {"Values", Json::array({cluster_})}},
                              Json{{"Name", "instance-state-name"}, {"Values", Json::array({"pending", "running"})}}});
  Json params{{"Filters", std::move(filters)}};
  const aws::ApiResult answer = co_await client_.call("ec2", "DescribeInstances", std::move(params));
  if (!answer.ok()) co_return Failure{aws::to_error(answer.error())};
  co_return !list_at(*answer, "Reservations").empty();
}

Result<std::string> CertificateSigner::judge(const Authority& authority, const std::string& instance,
                                             const std::string& text) {
  const Result<pki::CertificateRequest> request = pki::read_request(text);
  if (!request.ok()) return Failure{request.error()};
  if (instance.empty() || request->subject.common_name != instance)
    return Failure{"it requests the wrong name " + request->subject.common_name};
  const Holder holder{instance, {}};
  return certify(authority, holder, request->public_key, kCertificateLife, clock_, random_);
}

Task<Status<>> CertificateSigner::answer(const Authority& authority, ListedObject object, bool is_running) {
  const std::string instance = requester_of(object.key);
  Result<std::string> made = Failure{"no running instance of this cluster has that id"};
  if (object.size > kCertificateRequest.max_bytes) {
    made = Failure{fmt::format("it has {} bytes, and the limit is {}", object.size, kCertificateRequest.max_bytes)};
  } else if (object.storage_class != "STANDARD") {
    made = Failure{"its storage class is " + object.storage_class};
  } else {
    const Result<std::optional<StoredObject>> request = co_await store_.get(object.key, kCertificateRequest.max_bytes);
    if (!request.ok()) co_return Failure{request.error()};
    if (!*request) co_return Status<>();
    Result<bool> ours = true;
    if (!is_running) ours = co_await is_ours(instance);
    if (!ours.ok()) co_return Failure{ours.error()};
    if (*ours) made = judge(authority, instance, (*request)->body);
  }
  if (made.ok()) {
    std::string answer = *made + authority.bundle();
    const Status<> put = co_await kNodeCertificate.of(instance).write(store_, std::move(answer));
    if (!put.ok()) co_return put;
    log_.write(LogLevel::kInfo, "signed a certificate for " + instance);
  } else {
    log_.write(LogLevel::kWarn, "the request " + object.key + " is rejected: " + made.error().message);
  }
  co_return co_await store_.erase(object.key);
}

Task<Status<>> CertificateSigner::answer_all(std::set<std::string> running) {
  const std::string prefix = kCertificateRequest.prefix();
  const Result<std::vector<ListedObject>> requests = co_await store_.list(prefix);
  if (!requests.ok()) co_return Failure{requests.error()};
  if (requests->empty()) {
    warnings_.reset_all();
    co_return Status<>();
  }
  std::optional<Authority> authority = authority_;
  if (!authority) {
    const Result<Authority> read = co_await read_authority(client_, cluster_, false, clock_, random_);
    if (!read.ok()) co_return Failure{read.error()};
    authority = *read;
  }
  if (!own_.trusts(*authority))
    co_return Failure{ca_parameter(cluster_) + " holds a CA that this cluster does not trust"};
  std::vector<ListedObject> queue;
  const size_t count = std::min(requests->size(), kRequestsPerBatch);
  for (size_t i = count; i-- > 0;) queue.push_back((*requests)[(next_ + i) % requests->size()]);
  next_ = count == requests->size() ? 0 : next_ + count;
  TaskGroup group(loop_);
  for (size_t i = 0; i < kRequestsAtOnce; ++i) group.add(log_exceptions(log_, drain(queue, *authority, running)));
  co_await group.join();
  co_return Status<>();
}

Task<void> CertificateSigner::drain(std::vector<ListedObject>& queue, const Authority& authority,
                                    const std::set<std::string>& running) {
  while (!queue.empty()) {
    ListedObject request = std::move(queue.back());
    queue.pop_back();
    const std::string subject = "the request " + request.key + " cannot be answered yet";
    const bool is_running = running.contains(requester_of(request.key));
    const Status<> answered = co_await answer(authority, std::move(request), is_running);
    warnings_.check(subject, answered);
  }
}

}  // namespace terrace::node
