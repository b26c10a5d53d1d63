#include "cluster/account/doctor.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "aws/provider/values.h"
#include "aws/timestamp.h"
#include "aws/young_objects.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "base/shell.h"
#include "cluster/account/alarms.h"
#include "cluster/account/denied_regions.h"
#include "cluster/account/doctor_capacity.h"
#include "cluster/account/doctor_names.h"
#include "cluster/account/listed_applications.h"
#include "cluster/data_requests.h"
#include "cluster/directory/wanted_stacks.h"
#include "cluster/images.h"
#include "cluster/names/domains.h"
#include "lang/members.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

constexpr const char* kPolicy = "\"terrace permissions all\" prints the IAM policy that is needed.";
constexpr const char* kUpgrade = "Upgrade to the paid plan under Billing and Cost Management in the AWS console.";

Json filter_by(const char* name, const std::vector<std::string>& values) {
  Json one = Json::object();
  one["Name"] = name;
  one["Values"] = values;
  return Json::array({std::move(one)});
}

bool is_denied(const aws::ApiError& error) {
  // A new account gets these with the same status, whatever its policies say.
  if (error.code == "PendingVerification" || error.code == "OptInRequired" || error.code == "Blocked") return false;
  return error.status == 403 || error.code.find("Unauthorized") != std::string::npos ||
         error.code.find("AccessDenied") != std::string::npos;
}

// Returns the tags that a stack gives its resources.
Json trial_tags(const Values& values, const std::string& stack, const std::vector<std::string>& resource_types) {
  Json tags = values.all.contains("tags") ? aws::to_json(values.all.at("tags")) : Json();
  tags.update({{"Cluster", values.name}, {"Stack", stack}, {"Name", values.name + "-" + stack}});
  Json list = Json::array(), specifications = Json::array();
  for (const auto& [key, value] : tags.items()) list.push_back({{"Key", key}, {"Value", value}});
  for (const std::string& type : resource_types) specifications.push_back({{"ResourceType", type}, {"Tags", list}});
  return specifications;
}

// An organization's policies must judge it like the launch template of modules/node-group.
Json trial_launch(const Values& values, const std::string& role, const std::string& type, const std::string& image) {
  const Json disk = {{"DeviceName", "/dev/xvda"},
                     {"Ebs", {{"VolumeType", "gp3"}, {"Encrypted", true}, {"DeleteOnTermination", true}}}};
  return {
      {"DryRun", true},
      {"MinCount", 1},
      {"MaxCount", 1},
      {"InstanceType", type},
      {"ImageId", image},
      {"MetadataOptions", {{"HttpEndpoint", "enabled"}, {"HttpTokens", "required"}, {"HttpPutResponseHopLimit", 1}}},
      {"BlockDeviceMappings", Json::array({disk})},
      {"TagSpecifications", trial_tags(values, role, {"instance", "volume"})}};
}

class Examination {
 public:
  Examination(aws::Backend& backend, const Values& values, std::set<std::string> stacks, std::set<std::string> created,
              std::set<std::string> optional, std::vector<std::string> zones)
      : backend_(backend),
        values_(values),
        stacks_(std::move(stacks)),
        created_(std::move(created)),
        optional_(std::move(optional)),
        groups_(desired_groups(values, stacks_)),
        zones_(std::move(zones)) {
    // These stacks are empty unless a value turns them on.
    if (!values.flag("public_https")) stacks_.erase("https");
    if (values.texts("alarm_emails").empty()) stacks_.erase("alarms");
    if (!wants_backups(values)) stacks_.erase(kBackupsStack);
    if (listed_entries(values).empty()) stacks_.erase(kApplicationsStack);
    if (rds_engines(values).empty()) stacks_.erase("rds");
  }

  Task<std::vector<Finding>> run() {
    co_await clock();
    co_await zones();
    if (findings_.back().is_final) co_return std::move(findings_);
    co_await backup_region();
    co_await images();
    types();
    co_await describe_types();
    co_await account_plan();
    co_await permissions();
    co_await vpc_quota();
    co_await vcpu_quotas();
    co_await names();
    co_await other_trails();
    co_await disk_key();
    co_await domain();
    co_await recipients();
    co_await applications();
    co_return std::move(findings_);
  }

