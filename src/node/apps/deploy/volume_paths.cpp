#include "node/apps/deploy/volume_paths.h"

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/file_system.h"
#include "node/apps/tasks/tickets.h"
#include "node/swarm/swarm_documents.h"
#include "records/cluster/node_condition.h"

namespace terrace::node {

Task<Result<std::optional<ContainerVolumes>>> ask_volume_paths(Network& network, SwarmNode node,
                                                               std::string container) {
  HttpRequest request;
  request.url = fmt::format("http://{}:{}{}?container={}", node.advertised_address(), kExporterPort, kVolumePathsPath,
                            percent_encode(container));
  request.connect_timeout = std::chrono::seconds(2);
  request.timeout = std::chrono::seconds(20);
  request.use_proxy = false;
  request.max_body_bytes = 64U << 10U;
  const HttpResult response = co_await network.send(std::move(request));
  const std::string subject = "the node " + node.display_name();
  if (!response.ok()) co_return Failure{subject + " does not respond"};
  if (response->status == 404) co_return std::optional<ContainerVolumes>();
  if (response->status != 200) co_return Failure{subject + " fails: " + one_line(response->body)};
  const Result<ContainerVolumes> volumes = from_text<ContainerVolumes>(response->body);
  if (!volumes.ok()) co_return Failure{subject + " has sent an invalid response"};
  ContainerVolumes clean{{}, volumes->check};
  for (const auto& [path, has_files] : volumes->paths) clean.paths[clean_path("/" + path)] |= has_files;
  co_return std::optional(std::move(clean));
}

}  // namespace terrace::node
