#include "cluster/etcd/etcd_data.h"

#include <algorithm>

#include "aws/objects.h"
#include "cluster/etcd/etcd_versions.h"
#include "node/etcd/documents.h"

namespace terrace::cluster {

namespace {

bool is_named_by_cluster(const HealthFacts& facts, const Node& node) {
  // A member has no name until it has started once.
  const auto is_member = [&](const node::MemberReport& each) {
    return each.member.name.empty() ? each.member.address == node.private_address : each.member.name == node.id;
  };
  return (facts.marker && facts.marker->seed == node.id) ||
         (facts.etcd && std::ranges::any_of(facts.etcd->members, is_member)) ||
         std::ranges::count(facts.machines, node.id, &node::Machine::id) > 0;
}

}  // namespace

Task<Result<EtcdData, aws::ApiError>> read_etcd_data(aws::Backend& backend, std::string bucket,
                                                     const HealthFacts& facts) {
  EtcdData data;
  const Group* group = facts.group("etcd");
  if (group == nullptr || !facts.has(Unreadable::Part::kEtcd) || !facts.has(Unreadable::Part::kMachines))
    co_return data;
  std::set<std::string> keys;
  for (const char* each : {kEtcdConfiguration, node::kMarkerKey, node::kReportPrefix}) {
    const std::string prefix = each;
    const Result<std::vector<std::string>, aws::ApiError> listed = co_await aws::list_objects(backend, bucket, prefix);
    if (!listed) co_return Failure<aws::ApiError>{listed.error()};
    keys.insert(listed->begin(), listed->end());
  }
  // A missing report proves nothing in a bucket that was deleted or emptied.
  if (!keys.contains(kEtcdConfiguration)) co_return data;
  const bool has_marker = keys.contains(node::kMarkerKey);
  const bool has_reports =
      std::ranges::any_of(keys, [](const std::string& key) { return key.starts_with(node::kReportPrefix); });
  data.is_blank = !facts.etcd && !has_marker && !facts.machines_stored_s && !has_reports;
  const bool is_marker_damaged = has_marker && !facts.marker;
  const bool are_reports_lost = !has_reports && !data.is_blank;
  if (!facts.etcd && (is_marker_damaged || are_reports_lost)) co_return data;

  for (const Node& node : group->nodes) {
    if (is_named_by_cluster(facts, node)) continue;
    const std::string key = node::report_key(node.id);
    const Result<std::optional<aws::StoredObject>, aws::ApiError> object =
        co_await aws::read_object(backend, bucket, key);
    if (!object) co_return Failure<aws::ApiError>{object.error()};
    if (object->has_value()) {
      const Result<node::Report, std::string> report = node::parse_report((*object)->body);
      if (!report.ok() || report->has_data) continue;
    }
    data.empty_nodes.insert(node.id);
  }
  co_return data;
}

}  // namespace terrace::cluster
