"""Cases of answers_test.py: what stands in a VPC beside machines."""
from answers import Case, keeps, objects, tells

DEFAULT = """
resource "aws_vpc" "guarded" {
  cidr_block = "10.21.0.0/16"
}
"""


def place(entry, acl):
    return f"{acl} {entry['RuleNumber']} {entry['Egress']}"


def keeps_kind(mind, asked, _):
    mind[place(asked, asked["NetworkAclId"])] = asked.get("IcmpTypeCode")


def kinds(mind, _, answer):
    for acl in answer["NetworkAcls"]:
        for entry in acl["Entries"]:
            tells("", "IcmpTypeCode")({"IcmpTypeCode": mind.get(place(entry, acl["NetworkAclId"]))}, _, entry)


MESSAGES = {"CreateNetworkAclEntry ReplaceNetworkAclEntry": keeps_kind, "DescribeNetworkAcls": kinds}


def message(way, kind, code):
    return f"""
      {way} {{
        rule_no    = 100
        action     = "allow"
        protocol   = "1"
        cidr_block = "0.0.0.0/0"
        from_port  = 0
        to_port    = 0
        icmp_type  = {kind}
        icmp_code  = {code}
      }}"""


def logged(*arguments):
    return "\n".join(["log_destination_type = \"s3\"", "log_destination = \"arn:aws:s3:::bucket\"", *arguments])


def settling(answers):
    """An association takes a while, which the answer of each change and the next look at the table say."""
    def rule(mind, _, answer):
        mind["looks"] = mind.get("looks", 0) + 1
        for state in objects(answer, answers):
            state["State"] = "associating" if mind["looks"] % 3 else "associated"
    return rule


CASES = {
    "a network ACL tells messages apart": Case(
        "aws_network_acl", body="vpc_id = local.vpc",
        steps=[(message("ingress", 8, 0) + message("egress", 3, 4),
                {"CreateNetworkAclEntry": [{"Egress": False, "Protocol": "1", "PortRange": None, "IcmpTypeCode": {"Type": 8, "Code": 0}},
                                           {"Egress": True, "IcmpTypeCode": {"Type": 3, "Code": 4}}]}),
               (message("ingress", 8, -1) + message("egress", 3, 4),
                {"ReplaceNetworkAclEntry": {"Egress": False, "IcmpTypeCode": {"Type": 8, "Code": -1}}, "CreateNetworkAclEntry": None,
                 "DeleteNetworkAclEntry": None})],
        rules=MESSAGES),
    "a default network ACL tells messages apart": Case(
        "aws_default_network_acl", beside=DEFAULT, body="default_network_acl_id = aws_vpc.guarded.default_network_acl_id",
        steps=[(message("ingress", 8, 0) + message("egress", 3, 4), {"ReplaceNetworkAclEntry": {"IcmpTypeCode": {"Type": 8, "Code": 0}}}),
               (message("ingress", 8, 0) + message("egress", 11, 0), {"ReplaceNetworkAclEntry": {"Egress": True, "IcmpTypeCode": {"Type": 11}}})],
        rules=MESSAGES),
    "a rule of a network ACL is for one message": Case(
        "aws_network_acl_rule", beside='resource "aws_network_acl" "here" {\nvpc_id = local.vpc\n}',
        body="""
          network_acl_id  = aws_network_acl.here.id
          rule_number     = 100
          rule_action     = "allow"
          protocol        = "ipv6-icmp"
          ipv6_cidr_block = "::/0\"""",
        steps=[("icmp_type = 128\nicmp_code = 0", {"CreateNetworkAclEntry": {"Protocol": "58", "IcmpTypeCode": {"Type": 128, "Code": 0}}}),
               ("icmp_type = 1\nicmp_code = 4", {"DeleteNetworkAclEntry": {}, "CreateNetworkAclEntry": {"IcmpTypeCode": {"Type": 1, "Code": 4}}})],
        rules=MESSAGES, import_id="{network_acl_id}:{rule_number}:ipv6-icmp:{egress}"),
    "addresses are leased for an hour": Case(
        "aws_vpc_dhcp_options",
        steps=[('ipv6_address_preferred_lease_time = "3600"',
                {"CreateDhcpOptions": {"DhcpConfigurations": [{"Key": "ipv6-address-preferred-lease-time", "Values": ["3600"]}]}}),
               ("ipv6_address_preferred_lease_time = 7200", {"DeleteDhcpOptions": {}})],
        rules={"CreateDhcpOptions": keeps("DhcpConfigurations"),
               "DescribeDhcpOptions": lambda mind, _, answer: [options.update(DhcpConfigurations=[
                   {"Key": each["Key"], "Values": [{"Value": value} for value in each["Values"]]} for each in mind["DhcpConfigurations"]])
                   for options in answer["DhcpOptions"]]}),
    "a flow log is cut by the hour": Case(
        "aws_flow_log",
        steps=[(logged('vpc_id = local.vpc\ntraffic_type = "ALL"\ndestination_options {\nfile_format = "parquet"\nper_hour_partition = true\n}'),
                {"CreateFlowLogs": {"ResourceType": "VPC", "ResourceIds": ["@vpc"], "TrafficType": "ALL", "DestinationOptions": {
                    "FileFormat": "parquet", "PerHourPartition": True, "HiveCompatiblePartitions": False}}}),
               (logged('eni_id = local.interface\ntraffic_type = "ACCEPT"\ndeliver_cross_account_role = local.role',
                       "destination_options {\nhive_compatible_partitions = true\n}"),
                {"CreateFlowLogs": {"ResourceType": "NetworkInterface", "DeliverCrossAccountRole": "@role", "DestinationOptions": {
                    "FileFormat": "plain-text", "HiveCompatiblePartitions": True}}}),
               (logged('transit_gateway_id = "tgw-0123456789abcdef0"\nmax_aggregation_interval = 60'),
                {"CreateFlowLogs": {"ResourceType": "TransitGateway", "TrafficType": None, "MaxAggregationInterval": 60}}),
               (logged('transit_gateway_attachment_id = "tgw-attach-0123456789abcdef0"\nmax_aggregation_interval = 60'),
                {"CreateFlowLogs": {"ResourceType": "TransitGatewayAttachment"}}),
               (logged('regional_nat_gateway_id = "nat-0123456789abcdef0"\ntraffic_type = "REJECT"'),
                {"CreateFlowLogs": {"ResourceType": "RegionalNatGateway", "TrafficType": "REJECT"}})],
        rules={"CreateFlowLogs": lambda mind, asked, _: mind.update(
                   DestinationOptions=asked.get("DestinationOptions"), DeliverCrossAccountRole=asked.get("DeliverCrossAccountRole")),
               "DescribeFlowLogs": tells("FlowLogs", "DestinationOptions", "DeliverCrossAccountRole")}),
    "a subnet's table takes a while": Case(
        "aws_route_table_association", body="subnet_id = local.subnet_c",
        steps=[("route_table_id = local.table", {"AssociateRouteTable": {"SubnetId": "@subnet_c"}})],
        rules={"AssociateRouteTable": settling("AssociationState"), "DescribeRouteTables": settling("RouteTables.Associations.AssociationState")},
        drifts=False, import_id="{subnet_id}/{route_table_id}"),
}
