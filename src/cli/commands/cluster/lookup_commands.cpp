// elb-name, vpc-id, image, rds-passwords: one fact about the cluster each, for a person or a script.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/views/table.h"
#include "cluster/images.h"
#include "cluster/state_values.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::ordered_json;

struct LoadBalancer {
  std::string stack;
  std::string name;
  std::string dns_name;
};

std::vector<LoadBalancer> load_balancers(ClusterAccess& access, const std::string& only) {
  std::vector<LoadBalancer> found;
  for (const std::string& stack : access.stacks().order()) {
    if (!only.empty() && stack != only) continue;
    for (const char* type : {"aws_elb", "aws_lb"}) {
      for (const auto& [address, attributes] : cluster::objects_of_type(access.state(stack), type))
        found.push_back({stack, attributes.value("name", ""), attributes.value("dns_name", "")});
    }
  }
  return found;
}

struct Database {
  std::string stack;
  std::string name;
  std::string user;
  std::string endpoint;
  std::string secret;    // its ARN; empty where the configuration gives the password
  std::string password;  // once it was read
};

std::vector<Database> databases(ClusterAccess& access) {
  std::vector<Database> found;
  for (const std::string& stack : access.stacks().order()) {
    for (const auto& [address, attributes] : cluster::objects_of_type(access.state(stack), "aws_db_instance")) {
      Database one{stack,
                   text_at(attributes, "identifier"),
                   text_at(attributes, "username"),
                   text_at(attributes, "endpoint"),
                   "",
                   ""};
      const nlohmann::json secrets = attributes.value("master_user_secret", nlohmann::json::array());
      if (secrets.is_array() && !secrets.empty()) one.secret = text_at(secrets[0], "secret_arn");
      found.push_back(std::move(one));
    }
  }
  return found;
}

}  // namespace

int elb_name_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("elb-name [options] [STACK]",
              "Prints the DNS names of the cluster's load balancers, or of those in one stack.");
  flags.boolean("json", &json, "Print the result as JSON.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  ClusterAccess access(context);
  if (!context.check(access.read())) return 1;
  std::string only = rest.empty() ? "" : rest[0];
  std::vector<LoadBalancer> found = load_balancers(access, only);
  if (json) {
    Json list = Json::array();
    for (const LoadBalancer& one : found)
      list.push_back({{"stack", one.stack}, {"name", one.name}, {"dns_name", one.dns_name}});
    context.print(json_text(list, 2) + "\n");
    return 0;
  }
  if (found.empty() && !only.empty() && !access.was_created(only)) return context.fail(access.never_created(only));
  if (found.empty())
    return context.fail(
        only.empty() ? "The cluster has no load balancer" : "The stack " + only + " has no load balancer",
        only.empty() ? "To create the load balancer for CI, run \"terrace up elb-ci\"."
                     : "To list the load balancers of all stacks, run \"terrace elb-name\".");
  if (found.size() == 1) {
    context.print(found[0].dns_name + "\n");
    return 0;
  }
  std::vector<std::vector<std::string>> rows = {{"LOAD BALANCER", "NAME"}};
  for (const LoadBalancer& one : found) rows.push_back({one.name, one.dns_name});
  context.print(table_text(rows, context.terminal.color()));
  return 0;
}

int vpc_id_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("vpc-id [options]", "Prints the ID of the cluster's VPC.");
  flags.boolean("json", &json, "Print the ID and the CIDR block as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  if (!context.check(access.read())) return 1;
  nlohmann::json id = cluster::output_of(access.state("vpc"), "vpc_id");
  if (!id.is_string()) return context.fail(access.never_created("vpc"));
  if (json) {
    Json object = {{"vpc_id", id}, {"vpc_cidr", cluster::output_of(access.state("vpc"), "vpc_cidr")}};
    context.print(json_text(object, 2) + "\n");
  } else {
    context.print(id.get<std::string>() + "\n");
  }
  return 0;
}

