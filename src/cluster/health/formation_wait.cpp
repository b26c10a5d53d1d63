#include "cluster/health/formation_wait.h"

#include <algorithm>
#include "base/age.h"
#include "base/run_until.h"
#include "cluster/console.h"
#include "cluster/state_values.h"
#include "cluster/wait.h"

namespace terrace::cluster {

namespace {

constexpr Duration kMaxFormationPoll = std::chrono::seconds(10);
constexpr Duration kReadTimeout = std::chrono::seconds(30);  // for a poll or a console after the time limit
constexpr Duration kSignalPoll = std::chrono::milliseconds(100);
constexpr std::size_t kConsoles = 3;

// Returns what keeps visitors from every application. Of this area, only the load balancer can be unreadable here.
std::vector<Problem> balancer_problems(const Verdict& verdict) {
  std::vector<Problem> problems = verdict.about({HealthArea::kApplications}).problems;
  std::erase_if(problems, [](const Problem& each) { return each.code != "https_down" && each.code != "unreadable"; });
  return problems;
}

}  // namespace

bool has_nodes(const Directory& directory, const std::vector<std::string>& stacks) {
  return std::ranges::any_of(stacks, [&](const std::string& stack) {
    const std::optional<state::State> state = directory.root_state(stack).read();
    return !state || !objects_of_type(*state, "aws_autoscaling_group").empty();
  });
}

FormationWait::FormationWait(Directory& directory, std::vector<std::string> stacks)
    : directory_(directory), stacks_(std::move(stacks)), started_(directory.loop.clock().monotonic()) {
  // The verdict is unknown until the first poll finishes.
  verdict.problems.push_back({Problem::Level::kUnknown, HealthArea::kEtcd, "unreadable", "AWS is not responding",
                              "No request for the cluster's health has finished.", "terrace status"});
}

Task<void> FormationWait::end_at(Duration deadline, std::shared_ptr<Event> ended) {
  while (!ended->is_set() && elapsed() < deadline && directory_.reporter.check_interrupt().ok())
    co_await directory_.loop.sleep(kSignalPoll);
  ended->set();
}

// Runs `task` until it ends, `limit` has passed or a signal arrives. Host::until_signal() would report that nothing was
// changed, which is false after an apply.
template <typename T>
std::optional<T> FormationWait::within(Duration limit, Task<T> task) {
  const auto ended = std::make_shared<Event>(directory_.loop);
  directory_.loop.spawn(end_at(elapsed() + limit, ended));
  return run_until(directory_.loop, std::move(task), ended);
}

// Keeps the previous verdict if AWS does not respond within `limit`.
void FormationWait::poll(Duration limit) {
  std::optional<HealthFacts> read =
      within(limit, read_health_facts(directory_.aws(), directory_.values(), directory_.bucket("cloudinit"),
                                      HealthDepth::kFormation));
  if (!read) return;
  facts = std::move(*read);
  std::erase_if(facts.groups, [&](const Group& group) {
    return group.role != "etcd" && std::ranges::count(stacks_, group.role) == 0;
  });
  const Verdict whole = judge_health(facts);
  verdict = whole.about({HealthArea::kEtcd, HealthArea::kNodes, HealthArea::kSwarm});
  const Group* workers = facts.group("worker");
  if (workers != nullptr && workers->desired > 0) verdict.add(balancer_problems(whole));
}

Status<> FormationWait::wait(Duration timeout, const std::function<void()>& on_poll) {
  WaitOptions options{.max_interval = kMaxFormationPoll, .timeout = timeout};
  directory_.reporter.progress("Waiting for the cluster");
  return wait_until(directory_.loop, directory_.reporter, options, [&]() -> Result<Poll> {
    poll(std::max(timeout - elapsed(), kReadTimeout));
    TRY(directory_.reporter.check_interrupt());
    on_poll();
    if (verdict.state() == HealthState::kHealthy) return Poll::kDone;
    if (std::ranges::any_of(facts.unreadable, [](const Unreadable& each) {
          return each.is_denied && each.part != Unreadable::Part::kActivities;
        }))
      return fail_with(Error::kDenied, "terrace cannot tell whether the cluster works", "AWS denied a request.");
    const Problem& worst = verdict.problems[0];
    if (worst.code == kDataLost) return refuse("etcd cannot form by itself", "The nodes that had its data are gone.");
    options.timed_out = {Error::kTimeout, "The cluster is not healthy after " + elapsed_text(timeout),
                         worst.summary + "."};
    directory_.reporter.progress("Waiting: " + worst.summary);
    return Poll::kWaiting;
  });
}

bool FormationWait::lacks_nodes() {
  poll(kReadTimeout);
  // AWS may not know a launch template yet that was created seconds ago.
  if (!facts.has(Unreadable::Part::kGroups)) {
    pause(directory_.loop, directory_.reporter, std::chrono::seconds(1));
    poll(kReadTimeout);
  }
  return std::ranges::any_of(facts.groups, [](const Group& group) { return group.in_service() < group.desired; });
}

std::string FormationWait::console_end(const std::string& id) {
  const std::optional<Result<std::string, aws::ApiError>> console =
      within(kReadTimeout, read_console(directory_.aws(), id));
  if (!console) return "(EC2 did not answer)";
  if (!*console) return "(cannot be read: " + console->error().describe() + ")";
  const std::string end = last_lines(**console, kConsoleLines, "");
  return end.empty() ? "(EC2 has no output yet)" : end;
}

std::vector<std::pair<std::string, std::string>> FormationWait::read_consoles() {
  std::map<std::string, NodeStage> unread = node_stages(facts);
  std::vector<std::pair<std::string, std::string>> consoles;
  for (const Problem& problem : verdict.problems) {
    for (const std::string& id : problem.nodes) {
      if (consoles.size() < kConsoles && unread.erase(id) > 0) consoles.emplace_back(id, console_end(id));
    }
  }
  return consoles;
}

}  // namespace terrace::cluster
