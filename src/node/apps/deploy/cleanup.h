// Removes what an application no longer needs, from Docker and from the bucket. Volumes always stay.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "aws/client.h"
#include "node/swarm/docker_engine.h"
#include "records/storage/bucket_store.h"

namespace terrace::node {

// Removes the application's services and networks.
Task<Status<>> remove_stack(DockerEngine& docker, std::string app);
Task<Status<>> remove_services(DockerEngine& docker, std::vector<std::string> ids);

// Removes the services that are not among `kept`. Then removes the networks, configs and secrets that no service uses.
Task<Status<>> prune_stack(DockerEngine& docker, std::string app, std::vector<std::string> kept);

// Deletes versions from the bucket, except the last ten and `kept`.
Task<Status<>> prune_versions(aws::Client& client, BucketStore& store, std::string app, std::set<std::string> kept);

}  // namespace terrace::node
