#include "node/health/health_applications.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "app/pending_requests.h"
#include "base/age.h"
#include "base/text.h"

namespace terrace::node {

namespace {

using Level = Problem::Level;

constexpr size_t kSwarmMessagesShown = 5;  // of each severity
constexpr int64_t kLongestPublicGap_s = 45;
constexpr int64_t kLongestBlock_s = 300;

class AppJudge {
 public:
  AppJudge(const AppReport& app, int64_t now_s, std::vector<Problem>& problems)
      : app_(app), now_s_(now_s), problems_(problems) {}

  void run() {
    judge_state();
    judge_schedules();
    if (app_.maintenance) {
      add(Level::kNotice, "app_maintenance", "is in maintenance",
          fmt::format("{} turned it on {} ago. Its requests get 503.", app_.maintenance->origin.who,
                      age_text(app_.maintenance->time, now_s_)));
      problems_.back().command = fmt::format("terrace apps maintenance {} off", app_.name);
    }
    for (const ServiceView& service : app_.services) judge_service(service);
    for (const std::string& key : app_.rejected_secrets)
      add(Level::kNotice, "app_secret_rejected", "runs with an earlier value of the secret " + key,
          "A deploy with the latest value failed. Set the secret again.");
  }

 private:
  void add(Level level, const std::string& code, const std::string& predicate, const std::string& cause) {
    problems_.push_back({level,
                         HealthArea::kApplications,
                         code,
                         fmt::format("The application {} {}", app_.name, predicate),
                         cause,
                         "terrace apps status " + app_.name,
                         {},
                         app_.name});
  }

  // Returns the present cause, and then that of the last deploy's failure.
  std::string cause_or(const char* otherwise) const {
    std::string present = app_.waiting;
    for (const bool lacks_tasks : {true, false}) {
      for (const ServiceView& each : app_.services) {
        if (present.empty() && !each.why.empty() && lacks_tasks == (each.running < each.desired))
          present = each.name + ": " + each.why;
      }
    }
    if (app_.why.empty()) return present.empty() ? otherwise : present;
    // A rollback that has succeeded does not explain why tasks are missing now.
    if (present.empty() && app_.state == AppState::kRolledBack && app_.is_degraded()) present = otherwise;
    if (present.empty() || app_.why.find(present) != std::string::npos) return app_.why;
    return fmt::format("{}{} Earlier, version {} failed: {}", present, present.ends_with('.') ? "" : ".", app_.failed,
                       app_.why);
  }

  // Returns a public service that has no task, or null.
  const ServiceView* unserved() const {
    const auto found = std::ranges::find_if(app_.services, [](const ServiceView& each) {
      return !each.hosts.empty() && each.desired > 0 && each.running == 0;
    });
    return found == app_.services.end() ? nullptr : &*found;
  }

  void judge_state() {
    const bool is_deploying = app_.state == AppState::kDeploying;
    const bool is_down = app_.running() == 0 || unserved() != nullptr;
    const Level level = is_down && app_.state != AppState::kRemoving ? Level::kCritical : Level::kWarning;
    if (app_.is_overdue(now_s_)) {
      add(level, "app_stuck", fmt::format("has been {} for {}", to_string(app_.state), age_text(app_.since, now_s_)),
          cause_or("The swarm leader should have ended that by now."));
    } else if (is_deploying && unserved() != nullptr && now_s_ - app_.since > kLongestPublicGap_s) {
      add(level, "app_degraded", fmt::format("is being deployed, and {} has no task", unserved()->name),
          cause_or("Its requests get 503."));
    } else if (is_deploying) {
      add(Level::kNotice, "app_deploying", app_.failed.empty() ? "is being deployed" : "is being rolled back",
          cause_or("Its new tasks are starting."));
    } else if (app_.state == AppState::kFailed) {
      add(level, "app_failed", "has failed", cause_or("No version of the application has run yet."));
    } else if (app_.is_degraded() && app_.running() >= app_.desired()) {
      add(Level::kWarning, "app_degraded", "may not be able to start new tasks",
          cause_or("The application's status shows the cause."));
    } else if (app_.is_degraded()) {
      add(level, "app_degraded", fmt::format("runs {} of {} tasks", app_.running(), app_.desired()),
          cause_or("Tasks have stopped."));
    } else if (app_.state == AppState::kRolledBack) {
      add(Level::kNotice, "app_rolled_back", "was rolled back to " + app_.version, cause_or("A new version failed."));
    }
  }

