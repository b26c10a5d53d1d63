#include "cluster/edits/prices.h"

#include <cmath>
#include <cstdlib>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/directory/platform_record.h"

namespace terrace::cluster {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

lang::Value number(int value) {
  return lang::Value::number(lang::Number(value));
}

lang::Value object(const char* member, int value) {
  return lang::Value::object(std::vector<lang::Value::Member>{{member, number(value)}});
}

double cost(const char* stack, const Values& values = {}, bool has_certificate = true) {
  return monthly_costs(values, {stack}, has_certificate).total();
}

TEST(Costs, FollowSizesTypesDisksAndTopology) {
  Values values;
  const double one = cost("worker");
  values.all.emplace("worker_size", object("desired", 3));
  EXPECT_NEAR(cost("worker", values), 3 * one, 0.01);
  values.all.emplace("worker_disk_gib", object("data", 200));
  EXPECT_NEAR(cost("worker", values), 3 * (one + 8), 0.01);
  values.all.emplace("worker_instance_type", lang::Value::string("t3.medium"));
  EXPECT_NEAR(cost("worker", values), 3 * (one + 8 + 730 * 0.0312), 0.01);
  values.all.emplace("topology", lang::Value::string("private"));
  EXPECT_NEAR(cost("worker", values), 3 * (one + 8 + 730 * 0.0262), 0.01);
  EXPECT_NEAR(cost("vpc", values), 36.5, 0.01);
  EXPECT_EQ(cost("elb-dockerhub", {}, false), 0);
  EXPECT_EQ(cost("a-stack-of-my-own"), 0);
}

TEST(Costs, FollowTheDatabaseEngines) {
  const auto with = [](std::vector<lang::Value> engines) {
    Values values;
    values.all.emplace("rds_engines", lang::Value::list(lang::Type::string(), std::move(engines)));
    return cost("rds", values);
  };
  EXPECT_NEAR(cost("rds"), 30.95, 0.01);
  EXPECT_NEAR(with({lang::Value::string("postgres")}), 15.84, 0.01);
  EXPECT_NEAR(with({lang::Value::string("mysql")}), 15.11, 0.01);
  EXPECT_EQ(with({}), 0);
}

TEST(Costs, ATypeWithoutAPriceIsNamed) {
  Values values;
  values.all.emplace("etcd_instance_type", lang::Value::string("x2iedn.xlarge"));
  const Costs costs = monthly_costs(values, {"etcd"}, true);
  EXPECT_THAT(costs.no_prices, ElementsAre("x2iedn.xlarge"));
  EXPECT_THAT(costs_text(costs), HasSubstr("without traffic and without x2iedn.xlarge"));
  EXPECT_EQ(costs_text({}), "");
}

TEST(Costs, UnlimitedCreditsAreNamed) {
  const auto is_named = [](const char* variable, const char* value) {
    Values values;
    values.all.emplace(variable, lang::Value::string(value));
    return costs_text(monthly_costs(values, {"etcd"}, true)).find("cpu_credits") != std::string::npos;
  };
  EXPECT_TRUE(is_named("etcd_instance_type", "t3a.large"));
  EXPECT_FALSE(is_named("etcd_instance_type", "t2.micro"));
  EXPECT_FALSE(is_named("etcd_instance_type", "m5.large"));
  EXPECT_FALSE(is_named("cpu_credits", "standard"));
}

TEST(Costs, ALoadBalancerWithoutNodesIsNamed) {
  const auto unused = [](const Values& values, bool has_certificate) {
    std::vector<std::string> names;
    for (const StackCost& each :
         monthly_costs(values, {"admiral", "elb-ci", "elb-dockerhub"}, has_certificate).unused_balancers)
      names.push_back(each.stack);
    return names;
  };
  Values values;
  EXPECT_THAT(unused(values, true), ElementsAre("elb-ci", "elb-dockerhub"));
  EXPECT_THAT(unused(values, false), ElementsAre("elb-ci"));
  EXPECT_THAT(costs_text(monthly_costs(values, {"elb-ci"}, true)),
              HasSubstr("elb-ci costs $29 of that and has no nodes behind it"));
  values.all.emplace("admiral_load_balancers", lang::Value::list(lang::Type::string(), {lang::Value::string("ci")}));
  EXPECT_THAT(unused(values, true), ElementsAre("elb-dockerhub"));
  values.all.emplace("admiral_size", object("desired", 0));
  EXPECT_THAT(unused(values, true), ElementsAre("elb-ci", "elb-dockerhub"));
}

// The price table must assume the platform's defaults for values that cluster.tfvars does not set.
TEST(Costs, TheDefaultsAreThePlatforms) {
  const PlatformText platform = current_platform();
  for (const char* role : {"etcd", "worker", "admiral"}) {
    const std::string& text = platform.at("stacks/" + std::string(role) + "/variables.tf");
    for (const char* line :
         {"root   = optional(number, 16)", "docker = optional(number, 12)", "data   = optional(number, 100)"})
      EXPECT_THAT(text, HasSubstr(line)) << role;
    EXPECT_THAT(text,
                HasSubstr(std::string("= \"") + (role == std::string("admiral") ? "t3.small" : "t3.micro") + "\"\n"));
    EXPECT_THAT(text, HasSubstr(role == std::string("etcd")     ? "default     = 1\n"
                                : role == std::string("worker") ? "desired   = optional(number, 1)"
                                                                : "desired = optional(number, 1)"));
  }
  EXPECT_THAT(platform.at("stacks/vpc/variables.tf"), HasSubstr("default     = 3\n"));
  EXPECT_THAT(platform.at("stacks/rds/variables.tf"), HasSubstr("default     = 20\n"));
  EXPECT_THAT(platform.at("stacks/rds/variables.tf"), HasSubstr("\"db.t3.micro\""));
}

// Compares with the guide: rows such as "| etcd | $15 a member |", and its sums.
TEST(Costs, TheGuideNamesTheSame) {
  SystemFileSystem files;
  const std::string guide = files.read("docs/start/costs.md").value();
  Values plain;
  plain.all.emplace("etcd_disk_gib", object("data", 16));
  const auto gib = [](int64_t size) { return lang::Value::number(lang::Number(size)); };
  plain.all.emplace("worker_disk_gib", lang::Value::object({{"docker", gib(20)}, {"data", gib(30)}}));
  plain.all.emplace("worker_instance_type", lang::Value::string("t3.small"));
  Values site = plain;
  site.all.emplace("public_https", lang::Value::boolean(true));
  site.all.emplace("domain", lang::Value::string("apps.example.com"));
  site.all.emplace("rds_engines", lang::Value::list(lang::Type::string(), {lang::Value::string("postgres")}));
  for (const char* stack : {"etcd", "worker", "admiral", "route53", "https", "elb-ci", "elb-dockerhub", "rds"}) {
    const std::string row = "\n| " + std::string(stack) + " | $";
    const std::size_t at = guide.find(row);
    ASSERT_NE(at, std::string::npos) << stack;
    EXPECT_NEAR(std::strtod(guide.c_str() + at + row.size(), nullptr), cost(stack, site), 0.51) << stack;
  }
  for (const Costs& costs :
       {monthly_costs(site, {"etcd", "worker", "route53", "https", "rds"}, false),
        monthly_costs(plain, {"etcd", "worker"}, false),
        monthly_costs(plain, {"etcd", "worker", "admiral", "route53", "elb-ci", "elb-dockerhub", "rds"}, true)})
    EXPECT_THAT(guide, HasSubstr("about $" + std::to_string(std::lround(costs.total())) + " a month"));
  EXPECT_THAT(guide, HasSubstr(std::string("Prices of ") + kPricesOf));
}

}  // namespace
}  // namespace terrace::cluster
