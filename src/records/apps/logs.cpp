#include "records/apps/logs.h"

#include "records/storage/fields.h"

namespace terrace::inline records {

void describe(Fields& fields, LogRequest& request) {
  fields.layout = Layout::kBare;
  fields.required("app", request.app);
  fields.always("service", request.service);
  fields.always("tail", request.tail);
  fields.always("since", request.since);
  fields.optional("task", request.task);
  fields.optional("until", request.until);
  fields.optional("pattern", request.pattern);
  fields.optional("requests", request.requests);
}

void describe(Fields& fields, PublicRequest& request) {
  fields.always("method", request.method);
  fields.always("host", request.host);
  fields.always("path", request.path);
  fields.always("status", request.status);
  fields.always("milliseconds", request.milliseconds);
  fields.always("reason", request.reason);
  fields.always("proxy", request.proxy);
}

void describe(Fields& fields, LogResponse& response) {
  std::vector<std::vector<std::string>> lines;
  std::vector<PublicRequest> requests;  // none, or one for each line
  for (LogLine& each : std::exchange(response.lines, {})) {
    lines.push_back({each.time, each.task, std::move(each.text)});
    if (each.request) requests.push_back(std::move(*each.request));
  }
  fields.layout = Layout::kBare;
  fields.required("lines", lines);
  fields.always("error", response.error);
  fields.optional("requests", requests);
  fields.optional("cut", response.is_cut);
  if (!requests.empty() && requests.size() != lines.size()) throw InvalidField{"does not match the lines", "requests"};
  for (size_t i = 0; i < lines.size(); ++i) {
    if (lines[i].size() < 3) throw InvalidField{"has an incomplete line", "lines"};
    response.lines.push_back({lines[i][0], lines[i][1], std::move(lines[i][2])});
    if (!requests.empty()) response.lines.back().request = std::move(requests[i]);
  }
}

}  // namespace terrace::inline records
