// What an Auto Scaling group has beyond its own attributes: instances to wait for, what sends them traffic, a warm
// pool, refreshes.
#pragma once

#include "aws/types/common.h"

namespace terrace::aws::types {

// Waits until as many instances are in service, and healthy behind load balancers, as are wanted. AWS repeats a launch
// that failed, so the wait reports it and goes on. A wait that does not succeed is deferred.
Task<bool> wait_for_capacity(Context& context);

// Leaves the wait to the next apply: the state gets wait_for_capacity_timeout = "0", which the next plan updates.
void defer_capacity_wait(Context& context);
// Whether this update is the one that a deferred wait has caused.
bool resumes_capacity_wait(const Context& context);
// Whether `group`, as AWS describes it, may lack instances that a create has to wait for.
bool may_lack_capacity(const Context& context, const Json& group);

// Takes the group down to no instances, protected ones included, and waits until the last one is gone.
Task<bool> drain_group(Context& context);

// Attaches and detaches load balancers, target groups and other sources of traffic as planned.
Task<bool> update_traffic(Context& context);

// Makes the warm pool as planned, or deletes it where none is planned.
Task<bool> put_warm_pool(Context& context);

// Has AWS replace the group's instances where the configuration wants that after such a change; `update` is what
// UpdateAutoScalingGroup was called with.
Task<bool> refresh_instances(Context& context, const Json& update);

}  // namespace terrace::aws::types
