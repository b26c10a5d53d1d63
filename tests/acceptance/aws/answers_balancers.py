"""Cases of answers_test.py: load balancers and what belongs to them."""
from answers import Case, Refused, in_order, keeps, tells


def without_health_check_logs(asked):
    asked["Attributes"] = [each for each in asked["Attributes"] if not each["Key"].startswith("health_check_logs")] or [
        {"Key": "deletion_protection.enabled", "Value": "false"}]


def keeps_attributes(mind, asked, _):
    mind.setdefault("Attributes", {}).update({each["Key"]: each["Value"] for each in asked["Attributes"]})


USUAL = {"client_keep_alive.seconds": "3600", "idle_timeout.timeout_seconds": "60", "routing.http2.enabled": "true",
         "routing.http.desync_mitigation_mode": "defensive", "routing.http.xff_header_processing.mode": "append",
         "dns_record.client_routing_policy": "any_availability_zone"}


def tells_attributes(mind, _, answer):
    answer["Attributes"] = [{"Key": key, "Value": value} for key, value in (
        USUAL | {each["Key"]: each["Value"] for each in answer["Attributes"]} | mind.get("Attributes", {})).items()]


def keeps_pools(mind, asked, _):
    mind["IpamPools"] = asked.get("IpamPools", {})


def keeps_capacity(mind, asked, _):
    mind["MinimumLoadBalancerCapacity"] = asked.get("MinimumLoadBalancerCapacity", {})


def reserved(mind, _, answer):
    answer["CapacityReservationState"] = [{"State": {"Code": "provisioned"}, "AvailabilityZone": "us-west-2a"}]
    if mind.get("MinimumLoadBalancerCapacity"):
        answer["MinimumLoadBalancerCapacity"] = mind["MinimumLoadBalancerCapacity"]


def logs(prefix):
    return f'health_check_logs {{\nbucket = local.bucket\nenabled = true\nprefix = "{prefix}"\n}}'


def pool(letter):
    return f'ipam_pools {{\nipv4_ipam_pool_id = "ipam-pool-{letter}"\n}}'


def capacity(units):
    return f"minimum_load_balancer_capacity {{\ncapacity_units = {units}\n}}"


def network_addresses(mind, _, answer):
    for balancer in answer["LoadBalancers"]:
        for zone in balancer["AvailabilityZones"]:
            zone["LoadBalancerAddresses"] = [{"IPv6Address": each["IPv6Address"]} for each in mind["SubnetMappings"]
                                             if each["SubnetId"] == zone["SubnetId"] and "IPv6Address" in each]


def client_certificates(arguments):
    return f"mutual_authentication {{\n{arguments}\n}}"


def with_token(issuer):
    return f"""
      default_action {{
        type  = "jwt-validation"
        order = 1

        jwt_validation {{
          issuer        = "https://{issuer}"
          jwks_endpoint = "https://{issuer}/keys"

          additional_claim {{
            name   = "scope"
            format = "space-separated-values"
            values = ["read"]
          }}
        }}
      }}"""


def refuses(message, *members):
    """A request that has these members, or any."""
    def spare(asked):
        if not members or set(members) & set(asked):
            raise Refused("ValidationError", message)
    return spare


def registered(asked):
    return [{"Target": {"Port": 80} | each, "TargetHealth": {"State": "initial"}} for each in asked["Targets"]]


def registers(mind, asked, _):
    mind["TargetHealthDescriptions"] = mind.get("TargetHealthDescriptions", []) + registered(asked)


def deregisters(mind, asked, _):
    mind["TargetHealthDescriptions"] = [each for each in mind["TargetHealthDescriptions"] if each not in registered(asked)]


def rewrites(kind, block, before, after):
    return f"""
      transform {{
        type = "{kind}"

        {block} {{
          rewrite {{
            regex   = "{before}"
            replace = "{after}"
          }}
        }}
      }}"""


def with_values(asked):
    for condition in asked["Conditions"]:
        condition.update(Field="path-pattern", PathPatternConfig={"Values": ["/"]})


def transformed(mind, asked, _):
    mind["Conditions"] = asked["Conditions"]
    if asked.get("Transforms") or asked.get("ResetTransforms"):
        mind["Transforms"] = asked.get("Transforms", [])


FORWARD = 'default_action {\ntype = "forward"\ntarget_group_arn = local.targets\n}'
TRUST = "arn:aws:elasticloadbalancing:us-west-2:123456789012:truststore/partners/0123456789abcdef"

