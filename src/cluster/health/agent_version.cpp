#include "cluster/health/agent_version.h"

#include <fmt/format.h>

#include "cluster/health/health_facts.h"
#include "records/catalog.h"

namespace terrace::cluster {

namespace {

constexpr const char* kWayUp =
    "Upgrade with terrace 0.4.0 (commit dd200da5) first. With that program, run \"terrace upgrade\", \"terrace up "
    "existing\", and \"terrace roll\" for each role. If this terrace has upgraded the directory already, first restore "
    "its files from git.";

// Agents report no version. 0.4.0 is the first that reports this feature.
bool is_before_0_4(const AppsReport& report) {
  return !report.time.empty() && !report.features.contains("cancel");
}

bool uploads_agent(const plan::Plan& plan, const plan::ResourceChange& change) {
  const auto& address = plan.resource_of(change).address;
  return address.type == "aws_s3_object" && address.name == "agent" && change.action != plan::Action::kNoOp &&
         !change.after.is_null();
}

}  // namespace

Status<> require_supported_agents(const Cluster& cluster, const AppsReport& report) {
  if (!is_before_0_4(report) || !is_recent_report(report.time, cluster.aws_time())) return {};
  return refuse("The cluster's agents are too old for this terrace",
                fmt::format("The swarm leader has an agent from before 0.4.0. {}", kWayUp));
}

Result<Diagnostics> check_agent_upload(Directory& directory, const Plans& plans) {
  Diagnostics diagnostics;
  if (!any_change(plans, uploads_agent) || !directory.was_created("s3")) return diagnostics;
  TRY(directory.connect());
  const Cluster& cluster = directory.cluster();
  const Stored<AppsReport> stored = TRY(unless_no_bucket(cluster.read(kAppsReport, IfDamaged::kNoValue)));
  const AppsReport report = stored.value.value_or(AppsReport());
  TRY(require_supported_agents(cluster, report));
  const bool is_damaged = !stored.value && !stored.object.etag.empty();
  if (is_damaged || is_before_0_4(report)) {
    diagnostics.warning("The cluster's agents may be too old for this terrace",
                        fmt::format("The swarm's last report is {}. If nodes still have such an agent, stop here. {}",
                                    is_damaged ? "damaged, and may be of an agent from before 0.4.0"
                                               : "from " + report.time + ", and of an agent from before 0.4.0",
                                    kWayUp));
  }
  return diagnostics;
}

}  // namespace terrace::cluster
