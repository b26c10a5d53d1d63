// terrace upgrade: updates the platform's files in a cluster directory to this version, and keeps the operator's edits.
#include <algorithm>
#include <optional>
#include <set>

#include <fmt/format.h>

#include "cli/commands/cluster/new_command.h"
#include "cli/commands/cluster/upgrade_report.h"
#include "cli/commands/commands.h"
#include "cli/commands/moved_blocks.h"
#include "cli/commands/text_merge.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster/operation.h"
#include "cli/run/cluster_directory.h"
#include "cluster/directory/new_cluster.h"
#include "cluster/directory/platform_record.h"
#include "cluster/etcd/etcd_versions.h"
#include "hcl/parser.h"
#include "stacks/state_places.h"

namespace terrace::cli {

namespace {

// A value that new clusters get, and that an existing cluster only gets when its operator sets it.
struct OptInValue {
  const char* variable;
  const char* placeholder;  // in the platform's cluster.tfvars
  const char* kept;         // the value that changes nothing
  const char* note;
};

constexpr OptInValue kOptInValues[] = {
    {"container_network", "\"@CONTAINER_NETWORK@\"", "null",
     "Containers stay off. To run applications, set container_network in cluster.tfvars."},
    {"load_balancer_tls_policy", "\"@TLS_POLICY@\"", "null",
     "Load balancers keep accepting TLS 1.0. To require TLS 1.2, set load_balancer_tls_policy in cluster.tfvars."},
    {"protect_data", "\"@PROTECT_DATA@\"", "false",
     "A run with -auto-approve can still delete data. To prevent that, set protect_data = true in cluster.tfvars."},
    {"internal_domain", "\"@CLUSTER_NAME@.internal\"", "\"cluster.local\"",
     "The internal domain stays cluster.local, which systemd-resolved can't resolve. To change the domain, set "
     "internal_domain in cluster.tfvars."},
};

// Returns the path of a platform file in a cluster directory.
std::string cluster_path(const std::string& path) {
  constexpr std::string_view kCluster = "cluster/";
  return path.starts_with(kCluster) ? path.substr(kCluster.size()) : path;
}

class Upgrade {
 public:
  explicit Upgrade(Context& context) : context_(context), states_(stacks::written_place(context.files)) {}

  // Computes the changes without writing anything. Prints the error and returns false on failure.
  bool compare_all() {
    if (!read_record() || !read_values()) return false;
    std::set<std::string> paths;
    for (const cluster::PlatformText* files : {&old_, &new_}) {
      for (const auto& [path, text] : *files) paths.insert(path);
    }
    for (const std::string& path : paths) {
      if (!compare(path)) return false;
    }
    return compare_agents();
  }

  bool is_up_to_date() const { return changes_.empty() && old_ == new_; }

  const std::vector<FileChange>& changes() const { return changes_; }
  const std::vector<std::string>& notes() const { return notes_; }

  // Writes the changes. The record is written last, so that the next run completes an interrupted one.
  bool write() {
    for (const FileChange& change : changes_) {
      Status<FileError> done;
      if (!change.after) {
        done = context_.files.remove(change.path);
      } else {
        const Result<FileInfo, FileError> info = context_.files.info(change.path);
        done = context_.files.make_directories(directory_of(change.path));
        if (done) done = context_.files.write_atomic(change.path, *change.after, info ? info->mode : 0644);
      }
      if (!done) return failed(done.error());
    }
    Status<FileError> done = context_.files.make_directories(directory_of(cluster::kPlatformRecord));
    if (done) done = context_.files.write_atomic(cluster::kPlatformRecord, cluster::pack(new_));
    return done || failed(done.error());
  }

  std::vector<std::string> conflicts() const {
    std::vector<std::string> paths;
    for (const FileChange& change : changes_) {
      if (change.conflicts > 0) paths.push_back(change.path);
    }
    return paths;
  }

 private:
  bool failed(const FileError& error) const {
    context_.fail("Cannot write the cluster directory",
                  error.message + ". Fix the problem and run the same command again to continue.");
    return false;
  }

  bool read_record() {
    Result<std::string, FileError> packed = context_.files.read(cluster::kPlatformRecord);
    if (!packed && !packed.error().not_found()) {
      context_.fail("Cannot read the record of the platform's files", packed.error().message);
      return false;
    }
    std::optional<cluster::PlatformText> files =
        packed ? cluster::unpack(*packed) : std::optional(cluster::first_platform());
    if (!files) {
      context_.fail(
          "The record of the platform's files is damaged",
          fmt::format(
              "{} records the original files of this directory. Restore it from git or a backup. Nothing was changed.",
              cluster::kPlatformRecord));
      return false;
    }
    old_ = std::move(*files);
    return true;
  }

