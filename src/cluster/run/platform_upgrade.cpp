#include "cluster/run/platform_upgrade.h"

#include <fmt/format.h>
#include <re2/re2.h>
#include <algorithm>
#include <set>
#include "base/build_info.h"
#include "cluster/directory/moved_blocks.h"
#include "cluster/directory/new_cluster.h"
#include "cluster/directory/platform_record.h"
#include "cluster/directory/text_merge.h"
#include "cluster/directory/values_file.h"
#include "cluster/etcd/etcd_versions.h"
#include "cluster/run/upgrade_duties.h"
#include "hcl/parser.h"
#include "stacks/state_places.h"

namespace terrace::cluster {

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
    {"backups", "\"@BACKUPS@\"", "null",
     "Applications get no backups, and their volumes don't move with a roll. To change that, set backups in "
     "cluster.tfvars."},
    {"internal_domain", "\"@CLUSTER_NAME@.internal\"", "\"cluster.local\"",
     "The internal domain stays cluster.local. To change the domain, set internal_domain in cluster.tfvars."},
};

// Returns the path of a platform file in a cluster directory.
std::string cluster_path(const std::string& path) {
  constexpr std::string_view kCluster = "cluster/";
  return path.starts_with(kCluster) ? path.substr(kCluster.size()) : path;
}

Failure<Error> upgrade_failed(const FileError& error) {
  return refuse("Cannot write the cluster directory",
                error.message + ". Fix the problem and run the same command again to continue.");
}

class Upgrade {
 public:
  Upgrade(const Host& host, const AgentArchives& agents)
      : host_(host), agents_(agents), states_(stacks::written_place(host.files)) {}

  Result<UpgradePlan> compare_all() {
    TRY(read_record());
    TRY(read_values());
    std::set<std::string> paths;
    for (const PlatformText* files : {&old_, &new_}) {
      for (const auto& [path, text] : *files) paths.insert(path);
    }
    for (const std::string& path : paths) TRY(compare(path));
    keep_wide_roles();
    add_backends();
    TRY(compare_agents());
    return UpgradePlan{changes_, notes_, changes_.empty() && old_ == new_};
  }

 private:
  Status<> read_record() {
    Result<std::string, FileError> packed = host_.files.read(kPlatformRecord);
    if (!packed && !packed.error().not_found())
      return refuse("Cannot read the record of the platform's files", packed.error().message);
    std::optional<PlatformText> files = packed ? unpack(*packed) : std::optional(first_platform());
    if (!files)
      return refuse(
          "The record of the platform's files is damaged",
          fmt::format(
              "{} records the original files of this directory. Restore it from git or a backup. Nothing was changed.",
              kPlatformRecord));
    version_ = take_version(*files);
    if (is_newer_version(version_, kVersion))
      return refuse("This directory is of a newer terrace",
                    fmt::format("terrace {} has written its files, and this is {}. Nothing was changed. Install the "
                                "newer one.",
                                version_, kVersion));
    if (is_newer_version("0.4.0", version_))
      notes_.emplace_back(
          "If this cluster has running nodes, answer no, and upgrade it with terrace 0.4.0 (commit dd200da5) first. "
          "The new agent can't run next to one from before 0.4.0.");
    old_ = std::move(*files);
    return {};
  }

  // Reads the operator's values for the placeholders that `terrace new` filled in. Both versions get the same values.
  Status<> read_values() {
    Result<std::string, FileError> text = host_.files.read(kValuesFile);
    if (!text) return upgrade_failed(text.error());
    values_ = *text;
    auto source = std::make_shared<SourceFile>(SourceFile{kValuesFile, *text});
    Checked<hcl::File> file = hcl::parse_file(source);
    TRY(host_.reporter.check(file.diagnostics));
    std::map<std::string, std::string> values;
    for (const hcl::Attribute& attribute : file.value.body->just_attributes().value) {
      const SourceRange& range = attribute.expression->range;
      values[attribute.name] = text->substr(range.start, range.end - range.start);
    }
    const auto written = [&](const char* name, const char* otherwise) {
      return values.contains(name) ? values[name] : otherwise;
    };
    std::ranges::move(upgrade_duties(host_.files, old_, version_, values_), std::back_inserter(notes_));
    const std::string name = written("cluster_name", "\"\"");
    const auto old_values = old_.find(std::string("cluster/") + kValuesFile);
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
    return {};
  }

  std::optional<std::string> text_in(const PlatformText& files, const std::string& path) const {
    const auto found = files.find(path);
    if (found == files.end()) return std::nullopt;
    if (path.starts_with("stacks/") && path.ends_with(".tf")) return stacks::reading_from(states_, found->second);
    return path == cluster_path(path) ? found->second : filled(found->second, placeholders_);
  }

