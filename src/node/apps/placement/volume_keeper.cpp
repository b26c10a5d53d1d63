#include "node/apps/placement/volume_keeper.h"

#include "node/apps/tasks/service_update.h"
#include "node/docker/labels.h"

namespace terrace::node {

// Without a listing no instance counts as gone.
Task<std::set<std::string>> VolumeKeeper::gone_instances() {
  if (ledger_.empty()) co_return std::set<std::string>();
  const ClusterGroups::Listed listing = co_await groups_.list(kIdleListingAge);
  if (!listing.ok()) co_return std::set<std::string>();
  std::set<std::string> unlisted = GoneInstances::unlisted(ledger_, **listing);
  std::set<std::string> terminated = co_await groups_.terminated(std::move(unlisted));
  co_return gone_.observe(policy_, ledger_, **listing, std::move(terminated));
}

Task<Status<>> VolumeKeeper::observe(std::function<bool(const VolumeHome&)> can_return) {
  if (!stored_.is_loaded()) {
    const Status<> loaded = co_await stored_.load();
    if (!loaded.ok() && loaded.error().code == Error::kDamaged) is_loaded_ = false;
    if (!loaded.ok()) co_return loaded;
    // After a failed write, this node knows more than the bucket.
    if (!std::exchange(is_loaded_, true))
      ledger_ = stored_.has_existed() ? stored_.value() : ledger_from_holds(observed_.docker());
  }
  const std::set<std::string> gone = co_await gone_instances();
  std::map<std::string, std::string> requests;
  for (const auto& [app, record] : observed_.records()) requests[app] = record.request;
  ledger_ = next_ledger(ledger_, observed_.docker(), gone, requests, can_return);
  if (ledger_ == stored_.value()) co_return Status<>();
  co_return co_await stored_.update(ledger_);
}

Task<Status<>> VolumeKeeper::replace(VolumeLedger ledger) {
  ledger_ = std::move(ledger);
  return stored_.update(ledger_);
}

Task<Status<>> VolumeKeeper::reconcile() {
  if (ledger_.empty()) co_return Status<>();
  const std::vector<const Service*> services = observed_.updatable_services();
  for (const Service* service : services) {
    std::optional<nlohmann::json> spec = held_spec(policy_, *service, ledger_, observed_.docker().nodes);
    if (!spec) continue;
    const bool is_held = label_number(parse_service_spec(*spec).labels, kHeldLabel) > 0;
    log_.write(LogLevel::kInfo, service->full_name + (is_held ? " is pinned to the nodes that have its volumes"
                                                              : " may start on another node"));
    const Status<> updated = co_await update_service(docker_, *service, std::move(*spec));
    if (!updated.ok()) co_return updated;
  }
  co_return Status<>();
}

Task<Result<NodeVolumes>> VolumeKeeper::read_all_volumes() {
  Result<Stored<RepairRecord>> repairs = co_await kRepairs.read(store_);
  if (!repairs.ok()) co_return Failure{repairs.error()};
  NodeVolumes volumes = volumes_by_instance(ledger_, observed_.docker());
  if (!repairs->value) co_return volumes;
  for (auto& [instance, names] : repairs->value->volumes) volumes[instance].merge(names);
  co_return volumes;
}

}  // namespace terrace::node
