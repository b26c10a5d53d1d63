// terrace alarms: lists the alarms of the stack alarms, and sets one off.
#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "base/text.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/views/table.h"
#include "cluster/account/alarms.h"

namespace terrace::cli {

namespace {

struct ClusterAlarms {
  nlohmann::json alarms;
  std::vector<std::string> recipients;
  std::vector<std::string> unconfirmed;
};

// Returns nullopt after printing the error.
std::optional<ClusterAlarms> read_alarms(Context& context, ClusterAccess& access) {
  const std::string& name = access.values().name;
  const std::vector<std::string> wanted = access.values().texts("alarm_emails");
  const auto recipients = context.loop.run(cluster::read_alarm_recipients(access.aws(), name));
  if (!recipients) {
    access.fail("Reading the subscriptions of the alarms", recipients.error());
    return std::nullopt;
  }
  const cluster::AlarmRecipients& confirmed = *recipients;
  if (!confirmed) {
    context.fail(fmt::format("The cluster {} has no alarms", name),
                 wanted.empty() ? "Set alarm_emails in cluster.tfvars, then run \"terrace up alarms\"."
                                : "To create them, run \"terrace up alarms\".");
    return std::nullopt;
  }
  nlohmann::json params = {{"ActionPrefix", cluster::alarm_topic_arn(access.aws(), name)}};
  const aws::ApiResult listed =
      context.loop.run(access.aws().client().call_all("cloudwatch", "DescribeAlarms", std::move(params)));
  if (!listed) {
    access.fail("Reading the alarms", listed.error());
    return std::nullopt;
  }
  return ClusterAlarms{list_at(*listed, "MetricAlarms"),
                       {confirmed->begin(), confirmed->end()},
                       cluster::unconfirmed_addresses(wanted, *confirmed)};
}

int list_alarms(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("alarms list [options]", "Lists the alarms with their states, and the email addresses that they notify.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  const std::optional<ClusterAlarms> found = access.connect() ? read_alarms(context, access) : std::nullopt;
  if (!found) return 1;
  nlohmann::json alarms = nlohmann::json::array();
  std::vector<std::vector<std::string>> rows = {{"NAME", "STATE", "SINCE"}};
  for (const nlohmann::json& each : found->alarms) {
    const std::vector<std::string> row = {text_at(each, "AlarmName"), text_at(each, "StateValue"),
                                          text_at(each, "StateUpdatedTimestamp")};
    alarms.push_back(
        {{"name", row[0]}, {"state", row[1]}, {"since", row[2]}, {"reason", text_at(each, "StateReason")}});
    rows.push_back(row);
  }
  if (json) {
    const nlohmann::json result = {
        {"alarms", std::move(alarms)}, {"recipients", found->recipients}, {"unconfirmed", found->unconfirmed}};
    context.print(json_text(result, 2) + "\n");
    return 0;
  }
  context.print(table_text(std::move(rows), context.terminal.color()) + "\nEmails go to " +
                (found->recipients.empty() ? "nobody" : visible(joined(found->recipients))) + ".\n");
  if (!found->unconfirmed.empty()) context.print("Not confirmed: " + visible(joined(found->unconfirmed)) + ".\n");
  return 0;
}

int test_alarm(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("alarms test [options]",
              "Triggers the alarm for etcd's quorum, so that its email is sent. CloudWatch resets the alarm at its "
              "next evaluation.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  const std::optional<ClusterAlarms> found =
      access.connect() && access.may_change() ? read_alarms(context, access) : std::nullopt;
  if (!found) return 1;
  if (found->recipients.empty())
    return context.fail(
        "Nobody would receive the email",
        "No address has confirmed its subscription. Open the link in the email from AWS Notifications.");
  const std::string name = access.values().name + "-quorum";
  const auto alarm = std::ranges::find_if(found->alarms, [&](const auto& each) { return each["AlarmName"] == name; });
  if (alarm == found->alarms.end())
    return context.fail(fmt::format("The alarm {} does not exist", name), "To create it, run \"terrace up alarms\".");
  if (text_at(*alarm, "StateValue") == "ALARM")
    return context.fail(
        fmt::format("The alarm {} is already firing", name),
        "CloudWatch sends an email only when an alarm changes its state. To see why it fires, run \"terrace status\".");
  nlohmann::json params = {
      {"AlarmName", name}, {"StateValue", "ALARM"}, {"StateReason", "This is a test by \"terrace alarms test\"."}};
  const aws::ApiResult set =
      context.loop.run(access.aws().client().call("cloudwatch", "SetAlarmState", std::move(params)));
  if (!set) return access.fail("Triggering " + name, set.error());
  context.print(
      json ? json_text({{"alarm", name}, {"recipients", found->recipients}}, 2) + "\n"
           : fmt::format("Triggered {}. Check that an email reaches {}.\n", name, visible(joined(found->recipients))));
  return 0;
}

constexpr Command kAlarmsSubcommands[] = {
    {"list", "List the alarms and their recipients", list_alarms},
    {"test", "Trigger a test alarm", test_alarm},
};

}  // namespace

int alarms_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "alarms",
                        "This command has subcommands for the alarms that notify the addresses in alarm_emails.",
                        kAlarmsSubcommands, arguments);
}

}  // namespace terrace::cli
