#include "records/cluster/node_condition.h"

#include <algorithm>

#include "base/json_fields.h"
#include "base/text.h"
#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

constexpr size_t kMaxProblemBytes = 600;
constexpr size_t kMaxProblemCodeBytes = 64;  // also of a version
constexpr size_t kMaxProblems = 8;

std::string bounded_line(std::string_view text, size_t limit) {
  text = trim(text);
  const bool is_cut = text.size() > limit;
  if (is_cut) {
    size_t end = limit - 3;
    while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0U) == 0x80U) --end;  // within a UTF-8 character
    text = text.substr(0, end);
  }
  std::string line(text);
  std::ranges::replace_if(
      line, [](unsigned char each) { return each < 0x20 || each == 0x7F; }, ' ');
  return is_cut ? line + "..." : line;
}

}  // namespace

bool NodeCondition::has(std::string_view code) const {
  return std::ranges::any_of(problems, [&](const NodeProblem& each) { return each.code == code; });
}

bool NodeCondition::runs_configuration(const std::string& version) const {
  return !version.empty() && configuration == version && !has(problem_code::kRebootPending) &&
         !has(problem_code::kConfiguration) && !has(problem_code::kEtcdImage);
}

std::string one_line(std::string_view text) {
  return bounded_line(text, kMaxProblemBytes);
}

NodeProblem node_problem(std::string code, std::string_view message) {
  return NodeProblem{std::move(code), one_line(message)};
}

void write_condition(const NodeCondition& condition, nlohmann::json* object) {
  if (!condition.configuration.empty()) (*object)["configuration"] = condition.configuration;
  if (condition.disk_percent > 0) (*object)["disk_percent"] = condition.disk_percent;
  for (const NodeProblem& each : condition.problems)
    (*object)["problems"].push_back(nlohmann::json{{"code", each.code}, {"message", each.message}});
}

NodeCondition read_condition(const nlohmann::json& object) {
  NodeCondition condition;
  condition.configuration = bounded_line(text_at(object, "configuration"), kMaxProblemCodeBytes);
  condition.disk_percent = static_cast<int64_t>(std::min<uint64_t>(number_at(object, "disk_percent"), 100));
  for (const nlohmann::json& each : list_at(object, "problems")) {
    if (condition.problems.size() == kMaxProblems) break;
    std::string code = bounded_line(text_at(each, "code"), kMaxProblemCodeBytes);
    if (!code.empty()) condition.problems.push_back(node_problem(std::move(code), text_at(each, "message")));
  }
  return condition;
}

void describe(Fields& fields, NodeCondition& condition) {
  fields.layout = Layout::kIndented;
  if (fields.is_reading()) {
    condition = read_condition(fields.source());
  } else {
    write_condition(condition, &fields.written());
  }
}

}  // namespace terrace::inline records
