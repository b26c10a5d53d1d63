#include "node/program.h"

#include <fmt/format.h>

#include "base/build_info.h"
#include "base/json_fields.h"
#include "node/boot/application_sync.h"
#include "node/boot/bootstrap.h"
#include "node/boot/update_lookups.h"
#include "node/client_node.h"
#include "node/etcd/reboot_lock.h"
#include "node/etcd_node.h"
#include "node/runtime/http_server.h"
#include "node/runtime/no_processes.h"
#include "node/runtime/settings.h"
#include "node/runtime/warn_once.h"

namespace terrace::node {

namespace {

constexpr Duration kProgramRetry = std::chrono::seconds(1);
constexpr Duration kConfigureTimeout = std::chrono::seconds(30);
constexpr Duration kRequestTimeout = std::chrono::seconds(10);
constexpr Duration kAwsConnectTimeout =
    std::chrono::seconds(3);  // AWS is near; a node that cannot reach it has other work to do
constexpr const char* kMetadataEndpoint = "http://169.254.169.254";

// Where instance metadata is, by AWS_EC2_METADATA_SERVICE_ENDPOINT as the SDKs know it.
std::string metadata_endpoint(const aws::Environment& environment) {
  const std::string* given = aws::environment_value(environment, "AWS_EC2_METADATA_SERVICE_ENDPOINT");
  return given == nullptr ? kMetadataEndpoint : *given;
}

}  // namespace

struct Program::Impl {
 public:
  Impl(const ProgramEffects& effects, ProgramOptions options, aws::Environment environment)
      : effects_(effects),
        options_(std::move(options)),
        environment_(std::move(environment)),
        metadata_(effects.network, effects.clock, metadata_endpoint(environment_)),
        stop_(effects.loop),
        log_(effects.clock, "node"),
        aws_log_(effects.clock, "aws", LogLevel::kWarn),
        bootstrap_log_(effects.clock, "configuration"),
        apps_log_(effects.clock, "applications"),
        server_(effects.loop, effects.network,
                HttpServer::SlowAnswer([this](PageRequest request) { return respond(std::move(request)); })) {}

  Task<int> run(Event& stop) {
    log_.write(LogLevel::kInfo, fmt::format("terraced {}", kBuild));
    effects_.loop.spawn(begin());
    effects_.loop.spawn(pass_on(stop));
    co_await stop_;
    if (role_) co_await role_->stop();
    co_return code_;
  }

 private:
  Task<void> pass_on(Event& stop) {
    co_await stop;
    stop_.set();
  }

  void give_up(const std::string& why) {
    log_.write(LogLevel::kError, why);
    code_ = 1;
    stop_.set();
  }

  // Waits for the machine to answer. The error says what somebody has to mend.
  Task<Status<>> learn_settings() {
    const std::string node_file = NodePaths(options_.root).node_file;
    WarnOnce warnings(log_);
    while (true) {
      Result<Settings, SettingsError> read = co_await read_settings(metadata_, effects_.files, node_file);
      if (read.ok()) {
        settings_ = std::move(*read);
        if (const std::string* address = aws::environment_value(environment_, "TERRACE_ROLE_ADDRESS"))
          settings_.role_address = *address;
        if (const std::string* folder = aws::environment_value(environment_, "TERRACE_SHARED_FOLDER"))
          settings_.shared_folder = *folder;
        co_return Status<>();
      }
      if (!read.error().passing) co_return Failure{read.error().message};
      warnings.warn("", read.error().message);
      co_await effects_.loop.sleep(kProgramRetry);
    }
  }

  Task<bool> open_session(std::string region) {
    aws::SessionSettings session;
    const std::string* given = aws::environment_value(environment_, "AWS_REGION");
    session.config.region = given == nullptr ? region : *given;
    session.config.max_retries = 1;
    session.config.timeout = kRequestTimeout;
    session.config.connect_timeout = kAwsConnectTimeout;
    const aws::SessionEffects effects{effects_.loop, effects_.network, effects_.files, effects_.random,
                                      models_,       processes_,       aws_log_};
    Result<std::unique_ptr<aws::Session>> opened =
        co_await aws::Session::open(effects, std::move(session), environment_);
    if (!opened.ok()) {
      give_up(opened.error().message);
      co_return false;
    }
    session_ = std::move(*opened);
    const BootstrapEffects bootstrap{effects_.loop,      effects_.clock, effects_.files, effects_.random,
                                     session_->client(), metadata_,      bootstrap_log_};
    bootstrap_.emplace(bootstrap, options_.root, options_.systemd);
    co_return true;
  }

