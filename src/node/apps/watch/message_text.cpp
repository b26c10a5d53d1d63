#include "node/apps/watch/message_text.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/encoding.h"
#include "node/health/check_output.h"
#include "node/health/health_nodes.h"

namespace terrace::node {

namespace {

constexpr size_t kMaxMessagePartBytes = 800;

// A cause may end with what a health check has printed. It may have a URL with a password, or a value that a database
// quotes.
std::string without_output(std::string text) {
  static const RE2 kLogin(R"(://[^/\s]*@)"), kQuotedValue(R"(: "[^"]*")");
  if (const size_t output = text.find(kCheckPrinted); output != std::string::npos)
    text = text.substr(0, output) + kCheckFails;
  RE2::GlobalReplace(&text, kLogin, "://");
  RE2::GlobalReplace(&text, kQuotedValue, R"(: "...")");
  return text;
}

// Slack reads <...>, and Mattermost also @name and [...](...). They do not undo the same escapes, so none is used.
std::string inert(const std::string& text) {
  std::string safe;
  for (const char each : to_utf8(text.substr(0, kMaxMessagePartBytes))) {
    if (each == '<' || each == '>') {
      safe += each == '<' ? "\u2039" : "\u203a";
    } else if (each == '@' || each == ']') {
      safe += each + std::string("\u200b");
    } else {
      safe += each == '`' ? '\'' : static_cast<unsigned char>(each) < ' ' ? ' ' : each;
    }
  }
  return text.size() > kMaxMessagePartBytes ? safe + "..." : safe;
}

std::string affected_text(const std::set<std::string>& apps) {
  return apps.empty() ? "" : " It affects " + some_of({apps.begin(), apps.end()}) + ".";
}

}  // namespace

std::string message_text(const std::string& cluster, const std::string& headline, const std::string& cause,
                         const std::string& command) {
  std::string text = cluster + ": " + inert(headline);
  if (!cause.empty()) text += "\n`" + inert(without_output(cause)) + "`";
  if (!command.empty()) text += "\nRun `" + inert(command) + "`";
  return text;
}

std::string outcome_text(const std::string& cluster, const HistoryEntry& entry) {
  const Change& change = entry.change;
  const bool is_good = entry.outcome == outcome::kSucceeded;
  const std::string verb = is_good || entry.outcome == outcome::kFailed ? "has " + entry.outcome
                           : entry.outcome == outcome::kUnknown         ? "has an unknown outcome"
                                                                        : "was " + entry.outcome;
  std::string about = change.detail.empty() ? "Version " + entry.version : "It is for " + change.detail;
  if (!change.origin.commit.empty()) about += ", commit " + change.origin.commit;
  if (!change.origin.who.empty()) about += ", by " + change.origin.who;
  const std::string action = change.action == "secret" ? "deploy of new secrets" : change.action;
  return message_text(cluster, fmt::format("The {} {} of {} {}.", action, entry.name(), entry.app, verb),
                      about + "." + (entry.why.empty() ? "" : " The cause: " + entry.why),
                      fmt::format("terrace apps {} {}", is_good ? "status" : "history", entry.app));
}

std::string handover_text(const std::string& cluster, const DiskEvent& event, const std::set<std::string>& apps) {
  const char* verb = event.kind == "arrived" ? "succeeded" : "failed";
  return message_text(cluster, fmt::format("The handover of a disk has {}.{}", verb, affected_text(apps)), event.text,
                      "terrace apps volumes");
}

std::string problem_text(const std::string& cluster, const Problem& problem, const std::set<std::string>& apps) {
  const char* level = problem.level == Problem::Level::kCritical ? "Critical" : "Warning";
  return message_text(cluster, fmt::format("{}. {}.{}", level, problem.summary, affected_text(apps)), problem.cause,
                      problem.command);
}

}  // namespace terrace::node
