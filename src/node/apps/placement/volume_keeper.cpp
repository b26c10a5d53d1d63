#include "node/apps/placement/volume_keeper.h"

#include "base/json_fields.h"
#include "node/apps/tasks/service_update.h"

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

Task<Status<std::string>> VolumeKeeper::observe() {
  const std::string key = kVolumeLedgerObject;
  if (!stored_) {
    const Result<std::optional<StoredObject>, std::string> object = co_await store_.get(key);
    if (!object.ok()) co_return Failure{object.error()};
    stored_ = ledger_ = parse_ledger(*object ? (*object)->body : "");
  }
  const std::set<std::string> gone = co_await gone_instances();
  std::map<std::string, std::string> requests;
  for (const auto& [app, record] : observed_.records()) requests[app] = record.request;
  ledger_ = next_ledger(ledger_, observed_.docker(), gone, requests);
  if (ledger_ == stored_) co_return Status<std::string>();
  const std::string text = ledger_text(ledger_);
  const Status<std::string> written = co_await store_.put(key, text);
  if (written.ok()) stored_ = ledger_;
  co_return written;
}

Task<Status<std::string>> VolumeKeeper::reconcile() {
  if (ledger_.empty()) co_return Status<std::string>();
  const std::vector<const nlohmann::json*> services = observed_.updatable_services();
  for (const nlohmann::json* service : services) {
    std::optional<nlohmann::json> spec = held_spec(policy_, *service, ledger_, observed_.docker().nodes);
    if (!spec) continue;
    const bool is_held = number_at(object_at(*spec, "Labels"), kHeldLabel) > 0;
    log_.write(LogLevel::kInfo, text_at(*spec, "Name") + (is_held ? " is pinned to the nodes that have its volumes"
                                                                  : " may start on another node"));
    const Status<std::string> updated = co_await update_service(docker_, *service, std::move(*spec));
    if (!updated.ok()) co_return updated;
  }
  co_return Status<std::string>();
}

Task<Result<NodeVolumes, std::string>> VolumeKeeper::read_all_volumes() {
  const std::string key = kRepairsObject;
  const Result<std::optional<StoredObject>, std::string> object = co_await store_.get(key);
  if (!object.ok()) co_return Failure{object.error()};
  NodeVolumes volumes = volumes_by_instance(ledger_, observed_.docker());
  if (!*object) co_return volumes;
  Result<RepairRecord, std::string> record = parse_repair_record((*object)->body);
  if (!record.ok()) co_return Failure{record.error()};
  for (auto& [instance, names] : record->volumes) volumes[instance].merge(names);
  co_return volumes;
}

}  // namespace terrace::node
