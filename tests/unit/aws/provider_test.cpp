// The provider against an AWS that answers as the test says, on a clock that only waiting moves.
#include "aws/provider/provider.h"

#include <fstream>
#include <sstream>

#include "unit/aws/scripted_aws.h"

namespace terrace::aws {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::Not;

TEST_F(PlansTest, ChangesAreThoseOfHashicorpsProvider) {
  ASSERT_EQ(configure(), "");
  std::ifstream table("tests/golden/plan/changes.tsv");
  std::string line;
  int lines = 0;
  while (std::getline(table, line)) {
    if (line.starts_with('#')) continue;
    std::istringstream columns(line);
    std::string others, argument, before, after, expected;
    std::getline(columns, type, '\t');
    for (std::string* column : {&others, &argument, &before, &after, &expected}) std::getline(columns, *column, '\t');
    const Json was = with_argument(Json::parse(others), argument, Json::parse(before));
    const Json is = with_argument(Json::parse(others), argument, Json::parse(after));
    const lang::Value prior = made(was);
    EXPECT_EQ(change(prior, was), "nothing") << line;
    EXPECT_EQ(change(prior, is), expected) << line;
    ++lines;
  }
  EXPECT_GT(lines, 100);
}

// Every optional argument of the rows at `path`, with the value that says nothing.
void list_empty(const std::vector<Row>& rows, const std::string& path, std::vector<std::pair<std::string, Json>>& all) {
  for (const Row& row : rows) {
    if (row.is_block && row.name != "timeouts") list_empty(row.rows, path + row.name + ".", all);
    if (row.is_block || !row.optional || row.computed || row.default_value || row.write_only) continue;
    all.emplace_back(path + row.name, row.type == "string"          ? Json("")
                                      : row.type == "bool"          ? Json(false)
                                      : row.type == "number"        ? Json(0)
                                      : row.type.starts_with("map") ? Json::object()
                                                                    : Json::array());
  }
}

TEST_F(PlansTest, WritingDownThatAnArgumentIsNotSetIsNoChange) {
  ASSERT_EQ(configure(), "");
  int tried = 0;
  for (const ResourceType& each : resource_types()) {
    type = each.name;
    std::vector<std::pair<std::string, Json>> arguments;
    list_empty(*parse_rows(each.table), "", arguments);
    for (const auto& [argument, empty] : arguments) {
      const Json silent = with_argument(Json::object(), argument, nullptr);
      const Json said = with_argument(Json::object(), argument, empty);
      const std::string expected = each.empty_is_null ? "nothing" : "a change";
      for (const auto& [before, after] : {std::pair(silent, said), std::pair(said, silent)}) {
        const std::string found = change(made(before), after);
        EXPECT_EQ(found == "nothing" ? found : "a change", expected) << type << " " << argument << " " << after;
      }
      ++tried;
    }
  }
  EXPECT_GT(tried, 600);
}

// States hold 0 for numbers that nobody set. AWS refuses a period of 0.
TEST_F(ProviderTest, TellsAwsOfBlocksOnlyWhatIsSet) {
  ASSERT_EQ(configure(), "");
  schema::ApplyRequest request;
  request.type = "aws_autoscaling_policy";
  const auto policy = [&](double target, const Json& period) {
    const Json metric = {{"metric_name", "Depth"}, {"namespace", "Queues"}, {"statistic", "Sum"}, {"period", period}};
    const Json tracking = {{"target_value", target}, {"customized_metric_specification", Json::array({metric})}};
    const Json all = {{"id", "scale"},
                      {"name", "scale"},
                      {"autoscaling_group_name", "web"},
                      {"policy_type", "TargetTrackingScaling"},
                      {"target_tracking_configuration", Json::array({tracking})}};
    return whole(provider->schema().resources.at(request.type).block, all);
  };
  request.prior = policy(5, 0);
  request.planned = policy(6, 0);
  request.config = policy(6, nullptr);
  loop.run(provider->apply_resource(std::move(request)));
  EXPECT_THAT(sent["PutScalingPolicy"], HasSubstr("CustomizedMetricSpecification.MetricName=Depth"));
  EXPECT_THAT(sent["PutScalingPolicy"], Not(HasSubstr("Period=")));
}

TEST_F(ProviderTest, TheEndOfTheWaitForACertificateAdvisesAnotherRun) {
  ASSERT_EQ(configure(), "");
  answers["https://acm.eu-west-1.amazonaws.com/"] =
      R"({"Certificate": {"Status": "PENDING_VALIDATION", "Type": "AMAZON_ISSUED"}})";
  const Json planned = {{"certificate_arn", "arn:aws:acm:us-west-2:123456789012:certificate/a"}};
  const std::string error = apply("aws_acm_certificate_validation", nullptr, planned);
  EXPECT_THAT(error, HasSubstr("terrace up"));
  EXPECT_THAT(error, Not(HasSubstr("timeouts")));
}

TEST_F(ProviderTest, WaitsAsLongAsTheBlockTimeoutsSays) {
  ASSERT_EQ(configure(), "");
  std::string gateway = "<natGatewayId>nat-1</natGatewayId><state>pending</state>";
  answers["CreateNatGateway"] =
      "<CreateNatGatewayResponse><natGateway>" + gateway + "</natGateway></CreateNatGatewayResponse>";
  answers["DescribeNatGateways"] = "<DescribeNatGatewaysResponse><natGatewaySet><item>" + gateway +
                                   "</item></natGatewaySet></DescribeNatGatewaysResponse>";
  Json planned = {{"subnet_id", "subnet-1"}, {"allocation_id", "eipalloc-1"}, {"connectivity_type", "public"}};
  Duration start = clock.monotonic();
  EXPECT_THAT(apply("aws_nat_gateway", nullptr, planned),
              HasSubstr("it is still pending after 10 minutes; to wait longer, set the timeouts block"));
  EXPECT_GE(clock.monotonic() - start, std::chrono::minutes(10));
  planned["timeouts"] = {{"create", "1h30m"}, {"delete", "90s"}};
  start = clock.monotonic();
  EXPECT_THAT(apply("aws_nat_gateway", nullptr, planned), HasSubstr("it is still pending after 90 minutes"));
  EXPECT_GE(clock.monotonic() - start, std::chrono::minutes(90));
  planned["id"] = "nat-1";
  EXPECT_THAT(apply("aws_nat_gateway", planned, nullptr), HasSubstr("it is still pending after 90 seconds"));
}

TEST_F(ProviderTest, RefusesTimeoutsThatAreNone) {
  Json config = Json::parse(R"({"timeouts": {"create": "soon"}})");
  EXPECT_THAT(
      text_of(provider->validate_resource("aws_internet_gateway", from_json(config, type_of("aws_internet_gateway")))),
      HasSubstr("Invalid value for timeouts.create"));
}

TEST_F(ProviderTest, ARoleTakesItsPoliciesAlongWhereThatIsForced) {
  ASSERT_EQ(configure(), "");
  answers["ListRolePolicies"] =
      "<R><ListRolePoliciesResult><PolicyNames><member>foreign</member></PolicyNames></ListRolePoliciesResult></R>";
  answers["ListAttachedRolePolicies"] =
      "<R><ListAttachedRolePoliciesResult><AttachedPolicies><member><PolicyArn>arn:aws:iam::aws:policy/X</PolicyArn>"
      "</member></AttachedPolicies></ListAttachedRolePoliciesResult></R>";
  Json role = {{"id", "r"}, {"name", "r"}, {"managed_policy_arns", Json::array()}, {"inline_policy", Json::array()}};
  EXPECT_EQ(apply("aws_iam_role", role, nullptr), "");
  EXPECT_THAT(operations, Not(Contains("DeleteRolePolicy")));
  EXPECT_THAT(operations, Not(Contains("DetachRolePolicy")));
  role["force_detach_policies"] = true;
  operations.clear();
  EXPECT_EQ(apply("aws_iam_role", role, nullptr), "");
  EXPECT_THAT(operations, testing::ElementsAre("ListInstanceProfilesForRole", "ListRolePolicies", "DeleteRolePolicy",
                                               "ListAttachedRolePolicies", "DetachRolePolicy", "DeleteRole"));
}

HttpResponse refusal(const std::string& code, const std::string& message) {
  return {400,
          {},
          "<ErrorResponse><Error><Code>" + code + "</Code><Message>" + message + "</Message></Error></ErrorResponse>"};
}

TEST_F(ProviderTest, DoesNotWaitForAnObjectThatThisRunDidNotCreate) {
  ASSERT_EQ(configure(), "");
  const std::string misspelt = "arn:aws:iam::aws:policy/ReadOnlyAcess";
  first["AttachRolePolicy"].assign(100, refusal("NoSuchEntity", "Policy " + misspelt + " does not exist."));
  EXPECT_THAT(apply("aws_iam_role_policy_attachment", nullptr, {{"role", "r"}, {"policy_arn", misspelt}}),
              HasSubstr("AWS has no managed policy with this ARN"));
  EXPECT_THAT(operations, testing::ElementsAre("AttachRolePolicy"));
  const Duration start = clock.monotonic();
  first["PutRolePolicy"].assign(100, refusal("NoSuchEntity", "The role with name r cannot be found."));
  EXPECT_THAT(apply("aws_iam_role_policy", nullptr, {{"role", "r"}, {"name", "p"}, {"policy", "{}"}}),
              HasSubstr("Check its name or ID"));
  EXPECT_LT(clock.monotonic() - start, std::chrono::seconds(5));
}

TEST_F(ProviderTest, AForcedDeleteOfAUserRemovesItsServiceCredentials) {
  ASSERT_EQ(configure(), "");
  first["DeleteUser"].assign(3, refusal("DeleteConflict", "Cannot delete entity."));
  answers["ListServiceSpecificCredentials"] =
      "<R><ListServiceSpecificCredentialsResult><ServiceSpecificCredentials><member>"
      "<ServiceSpecificCredentialId>ACCA1</ServiceSpecificCredentialId>"
      "</member></ServiceSpecificCredentials></ListServiceSpecificCredentialsResult></R>";
  EXPECT_EQ(apply("aws_iam_user", {{"id", "u"}, {"name", "u"}, {"force_destroy", true}}, nullptr), "");
  EXPECT_THAT(sent["DeleteServiceSpecificCredential"], HasSubstr("ServiceSpecificCredentialId=ACCA1"));
}

TEST_F(ProviderTest, AForcedDeleteOfAZoneStopsItsSigning) {
  ASSERT_EQ(configure(), "");
  const std::string zone = "https://route53.amazonaws.com/2013-04-01/hostedzone/Z1";
  first[zone].push_back(refusal("HostedZoneNotEmpty", "The hosted zone is signed."));
  answers[zone + "/dnssec"] = "<R><Status><ServeSignature>SIGNING</ServeSignature></Status></R>";
  answers[zone + "/rrset"] = answers[zone + "/disable-dnssec"] = answers[zone] = "<R/>";
  EXPECT_EQ(apply("aws_route53_zone", {{"id", "Z1"}, {"name", "example.com"}, {"force_destroy", true}}, nullptr), "");
  EXPECT_THAT(operations,
              testing::ElementsAre(zone + "/rrset", zone, zone + "/dnssec", zone + "/disable-dnssec", zone));
}

TEST_F(PlansTest, ASecretsTextMovesToTheWriteOnlyArgumentInPlace) {
  ASSERT_EQ(configure(), "");
  type = "aws_secretsmanager_secret_version";
  const auto write_only = [](const char* text, int version) {
    return Json{{"secret_id", "s"}, {"secret_string_wo", text}, {"secret_string_wo_version", version}};
  };
  const Json plain = {{"secret_id", "s"}, {"secret_string", "same"}};
  EXPECT_EQ(change(made(plain), write_only("same", 1)), "update");
  EXPECT_EQ(change(made(plain), write_only("other", 1)), "replace");
  EXPECT_EQ(change(made(plain), with_argument(plain, "secret_string", "other")), "replace");
  EXPECT_EQ(change(made(write_only("same", 1)), write_only("other", 1)), "nothing");
  EXPECT_EQ(change(made(write_only("same", 1)), write_only("other", 2)), "replace");
  EXPECT_EQ(change(made(write_only("same", 1)), plain), "replace");
}

TEST_F(PlansTest, ANameThatAwsNormalizesIsNoChange) {
  ASSERT_EQ(configure(), "");
  type = "aws_route53_record";
  const Json record = with_argument({{"name", "www"}}, "alias.name", "web.elb.amazonaws.com");
  EXPECT_EQ(change(made(record), with_argument(record, "alias.name", "Web.elb.amazonaws.com.")), "nothing");
  EXPECT_EQ(change(made(record), with_argument(record, "alias.name", "api.elb.amazonaws.com")), "update");
  type = "aws_db_parameter_group";
  const Json group = with_argument({{"family", "postgres16"}}, "parameter.name", "timezone");
  EXPECT_EQ(change(made(group), with_argument(group, "parameter.name", "TimeZone")), "nothing");
}

TEST_F(ProviderTest, ReachesAwsAsTheProviderBlockSays) {
  files.put("/ca.pem", "PEM");
  block = {{"http_proxy", "http://proxy:3128"}, {"no_proxy", "example.com"}, {"insecure", true},
           {"custom_ca_bundle", "/ca.pem"},     {"use_fips_endpoint", true}, {"sts_region", "us-east-2"}};
  answers["GetCallerIdentity"] = "<R><GetCallerIdentityResult><Account>1</Account></GetCallerIdentityResult></R>";
  ASSERT_EQ(configure(), "");
  const HttpRequest& request = network.requests().at(0);
  EXPECT_EQ(request.url, "https://sts-fips.us-east-2.amazonaws.com/");
  EXPECT_EQ(request.proxy, "http://proxy:3128");
  EXPECT_EQ(request.no_proxy, "example.com");
  EXPECT_EQ(request.tls.ca, "/ca.pem");
  EXPECT_FALSE(request.verify_peer);
}

TEST_F(ProviderTest, SaysWhatOfTheProviderBlockIsNotThere) {
  block["retry_mode"] = "adaptive";
  block["tag_policy_compliance"] = "warning";
  std::string text = configure();
  EXPECT_THAT(text, HasSubstr("Unsupported argument value: retry_mode = \"adaptive\""));
  EXPECT_THAT(text, HasSubstr("Unsupported argument value: tag_policy_compliance = \"warning\""));
  block = Json::parse(R"({"assume_role": [{"role_arn": "arn:aws:iam::1:role/r", "duration": "an hour"}]})");
  EXPECT_THAT(configure(), HasSubstr("assume_role.duration: invalid duration \"an hour\""));
  block = Json::parse(R"({"custom_ca_bundle": "/none.pem"})");
  EXPECT_THAT(configure(), HasSubstr("custom_ca_bundle: "));
  block = Json::parse(R"({"region": "eu-wset-1"})");
  EXPECT_THAT(configure(), HasSubstr("The region eu-wset-1 is unknown"));
  block["skip_region_validation"] = true;
  EXPECT_EQ(configure(), "");
}

TEST_F(ProviderTest, AssumesRolesWithAllThatTheBlockSays) {
  answers["AssumeRoleWithWebIdentity"] =
      "<R><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>ASIAWEB</AccessKeyId><SecretAccessKey>s"
      "</SecretAccessKey><SessionToken>t</SessionToken></Credentials></AssumeRoleWithWebIdentityResult></R>";
  answers["AssumeRole"] =
      "<R><AssumeRoleResult><Credentials><AccessKeyId>ASIAROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"
      "<SessionToken>t</SessionToken></Credentials></AssumeRoleResult></R>";
  block = Json::parse(R"({
    "assume_role_with_web_identity": [{"role_arn": "arn:1", "web_identity_token": "TOKEN", "duration": "1h"}],
    "assume_role": [{"role_arn": "arn:2", "tags": {"Team": "x"}, "transitive_tag_keys": ["Team"], "source_identity": "me"}]
  })");
  ASSERT_EQ(configure(), "");
  const std::string& web = network.requests().at(0).body;
  EXPECT_THAT(web, HasSubstr("Action=AssumeRoleWithWebIdentity"));
  EXPECT_THAT(web, HasSubstr("WebIdentityToken=TOKEN"));
  EXPECT_THAT(web, HasSubstr("DurationSeconds=3600"));
  const std::string& role = network.requests().at(1).body;
  EXPECT_THAT(role, HasSubstr("Tags.member.1.Key=Team&Tags.member.1.Value=x"));
  EXPECT_THAT(role, HasSubstr("TransitiveTagKeys.member.1=Team"));
  EXPECT_THAT(role, HasSubstr("SourceIdentity=me"));
}

}  // namespace
}  // namespace terrace::aws
