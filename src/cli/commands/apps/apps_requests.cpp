// terrace apps cancel, and the list of the requests that wait or run.
#include <fmt/format.h>

#include "app/pending_requests.h"
#include "base/age.h"
#include "cli/commands/apps/apps_commands.h"
#include "cli/views/table.h"
#include "cluster/apps/cancel.h"

namespace terrace::cli {

void print_requests(Context& context, const AppsReport& report, const std::string& app) {
  std::vector<std::vector<std::string>> rows = {{"OPERATION", "APPLICATION", "KIND", "FROM", "SINCE", "STATE"}};
  std::string advice;
  for (const PendingRequest& each : report.requests) {
    if (!app.empty() && each.app != app) continue;
    rows.push_back({visible(each.id), visible(each.app),
                    visible(each.kind + (each.subject.empty() ? "" : ": " + each.subject)), visible(each.who),
                    age_text(each.sent / 1000, whole_seconds(context.clock.wall())),
                    visible(app::state_text(report, each))});
    if (!app::ending_command(each).empty())
      advice = fmt::format("To cancel an operation, run \"terrace apps cancel {} OPERATION\".\n",
                           app.empty() ? "APPLICATION" : app);
  }
  if (rows.size() > 1) context.print("\n" + table_text(rows, context.terminal.color()) + advice);
}

Status<> warn_of_unreported_requests(const Apps& apps, const AppsReport& report, const std::string& app) {
  for (const PendingRequest& each : TRY(cluster::unreported_requests(apps, report, app)))
    apps.reporter.caution(fmt::format("An operation for {} waits for the swarm leader: {}, from {} at {}.", each.app,
                                      each.title(), each.who, rfc3339(std::chrono::seconds(each.sent / 1000))));
  return {};
}

int apps_cancel_command(Context& context, const Arguments& arguments) {
  Flags flags(
      "apps cancel [options] NAME [OPERATION]",
      "Withdraws an operation that waits, stops a run, or stops a backup, restore, import, copy or move that has "
      "replaced nothing yet. The application then runs as before. \"terrace apps\" lists the operations. If the "
      "application has only one, OPERATION may be left out.");
  AppsCommand command(context, flags);
  command.add_wait_flags();
  if (auto code = command.parse(arguments)) return *code;
  if (command.rest.size() == 2 && command.rest[1].empty())
    return context.fail("The operation's ID is empty", "Nothing was changed. Check the variables in the command.");
  return command.run(true, [&](Apps& apps) -> Result<int> {
    const PendingRequest request =
        TRY(cluster::request_cancel(apps, command.rest[0], command.rest.size() == 2 ? command.rest[1] : ""));
    nlohmann::json result{{"name", request.app}, {"id", request.id}, {"kind", request.kind}};
    const Signals signals(context);
    apps.reporter.say(fmt::format("Cancelling {} of {}", request.title(), request.app));
    if (command.detach) {
      apps.reporter.say(fmt::format("Requested. To see the progress, run \"terrace apps status {}\".", request.app));
    } else {
      const Result<std::string> who = cluster::await_cancel(apps, request, command.timeout);
      if (!who.ok()) return command.end_wait(who.error());
      result["cancelled_by"] = *who;
      apps.reporter.say(fmt::format("It is cancelled, by {}.", *who));
    }
    if (command.json) context.print_json(result);
    return 0;
  });
}

}  // namespace terrace::cli
