// Tests the verdict on public HTTPS, and the check of the domain's delegation.
#include "cluster/account/https.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/health/health_https.h"
#include "cluster/names/domains.h"
#include "cluster/nodes/roll_step.h"
#include "unit/aws/scripted_aws.h"

namespace terrace::cluster {
namespace https_test {

using namespace std::string_literals;
using testing::ElementsAre;
using testing::HasSubstr;

std::vector<std::string> codes_of(const HealthFacts& facts) {
  std::vector<std::string> codes;
  for (const Problem& each : https_problems(facts)) codes.push_back(each.code);
  return codes;
}

TEST(Https, TheVerdictFollowsTheLoadBalancer) {
  HealthFacts facts;
  EXPECT_THAT(codes_of(facts), ElementsAre());
  facts.wants_https = true;
  EXPECT_THAT(codes_of(facts), ElementsAre("https_missing"));
  facts.https_targets = {{{"i-1", {"initial", ""}}, {"i-2", {"draining", ""}}}};
  EXPECT_THAT(codes_of(facts), ElementsAre("https_down"));
  facts.https_targets->emplace("i-3", TargetHealth{"healthy", ""});
  EXPECT_THAT(codes_of(facts), ElementsAre());
  facts.https_targets->emplace("i-4", TargetHealth{"unhealthy", ""});
  EXPECT_THAT(codes_of(facts), ElementsAre("https_target_unhealthy"));
  facts.https_targets = {{{"i-1", {"unused", "", "Target.NotInUse"}}}};
  EXPECT_THAT(codes_of(facts), ElementsAre("https_missing"));
}

TEST(Https, ARollWaitsUntilTheNewWorkerGetsRequests) {
  RollView view;
  view.group.desired = 2;
  for (const char* id : {"i-old", "i-new"}) {
    Node& node = view.group.nodes.emplace_back();
    node.id = id;
    node.lifecycle = "InService";
    node.healthy = true;
    view.stages[id] = NodeStage::kReady;
  }
  view.to_go = {"i-old"};
  view.routed = {{"i-old"s}};
  EXPECT_EQ(next_roll_step(view).kind, RollStep::Kind::kWait);
  view.routed->emplace_back("i-new");
  EXPECT_EQ(next_roll_step(view).kind, RollStep::Kind::kReplace);
}

TEST(Https, ComparesTheNameServersOfADnsResponseWithTheZone) {
  // The question a.org NS, and the answer NS1.a.org, whose end points to the question.
  const std::string response =
      "\0\1\x81\x80\0\1\0\1\0\0\0\0\1a\3org\0\0\2\0\1\xc0\x0c\0\2\0\1\0\0\0\1\0\6\3NS1\xc0\x0c"s;
  const auto found = values_in_response(response, DnsType::kNs);
  EXPECT_EQ(delegation_finding("a.org", {"ns1.a.org", "ns2.a.org"}, found).level, Finding::Level::kOk);
  const Finding elsewhere = delegation_finding("a.org", {"ns.aws.example"}, found);
  EXPECT_THAT(elsewhere.text, HasSubstr("is delegated to ns1.a.org, not"));
  EXPECT_THAT(elsewhere.fix, HasSubstr("ns.aws.example"));
  EXPECT_THAT(delegation_finding("a.org", {"ns.aws.example"}, std::set<std::string>()).text,
              HasSubstr("not delegated"));
  for (size_t size = 0; size < response.size(); ++size)
    EXPECT_FALSE(values_in_response(response.substr(0, size), DnsType::kNs).ok());
}

TEST(Https, TheNearestCaaRecordsMustAllowAmazon) {
  using Records = std::map<std::string, std::set<std::string>>;
  const std::vector<std::pair<Records, bool>> cases = {
      {{}, true},
      {{{"a.org", {"iodef mailto:a@a.org"}}}, true},
      {{{"a.org", {"issue letsencrypt.org"}}}, false},
      {{{"a.org", {"issue ;"}}}, false},
      {{{"a.org", {"issue notamazon.com"}}}, false},
      {{{"a.org", {"issue letsencrypt.org", "issue amazontrust.com; account=1"}}}, true},
      {{{"a.org", {"issue amazon.com", "issuewild ;"}}}, false},
      {{{"a.org", {"issue ;"}}, {"b.a.org", {"issue amazon.com"}}}, true}};
  for (const auto& [records, is_allowed] : cases) {
    Records known = records;
    const Resolver resolver = [&](const std::string& name, DnsType) -> DnsValues { return known[name]; };
    EXPECT_EQ(caa_finding("c.b.a.org", resolver).level == Finding::Level::kOk, is_allowed)
        << testing::PrintToString(records);
  }
  const Resolver silent = [](const std::string&, DnsType) -> DnsValues { return Failure{"timeout"s}; };
  EXPECT_EQ(caa_finding("a.org", silent).name, "lookup");
}

using DelegationTest = aws::ProviderTest;

TEST_F(DelegationTest, OnlyAnEmulatorNeedsNoLookup) {
  for (const auto& [endpoint, has_dns] : {std::pair("", true), std::pair("https://vpce-1.amazonaws.com", true),
                                          std::pair("http://emulator.test:4566", false)}) {
    aws::ProviderPool own({loop, network, files, random, models, processes, log}, {{"AWS_ACCESS_KEY_ID", "a"},
                                                                                   {"AWS_SECRET_ACCESS_KEY", "b"},
                                                                                   {"AWS_REGION", "eu-west-1"},
                                                                                   {"AWS_ENDPOINT_URL", endpoint}});
    const std::shared_ptr<aws::Backend> backend = loop.run(own.open(block)).value;
    ASSERT_NE(backend, nullptr);
    EXPECT_EQ(resolver_for(*backend) != nullptr, has_dns) << endpoint;
  }
}

}  // namespace https_test
}  // namespace terrace::cluster
