#include "cli/commands/cluster/upgrade_report.h"

#include <algorithm>
#include <map>
#include <string_view>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/views/line_diff.h"
#include "cluster/directory/agent_archives.h"
#include "diag/render.h"

namespace terrace::cli {

namespace {

constexpr int kWidestUpgradeNote = 120;

std::string_view verb_of(const FileChange& change) {
  if (change.is_new) return "new";
  return change.after ? "changed" : "removed";
}

// Returns the notes that follow from the changed files.
std::vector<std::string> consequences_of(const std::vector<FileChange>& changes) {
  std::vector<std::string> notes;
  std::vector<std::string> new_stacks;
  bool changes_agent = false;
  for (const FileChange& change : changes) {
    changes_agent = changes_agent || (cluster::is_agent_path(change.path) && !change.is_new);
    if (change.is_new && change.path.starts_with("stacks/") && change.path.ends_with("/main.tf"))
      new_stacks.push_back(cluster::unit_of(change.path));
    if (change.conflicts > 0)
      notes.push_back(fmt::format("{} gets conflict markers, because you changed the same lines.", change.path));
  }
  std::ranges::sort(new_stacks);
  if (!new_stacks.empty()) notes.push_back(fmt::format("\"terrace up all\" will include {}.", joined(new_stacks)));
  if (changes_agent)
    notes.emplace_back(
        R"(Running nodes keep their old agent until you run "terrace up existing", then "terrace roll" for each role.)");
  return notes;
}

std::string bullet_text(const std::string& note, int width) {
  std::string text;
  for (const std::string& line : split(wrap_words(note, width - 4), '\n'))
    text += fmt::format("  {} {}\n", text.empty() ? '*' : ' ', line);
  return text;
}

std::string file_list_text(const std::vector<FileChange>& changes) {
  std::map<std::string, std::vector<const FileChange*>> units;
  for (const FileChange& change : changes) {
    const std::string unit = cluster::unit_of(change.path);
    units[unit.empty() ? change.path : unit].push_back(&change);
  }
  std::string text;
  for (const auto& [unit, files] : units) {
    const std::string_view verb = verb_of(*files.front());
    const bool is_uniform = std::ranges::all_of(files, [&](const FileChange* file) { return verb_of(*file) == verb; });
    text += fmt::format("  {:<7}  {}\n", is_uniform ? verb : "changed",
                        files.size() == 1 ? files.front()->path : fmt::format("{}/: {} files", unit, files.size()));
  }
  return text;
}

}  // namespace

void print_upgrade_summary(Context& context, std::vector<std::string> notes, const std::vector<FileChange>& changes) {
  for (std::string& note : consequences_of(changes)) notes.push_back(std::move(note));
  std::string text;
  for (const std::string& note : notes)
    text += bullet_text(note, std::min(context.terminal.width(), kWidestUpgradeNote));
  if (!text.empty()) context.print(context.style("[bold]Before you upgrade:[reset]\n") + text + "\n");
  context.print(changes.empty() ? "No file changes.\n"
                                : context.style("[bold]Files:[reset]\n") + file_list_text(changes));
}

void print_upgrade_differences(Context& context, const std::vector<FileChange>& changes) {
  context.print("\n");
  for (const bool new_ones : {false, true}) {
    for (const FileChange& change : changes) {
      if (change.is_new != new_ones || cluster::is_agent_path(change.path)) continue;
      context.print(unified_diff(change.is_new ? "/dev/null" : "a/" + change.path,
                                 change.after ? "b/" + change.path : "/dev/null", change.before,
                                 change.after.value_or(""), context.terminal.color()));
    }
  }
}

}  // namespace terrace::cli
