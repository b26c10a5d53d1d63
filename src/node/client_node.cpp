#include "node/client_node.h"

#include "node/runtime/background_task.h"
#include "node/runtime/warn_once.h"

namespace terrace::node {

namespace {

// Nothing speaks against one worker less, if it is one at a time.
Task<bool> always() {
  co_return true;
}
}  // namespace

ClientNode::ClientNode(const ProgramEffects& effects, const ProgramOptions& options, const Settings& settings,
                       aws::Client& client, InstanceMetadata& metadata, NodeMonitor& monitor)
    : effects_(effects),
      part_(options.part),
      settings_(settings),
      monitor_(monitor),
      log_(effects.clock, "etcd"),
      certificate_(effects.files, effects.clock, effects.random, NodePaths(options.root).tls,
                   Holder{settings.instance, {}}),
      etcd_(effects.network, certificate_.paths()),
      store_(client, settings.bucket),
      requester_(client, store_, effects.clock, certificate_),
      members_(effects.loop, effects.random, etcd_, store_),
      feed_(
          etcd_, [this] { return members_.endpoints(); }, [] { return false; }),
      forwarder_(
          effects.loop, effects.network, certificate_.paths(), [this] { return members_.addresses(); },
          AllowedCalls::kOfApplications, log_),
      registration_(
          effects.loop, etcd_, client, [this] { return members_.endpoints(); },
          machine_of(settings, boot_time(effects.files, options.root)), log_),
      containers_(Containers::Parts{effects, options.root, settings, client, metadata, etcd_, registration_,
                                    [this] { return members_.endpoints(); }, certificate_.paths(), *this, nullptr,
                                    nullptr, nullptr, options.systemd, options.probe}),
      reboot_lock_(
          RebootLock::Parts{
              effects.loop, effects.files, effects.random, etcd_, log_, [this] { return members_.endpoints(); },
              monitor.system(),
              [this] { return members_.reached() ? containers_.trouble_after_reboot() : "It does not reach etcd"; },
              [] { return always(); }, [this] { return containers_.may_reboot(!monitor_.system().target().empty()); },
              [this] { containers_.end_trial(); }, [this] { containers_.end_drain(); }},
          settings.role, settings.instance, static_cast<size_t>(settings.reboot_places), window_of(settings)),
      certified_(effects.loop),
      stopped_(effects.loop) {}

Task<void> ClientNode::keep_certificate() {
  WarnOnce warnings(log_);
  while (true) {
    const bool was_due = certificate_.due(nullptr);
    const Status<> step = co_await catch_exceptions(requester_.step());
    warnings.check("renewing this node's certificate", step);
    const bool due = certificate_.due(nullptr);
    if (was_due && !due) log_.write(LogLevel::kInfo, "installed a new certificate for this node");
    if (certificate_.valid()) certified_.set();
    if (due) {
      Duration pause = requester_.poll_interval();
      co_await effects_.loop.sleep(pause);
    } else {
      co_await certificate_.rest(effects_.loop);
    }
  }
}

Task<void> ClientNode::run() {
  effects_.loop.spawn(keep_certificate());
  monitor_.report(problem_code::kProxy, [this] { return containers_.proxy_problem(); });
  monitor_.report(problem_code::kRoles, [this] { return containers_.roles_problem(); });
  if (part_ == Part::kAll && containers_.is_on()) {
    effects_.loop.spawn(containers_.data_disk().run());
    monitor_.use(containers_.data_disk());
  }
  if (part_ == Part::kAll) monitor_.start(registration_, certificate_, nullptr);
  co_await certified_;
  co_await members_.refresh();
  effects_.loop.spawn(members_.follow());
  if (part_ == Part::kAll) forwarder_.start(settings_.endpoint);
  if (part_ != Part::kRebootLock) effects_.loop.spawn(registration_.keep());
  if (part_ != Part::kRegister) effects_.loop.spawn(reboot_lock_.keep());
  if (part_ == Part::kAll) effects_.loop.spawn(containers_.run());
  co_await stopped_;
}

Task<void> ClientNode::stop() {
  containers_.end();
  stopped_.set();
  co_return;
}

bool ClientNode::health(nlohmann::json& document) const {
  document["etcd"] = nlohmann::json{{"reached", members_.reached()},
                                    {"endpoint", settings_.endpoint},
                                    {"connections", forwarder_.connections()},
                                    {"registered", registration_.registered()}};
  const std::chrono::seconds left = certificate_.left();
  document["certificate"] = nlohmann::json{{"seconds_left", left.count()}};
  const bool serves = containers_.health(document);
  const bool has_disks = monitor_.health(document);
  return serves && has_disks && members_.reached() && left > kCertificateOverdue && registration_.registered();
}

void ClientNode::metrics(Metrics& metrics) const {
  metrics.gauge("etcd_reached", "Whether an etcd member with a quorum responded.", members_.reached() ? 1 : 0);
  metrics.gauge("registered", "Whether this node is in the registry.", registration_.registered() ? 1 : 0);
  metrics.counter("endpoint_connections_total", "Connections forwarded to members.",
                  static_cast<double>(forwarder_.connections()));
  metrics.counter("endpoint_refused_total", "Connections for which no member could be reached.",
                  static_cast<double>(forwarder_.refused()));
  metrics.gauge("certificate_seconds_left", "Time until this node's certificate expires.",
                static_cast<double>(certificate_.left().count()));
  containers_.metrics(metrics);
  monitor_.metrics(metrics);
}

}  // namespace terrace::node
