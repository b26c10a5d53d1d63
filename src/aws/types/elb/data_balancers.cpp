// Data sources that find load balancers and what belongs to them: aws_lb, aws_lb_target_group, aws_elb,
// aws_acm_certificate.
#include <algorithm>

#include "aws/provider/table.h"
#include "aws/types/elb/lb.h"
#include "aws/types/found.h"

namespace terrace::aws::types::aws_data_balancers {

namespace {

constexpr const char* kBalancerTable = R"(
  access_logs list(object({bucket=string,enabled=bool,prefix=string})) c
  arn string oc
  arn_suffix string c
  client_keep_alive number c
  connection_logs list(object({bucket=string,enabled=bool,prefix=string})) c
  customer_owned_ipv4_pool string c
  desync_mitigation_mode string c
  dns_name string c
  dns_record_client_routing_policy string c
  drop_invalid_header_fields bool c
  enable_cross_zone_load_balancing bool c
  enable_deletion_protection bool c
  enable_http2 bool c
  enable_tls_version_and_cipher_suite_headers bool c
  enable_waf_fail_open bool c
  enable_xff_client_port bool c
  enable_zonal_shift bool c
  enforce_security_group_inbound_rules_on_private_link_traffic string c
  health_check_logs list(object({bucket=string,enabled=bool,prefix=string})) c
  id string oc
  idle_timeout number c
  internal bool c
  ip_address_type string c
  ipam_pools list(object({ipv4_ipam_pool_id=string})) c
  load_balancer_type string c
  name string oc
  preserve_host_header bool c
  region string oc
  secondary_ips_auto_assigned_per_subnet number c
  security_groups set(string) c
  subnet_mapping set(object({allocation_id=string,ipv6_address=string,outpost_id=string,private_ipv4_address=string,subnet_id=string})) c
  subnets set(string) c
  tags map(string) oc
  vpc_id string c
  xff_header_processing_mode string c
  zone_id string c
  timeouts read=20m
)";
constexpr const char* kTargetGroupTable = R"(
  arn string oc
  arn_suffix string c
  connection_termination bool c
  deregistration_delay string c
  health_check list(object({enabled=bool,healthy_threshold=number,interval=number,matcher=string,path=string,port=string,protocol=string,timeout=number,unhealthy_threshold=number})) c
  id string oc
  lambda_multi_value_headers_enabled bool c
  load_balancer_arns set(string) c
  load_balancing_algorithm_type string c
  load_balancing_anomaly_mitigation string oc
  load_balancing_cross_zone_enabled string c
  name string oc
  port number c
  preserve_client_ip string c
  protocol string c
  protocol_version string c
  proxy_protocol_v2 bool c
  region string oc
  slow_start number c
  stickiness list(object({cookie_duration=number,cookie_name=string,enabled=bool,type=string})) c
  tags map(string) oc
  target_control_port number c
  target_type string c
  vpc_id string c
  timeouts read=20m
)";
constexpr const char* kClassicTable = R"(
  access_logs list(object({bucket=string,bucket_prefix=string,enabled=bool,interval=number})) c
  arn string c
  availability_zones set(string) c
  connection_draining bool c
  connection_draining_timeout number c
  cross_zone_load_balancing bool c
  desync_mitigation_mode string c
  dns_name string c
  health_check list(object({healthy_threshold=number,interval=number,target=string,timeout=number,unhealthy_threshold=number})) c
  id string oc
  idle_timeout number c
  instances set(string) c
  internal bool c
  listener set(object({instance_port=number,instance_protocol=string,lb_port=number,lb_protocol=string,ssl_certificate_id=string})) c
  name string r
  region string oc
  security_groups set(string) c
  source_security_group string c
  source_security_group_id string c
  subnets set(string) c
  tags map(string) oc
  zone_id string c
)";
constexpr const char* kCertificateTable = R"(
  arn string c
  certificate string c
  certificate_chain string c
  domain string oc
  id string oc
  key_types set(string) o
  most_recent bool o
  region string oc
  status string c
  statuses list(string) o
  tags map(string) oc
  types list(string) o
)";

