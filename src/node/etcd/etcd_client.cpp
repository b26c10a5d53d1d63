#include "node/etcd/etcd_client.h"

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/json_fields.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kConnectTimeout = std::chrono::seconds(1);
constexpr Duration kReadTimeout = std::chrono::seconds(4);
constexpr Duration kChangeTimeout = std::chrono::seconds(8);
constexpr Duration kLongTimeout = std::chrono::minutes(10);
constexpr Duration kSilence = std::chrono::minutes(1);  // within a snapshot
constexpr uint64_t kLongestLockSeconds = 600;
constexpr size_t kMaxEtcdResponseMib = 16;  // any client can store values of 1.5 MiB under any prefix

// The gateway writes 64-bit numbers as strings and bytes as base64, and leaves out what is zero, empty or false.
std::string bytes_at(const Json& object, const char* key) {
  return base64_decode(text_at(object, key)).value_or("");
}

// "https://10.10.1.5:2380" -> "10.10.1.5"
std::string host_of(std::string_view url) {
  const size_t scheme = url.find("://");
  if (scheme != std::string_view::npos) url.remove_prefix(scheme + 3);
  return std::string(url.substr(0, url.rfind(':')));
}

Member member_of(const Json& json) {
  Member member;
  member.id = number_at(json, "ID");
  member.name = text_at(json, "name");
  const Json& urls = list_at(json, "peerURLs");
  if (!urls.empty() && urls.front().is_string()) member.address = host_of(urls.front().get<std::string>());
  member.learner = flag_at(json, "isLearner");
  return member;
}

Json key_range(const std::string& prefix) {
  return Json{{"key", base64_encode(prefix)}, {"range_end", base64_encode(prefix_end(prefix))}};
}

Json put_of(const std::string& key, const std::string& value, uint64_t lease) {
  Json put{{"key", base64_encode(key)}, {"value", base64_encode(value)}};
  if (lease != 0) put["lease"] = std::to_string(lease);
  return put;
}

// The lines of a streamed answer, cut out of what arrives.
class Lines {
 public:
  explicit Lines(std::function<void(const Json&)> on_line) : on_line_(std::move(on_line)) {}
  void take(std::string_view bytes) {
    rest_.append(bytes);
    size_t begin = 0;
    for (size_t end = rest_.find('\n'); end != std::string::npos; end = rest_.find('\n', begin)) {
      const Json line = checked_json(std::string_view(rest_).substr(begin, end - begin));
      if (line.is_object()) on_line_(line);
      begin = end + 1;
    }
    rest_.erase(0, begin);
  }

 private:
  std::function<void(const Json&)> on_line_;
  std::string rest_;
};

std::string error_of(const std::string& endpoint, int status, const Json& answer) {
  std::string words = text_at(answer, "error");
  if (words.empty()) words = text_at(answer, "message");
  if (words.empty()) words = fmt::format("status {}", status);
  return endpoint + ": " + words;
}

}  // namespace

std::string prefix_end(std::string prefix) {
  while (!prefix.empty()) {
    const auto last = static_cast<unsigned char>(prefix.back());
    if (last < 0xFF) {
      prefix.back() = static_cast<char>(last + 1);
      return prefix;
    }
    prefix.pop_back();
  }
  return std::string(1, '\0');  // all keys
}

HttpRequest EtcdClient::request(const std::string& endpoint, const std::string& method, const Json& body) const {
  HttpRequest request;
  request.method = "POST";
  request.url = (tls_.ca.empty() ? "http://" : "https://") + endpoint + "/v3/" + method;
  request.headers.emplace_back("Content-Type", "application/json");
  request.body = json_text(body);
  request.connect_timeout = kConnectTimeout;
  request.use_proxy = false;
  request.tls = tls_;
  return request;
}

Task<Result<Json>> EtcdClient::call(std::string endpoint, std::string method, Json body, Duration timeout) {
  HttpRequest message = request(endpoint, method, body);
  message.timeout = timeout;
  message.max_body_bytes = kMaxEtcdResponseMib << 20U;
  const HttpResult answer = co_await network_.send(std::move(message));
  if (!answer.ok()) co_return Failure{answer.error().message};
  if (answer->truncated)
    co_return Failure{fmt::format("{}: the response to {} exceeds {} MiB", endpoint, method, kMaxEtcdResponseMib)};
  Json document = checked_json(answer->body);
  if (!document.is_object() && answer->status == 200)
    co_return Failure{fmt::format("{}: the response to {} is not a JSON object", endpoint, method)};
  if (!document.is_object()) document = Json::object();
  if (answer->status != 200) co_return Failure{error_of(endpoint, answer->status, document)};
  co_return document;
}

