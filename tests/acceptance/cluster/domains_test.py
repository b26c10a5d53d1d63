"""A cluster moves into domains and an account that are in use. The emulator plays the public DNS."""

import json
import re
import unittest
from typing import Any

import cluster
import policy_users
import questions
import world

MAIL = "example.com.", "MX", "10 mail.example.net."
SITE = "example.com.", "A", "203.0.113.9"


class Case(unittest.TestCase):
    def begin(self, *stacks: str, **values: str) -> None:
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.cluster = cluster.Cluster(self.moto.endpoint, "buckets_force_destroy = true\n", (*cluster.FIVE, *stacks))
        self.addCleanup(self.cluster.close)
        self.terrace, self.client = self.cluster.terrace, world.session(self.moto.endpoint)
        self.set(**values)

    def set(self, **values: str) -> None:
        for name, value in values.items():
            self.cluster.set(name, value)

    def say(self, line: str, expect: int = 0) -> str:
        return " ".join(self.terrace(*line.split(), expect=expect).split())


class Domains(Case):
    def setUp(self) -> None:
        self.begin("route53", "https", domain='"example.com"', public_https="true")
        self.route53 = self.client("route53")
        self.outside: dict[str, Any] = {}
        self.publish()

    def publish(self, name: str = "unused.example", kind: str = "A", *values: str) -> None:
        self.outside.setdefault(name.rstrip("."), {})[kind] = values
        self.terrace.environment["TERRACE_DNS_SERVER"] = self.moto.set_public_dns(self.outside)

    def zone_with(self, *records: tuple[str, str, str]) -> str:
        made = self.route53.create_hosted_zone(Name="example.com", CallerReference="old")
        for name, kind, value in records:
            record = {"Name": name, "Type": kind, "TTL": 60, "ResourceRecords": [{"Value": value}]}
            batch = {"Changes": [{"Action": "CREATE", "ResourceRecordSet": record}]}
            self.route53.change_resource_record_sets(HostedZoneId=made["HostedZone"]["Id"], ChangeBatch=batch)
        self.publish("example.com", "NS", *made["DelegationSet"]["NameServers"])
        return str(made["HostedZone"]["Id"].rpartition("/")[2])

    def records(self, zone: str) -> dict[tuple[str, str], Any]:
        found = self.route53.list_resource_record_sets(HostedZoneId=zone)["ResourceRecordSets"]
        return {(each["Name"].replace("\\052", "*"), each["Type"]): each for each in found}

    def balancers(self) -> int:
        return len(self.client("elbv2").describe_load_balancers()["LoadBalancers"])

    def test_a_live_site_moves_and_its_mail_stays(self) -> None:
        zone = self.zone_with(MAIL, SITE, ("www.example.com.", "CNAME", "old.example.net."))
        before = self.records(zone)
        for line in "doctor https", "up -auto-approve https":
            self.assertIn(f'dns_zone = "{zone}"', self.say(line, 1))
        self.assertEqual(self.cluster.states(), {})
        self.set(dns_zone=f'"{zone}"')
        self.say("up -auto-approve https")
        self.assertEqual({key: value for key, value in self.records(zone).items() if key in before}, before)
        self.assertIn(("*.example.com.", "A"), self.records(zone))

        self.set(https_records='["www.example.com"]')
        self.assertIn("www.example.com CNAME old.example.net", self.say("up -auto-approve -only https", 1))
        self.set(https_records='["example.com", "*.example.com"]', more_domains='{ "eu.example.com" = null }')
        self.assertIn("example.com A 203.0.113.9", self.say("up -auto-approve -only https"))
        self.assertIn("AliasTarget", self.records(zone)[SITE[:2]])
        (certificate,) = self.client("acm").list_certificates()["CertificateSummaryList"]
        described = self.client("acm").describe_certificate(CertificateArn=certificate["CertificateArn"])
        self.assertIn("*.eu.example.com", described["Certificate"]["SubjectAlternativeNames"])
        self.say("plan -detailed-exitcode existing")

        self.assertIn("These names stop resolving", self.say("down -auto-approve -force all"))
        del before[SITE[:2]]
        self.assertEqual({key: value for key, value in self.records(zone).items() if key[0][0] != "_"}, before)

    def point(self, zone: str, name: str, kind: str, value: str) -> None:
        record = {"Name": name, "Type": kind, "TTL": 60, "ResourceRecords": [{"Value": value}]}
        batch = {"Changes": [{"Action": "UPSERT", "ResourceRecordSet": record}]}
        self.route53.change_resource_record_sets(HostedZoneId=zone, ChangeBatch=batch)

    def test_a_record_with_a_new_owner_stays(self) -> None:
        zone = self.zone_with()
        self.set(dns_zone='"example.com"')
        self.say("up -auto-approve https")
        self.point(zone, "*.example.com.", "A", "203.0.113.9")
        taken = self.records(zone)
        self.assertIn("*.example.com A 203.0.113.9", self.say("up -auto-approve -only https", 1))
        self.assertIn("203.0.113.9", self.say("plan -destroy https"))
        self.set(https_records='["*.example.com"]')
        self.say("up -auto-approve -only https")
        self.assertNotEqual(self.records(zone), taken)
        ended = questions.answer(self.terrace, "down https", lambda: self.point(zone, "*.example.com.", "A", SITE[2]))
        self.assertEqual((ended, self.records(zone)), ((0, True), taken))

    def test_a_record_whose_update_was_not_saved_is_still_the_clusters(self) -> None:
        self.zone_with()
        self.set(dns_zone='"example.com"')
        self.say("up -auto-approve https")
        path = self.cluster.directory / "stacks/https/terraform.tfstate"
        state = json.loads(path.read_text())
        (record,) = (
            each for each in state["resources"] if each["type"].endswith("_record") and each["name"] == "public"
        )
        record["instances"][0]["attributes"]["alias"][0]["name"] = "earlier.example.net"
        path.write_text(json.dumps(state))
        self.say("up -auto-approve -only https")
        self.say("plan -detailed-exitcode -only https")

    def test_a_delegation_counts_for_its_subtree(self) -> None:
        zone = self.zone_with(("a.b.apps.example.com.", "TXT", '"a"'), ("eu.example.com.", "NS", "ns.example.net"))
        before = self.records(zone)
        self.set(domain='"apps.example.com"', dns_parent_zone='"example.com"')
        self.assertIn("a.b.apps.example.com TXT", self.say("up -auto-approve route53", 1))
        self.set(domain='"apps.eu.example.com"')
        for line in "doctor https", "up -auto-approve route53":
            self.assertIn("ns.example.net", self.say(line, 1))
        self.set(dns_parent_zone="null", dns_zone='"example.com"')
        self.assertIn("ns.example.net", self.say("doctor https", 1))
        self.assertEqual((self.records(zone), self.cluster.states()), (before, {}))

    def test_an_own_zone_keeps_what_is_in_use(self) -> None:
        self.say("up -auto-approve route53")
        self.publish("example.com", "NS", *json.loads(self.terrace("output", "-json", "route53", "name_servers")))
        self.say("up -auto-approve https")
        zone = json.loads(self.terrace("output", "-json", "route53", "public_zone_id"))
        self.set(more_domains='{ "eu.example.com" = null }')
        self.assertNotIn('validation["domain"]', self.say("up -auto-approve -only https"))
        before = self.cluster.states()
        for own in zone, "example.com":
            self.set(dns_zone=f'"{own}"')
            self.assertIn("is the cluster's own", self.say("up -auto-approve https", 1))
        self.set(dns_zone="null")
        ended = questions.answer(self.terrace, "down -force all", lambda: self.point(zone, *MAIL))
        self.assertEqual(ended, (1, True))
        self.assertIn("example.com MX", self.say("down -auto-approve -force all", 1))
        self.assertEqual(self.cluster.states(), before)

    def test_a_record_with_a_new_owner_in_the_own_zone_stops_a_run_before_its_first_change(self) -> None:
        self.zone_with()
        self.set(domain='"apps.example.com"', dns_parent_zone='"example.com"')
        self.say("up -auto-approve https")
        zone = json.loads(self.terrace("output", "-json", "route53", "public_zone_id"))
        self.point(zone, "*.apps.example.com.", "A", "203.0.113.9")
        self.set(https_idle_timeout="99")
        before = self.cluster.states(), self.records(zone)
        self.assertIn("203.0.113.9", self.say("up -auto-approve -only https", 1))
        self.assertEqual((self.cluster.states(), self.records(zone)), before)

    def test_all_records_stay_until_the_new_certificate_is_issued(self) -> None:
        def names() -> set[tuple[str, str]]:
            zones = [each["Id"] for each in self.route53.list_hosted_zones()["HostedZones"]]
            return {key for zone in zones for key in self.records(zone)}

        parent = self.zone_with()
        more = '{ "eu.a.example.com" = null }'
        self.set(domain='"a.example.com"', dns_parent_zone='"example.com"', more_domains=more)
        self.say("up -auto-approve https")
        needed = names()
        self.point(parent, "example.com.", "CAA", '0 issue "letsencrypt.org"')
        self.set(more_domains="{}")
        for domain in "a", "b", "b":
            self.set(domain=f'"{domain}.example.com"')
            self.say("up -auto-approve https", 1)
            self.assertEqual(needed - names(), set())
        self.point(parent, "example.com.", "CAA", '0 issue "amazon.com"')
        policy_users.operator_of(self.terrace, self.moto.endpoint)("up", "-auto-approve", "https")
        self.assertEqual({name for name, _ in names() if name.endswith("a.example.com.")}, set())
        self.say("plan -detailed-exitcode https")

    def test_a_move_through_more_domains_leaves_the_new_names_alone(self) -> None:
        self.zone_with()
        self.set(domain='"a.example.com"', dns_zone='"example.com"', more_domains='{ "b.example.com" = "example.com" }')
        self.say("up -auto-approve https")
        self.set(domain='"b.example.com"', more_domains="{}")
        changed = re.findall(r"aws_route53_record\.(\S+): (?:Creating|Destroying)", self.say("up -auto-approve https"))
        self.assertEqual(sorted(changed), ['public["wildcard"]', 'validation["domain"]'])

    def test_the_policy_covers_a_removed_domain_in_shared_states(self) -> None:
        self.zone_with()
        self.set(dns_zone='"example.com"')
        self.say("up -auto-approve https")
        self.say("backend s3 -auto-approve")
        self.set(domain="null", dns_zone="null", public_https="false")
        policy_users.operator_of(self.terrace, self.moto.endpoint)("up", "-auto-approve", "https")

    def test_a_subdomain_is_delegated_and_a_failed_certificate_is_replaced(self) -> None:
        caa = "example.com.", "CAA", '0 issue "letsencrypt.org"'
        zone = self.zone_with(MAIL, caa)
        self.set(domain='"apps.example.com"', dns_parent_zone='"example.com"')
        self.assertIn('example.com CAA 0 issue "amazon.com"', self.say("up -auto-approve https", 1))
        self.assertEqual(self.balancers(), 0)
        batch = {"Changes": [{"Action": "DELETE", "ResourceRecordSet": self.records(zone)[caa[:2]]}]}
        self.route53.change_resource_record_sets(HostedZoneId=zone, ChangeBatch=batch)
        self.say("up -auto-approve -only https")
        certificates = self.client("acm").list_certificates()["CertificateSummaryList"]
        self.assertEqual([each["Status"] for each in certificates], ["ISSUED"])
        self.assertIn("deletes the public zone apps.example.com", self.say("plan -destroy route53"))

    def test_a_run_stops_until_the_owner_has_acted(self) -> None:
        self.publish("example.com", "NS", "ns.example.net")
        self.set(more_domains='{ "example.org" = "external" }')
        said = self.say("up -auto-approve https", 1)
        self.assertIn("example.com is delegated to ns.example.net", said)
        self.assertEqual(self.balancers(), 0)
        servers = json.loads(self.terrace("output", "-json", "route53", "name_servers"))
        self.assertIn(servers[0], said)
        self.assertEqual(self.client("acm").list_certificates()["CertificateSummaryList"], [], "requested too early")
        self.publish("example.com", "NS", *servers)
        stopped = self.say("up -auto-approve -only https", 1)
        ((name, value),) = set(re.findall(r"(_\S+\.example\.org) CNAME (\S+)", stopped))
        self.publish(name, "CNAME", value)
        self.say("up -auto-approve -only https")
        wildcard = json.loads(self.terrace("output", "-json", "https", "external_records"))[-1].split()
        self.assertIn("*.example.org does not point to", self.say("doctor https"))
        self.publish(*wildcard)
        self.assertIn("*.example.org points to", self.say("doctor https"))

        own = self.client("acm").request_certificate(DomainName="example.com", ValidationMethod="DNS")["CertificateArn"]
        self.client("acm").describe_certificate(CertificateArn=own)
        self.set(https_certificate_arn=f'"{own}"')
        self.say("up -auto-approve -only https")
        left = self.client("acm").list_certificates()["CertificateSummaryList"]
        self.assertEqual([each["CertificateArn"] for each in left], [own])

    def test_invalid_values(self) -> None:
        for name, value in (
            ("dns_zone", '"Example.com."'),
            ("dns_parent_zone", '"example.com"'),
            ("more_domains", '{ "example.org" = null }'),
            ("more_domains", '{ "*.example.org" = "external" }'),
            ("https_records", '["a.b.example.com"]'),
            ("https_certificate_arn", '"arn:aws:acm:eu-west-1:123456789012:certificate/a"'),
            ("https_idle_timeout", "4001"),
        ):
            self.set(**{name: value})
            self.assertRegex(self.say("validate", 1), f"{name} (must|needs)")
            self.set(**{name: "null"})


