// terrace apps top.
#include <algorithm>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cli/commands/apps/apps_commands.h"
#include "cli/views/load_text.h"
#include "cli/views/table.h"
#include "cluster/apps/data/backups.h"
#include "cluster/apps/load_reader.h"
#include "cluster/wait.h"
#include "cluster/wake_nodes.h"
#include "node/health/health_nodes.h"
#include "records/apps/messages.h"

namespace terrace::cli {

namespace {

constexpr Duration kWatchInterval = std::chrono::seconds(5);
constexpr int kWatchRoundsAwake = 12;
constexpr const char* kClearScreen = "\x1b[H\x1b[2J";

std::string tasks_table(const Usage& usage, int64_t now, bool color) {
  std::vector<std::vector<std::string>> rows = {
      {"APP", "TASK", "NODE", "STATE", "CPU", "MEMORY", "LIMIT", "WRITTEN", "RESTARTS", "AGE"}};
  for (const TaskUsage& each : usage.tasks) {
    rows.push_back({each.app, each.task, each.instance.empty() ? "-" : each.instance, each.state,
                    each.load ? cpu_text(each.load->millicores) : "-",
                    each.load && each.load->memory > 0 ? cluster::size_text(each.load->memory) : "-",
                    each.memory_limit == 0 ? "none" : cluster::size_text(each.memory_limit),
                    each.load && each.load->written ? cluster::size_text(*each.load->written) : "-",
                    std::to_string(each.restarts), age_text(each.since, now)});
  }
  return usage.tasks.empty() ? "No tasks.\n" : table_text(std::move(rows), color);
}

std::string nodes_table(const Usage& usage, bool color) {
  std::vector<std::vector<std::string>> rows = {{"NODE", "ROLE", "STATE", "MEMORY", "DISKS"}};
  std::vector<std::string> unmeasured;
  for (const NodeUsage& each : usage.nodes) {
    rows.push_back({each.instance, each.role, each.is_up ? "up" : "down", "-", "-"});
    if (each.is_up && !each.load) unmeasured.push_back(each.instance);
    if (!each.load) continue;
    std::vector<std::string> disks;
    for (const auto& [label, space] : each.load->disks) disks.push_back(label + " " + cluster::space_text(space));
    rows.back()[3] = cluster::space_text(each.load->memory);
    rows.back()[4] = joined(disks);
  }
  std::string text = table_text(std::move(rows), color);
  if (!unmeasured.empty())
    text += visible(
        fmt::format("\nNo figures from {}: the agent is too old, or has just started.\n", node::some_of(unmeasured)));
  return text;
}

Status<> print_top(Context& context, Apps& apps, const AppsCommand& command, bool watches) {
  const AppsReport report = TRY(apps.report());
  if (!report.usage) TRY(apps.require_recent(report));
  if (!command.rest.empty()) TRY(apps.report_of(report, command.rest[0]));
  Usage usage = report.usage.value_or(Usage());
  if (!command.rest.empty())
    std::erase_if(usage.tasks, [&](const TaskUsage& each) { return each.app != command.rest[0]; });
  if (command.json) {
    nlohmann::json document = json_of(usage);
    document["time"] = report.time;
    context.print(json_text(document, watches ? -1 : 2) + "\n");
  } else {
    const int64_t now = whole_seconds(apps.cluster.aws_time());
    const bool color = context.terminal.color();
    context.print(fmt::format("{}{}\n{}\nReported {} ago.\n", watches && context.terminal.is_live() ? kClearScreen : "",
                              tasks_table(usage, now, color), nodes_table(usage, color),
                              age_text(whole_seconds(aws::parse_timestamp(report.time).value_or(Duration{0})), now)));
  }
  return apps.require_recent(report);
}

std::string load_table(const LoadSamples& all, int64_t now, bool color) {
  std::vector<std::vector<std::string>> rows = {
      {"APP", "TIME", "CPU", "MEMORY", "REQUESTS/MIN", "5XX", "MEDIAN", "P95", "VOLUMES"}};
  for (const auto& [app, samples] : all) {
    int64_t expected = samples.front().time;
    const auto add_gap_before = [&, &name = app](int64_t time) {
      if (time > expected)
        rows.push_back({name, rfc3339(std::chrono::seconds(expected)), "gap", "", "", "", "", "", ""});
    };
    for (const LoadSample& each : samples) {
      add_gap_before(each.time);
      rows.push_back({app, rfc3339(std::chrono::seconds(each.time)), cpu_text(each.millicores), bytes_text(each.memory),
                      rate_text(each), errors_text(each), response_time_text(each.median_ms),
                      response_time_text(each.p95_ms), bytes_text(each.volumes)});
      expected = each.time + kLoadSampleSeconds;
    }
    add_gap_before(now - 2 * kLoadSampleSeconds);
  }
  return all.empty() ? "No samples in that time. The cluster stores one every five minutes.\n"
                     : table_text(std::move(rows), color);
}

nlohmann::json load_json(const LoadSamples& all) {
  const auto or_null = [](const auto& value) { return value ? nlohmann::json(*value) : nlohmann::json(); };
  nlohmann::json apps = nlohmann::json::object();
  for (const auto& [app, samples] : all) {
    for (const LoadSample& each : samples)
      apps[app].push_back({{"time", rfc3339(std::chrono::seconds(each.time))},
                           {"millicores", or_null(each.millicores)},
                           {"memory", or_null(each.memory)},
                           {"volumes", or_null(each.volumes)},
                           {"counted_seconds", or_null(each.seconds)},
                           {"requests", or_null(each.requests)},
                           {"errors", or_null(each.errors)},
                           {"median_ms", or_null(each.median_ms)},
                           {"p95_ms", or_null(each.p95_ms)}});
  }
  return {{"interval_seconds", kLoadSampleSeconds}, {"applications", std::move(apps)}};
}

Status<> print_load(Context& context, Apps& apps, const AppsCommand& command, const std::string& since) {
  const Duration first = aws::parse_timestamp(TRY(parse_moment(context, "since", since))).value_or(Duration{0});
  LoadSamples all = TRY(cluster::LoadReader().read(apps.cluster, whole_seconds(first)));
  if (!command.rest.empty()) std::erase_if(all, [&](const auto& each) { return each.first != command.rest[0]; });
  if (all.empty()) {
    const AppsReport report = TRY(apps.report());
    TRY(cluster::require_feature(report, kWatchFeature, "keep a history of load"));
    if (!command.rest.empty()) TRY(apps.report_of(report, command.rest[0]));
  }
  context.print(command.json ? json_text(load_json(all), 2) + "\n"
                             : load_table(all, whole_seconds(apps.cluster.aws_time()), context.terminal.color()));
  return {};
}

}  // namespace

int apps_top_command(Context& context, const Arguments& arguments) {
  bool watches = false;
  std::string since;
  Flags flags(
      "apps top [options] [NAME]",
      "Shows each task with its node, CPU, memory and limit, what it has written outside of its volumes, restarts "
      "and age, and each node with its memory and disks. A CPU of 100% is one core.");
  AppsCommand command(context, flags);
  flags.boolean("watch", &watches, "Refresh it every five seconds, until Ctrl-C.");
  flags.text("since", &since, "TIME",
             "Instead, print each application's load for every five minutes since this time: an age such as 24h, or "
             "2026-12-30T03:00:00Z. The cluster keeps a week.");
  flags.boolean("json", &command.json, "Print it as JSON. With -watch, each refresh is one line.");
  if (auto code = command.parse(arguments)) return *code;
  if (watches && !since.empty()) return context.fail("-watch and -since exclude each other", "Leave one of them out.");
  return command.run(false, [&](Apps& apps) -> Status<> {
    if (!since.empty()) return print_load(context, apps, command, since);
    if (!watches) return print_top(context, apps, command, false);
    const Signals signals(context);
    for (int round = 0; !signals.interrupt.requested; ++round) {
      if (round % kWatchRoundsAwake == 0) cluster::wake_etcd_nodes(apps.cluster);  // for more frequent reports
      const Status<> printed = print_top(context, apps, command, true);
      if (!printed.ok() && round == 0) return printed;
      if (!signals.interrupt.requested) (void)context.check(printed);
      cluster::pause(apps.cluster.loop, apps.reporter, kWatchInterval);
    }
    return {};
  });
}

}  // namespace terrace::cli
