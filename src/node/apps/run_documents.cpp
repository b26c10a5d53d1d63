#include "node/apps/run_documents.h"

#include <algorithm>
#include <array>

#include <re2/re2.h>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr std::array kRunKinds = {"migration", "schedule", "manual"};
constexpr std::array kRunStates = {"pending", "running", "succeeded", "failed", "lost", "skipped"};

template <typename Enum, size_t N>
Enum enum_named(const std::array<const char*, N>& words, const std::string& word, Enum otherwise) {
  const auto found = std::find(words.begin(), words.end(), word);
  return found == words.end() ? otherwise : static_cast<Enum>(found - words.begin());
}

}  // namespace

std::string to_string(RunKind kind) {
  return kRunKinds.at(static_cast<size_t>(kind));
}

std::string to_string(RunState state) {
  return kRunStates.at(static_cast<size_t>(state));
}

Json run_summary(const Run& run) {
  Json document{{"id", run.id},
                {"service", run.service},
                {"kind", to_string(run.kind)},
                {"version", run.version},
                {"state", to_string(run.state)},
                {"started", rfc3339(std::chrono::seconds(run.started))}};
  if (!run.is_active()) document["ended"] = rfc3339(std::chrono::seconds(run.ended));
  if (!run.instance.empty()) document["instance"] = run.instance;
  if (run.exit_code) document["exit_code"] = *run.exit_code;
  if (!run.why.empty()) document["why"] = run.why;
  return document;
}

Run run_in(const Json& document) {
  Run run{text_at(document, "app"), text_at(document, "id"), need_text(document, "service")};
  run.kind = enum_named(kRunKinds, text_at(document, "kind"), RunKind::kManual);
  run.version = text_at(document, "version");
  run.command = list_at(document, "command").get<std::vector<std::string>>();
  run.swarm = text_at(document, "swarm");
  run.started = whole_seconds(aws::timestamp_at(document, "started"));
  run.timeout = static_cast<int64_t>(number_at(document, "timeout"));
  run.attempts = number_at(document, "attempts");
  run.state = enum_named(kRunStates, text_at(document, "state"), RunState::kLost);
  run.ended = whole_seconds(aws::timestamp_at(document, "ended"));
  run.instance = text_at(document, "instance");
  if (document.contains("exit_code")) run.exit_code = document["exit_code"].get<int>();
  run.why = text_at(document, "why");
  return run;
}

std::string to_text(const RunBook& book) {
  Json document{{"runs", Json::array()}, {"schedules", Json::object()}};
  for (const Run& run : book.runs) {
    Json& added = document["runs"].emplace_back(run_summary(run));
    added.update({{"app", run.app}, {"swarm", run.swarm}, {"timeout", run.timeout}, {"attempts", run.attempts}});
    if (run.is_active()) added["command"] = run.command;
  }
  for (const auto& [app, services] : book.schedules) {
    for (const auto& [service, each] : services)
      document["schedules"][app][service] = {{"line", each.line}, {"handled", each.handled}};
  }
  return json_text(document) + "\n";
}

Result<RunBook, std::string> parse_run_book(const std::string& text) {
  try {
    const Json document = need_object(text);
    RunBook book;
    for (const Json& each : document.at("runs")) book.runs.push_back(run_in(each));
    for (const auto& [app, services] : object_at(document, "schedules").items()) {
      for (const auto& [service, each] : services.items())
        book.schedules[app][service] = {text_at(each, "line"), static_cast<int64_t>(number_at(each, "handled"))};
    }
    return book;
  } catch (const std::exception& error) {
    return Failure{std::string(kRunBookObject) + " can't be read: " + error.what()};
  }
}

std::string run_request_text(const Run& run) {
  return json_text(Json{{"service", run.service},
                        {"command", run.command},
                        {"started", rfc3339(std::chrono::seconds(run.started))}}) +
         "\n";
}

Result<Run, std::string> parse_run_request(const std::string& key, const std::string& text) {
  static const RE2 kKey(std::string(kRunRequests) + R"(([a-z0-9-]{1,32})/([0-9a-f]{8,16})\.json)");
  try {
    const Run given = run_in(need_object(text));
    Run run{"", "", given.service, RunKind::kManual, "", given.command, "", given.started};
    if (RE2::FullMatch(key, kKey, &run.app, &run.id)) return run;
    return Failure{std::string("it has an invalid key")};
  } catch (const std::exception& error) {
    return Failure{std::string("it can't be read: ") + error.what()};
  }
}

}  // namespace terrace::node
