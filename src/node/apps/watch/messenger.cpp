#include "node/apps/watch/messenger.h"

#include <algorithm>

#include <fmt/format.h>

#include "app/parameters.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "node/apps/watch/message_text.h"
#include "node/apps/watch/outcomes.h"
#include "node/runtime/background_task.h"
#include "node/swarm/machines.h"

namespace terrace::node {

namespace {

constexpr Duration kMessageRoundInterval = std::chrono::seconds(15);
constexpr Duration kWebhookTimeout = std::chrono::seconds(20);
constexpr Duration kLongestWebhookBackoff = std::chrono::minutes(10);
constexpr Duration kPauseBetweenMessages = std::chrono::seconds(1);  // Slack's limit
constexpr int kMessagesOfRound = 10;
constexpr size_t kMaxWaitingMessages = 100;
constexpr int64_t kLateMessageSeconds = 120;

std::vector<Group> groups_in(const GroupListing& listing) {
  std::vector<Group> groups;
  for (const auto& [role, listed] : listing.groups) {
    Group& group = groups.emplace_back();
    group.role = role;
    group.desired = listed.desired;
    group.suspended.assign(listed.suspended.begin(), listed.suspended.end());
    for (const Instance& instance : listed.instances) {
      Node& node = group.nodes.emplace_back();
      node.id = instance.id;
      node.role = role;
      node.lifecycle = instance.lifecycle;
      node.healthy = !instance.unhealthy;
    }
  }
  return groups;
}

// Auto Scaling forgets a terminated instance, which is why its group is short. etcd's report names its own.
void add_terminated(Group& group, std::vector<Node>& when_full) {
  if (std::ssize(group.nodes) >= group.desired || group.role == "etcd") when_full = group.nodes;
  for (Node node : when_full) {
    node.lifecycle = "Terminated";
    if (std::ranges::count(group.nodes, node.id, &Node::id) == 0) group.nodes.push_back(std::move(node));
  }
}

std::set<std::string> apps_with_planned_work(const AppsReport& report) {
  std::set<std::string> apps;
  for (const AppReport& app : report.applications) {
    if (app.state == AppState::kDeploying || app.state == AppState::kRemoving || app.stop == StopCause::kJob)
      apps.insert(app.name);
  }
  return apps;
}

}  // namespace

int64_t Messenger::now() const {
  return whole_seconds(parts_.loop.clock().wall() + parts_.client.clock_offset());
}

bool Messenger::is_due(const WebhookSettings& webhook) const {
  return !is_running_ && (webhook.request != request_ || parts_.loop.clock().monotonic() >= next_round_);
}

void Messenger::start(View view) {
  is_running_ = true;
  request_ = view.webhook.request;
  parts_.tasks.add(run(std::move(view)));
}

void Messenger::add_to(AppsReport& report, const WebhookSettings& webhook) const {
  const MessageBook& book = stored_.value();
  report.webhook_error = book_error_;
  if (book_error_.empty() && book.since == webhook.since && !book.error.empty())
    report.webhook_error = book.error + " The messages wait, and are tried again.";
}

Task<void> Messenger::run(View view) {
  Status<> done = co_await catch_exceptions(send_test(view.webhook));
  if (done.ok()) done = co_await catch_exceptions(queue_news(std::move(view)));
  if (done.ok()) done = co_await catch_exceptions(deliver());
  warnings_.check("sending messages", done);
  book_error_ = !done.ok() && needs_operator(done.error()) ? sentences_of(done.error()) : "";
  next_round_ = parts_.loop.clock().monotonic() + kMessageRoundInterval;
  is_running_ = false;
}

// What an earlier webhook has not got is no news for this one.
Task<Result<MessageBook>> Messenger::read_book(int64_t since) {
  CO_TRY(co_await stored_.load());
  co_return stored_.value().since == since ? stored_.value() : MessageBook{since};
}

Task<Status<>> Messenger::send_test(WebhookSettings webhook) {
  Result<MessageBook> book = co_await read_book(webhook.since);
  if (!book.ok()) co_return Failure{book.error()};
  if (book->tested == webhook.request) co_return Status<>();
  const Status<> sent =
      co_await post(message_text(parts_.cluster, "This is a test. The cluster's messages arrive here.", "", ""));
  book->tested = webhook.request;
  book->test_error = sent.ok() ? "" : sentences_of(sent.error());
  if (sent.ok()) {
    book->error.clear();
    next_attempt_ = backoff_ = Duration{0};
  }
  co_return co_await stored_.update(std::move(*book));
}

Task<Result<IncidentView>> Messenger::observe(const View* view) {
  ClusterFacts facts;
  const ClusterGroups::Listed listing = co_await parts_.groups.list(kIdleListingAge);
  if (!listing.ok()) co_return Failure{listing.error()};
  facts.groups = groups_in(**listing);
  for (Group& group : facts.groups) add_terminated(group, full_groups_[group.role]);
  Result<std::vector<Machine>> machines = co_await registered_machines(parts_.etcd, parts_.endpoint);
  if (!machines.ok()) co_return Failure{machines.error()};
  facts.machines = listed_machines(std::move(*machines), **listing);
  const Result<Stored<ClusterReport>> etcd = co_await kEtcdReport.read(parts_.store);
  if (!etcd.ok()) co_return Failure{etcd.error()};
  facts.etcd = etcd->value;
  facts.etcd_stored_s = whole_seconds(aws::parse_timestamp(etcd->object.modified).value_or(Duration{0}));
  facts.now_s = facts.swarm_stored_s = now();
  facts.wants_containers = true;
  facts.swarm = view->report;
  facts.swarm->time = rfc3339(std::chrono::seconds(facts.now_s));
  facts.disks = view->disks;
  facts.disk_settings = view->disk_settings;
  Verdict verdict = judge_cluster(facts, true);
  IncidentView seen{parts_.cluster, facts.now_s, {}, verdict.covers_applications && view->report.data};
  for (const AppReport& app : view->report.applications) {
    if (app.desired() > 0 || app.done() > 0) seen.running_apps.insert(app.name);
  }
  if (verdict.state() == HealthState::kHealthy) co_return seen;

  // These two matter only while something is wrong, and each read costs money.
  const Result<Stored<RepairRecord>> repairs = co_await kRepairs.read(parts_.store, IfDamaged::kNoValue);
  if (!repairs.ok()) co_return Failure{repairs.error()};
  const Result<Stored<RollNotice>> roll = co_await kRollNotice.read(parts_.store, IfDamaged::kNoValue);
  if (!roll.ok()) co_return Failure{roll.error()};
  facts.repairs = repairs->value;
  seen.problems = judge_cluster(facts, true).problems;
  seen.has_planned_work = (roll->value && roll->value->until_s > facts.now_s) ||
                          (facts.etcd && facts.etcd->updates && !facts.etcd->updates->rebooting.empty());
  seen.busy_apps = apps_with_planned_work(view->report);
  co_return seen;
}

Task<Status<>> Messenger::queue_news(View view) {
  const Result<IncidentView> seen = co_await observe(&view);
  warnings_.check("judging the cluster's health", seen);
  Result<MessageBook> book = co_await read_book(view.webhook.since);
  if (!book.ok()) co_return Failure{book.error()};
  const auto queue = [&](const std::vector<std::string>& texts) {
    for (const std::string& text : texts) book->outbox.push_back({now(), text});
  };
  queue(new_outcomes(*book, parts_.cluster, view.history));
  if (view.disks && view.report.data)
    queue(new_handovers(*book, parts_.cluster, *view.disks, view.report.data->volumes));
  if (seen.ok()) queue(incidents_.observe(book->incidents, *seen));
  for (; book->outbox.size() > kMaxWaitingMessages; ++book->dropped) book->outbox.erase(book->outbox.begin());
  if (*book == stored_.value()) co_return Status<>();
  co_return co_await stored_.update(std::move(*book));
}

// A message leaves the outbox before it is sent, so that no other leader sends it too.
Task<Status<>> Messenger::deliver() {
  for (int count = 0; count < kMessagesOfRound; ++count) {
    CO_TRY(co_await stored_.load());
    MessageBook book = stored_.value();
    if (unsent_) {
      if (std::ranges::count(book.outbox, *unsent_) == 0) book.outbox.insert(book.outbox.begin(), *unsent_);
      if (!send_error_.empty()) book.error = send_error_;
      CO_TRY(co_await stored_.update(std::move(book)));
      unsent_.reset();
      break;
    }
    if (book.outbox.empty() || parts_.loop.clock().monotonic() < next_attempt_) break;
    if (count > 0) co_await parts_.loop.sleep(kPauseBetweenMessages);
    const WebhookMessage message = book.outbox.front();
    book.outbox.erase(book.outbox.begin());
    const Status<> taken = co_await stored_.update(book);
    if (!taken.ok()) {
      send_error_.clear();
      if (taken.error().code != Error::kConflict) unsent_ = message;  // the write may have taken effect
      co_return taken;
    }
    std::string text = message.text;
    if (now() - message.time > kLateMessageSeconds)
      text += fmt::format("\nThis message is from {}.", rfc3339(std::chrono::seconds(message.time)));
    if (book.dropped > 0)
      text += fmt::format("\nThe cluster has dropped {}.", count_text(book.dropped, "older message"));
    const Status<> sent = co_await post(std::move(text));
    backoff_ = sent.ok() ? Duration{0} : std::clamp(2 * backoff_, kMessageRoundInterval, kLongestWebhookBackoff);
    next_attempt_ = parts_.loop.clock().monotonic() + backoff_;
    if (!sent.ok()) {
      unsent_ = message;
      send_error_ = sentences_of(sent.error());
    } else if (!book.error.empty() || book.dropped > 0) {
      book.error.clear();
      book.dropped = 0;
      CO_TRY(co_await stored_.update(std::move(book)));
    }
  }
  co_return Status<>();
}

// An error has neither the URL's path nor the response's body, which may repeat it.
Task<Status<>> Messenger::post(std::string text) {
  constexpr int kSuccessClass = 2;
  const Result<std::optional<SecretValue>> url = co_await read_secret(parts_.client, webhook_parameter(parts_.cluster));
  if (!url.ok() && url.error().code == Error::kDenied)
    co_return fail_with(Error::kOther, "etcd's nodes may not read the webhook's URL", "Run \"terrace up iam\".");
  if (!url.ok()) co_return Failure{"The webhook's URL can't be read: " + url.error().message};
  if (!*url) co_return fail_with(Error::kOther, "The webhook's URL was deleted", "Run \"terrace webhook set\".");
  HttpRequest request;
  request.method = "POST";
  request.url = (*url)->value;
  request.headers = {{"Content-Type", "application/json"}};
  request.body = json_text({{"text", std::move(text)}});
  request.timeout = kWebhookTimeout;
  request.max_body_bytes = 1;
  const HttpResult response = co_await parts_.network.send(std::move(request));
  if (!response.ok()) co_return Failure{"The receiver does not answer: " + response.error().message};
  if (response->status / 100 == kSuccessClass) co_return Status<>();
  co_return Failure{fmt::format("The receiver answers with the status {}", response->status)};
}

}  // namespace terrace::node