Task<Status<>> EtcdClient::change(std::string endpoint, std::string method, Json body) {
  const Result<Json> answer = co_await call(std::move(endpoint), std::move(method), std::move(body), kChangeTimeout);
  if (!answer.ok()) co_return Failure{answer.error()};
  co_return Status<>();
}

Task<Result<Cluster>> EtcdClient::members(std::string endpoint) {
  // A member list is answered from what that etcd knows, quorum or not: the read before it proves the quorum, and that
  // this etcd has applied every change before it.
  Json read{{"key", base64_encode("terrace/")}, {"count_only", true}};
  const std::string range = "kv/range";
  const Result<Json> proof = co_await call(endpoint, range, std::move(read), kReadTimeout);
  if (!proof.ok()) co_return Failure{proof.error()};
  const std::string list_members = "cluster/member/list";
  Json nothing = Json::object();
  const Result<Json> answer = co_await call(endpoint, list_members, std::move(nothing), kReadTimeout);
  if (!answer.ok()) co_return Failure{answer.error()};
  Cluster cluster;
  cluster.cluster_id = number_at(object_at(*answer, "header"), "cluster_id");
  cluster.endpoint = endpoint;
  for (const Json& each : list_at(*answer, "members")) cluster.members.push_back(member_of(each));
  co_return cluster;
}

Task<Result<EtcdStatus>> EtcdClient::status(std::string endpoint) {
  const std::string method = "maintenance/status";
  Json nothing = Json::object();
  const Result<Json> answer = co_await call(std::move(endpoint), method, std::move(nothing), kReadTimeout);
  if (!answer.ok()) co_return Failure{answer.error()};
  EtcdStatus status;
  status.cluster_id = number_at(object_at(*answer, "header"), "cluster_id");
  status.member_id = number_at(object_at(*answer, "header"), "member_id");
  status.leader = number_at(*answer, "leader");
  status.term = number_at(*answer, "raftTerm");
  status.index = number_at(*answer, "raftIndex");
  status.database_bytes = number_at(*answer, "dbSize");
  status.database_bytes_in_use = number_at(*answer, "dbSizeInUse");
  status.learner = flag_at(*answer, "isLearner");
  status.version = text_at(*answer, "version");
  co_return status;
}

Task<Result<uint64_t>> EtcdClient::add(std::string endpoint, std::string address, bool as_learner) {
  Json body{{"peerURLs", Json::array({"https://" + address + ":2380"})}, {"isLearner", as_learner}};
  const std::string method = "cluster/member/add";
  const Result<Json> answer = co_await call(std::move(endpoint), method, std::move(body), kChangeTimeout);
  if (!answer.ok()) co_return Failure{answer.error()};
  co_return number_at(object_at(*answer, "member"), "ID");
}

Task<Status<>> EtcdClient::promote(std::string endpoint, uint64_t member) {
  return change(std::move(endpoint), "cluster/member/promote", Json{{"ID", std::to_string(member)}});
}

Task<Status<>> EtcdClient::remove(std::string endpoint, uint64_t member) {
  return change(std::move(endpoint), "cluster/member/remove", Json{{"ID", std::to_string(member)}});
}

Task<Status<>> EtcdClient::move_leader(std::string endpoint, uint64_t member) {
  return change(std::move(endpoint), "maintenance/transfer-leadership", Json{{"targetID", std::to_string(member)}});
}

// Replaces a lock that no agent has taken: one without a lease, or with a long one. It would block the others for good.
Task<Result<bool>> EtcdClient::take_foreign_lock(std::string endpoint, std::string name, std::string owner,
                                                 uint64_t lease) {
  const Result<std::optional<KeyValue>> held = co_await get(endpoint, name);
  if (!held.ok() || !*held) co_return false;
  if ((*held)->lease != 0) {
    Json body{{"ID", std::to_string((*held)->lease)}};
    const std::string method = "lease/timetolive";
    const Result<Json> answer = co_await call(endpoint, method, std::move(body), kReadTimeout);
    if (!answer.ok() || number_at(*answer, "grantedTTL") <= kLongestLockSeconds) co_return false;
  }
  co_return co_await put_if(std::move(endpoint), std::move(name), std::move(owner), lease, (*held)->mod_revision);
}

