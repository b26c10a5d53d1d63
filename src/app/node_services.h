// Where the nodes serve applications. Renderings name these places, and no version may take the ports.
#pragma once

#include <cstdint>

namespace terrace::inline app {

inline constexpr int kRolePort = 9977;  // tasks get their AWS credentials there

// The stack https sends requests and health checks to these ports of the workers.
inline constexpr int kProxyPort = 9980;
inline constexpr int kProxyHealthPort = 9981;
inline constexpr uint64_t kMaxRouteTimeout = 4000;  // in seconds: the load balancer's limit

// Where the tasks with a database's URL have the root certificates of RDS.
inline constexpr const char* kDatabaseRootsFile = "/etc/terrace/rds-ca.pem";

}  // namespace terrace::inline app
