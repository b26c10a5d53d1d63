#include "node/proxy/request_holds.h"

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "base/try.h"
#include "node/proxy/haproxy_config.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

// Docker unlists a task two seconds before it stops it. Until its requests are held, HAProxy keeps it for three.
constexpr Duration kHoldPollInterval = std::chrono::seconds(1);
constexpr Duration kHoldLifetime = std::chrono::seconds(30);  // without etcd; also outlasts a reload that has begun

}  // namespace

Task<void> RequestHolds::run() {
  while (true) {
    if (parts_.has_proxy()) {
      const Status<> done = co_await catch_exceptions(pass());
      warnings_.check("holding requests", done);
    }
    co_await parts_.loop.sleep(kHoldPollInterval);
  }
}

Task<Status<>> RequestHolds::pass() {
  const Result<std::optional<KeyValue>> stored = co_await parts_.etcd.get_from_any(parts_.endpoints(), kHeldRoutesKey);
  const Duration now = parts_.loop.clock().monotonic();
  if (stored.ok()) read_ = now;
  if (stored.ok() || now - read_ >= kHoldLifetime) wanted_.clear();
  if (stored.ok() && *stored) {
    for (std::string& name : split((*stored)->value, ' ')) wanted_.insert(std::move(name));
  }
  if (!wanted_.empty()) idle_since_.reset();
  if (idle_since_ && now - *idle_since_ >= kHoldLifetime) co_return Status<>();
  CO_TRY(co_await switch_servers());
  if (wanted_.empty() && !idle_since_) idle_since_ = now;
  co_return Status<>();
}

Task<Status<>> RequestHolds::switch_servers() {
  const std::string path = "/containers/" + parts_.container + "/json";
  const DockerEngine::Response container = co_await parts_.docker.get(path);
  if (!container.ok()) co_return Failure{container.error().message};
  const std::string socket =
      fmt::format("/proc/{}/root{}", number_at(object_at(*container, "State"), "Pid"), kProxyAdminSocket);
  const Result<std::string> table = co_await ask(socket, "/;csv;no-maint", "");
  if (!table.ok()) co_return Failure{table.error()};
  std::set<std::string> wanted, known, on;  // backends
  for (const std::string& route : wanted_) wanted.insert(proxy_backend(route));
  for (const std::string& line : split(*table, '\n')) {
    const std::vector<std::string> columns = split(line, ',');
    if (columns.size() < 2) continue;
    known.insert(columns[0]);
    if (columns[1] == kHoldServer) on.insert(columns[0]);
  }
  for (const std::string& backend : known) {
    if (wanted.contains(backend) == on.contains(backend)) continue;
    const std::string form = fmt::format("b={}&s={}&action={}", percent_encode(backend), kHoldServer,
                                         on.contains(backend) ? "maint" : "ready");
    const Result<std::string> switched = co_await ask(socket, "/", form);
    if (!switched.ok()) co_return Failure{switched.error()};
  }
  co_return Status<>();
}

Task<Result<std::string>> RequestHolds::ask(std::string socket, std::string path, std::string form) {
  constexpr int kFirstError = 400;
  HttpRequest request;
  request.method = form.empty() ? "GET" : "POST";
  request.url = "http://proxy" + path;
  request.body = std::move(form);
  request.unix_socket = std::move(socket);
  request.connect_timeout = request.timeout = 2 * kHoldPollInterval;
  HttpResult response = co_await parts_.network.send(std::move(request));
  if (!response.ok()) co_return Failure{response.error().message};
  if (response->status >= kFirstError) co_return Failure{fmt::format("the proxy answers {}", response->status)};
  co_return std::move(response->body);
}

}  // namespace terrace::node
