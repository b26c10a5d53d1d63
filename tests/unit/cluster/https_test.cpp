// Tests the verdict on public HTTPS, and the check of the domain's delegation.
#include "cluster/account/https.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/health/health_https.h"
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
  const auto found = name_servers_in(response);
  EXPECT_EQ(delegation_finding("a.org", {"ns1.a.org", "ns2.a.org"}, found).level, Finding::Level::kOk);
  const Finding elsewhere = delegation_finding("a.org", {"ns.aws.example"}, found);
  EXPECT_THAT(elsewhere.text, HasSubstr("is delegated to ns1.a.org, not"));
  EXPECT_THAT(elsewhere.fix, HasSubstr("ns.aws.example"));
  EXPECT_THAT(delegation_finding("a.org", {"ns.aws.example"}, std::set<std::string>()).text,
              HasSubstr("not delegated"));
  for (size_t size = 0; size < response.size(); ++size) EXPECT_FALSE(name_servers_in(response.substr(0, size)).ok());
}

using DelegationTest = aws::ProviderTest;

Result<std::set<std::string>, std::string> no_name_servers(const std::string&) {
  return std::set<std::string>();
}

TEST_F(DelegationTest, OnlyAnEmulatorNeedsNoLookup) {
  network.otherwise([](const HttpRequest&) -> HttpResult {
    return HttpResponse{200,
                        {},
                        "<Response><HostedZones><HostedZone><Id>/hostedzone/Z</Id><Name>a.org.</Name><Config><Comment>"
                        "Public names of cluster harbor</Comment></Config></HostedZone></HostedZones></Response>"};
  });
  for (const auto& [endpoint, text] :
       {std::pair("", "not delegated"), std::pair("https://vpce-1.amazonaws.com", "not delegated"),
        std::pair("http://emulator.test:4566", "an emulator needs no delegation")}) {
    aws::ProviderPool own({loop, network, files, random, models, processes, log}, {{"AWS_ACCESS_KEY_ID", "a"},
                                                                                   {"AWS_SECRET_ACCESS_KEY", "b"},
                                                                                   {"AWS_REGION", "eu-west-1"},
                                                                                   {"AWS_ENDPOINT_URL", endpoint}});
    const std::shared_ptr<aws::Backend> backend = loop.run(own.open(block)).value;
    ASSERT_NE(backend, nullptr);
    EXPECT_THAT(loop.run(examine_delegation(*backend, "harbor", "a.org", no_name_servers)).text, HasSubstr(text))
        << endpoint;
  }
}

}  // namespace https_test
}  // namespace terrace::cluster
