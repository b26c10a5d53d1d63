// The labels that Docker and the agents put on Docker's objects. Those that users write are in compose/.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace terrace::inline docker {

using Labels = std::map<std::string, std::string>;

// Docker's own.
inline constexpr const char* kStackLabel = "com.docker.stack.namespace";
inline constexpr const char* kTaskIdLabel = "com.docker.swarm.task.id";  // these three of a container
inline constexpr const char* kServiceIdLabel = "com.docker.swarm.service.id";
inline constexpr const char* kServiceNameLabel = "com.docker.swarm.service.name";
inline constexpr const char* kAnonymousLabel = "com.docker.volume.anonymous";

// Labels of an application's services.
inline constexpr const char* kVersionLabel = "terrace.version";
inline constexpr const char* kDeployLabel = "terrace.deploy";
inline constexpr const char* kFingerprintLabel = "terrace.fingerprint";  // only if a deploy may spare the service
inline constexpr const char* kLoginLabel = "terrace.login";              // the id of its registry login
// What the registry said in place of serving the service's image.
inline constexpr const char* kRegistryErrorLabel = "terrace.registry-error";
// The replicas that a service had before a restore or a move stopped it. A deploy removes the label.
inline constexpr const char* kStoppedLabel = "terrace.stopped";
// Marks a service that an operator has stopped. A global one also gets the constraint, which no node meets.
inline constexpr const char* kOffLabel = "terrace.off";
inline constexpr const char* kOffConstraint = "node.labels.terrace.off == true";
// The replicas that a service had before rebalancing began to move a task. A deploy removes the label.
inline constexpr const char* kMovingLabel = "terrace.moving";
// Marks a migration or a scheduled service. It has no replica in Docker, and is the pattern of its runs.
inline constexpr const char* kIdleLabel = "terrace.idle";
// The number of constraints that hold a service with its volumes. They are its last ones.
inline constexpr const char* kHeldLabel = "terrace.held";
// The port of the lock of a service with data, or 0 if its tasks may share a node.
inline constexpr const char* kLockLabel = "terrace.lock";
// Marks a service whose tasks Docker may give up. The leader starts them again, unless they have ended by themselves.
inline constexpr const char* kSupervisedLabel = "terrace.supervised";
inline constexpr const char* kStatedRestart = "stated";  // its value if the file has `restart`
inline constexpr const char* kDefaultRestart = "default";
// The replicas of a supervised service that have all ended by themselves with 0. A deploy that runs it removes the
// label.
inline constexpr const char* kDoneLabel = "terrace.done";
// The TCP ports of a service's `expose`, separated by spaces.
inline constexpr const char* kExposeLabel = "terrace.expose";
// How often a migration is run again after it has failed.
inline constexpr const char* kRetriesLabel = "terrace.retries";
// Marks a service that is stopped before the others: see services_that_finish().
inline constexpr const char* kFinishesLabel = "terrace.finishes";
// A counter that changes a spec. Docker ignores an update to the spec that it is working on.
inline constexpr const char* kNudgesLabel = "terrace.nudges";

// Marks a run's service and container.
inline constexpr const char* kRunLabel = "terrace.run";
// Marks a run that copies or deletes the volumes of an application. It leaves no data of its own.
inline constexpr const char* kDataRunLabel = "terrace.data-run";

// Labels of containers.
inline constexpr const char* kRestartLabel = "terrace.restart";  // its mark in Restarts
inline constexpr const char* kPauseLabel = "terrace.pause";      // a backup's longest pause, in seconds
inline constexpr const char* kCredentialsLabel = "terrace.credentials";

// "true" on a node that is paused while its public services move to other nodes.
inline constexpr const char* kHandoverLabel = "handover";

// Begins the label that the nodes of a service's replicas share. Its hold names it.
inline constexpr const char* kHoldLabelPrefix = "terrace.nodes.";

// A missing label reads as an empty string, or as 0.
std::string label_text(const Labels& labels, const std::string& name);
uint64_t label_number(const Labels& labels, const std::string& name);

}  // namespace terrace::inline docker