// The ARN of the one object of Elastic Load Balancing v2 that has the configuration's name and tags. `absent` is the
// code of the error that says that none has the name.
Task<bool> find_balanced(Context& c, const Kind& kind, const char* absent, std::string what, std::string& arn) {
  arn = text_at(c.config, "arn");
  if (!arn.empty()) co_return true;
  Json params = Json::object();
  std::string name = text_at(c.config, "name");
  if (!name.empty()) params["Names"] = Json::array({name});
  ApiResult answer = co_await c.backend.batches().share_all(kind.service, kind.operation, params, c.region);
  if (!answer && !is_code(answer.error(), {absent})) co_return c.fail(answer.error(), "finding the " + what);
  std::vector<std::string> arns;
  const Json list = answer ? answer->value(kind.result, Json::array()) : Json::array();
  for (const Json& one : list) {
    const Json wanted = c.config["tags"];
    if (wanted.is_object() && !wanted.empty()) {
      c.state["id"] = one[kind.id];
      bool ok = co_await read_lb_tags(c);
      if (!ok) co_return false;
      if (!has_tags(wanted, c.state["tags_all"])) continue;
    }
    arns.push_back(text_at(one, kind.id));
  }
  c.state.erase("tags_all");
  if (arns.size() != 1)
    co_return c.fail("finding the " + what,
                     arns.empty()
                         ? "nothing matches the name and tags"
                         : std::to_string(arns.size()) + " match; add arguments or filters so that only one matches");
  arn = arns[0];
  co_return true;
}

Task<bool> read_balancer(Context& c) {
  std::string arn, what = "ELBv2 Load Balancer";
  bool ok = co_await find_balanced(c, kBalancers, "LoadBalancerNotFound", what, arn);
  if (!ok) co_return false;
  const ResourceType type = resource_type("aws_lb");
  Json known = one_member("id", arn), balancer;
  // A block that is there is told of whether AWS has something to say in it or not.
  known["subnet_mapping"] = one_block(one_member("subnet_id", Json()));
  for (const char* logs : {"access_logs", "connection_logs", "health_check_logs"})
    known[logs] = one_block(Json::object());
  what = "the ELBv2 Load Balancer " + arn;
  ok = co_await read_as(c, type, known, what, balancer);
  co_return ok;
}

Task<bool> read_target_group(Context& c) {
  std::string arn, what = "ELBv2 Target Group";
  bool ok = co_await find_balanced(c, kTargetGroups, "TargetGroupNotFound", what, arn);
  if (!ok) co_return false;
  const ResourceType type = resource_type("aws_lb_target_group");
  Json known = one_member("id", arn), group;
  known["stickiness"] = one_block(Json::object());
  what = "the ELBv2 Target Group " + arn;
  ok = co_await read_as(c, type, known, what, group);
  co_return ok;
}

Task<bool> read_classic(Context& c) {
  const ResourceType type = resource_type("aws_elb");
  std::string name = text_at(c.config, "name"), what = "the ELB Classic Load Balancer " + name;
  Json known = one_member("id", name), balancer;
  bool ok = co_await read_as(c, type, known, what, balancer);
  co_return ok;
}

// Since when a certificate is valid, or was asked for where it is not issued.
std::string age_of(const Json& certificate) {
  std::string start = text_at(certificate, "NotBefore");
  return start.empty() ? text_at(certificate, "CreatedAt") : start;
}