 private:
  void found(Finding::Level level, const char* name, std::string text, std::string fix = {}) {
    findings_.push_back({level, name, std::move(text), std::move(fix)});
  }

  // Reads all pages.
  Task<aws::ApiResult> list(std::string service, std::string operation, Json params) {
    aws::CallOptions options;
    options.max_attempts = 2;
    co_return co_await backend_.client().call_all(std::move(service), std::move(operation), std::move(params),
                                                  std::move(options));
  }

  Task<aws::ApiResult> call(std::string service, std::string operation, Json params) {
    aws::CallOptions options;
    options.max_attempts = 2;
    co_return co_await backend_.client().call(std::move(service), std::move(operation), std::move(params),
                                              std::move(options));
  }

  // Returns the level of an account limit that blocks these stacks: a warning if they are all optional.
  Finding::Level level_for(const std::set<std::string>& stopped) const {
    return std::ranges::includes(optional_, stopped) ? Finding::Level::kWarning : Finding::Level::kError;
  }

  // Returns the stacks that launch each instance type.
  std::map<std::string, std::set<std::string>> desired_types() const {
    std::map<std::string, std::set<std::string>> types;
    for (const DesiredGroup& group : groups_) {
      for (const std::string& type : group.types) types[type].insert(group.role);
    }
    return types;
  }

  Task<void> clock() {
    const std::string own = backend_.client().config().endpoint_url;
    HttpRequest request;
    request.url =
        own.empty() ? fmt::format("https://sts.{}.{}/", backend_.region(), backend_.partition().dns_suffix) : own + "/";
    request.timeout = std::chrono::seconds(10);
    const HttpResult response = co_await backend_.network().send(std::move(request));
    std::optional<Duration> theirs;
    if (response) {
      const std::string* date = find_header(response->headers, "date");
      if (date != nullptr) theirs = aws::parse_timestamp(*date);
    }
    if (!theirs)
      co_return found(Finding::Level::kWarning, "clock", "Cannot read the time from AWS",
                      "Check this machine's clock.");
    const auto ahead = whole_seconds(backend_.loop().clock().wall() - *theirs);
    if (std::abs(ahead) <= 60) co_return found(Finding::Level::kOk, "clock", "matches AWS's clock");
    found(
        std::abs(ahead) > 300 ? Finding::Level::kError : Finding::Level::kWarning, "clock",
        fmt::format("this machine's clock is {} s {} AWS's clock", std::abs(ahead), ahead > 0 ? "ahead of" : "behind"),
        "Set the clock, for example with \"timedatectl set-ntp true\". New certificates are valid from this "
        "machine's time.");
  }

  // Chooses as the stack vpc does: the zones in use, then the first ones that offer an instance type of each group.
  Task<void> choose_zones(std::vector<std::string> available) {
    const std::set<std::string> roles = {"etcd", "admiral", "worker"};
    const std::vector<DesiredGroup> groups = desired_groups(values_, roles);
    std::set<std::string> names;
    for (const DesiredGroup& group : groups) names.insert(group.types.begin(), group.types.end());
    Json params = Json::object();
    params["LocationType"] = "availability-zone";
    params["Filters"] = filter_by("instance-type", {names.begin(), names.end()});
    const aws::ApiResult response = co_await list("ec2", "DescribeInstanceTypeOfferings", std::move(params));
    if (response) {
      offered_.emplace();
      for (const Json& offer : list_at(*response, "InstanceTypeOfferings"))
        (*offered_)[text_at(offer, "InstanceType")].insert(text_at(offer, "Location"));
    } else {
      found(Finding::Level::kWarning, "types", response.error().describe(), kPolicy);
    }
    std::vector<std::string> suitable = available;
    for (const DesiredGroup& group : groups) {
      std::erase_if(suitable, [&](const std::string& zone) {
        return !offered_ ||
               std::ranges::none_of(group.types, [&](const auto& type) { return (*offered_)[type].contains(zone); });
      });
    }
    for (const std::string& zone : suitable.empty() ? available : suitable) {
      if (std::ranges::count(zones_, zone) == 0) zones_.push_back(zone);
    }
    zones_.resize(std::min(zones_.size(), static_cast<std::size_t>(values_.number("zone_count", 3))));
  }

