// AWS's quirks that single types must handle, each with the fewest responses that show it.
#include <algorithm>

#include "unit/aws/scripted_aws.h"

namespace terrace::aws {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::Not;

struct TypesTest : PlansTest {
  TypesTest() { EXPECT_EQ(configure(), ""); }

  static std::string instance(const std::string& kind, const std::string& state, const std::string& more = "") {
    return "<DescribeInstancesResponse><reservationSet><item><instancesSet><item><instanceId>i-1</instanceId>"
           "<instanceType>" +
           kind + "</instanceType><vpcId>vpc-1</vpcId><instanceState><name>" + state + "</name></instanceState>" +
           more + "</item></instancesSet></item></reservationSet></DescribeInstancesResponse>";
  }
  static HttpResponse rejection(const std::string& code) {
    return {
        400, {}, "<Response><Errors><Error><Code>" + code + "</Code><Message>m</Message></Error></Errors></Response>"};
  }
  std::ptrdiff_t asked(const std::string& operation) {
    return std::count(operations.begin(), operations.end(), operation);
  }
};

TEST_F(TypesTest, CreditsAreReadOnlyForInstancesThatHaveThem) {
  const Json known = {{"id", "i-1"}, {"credit_specification", {{{"cpu_credits", "standard"}}}}};
  answers["DescribeInstances"] = instance("trn1.2xlarge", "running");
  EXPECT_EQ(read("aws_instance", known)["credit_specification"], Json::array());
  EXPECT_THAT(operations, Not(Contains("DescribeInstanceCreditSpecifications")));
  answers["DescribeInstances"] = instance("t4g.small", "running");
  read("aws_instance", known);
  EXPECT_THAT(operations, Contains("DescribeInstanceCreditSpecifications"));

  type = "aws_instance";
  const Json desired = {{"ami", "ami-12345678"}, {"instance_type", "m5.large"}};
  const lang::Value planned = plan(lang::Value::null(schema().implied_type),
                                   with_argument(desired, "credit_specification.cpu_credits", "standard"))
                                  .planned;
  EXPECT_EQ(to_json(planned)["credit_specification"], Json::array());
}

TEST_F(TypesTest, AForeignTemplateVersionHasOnlyItsOwnSettings) {
  answers["DescribeLaunchTemplates"] =
      "<R><launchTemplates><item><launchTemplateId>lt-1</launchTemplateId><launchTemplateName>a</launchTemplateName>"
      "</item></launchTemplates></R>";
  answers["DescribeLaunchTemplateVersions"] =
      "<R><launchTemplateVersionSet><item><launchTemplateId>lt-1</launchTemplateId><versionNumber>2</versionNumber>"
      "<launchTemplateData><imageId>ami-2</imageId></launchTemplateData></item></launchTemplateVersionSet></R>";
  const Json found =
      read("aws_launch_template", {{"id", "lt-1"}, {"name", "a"}, {"image_id", "ami-1"}, {"key_name", "mine"}});
  EXPECT_EQ(found["image_id"], "ami-2");
  EXPECT_THAT(found["key_name"], testing::AnyOf(Json(nullptr), Json("")));
}

TEST_F(TypesTest, AnInstanceThatDoesNotStartInItsNewSizeRunsOnInTheOldOne) {
  for (const char* state : {"running", "stopped"})
    first["DescribeInstances"].push_back({200, {}, instance("t3.micro", state)});
  answers["DescribeInstances"] = instance("t3.micro", "running");
  first["StartInstances"].push_back(rejection("Unsupported"));
  const Json before = {{"id", "i-1"}, {"instance_type", "t3.micro"}};
  Json after = before;
  after["instance_type"] = "m5.large";
  EXPECT_THAT(apply("aws_instance", before, after), HasSubstr("so its type was reverted to t3.micro"));
  EXPECT_EQ(asked("StartInstances"), 2);
  EXPECT_THAT(sent["ModifyInstanceAttribute"], HasSubstr("InstanceType.Value=t3.micro"));
}

TEST_F(TypesTest, EachDestroyOfAVolumeTakesASnapshotOfItsOwn) {
  answers["CreateSnapshot"] = "<R><snapshotId>snap-2</snapshotId></R>";
  answers["DescribeSnapshots"] =
      "<R><snapshotSet><item><snapshotId>snap-2</snapshotId><status>completed</status></item></snapshotSet></R>";
  const Json volume = {{"id", "vol-1"}, {"final_snapshot", true}};
  for (int time = 1; time <= 2; ++time) {
    EXPECT_EQ(apply("aws_ebs_volume", volume, nullptr), "");
    EXPECT_EQ(asked("CreateSnapshot"), time);
    EXPECT_THAT(sent["DescribeSnapshots"], HasSubstr("snap-2"));
  }
}

TEST_F(TypesTest, ARuleThatOverlapsAnotherIsOpenedAllTheSame) {
  const auto rule = [](const Json& blocks) {
    return Json{{"protocol", "tcp"}, {"from_port", 22}, {"to_port", 22}, {"cidr_blocks", blocks}, {"description", ""}};
  };
  Json before = {{"id", "sg-1"}, {"ingress", {rule({"10.0.0.0/8"})}}};
  Json after = before;
  after["ingress"].push_back(rule({"10.0.0.0/8", "192.0.2.0/24"}));
  // AWS rejects both rules, because one exists.
  first["AuthorizeSecurityGroupIngress"].push_back(rejection("InvalidPermission.Duplicate"));
  first["AuthorizeSecurityGroupIngress"].push_back(rejection("InvalidPermission.Duplicate"));
  EXPECT_EQ(apply("aws_security_group", before, after), "");
  EXPECT_EQ(asked("AuthorizeSecurityGroupIngress"), 3);
  EXPECT_THAT(sent["AuthorizeSecurityGroupIngress"], HasSubstr("192.0.2.0/24"));
}

TEST_F(TypesTest, ARouteToTheEndpointOfAGatewayLoadBalancerIsTheTables) {
  answers["DescribeRouteTables"] =
      "<R><routeTableSet><item><routeTableId>rtb-1</routeTableId><routeSet><item><destinationCidrBlock>0.0.0.0/0"
      "</destinationCidrBlock><gatewayId>vpce-1</gatewayId><origin>CreateRoute</origin></item><item>"
      "<destinationPrefixListId>pl-1</destinationPrefixListId><gatewayId>vpce-2</gatewayId><origin>CreateRoute</origin>"
      "</item></routeSet></item></routeTableSet></R>";
  const Json routes = read("aws_route_table", {{"id", "rtb-1"}})["route"];
  ASSERT_EQ(routes.size(), 1U);
  EXPECT_EQ(routes[0]["vpc_endpoint_id"], "vpce-1");
  EXPECT_EQ(routes[0]["cidr_block"], "0.0.0.0/0");
}

TEST_F(TypesTest, AnInstanceOfTheDefaultNetworkIsImportedWithTheNamesOfItsGroups) {
  answers["DescribeInstances"] = instance(
      "m5.large", "running", "<groupSet><item><groupId>sg-1</groupId><groupName>web</groupName></item></groupSet>");
  answers["DescribeVpcs"] = "<R><vpcSet><item><vpcId>vpc-1</vpcId><isDefault>true</isDefault></item></vpcSet></R>";
  const schema::ImportResponse imported = loop.run(provider->import_resource("aws_instance", "i-1"));
  ASSERT_EQ(imported.objects.size(), 1U);
  type = "aws_instance";
  const Json state = to_json(imported.objects[0].state);
  EXPECT_EQ(state["security_groups"], Json({"web"}));
  EXPECT_NE(change(imported.objects[0].state, {{"instance_type", "m5.large"}, {"security_groups", {"web"}}}),
            "replace");
}

TEST_F(TypesTest, GroupsOfAnInstanceAreThoseOfItsFirstInterface) {
  answers["DescribeInstances"] = instance("m5.large", "running");
  const Json before = {{"id", "i-1"},
                       {"instance_type", "m5.large"},
                       {"primary_network_interface_id", "eni-1"},
                       {"vpc_security_group_ids", {"sg-1"}}};
  Json after = before;
  after["vpc_security_group_ids"] = {"sg-2"};
  EXPECT_EQ(apply("aws_instance", before, after), "");
  EXPECT_THAT(sent["ModifyNetworkInterfaceAttribute"],
              testing::AllOf(HasSubstr("NetworkInterfaceId=eni-1"), HasSubstr("=sg-2")));
  EXPECT_THAT(operations, Not(Contains("ModifyInstanceAttribute")));
}

TEST_F(TypesTest, AnUpdateOfADatabaseIsDoneWhenItWasCarriedOut) {
  const auto database = [](const std::string& status, const std::string& pending) {
    return "<R><DescribeDBInstancesResult><DBInstances><DBInstance><DBInstanceIdentifier>d</DBInstanceIdentifier>"
           "<DbiResourceId>db-1</DbiResourceId><DBInstanceStatus>" +
           status + "</DBInstanceStatus><PendingModifiedValues>" + pending +
           "</PendingModifiedValues></DBInstance></DBInstances></DescribeDBInstancesResult></R>";
  };
  const std::string change = "<DBInstanceClass>db.m5.large</DBInstanceClass>";
  first["DescribeDBInstances"] = {{200, {}, database("available", change)}, {200, {}, database("modifying", change)}};
  answers["DescribeDBInstances"] = database("available", "");
  const Json before = {
      {"id", "db-1"}, {"identifier", "d"}, {"instance_class", "db.t3.micro"}, {"apply_immediately", true}};
  Json after = before;
  after["instance_class"] = "db.m5.large";
  EXPECT_EQ(apply("aws_db_instance", before, after), "");
  EXPECT_TRUE(first["DescribeDBInstances"].empty()) << "it waited until nothing was pending";
}

TEST_F(TypesTest, ARuleMayNameAGroupOfAnotherAccount) {
  type = "aws_vpc_security_group_ingress_rule";
  const Json rule = {{"security_group_id", "sg-12345678"},
                     {"ip_protocol", "-1"},
                     {"referenced_security_group_id", "123456789012/sg-87654321"}};
  EXPECT_EQ(text_of(provider->validate_resource(type, whole(schema().block, rule))), "");
  answers["AuthorizeSecurityGroupIngress"] =
      "<R><securityGroupRuleSet><item><securityGroupRuleId>sgr-1</securityGroupRuleId></item></securityGroupRuleSet></"
      "R>";
  apply(type.c_str(), nullptr, rule);
  EXPECT_THAT(sent["AuthorizeSecurityGroupIngress"],
              testing::AllOf(HasSubstr("GroupId=sg-87654321"), HasSubstr("UserId=123456789012")));
}

TEST_F(TypesTest, ATemplateForAnInstanceThatHadNoneMakesAnotherInstance) {
  type = "aws_instance";
  const Json config = {{"ami", "ami-12345678"}, {"instance_type", "t3.micro"}};
  EXPECT_EQ(change(made(config), with_argument(config, "launch_template.id", "lt-12345678")), "replace");
}

TEST_F(TypesTest, ATagOfAllObjectsIsOnTheVolumesOfAnInstance) {
  block["default_tags"] = {{{"tags", {{"Team", "web"}}}}};
  ASSERT_EQ(configure(), "");
  answers["RunInstances"] = "<R><instancesSet><item><instanceId>i-1</instanceId></item></instancesSet></R>";
  answers["DescribeInstances"] = instance("m5.large", "running");
  EXPECT_EQ(apply("aws_instance", nullptr, {{"ami", "ami-12345678"}, {"instance_type", "m5.large"}}), "");
  EXPECT_THAT(sent["RunInstances"], testing::ContainsRegex("ResourceType=volume&[^R]*Key=Team&[^R]*Value=web"));
}

// S3 requests are matched by method and path.
struct ObjectsTest : TypesTest {
  std::map<std::string, std::string> stored;  // by the parts' numbers
  std::size_t versions = 2500;                // of the object
  std::string failing;                        // a part that S3 rejects

