"""The stack applications, and rds_engines."""

import datetime
import json
import unittest

import cluster
import world

CLAIM = "repo:acme@1/shop@2:ref:refs/heads/main"
POLICY = '[{ actions = ["sqs:ListQueues"], resources = ["*"] }]'
SHOP = f'shop = {{ database = true, bucket = true, github = "{CLAIM}", policy = {POLICY} }}'
BUCKET = f"{world.ACCOUNT}-harbor-app-shop"
SETTINGS = {"Bucket": f"{world.ACCOUNT}-harbor-cloudinit", "Key": "etcd/settings/applications.json"}
MANIFEST = {"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json", "layers": []}
GITHUB = "https://token.actions.githubusercontent.com"

# By a part of the message.
WRONG = {
    "single hyphens": (
        "{ Shop = {} }",
        '{ "shop-" = {} }',
        '{ "a--b" = {} }',
        '{ "*" = {} }',
        f"{{ {'a' * 33} = {{}} }}",
    ),
    "must be an object": ("{ shop = null }",),
    "PostgreSQL has or reserves": ("{ postgres = { database = true } }", "{ pg = { database = true } }"),
    "S3 reserves": ("{ shop-s3alias = { bucket = true } }",),
    "whole sub claim": tuple(
        f'{{ shop = {{ github = "{claim}" }} }}'
        for claim in ("acme/shop", "repo:acme/shop:*", "repo:a/b:$${aws:x}", "", "repo:a/b:c ", "repo:a/b:c\\n")
    ),
    "needs actions": tuple(
        f"{{ shop = {{ policy = [{statement}] }} }}"
        for statement in (
            '{ actions = [], resources = ["*"] }',
            '{ actions = ["SendEmail"], resources = ["*"] }',
            '{ actions = ["s3:GetObject"], resources = ["bucket"] }',
            '{ actions = ["s3:*"], resources = ["*"], effect = "allow" }',
            "null",
        )
    ),
    'applications.shop has no attribute "databse"': ("{ shop = { databse = true } }",),
    'applications.shop.policy[0] has no attribute "condition"': (
        '{ shop = { policy = [{ actions = ["s3:*"], resources = ["*"], condition = {} }] } }',
    ),
}