  Task<void> zones() {
    Json params = Json::object();
    params["Filters"] = filter_by("zone-type", {"availability-zone"});
    const aws::ApiResult response = co_await call("ec2", "DescribeAvailabilityZones", std::move(params));
    if (!response && is_denied_by_organization(response.error()))
      co_return findings_.push_back(own_region_denied(backend_.region()));
    if (!response) {
      const bool is_off = response.error().code == "OptInRequired" || response.error().code == "AuthFailure";
      co_return found(Finding::Level::kError, "region", response.error().describe(),
                      is_off ? "Enable the region for your account in the AWS console, or choose another." : kPolicy);
    }
    std::vector<std::string> available;
    for (const Json& zone : response->value("AvailabilityZones", Json::array())) {
      if (zone.value("State", "") == "available") available.push_back(zone.value("ZoneName", ""));
    }
    std::sort(available.begin(), available.end());
    co_await choose_zones(std::move(available));
    found(Finding::Level::kOk, "region", fmt::format("{}: {}", backend_.region(), fmt::join(zones_, ", ")));
  }

  // STS needs no permission, and rejects all credentials in a region that is not enabled.
  Task<void> backup_region() {
    if (!stacks_.contains(kBackupsStack)) co_return;
    const lang::Value& backups = values_.all.at("backups");
    aws::CallOptions options;
    options.region = lang::text_of(backups, "region");
    options.max_attempts = 2;
    const std::string region = options.region.empty() ? backend_.region() : options.region;
    if (!restic_knows(region) && lang::text_of(backups, "restic_image").empty())
      co_return found(Finding::Level::kError, "backups", "the nodes' restic does not know the region " + region,
                      "Set another region in backups.");
    if (region == backend_.region()) co_return;
    if (std::optional<Finding> denied = co_await examine_backup_region(backend_, region))
      co_return findings_.push_back(std::move(*denied));
    const aws::ApiResult response =
        co_await backend_.client().call("sts", "GetCallerIdentity", Json::object(), options);
    if (response) co_return found(Finding::Level::kOk, "backups", region + " is enabled");
    found(Finding::Level::kError, "backups", fmt::format("{}: {}", region, response.error().describe()),
          "Enable the region for your account in the AWS console, or set another region in backups.");
  }

  Task<void> images() {
    std::set<Architecture> architectures;
    for (const auto& each : desired_types()) architectures.insert(architecture_of_type(each.first));
    const std::string given = values_.text("image_id");
    for (const Architecture architecture : architectures) {
      Task<void> check = given.empty() ? channel_image(architecture) : given_image(given, architecture);
      co_await check;
    }
  }

  Task<void> given_image(std::string id, Architecture architecture) {
    Json params = Json::object();
    params["Filters"] = filter_by("image-id", {id});
    const aws::ApiResult response = co_await call("ec2", "DescribeImages", std::move(params));
    if (!response || list_at(*response, "Images").empty())
      co_return found(Finding::Level::kError, "image",
                      fmt::format("{} has no image {} that this account can use", backend_.region(), id),
                      "Fix image_id in cluster.tfvars, or remove it to use the newest image of the channel.");
    const std::string actual = text_at(list_at(*response, "Images").front(), "Architecture");
    if (actual != to_string(architecture))
      co_return found(
          Finding::Level::kError, "image",
          fmt::format("{} is for {}, and some nodes are {}", id, actual, to_string(architecture)),
          "image_id applies to all groups. To pin a release for both architectures, set os_version instead.");
    images_[architecture] = id;
    judge_image(id, text_at(list_at(*response, "Images").front(), "Name"));
  }

  void judge_image(const std::string& subject, const std::string& name) {
    const std::string fault = fault_of_image(name);
    if (fault.empty()) return found(Finding::Level::kOk, "image", subject);
    found(Finding::Level::kWarning, "image", subject + " is known to be bad",
          fault + " Choose another release with os_version or image_id in cluster.tfvars.");
  }

