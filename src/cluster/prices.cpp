#include "cluster/prices.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/listed_applications.h"

namespace terrace::cluster {

namespace {

// On demand, with Linux, in us-east-1, from https://aws.amazon.com/ec2/pricing/on-demand/, /ebs/pricing/,
// /vpc/pricing/, /elasticloadbalancing/pricing/, /route53/pricing/, /secrets-manager/pricing/,
// /cloudwatch/pricing/ and /rds/postgresql/pricing/.
constexpr double kHours = 730;
constexpr double kAddressHour = 0.005;
constexpr double kNatHour = 0.045;
constexpr double kBalancerHour = 0.025;
constexpr double kApplicationBalancerHour = 0.0225;
constexpr double kDiskMonth = 0.08;   // a GiB of gp3
constexpr double kZoneMonth = 0.5;    // a zone of Route 53
constexpr double kSecretMonth = 0.4;  // a password of RDS
constexpr double kDatabaseDiskMonth = 0.115;
constexpr double kAlarmMonth = 0.4;           // a custom metric of CloudWatch, and an alarm on it
constexpr double kOwnMetricAlarmMonth = 0.1;  // an alarm on one of AWS's own metrics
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

class Calculator {
 public:
  Calculator(const Values& values, bool has_certificate, const std::vector<Group>& running)
      : values_(values), has_certificate_(has_certificate), running_(running) {}

  double cost_of(const std::string& stack) {
    const bool is_private = values_.text("topology", "public") == "private";
    const double addresses = is_private ? 0 : 1;
    if (stack == "vpc") return is_private ? kHours * (kNatHour + kAddressHour) : 0;
    if (stack == "route53") return values_.text("domain").empty() ? kZoneMonth : 2 * kZoneMonth;
    if (stack == "elb-ci" || (stack == "elb-dockerhub" && has_certificate_))
      return kHours * (kBalancerHour + kAddressHour * values_.number("zone_count", 3));
    if (stack == "https" && values_.flag("public_https"))
      return kHours * (kApplicationBalancerHour + kAddressHour * values_.number("zone_count", 3)) +
             (values_.texts("alarm_emails").empty() ? 0 : 5 * kOwnMetricAlarmMonth);
    if (stack == "rds") return databases();
    if (stack == kApplicationsStack && !values_.texts("alarm_emails").empty())
      return std::ranges::any_of(listed_entries(values_), &ListedEntry::has_database) ? kOwnMetricAlarmMonth : 0;
    if (stack == "alarms" && !values_.texts("alarm_emails").empty())
      return (values_.text("container_network").empty() ? 4 : 6) * kAlarmMonth + kHours * 60 * kMetricRequest;
    if (stack != "etcd" && stack != "worker" && stack != "admiral") return 0;
    const double nodes =
        stack == "etcd" ? values_.number("etcd_size", 1) : values_.number(stack + "_size", "desired", 1);
    const std::string disks = stack + "_disk_gib";
    const double gib =
        values_.number(disks, "root", 16) + values_.number(disks, "docker", 12) + values_.number(disks, "data", 100);
    for (const Group& group : running_) {
      if (group.role != stack) continue;
      double sum = 0;
      for (const Node& node : group.nodes)
        sum += kHours * (price(node.instance_type) + addresses * kAddressHour) + gib * kDiskMonth;
      return sum;
    }
    const double hour = price(values_.text(stack + "_instance_type", stack == "admiral" ? "t3.small" : "t3.micro"));
    return nodes * (kHours * (hour + addresses * kAddressHour) + gib * kDiskMonth);
  }

  bool has_unlimited_credits() const { return has_unlimited_credits_; }
  std::vector<std::string> take_no_prices() { return {no_prices_.begin(), no_prices_.end()}; }

 private:
  double databases() {
    const std::string type = values_.text("rds_instance_class", "db.t3.micro");
    const auto known = kDatabases.find(type);
    const double copies = values_.flag("rds_multi_az") ? 2 : 1;
    const double storage = values_.number("rds_storage_gib", 20) * kDatabaseDiskMonth;
    double sum = 0;
    for (const std::string& engine : rds_engines(values_)) {
      if (known == kDatabases.end())
        no_prices_.insert(type);
      else
        sum += copies * kHours * (engine == "postgres" ? known->second.first : known->second.second);
      sum += copies * storage + kSecretMonth;
    }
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
  const std::string sum = total < 10 ? fmt::format("{:.2f}", total) : fmt::format("{:.0f}", std::round(total));
  const std::string without =
      costs.no_prices.empty() ? "" : fmt::format(" and without {}", fmt::join(costs.no_prices, ", "));
  std::string text =
      fmt::format("These stacks cost about ${} a month (prices of {}, without traffic{}).", sum, kPricesOf, without);
  for (const StackCost& each : costs.unused_balancers)
    text += fmt::format(
        "\nThe load balancer of {} costs ${:.0f} of that and has no nodes behind it. It serves admiral nodes once "
        "admiral_load_balancers has \"{}\".",
        each.stack, each.dollars, each.stack.substr(4));
  if (costs.has_unlimited_credits)
    text += "\nA busy burstable node costs up to $37 more per vCPU, unless cpu_credits is \"standard\".";
  return text;
}

}  // namespace terrace::cluster
