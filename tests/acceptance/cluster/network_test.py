"""The zones of a cluster are chosen once, its topology can change under running nodes, and addresses that cannot work
are refused, unless the cluster already has them."""

import ipaddress
import json
import re
import unittest

import cluster
import world

A, B, C, D = (world.REGION + letter for letter in "abcd")
HALVES = '["0.0.0.0/1", "128.0.0.0/1"]'


def position(subnet: dict[str, str]) -> int:
    """Returns which quarter of its tier the subnet is."""
    block = ipaddress.ip_network(subnet["CidrBlock"])
    return int(block.network_address) // block.num_addresses % 4


class Zones(unittest.TestCase):
    def setUp(self) -> None:
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(proxy.close)
        proxy.rewrite = self.without_hidden
        self.hidden: dict[str, tuple[str, ...]] = {}
        self.cluster = cluster.Cluster(proxy.endpoint, stacks=("vpc",))
        self.addCleanup(self.cluster.close)
        self.ec2 = world.session(self.moto.endpoint)("ec2")

    def without_hidden(self, request: world.Request, content: bytes) -> bytes:
        """Leaves zones out of AWS's list of zones, or of its offerings."""
        for zone in self.hidden.get(request.operation, ()):
            content = re.sub(rb"<item>(?:(?!<item>).)*?>%b<.*?</item>" % zone.encode(), b"", content, flags=re.DOTALL)
        return content

    def up(self, *unlisted: str) -> None:
        self.hidden["DescribeAvailabilityZones"] = unlisted
        self.cluster.terrace("up", "-auto-approve", "vpc")

    def assert_no_change(self, *unlisted: str) -> None:
        self.hidden["DescribeAvailabilityZones"] = unlisted
        self.cluster.terrace("plan", "-detailed-exitcode", "vpc")

    def subnets(self) -> list[dict[str, str]]:
        found = self.ec2.describe_subnets(Filters=[{"Name": "tag:Cluster", "Values": ["harbor"]}])["Subnets"]
        return sorted(found, key=position)

    def zones(self) -> list[str]:
        """Returns the zones in the order of their addresses. Each has a subnet of every tier."""
        zones = [subnet["AvailabilityZone"] for subnet in self.subnets()]
        self.assertEqual(zones, [zone for zone in zones[::5] for _ in range(5)])
        return zones[::5]

    def test_they_are_kept_whatever_aws_lists(self) -> None:
        self.up(A)
        self.assertEqual(self.zones(), [B, C, D])
        for unlisted in ((), (C,), (A, B, C, D)):
            self.assert_no_change(*unlisted)

        before = {subnet["SubnetId"] for subnet in self.subnets()}
        self.cluster.set("zone_count", "4")
        self.up(C)
        self.assertEqual(self.zones(), [B, C, D, A])
        self.assertLess(before, {subnet["SubnetId"] for subnet in self.subnets()})

        for subnet in self.subnets()[:5] + self.subnets()[6:10]:
            self.ec2.delete_subnet(SubnetId=subnet["SubnetId"])
        self.up(C)
        self.assertEqual(self.zones(), [B, C, D, A])

    def test_they_offer_the_instance_types(self) -> None:
        self.hidden["DescribeInstanceTypeOfferings"] = (A,)
        self.cluster.set("worker_instance_type", '"t2.micro"')  # the fourth zone lacks it
        self.up()
        self.assertEqual(self.zones(), [B, C])

        self.hidden.clear()
        self.assert_no_change()
        self.cluster.set("zone_count", "4")
        self.up()
        self.assertEqual(self.zones(), [B, C, A])
        self.assert_no_change()