  Task<void> channel_image(Architecture architecture) {
    const std::string channel = values_.text("update_channel", "stable");
    const OperatingSystem* system = find_operating_system(values_.text("os", "flatcar"));
    if (system == nullptr) co_return;
    const std::string pinned = values_.text("os_version");
    const Result<std::optional<Image>, aws::ApiError> newest =
        co_await newest_image(backend_, *system, channel, architecture, pinned);
    if (!newest) co_return found(Finding::Level::kError, "image", newest.error().describe(), kPolicy);
    if (!*newest && !pinned.empty())
      co_return found(
          Finding::Level::kError, "image",
          fmt::format("{} has no image of {} {}", backend_.region(), system->name, pinned),
          "Images are removed some months after their release. Set os_version to a newer one, or remove it.");
    if (!*newest)
      co_return found(Finding::Level::kError, "image",
                      fmt::format("{} of the channel {} is not published {}in {}", system->name, channel,
                                  architecture == Architecture::kArm64 ? "for arm64 " : "", backend_.region()),
                      "Choose another region or update_channel, or set image_id to a copy of your own.");
    images_[architecture] = (*newest)->id;
    judge_image(fmt::format("{}, {}", (*newest)->name, (*newest)->id), (*newest)->name);
  }

  void types() {
    if (groups_.empty() || zones_.empty() || !offered_) return;
    std::vector<std::string> names;
    for (const auto& [name, roles] : desired_types()) names.push_back(name);
    bool all_offered = true;
    for (const std::string& name : names) {
      std::vector<std::string> missing;
      for (const std::string& zone : zones_) {
        if (!(*offered_)[name].contains(zone)) missing.push_back(zone);
      }
      if (missing.empty()) continue;
      all_offered = false;
      if (missing.size() == zones_.size()) rejected_types_.insert(name);
      if (missing.size() == zones_.size())
        found(Finding::Level::kError, "types", fmt::format("{} is not offered in {}", name, backend_.region()),
              "Set another instance type in cluster.tfvars.");
      else
        found(Finding::Level::kWarning, "types", fmt::format("{} is not offered in {}", name, fmt::join(missing, ", ")),
              "The nodes are spread over the other zones. To use all zones, set another instance type.");
    }
    if (all_offered) found(Finding::Level::kOk, "types", fmt::format("{} in all zones", fmt::join(names, ", ")));
  }

  // Describes one type per request, because EC2 rejects a whole request that has an unknown name.
  Task<void> describe_type(std::string name) {
    if (types_.contains(name)) co_return;
    Json params = Json::object();
    params["InstanceTypes"] = Json::array({name});
    const aws::ApiResult response = co_await call("ec2", "DescribeInstanceTypes", std::move(params));
    if (response && !list_at(*response, "InstanceTypes").empty())
      types_[name] = list_at(*response, "InstanceTypes").front();
  }

  Task<void> describe_types() {
    const std::map<std::string, std::set<std::string>> desired = desired_types();
    for (const auto& each : desired) co_await describe_type(each.first);
  }

  // Only the commercial partition has the Free plan. Accounts from before July 2025 have no plan at all.
  Task<void> account_plan() {
    if (backend_.partition().id != "aws") co_return;
    const aws::ApiResult plan = co_await call("freetier", "GetAccountPlanState", Json::object());
    if (!plan && plan.error().code != "ResourceNotFoundException")
      found(Finding::Level::kWarning, "plan",
            "Cannot tell whether the account is on the Free plan: " + plan.error().describe(),
            is_denied(plan.error()) ? kPolicy : "See Billing and Cost Management in the AWS console.");
    if (!plan || text_at(*plan, "accountPlanType") != "FREE") co_return;
    if (text_at(*plan, "accountPlanStatus") == "EXPIRED")
      co_return found(Finding::Level::kError, "plan", "the account's Free plan has ended", kUpgrade);
    std::string text = "the account is on the Free plan, and AWS closes it when the plan ends";
    const Json& credits = object_at(*plan, "accountPlanRemainingCredits");
    if (credits.contains("amount") && credits["amount"].is_number())
      text += fmt::format(". ${:.0f} of credits are left", credits["amount"].get<double>());
    if (const std::string end = text_at(*plan, "accountPlanExpirationDate"); !end.empty())
      text += fmt::format(". The plan ends on {} at the latest", end.substr(0, end.find('T')));
    found(Finding::Level::kWarning, "plan", std::move(text),
          "To keep the cluster after that, upgrade to the paid plan.");
    free_plan_types();
    if (stacks_.contains("rds")) free_plan_databases();
  }

