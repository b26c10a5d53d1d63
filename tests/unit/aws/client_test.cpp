#include "aws/client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "aws/batch.h"
#include "aws/retry.h"
#include "aws/timestamp.h"
#include "base/encoding.h"
#include "support/scripted_network.h"

namespace terrace::aws {
namespace {

using Json = nlohmann::json;
using test::ScriptedNetwork;
using testing::HasSubstr;
using testing::Not;

constexpr const char* kVpcs = "<DescribeVpcsResponse><vpcSet/></DescribeVpcsResponse>";

std::string ec2_error(const std::string& code) {
  return "<Response><Errors><Error><Code>" + code + "</Code><Message>m</Message></Error></Errors><RequestID>r-1" +
         "</RequestID></Response>";
}

class MemoryLog final : public Log {
 public:
  explicit MemoryLog(LogLevel level) : level_(level) {}
  bool enabled(LogLevel level) const override { return level >= level_; }
  void write(LogLevel, std::string_view message) override { text.append(message).append("\n"); }
  std::string text;

 private:
  LogLevel level_;
};

// Expires when told to and then has other keys.
class RenewableCredentials final : public CredentialsProvider {
 public:
  Task<CredentialsResult> credentials() override {
    Credentials keys;
    keys.access_key_id = "KEY" + std::to_string(generation);
    keys.secret_access_key = "TOPSECRET";
    keys.session_token = "TOKENSECRET";
    co_return keys;
  }
  void expired() override { ++generation; }
  int generation = 1;
};

struct ClientTest : testing::Test {
  VirtualClock clock;
  VirtualWaiter waiter{clock};
  Loop loop{clock, &waiter};
  ScriptedNetwork network;
  SeededRandom random{3};
  Models models;
  RenewableCredentials credentials;
  MemoryLog log{LogLevel::kTrace};
  ClientConfig config;
  std::vector<Attempt> attempts;

  ClientTest() {
    config.region = "eu-west-1";
    config.observer = [this](const Attempt& attempt) { attempts.push_back(attempt); };
  }

