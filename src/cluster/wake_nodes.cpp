#include "cluster/wake_nodes.h"

#include "base/json_fields.h"
#include "node/runtime/activity.h"

namespace terrace::cluster {

void wake_etcd_nodes(const Cluster& cluster) {
  if (cluster.backend == nullptr) return;
  aws::Client& client = cluster.aws().client();
  aws::CallOptions options;
  options.max_attempts = 2;
  nlohmann::json query{{"AutoScalingGroupNames", nlohmann::json::array({cluster.values.name + "-etcd"})}};
  const aws::ApiResult listed =
      cluster.loop.run(client.call("autoscaling", "DescribeAutoScalingGroups", std::move(query), options));
  if (!listed.ok()) return;
  nlohmann::json params;
  for (const nlohmann::json& group : list_at(*listed, "AutoScalingGroups")) {
    for (const nlohmann::json& instance : list_at(group, "Instances")) {
      // One id that EC2 does not know yet would fail the whole request.
      if (text_at(instance, "LifecycleState").starts_with("Pending")) continue;
      params["Resources"].push_back(text_at(instance, "InstanceId"));
    }
  }
  if (params.is_null()) return;
  params["Tags"].push_back({{"Key", node::kWakeTag}, {"Value", cluster.random.uuid()}});
  (void)cluster.loop.run(client.call("ec2", "CreateTags", std::move(params), options));
}

}  // namespace terrace::cluster
