#include "cli/commands/cluster/status_report.h"

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/age.h"
#include "cli/run/stacks/cluster_run.h"
#include "cluster/apps/apps.h"

namespace terrace::cli {

namespace {

std::string counted_condition(const StackStatus& status) {
  std::string text = condition_text(status.condition);
  const plan::Counts& counts = status.counts;
  if (status.condition == Condition::kChanged || status.condition == Condition::kDrifted) {
    std::string more;
    if (!status.drifted.empty()) more = fmt::format("{} drifted", status.drifted.size());
    if (counts.create + counts.update + counts.destroy > 0)
      more += fmt::format("{}{} to add, {} to change, {} to destroy", more.empty() ? "" : "; ", counts.create,
                          counts.update, counts.destroy);
    if (!more.empty()) text += " (" + more + ")";
  }
  return text;
}

}  // namespace

const char* name_of(Condition condition) {
  switch (condition) {
    case Condition::kNeverCreated:
      return "never created";
    case Condition::kNoState:
      return "no state";
    case Condition::kTakenDown:
      return "taken down";
    case Condition::kUpToDate:
      return "in step";
    case Condition::kChanged:
      return "changed in the files";
    case Condition::kDrifted:
      return "drifted";
    case Condition::kPending:
      return "pending";
    case Condition::kInterrupted:
      return "interrupted";
    case Condition::kLocked:
      return "locked";
    case Condition::kUnreadable:
      return "cannot be read";
    case Condition::kError:
      break;
  }
  return "error";
}

const char* condition_text(Condition condition) {
  if (condition == Condition::kUpToDate) return "up to date";
  return condition == Condition::kChanged ? "configuration changed" : name_of(condition);
}

std::string stack_sentence(const cluster::HealthFacts& facts, const cluster::StackStatus& stack) {
  const std::string text = is_refused(facts, stack) ? "edit refused" : counted_condition(stack);
  const int64_t additions = std::ranges::count(facts.additions.found, stack.name, &cluster::Addition::stack);
  return additions == 0 ? text : fmt::format("{}; {} by hand", text, count_text(additions, "addition"));
}

std::string image_text(const cluster::HealthFacts& facts, const std::string& id, int64_t now_s) {
  const auto image = facts.images.find(id);
  if (id.empty()) return "-";
  if (image == facts.images.end()) return id + " (gone)";
  const std::optional<Duration> created = aws::parse_timestamp(image->second.created);
  if (!created) return id;
  return fmt::format("{} ({})", id, age_text(whole_seconds(*created), now_s));
}

std::optional<ClusterStatus> read_status(Context& context, const Arguments& names) {
  RunFlags flags;
  flags.lock = false;
  flags.only = !names.empty();
  ClusterAccess access(context);
  ClusterRun run(context, access, flags);
  if (!run.find(names, false)) return std::nullopt;
  Result<ClusterStatus> status = cluster::read_status(access, run);
  return context.check(status) ? std::optional(std::move(*status)) : std::nullopt;
}

std::optional<ClusterStatus> read_status_by_name(Context& context, const std::string& name) {
  ClusterAccess access(context);
  const Result<cluster::Apps> apps = cluster::Apps::open(access, name, false);
  if (!context.check(apps)) return std::nullopt;
  Result<ClusterStatus> status = cluster::read_health_alone(access, apps->cluster);
  return context.check(status) ? std::optional(std::move(*status)) : std::nullopt;
}

}  // namespace terrace::cli