  void free_plan_types() {
    for (const DesiredGroup& group : groups_) {
      for (const std::string& type : group.types) {
        if (!types_.contains(type) || types_[type].value("FreeTierEligible", true)) continue;
        rejected_types_.insert(type);
        found(level_for({group.role}), "plan",
              fmt::format("the Free plan does not launch {} for the stack {}", type, group.role),
              fmt::format("Set {} in cluster.tfvars to a type that it allows: t3.micro, t3.small, c7i-flex.large or "
                          "m7i-flex.large.",
                          group.variable));
      }
    }
  }

  void free_plan_databases() {
    const double days = values_.number("rds_backup_days", 7);
    if (days > 1)
      found(level_for({"rds"}), "plan",
            fmt::format("the Free plan refuses {:.0f} days of backups for the stack rds", days),
            fmt::format("{} rds_backup_days = 1 in cluster.tfvars.",
                        values_.all.contains("rds_backup_days") ? "Set" : "Run \"terrace upgrade\", then set"));
    const std::string type = values_.text("rds_instance_class", "db.t3.micro");
    if (type != "db.t3.micro" && type != "db.t4g.micro")
      found(level_for({"rds"}), "plan", fmt::format("the Free plan refuses {} for the stack rds", type),
            "Set rds_instance_class = \"db.t3.micro\" in cluster.tfvars.");
  }

  // Reports a dry run unless it succeeded, which only DryRunOperation shows. `stacks` would send the real request.
  void judge_dry_run(const std::string& what, const std::set<std::string>& stacks, const aws::ApiResult& response) {
    if (response)
      return found(Finding::Level::kWarning, "dry-run", fmt::format("the endpoint ignored the dry run of {}", what),
                   "Check whether the request created a resource, and delete that resource.");
    const aws::ApiError& error = response.error();
    if (error.code == "DryRunOperation") return;
    Finding::Level level = level_for(stacks);
    std::string fix =
        "\"terrace up\" would get the same error. If the error names nothing that you can change, ask AWS Support.";
    if (error.code == "PendingVerification") {
      fix = "AWS is still verifying the account. Wait for its email, then run \"terrace doctor\" again.";
    } else if (error.code == "VPCIdNotSpecified") {
      level = Finding::Level::kWarning;
      fix = "This check was skipped: the dry run needs a default VPC. The cluster itself does not need one.";
    } else if (error.status == 0 || error.status >= 500 || error.code == "RequestLimitExceeded") {
      level = Finding::Level::kWarning;
      fix = "This check was skipped. Run \"terrace doctor\" again.";
    } else if (error.code.ends_with("LimitExceeded")) {
      if (std::ranges::includes(created_, stacks)) level = Finding::Level::kWarning;
      fix = kIncreaseQuota;
    }
    std::string cause = error.describe();
    if (cause.ends_with('.')) cause.pop_back();
    found(level, "dry-run", fmt::format("the dry run of {} failed: {}", what, cause), std::move(fix));
  }

