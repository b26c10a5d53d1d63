#include "cli/run/cluster/health_wait.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/encoding.h"
#include "cli/activity.h"
#include "cli/run/signals.h"
#include "cli/views/health_view.h"
#include "cli/views/run_view.h"
#include "cluster/console.h"
#include "cluster/emulation.h"
#include "cluster/health/health.h"

namespace terrace::cli {

namespace {

constexpr Duration kMinPollInterval = std::chrono::seconds(1);
constexpr Duration kMaxPollInterval = std::chrono::seconds(10);
constexpr Duration kReadTimeout = std::chrono::seconds(30);  // for a poll or a console after the time limit
constexpr Duration kSignalPoll = std::chrono::milliseconds(100);
constexpr std::size_t kConsoles = 3;
constexpr std::size_t kConsoleLines = 25;

class ClusterWait {
 public:
  ClusterWait(Context& context, ClusterAccess& access, const HealthWait& options)
      : context_(context), access_(access), options_(options), signals_(context), started_(context.clock.monotonic()) {}
  ~ClusterWait() { context_.loop.drop_tasks(); }

  int run() {
    Doing doing(context_, "Waiting for the cluster");
    // The verdict is unknown until the first poll finishes.
    verdict_.problems.push_back({cluster::Problem::Level::kUnknown, cluster::HealthArea::kEtcd, "unreadable",
                                 "AWS is not responding", "No request for the cluster's health has finished.",
                                 "terrace status"});
    for (Duration pause = kMinPollInterval;; pause = std::min(pause + pause / 4, kMaxPollInterval)) {
      poll(std::max(left(), kReadTimeout));
      if (signals_.interrupt.requested) return interrupted();
      // If the cluster is healthy at the first poll, print only the result.
      if (verdict_.state() != cluster::HealthState::kHealthy || !shown_.empty()) show_progress();
      if (verdict_.state() == cluster::HealthState::kHealthy) return succeed();
      if (is_denied()) return fail("terrace cannot tell whether the cluster works", "AWS denied a request.");
      if (verdict_.problems[0].code == cluster::kDataLost)
        return fail("etcd cannot form by itself", "The nodes that had its data are gone.");
      if (left() <= Duration{0})
        return fail("The cluster is not healthy after " + elapsed_text(options_.timeout),
                    verdict_.problems[0].summary + ".");
      doing.update("Waiting: " + visible(verdict_.problems[0].summary));
      within(left(), sleep(pause));
      if (signals_.interrupt.requested) return interrupted();
    }
  }

  void show_missing_nodes() {
    poll(kReadTimeout);
    // AWS may not know a launch template yet that was created seconds ago.
    if (!facts_.has(cluster::Unreadable::Part::kGroups) && within(kReadTimeout, sleep(kMinPollInterval)))
      poll(kReadTimeout);
    if (std::any_of(facts_.groups.begin(), facts_.groups.end(),
                    [](const cluster::Group& group) { return group.in_service() < group.desired; }))
      show_verdict("A group has fewer instances than desired");
  }

 private:
  Duration elapsed() const { return context_.clock.monotonic() - started_; }
  Duration left() const { return options_.timeout - elapsed(); }

  Task<bool> sleep(Duration pause) {
    co_await context_.loop.sleep(pause);
    co_return true;
  }

  Task<void> end_at(Duration deadline, std::shared_ptr<Event> ended) {
    while (!ended->is_set() && elapsed() < deadline && !signals_.interrupt.requested) co_await sleep(kSignalPoll);
    ended->set();
  }

  // Runs `task` until it ends, `limit` has passed or a signal arrives. Signals::run() would print that nothing was
  // changed, which is false after an apply.
  template <typename T>
  std::optional<T> within(Duration limit, Task<T> task) {
    const auto ended = std::make_shared<Event>(context_.loop);
    context_.loop.spawn(end_at(elapsed() + limit, ended));
    return run_until(context_.loop, std::move(task), ended);
  }

  // Updates the verdict. Keeps the previous one if AWS does not respond within `limit`.
  void poll(Duration limit) {
    std::optional<cluster::HealthFacts> facts =
        within(limit, cluster::read_health_facts(access_.aws(), access_.values(), access_.bucket("cloudinit"),
                                                 cluster::HealthDepth::kFormation));
    if (!facts) return;
    facts_ = std::move(*facts);
    std::erase_if(facts_.groups, [&](const cluster::Group& group) {
      return group.role != "etcd" && std::count(options_.stacks.begin(), options_.stacks.end(), group.role) == 0;
    });
    verdict_ = cluster::judge_health(facts_).about(
        {cluster::HealthArea::kEtcd, cluster::HealthArea::kNodes, cluster::HealthArea::kSwarm});
  }

  void show_progress() {
    show_change("",
                fmt::format("Waiting up to {} until the cluster works. Ctrl-C ends the wait and changes nothing.",
                            elapsed_text(options_.timeout)),
                "health_wait", nlohmann::ordered_json::object());
    const std::map<std::string, cluster::NodeStage> stages = cluster::node_stages(facts_);
    for (const cluster::Group& group : facts_.groups) {
      for (const cluster::Node& node : group.nodes) {
        const char* stage = to_string(stages.at(node.id));
        show_change(node.id, fmt::format("{} {}: {}", group.role, node.id, stage), "node_progress",
                    {{"role", group.role}, {"instance", node.id}, {"stage", stage}});
      }
      if (group.in_service() >= group.desired) continue;
      for (const cluster::ScalingActivity& each : cluster::failed_launches(facts_.activities[group.role]))
        show_change(group.role + each.message, fmt::format("{}: a launch failed: {}", group.role, each.message),
                    "launch_failed", {{"role", group.role}, {"reason", each.message}});
    }
  }

