"""The platform's node policies are enough for the agent: an etcd node and a worker run with only their roles' policies,
and AWS denies no request."""

import datetime
import json
import os
import re
import tempfile
import unittest

import nodes
import world

import cluster
from polling import until


class NodePoliciesTest(unittest.TestCase):
    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.account = nodes.Account(self.moto)
        self.folder = tempfile.TemporaryDirectory(prefix="terraced-")
        self.addCleanup(self.folder.cleanup)
        iam = self.account.client("iam")
        for role, document in self.policies().items():
            trust = {
                "Version": "2012-10-17",
                "Statement": [
                    {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "ec2.amazonaws.com"}}
                ],
            }
            iam.create_role(RoleName=f"{nodes.CLUSTER}-{role}", AssumeRolePolicyDocument=json.dumps(trust))
            iam.put_role_policy(
                RoleName=f"{nodes.CLUSTER}-{role}", PolicyName="node", PolicyDocument=json.dumps(document)
            )

    def policies(self):
        """Returns the policies that `terrace up iam` creates, by role."""
        moto = world.Moto()
        self.addCleanup(moto.close)
        made = cluster.Cluster(moto.endpoint)
        self.addCleanup(made.close)
        made.terrace("up", "-auto-approve", "iam")
        iam = world.session(moto.endpoint)("iam")
        return {
            role: iam.get_role_policy(RoleName=f"{nodes.CLUSTER}-{role}", PolicyName="node")["PolicyDocument"]
            for role in ("etcd", "worker")
        }

    def tag_image(self, role, image):
        self.account.autoscaling.create_or_update_tags(
            Tags=[
                {
                    "ResourceId": f"{nodes.CLUSTER}-{role}",
                    "ResourceType": "auto-scaling-group",
                    "Key": "LaunchImage",
                    "Value": image,
                    "PropagateAtLaunch": False,
                }
            ]
        )

    def start(self, role, command, image=None):
        """Starts a node with the credentials of the role's instance profile."""
        self.account.make_group(role, 1)
        if image:
            self.tag_image(role, image)
        ((instance, address),) = self.account.instances(role).items()
        node = nodes.Node(self.account, role, instance, address, self.folder.name)
        self.addCleanup(node.close)
        key = self.account.client("sts").assume_role(
            RoleArn=f"arn:aws:iam::{world.ACCOUNT}:role/{nodes.CLUSTER}-{role}", RoleSessionName=instance
        )["Credentials"]
        node.metadata.documents["/latest/meta-data/iam/security-credentials/node"] = json.dumps(
            {
                "Code": "Success",
                "Type": "AWS-HMAC",
                "AccessKeyId": key["AccessKeyId"],
                "SecretAccessKey": key["SecretAccessKey"],
                "Token": key["SessionToken"],
                "Expiration": "2099-01-01T00:00:00Z",
            }
        )
        node.start(command, path=os.environ["PATH"])
        return node

    def test_nothing_is_refused(self):
        image = self.account.client("ec2").describe_images(Owners=["075585003325"])["Images"][0]
        self.account.make_group("admiral", 0)
        self.tag_image("admiral", "ami-0123456789abcdef0")  # withdrawn
        etcd = self.start("etcd", "etcd", image["ImageId"])
        until("the node votes", lambda: nodes.voters(etcd) == {etcd.instance}, 90)
        until("there is a snapshot", lambda: self.account.keys("etcd/snapshots/"))
        worker = self.start("worker", "run")
        until("the worker reaches etcd", worker.healthy)
        self.assertTrue(self.account.object("etcd/initial-cluster"))
        metrics = dict(
            until(
                "the images were read",
                lambda: re.findall(r"(?m)^terraced_image_(\S+) (\S+)$", etcd.page("/metrics")[1]),
            )
        )
        age = datetime.datetime.now(datetime.UTC) - datetime.datetime.fromisoformat(image["CreationDate"])
        self.assertAlmostEqual(float(metrics.pop('age_seconds{group="etcd"}')), age.total_seconds(), delta=600)
        self.assertEqual(metrics, {'available{group="etcd"}': "1", 'available{group="admiral"}': "0"})
        self.assertEqual(self.moto.rules()["refused"], {}, worker.said() + etcd.said())


if __name__ == "__main__":
    unittest.main(verbosity=2)