  // For a node whose settings are not known.
  Task<bool> open_session_by_metadata() {
    const std::string path = "meta-data/placement/region";
    const Result<std::optional<std::string>> region = co_await metadata_.get(path);
    if (region.ok() && *region) co_return co_await open_session(**region);
    give_up(region.ok() ? "the instance metadata has no region" : region.error().message);
    co_return false;
  }

  Task<void> bootstrap_once() {
    const bool opened = co_await open_session_by_metadata();
    if (!opened) co_return;
    const Status<> done = co_await bootstrap_->apply();
    if (done.ok()) {
      co_await bootstrap_->settle();
      stop_.set();
    } else {
      give_up(done.error().message);
    }
  }

  // Docker and etcd wait for this. What it leaves undone, "terraced run" finishes.
  Task<void> configure_once() {
    effects_.loop.spawn(give_up_after(kConfigureTimeout));
    const bool opened = co_await open_session_by_metadata();
    if (!opened) co_return;
    const Status<> done = co_await bootstrap_->apply_early();
    if (!done.ok()) give_up(done.error().message);
    stop_.set();
  }

  Task<void> give_up_after(Duration timeout) {
    co_await effects_.loop.sleep(timeout);
    give_up("timeout: the node boots with its current configuration");
  }

  // The error says why this part does not run here.
  Status<> may_run() const {
    const bool is_etcd = settings_.role == "etcd";
    if (options_.part == Part::kEtcd && !is_etcd)
      return Failure{"this is a node of role " + settings_.role + ": use \"terraced run\""};
    if ((options_.part == Part::kRebootLock || options_.part == Part::kRegister) && is_etcd)
      return Failure{"on an etcd node, this is part of \"terraced etcd\""};
    if (options_.part == Part::kSync && settings_.apps.empty())
      return Failure{"there is no application repository: set \"apps\" in node.json"};
    if (settings_.reboot_window.empty()) return {};
    const Result<RebootWindow> window = parse_reboot_window(settings_.reboot_window);
    if (!window.ok()) return Failure{window.error()};
    return {};
  }

  Task<void> begin() {
    if (options_.part == Part::kBootstrap) {
      co_await bootstrap_once();
      co_return;
    }
    if (options_.part == Part::kConfigure) {
      co_await configure_once();
      co_return;
    }
    Status<> usable = co_await learn_settings();
    if (usable.ok()) usable = may_run();
    if (!usable.ok()) {
      log_.write(LogLevel::kError, usable.error().message);
      // A configuration brought it, and the next one may mend it.
      bool followed = false;
      if (options_.part == Part::kAll) followed = co_await open_session_by_metadata();
      if (followed) (void)co_await bootstrap_->apply();
      code_ = 1;
      stop_.set();
      co_return;
    }
    log_.write(LogLevel::kInfo, fmt::format("{} at {}, {} of cluster {}", settings_.instance, settings_.address,
                                            settings_.role, settings_.cluster));
    // The reboot window is in this zone.
    ::setenv("TZ", settings_.time_zone.c_str(), 1);
    ::tzset();
    std::string region = settings_.region;
    const bool opened = co_await open_session(std::move(region));
    if (!opened) co_return;
    if (options_.part == Part::kAll) {
      co_await bootstrap_->apply_after_boot();
      effects_.loop.spawn(bootstrap_->follow());
    }
    const bool with_apps = options_.part == Part::kAll || options_.part == Part::kSync;
    if (with_apps && !settings_.apps.empty()) {
      const std::string parameter = "/" + settings_.cluster + "/apps/deploy-key";
      ApplicationSource source{settings_.apps,
                               settings_.apps_branch,
                               join_path(options_.root, "var/lib/apps"),
                               NodePaths(options_.root).state + "/apps",
                               parameter,
                               join_path(options_.root, "etc/terrace/known-hosts"),
                               settings_.apps_hooks};
      const ApplicationSync::Parts parts{effects_.loop, effects_.files, effects_.random, session_->client(), apps_log_};
      apps_.emplace(parts, std::move(source));
      effects_.loop.spawn(apps_->keep());
    }
    if (options_.part == Part::kSync) co_return;
    monitor_.emplace(effects_, options_, settings_, session_->client(), *bootstrap_);
    if (settings_.role == "etcd") {
      role_ = std::make_unique<EtcdNode>(effects_, options_, settings_, session_->client(), metadata_, *monitor_);
    } else {
      role_ = std::make_unique<ClientNode>(effects_, options_, settings_, session_->client(), metadata_, *monitor_);
    }
    bootstrap_->use(role_->bucket_watch());
    if (apps_) apps_->use(role_->repository_feed());
    if (options_.part == Part::kRebootLock || options_.part == Part::kRegister) {
      co_await role_->run();
      co_return;
    }
    const Status<> heard = server_.listen(settings_.health);
    if (!heard.ok()) log_.write(LogLevel::kError, "cannot serve health and metrics: " + heard.error().message);
    co_await role_->run();
  }

