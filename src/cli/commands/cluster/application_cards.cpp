#include "cli/commands/cluster/application_cards.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/age.h"
#include "base/text.h"
#include "cli/views/load_text.h"
#include "compose/https_label.h"

namespace terrace::cli {

namespace {

constexpr size_t kAddressesOnCard = 2;

std::string card_row(const char* name, const std::string& text) {
  return text.empty() ? "" : fmt::format("<dt>{}</dt><dd>{}</dd>\n", name, html_text(text));
}

std::string tasks_line(const AppsReport& report, const AppReport& app) {
  std::string line = fmt::format("{} of {}", app.running(), app.desired());
  uint64_t memory = 0, millicores = 0;
  for (const TaskUsage& task : report.usage ? report.usage->tasks : std::vector<TaskUsage>()) {
    if (task.app != app.name || task.state != "running") continue;
    if (!task.load || !task.load->millicores) return line;
    memory += task.load->memory;
    millicores += *task.load->millicores;
  }
  return memory == 0 ? line : fmt::format("{}, {} CPU, {}", line, cpu_text(millicores), bytes_text(memory));
}

std::string requests_line(const ApplicationFacts& facts, const AppReport& app) {
  if (!facts.past.load.ok() || !facts.past.load->contains(app.name)) return {};
  const LoadSample& last = facts.past.load->at(app.name).back();
  if (facts.now - last.time > 3 * kLoadSampleSeconds || !last.requests) return {};
  if (*last.requests == 0) return "none lately";
  return fmt::format("{} a minute, {} 5xx", rate_text(last), errors_text(last));
}

std::string deploy_line(const AppReport& app, int64_t now) {
  if (!app.last_deploy) return {};
  return fmt::format("{} ago, {}", age_text(app.last_deploy->change.time, now), app.last_deploy->outcome);
}

// A crash loop explains the missing tasks.
const cluster::Problem* main_problem(const cluster::Verdict& verdict, const AppReport& app) {
  const cluster::Problem* found = nullptr;
  for (const cluster::Problem& each : verdict.problems) {
    if (each.app == app.name && (found == nullptr || each.code == "app_crash_loop")) found = &each;
  }
  return found;
}

}  // namespace

std::string application_state(const ApplicationFacts& facts, const AppReport& app) {
  const std::string reported = to_string(app.state);
  const auto crashes = [](const ServiceView& each) { return each.warnings.contains(warning_code::kCrashLoop); };
  if (!facts.verdict.covers_applications) return "last seen " + reported;
  if (std::ranges::any_of(app.services, crashes)) return "crashing";
  if (app.maintenance) return "in maintenance";
  if (app.state != AppState::kRunning || app.desired() > 0) return reported;
  return app.done() > 0 ? "done" : "without tasks";
}

std::vector<std::string> address_links(const AppReport& app, size_t limit) {
  std::vector<std::string> links;
  const std::set<std::string> hosts = app.hosts();
  for (const std::string& host : hosts) {
    if (links.size() == limit) {
      links.push_back(fmt::format("and {} more", hosts.size() - limit));
      break;
    }
    links.push_back(compose::is_wildcard(host)
                        ? html_text(host)
                        : fmt::format("<a href=\"https://{0}/\" rel=\"noreferrer\">{0}</a>", html_text(host)));
  }
  return links;
}

std::string last_backup_text(const ApplicationFacts& facts, const AppReport& app) {
  const std::optional<DataReport>& data = facts.report.data;
  if (!data) return "unknown";
  if (data->last_backups.contains(app.name)) return age_text(data->last_backups.at(app.name), facts.now) + " ago";
  return data->has_backups ? "none" : "none: backups are off";
}

std::string application_cards(const ApplicationFacts& facts, PageKind kind) {
  using Level = cluster::Problem::Level;
  std::multimap<int, std::string> cards;
  for (const AppReport& app : facts.report.applications) {
    const auto worst = std::ranges::find(facts.verdict.problems, app.name, &cluster::Problem::app);
    const bool is_well = worst == facts.verdict.problems.end();
    const char* level = !facts.verdict.covers_applications ? "unknown" : is_well ? "healthy" : to_string(worst->level);
    const std::vector<std::string> links = address_links(app, kAddressesOnCard);
    const std::string rows =
        card_row("Problem", is_well ? "" : main_problem(facts.verdict, app)->cause) +
        card_row("Tasks", tasks_line(facts.report, app)) + card_row("Requests", requests_line(facts, app)) +
        card_row("Deploy", deploy_line(app, facts.now)) + card_row("Backup", last_backup_text(facts, app));
    cards.emplace(is_well ? static_cast<int>(Level::kNotice) + 1 : static_cast<int>(worst->level),
                  fmt::format("<article class=\"card {0}\" data-key=\"{1}\">\n<h3><a href=\"{2}{1}\">{1}</a> <span "
                              "class=\"kind\">{3}</span></h3>\n"
                              "{4}<dl>\n{5}</dl>\n</article>\n",
                              level, html_text(app.name), kind == PageKind::kLive ? "apps/" : "#app-",
                              html_text(application_state(facts, app)),
                              links.empty() ? "" : "<p>" + joined(links) + "</p>\n", rows));
  }
  std::string text;
  for (const auto& [level, card] : cards) text += card;
  return text;
}

}  // namespace terrace::cli
