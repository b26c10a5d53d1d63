// Which "not found" errors are retried, and for how long.
#include "aws/young_objects.h"

#include <algorithm>

#include "unit/aws/scripted_aws.h"

namespace terrace::aws {
namespace {

using std::chrono::seconds;
using testing::HasSubstr;

struct YoungObjectsTest : ProviderTest {
  const Json vpc = {{"cidr_block", "10.0.0.0/16"}};
  bool is_interrupted = false;

  YoungObjectsTest() {
    pool.is_interrupted = [this] { return is_interrupted; };
    EXPECT_EQ(configure(), "");
    const std::string made = "<vpcId>vpc-1</vpcId><state>available</state><cidrBlock>10.0.0.0/16</cidrBlock>";
    answers["CreateVpc"] = "<CreateVpcResponse><vpc>" + made + "</vpc></CreateVpcResponse>";
    answers["DescribeVpcs"] = "<DescribeVpcsResponse><vpcSet><item>" + made + "</item></vpcSet></DescribeVpcsResponse>";
  }

  void reject(const std::string& operation, int times, const std::string& code, const std::string& message) {
    const std::string error = "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>";
    first[operation].assign(times, {400, {}, "<Response><Errors>" + error + "</Errors>" + error + "</Response>"});
  }
  // Returns how long the create of a subnet in `vpc_id` is retried while AWS does not know `unknown`.
  Duration time_to_fail(const std::string& vpc_id, const std::string& unknown) {
    reject("CreateSubnet", 1000, "InvalidVpcID.NotFound", "The vpc ID '" + unknown + "' does not exist");
    const Duration begun = clock.monotonic();
    EXPECT_THAT(apply("aws_subnet", nullptr, {{"vpc_id", vpc_id}, {"cidr_block", "10.0.0.0/24"}}),
                HasSubstr("InvalidVpcID.NotFound"));
    return clock.monotonic() - begun;
  }
  schema::ApplyResponse create_vpc() {
    schema::ApplyRequest request;
    request.type = "aws_vpc";
    request.prior = from_json(nullptr, type_of("aws_vpc"));
    request.planned = request.config = from_json(vpc, type_of("aws_vpc"));
    return loop.run(provider->apply_resource(std::move(request)));
  }
};

TEST_F(YoungObjectsTest, TheReadAfterACreateIsRepeated) {
  reject("DescribeVpcAttribute", 10, "InvalidVpcID.NotFound", "");
  first["DescribeVpcs"].assign(15, {200, {}, "<DescribeVpcsResponse><vpcSet/></DescribeVpcsResponse>"});
  EXPECT_EQ(apply("aws_vpc", nullptr, vpc), "");
}

TEST_F(YoungObjectsTest, OnlyAnObjectOfThisRunIsWaitedForAndOnlyForTwoMinutes) {
  ASSERT_EQ(apply("aws_vpc", nullptr, vpc), "");
  provider = make_aws_provider(pool, "");  // of another stack
  ASSERT_EQ(configure(), "");
  EXPECT_LT(time_to_fail("vpc-12", "vpc-12"), seconds(5));
  EXPECT_LT(time_to_fail("vpc-1", "vpc-12"), seconds(5));
  const Duration waited = time_to_fail("vpc-1", "vpc-1");
  EXPECT_GT(waited, seconds(110));
  EXPECT_LT(waited, seconds(135));
  EXPECT_LT(time_to_fail("vpc-1", "vpc-1"), seconds(5));
}

TEST_F(YoungObjectsTest, ADeletedObjectIsNotWaitedFor) {
  ASSERT_EQ(apply("aws_vpc", nullptr, vpc), "");
  const Duration begun = clock.monotonic();
  reject("DeleteVpc", 1000, "InvalidVpcID.NotFound", "The vpc ID 'vpc-1' does not exist");
  answers.erase("DescribeVpcs");
  EXPECT_EQ(apply("aws_vpc", {{"id", "vpc-1"}}, nullptr), "");
  EXPECT_TRUE(read("aws_vpc", {{"id", "vpc-1"}}).is_null());
  EXPECT_EQ(clock.monotonic(), begun);
}

TEST_F(YoungObjectsTest, AnInterruptEndsTheWaitAndTaintsNothing) {
  is_interrupted = true;
  reject("DescribeVpcAttribute", 1000, "InvalidVpcID.NotFound", "");
  for (const bool is_listed : {true, false}) {
    if (!is_listed) answers.erase("DescribeVpcs");
    const Duration begun = clock.monotonic();
    const schema::ApplyResponse response = create_vpc();
    EXPECT_TRUE(response.diagnostics.has_errors());
    EXPECT_TRUE(response.is_resumable && response.new_state.has_content());
    EXPECT_EQ(clock.monotonic(), begun);
  }
}

TEST_F(YoungObjectsTest, AServiceLinkedRoleIsWaitedFor) {
  const struct {
    const char *type, *operation, *code, *message;
    Json planned;
  } rejections[] = {{"aws_db_instance",
                     "CreateDBInstance",
                     "InvalidParameterValue",
                     "Unable to create the resource. Verify that you have permission to create service linked role.",
                     {{"identifier", "a"}, {"engine", "mysql"}, {"instance_class", "db.t3.micro"}}},
                    {"aws_autoscaling_group",
                     "CreateAutoScalingGroup",
                     "ValidationError",
                     "Access denied when attempting to assume role arn:aws:iam::1:role/AWSServiceRoleForAutoScaling.",
                     {{"name", "a"}, {"min_size", 0}, {"max_size", 1}}}};
  for (const auto& one : rejections) {
    reject(one.operation, 1, "TheEnd", "");
    const HttpResponse end = first[one.operation].front();
    reject(one.operation, 8, one.code, one.message);
    first[one.operation].push_back(end);
    EXPECT_THAT(apply(one.type, nullptr, one.planned), HasSubstr("TheEnd"));
  }
}

}  // namespace
}  // namespace terrace::aws