  // Reads the operator's values for the placeholders that `terrace new` filled in. Both versions get the same values.
  bool read_values() {
    Result<std::string, FileError> text = context_.files.read(cluster::kValuesFile);
    if (!text) return failed(text.error());
    auto source = std::make_shared<SourceFile>(SourceFile{cluster::kValuesFile, *text});
    Checked<hcl::File> file = hcl::parse_file(source);
    context_.show(file.diagnostics);
    if (file.diagnostics.has_errors()) return false;
    std::map<std::string, std::string> values;
    for (const hcl::Attribute& attribute : file.value.body->just_attributes().value) {
      const SourceRange& range = attribute.expression->range;
      values[attribute.name] = text->substr(range.start, range.end - range.start);
    }
    const auto written = [&](const char* name, const char* otherwise) {
      return values.contains(name) ? values[name] : otherwise;
    };
    const std::string name = written("cluster_name", "\"\"");
    const auto old_values = old_.find(std::string("cluster/") + cluster::kValuesFile);
    for (const OptInValue& each : kOptInValues) {
      const std::string value = written(each.variable, each.kept);
      placeholders_.emplace_back(each.placeholder, value);
      const bool is_new = old_values == old_.end() || old_values->second.find(each.placeholder) == std::string::npos;
      if (is_new && value == each.kept) notes_.emplace_back(each.note);
    }
    placeholders_.insert(placeholders_.end(), {{"\"@CLUSTER_NAME@\"", name},
                                               {"@CLUSTER_NAME@", name.substr(1, name.size() - 2)},
                                               {"\"@REGION@\"", written("region", "\"\"")},
                                               {"\"@ALLOW_SSH_CIDR@\"", written("allow_ssh_cidr", "[]")}});
    return true;
  }

  std::optional<std::string> text_in(const cluster::PlatformText& files, const std::string& path) const {
    const auto found = files.find(path);
    if (found == files.end()) return std::nullopt;
    if (path.starts_with("stacks/") && path.ends_with(".tf")) return stacks::reading_from(states_, found->second);
    return path == cluster_path(path) ? found->second : cluster::filled(found->second, placeholders_);
  }

  bool compare(const std::string& path) {
    const std::string target = cluster_path(path);
    const std::optional<std::string> base = text_in(old_, path), incoming = text_in(new_, path);
    const Result<std::string, FileError> own = context_.files.read(target);
    if (!own && !own.error().not_found()) return failed(own.error());
    if (own && has_conflict_marks(*own)) {
      context_.fail("A file has conflicts that are not resolved",
                    fmt::format("{} still has lines that begin with <<<<<<<. Resolve the conflicts, remove the "
                                "conflict markers, and run the command again. Nothing was changed.",
                                target));
      return false;
    }
    if (!own) {
      // Do not restore a file that the operator removed, or add files to a removed stack.
      const std::string unit = unit_of(path);
      const bool was_removed = base || (!unit.empty() && knows(old_, unit) && !context_.files.exists(unit));
      if (incoming && !was_removed) add_new(target, *incoming);
    } else if ((path == cluster::kEtcdImageFile && incoming && keeps_etcd_version(*own, *incoming)) ||
               incoming == own.value() || incoming == base || (!base && is_carried_over(*own, *incoming))) {
      return true;
    } else if (!incoming) {
      if (*own == *base)
        changes_.push_back({target, *own, std::nullopt, false, 0});
      else
        notes_.push_back(target + " is no longer part of the platform. The file is kept, because you changed it.");
    } else {
      const OnConflict on_conflict = target == cluster::kValuesFile ? OnConflict::kKeepOwn : OnConflict::kMark;
      MergedText merged = merge_texts(without_moved(path, base.value_or("")), without_moved(path, *own), *incoming,
                                      on_conflict, "yours", "terrace upgrade");
      if (on_conflict == OnConflict::kKeepOwn) merged.conflicts = 0;
      if (merged.text != *own) changes_.push_back({target, *own, std::move(merged.text), false, merged.conflicts});
    }
    return true;
  }

  // Another minor version of etcd must not reach the members with their next reboot.
  bool keeps_etcd_version(const std::string& own, const std::string& incoming) {
    const std::string image = node::image_in_environment(own);
    const std::optional<node::EtcdVersion> version = node::version_of_image(image);
    const node::EtcdVersion newest = cluster::platform_etcd_version();
    if (version && !cluster::changes_minor_version(image, node::image_in_environment(incoming))) return false;
    if (version && *version < newest)
      notes_.push_back(
          fmt::format("etcd stays at {}. To upgrade it to {}, apply these changes and run \"terrace etcd upgrade\".",
                      version->text(), newest.text()));
    return true;
  }