Task<Result<std::optional<uint64_t>>> EtcdClient::lock(std::string endpoint, std::string name, std::string owner,
                                                       int seconds) {
  using Answer = Result<std::optional<uint64_t>>;
  const Result<uint64_t> lease = co_await grant(endpoint, seconds);
  if (!lease.ok()) co_return Answer(Failure{lease.error()});
  Result<bool> taken = co_await put_if(endpoint, name, owner, lease.value(), 0);
  if (taken.ok() && !*taken) taken = co_await take_foreign_lock(endpoint, name, owner, lease.value());
  if (taken.ok() && *taken) co_return Answer(std::optional<uint64_t>(*lease));
  // Where the answer was lost the lock may be ours: it goes with the lease.
  const Status<> revoked = co_await revoke(endpoint, lease.value());
  if (!taken.ok()) co_return Answer(Failure{taken.error()});
  if (!revoked.ok()) co_return Answer(Failure{revoked.error()});
  co_return Answer(std::optional<uint64_t>());
}

Task<Status<>> EtcdClient::unlock(std::string endpoint, uint64_t lease) {
  return revoke(std::move(endpoint), lease);
}

Task<Result<std::optional<KeyValue>>> EtcdClient::get_from_any(std::vector<std::string> endpoints, std::string key) {
  std::string error = "no etcd endpoint is known yet";
  for (const std::string& endpoint : endpoints) {
    Result<std::optional<KeyValue>> stored = co_await get(endpoint, key);
    if (stored.ok()) co_return stored;
    error = stored.error().message;
  }
  co_return Failure{error};
}

Task<Result<std::optional<KeyValue>>> EtcdClient::get(std::string endpoint, std::string key) {
  Json range{{"key", base64_encode(key)}};
  Result<std::vector<KeyValue>> found = co_await read_range(std::move(endpoint), std::move(range));
  if (!found.ok()) co_return Failure{found.error()};
  co_return found->empty() ? std::optional<KeyValue>() : std::move(found->front());
}

Task<Result<std::vector<KeyValue>>> EtcdClient::list(std::string endpoint, std::string prefix) {
  return read_range(std::move(endpoint), key_range(prefix));
}

Task<Result<std::vector<KeyValue>>> EtcdClient::read_range(std::string endpoint, Json range) {
  const std::string method = "kv/range";
  const Result<Json> answer = co_await call(std::move(endpoint), method, std::move(range), kReadTimeout);
  if (!answer.ok()) co_return Failure{answer.error()};
  std::vector<KeyValue> found;
  for (const Json& each : list_at(*answer, "kvs")) {
    found.push_back(
        {bytes_at(each, "key"), bytes_at(each, "value"), number_at(each, "mod_revision"), number_at(each, "lease")});
  }
  co_return found;
}

Task<Status<>> EtcdClient::put(std::string endpoint, std::string key, std::string value, uint64_t lease) {
  return change(std::move(endpoint), "kv/put", put_of(key, value, lease));
}

Task<Result<bool>> EtcdClient::put_if(std::string endpoint, std::string key, std::string value, uint64_t lease,
                                      uint64_t mod_revision) {
  Json compare{{"key", base64_encode(key)},
               {"target", "MOD"},
               {"result", "EQUAL"},
               {"mod_revision", std::to_string(mod_revision)}};
  Json body{{"compare", Json::array({std::move(compare)})},
            {"success", Json::array({Json{{"request_put", put_of(key, value, lease)}}})}};
  const std::string method = "kv/txn";
  const Result<Json> answer = co_await call(std::move(endpoint), method, std::move(body), kChangeTimeout);
  if (!answer.ok()) co_return Failure{answer.error()};
  co_return flag_at(*answer, "succeeded");
}

Task<Status<>> EtcdClient::erase(std::string endpoint, std::string key) {
  return change(std::move(endpoint), "kv/deleterange", Json{{"key", base64_encode(key)}});
}

