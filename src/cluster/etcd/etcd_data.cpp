#include "cluster/etcd/etcd_data.h"

#include <algorithm>

#include "cluster/etcd/etcd_versions.h"

namespace terrace::cluster {

namespace {

bool is_named_by_cluster(const HealthFacts& facts, const Node& node) {
  // A member has no name until it has started once.
  const auto is_member = [&](const MemberReport& each) {
    return each.member.name.empty() ? each.member.address == node.private_address : each.member.name == node.id;
  };
  return (facts.marker && facts.marker->seed == node.id) ||
         (facts.etcd && std::ranges::any_of(facts.etcd->members, is_member)) ||
         std::ranges::count(facts.machines, node.id, &Machine::id) > 0;
}

}  // namespace

Result<EtcdData> read_etcd_data(const Cluster& cluster, const HealthFacts& facts) {
  EtcdData data;
  const Group* group = facts.group("etcd");
  if (group == nullptr || !facts.has(Unreadable::Part::kEtcd) || !facts.has(Unreadable::Part::kMachines)) return data;
  std::set<std::string> keys;
  const std::string action = "Reading the reports of the etcd nodes";
  for (const std::string& prefix : {std::string(kEtcdConfiguration), kMarker.key, kMemberReport.prefix()}) {
    const std::vector<std::string> listed =
        TRY(in_step(action, unless_no_bucket(cluster.loop.run(cluster.bucket->list_keys(prefix)))));
    keys.insert(listed.begin(), listed.end());
  }
  // A missing report proves nothing in a bucket that was deleted or emptied.
  if (!keys.contains(kEtcdConfiguration)) return data;
  const bool has_marker = keys.contains(kMarker.key);
  const bool has_reports =
      std::ranges::any_of(keys, [](const std::string& key) { return key.starts_with(kMemberReport.prefix()); });
  data.is_blank = !facts.etcd && !has_marker && !facts.machines_stored_s && !has_reports;
  const bool is_marker_damaged = has_marker && !facts.marker;
  const bool are_reports_lost = !has_reports && !data.is_blank;
  if (!facts.etcd && (is_marker_damaged || are_reports_lost)) return data;

  for (const Node& node : group->nodes) {
    if (is_named_by_cluster(facts, node)) continue;
    const Stored<Report> report = TRY(cluster.read(kMemberReport.of(node.id), IfDamaged::kNoValue));
    if (!report.object.etag.empty() && (!report.value || report.value->has_data)) continue;
    data.empty_nodes.insert(node.id);
  }
  return data;
}

}  // namespace terrace::cluster
