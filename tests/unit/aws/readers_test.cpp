// Fuzzes the readers with input from AWS, a proxy or an editor. Each must return a result or an error.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "aws/client.h"
#include "aws/credentials.h"
#include "aws/models.h"
#include "aws/policy.h"
#include "base/encoding.h"
#include "support/fuzz.h"
#include "support/memory_file_system.h"
#include "support/scripted_network.h"

namespace terrace::aws {
namespace {

using Json = nlohmann::json;

struct Answered {
  const char* service;
  const char* operation;
  const char* body;
};

const std::vector<Answered> kAnswers = {
    {"ec2", "DescribeVpcs",
     "<DescribeVpcsResponse><requestId>r</requestId><vpcSet><item><vpcId>vpc-1</vpcId><isDefault>true</"
     "isDefault><tagSet>"
     "<item><key>a</key><value>b</value></item></tagSet></item></vpcSet><nextToken>t</nextToken></"
     "DescribeVpcsResponse>"},
    {"iam", "GetRole",
     "<GetRoleResponse><GetRoleResult><Role><RoleName>r</RoleName><CreateDate>2026-01-02T03:04:05Z</CreateDate>"
     "<MaxSessionDuration>3600</MaxSessionDuration></Role></GetRoleResult></GetRoleResponse>"},
    {"s3", "ListObjectsV2",
     "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>k</Key><Size>12</Size><LastModified>"
     "2026-01-02T03:04:05.000Z</LastModified></Contents><KeyCount>1</KeyCount></ListBucketResult>"},
    {"route53", "GetHostedZone",
     "<GetHostedZoneResponse><HostedZone><Id>/hostedzone/Z1</Id><Name>a.</Name><Config><PrivateZone>false</PrivateZone>"
     "</Config></HostedZone><VPCs><VPC><VPCId>v</VPCId></VPC></VPCs></GetHostedZoneResponse>"},
    {"kms", "DescribeKey",
     R"({"KeyMetadata":{"KeyId":"k","CreationDate":1767323045.5,"Enabled":true,"EncryptionAlgorithms":["a"]}})"},
    {"efs", "DescribeFileSystems",
     R"({"FileSystems":[{"FileSystemId":"fs-1","CreationTime":1767323045,"SizeInBytes":{"Value":6144},"Tags":[{"Key":"a","Value":"b"}]}]})"},
    {"dynamodb", "GetItem", R"({"Item":{"LockID":{"S":"a"},"Info":{"S":"{}"},"N":{"N":"1"},"B":{"B":"YQ=="}}})"},
};

TEST(Fuzz, AwsAnswers) {
  Models models;
  int read = 0;
  for (const Answered& each : kAnswers) {
    const ServiceModel& service = *models.service(each.service);
    const Operation& operation = *service.operation(each.operation);
    ASSERT_TRUE(parse_response(service, operation, HttpResponse{200, {}, each.body}).ok()) << each.operation;
    int round = 0;
    const auto answer = [&](const std::string& text) {
      HttpResponse response{++round % 3 == 0 ? 400 : 200, {}, text};
      if (round % 4 == 0) response.headers = {{"x-amzn-errortype", text}, {"Date", text}};
      const auto result = parse_response(service, operation, response);
      read += result.ok() ? 1 : 0;
      // Every result must be serializable, for states, logs and messages.
      const Json outcome = result.ok() ? *result : Json(result.error().describe());
      return outcome.dump().empty() ? "is read as nothing" : "";
    };
    EXPECT_EQ(
        test::fuzz({each.body, each.body, each.body, "FooError:http://x", "Sun, 25 Jan 2015 08:00:00 GMT"}, answer), "")
        << each.operation;
  }
  EXPECT_GT(read, 0);
}

TEST(Readers, DeepResponses) {
  Models models;
  const ServiceModel& kms = *models.service("kms");
  const ServiceModel& ec2 = *models.service("ec2");
  std::string lists(200'000, '['), elements;
  for (int i = 0; i < 100'000; ++i) elements += "<vpcSet>";
  EXPECT_FALSE(parse_response(kms, *kms.operation("DescribeKey"), HttpResponse{200, {}, lists}).ok());
  EXPECT_FALSE(parse_response(ec2, *ec2.operation("DescribeVpcs"), HttpResponse{200, {}, elements}).ok());
}

constexpr const char* kConfig =
    "[default]\nregion = eu-west-1\nmax_attempts = 3\ns3 =\n  addressing_style = path\n[profile p]\ncredential_process "
    "= "
    "keys\n[profile sso]\nsso_session = corp\nsso_account_id = 1\nsso_role_name = r\n[sso-session corp]\nsso_region = "
    "eu-west-1\n[profile role]\nrole_arn = r\nsource_profile = p\nduration_seconds = 900\n[profile "
    "login]\nlogin_session = "
    "me\n[services s]\nec2 =\n  endpoint_url = http://127.0.0.1\n";

TEST(Fuzz, AwsProfiles) {
  const auto read = [](const std::string& text) {
    test::MemoryFileSystem files;
    files.put("/home/op/.aws/config", text);
    files.put("/home/op/.aws/credentials", text);
    return (void)resolve_config(ConfigSettings{}, {{"HOME", "/home/op"}}, files), "";
  };
  EXPECT_EQ(test::fuzz({kConfig, "[default]\naws_access_key_id = A\naws_secret_access_key = s\n"}, read), "");
}

TEST(Fuzz, Policies) {
  const std::string policy =
      R"({"Version":"2012-10-17","Statement":[{"Sid":"a","Effect":"Allow","Action":["s3:*"],"Resource":"*",)"
      R"("Principal":{"AWS":["1"]},"Condition":{"Bool":{"aws:SecureTransport":false}}}]})";
  const auto read = [&](const std::string& text) { return (void)same_policy(text, policy), ""; };
  EXPECT_EQ(test::fuzz({policy}, read), "");
}

// Every source of credentials (process, metadata service, container, portal) responds with JSON or a word.
TEST(Fuzz, Credentials) {
  struct Process final : ProcessRunner {
    std::string output;
    Result<std::string, std::string> run(const std::string&) override { return output; }
  };
  const std::string keys =
      R"({"Version":1,"AccessKeyId":"A","SecretAccessKey":"s","Token":"t","Expiration":"2030-01-01T00:00:00Z"})";
  const std::string kept =
      R"({"accessToken":"t","expiresAt":"2023-11-14T22:00:00Z","clientId":"c","clientSecret":"s","refreshToken":"r",)"
      R"("registrationExpiresAt":"2030-01-01T00:00:00Z"})";
  const std::string login =
      R"({"accessToken":{"accessKeyId":"A","secretAccessKey":"s","expiresAt":"2030-01-01T00:00:00Z"},"dpopKey":"k"})";
  const std::string renewed =
      R"({"accessToken":"n","expiresIn":28800,"roleCredentials":{"accessKeyId":"A","secretAccessKey":"s","expiration":1}})";
  Models models;
  NoLog log;
  SeededRandom random(1);
  int good = 0, round = 0;
  const auto read = [&](const std::string& text) {
    // The mutated text is used for one source at a time, in rotation with the profiles.
    const auto at = [&, place = ++round % 7](int here, const std::string& whole) {
      return place % 4 == here ? text : whole;
    };
    VirtualClock clock;
    VirtualWaiter waiter(clock);
    Loop loop(clock, &waiter);
    test::ScriptedNetwork network;
    network.otherwise([&](const HttpRequest& request) {
      if (request.method == "PUT") return HttpResult(HttpResponse{200, {}, at(3, "token")});
      return HttpResult(HttpResponse{200, {}, at(0, round % 2 == 0 ? keys : renewed)});
    });
    test::MemoryFileSystem files;
    files.put("/home/op/.aws/config", kConfig);
    files.put("/home/op/.aws/sso/cache/" + hex_encode(sha1("corp")) + ".json", at(1, kept));
    files.put("/login/" + hex_encode(sha256("me")) + ".json", at(1, login));
    Process process;
    process.output = at(2, keys);
    Environment environment = {{"HOME", "/home/op"}, {"AWS_LOGIN_CACHE_DIRECTORY", "/login"}};
    static const std::vector<std::string> kProfiles = {"p", "sso", "role", "login", ""};
    CredentialSettings settings;
    settings.profile = kProfiles[static_cast<std::size_t>(round) % kProfiles.size()];
    if (round % 10 == 9) environment["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = "/c";
    CredentialChain chain(loop, network, files, random, models, process, environment, settings, log);
    CredentialsResult result = loop.run(chain.credentials());
    good += result.ok() ? 1 : 0;
    const std::string outcome = result.ok() ? "" : result.error().describe();
    return outcome.find("SecretAccessKey\":\"s") == std::string::npos ? "" : "shows the secret: " + outcome;
  };
  EXPECT_EQ(test::fuzz({keys, kept, login, renewed}, read), "");
  EXPECT_GT(good, 0);
}

}  // namespace
}  // namespace terrace::aws
