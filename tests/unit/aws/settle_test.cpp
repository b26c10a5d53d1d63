// Applies changes despite lost responses, against a mock AWS that keeps its objects.
#include "aws/provider/settle.h"

#include <algorithm>

#include "unit/aws/scripted_aws.h"

namespace terrace::aws {
namespace {

// Two kinds of objects: a VPC, of which there can be any number, and a role, whose name is taken once.
struct SettleTest : ProviderTest {
  int vpcs = 0;
  std::string created;        // the role's creation time; empty if there is no role
  Duration visible_after{0};  // the delay until a new VPC is visible
  Duration made_at{0};
  std::string failing;  // the operation that fails once
  bool does_the_work = true;
  int status = 500;  // 0: the connection closes

  SettleTest() {
    network.otherwise([this](const HttpRequest& request) { return answer(request); });
    EXPECT_EQ(configure(), "");
  }

  HttpResult answer(const HttpRequest& request) {
    std::string operation = request.body.substr(request.body.find("Action=") + 7);
    operation = operation.substr(0, operation.find('&'));
    operations.push_back(operation);
    const bool fails = operation == failing;
    if (fails) failing.clear();
    HttpResponse response;
    if (!fails || does_the_work) response = carry_out(operation);
    if (!fails) return response;
    if (status == 0) return Failure(NetworkError{"connection closed", true, true});
    return HttpResponse{status, {}, "<Response><Errors><Error><Code>InternalError</Code></Error></Errors></Response>"};
  }

  HttpResponse carry_out(const std::string& operation) {
    const std::string vpc = "<vpcId>vpc-1</vpcId><state>available</state><cidrBlock>10.0.0.0/16</cidrBlock>";
    const std::string role =
        "<RoleName>r</RoleName><Path>/</Path><Arn>arn:aws:iam::1:role/r</Arn><AssumeRolePolicyDocument>%7B%7D"
        "</AssumeRolePolicyDocument><CreateDate>" +
        created + "</CreateDate>";
    if (operation == "CreateVpc") {
      ++vpcs;
      made_at = clock.monotonic();
      return {200, {}, "<CreateVpcResponse><vpc>" + vpc + "</vpc></CreateVpcResponse>"};
    }
    if (operation == "DescribeVpcs") {
      const bool is_visible = vpcs > 0 && clock.monotonic() >= made_at + visible_after;
      return {200,
              {},
              "<DescribeVpcsResponse><vpcSet>" + (is_visible ? "<item>" + vpc + "</item>" : "") +
                  "</vpcSet></DescribeVpcsResponse>"};
    }
    if (operation == "DeleteVpc") {
      if (vpcs == 0)
        return {400, {}, "<Response><Errors><Error><Code>InvalidVpcID.NotFound</Code></Error></Errors></Response>"};
      --vpcs;
    }
    if (operation == "CreateRole") {
      if (!created.empty())
        return {
            409,
            {},
            "<ErrorResponse><Error><Code>EntityAlreadyExists</Code><Message>taken</Message></Error></ErrorResponse>"};
      created = rfc3339(clock.wall());
      return {
          200,
          {},
          "<CreateRoleResponse><CreateRoleResult><Role>" + role + "</Role></CreateRoleResult></CreateRoleResponse>"};
    }
    if (operation == "GetRole" && created.empty())
      return {404, {}, "<ErrorResponse><Error><Code>NoSuchEntity</Code></Error></ErrorResponse>"};
    if (operation == "GetRole")
      return {200, {}, "<GetRoleResponse><GetRoleResult><Role>" + role + "</Role></GetRoleResult></GetRoleResponse>"};
    return {200, {}, "<" + operation + "Response/>"};
  }

  schema::ApplyResponse create(const char* type, const Json& attributes) {
    schema::PlanRequest plan;
    plan.type = type;
    plan.prior = lang::Value::null(type_of(type));
    plan.config = from_json(attributes, type_of(type));
    plan.proposed = schema::proposed_new(provider->schema().resources.at(type).block, plan.prior, plan.config);
    schema::ApplyRequest request;
    request.type = type;
    request.prior = plan.prior;
    request.config = plan.config;
    request.planned = loop.run(provider->plan_resource(std::move(plan))).planned;
    request.intent_token = "00000000-0000-4000-8000-000000000000";
    return loop.run(provider->apply_resource(std::move(request)));
  }