class Rules(Case):
    def test_the_first_cluster_comes_up_or_a_message_names_the_setting(self) -> None:
        self.begin("admiral")
        policy = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]}
        boundary = self.client("iam").create_policy(PolicyName="b", PolicyDocument=json.dumps(policy))["Policy"]["Arn"]
        rules = {"requires_imdsv2": True, "required_tag": "Team", "required_boundary": boundary}
        self.moto.set_organization(**rules, disk_key="arn:aws:kms:us-west-2:123456789012:key/own")
        said = self.say("doctor worker", 1)
        for setting in "tags in cluster.tfvars", "AWSServiceRoleForAutoScaling":
            self.assertIn(setting, said)
        self.moto.set_organization(**rules)
        self.set(tags='{ Team = "shop" }')
        self.say("doctor worker")
        self.say("up -auto-approve existing", 1)
        self.assertIn("permissions_boundary", self.say("up -auto-approve worker", 1))
        self.set(permissions_boundary=f'"{boundary}"')
        self.say("up -auto-approve existing worker")
        self.say("plan -detailed-exitcode existing")
        self.say("plan -detailed-exitcode all", 2)

    def errors(self) -> list[str]:
        return [
            each["name"] for each in json.loads(self.say("doctor -json", 1))["findings"] if each["level"] == "error"
        ]

    def test_a_region_that_the_organization_denies_is_named_once(self) -> None:
        self.begin("backups", "applications")
        self.moto.set_organization(only_region="us-east-2")
        self.assertEqual(self.errors(), ["region"])
        self.assertIn("other regions", self.say("up -auto-approve worker", 1))
        new = "new ../site -input=false -domain=none -app=shop -region=us-west-2 -allow-ssh-cidr=192.0.2.1/32"
        for line, code in (new, 0), ("-chdir=../site up -auto-approve", 1):
            self.assertEqual(self.say(line, code).count("other regions"), 1, line)
        self.moto.set_organization(only_region=world.REGION)
        self.set(
            backups='{ region = "us-east-2" }', applications='{ shop = { github = "repo:a/b:ref:refs/heads/main" } }'
        )
        self.assertEqual(self.errors(), ["backups", "github"])


if __name__ == "__main__":
    unittest.main()
