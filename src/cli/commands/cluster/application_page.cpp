#include "cli/commands/cluster/application_page.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/pending_requests.h"
#include "base/age.h"
#include "base/text.h"
#include "cli/views/load_graphs.h"
#include "cli/views/load_text.h"
#include "cli/views/verdict_card.h"
#include "cluster/apps/data/backups.h"
#include "cluster/apps/timeline.h"

namespace terrace::cli {

namespace {

constexpr size_t kRowsOnPage = 15;  // of the history, and of the backups

std::string paragraph(const std::string& text) {
  return text.empty() ? "" : "<p>" + html_text(text) + "</p>\n";
}

std::string unread_paragraph(const char* subject, const Error& error) {
  return paragraph(fmt::format("{} can't be read. {}", subject, sentences_of(error)));
}

class ApplicationPage {
 public:
  ApplicationPage(const ApplicationFacts& facts, const AppReport& app, const cluster::AppExtras& extras)
      : facts_(facts), app_(app), extras_(extras) {}

  std::string text(const std::string& verdict_id) const {
    return verdict(verdict_id) + addresses() + part("Failures", crashes()) + part("Waiting", operations()) +
           part("Load", load()) + part("Tasks", services() + tasks()) + part("Schedules", schedules()) +
           part("History", history()) + part("Volumes", volumes()) + part("Backups", backups());
  }

 private:
  static std::string part(const char* title, const std::string& body) {
    if (body.empty()) return {};
    return fmt::format(
        "<section class=\"card\" data-key=\"{0}\">\n<h2>{0}</h2>\n<div class=\"wide\">{1}</div></section>\n", title,
        body);
  }

  std::string ago(int64_t time) const { return time == 0 ? "never" : age_text(time, facts_.now) + " ago"; }

  // While the report is old, the cluster's problems say why.
  std::string verdict(const std::string& id) const {
    cluster::Verdict own{facts_.verdict.problems, fmt::format("Version {}, from {}, for {}.", app_.version, app_.who,
                                                              age_text(app_.since, facts_.now))};
    if (facts_.verdict.covers_applications)
      std::erase_if(own.problems, [&](const cluster::Problem& each) { return each.app != app_.name; });
    const std::string state = application_state(facts_, app_);
    return verdict_card(own, id,
                        [&](const cluster::Verdict&) { return ascii_upper(state.substr(0, 1)) + state.substr(1); });
  }

  std::string addresses() const {
    const std::vector<std::string> links = address_links(app_, app_.hosts().size());
    return links.empty() ? "" : "<p data-key=\"addresses\" class=\"addresses\">" + joined(links, " ") + "</p>\n";
  }

  std::string crashes() const {
    std::string text;
    if (!app_.failed.empty()) text += paragraph(fmt::format("Version {} failed: {}", app_.failed, app_.why));
    for (const ServiceView& service : app_.services) {
      for (const std::string& error : service.errors) text += paragraph(error);
    }
    if (!extras_.lines) return text;
    const Result<LogResponse>& output = *extras_.lines;
    if (!output.ok()) return text + unread_paragraph("The last lines", output.error());
    std::string lines;
    for (const LogLine& line : output->lines) lines += html_text(line.text) + "\n";
    if (lines.empty())
      return text + paragraph(output->error.empty() ? extras_.crashed + " has printed nothing." : output->error);
    return text + fmt::format("<h3>The last lines of {}</h3>\n<pre tabindex=\"0\">{}</pre>\n",
                              html_text(extras_.crashed), lines);
  }

  std::string operations() const {
    HtmlRows rows = {{"Operation", "From", "Sent", "State"}};
    for (const PendingRequest& each : facts_.report.requests) {
      if (each.app == app_.name)
        rows.push_back({each.title(), each.who, ago(each.sent / 1000), app::state_text(facts_.report, each)});
    }
    std::string text = html_table(rows);
    for (const StoppingTask& task : app_.stopping) text += paragraph("Waiting for " + task.text() + ".");
    return text;
  }

  std::vector<HistoryEntry> entries() const {
    std::vector<HistoryEntry> own;
    if (facts_.past.history.ok())
      std::ranges::copy_if(facts_.past.history->entries, std::back_inserter(own),
                           [&](const HistoryEntry& each) { return each.app == app_.name; });
    return own;
  }

