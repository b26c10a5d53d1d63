#include "node/apps/output/output_relay.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/try.h"
#include "docker/labels.h"
#include "node/runtime/background_task.h"
#include "node/swarm/swarm_documents.h"
#include "records/catalog.h"
#include "records/cluster/node_condition.h"

namespace terrace::node {

namespace {

constexpr Duration kOutputPageLifetime = std::chrono::minutes(2);
constexpr Duration kNextRequestTime = std::chrono::seconds(2);
constexpr Duration kNextRequestPause = std::chrono::milliseconds(30);
constexpr int kOutputTicketSeconds = 60;
constexpr Duration kOutputConnectTimeout = std::chrono::seconds(2);
constexpr Duration kOutputResponseTimeout = std::chrono::seconds(20);

OutputPage unreachable_output(const std::string& why) {
  return {OutputPage::Rest::kUnreachable, why + ". To see why, run \"terrace status\"."};
}

}  // namespace

Result<OutputSource, OutputPage> find_output(const DockerView& docker, const std::string& app, const std::string& run) {
  using enum OutputPage::Rest;
  if (docker.nodes.empty()) return Failure{unreachable_output("The swarm leader has not read the tasks yet")};
  const auto service = std::ranges::find(docker.services, Run{app, run, ""}.name(), &Service::full_name);
  const auto task = service == docker.services.end() || !service->labels.contains(kRunLabel)
                        ? docker.tasks.end()
                        : std::ranges::find(docker.tasks, service->id, &SwarmTask::service_id);
  if (task == docker.tasks.end())
    return Failure{OutputPage{kLost, "Docker no longer has the task. It is kept for an hour, unless it is stopped."}};
  if (task->container_id.empty() && task->state == TaskState::kRejected) return Failure{OutputPage{kNothing}};
  if (task->container_id.empty()) return Failure{unreachable_output("The task's node has reported no container")};
  const auto node = std::ranges::find(docker.nodes, task->node_id, &SwarmNode::id);
  if (node == docker.nodes.end()) return Failure{OutputPage{kLost, "The task's node has left the swarm."}};
  return OutputSource{node->display_name(), node->advertised_address(), task->container_id};
}

bool OutputRelay::owns(const std::string& key) {
  return kOutputRequest.names_in(key) || kOutputPage.names_in(key) || kInputRequest.names_in(key) ||
         kInputPage.names_in(key) || kInputAnswer.names_in(key);
}

void OutputRelay::start() {
  has_news_ = true;
  if (!std::exchange(is_running_, true)) parts_.tasks.add(run());
}

Task<void> OutputRelay::run() {
  while (std::exchange(has_news_, false) || parts_.loop.clock().monotonic() < expects_until_) {
    co_await log_exceptions(parts_.log, answer_all());
    co_await parts_.loop.sleep(kNextRequestPause);
  }
  is_running_ = false;
}

Task<void> OutputRelay::answer_all() {
  const Result<std::vector<std::string>> keys = co_await parts_.store.list_keys(kOutputRequest.prefix());
  warnings_.check("listing the requests for output", keys);
  if (!keys.ok()) co_return;
  std::erase_if(pages_, [&](const auto& each) { return std::ranges::count(*keys, each.first) == 0; });
  for (const std::string& key : *keys) {
    const Duration now = parts_.loop.clock().monotonic();
    if (const std::optional<std::vector<std::string>> names = kOutputRequest.names_in(key)) {
      const Status<> answered = co_await answer(names->front(), names->back());
      warnings_.check("answering a request for output", answered);
    } else if (const std::optional<std::vector<std::string>> input = kInputRequest.names_in(key)) {
      const Status<> answered = co_await answer_input(input->front(), input->back());
      warnings_.check("answering a request on input", answered);
    } else if (owns(key) && now - pages_.try_emplace(key, now).first->second >= kOutputPageLifetime) {
      const Status<> erased = co_await parts_.store.erase(key);
      warnings_.check("deleting a page of a run", erased);
    }
  }
}

Task<Status<>> OutputRelay::answer(std::string app, std::string id) {
  const auto asked = kOutputRequest.of(app).of(id);
  const Result<Stored<OutputRequest>> request = co_await asked.read(parts_.store, IfDamaged::kNoValue);
  if (!request.ok()) co_return Failure{request.error()};
  if (request->value) {
    Fetched fetched = co_await page_of(app, *request->value);
    SentPage page = fetched.ok() ? std::move(*fetched) : SentPage{records::to_text(fetched.error())};
    const records::Record<std::string> record{kOutputPage.of(app).of(id)};
    CO_TRY(co_await record.write(parts_.store, std::move(page.text)));
    pages_[record.key] = parts_.loop.clock().monotonic();
    if (page.has_more) expects_until_ = pages_[record.key] + kNextRequestTime;
  }
  co_return co_await parts_.store.erase(asked.key);
}

Task<OutputRelay::Fetched> OutputRelay::page_of(std::string app, OutputRequest request) {
  const Result<OutputSource, OutputPage> source = find_output(parts_.observed.docker(), app, request.run);
  if (!source.ok()) co_return Failure{source.error()};
  const std::string ticket = records::to_text(OutputTicket{source->container, request.position, request.takes_raw});
  Result<std::string> text = co_await ask_node(*source, kOutputPath, kOutputTickets, ticket);
  if (!text.ok()) co_return Failure{unreachable_output(text.error().message)};
  const Result<OutputPage> page = from_text<OutputPage>(*text);
  if (!page.ok())
    co_return Failure{unreachable_output("The task's node " + source->node + " has sent an invalid page")};
  co_return SentPage{std::move(*text), page->rest == OutputPage::Rest::kMore};
}

// A sender who repeats a request also repeats its page.
Task<Status<>> OutputRelay::answer_input(std::string app, std::string id) {
  const auto asked = kInputRequest.of(app).of(id);
  const Result<Stored<InputRequest>> stored = co_await asked.read(parts_.store, IfDamaged::kNoValue);
  if (!stored.ok()) co_return Failure{stored.error()};
  if (const std::optional<InputRequest>& request = stored->value) {
    const std::string page = kInputPage.of(app).of(request->page).key;
    InputAnswer answer = co_await pass_on(app, *request, page);
    const auto record = kInputAnswer.of(app).of(id);
    CO_TRY(co_await record.write(parts_.store, std::move(answer)));
    pages_[record.key] = parts_.loop.clock().monotonic();
    if (request->step == InputRequest::Step::kAppend) expects_until_ = pages_[record.key] + kNextRequestTime;
    if (kInputPage.names_in(page)) (void)co_await parts_.store.erase(page);  // or else it expires
  }
  co_return co_await parts_.store.erase(asked.key);
}

Task<InputAnswer> OutputRelay::pass_on(std::string app, InputRequest request, std::string page) {
  using Outcome = InputAnswer::Outcome;
  const Result<OutputSource, OutputPage> source = find_output(parts_.observed.docker(), app, request.run);
  if (!source.ok()) {
    const bool may_pass = source.error().rest == OutputPage::Rest::kUnreachable;
    co_return InputAnswer{may_pass ? Outcome::kUnreachable : Outcome::kFailed, source.error().why};
  }
  const std::string ticket = records::to_text(InputTicket{source->container, request, parts_.address, page});
  const Result<std::string> text = co_await ask_node(*source, kInputPath, kInputTickets, ticket);
  if (!text.ok() && text.error().code == Error::kNotFound)
    co_return InputAnswer{Outcome::kFailed, "The task's node has an agent that is too old. Run \"terrace roll\"."};
  if (!text.ok()) co_return InputAnswer{Outcome::kUnreachable, unreachable_output(text.error().message).why};
  const Result<InputAnswer> answer = from_text<InputAnswer>(*text);
  if (!answer.ok()) co_return InputAnswer{Outcome::kUnreachable, "The task's node has sent an invalid answer."};
  co_return *answer;
}

Task<Result<std::string>> OutputRelay::ask_node(OutputSource source, const char* path, const char* tickets,
                                                std::string ticket) {
  const std::string name = parts_.random.uuid();
  const std::string key = tickets + name;
  const Result<uint64_t> lease = co_await parts_.etcd.grant(parts_.endpoint, kOutputTicketSeconds);
  if (!lease.ok()) co_return Failure{lease.error().message};
  const Status<> stored = co_await parts_.etcd.put(parts_.endpoint, key, ticket, *lease);
  if (!stored.ok()) co_return Failure{stored.error().message};
  HttpRequest request;
  request.url = fmt::format("http://{}:{}{}?ticket={}", source.address, kExporterPort, path, name);
  request.connect_timeout = kOutputConnectTimeout;
  request.timeout = kOutputResponseTimeout;
  request.use_proxy = false;
  request.max_body_bytes = kOutputPage.max_bytes;
  HttpResult response = co_await parts_.network.send(std::move(request));
  (void)co_await parts_.etcd.revoke(parts_.endpoint, *lease);  // or else it expires
  const std::string node = "The task's node " + source.node;
  if (!response.ok()) co_return Failure{node + " does not respond"};
  if (response->status == 200) co_return std::move(response->body);
  const Error::Code code = response->status == 404 ? Error::kNotFound : Error::kOther;
  co_return fail_with(code, node + " fails: " + one_line(response->body));
}

}  // namespace terrace::node