  // Tests permissions. EC2 has dry runs for changes; for the other services only reads can be tried.
  Task<void> permissions() {
    struct Trial {
      const char* stack;
      const char* service;
      const char* operation;
      Json params;
    };
    std::vector<Trial> trials;
    Json vpc = {{"DryRun", true}, {"CidrBlock", "10.10.0.0/16"}};
    vpc["TagSpecifications"] = trial_tags(values_, "vpc", {"vpc"});
    trials.push_back({"vpc", "ec2", "CreateVpc", std::move(vpc)});
    const std::map<std::string, std::set<std::string>> desired = desired_types();
    for (const auto& [type, roles] : desired) {
      const std::string image = images_[architecture_of_type(type)];
      if (image.empty() || rejected_types_.contains(type)) continue;
      Json launch = trial_launch(values_, *roles.begin(), type, image);
      trials.push_back({roles.begin()->c_str(), "ec2", "RunInstances", std::move(launch)});
    }
    trials.push_back({"etcd", "autoscaling", "DescribeAutoScalingGroups", Json::object()});
    trials.push_back({"s3", "s3", "ListBuckets", Json::object()});
    trials.push_back({"iam", "iam", "ListRoles", Json::object()});
    trials.push_back({"route53", "route53", "ListHostedZones", Json::object()});
    trials.push_back({"elb-ci", "elb", "DescribeLoadBalancers", Json::object()});
    trials.push_back({"efs", "efs", "DescribeFileSystems", Json::object()});
    trials.push_back({"rds", "rds", "DescribeDBInstances", Json::object()});
    trials.push_back({"cloudtrail", "cloudtrail", "DescribeTrails", Json::object()});
    trials.push_back({"https", "elbv2", "DescribeLoadBalancers", Json::object()});
    trials.push_back({"alarms", "cloudwatch", "DescribeAlarms", Json::object()});
    trials.push_back({kApplicationsStack, "ecr", "DescribeRepositories", Json::object()});
    trials.push_back({kApplicationsStack, "logs", "DescribeLogGroups", Json::object()});
    std::set<std::string> denied;
    std::size_t tried = 0;
    for (Trial& trial : trials) {
      if (!stacks_.contains(trial.stack)) continue;
      const std::string operation = fmt::format("{}:{}", trial.service, trial.operation);
      const std::string type = text_at(trial.params, "InstanceType");
      const bool is_dry_run = trial.params.contains("DryRun");
      const aws::ApiResult response = co_await call(trial.service, trial.operation, std::move(trial.params));
      if (response || response.error().code == "DryRunOperation") ++tried;
      if (!response && is_denied_by_organization(response.error()))
        found(Finding::Level::kError, "permissions", "a policy of the account's organization denies " + operation,
              "If it requires tags, set them as tags in cluster.tfvars. Otherwise ask the organization's "
              "administrators.");
      else if (!response && is_denied(response.error()))
        denied.insert(operation);
      else if (!type.empty())
        judge_dry_run("launching a " + type, desired.at(type), response);
      else if (is_dry_run)
        judge_dry_run("creating a VPC", {trial.stack}, response);
      else if (!response)
        found(Finding::Level::kWarning, "service", fmt::format("{} failed: {}", operation, response.error().describe()),
              fmt::format("The stack {} needs this service. Run \"terrace doctor\" again later.", trial.stack));
    }
    if (denied.empty())
      found(Finding::Level::kOk, "permissions", count_text(tried, "permission") + " checked, nothing was created");
    else
      found(Finding::Level::kError, "permissions", fmt::format("missing permissions: {}", fmt::join(denied, ", ")),
            kPolicy);
  }

  // Returns a quota of the account, or nullopt if it cannot be read.
  Task<std::optional<double>> quota(std::string service, std::string code) {
    for (const char* operation : {"GetServiceQuota", "GetAWSDefaultServiceQuota"}) {
      Json params = {{"ServiceCode", service}, {"QuotaCode", code}};
      const aws::ApiResult response = co_await call("service-quotas", operation, std::move(params));
      if (response && response->contains("Quota") && (*response)["Quota"].contains("Value"))
        co_return (*response)["Quota"]["Value"].get<double>();
    }
    co_return std::nullopt;
  }

  Task<void> vpc_quota() {
    if (!stacks_.contains("vpc") || created_.contains("vpc")) co_return;
    const aws::ApiResult vpcs = co_await list("ec2", "DescribeVpcs", Json::object());
    if (!vpcs) co_return cannot_count("VPCs", vpcs.error());
    const std::optional<double> allowed = co_await quota("vpc", "L-F678F1CE");
    findings_.push_back(quota_finding("VPCs", static_cast<int>(list_at(*vpcs, "Vpcs").size()), 1, allowed));
  }

  void cannot_count(const char* what, const aws::ApiError& error) {
    found(Finding::Level::kWarning, "quota", fmt::format("Cannot count the {} in use: {}", what, error.describe()),
          is_denied(error) ? kPolicy : "Run \"terrace doctor\" again.");
  }

