"""What the emulated AWS forgets, lacks or gets wrong (tests/README.md), proved against answers as AWS documents them: each case of
the tables is a resource that is made, changed, imported and removed through a proxy that puts the answers right (answers.py).

usage: answers_test.py [--part N/OF] [NAME...], with underscores in names"""
import copy
import json
import pathlib
import re
import tempfile
import unittest

import answers
import answers_balancers
import answers_ec2
import answers_messages
import answers_network
import answers_services
import answers_tables
import types_test
import world

CASES = (answers_ec2.CASES | answers_network.CASES | answers_balancers.CASES | answers_messages.CASES | answers_services.CASES |
         answers_tables.CASES)


def make_world(endpoint):
    """What cases refer to, made once: {name: id}."""
    client = world.session(endpoint)
    ec2, iam, s3, elbv2, elb = client("ec2"), client("iam"), client("s3"), client("elbv2"), client("elb")
    vpc = ec2.create_vpc(CidrBlock="10.20.0.0/16", AmazonProvidedIpv6CidrBlock=True)["Vpc"]["VpcId"]
    made = {"vpc": vpc}
    for number, letter in enumerate("abc"):
        made[f"subnet_{letter}"] = ec2.create_subnet(VpcId=vpc, CidrBlock=f"10.20.{number}.0/24",
                                                     AvailabilityZone=f"us-west-2{letter}")["Subnet"]["SubnetId"]
    for name in ("group", "other_group"):
        made[name] = ec2.create_security_group(VpcId=vpc, GroupName=name, Description=name)["GroupId"]
    for name in ("template", "other_template"):
        made[name] = ec2.create_launch_template(LaunchTemplateName=name, LaunchTemplateData={
            "ImageId": "ami-0f1a7ca4000000001", "InstanceType": "t3.micro"})["LaunchTemplate"]["LaunchTemplateId"]
    trust = json.dumps({"Version": "2012-10-17", "Statement": []})
    made["role"] = iam.create_role(RoleName="role", AssumeRolePolicyDocument=trust)["Role"]["Arn"]
    for name in ("profile", "other_profile"):
        made[name] = iam.create_instance_profile(InstanceProfileName=name)["InstanceProfile"]["InstanceProfileName"]
        iam.add_role_to_instance_profile(InstanceProfileName=name, RoleName="role")
    s3.create_bucket(Bucket="bucket", CreateBucketConfiguration={"LocationConstraint": world.REGION})
    s3.create_bucket(Bucket="locked", CreateBucketConfiguration={"LocationConstraint": world.REGION}, ObjectLockEnabledForBucket=True)
    made |= {"bucket": "bucket", "locked": "locked"}
    made["certificate"] = client("acm").request_certificate(DomainName="example.com")["CertificateArn"]
    subnets = [made["subnet_a"], made["subnet_b"]]
    for name, kind in (("balancer", "application"), ("network_balancer", "network")):
        made[name] = elbv2.create_load_balancer(Name=name.replace("_", "-"), Type=kind, Subnets=subnets)["LoadBalancers"][0]["LoadBalancerArn"]
    for name in ("targets", "other_targets"):
        made[name] = elbv2.create_target_group(Name=name.replace("_", "-"), Protocol="HTTP", Port=80, VpcId=vpc)["TargetGroups"][0]["TargetGroupArn"]
    for name in ("classic", "other_classic"):
        elb.create_load_balancer(LoadBalancerName=name.replace("_", "-"), Subnets=subnets, Listeners=[
            {"Protocol": "http", "LoadBalancerPort": 80, "InstancePort": 80}])
        made[name] = name.replace("_", "-")
    made["instance"] = ec2.run_instances(ImageId="ami-0f1a7ca4000000001", MinCount=1, MaxCount=1,
                                         SubnetId=made["subnet_a"])["Instances"][0]["InstanceId"]
    made["snapshot"] = ec2.create_snapshot(VolumeId=ec2.create_volume(AvailabilityZone="us-west-2a", Size=8)["VolumeId"])["SnapshotId"]
    made["interface"] = ec2.create_network_interface(SubnetId=made["subnet_a"])["NetworkInterface"]["NetworkInterfaceId"]
    made["table"] = ec2.create_route_table(VpcId=vpc)["RouteTable"]["RouteTableId"]
    for name in ("address", "other_address"):
        made[name] = ec2.allocate_address(Domain="vpc")["AllocationId"]
    autoscaling = client("autoscaling")
    autoscaling.create_launch_configuration(LaunchConfigurationName="configuration", ImageId="ami-0f1a7ca4000000001", InstanceType="t3.micro")
    made["configuration"] = "configuration"
    autoscaling.create_auto_scaling_group(AutoScalingGroupName="scaled", MinSize=0, MaxSize=0, VPCZoneIdentifier=made["subnet_a"],
                                          LaunchTemplate={"LaunchTemplateName": "template"})
    made["scaled"] = "scaled"
    made["zone"] = client("route53").create_hosted_zone(Name="example.com", CallerReference="one")["HostedZone"]["Id"].split("/")[-1]
    client("events").create_event_bus(Name="orders")
    made["bus"] = "orders"
    made["key"] = client("kms").create_key()["KeyMetadata"]["Arn"]
    return made


