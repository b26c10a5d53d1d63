#include "records/logs.h"

#include "records/fields.h"

namespace terrace::inline records {

void describe(Fields& fields, LogRequest& request) {
  fields.layout = Layout::kBare;
  fields.required("app", request.app);
  fields.always("service", request.service);
  fields.always("tail", request.tail);
  fields.always("since", request.since);
  fields.optional("task", request.task);
}

void describe(Fields& fields, LogResponse& response) {
  std::vector<std::vector<std::string>> lines;
  for (LogLine& each : std::exchange(response.lines, {})) lines.push_back({each.time, each.task, std::move(each.text)});
  fields.layout = Layout::kBare;
  fields.required("lines", lines);
  fields.always("error", response.error);
  for (std::vector<std::string>& each : lines) {
    if (each.size() < 3) throw InvalidField{"has an incomplete line", "lines"};
    response.lines.push_back({each[0], each[1], std::move(each[2])});
  }
}

}  // namespace terrace::inline records
