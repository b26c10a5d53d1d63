"""How many requests a plan without changes makes: at most two a kind of object outside S3 and IAM, at most 60 for the five
stacks, and no more with 200 subnets and 200 rules added."""
import collections
import random
import time
import unittest

import cluster
import world

MANY = '''
resource "aws_subnet" "many" {
  count      = 200
  vpc_id     = aws_vpc.%s.id
  cidr_block = cidrsubnet(aws_vpc.%s.cidr_block, 12, 3000 + count.index)
}

resource "aws_security_group" "many" {
  count  = 4
  name   = "many-${count.index}"
  vpc_id = aws_vpc.%s.id
}

resource "aws_vpc_security_group_ingress_rule" "many" {
  count             = 200
  security_group_id = aws_security_group.many[count.index %% 4].id
  ip_protocol       = "tcp"
  from_port         = 1000 + count.index
  to_port           = 1000 + count.index
  cidr_ipv4         = "10.0.0.0/8"
}
'''
# Each of the three node groups makes its lookups once its own stack is read. Groups that get there together share a
# request, and how many do depends on the order of AWS's answers. So each of these questions counts once. It may be sent
# once for the objects in the states, and once by each who asks it: {(operation, its filters): requests at most}
GROUPS = ZONES = 3
QUESTIONS = {
    ("DescribeAutoScalingGroups", ""): 1,
    ("DescribeAutoScalingGroups", "tag:Cluster"): GROUPS,
    ("DescribeAutoScalingGroups", "tag:Cluster tag:FirstOs"): GROUPS,
    ("DescribeInstanceTypes", "instance-type"): GROUPS,
    ("DescribeLaunchTemplates", ""): 1 + GROUPS,
    ("DescribeLaunchTemplates", "launch-template-name"): GROUPS,
    ("DescribeLaunchTemplateVersions", ""): 1 + GROUPS,
    # The vpc stack looks for subnets of the earlier layout and at each of four positions. Then it finds and reads one
    # of each zone. The states' subnets may need two requests, as any kind may.
    ("DescribeSubnets", "cidr-block tag:Cluster tag:Name"): 1,
    ("DescribeSubnets", "cidr-block tag:Cluster"): 4,
    ("DescribeSubnets", "subnet-id"): 2 + 2 * ZONES,
}
LOOKUPS = collections.Counter(operation for operation, _ in QUESTIONS)


def question_of(request):
    filters = [values[0] for name, values in request.parameters.items() if name.endswith(".Name")]
    return request.operation, " ".join(sorted(filters))


def without_lookups(counted):
    return sum(count for (_, operation), count in counted.items() if operation not in LOOKUPS)


class RequestsTest(unittest.TestCase):
    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(self.proxy.close)
        self.cluster = self.make_cluster()

    def make_cluster(self, *more):
        made = cluster.Cluster(self.proxy.endpoint, *more)
        self.addCleanup(made.close)
        # Nodes of a real cluster have the agent, whether or not it was built here.
        (made.directory / "nodes" / "terraced.tar.gz").write_bytes(b"an agent")
        return made

    def plan_requests(self, stack):
        self.proxy.clear()
        self.cluster.terrace("plan", "-detailed-exitcode", stack, expect=0)
        counted, asked = collections.Counter(), collections.Counter()
        for request in self.proxy.requests:
            if request.operation in LOOKUPS:
                question = question_of(request)
                asked[question] += 1
                self.assertLessEqual(asked[question], QUESTIONS.get(question, 0), question)
                if asked[question] > 1:
                    continue
            counted[request.service, request.operation] += 1
        return counted

    def assert_batched(self, counted):
        self.assertGreater(sum(counted.values()), 0)
        for (service, operation), count in counted.items():
            # These answer for one object at a time.
            if service not in ("s3", "iam", "route53", "elasticfilesystem"):
                self.assertLessEqual(count, LOOKUPS.get(operation, 2), f"{service} {operation} in {counted}")

    def test_a_plan_of_the_five_stacks_without_changes(self):
        self.cluster.terrace("apply", "-auto-approve", "all")
        counted = self.plan_requests("all")
        print("five stacks:", sum(counted.values()), "requests:", dict(counted))
        self.assert_batched(counted)
        self.assertLessEqual(without_lookups(counted), 60, counted)

    def test_a_plan_of_all_stacks_without_changes(self):
        whole = self.cluster = self.make_cluster(cluster.EVERYTHING, cluster.ALL)
        whole.set("alarm_emails", "[]")  # as by default; CloudWatch lists the tags of only one alarm at a time
        self.proxy.clear()
        whole.terrace("apply", "-auto-approve", "all")
        asked = [request.operation for request in self.proxy.requests]
        # Which images are published, and what the chosen one is: asked once for all groups.
        self.assertEqual((asked.count("DescribeImages"), asked.count("GetCallerIdentity")), (2, 1))
        counted = self.plan_requests("all")
        print("all stacks:", sum(counted.values()), "requests:", dict(counted))
        self.assert_batched(counted)
        self.assertLessEqual(without_lookups(counted), 102, counted)
        for seed in range(6):
            delays = random.Random(seed)  # they change the order of the answers
            self.proxy.before = lambda *_, delays=delays: time.sleep(delays.choice([0, 0, 0, 0.02, 0.3]))
            self.assertEqual(self.plan_requests("all"), counted, f"seed {seed}")

    def test_two_hundred_subnets_and_rules_cost_no_more(self):
        name = next(line.split('"')[3] for file in (self.cluster.directory / "stacks" / "vpc").glob("*.tf")
                    for line in file.read_text().splitlines() if line.startswith('resource "aws_vpc" '))
        (self.cluster.directory / "stacks" / "vpc" / "many.tf").write_text(MANY % (name, name, name))
        self.cluster.terrace("apply", "-auto-approve", "vpc")
        counted = self.plan_requests("vpc")
        print("vpc with 200 subnets and 200 rules more:", sum(counted.values()), "requests:", dict(counted))
        self.assert_batched(counted)
        self.assertLessEqual(len(self.proxy.requests), 60, counted)


if __name__ == "__main__":
    unittest.main(verbosity=2)