  ApiResult call(const char* service, const char* operation, Json params = Json::object()) {
    Client client(loop, network, random, models, credentials, config, log);
    return loop.run(client.call(service, operation, std::move(params)));
  }
};

TEST_F(ClientTest, SignsAndSendsToTheRegionsEndpoint) {
  network.answer(200, kVpcs);
  ApiResult result = call("ec2", "DescribeVpcs");
  ASSERT_TRUE(result.ok());
  EXPECT_EQ(*result, (Json{{"Vpcs", Json::array()}}));
  ASSERT_EQ(network.requests().size(), 1u);
  const HttpRequest& request = network.requests()[0];
  EXPECT_EQ(request.url, "https://ec2.eu-west-1.amazonaws.com/");
  EXPECT_EQ(request.body, "Action=DescribeVpcs&Version=2016-11-15");
  EXPECT_THAT(*find_header(request.headers, "Authorization"), HasSubstr("KEY1/20231114/eu-west-1/ec2/aws4_request"));
  ASSERT_EQ(attempts.size(), 1u);
  EXPECT_EQ(attempts[0].status, 200);
}

TEST_F(ClientTest, WaitsOutThrottling) {
  network.answer(503, ec2_error("RequestLimitExceeded"));
  network.answer(400, ec2_error("Throttling"));
  network.answer(200, kVpcs);
  EXPECT_TRUE(call("ec2", "DescribeVpcs").ok());
  EXPECT_EQ(attempts.size(), 3u);
  EXPECT_GT(clock.monotonic().count(), 0) << "it waited in between";
  EXPECT_LE(clock.monotonic(), std::chrono::seconds(3)) << "at most 1 s and 2 s";
}

TEST_F(ClientTest, WaitsAsLongAsTheAnswerAsks) {
  network.answer(503, ec2_error("RequestLimitExceeded"), {{"Retry-After", "7"}});
  network.answer(200, kVpcs);
  EXPECT_TRUE(call("ec2", "DescribeVpcs").ok());
  EXPECT_GE(clock.monotonic(), std::chrono::seconds(7));
}

TEST_F(ClientTest, GivesUpAfterItsAttempts) {
  config.max_attempts = 4;
  network.otherwise([](const HttpRequest&) { return HttpResult(HttpResponse{500, {}, ec2_error("InternalError")}); });
  ApiResult result = call("ec2", "DescribeVpcs");
  ASSERT_FALSE(result.ok());
  EXPECT_EQ(result.error().attempts, 4);
  EXPECT_EQ(network.requests().size(), 4u);
  EXPECT_EQ(result.error().describe(),
            "operation error EC2: DescribeVpcs, exceeded maximum number of attempts, 4, https response error "
            "StatusCode: 500, RequestID: r-1, api error InternalError: m");
}

TEST_F(ClientTest, DoesNotRetryWhatAwsRefuses) {
  network.answer(400, ec2_error("InvalidVpcID.NotFound"));
  ApiResult result = call("ec2", "DescribeVpcs");
  ASSERT_FALSE(result.ok());
  EXPECT_EQ(result.error().code, "InvalidVpcID.NotFound");
  EXPECT_EQ(network.requests().size(), 1u);
}

TEST_F(ClientTest, GivesUpWhereThereIsNoNetwork) {
  network.otherwise([](const HttpRequest&) { return HttpResult(Failure(NetworkError{"refused", true, false})); });
  ApiResult result = call("ec2", "CreateVpc", {{"CidrBlock", "10.0.0.0/16"}});
  ASSERT_FALSE(result.ok());
  EXPECT_EQ(result.error().kind, ApiError::Kind::kNetwork);
  EXPECT_FALSE(result.error().maybe_done) << "no connection was made";
  EXPECT_EQ(network.requests().size(), 14u);
  EXPECT_GE(clock.monotonic(), std::chrono::seconds(60));
  EXPECT_LE(clock.monotonic(), std::chrono::minutes(3));
}

TEST_F(ClientTest, WaitsForANetworkThatComesBack) {
  for (int i = 0; i < 13; ++i) network.fail(NetworkError{"could not resolve host", true, false});
  network.answer(200, kVpcs);
  config.retry_tokens = 0;  // nobody is troubled by requests that reach nobody
  EXPECT_TRUE(call("ec2", "DescribeVpcs").ok());
  EXPECT_GE(clock.monotonic(), std::chrono::seconds(60));
}

TEST_F(ClientTest, DoesNotRepeatACreationThatMayHaveBeenDone) {
  network.fail(NetworkError{"connection reset", true, true});
  network.answer(500, ec2_error("InternalError"));
  network.answer(503, ec2_error("Unavailable"));
  network.answer(200, "");
  for (std::size_t sent = 1; sent <= 4; ++sent) {
    ApiResult result = call("ec2", "CreateVpc", {{"CidrBlock", "10.0.0.0/16"}});
    ASSERT_FALSE(result.ok());
    EXPECT_TRUE(result.error().maybe_done) << sent;
    EXPECT_EQ(network.requests().size(), sent);
  }
}

TEST_F(ClientTest, SaysThatAConflictMaySpeakOfItsOwnWork) {
  network.answer(500, ec2_error("InternalError"));
  network.answer(400, ec2_error("InvalidSubnet.Conflict"));
  ApiResult result = call("ec2", "CreateSubnet", {{"VpcId", "vpc-1"}, {"CidrBlock", "10.0.0.0/24"}});
  ASSERT_FALSE(result.ok());
  EXPECT_EQ(result.error().code, "InvalidSubnet.Conflict");
  EXPECT_TRUE(result.error().maybe_done);
  network.answer(400, ec2_error("InvalidSubnet.Conflict"));
  result = call("ec2", "CreateSubnet", {{"VpcId", "vpc-1"}, {"CidrBlock", "10.0.0.0/24"}});
  EXPECT_FALSE(result.error().maybe_done) << "it is somebody else's";
}

TEST_F(ClientTest, AnEmptyAnswerSaysNothing) {
  for (const char* body : {"", " \n", "<!DOCTYPE html><html/>", "<html><body>Log in</body></html>"}) {
    network.otherwise([body](const HttpRequest&) { return HttpResult(HttpResponse{200, {}, body}); });
    std::size_t before = network.requests().size();
    for (const auto& [service, operation] :
         {std::pair("ec2", "DescribeVpcs"), {"iam", "ListRoles"}, {"route53", "ListHostedZones"}}) {
      ApiResult result = call(service, operation);
      ASSERT_FALSE(result.ok()) << operation << " " << body;
      EXPECT_EQ(result.error().kind, ApiError::Kind::kResponse);
    }
    EXPECT_EQ(network.requests().size() - before, 9u) << "each was tried again";
  }
  network.otherwise([](const HttpRequest&) { return HttpResult(HttpResponse{200, {}, ""}); });
  EXPECT_TRUE(call("s3", "PutObject", {{"Bucket", "b"}, {"Key", "k"}, {"Body", "eA=="}}).ok()) << "nothing is promised";
}

TEST_F(ClientTest, TriesAgainWhileAnotherChangeOfABucketIsUnderWay) {
  for (const char* code : {"OperationAborted", "ConditionalRequestConflict"}) {
    network.answer(409, "<Error><Code>" + std::string(code) + "</Code><Message>m</Message></Error>");
    network.answer(200, "");
    EXPECT_TRUE(call("s3", "DeleteBucket", {{"Bucket", "b"}}).ok()) << code;
  }
}

TEST_F(ClientTest, LargeObjectsOfOneSizeHaveTheirOwnSums) {
  network.otherwise([](const HttpRequest&) { return HttpResult(HttpResponse{200, {}, ""}); });
  Client client(loop, network, random, models, credentials, config, log);
  for (const char last : {'a', 'a', 'b', 'a'}) {
    const std::string body = std::string(1 << 20, 'x') + last;
    const nlohmann::json params = {{"Bucket", "b"}, {"Key", "k"}, {"Body", base64_encode(body)}};
    ASSERT_TRUE(loop.run(client.call("s3", "PutObject", params, {})).ok());
    const Headers& sent = network.requests().back().headers;
    EXPECT_EQ(*find_header(sent, "Content-MD5"), base64_encode(md5(body)));
    EXPECT_EQ(*find_header(sent, "x-amz-content-sha256"), hex_encode(sha256(body)));
  }
}

TEST_F(ClientTest, SendsASumWithWhatItUploads) {
  network.otherwise([](const HttpRequest&) { return HttpResult(HttpResponse{200, {}, ""}); });
  ASSERT_TRUE(call("s3", "PutObject", {{"Bucket", "b"}, {"Key", "k"}, {"Body", "eA=="}}).ok());
  EXPECT_EQ(*find_header(network.requests().back().headers, "Content-MD5"), "ndTkYSaMgDT1yFZOFVxnpg==");
  ASSERT_TRUE(
      call("s3", "PutObject", {{"Bucket", "b"}, {"Key", "k"}, {"Body", "eA=="}, {"ChecksumAlgorithm", "SHA256"}}).ok());
  EXPECT_EQ(find_header(network.requests().back().headers, "Content-MD5"), nullptr) << "there is another";
  Client client(loop, network, random, models, credentials, config, log);
  CallOptions options;
  options.body_file = "/some/file";
  options.body_sha256 = "00ff";
  ASSERT_TRUE(loop.run(client.call("s3", "PutObject", {{"Bucket", "b"}, {"Key", "k"}}, options)).ok());
  EXPECT_EQ(*find_header(network.requests().back().headers, "x-amz-checksum-sha256"), "AP8=");
}

Task<void> list_zones(Client& client, int& good) {
  ApiResult result = co_await client.call("route53", "ListHostedZones", Json::object());
  good += result.ok() ? 1 : 0;
}

Task<void> list_zones_often(Loop& loop, Client& client, int& good) {
  TaskGroup group(loop);
  for (int i = 0; i < 300; ++i) group.add(list_zones(client, good));
  co_await group.join();
}

TEST_F(ClientTest, AsksRoute53AsOftenAsItTakes) {
  // A bucket of 50 requests that fills by ten a second.
  double left = 50;
  Duration last{0};
  int refused = 0;
  network.otherwise([&](const HttpRequest&) {
    const Duration now = clock.monotonic();
    left = std::min(50.0, left + 10 * std::chrono::duration<double>(now - last).count());
    last = now;
    if (left < 1) {
      ++refused;
      return HttpResult(HttpResponse{400, {}, "<ErrorResponse><Error><Code>Throttling</Code></Error></ErrorResponse>"});
    }
    left -= 1;
    return HttpResult(HttpResponse{200, {}, "<ListHostedZonesResponse><HostedZones/></ListHostedZonesResponse>"});
  });
  Client client(loop, network, random, models, credentials, config, log);
  int good = 0;
  loop.run(list_zones_often(loop, client, good));
  EXPECT_EQ(good, 300);
  EXPECT_EQ(refused, 0);
  EXPECT_LT(clock.monotonic(), std::chrono::seconds(40));
}

TEST_F(ClientTest, SaysWhenAwsDoesNotAnswer) {
  network.answer(200, kVpcs);
  EXPECT_TRUE(call("ec2", "DescribeVpcs").ok());
  EXPECT_THAT(log.text, Not(HasSubstr("waiting"))) << "it answered at once";
  for (int i = 0; i < 2; ++i) network.answer(503, ec2_error("RequestLimitExceeded"), {{"Retry-After", "3"}});
  network.answer(200, kVpcs);
  EXPECT_TRUE(call("ec2", "DescribeVpcs").ok());
  EXPECT_THAT(log.text, HasSubstr("waiting for AWS (EC2), attempt 2: RequestLimitExceeded\n"));
  EXPECT_THAT(log.text, HasSubstr("waiting for AWS (EC2), attempt 3: RequestLimitExceeded\n"));
  EXPECT_TRUE(log.text.find("\ndone waiting for AWS (EC2)\n") > log.text.rfind("attempt 3: Request"));
}

TEST_F(ClientTest, RepeatsACreationWithTheSameToken) {
  network.fail(NetworkError{"connection reset", true, true});
  network.answer(200, "<CreateNatGatewayResponse/>");
  EXPECT_TRUE(call("ec2", "CreateNatGateway", {{"SubnetId", "subnet-1"}}).ok());
  ASSERT_EQ(network.requests().size(), 2u);
  EXPECT_EQ(network.requests()[0].body, network.requests()[1].body);
  EXPECT_THAT(network.requests()[0].body, HasSubstr("ClientToken="));
}

TEST_F(ClientTest, RepeatsReadsThatGotLost) {
  network.fail(NetworkError{"connection reset", true, true});
  network.answer(200, kVpcs);
  EXPECT_TRUE(call("ec2", "DescribeVpcs").ok());
}

TEST_F(ClientTest, DoesNotBelieveForeignServersForLong) {
  network.otherwise([](const HttpRequest&) { return HttpResult(HttpResponse{500, {}, "<html>oops</html>"}); });
  EXPECT_FALSE(call("ec2", "DescribeVpcs").ok());
  EXPECT_EQ(network.requests().size(), 3u);
}

TEST_F(ClientTest, CorrectsItsClock) {
  Duration theirs = clock.wall() + std::chrono::hours(2);
  network.answer(403, ec2_error("RequestExpired"), {{"Date", http_date(theirs)}});
  network.answer(200, kVpcs);
  EXPECT_TRUE(call("ec2", "DescribeVpcs").ok());
  EXPECT_EQ(clock.monotonic().count(), 0) << "at once";
  std::string date = *find_header(network.requests()[1].headers, "X-Amz-Date");
  EXPECT_EQ(date, "20231115T001320Z");
}

TEST_F(ClientTest, FetchesNewCredentialsWhenTheyExpire) {
  network.answer(400, ec2_error("ExpiredToken"));
  network.answer(200, kVpcs);
  EXPECT_TRUE(call("ec2", "DescribeVpcs").ok());
  EXPECT_THAT(*find_header(network.requests()[1].headers, "Authorization"), HasSubstr("KEY2/"));
}

TEST_F(ClientTest, FollowsABucketToItsRegion) {
  network.answer(301, "<Error><Code>PermanentRedirect</Code><Message>m</Message></Error>",
                 {{"x-amz-bucket-region", "us-west-2"}});
  network.answer(200, "<VersioningConfiguration/>");
  EXPECT_TRUE(call("s3", "GetBucketVersioning", {{"Bucket", "my-bucket"}}).ok());
  EXPECT_EQ(network.requests()[0].url, "https://my-bucket.s3.eu-west-1.amazonaws.com/?versioning");
  EXPECT_EQ(network.requests()[1].url, "https://my-bucket.s3.us-west-2.amazonaws.com/?versioning");
}

TEST_F(ClientTest, PutsPagesTogether) {
  network.answer(200,
                 "<DescribeVpcsResponse><vpcSet><item><vpcId>vpc-1</vpcId></item></vpcSet><nextToken>t</nextToken>"
                 "</DescribeVpcsResponse>");
  network.answer(200,
                 "<DescribeVpcsResponse><vpcSet><item><vpcId>vpc-2</vpcId></item></vpcSet></DescribeVpcsResponse>");
  Client client(loop, network, random, models, credentials, config, log);
  ApiResult result = loop.run(client.call_all("ec2", "DescribeVpcs", Json::object()));
  ASSERT_TRUE(result.ok());
  EXPECT_EQ(*result, (Json{{"Vpcs", {{{"VpcId", "vpc-1"}}, {{"VpcId", "vpc-2"}}}}}));
  EXPECT_THAT(network.requests()[1].body, HasSubstr("NextToken=t"));
}

TEST_F(ClientTest, DividesAFilterOfMoreIdsThanEc2Takes) {
  Json ids = Json::array();
  for (int i = 0; i < 397; ++i) ids.push_back("vpc-" + std::to_string(i));
  ids.push_back("vpc-0");
  const Json state = {{"Name", "state"}, {"Values", {"pending", "available"}}};
  for (const char* token : {"<nextToken>t</nextToken>", "", "", ""})
    network.answer(200, std::string("<DescribeVpcsResponse><vpcSet><item><vpcId>v</vpcId></item></vpcSet>") + token +
                            "</DescribeVpcsResponse>");
  Client client(loop, network, random, models, credentials, config, log);
  const Json filters = Json::array({state, {{"Name", "vpc-id"}, {"Values", ids}}});
  ApiResult result = loop.run(client.call_all("ec2", "DescribeVpcs", {{"Filters", filters}}));
  ASSERT_TRUE(result.ok());
  EXPECT_EQ((*result)["Vpcs"].size(), 4U);
  ASSERT_EQ(network.requests().size(), 4U);
  for (const auto& request : network.requests()) {
    EXPECT_THAT(request.body, HasSubstr("Filter.1.Value.2=available"));
    EXPECT_THAT(request.body, Not(HasSubstr("Filter.2.Value.199=")));
  }
  EXPECT_THAT(network.requests()[1].body, HasSubstr("NextToken=t"));
  EXPECT_THAT(network.requests()[2].body, Not(HasSubstr("NextToken")));
  EXPECT_THAT(network.requests()[2].body, HasSubstr("Filter.2.Value.198="));
  EXPECT_THAT(network.requests()[3].body, Not(HasSubstr("Filter.2.Value.2=")));
}

TEST_F(ClientTest, PutsPagesOfSeveralTokensTogether) {
  network.answer(200,
                 "<ListResourceRecordSetsResponse><ResourceRecordSets><ResourceRecordSet><Name>a.</Name>"
                 "</ResourceRecordSet></ResourceRecordSets><IsTruncated>true</IsTruncated><NextRecordName>b."
                 "</NextRecordName><NextRecordType>A</NextRecordType></ListResourceRecordSetsResponse>");
  network.answer(200,
                 "<ListResourceRecordSetsResponse><ResourceRecordSets><ResourceRecordSet><Name>b.</Name>"
                 "</ResourceRecordSet></ResourceRecordSets><IsTruncated>false</IsTruncated>"
                 "</ListResourceRecordSetsResponse>");
  Client client(loop, network, random, models, credentials, config, log);
  ApiResult result = loop.run(client.call_all("route53", "ListResourceRecordSets", {{"HostedZoneId", "Z1"}}));
  ASSERT_TRUE(result.ok());
  EXPECT_EQ((*result)["ResourceRecordSets"].size(), 2u);
  EXPECT_THAT(network.requests()[1].url, HasSubstr("name=b.&type=A"));
  EXPECT_THAT(network.requests()[0].url, HasSubstr("https://route53.amazonaws.com/"));
}

TEST_F(ClientTest, NamesWhatIsWrongWithACall) {
  EXPECT_THAT(call("ec2", "DescribeVpc").error().describe(), HasSubstr("no operation called DescribeVpc"));
  EXPECT_THAT(call("ec3", "X").error().describe(), HasSubstr("no model of a service called ec3"));
  EXPECT_THAT(call("ec2", "DescribeVpcs", {{"Vpc", 1}}).error().describe(), HasSubstr("Vpc: there is no such member"));
  config.region.clear();
  EXPECT_THAT(call("ec2", "DescribeVpcs").error().describe(), HasSubstr("there is no region"));
  EXPECT_TRUE(network.requests().empty());
}

TEST_F(ClientTest, LogsWithoutSecrets) {
  network.answer(200, "<CreateLaunchTemplateResponse/>");
  ASSERT_TRUE(call("ec2", "CreateLaunchTemplate",
                   {{"LaunchTemplateName", "lt"}, {"LaunchTemplateData", {{"UserData", "U0VDUkVU"}}}})
                  .ok());
  EXPECT_THAT(log.text, HasSubstr("CreateLaunchTemplate"));
  EXPECT_THAT(log.text, HasSubstr("\"lt\""));
  for (const char* secret : {"U0VDUkVU", "TOPSECRET", "TOKENSECRET", "Signature="}) {
    EXPECT_THAT(log.text, Not(HasSubstr(secret)));
  }
}

TEST_F(ClientTest, StopsRetryingWhenEverythingFails) {
  config.max_attempts = 25;
  network.otherwise([](const HttpRequest&) { return HttpResult(HttpResponse{500, {}, ec2_error("InternalError")}); });
  Client client(loop, network, random, models, credentials, config, log);
  for (int i = 0; i < 6; ++i) {
    EXPECT_FALSE(loop.run(client.call("ec2", "DescribeVpcs", Json::object())).ok());
  }
  // 500 tokens pay for 100 retries beside the first try of each call.
  EXPECT_EQ(network.requests().size(), 106u);
  // Another service has its own.
  EXPECT_FALSE(loop.run(client.call("iam", "ListRoles", Json::object())).ok());
  EXPECT_EQ(network.requests().size(), 131u);
}

const Kind kLoadBalancers{"elbv2", "DescribeLoadBalancers", "", "LoadBalancerArns", "LoadBalancers", "LoadBalancerArn"};

Task<void> load_one(Batches& batches, std::string id, std::map<std::string, std::string>& found) {
  Result<Json, ApiError> result = co_await batches.load(kLoadBalancers, "", id);
  found[id] = !result.ok() ? result.error().code : result->is_null() ? "absent" : "there";
}

Task<void> load_several(Loop& loop, Batches& batches, std::vector<std::string> ids,
                        std::map<std::string, std::string>& found) {
  TaskGroup group(loop);
  for (const std::string& id : ids) group.add(load_one(batches, id, found));
  co_await group.join();
}

TEST_F(ClientTest, OneBadIdDoesNotFailTheOthersOfItsBatch) {
  const auto refusal = [](int status, const char* code) {
    return HttpResult(HttpResponse{
        status, {}, "<ErrorResponse><Error><Code>" + std::string(code) + "</Code></Error></ErrorResponse>"});
  };
  bool is_denied = false;
  network.otherwise([&](const HttpRequest& request) {
    if (is_denied) return refusal(403, "AccessDenied");
    std::string members;
    for (const char* id : {"a", "b", "c", "d", "gone", "malformed"}) {
      if (request.body.find("=" + std::string(id) + "&") == std::string::npos &&
          !request.body.ends_with("=" + std::string(id)))
        continue;
      if (std::string(id) == "gone") return refusal(400, "LoadBalancerNotFound");
      if (std::string(id) == "malformed") return refusal(400, "ValidationError");
      members += "<member><LoadBalancerArn>" + std::string(id) + "</LoadBalancerArn></member>";
    }
    return HttpResult(
        HttpResponse{200,
                     {},
                     "<DescribeLoadBalancersResponse><DescribeLoadBalancersResult><LoadBalancers>" + members +
                         "</LoadBalancers></DescribeLoadBalancersResult></DescribeLoadBalancersResponse>"});
  });
  Client client(loop, network, random, models, credentials, config, log);
  const std::function<bool()> never;
  YoungObjects young(loop, never);
  Batches batches(client, young);
  std::map<std::string, std::string> found;
  const std::vector<std::string> ids = {"a", "b", "gone", "malformed", "c", "d"};
  loop.run(load_several(loop, batches, ids, found));
  EXPECT_EQ(found, (std::map<std::string, std::string>{{"a", "there"},
                                                       {"b", "there"},
                                                       {"c", "there"},
                                                       {"d", "there"},
                                                       {"gone", "absent"},
                                                       {"malformed", "ValidationError"}}));
  is_denied = true;
  const std::size_t before = network.requests().size();
  loop.run(load_several(loop, batches, ids, found));
  EXPECT_EQ(found["a"], "AccessDenied");
  EXPECT_EQ(network.requests().size(), before + 1) << "the caller is refused, not an id";
}

TEST_F(ClientTest, OneBadIdOfManyCostsFewRequests) {
  network.otherwise([&](const HttpRequest& request) {
    const bool is_bad = request.body.find("bad") != std::string::npos;
    return HttpResult(HttpResponse{is_bad ? 400 : 200,
                                   {},
                                   is_bad ? "<ErrorResponse><Error><Code>ValidationError</Code></Error></ErrorResponse>"
                                          : "<DescribeLoadBalancersResponse/>"});
  });
  Client client(loop, network, random, models, credentials, config, log);
  const std::function<bool()> never;
  YoungObjects young(loop, never);
  Batches batches(client, young);
  std::vector<std::string> ids = {"bad"};
  for (int i = 0; i < 199; ++i) ids.push_back("id" + std::to_string(i));
  std::map<std::string, std::string> found;
  loop.run(load_several(loop, batches, ids, found));
  EXPECT_EQ(found["bad"], "ValidationError");
  EXPECT_EQ(found["id7"], "absent");
  EXPECT_LE(network.requests().size(), 17U);
}

TEST_F(ClientTest, HoldsRequestsInFlightToItsLimit) {
  struct SlowNetwork final : Network {
    explicit SlowNetwork(Loop& used) : loop(used) {}
    Loop& loop;
    int now = 0;
    int most = 0;
    Task<HttpResult> send(HttpRequest) override {
      most = std::max(most, ++now);
      co_await loop.sleep(std::chrono::seconds(1));
      --now;
      co_return HttpResponse{200, {}, kVpcs};
    }
  };
  SlowNetwork slow(loop);
  config.requests_in_flight = 3;
  Client client(loop, slow, random, models, credentials, config, log);
  struct Run {
    static Task<void> one(Client& client, int& good) {
      ApiResult result = co_await client.call("ec2", "DescribeVpcs", Json::object());
      good += result.ok() ? 1 : 0;
    }
    static Task<void> all(Loop& loop, Client& client, int& good) {
      TaskGroup group(loop);
      for (int i = 0; i < 10; ++i) group.add(one(client, good));
      co_await group.join();
    }
  };
  int good = 0;
  loop.run(Run::all(loop, client, good));
  EXPECT_EQ(good, 10);
  EXPECT_EQ(slow.most, 3);
}

TEST(Retry, JittersWithinItsBounds) {
  SeededRandom random(11);
  Duration longest{0};
  for (int i = 0; i < 1000; ++i) longest = std::max(longest, retry_delay(2, nullptr, random));
  EXPECT_LE(longest, std::chrono::seconds(4));
  EXPECT_GT(longest, std::chrono::milliseconds(3900));
  for (int i = 0; i < 1000; ++i) EXPECT_LE(retry_delay(40, nullptr, random), std::chrono::seconds(20));
}

TEST(Retry, KnowsWhatMayBeRepeated) {
  Models models;
  const ServiceModel& ec2 = *models.service("ec2");
  EXPECT_TRUE(is_repeatable(*ec2.operation("DescribeVpcs"), Json::object()));
  EXPECT_TRUE(is_repeatable(*ec2.operation("DeleteVpc"), Json::object()));
  EXPECT_TRUE(is_repeatable(*ec2.operation("CreateTags"), Json::object()));
  EXPECT_FALSE(is_repeatable(*ec2.operation("CreateVpc"), Json::object()));
  EXPECT_FALSE(is_repeatable(*ec2.operation("AllocateAddress"), Json::object()));
  EXPECT_TRUE(is_repeatable(*ec2.operation("CreateSubnet"), Json::object())) << "the second one is refused";
  EXPECT_TRUE(is_repeatable(*ec2.operation("RunInstances"), Json::object())) << "its token is drawn";
  EXPECT_TRUE(is_repeatable(*models.service("s3")->operation("PutObject"), Json::object()));
  EXPECT_TRUE(is_repeatable(*models.service("efs")->operation("CreateFileSystem"), {{"CreationToken", "t"}}));
}

}  // namespace
}  // namespace terrace::aws
