#include "aws/endpoint.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "aws/endpoint_rules.h"
#include "aws/models.h"

namespace terrace::aws {
namespace {

using OrderedJson = nlohmann::ordered_json;
using testing::HasSubstr;

struct EndpointTest : testing::Test {
  Models models;
  Partitions partitions;
  EndpointOptions options;
  OrderedJson context = OrderedJson::object();

  EndpointTest() { options.region = "eu-central-1"; }
  Result<Endpoint, std::string> resolve(const char* service) {
    return resolve_endpoint(*models.service(service), partitions, options, context);
  }
  Endpoint find(const char* service) {
    auto endpoint = resolve(service);
    EXPECT_TRUE(endpoint.ok()) << endpoint.error();
    return endpoint.ok() ? *endpoint : Endpoint{};
  }
  std::string error(const char* service) {
    auto endpoint = resolve(service);
    return endpoint.ok() ? std::string() : endpoint.error();
  }
};

TEST_F(EndpointTest, NamesRegionalAndGlobalHosts) {
  EXPECT_EQ(find("ec2").host, "ec2.eu-central-1.amazonaws.com");
  EXPECT_EQ(find("elbv2").host, "elasticloadbalancing.eu-central-1.amazonaws.com");
  EXPECT_EQ(find("elbv2").signing_name, "elasticloadbalancing");
  EXPECT_EQ(find("sts").host, "sts.eu-central-1.amazonaws.com");
  EXPECT_EQ(find("iam").host, "iam.amazonaws.com");
  EXPECT_EQ(find("iam").signing_region, "us-east-1");
  EXPECT_EQ(find("route53").host, "route53.amazonaws.com");
}

TEST_F(EndpointTest, KnowsPartitions) {
  options.region = "cn-north-1";
  EXPECT_EQ(find("ec2").host, "ec2.cn-north-1.amazonaws.com.cn");
  EXPECT_EQ(find("iam").host, "iam.cn-north-1.amazonaws.com.cn");
  EXPECT_EQ(find("iam").signing_region, "cn-north-1");
  options.region = "us-gov-west-1";
  EXPECT_EQ(find("iam").host, "iam.us-gov.amazonaws.com");
  EXPECT_EQ(partitions.of_region("us-gov-west-1").id, "aws-us-gov");
  EXPECT_EQ(partitions.of_region("eu-north-7").id, "aws") << "by pattern";
  EXPECT_TRUE(partitions.known_region("eu-west-1"));
  EXPECT_FALSE(partitions.known_region("eu-north-7"));
}

TEST_F(EndpointTest, PutsBucketsIntoHostsWhereTheyFit) {
  context["Bucket"] = "my-bucket";
  EXPECT_EQ(find("s3").host, "my-bucket.s3.eu-central-1.amazonaws.com");
  EXPECT_EQ(find("s3").base_path, "");
  options.s3_use_path_style = true;
  EXPECT_EQ(find("s3").host, "s3.eu-central-1.amazonaws.com");
  EXPECT_EQ(find("s3").base_path, "/my-bucket");
  options.s3_use_path_style = false;
  context["Bucket"] = "with.dots";
  EXPECT_EQ(find("s3").host, "s3.eu-central-1.amazonaws.com");
  EXPECT_EQ(find("s3").base_path, "/with.dots");
}

TEST_F(EndpointTest, SignsForWhatABucketsArnNames) {
  context["Bucket"] = "arn:aws:s3:us-west-2:123456789012:accesspoint/mine";
  Endpoint endpoint = find("s3");
  EXPECT_EQ(endpoint.host, "mine-123456789012.s3-accesspoint.us-west-2.amazonaws.com");
  EXPECT_EQ(endpoint.signing_region, "us-west-2");
  context["Bucket"] = "arn:aws:s3::123456789012:accesspoint:name.mrap";
  EXPECT_THAT(error("s3"), HasSubstr("requires sigv4a signatures, which terrace does not support"));
}

TEST_F(EndpointTest, TakesFipsAndDualStack) {
  options.use_fips = true;
  EXPECT_EQ(find("ec2").host, "ec2-fips.eu-central-1.amazonaws.com");
  options.use_fips = false;
  options.use_dual_stack = true;
  EXPECT_EQ(find("ec2").host, "ec2.eu-central-1.api.aws");
  EXPECT_EQ(find("s3").host, "s3.dualstack.eu-central-1.amazonaws.com");
}

TEST_F(EndpointTest, TakesCustomAddressesAsTheyAre) {
  options.custom_url = "http://127.0.0.1:5000/base/";
  options.use_fips = true;
  options.use_dual_stack = true;
  Endpoint endpoint = find("ec2");
  EXPECT_EQ(endpoint.scheme, "http");
  EXPECT_EQ(endpoint.host, "127.0.0.1:5000");
  EXPECT_EQ(endpoint.base_path, "/base");
  EXPECT_EQ(endpoint.signing_region, "eu-central-1");
  EXPECT_EQ(find("iam").signing_region, "us-east-1") << "as AWS's own endpoint";
  context["Bucket"] = "my-bucket";
  EXPECT_EQ(find("s3").host, "127.0.0.1:5000");
  EXPECT_EQ(find("s3").base_path, "/base/my-bucket");
}

// tests/golden/aws/endpoints.jsonl has botocore's answers, recorded by tools/record_endpoint_cases.py.
TEST_F(EndpointTest, EvaluatesRulesAsBotocore) {
  std::ifstream file("tests/golden/aws/endpoints.jsonl");
  int cases = 0;
  for (std::string line; std::getline(file, line); ++cases) {
    OrderedJson item = OrderedJson::parse(line);
    const OrderedJson& expected = item["expected"];
    const ServiceModel* model = models.service(item["service"].get<std::string>());
    ASSERT_NE(model, nullptr) << line;
    auto found = evaluate_endpoint_rules(*model->endpoint_rules, item["params"], partitions);
    if (expected.contains("error")) {
      ASSERT_FALSE(found.ok()) << line;
      EXPECT_EQ(found.error(), expected["error"]) << line;
      continue;
    }
    ASSERT_TRUE(found.ok()) << line << found.error();
    EXPECT_EQ(found->at("url"), expected["url"]) << line;
    // Order does not matter here.
    nlohmann::json schemes = found->value(OrderedJson::json_pointer("/properties/authSchemes"), OrderedJson());
    EXPECT_EQ(schemes, nlohmann::json(expected.value("auth_schemes", OrderedJson()))) << line;
  }
  EXPECT_GT(cases, 200);
}

TEST_F(EndpointTest, TakesFromACallWhatTheRulesAskFor) {
  const Operation& put = *models.service("s3")->operation("PutObject");
  EXPECT_EQ(endpoint_context(put, {{"Bucket", "b"}, {"Key", "k"}, {"Body", "x"}}),
            OrderedJson({{"Bucket", "b"}, {"Key", "k"}}));
  const Operation& create = *models.service("s3")->operation("CreateBucket");
  EXPECT_EQ(endpoint_context(create, {{"Bucket", "b"}}),
            OrderedJson({{"DisableAccessPoints", true}, {"UseS3ExpressControlEndpoint", true}, {"Bucket", "b"}}));
}

TEST_F(EndpointTest, SaysWhatIsWrong) {
  options.custom_url = "127.0.0.1:5000";
  EXPECT_THAT(error("ec2"), HasSubstr("is not an http or https URL"));
  options.custom_url.clear();
  options.region = "";
  EXPECT_THAT(error("ec2"), HasSubstr("there is no region"));
  options.region = "evil.example.com/";
  EXPECT_THAT(error("ec2"), HasSubstr("is not a valid region"));
}

TEST(ModelsTest, HoldEveryServiceWhole) {
  Models models;
  int operations = 0;
  for (const auto& file : std::filesystem::directory_iterator("src/aws/model")) {
    const std::string name = file.path().stem();
    if (file.path().extension() != ".json" || name == "partitions") continue;
    const ServiceModel* model = models.service(name);
    ASSERT_NE(model, nullptr) << name;
    EXPECT_FALSE(model->endpoint_prefix.empty()) << name;
    for (const std::string_view operation : model->operation_names()) {
      EXPECT_EQ(model->operation(operation)->name, operation);
      ++operations;
    }
    EXPECT_EQ(model->problem(), "") << name;
    const auto whole = nlohmann::ordered_json::parse(built_in_model(name));
    EXPECT_EQ(model->operation_names().size(), whole.at("operations").size()) << name;
    EXPECT_EQ(*model->endpoint_rules, whole.at("endpointRules")) << name;
  }
  EXPECT_GE(operations, 405);
  EXPECT_EQ(models.service("partitions"), nullptr);
  EXPECT_EQ(models.service("nothing"), nullptr);
}

}  // namespace
}  // namespace terrace::aws