  void judge_schedules() {
    std::map<std::string, Run> last;  // by service
    for (const Run& run : app_.runs.value_or(std::vector<Run>())) {
      if (run.kind == RunKind::kSchedule && !run.is_active() && run.state != RunState::kSkipped)
        last[run.service] = run;
    }
    for (const ServiceView& each : app_.services) {
      const auto run = last.find(each.name);
      if (app_.stopped.contains(each.name)) continue;
      if (each.schedule.empty() || run == last.end() || run->second.state == RunState::kSucceeded) continue;
      problems_.push_back({Level::kWarning,
                           HealthArea::kApplications,
                           "app_run_failed",
                           fmt::format("The last scheduled run of {} in {} failed", each.name, app_.name),
                           run->second.why + ".",
                           fmt::format("terrace apps logs {} {}", app_.name, run->second.id),
                           {},
                           app_.name});
    }
  }

  void judge_service(const ServiceView& service) {
    static const std::map<std::string, const char*> kPredicates = {
        {warning_code::kCrashLoop, "keeps crashing"},
        {warning_code::kIsolated, "has tasks on an isolated node"},
        {warning_code::kUnreachable, "has tasks that can't reach each other"},
        {warning_code::kNoServers, "is not reached by all proxies"},
        {warning_code::kClosedPort, "does not listen on its public port"},
        {warning_code::kOneNode, "depends on one node"},
        {warning_code::kOneAddress, "is public only by chance"},
        {warning_code::kRepeats, "repeats a service that has ended"},
        {warning_code::kServerDone, "has a server that has ended"},
        {warning_code::kStopped, "is stopped"},
        {warning_code::kImageVolume, "has data outside of its volumes"},
        {warning_code::kCutOff, "has a volume that may be half filled"},
        {warning_code::kUnplaced, "has no node for its volumes"},
        {warning_code::kVolumeSplit, "has a split volume"},
        {warning_code::kVolumeLost, "has lost a volume"}};
    for (const auto& [code, cause] : service.warnings) {
      if (!causes_.insert(cause).second) continue;
      const auto known = kPredicates.find(code);
      const Level level = code == warning_code::kClosedPort ? Level::kCritical : Level::kWarning;
      add(level, "app_" + code, known == kPredicates.end() ? "has a problem" : known->second, cause);
      if (code == warning_code::kVolumeLost) problems_.back().command = "terrace apps restore " + app_.name;
      if (service.commands.contains(code)) problems_.back().command = service.commands.at(code);
    }
    if (!service.volume_loss.empty() && causes_.insert(service.volume_loss).second)
      add(Level::kWarning, "app_volume_empty", "has started without its data",
          fmt::format(
              "{} If \"terrace apps backups {}\" lists a backup, you can restore it. The next deploy, rollback or "
              "scale of the application clears this warning.",
              service.volume_loss, app_.name));
    if (!service.hosts.empty() && service.desired == 0)
      add(Level::kNotice, "app_scaled_to_zero", "has no task for " + service.hosts.front(),
          fmt::format("{} {}, so its requests get 503.", service.name,
                      app_.stopped.contains(service.name) ? "is stopped" : "has 0 replicas"));
  }