  std::string load() const {
    const Result<LoadSamples>& all = facts_.past.load;
    if (!all.ok()) return unread_paragraph("The samples", all.error());
    if (!all->contains(app_.name)) return paragraph("No samples yet. The cluster stores one every five minutes.");
    return load_graphs(app_.name, all->at(app_.name), entries(), facts_.now);
  }

  std::string services() const {
    HtmlRows rows = {{"Service", "State", "Tasks", "Image"}};
    for (const ServiceView& each : app_.services)
      rows.push_back({each.name, to_string(each.phase) + (each.why.empty() ? "" : ": " + each.why),
                      fmt::format("{} of {}", each.running, each.desired),
                      each.image.substr(each.image.rfind('/') + 1)});
    return html_table(rows);
  }

  std::string tasks() const {
    if (!facts_.report.usage) return {};
    HtmlRows rows = {{"Task", "Node", "State", "CPU", "Memory", "Restarts", "Age"}};
    for (const TaskUsage& each : facts_.report.usage->tasks) {
      if (each.app != app_.name) continue;
      std::string memory = each.load && each.load->memory > 0 ? bytes_text(each.load->memory) : "-";
      if (each.memory_limit > 0) memory += " of " + bytes_text(each.memory_limit);
      rows.push_back({each.task, each.instance, each.state, cpu_text(each.load.value_or(TaskLoad()).millicores), memory,
                      std::to_string(each.restarts), age_text(each.since, facts_.now)});
    }
    return html_table(rows);
  }

  std::string schedules() const {
    HtmlRows rows = {{"Service", "Schedule", "Last run", "Outcome"}};
    const std::vector<Run> runs = app_.runs.value_or(std::vector<Run>());
    for (const ServiceView& service : app_.services) {
      if (service.schedule.empty()) continue;
      const char* note = app_.stopped.contains(service.name) ? " (stopped)" : "";
      rows.push_back({service.name, service.schedule + note, "never", ""});
      for (const Run& run : runs) {
        if (run.service != service.name || run.kind != RunKind::kSchedule) continue;
        rows.back()[2] = ago(run.started);
        rows.back()[3] = to_string(run.state) + (run.why.empty() ? "" : ": " + run.why);
      }
    }
    return html_table(rows);
  }

  std::string history() const {
    if (!facts_.past.history.ok()) return unread_paragraph("The history", facts_.past.history.error());
    HtmlRows rows = {{"Entry", "When", "Action", "Outcome", "By", "Commit", "What"}};
    const std::vector<HistoryEntry> own = entries();
    for (const HistoryEntry& each : own | std::views::reverse | std::views::take(kRowsOnPage))
      rows.push_back({each.name(), ago(each.change.time), each.change.action,
                      each.outcome + (each.why.empty() ? "" : ": " + each.why), each.change.origin.who,
                      each.change.origin.commit, cluster::subject_of(each)});
    return html_table(rows);
  }

  std::string volumes() const {
    if (!facts_.report.data) return paragraph("The swarm leader does not know them now.");
    HtmlRows rows = {{"Volume", "Node", "Size", "Services", "Last backup"}};
    for (const VolumeReport& each : facts_.report.data->volumes) {
      if (each.app == app_.name)
        rows.push_back({each.name, each.instance + (each.is_lost ? " (lost)" : ""), bytes_text(each.bytes),
                        fmt::format("{}", fmt::join(each.services, ", ")), ago(each.backed_up)});
    }
    return html_table(rows);
  }

  std::string backups() const {
    const std::string last = paragraph("Last backup: " + last_backup_text(facts_, app_) + ".");
    if (!extras_.backups) return last;
    if (!extras_.backups->ok()) return last + unread_paragraph("The backups", extras_.backups->error());
    HtmlRows rows = {{"Backup", "When", "Size", "Contents"}};
    for (const AppBackup& each : **extras_.backups | std::views::reverse | std::views::take(kRowsOnPage))
      rows.push_back({each.id, ago(each.time), bytes_text(each.bytes()), cluster::contents_of(each)});
    return last + html_table(rows);
  }

  const ApplicationFacts& facts_;
  const AppReport& app_;
  const cluster::AppExtras& extras_;
};

}  // namespace

std::string application_sections(const ApplicationFacts& facts, const AppReport& app, const cluster::AppExtras& extras,
                                 const std::string& verdict_id) {
  return ApplicationPage(facts, app, extras).text(verdict_id);
}

}  // namespace terrace::cli
