#include "cluster/edits/prices.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/account/listed_applications.h"
#include "cluster/data_requests.h"
#include "lang/members.h"

namespace terrace::cluster {

namespace {

// On demand, with Linux, in us-east-1, from https://aws.amazon.com/ec2/pricing/on-demand/, /ebs/pricing/,
// /vpc/pricing/, /elasticloadbalancing/pricing/, /route53/pricing/, /secrets-manager/pricing/,
// /cloudwatch/pricing/, /s3/pricing/ and /rds/postgresql/pricing/.
constexpr double kHours = 730;
constexpr double kAddressHour = 0.005;
constexpr double kNatHour = 0.045;
constexpr double kBalancerHour = 0.025;
constexpr double kApplicationBalancerHour = 0.0225;
constexpr double kDiskMonth = 0.08;      // a GiB of gp3
constexpr double kObjectMonth = 0.023;   // a GiB in S3
constexpr double kSnapshotMonth = 0.05;  // a GiB; this one is from third parties
constexpr double kRegionTransfer = 0.02;
constexpr double kZoneMonth = 0.5;    // a zone of Route 53
constexpr double kSecretMonth = 0.4;  // a password of RDS
constexpr double kDatabaseDiskMonth = 0.115;
constexpr double kAlarmMonth = 0.4;           // a custom metric of CloudWatch, and an alarm on it
constexpr double kOwnMetricAlarmMonth = 0.1;  // an alarm on one of AWS's own metrics, or on one that is rarely sent
constexpr double kMetricRequest = 0.00001;    // etcd's leader sends one each minute

// The hourly price of the size "large" in each family. Other sizes are multiples of it.
const std::map<std::string, double, std::less<>> kLarge = {
    {"t2", 0.0928},  {"t3", 0.0832},  {"t3a", 0.0752},  {"m5", 0.096},        {"m6i", 0.096},       {"m7i", 0.1008},
    {"c5", 0.085},   {"c6i", 0.085},  {"r5", 0.126},    {"c7i-flex", 0.0848}, {"m7i-flex", 0.0958}, {"t4g", 0.0672},
    {"m6g", 0.077},  {"m7g", 0.0816}, {"m8g", 0.08976}, {"c6g", 0.068},       {"c7g", 0.0725},      {"c8g", 0.07976},
    {"r6g", 0.1008}, {"r7g", 0.1071}, {"r8g", 0.11782}};
const std::map<std::string, double, std::less<>> kSizes = {
    {"nano", 1.0 / 16}, {"micro", 1.0 / 8}, {"small", 1.0 / 4}, {"medium", 1.0 / 2}, {"large", 1},
    {"xlarge", 2},      {"2xlarge", 4},     {"4xlarge", 8},     {"8xlarge", 16},     {"9xlarge", 18},
    {"12xlarge", 24},   {"16xlarge", 32},   {"18xlarge", 36},   {"24xlarge", 48}};

// The hourly prices of a PostgreSQL and a MySQL server.
const std::map<std::string, std::pair<double, double>, std::less<>> kDatabases = {
    {"db.t3.micro", {0.018, 0.017}}, {"db.t3.small", {0.036, 0.034}}, {"db.t3.medium", {0.072, 0.068}}};

std::optional<double> hour_of(std::string_view type) {
  const std::size_t dot = std::min(type.find('.'), type.size());
  const auto family = kLarge.find(type.substr(0, dot));
  const auto size = kSizes.find(type.substr(std::min(dot + 1, type.size())));
  if (family == kLarge.end() || size == kSizes.end()) return std::nullopt;
  return family->second * size->second;
}

std::string dollars_text(double dollars) {
  return dollars < 10 ? fmt::format("${:.2f}", dollars) : fmt::format("${:.0f}", std::round(dollars));
}

// What decides the costs of a stack's nodes, before or after a plan.
struct NodeGroup {
  double nodes = 0;
  std::string instance_type;
  double gib = 0;

  bool operator==(const NodeGroup&) const = default;

  void read(const std::string& address, const lang::Value& object) {
    if (!object.has_content()) return;
    // A new group that scales by itself starts at its minimum.
    if (address == "module.nodes.aws_autoscaling_group.this")
      nodes = static_cast<double>(number_of(object, "desired_capacity", number_of(object, "min_size")));
    if (address != "module.nodes.aws_launch_template.this") return;
    instance_type = text_of(object, "instance_type");
    gib = 0;
    const lang::Value& disks = object.attribute("block_device_mappings");
    if (!disks.has_content()) return;
    for (const lang::Value& disk : disks.elements()) {
      const lang::Value& volumes = disk.attribute("ebs");
      if (volumes.has_content() && volumes.length() > 0)
        gib += static_cast<double>(number_of(volumes.elements()[0], "volume_size"));
    }
  }
};

class Calculator {
 public:
  Calculator(const Values& values, bool has_certificate, const std::vector<Group>& running)
      : values_(values), has_certificate_(has_certificate), running_(running) {}

