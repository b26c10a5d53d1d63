#include "node/proxy/proxy.h"

#include <fmt/format.h>

#include "base/age.h"
#include "base/json_fields.h"
#include "node/proxy/proxy_image.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

using Words = std::vector<std::string>;

constexpr const char* kLoadedFile = "haproxy.cfg";
constexpr const char* kCheckedFile = "next.cfg";
constexpr Duration kProxyPollInterval = std::chrono::seconds(2);
constexpr Duration kProxyIdleInterval = std::chrono::seconds(5);  // while HTTPS is off
constexpr Duration kProxyPauseAfterStep = std::chrono::milliseconds(300);
constexpr Duration kProxyRetryDelay = std::chrono::seconds(15);
constexpr Duration kProxyCommandTimeout = std::chrono::minutes(5);  // includes a pull

// HAProxy lists its version and path before the cause.
std::string first_alert(const DockerError& error) {
  const size_t alert = error.message.find("[ALERT]");
  return alert == std::string::npos ? error.last_line()
                                    : error.message.substr(alert, error.message.find('\n', alert) - alert);
}

}  // namespace

Task<void> Proxy::run() {
  changed_ = parts_.loop.clock().monotonic();
  may_exist_ = parts_.files.exists(join_path(parts_.folder, kLoadedFile));
  parts_.loop.spawn(holds_.run());
  while (true) {
    const Result<bool> acted = co_await catch_exceptions(pass());
    warnings_.check("the proxy", acted);
    error_ = acted.ok() ? "" : acted.error().message;
    Duration pause = is_on() || !knows_routes_ ? kProxyPollInterval : kProxyIdleInterval;
    if (acted.ok() && *acted) pause = kProxyPauseAfterStep;
    co_await parts_.loop.sleep(pause);
  }
}

std::optional<std::set<std::string>> Proxy::served_routes() const {
  if (!knows_routes_) return std::nullopt;
  std::set<std::string> names;
  for (const auto& [name, route] : view_.routes.value_or(Routes())) {
    if (route.has_service() && !route.maintenance) names.insert(name);
  }
  return names;
}

std::string Proxy::problem() const {
  if (rejected_) return "The proxy did not get the current routes: " + rejected_->second.error;
  if (!error_.empty()) return "The proxy failed: " + error_;
  for (const auto& [network, attempt] : failed_networks_)
    return fmt::format("The proxy cannot join the network {}: {}", network, attempt.error);
  if (view_.is_half_connected && is_on()) return "Docker has half connected the proxy to a network.";
  return {};
}

Task<Result<bool>> Proxy::pass() {
  const Status<> read = co_await read_routes();
  warnings_.check("reading the routes", read);
  if (!knows_routes_ || (!is_on() && !may_exist_)) co_return false;
  const Status<> observed = co_await observe();
  if (!observed.ok()) co_return Failure{observed.error()};
  const ProxyStep step = next_proxy_step(ProxyPolicy{}, view_);
  // A container that was just started responds within a moment.
  if (step.kind == ProxyStep::Kind::kNothing) co_return view_.is_running&& view_.unchanged < kProxyPollInterval;
  const Status<> done = co_await perform(step);
  if (!done.ok()) co_return Failure{done.error()};
  co_return true;
}

// Keeps the last routes if etcd does not respond, or if HAProxy rejects the new ones.
Task<Status<>> Proxy::read_routes() {
  const Words endpoints = parts_.endpoints();
  if (endpoints.empty()) co_return Status<>();
  const Result<std::optional<KeyValue>> stored = co_await parts_.etcd.get_from_any(endpoints, kRoutesKey);
  if (!stored.ok()) co_return Failure{stored.error()};
  const std::string text = *stored ? (*stored)->value : "";
  const Duration now = parts_.loop.clock().monotonic();
  if (rejected_ && rejected_->first == text && now - rejected_->second.time < kProxyRetryDelay)
    co_return Failure{rejected_->second.error};
  if (!*stored) {
    view_.routes.reset();
    failed_networks_.clear();
  } else if (text != accepted_ || !is_on()) {
    Result<Routes> routes = parse_routes(text);
    Status<> checked;
    if (!routes.ok()) checked = Failure{routes.error()};
    if (routes.ok()) checked = co_await check_routes(*routes);
    if (!checked.ok()) {
      rejected_.emplace(text, Attempt{now, checked.error().message});
      co_return checked;
    }
    view_.routes = std::move(*routes);
  }
  accepted_ = text;
  rejected_.reset();
  knows_routes_ = true;
  co_return Status<>();
}

