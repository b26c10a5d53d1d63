// Tests the endpoint for tasks' roles against fakes of Docker and STS.
#include "node/swarm/role_endpoint.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "node/runtime/journal.h"

namespace terrace::node {
namespace role_endpoint_test {

using Json = nlohmann::json;
using std::chrono::minutes;
using testing::HasSubstr;

constexpr const char* kId = "00000000-0000-4000-8000-000000000001";

class DockerAndSts final : public Network, public Readiness {
 public:
  explicit DockerAndSts(const Clock& clock) : clock_(clock) {}

  std::string service = "shop_web";  // of the one container; empty for none
  bool is_running = true;
  bool has_sts = true;
  std::vector<std::string> assumed;

  Task<bool> ready(int /*fd*/, Want /*want*/, Duration /*timeout*/) override { co_return false; }
  Task<HttpResult> send(HttpRequest request) override {
    if (!request.unix_socket.empty()) {
      const std::string url = percent_decode(request.url);
      const bool matches = url.find("credentials=") == std::string::npos || url.find(kId) != std::string::npos;
      const Json container{{"Labels", {{"com.docker.swarm.service.name", service}}}};
      const bool is_listed = !service.empty() && (is_running || url.ends_with("all=1"));
      request.on_body(json_text(matches && is_listed ? Json::array({container}) : Json::array()));
      co_return HttpResponse{200, {}, ""};
    }
    assumed.push_back(percent_decode(request.body));
    if (!has_sts) co_return HttpResponse{403, {}, "<ErrorResponse><Error><Code>Denied</Code></Error></ErrorResponse>"};
    const std::string keys = fmt::format("<AccessKeyId>KEY{}</AccessKeyId><Expiration>{}</Expiration>", assumed.size(),
                                         rfc3339(clock_.wall() + minutes(60)));
    const std::string body = "<R><AssumeRoleResult><Credentials>" + keys + "</Credentials></AssumeRoleResult></R>";
    co_return HttpResponse{200, {}, body};
  }

 private:
  const Clock& clock_;
};

class RoleEndpointTest : public testing::Test {
 protected:
  RoleEndpointTest() {
    settings_.cluster = "harbor";
    settings_.account = "123456789012";
    settings_.region = "cn-north-1";
    settings_.instance = "i-1";
  }
  static aws::ClientConfig client_config() {
    aws::ClientConfig config;
    config.region = "cn-north-1";
    return config;
  }
  // Returns the access key, or the status of an error.
  std::string ask(const std::string& id = kId) {
    const Page page = loop_.run(endpoint_.respond({"GET", "/v2/credentials/" + id, {}, {}}));
    return page.status == 200 ? text_at(Json::parse(page.body), "AccessKeyId") : std::to_string(page.status);
  }
  void renew_after(Duration later) {
    clock_.advance(later);
    EXPECT_TRUE(loop_.run(endpoint_.renew()).ok());
  }

  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  DockerAndSts fake_{clock_};
  SystemProcesses processes_{fake_};
  SeededRandom random_{1};
  Journal log_{clock_, "test"};
  aws::Models models_;
  aws::StaticCredentials keys_{aws::Credentials{"KEY", "SECRET", "", {}, ""}};
  aws::Client client_{loop_, fake_, random_, models_, keys_, client_config(), log_};
  DockerEngine docker_{fake_, processes_, "fake.sock"};
  Settings settings_;
  RoleEndpoint endpoint_{{loop_, fake_, processes_, client_, docker_, settings_, log_}};
};

TEST_F(RoleEndpointTest, ServesTheRoleOfTheContainersApplicationAndNoOther) {
  for (const char* id : {"00000000-0000-4000-8000-000000000002", "", "\"]}", "../credentials"})
    EXPECT_EQ(ask(id), "403");
  EXPECT_EQ(ask(), "KEY1");
  fake_.service = "shop_run_7";
  EXPECT_EQ(ask(), "KEY1");
  EXPECT_THAT(fake_.assumed, testing::ElementsAre(HasSubstr("arn:aws-cn:iam::123456789012:role/harbor-app-shop&")));
  fake_.service.clear();
  EXPECT_EQ(ask(), "403") << "the tasks have left this node";
  renew_after(minutes(40));
  EXPECT_EQ(fake_.assumed.size(), 1U);
}

TEST_F(RoleEndpointTest, AStoppedContainerKeepsNoDeletedRoleInUse) {
  EXPECT_EQ(ask(), "KEY1");
  fake_.is_running = fake_.has_sts = false;
  renew_after(minutes(40));
  EXPECT_EQ(endpoint_.problem(), "");
}

TEST_F(RoleEndpointTest, RenewsAfterHalfAnHourAndOutlastsAFailureOfSts) {
  EXPECT_EQ(ask(), "KEY1");
  renew_after(minutes(29));
  EXPECT_EQ(ask(), "KEY1");
  renew_after(minutes(2));
  EXPECT_EQ(ask(), "KEY2");
  fake_.has_sts = false;
  renew_after(minutes(59));
  EXPECT_EQ(ask(), "KEY2");
  EXPECT_THAT(endpoint_.problem(), HasSubstr("the role of shop"));
  clock_.advance(minutes(2));
  EXPECT_EQ(ask(), "503");
  EXPECT_EQ(ask(), "503");
  EXPECT_EQ(fake_.assumed.size(), 4U) << "a task that keeps asking does not flood STS";
  fake_.has_sts = true;
  renew_after(minutes(1));
  EXPECT_EQ(ask(), "KEY5");
  EXPECT_EQ(endpoint_.problem(), "");
}

}  // namespace role_endpoint_test
}  // namespace terrace::node
