#include "cluster/account/doctor_capacity.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace::cluster {
namespace {

const std::map<std::string, int> kVcpus = {{"t3.micro", 2}, {"m5.xlarge", 4}, {"g5.xlarge", 4}, {"inf1.xlarge", 4}};

DesiredGroup on_demand(const char* role, const char* type, int nodes) {
  return {role, "", {type}, nodes, 0};
}

// "WHAT: in use, needed, needed by optional stacks, more for a roll"
std::vector<std::string> demands(const std::vector<DesiredGroup>& groups, const std::vector<RunningInstance>& running) {
  std::vector<std::string> lines;
  for (const VcpuDemand& each : vcpu_demands(groups, {"admiral"}, running, kVcpus)) {
    lines.push_back(each.what + ":");
    for (int count : {each.in_use, each.needed, each.needed_optional, each.roll})
      lines.back() += " " + std::to_string(count);
  }
  return lines;
}

TEST(VcpuDemands, AreDesiredMinusRunningPlusOneNode) {
  const std::vector<DesiredGroup> groups = {on_demand("etcd", "t3.micro", 3), on_demand("worker", "m5.xlarge", 2),
                                            on_demand("admiral", "t3.micro", 1)};
  EXPECT_THAT(demands(groups, {}), testing::ElementsAre("vCPUs: 0 14 2 4"));
  EXPECT_THAT(demands(groups, {{"t3.micro", false, "etcd"}, {"m5.xlarge", false, ""}}),
              testing::ElementsAre("vCPUs: 6 12 2 4"));
}

TEST(VcpuDemands, ALargerTypeIsNeededOnlyByTheRoll) {
  const RunningInstance small{"t3.micro", false, "worker"};
  EXPECT_THAT(demands({on_demand("worker", "m5.xlarge", 2)}, {small, small}), testing::ElementsAre("vCPUs: 4 0 0 8"));
  EXPECT_THAT(demands({on_demand("worker", "t3.micro", 1)}, {small, small}), testing::ElementsAre("vCPUs: 4 0 0 2"));
}

TEST(VcpuDemands, SpotAndOtherFamiliesHaveQuotasOfTheirOwn) {
  const std::vector<RunningInstance> others = {{"t3.micro", true, ""}, {"inf1.xlarge", false, ""}};
  EXPECT_THAT(
      demands({{"worker", "", {"m5.xlarge", "t3.micro"}, 1, 3}, on_demand("etcd", "g5.xlarge", 1)}, others),
      testing::UnorderedElementsAre("vCPUs: 0 4 0 4", "spot vCPUs: 2 6 0 2", "vCPUs of G and VT instances: 0 4 0 4"));
}

TEST(QuotaFinding, NumbersAgreeWithTheirWords) {
  EXPECT_EQ(quota_finding("VPCs", 2, 1, 5).text, "1 VPC needed, 2 of 5 in use");
  EXPECT_EQ(quota_finding("spot vCPUs", 1, 1, 1).text, "1 spot vCPU is needed, 1 is in use, and the quota is 1");
}

TEST(VcpuFindings, AreAnErrorExactlyWhenARequiredNodeDoesNotFit) {
  for (int in_use = 0; in_use <= 8; in_use += 2) {
    for (int needed = 0; needed <= 8; needed += 2) {
      for (int quota = 0; quota <= 22; ++quota) {
        Finding::Level worst = Finding::Level::kOk, expected = Finding::Level::kOk;
        for (const Finding& each : vcpu_findings({"", "vCPUs", in_use, needed, 2, 2}, quota))
          worst = std::max(worst, each.level);
        if (in_use + needed + 4 > quota) expected = Finding::Level::kWarning;
        if (needed > 0 && in_use + needed > quota) expected = Finding::Level::kError;
        EXPECT_EQ(worst, expected) << in_use << " " << needed << " " << quota;
      }
    }
  }
}

}  // namespace
}  // namespace terrace::cluster