  // Zincati, the updater of Fedora CoreOS, asks before it reboots into an update, and tells when it is done
  // (https://coreos.github.io/zincati/development/fleetlock/protocol/). The place is given back without being told.
  Task<Page> respond(PageRequest request) {
    if (request.method == "GET" && request.path == "/update-lookups") co_return co_await update_lookups();
    const bool is_before_reboot = request.path == "/v1/pre-reboot";
    if (request.method != "POST" || (!is_before_reboot && request.path != "/v1/steady-state")) co_return page(request);
    if (request.headers["fleet-lock-protocol"] != "true")
      co_return Page{400, "text/plain", "the header fleet-lock-protocol must be true\n"};
    bool is_granted = true;
    if (is_before_reboot) is_granted = co_await role_->reboot_lock().may_reboot();
    if (is_granted) co_return Page{200, "application/json", "{}\n"};
    const nlohmann::json wait{{"kind", "not_yet"}, {"value", "it is not this node's turn to reboot"}};
    co_return Page{503, "application/json", json_text(wait) + "\n"};
  }

  Task<Page> update_lookups() {
    SystemProcesses processes(effects_.network);
    const std::string* path = aws::environment_value(environment_, "PATH");
    Task<UpdateLookups> tried =
        try_update_lookups(processes, monitor_->system().versions(), path == nullptr ? "" : *path);
    const UpdateLookups lookups = co_await tried;
    const nlohmann::json document{{"answers", lookups.answers}, {"problem", lookups.problem}};
    co_return Page{200, "application/json", json_text(document) + "\n"};
  }

  Page page(const PageRequest& request) {
    if (request.method != "GET") return Page{405, "text/plain", "only GET is allowed\n"};
    if (request.path == "/health") {
      nlohmann::json document{
          {"instance", settings_.instance}, {"cluster", settings_.cluster}, {"role", settings_.role}};
      document["build"] = kBuild;
      const bool well = role_->health(document);
      if (apps_)
        document["applications"] = nlohmann::json{{"version", apps_->version()}, {"problem", apps_->problem()}};
      document["healthy"] = well;
      return Page{well ? 200 : 503, "application/json", json_text(document, 2) + "\n"};
    }
    if (request.path == "/metrics") return Page{200, "text/plain; version=0.0.4", metrics_text(*role_)};
    return Page{};
  }

  const ProgramEffects& effects_;
  ProgramOptions options_;
  aws::Environment environment_;
  InstanceMetadata metadata_;
  Event stop_;  // asked for, or nothing can go on
  Journal log_;
  Journal aws_log_;
  Journal bootstrap_log_;
  Journal apps_log_;
  aws::Models models_;
  NoProcesses processes_;
  Settings settings_;
  std::unique_ptr<aws::Session> session_;
  std::optional<Bootstrap> bootstrap_;
  std::optional<ApplicationSync> apps_;
  std::optional<NodeMonitor> monitor_;
  std::unique_ptr<RoleNode> role_;
  HttpServer server_;
  int code_ = 0;
};

Task<int> print_status(const ProgramEffects& effects, std::string root) {
  const Result<std::string, SettingsError> address = health_address(effects.files, NodePaths(root).node_file);
  if (!address.ok()) {
    fmt::print(stderr, "terraced: {}\n", address.error().message);
    co_return 1;
  }
  HttpRequest request;
  request.url = "http://" + *address + "/health";
  request.timeout = kRequestTimeout;
  request.use_proxy = false;
  const HttpResult answer = co_await effects.network.send(std::move(request));
  if (!answer.ok()) {
    fmt::print(stderr, "terraced: no response at {}. Is \"terraced run\" running? {}\n", *address,
               answer.error().message);
    co_return 1;
  }
  fmt::print("{}", answer->body);
  co_return answer->status == 200 ? 0 : 1;
}

Program::Program(const ProgramEffects& effects, ProgramOptions options, aws::Environment environment)
    : impl_(std::make_unique<Impl>(effects, std::move(options), std::move(environment))) {}
Program::~Program() = default;

Task<int> Program::run(Event& stop) {
  return impl_->run(stop);
}

}  // namespace terrace::node