  Task<void> vcpu_quotas() {
    if (groups_.empty()) co_return;
    Json params = Json::object();
    params["Filters"] = filter_by("instance-state-name", {"pending", "running"});
    const aws::ApiResult instances = co_await backend_.client().call_all("ec2", "DescribeInstances", std::move(params));
    if (!instances) co_return cannot_count("vCPUs", instances.error());
    std::vector<RunningInstance> running;
    for (const Json& reservation : list_at(*instances, "Reservations")) {
      for (const Json& instance : list_at(reservation, "Instances")) {
        RunningInstance each{text_at(instance, "InstanceType"), text_at(instance, "InstanceLifecycle") == "spot", ""};
        for (const Json& tag : list_at(instance, "Tags")) {
          const std::string value = text_at(tag, "Value");
          if (text_at(tag, "Key") == "aws:autoscaling:groupName" && value.starts_with(values_.name + "-"))
            each.role = value.substr(values_.name.size() + 1);
        }
        running.push_back(std::move(each));
      }
    }
    std::set<std::string> running_types;
    for (const RunningInstance& each : running) running_types.insert(each.type);
    for (const std::string& type : running_types) co_await describe_type(type);
    std::map<std::string, int> vcpus;
    for (const auto& [name, type] : types_)
      vcpus[name] = static_cast<int>(number_at(object_at(type, "VCpuInfo"), "DefaultVCpus"));
    for (const auto& [name, roles] : desired_types()) {
      if (!vcpus.contains(name) && !rejected_types_.contains(name))
        found(Finding::Level::kWarning, "quota",
              fmt::format("Cannot read how many vCPUs a {} has, so it is not counted", name), kPolicy);
    }
    const std::vector<VcpuDemand> demands = vcpu_demands(groups_, optional_, running, vcpus);
    for (const VcpuDemand& demand : demands) {
      const std::optional<double> allowed = co_await quota("ec2", demand.quota_code);
      for (Finding& finding : vcpu_findings(demand, allowed)) findings_.push_back(std::move(finding));
    }
  }

  // AWS delivers one copy of a region's management events for free. The response includes the trails of other regions
  // and of the organization that cover this region.
  Task<void> other_trails() {
    if (!stacks_.contains("cloudtrail")) co_return;
    const aws::ApiResult response = co_await call("cloudtrail", "DescribeTrails", Json::object());
    if (!response) co_return;  // permissions() has reported it
    std::set<std::string> others;
    for (const Json& trail : list_at(*response, "trailList")) {
      const bool is_own = text_at(trail, "Name") == values_.name && !flag_at(trail, "IsOrganizationTrail") &&
                          text_at(trail, "HomeRegion") == backend_.region();
      if (!is_own) others.insert(text_at(trail, "Name"));
    }
    if (others.empty()) co_return;
    found(Finding::Level::kWarning, "trails",
          fmt::format("the account has another trail ({}), and each further copy of management events costs $2 per "
                      "100,000",
                      fmt::join(others, ", ")),
          fmt::format("If that trail records management events, {}delete stacks/cloudtrail.",
                      created_.contains("cloudtrail") ? "run \"terrace down cloudtrail\" and " : ""));
  }

  Task<void> domain() {
    if (!stacks_.contains("route53") && !stacks_.contains("https")) co_return;
    const Resolver resolver = resolver_for(backend_);
    std::vector<Finding> findings = co_await examine_domains(backend_, values_, resolver);
    for (Finding& each : findings) {
      // Without HTTPS, nothing waits for the delegation.
      if (!stacks_.contains("https") && each.level != Finding::Level::kError) continue;
      if (each.level == Finding::Level::kError) each.level = level_for({"route53"});
      found(each.level, "domain", each.text, each.level == Finding::Level::kOk ? "" : each.fix);
    }
  }

  // Auto Scaling may use another key than AWS's only if the key's policy says so.
  Task<void> disk_key() {
    if (groups_.empty()) co_return;
    const aws::ApiResult response = co_await call("ec2", "GetEbsDefaultKmsKeyId", Json::object());
    if (!response)
      co_return found(Finding::Level::kWarning, "disks",
                      "Cannot read the account's default key for EBS: " + response.error().describe(), kPolicy);
    const std::string key = text_at(*response, "KmsKeyId");
    if (key.ends_with("alias/aws/ebs")) co_return;
    found(Finding::Level::kWarning, "disks", "the account's default key for EBS is " + key,
          "No node starts unless the key's policy lets the role AWSServiceRoleForAutoScaling use the key and create "
          "grants.");
  }