  static bool are_of_one_module(const std::string& one, const std::string& other) {
    return one != other && one.ends_with(".tf") && other.ends_with(".tf") && directory_of(one) == directory_of(other);
  }

  // Adds a new file. New files are written first, so that a moved edit is saved before it leaves its old file.
  void add_new(const std::string& path, std::string text) {
    int conflicts = 0;
    for (const auto& [other, base] : old_) {
      if (!are_of_one_module(path, other)) continue;
      if (const Result<std::string, FileError> own = context_.files.read(other))
        conflicts += carry_edits(base, *own, text);
    }
    changes_.insert(std::ranges::find(changes_, false, &FileChange::is_new),
                    {path, "", std::move(text), true, conflicts});
  }

  // Returns whether an interrupted upgrade wrote this new file. If so, it begins with the platform's first comment.
  static bool is_carried_over(const std::string& own, const std::string& incoming) {
    return incoming.starts_with("# ") && own.starts_with(incoming.substr(0, incoming.find('\n') + 1));
  }

  // Removes the blocks that moved to a new platform file, unless the operator has an unrelated file of that name.
  std::string without_moved(const std::string& path, std::string text) const {
    for (const auto& [other, incoming] : new_) {
      if (!are_of_one_module(path, other) || old_.contains(other)) continue;
      const Result<std::string, FileError> own = context_.files.read(other);
      if (!own || is_carried_over(*own, incoming)) text = without_blocks_of(incoming, std::move(text));
    }
    return text;
  }

  static bool knows(const cluster::PlatformText& files, const std::string& unit) {
    const auto found = files.lower_bound(unit + "/");
    return found != files.end() && found->first.starts_with(unit + "/");
  }

  bool compare_agents() {
    const cluster::AgentArchives installed = agent_archives(context_.files);
    for (const Architecture architecture : cluster::kArchitectures) {
      const std::string path = cluster::agent_path(architecture);
      const Result<std::string, FileError> own = context_.files.read(path);
      if (!installed.contains(architecture)) {
        if (own) notes_.push_back(path + " stays as it is, because this installation of terrace has no such agent.");
        continue;
      }
      Result<std::string, FileError> agent = context_.files.read(installed.at(architecture));
      if (!agent) return failed(agent.error());
      if (!own || *own != *agent) changes_.push_back({path, "", std::move(*agent), !own.ok(), 0});
    }
    return true;
  }

  Context& context_;
  stacks::StatePlace states_;
  cluster::PlatformText old_;
  cluster::PlatformText new_ = cluster::current_platform();
  cluster::Placeholders placeholders_;
  std::vector<FileChange> changes_;
  std::vector<std::string> notes_;
};

}  // namespace

int upgrade_command(Context& context, const Arguments& arguments) {
  bool dry_run = false;
  bool auto_approve = false;
  Flags flags("upgrade [options]",
              "Updates the files of a cluster directory to this version of terrace. Lists the consequences and the "
              "files, then asks. Your edits are kept. If you and the new version changed the same lines, the file gets "
              "conflict markers, as in git. "
              "Nothing in AWS changes before the next apply.");
  flags.boolean("dry-run", &dry_run, "Show the differences line by line, and write nothing.");
  flags.boolean("auto-approve", &auto_approve, "Don't ask for confirmation.");
  if (auto code = context.parse(flags, arguments)) return *code;
  if (!is_cluster_directory(context)) return not_a_cluster(context);
  Upgrade upgrade(context);
  if (!upgrade.compare_all()) return 1;
  if (upgrade.is_up_to_date()) {
    context.print("The files of this directory are up to date.\n");
    return 0;
  }
  print_upgrade_summary(context, upgrade.notes(), upgrade.changes());
  if (dry_run) {
    print_upgrade_differences(context, upgrade.changes());
    return 0;
  }
  const cluster::Question question{
      "Upgrade", "Do you want to write these changes?",
      "Only files in this directory change. \"terrace upgrade -dry-run\" shows each line."};
  if (!auto_approve && !context.check(confirm(context, question))) return 1;
  if (!upgrade.write()) return 1;
  const std::vector<std::string> conflicts = upgrade.conflicts();
  if (conflicts.empty()) {
    context.print(
        "\nUpgraded the directory. Next:\n"
        "  terrace permissions all    # print the operator's IAM policy, which may need new actions\n"
        "  terrace plan all           # show the changes in AWS\n");
    return 0;
  }
  std::string listed;
  for (const std::string& path : conflicts) listed += "  " + path + "\n";
  return context.fail(
      "Some files have conflicts",
      fmt::format("You and the new version changed the same lines of:\n{}\nAll other files are upgraded. Resolve the "
                  "conflicts between <<<<<<< and >>>>>>>, and remove the markers.",
                  listed));
}

}  // namespace terrace::cli