CASES = {
    "a balancer has addresses and capacity reserved": Case(
        "aws_lb", body='name = "reserved"\nsubnets = [local.subnet_a, local.subnet_b]\ncustomer_owned_ipv4_pool = "ipv4pool-coip-1"',
        steps=[(logs("one") + "\n" + pool("a") + "\n" + capacity(100),
                {"CreateLoadBalancer": {"IpamPools": {"Ipv4IpamPoolId": "ipam-pool-a"}, "CustomerOwnedIpv4Pool": "ipv4pool-coip-1"},
                 "ModifyCapacityReservation": {"MinimumLoadBalancerCapacity": {"CapacityUnits": 100}}}),
               (logs("two") + "\n" + pool("b") + "\n" + capacity(200),
                {"ModifyIpPools": {"IpamPools": {"Ipv4IpamPoolId": "ipam-pool-b"}},
                 "ModifyCapacityReservation": {"MinimumLoadBalancerCapacity": {"CapacityUnits": 200}}}),
               (logs("two").replace("enabled = true", "enabled = false"),
                {"ModifyIpPools": {"RemoveIpamPools": ["ipv4"]}, "ModifyCapacityReservation": {"ResetCapacityReservation": True},
                 "ModifyLoadBalancerAttributes": {"Attributes": [{"Key": "health_check_logs.s3.enabled", "Value": "false"}]}})],
        lacking="ModifyIpPools ModifyCapacityReservation DescribeCapacityReservation",
        spares={"ModifyLoadBalancerAttributes": without_health_check_logs},
        rules={"CreateLoadBalancer": lambda mind, asked, _: (keeps_pools(mind, asked, _), keeps("CustomerOwnedIpv4Pool")(mind, asked, _)),
               "ModifyIpPools": keeps_pools, "ModifyCapacityReservation": keeps_capacity, "DescribeCapacityReservation": reserved,
               "ModifyLoadBalancerAttributes": keeps_attributes, "DescribeLoadBalancerAttributes": tells_attributes,
               "DescribeLoadBalancers": tells("LoadBalancers", "IpamPools", "CustomerOwnedIpv4Pool")},
        not_told=("health_check_logs",)),
    "a network balancer has addresses of its own": Case(
        "aws_lb", body="""
          name               = "addressed"
          load_balancer_type = "network"
          ip_address_type    = "dualstack"
          security_groups    = [local.group]

          subnet_mapping {
            subnet_id    = local.subnet_a
            ipv6_address = "2600:1f14::a"
          }""",
        steps=[('enforce_security_group_inbound_rules_on_private_link_traffic = "on"\nsecondary_ips_auto_assigned_per_subnet = 1',
                {"CreateLoadBalancer": {"SubnetMappings": [{"SubnetId": "@subnet_a", "IPv6Address": "2600:1f14::a"}]},
                 "SetSecurityGroups": {"SecurityGroups": ["@group"], "EnforceSecurityGroupInboundRulesOnPrivateLinkTraffic": "on"}}),
               ('enforce_security_group_inbound_rules_on_private_link_traffic = "off"\nsecondary_ips_auto_assigned_per_subnet = 2',
                {"ModifyLoadBalancerAttributes": {"Attributes": [{"Key": "secondary_ips.auto_assigned.per_subnet", "Value": "2"}]},
                 "SetSecurityGroups": {"SecurityGroups": ["@group"], "EnforceSecurityGroupInboundRulesOnPrivateLinkTraffic": "off"}}),
               ('enforce_security_group_inbound_rules_on_private_link_traffic = "off"\nsecondary_ips_auto_assigned_per_subnet = 1',
                {"CreateLoadBalancer": {"Name": "addressed"}})],
        rules={"DescribeLoadBalancerAttributes": tells_attributes, "CreateLoadBalancer": keeps("SubnetMappings"),
               "SetSecurityGroups": keeps("EnforceSecurityGroupInboundRulesOnPrivateLinkTraffic"),
               "DescribeLoadBalancers": lambda mind, _, answer: (
                   network_addresses(mind, _, answer),
                   tells("LoadBalancers", "EnforceSecurityGroupInboundRulesOnPrivateLinkTraffic")(mind, _, answer))},
        not_told=("subnet_mapping",)),
    "a listener asks for its clients' certificates": Case(
        "aws_lb_listener", body=f'load_balancer_arn = local.balancer\nport = 443\nprotocol = "HTTPS"\ncertificate_arn = local.certificate\n{FORWARD}',
        steps=[(client_certificates(f'mode = "verify"\ntrust_store_arn = "{TRUST}"\nignore_client_certificate_expiry = true\n'
                                    'advertise_trust_store_ca_names = "on"'),
                {"CreateListener": {"MutualAuthentication": {"Mode": "verify", "TrustStoreArn": TRUST, "IgnoreClientCertificateExpiry": True,
                                                             "AdvertiseTrustStoreCaNames": "on"}}}),
               (client_certificates('mode = "passthrough"'), {"ModifyListener": {"MutualAuthentication": {"Mode": "passthrough"}}}),
               ("", {"ModifyListener": {"MutualAuthentication": {"Mode": "off"}}})],
        drifts=False,
        rules={"CreateListener ModifyListener": keeps("MutualAuthentication"), "DescribeListeners": tells("Listeners", "MutualAuthentication")}),
    "a listener looks at tokens": Case(
        "aws_lb_listener",
        body='load_balancer_arn = local.balancer\nport = 444\ncertificate_arn = local.certificate\nrouting_http_response_server_enabled = false',
        steps=[(with_token("one.example.com") + "\n" + FORWARD, {
                   "ModifyListenerAttributes": {"Attributes": [{"Key": "routing.http.response.server.enabled", "Value": "false"}]},
                   "CreateListener": {"Protocol": "HTTPS", "DefaultActions": [
                   {"Type": "jwt-validation", "JwtValidationConfig": {
                       "Issuer": "https://one.example.com", "JwksEndpoint": "https://one.example.com/keys",
                       "AdditionalClaims": [{"Name": "scope", "Format": "space-separated-values", "Values": ["read"]}]}},
                   {"Type": "forward", "TargetGroupArn": "@targets"}]}}),
               (with_token("two.example.com") + "\n" + FORWARD, {"ModifyListener": {"DefaultActions": [
                   {"Type": "jwt-validation", "JwtValidationConfig": {"Issuer": "https://two.example.com"}}, {"Type": "forward"}]}})],
        spares={"CreateListener ModifyListener": lambda asked: asked.update(DefaultActions=asked["DefaultActions"][1:])},
        rules={"CreateListener ModifyListener": lambda mind, asked, _: mind.update(DefaultActions=[
                   {"Order": order} | action for order, action in enumerate(asked["DefaultActions"], 1)]),
               "DescribeListeners": tells("Listeners", "DefaultActions")}),
    "a listener says no more than AWS takes": Case(
        "aws_lb_listener", steps=[("""
          load_balancer_arn        = local.network_balancer
          port                     = 443
          protocol                 = "tls"
          certificate_arn          = local.certificate
          tcp_idle_timeout_seconds = 600
          tags                     = { Team = "build" }

          default_action {
            type             = "forward"
            target_group_arn = local.targets

            redirect {
              status_code = "HTTP_301"
            }
          }""", {"CreateListener": {"Protocol": "TLS", "DefaultActions": [{"TargetGroupArn": "@targets", "RedirectConfig": None}]},
                 "AddTags": {"Tags": [{"Key": "Team", "Value": "build"}]}})],
        spares={"CreateListener": refuses("You cannot specify tags on creation of this listener", "Tags"),
                "DescribeListenerAttributes ModifyListenerAttributes": refuses("A listener of TLS has no attributes")},
        not_told=("default_action",)),
    "a listener closes idle streams": Case(
        "aws_lb_listener", body=f'load_balancer_arn = local.network_balancer\nport = 5432\nprotocol = "TCP"\n{FORWARD}',
        steps=[("tcp_idle_timeout_seconds = 600", {"ModifyListenerAttributes": {"Attributes": [{"Key": "tcp.idle_timeout.seconds", "Value": "600"}]}}),
               ("tcp_idle_timeout_seconds = 700", {"ModifyListenerAttributes": {"Attributes": [{"Key": "tcp.idle_timeout.seconds", "Value": "700"}]}})]),
    "targets are controlled on a port of their own": Case(
        "aws_lb_target_group", steps=[('name = "controlled"\nport = 80\nprotocol = "HTTP"\nvpc_id = local.vpc\ntarget_control_port = 3000',
                                       {"CreateTargetGroup": {"TargetControlPort": 3000}})],
        rules={"CreateTargetGroup": keeps("TargetControlPort"), "DescribeTargetGroups": tells("TargetGroups", "TargetControlPort")},
        not_told=("health_check",)),
    "a classic balancer stops draining": Case(
        "aws_elb", body='name = "draining"\nsubnets = [local.subnet_a]\nlistener {\nlb_port = 80\nlb_protocol = "http"\ninstance_port = 80\ninstance_protocol = "http"\n}',
        steps=[("connection_draining = true\nconnection_draining_timeout = 60",
                {"ModifyLoadBalancerAttributes": {"LoadBalancerAttributes": {"ConnectionDraining": {"Enabled": True, "Timeout": 60}}}}),
               ("", {"ModifyLoadBalancerAttributes": {"LoadBalancerAttributes": {"ConnectionDraining": {"Enabled": False}}}})],
        rules={"DescribeLoadBalancerAttributes": lambda _, __, answer: answer["LoadBalancerAttributes"][
            "ConnectionDraining"].setdefault("Timeout", 300)}),
    "a classic listener speaks another protocol with its instances": Case(
        "aws_elb", steps=[("""
          name    = "translating"
          subnets = [local.subnet_a]

          listener {
            lb_port            = 443
            lb_protocol        = "ssl"
            instance_port      = 8080
            instance_protocol  = "tcp"
            ssl_certificate_id = local.certificate
          }""", {"CreateLoadBalancer": {"Listeners": [{"Protocol": "ssl", "InstanceProtocol": "tcp", "SSLCertificateId": "@certificate"}]}})],
        rules={"DescribeLoadBalancers": lambda _, __, answer: [
            balancer.update(CanonicalHostedZoneNameID="Z1H1FL5HABSF5") for balancer in answer["LoadBalancerDescriptions"]]},
        shows={"zone_id": "Z1H1FL5HABSF5"}),
    "a classic balancer has instances and writes down who came": Case(
        "aws_elb", body='name_prefix = "log-"\ninternal = true\nsubnets = [local.subnet_a]\nlistener {\nlb_port = 80\nlb_protocol = "http"\ninstance_port = 80\ninstance_protocol = "http"\n}',
        steps=[('instances = [local.instance]\ndesync_mitigation_mode = "monitor"\naccess_logs {\nbucket = local.bucket\nenabled = true\ninterval = 5\n}',
                {"CreateLoadBalancer": {"Scheme": "internal"}, "RegisterInstancesWithLoadBalancer": {"Instances": [{"InstanceId": "@instance"}]},
                 "ModifyLoadBalancerAttributes": {"LoadBalancerAttributes": {"AccessLog": {"Enabled": True, "S3BucketName": "bucket",
                     "EmitInterval": 5}}}}),
               ('instances = []\naccess_logs {\nbucket = local.bucket\nbucket_prefix = "elb"\n}',
                {"DeregisterInstancesFromLoadBalancer": {"Instances": [{"InstanceId": "@instance"}]},
                 "ModifyLoadBalancerAttributes": {"LoadBalancerAttributes": {"AccessLog": {"S3BucketPrefix": "elb", "EmitInterval": 60}}}})],
        not_told=("name_prefix",)),
    "a classic balancer moves to other subnets": Case(
        "aws_elb", body='name = "moving"\nlistener {\nlb_port = 80\nlb_protocol = "HTTP"\ninstance_port = 80\ninstance_protocol = "HTTP"\n}',
        steps=[("subnets = [local.subnet_a, local.subnet_b]", {"CreateLoadBalancer": {"Listeners": [{"Protocol": "http"}]}}),
               ("subnets = [local.subnet_b, local.subnet_c]",
                {"DetachLoadBalancerFromSubnets": {"Subnets": ["@subnet_a"]}, "AttachLoadBalancerToSubnets": {"Subnets": ["@subnet_c"]}}),
               ("subnets = [local.subnet_a]", {"CreateLoadBalancer": {"Subnets": ["@subnet_a"]}})],
        spares=in_order("DetachLoadBalancerFromSubnets", "AttachLoadBalancerToSubnets")),
    "a classic balancer reaches another zone": Case(
        "aws_elb", body='name = "zoned"\nlistener {\nlb_port = 80\nlb_protocol = "http"\ninstance_port = 80\ninstance_protocol = "http"\n}',
        steps=[('availability_zones = ["us-west-2a"]', {"CreateLoadBalancer": {"AvailabilityZones": ["us-west-2a"]}}),
               ('availability_zones = ["us-west-2a", "us-west-2b"]',
                {"EnableAvailabilityZonesForLoadBalancer": {"AvailabilityZones": ["us-west-2b"]}})],
        lacking="EnableAvailabilityZonesForLoadBalancer",
        rules={"CreateLoadBalancer": keeps("AvailabilityZones"),
               "EnableAvailabilityZonesForLoadBalancer": lambda mind, asked, _: mind.update(AvailabilityZones=mind["AvailabilityZones"] + asked["AvailabilityZones"]),
               "DescribeLoadBalancers": tells("LoadBalancerDescriptions", "AvailabilityZones", "Subnets")}),
    "a rule rewrites what it forwards": Case(
        "aws_lb_listener_rule", beside=f'resource "aws_lb_listener" "beside" {{\nload_balancer_arn = local.balancer\nport = 8081\n{FORWARD}\n}}',
        body="""
          listener_arn = aws_lb_listener.beside.arn

          condition {
            path_pattern {
              regex_values = ["^/api/.*$"]
            }
          }

          condition {
            host_header {
              regex_values = ["^api[0-9]*.example.com$"]
            }
          }

          condition {
            http_header {
              http_header_name = "Accept"
              regex_values     = ["json$"]
            }
          }
""" + FORWARD.replace("default_action", "action"),
        steps=[(rewrites("url-rewrite", "url_rewrite_config", "^/api/(.*)$", "/$1"),
                {"CreateRule": {"Transforms": [{"Type": "url-rewrite", "UrlRewriteConfig": {"Rewrites": [{"Regex": "^/api/(.*)$", "Replace": "/$1"}]}}]}}),
               (rewrites("host-header-rewrite", "host_header_rewrite_config", "^api", "web"),
                {"ModifyRule": {"Transforms": [{"Type": "host-header-rewrite", "HostHeaderRewriteConfig": {"Rewrites": [{"Regex": "^api"}]}}]}}),
               ("", {"ModifyRule": {"ResetTransforms": True}})],
        spares={"CreateRule ModifyRule": with_values},
        rules={"CreateRule ModifyRule": transformed, "DescribeRules": tells("Rules", "Conditions", "Transforms")}),
    "a rule looks at tokens": Case(
        "aws_lb_listener_rule", beside=f'resource "aws_lb_listener" "beside" {{\nload_balancer_arn = local.balancer\nport = 8082\n{FORWARD}\n}}',
        body="listener_arn = aws_lb_listener.beside.arn\npriority = 7\ncondition {\nhost_header {\nvalues = [\"api.example.com\"]\n}\n}",
        steps=[((with_token("one.example.com") + "\n" + FORWARD).replace("default_action", "action"),
                {"CreateRule": {"Priority": 7, "Actions": [{"Type": "jwt-validation", "JwtValidationConfig": {"Issuer": "https://one.example.com"}},
                                                           {"Type": "forward", "TargetGroupArn": "@targets"}]}}),
               ((with_token("two.example.com") + "\n" + FORWARD).replace("default_action", "action"),
                {"ModifyRule": {"Actions": [{"Type": "jwt-validation", "JwtValidationConfig": {"Issuer": "https://two.example.com"}}, {"Type": "forward"}]}})],
        spares={"CreateRule ModifyRule": lambda asked: asked.update(Actions=asked["Actions"][1:])},
        rules={"CreateRule ModifyRule": lambda mind, asked, _: mind.update(Actions=[
                   {"Order": order} | action for order, action in enumerate(asked["Actions"], 1)]),
               "DescribeRules": tells("Rules", "Actions")}),
    "a target is asked on several ports": Case(
        "aws_lb_target_group_attachment", body="target_group_arn = local.targets\ntarget_id = local.instance",
        steps=[("", {"RegisterTargets": {"Targets": [{"Id": "@instance", "Port": None}]}}),
               ("port = 9090", {"RegisterTargets": {"Targets": [{"Id": "@instance", "Port": 9090}]},
                                "DeregisterTargets": {"Targets": [{"Id": "@instance", "Port": None}]}})],
        rules={"RegisterTargets": registers, "DeregisterTargets": deregisters, "DescribeTargetHealth": tells("", "TargetHealthDescriptions")},
        import_id="{target_group_arn},{target_id},{port}", not_told=("id",)),
}
