// config: the configuration of one kind of node, as it lies in the bucket and as the files would have it.
#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "cli/commands/commands.h"
#include "cli/commands/stack_commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/run_flags.h"
#include "cli/run/signals.h"
#include "cli/run/stacks/cluster_run.h"
#include "cli/views/line_diff.h"
#include "cluster/nodes/role_config.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::ordered_json;

// What a data URL holds; nothing where it is another URL.
std::optional<std::string> inline_content(const std::string& source) {
  constexpr std::string_view kPrefix = "data:;base64,";
  if (!source.starts_with(kPrefix)) return std::nullopt;
  return base64_decode(std::string_view(source).substr(kPrefix.size()));
}

// An Ignition configuration as a person reads it: each file and unit under its name, one after the other.
std::string readable(const std::string& text) {
  const Json config = checked_json<Json>(text);
  if (!config.is_object()) return text;
  std::vector<std::string> parts;
  const Json storage = config.value("storage", Json::object());
  for (const Json& file : storage.value("files", Json::array())) {
    const Json contents = file.value("contents", Json::object());
    const std::string source = contents.value("source", "");
    std::string body = inline_content(source).value_or(
        source + "\n" + contents.value("verification", Json::object()).value("hash", "") + "\n");
    parts.push_back(fmt::format("==== {} (mode {:o})\n{}", file.value("path", ""), file.value("mode", 0), body));
  }
  const Json systemd = config.value("systemd", Json::object());
  for (const Json& unit : systemd.value("units", Json::array()))
    parts.push_back(fmt::format("==== unit {}{}\n{}", unit.value("name", ""),
                                unit.value("enabled", false) ? " (enabled)" : "", unit.value("contents", "")));
  std::sort(parts.begin(), parts.end());
  std::string whole;
  for (const Json& disk : storage.value("filesystems", Json::array()))
    whole += fmt::format("==== {} is {} labelled {}\n", disk.value("device", ""), disk.value("format", ""),
                         disk.value("label", ""));
  for (const std::string& part : parts) whole += part + (part.ends_with('\n') ? "\n" : "\n\n");
  return whole;
}

RunFlags only_the_object() {
  RunFlags run;
  run.only = true;
  run.targets = {cluster::kNodeConfigAddress};
  run.warns_of_targets = false;
  return run;
}

std::string as_the_files(const std::string& url) {
  return url + " is up to date with the local files.\n";
}

int show_configuration(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("config show [options] ROLE", "Prints the configuration that nodes of a role receive from the bucket.");
  flags.boolean("json", &json, "Print the Ignition configuration itself.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  ClusterAccess access(context);
  const Result<cluster::RoleConfig> config = cluster::read_role_config(access, rest[0]);
  if (!context.check(config)) return 1;
  const std::optional<StoredObject>& object = config->stored;
  if (!object)
    return context.fail(
        "The configuration does not exist",
        fmt::format(
            "{} is missing, so new nodes can't be configured. To create it again, run \"terrace config push {}\".",
            config->url, rest[0]));
  if (json) {
    context.print(object->body + "\n");
    return 0;
  }
  context.print(fmt::format("{}\nmodified {}, version {}\n\n{}", config->url, object->modified,
                            object->version_id.empty() ? "none" : object->version_id, readable(object->body)));
  return 0;
}

int diff(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("config diff [options] ROLE",
              "Shows the differences between the configuration in the bucket and the local files. Exit code 2 if there "
              "are any.");
  flags.boolean("json", &json, "Print both configurations, and whether they differ, as JSON.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  ClusterAccess access(context);
  const Result<cluster::RoleConfig> config = cluster::read_role_config(access, rest[0]);
  if (!context.check(config)) return 1;
  const std::optional<StoredObject>& object = config->stored;

  Signals signals(context);
  RunFlags reading = only_the_object();
  reading.lock = false;
  ClusterRun run(context, access, reading);
  if (!run.find(rest, false)) return 1;
  run.plan("OperationTypePlan");
  const Diagnostics& errors = run.plan_errors(rest[0]);
  std::optional<std::string> wanted;
  if (!errors.has_errors()) {
    const plan::Plan& plan = *run.plan_of(rest[0]);
    for (const plan::ResourceChange& change : plan.changes) {
      if (plan.address_of(change) != cluster::kNodeConfigAddress || change.after.is_null()) continue;
      const lang::Value content = change.after.without_marks_deep().attribute("content");
      if (content.has_content()) wanted = content.as_string();
    }
  } else {
    context.show(errors);
  }
  run.close();
  if (errors.has_errors()) return 1;
  if (!wanted)
    return context.fail("The configuration is not known yet",
                        fmt::format("It depends on values that are known after apply, or {} was removed from the "
                                    "stack. For details, run \"terrace plan {}\".",
                                    cluster::kNodeConfigAddress, rest[0]));

  const std::string before = object ? object->body : std::string();
  const bool differs = before != *wanted;
  if (json) {
    const Json answer = {{"url", config->url},
                         {"differs", differs},
                         {"stored", checked_json<Json>(before)},
                         {"wanted", checked_json<Json>(*wanted)}};
    context.print(json_text(answer, 2) + "\n");
  } else if (!differs) {
    context.print(as_the_files(config->url));
  } else {
    context.print(
        unified_diff(config->url, "the files", readable(before), readable(*wanted), context.terminal.color()));
  }
  return differs ? 2 : 0;
}

int push(Context& context, const Arguments& arguments) {
  RunFlags run = only_the_object();
  Flags flags("config push [options] ROLE",
              "Uploads the changed configuration of a role to its bucket, and changes nothing else. Nodes use it when "
              "they next boot. With -now, running nodes apply it, too. To replace running nodes instead, use \"terrace "
              "roll ROLE\".");
  bool now = false;
  flags.boolean("now", &now, "Also apply it on running nodes, within a minute.");
  run.consent.add_auto_approve(flags);
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  ClusterAccess access(context);
  const Result<cluster::RoleConfig> config = cluster::read_role_config(access, rest[0]);
  if (!context.check(config) || !context.check(cluster::check_same_architecture(access.values(), rest[0], *config)))
    return 1;
  run.unchanged = as_the_files(config->url);
  if (const int code = apply_stacks(context, run, rest, Listing::kCompact); code != 0 || !now) return code;
  return run_change(context, false,
                    [&](cluster::Directory& directory) { return cluster::apply_config_now(directory, rest[0]); });
}

constexpr Command kConfigSubcommands[] = {
    {"show", "Print the configuration of a role's nodes", show_configuration},
    {"diff", "Compare it with the local files", diff},
    {"push", "Upload the changed configuration", push},
};

}  // namespace

int config_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "config", "This command has subcommands for the configuration of a role's nodes.",
                        kConfigSubcommands, arguments);
}

}  // namespace terrace::cli