Task<Status<>> Proxy::check_routes(Routes routes) {
  const Status<> written = write_config(kCheckedFile, ProxyConfig{std::move(routes), true});
  if (!written.ok()) co_return written;
  Words command = haproxy_command({"--rm", "--network=none"}, kCheckedFile);
  command.emplace_back("-c");
  co_return co_await run_haproxy(std::move(command));
}

Task<Status<>> Proxy::run_haproxy(Words command) {
  const Result<std::string, DockerError> ran =
      co_await run_from_either_source(parts_.docker, parts_.image, std::move(command), kProxyCommandTimeout);
  if (!ran.ok()) co_return Failure{first_alert(ran.error())};
  co_return Status<>();
}

Task<Status<>> Proxy::observe() {
  const std::string path = docker_path("/containers/json", {{"name", {fmt::format("^/{}$", kProxyContainer)}}});
  const DockerEngine::Response found = co_await parts_.docker.get(path + "&all=1");
  view_.has_served = view_.has_served && found.ok();
  if (!found.ok()) co_return Failure{found.error().message};
  const nlohmann::json container = found->is_array() && !found->empty() ? found->front() : nlohmann::json();
  may_exist_ = view_.exists = !container.is_null();
  view_.is_running = text_at(container, "State") == "running";
  view_.networks.clear();
  for (const auto& [name, settings] : object_at(object_at(container, "NetworkSettings"), "Networks").items()) {
    if (name.ends_with(proxy_network(""))) view_.networks.insert(name);
  }

  std::optional<ProxyHealth> health;
  std::set<std::string> unserved;
  if (view_.is_running) {
    const HttpResult response = co_await ask("/");
    if (response.ok()) health = ProxyHealth{response->status == 200, response->body};
  }
  if (health) {
    const HttpResult response = co_await ask(kProxyServersPath);
    unserved = response.ok() ? hosts_without_servers(response->body) : unserved_;
    view_.lacks_servers = !response.ok() || !unserved.empty();
  }
  const bool is_ready = health && health->is_ready;
  view_.has_served = view_.has_served || is_ready;
  unserved_ = is_ready ? std::move(unserved) : std::set<std::string>();
  if (!is_ready) {
    loaded_routes_.clear();
  } else if (view_.routes && health->config == ProxyConfig{*view_.routes, true}.id()) {
    loaded_routes_ = routes_id(accepted_);
  } else if (loaded_routes_.empty()) {
    loaded_routes_ = "unknown";
  }
  const auto state = [](const std::optional<ProxyHealth>& each) { return each ? 1 + int{each->is_ready} : 0; };
  const Duration now = parts_.loop.clock().monotonic();
  if (state(health) != state(view_.health)) changed_ = now;
  view_.health = std::move(health);
  view_.unchanged = now - changed_;
  if (view_.reload) view_.reload->age = now - reloaded_;
  if (view_.trial) view_.trial->age = now - tried_;
  if (view_.is_running && !unconfirmed_networks_.empty()) co_await inspect_failed_connections();

  const std::set<std::string> wanted = proxy_networks(view_.routes.value_or(Routes()));
  std::erase_if(failed_networks_,
                [&](const auto& each) { return !wanted.contains(each.first) || view_.networks.contains(each.first); });
  view_.failed_networks.clear();
  for (const auto& [network, attempt] : failed_networks_) {
    if (now - attempt.time < kProxyRetryDelay) view_.failed_networks.insert(network);
  }
  co_return Status<>();
}

// If Docker does not respond, the next pass asks again.
Task<void> Proxy::inspect_failed_connections() {
  const std::string path = fmt::format("/containers/{}/json", kProxyContainer);
  const DockerEngine::Response container = co_await parts_.docker.get(path);
  if (!container.ok()) co_return;
  for (const std::string& network : unconfirmed_networks_) {
    if (object_at(object_at(*container, "NetworkSettings"), "Networks").contains(network))
      view_.is_half_connected = true;
  }
  unconfirmed_networks_.clear();
}

Task<HttpResult> Proxy::ask(const std::string& path) {
  HttpRequest request;
  request.url = fmt::format("http://{}:{}{}", parts_.address, kProxyHealthPort, path);
  request.connect_timeout = request.timeout = kProxyPollInterval;
  request.use_proxy = false;
  return parts_.network.send(std::move(request));
}

