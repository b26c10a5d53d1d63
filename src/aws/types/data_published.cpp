// Data sources of what AWS publishes for everyone: aws_arn, aws_cloudtrail_service_account, aws_elb_hosted_zone_id,
// aws_ip_ranges, aws_regions, aws_service_principal.
#include <algorithm>

#include "aws/provider/table.h"
#include "aws/types/found.h"
#include "base/text.h"

namespace terrace::aws::types::aws_data_published {

namespace {

constexpr const char* kArnTable = R"(
  account string c
  arn string r is=arn length=1..
  id string oc
  partition string c
  region string c
  resource string c
  service string c
)";
constexpr const char* kAccountTable = R"(
  arn string c
  id string oc
  region string oc
)";
constexpr const char* kZoneTable = R"(
  id string oc
  region string oc
)";
constexpr const char* kRangesTable = R"(
  cidr_blocks list(string) c
  create_date string c
  id string oc
  ipv6_cidr_blocks list(string) c
  regions set(string) o
  services set(string) r
  sync_token number c
  url string o default="https://ip-ranges.amazonaws.com/ip-ranges.json"
)";
constexpr const char* kRegionsTable = R"(
  all_regions bool o
  id string oc
  names set(string) c
  block filter set {
    name string r
    values set(string) r
  }
)";
constexpr const char* kPrincipalTable = R"(
  id string c
  name string c
  region string oc
  service_name string r
  suffix string c
)";

// The parts of an ARN behind "arn"; the last takes the colons that are left.
constexpr const char* kParts[] = {"partition", "service", "region", "account", "resource"};

Task<bool> read_arn(Context& c) {
  std::string text = text_at(c.config, "arn");
  c.state["id"] = text;
  std::size_t at = text.find(':');
  for (const char* part : kParts) {
    std::size_t end = part == std::string_view("resource") ? text.size() : text.find(':', at + 1);
    c.state[part] = text.substr(at + 1, end - at - 1);
    at = end;
  }
  co_return true;
}

using ByRegion = std::pair<std::string_view, const char*>;

// From docs.aws.amazon.com/awscloudtrail/latest/userguide/cloudtrail-supported-regions.html. Newer regions have none:
// there a bucket's policy names the service.
constexpr ByRegion kTrailAccounts[] = {
    {"af-south-1", "525921808201"},     {"ap-east-1", "119688915426"},      {"ap-northeast-1", "216624486486"},
    {"ap-northeast-2", "492519147666"}, {"ap-northeast-3", "765225791966"}, {"ap-south-1", "977081816279"},
    {"ap-south-2", "582488909970"},     {"ap-southeast-1", "903692715234"}, {"ap-southeast-2", "284668455005"},
    {"ap-southeast-3", "069019280451"}, {"ap-southeast-4", "187074758985"}, {"ca-central-1", "819402241893"},
    {"cn-north-1", "193415116832"},     {"cn-northwest-1", "681348832753"}, {"eu-central-1", "035351147821"},
    {"eu-central-2", "453052556044"},   {"eu-north-1", "829690693026"},     {"eu-south-1", "669305197877"},
    {"eu-south-2", "757211635381"},     {"eu-west-1", "859597730677"},      {"eu-west-2", "282025262664"},
    {"eu-west-3", "262312530599"},      {"il-central-1", "683224464357"},   {"me-central-1", "585772288577"},
    {"me-south-1", "034638983726"},     {"sa-east-1", "814480443879"},      {"us-east-1", "086441151436"},
    {"us-east-2", "475085895292"},      {"us-gov-east-1", "608710470296"},  {"us-gov-west-1", "608710470296"},
    {"us-west-1", "388731089494"},      {"us-west-2", "113285607260"}};

