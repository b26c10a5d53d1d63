#include "cluster/node_config/check.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "cluster/node_config/docker_settings.h"
#include "cluster/node_config/paths.h"
#include "cluster/node_config/requirements.h"
#include "cluster/node_config/sources.h"
#include "cluster/node_config/unit_relations.h"
#include "cluster/node_config/unit_rules.h"
#include "cluster/node_config/words.h"
#include "cluster/state_values.h"
#include "lang/members.h"
#include "node/boot/ignition.h"
#include "node/boot/unit_text.h"

namespace terrace::cluster::node_config {

namespace {

struct PlannedConfiguration {
  const plan::Plan* plan;
  std::string role;
  std::string system;
  std::string before;
  std::string after;  // empty if it is not known yet
  bool is_sensitive;
};

std::string text_variable(const plan::Plan& plan, const std::string& name) {
  const auto found = plan.variables.find(name);
  if (found == plan.variables.end()) return {};
  const lang::Value& value = found->second.value;
  return value.has_content() && value.type() == lang::Type::string() ? value.as_string() : "";
}

std::string system_of_plan(const plan::Plan& plan, const std::string& configuration) {
  if (std::string os = text_variable(plan, "os"); !os.empty()) return os;
  const std::string system = node::system_of_configuration(configuration);
  return system.empty() ? node::kFlatcar : system;
}

std::vector<PlannedConfiguration> planned_configurations(const Plans& plans) {
  std::vector<PlannedConfiguration> found;
  for (const auto& [stack, plan] : plans) {
    for (const plan::ResourceChange& change : plan->changes) {
      const state::ResourceAddress& address = plan->resource_of(change).address;
      if (address.type != "aws_s3_object" || address.name != "node_config" || change.after.is_null()) continue;
      const lang::Value after = change.after.without_marks_deep();
      const std::string key = lang::text_of(after, "key");
      if (!key.ends_with("/ignition.json")) continue;
      const std::string content = lang::text_of(after, "content");
      found.push_back({plan, directory_of(key), system_of_plan(*plan, content),
                       change.before.is_null() ? "" : lang::text_of(change.before.without_marks_deep(), "content"),
                       content, any(change.after.marks_deep())});
    }
  }
  return found;
}

FinalSettings uploaded_settings(const PlannedConfiguration& planned) {
  if (node::system_of_configuration(planned.before) != planned.system) return {};
  std::vector<Problem> ignored;
  const Entries entries = read_document(planned.before, ignored);
  NodeFiles files(entries, planned.system, ignored);
  return final_settings(files, planned.role, docker_start(files, ignored), ignored);
}

void check_settings(const PlannedConfiguration& planned, const Entries& entries, std::vector<Problem>& problems) {
  NodeFiles files(entries, planned.system, problems);
  const DockerStart docker = docker_start(files, problems);
  check_docker_settings(docker, docker_version(planned.system, text_variable(*planned.plan, "update_channel")),
                        problems);
  check_requirements(final_settings(files, planned.role, docker, problems), uploaded_settings(planned), problems);
  for (const auto& [path, entry] : entries) {
    const bool has_timer = path.ends_with(".service") && entries.contains(path.substr(0, path.rfind('.')) + ".timer");
    if ((has_timer || path.starts_with("/etc/terrace/hooks.d/")) && node::restarts_docker(entry.text.value_or("")))
      Problems(problems, "",
               fmt::format("A {} may stop the containers of all nodes at once", has_timer ? "timer" : "hook"))
          .warning({path}, "The file restarts Docker, and all nodes run it in the same minute. Remove that command.");
  }
}

Diagnostics check_content(FileSystem& files, const PlannedConfiguration& planned) {
  std::vector<Problem> problems;
  const Entries entries = read_document(planned.after, problems);
  // Running nodes refuse much that Ignition does. One report is enough.
  if (std::ranges::count(problems, Severity::kError, &Problem::severity) > 0)
    std::erase_if(problems, [](const Problem& each) { return each.severity == Severity::kWarning; });
  check_paths(entries, planned.system, problems);
  Problems of_units(problems, "A unit would not start on the nodes", "A unit may not work as written");
  const Units units = read_units(entries, planned.system, of_units);
  for (const auto& [name, unit] : units) check_unit(unit, entries, planned.system, of_units);
  check_unit_names(units, of_units);
  check_unit_order(units, of_units);
  if (!entries.empty()) check_settings(planned, entries, problems);

  const Sources sources(files, planned.role, planned.system);
  Diagnostics diagnostics = entries.empty() ? Diagnostics() : sources.check_left_out(entries);
  std::set<std::string> refused;  // one error is enough for a line
  for (const Problem& problem : problems) {
    const std::string source = sources.source_of(problem.place, entries);
    if (!problem.place.path.empty() && refused.contains(source)) continue;
    const std::string detail =
        source + ": " + (planned.is_sensitive ? "The cause is hidden, because the text is sensitive." : problem.text);
    if (problem.severity == Severity::kError) {
      refused.insert(source);
      diagnostics.error(problem.summary, detail);
    } else {
      diagnostics.warning(problem.summary, detail);
    }
  }
  return diagnostics;
}

Diagnostics check_system(const PlannedConfiguration& planned) {
  Diagnostics diagnostics;
  const std::string before = node::system_of_configuration(planned.before);
  const std::string after = node::system_of_configuration(planned.after);
  if (!after.empty() && after != planned.system) {
    diagnostics.error("The nodes' configuration has the files of another system",
                      fmt::format("Running {} nodes would take it for one of {}, and refuse it. Move the files of "
                                  "/etc/flatcar to nodes/flatcar, and those of /etc/zincati to nodes/fedora-coreos.",
                                  planned.role, after));
    return diagnostics;
  }
  const plan::Plan& plan = *planned.plan;
  if (before.empty() || before == planned.system || objects_of_type(plan.prior_state, "aws_autoscaling_group").empty())
    return diagnostics;
  const bool has_image = std::ranges::any_of(plan.changes, [&](const plan::ResourceChange& change) {
    const state::ResourceAddress& address = plan.resource_of(change).address;
    return address.type == "aws_launch_template" && change.action != plan::Action::kNoOp;
  });
  if (plan.is_partial() && !has_image) {
    diagnostics.error("The system of " + planned.role + " cannot change without its image",
                      fmt::format("New nodes would boot {} with the configuration of {}. Nothing was changed. Run "
                                  "\"terrace up -roll {}\".",
                                  before, planned.system, planned.role));
  } else if (!node::links_to_system(planned.before) && !node::links_to_system(planned.after)) {
    diagnostics.error("The system of " + planned.role + " cannot change yet",
                      fmt::format("Its running nodes could take the configuration of {0}, and stop working. Nothing "
                                  "was changed. Run \"terrace upgrade\" and \"terrace up {1}\" with os = \"{2}\" "
                                  "first.",
                                  planned.system, planned.role, before));
  }
  return diagnostics;
}

Diagnostics check_planned(FileSystem& files, const PlannedConfiguration& planned) {
  Diagnostics diagnostics;
  if (planned.after.empty()) {
    diagnostics.warning(
        "The configuration of " + planned.role + " nodes cannot be checked yet",
        "It depends on values that only the apply gives. Run \"terrace plan " + planned.role + "\" after the apply.");
    return diagnostics;
  }
  diagnostics.append(check_system(planned));
  diagnostics.append(check_content(files, planned));
  return diagnostics;
}

}  // namespace

Diagnostics check_plans(FileSystem& files, const stacks::StackGraph& stacks, const Plans& plans) {
  const std::vector<PlannedConfiguration> configurations = planned_configurations(plans);
  if (configurations.empty()) return {};
  std::set<std::string> roles(stacks.order().begin(), stacks.order().end());
  std::set<std::pair<Severity, std::string>> seen;  // roles share files
  Diagnostics diagnostics;
  for (const PlannedConfiguration& planned : configurations) {
    roles.insert(planned.role);
    Diagnostics found = check_planned(files, planned);
    for (Diagnostic& each : found.items()) {
      if (planned.before == planned.after) each.severity = Severity::kWarning;
      if (seen.emplace(each.severity, each.detail).second) diagnostics.add(std::move(each));
    }
  }
  diagnostics.append(check_source_folders(files, roles));
  return diagnostics;
}

void advise_on_templates(Diagnostics& diagnostics) {
  for (Diagnostic& each : diagnostics.items()) {
    if (matches(each.detail, R"((?s).*/node-config/[.][.]/[.][.]/nodes/.*:\d+,\d+.*)"))
      each.detail +=
          "\n\nEvery file under nodes/ is a template. For systemd or a shell, write $${NAME} instead of ${NAME}, and "
          "%%{ instead of %{.";
  }
}

}  // namespace terrace::cluster::node_config
