#include "node/etcd_node.h"

#include <fmt/format.h>

#include "node/boot/file_units.h"
#include "node/etcd/member_upgrade.h"
#include "node/runtime/background_task.h"
#include "node/runtime/warn_once.h"

namespace terrace::node {

namespace {

constexpr Duration kRetry = std::chrono::seconds(1);
constexpr Duration kTrustCheck = std::chrono::seconds(15);  // and up to as long again
constexpr int kRestartLock = 20;  // seconds; whoever restarts next looks first whether all serve

Holder holder_of(const Settings& settings) {
  return Holder{settings.instance, {settings.address, "127.0.0.1"}};
}

std::unique_ptr<Supervisor> supervisor_for(const ProgramEffects& effects, const ProgramOptions& options) {
  if (options.systemd) return std::make_unique<SystemdUnit>(effects.loop, kEtcdUnit);
  const NodePaths paths(options.root);
  std::vector<std::string> arguments = {"etcd", "--config-file=" + paths.etcd_config};
  return std::make_unique<ChildProcess>(effects.loop, std::move(arguments));
}

}  // namespace

EtcdNode::EtcdNode(const ProgramEffects& effects, const ProgramOptions& options, const Settings& settings,
                   aws::Client& client, InstanceMetadata& metadata, NodeMonitor& monitor)
    : effects_(effects),
      options_(options),
      settings_(settings),
      client_(client),
      metadata_(metadata),
      monitor_(monitor),
      log_(effects.clock, "etcd"),
      certificate_(effects.files, effects.clock, effects.random, NodePaths(options.root).tls, holder_of(settings)),
      etcd_(effects.network, certificate_.paths()),
      store_(client, settings.bucket),
      activity_(effects.loop),
      watch_(store_, effects.clock, activity_),
      groups_(effects.loop, client, settings.cluster, settings.group),
      termination_(metadata, LifecycleHook(client, settings.group, settings.instance)),
      supervisor_(supervisor_for(effects, options)),
      process_(effects.loop, effects.files, store_, *supervisor_, NodePaths(options.root), certificate_.paths(),
               settings.instance, settings.address),
      snapshots_(effects.loop, effects.files, etcd_, store_, join_path(NodePaths(options.root).state, "snapshot.db"),
                 log_),
      agent_(AgentEffects{effects.loop, effects.clock, effects.random, etcd_, process_, store_, watch_, groups_,
                          termination_, snapshots_, log_, [this] { return containers_.must_leave_swarm_first(); },
                          [this] { return client_.clock_offset(); }},
             Policy{}, Identity{settings.instance, settings.address}),
      signer_(effects.loop, client, store_, effects.random, settings.cluster, certificate_, log_),
      duties_(LeaderDuties::Parts{effects.loop, effects.clock, agent_, etcd_, store_, watch_, groups_, activity_,
                                  snapshots_, signer_, log_, settings.flannel}),
      feed_(
          etcd_, [this] { return own_endpoint(); }, [this] { return duties_.leads(); }),
      forwarder_(
          effects.loop, effects.network, certificate_.paths(), [this] { return own_address(); }, AllowedCalls::kAll,
          log_),
      image_ages_(effects.loop, client, settings.cluster, log_),
      registration_(
          effects.loop, etcd_, client, [this] { return own_endpoint(); },
          machine_of(settings, boot_time(effects.files, options.root)), log_),
      containers_(Containers::Parts{effects, options.root, settings, client, metadata, etcd_, registration_,
                                    [this] { return own_endpoint(); }, certificate_.paths(), *this, &groups_,
                                    &activity_, &watch_}),
      reboot_lock_(
          RebootLock::Parts{effects.loop, effects.files, effects.random, etcd_, log_, [this] { return own_endpoint(); },
                            monitor.system(), [this] { return trouble_after_reboot(); },
                            [this] { return may_reboot_one(); }, [this] { return prepare_reboot(); },
                            [this] { containers_.end_trial(); }, [this] { containers_.end_drain(); }},
          settings.role, settings.instance, static_cast<size_t>(settings.reboot_places), window_of(settings)),
      node_observer_(NodeObserver::Parts{effects.loop, effects.network, effects.network, client, etcd_, store_,
                                         settings, certificate_.paths(), join_path(options.root, "run/docker.sock"),
                                         kExporterPort, [this] { return duties_.leads(); }}),
      repairer_(Repairer::Parts{effects.loop, node_observer_, groups_, store_, repair_log_}, RepairPolicy{},
                settings.instance),
      alarms_(AlarmSender::Parts{effects.loop, client, etcd_, store_, watch_, duties_, settings, log_,
                                 [this] { return ca_expiry_; }}),
      certified_(effects.loop) {}

Task<Status<>> EtcdNode::renew_certificate() {
  // While this node has its place in a cluster, another CA would only part it from the others.
  const bool valid = certificate_.valid();
  const Result<Authority> authority =
      co_await read_authority(client_, settings_.cluster, !valid, effects_.clock, effects_.random);
  signer_.use(std::nullopt);
  if (!authority.ok()) co_return Failure{authority.error()};
  ca_expiry_ = authority->certificates.front().validity.not_after.count();
  if (certificate_.trusts(*authority)) signer_.use(*authority);
  if (!certificate_.due(&*authority)) co_return Status<>();
  const bool foreign = !certificate_.trusts(*authority);
  if (foreign && valid)
    co_return Failure{
        ca_parameter(settings_.cluster) +
        " holds a CA that this cluster does not trust; it will be used when this node's certificate expires"};
  const Result<pki::PrivateKey> key = certificate_.key();
  if (!key.ok()) co_return Failure{key.error()};
  const Result<std::string> made =
      certify(*authority, certificate_.holder(), key->public_key(), kCertificateLife, effects_.clock, effects_.random);
  if (!made.ok()) co_return Failure{made.error()};
  const Status<> written = certificate_.write(*made, authority->bundle());
  if (written.ok()) log_.write(LogLevel::kInfo, "installed a new certificate for this node");
  if (written.ok() && foreign) co_await process_.stop();  // it learns whom to trust when it is started again
  co_return written;
}

Task<void> EtcdNode::keep_certificate() {
  WarnOnce warnings(log_);
  while (!ended_) {
    const Status<> renewed = co_await catch_exceptions(renew_certificate());
    warnings.check("renewing this node's certificate", renewed);
    if (certificate_.valid()) {
      certified_.set();
      co_await certificate_.rest(effects_.loop);
    } else {
      Duration pause = kRetry;
      co_await effects_.loop.sleep(pause);
    }
  }
}

// Returns false unless etcd serves, and would start again by itself: it might not if the marker names another cluster.
bool EtcdNode::can_restart_etcd() const {
  const View& view = agent_.view();
  const bool serves = !own_endpoint().empty() && agent_.status().leader != 0;
  return serves && view.marker && view.record && view.marker->token == view.record->token;
}

// etcd reads whom to trust, and which peers to accept, when it starts.
Task<Status<>> EtcdNode::reload_trust() {
  if (!can_restart_etcd()) co_return Status<>();
  if (!process_.is_outdated()) co_return Status<>();
  std::string purpose = "to load the trusted CAs";
  const Result<bool> restarted = co_await restart_in_turn(std::move(purpose));
  if (!restarted.ok()) co_return Failure{restarted.error()};
  co_return Status<>();
}

// One member restarts at a time, while all of them serve and the others are a quorum. Returns whether this one did.
Task<Result<bool>> EtcdNode::restart_in_turn(std::string purpose) {
  if (!can_restart_etcd()) co_return false;
  const std::string endpoint = client_endpoint(settings_.address);
  const std::string name = kMembershipLock;
  const Result<std::optional<uint64_t>> lease = co_await etcd_.lock(endpoint, name, settings_.instance, kRestartLock);
  if (!lease.ok()) co_return Failure{lease.error()};
  if (!*lease) co_return false;  // it is another's turn
  const bool may = co_await may_be_without_one();
  if (may) {
    log_.write(LogLevel::kInfo, "restarting etcd " + purpose);
    co_await process_.stop();  // the agent starts it
    const Duration end = effects_.loop.clock().monotonic() + std::chrono::seconds(kRestartLock);
    bool back = false;
    while (!back && effects_.loop.clock().monotonic() < end) {
      Duration pause = kRetry;
      co_await effects_.loop.sleep(pause);
      const Result<EtcdStatus> status = co_await etcd_.status(endpoint);
      back = status.ok() && status->leader != 0;
    }
  }
  const Status<> unlocked = co_await etcd_.unlock(endpoint, **lease);
  if (!unlocked.ok())
    log_.write(LogLevel::kWarn,
               "failed to release the lock, which will expire with its lease: " + unlocked.error().message);
  co_return may;
}

Task<void> EtcdNode::follow_upgrades() {
  // With systemd, terrace-etcd-image.service writes this file once the image is pulled.
  const std::string image_file = options_.systemd ? join_path(NodePaths(options_.root).state, "etcd-image.env")
                                                  : join_path(options_.root, "etc/terrace/etcd.env");
  MemberUpgrade upgrade(MemberUpgrade::Parts{effects_.loop, effects_.files, store_, log_, settings_.instance,
                                             image_file, [this] { return agent_.status().version; },
                                             [this] { return restart_in_turn("to upgrade it"); }});
  co_await upgrade.run();
}

Task<void> EtcdNode::keep_etcd_current() {
  WarnOnce warnings(log_);
  while (!ended_) {
    Duration pause = kTrustCheck + std::chrono::duration_cast<Duration>(kTrustCheck * effects_.random.uniform());
    co_await effects_.loop.sleep(pause);
    const Status<> done = co_await catch_exceptions(reload_trust());
    warnings.check("etcd's certificates", done);
  }
}

Task<void> EtcdNode::run() {
  effects_.loop.spawn(keep_certificate());
  if (options_.systemd && effects_.files.exists(options_.root + kUnitsFolder + kEtcdMountUnit)) process_.require_disk();
  monitor_.start(registration_, certificate_, [this] { return start_failure(); });
  co_await certified_;
  forwarder_.start(settings_.endpoint);
  effects_.loop.spawn(activity_.watch(metadata_));
  effects_.loop.spawn(keep_etcd_current());
  effects_.loop.spawn(follow_upgrades());
  effects_.loop.spawn(duties_.keep());
  effects_.loop.spawn(repairer_.run());
  effects_.loop.spawn(alarms_.run());
  effects_.loop.spawn(image_ages_.poll());
  effects_.loop.spawn(registration_.keep());
  effects_.loop.spawn(reboot_lock_.keep());
  effects_.loop.spawn(containers_.run());
  co_await agent_.run();
}

Task<void> EtcdNode::stop() {
  ended_ = true;
  containers_.end();
  agent_.end();
  if (!options_.systemd) co_await process_.stop();
}

// While it serves as a member; a learner refuses what the registry needs.
std::vector<std::string> EtcdNode::own_endpoint() const {
  const View& view = agent_.view();
  if (!view.running || view.serves_privately || agent_.status().member_id == 0 || agent_.status().learner) return {};
  return {client_endpoint(settings_.address)};
}

std::vector<std::string> EtcdNode::own_address() const {
  if (own_endpoint().empty()) return {};
  return {settings_.address};
}

// Empty while etcd responds.
std::string EtcdNode::start_failure() const {
  return agent_.status().member_id == 0 ? process_.start_failure() : "";
}

Task<bool> EtcdNode::may_be_without_one() {
  const std::string endpoint = client_endpoint(settings_.address);
  Result<Cluster> cluster = co_await etcd_.members(endpoint);
  if (!cluster.ok()) co_return false;
  for (Member& each : cluster->members) {
    const std::string other = client_endpoint(each.address);
    const Result<EtcdStatus> status = co_await etcd_.status(other);
    each.healthy = status.ok() && status->leader != 0;
  }
  co_return can_spare_one(cluster->members);
}

std::string EtcdNode::trouble_after_reboot() const {
  const bool serves = !own_endpoint().empty() && agent_.status().leader != 0;
  return serves ? containers_.trouble_after_reboot() : "Its etcd does not serve";
}

Task<bool> EtcdNode::may_reboot_one() {
  if (!containers_.can_spare_one()) co_return false;
  co_return co_await may_be_without_one();
}

// An idle leader's reports may be over a minute old. It first refreshes them, so that they outlast the reboot.
Task<bool> EtcdNode::prepare_reboot() {
  const bool has_fresh_reports = activity_.is_recent();
  activity_.note();
  const bool is_drained = co_await containers_.may_reboot(!monitor_.system().target().empty());
  co_return is_drained&& has_fresh_reports;
}

bool EtcdNode::health(nlohmann::json& document) const {
  const View& view = agent_.view();
  const EtcdStatus& status = agent_.status();
  const bool serves =
      view.running && !view.serves_privately && status.leader != 0 && !status.learner && view.disk_fault.empty();
  document["etcd"] = nlohmann::json{{"action", to_string(agent_.action().kind)},
                                    {"why", agent_.action().why},
                                    {"reason", to_string(agent_.action().reason)},
                                    {"error", start_failure().empty() ? agent_.error() : start_failure()},
                                    {"running", view.running},
                                    {"learner", status.learner},
                                    {"leader", duties_.leads()},
                                    {"has_leader", status.leader != 0},
                                    {"term", status.term},
                                    {"index", status.index},
                                    {"version", status.version}};
  const std::chrono::seconds left = certificate_.left();
  document["certificate"] = nlohmann::json{{"seconds_left", left.count()}};
  const bool has_containers = containers_.health(document);
  const bool has_disks = monitor_.health(document);
  return serves && has_disks && has_containers && left > kCertificateOverdue;
}

void EtcdNode::metrics(Metrics& metrics) const {
  const View& view = agent_.view();
  const EtcdStatus& status = agent_.status();
  metrics.gauge("etcd_running", "Whether etcd runs on this node.", view.running ? 1 : 0);
  metrics.gauge("etcd_has_leader", "Whether etcd knows a leader.", status.leader != 0 ? 1 : 0);
  metrics.gauge("etcd_is_leader", "Whether this node's etcd is the leader.", duties_.leads() ? 1 : 0);
  metrics.gauge("etcd_is_learner", "Whether this node's etcd is a learner.", status.learner ? 1 : 0);
  metrics.gauge("etcd_term", "Raft's term.", static_cast<double>(status.term));
  metrics.gauge("etcd_index", "Raft's index.", static_cast<double>(status.index));
  metrics.gauge("etcd_database_bytes", "Size of etcd's database.", static_cast<double>(status.database_bytes));
  metrics.gauge("etcd_database_bytes_in_use", "The part of etcd's database that is in use.",
                static_cast<double>(status.database_bytes_in_use));
  metrics.counter("membership_changes_total", "Membership changes that this node made.",
                  static_cast<double>(agent_.changes()));
  metrics.gauge("certificate_seconds_left", "Time until this node's certificate expires.",
                static_cast<double>(certificate_.left().count()));
  if (duties_.leads() && duties_.newest_snapshot()) {
    const Duration age = effects_.clock.wall() - *duties_.newest_snapshot();
    metrics.gauge("snapshot_age_seconds", "Age of the newest snapshot, on the leader's node.",
                  std::chrono::duration<double>(age).count());
  }
  const auto label = [](const std::string& role) { return "group=\"" + role + "\""; };
  for (const auto& [role, created] : image_ages_.created())
    metrics.gauge("image_available", "Whether the image that a group launches still exists.", created ? 1 : 0,
                  label(role));
  for (const auto& [role, created] : image_ages_.created()) {
    if (!created) continue;
    metrics.gauge("image_age_seconds", "Age of the image that a group launches.",
                  std::chrono::duration<double>(effects_.clock.wall() - *created).count(), label(role));
  }
  containers_.metrics(metrics);
  monitor_.metrics(metrics);
}

}  // namespace terrace::node
