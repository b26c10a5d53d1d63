#include "node/runtime/node_condition.h"

#include <algorithm>

#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::node {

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

std::string member_problems_key(const std::string& instance) {
  return kMemberProblemsPrefix + instance + ".json";
}

Task<Result<std::map<std::string, NodeCondition>, std::string>> read_member_problems(
    DurableStore& store, std::vector<std::string> instances) {
  const std::string prefix = kMemberProblemsPrefix;
  const Result<std::vector<std::string>, std::string> keys = co_await store.list_keys(prefix);
  if (!keys.ok()) co_return Failure{keys.error()};
  std::map<std::string, NodeCondition> conditions;
  for (const std::string& instance : instances) {
    const std::string key = member_problems_key(instance);
    if (std::ranges::find(*keys, key) == keys->end()) continue;
    const Result<std::optional<StoredObject>, std::string> object = co_await store.get(key);
    if (!object.ok()) co_return Failure{object.error()};
    if (*object) conditions[instance] = read_condition(checked_json((*object)->body));
  }
  co_return conditions;
}

}  // namespace terrace::node