class RunningCluster(cluster.AppliedCase):
    def test_the_nat_gateway_stays_while_a_node_needs_it(self) -> None:
        ec2 = world.session(self.moto.endpoint)("ec2")

        def gateways() -> int:
            return sum(each["State"] == "available" for each in ec2.describe_nat_gateways()["NatGateways"])

        self.moto.watch_nodes()
        self.cluster.set("topology", '"private"')
        self.terrace("up", "-auto-approve", "all")
        self.terrace("roll", "-all", "-auto-approve", "worker")
        self.cluster.set("topology", '"public"')
        self.assertIn("the NAT gateway stays", " ".join(self.terrace("up", "-auto-approve", "all").split()))
        self.terrace("plan", "-detailed-exitcode", "vpc")
        self.assertEqual(gateways(), 1)
        self.terrace("roll", "-all", "-auto-approve", "worker")
        self.terrace("up", "-auto-approve", "vpc")
        self.assertEqual(gateways(), 0)
        self.assertEqual(self.moto.watch_nodes()["losses"], [])

    def test_old_versions_expire_soon_unless_they_are_a_safety_net(self) -> None:
        s3 = world.session(self.moto.endpoint)("s3")
        rules = s3.get_bucket_lifecycle_configuration(Bucket=f"{world.ACCOUNT}-harbor-cloudinit")["Rules"]
        self.assertEqual([rule for rule in rules if rule.get("Expiration", {}).get("Days")], [])
        for days, names in (
            (1, ("snapshots/1.db", "status.json", "machines.json", "apps/status.json", "requests/a", "problems/a")),
            (30, ("cluster.json", "ignition.json", "nodes/i-1.json", "apps/wanted/web.json", "apps/versions/web/1")),
        ):
            for name in names:
                matching = [rule for rule in rules if f"etcd/{name}".startswith(rule["Filter"].get("Prefix", ""))]
                self.assertEqual(min(rule["NoncurrentVersionExpiration"]["NoncurrentDays"] for rule in matching), days)
                self.assertEqual(any("Expiration" in rule for rule in matching), days == 1, name)

    def test_addresses_that_cannot_work_are_refused(self) -> None:
        for name, value, message in (
            ("allow_ssh_cidr", HALVES, "allow_ssh_cidr covers a quarter of the internet"),
            ("allow_ssh_cidr", '["0.0.0.0/3", "64.0.0.0/3"]', "allow_ssh_cidr covers a quarter of the internet"),
            ("flannel_network", "10.10.128.0/20", "flannel_network 10.10.128.0/20 and vpc_cidr 10.10.0.0/16"),
            ("flannel_network", "10.244.0.0/16", "container_network 10.240.0.0/13 and flannel_network"),
            ("flannel_network", "172.16.0.0/12", "and Docker's bridge 172.17.0.0/16"),
            ("container_network", "169.254.0.0/16", "and the metadata service's block"),
        ):
            with self.subTest(name=name, value=value):
                said = self.terrace("plan", f"-var={name}={value}", "-only", "etcd", expect=1)
                self.assertIn(message, " ".join(said.split()))


class Sizes(unittest.TestCase):
    def test_a_new_network_holds_a_thousand_workers_and_an_earlier_one_stays(self) -> None:
        moto = world.Moto()
        self.addCleanup(moto.close)
        values = 'vpc_cidr = "10.10.0.0/18"\nzone_count = 1\n'
        made = cluster.Cluster(moto.endpoint, values, (*cluster.FIVE, "route53", "elb-ci"))
        self.addCleanup(made.close)

        def plan(*words: str, expect: int) -> str:
            return " ".join(made.terrace("plan", "-detailed-exitcode", *words, expect=expect).split())

        self.assertNotIn("Warning", plan("-var=worker_size={ desired = 1000, max = 2000 }", "all", expect=2))
        self.assertIn("hold 2042 nodes", plan("-var=worker_size={ max = 2043 }", "worker", expect=1))

        # An earlier release had small tiers, and none of these conditions.
        earlier = {
            "stacks/vpc/addresses.tf": "length(data.aws_subnets.small.ids) > 0",
            "modules/node-group/main.tf": "local.size_fits",
            "modules/load-balancer/subnets.tf": "length(self.ids) > 0",
        }
        texts = {path: (made.directory / path).read_text() for path in earlier}
        for path, condition in earlier.items():
            (made.directory / path).write_text(texts[path].replace(condition, "true || " + condition))
        made.set("worker_size", "{ max = 20 }")
        made.terrace("up", "-auto-approve", "all")
        for path, text in texts.items():
            (made.directory / path).write_text(text)

        said = plan("all", expect=0)
        self.assertIn("The subnets of worker hold 10 nodes", said)
        self.assertIn("needs subnets of /27 or larger", said)
        for size in ("{ max = 21 }", "{ desired = 11, max = 20 }"):
            self.assertIn("hold 10 nodes", plan(f"-var=worker_size={size}", "-only", "worker", expect=1))
        made.terrace("down", "-auto-approve", "elb-ci")
        self.assertIn("needs subnets of /27 or larger", plan("-only", "elb-ci", expect=1))
        made.set("zone_count", "2")
        made.terrace("up", "-auto-approve", "vpc")
        cidrs = json.loads(made.terrace("-chdir=stacks/vpc", "output", "-json", "subnet_cidrs"))
        self.assertEqual(cidrs["worker"], ["10.10.1.64/28", "10.10.1.80/28"])


