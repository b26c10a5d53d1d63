"""Follows "A region is down" of docs/operate/operations.md up to the restore. lab/LostRegion goes on from there."""

import unittest
from typing import Any

import cluster
import world

STACKS = (*cluster.FIVE, "applications", "backups", "https", "rds", "route53")
VALUES = """domain = "apps.example.com"
public_https = true
rds_engines = ["postgres"]
applications = { shop = { database = true, github = "repo:acme/shop:ref:refs/heads/main" } }
"""
OTHER_REGION = "us-east-2"


class LostRegion(unittest.TestCase):
    def setUp(self) -> None:
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.route53 = world.session(self.moto.endpoint)("route53")
        made = self.route53.create_hosted_zone(Name="example.com", CallerReference="the team's")
        self.dns = self.moto.set_public_dns({"example.com": {"NS": made["DelegationSet"]["NameServers"]}})

    def create(self, values: str) -> cluster.Cluster:
        made = cluster.Cluster(self.moto.endpoint, values, STACKS)
        self.addCleanup(made.close)
        made.terrace.environment["TERRACE_DNS_SERVER"] = self.dns
        made.set("backups", f'{{ region = "{OTHER_REGION}" }}')
        return made

    def records(self, zone: str) -> tuple[str, dict[str, Any]]:
        zones = self.route53.list_hosted_zones()["HostedZones"]
        (found,) = (each["Id"] for each in zones if each["Name"] == zone + ".")
        listed = self.route53.list_resource_record_sets(HostedZoneId=found)["ResourceRecordSets"]
        return found, {each["Name"].replace("\\052", "*"): each for each in listed if each["Type"] in ("A", "CNAME")}

    def lose_region(self, setting: str, zone: str) -> None:
        self.create(f"{VALUES}{setting}\n").terrace("up", "-auto-approve", "all")

        new = self.create(VALUES)
        values = new.directory / "cluster.tfvars"
        values.write_text(values.read_text().replace("harbor", "haven"))
        new.set("region", f'"{OTHER_REGION}"')
        new.set("github_provider", "false")
        new.set("dns_zone", f'"{zone}"')
        new.set("https_records", '["apps.example.com", "*.apps.example.com"]')
        zone_id, records = self.records(zone)
        change = {"Action": "DELETE", "ResourceRecordSet": records["postgresdb.apps.example.com."]}
        self.route53.change_resource_record_sets(HostedZoneId=zone_id, ChangeBatch={"Changes": [change]})
        new.terrace("up", "-auto-approve", "all")

        balancer = new.terrace("output", "-raw", "https", "dns_name").strip()
        self.assertIn(OTHER_REGION, balancer)
        for name in "apps.example.com.", "*.apps.example.com.":
            self.assertIn(balancer, self.records(zone)[1][name]["AliasTarget"]["DNSName"])
        new.terrace("apps", "backups", f"-from={world.ACCOUNT}-harbor-backups", "shop")

    def test_the_names_move_within_the_teams_zone(self) -> None:
        self.lose_region('dns_zone = "example.com"', "example.com")

    def test_the_names_move_within_the_old_clusters_zone(self) -> None:
        self.lose_region('dns_parent_zone = "example.com"', "apps.example.com")


if __name__ == "__main__":
    unittest.main()
