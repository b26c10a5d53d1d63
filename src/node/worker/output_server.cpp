#include "node/worker/output_server.h"

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/encoding.h"
#include "base/file_system.h"
#include "base/json_fields.h"
#include "node/apps/tasks/ticket_reader.h"
#include "node/worker/output_file.h"

namespace terrace::node {

namespace {

bool keeps_all_output(const nlohmann::json& container) {
  const nlohmann::json& logging = object_at(object_at(container, "HostConfig"), "LogConfig");
  const nlohmann::json& options = object_at(logging, "Config");
  nlohmann::json wanted = options;  // may have further defaults of the node
  wanted.update(output_log_options());
  return text_at(logging, "Type") == "local" && options == wanted;
}

OutputPage page_of_container(const nlohmann::json& container, const Clock& clock, const std::string& root,
                             const OutputTicket& ticket) {
  using enum OutputPage::Rest;
  if (!keeps_all_output(container)) return {kLost, "The task's log has settings that drop output."};
  const nlohmann::json& state = object_at(container, "State");
  const std::string status = text_at(state, "Status");
  // It has failed to start, or is about to start.
  if (status == "created") return {text_at(state, "Error").empty() ? kNotYet : kNothing};
  const bool has_ended = status == "exited";
  const std::string path =
      fmt::format("var/lib/docker/containers/{}/local-logs/container.log", text_at(container, "Id"));
  OutputPage page = read_output_file(join_path(root, path), ticket.position, has_ended, ticket.takes_raw);
  // Docker does not sync the file.
  const Duration booted = clock.wall() - clock.monotonic();
  if (page.rest == kNothing && aws::parse_timestamp(text_at(state, "FinishedAt")).value_or(Duration{0}) < booted) {
    page.rest = kLost;
    page.why = "The task's node has restarted, and may have lost the end of the output.";
  }
  return page;
}

}  // namespace

Task<OutputPage> container_output(DockerEngine& docker, const Clock& clock, std::string root, OutputTicket ticket) {
  const std::string path = "/containers/" + percent_encode(ticket.container) + "/json";
  const DockerEngine::Response container = co_await docker.get(path);
  if (container.ok()) co_return page_of_container(*container, clock, root, ticket);
  if (container.error().status == 404)
    co_return OutputPage{OutputPage::Rest::kLost, "The task's container is removed."};
  co_return OutputPage{OutputPage::Rest::kUnreachable,
                       fmt::format("Docker fails on the task's node: {}.", container.error().message)};
}

Task<Page> serve_output(DockerEngine& docker, const Clock& clock, std::string root, EtcdClient& etcd,
                        std::vector<std::string> endpoints, PageRequest asked) {
  const Result<OutputTicket, Page> ticket = co_await read_ticket<OutputTicket>(etcd, endpoints, kOutputTickets, asked);
  if (!ticket.ok()) co_return ticket.error();
  OutputPage page = co_await container_output(docker, clock, std::move(root), *ticket);
  if (ticket->takes_raw) co_return Page{200, "application/octet-stream", raw_text(page)};
  co_return Page{200, "application/json", records::to_text(std::move(page))};
}

}  // namespace terrace::node
