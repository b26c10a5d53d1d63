#include "node/alarm_sender.h"

#include "app/stack_settings.h"
#include "aws/to_error.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

constexpr Duration kSendInterval = std::chrono::minutes(1);

}  // namespace

Task<void> AlarmSender::run() {
  const Clock& clock = parts_.loop.clock();
  started_ = clock.wall();
  while (true) {
    // Keeps to one sample in each minute, however long a request takes.
    Duration pause = kSendInterval - clock.monotonic() % kSendInterval;
    co_await parts_.loop.sleep(pause);
    if (!parts_.duties.leads()) continue;
    const Status<> sent = co_await catch_exceptions(send());
    warnings_.check("sending the metrics for alarms", sent);
  }
}

// Keeps the last settings if they can't be read, so that this is not reported as a lost quorum.
Task<void> AlarmSender::read_settings() {
  Result<Stored<AlarmSettings>> settings = Stored<AlarmSettings>();
  if (parts_.watch.may_have(kStackSettingsFolder)) settings = co_await kAlarmSettings.read(parts_.store);
  if (settings.ok()) namespace_ = settings->value.value_or(AlarmSettings()).metrics;
}

Task<AlarmFacts> AlarmSender::observe() {
  AlarmFacts facts;
  std::string endpoint = client_endpoint(parts_.settings.address);
  Result<std::vector<Machine>> machines = co_await registered_machines(parts_.etcd, std::move(endpoint));
  if (machines.ok()) facts.machines = std::move(*machines);
  if (machines.ok() && !parts_.settings.containers.empty()) {
    Result<Stored<AppsReport>> report = co_await kAppsReport.read(parts_.store);
    if (report.ok()) facts.apps = std::move(report->value);
  }
  facts.now = whole_seconds(parts_.loop.clock().wall());
  facts.newest_snapshot = whole_seconds(parts_.duties.newest_snapshot().value_or(started_));
  facts.updates = parts_.duties.updates();
  facts.ca_expiry = parts_.ca_expiry();
  co_return facts;
}

Task<Status<>> AlarmSender::send() {
  co_await read_settings();
  if (namespace_.empty()) co_return Status<>();
  const AlarmFacts facts = co_await observe();
  AlarmSample sample = sample_for_alarms(facts, sent_);
  nlohmann::json params = {{"Namespace", namespace_}};
  for (const auto& [name, value] : sample.metrics) {
    nlohmann::json datum = {{"MetricName", name}, {"Value", value}};
    datum["Dimensions"][0] = {{"Name", "Cluster"}, {"Value", parts_.settings.cluster}};
    params["MetricData"].push_back(std::move(datum));
  }
  const aws::ApiResult put = co_await parts_.client.call("cloudwatch", "PutMetricData", std::move(params));
  if (!put.ok()) co_return Failure{aws::to_error(put.error())};
  sent_ = std::move(sample.failures);
  co_return Status<>();
}

}  // namespace terrace::node
