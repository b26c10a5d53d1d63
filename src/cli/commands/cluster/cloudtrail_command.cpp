// cloudtrail: the trail of all regions. It is the stack cloudtrail, under the names of its own that operators know.
#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "cli/commands/commands.h"
#include "cli/commands/stack_commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/run_flags.h"
#include "cluster/state_values.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::ordered_json;

constexpr const char* kStack = "cloudtrail";

int change(Context& context, const Arguments& arguments, const char* name, const char* description, bool destroy) {
  bool dry_run = false;
  RunFlags run;
  if (destroy) run.set_destroy_command();
  Flags flags(fmt::format("cloudtrail {} [options]", name), description);
  flags.boolean("dry-run", &dry_run, "Only show what would change.");
  run.consent.add_auto_approve(flags);
  flags.boolean("json", &run.json, "Print the progress as JSON lines.");
  if (auto code = context.parse(flags, arguments)) return *code;
  if (!is_cluster_directory(context.files)) return context.fail(cluster::not_a_cluster());
  return dry_run ? plan_stacks(context, run, {kStack}) : apply_stacks(context, run, {kStack}, Listing::kCompact);
}

int create(Context& context, const Arguments& arguments) {
  return change(context, arguments, "create", "Creates or updates the trail and its bucket.", false);
}

int remove(Context& context, const Arguments& arguments) {
  return change(context, arguments, "delete",
                "Deletes the trail and its bucket. A bucket that contains logs is kept, unless buckets_force_destroy "
                "was applied before.",
                true);
}

int show(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("cloudtrail show [options]", "Shows the trail, its bucket, and whether it is logging.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  if (!context.check(access.connect())) return 1;
  const nlohmann::json arn = cluster::output_of(access.state(kStack), "trail_arn");
  if (!arn.is_string()) return context.fail(access.never_created(kStack));
  nlohmann::json one = {{"trailNameList", nlohmann::json::array({arn})}};
  nlohmann::json named = {{"Name", arn}};
  aws::ApiResult trails = context.loop.run(access.aws().client().call(kStack, "DescribeTrails", std::move(one)));
  if (!trails) return context.fail(cluster::request_failed("Reading the trail", trails.error()));
  const nlohmann::json list = trails->value("trailList", nlohmann::json::array());
  const auto found =
      std::find_if(list.begin(), list.end(), [&](const auto& each) { return arn == text_at(each, "TrailARN"); });
  if (found == list.end())
    return context.fail(
        "The trail does not exist",
        fmt::format("{} is in the state, but not in AWS. To create it again, run \"terrace up cloudtrail\".",
                    arn.get<std::string>()));
  aws::ApiResult status = context.loop.run(access.aws().client().call(kStack, "GetTrailStatus", std::move(named)));
  if (!status) return context.fail(cluster::request_failed("Reading the trail's status", status.error()));
  const nlohmann::json& trail = *found;
  const Json answer = {{"name", trail.value("Name", "")},
                       {"arn", arn},
                       {"bucket", trail.value("S3BucketName", "")},
                       {"all_regions", trail.value("IsMultiRegionTrail", false)},
                       {"validates_files", trail.value("LogFileValidationEnabled", false)},
                       {"is_logging", status->value("IsLogging", false)},
                       {"last_error", status->value("LatestDeliveryError", "")}};
  if (json) {
    context.print(json_text(answer, 2) + "\n");
    return 0;
  }
  const std::string error = answer["last_error"];
  context.print(fmt::format("trail    {}\nbucket   {}\nregions  {}\nlogging  {}\n", answer["name"].get<std::string>(),
                            answer["bucket"].get<std::string>(),
                            answer["all_regions"].get<bool>() ? "all" : "only the trail's region",
                            answer["is_logging"].get<bool>() ? "on" : "OFF"));
  if (!error.empty()) context.print("error    " + error + "\n");
  return 0;
}

constexpr Command kCloudtrailSubcommands[] = {
    {"create", "Create or update the trail", create},
    {"show", "Show the trail and whether it is logging", show},
    {"delete", "Delete the trail and its bucket", remove},
};

}  // namespace

int cloudtrail_command(Context& context, const Arguments& arguments) {
  return run_subcommand(
      context, "cloudtrail",
      "This command has subcommands for the CloudTrail trail, which records the account's API calls in all regions.",
      kCloudtrailSubcommands, arguments);
}

}  // namespace terrace::cli