// Route 53's hosted zones of classic and application load balancers (docs.aws.amazon.com/general/latest/gr/elb.html).
constexpr ByRegion kBalancerZones[] = {{"af-south-1", "Z268VQBMOI5EKX"},
                                       {"ap-east-1", "Z3DQVH9N71FHZ0"},
                                       {"ap-northeast-1", "Z14GRHDCWA56QT"},
                                       {"ap-northeast-2", "ZWKZPGTI48KDX"},
                                       {"ap-northeast-3", "Z5LXEXXYW11ES"},
                                       {"ap-south-1", "ZP97RAFLXTNZK"},
                                       {"ap-south-2", "Z0173938T07WNTVAEPZN"},
                                       {"ap-southeast-1", "Z1LMS91P8CMLE5"},
                                       {"ap-southeast-2", "Z1GM3OXH4ZPM65"},
                                       {"ap-southeast-3", "Z08888821HLRG5A9ZRTER"},
                                       {"ap-southeast-4", "Z09517862IB2WZLPXG76F"},
                                       {"ap-southeast-5", "Z06010284QMVVW7WO5J"},
                                       {"ap-southeast-7", "Z0390008CMBRTHFGWBCB"},
                                       {"ca-central-1", "ZQSVJUPU6J1EY"},
                                       {"ca-west-1", "Z06473681N0SF6OS049SD"},
                                       {"cn-north-1", "Z1GDH35T77C1KE"},
                                       {"cn-northwest-1", "ZM7IZAIOVVDZF"},
                                       {"eu-central-1", "Z215JYRZR1TBD5"},
                                       {"eu-central-2", "Z06391101F2ZOEP8P5EB3"},
                                       {"eu-north-1", "Z23TAZ6LKFMNIO"},
                                       {"eu-south-1", "Z3ULH7SSC9OV64"},
                                       {"eu-south-2", "Z0956581394HF5D5LXGAP"},
                                       {"eu-west-1", "Z32O12XQLNTSW2"},
                                       {"eu-west-2", "ZHURV8PSTC4K8"},
                                       {"eu-west-3", "Z3Q77PNBQS71R4"},
                                       {"il-central-1", "Z09170902867EHPV2DABU"},
                                       {"me-central-1", "Z08230872XQRWHG2XF6I"},
                                       {"me-south-1", "ZS929ML54UICD"},
                                       {"mx-central-1", "Z023552324OKD1BB28BH5"},
                                       {"sa-east-1", "Z2P70J7HTTTPLU"},
                                       {"us-east-1", "Z35SXDOTRQ7X7K"},
                                       {"us-east-2", "Z3AADJGX6KTTL2"},
                                       {"us-gov-east-1", "Z166TLBEWOO7G0"},
                                       {"us-gov-west-1", "Z33AYJ8TM3BH4J"},
                                       {"us-west-1", "Z368ELLRRE2KJ0"},
                                       {"us-west-2", "Z1H1FL5HABSF5"}};

template <std::size_t N>
const char* of_region(const ByRegion (&list)[N], const std::string& region) {
  auto found = std::find_if(list, list + N, [&](const ByRegion& each) { return each.first == region; });
  return found == list + N ? nullptr : found->second;
}

Task<bool> read_trail_account(Context& c) {
  const char* account = of_region(kTrailAccounts, c.region);
  if (account == nullptr)
    co_return c.fail(
        "reading CloudTrail's account",
        "the region " + c.region +
            " has no such account. In the bucket policy, use the service cloudtrail.amazonaws.com instead");
  c.state["id"] = account;
  c.state["arn"] = arn(c, "iam", "", account, "root");
  co_return true;
}

Task<bool> read_balancer_zone(Context& c) {
  const char* zone = of_region(kBalancerZones, c.region);
  if (zone == nullptr)
    co_return c.fail(
        "reading the load balancers' hosted zone",
        "it is unknown for the region " + c.region + ". Use the load balancer's attribute zone_id instead");
  c.state["id"] = zone;
  co_return true;
}

bool has_name(const Json& names, const std::string& name) {
  return std::any_of(names.begin(), names.end(),
                     [&](const Json& each) { return ascii_lower(each.get<std::string>()) == ascii_lower(name); });
}

// The blocks of the services and regions that are asked for, in order.
std::vector<std::string> blocks_of(const Json& config, const Json& prefixes, const char* member) {
  std::vector<std::string> blocks;
  for (const Json& prefix : prefixes) {
    bool here = config["regions"].empty() || has_name(config["regions"], text_at(prefix, "region"));
    if (here && has_name(config["services"], text_at(prefix, "service"))) blocks.push_back(text_at(prefix, member));
  }
  std::sort(blocks.begin(), blocks.end());
  return blocks;
}