def step_text(case, arguments):
    return f'{case.beside}\nresource "{case.kind}" "it" {{\n{case.body}\n{arguments}\n}}\n'


def set_by(text, kind):
    """The arguments and blocks that the resource KIND.it sets, by their paths: {"listener", "listener.lb_port"}."""
    found, path, inside = set(), [], False
    lines = iter(text.splitlines())
    for line in map(str.strip, lines):
        block, argument = re.fullmatch(r"(\w+) \{", line), re.match(r"(\w+)\s*=\s*(.*)", line)
        if not inside:
            inside = line == f'resource "{kind}" "it" {{'
        elif line == "}":
            inside = bool(path)
            path = path[:-1]
        elif block:
            path = [*path, block[1]]
            found.add(".".join(path))
        elif argument:
            found.add(".".join([*path, argument[1]]))
            value, text_until = argument[2], re.match(r"<<-?(\w+)", argument[2])
            while text_until and next(lines).strip() != text_until[1]:
                pass
            while not text_until and sum(map(value.count, "{[(")) > sum(map(value.count, "}])")):
                value += next(lines)
    return found


def settable(block, path=""):
    """The paths of what a configuration may set of a schema's block."""
    found = {path + name for name, attribute in block.get("attributes", {}).items() if attribute.get("required") or attribute.get("optional")}
    for name, nested in block.get("block_types", {}).items():
        found |= {path + name} | settable(nested["block"], f"{path}{name}.")
    return found