  void show_change(const std::string& key, const std::string& line, const char* type,
                   const nlohmann::ordered_json& more) {
    if (std::exchange(shown_[key], line) == line) return;
    emit("info", line, type, more,
         key.empty() ? "\n" + line + "\n" : fmt::format("  [{}] {}\n", elapsed_text(elapsed()), visible(line)));
  }

  // Prints a line of JSON with -json, `text` without it, and both with -json-into.
  void emit(const char* level, const std::string& message, const char* type, const nlohmann::ordered_json& more,
            const std::string& text) {
    if (options_.json || context_.json_file) print_json_line(context_, level, message, type, more);
    if (!options_.json) context_.print(text);
  }

  bool is_denied() const {
    return std::any_of(facts_.unreadable.begin(), facts_.unreadable.end(), [](const cluster::Unreadable& each) {
      return each.is_denied && each.part != cluster::Unreadable::Part::kActivities;
    });
  }

  int succeed() {
    emit("info", "The cluster works. " + verdict_.observed, "health", {{"health", verdict_json(verdict_)}},
         fmt::format("\n{} {}\n", context_.style("[bold][green]The cluster works."), verdict_.observed));
    return 0;
  }

  int interrupted() {
    const std::string line =
        "The wait was interrupted. All changes are applied. To see the cluster's health, run \"terrace status\".";
    emit("error", line, "health", {{"health", verdict_json(verdict_)}}, "\n" + line + "\n");
    return 1;
  }

  // Returns the nodes whose consoles are worth showing, those of the worst problems first.
  std::vector<std::string> silent_nodes() const {
    const std::map<std::string, cluster::NodeStage> stages = cluster::node_stages(facts_);
    std::vector<std::string> ids;
    for (const cluster::Problem& problem : verdict_.problems) {
      for (const std::string& id : problem.nodes) {
        if (ids.size() < kConsoles && stages.contains(id) && std::count(ids.begin(), ids.end(), id) == 0)
          ids.push_back(id);
      }
    }
    return ids;
  }

  std::string console_end(const std::string& id) {
    const std::optional<Result<std::string, aws::ApiError>> console =
        within(kReadTimeout, cluster::read_console(access_.aws(), id));
    if (!console) return "(EC2 did not answer)";
    if (!*console) return "(cannot be read: " + visible(console->error().describe()) + ")";
    const std::string end = cluster::last_lines(**console, kConsoleLines, "");
    return end.empty() ? "(EC2 has no output yet)" : end;
  }

  void show_verdict(const std::string& summary) {
    nlohmann::ordered_json consoles = nlohmann::ordered_json::object();
    std::string text = "\n" + verdict_text(verdict_, context_.terminal.color());
    for (const std::string& id : silent_nodes()) {
      const std::string end = console_end(id);
      consoles[id] = to_utf8(end);
      text += fmt::format("\nThe end of the console of {}:\n{}", id, cluster::last_lines(end, kConsoleLines, "    "));
    }
    emit("error", summary, "health", {{"health", verdict_json(verdict_)}, {"consoles", consoles}}, text);
  }

  int fail(const std::string& summary, const std::string& cause) {
    show_verdict(summary);
    if (options_.json) return 1;
    return context_.fail(summary, fmt::format("{} All changes are applied and saved. Fix the first problem above, "
                                              "then run the same command again to wait once more.",
                                              visible(cause)));
  }

  Context& context_;
  ClusterAccess& access_;
  const HealthWait& options_;
  Signals signals_;
  Duration started_;
  cluster::HealthFacts facts_;
  cluster::Verdict verdict_;
  std::map<std::string, std::string> shown_;  // the last line about each node and each failed launch
};

bool has_group(const state::State& state) {
  return std::any_of(state.resources.begin(), state.resources.end(), [](const auto& each) {
    return each.first.mode == state::Mode::kManaged && each.first.type == "aws_autoscaling_group";
  });
}

bool has_nodes(ClusterAccess& access, const std::vector<std::string>& stacks) {
  return std::any_of(stacks.begin(), stacks.end(), [&](const std::string& stack) {
    const std::optional<state::State> state = access.root_state(stack).read();
    return !state || has_group(*state);
  });
}

}  // namespace

int wait_for_cluster(Context& context, ClusterAccess& access, const HealthWait& options) {
  if (!has_nodes(access, options.stacks)) return 0;
  if (!access.connect()) return 1;
  if (!options.also_emulated && cluster::is_emulated(access.aws())) return 0;
  return ClusterWait(context, access, options).run();
}

void show_missing_nodes(Context& context, ClusterAccess& access, const HealthWait& options) {
  if (has_nodes(access, options.stacks) && access.connect() &&
      (options.also_emulated || !cluster::is_emulated(access.aws())))
    ClusterWait(context, access, options).show_missing_nodes();
}

}  // namespace terrace::cli
