#include "cli/views/load_graphs.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "cli/views/load_text.h"
#include "cli/views/page.h"

namespace terrace::cli {

namespace {

struct LoadGraph {
  const char* title;
  const char* unit;     // for graphs.js
  const char* columns;  // of graph_row()
  std::string last;     // the newest sample, in words
  bool is_shown = true;
};

nlohmann::json graph_row(const LoadSample& sample) {
  nlohmann::json row = nlohmann::json::array({sample.time});
  const auto add = [&](const auto& value) {
    row.push_back(value ? nlohmann::json(std::round(100 * static_cast<double>(*value)) / 100) : nlohmann::json());
  };
  add(sample.millicores);
  add(sample.memory);
  add(sample.requests_per_minute());
  add(sample.error_percent());
  add(sample.median_ms);
  add(sample.p95_ms);
  add(sample.volumes);
  return row;
}

std::vector<LoadGraph> graphs_of(const std::vector<LoadSample>& samples, int64_t now) {
  const LoadSample last = now - samples.back().time > 3 * kLoadSampleSeconds ? LoadSample() : samples.back();
  const bool is_public = std::ranges::any_of(samples, [](const LoadSample& each) { return each.requests.has_value(); });
  const bool has_volumes = std::ranges::any_of(samples, [](const LoadSample& each) { return each.volumes > 0U; });
  return {{"Requests a minute", "count", "3", rate_text(last), is_public},
          {"Share of 5xx", "percent", "4", errors_text(last), is_public},
          {"Median and P95 time", "milliseconds", "5 6",
           response_time_text(last.median_ms) + ", " + response_time_text(last.p95_ms), is_public},
          {"CPU", "millicores", "1", cpu_text(last.millicores)},
          {"Memory", "bytes", "2", bytes_text(last.memory)},
          {"Volumes", "bytes", "7", bytes_text(last.volumes), has_volumes}};
}

}  // namespace

std::string load_graphs(const std::string& app, const std::vector<LoadSample>& samples,
                        const std::vector<HistoryEntry>& history, int64_t now) {
  // The end moves in steps, so that the graphs are not drawn again with each refresh.
  nlohmann::json data = {{"interval", kLoadSampleSeconds},
                         {"end", (now / kLoadSampleSeconds + 1) * kLoadSampleSeconds},
                         {"deploys", nlohmann::json::array()}};
  for (const LoadSample& each : samples) data["rows"].push_back(graph_row(each));
  for (const HistoryEntry& each : history) {
    if (each.change.action == "deploy" || each.change.action == "rollback")
      data["deploys"].push_back({{"time", each.change.time},
                                 {"name", each.name()},
                                 {"failed", each.outcome == outcome::kFailed || each.outcome == outcome::kRolledBack}});
  }
  std::string figures;
  for (const LoadGraph& each : graphs_of(samples, now)) {
    if (each.is_shown)
      figures += fmt::format(
          "<figure data-key=\"{0}\"><figcaption>{0} <strong>{1}</strong></figcaption>"
          "<div class=\"graph\" data-drawn data-unit=\"{2}\" data-columns=\"{3}\" tabindex=\"0\" role=\"group\" "
          "aria-label=\"{0}. The arrow keys choose a sample.\"></div>"
          "<output data-drawn></output></figure>\n",
          each.title, html_text(each.last), each.unit, each.columns);
  }
  return fmt::format(
      "<div class=\"load\" data-load=\"{0}\">\n<fieldset aria-label=\"Time shown\">"
      "<label><input type=\"radio\" name=\"days-{1}\" value=\"1\" checked> Day</label>"
      "<label><input type=\"radio\" name=\"days-{1}\" value=\"7\"> Week</label>"
      "<span class=\"quiet\">Dashed lines are deploys.</span></fieldset>\n<div class=\"graphs\">\n{2}</div></div>\n",
      html_text(json_text(data)), html_text(app), figures);
}

}  // namespace terrace::cli
