#include "cluster/apps/webhook.h"

#include <re2/re2.h>

#include "base/age.h"
#include "cluster/parameters.h"
#include "records/apps/messages.h"

namespace terrace::cluster {

namespace {

constexpr size_t kMaxWebhookUrlBytes = 2000;
constexpr const char* kWebhookDescription = "The webhook that gets the cluster's messages";
constexpr const char* kWebhookTestFailed = "The test of the webhook failed";

Status<> require_sender(const Apps& apps) {
  const AppsReport report = TRY(apps.report());
  TRY(apps.require_recent(report));
  return require_feature(report, kWatchFeature, "send messages");
}

// Returns why the test has failed, or an empty string.
Result<std::string> run_webhook_test(Apps& apps, const std::optional<WebhookSettings>& before, Duration timeout) {
  const WebhookSettings settings{before ? before->since : whole_seconds(apps.cluster.aws_time()),
                                 apps.cluster.random.uuid()};
  TRY(apps.send(kWebhookSettings, settings));
  const WaitOptions wait{
      .interval = std::chrono::milliseconds(200),
      .max_interval = std::chrono::seconds(1),
      .timeout = timeout,
      .timed_out = {Error::kTimeout, "The swarm leader has not sent the test in " + elapsed_text(timeout)}};
  std::string error;
  TRY(await_leader(apps.cluster, apps.reporter, wait, "The test may still arrive.", [&]() -> Result<Poll> {
    apps.reporter.progress("Waiting for the swarm leader to send a test");
    const MessageBook book = TRY(apps.cluster.read(kMessageBook)).value.value_or(MessageBook());
    error = book.test_error;
    return book.tested == settings.request ? Poll::kDone : Poll::kWaiting;
  }));
  return error;
}

}  // namespace

Status<> check_webhook_url(const std::string& url) {
  if (url.size() <= kMaxWebhookUrlBytes && RE2::FullMatch(url, R"(https?://[A-Za-z0-9.-]+(:\d{1,5})?(/[!-~]*)?)"))
    return {};
  return refuse("The webhook's URL is invalid",
                "It must be one line like https://HOST/PATH, without a user. Copy it from Slack or Mattermost.");
}

Status<> set_webhook(Apps& apps, const std::string& url, Duration timeout) {
  TRY(require_sender(apps));
  const std::string parameter = webhook_parameter(apps.cluster.values.name);
  const std::optional<WebhookSettings> before = TRY(apps.cluster.read(kWebhookSettings, IfDamaged::kNoValue)).value;
  const std::optional<app::SecretValue> earlier = TRY(apps.read_parameter(parameter));
  const std::string version = TRY(apps.write_parameter(parameter, url, kWebhookDescription, earlier.has_value()));
  const Result<std::string> tested = run_webhook_test(apps, before, timeout);
  if (tested.ok() && tested->empty()) return {};
  const std::string error = tested.ok() ? *tested : sentences_of(tested.error());
  const std::optional<app::SecretValue> present = TRY(apps.read_parameter(parameter));
  if (!present || present->version != version)
    return fail_with(Error::kConflict, kWebhookTestFailed, error + " Somebody else has changed the webhook meanwhile.");
  if (before && earlier) {
    TRY(apps.write_parameter(parameter, earlier->value, kWebhookDescription, true));
  } else {
    TRY(remove_webhook(apps));
  }
  return refuse(kWebhookTestFailed, error + " Nothing was changed. Check the URL, and that etcd's nodes can reach it.");
}

Status<> test_webhook(Apps& apps, Duration timeout) {
  const std::optional<WebhookSettings> settings = TRY(apps.cluster.read(kWebhookSettings)).value;
  if (!settings) return refuse("The cluster has no webhook", "Run \"terrace webhook set\".");
  TRY(require_sender(apps));
  const std::string error = TRY(run_webhook_test(apps, settings, timeout));
  if (error.empty()) return {};
  return refuse(kWebhookTestFailed, error + " If its URL has changed, run \"terrace webhook set\".");
}

Result<bool> remove_webhook(Apps& apps) {
  const Stored<WebhookSettings> stored = TRY(apps.cluster.read(kWebhookSettings, IfDamaged::kNoValue));
  const bool has_settings = !stored.object.etag.empty();
  if (has_settings) {
    TRY(apps.run("Removing the webhook", apps.store().erase(kWebhookSettings.key)));
    notify_swarm_leader(apps.cluster, apps.reporter);
  }
  const std::string parameter = webhook_parameter(apps.cluster.values.name);
  const bool had_url = TRY(apps.run("Deleting " + parameter, remove_parameter(apps.cluster.aws(), parameter)));
  return has_settings || had_url;
}

}  // namespace terrace::cluster