Task<Status<>> Proxy::perform(ProxyStep step) {
  using Kind = ProxyStep::Kind;
  if (step.kind == Kind::kStart) co_return co_await start(std::move(step.config));
  if (step.kind == Kind::kStop) co_return co_await stop();
  if (step.kind == Kind::kTry) {
    const Status<> tried = co_await check_routes(std::move(step.config.routes));
    warnings_.check("trying to replace the proxy", tried);
    view_.trial = ProxyTrial{tried.ok()};
    tried_ = parts_.loop.clock().monotonic();
    co_return Status<>();
  }
  if (step.kind == Kind::kLoad) {
    parts_.log.write(LogLevel::kInfo,
                     fmt::format("the proxy has {}, and is {}", count_text(std::ssize(step.config.routes), "route"),
                                 step.config.is_ready ? "ready" : "not ready"));
    const Status<> written = write_config(kLoadedFile, step.config);
    if (!written.ok()) co_return written;
    Words reload = {"kill", "--signal=USR2", kProxyContainer};
    const Status<> signalled = co_await docker(std::move(reload));
    view_.reload = ProxyReload{step.config.id()};
    reloaded_ = parts_.loop.clock().monotonic();
    co_return signalled;
  }
  Words change = {"network", step.kind == Kind::kConnect ? "connect" : "disconnect", step.network, kProxyContainer};
  const Status<> changed = co_await docker(std::move(change));
  if (step.kind != Kind::kConnect) co_return changed;
  warnings_.check("joining " + step.network, changed);
  if (changed.ok()) {
    unconfirmed_networks_.erase(step.network);
    co_return changed;
  }
  failed_networks_[step.network] = {parts_.loop.clock().monotonic(), changed.error().message};
  unconfirmed_networks_.insert(step.network);
  co_return Status<>();
}

Task<Status<>> Proxy::start(ProxyConfig config) {
  const Status<> written = write_config(kLoadedFile, config);
  if (!written.ok()) co_return written;
  if (view_.exists) {
    Words logs = {"logs", "--tail=20", kProxyContainer};
    const Result<std::string, DockerError> output = co_await parts_.docker.run(std::move(logs), kProxyCommandTimeout);
    const Status<> removed = co_await remove();
    if (!removed.ok()) co_return removed;
    // A start that fails at once must not be repeated without a pause, nor without a trace.
    if (view_.unchanged < kProxyRetryDelay && output.ok() && output->find("[ALERT]") != std::string::npos)
      co_return Failure{first_alert({DockerError::kRejected, *output})};
  }
  parts_.log.write(LogLevel::kInfo, "starting the proxy");
  failed_networks_.clear();
  unconfirmed_networks_.clear();
  view_.is_half_connected = false;
  view_.trial.reset();
  view_.reload.reset();
  Words command = haproxy_command({"--detach", fmt::format("--name={}", kProxyContainer), "--stop-signal=SIGUSR1",
                                   fmt::format("--publish={0}-{1}:{0}-{1}", kProxyPort, kProxyHealthPort)},
                                  kLoadedFile);
  command.insert(command.end(), {"-W", "-db"});
  const Status<> started = co_await run_haproxy(std::move(command));
  changed_ = parts_.loop.clock().monotonic();
  co_return started;
}

Task<Status<>> Proxy::remove() {
  Words words = {"rm", "--force", kProxyContainer};
  co_return co_await docker(std::move(words));
}

// SIGUSR1 lets the open requests finish.
Task<Status<>> Proxy::stop() {
  parts_.log.write(LogLevel::kInfo, "stopping the proxy");
  Words stop = {"stop", "-t", "60", kProxyContainer};
  const Status<> stopped = co_await docker(std::move(stop));
  if (!stopped.ok()) co_return stopped;
  Words remove = {"rm", kProxyContainer};
  co_return co_await docker(std::move(remove));
}

Task<Status<>> Proxy::docker(Words arguments) {
  const Result<std::string, DockerError> ran = co_await parts_.docker.run(std::move(arguments), kProxyCommandTimeout);
  if (!ran.ok()) co_return Failure{first_alert(ran.error())};
  co_return Status<>();
}

Words Proxy::haproxy_command(Words options, const std::string& file) const {
  options.insert(options.begin(), "run");
  options.insert(options.end(), {"--ulimit=nofile=16384:16384",  // two for each of HAProxy's 8,000 connections
                                 "--user=65534:65534", "--cap-drop=ALL", "--read-only", "--entrypoint=haproxy",
                                 "--volume=" + parts_.folder + ":/etc/terrace:ro,z", "--", parts_.image, "-f",
                                 "/etc/terrace/" + file});
  return options;
}

Status<> Proxy::write_config(const std::string& file, ProxyConfig config) {
  config.held = holds_.routes();
  config.follow(parts_.files.read(join_path(parts_.folder, kLoadedFile)).value_or(""));
  Status<FileError> written = parts_.files.make_directories(parts_.folder, 0755);
  if (written.ok()) written = parts_.files.write_atomic(join_path(parts_.folder, file), config.text(), 0644);
  if (!written.ok()) return Failure{written.error().message};
  return {};
}

}  // namespace terrace::node