  Task<void> recipients() {
    if (!stacks_.contains("alarms")) co_return;
    const Result<AlarmRecipients, aws::ApiError> confirmed = co_await read_alarm_recipients(backend_, values_.name);
    if (!confirmed) co_return found(Finding::Level::kWarning, "alarms", confirmed.error().describe(), kPolicy);
    if (!confirmed->has_value())
      co_return found(Finding::Level::kOk, "alarms", "AWS will email each address a confirmation link");
    const std::vector<std::string> waiting = unconfirmed_addresses(values_.texts("alarm_emails"), **confirmed);
    if (waiting.empty()) co_return found(Finding::Level::kOk, "alarms", "all addresses have confirmed");
    found(Finding::Level::kWarning, "alarms", fmt::format("not confirmed: {}", fmt::join(waiting, ", ")),
          fmt::format("Open the link in the mail from AWS Notifications. To send it again, run:\n  aws sns subscribe "
                      "--region {}{} --topic-arn {} --protocol email --notification-endpoint {}",
                      backend_.region(), values_.profile.empty() ? "" : " --profile " + shell_word(values_.profile),
                      alarm_topic_arn(backend_, values_.name), shell_word(waiting.front())));
  }

  Task<void> applications() {
    if (!stacks_.contains(kApplicationsStack)) co_return;
    if (std::ranges::any_of(listed_entries(values_), &ListedEntry::has_database) && !created_.contains("rds") &&
        !(chooses_stacks(values_) && stacks_.contains("rds")))
      found(Finding::Level::kWarning, "database",
            "an application has database = true, and the stack rds does not exist yet",
            "Run \"terrace up rds\" before its first deploy.");
    std::optional<Finding> finding = co_await examine_github_provider(backend_, values_);
    if (finding) findings_.push_back(std::move(*finding));
  }

  // Checks that the names that the stacks will use are free.
  Task<void> names() {
    std::vector<std::string> taken, unknown;
    std::size_t checked = 0;
    std::optional<aws::ApiError> failure;
    std::vector<WantedName> names = wanted_names(values_, backend_.account_id);
    for (WantedName& name : names) {
      if (!stacks_.contains(name.stack) || created_.contains(name.stack)) continue;
      ++checked;
      const bool is_bucket = std::string_view(name.service) == "s3";
      const aws::ApiResult response = co_await call(name.service, name.operation, std::move(name.params));
      // S3 denies access to a bucket that another account owns.
      const bool is_taken = response ? *name.list == '\0' || !response->value(name.list, Json::array()).empty()
                                     : is_bucket && response.error().status == 403;
      if (is_taken) {
        taken.push_back(std::move(name.text));
      } else if (!response && !aws::is_not_found(response.error())) {
        unknown.push_back(std::move(name.text));
        failure = response.error();
      }
    }
    if (!taken.empty()) {
      found(Finding::Level::kError, "names", fmt::format("names already in use: {}", fmt::join(taken, ", ")),
            "If these resources belong to this cluster, restore its missing state files. Otherwise choose another "
            "cluster_name.");
    } else if (failure) {
      found(Finding::Level::kWarning, "names",
            fmt::format("Cannot tell whether these names are free: {}. {}", fmt::join(unknown, ", "),
                        failure->describe()),
            is_denied(*failure) ? kPolicy : "Run \"terrace doctor\" again.");
    } else if (checked > 0) {
      found(Finding::Level::kOk, "names", count_text(checked, "name") + " checked, none is taken");
    }
  }

  aws::Backend& backend_;
  const Values& values_;
  std::set<std::string> stacks_;
  std::set<std::string> created_;
  std::set<std::string> optional_;
  std::vector<DesiredGroup> groups_;
  std::map<std::string, Json> types_;     // EC2's descriptions of instance types
  std::set<std::string> rejected_types_;  // already reported as impossible to launch
  std::vector<std::string> zones_;
  std::optional<std::map<std::string, std::set<std::string>>> offered_;  // the zones of each instance type
  std::map<Architecture, std::string> images_;
  std::vector<Finding> findings_;
};

}  // namespace

Task<std::vector<Finding>> examine_account(aws::Backend& backend, const Values& values, std::set<std::string> stacks,
                                           std::set<std::string> created, std::set<std::string> optional,
                                           std::vector<std::string> zones) {
  Examination examination(backend, values, std::move(stacks), std::move(created), std::move(optional),
                          std::move(zones));
  co_return co_await examination.run();
}

}  // namespace terrace::cluster
