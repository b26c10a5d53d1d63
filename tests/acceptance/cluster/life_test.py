"""A cluster's whole life on the emulated AWS: made, looked at, each stack taken away and made again, its key and certificates renewed, its
channel and size changed, its nodes rolled, and taken down, with nothing left by boto3's listing and by the AWS CLI's."""
import json
import os
import pathlib
import subprocess
import sys
import unittest

import cluster
import world

# What the AWS CLI is asked for in the end: a command, and where its answer lists things.
LISTINGS = {
    "ec2 describe-vpcs --filters Name=isDefault,Values=false": "Vpcs[].VpcId",
    "ec2 describe-instances --filters Name=instance-state-name,Values=pending,running": "Reservations[].Instances[].InstanceId",
    "ec2 describe-launch-templates": "LaunchTemplates[].LaunchTemplateId",
    "ec2 describe-key-pairs": "KeyPairs[].KeyName",
    "autoscaling describe-auto-scaling-groups": "AutoScalingGroups[].AutoScalingGroupName",
    "s3api list-buckets": "Buckets[].Name",
    "iam list-roles": "Roles[].RoleName",
    "rds describe-db-instances": "DBInstances[].DBInstanceIdentifier",
    "efs describe-file-systems": "FileSystems[].FileSystemId",
    "elb describe-load-balancers": "LoadBalancerDescriptions[].LoadBalancerName",
    "route53 list-hosted-zones": "HostedZones[].Id",
    "cloudtrail describe-trails": "trailList[].TrailARN",
}


class Life(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.moto = world.Moto()
        cls.addClassCleanup(cls.moto.close)
        cls.before = world.inventory(cls.moto.endpoint)
        cls.cluster = cluster.Cluster(cls.moto.endpoint, cluster.EVERYTHING + cluster.HTTPS + cluster.APPLICATIONS, cluster.ALL)
        cls.addClassCleanup(cls.cluster.close)
        cls.client = staticmethod(world.session(cls.moto.endpoint))

    def terrace(self, *arguments, expect=0):
        return self.cluster.terrace(*arguments, expect=expect)

    def set(self, name, value):
        path = self.cluster.directory / "cluster.tfvars"
        lines = [line for line in path.read_text().splitlines() if not line.startswith(f"{name} ")]
        path.write_text("\n".join([*lines, f"{name} = {value}", ""]))

    def in_step(self):
        self.terrace("plan", "-detailed-exitcode", "all")

    def group(self, role):
        return self.client("autoscaling").describe_auto_scaling_groups(AutoScalingGroupNames=[f"harbor-{role}"])["AutoScalingGroups"][0]

    def aws(self, command, query):
        program = pathlib.Path(sys.executable).with_name("aws")
        done = subprocess.run([program, *command.split(), "--query", query, "--output", "json"], capture_output=True, text=True,
                              env={**world.environment(self.moto.endpoint), "PATH": os.environ["PATH"], "AWS_DEFAULT_REGION": world.REGION}, check=True)
        return json.loads(done.stdout) or []

    def test_a_whole_life(self):
        self.terrace("keys", "create")
        self.terrace("up", "-auto-approve", "all")
        self.in_step()

        # Each stack taken away, with what stands on it, and made again.
        for stack in cluster.ALL:
            self.terrace("down", "-auto-approve", stack)
            self.assertIn("taken down", next(line for line in self.terrace("status").splitlines() if line.split()[:1] == [stack]))
            self.terrace("up", "-auto-approve", "all")
        self.in_step()

        # Another key: the nodes that come get it, from the second version of their template.
        fingerprint = self.client("ec2").describe_key_pairs()["KeyPairs"][0]["KeyFingerprint"]
        self.terrace("keys", "delete", "-auto-approve")
        self.terrace("keys", "create")
        self.terrace("up", "-auto-approve", "all")
        self.assertNotEqual(self.client("ec2").describe_key_pairs()["KeyPairs"][0]["KeyFingerprint"], fingerprint)

        # Another size, and every node replaced.
        self.set("worker_size", "{ min = 1, desired = 3, max = 4 }")
        self.terrace("up", "-auto-approve", "all")
        group = self.group("worker")
        self.assertEqual((group["DesiredCapacity"], len(group["Instances"])), (3, 3))
        self.in_step()
        self.terrace("roll", "-auto-approve", "-all", "worker")
        rolled = self.group("worker")["Instances"]
        self.assertEqual(len(rolled), 3)
        self.assertFalse({each["InstanceId"] for each in group["Instances"]} & {each["InstanceId"] for each in rolled})

        # Another channel: what is launched from now on is its image.
        self.set("update_channel", '"beta"')
        self.terrace("up", "-auto-approve", "all")
        self.in_step()
        version = self.group("worker")["LaunchTemplate"]["Version"]
        templates = self.client("ec2").describe_launch_template_versions(LaunchTemplateName="harbor-worker", Versions=[version])
        self.assertEqual((version, templates["LaunchTemplateVersions"][0]["LaunchTemplateData"]["ImageId"]), ("3", "ami-0f1a7ca4000000003"))
        self.terrace("roll", "-auto-approve", "worker")
        self.assertEqual([each["LaunchTemplate"]["Version"] for each in self.group("worker")["Instances"]], ["3"] * 3)

        self.terrace("keys", "delete", "-auto-approve")
        self.terrace("down", "-auto-approve", "all")
        self.assertEqual(world.inventory(self.moto.endpoint), self.before)
        self.assertEqual({kind: found for kind, found in self.cluster.states().items() if found}, {})
        left = {command: found for command, query in LISTINGS.items() if (found := self.aws(command, query))}
        self.assertEqual(left, {})


if __name__ == "__main__":
    unittest.main()