int rds_passwords_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("rds-passwords [options]",
              "Prints the current passwords of the cluster's databases from Secrets Manager. terrace neither stores "
              "them nor prints them anywhere else. RDS changes them every seven days.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  if (!context.check(access.connect())) return 1;
  std::vector<Database> found = databases(access);
  for (Database& one : found) {
    if (one.secret.empty()) continue;
    nlohmann::json params = {{"SecretId", one.secret}};
    aws::ApiResult secret =
        context.loop.run(access.aws().client().call("secretsmanager", "GetSecretValue", std::move(params)));
    if (!secret) return context.fail(cluster::request_failed("Reading the password of " + one.name, secret.error()));
    const nlohmann::json value = checked_json(secret->value("SecretString", ""));
    if (!value.is_object() || !value.contains("password"))
      return context.fail(
          "The secret has no password",
          fmt::format("{} does not have the format that RDS writes. Check in Secrets Manager whether it was changed.",
                      one.secret));
    one.password = text_at(value, "password");
  }
  if (json) {
    Json list = Json::array();
    for (const Database& one : found)
      list.push_back({{"stack", one.stack},
                      {"name", one.name},
                      {"user", one.user},
                      {"password", one.secret.empty() ? Json() : Json(one.password)},
                      {"endpoint", one.endpoint},
                      {"secret_arn", one.secret}});
    context.print(json_text(list, 2) + "\n");
    return 0;
  }
  if (found.empty() && access.was_created("rds"))
    return context.fail("The cluster has no database", "Add an engine to rds_engines, and run \"terrace up rds\".");
  if (found.empty()) return context.fail(access.never_created("rds"));
  std::vector<std::vector<std::string>> rows = {{"DATABASE", "USER", "PASSWORD", "ENDPOINT"}};
  for (const Database& one : found)
    rows.push_back({one.name, one.user, one.secret.empty() ? "(in the configuration)" : one.password, one.endpoint});
  context.print(table_text(rows, context.terminal.color()));
  if (std::ranges::any_of(found, [](const Database& one) { return !one.secret.empty(); }))
    context.terminal.print_error(
        "\nRDS changes an administrator's password every seven days, so a copy stops working.\nFor an application, set "
        "database = true in applications: see docs/guides/database.md.\n");
  return 0;
}

int image_command(Context& context, const Arguments& arguments) {
  bool json = false;
  std::string channel;
  Flags flags("image [options]",
              "Shows the newest image of the nodes' operating system, the image configured for each group, and the "
              "images that its nodes run.");
  flags.boolean("json", &json, "Print the result as JSON.");
  flags.text("channel", &channel, "CHANNEL",
             "The update channel, such as beta. Defaults to the cluster's update_channel.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  if (!context.check(access.connect())) return 1;
  if (channel.empty()) channel = access.values().text("update_channel", "stable");
  const std::string key = access.values().text("os", "flatcar");
  const cluster::OperatingSystem* system = cluster::find_operating_system(key);
  if (system == nullptr)
    return context.fail(
        "Invalid operating system",
        fmt::format("os in cluster.tfvars is \"{}\". It must be \"flatcar\" or \"fedora-coreos\".", key));
  if (std::find(system->channels.begin(), system->channels.end(), channel) == system->channels.end())
    return context.fail("Invalid channel", fmt::format("{} has no channel \"{}\". The channels are: {}.", system->name,
                                                       channel, fmt::join(system->channels, ", ")));
  const Result<std::vector<cluster::Group>> groups = access.groups();
  if (!context.check(groups)) return 1;
  std::map<Architecture, cluster::Image> images;
  for (const cluster::Group& group : *groups) images[group.architecture()];
  if (images.empty()) images[architecture_of_type(access.values().text("worker_instance_type"))];
  for (auto& [architecture, image] : images) {
    Result<std::optional<cluster::Image>, aws::ApiError> newest =
        context.loop.run(cluster::newest_image(access.aws(), *system, channel, architecture));
    if (!newest) return context.fail(cluster::request_failed("Searching for images", newest.error()));
    if (!newest->has_value())
      return context.fail("No image found",
                          fmt::format("{} has no image of the channel \"{}\" in {} for {}.", system->name, channel,
                                      access.values().region, to_string(architecture)));
    image = std::move(**newest);
  }
  auto running = [](const cluster::Group& group) {
    std::map<std::string, int> counts;
    for (const cluster::Node& node : group.nodes) ++counts[node.image_id];
    return counts;
  };
  if (json) {
    const cluster::Image& image = images.begin()->second;
    Json object = {{"channel", channel},
                   {"newest", {{"id", image.id}, {"name", image.name}, {"created", image.created}}},
                   {"groups", Json::array()}};
    for (const cluster::Group& group : *groups)
      object["groups"].push_back({{"role", group.role},
                                  {"configured", group.image_id},
                                  {"running", running(group)},
                                  {"newest", images[group.architecture()].id}});
    context.print(json_text(object, 2) + "\n");
    return 0;
  }
  for (const auto& [architecture, image] : images)
    context.print(fmt::format("Newest image of {}: {}  {}  ({})\n", channel, image.id, image.name, image.created));
  if (groups->empty()) {
    context.print("No node groups exist yet.\n");
    return 0;
  }
  std::vector<std::vector<std::string>> rows = {{"GROUP", "CONFIGURED", "RUNNING", ""}};
  for (const cluster::Group& group : *groups) {
    std::string text;
    for (const auto& [id, count] : running(group))
      text += fmt::format("{}{} ({})", text.empty() ? "" : ", ", id, count);
    rows.push_back({group.role, group.image_id, text.empty() ? "-" : text,
                    group.image_id == images[group.architecture()].id ? "newest" : "update available"});
  }
  context.print("\n" + table_text(rows, context.terminal.color()));
  return 0;
}

}  // namespace terrace::cli
