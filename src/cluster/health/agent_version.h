// The one check of the agents' version. This terrace works next to its own agents and those of 0.4.0.
#pragma once

#include "cluster/cluster.h"
#include "cluster/cluster_directory.h"
#include "cluster/plans.h"
#include "records/apps_report.h"

namespace terrace::cluster {

// Fails if the report is recent, and of an agent before 0.4.0. An earlier report does not tell which agents run now.
Status<> require_supported_agents(const Cluster& cluster, const AppsReport& report);

// The same for plans that upload an agent, which would run next to the present ones. Only warns if the report can't
// tell, because a cluster without a leader may need these plans.
Result<Diagnostics> check_agent_upload(Directory& directory, const Plans& plans);

}  // namespace terrace::cluster