Task<Result<uint64_t>> EtcdClient::grant(std::string endpoint, int seconds) {
  Json body{{"TTL", std::to_string(seconds)}};
  const std::string method = "lease/grant";
  const Result<Json> answer = co_await call(std::move(endpoint), method, std::move(body), kChangeTimeout);
  if (!answer.ok()) co_return Failure{answer.error()};
  co_return number_at(*answer, "ID");
}

Task<Result<bool>> EtcdClient::keep_alive(std::string endpoint, uint64_t lease) {
  Json body{{"ID", std::to_string(lease)}};
  const std::string method = "lease/keepalive";
  const Result<Json> answer = co_await call(std::move(endpoint), method, std::move(body), kChangeTimeout);
  if (!answer.ok()) co_return Failure{answer.error()};
  co_return number_at(object_at(*answer, "result"), "TTL") > 0;
}

Task<Status<>> EtcdClient::revoke(std::string endpoint, uint64_t lease) {
  return change(std::move(endpoint), "lease/revoke", Json{{"ID", std::to_string(lease)}});
}

Task<Status<>> EtcdClient::compact(std::string endpoint) {
  Json read = key_range("terrace/");
  read["count_only"] = true;
  const std::string range = "kv/range";
  const Result<Json> now = co_await call(endpoint, range, std::move(read), kReadTimeout);
  if (!now.ok()) co_return Failure{now.error()};
  Json body{{"revision", std::to_string(number_at(object_at(*now, "header"), "revision"))}, {"physical", true}};
  const std::string method = "kv/compaction";
  const Result<Json> answer = co_await call(std::move(endpoint), method, std::move(body), kLongTimeout);
  const bool done = answer.ok() || answer.error().message.find("has been compacted") != std::string::npos;
  if (!done) co_return Failure{answer.error()};
  co_return Status<>();
}

Task<Status<>> EtcdClient::defragment(std::string endpoint) {
  const std::string method = "maintenance/defragment";
  Json nothing = Json::object();
  const Result<Json> answer = co_await call(std::move(endpoint), method, std::move(nothing), kLongTimeout);
  if (!answer.ok()) co_return Failure{answer.error()};
  co_return Status<>();
}

Task<Result<std::vector<Alarm>>> EtcdClient::alarms(std::string endpoint) {
  const std::string method = "maintenance/alarm";
  Json body{{"action", "GET"}};
  const Result<Json> answer = co_await call(std::move(endpoint), method, std::move(body), kReadTimeout);
  if (!answer.ok()) co_return Failure{answer.error()};
  std::vector<Alarm> alarms;
  for (const Json& each : list_at(*answer, "alarms"))
    alarms.push_back({text_at(each, "alarm"), number_at(each, "memberID")});
  co_return alarms;
}

Task<Status<>> EtcdClient::disarm(std::string endpoint, Alarm alarm) {
  return change(
      std::move(endpoint), "maintenance/alarm",
      Json{{"action", "DEACTIVATE"}, {"alarm", std::move(alarm.name)}, {"memberID", std::to_string(alarm.member)}});
}

Task<Status<>> EtcdClient::snapshot(std::string endpoint, std::function<void(std::string_view)> sink) {
  std::string fault;
  bool begun = false;
  uint64_t left = 0;
  Lines lines([&](const Json& line) {
    if (line.contains("error")) fault = text_at(object_at(line, "error"), "message");
    const Json& result = object_at(line, "result");
    begun = true;
    left = number_at(result, "remaining_bytes");
    sink(bytes_at(result, "blob"));
  });
  HttpRequest message = request(endpoint, "maintenance/snapshot", Json::object());
  message.timeout = kSilence;
  message.on_body = [&lines](std::string_view bytes) { lines.take(bytes); };
  const HttpResult answer = co_await network_.send(std::move(message));
  if (!answer.ok()) co_return Failure{answer.error().message};
  if (answer->status != 200) {
    const Json document = checked_json(answer->body);
    co_return Failure{error_of(endpoint, answer->status, document.is_object() ? document : Json::object())};
  }
  if (!fault.empty()) co_return Failure{endpoint + ": " + fault};
  if (!begun || left != 0) co_return Failure{endpoint + ": the snapshot ended too early"};
  co_return Status<>();
}

}  // namespace terrace::node
