// terrace alarms: lists the alarms of the stack alarms, and sets one off.
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "base/text.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/views/table.h"
#include "cluster/account/alarms.h"
#include "cluster/may_change.h"

namespace terrace::cli {

namespace {

int list_alarms(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("alarms list [options]", "Lists the alarms with their states, and the email addresses that they notify.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  const Result<cluster::ClusterAlarms> found = cluster::read_alarms(access);
  if (!context.check(found)) return 1;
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
  return run_query(context, json, [&](cluster::Directory& directory) -> Status<> {
    TRY(cluster::may_change(directory));
    const cluster::ClusterAlarms found = TRY(cluster::read_alarms(directory));
    const std::string name = TRY(cluster::trigger_test_alarm(directory.cluster(), found));
    if (json) context.print_json({{"alarm", name}, {"recipients", found.recipients}});
    directory.reporter.say(
        fmt::format("Triggered {}. Check that an email reaches {}.", name, joined(found.recipients)));
    return {};
  });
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