class ListedTest(unittest.TestCase):
    def start(self, *stacks: str) -> None:
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.cluster = cluster.Cluster(self.moto.endpoint, stacks=stacks)
        self.addCleanup(self.cluster.close)
        self.terrace, self.client = self.cluster.terrace, world.session(self.moto.endpoint)

    def refusal(self, *arguments: str) -> str:
        return " ".join(self.terrace(*arguments, expect=1).replace("│", " ").split())

    def push_image(self, name: str) -> None:
        self.client("ecr").put_image(repositoryName=f"harbor/{name}", imageManifest=json.dumps(MANIFEST), imageTag="1")

    def records(self) -> list[str]:
        repositories = self.client("ecr").describe_repositories()["repositories"]
        groups = self.client("logs").describe_log_groups()["logGroups"]
        return sorted([each["repositoryName"] for each in repositories] + [each["logGroupName"] for each in groups])

    def test_wrong_values_are_refused(self) -> None:
        self.start("s3", "iam", "applications")
        for message, values in WRONG.items():
            for value in values:
                with self.subTest(value):
                    self.cluster.set("applications", value)
                    self.assertIn(message, self.refusal("validate", "applications"))
        for message, option, value in (
            ("needs postgres in rds_engines", 'rds_engines=["mysql"]', "{ shop = { database = true } }"),
            ("may contain only postgres and mysql", 'rds_engines=["oracle"]', "{}"),
            ("at most 24 characters", f"cluster_name={'c' * 32}", f"{{ {'a' * 25} = {{}} }}"),
            ("at most 13 characters", f"cluster_name={'c' * 32}", f"{{ {'a' * 14} = {{ bucket = true }} }}"),
        ):
            self.cluster.set("applications", value)
            self.assertIn(message, self.refusal("plan", f"-var={option}", "applications"))
        self.cluster.set("container_network", "null")
        self.assertIn("applications needs container_network", self.refusal("plan", "applications"))

    def test_from_empty_to_listed_and_back(self) -> None:
        self.start("s3", "iam", "alarms", "applications")
        self.terrace("up", "-auto-approve", "iam")
        self.terrace("plan", "-detailed-exitcode", "applications")

        self.cluster.set("applications", f"{{ {SHOP}, shop-eu = {{ host_access = true }} }}")
        self.cluster.set("alarm_emails", '["ops@example.com"]')
        self.cluster.set("logs_days", "31")
        self.terrace("up", "-auto-approve", "all")
        self.terrace("plan", "-detailed-exitcode", "applications")
        settings = json.load(self.client("s3").get_object(**SETTINGS)["Body"])["applications"]
        self.assertEqual(
            settings["shop"],
            {
                "role": f"arn:aws:iam::{world.ACCOUNT}:role/harbor-app-shop",
                "repository": f"{world.ACCOUNT}.dkr.ecr.{world.REGION}.amazonaws.com/harbor/shop",
                "log_group": "/harbor/apps/shop",
                "bucket": BUCKET,
                "database": True,
                "host_access": False,
            },
        )
        self.assertEqual([settings["shop-eu"][key] for key in ("bucket", "database", "host_access")], ["", False, True])
        self.assertEqual(
            {each["retentionInDays"] for each in self.client("logs").describe_log_groups()["logGroups"]}, {60}
        )
        self.assertIn("role/harbor-deploy-shop", self.terrace("output", "applications"))
        self.storage_alarm_fires()

        self.push_image("shop")
        self.push_image("shop-eu")
        self.client("s3").put_object(Bucket=BUCKET, Key="upload", Body=b"1")
        self.cluster.set("applications", "{ shop = {} }")
        self.assertIn(f"{BUCKET} contains 1 object", self.refusal("up", "-auto-approve", "-allow-data-loss", "all"))
        self.cluster.set("applications", f"{{ {SHOP} }}")
        asked = self.refusal("up", "-auto-approve", "all")
        self.assertIn("the image repository harbor/shop-eu is deleted", asked)
        self.assertIn("the log group /harbor/apps/shop-eu is deleted", asked)
        self.assertEqual(len(self.records()), 4)
        self.terrace("up", "-auto-approve", "-allow-data-loss", "all")
        self.assertEqual(self.records(), ["/harbor/apps/shop", "harbor/shop"])

        asked = self.refusal("down", "-auto-approve", "all")
        for name in (BUCKET, *self.records()):
            self.assertIn(f"applications: {name} ", asked)
        self.terrace("down", "-auto-approve", "-force", "all")
        self.assertEqual(self.records(), [])
        self.assertEqual(self.client("s3").list_buckets()["Buckets"], [])
        self.assertEqual(self.client("iam").list_open_id_connect_providers()["OpenIDConnectProviderList"], [])

    def storage_alarm_fires(self) -> None:
        fired = []
        for minute in range(1, 11):
            datum = {
                "MetricName": "FreeStorageSpace",
                "Value": 2**31 - (minute > 5),
                "Timestamp": datetime.datetime.now(datetime.UTC) + datetime.timedelta(minutes=minute, seconds=-30),
                "Dimensions": [{"Name": "DBInstanceIdentifier", "Value": "harbor-postgres"}],
            }
            self.client("cloudwatch").put_metric_data(Namespace="AWS/RDS", MetricData=[datum])
            mails = self.moto.evaluate_alarms(60 * minute)
            fired += [
                minute for each in mails if (each["alarm"], each["state"]) == ("harbor-database-storage", "ALARM")
            ]
        self.assertEqual(fired, [10])

    def test_doctor_compares_github_provider_with_the_account(self) -> None:
        self.start("s3", "iam", "applications")
        self.cluster.set("applications", f"{{ {SHOP} }}")
        self.assertIn('Run "terrace up rds"', self.terrace("doctor", "applications"))
        self.cluster.set("github_provider", "false")
        self.assertIn("Set github_provider = true", self.refusal("doctor", "applications"))
        self.client("iam").create_open_id_connect_provider(Url=GITHUB, ClientIDList=["sts.amazonaws.com"])
        self.assertIn("has an identity provider", self.terrace("doctor", "applications"))
        self.cluster.set("github_provider", "true")
        self.client("ecr").create_repository(repositoryName="harbor/shop")
        said = self.refusal("doctor", "applications")
        self.assertIn("Set github_provider = false", said)
        self.assertIn("already in use: repository harbor/shop", said)

    def test_an_engine_is_removed_only_without_protection_and_after_the_question(self) -> None:
        self.start("vpc", "route53", "rds")
        self.cluster.set("zone_count", "2")
        self.terrace("up", "-auto-approve", "rds")
        said = self.refusal("up", "-auto-approve", "-allow-data-loss", '-var=rds_engines=["postgres"]', "-only", "rds")
        self.assertIn("harbor-mysql is protected from deletion", said)
        self.terrace("plan", "-detailed-exitcode", "-only", "rds")

        self.cluster.set("rds_deletion_protection", "false")
        self.terrace("up", "-auto-approve", "-only", "rds")
        self.cluster.set("rds_engines", "[]")
        self.assertIn("the database harbor-mysql is deleted", self.refusal("up", "-auto-approve", "-only", "rds"))
        self.terrace("up", "-auto-approve", "-allow-data-loss", "-only", "rds")
        self.assertEqual(self.client("rds").describe_db_instances()["DBInstances"], [])
        self.assertIn("The cluster has no database", self.refusal("rds-passwords"))


if __name__ == "__main__":
    unittest.main()
