#include "cluster/edits/node_changes.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/edits/disk_growth.h"
#include "cluster/edits/uses.h"
#include "lang/members.h"
#include "node/boot/bootstrap.h"
#include "node/boot/ignition.h"
#include "node/swarm/machines.h"

namespace terrace::cluster {

namespace {

bool is_changed(const plan::ResourceChange& change) {
  return change.deposed.empty() && (change.action == plan::Action::kUpdate || plan::is_replace(change.action));
}

std::string what_changes(const NodeChange& change) {
  std::vector<std::string> parts;
  if (!change.image_before.empty())
    parts.push_back(change.image_after.empty()
                        ? "another image"
                        : fmt::format("image {} -> {}", change.image_before, change.image_after));
  if (change.changes_launch_template) parts.emplace_back("launch template");
  if (change.changes_configuration) parts.emplace_back("configuration");
  return fmt::format("{}", fmt::join(parts, ", "));
}

// Returns the group of a role, or null if the role has no nodes.
const Group* running_group(const std::vector<Group>& groups, const std::string& role) {
  const auto group = std::find_if(groups.begin(), groups.end(), [&](const Group& each) { return each.role == role; });
  return group == groups.end() || group->nodes.empty() ? nullptr : &*group;
}

// Formats a group as its role and the IDs of its nodes.
std::string group_line(const Group& group) {
  std::vector<std::string> ids;
  for (const Node& node : group.nodes) ids.push_back(node.id);
  return fmt::format("  {:<8} {}", group.role, fmt::join(ids, ", "));
}

using Files = std::map<std::string, std::string>;

// Returns the texts of the files and units in an aws_s3_object, by name. A fetched file is described by its source.
std::optional<Files> files_of(const lang::Value& object) {
  if (any(object.marks_deep()) || !text_of(object, "key").ends_with("/ignition.json")) return std::nullopt;
  const auto configuration = node::parse_ignition(text_of(object, "content"));
  if (!configuration) return std::nullopt;
  Files files;
  for (const node::ConfiguredFile& file : configuration->files) {
    const auto data = node::data_of(file.source);
    files[file.path] = data ? *data : fmt::format("{}\n{}\n", file.source, file.sha512);
  }
  for (const node::ConfiguredUnit& unit : configuration->units) {
    files[unit.name] = unit.contents.value_or("");
    for (const auto& [name, contents] : unit.drop_ins) files[unit.name + ".d/" + name] = contents;
  }
  return files;
}

}  // namespace

std::vector<ChangedFile> changed_files(const plan::Plan& plan, const plan::ResourceChange& change) {
  if (change.action != plan::Action::kUpdate || plan.resource_of(change).address.type != "aws_s3_object") return {};
  const std::optional<Files> before = files_of(change.before), after = files_of(change.after);
  if (!before || !after) return {};
  std::map<std::string, ChangedFile> all;
  for (const auto& [name, text] : *before) all[name].before = text;
  for (const auto& [name, text] : *after) all[name].after = text;
  std::vector<ChangedFile> changed;
  for (auto& [name, file] : all) {
    if (file.before != file.after) changed.push_back({name, std::move(file.before), std::move(file.after)});
  }
  return changed;
}

std::vector<NodeChange> node_changes(const std::map<std::string, const plan::Plan*>& plans) {
  std::vector<NodeChange> found;
  for (const auto& [stack, plan] : plans) {
    NodeChange node{stack, {}, {}, false, false};
    for (const plan::ResourceChange& change : plan->changes) {
      if (!is_changed(change)) continue;
      const std::string& type = plan->resource_of(change).address.type;
      const lang::Value before = change.before.without_marks_deep(), after = change.after.without_marks_deep();
      if (type == "aws_launch_template") {
        const std::string image = text_of(before, "image_id");
        if (image != text_of(after, "image_id")) {
          node.image_before = image;
          node.image_after = text_of(after, "image_id");
        } else if (!has_data_disks(stack) || !only_grows_data(before, after)) {
          node.changes_launch_template = true;
        }
      } else if (type == "aws_s3_object" && text_of(before, "key") == stack + "/ignition.json") {
        node.changes_configuration = true;
      }
    }
    if (!node.image_before.empty() || node.changes_launch_template || node.changes_configuration)
      found.push_back(std::move(node));
  }
  return found;
}

std::set<std::string> removed_groups(const std::map<std::string, const plan::Plan*>& plans) {
  std::set<std::string> names;
  for (const auto& [stack, plan] : plans) {
    for (const plan::ResourceChange& change : plan->changes) {
      if (removes(change) && plan->resource_of(change).address.type == "aws_autoscaling_group")
        names.insert(text_of(change.before.without_marks_deep(), "id"));
    }
  }
  return names;
}

std::string terminated_nodes_text(const std::set<std::string>& removed, const std::vector<Group>& groups) {
  std::string lines;
  for (const Group& group : groups) {
    if (removed.contains(group.name) && !group.nodes.empty()) lines += group_line(group) + "\n";
  }
  return lines.empty() ? "" : "\nThese nodes are terminated with their groups:\n" + lines;
}

std::vector<std::string> roles_to_roll(const std::vector<NodeChange>& changes, const std::vector<Group>& groups) {
  std::vector<std::string> roles;
  for (const NodeChange& change : changes) {
    if (running_group(groups, change.role) != nullptr) roles.push_back(change.role);
  }
  // Other nodes become ready only while etcd works.
  std::ranges::stable_partition(roles, [](const std::string& role) { return role == "etcd"; });
  return roles;
}

std::string node_changes_text(const std::vector<NodeChange>& changes, const std::vector<Group>& groups, bool rolls) {
  std::string lines, commands;
  for (const NodeChange& change : changes) {
    const Group* group = running_group(groups, change.role);
    if (group == nullptr) continue;
    lines += fmt::format("{} ({})\n", group_line(*group), what_changes(change));
    if (!rolls) commands += fmt::format("  terrace roll {}\n", change.role);
  }
  if (lines.empty()) return {};
  if (rolls) return "\nThese nodes are replaced after the apply, one at a time:\n" + lines + commands;
  const bool configures = std::ranges::any_of(changes, [&](const NodeChange& change) {
    return change.changes_configuration && running_group(groups, change.role) != nullptr;
  });
  return "\nNew nodes get these changes. Running nodes keep their image, instance type and disks:\n" + lines +
         (configures ? "They take a new configuration at their next boot, if it is for their system and architecture.\n"
                     : "") +
         "To replace them after the apply:\n" + commands;
}

std::set<std::string> nodes_running(const std::vector<Machine>& machines, const std::string& configuration) {
  const std::string version = node::node_configuration_version(configuration);
  std::set<std::string> instances;
  for (const Machine& machine : machines) {
    if (machine.condition.runs_configuration(version)) instances.insert(machine.id);
  }
  return instances;
}

}  // namespace terrace::cluster