  Status<> compare(const std::string& path) {
    const std::string target = cluster_path(path);
    const std::optional<std::string> base = text_in(old_, path), incoming = text_in(new_, path);
    const Result<std::string, FileError> own = host_.files.read(target);
    if (!own && !own.error().not_found()) return upgrade_failed(own.error());
    if (own && has_conflict_marks(*own))
      return refuse("A file has conflicts that are not resolved",
                    fmt::format("{} still has lines that begin with <<<<<<<. Resolve the conflicts, remove the "
                                "conflict markers, and run the command again. Nothing was changed.",
                                target));
    if (!own) {
      // Do not restore a file that the operator removed, or add files to a removed stack.
      const std::string unit = unit_of(path);
      const bool was_removed = base || (!unit.empty() && knows(old_, unit) && !host_.files.exists(unit));
      if (incoming && !was_removed) add_new(target, *incoming);
    } else if ((path == kEtcdImageFile && incoming && keeps_etcd_version(*own, *incoming)) || incoming == own.value() ||
               incoming == base || (!base && is_carried_over(*own, *incoming))) {
      return {};
    } else if (!incoming) {
      if (*own == *base)
        changes_.push_back({target, *own, std::nullopt, false, 0});
      else
        notes_.push_back(target + " is no longer part of the platform. The file is kept, because you changed it.");
    } else {
      const OnConflict on_conflict = target == kValuesFile ? OnConflict::kKeepOwn : OnConflict::kMark;
      MergedText merged = merge_texts(without_moved(path, base.value_or("")), without_moved(path, *own), *incoming,
                                      on_conflict, "yours", "terrace upgrade");
      if (on_conflict == OnConflict::kKeepOwn) merged.conflicts = 0;
      if (merged.text != *own) changes_.push_back({target, *own, std::move(merged.text), false, merged.conflicts});
    }
    return {};
  }

  void keep_wide_roles() {
    if (!has_unstated_wide_roles(old_, values_)) return;
    auto change = std::ranges::find(changes_, kValuesFile, &FileChange::path);
    if (change == changes_.end()) change = changes_.insert(change, {kValuesFile, values_, values_, false, 0});
    change->after = with_value(change->after.value_or(values_), "wide_deploy_roles", "true");
  }

  // Neither another minor version of etcd nor an earlier release must reach the members with their next reboot.
  bool keeps_etcd_version(const std::string& own, const std::string& incoming) {
    const std::string image = node::image_in_environment(own);
    const std::optional<node::EtcdVersion> version = node::version_of_image(image);
    const node::EtcdVersion newest = platform_etcd_version();
    if (version && *version <= newest && !changes_minor_version(image, node::image_in_environment(incoming)))
      return false;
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
      if (const Result<std::string, FileError> own = host_.files.read(other))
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
      const Result<std::string, FileError> own = host_.files.read(other);
      if (!own || is_carried_over(*own, incoming)) text = without_blocks_of(incoming, std::move(text));
    }
    return text;
  }

  static bool knows(const PlatformText& files, const std::string& unit) {
    const auto found = files.lower_bound(unit + "/");
    return found != files.end() && found->first.starts_with(unit + "/");
  }

  // In a cluster with shared states, a stack that is new in the platform keeps its state in the same bucket.
  void add_backends() {
    if (states_.bucket.empty()) return;
    std::set<std::string> folders;
    for (const auto& [path, text] : new_) {
      if (path.starts_with("stacks/") && !knows(old_, unit_of(path))) folders.insert(unit_of(path));
    }
    for (const std::string& folder : folders) {
      const std::string path = folder + "/backend.tf";
      if (folder.empty() || host_.files.exists(path) || host_.files.exists(folder + "/terraform.tfstate")) continue;
      add_new(path, stacks::backend_text(states_, folder.substr(folder.find('/') + 1)));
    }
  }

  Status<> compare_agents() {
    for (const Architecture architecture : kArchitectures) {
      const std::string path = agent_path(architecture);
      const Result<std::string, FileError> own = host_.files.read(path);
      if (!agents_.contains(architecture)) {
        if (own) notes_.push_back(path + " stays as it is, because this installation of terrace has no such agent.");
        continue;
      }
      Result<std::string, FileError> agent = host_.files.read(agents_.at(architecture));
      if (!agent) return upgrade_failed(agent.error());
      if (!own || *own != *agent) changes_.push_back({path, "", std::move(*agent), !own.ok(), 0});
    }
    return {};
  }

  const Host& host_;
  const AgentArchives& agents_;
  stacks::StatePlace states_;
  std::string values_;   // the text of cluster.tfvars
  std::string version_;  // of old_
  PlatformText old_;
  PlatformText new_ = current_platform();
  Placeholders placeholders_;
  std::vector<FileChange> changes_;
  std::vector<std::string> notes_;
};

// Removes what a killed run has left of an atomic write to `path`.
void remove_temporaries(FileSystem& files, const std::string& path) {
  const std::string folder = path.find('/') == std::string::npos ? "." : directory_of(path);
  const RE2 temporary(RE2::QuoteMeta(path.substr(path.rfind('/') + 1)) + R"(\.tmp\d+)");
  const Result<std::vector<DirectoryEntry>, FileError> entries = files.list(folder);
  if (!entries) return;
  for (const DirectoryEntry& entry : *entries) {
    if (RE2::FullMatch(entry.name, temporary)) (void)files.remove(join_path(folder, entry.name));
  }
}

}  // namespace

std::string unit_of(const std::string& path) {
  const std::size_t first = path.find('/');
  const std::size_t second = first == std::string::npos ? first : path.find('/', first + 1);
  return second == std::string::npos ? std::string() : path.substr(0, second);
}

Result<UpgradePlan> plan_upgrade(const Host& host, const AgentArchives& agents) {
  return Upgrade(host, agents).compare_all();
}

Status<> write_upgrade(FileSystem& files, const UpgradePlan& plan) {
  std::vector<FileChange> changes = plan.changes;
  changes.push_back({kPlatformRecord, "", pack(current_platform())});
  for (const FileChange& change : changes) {
    remove_temporaries(files, change.path);
    const Result<FileInfo, FileError> info = files.info(change.path);
    Status<FileError> done =
        change.after ? files.make_directories(directory_of(change.path)) : files.remove(change.path);
    if (done && change.after) done = files.write_atomic(change.path, *change.after, info ? info->mode : 0644);
    if (!done) return upgrade_failed(done.error());
  }
  return {};
}

}  // namespace terrace::cluster