  static std::string text_of(const schema::ApplyResponse& response) {
    return ProviderTest::text_of(response.diagnostics);
  }
  static std::string id_of(const schema::ApplyResponse& response) {
    return response.new_state.has_content() ? response.new_state.attribute("id").as_string() : "";
  }
};

TEST_F(SettleTest, AdoptsTheObjectAfterALostResponse) {
  for (int each : {500, 503, 0}) {
    vpcs = 0;
    failing = "CreateVpc";
    status = each;
    visible_after = std::chrono::seconds(4);
    schema::ApplyResponse made = create("aws_vpc", {{"cidr_block", "10.0.0.0/16"}});
    EXPECT_EQ(text_of(made), "") << each;
    EXPECT_EQ(id_of(made), "vpc-1");
    EXPECT_EQ(vpcs, 1) << each;
    created.clear();
    failing = "CreateRole";
    made = create("aws_iam_role", {{"name", "r"}, {"assume_role_policy", "{}"}});
    EXPECT_EQ(text_of(made), "") << each;
    EXPECT_EQ(id_of(made), "r");
  }
}

TEST_F(SettleTest, RetriesACreateThatHadNoEffect) {
  does_the_work = false;
  failing = "CreateVpc";
  status = 503;
  schema::ApplyResponse made = create("aws_vpc", {{"cidr_block", "10.0.0.0/16"}});
  EXPECT_EQ(text_of(made), "");
  EXPECT_EQ(vpcs, 1);
}

TEST_F(SettleTest, DoesNotAdoptAForeignObject) {
  created = "2020-01-01T00:00:00Z";
  does_the_work = false;
  failing = "CreateRole";
  schema::ApplyResponse made = create("aws_iam_role", {{"name", "r"}, {"assume_role_policy", "{}"}});
  EXPECT_NE(text_of(made).find("EntityAlreadyExists"), std::string::npos) << text_of(made);
  EXPECT_EQ(id_of(made), "");
}

TEST_F(SettleTest, AMissingObjectCountsAsDeleted) {
  schema::ApplyResponse made = create("aws_vpc", {{"cidr_block", "10.0.0.0/16"}});
  ASSERT_EQ(id_of(made), "vpc-1");
  failing = "DeleteVpc";
  schema::ApplyRequest request;
  request.type = "aws_vpc";
  request.prior = made.new_state;
  request.planned = request.config = lang::Value::null(type_of("aws_vpc"));
  schema::ApplyResponse removed = loop.run(provider->apply_resource(std::move(request)));
  EXPECT_EQ(text_of(removed), "");
  EXPECT_FALSE(removed.new_state.has_content());
  EXPECT_EQ(vpcs, 0);
}

// A group whose update has a step that no read shows: the start of an instance refresh.
struct RefreshTest : ProviderTest {
  static constexpr const char* kType = "aws_autoscaling_group";

  RefreshTest() {
    block["max_retries"] = 3;
    EXPECT_EQ(configure(), "");
    answers["DescribeAutoScalingGroups"] =
        "<R><DescribeAutoScalingGroupsResult><AutoScalingGroups><member>"
        "<AutoScalingGroupName>web</AutoScalingGroupName><LaunchConfigurationName>new</LaunchConfigurationName>"
        "</member></AutoScalingGroups></DescribeAutoScalingGroupsResult></R>";
  }

  void fail(const char* operation, std::size_t times) {
    first[operation].assign(times,
                            {500, {}, "<ErrorResponse><Error><Code>InternalFailure</Code></Error></ErrorResponse>"});
  }

  // Returns the diagnostics of an update to the launch configuration "new".
  std::string update() {
    Json group = {{"id", "web"}, {"name", "web"}, {"launch_configuration", "old"}};
    group["instance_refresh"] = Json::array({Json{{"strategy", "Rolling"}}});
    const Json prior = to_json(whole(provider->schema().resources.at(kType).block, group));
    Json planned = prior;
    planned["launch_configuration"] = "new";
    return apply(kType, prior, planned);
  }
};

TEST_F(RefreshTest, FailsIfAStepThatNoReadShowsNeverSucceeds) {
  fail("StartInstanceRefresh", 100);
  EXPECT_THAT(update(), testing::HasSubstr("refreshing the instances of"));
}

TEST_F(RefreshTest, TakesTheStepsAfterOneWhoseResponseWasLost) {
  fail("UpdateAutoScalingGroup", 1);
  first["UpdateAutoScalingGroup"].push_back(
      {400, {}, "<ErrorResponse><Error><Code>ValidationError</Code></Error></ErrorResponse>"});
  EXPECT_EQ(update(), "");
  EXPECT_EQ(std::ranges::count(operations, "StartInstanceRefresh"), 1);
}

TEST_F(ProviderTest, ACreateFailsIfAStepThatNoReadShowsNeverSucceeds) {
  ASSERT_EQ(configure(), "");
  answers["CreateSecurityGroup"] = "<R><groupId>sg-1</groupId></R>";
  answers["DescribeSecurityGroups"] =
      "<R><securityGroupInfo><item><groupId>sg-1</groupId><groupName>web</groupName>"
      "<groupDescription>Managed by Terraform</groupDescription></item></securityGroupInfo></R>";
  first["RevokeSecurityGroupEgress"].assign(
      100, {500, {}, "<Response><Errors><Error><Code>InternalError</Code></Error></Errors></Response>"});
  EXPECT_THAT(apply("aws_security_group", nullptr, {{"name", "web"}, {"description", "Managed by Terraform"}}),
              testing::HasSubstr("RevokeSecurityGroupEgress"));
}

}  // namespace
}  // namespace terrace::aws
