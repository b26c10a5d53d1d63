// terrace webhook. The URL is a secret: it is read from standard input, and never printed.
#include "base/text.h"
#include "cli/commands/apps/apps_commands.h"
#include "cli/commands/commands.h"
#include "cluster/apps/webhook.h"

namespace terrace::cli {

namespace {

constexpr Duration kWebhookTestTimeout = std::chrono::minutes(2);

// Sends a test through the cluster, after storing the URL if there is one.
int try_webhook(Context& context, AppsCommand& command, const std::function<Status<>(Apps&)>& test) {
  return command.run(true, [&](Apps& apps) -> Result<int> {
    if (const Status<> tested = test(apps); !tested.ok()) return command.end_wait(tested.error());
    if (command.json) context.print_json({{"state", "delivered"}});
    apps.reporter.say("The webhook has accepted a test from the cluster.");
    return 0;
  });
}

int set_webhook_command(Context& context, const Arguments& arguments) {
  Flags flags("webhook set [options]",
              "Stores the URL of an incoming webhook of Slack or Mattermost, which is asked for or read from standard "
              "input. The cluster then sends a test. If that fails, nothing changes.");
  AppsCommand command(context, flags);
  flags.boolean("json", &command.json, "Print the result as JSON.");
  flags.reads_secret("The URL is never an argument: the command asks for it, or reads it from standard input.");
  if (auto code = command.parse(arguments)) return *code;
  return try_webhook(context, command, [&](Apps& apps) -> Status<> {
    const std::string url(trim(TRY(read_secret_value(context, "URL of the webhook: "))));
    TRY(cluster::check_webhook_url(url));
    const Signals signals(context);
    return cluster::set_webhook(apps, url, kWebhookTestTimeout);
  });
}

int test_webhook_command(Context& context, const Arguments& arguments) {
  Flags flags("webhook test [options]", "Has the cluster send a test to its webhook, and waits for the answer.");
  AppsCommand command(context, flags);
  flags.boolean("json", &command.json, "Print the result as JSON.");
  if (auto code = command.parse(arguments)) return *code;
  return try_webhook(context, command, [&](Apps& apps) {
    const Signals signals(context);
    return cluster::test_webhook(apps, kWebhookTestTimeout);
  });
}

int remove_webhook_command(Context& context, const Arguments& arguments) {
  Flags flags("webhook remove [options]", "Deletes the webhook's URL. The messages that wait are dropped.");
  AppsCommand command(context, flags);
  if (auto code = command.parse(arguments)) return *code;
  return command.run(true, [&](Apps& apps) -> Status<> {
    const bool had_one = TRY(cluster::remove_webhook(apps));
    apps.reporter.say(had_one ? "The webhook is removed." : "The cluster has no webhook.");
    return {};
  });
}

constexpr Command kWebhookCommands[] = {
    {"set", "Store the URL from standard input, and send a test", set_webhook_command},
    {"test", "Send a test", test_webhook_command},
    {"remove", "Stop the messages", remove_webhook_command},
};

}  // namespace

int webhook_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "webhook", "The cluster tells one webhook of deploys, restores and problems.",
                        kWebhookCommands, arguments);
}

}  // namespace terrace::cli