  const AppReport& app_;
  int64_t now_s_;
  std::vector<Problem>& problems_;
  std::set<std::string> causes_;  // the services of a volume have the same
};

void add_swarm_messages(Level level, const char* code, const char* summary, std::vector<std::string> sentences,
                        std::vector<Problem>& problems) {
  if (const size_t all = sentences.size(); all > kSwarmMessagesShown) {
    sentences.resize(kSwarmMessagesShown);
    sentences.push_back(fmt::format("{} of {} are shown.", kSwarmMessagesShown, all));
  }
  for (const std::string& sentence : sentences)
    problems.push_back({level, HealthArea::kApplications, code, summary, sentence, "terrace apps"});
}

// Warns of each request that waits for none, and has kept another one waiting for long.
void add_blocking_requests(const AppsReport& report, int64_t now_s, std::vector<Problem>& problems) {
  std::set<const PendingRequest*> named;
  for (const PendingRequest& waiting : report.requests) {
    if (waiting.awaited.empty() || now_s - waiting.waits_since < kLongestBlock_s) continue;
    for (const PendingRequest* first : requests_ahead(report, waiting)) {
      if (!first->awaited.empty() || !named.insert(first).second) continue;
      const std::string command = ending_command(*first);
      problems.push_back({Level::kWarning,
                          HealthArea::kApplications,
                          "app_blocked",
                          fmt::format("Operations of {} wait for {}", waiting.app, first->title()),
                          fmt::format("It is from {}, and has kept {} waiting for {}. {}.{}", first->who,
                                      waiting.title(), age_text(waiting.waits_since, now_s), state_text(report, *first),
                                      first->why_final.empty() ? "" : " " + first->why_final),
                          command.empty() ? "terrace apps status " + first->app : command,
                          {},
                          waiting.app});
    }
  }
}

Problem risk_problem(const DataProblem& risk) {
  Problem problem{Level::kNotice, HealthArea::kApplications,
                  risk.code,      fmt::format("The backups of {} are at risk", risk.app),
                  risk.cause,     "terrace apps backups " + risk.app};
  problem.app = risk.app;
  if (risk.code == data_code::kOtherKey) {
    problem.level = Level::kWarning;
    problem.summary = fmt::format("Backups of {} have an earlier key", risk.app);
  } else if (risk.code == data_code::kUntried) {
    problem.summary = fmt::format("The last check of {} could not try a restore", risk.app);
    problem.command = "terrace apps backup -check " + risk.app;
  } else if (risk.code == data_code::kLongPause || risk.code == data_code::kNoSnapshots) {
    problem.summary = fmt::format("The backups of {} are near their limit", risk.app);
    problem.command = risk.code == data_code::kLongPause ? "terrace apps top" : "terrace roll -all worker";
  }
  return problem;
}

void add_backup_problems(const DataReport& data, std::vector<Problem>& problems) {
  for (const DataProblem& each : data.risks) problems.push_back(risk_problem(each));
  for (const DataProblem& each : data.problems) {
    const std::string of = each.app.empty() ? "" : " of " + each.app;
    Problem problem{Level::kWarning, HealthArea::kApplications,
                    each.code,       fmt::format("The backups{} are failing", of),
                    each.cause,      "terrace apps backup " + each.app};
    problem.app = each.app;
    if (each.code == data_code::kOverdue) problem.summary = fmt::format("A backup{} is overdue", of);
    if (each.code == data_code::kDamaged) {
      problem.summary = fmt::format("The backups{} may be damaged", of);
      problem.command = "terrace apps backup -check " + each.app;
    }
    if (each.app.empty()) problem.command = "terrace plan backups";
    problems.push_back(std::move(problem));
  }
  for (const auto& [name, warnings] : data.backup_warnings)
    problems.push_back({Level::kNotice,
                        HealthArea::kApplications,
                        "backup_limited",
                        fmt::format("The last backup of {} has a warning", name),
                        joined(warnings, " "),
                        "terrace apps backup " + name,
                        {},
                        name});
  std::set<std::string> bare;
  std::string app;  // the first that a backup would help
  for (const VolumeReport& volume : data.volumes) {
    if (volume.backed_up != 0 || volume.is_lost) continue;
    bare.insert(volume.name);
    if (app.empty() && volume.is_supported) app = volume.app;
  }
  if (!bare.empty())
    problems.push_back(
        {Level::kNotice, HealthArea::kApplications, "backup_none",
         bare.size() == 1 ? fmt::format("The volume {} has no backup", *bare.begin())
                          : fmt::format("{} volumes have no backup", bare.size()),
         !data.has_backups
             ? "The cluster takes no backups. Set backups in cluster.tfvars, and run \"terrace up backups\"."
             : "Only a backup protects a volume from mistakes. Backups cover named volumes, and folders below "
               "/opt/data.",
         data.has_backups && !app.empty() ? "terrace apps backup " + app : "terrace apps volumes"});
}

}  // namespace

std::vector<Problem> application_problems(const ClusterFacts& facts, const AppsReport& report) {
  std::vector<Problem> problems;
  for (const AppReport& app : report.applications) AppJudge(app, facts.now_s, problems).run();
  std::set<std::string> judged;  // the nodes that have problems of their own if they are down
  for (const Group& group : facts.groups) {
    for (const Node& node : group.nodes) judged.insert(node.id);
  }
  add_blocking_requests(report, facts.now_s, problems);
  if (report.data) add_backup_problems(*report.data, problems);
  if (!report.webhook_error.empty())
    problems.push_back({Level::kWarning, HealthArea::kUpkeep, kWebhookFailing, "Messages do not reach the webhook",
                        report.webhook_error, "terrace webhook test"});
  std::vector<std::string> news, failures;
  for (const SwarmProblem& each : report.problems) {
    const bool is_down = each.kind == SwarmProblem::kNodeDown;
    if (each.kind == SwarmProblem::kVolumeLoss || (is_down && judged.contains(each.subject))) continue;
    (is_down || each.kind == SwarmProblem::kNotice ? news : failures).push_back(each.message);
  }
  add_swarm_messages(Level::kWarning, "swarm_problem", "The swarm reports a problem", std::move(failures), problems);
  add_swarm_messages(Level::kNotice, "swarm_message", "The swarm reports a change", std::move(news), problems);
  return problems;
}

}  // namespace terrace::node
