#include "app/pending_requests.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"

namespace terrace::inline app {

namespace {

// A job may wait for one of another application, whose backup it restores.
std::vector<const PendingRequest*> awaited_by(const AppsReport& report, const PendingRequest& request) {
  std::vector<const PendingRequest*> awaited;
  for (const PendingRequest& each : report.requests) {
    const bool are_jobs = each.type == PendingRequest::kJob && request.type == PendingRequest::kJob;
    if (request.awaited.contains(each.id) && (each.app == request.app || are_jobs)) awaited.push_back(&each);
  }
  return awaited;
}

std::string cause_of(const AppsReport& report, const PendingRequest& ahead) {
  const std::string command = ending_command(ahead);
  std::string state = state_text(report, ahead);
  if (state.ends_with('.')) state.pop_back();
  const std::string cause = fmt::format("Waiting for {} of {}{}. {}.", ahead.title(), ahead.app,
                                        ahead.who.empty() ? "" : ", from " + ahead.who, state);
  if (ahead.is_stopping) return cause;
  return cause + " " + (command.empty() ? ahead.why_final : fmt::format("To end it, run \"{}\".", command));
}

}  // namespace

const PendingRequest* find_request(const AppsReport& report, const std::string& app, const std::string& id) {
  const auto found = std::ranges::find_if(report.requests,
                                          [&](const PendingRequest& each) { return each.app == app && each.id == id; });
  return found == report.requests.end() ? nullptr : &*found;
}

std::vector<const PendingRequest*> requests_ahead(const AppsReport& report, const PendingRequest& request) {
  std::vector<const PendingRequest*> ahead = awaited_by(report, request);
  for (size_t i = 0; i < ahead.size(); ++i) {
    for (const PendingRequest* next : awaited_by(report, *ahead[i])) {
      if (next != &request && std::ranges::count(ahead, next) == 0) ahead.push_back(next);
    }
  }
  return ahead;
}

std::string obstacle_text(const std::string& obstacle) {
  return "Waiting: " + obstacle;
}

std::string state_text(const AppsReport& report, const PendingRequest& request) {
  std::vector<std::string> titles;
  for (const PendingRequest* each : awaited_by(report, request)) titles.push_back(each->title());
  if (!titles.empty()) return "Waits for " + joined(titles);
  if (!request.obstacle.empty())
    return (request.doing.empty() ? "" : request.doing + ". ") + obstacle_text(request.obstacle);
  return request.doing.empty() ? "Waits for the swarm leader" : request.doing;
}

std::string ending_command(const PendingRequest& request) {
  return request.why_final.empty() && !request.is_stopping ? request.cancel_command() : "";
}

std::vector<std::string> wait_causes(const AppsReport& report, const PendingRequest& request) {
  std::vector<std::string> causes;
  for (const PendingRequest* each : requests_ahead(report, request)) causes.push_back(cause_of(report, *each));
  return causes;
}

std::string cancel_advice(const std::string& app, const std::string& id) {
  return fmt::format("To cancel it, run \"{}\".", PendingRequest{app, id}.cancel_command());
}

std::vector<std::string> WaitNotes::news(const AppsReport& report, const PendingRequest& request) {
  std::vector<std::string> lines;
  for (const PendingRequest* each : requests_ahead(report, request)) {
    if (told_.insert(each->id + ending_command(*each)).second) lines.push_back(cause_of(report, *each));
  }
  // A deploy reports its obstacle with its services.
  if (request.type == PendingRequest::kChange || request.obstacle.empty() || !told_.insert(request.obstacle).second)
    return lines;
  std::string& line = lines.emplace_back(obstacle_text(request.obstacle) + ".");
  if (request.type == PendingRequest::kRun) line += " It fails after 10 minutes.";
  if (!ending_command(request).empty()) line += " " + cancel_advice(request.app, request.id);
  return lines;
}

}  // namespace terrace::inline app
