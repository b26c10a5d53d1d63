"""The emulated AWS as a new account, with late answers, failed launches and instance refreshes. Part of
acceptance/strict."""

import base64
import datetime
import json
import unittest
from collections.abc import Callable
from typing import Any

import boto3
import world
from botocore.config import Config
from botocore.exceptions import ClientError

IMAGE = "ami-0f1a7ca4000000001"
ONCE = Config(retries={"total_max_attempts": 1})
TRUST = json.dumps(
    {
        "Version": "2012-10-17",
        "Statement": [{"Effect": "Allow", "Principal": {"Service": "ec2.amazonaws.com"}, "Action": "sts:AssumeRole"}],
    }
)
VCPUS = {"ServiceCode": "ec2", "QuotaCode": "L-1216C47A"}
DATABASE = {
    "DBInstanceClass": "db.t3.micro",
    "Engine": "postgres",
    "AllocatedStorage": 20,
    "MasterUsername": "root1",
    "MasterUserPassword": "long enough",
}
WEB = {"Protocol": "HTTP", "LoadBalancerPort": 80, "InstancePort": 80}


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.ec2, self.iam, self.groups = map(self.client, ("ec2", "iam", "autoscaling"))
        self.vpc = self.ec2.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
        self.subnet = self.ec2.create_subnet(VpcId=self.vpc, CidrBlock="10.0.0.0/24")["Subnet"]["SubnetId"]

    def client(self, service: str, key: str = "test") -> Any:
        return boto3.client(
            service,
            endpoint_url=self.moto.endpoint,
            region_name=world.REGION,
            aws_access_key_id=key,
            aws_secret_access_key="test",
            config=ONCE,
        )

    def user(self, name: str, *actions: str) -> str:
        """Creates a user who may perform only `actions`, and returns its access key."""
        self.iam.create_user(UserName=name)
        self.iam.put_user_policy(
            UserName=name,
            PolicyName="p",
            PolicyDocument=json.dumps(
                {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": actions, "Resource": "*"}]}
            ),
        )
        return self.iam.create_access_key(UserName=name)["AccessKey"]["AccessKeyId"]

    def fails(self, pattern: str, operation: Callable[..., Any], **arguments: Any) -> None:
        with self.assertRaisesRegex(ClientError, pattern):
            operation(**arguments)

    def fails_once(self, pattern: str, operation: Callable[..., Any], **arguments: Any) -> Any:
        self.fails(pattern, operation, **arguments)
        return operation(**arguments)

    def group(self, size: int, instance_type: str = "t3.micro") -> dict[str, Any]:
        """Returns the arguments that create a group "g"."""
        self.ec2.create_launch_template(
            LaunchTemplateName="tpl",
            LaunchTemplateData={
                "ImageId": IMAGE,
                "InstanceType": instance_type,
                "UserData": base64.b64encode(b"one").decode(),
            },
        )
        return {
            "AutoScalingGroupName": "g",
            "MinSize": 0,
            "MaxSize": 9,
            "DesiredCapacity": size,
            "VPCZoneIdentifier": self.subnet,
            "LaunchTemplate": {"LaunchTemplateName": "tpl", "Version": "1"},
        }

    def instances(self) -> list[dict[str, Any]]:
        return self.groups.describe_auto_scaling_groups()["AutoScalingGroups"][0]["Instances"]

    def activities(self) -> list[dict[str, Any]]:
        return self.groups.describe_scaling_activities(AutoScalingGroupName="g")["Activities"]

    def launch(self, instance_type: str = "t3.micro", count: int = 1, **more: Any) -> Any:
        return self.ec2.run_instances(
            ImageId=IMAGE, InstanceType=instance_type, MinCount=count, MaxCount=count, SubnetId=self.subnet, **more
        )


class NewAccountTest(Case):
    def new_account(self, **options: bool) -> None:
        self.moto.new_account(**options)
        self.moto.late_answers(False)

    def roles(self) -> list[str]:
        return [role["RoleName"] for role in self.iam.list_roles(PathPrefix="/aws-service-role/")["Roles"]]

    def test_the_first_group_and_its_first_launch_fail_once(self) -> None:
        self.new_account()
        self.fails("NoSuchEntity", self.iam.get_role, RoleName="AWSServiceRoleForAutoScaling")
        self.fails_once("ValidationError.*assume role", self.groups.create_auto_scaling_group, **self.group(2))
        self.assertEqual(self.roles(), ["AWSServiceRoleForAutoScaling"])
        self.assertEqual(self.instances(), [])
        (failed,) = self.activities()
        self.assertEqual(failed["StatusCode"], "Failed")
        self.assertIn("Authentication Failure", failed["StatusMessage"])
        self.assertLess(abs(datetime.datetime.now(datetime.UTC) - failed["StartTime"]), datetime.timedelta(minutes=30))
        self.assertEqual(len(self.instances()), 2)
        self.assertEqual([each["StatusCode"] for each in self.activities()], ["Successful", "Successful", "Failed"])

    def test_the_first_launch_is_retried_although_nobody_reads_the_activities(self) -> None:
        self.new_account()
        self.fails_once("assume role", self.groups.create_auto_scaling_group, **self.group(1))
        self.assertEqual([len(self.instances()) for _ in range(6)], [0, 0, 0, 0, 0, 1])

    def test_launches_beyond_the_quota_wait_for_room(self) -> None:
        quotas = self.client("service-quotas")
        self.new_account()
        self.assertEqual(quotas.get_service_quota(**VCPUS)["Quota"]["Value"], 5)
        self.fails("VcpuLimitExceeded", self.launch, count=3)
        other = self.launch()["Instances"][0]["InstanceId"]
        self.fails_once("assume role", self.groups.create_auto_scaling_group, **self.group(3))
        self.activities()
        self.assertEqual(len(self.instances()), 1)
        self.assertRegex(self.activities()[0]["StatusMessage"], "VcpuLimitExceeded.*vCPU limit of 5 ")
        self.ec2.terminate_instances(InstanceIds=[other])
        self.assertEqual(len(self.instances()), 2)
        self.fails("IllegalArgument", quotas.request_service_quota_increase, **VCPUS, DesiredValue=5)
        quotas.request_service_quota_increase(**VCPUS, DesiredValue=6)
        self.assertEqual(len(self.instances()), 3)
        self.assertEqual(quotas.get_service_quota(**VCPUS)["Quota"]["Value"], 6)

    def test_the_first_databases_wait_for_their_role(self) -> None:
        self.new_account()
        create, limited = (self.client("rds", key).create_db_instance for key in ("test", self.user("u", "rds:*")))
        for operation, name in ((limited, "a"), (limited, "a"), (create, "a"), (create, "b")):
            self.fails("InvalidParameterValue.*service linked role", operation, DBInstanceIdentifier=name, **DATABASE)
        for name in "abc":
            create(DBInstanceIdentifier=name, **DATABASE)
        self.assertEqual(self.roles(), ["AWSServiceRoleForRDS"])

    def test_the_first_load_balancer_needs_more_permissions(self) -> None:
        self.new_account()
        more = ("ec2:DescribeAccountAttributes", "iam:CreateServiceLinkedRole")
        creators = [
            self.client("elb", self.user(f"u{count}", "elasticloadbalancing:*", *more[:count])).create_load_balancer
            for count in range(3)
        ]
        balancer = {"Listeners": [WEB], "Subnets": [self.subnet], "Scheme": "internal"}
        for create, missing in zip(creators, more, strict=False):
            self.fails(f"AccessDenied.*{missing}", create, LoadBalancerName="a", **balancer)
        creators[2](LoadBalancerName="a", **balancer)
        self.assertEqual(self.roles(), ["AWSServiceRoleForElasticLoadBalancing"])
        self.moto.refuse_load_balancers()
        self.fails("OperationNotPermitted", creators[0], LoadBalancerName="b", **balancer)
        self.moto.refuse_load_balancers(False)
        creators[0](LoadBalancerName="b", **balancer)

    def test_the_free_plan(self) -> None:
        plan = self.client("freetier").get_account_plan_state
        self.assertEqual(plan()["accountPlanType"], "PAID")
        self.new_account(free_plan=True)
        self.assertEqual(plan()["accountPlanType"], "FREE")
        self.assertGreater(plan()["accountPlanExpirationDate"], datetime.datetime.now(datetime.UTC))
        types = self.ec2.describe_instance_types(InstanceTypes=["t3.small", "t3.medium"])["InstanceTypes"]
        self.assertEqual(
            {each["InstanceType"]: each["FreeTierEligible"] for each in types}, {"t3.small": True, "t3.medium": False}
        )
        for dry in (True, False):
            self.fails("InvalidParameterCombination.*Free Tier", self.launch, instance_type="t3.medium", DryRun=dry)
        self.fails("DryRunOperation", self.launch, instance_type="t3.small", DryRun=True)
        self.fails_once("assume role", self.groups.create_auto_scaling_group, **self.group(1, "t3.medium"))
        self.assertIn("not eligible for Free Tier", self.activities()[0]["StatusMessage"])
        self.assertEqual(self.instances(), [])
        create = self.client("rds").create_db_instance
        self.fails("FreeTierRestrictionError", create, DBInstanceIdentifier="a", BackupRetentionPeriod=2, **DATABASE)
        self.fails_once("service linked role", create, DBInstanceIdentifier="a", BackupRetentionPeriod=1, **DATABASE)

    def test_a_pending_verification(self) -> None:
        self.new_account(pending_verification=True)
        for dry in (True, False):
            self.fails("PendingVerification", self.launch, DryRun=dry)
        self.fails_once("assume role", self.groups.create_auto_scaling_group, **self.group(1))
        self.assertIn("PendingVerification", self.activities()[0]["StatusMessage"])
        self.moto.verify_account()
        self.assertIn("Authentication Failure", self.activities()[0]["StatusMessage"])
        self.assertEqual(len(self.instances()), 1)


class LateAnswersTest(Case):
    def test_each_operation_misses_a_young_object_once(self) -> None:
        self.moto.new_account()
        vpc = self.ec2.create_vpc(CidrBlock="10.1.0.0/16")["Vpc"]["VpcId"]
        self.fails_once(
            "InvalidVpcID.NotFound", self.ec2.describe_vpc_attribute, VpcId=vpc, Attribute="enableDnsSupport"
        )
        self.assertEqual(
            [len(self.ec2.describe_vpcs(Filters=[{"Name": "vpc-id", "Values": [vpc]}])["Vpcs"]) for _ in range(2)],
            [0, 1],
        )
        self.fails_once("InvalidVpcID.NotFound", self.ec2.create_subnet, VpcId=vpc, CidrBlock="10.1.0.0/24")
        table = self.ec2.create_route_table(VpcId=self.vpc)["RouteTable"]["RouteTableId"]
        self.fails_once(
            "InvalidRouteTableId.NotFound",
            self.ec2.create_vpc_endpoint,
            VpcId=self.vpc,
            ServiceName="com.amazonaws.us-west-2.s3",
            RouteTableIds=[table],
        )
        self.iam.create_role(RoleName="r", AssumeRolePolicyDocument=TRUST)
        self.fails_once("NoSuchEntity", self.iam.get_role, RoleName="r")
        self.iam.create_instance_profile(InstanceProfileName="p")
        self.fails_once("Invalid IAM Instance Profile", self.launch, IamInstanceProfile={"Name": "p"})
        zones = self.client("route53")
        zone = zones.create_hosted_zone(Name="example.com", CallerReference="z")["HostedZone"]["Id"]
        self.fails_once("NoSuchHostedZone", zones.get_hosted_zone, Id=zone)

    def test_a_trail_misses_its_bucket_and_then_the_policy(self) -> None:
        self.moto.late_answers()
        s3, trails = self.client("s3"), self.client("cloudtrail")
        s3.create_bucket(Bucket="logs", CreateBucketConfiguration={"LocationConstraint": world.REGION})
        policy = {
            "Version": "2012-10-17",
            "Statement": [
                {
                    "Effect": "Allow",
                    "Principal": {"Service": "cloudtrail.amazonaws.com"},
                    "Action": action,
                    "Resource": arn,
                }
                for action, arn in (("s3:GetBucketAcl", "arn:aws:s3:::logs"), ("s3:PutObject", "arn:aws:s3:::logs/*"))
            ],
        }
        self.fails_once("NoSuchBucket", s3.put_bucket_policy, Bucket="logs", Policy=json.dumps(policy))
        self.fails("S3BucketDoesNotExistException", trails.create_trail, Name="trail", S3BucketName="logs")
        self.fails_once("InsufficientS3BucketPolicyException", trails.create_trail, Name="trail", S3BucketName="logs")

    def test_the_next_client_finds_everything(self) -> None:
        self.moto.late_answers()
        for name, settle in (("a", self.moto.settle), ("b", self.client("sts").get_caller_identity)):
            self.iam.create_user(UserName=name)
            settle()
            self.assertEqual(self.iam.get_user(UserName=name)["User"]["UserName"], name)


class GroupsTest(Case):
    def second_version(self) -> None:
        self.ec2.create_launch_template_version(
            LaunchTemplateName="tpl",
            LaunchTemplateData={
                "ImageId": IMAGE,
                "InstanceType": "t3.small",
                "UserData": base64.b64encode(b"two").decode(),
            },
        )
        self.groups.update_auto_scaling_group(
            AutoScalingGroupName="g", LaunchTemplate={"LaunchTemplateName": "tpl", "Version": "2"}
        )

    def versions(self) -> list[str]:
        return sorted(each["LaunchTemplate"]["Version"] for each in self.instances())

    def test_launches_fail_until_that_is_lifted(self) -> None:
        self.moto.fail_launches("No capacity & no 100% luck.")
        self.groups.create_auto_scaling_group(**self.group(2))
        self.groups.update_auto_scaling_group(AutoScalingGroupName="g", MinSize=1)
        self.assertEqual([len(self.instances()) for _ in range(6)], [0] * 6)
        self.assertEqual([each["StatusMessage"] for each in self.activities()], ["No capacity & no 100% luck."] * 3)
        self.moto.fail_launches(None)
        self.assertEqual(len(self.instances()), 2)

    def test_an_unhealthy_instance_is_replaced(self) -> None:
        def health() -> dict[str, str]:
            return {each["InstanceId"]: each["HealthStatus"] for each in self.instances()}

        self.groups.create_auto_scaling_group(**self.group(1), HealthCheckGracePeriod=300)
        (first,) = health()
        world.ask(self.moto.port, f"/status-check?{first}=impaired", self.moto.host)
        self.assertEqual(health(), {first: "Unhealthy"})
        self.groups.set_instance_health(InstanceId=first, HealthStatus="Unhealthy")
        self.assertEqual(health(), {first: "Unhealthy"}, "the grace period has not ended")
        self.groups.suspend_processes(AutoScalingGroupName="g", ScalingProcesses=["ReplaceUnhealthy"])
        self.groups.set_instance_health(InstanceId=first, HealthStatus="Unhealthy", ShouldRespectGracePeriod=False)
        self.assertEqual(health(), {first: "Unhealthy"})
        self.groups.resume_processes(AutoScalingGroupName="g", ScalingProcesses=["ReplaceUnhealthy"])
        self.assertEqual(list(health().values()), ["Healthy"])
        with self.assertRaisesRegex(ClientError, "No managed instance found"):
            self.groups.set_instance_health(InstanceId=first, HealthStatus="Unhealthy")

    def test_a_launch_from_a_second_version(self) -> None:
        self.groups.create_auto_scaling_group(**self.group(1))
        self.second_version()
        self.groups.set_desired_capacity(AutoScalingGroupName="g", DesiredCapacity=2)
        self.assertEqual(self.versions(), ["1", "2"])
        reported = [
            self.ec2.describe_instance_attribute(InstanceId=each["InstanceId"], Attribute="userData")["UserData"]
            for each in self.instances()
        ]
        self.assertEqual([base64.b64decode(each["Value"]) for each in reported], [b"one", b"two"])

    def test_an_instance_refresh(self) -> None:
        def latest() -> tuple[str, int]:
            refresh = self.groups.describe_instance_refreshes(AutoScalingGroupName="g")["InstanceRefreshes"][0]
            return refresh["Status"], refresh["PercentageComplete"]

        self.groups.create_auto_scaling_group(**self.group(3))
        self.second_version()
        self.moto.fail_launches("No capacity.")
        self.groups.start_instance_refresh(AutoScalingGroupName="g")
        self.assertEqual((latest(), self.versions()), (("InProgress", 0), ["1", "1"]))
        self.fails("InstanceRefreshInProgress", self.groups.start_instance_refresh, AutoScalingGroupName="g")
        self.groups.cancel_instance_refresh(AutoScalingGroupName="g")
        self.fails("ActiveInstanceRefreshNotFound", self.groups.cancel_instance_refresh, AutoScalingGroupName="g")
        self.moto.fail_launches(None)
        self.assertEqual((latest(), self.versions()), (("Cancelled", 0), ["1", "1", "2"]))
        current = self.instances()[-1]
        self.groups.start_instance_refresh(AutoScalingGroupName="g", Preferences={"SkipMatching": True})
        self.assertEqual((latest(), self.versions()), (("Successful", 100), ["2", "2", "2"]))
        self.assertIn(current, self.instances())


class ServicesTest(Case):
    def test_console_output(self) -> None:
        instance = self.launch()["Instances"][0]["InstanceId"]
        self.assertNotIn("Output", self.ec2.get_console_output(InstanceId=instance))
        self.moto.set_console(instance, b"x" * 70_000 + b"\x1b[31mIgnition failed\r\n")
        output = self.ec2.get_console_output(InstanceId=instance)["Output"]
        self.assertEqual((len(output), output[-23:]), (65536, "x\x1b[31mIgnition failed\r\n"))

    def test_the_groups_of_a_mount_target_need_a_permission_of_ec2(self) -> None:
        efs = self.client("efs")
        system = efs.create_file_system(CreationToken="s")["FileSystemId"]
        target = efs.create_mount_target(FileSystemId=system, SubnetId=self.subnet)["MountTargetId"]
        without, with_it = (
            self.client("efs", key).describe_mount_target_security_groups
            for key in (
                self.user("a", "elasticfilesystem:*"),
                self.user("b", "elasticfilesystem:*", "ec2:DescribeNetworkInterfaceAttribute"),
            )
        )
        self.fails("ec2:DescribeNetworkInterfaceAttribute", without, MountTargetId=target)
        with_it(MountTargetId=target)

    def test_a_certificate_is_issued_when_its_record_exists(self) -> None:
        acm, zones = self.client("acm"), self.client("route53")
        arn = acm.request_certificate(DomainName="example.com", ValidationMethod="DNS")["CertificateArn"]
        zone = zones.create_hosted_zone(Name="example.com", CallerReference="z")["HostedZone"]["Id"]
        certificate = acm.describe_certificate(CertificateArn=arn)["Certificate"]
        self.assertEqual(certificate["Status"], "PENDING_VALIDATION")
        record = certificate["DomainValidationOptions"][0]["ResourceRecord"]
        zones.change_resource_record_sets(
            HostedZoneId=zone,
            ChangeBatch={
                "Changes": [
                    {
                        "Action": "CREATE",
                        "ResourceRecordSet": {
                            "Name": record["Name"],
                            "Type": "CNAME",
                            "TTL": 60,
                            "ResourceRecords": [{"Value": record["Value"]}],
                        },
                    }
                ]
            },
        )
        self.assertEqual(acm.describe_certificate(CertificateArn=arn)["Certificate"]["Status"], "ISSUED")

    def test_images_keep_one_date(self) -> None:
        dates = {each["CreationDate"] for each in self.ec2.describe_images()["Images"]}
        self.moto.reset()
        self.assertEqual({each["CreationDate"] for each in self.ec2.describe_images()["Images"]}, dates)
        self.assertEqual(len(dates), 1)

    def test_a_bucket_may_have_the_name_of_a_control(self) -> None:
        s3 = self.client("s3")
        s3.create_bucket(Bucket="console", CreateBucketConfiguration={"LocationConstraint": world.REGION})
        self.assertEqual([each["Name"] for each in s3.list_buckets()["Buckets"]], ["console"])