class ExistingValues(unittest.TestCase):
    def test_a_cluster_that_has_such_addresses_is_only_warned(self) -> None:
        moto = world.Moto()
        self.addCleanup(moto.close)
        made = cluster.Cluster(moto.endpoint, stacks=("vpc", "s3", "iam", "etcd"))
        self.addCleanup(made.close)
        made.set("vpc_cidr", '"172.17.0.0/16"')
        self.assertIn("vpc_cidr 172.17.0.0/16 overlaps a bridge", made.terrace("plan", "vpc", expect=1))
        made.set("allow_ssh_cidr", HALVES)
        made.set("flannel_network", '"172.17.64.0/20"')

        # An earlier release had none of these conditions.
        conditions = {
            "stacks/vpc/main.tf": "length(self.ids) > 0",
            "stacks/etcd/ssh_addresses.tf": "local.ssh_already_open\n",
            "modules/node-group/main.tf": "local.networks_are_applied\n",
        }
        texts = {path: (made.directory / path).read_text() for path in conditions}
        for path, condition in conditions.items():
            (made.directory / path).write_text(texts[path].replace(condition, "true || " + condition))
        made.terrace("up", "-auto-approve", "all")
        for path, text in texts.items():
            (made.directory / path).write_text(text)

        said = made.terrace("plan", "-json", "-detailed-exitcode", "all")
        self.assertIn("overlaps a bridge", said)
        self.assertIn("Networks must not overlap", said)
        made.set("flannel_network", "null")
        made.set("allow_ssh_cidr", HALVES.replace("]", ', "203.0.113.7/32"]'))
        said = made.terrace("plan", "-json", "-detailed-exitcode", "etcd", expect=2)
        self.assertIn("a quarter of the internet", said)

    def test_flannel_with_fedora_coreos_is_refused_unless_the_cluster_has_both(self) -> None:
        moto = world.Moto()
        self.addCleanup(moto.close)
        values = 'os = "fedora-coreos"\nflannel_network = "10.1.0.0/16"\nbuckets_force_destroy = true\n'
        made = cluster.Cluster(moto.endpoint, values, ("vpc", "s3", "iam", "etcd"))
        self.addCleanup(made.close)
        message = "flannel_network works only with Flatcar"
        for command in ["validate"], ["plan", "all"]:
            self.assertIn(message, made.terrace(*command, expect=1))

        # An earlier release had no such condition.
        file = made.directory / "modules/node-group/flannel.tf"
        text = file.read_text()
        file.write_text(text.replace("= local.flannel_already", "= true || local.flannel_already"))
        made.terrace("up", "-auto-approve", "all")
        file.write_text(text)

        self.assertIn(message, made.terrace("plan", "-json", "-detailed-exitcode", "etcd"))
        for stack in "etcd", "all":
            made.terrace("down", "-auto-approve", stack)


if __name__ == "__main__":
    unittest.main()