  double cost_of(const std::string& stack) {
    const bool is_private = values_.text("topology", "public") == "private";
    if (stack == "vpc") return is_private ? kHours * (kNatHour + kAddressHour) : 0;
    if (stack == "route53")
      return values_.text("domain").empty() || !values_.text("dns_zone").empty() ? kZoneMonth : 2 * kZoneMonth;
    if (stack == "elb-ci" || (stack == "elb-dockerhub" && has_certificate_)) return balancer_cost(kBalancerHour);
    if (stack == "https" && values_.flag("public_https"))
      return balancer_cost(kApplicationBalancerHour) +
             (values_.texts("alarm_emails").empty() ? 0 : 5 * kOwnMetricAlarmMonth);
    if (stack == "rds") return databases();
    if (stack == kApplicationsStack && !values_.texts("alarm_emails").empty())
      return std::ranges::any_of(listed_entries(values_), &ListedEntry::has_database) ? kOwnMetricAlarmMonth : 0;
    if (stack == "alarms" && !values_.texts("alarm_emails").empty())
      return (values_.text("container_network").empty() ? 4 : 6) * kAlarmMonth + kOwnMetricAlarmMonth +
             kHours * 60 * kMetricRequest;
    if (stack != "etcd" && stack != "worker" && stack != "admiral") return 0;
    const double nodes =
        stack == "etcd" ? values_.number("etcd_size", 1) : values_.number(stack + "_size", "desired", 1);
    const std::string disks = stack + "_disk_gib";
    const double gib =
        values_.number(disks, "root", 16) + values_.number(disks, "docker", 12) + values_.number(disks, "data", 100);
    for (const Group& group : running_) {
      if (group.role != stack) continue;
      double sum = 0;
      for (const Node& node : group.nodes) sum += node_cost(node.instance_type, gib);
      return sum;
    }
    return nodes * node_cost(values_.text(stack + "_instance_type", stack == "admiral" ? "t3.small" : "t3.micro"), gib);
  }

  // Returns what a plan adds to the costs of its stack.
  double change_of(const std::string& stack, const plan::Plan& plan) {
    double sum = 0;
    NodeGroup old_group, new_group;
    for (const plan::ResourceChange& change : plan.changes) {
      const state::ResourceAddress& resource = plan.resource_of(change).address;
      // A forgotten object still costs the same.
      if (resource.mode == state::Mode::kData || change.action == plan::Action::kForget) continue;
      const lang::Value before = change.before.without_marks_deep(), after = change.after.without_marks_deep();
      const std::string address = plan.address_of(change);
      old_group.read(address, before);
      new_group.read(address, after);
      if (change.action != plan::Action::kNoOp)
        sum += object_cost(stack, resource.type, after) - object_cost(stack, resource.type, before);
    }
    if (old_group == new_group) return sum;
    return sum + group_cost(new_group) - group_cost(old_group);
  }

  bool has_unlimited_credits() const { return has_unlimited_credits_; }
  std::vector<std::string> take_no_prices() { return {no_prices_.begin(), no_prices_.end()}; }

 private:
  double node_cost(const std::string& type, double gib) {
    const double addresses = values_.text("topology", "public") == "private" ? 0 : 1;
    return kHours * (price(type) + addresses * kAddressHour) + gib * kDiskMonth;
  }

  double group_cost(const NodeGroup& group) {
    return group.nodes == 0 ? 0 : group.nodes * node_cost(group.instance_type, group.gib);
  }

  double balancer_cost(double hour) const { return kHours * (hour + kAddressHour * values_.number("zone_count", 3)); }

  double object_cost(const std::string& stack, const std::string& type, const lang::Value& object) {
    if (!object.has_content()) return 0;
    if (type == "aws_nat_gateway") return kHours * kNatHour;
    if (type == "aws_eip") return kHours * kAddressHour;
    if (type == "aws_route53_zone") return kZoneMonth;
    if (type == "aws_elb") return balancer_cost(kBalancerHour);
    if (type == "aws_lb") return balancer_cost(kApplicationBalancerHour);
    if (type == "aws_cloudwatch_metric_alarm")
      return stack == "alarms" && text_of(object, "metric_name") != "FailedUpdates" ? kAlarmMonth
                                                                                    : kOwnMetricAlarmMonth;
    // The metrics are sent while the topic exists.
    if (type == "aws_sns_topic" && stack == "alarms") return kHours * 60 * kMetricRequest;
    if (type != "aws_db_instance") return 0;
    return database_cost(text_of(object, "engine"), text_of(object, "instance_class"), truth_of(object, "multi_az"),
                         static_cast<double>(number_of(object, "allocated_storage")));
  }

