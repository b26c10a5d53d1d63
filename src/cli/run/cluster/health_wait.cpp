#include "cli/run/cluster/health_wait.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/encoding.h"
#include "cli/run/signals.h"
#include "cli/views/health_view.h"
#include "cli/views/run_view.h"
#include "cluster/console.h"
#include "cluster/emulation.h"
#include "cluster/health/formation_wait.h"

namespace terrace::cli {

namespace {

class ClusterWait {
 public:
  ClusterWait(Context& context, ClusterAccess& access, const HealthWait& options)
      : context_(context), options_(options), signals_(context), wait_(access, options.stacks) {}

  int run() {
    const Status<> formed = wait_.wait(options_.timeout, [this] {
      // If the cluster is healthy at the first poll, print only the result.
      if (verdict_.state() != cluster::HealthState::kHealthy || !shown_.empty()) show_progress();
    });
    if (formed.ok()) return succeed();
    return formed.error().code == Error::kInterrupted ? interrupted()
                                                      : fail(formed.error().message, formed.error().detail);
  }

  void show_missing_nodes() {
    if (wait_.lacks_nodes()) show_verdict("A group has fewer instances than desired");
  }

 private:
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
      for (const cluster::ScalingActivity& each : node::failed_launches(facts_.activities[group.role]))
        show_change(group.role + each.message, fmt::format("{}: a launch failed: {}", group.role, each.message),
                    "launch_failed", {{"role", group.role}, {"reason", each.message}});
    }
  }

  void show_change(const std::string& key, const std::string& line, const char* type,
                   const nlohmann::ordered_json& more) {
    if (std::exchange(shown_[key], line) == line) return;
    emit("info", line, type, more,
         key.empty() ? "\n" + line + "\n" : fmt::format("  [{}] {}\n", elapsed_text(wait_.elapsed()), visible(line)));
  }

  // Prints a line of JSON with -json, `text` without it, and both with -json-into.
  void emit(const char* level, const std::string& message, const char* type, const nlohmann::ordered_json& more,
            const std::string& text) {
    if (options_.json || context_.json_file) print_json_line(context_, level, message, type, more);
    if (!options_.json) context_.print(text);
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

  void show_verdict(const std::string& summary) {
    nlohmann::ordered_json consoles = nlohmann::ordered_json::object();
    std::string text = "\n" + verdict_text(verdict_, context_.terminal.color());
    for (const auto& [id, end] : wait_.read_consoles()) {
      consoles[id] = to_utf8(end);
      text += fmt::format("\nThe end of the console of {}:\n{}", id,
                          visible(cluster::last_lines(end, cluster::kConsoleLines, "    ")));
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
  const HealthWait& options_;
  Signals signals_;
  cluster::FormationWait wait_;
  cluster::HealthFacts& facts_ = wait_.facts;
  const cluster::Verdict& verdict_ = wait_.verdict;
  std::map<std::string, std::string> shown_;  // the last line about each node and each failed launch
};

}  // namespace

int wait_for_cluster(Context& context, ClusterAccess& access, const HealthWait& options) {
  if (!cluster::has_nodes(access, options.stacks)) return 0;
  if (!context.check(access.connect())) return 1;
  if (!options.also_emulated && cluster::is_emulated(access.aws())) return 0;
  return ClusterWait(context, access, options).run();
}

void show_missing_nodes(Context& context, ClusterAccess& access, const HealthWait& options) {
  if (cluster::has_nodes(access, options.stacks) && context.check(access.connect()) &&
      (options.also_emulated || !cluster::is_emulated(access.aws())))
    ClusterWait(context, access, options).show_missing_nodes();
}

}  // namespace terrace::cli
