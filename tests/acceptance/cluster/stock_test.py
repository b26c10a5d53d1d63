"""Stock Terraform as a referee of the platform and of what terrace wrote: it validates the stacks and reads the states, and the
states hold exactly the attributes that hashicorp/aws would store. Runs where the referee's tools, go and terraform are.

The referee stands in for an older hashicorp/aws, without versions of its schemas: it gets the states without what is newer."""
import json
import os
import pathlib
import re
import subprocess
import unittest

import cluster
import world

TOOLS = pathlib.Path(os.environ["TERRACE_REFEREE"])
STACKS = list(cluster.TWELVE)
NEWER = {"aws_db_instance": ["upgrade_rollout_order"], "aws_launch_template": ["network_performance_options", "secondary_interfaces"], "aws_s3_bucket": ["bucket_namespace"],
         "aws_subnet": ["ipv4_ipam_pool_id", "ipv4_netmask_length", "ipv6_ipam_pool_id", "ipv6_netmask_length"]}


def make_older(path):
    state = json.loads(path.read_text())
    for resource in state["resources"]:
        for instance in resource["instances"]:
            if resource["provider"].endswith('/hashicorp/aws"]'):
                instance["schema_version"] = 0
            for name in NEWER.get(resource["type"], []) if resource["mode"] == "managed" else []:
                instance["attributes"].pop(name)
    path.write_text(json.dumps(state, indent=2))


class StockTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.moto = world.Moto()
        cls.cluster = cluster.Cluster(cls.moto.endpoint, cluster.EVERYTHING, cluster.TWELVE)
        cls.cluster.terrace("apply", "-auto-approve", "all")
        for path in cls.cluster.directory.glob("stacks/*/terraform.tfstate"):
            make_older(path)
        # The referee's schema has no such type.
        balancers = cls.cluster.directory / "modules" / "load-balancer" / "main.tf"
        balancers.write_text(re.sub(r'resource "aws_lb_ssl_negotiation_policy" .*?\n}\n', "", balancers.read_text(), flags=re.DOTALL))

    @classmethod
    def tearDownClass(cls):
        cls.cluster.close()
        cls.moto.close()

    def stock(self, stack, *arguments):
        done = subprocess.run([TOOLS / "stock-terraform" / "stock", *arguments], cwd=self.cluster.directory / "stacks" / stack,
                              capture_output=True, text=True, timeout=300)
        return done.returncode, done.stdout + done.stderr

    def test_stock_terraform_validates_each_stack(self):
        for stack in STACKS:
            with self.subTest(stack=stack):
                code, output = self.stock(stack, "init", "-backend=false", "-input=false", "-no-color")
                self.assertEqual(code, 0, output)
                code, output = self.stock(stack, "validate", "-no-color")
                self.assertEqual(code, 0, output)

    def test_stock_terraform_lists_and_pulls_the_states(self):
        for stack in STACKS:
            with self.subTest(stack=stack):
                code, listed = self.stock(stack, "state", "list")
                self.assertEqual(code, 0, listed)
                ours = world.Terrace(self.cluster.directory / "stacks" / stack, self.cluster.terrace.environment)
                self.assertEqual(listed, ours("state", "list"))

    def test_the_states_hold_what_the_provider_would_store(self):
        states = sorted(str(p) for p in self.cluster.directory.glob("stacks/*/terraform.tfstate"))
        self.assertEqual(len(states), len(STACKS))
        done = subprocess.run([TOOLS / "state-against-schema.py", *states], capture_output=True, text=True)
        print(done.stdout.strip())
        self.assertEqual(done.returncode, 0, done.stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