Task<bool> read_ranges(Context& c) {
  HttpRequest request;
  request.url = text_at(c.config, "url");
  std::string what = "reading the address ranges of " + request.url;
  HttpResult answer = co_await c.backend.network().send(std::move(request));
  if (!answer) co_return c.fail(what, answer.error().message);
  constexpr int kOk = 200;
  if (answer->status != kOk) co_return c.fail(what, "the server returned status " + std::to_string(answer->status));
  const Json ranges = checked_json(answer->body);
  std::string token = ranges.is_object() ? text_at(ranges, "syncToken") : "";
  if (token.empty() || token.find_first_not_of("0123456789") != std::string::npos)
    co_return c.fail(what, "this is not the document that AWS publishes: its syncToken is not a number");
  c.state["id"] = token;
  c.state["sync_token"] = std::strtoll(token.c_str(), nullptr, 10);
  c.state["create_date"] = text_at(ranges, "createDate");
  c.state["cidr_blocks"] = blocks_of(c.config, ranges.value("prefixes", Json::array()), "ip_prefix");
  c.state["ipv6_cidr_blocks"] = blocks_of(c.config, ranges.value("ipv6_prefixes", Json::array()), "ipv6_prefix");
  co_return true;
}

Task<bool> read_regions(Context& c) {
  Json params = Json::object();
  if (flag_at(c.config, "all_regions")) params["AllRegions"] = true;
  Json filters = given_filters(c.config);
  if (!filters.empty()) params["Filters"] = std::move(filters);
  ApiResult answer = co_await c.backend.batches().share("ec2", "DescribeRegions", params, c.region);
  if (!answer) co_return c.fail(answer.error(), "reading the regions");
  Json names = Json::array();
  for (const Json& region : answer->value("Regions", Json::array())) names.push_back(region["RegionName"]);
  c.state["names"] = std::move(names);
  c.state["id"] = c.backend.partition().id;
  co_return true;
}

// Principals that have their partition's own domain; all others are SERVICE.amazonaws.com everywhere.
constexpr std::pair<std::string_view, std::string_view> kOfPartitions[] = {
    {"aws-cn", "codedeploy"},  {"aws-cn", "ec2"},       {"aws-cn", "elasticmapreduce"}, {"aws-cn", "logs"},
    {"aws-cn", "s3"},          {"aws-iso", "cloudhsm"}, {"aws-iso", "config"},          {"aws-iso", "logs"},
    {"aws-iso", "workspaces"}, {"aws-iso-b", "dms"},    {"aws-iso-b", "logs"}};

Task<bool> read_principal(Context& c) {
  const Partition& partition = c.backend.client().partitions().of_region(c.region);
  std::string service = text_at(c.config, "service_name");
  bool is_partitions = std::any_of(std::begin(kOfPartitions), std::end(kOfPartitions), [&](const auto& each) {
    return each.first == partition.id && each.second == service;
  });
  std::string suffix = is_partitions ? partition.dns_suffix : "amazonaws.com";
  c.state["suffix"] = suffix;
  c.state["name"] = service + "." + suffix;
  c.state["id"] = service + "." + c.region + "." + suffix;
  co_return true;
}

}  // namespace

DataSource arn_data() {
  return {"aws_arn", kArnTable, read_arn, "", false};
}
DataSource cloudtrail_service_account() {
  return {"aws_cloudtrail_service_account", kAccountTable, read_trail_account, "", true};
}
DataSource elb_hosted_zone_id() {
  return {"aws_elb_hosted_zone_id", kZoneTable, read_balancer_zone, "", true};
}
DataSource ip_ranges() {
  return {"aws_ip_ranges", kRangesTable, read_ranges, "", false};
}
DataSource regions() {
  return {"aws_regions", kRegionsTable, read_regions, "ec2:DescribeRegions", false};
}
DataSource service_principal() {
  return {"aws_service_principal", kPrincipalTable, read_principal, "", true};
}

}  // namespace terrace::aws::types::aws_data_published