  ObjectsTest() {
    network.otherwise([this](const HttpRequest& request) {
      const std::string asked = request.method + " " + request.url.substr(request.url.find('?') + 1);
      operations.push_back(asked);
      return answer(request, asked);
    });
  }

  HttpResult answer(const HttpRequest& request, const std::string& asked) {
    if (asked == "POST uploads=" || asked == "POST uploads")
      return HttpResponse{200, {}, "<R><UploadId>new</UploadId></R>"};
    if (asked.starts_with("GET") && asked.find("uploads") != std::string::npos)
      return HttpResponse{200,
                          {},
                          "<R><Upload><Key>a</Key><UploadId>old</UploadId></Upload><Upload><Key>ab</Key><UploadId>other"
                          "</UploadId></Upload></R>"};
    if (const std::size_t at = asked.find("partNumber="); at != std::string::npos) {
      const std::string number = asked.substr(at + 11, asked.find('&', at) - at - 11);
      if (number == failing) return HttpResponse{403, {}, "<Error><Code>AccessDenied</Code></Error>"};
      stored[number] = request.body;
      return HttpResponse{200, {{"ETag", "\"" + number + "\""}}, ""};
    }
    if (asked.starts_with("GET") && asked.find("versions") != std::string::npos) {
      std::string listed;
      for (std::size_t i = 0; i < std::min<std::size_t>(versions, 1000); ++i)
        listed += "<Version><Key>a</Key><VersionId>" + std::to_string(versions - i) + "</VersionId></Version>";
      return HttpResponse{200, {}, "<R>" + listed + "</R>"};
    }
    if (asked.starts_with("POST delete")) versions -= std::min<std::size_t>(versions, 1000);
    return HttpResponse{200, {{"ETag", "\"whole\""}}, "<R/>"};
  }
};

TEST_F(ObjectsTest, EveryVersionOfAnObjectIsDeleted) {
  EXPECT_EQ(apply("aws_s3_object", {{"id", "b/a"}, {"bucket", "b"}, {"key", "a"}}, nullptr), "");
  EXPECT_EQ(versions, 0U);
}

TEST_F(ObjectsTest, ALargeObjectIsUploadedInParts) {
  std::string content(40'000'000, 'x');
  content[0] = '<';
  content.back() = '>';
  files.put("large", content);
  Json object = {{"bucket", "b"}, {"key", "a"}, {"source", "large"}};
  EXPECT_EQ(apply("aws_s3_object", nullptr, object), "");
  ASSERT_EQ(stored.size(), 3U);
  EXPECT_TRUE(stored["1"] + stored["2"] + stored["3"] == content);
  EXPECT_THAT(operations, Contains("DELETE uploadId=old")) << "what a killed run left";
  EXPECT_THAT(operations, Not(Contains("DELETE uploadId=other")));
  const auto end = std::find_if(network.requests().begin(), network.requests().end(), [](const HttpRequest& request) {
    return request.method == "POST" && request.url.ends_with("uploadId=new");
  });
  ASSERT_NE(end, network.requests().end());
  EXPECT_THAT(end->body, testing::ContainsRegex("1.*2.*3"));

  // A failed upload leaves no parts. A configured ETag requires a single-part upload.
  failing = "2";
  EXPECT_THAT(apply("aws_s3_object", nullptr, object), HasSubstr("AccessDenied"));
  EXPECT_THAT(operations, Contains("DELETE uploadId=new"));
  stored.clear();
  object["etag"] = "whole";
  EXPECT_EQ(apply("aws_s3_object", nullptr, object), "");
  EXPECT_TRUE(stored.empty());
}

}  // namespace
}  // namespace terrace::aws