// The certificates that have all of what the configuration says, with their tags.
Task<bool> list_certificates(Context& c, Json& found) {
  Json params = Json::object();
  const Json states = c.config["statuses"], keys = c.config["key_types"], types = c.config["types"];
  params["CertificateStatuses"] = states.is_array() && !states.empty() ? states : Json::array({"ISSUED"});
  if (keys.is_array() && !keys.empty()) params["Includes"] = one_member("keyTypes", keys);
  ApiResult all = co_await c.backend.batches().share_all("acm", "ListCertificates", params, c.region);
  if (!all) co_return c.fail(all.error(), "finding the ACM Certificate");
  std::string domain = text_at(c.config, "domain");
  found = Json::array();
  for (const Json& summary : all->value("CertificateSummaryList", Json::array())) {
    if (!domain.empty() && text_at(summary, "DomainName") != domain) continue;
    const Json object = one_member("CertificateArn", summary["CertificateArn"]);
    ApiResult answer = co_await c.backend.batches().share("acm", "DescribeCertificate", object, c.region);
    if (!answer) co_return c.fail(answer.error(), "reading an ACM Certificate");
    Json certificate = answer->value("Certificate", Json::object());
    const bool fits =
        !types.is_array() || types.empty() || std::find(types.begin(), types.end(), certificate["Type"]) != types.end();
    if (!fits) continue;
    ApiResult tags = co_await c.backend.batches().share("acm", "ListTagsForCertificate", object, c.region);
    if (!tags) co_return c.fail(tags.error(), "reading the tags of an ACM Certificate");
    certificate["Tags"] = shown_tags(c, tags->value("Tags", Json::array()));
    if (has_tags(c.config["tags"], certificate["Tags"])) found.push_back(std::move(certificate));
  }
  co_return true;
}

Task<bool> read_certificate(Context& c) {
  Json found;
  bool ok = co_await list_certificates(c, found);
  if (!ok) co_return false;
  if (found.empty())
    co_return c.fail("finding the ACM Certificate", "no certificate matches the domain, tags and status");
  if (found.size() > 1 && !flag_at(c.config, "most_recent"))
    co_return c.fail("finding the ACM Certificate",
                     std::to_string(found.size()) + " match. To use the newest, set most_recent = true");
  const Json& newest =
      *std::max_element(found.begin(), found.end(), [](const Json& a, const Json& b) { return age_of(a) < age_of(b); });
  c.state["id"] = c.state["arn"] = newest["CertificateArn"];
  c.state["domain"] = text_at(newest, "DomainName");
  c.state["status"] = text_at(newest, "Status");
  c.state["tags"] = newest["Tags"];
  if (text_at(newest, "Status") == "ISSUED") {
    Json params = one_member("CertificateArn", newest["CertificateArn"]);
    ApiResult text = co_await c.backend.batches().share("acm", "GetCertificate", params, c.region);
    if (!text) co_return c.fail(text.error(), "reading the ACM Certificate");
    c.state["certificate"] = text_at(*text, "Certificate");
    c.state["certificate_chain"] = text_at(*text, "CertificateChain");
  }
  fill_results(c);
  co_return true;
}

}  // namespace

DataSource lb_data() {
  return {"aws_lb", kBalancerTable, read_balancer,
          "elbv2:DescribeCapacityReservation elbv2:DescribeLoadBalancerAttributes elbv2:DescribeLoadBalancers "
          "elbv2:DescribeTags",
          true};
}
DataSource lb_target_group_data() {
  return {"aws_lb_target_group", kTargetGroupTable, read_target_group,
          "elbv2:DescribeTags elbv2:DescribeTargetGroupAttributes elbv2:DescribeTargetGroups", true};
}
DataSource elb_data() {
  return {"aws_elb", kClassicTable, read_classic,
          "ec2:DescribeSecurityGroups elb:DescribeLoadBalancerAttributes elb:DescribeLoadBalancers elb:DescribeTags",
          true};
}
DataSource acm_certificate_data() {
  return {"aws_acm_certificate", kCertificateTable, read_certificate,
          "acm:DescribeCertificate acm:GetCertificate acm:ListCertificates acm:ListTagsForCertificate", true};
}

}  // namespace terrace::aws::types::aws_data_balancers
