"""The emulator's trust policies, and the services that listed applications use. strict_test.py runs these cases."""

import base64
import json
import time
import unittest

import boto3
import world
from botocore.exceptions import ClientError

IAM = f"arn:aws:iam::{world.ACCOUNT}"
ISSUER = world.GITHUB.removeprefix("https://")


def document(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", **one} for one in statements]})


def code_of(operation, **arguments):
    """Returns the code of the error, or None."""
    try:
        operation(**arguments)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return None


class RolesCase(unittest.TestCase):
    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.owner = world.session(self.moto.endpoint)
        self.iam, self.sts = self.owner("iam"), self.owner("sts")

    def role(self, name, trust, *rights):
        self.iam.create_role(RoleName=name, AssumeRolePolicyDocument=document(trust), MaxSessionDuration=7200)
        if rights:
            self.iam.put_role_policy(RoleName=name, PolicyName="p", PolicyDocument=document(*rights))
        return f"{IAM}:role/{name}"

    def client(self, service, assumed):
        key = assumed["Credentials"]
        return boto3.client(
            service,
            endpoint_url=self.moto.endpoint,
            region_name=world.REGION,
            aws_access_key_id=key["AccessKeyId"],
            aws_secret_access_key=key["SecretAccessKey"],
            aws_session_token=key["SessionToken"],
        )

    def node(self, name, service, *rights):
        """Returns a client of an instance whose role has these rights."""
        role = self.role(name, {"Action": "sts:AssumeRole", "Principal": {"Service": "ec2.amazonaws.com"}}, *rights)
        return self.client(service, self.sts.assume_role(RoleArn=role, RoleSessionName="i-1"))


class TrustTest(RolesCase):
    def test_assume_role(self):
        right = {"Action": "sts:AssumeRole", "Resource": f"{IAM}:role/app-*"}
        callers = {
            "entitled": self.node("entitled", "sts", right),
            "plain": self.node("plain", "sts"),
            "barred": self.node("barred", "sts", right, {**right, "Effect": "Deny"}),
        }
        account = {"Principal": {"AWS": f"{IAM}:root"}}
        cases = [
            ("app-account", account, {"entitled"}),
            ("other", account, set()),
            ("app-named", {"Principal": {"AWS": [f"{IAM}:role/plain", f"{IAM}:role/barred"]}}, {"plain"}),
            ("app-service", {"Principal": {"Service": "ec2.amazonaws.com"}}, set()),
            ("app-like", {**account, "Condition": {"ArnLike": {"aws:PrincipalArn": f"{IAM}:role/e*"}}}, {"entitled"}),
            ("app-unlike", {**account, "Condition": {"ArnEquals": {"aws:PrincipalArn": f"{IAM}:role/x"}}}, set()),
            ("app-missing", None, set()),
        ]
        for name, trust, admitted in cases:
            if trust:
                self.role(name, {"Action": "sts:AssumeRole", **trust})
            for caller, sts in callers.items():
                with self.subTest(role=name, caller=caller):
                    code = code_of(sts.assume_role, RoleArn=f"{IAM}:role/{name}", RoleSessionName="task")
                    self.assertEqual(code, None if caller in admitted else "AccessDenied")
        chained = {"RoleArn": f"{IAM}:role/app-account", "RoleSessionName": "task"}
        self.assertEqual(code_of(callers["entitled"].assume_role, **chained, DurationSeconds=3601), "ValidationError")
        task = self.client("sts", callers["entitled"].assume_role(**chained, DurationSeconds=3600))
        self.assertEqual(code_of(task.assume_role, **chained), "AccessDenied")  # it lacks its caller's rights

    def test_web_identity(self):
        trust = {
            "Action": "sts:AssumeRoleWithWebIdentity",
            "Principal": {"Federated": f"{IAM}:oidc-provider/{ISSUER}"},
            "Condition": {"StringEquals": {f"{ISSUER}:aud": "sts.amazonaws.com", f"{ISSUER}:sub": "main"}},
        }
        role = self.role("ci", trust, {"Action": "ecr:GetAuthorizationToken", "Resource": "*"})

        def assume(token, **more):
            return self.sts.assume_role_with_web_identity(
                RoleArn=role, RoleSessionName="job", WebIdentityToken=token, **more
            )

        good = world.web_identity_token("main")
        self.assertEqual(code_of(assume, token=good), "InvalidIdentityToken")
        self.iam.create_open_id_connect_provider(Url=world.GITHUB, ClientIDList=["sts.amazonaws.com", "second"])
        for token, code in [
            ("not a token", "InvalidIdentityToken"),
            (world.web_identity_token("main", issuer="https://example.com"), "InvalidIdentityToken"),
            (world.web_identity_token("main", audience="unknown"), "InvalidIdentityToken"),
            (world.web_identity_token("main", audience="second"), "AccessDenied"),
            (world.web_identity_token("main2"), "AccessDenied"),
            (world.web_identity_token("main", seconds=-1), "ExpiredTokenException"),
        ]:
            self.assertEqual(code_of(assume, token=token), code, token)
        self.assertEqual(code_of(assume, token=good, DurationSeconds=7201), "ValidationError")
        ecr = self.client("ecr", assume(good, DurationSeconds=7200))
        self.assertIsNone(code_of(ecr.get_authorization_token))
        self.assertEqual(code_of(ecr.describe_repositories), "AccessDeniedException")


class ApplicationServicesTest(RolesCase):
    def test_registry_tokens_expire(self):
        ecr = self.owner("ecr")

        def login(lifetime):
            (data,) = ecr.get_authorization_token()["authorizationData"]
            self.assertAlmostEqual(data["expiresAt"].timestamp(), time.time() + lifetime, delta=60)
            return base64.b64decode(data["authorizationToken"]).decode().removeprefix("AWS:")

        self.assertEqual([login(12 * 3600), login(12 * 3600)], self.moto.registry_passwords())
        self.moto.expire_registry_tokens(600)
        self.assertEqual([login(600)], self.moto.registry_passwords())
        self.moto.expire_registry_tokens(0)
        login(0)
        self.assertEqual(self.moto.registry_passwords(), [])

    def test_alarms_by_name_state_and_type(self):
        cloudwatch = self.owner("cloudwatch")
        metric = {"Namespace": "n", "MetricName": "m", "Statistic": "Sum", "Period": 60, "EvaluationPeriods": 1}
        for name in ("firing", "quiet"):
            cloudwatch.put_metric_alarm(AlarmName=name, ComparisonOperator="LessThanThreshold", Threshold=1, **metric)
        cloudwatch.put_composite_alarm(AlarmName="any", AlarmRule="ALARM(firing) OR ALARM(quiet)")
        self.moto.evaluate_alarms()
        for name in ("firing", "any"):
            cloudwatch.set_alarm_state(AlarmName=name, StateValue="ALARM", StateReason="test")

        def firing(**more):
            found = cloudwatch.describe_alarms(AlarmNames=["firing", "quiet", "any"], StateValue="ALARM", **more)
            return [each["AlarmName"] for each in found["MetricAlarms"] + found["CompositeAlarms"]]

        self.assertEqual(firing(), ["firing"])
        self.assertEqual(firing(AlarmTypes=["CompositeAlarm"]), ["any"])
        self.assertEqual(firing(AlarmTypes=["CompositeAlarm", "MetricAlarm"]), ["firing", "any"])

    def test_a_secret_is_allowed_by_its_database(self):
        rds = self.owner("rds")
        size = {"Engine": "postgres", "DBInstanceClass": "db.t3.micro", "AllocatedStorage": 20}
        own, other = (
            rds.create_db_instance(
                DBInstanceIdentifier=name, MasterUsername="root", ManageMasterUserPassword=True, **size
            )["DBInstance"]
            for name in ("own", "other")
        )
        tag = {"secretsmanager:ResourceTag/aws:rds:primaryDBInstanceArn": own["DBInstanceArn"]}
        right = {"Action": "secretsmanager:GetSecretValue", "Resource": "*", "Condition": {"StringEquals": tag}}
        read = self.node("manager", "secretsmanager", right).get_secret_value
        self.assertIsNone(code_of(read, SecretId=own["MasterUserSecret"]["SecretArn"]))
        self.assertEqual(code_of(read, SecretId=other["MasterUserSecret"]["SecretArn"]), "AccessDeniedException")

    def test_log_events_of_one_group_by_prefix_in_order_of_time(self):
        logs, now = self.owner("logs"), int(time.time() * 1000)
        for group in ("/own", "/own2"):
            logs.create_log_group(logGroupName=group)
        for stream, times in (("web.1", (1, 4)), ("web.2", (2, 3)), ("queue.1", (0,))):
            logs.create_log_stream(logGroupName="/own", logStreamName=stream)
            events = [{"timestamp": now + each, "message": str(each)} for each in times]
            logs.put_log_events(logGroupName="/own", logStreamName=stream, logEvents=events)
        group = f"arn:aws:logs:{world.REGION}:{world.ACCOUNT}:log-group:/own:*"
        reader = self.node("reader", "logs", {"Action": "logs:FilterLogEvents", "Resource": group})
        pages = reader.get_paginator("filter_log_events").paginate(
            logGroupName="/own", logStreamNamePrefix="web.", PaginationConfig={"PageSize": 3}
        )
        self.assertEqual([[each["message"] for each in page["events"]] for page in pages], [["1", "2", "3"], ["4"]])
        self.assertEqual(code_of(reader.filter_log_events, logGroupName="/own2"), "AccessDeniedException")
