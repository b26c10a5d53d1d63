// The verdict on a cluster's health, with all that an operator can see. `status`, `dashboard`, `etcd status`, `up` and
// `selftest` use it.
#pragma once

#include "cluster/health/health_facts.h"
#include "node/health/verdict.h"

namespace terrace::cluster {

using node::has_recent_etcd_report;
using node::HealthState;
using node::kDataLost;
using node::node_stages;
using node::NodeStage;
using node::Problem;
using node::Verdict;

Verdict judge_health(const HealthFacts& facts);

}  // namespace terrace::cluster