class Life(types_test.Life):
    """A case as a life of tests/fixtures/types, with the answers of a whole AWS."""

    def __init__(self, test, folder, case, objects):
        self.test, self.kind, self.case, self.objects = test, case.kind, case, objects
        self.directory = pathlib.Path(folder)
        self.proxy = world.Proxy(test.moto.endpoint)
        test.addCleanup(self.proxy.close)
        self.aws = answers.Mended(self.proxy, case.rules, case.lacking, case.spares)
        self.terrace = world.Terrace(folder, world.environment(self.proxy.endpoint))
        self.rules = {"import_id": case.import_id, "import_ignore": list(case.not_told)}

    def resolved(self, wanted):
        if isinstance(wanted, dict):
            return {name: self.resolved(value) for name, value in wanted.items()}
        if isinstance(wanted, list):
            return [self.resolved(value) for value in wanted]
        return self.objects[wanted[1:]] if isinstance(wanted, str) and wanted[:1] == "@" else wanted

    def write(self, number, arguments):
        path = self.directory / f"{number}.tf.step"
        names = "\n".join(f"  {name} = {json.dumps(value)}" for name, value in self.objects.items())
        path.write_text(f"locals {{\n{names}\n}}\n" + step_text(self.case, arguments))
        return path

    def configuration(self, path):
        return path.read_text()

    def sent(self, operation, wanted):
        asked = [call.asked for call in self.aws.calls if call.operation == operation]
        if wanted is None:
            return self.test.assertEqual(asked, [], f"{operation} was not to be sent")
        self.test.assertTrue(any(answers.holds(self.resolved(wanted), one) for one in asked),
                             f"{operation} was to say {wanted}; it said {asked}. Sent: {[call.operation for call in self.aws.calls]}")

    def live(self):
        for number, (arguments, sent) in enumerate(self.case.steps, 1):
            before = copy.deepcopy(self.aws.mind)
            self.aws.calls.clear()
            path = self.write(number, arguments)
            self.put(path)
            self.settle(path)
            for operation, wanted in sent.items():
                for each in wanted if isinstance(wanted, list) else [wanted]:
                    self.sent(operation, each)
            if number > 1 and self.case.drifts and before != self.aws.mind:
                self.aws.mind, now = before, self.aws.mind
                self.terrace("plan", "-detailed-exitcode", expect=2)
                self.aws.mind = now
        attributes = self.attributes()
        self.test.assertEqual({name: attributes[name] for name in self.case.shows}, self.resolved(self.case.shows))
        self.import_again(path)
        self.aws.calls.clear()
        self.terrace("destroy", "-auto-approve")
        for operation, wanted in self.case.removed.items():
            self.sent(operation, wanted)


class AnswersTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.moto = world.Moto()
        cls.addClassCleanup(cls.moto.close)
        cls.objects = make_world(cls.moto.endpoint)

    def run_case(self, case):
        folder = tempfile.TemporaryDirectory(prefix="answers-")
        self.addCleanup(folder.cleanup)
        Life(self, folder.name, case, self.objects).live()

    def test_every_argument_is_set_somewhere(self):
        """By a life of tests/fixtures/types or by a case; or the type's rules.json says under `unset` why not."""
        with tempfile.TemporaryDirectory(prefix="answers-") as folder:
            pathlib.Path(folder, "main.tf").write_text('provider "aws" {\n}\n')
            schemas = json.loads(world.Terrace(folder, world.environment(""))("providers", "schema", "-json"))["provider_schemas"]
        never = {}
        for kind, schema in schemas["registry.terraform.io/hashicorp/aws"]["resource_schemas"].items():
            if kind.startswith("aws_alb"):  # the second name of a type, with the same table
                continue
            texts = [path.read_text() for path in (types_test.FIXTURES / kind).glob("*.tf")]
            texts += [step_text(case, arguments) for case in CASES.values() if case.kind == kind for arguments, _ in case.steps]
            rules = types_test.FIXTURES / kind / "rules.json"
            reasons = json.loads(rules.read_text()).get("unset", {}) if rules.exists() else {}
            done = {"id", "region", "tags_all"}.union(*(set_by(text, kind) for text in texts))
            excused = {"timeouts", *(name for names in reasons for name in names.split(", "))}
            missing = [path for path in sorted(settable(schema["block"]) - done)
                       if not any(path == name or path.startswith(name + ".") for name in excused)]
            missing = [path for path in missing if path.rpartition(".")[0] not in missing]
            if missing:
                never[kind] = missing
        self.assertEqual(never, {})

    def test_a_group_without_instances_names_its_failed_launch(self):
        reason = "You have requested more vCPU capacity than your current vCPU limit of 5 allows."
        rules = {"DescribeAutoScalingGroups": lambda _, __, answer: [group.update(Instances=[]) for group in answer["AutoScalingGroups"]],
                 "DescribeScalingActivities": lambda _, __, answer: answer.update(Activities=[{
                     "ActivityId": "one", "AutoScalingGroupName": "full", "Cause": "", "StartTime": "2030-01-01T00:00:00Z", "StatusCode": "Failed",
                     "StatusMessage": reason, "Progress": 100}])}
        with tempfile.TemporaryDirectory(prefix="answers-") as folder:
            case = answers.Case("aws_autoscaling_group", rules=rules, steps=[], body=(
                'wait_for_capacity_timeout = "1s"\n'
                'name = "full"\nmin_size = 1\nmax_size = 1\nforce_delete = true\nvpc_zone_identifier = [local.subnet_a]\n' + answers_ec2.LAUNCHED))
            life = Life(self, folder, case, self.objects)
            life.put(life.write(1, ""))
            self.assertIn(reason, " ".join(life.terrace("apply", "-auto-approve", expect=1).split()))
            life.terrace("destroy", "-auto-approve")

    def test_a_database_keeps_what_aws_changes_by_itself(self):
        with tempfile.TemporaryDirectory(prefix="answers-") as folder:
            case = answers.Case("aws_db_instance", steps=[], **answers_services.DATABASES, body="""
              identifier            = "left-alone"
              engine                = "MySQL"
              instance_class        = "db.t3.micro"
              allocated_storage     = 20
              max_allocated_storage = 100
              username              = "admin_of_it"
              password              = "not-for-long"
              skip_final_snapshot   = true""")
            life = Life(self, folder, case, self.objects)
            def plan(arguments, **told):
                life.aws.mind["DBInstance"].update(told)
                life.put(life.write(2, arguments))
                return life.terrace("plan")
            life.put(life.write(1, 'engine_version = "8.0.35"'))
            life.terrace("apply", "-auto-approve")
            self.assertIn("No changes.", plan('engine_version = "8.0.35"', Engine="mysql", EngineVersion="8.0.40", AllocatedStorage=40))
            self.assertIn("0 to add, 1 to change", plan('engine_version = "8.0.4"\nauto_minor_version_upgrade = false'))
            self.assertIn("0 to add, 1 to change", plan('engine_version = "8.0.41"'))
            life.terrace("apply", "-auto-approve")
            self.assertIn("No changes.", plan('engine_version = "8.0.41"', EngineVersion="8.0.40",
                                              PendingModifiedValues={"EngineVersion": "8.0.41"}))
            case.body = case.body.replace('username              = "admin_of_it"', "")  # a replica has its source's
            plan('engine_version = "8.0.41"\nreplicate_source_db = "other"')
            self.assertIn("can't become the replica of another database", " ".join(life.terrace("apply", "-auto-approve", expect=1).split()))

    def test_a_database_whose_name_another_has_taken_is_gone(self):
        ids = {"is": "db-FIRST"}
        def rule(*arguments):
            for instance in answers.objects(arguments[2], "DBInstances") + answers.objects(arguments[2], "DBInstance"):
                instance["DbiResourceId"] = ids["is"]
        with tempfile.TemporaryDirectory(prefix="answers-") as folder:
            case = answers.Case("aws_db_instance", rules={"CreateDBInstance DescribeDBInstances": rule}, steps=[], body="""
              identifier          = "taken"
              engine              = "postgres"
              instance_class      = "db.t3.micro"
              allocated_storage   = 20
              username            = "admin_of_it"
              password            = "not-for-long"
              skip_final_snapshot = true""")
            life = Life(self, folder, case, self.objects)
            path = life.write(1, "")
            life.put(path)
            life.settle(path)
            self.assertEqual((life.attributes()["id"], life.attributes()["identifier"]), ("db-FIRST", "taken"))
            ids["is"] = "db-SECOND"
            self.assertIn("1 to add, 0 to change, 0 to destroy", life.terrace("plan", "-detailed-exitcode", expect=2))


for title, each in CASES.items():
    setattr(AnswersTest, "test_" + title.replace(" ", "_"), lambda self, case=each: self.run_case(case))

if __name__ == "__main__":
    types_test.main(AnswersTest)
