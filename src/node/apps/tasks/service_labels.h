// The labels that the swarm leader gives the services of an application.
#pragma once

namespace terrace::node {

inline constexpr const char* kStackLabel = "com.docker.stack.namespace";  // Docker's own
inline constexpr const char* kTaskIdLabel = "com.docker.swarm.task.id";   // Docker's own, of a container
inline constexpr const char* kVersionLabel = "terrace.version";
inline constexpr const char* kDeployLabel = "terrace.deploy";
inline constexpr const char* kFingerprintLabel = "terrace.fingerprint";  // only of services with local volumes
inline constexpr const char* kRestartLabel = "terrace.restart";          // of a container: its mark in Restarts
// Of a service that has no replicas during a restore or a move, with their number before. A deploy removes it.
inline constexpr const char* kStoppedLabel = "terrace.stopped";
// Of a migration or a scheduled service. It has no replica in Docker, and is the pattern of its runs.
inline constexpr const char* kIdleLabel = "terrace.idle";

}  // namespace terrace::node
