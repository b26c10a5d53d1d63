#include "cli/commands/cluster/application_cards.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "base/age.h"
#include "base/text.h"
#include "cli/views/page.h"
#include "cluster/apps/data/backups.h"

namespace terrace::cli {

namespace {

using CardLines = std::vector<std::string>;

constexpr size_t kMaxCardLines = 8;

std::string card_row(const char* name, CardLines lines) {
  if (const size_t all = lines.size(); all > kMaxCardLines) {
    lines.resize(kMaxCardLines - 1);
    lines.push_back(fmt::format("and {} more", all - lines.size()));
  }
  for (std::string& line : lines) line = html_text(line);
  return lines.empty() ? "" : fmt::format("<dt>{}</dt><dd>{}</dd>\n", name, joined(lines, "<br>"));
}

CardLines task_lines(const AppsReport& report, const AppReport& app) {
  CardLines lines = {fmt::format("{} of {} running", app.running(), app.desired())};
  std::map<std::string, std::vector<std::string>> by_node;
  if (report.usage) {
    for (const TaskUsage& task : report.usage->tasks) {
      if (task.app == app.name && task.state == "running") by_node[task.instance].push_back(task.task);
    }
  } else {
    for (const ServiceView& service : app.services) {
      for (const auto& [instance, container] : service.containers) by_node[instance].push_back(service.name);
    }
  }
  for (const auto& [instance, tasks] : by_node) lines.push_back(instance + ": " + joined(tasks));
  return lines;
}

CardLines memory_lines(const AppsReport& report, const AppReport& app) {
  if (!report.usage) return {"not measured"};
  uint64_t sum = 0;
  int64_t measured = 0, unmeasured = 0;
  const TaskUsage* fullest = nullptr;
  double share = 0;  // of its limit
  for (const TaskUsage& task : report.usage->tasks) {
    if (task.app != app.name || task.state != "running") continue;
    ++(task.load ? measured : unmeasured);
    if (!task.load) continue;
    sum += task.load->memory;
    const double own =
        task.memory_limit == 0 ? 0 : static_cast<double>(task.load->memory) / static_cast<double>(task.memory_limit);
    if (own > share) std::tie(fullest, share) = std::pair(&task, own);
  }
  CardLines lines;
  if (measured > 0) lines.push_back(cluster::size_text(sum));
  if (fullest != nullptr) lines.push_back(fmt::format("{} is at {:.0f}% of its limit", fullest->task, 100 * share));
  if (unmeasured > 0) lines.push_back(count_text(unmeasured, "task") + " not measured");
  return lines;
}

CardLines deploy_lines(const AppReport& app, int64_t now) {
  if (!app.last_deploy) return {"not in the history"};
  const Change& change = app.last_deploy->change;
  CardLines lines = {fmt::format("{} ago, {}", age_text(change.time, now), app.last_deploy->outcome),
                     "by " + change.origin.who};
  if (!change.origin.commit.empty()) lines.push_back("commit " + change.origin.commit);
  return lines;
}

CardLines backup_lines(const AppsReport& report, const AppReport& app, int64_t now) {
  if (!report.data) return {"unknown"};
  if (report.data->last_backups.contains(app.name))
    return {age_text(report.data->last_backups.at(app.name), now) + " ago"};
  return {report.data->has_backups ? "none" : "none: backups are off"};
}

}  // namespace

std::string application_cards(const AppsReport& report, const cluster::Verdict& verdict, int64_t now) {
  using Level = cluster::Problem::Level;
  std::multimap<int, std::string> cards;
  for (const AppReport& app : report.applications) {
    const auto worst = std::ranges::find(verdict.problems, app.name, &cluster::Problem::app);
    const bool is_well = worst == verdict.problems.end();
    const bool is_unknown = !verdict.covers_applications;
    const char* kind = is_unknown ? "unknown" : is_well ? "healthy" : to_string(worst->level);
    CardLines addresses;
    for (const std::string& host : app.hosts()) addresses.push_back("https://" + host + "/");
    std::set<std::string> images;
    for (const ServiceView& service : app.services) images.insert(service.image.substr(service.image.rfind('/') + 1));
    const std::string rows =
        card_row("Problem", is_well ? CardLines() : CardLines{worst->cause}) + card_row("Address", addresses) +
        card_row("Image", {images.begin(), images.end()}) + card_row("Tasks", task_lines(report, app)) +
        card_row("Memory", memory_lines(report, app)) + card_row("Last deploy", deploy_lines(app, now)) +
        card_row("Last backup", backup_lines(report, app, now));
    const std::string reported = to_string(app.state);
    const std::string state = is_unknown ? "last seen " + reported : app.maintenance ? "in maintenance" : reported;
    cards.emplace(
        is_well ? static_cast<int>(Level::kNotice) + 1 : static_cast<int>(worst->level),
        fmt::format(
            "<article class=\"card {}\">\n<h3>{} <span class=\"kind\">{}</span></h3>\n<dl>\n{}</dl>\n</article>\n",
            kind, html_text(app.name), html_text(state), rows));
  }
  std::string text;
  for (const auto& [level, card] : cards) text += card;
  return text;
}

}  // namespace terrace::cli
