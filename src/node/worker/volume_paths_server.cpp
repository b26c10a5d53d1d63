#include "node/worker/volume_paths_server.h"

#include "app/versions/start_checks.h"
#include "base/encoding.h"
#include "base/file_system.h"
#include "base/json_fields.h"
#include "node/apps/tasks/tickets.h"
#include "node/worker/inventory.h"

namespace terrace::node {

// The status is never 404, by which the leader knows the agent of 0.4.0.
Task<Page> serve_volume_paths(DockerEngine& docker, PageRequest asked) {
  const std::string id = asked.query["container"];
  const std::string path = "/containers/" + percent_encode(id) + "/json";
  const DockerEngine::Response container = co_await docker.get(path);
  if (id.empty() || !container.ok() || text_at(*container, "Id") != id)
    co_return Page{503, "text/plain", "its Docker does not show the container"};
  std::set<std::string> stated;
  for (const nlohmann::json& mount : list_at(object_at(*container, "HostConfig"), "Mounts"))
    stated.insert(clean_path(text_at(mount, "Target")));
  ContainerVolumes volumes{{}, image_check_in(object_at(*container, "Config"))};
  for (const nlohmann::json& mount : list_at(*container, "Mounts")) {
    const std::string target = clean_path(text_at(mount, "Destination"));
    if (text_at(mount, "Type") == "volume" && !stated.contains(target))
      volumes.paths[target] = may_have_data(text_at(mount, "Source"));
  }
  co_return Page{200, "application/json", records::to_text(std::move(volumes))};
}

}  // namespace terrace::node
