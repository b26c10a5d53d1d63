"""Each stack broken on purpose, as it happens on AWS: a quota, a name taken, a permission denied, a machine that nobody has free, what was
deleted by hand, what is not empty. Every message says what to do; that done, the same command goes on. What the emulated AWS can't refuse
a proxy refuses, in the words that AWS documents."""
import contextlib
import json
import unittest

import cluster
import world


def refusal(request, code, message, status=400):
    """An error as the request's service words it."""
    if request.body.startswith(b"{"):
        return status, json.dumps({"__type": code, "message": message}).encode()
    error = f"<Error><Type>Sender</Type><Code>{code}</Code><Message>{message}</Message></Error>"
    return status, f"<Response><Errors>{error}</Errors>{error}<RequestID>from-the-proxy</RequestID></Response>".encode()


class BrokenTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.moto = world.Moto()
        cls.addClassCleanup(cls.moto.close)
        cls.proxy = world.Proxy(cls.moto.endpoint)
        cls.addClassCleanup(cls.proxy.close)
        cls.cluster = cluster.Cluster(cls.proxy.endpoint, cluster.EVERYTHING.replace("buckets_force_destroy   = true", ""), cluster.ALL)
        cls.addClassCleanup(cls.cluster.close)
        cls.client = staticmethod(world.session(cls.moto.endpoint))

    def fails(self, *command, words):
        """The command ends with 1 and says `words`, whatever its line breaks."""
        output = " ".join(self.cluster.terrace(*command, expect=1).replace("│", " ").split())
        for word in words:
            self.assertIn(word, output)

    @contextlib.contextmanager
    def refused(self, operation, *answer):
        self.proxy.before = lambda _, request: refusal(request, *answer) if request.operation == operation else None
        try:
            yield
        finally:
            self.proxy.before = None

    def up(self, stack):
        self.cluster.terrace("up", "-auto-approve", stack)

    def breaks(self, stack, words):
        self.fails("up", "-auto-approve", "-only", stack, words=words)

    def test_every_stack(self):
        with self.refused("CreateVpc", "VpcLimitExceeded", "The maximum number of VPCs has been reached."):
            self.breaks("vpc", ["VpcLimitExceeded", "Service Quotas", "run the same command again to continue",
                                ". creating EC2 VPC: VpcLimitExceeded All changes"])
        state = self.cluster.directory / "stacks" / "vpc" / "terraform.tfstate"
        old = state.read_bytes()
        self.up("vpc")

        # Somebody restores a state from before the network was there.
        newest, vpc = state.read_bytes(), self.cluster.terrace("vpc-id").strip()
        state.write_bytes(old)
        before = self.moto.objects()
        self.breaks("vpc", ["objects that already exist", "terraform.tfstate.backup",
                            "terrace import vpc", f"aws_vpc.this ({vpc})"])
        self.assertEqual(self.moto.objects(), before)
        state.write_bytes(newest)

        bucket = f"{world.ACCOUNT}-harbor-logs"
        stranger = self.client.__wrapped__("s3")
        stranger.meta.events.register("before-send.s3.*", lambda request, **_: request.headers.update({"x-moto-account-id": "210987654321"}))
        stranger.create_bucket(Bucket=bucket, CreateBucketConfiguration={"LocationConstraint": world.REGION})
        self.breaks("s3", ["BucketAlreadyExists", "another account has this one", "another cluster_name"])
        stranger.delete_bucket(Bucket=bucket)
        self.up("s3")

        with self.refused("CreateRole", "AccessDenied", "User: arn:aws:iam::123456789012:user/ada is not authorized to perform: iam:CreateRole on "
                          "resource: role harbor-etcd because no identity-based policy allows the iam:CreateRole action", 403):
            self.breaks("iam", ["lack the permission iam:CreateRole", "terrace permissions all"])
        iam = self.client("iam")
        iam.create_role(RoleName="harbor-worker", AssumeRolePolicyDocument="{}")
        self.breaks("iam", ["EntityAlreadyExists", "terrace import ADDRESS ID"])
        iam.delete_role(RoleName="harbor-worker")
        self.up("iam")

        with self.refused("POST object", "TooManyHostedZones", "Limits Exceeded: MAX_HOSTED_ZONES_BY_OWNER"):
            self.breaks("route53", ["TooManyHostedZones", "Service Quotas"])
        self.up("route53")

        elb = self.client("elb")
        elb.create_load_balancer(LoadBalancerName="harbor-ci", AvailabilityZones=[world.REGION + "a"],
                                 Listeners=[{"Protocol": "tcp", "LoadBalancerPort": 1, "InstancePort": 1}])
        self.breaks("elb-ci", ["DuplicateLoadBalancerName", "choose another name"])
        elb.delete_load_balancer(LoadBalancerName="harbor-ci")
        self.up("elb-ci")

        ec2 = self.client("ec2")
        vpc = self.cluster.terrace("vpc-id").strip()
        group = ec2.create_security_group(GroupName="harbor-dockerhub-elb", Description="by hand", VpcId=vpc)["GroupId"]
        self.breaks("elb-dockerhub", ["InvalidGroup.Duplicate", "terrace import ADDRESS ID"])
        ec2.delete_security_group(GroupId=group)
        self.up("elb-dockerhub")

        with self.refused("CreateSecurityGroup", "UnauthorizedOperation", "You are not authorized to perform this operation. Encoded "
                          "authorization failure message: 6GV4", 403):
            self.breaks("efs", ["lack the permission ec2:CreateSecurityGroup"])
        self.up("efs")

        with self.refused("CreateDBInstance", "InstanceQuotaExceeded", "DB Instance quota exceeded"):
            self.breaks("rds", ["InstanceQuotaExceeded", "Service Quotas"])
        self.up("rds")

        with self.refused("CreateTrail", "MaximumNumberOfTrailsExceededException", "User: 123456789012 already has 5 trails in us-west-2."):
            self.breaks("cloudtrail", ["MaximumNumberOfTrailsExceededException", "Service Quotas"])
        self.up("cloudtrail")

        # A group is made, and can launch nothing.
        activities = (b"<DescribeScalingActivitiesResponse><DescribeScalingActivitiesResult><Activities><member><ActivityId>1</ActivityId>"
                      b"<AutoScalingGroupName>harbor-etcd</AutoScalingGroupName><StatusCode>Failed</StatusCode><StatusMessage>You have requested "
                      b"more vCPU capacity than your current vCPU limit of 0 allows. Launching EC2 instance failed.</StatusMessage></member>"
                      b"</Activities></DescribeScalingActivitiesResult></DescribeScalingActivitiesResponse>")
        self.proxy.before = lambda _, request: (200, activities) if request.operation == "DescribeScalingActivities" else None
        self.proxy.rewrite = lambda request, content: (content.replace(b"InService", b"Pending") if request.operation == "DescribeAutoScalingGroups"
                                                       else content)
        group = self.cluster.directory / "modules" / "node-group" / "main.tf"
        group.write_text(group.read_text().replace('"10m"', '"1s"'))
        self.breaks("etcd", ["The last failed launch", "vCPU limit of 0", "Service Quotas"])
        self.proxy.before = self.proxy.rewrite = None
        self.up("etcd")

        # Deleted by hand, in a stack that this run leaves out.
        with self.refused("CreateAutoScalingGroup", "InvalidSubnetID.NotFound", "The subnet ID 'subnet-1' does not exist"):
            self.breaks("worker", ["InvalidSubnetID.NotFound", "without -only shows what is missing"])
        self.up("worker")

        with self.refused("CreateAutoScalingGroup", "InsufficientInstanceCapacity", "We currently do not have sufficient t3.small capacity."):
            self.breaks("admiral", ["InsufficientInstanceCapacity", "choose another type in cluster.tfvars"])
        self.up("admiral")

        # The way down. What is in the bucket stays until somebody says otherwise, and nothing else goes before.
        self.client("s3").put_object(Bucket=f"{world.ACCOUNT}-harbor-jenkins", Key="build/1", Body=b"log")
        self.fails("down", "-auto-approve", "all", words=["Some objects are protected", "harbor-jenkins", "Nothing was changed", "terrace down -force all"])
        for version in self.client("s3").list_object_versions(Bucket=f"{world.ACCOUNT}-harbor-jenkins")["Versions"]:
            self.client("s3").delete_object(Bucket=f"{world.ACCOUNT}-harbor-jenkins", Key=version["Key"], VersionId=version["VersionId"])
        self.cluster.terrace("down", "-auto-approve", "all")
        self.assertEqual({kind: found for kind, found in self.cluster.states().items() if found}, {})


if __name__ == "__main__":
    unittest.main()