  double database_cost(const std::string& engine, const std::string& type, bool is_multi_az, double gib) {
    const auto known = kDatabases.find(type);
    double hour = 0;
    if (known == kDatabases.end())
      no_prices_.insert(type);
    else
      hour = engine == "postgres" ? known->second.first : known->second.second;
    return (is_multi_az ? 2 : 1) * (kHours * hour + gib * kDatabaseDiskMonth) + kSecretMonth;
  }

  double databases() {
    double sum = 0;
    for (const std::string& engine : rds_engines(values_))
      sum += database_cost(engine, values_.text("rds_instance_class", "db.t3.micro"), values_.flag("rds_multi_az"),
                           values_.number("rds_storage_gib", 20));
    return sum;
  }

  double price(const std::string& type) {
    const std::optional<double> hour = hour_of(type);
    if (!hour) no_prices_.insert(type);
    const std::string credits = values_.text("cpu_credits", type.starts_with("t2.") ? "standard" : "unlimited");
    if (hour && type.starts_with('t') && credits == "unlimited") has_unlimited_credits_ = true;
    return hour.value_or(0);
  }

  const Values& values_;
  bool has_certificate_;
  const std::vector<Group>& running_;
  std::set<std::string> no_prices_;
  bool has_unlimited_credits_ = false;
};

}  // namespace

double Costs::total() const {
  double sum = 0;
  for (const StackCost& each : stacks) sum += each.dollars;
  return sum;
}

Costs monthly_costs(const Values& values, const std::vector<std::string>& names, bool has_certificate,
                    const std::vector<Group>& running) {
  Costs costs;
  Calculator calculator(values, has_certificate, running);
  std::vector<std::string> attached = values.texts("admiral_load_balancers");
  if (values.number("admiral_size", "desired", 1) == 0) attached.clear();
  costs.has_backups = wants_backups(values) && std::ranges::count(names, kBackupsStack) > 0;
  costs.has_snapshots = !values.text("container_network").empty() && values.number("disk_snapshot_minutes", 15) > 0 &&
                        std::ranges::count(names, "worker") + std::ranges::count(names, "admiral") > 0;
  for (const std::string& name : names) {
    const double dollars = calculator.cost_of(name);
    if (dollars <= 0) continue;
    costs.stacks.push_back({name, dollars});
    if (name.starts_with("elb-") && std::ranges::count(attached, name.substr(4)) == 0)
      costs.unused_balancers.push_back({name, dollars});
  }
  costs.no_prices = calculator.take_no_prices();
  costs.has_unlimited_credits = calculator.has_unlimited_credits();
  return costs;
}

std::string costs_text(const Costs& costs) {
  const double total = costs.total();
  if (total <= 0) return {};
  const std::string without =
      costs.no_prices.empty() ? "" : fmt::format(" and without {}", fmt::join(costs.no_prices, ", "));
  std::string text = fmt::format("These stacks cost about {} a month (prices of {}, without traffic{}).",
                                 dollars_text(total), kPricesOf, without);
  for (const StackCost& each : costs.unused_balancers)
    text += fmt::format(
        "\nThe load balancer of {} costs ${:.0f} of that and has no nodes behind it. It serves admiral nodes once "
        "admiral_load_balancers has \"{}\".",
        each.stack, each.dollars, each.stack.substr(4));
  if (costs.has_backups)
    text += fmt::format(
        "\nBackups cost ${} a month for each GiB that they store, and ${} for each GiB sent to another region.",
        kObjectMonth, kRegionTransfer);
  if (costs.has_snapshots)
    text += fmt::format("\nSnapshots of a disk with volumes cost about ${} a month for each GiB written to it.",
                        kSnapshotMonth);
  if (costs.has_unlimited_credits)
    text += "\nA busy burstable node costs up to $37 more per vCPU, unless cpu_credits is \"standard\".";
  return text;
}

std::string disk_price_text(uint64_t gib) {
  return dollars_text(static_cast<double>(gib) * kDiskMonth);
}

std::string snapshot_price_text(uint64_t gib) {
  return dollars_text(static_cast<double>(gib) * kSnapshotMonth);
}

std::string cost_change_text(const Values& values, const Plans& plans) {
  const std::vector<Group> no_groups;
  Calculator calculator(values, false, no_groups);
  double change = 0;
  for (const auto& [stack, plan] : plans) change += calculator.change_of(stack, *plan);
  const std::vector<std::string> no_prices = calculator.take_no_prices();
  if (!no_prices.empty())
    return fmt::format("The change in cost is unknown: terrace has no price for {}.", fmt::join(no_prices, ", "));
  if (std::abs(change) < 0.005) return "This plan does not change the estimated cost.";
  return fmt::format("This plan {} about {} a month.", change > 0 ? "adds" : "saves", dollars_text(std::abs(change)));
}

}  // namespace terrace::cluster
