// Brings a deploy's images to the nodes before it changes a service, because Docker stops an old task before it pulls
// the image of the new one (moby#24447). A pull is a service of its own, whose task can't start. Docker has all of its
// state, so a new leader goes on with it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "app/composition.h"
#include "app/registry/logins.h"
#include "base/loop.h"
#include "docker/docker_view.h"
#include "node/apps/deploy/deployment_error.h"
#include "node/swarm/docker_engine.h"
#include "records/apps/apps.h"

namespace terrace::node {

// From the creation of a pull that has failed to that of the next one.
inline constexpr Duration kPullRetryInterval = std::chrono::seconds(15);

// Returns whether the rollout is a deploy that has yet to change a service. No kind of rollback is one.
bool may_pull_first(const DesiredApp& desired, const AppRecord& record, const AppVersion& version);

// Returns the specs of the pulls: one for each node and new image of the running tasks that stop first.
std::vector<nlohmann::json> needed_pulls(const std::string& app, const AppRecord& record, const AppVersion& version,
                                         const Composition& composition, const DockerView& docker);

// Returns the spec of a pull whose container shows the VOLUMEs of a service's image, or nullopt if no node is ready. It
// is on a node that is likely to need the image anyway.
std::optional<nlohmann::json> inspecting_pull(const std::string& app, const AppRecord& record,
                                              const AppVersion& version, const std::string& name,
                                              const AppService& service, const DockerView& docker);

// Returns the spec of a service that makes a node pull an image. Pulls with the same `owner`, image and node are one.
nlohmann::json pull_spec(const std::string& owner, const Labels& labels, const std::string& image,
                         const SwarmNode& node);

// Returns what a command waits for. `error` is that of the last attempt, if there was one.
std::string pull_text(const SwarmNode& node, const std::string& service, const std::string& error);

// A pull does not count while its node takes no tasks.
struct PullProgress {
  std::string waiting = {};                       // for which pull; empty if all have ended
  std::string failure = {};                       // why a node lacks its image
  std::vector<std::string> lost = {};             // the ids of the pulls that have ended without a result
  std::map<std::string, std::string> stuck = {};  // the errors of those that must begin again, by id

  bool needs_only_time() const { return !waiting.empty() && failure.empty() && lost.empty() && stuck.empty(); }
};
// `now` is wall time.
PullProgress pull_progress(const std::string& app, const AppRecord& record, const DockerView& docker, Duration now);

// Creates the pulls that Docker lacks or that are stuck, and waits a moment for them. The error is retryable while one
// goes on. Returns their services and tasks.
Task<Result<DockerView, DeploymentError>> pull_images(Loop& loop, DockerEngine& engine, std::string app,
                                                      AppRecord record, std::vector<nlohmann::json> specs,
                                                      Logins logins, std::vector<SwarmNode> nodes);

// Returns the ids of the pulls that no rollout waits for.
std::vector<std::string> unwanted_pulls(const AppRecords& records, const DockerView& docker);

}  // namespace terrace::node
