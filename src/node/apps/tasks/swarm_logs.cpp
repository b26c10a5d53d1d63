#include "node/apps/tasks/swarm_logs.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>
#include <re2/re2.h>

#include "aws/timestamp.h"
#include "base/text.h"
#include "node/apps/tasks/logs.h"

namespace terrace::node {

namespace {

constexpr Duration kLogFollowTime = std::chrono::seconds(2);

std::string logs_path(const LogQuery& query) {
  return fmt::format("{}/logs?stdout=1&stderr=1&timestamps=1&details=1&tail={}{}",
                     query.task.empty() ? "/services/" + query.service : "/tasks/" + query.task, query.tail,
                     query.since.empty() ? "" : "&since=" + query.since);
}

std::vector<std::string> follow_arguments(const LogQuery& query) {
  std::vector<std::string> words = {"service", "logs", "--follow", "--raw", "--timestamps", "--details"};
  if (!query.since.empty()) words.push_back("--since=" + query.since);
  words.insert(words.end(),
               {fmt::format("--tail={}", query.tail), "--", query.task.empty() ? query.service : query.task});
  return words;
}

// The command's output can end within a line, and has the command's own messages.
void add_followed_lines(const LogQuery& query, const std::string& output, std::vector<LogLine>& lines) {
  std::set<std::tuple<std::string, std::string, std::string>> known;
  for (const LogLine& line : lines) known.emplace(line.time, line.task, line.text);
  LogResponse followed = log_lines(output.substr(0, output.rfind('\n') + 1), query.short_name, query.task_names);
  for (LogLine& line : followed.lines) {
    if (aws::parse_timestamp(line.time) && !known.contains({line.time, line.task, line.text}))
      lines.push_back(std::move(line));
  }
  std::ranges::stable_sort(lines, {}, &LogLine::time);
}

}  // namespace

Task<LogResponse> read_swarm_logs(DockerEngine& docker, LogQuery query, std::set<std::string> ready_nodes) {
  const std::string path = logs_path(query);
  const Result<std::string, DockerError> read = co_await docker.read(path, query.max_bytes);
  if (!read.ok()) co_return LogResponse{{}, read.error().message};
  LogResponse response = log_lines(*read, query.short_name, query.task_names);
  if (read->size() >= query.max_bytes) response.error = kTooManyLines;
  const auto is_missing = [&](const std::string& node) {
    return response.error.find(fmt::format("node {} is not available", node)) != std::string::npos;
  };
  if (std::ranges::any_of(ready_nodes, is_missing)) {
    const std::vector<std::string> arguments = follow_arguments(query);
    const std::string output = co_await docker.follow(arguments, kLogFollowTime, query.max_bytes);
    add_followed_lines(query, output, response.lines);
  }
  co_return response;
}

bool blames_only_former_nodes(const std::string& error, const std::vector<SwarmNode>& nodes) {
  constexpr std::string_view kIntroduction = "for the following reasons: ";
  static const RE2 kReason(R"(\s*node (\w+) is not available)");
  const size_t at = error.find(kIntroduction);
  if (at == std::string::npos || nodes.empty()) return false;
  return std::ranges::all_of(split(error.substr(at + kIntroduction.size()), ','), [&](const std::string& reason) {
    std::string id;
    return RE2::FullMatch(reason, kReason, &id) && std::ranges::count(nodes, id, &SwarmNode::id) == 0;
  });
}

}  // namespace terrace::node
