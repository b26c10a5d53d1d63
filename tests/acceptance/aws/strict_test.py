"""The emulator rejects the requests that AWS rejects, and no others. For each rule of strict_rules.py, boto3 sends a
request that breaks it and a similar valid one, without client-side validation."""

import base64
import json
import unittest

import boto3
import world
from botocore.config import Config
from botocore.exceptions import ClientError

# These cases run with this file.
from strict_account import GroupsTest, LateAnswersTest, NewAccountTest, ServicesTest  # noqa: F401
from strict_roles import ApplicationServicesTest, TrustTest  # noqa: F401

IMAGE, ARM = "ami-0f1a7ca4000000001", "ami-0f1a7ca4000000002"
TRUST = json.dumps(
    {
        "Version": "2012-10-17",
        "Statement": [{"Effect": "Allow", "Principal": {"Service": "ec2.amazonaws.com"}, "Action": "sts:AssumeRole"}],
    }
)
FORMAT = Config(parameter_validation=False, retries={"total_max_attempts": 1})


def policy(length=1, **more):
    return json.dumps(
        {
            "Version": "2012-10-17",
            "Statement": [
                {"Effect": "Allow", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::b/" + "x" * length, **more}
            ],
        }
    )


class StrictTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.moto = world.Moto()
        cls.addClassCleanup(cls.moto.close)
        cls.ec2 = cls.client("ec2")
        cls.network = cls.ec2.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
        cls.gateway = cls.ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
        cls.ec2.attach_internet_gateway(InternetGatewayId=cls.gateway, VpcId=cls.network)
        # The first and the third subnet are in the same zone.
        cls.subnets = [
            cls.ec2.create_subnet(
                VpcId=cls.network, CidrBlock=f"10.0.{number}.0/24", AvailabilityZone="us-west-2" + zone
            )["Subnet"]["SubnetId"]
            for number, zone in enumerate("aba")
        ]

    @classmethod
    def tearDownClass(cls):
        """Checks that every rule was broken at least once."""
        reported = cls.moto.rules()
        print(
            f"{sum(reported['rules'].values())} rules: {reported['rules']}; {reported['checked']} requests checked",
            flush=True,
        )
        if reported["unbroken"]:
            raise AssertionError("no request here breaks " + "\n".join(reported["unbroken"]))

    @classmethod
    def client(cls, service):
        return boto3.client(
            service,
            endpoint_url=cls.moto.endpoint,
            region_name=world.REGION,
            aws_access_key_id="test",
            aws_secret_access_key="test",
            config=FORMAT,
        )

    def rejects(self, code, operation, right, *wrongs):
        """Checks that AWS rejects `right` with each of `wrongs` merged in. Returns the response to `right`."""
        for wrong in wrongs:
            with self.subTest(operation=operation.__name__, wrong=str(wrong)[:80]):
                with self.assertRaises(ClientError) as rejected:
                    operation(**{name: value for name, value in {**right, **wrong}.items() if value is not None})
                self.assertEqual(rejected.exception.response["Error"]["Code"], code, rejected.exception)
        with self.subTest(operation=operation.__name__, right=str(right)[:80]):
            return operation(**right)

    def group(self, name, network=None):
        return self.ec2.create_security_group(GroupName=name, Description="-", VpcId=network or self.network)["GroupId"]

    def test_what_the_models_forbid(self):
        for service, code, operation, right, wrong in (
            (
                "ec2",
                "MissingParameter",
                "create_security_group",
                {"GroupName": "model", "Description": "-", "VpcId": self.network},
                {"GroupName": None},
            ),
            ("ec2", "InvalidParameterValue", "create_vpc", {"CidrBlock": "10.1.0.0/16"}, {"InstanceTenancy": "mine"}),
            (
                "iam",
                "ValidationError",
                "create_role",
                {"RoleName": "x" * 64, "AssumeRolePolicyDocument": TRUST},
                {"RoleName": "x" * 65},
            ),
            (
                "iam",
                "ValidationError",
                "create_role",
                {"RoleName": "model", "AssumeRolePolicyDocument": TRUST},
                {"RoleName": "a b"},
            ),
            (
                "s3",
                "MalformedXML",
                "put_bucket_versioning",
                {"Bucket": "models", "VersioningConfiguration": {"Status": "Enabled"}},
                {"VersioningConfiguration": {"Status": "On"}},
            ),
            (
                "route53",
                "InvalidInput",
                "create_hosted_zone",
                {"Name": "example.net", "CallerReference": "model"},
                {"CallerReference": "x" * 129},
            ),
            (
                "ssm",
                "ValidationException",
                "put_parameter",
                {"Name": "/model", "Value": "v", "Type": "String"},
                {"Type": "Text"},
            ),
            ("efs", "BadRequest", "create_file_system", {"CreationToken": "model"}, {"PerformanceMode": "fast"}),
            (
                "rds",
                "MissingParameter",
                "create_db_instance",
                {
                    "DBInstanceIdentifier": "model",
                    "DBInstanceClass": "db.t3.micro",
                    "Engine": "postgres",
                    "AllocatedStorage": 20,
                    "MasterUsername": "root1",
                    "MasterUserPassword": "long enough",
                },
                {"Engine": None},
            ),
        ):
            client = self.client(service)
            if service == "s3":
                client.create_bucket(Bucket="models", CreateBucketConfiguration={"LocationConstraint": world.REGION})
            self.rejects(code, getattr(client, operation), right, wrong)

    def test_networks(self):
        ec2 = self.ec2
        self.rejects(
            "InvalidSubnet.Range",
            ec2.create_subnet,
            {"VpcId": self.network, "CidrBlock": "10.0.40.0/28"},
            {"CidrBlock": "10.0.41.0/29"},
        )
        table = ec2.create_route_table(VpcId=self.network)["RouteTable"]["RouteTableId"]
        route = {"RouteTableId": table, "DestinationCidrBlock": "192.168.1.0/24", "GatewayId": self.gateway}
        self.rejects("MissingParameter", ec2.create_route, route, {"GatewayId": None}, {"DestinationCidrBlock": None})
        self.rejects(
            "InvalidParameterCombination",
            ec2.create_route,
            {**route, "DestinationCidrBlock": "192.168.2.0/24"},
            {"NatGatewayId": "nat-12345678"},
        )
        self.rejects(
            "Resource.AlreadyAssociated",
            ec2.associate_route_table,
            {"RouteTableId": table, "SubnetId": self.subnets[1]},
        )
        self.rejects(
            "Resource.AlreadyAssociated",
            ec2.associate_route_table,
            {"RouteTableId": table, "SubnetId": self.subnets[2]},
            {"SubnetId": self.subnets[1]},
        )
        self.rejects(
            "InvalidParameterCombination",
            ec2.modify_vpc_attribute,
            {"VpcId": self.network, "EnableDnsSupport": {"Value": True}},
            {"EnableDnsHostnames": {"Value": True}},
        )
        self.rejects(
            "InvalidParameterCombination",
            ec2.modify_subnet_attribute,
            {"SubnetId": self.subnets[0], "MapPublicIpOnLaunch": {"Value": False}},
            {"AssignIpv6AddressOnCreation": {"Value": False}},
        )

        tags = {"Resources": [self.network], "Tags": [{"Key": "k" * 128, "Value": "v" * 256}]}
        self.rejects(
            "InvalidParameterValue",
            ec2.create_tags,
            tags,
            {"Tags": [{"Key": "aws:mine", "Value": ""}]},
            {"Tags": [{"Key": "k" * 129, "Value": ""}]},
            {"Tags": [{"Key": "k", "Value": "v" * 257}]},
        )
        tagged = {"ResourceType": "vpc", "Tags": [{"Key": "a", "Value": ""}, {"Key": "b", "Value": ""}]}
        self.rejects(
            "InvalidParameterValue",
            ec2.create_vpc,
            {"CidrBlock": "10.2.0.0/16", "TagSpecifications": [tagged]},
            {"TagSpecifications": [{"ResourceType": "vpc", "Tags": [{"Key": "a", "Value": ""}] * 2}]},
        )
        self.rejects(
            "FilterLimitExceeded",
            ec2.describe_instances,
            {"Filters": [{"Name": "instance-id", "Values": ["i-12345678"] * 200}]},
            {"Filters": [{"Name": "instance-id", "Values": ["i-12345678"] * 201}]},
        )

    def test_networks_in_use(self):
        ec2 = self.ec2
        free, attached, guarded = (ec2.create_vpc(CidrBlock="10.3.0.0/16")["Vpc"]["VpcId"] for _ in range(3))
        gateway = ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
        attachment = {"InternetGatewayId": gateway, "VpcId": attached}
        ec2.attach_internet_gateway(**attachment)
        self.group("guard", guarded)
        self.rejects("DependencyViolation", ec2.delete_vpc, {"VpcId": free}, {"VpcId": attached}, {"VpcId": guarded})

        subnet = ec2.create_subnet(VpcId=attached, CidrBlock="10.3.0.0/24")["Subnet"]["SubnetId"]
        address = ec2.allocate_address(Domain="vpc")["AllocationId"]
        nat = ec2.create_nat_gateway(SubnetId=subnet, AllocationId=address)["NatGateway"]["NatGatewayId"]
        with self.assertRaisesRegex(ClientError, "DependencyViolation"):
            ec2.detach_internet_gateway(**attachment)
        ec2.delete_nat_gateway(NatGatewayId=nat)
        ec2.detach_internet_gateway(**attachment)

    def test_endpoints_and_addresses(self):
        ec2 = self.ec2
        ec2.modify_vpc_attribute(VpcId=self.network, EnableDnsHostnames={"Value": True})
        table = ec2.create_route_table(VpcId=self.network)["RouteTable"]["RouteTableId"]
        buckets = {"VpcId": self.network, "ServiceName": "com.amazonaws.us-west-2.s3", "RouteTableIds": [table]}
        self.rejects("InvalidParameter", ec2.create_vpc_endpoint, buckets, {"SubnetIds": self.subnets[:1]})
        self.rejects(
            "RouteAlreadyExists",
            ec2.create_vpc_endpoint,
            {**buckets, "ServiceName": "com.amazonaws.us-west-2.dynamodb"},
            {"ServiceName": buckets["ServiceName"]},
        )
        inside = {
            "VpcId": self.network,
            "ServiceName": "com.amazonaws.us-west-2.ec2",
            "VpcEndpointType": "Interface",
            "SubnetIds": self.subnets[:1],
            "PrivateDnsEnabled": True,
        }
        bare = ec2.create_vpc(CidrBlock="10.3.0.0/16")["Vpc"]["VpcId"]
        self.rejects("InvalidParameter", ec2.create_vpc_endpoint, inside, {"RouteTableIds": [table]}, {"VpcId": bare})
        self.rejects(
            "InvalidServiceName",
            ec2.create_vpc_endpoint,
            {**inside, "ServiceName": "com.amazonaws.us-west-2.sts"},
            {"ServiceName": "com.amazonaws.eu-west-1.sts"},
        )

        free, used = (ec2.allocate_address(Domain="vpc")["AllocationId"] for _ in range(2))
        gateway = {"SubnetId": self.subnets[0], "AllocationId": free}
        ec2.associate_address(AllocationId=used, InstanceId=self.instance())
        self.rejects(
            "MissingParameter",
            ec2.create_nat_gateway,
            {"SubnetId": self.subnets[0], "ConnectivityType": "private"},
            {"ConnectivityType": "public"},
        )
        self.rejects("InvalidParameter", ec2.create_nat_gateway, gateway, {"ConnectivityType": "private"})
        self.rejects(
            "Resource.AlreadyAssociated",
            ec2.create_nat_gateway,
            {**gateway, "AllocationId": ec2.allocate_address(Domain="vpc")["AllocationId"]},
            {"AllocationId": used},
        )
        self.rejects(
            "InvalidIPAddress.InUse",
            ec2.release_address,
            {"AllocationId": ec2.allocate_address(Domain="vpc")["AllocationId"]},
            {"AllocationId": used},
        )

        other = ec2.create_vpc(CidrBlock="10.4.0.0/16")["Vpc"]["VpcId"]
        way = ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
        ec2.attach_internet_gateway(InternetGatewayId=way, VpcId=other)
        self.rejects(
            "DependencyViolation",
            ec2.detach_internet_gateway,
            {"InternetGatewayId": way, "VpcId": other},
            {"InternetGatewayId": self.gateway, "VpcId": self.network},
        )

    def test_security_groups(self):
        ec2 = self.ec2
        made = {"GroupName": "web", "Description": "for the web", "VpcId": self.network}
        self.rejects(
            "InvalidParameterValue",
            ec2.create_security_group,
            made,
            {"GroupName": "sg-web"},
            {"GroupName": "wéb"},
            {"GroupName": "w" * 256},
            {"Description": "it's"},
            {"Description": "d" * 256},
        )
        self.rejects(
            "InvalidGroup.Duplicate", ec2.create_security_group, {**made, "GroupName": "Web2"}, {"GroupName": "WEB"}
        )

        free, used, named, other = map(self.group, ("free", "used", "named", "other"))
        self.instance(SecurityGroupIds=[used])
        rule = {"IpProtocol": "tcp", "FromPort": 80, "ToPort": 81}
        [made] = ec2.authorize_security_group_ingress(
            GroupId=other, IpPermissions=[{**rule, "UserIdGroupPairs": [{"GroupId": free}]}]
        )["SecurityGroupRules"]

        def source(**where):
            return {
                "SecurityGroupRules": [
                    {"SecurityGroupRuleId": made["SecurityGroupRuleId"], "SecurityGroupRule": {**rule, **where}}
                ]
            }

        self.rejects(
            "InvalidParameterValue",
            ec2.modify_security_group_rules,
            {"GroupId": other, **source(ReferencedGroupId=named)},
            source(CidrIpv4="192.0.2.0/24"),
        )
        self.rejects(
            "DependencyViolation", ec2.delete_security_group, {"GroupId": free}, {"GroupId": used}, {"GroupId": named}
        )
        default = next(
            one["GroupId"] for one in ec2.describe_security_groups()["SecurityGroups"] if one["GroupName"] == "default"
        )
        self.rejects("CannotDelete", ec2.delete_security_group, {"GroupId": other}, {"GroupId": default})

        def rules(**more):
            return {
                "IpPermissions": [{**rule, "IpRanges": [{"CidrIp": "192.0.2.0/24", "Description": "d" * 255}], **more}]
            }

        self.rejects(
            "InvalidParameterValue",
            ec2.authorize_security_group_ingress,
            {"GroupId": used, **rules()},
            rules(FromPort=90),
            rules(ToPort=65536),
            {"IpPermissions": [{"IpProtocol": "tcp", "IpRanges": [{"CidrIp": "192.0.2.0/24"}]}]},
            rules(IpRanges=[{"CidrIp": "192.0.2.0/24", "Description": "d" * 256}]),
            rules(IpRanges=[{"CidrIp": "192.0.2.0/24", "Description": "it's"}]),
        )

    def instance(self, **more):
        run = {"ImageId": IMAGE, "InstanceType": "t3.micro", "MinCount": 1, "MaxCount": 1, "SubnetId": self.subnets[0]}
        return self.ec2.run_instances(**{**run, **more})["Instances"][0]["InstanceId"]

    def test_instances(self):
        ec2 = self.ec2
        run = {"ImageId": IMAGE, "InstanceType": "t3.micro", "MinCount": 1, "MaxCount": 1, "SubnetId": self.subnets[0]}
        elsewhere = self.group("elsewhere", ec2.create_vpc(CidrBlock="10.5.0.0/16")["Vpc"]["VpcId"])

        def disk(**more):
            return {"BlockDeviceMappings": [{"DeviceName": "/dev/xvda", "Ebs": {"VolumeSize": 13, **more}}]}

        self.rejects("InvalidAMIID.NotFound", ec2.run_instances, run, {"ImageId": "ami-0123456789abcdef0"})
        self.rejects(
            "InvalidParameterValue",
            ec2.run_instances,
            run,
            {"InstanceType": "t3.tiny"},
            {"ImageId": ARM},
            {"UserData": "x" * 16385},
            disk(VolumeType="gp3", VolumeSize=70000),
            disk(VolumeType="gp3", Iops=100),
        )
        self.rejects("InvalidKeyPair.NotFound", ec2.run_instances, run, {"KeyName": "lost"})
        self.rejects("InvalidParameter", ec2.run_instances, run, {"SecurityGroupIds": [elsewhere]})
        self.rejects("InvalidBlockDeviceMapping", ec2.run_instances, {**run, **disk()}, disk(VolumeSize=12))
        self.rejects(
            "InvalidParameterCombination",
            ec2.run_instances,
            {**run, **disk(VolumeType="gp3", Throughput=125)},
            disk(VolumeType="gp2", Throughput=125),
        )
        bursting = {**run, "CreditSpecification": {"CpuCredits": "standard"}}
        self.rejects(
            "InstanceCreditSpecification.NotSupported", ec2.run_instances, bursting, {"InstanceType": "m5.large"}
        )
        self.rejects(
            "InvalidCpuCredits.Malformed", ec2.run_instances, bursting, {"CreditSpecification": {"CpuCredits": "many"}}
        )
        slow, fast = self.instance(), self.instance(InstanceType="m5.large")
        self.rejects(
            "InstanceCreditSpecification.NotSupported",
            ec2.describe_instance_credit_specifications,
            {"InstanceIds": [slow]},
            {"InstanceIds": [slow, fast]},
        )
        text = base64.b64encode(b"x" * 16384).decode()
        self.rejects(
            "InvalidParameterValue",
            ec2.create_launch_template,
            {"LaunchTemplateName": "full", "LaunchTemplateData": {"UserData": text}},
            {"LaunchTemplateData": {"UserData": base64.b64encode(b"x" * 16385).decode()}},
        )
        ec2.stop_instances(InstanceIds=[slow])
        self.rejects(
            "IncorrectInstanceState",
            ec2.modify_instance_attribute,
            {"InstanceId": slow, "InstanceType": {"Value": "t3.small"}},
            {"InstanceId": fast},
        )
        near, far = (ec2.create_volume(AvailabilityZone="us-west-2" + zone, Size=10)["VolumeId"] for zone in "ab")
        self.rejects(
            "InvalidVolume.ZoneMismatch",
            ec2.attach_volume,
            {"VolumeId": near, "InstanceId": slow, "Device": "/dev/sdf"},
            {"VolumeId": far},
        )
        empty = ec2.create_subnet(VpcId=self.network, CidrBlock="10.0.50.0/24")["Subnet"]["SubnetId"]
        self.rejects("DependencyViolation", ec2.delete_subnet, {"SubnetId": empty}, {"SubnetId": self.subnets[0]})

    def test_autoscaling(self):
        api = self.client("autoscaling")

        def template(name, size):
            disk = {"DeviceName": "/dev/xvda", "Ebs": {"VolumeSize": size}}
            data = {"ImageId": IMAGE, "InstanceType": "t3.micro", "BlockDeviceMappings": [disk]}
            return {
                "LaunchTemplate": {
                    "LaunchTemplateId": self.ec2.create_launch_template(
                        LaunchTemplateName=name, LaunchTemplateData=data
                    )["LaunchTemplate"]["LaunchTemplateId"]
                }
            }

        right = {
            "AutoScalingGroupName": "nodes",
            "MinSize": 1,
            "MaxSize": 2,
            "VPCZoneIdentifier": self.subnets[1],
            **template("nodes", 13),
        }
        self.rejects(
            "ValidationError",
            api.create_auto_scaling_group,
            right,
            {"MinSize": 3},
            {"DesiredCapacity": 3},
            {"AutoScalingGroupName": "no:des"},
            {"MaxInstanceLifetime": 3600},
            {"TerminationPolicies": ["Random"]},
            {"HealthCheckType": "PING"},
            {"LoadBalancerNames": ["lost"]},
            template("small", 12),
        )
        self.rejects(
            "ValidationError",
            api.set_desired_capacity,
            {"AutoScalingGroupName": "nodes", "DesiredCapacity": 2},
            {"DesiredCapacity": 3},
        )
        hook = {
            "AutoScalingGroupName": "nodes",
            "LifecycleHookName": "hook",
            "LifecycleTransition": "autoscaling:EC2_INSTANCE_LAUNCHING",
            "HeartbeatTimeout": 30,
            "DefaultResult": "ABANDON",
        }
        self.rejects(
            "ValidationError",
            api.put_lifecycle_hook,
            hook,
            {"HeartbeatTimeout": 29},
            {"DefaultResult": "MAYBE"},
            {"LifecycleTransition": "LAUNCHING"},
        )
        self.rejects(
            "ValidationError",
            api.suspend_processes,
            {"AutoScalingGroupName": "nodes", "ScalingProcesses": ["AZRebalance"]},
            {"ScalingProcesses": ["Sleep"]},
        )
        first, second = (
            one["InstanceId"] for one in api.describe_auto_scaling_groups()["AutoScalingGroups"][0]["Instances"]
        )
        self.rejects(
            "ValidationError",
            api.terminate_instance_in_auto_scaling_group,
            {"InstanceId": first, "ShouldDecrementDesiredCapacity": True},
            {"InstanceId": "i-0123456789abcdef0"},
        )
        self.rejects(
            "ValidationError",
            api.terminate_instance_in_auto_scaling_group,
            {"InstanceId": second, "ShouldDecrementDesiredCapacity": False},
            {"ShouldDecrementDesiredCapacity": True},
        )
        self.rejects(
            "ResourceInUse",
            api.delete_auto_scaling_group,
            {"AutoScalingGroupName": "nodes", "ForceDelete": True},
            {"ForceDelete": False},
        )

    def test_iam(self):
        iam = self.client("iam")
        self.rejects("EntityAlreadyExists", iam.create_role, {"RoleName": "one", "AssumeRolePolicyDocument": TRUST})
        self.rejects(
            "EntityAlreadyExists",
            iam.create_role,
            {"RoleName": "two", "AssumeRolePolicyDocument": TRUST},
            {"RoleName": "ONE"},
        )
        self.rejects(
            "MalformedPolicyDocument",
            iam.update_assume_role_policy,
            {"RoleName": "one", "PolicyDocument": TRUST},
            {"PolicyDocument": policy()},
        )
        self.rejects(
            "LimitExceeded",
            iam.update_assume_role_policy,
            {"RoleName": "one", "PolicyDocument": TRUST},
            {"PolicyDocument": TRUST.replace("ec2.amazonaws", "x" * 2048)},
        )
        iam.create_instance_profile(InstanceProfileName="one")
        self.rejects(
            "EntityAlreadyExists",
            iam.create_instance_profile,
            {"InstanceProfileName": "two"},
            {"InstanceProfileName": "One"},
        )
        self.rejects(
            "LimitExceeded",
            iam.put_role_policy,
            {"RoleName": "one", "PolicyName": "first", "PolicyDocument": policy(9000)},
            {"PolicyDocument": policy(10240)},
        )
        self.rejects(
            "LimitExceeded",
            iam.put_role_policy,
            {"RoleName": "one", "PolicyName": "second", "PolicyDocument": policy()},
            {"PolicyDocument": policy(2000)},
        )
        held = self.rejects(
            "LimitExceeded",
            iam.create_policy,
            {"PolicyName": "held", "PolicyDocument": policy()},
            {"PolicyDocument": policy(6144)},
        )["Policy"]["Arn"]
        free = iam.create_policy(PolicyName="free", PolicyDocument=policy())["Policy"]["Arn"]
        iam.attach_role_policy(RoleName="two", PolicyArn=held)
        self.rejects("DeleteConflict", iam.delete_policy, {"PolicyArn": free}, {"PolicyArn": held})
        for name in ("with", "without"):
            iam.create_user(UserName=name)
            iam.create_group(GroupName=name)
        iam.create_access_key(UserName="with")
        iam.add_user_to_group(UserName="with", GroupName="with")
        self.rejects(
            "LimitExceeded",
            iam.put_user_policy,
            {"UserName": "with", "PolicyName": "p", "PolicyDocument": policy()},
            {"PolicyDocument": policy(2048)},
        )
        self.rejects(
            "LimitExceeded",
            iam.put_group_policy,
            {"GroupName": "with", "PolicyName": "p", "PolicyDocument": policy()},
            {"PolicyDocument": policy(5120)},
        )
        self.rejects("DeleteConflict", iam.delete_user, {"UserName": "without"}, {"UserName": "with"})
        self.rejects("DeleteConflict", iam.delete_group, {"GroupName": "without"}, {"GroupName": "with"})

    def test_buckets(self):
        s3 = self.client("s3")
        made = {"Bucket": "one.bucket-1", "CreateBucketConfiguration": {"LocationConstraint": world.REGION}}
        names = ("a..b", "192.168.1.1", "xn--a", "a-s3alias", "Abc", "a_b_c", "abc-", "sthree-a", "a--ol-s3", "a.mrap")
        self.rejects("InvalidBucketName", s3.create_bucket, made, *({"Bucket": name} for name in names))
        here = {"Bucket": "one.bucket-1"}
        self.rejects(
            "AccessControlListNotSupported", s3.put_bucket_acl, {**here, "ACL": "private"}, {"ACL": "public-read"}
        )
        s3.put_bucket_ownership_controls(
            **here, OwnershipControls={"Rules": [{"ObjectOwnership": "BucketOwnerPreferred"}]}
        )
        s3.put_bucket_acl(**here, ACL="public-read")
        put = {**here, "Key": "k" * 1024, "Body": b"", "Tagging": "&".join(f"t{number}=" for number in range(10))}
        self.rejects("KeyTooLongError", s3.put_object, put, {"Key": "k" * 1025})
        self.rejects("BadRequest", s3.put_object, put, {"Tagging": put["Tagging"] + "&more="})
        self.rejects(
            "MalformedXML",
            s3.delete_objects,
            {**here, "Delete": {"Objects": [{"Key": "k"}] * 1000}},
            {"Delete": {"Objects": [{"Key": "k"}] * 1001}},
        )
        tags = [{"Key": f"k{number}", "Value": "v"} for number in range(51)]
        self.rejects(
            "BadRequest",
            s3.put_bucket_tagging,
            {**here, "Tagging": {"TagSet": tags[:50]}},
            {"Tagging": {"TagSet": tags}},
        )

        s3.put_public_access_block(**here, PublicAccessBlockConfiguration={"BlockPublicPolicy": True})
        own, mine = "arn:aws:s3:::one.bucket-1/*", {"AWS": f"arn:aws:iam::{world.ACCOUNT}:root"}
        right = {**here, "Policy": policy(Resource=own, Principal=mine)}
        self.rejects(
            "MalformedPolicy", s3.put_bucket_policy, right, {"Policy": "{"}, {"Policy": policy(Principal=mine)}
        )
        self.rejects("AccessDenied", s3.put_bucket_policy, right, {"Policy": policy(Resource=own, Principal="*")})

        def rules(*found):
            return {
                "LifecycleConfiguration": {
                    "Rules": [{"ID": "a", "Status": "Enabled", "Filter": {"Prefix": ""}, **rule} for rule in found]
                }
            }

        gone, moved = {"Expiration": {"Days": 40}}, {"Transitions": [{"Days": 30, "StorageClass": "STANDARD_IA"}]}
        late = {"Transitions": [{"Days": 40, "StorageClass": "STANDARD_IA"}]}
        self.rejects(
            "InvalidArgument",
            s3.put_bucket_lifecycle_configuration,
            {**here, **rules({**gone, **moved})},
            rules(gone, moved),
            rules({**gone, **late}),
        )
        self.rejects(
            "InvalidRequest",
            s3.put_bucket_lifecycle_configuration,
            {**here, **rules(gone, {**moved, "ID": "b"})},
            rules({}),
        )

        def encrypted(**by):
            return {"ServerSideEncryptionConfiguration": {"Rules": [{"ApplyServerSideEncryptionByDefault": by}]}}

        self.rejects(
            "InvalidArgument",
            s3.put_bucket_encryption,
            {**here, **encrypted(SSEAlgorithm="aws:kms", KMSMasterKeyID="k")},
            encrypted(SSEAlgorithm="AES256", KMSMasterKeyID="k"),
        )
        s3.create_bucket(**{**made, "Bucket": "locked"}, ObjectLockEnabledForBucket=True)
        kept = {"Bucket": "locked", "Key": "k", "Body": b"", "ObjectLockLegalHoldStatus": "ON"}
        bare = boto3.client(
            "s3",
            endpoint_url=self.moto.endpoint,
            region_name=world.REGION,
            aws_access_key_id="test",
            aws_secret_access_key="test",
            config=Config(request_checksum_calculation="when_required", retries={"total_max_attempts": 1}),
        )
        s3.put_object(**kept)
        with self.assertRaisesRegex(ClientError, "InvalidRequest"):
            bare.put_object(**kept)
        self.rejects(
            "InvalidBucketState",
            s3.put_bucket_versioning,
            {"Bucket": "locked", "VersioningConfiguration": {"Status": "Enabled"}},
            {"VersioningConfiguration": {"Status": "Suspended"}},
        )

    def test_names(self):
        api = self.client("route53")
        right = {"Name": "example.com", "CallerReference": "one"}
        zone = self.rejects("InvalidChangeBatch", api.create_hosted_zone, right)["HostedZone"]["Id"]
        self.rejects(
            "HostedZoneAlreadyExists",
            api.create_hosted_zone,
            {"Name": "example.org", "CallerReference": "two"},
            {"CallerReference": "one"},
        )
        inside = {
            "Name": "inside",
            "CallerReference": "three",
            "HostedZoneConfig": {"PrivateZone": True},
            "VPC": {"VPCRegion": world.REGION, "VPCId": self.network},
        }
        api.create_hosted_zone(**inside)
        self.rejects(
            "ConflictingDomainExists",
            api.create_hosted_zone,
            {**inside, "CallerReference": "four", "Name": "other"},
            {"Name": "inside"},
        )

        def record(name="a", kind="A", value="192.0.2.1", **more):
            one = {
                "Name": f"{name}.example.com".lstrip("."),
                "Type": kind,
                "TTL": 60,
                "ResourceRecords": [{"Value": each} for each in value.split("|")],
                **more,
            }
            return {
                "HostedZoneId": zone,
                "ChangeBatch": {
                    "Changes": [
                        {
                            "Action": "UPSERT",
                            "ResourceRecordSet": {key: part for key, part in one.items() if part is not None},
                        }
                    ]
                },
            }

        self.rejects(
            "InvalidInput",
            api.change_resource_record_sets,
            record(),
            record(TTL=None),
            record(Weight=1),
            record(AliasTarget={"HostedZoneId": "Z1", "DNSName": "x.", "EvaluateTargetHealth": False}),
        )
        self.rejects(
            "InvalidChangeBatch",
            api.change_resource_record_sets,
            record(),
            record(value="host"),
            record(value="192.0.2.1|192.0.2.1"),
            record("x" * 64),
            record(kind="AAAA"),
        )
        self.rejects(
            "InvalidChangeBatch",
            api.change_resource_record_sets,
            record("b", "CNAME", "c.example.com"),
            record("a", "CNAME", "c.example.com"),
            record("", "CNAME", "c.example.com"),
            record("b", "CNAME", "c.example.com|d.example.com"),
        )
        self.rejects(
            "InvalidChangeBatch",
            api.change_resource_record_sets,
            record("t", "TXT", '"a b"'),
            record("t", "TXT", "a b"),
        )

    def test_balancers(self):
        elb, elbv2 = self.client("elb"), self.client("elbv2")
        web = {"Protocol": "HTTP", "LoadBalancerPort": 80, "InstanceProtocol": "HTTP", "InstancePort": 80}
        right = {"LoadBalancerName": "web", "Subnets": self.subnets[:2], "Listeners": [web]}
        self.rejects(
            "ValidationError",
            elb.create_load_balancer,
            right,
            *({"LoadBalancerName": name} for name in ("x" * 33, "-a", "a-", "a_b")),
            {"Subnets": None},
        )
        right["LoadBalancerName"] = "more"
        bare = self.ec2.create_subnet(
            VpcId=self.ec2.create_vpc(CidrBlock="10.6.0.0/16")["Vpc"]["VpcId"], CidrBlock="10.6.0.0/24"
        )["Subnet"]["SubnetId"]
        self.rejects(
            "InvalidConfigurationRequest",
            elb.create_load_balancer,
            right,
            {"Subnets": [self.subnets[0], self.subnets[2]]},
            {"Listeners": [{**web, "InstanceProtocol": "TCP"}]},
        )
        for number, (code, wrong) in enumerate(
            (
                ("InvalidScheme", {"Scheme": "public"}),
                ("CertificateNotFound", {"Listeners": [{**web, "Protocol": "HTTPS"}]}),
                ("InvalidSubnet", {"Subnets": [bare]}),
                ("TooManyTags", {"Tags": [{"Key": f"k{each}", "Value": ""} for each in range(11)]}),
            )
        ):
            self.rejects(code, elb.create_load_balancer, {**right, "LoadBalancerName": f"b{number}"}, wrong)
        check = {"Target": "HTTP:80/", "Interval": 30, "Timeout": 5, "UnhealthyThreshold": 2, "HealthyThreshold": 2}
        self.rejects(
            "ValidationError",
            elb.configure_health_check,
            {"LoadBalancerName": "web", "HealthCheck": check},
            *(
                {"HealthCheck": {**check, **wrong}}
                for wrong in ({"Timeout": 30}, {"Target": "HTTP:80"}, {"Target": "TCP:80/"})
            ),
        )
        self.rejects(
            "InvalidInstance",
            elb.register_instances_with_load_balancer,
            {"LoadBalancerName": "web", "Instances": [{"InstanceId": self.instance()}]},
            {"Instances": [{"InstanceId": "i-0123456789abcdef0"}]},
        )
        iam = self.client("iam")
        free, used = (
            iam.upload_server_certificate(ServerCertificateName=name, CertificateBody="b", PrivateKey="k")[
                "ServerCertificateMetadata"
            ]["Arn"]
            for name in ("free", "used")
        )
        self.assertNotEqual(free, used)
        elb.create_load_balancer(
            LoadBalancerName="secure",
            Subnets=self.subnets[:1],
            Listeners=[{**web, "Protocol": "HTTPS", "SSLCertificateId": used}],
        )
        self.rejects(
            "DeleteConflict",
            iam.delete_server_certificate,
            {"ServerCertificateName": "free"},
            {"ServerCertificateName": "used"},
        )
        right = {"Name": "app", "Subnets": self.subnets[:2]}
        self.rejects(
            "ValidationError",
            elbv2.create_load_balancer,
            right,
            {"Subnets": self.subnets[:1]},
            *({"Name": name} for name in ("x" * 33, "a-", "internal-a")),
        )
        self.rejects(
            "InvalidConfigurationRequest",
            elbv2.create_load_balancer,
            {**right, "Name": "app2"},
            {"Subnets": self.subnets},
        )

    def test_databases(self):
        rds = self.client("rds")
        subnets = {"DBSubnetGroupName": "two", "DBSubnetGroupDescription": "-", "SubnetIds": self.subnets[:2]}
        self.rejects(
            "DBSubnetGroupDoesNotCoverEnoughAZs",
            rds.create_db_subnet_group,
            subnets,
            {"SubnetIds": [self.subnets[0], self.subnets[2]]},
        )
        self.rejects(
            "InvalidParameterValue",
            rds.create_db_subnet_group,
            {**subnets, "DBSubnetGroupName": "free"},
            {"DBSubnetGroupName": "Default"},
        )
        right = {
            "DBInstanceIdentifier": "data",
            "DBInstanceClass": "db.t3.micro",
            "Engine": "postgres",
            "AllocatedStorage": 20,
            "MasterUsername": "root1",
            "MasterUserPassword": "long enough",
            "DBSubnetGroupName": "two",
            "BackupRetentionPeriod": 35,
            "Port": 1150,
            "PreferredBackupWindow": "03:00-03:30",
        }
        self.rejects(
            "InvalidParameterValue",
            rds.create_db_instance,
            right,
            {"MasterUsername": None},
            {"MasterUsername": "1root"},
            {"MasterUserPassword": "short"},
            {"MasterUserPassword": "long/enough"},
            {"AllocatedStorage": 19},
            {"DBInstanceClass": "t3.micro"},
            {"DBName": "my-data"},
            {"BackupRetentionPeriod": 36},
            {"Port": 80},
            {"MonitoringInterval": 7, "MonitoringRoleArn": "arn:aws:iam::1:role/m"},
            {"PreferredBackupWindow": "03:00-03:29"},
            {"VpcSecurityGroupIds": ["sg-12345678"]},
        )
        self.rejects(
            "InvalidParameterCombination",
            rds.create_db_instance,
            {**right, "DBInstanceIdentifier": "more"},
            {"MonitoringInterval": 60},
            {"ManageMasterUserPassword": True},
            {"MultiAZ": True, "AvailabilityZone": "us-west-2a"},
        )
        self.rejects(
            "InvalidParameterCombination",
            rds.modify_db_instance,
            {"DBInstanceIdentifier": "data", "AllocatedStorage": 30},
            {"AllocatedStorage": 19},
            {"AllocatedStorage": 21},
        )
        rds.create_db_instance(**{**right, "DBInstanceIdentifier": "large", "StorageType": "gp3"})
        large = {"DBInstanceIdentifier": "large", "ApplyImmediately": True, "AllocatedStorage": 400, "Iops": 12000}
        self.rejects(
            "InvalidParameterCombination", rds.modify_db_instance, large, {"AllocatedStorage": 399}, {"Iops": 11999}
        )
        self.rejects("InvalidParameterCombination", rds.modify_db_instance, large, {"AllocatedStorage": 440})
        self.moto.optimize_storage()
        self.rejects(
            "InvalidParameterCombination", rds.modify_db_instance, {**large, "AllocatedStorage": 440}, {"Iops": None}
        )
        rds.delete_db_instance(DBInstanceIdentifier="large", SkipFinalSnapshot=True)
        self.rejects(
            "InvalidParameterValue",
            rds.modify_db_subnet_group,
            {"DBSubnetGroupName": "two", "SubnetIds": self.subnets},
            {"SubnetIds": self.subnets[1:]},
        )
        self.rejects(
            "InvalidDBSubnetGroupStateFault",
            rds.delete_db_subnet_group,
            {"DBSubnetGroupName": "free"},
            {"DBSubnetGroupName": "two"},
        )
        self.rejects(
            "InvalidParameterCombination",
            rds.delete_db_instance,
            {"DBInstanceIdentifier": "data", "SkipFinalSnapshot": False, "FinalDBSnapshotIdentifier": "last"},
            {"FinalDBSnapshotIdentifier": None},
            {"SkipFinalSnapshot": True},
        )

    def test_file_systems(self):
        efs = self.client("efs")
        made = self.rejects(
            "BadRequest",
            efs.create_file_system,
            {"CreationToken": "one", "PerformanceMode": "maxIO"},
            {"ThroughputMode": "provisioned"},
            {"ThroughputMode": "elastic"},
            {"AvailabilityZoneName": "us-west-2a"},
        )["FileSystemId"]
        self.rejects(
            "BadRequest",
            efs.put_lifecycle_configuration,
            {
                "FileSystemId": made,
                "LifecyclePolicies": [
                    {"TransitionToIA": "AFTER_7_DAYS"},
                    {"TransitionToPrimaryStorageClass": "AFTER_1_ACCESS"},
                ],
            },
            {
                "LifecyclePolicies": [
                    {"TransitionToIA": "AFTER_7_DAYS", "TransitionToPrimaryStorageClass": "AFTER_1_ACCESS"}
                ]
            },
            {"LifecyclePolicies": [{"TransitionToArchive": "AFTER_90_DAYS"}]},
        )

    def test_trails(self):
        s3, trails = self.client("s3"), self.client("cloudtrail")
        for name in ("open", "closed"):
            s3.create_bucket(Bucket=name + "-trails", CreateBucketConfiguration={"LocationConstraint": world.REGION})
        there = {"Effect": "Allow", "Principal": {"Service": "cloudtrail.amazonaws.com"}}
        s3.put_bucket_policy(
            Bucket="open-trails",
            Policy=json.dumps(
                {
                    "Version": "2012-10-17",
                    "Statement": [
                        {**there, "Action": "s3:GetBucketAcl", "Resource": "arn:aws:s3:::open-trails"},
                        {**there, "Action": "s3:PutObject", "Resource": "arn:aws:s3:::open-trails/*"},
                    ],
                }
            ),
        )
        right = {"Name": "my.trail", "S3BucketName": "open-trails", "S3KeyPrefix": "p" * 200}
        self.rejects(
            "InvalidTrailNameException",
            trails.create_trail,
            right,
            {"Name": "a..b"},
            {"Name": "192.168.1.1"},
            {"Name": "a-_b"},
        )
        self.rejects(
            "InsufficientS3BucketPolicyException",
            trails.create_trail,
            {**right, "Name": "second"},
            {"S3BucketName": "closed-trails"},
        )
        self.rejects(
            "InvalidS3PrefixException", trails.create_trail, {**right, "Name": "third"}, {"S3KeyPrefix": "p" * 201}
        )
        self.rejects(
            "InvalidCloudWatchLogsRoleArnException",
            trails.create_trail,
            {**right, "Name": "fourth"},
            {"CloudWatchLogsLogGroupArn": "arn:aws:logs:us-west-2:123456789012:log-group:x:*"},
        )
        selector = {"ReadWriteType": "All"}
        self.rejects(
            "InvalidEventSelectorsException",
            trails.put_event_selectors,
            {"TrailName": "second", "EventSelectors": [selector] * 5},
            {"EventSelectors": [selector] * 6},
        )
        trails.create_trail(**{**right, "Name": "fifth"})
        self.rejects("MaximumNumberOfTrailsExceededException", trails.delete_trail, {"Name": "fifth"})
        trails.create_trail(**{**right, "Name": "fifth"})
        with self.assertRaises(ClientError) as rejected:
            trails.create_trail(**{**right, "Name": "sixth"})
        self.assertEqual(rejected.exception.response["Error"]["Code"], "MaximumNumberOfTrailsExceededException")

    def test_keys(self):
        kms = self.client("kms")
        own = json.dumps(
            {
                "Version": "2012-10-17",
                "Statement": [
                    {
                        "Effect": "Allow",
                        "Principal": {"AWS": f"arn:aws:iam::{world.ACCOUNT}:root"},
                        "Action": "kms:*",
                        "Resource": "*",
                    }
                ],
            }
        )
        key = self.rejects(
            "MalformedPolicyDocumentException",
            kms.create_key,
            {"Policy": own},
            {"Policy": "{"},
            {"Policy": own.replace("kms:*", "kms:Encrypt")},
        )["KeyMetadata"]["KeyId"]
        signing = kms.create_key(KeySpec="RSA_2048", KeyUsage="SIGN_VERIFY")["KeyMetadata"]["KeyId"]
        self.rejects("UnsupportedOperationException", kms.enable_key_rotation, {"KeyId": key}, {"KeyId": signing})
        self.rejects(
            "InvalidAliasNameException",
            kms.create_alias,
            {"AliasName": "alias/mine", "TargetKeyId": key},
            {"AliasName": "alias/aws/mine"},
        )
        kms.schedule_key_deletion(KeyId=signing, PendingWindowInDays=7)
        self.rejects("KMSInvalidStateException", kms.enable_key, {"KeyId": key}, {"KeyId": signing})

    def test_parameters_and_secrets(self):
        ssm, secrets = self.client("ssm"), self.client("secretsmanager")
        right = {"Name": "/a/b", "Value": "v" * 4096, "Type": "String"}
        self.rejects(
            "ValidationException", ssm.put_parameter, right, {"Value": "v" * 4097}, {"Name": "/a b"}, {"Name": "a/b"}
        )
        self.rejects(
            "HierarchyLevelLimitExceededException", ssm.put_parameter, {**right, "Name": "/a" * 15}, {"Name": "/a" * 16}
        )
        self.rejects(
            "ParameterPatternMismatchException",
            ssm.put_parameter,
            {"Name": "number", "Value": "1", "Type": "String", "AllowedPattern": r"^\d+$"},
            {"Value": "one"},
        )
        ssm.put_parameter(Name="large", Value="v", Type="String", Tier="Advanced")
        self.rejects(
            "ValidationException",
            ssm.put_parameter,
            {"Name": "large", "Value": "v" * 8192, "Type": "String", "Overwrite": True},
            {"Tier": "Standard", "Value": "v"},
        )

        self.rejects(
            "InvalidParameterException",
            secrets.create_secret,
            {"Name": "one", "SecretString": "s"},
            {"SecretBinary": b"s"},
        )
        self.rejects(
            "ValidationException", secrets.create_secret, {"Name": "two", "SecretString": "s"}, {"Name": "a b"}
        )
        secrets.delete_secret(SecretId="two")
        self.rejects(
            "InvalidRequestException", secrets.create_secret, {"Name": "three", "SecretString": "s"}, {"Name": "two"}
        )
        self.rejects(
            "InvalidRequestException",
            secrets.put_secret_value,
            {"SecretId": "one", "SecretString": "s"},
            {"SecretId": "two"},
        )


class PoliciesTest(unittest.TestCase):
    """The emulator enforces a caller's policies, with their resources and conditions."""

    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.owner = world.session(self.moto.endpoint)
        self.owner("iam").create_role(RoleName="mine", AssumeRolePolicyDocument=TRUST)
        for name in ("own", "other"):
            self.owner("s3").create_bucket(Bucket=name, CreateBucketConfiguration={"LocationConstraint": world.REGION})
        self.owner("s3").put_object(Bucket="own", Key="there", Body=b"")

    def session(self, key):
        return lambda service: boto3.client(
            service,
            endpoint_url=self.moto.endpoint,
            region_name=world.REGION,
            config=FORMAT,
            aws_access_key_id=key["AccessKeyId"],
            aws_secret_access_key=key["SecretAccessKey"],
            aws_session_token=key.get("SessionToken"),
        )

    def rejected(self, code, operation, **arguments):
        with self.subTest(operation=operation.__name__), self.assertRaises(ClientError) as rejected:
            operation(**arguments)
        self.assertEqual(rejected.exception.response["Error"]["Code"], code)

    def test_a_user(self):
        iam = self.owner("iam")
        iam.create_user(UserName="user")
        mine = f"arn:aws:iam::{world.ACCOUNT}:role/mine"
        may = [
            {"Action": ["ec2:CreateVpc", "ec2:DescribeVpcs"], "Resource": "*"},
            {"Action": "s3:GetObject", "Resource": "arn:aws:s3:::own/*"},
            {"Action": ["iam:CreateInstanceProfile", "iam:AddRoleToInstanceProfile"], "Resource": "*"},
            {
                "Action": "iam:PassRole",
                "Resource": mine,
                "Condition": {"StringEquals": {"iam:PassedToService": "ec2.amazonaws.com"}},
            },
        ]
        iam.put_user_policy(
            UserName="user",
            PolicyName="p",
            PolicyDocument=json.dumps(
                {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", **one} for one in may]}
            ),
        )
        iam.create_role(RoleName="admin", AssumeRolePolicyDocument=TRUST)
        user = self.session(iam.create_access_key(UserName="user")["AccessKey"])
        ec2, s3, own = user("ec2"), user("s3"), user("iam")
        ec2.create_vpc(CidrBlock="10.0.0.0/16")
        self.rejected("UnauthorizedOperation", ec2.create_internet_gateway)
        self.rejected(
            "UnauthorizedOperation",
            ec2.create_vpc,
            CidrBlock="10.1.0.0/16",
            TagSpecifications=[{"ResourceType": "vpc", "Tags": [{"Key": "a", "Value": "b"}]}],
        )
        s3.get_object(Bucket="own", Key="there")
        self.rejected("AccessDenied", s3.get_object, Bucket="other", Key="there")
        self.rejected("AccessDenied", s3.get_object, Bucket="own", Key="missing")
        own.create_instance_profile(InstanceProfileName="p")
        self.rejected("AccessDenied", own.add_role_to_instance_profile, InstanceProfileName="p", RoleName="admin")
        own.add_role_to_instance_profile(InstanceProfileName="p", RoleName="mine")
        self.rejected("AccessDeniedException", user("ssm").get_parameter, Name="/any")

    def test_a_role(self):
        may = [
            {"Action": "s3:PutObject", "Resource": "arn:aws:s3:::own/requests/${aws:userid}"},
            {
                "Action": "s3:ListBucket",
                "Resource": "arn:aws:s3:::own",
                "Condition": {"StringLike": {"s3:prefix": "requests/*"}},
            },
        ]
        self.owner("iam").put_role_policy(
            RoleName="mine",
            PolicyName="p",
            PolicyDocument=json.dumps(
                {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", **one} for one in may]}
            ),
        )
        role = self.owner("iam").get_role(RoleName="mine")["Role"]
        s3 = self.session(self.owner("sts").assume_role(RoleArn=role["Arn"], RoleSessionName="i-1")["Credentials"])(
            "s3"
        )
        s3.put_object(Bucket="own", Key=f"requests/{role['RoleId']}:i-1", Body=b"")
        self.rejected("AccessDenied", s3.put_object, Bucket="own", Key=f"requests/{role['RoleId']}:i-2", Body=b"")
        s3.list_objects_v2(Bucket="own", Prefix="requests/")
        self.rejected("AccessDenied", s3.list_objects_v2, Bucket="own")


AGES = 3600  # the length of an emulated second that does not end during a test


class TimesTest(unittest.TestCase):
    """New objects become visible after a delay. Each case first stops the clock, then lets all delays pass."""

    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.client = lambda service: boto3.client(
            service,
            endpoint_url=self.moto.endpoint,
            region_name=world.REGION,
            aws_access_key_id="test",
            aws_secret_access_key="test",
            config=FORMAT,
        )
        ec2 = self.client("ec2")
        self.network = ec2.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
        self.subnets = [
            ec2.create_subnet(VpcId=self.network, CidrBlock=f"10.0.{number}.0/24", AvailabilityZone="us-west-2" + zone)[
                "Subnet"
            ]["SubnetId"]
            for number, zone in enumerate("ab")
        ]

    def too_early(self, code, operation, **arguments):
        self.moto.set_second(AGES)
        with self.subTest(operation=operation.__name__):
            with self.assertRaises(ClientError) as rejected:
                operation(**arguments)
            self.assertEqual(rejected.exception.response["Error"]["Code"], code, rejected.exception)
            self.moto.set_second(0)
            operation(**arguments)
        self.moto.set_second(AGES)

    def test_what_was_just_made_is_not_known_elsewhere(self):
        ec2, iam, groups, rds, efs = map(self.client, ("ec2", "iam", "autoscaling", "rds", "efs"))
        self.moto.set_second(AGES)
        role = iam.create_role(RoleName="new", AssumeRolePolicyDocument=TRUST)["Role"]["Arn"]
        iam.create_instance_profile(InstanceProfileName="new")
        launch = {"ImageId": IMAGE, "InstanceType": "t3.micro", "IamInstanceProfile": {"Name": "new"}}
        self.too_early(
            "InvalidParameterValue", ec2.run_instances, **launch, MinCount=1, MaxCount=1, SubnetId=self.subnets[0]
        )
        template = ec2.create_launch_template(LaunchTemplateName="new", LaunchTemplateData=launch)["LaunchTemplate"][
            "LaunchTemplateId"
        ]
        self.too_early(
            "ValidationError",
            groups.create_auto_scaling_group,
            AutoScalingGroupName="new",
            MinSize=0,
            MaxSize=1,
            VPCZoneIdentifier=self.subnets[0],
            LaunchTemplate={"LaunchTemplateId": template},
        )
        database = {
            "DBInstanceIdentifier": "new",
            "DBInstanceClass": "db.t3.micro",
            "Engine": "postgres",
            "AllocatedStorage": 20,
            "MasterUsername": "root1",
            "MasterUserPassword": "long enough",
        }
        self.too_early(
            "InvalidParameterValue", rds.create_db_instance, **database, MonitoringInterval=60, MonitoringRoleArn=role
        )
        rds.create_db_instance(**{**database, "DBInstanceIdentifier": "newer"})
        self.too_early(
            "InvalidDBInstanceState", rds.modify_db_instance, DBInstanceIdentifier="newer", BackupRetentionPeriod=3
        )
        may = {
            "Version": "2012-10-17",
            "Statement": [{"Effect": "Allow", "Principal": {"AWS": role}, "Action": "kms:*", "Resource": "*"}],
        }
        self.too_early("MalformedPolicyDocumentException", self.client("kms").create_key, Policy=json.dumps(may))
        s3 = self.client("s3")
        s3.create_bucket(Bucket="new", CreateBucketConfiguration={"LocationConstraint": world.REGION})
        self.too_early(
            "MalformedPolicy",
            s3.put_bucket_policy,
            Bucket="new",
            Policy=policy(Principal={"AWS": role}, Resource="arn:aws:s3:::new/*"),
        )
        system = efs.create_file_system(CreationToken="new")["FileSystemId"]
        self.too_early(
            "IncorrectFileSystemLifeCycleState", efs.create_mount_target, FileSystemId=system, SubnetId=self.subnets[0]
        )
        certificate = iam.upload_server_certificate(ServerCertificateName="new", CertificateBody="b", PrivateKey="k")[
            "ServerCertificateMetadata"
        ]["Arn"]
        self.too_early(
            "CertificateNotFound",
            self.client("elb").create_load_balancer,
            LoadBalancerName="new",
            Subnets=self.subnets[:1],
            Scheme="internal",
            Listeners=[
                {"Protocol": "HTTPS", "LoadBalancerPort": 443, "InstancePort": 80, "SSLCertificateId": certificate}
            ],
        )

    def test_states(self):
        ec2, rds, efs, elbv2 = map(self.client, ("ec2", "rds", "efs", "elbv2"))
        self.moto.set_second(AGES)
        instance = ec2.run_instances(
            ImageId=IMAGE, InstanceType="t3.micro", MinCount=1, MaxCount=1, SubnetId=self.subnets[0]
        )["Instances"][0]
        gateway = ec2.create_nat_gateway(SubnetId=self.subnets[0], ConnectivityType="private")["NatGateway"]
        volume = ec2.create_volume(AvailabilityZone="us-west-2a", Size=1)
        database = rds.create_db_instance(
            DBInstanceIdentifier="d",
            DBInstanceClass="db.t3.micro",
            Engine="postgres",
            AllocatedStorage=20,
            MasterUsername="root1",
            MasterUserPassword="long enough",
        )["DBInstance"]
        system = efs.create_file_system(CreationToken="s")
        balancer = elbv2.create_load_balancer(Name="b", Subnets=self.subnets, Scheme="internal")["LoadBalancers"][0]
        made = (
            instance["State"]["Name"],
            gateway["State"],
            volume["State"],
            database["DBInstanceStatus"],
            system["LifeCycleState"],
            balancer["State"]["Code"],
        )
        self.assertEqual(made, ("pending", "pending", "creating", "creating", "creating", "provisioning"))

        def reported():
            return (
                ec2.describe_nat_gateways()["NatGateways"][0]["State"],
                ec2.describe_volumes(VolumeIds=[volume["VolumeId"]])["Volumes"][0]["State"],
                rds.describe_db_instances()["DBInstances"][0]["DBInstanceStatus"],
                efs.describe_file_systems()["FileSystems"][0]["LifeCycleState"],
                elbv2.describe_load_balancers()["LoadBalancers"][0]["State"]["Code"],
            )

        self.assertEqual(reported(), made[1:])
        self.moto.set_second(0)
        self.assertEqual(reported(), ("available", "available", "available", "available", "active"))
        target = efs.create_mount_target(FileSystemId=system["FileSystemId"], SubnetId=self.subnets[0])
        self.assertEqual(target["LifeCycleState"], "available")

    def test_lists_are_old(self):
        ec2 = self.client("ec2")
        self.moto.set_second(AGES)
        made = ec2.create_vpc(CidrBlock="10.1.0.0/16")["Vpc"]["VpcId"]

        def listed():
            return made in [one["VpcId"] for one in ec2.describe_vpcs()["Vpcs"]]

        self.assertFalse(listed())
        self.too_early("InvalidVpcID.NotFound", ec2.describe_vpcs, VpcIds=[made])
        self.moto.set_second(0)
        self.assertTrue(listed())

    def test_too_many_requests(self):
        ec2, names = self.client("ec2"), self.client("route53")
        self.moto.set_second(AGES)
        for code, size, often, other in (
            ("RequestLimitExceeded", 100, ec2.describe_vpcs, ec2.describe_subnets),
            ("Throttling", 50, names.list_hosted_zones, ec2.describe_subnets),
        ):
            for _ in range(size):
                often()
            with self.assertRaisesRegex(ClientError, code):
                often()
            other()

    def test_a_token_makes_one_thing(self):
        ec2 = self.client("ec2")
        run = {
            "ImageId": IMAGE,
            "InstanceType": "t3.micro",
            "MinCount": 1,
            "MaxCount": 1,
            "SubnetId": self.subnets[0],
            "ClientToken": "t",
        }
        first, second = (ec2.run_instances(**run)["Instances"][0]["InstanceId"] for _ in range(2))
        self.assertEqual(first, second)
        with self.assertRaisesRegex(ClientError, "IdempotentParameterMismatch"):
            ec2.run_instances(**{**run, "InstanceType": "t3.small"})

    def test_blocks_are_kept_as_networks(self):
        ec2 = self.client("ec2")
        made = ec2.create_vpc(CidrBlock="10.9.0.1/16")["Vpc"]
        self.assertEqual(made["CidrBlock"], "10.9.0.0/16")
        group = ec2.create_security_group(GroupName="g", Description="-", VpcId=made["VpcId"])["GroupId"]
        rule = {"IpProtocol": "tcp", "FromPort": 1, "ToPort": 1, "IpRanges": [{"CidrIp": "192.0.2.1/24"}]}
        made = ec2.authorize_security_group_ingress(GroupId=group, IpPermissions=[rule])["SecurityGroupRules"]
        self.assertEqual([one["CidrIpv4"] for one in made], ["192.0.2.0/24"])

    def test_a_bucket_of_ones_own_is_made_again_in_us_east_1(self):
        east = boto3.client(
            "s3",
            endpoint_url=self.moto.endpoint,
            region_name="us-east-1",
            aws_access_key_id="test",
            aws_secret_access_key="test",
            config=FORMAT,
        )
        self.assertEqual(
            [east.create_bucket(Bucket="mine")["ResponseMetadata"]["HTTPStatusCode"] for _ in range(2)], [200, 200]
        )


if __name__ == "__main__":
    unittest.main(verbosity=2)
