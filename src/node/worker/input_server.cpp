#include "node/worker/input_server.h"

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "docker/task_input.h"
#include "node/apps/tasks/ticket_reader.h"
#include "node/apps/tasks/tickets.h"
#include "node/swarm/swarm_documents.h"
#include "node/worker/input_files.h"

namespace terrace::node {

namespace {

using InputOutcome = InputAnswer::Outcome;

constexpr Duration kInputPageTimeout = std::chrono::seconds(15);
constexpr Duration kInputPruneInterval = std::chrono::minutes(10);

InputAnswer input_answer(const Status<>& done) {
  if (done.ok()) return {InputOutcome::kDone};
  return {InputOutcome::kFailed,
          fmt::format("The task's node can't change the input's file: {}. To check the node, run \"terrace status\".",
                      done.error().message)};
}

InputAnswer input_answer(const DockerError& error) {
  return {error.status == 404 ? InputOutcome::kFailed : InputOutcome::kUnreachable,
          fmt::format("Docker fails on the task's node: {}.", error.message)};
}

// Returns an empty string if the container has none.
std::string input_folder(const nlohmann::json& container) {
  for (const nlohmann::json& mount : list_at(container, "Mounts")) {
    if (text_at(mount, "Destination") == kInputMount && text_at(mount, "Type") == "volume")
      return text_at(mount, "Source");
  }
  return "";
}

Task<InputAnswer> append_page(Network& network, InputTicket ticket, std::string name, std::string folder) {
  const InputRequest& asked = ticket.request;
  if (asked.size == 0) co_return input_answer(append_input(folder, asked.position, ""));
  HttpRequest request;
  request.url = fmt::format("http://{}:{}{}?ticket={}", ticket.leader, kExporterPort, kInputPagePath, name);
  request.connect_timeout = request.timeout = kInputPageTimeout;
  request.use_proxy = false;
  request.max_body_bytes = kInputPage.max_bytes + 1;
  const HttpResult page = co_await network.send(std::move(request));
  if (!page.ok() || page->status != 200 || page->body.size() != asked.size)
    co_return InputAnswer{InputOutcome::kUnreachable,
                          "The task's node does not get it from the swarm leader. To see why, run \"terrace status\"."};
  co_return input_answer(append_input(folder, asked.position, page->body));
}

Task<InputAnswer> start_with_input(DockerEngine& docker, nlohmann::json container, std::string folder, uint64_t size) {
  const std::string path = "/images/" + text_at(container, "Image") + "/json";
  const DockerEngine::Response image = co_await docker.get(path);
  if (!image.ok()) co_return input_answer(image.error());
  const std::vector<std::string> command =
      command_after_input(object_at(container, "Config"), object_at(*image, "Config"));
  if (command.empty())
    co_return InputAnswer{InputOutcome::kFailed, "Neither the service nor its image has a command. Add one after --."};
  co_return input_answer(release_input(folder, size, command));
}

Task<InputAnswer> take_input_step(DockerEngine& docker, Network& network, InputTicket ticket, std::string name) {
  using Step = InputRequest::Step;
  const std::string path = "/containers/" + percent_encode(ticket.container) + "/json";
  const DockerEngine::Response container = co_await docker.get(path);
  if (!container.ok()) co_return input_answer(container.error());
  const std::string folder = input_folder(*container);
  if (folder.empty()) co_return InputAnswer{InputOutcome::kFailed, "The task has no volume for its input."};
  const Step step = ticket.request.step;
  if (step == Step::kDelete) {
    const Result<bool> is_unread = delete_input(folder);
    if (!is_unread.ok()) co_return input_answer(Status<>(Failure{is_unread.error()}));
    co_return InputAnswer{*is_unread ? InputOutcome::kUnread : InputOutcome::kDone};
  }
  if (step == Step::kStart && is_input_released(folder)) co_return InputAnswer{InputOutcome::kDone};
  if (text_at(object_at(*container, "State"), "Status") == "exited")
    co_return InputAnswer{InputOutcome::kFailed, "The task has been stopped."};
  if (step == Step::kStart) co_return co_await start_with_input(docker, *container, folder, ticket.request.position);
  co_return co_await append_page(network, ticket, name, folder);
}

}  // namespace

Task<Page> serve_input(DockerEngine& docker, Network& network, EtcdClient& etcd, std::vector<std::string> endpoints,
                       PageRequest asked) {
  const Result<InputTicket, Page> ticket = co_await read_ticket<InputTicket>(etcd, endpoints, kInputTickets, asked);
  if (!ticket.ok()) co_return ticket.error();
  const std::string name = percent_encode(asked.query["ticket"]);
  InputAnswer answer = co_await take_input_step(docker, network, *ticket, name);
  co_return Page{200, "application/json", records::to_text(std::move(answer))};
}

Task<void> prune_input_volumes(Loop& loop, DockerEngine& docker) {
  const std::string path = docker_path("/volumes/prune", {{"label", {kInputVolumeLabel}}});
  const nlohmann::json no_body;
  while (true) {
    co_await loop.sleep(kInputPruneInterval);
    (void)co_await docker.post(path, no_body);  // or else the next time
  }
}

}  // namespace terrace::node
