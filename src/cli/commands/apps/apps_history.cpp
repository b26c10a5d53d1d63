// terrace apps history, and terrace events.
#include <algorithm>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "cli/commands/apps/apps_commands.h"
#include "cli/commands/commands.h"
#include "cli/views/table.h"
#include "cluster/apps/timeline.h"

namespace terrace::cli {

namespace {

constexpr const char* kInvalidTail = "-tail must be at least 1.";

std::string moment_text(int64_t seconds) {
  return rfc3339(std::chrono::seconds(seconds));
}

// "assumed-role/admin/ada", without the account
std::string sender_of(const Origin& origin) {
  return origin.identity.empty() ? origin.who : origin.identity.substr(origin.identity.rfind(':') + 1);
}

template <typename T>
void keep_last(std::vector<T>& all, int count) {
  if (std::ssize(all) > count) all.erase(all.begin(), all.end() - count);
}

void print_history(Context& context, const std::vector<HistoryEntry>& entries) {
  std::vector<std::vector<std::string>> rows = {{"ENTRY", "TIME", "ACTION", "OUTCOME", "BY", "WHAT", "FROM"}};
  std::string failures;
  for (const HistoryEntry& each : entries) {
    const Origin& origin = each.change.origin;
    rows.push_back({each.name(), moment_text(each.change.time), each.change.action, each.outcome, sender_of(origin),
                    cluster::subject_of(each), origin.commit + (origin.commit.empty() ? "" : " ") + origin.ci_run});
    if (!each.why.empty()) failures += visible(fmt::format("{}: {}\n", each.name(), each.why));
  }
  context.print(entries.empty() ? "No entries yet.\n" : table_text(std::move(rows), context.terminal.color()));
  if (!failures.empty()) context.print("\n" + failures);
}

void print_events(Context& context, const std::vector<ClusterEvent>& events) {
  std::vector<std::vector<std::string>> rows = {{"TIME", "KIND", "OF", "OUTCOME", "BY", "WHAT"}};
  for (const ClusterEvent& each : events)
    rows.push_back({moment_text(each.time), each.kind, each.subject, each.outcome, sender_of(each.origin), each.text});
  context.print(events.empty() ? "No events.\n" : table_text(std::move(rows), context.terminal.color()));
}

Result<cluster::Timeline> open_timeline(cluster::Directory& directory, const std::optional<std::string>& name) {
  if (name || !cluster::is_cluster_directory(directory.files))
    return cluster::read_timeline(TRY(Apps::open(directory, name, false)).cluster);
  TRY(directory.connect());  // the cluster need not run containers
  return cluster::read_timeline(directory.cluster());
}

}  // namespace

int apps_history_command(Context& context, const Arguments& arguments) {
  int tail = 20;
  Flags flags("apps history [options] NAME",
              "Lists the deploys, rollbacks, scales, restarts, changed secrets, restores and moves of an application: "
              "when, by whom, from which commit, and with what outcome. The last 100 are kept.");
  AppsCommand command(context, flags);
  flags.integer("tail", &tail, "N", "The number of entries. Defaults to 20.");
  flags.boolean("json", &command.json, "Print them as JSON.");
  if (auto code = command.parse(arguments)) return *code;
  if (tail < 1) return context.fail("Invalid value for -tail", kInvalidTail);
  return command.run(false, [&](Apps& apps) -> Status<> {
    std::vector<HistoryEntry> entries = TRY(cluster::read_history(apps, command.rest[0]));
    keep_last(entries, tail);
    nlohmann::json list = nlohmann::json::array();
    for (const HistoryEntry& each : entries) {
      list.push_back(json_of(each));
      list.back()["entry"] = each.name();
    }
    command.json ? context.print_json({{"name", command.rest[0]}, {"entries", list}}) : print_history(context, entries);
    return {};
  });
}

int events_command(Context& context, const Arguments& arguments) {
  int tail = 50;
  std::string since;
  Flags flags("events [options]",
              "Shows one timeline for the cluster: applies and rolls, the launches, outages, reboots and repairs of "
              "nodes, and the changes of applications. Exits with 1 if a part of it can't be read.");
  AppsCommand command(context, flags);
  flags.integer("tail", &tail, "N", "The number of events. Defaults to 50.");
  flags.text("since", &since, "TIME", "Only show events newer than this: an age such as 10m, or 2026-12-30T03:00:00Z.");
  flags.boolean("json", &command.json, "Print them as JSON.");
  if (auto code = command.parse(arguments)) return *code;
  if (tail < 1) return context.fail("Invalid value for -tail", kInvalidTail);
  return run_query(context, command.json, [&](cluster::Directory& directory) -> Status<> {
    const Duration first = aws::parse_timestamp(TRY(parse_moment(context, "since", since))).value_or(Duration{0});
    cluster::Timeline timeline = TRY(open_timeline(directory, command.cluster_name));
    std::erase_if(timeline.events, [&](const ClusterEvent& each) { return each.time < whole_seconds(first); });
    keep_last(timeline.events, tail);
    nlohmann::json list = nlohmann::json::array();
    for (const ClusterEvent& each : timeline.events) list.push_back(json_of(each));
    if (command.json) {
      context.print_json({{"events", list}, {"complete", timeline.errors.empty()}});
    } else if (!timeline.events.empty() || timeline.errors.empty()) {
      print_events(context, timeline.events);
    }
    if (timeline.errors.empty()) return {};
    return Failure{timeline.errors.front()};
  });
}

}  // namespace terrace::cli
