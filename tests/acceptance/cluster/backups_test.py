"""The backup bucket and restores of an RDS server, on the emulator. tests/lab/backup_labs.py has the nodes' part."""

import base64
import datetime
import json
import re
import subprocess
import time
import unittest
import urllib.parse
from typing import Any

import boto3
import botocore.exceptions

import cluster
import reports
import world

BUCKET = f"{world.ACCOUNT}-harbor-backups"
RECORDS = f"{world.ACCOUNT}-harbor-cloudinit"
SAMPLES = world.ROOT / "tests/fixtures/records"
SAMPLE = json.loads((SAMPLES / "etcd-apps-jobs-ID.json").read_text())["source"]
DENIED = 403, b"<ErrorResponse><Error><Code>AccessDenied</Code><Message>no</Message></Error></ErrorResponse>"
BUSY = 400, DENIED[1].replace(b"AccessDenied", b"InvalidDBInstanceState")


class Case(unittest.TestCase):
    def begin(self, *stacks: str, **values: str) -> None:
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(self.proxy.close)
        self.cluster = cluster.Cluster(self.proxy.endpoint, stacks=(*cluster.FIVE, *stacks))
        self.addCleanup(self.cluster.close)
        for name, value in values.items():
            self.cluster.set(name, value)
        self.terrace, self.client = self.cluster.terrace, world.session(self.moto.endpoint)


class Bucket(Case):
    def buckets(self) -> list[str]:
        return [each["Name"] for each in self.client("s3").list_buckets()["Buckets"]]

    def test_it_comes_with_the_workers_and_outlives_the_cluster(self) -> None:
        self.begin("backups", backups='{ region = "us-east-2" }')
        self.terrace("up", "-auto-approve", "worker")
        s3 = self.client("s3")
        self.assertEqual(s3.get_bucket_location(Bucket=BUCKET)["LocationConstraint"], "us-east-2")
        (rule,) = s3.get_bucket_lifecycle_configuration(Bucket=BUCKET)["Rules"]
        self.assertEqual(rule["Expiration"], {"ExpiredObjectDeleteMarker": True})
        s3.put_object(Bucket=BUCKET, Key=f"backups/shop/{SAMPLE['id']}.json", Body=json.dumps(SAMPLE))
        s3.put_object(Bucket=BUCKET, Key="backups/shop/damaged.json", Body="{")
        for edit in "null", "{}":
            self.cluster.set("backups", edit)
            self.terrace("up", "-auto-approve", "-allow-data-loss", "backups", expect=1)
        self.assertIn("backups.region", self.terrace("up", "-auto-approve", "-only", "iam", expect=1))
        self.cluster.set("backups", "null")
        self.assertIn("turns backups off", self.terrace("plan", "-only", "iam"))
        self.cluster.set("backups", '{ region = "us-east-2" }')
        self.terrace("down", "-auto-approve", "-force", "all")
        self.assertEqual(self.buckets(), [BUCKET])
        listed = self.terrace("apps", "backups", "shop")
        self.assertIn(SAMPLE["id"], listed)
        self.assertIn("damaged.json is damaged", listed)
        for each in s3.list_objects_v2(Bucket=BUCKET)["Contents"]:  # S3 can bring them back
            s3.delete_object(Bucket=BUCKET, Key=each["Key"])
        self.terrace("down", "-auto-approve", "-force", "all")
        self.assertEqual(self.buckets(), [BUCKET])
        self.terrace("down", "-auto-approve", "backups", expect=1)
        self.terrace("down", "-auto-approve", "-force", "backups")
        self.assertEqual(self.buckets(), [])

    def begin_with_backup(self) -> tuple[dict[str, Any], dict[str, Any]]:
        """Returns the backup of the volume shop_data, and the report that the test is to store."""
        self.begin("backups")
        self.terrace("up", "-auto-approve", "worker")
        s3 = self.client("s3")
        name = f"/harbor/backups/passwords/shop/{SAMPLE['key']}"
        self.client("ssm").put_parameter(Name=name, Value="imported", Type="SecureString")
        backup = {key: value for key, value in SAMPLE.items() if key != "database"}
        s3.put_object(Bucket=BUCKET, Key=f"backups/shop/{SAMPLE['id']}.json", Body=json.dumps(backup))
        report = json.loads((SAMPLES / "etcd-apps-status.json").read_text())
        report["time"] = f"{datetime.datetime.now(datetime.UTC):%Y-%m-%dT%H:%M:%SZ}"
        volume = {"name": "shop_data", "app": "shop", "instance": "i-1"}
        report["data"] = {"backups": True, "volumes": [volume], "jobs": []}
        report |= reports.SUPPORTED
        compose = {"services": {"web": {"image": "shop:1", "volumes": ["data:/data"]}}, "volumes": {"data": {}}}
        version = {"files": {"compose.yaml": base64.b64encode(json.dumps(compose).encode()).decode()}}
        s3.put_object(Bucket=RECORDS, Key="etcd/apps/versions/shop/v1.json", Body=json.dumps(version))
        return backup, report

    def test_a_restore_of_a_lost_volume_takes_the_backup_that_was_restored_since(self) -> None:
        backup, report = self.begin_with_backup()
        s3, older = self.client("s3"), backup | {"id": "20261101-000000-0001", "time": "2026-11-01T00:00:00Z"}
        s3.put_object(Bucket=BUCKET, Key=f"backups/shop/{older['id']}.json", Body=json.dumps(older))
        report["data"]["volumes"][0]["lost"] = True
        job = {"id": "1", "kind": "restore", "app": "shop", "state": "succeeded", "source": older["id"]}
        job |= {"replaced": True, "ended": "2026-12-02T00:00:00Z"}
        cases = [([job], older, False), ([job | {"only": ["shop_data"]}], older, False)]
        cases += [([job, job | {"id": "2", "source": backup["id"]}], backup, False)]
        cases += [([job | each], backup, True) for each in ({"state": "failed"}, {"only_lost": True})]
        others = {"replaced": False}, {"ended": older["time"]}, {"only": ["shop_other"]}, {"app": "blog"}
        for jobs, chosen, is_unsure in cases + [([job | each], backup, False) for each in others]:
            report["data"]["jobs"] = jobs
            s3.put_object(Bucket=RECORDS, Key="etcd/apps/status.json", Body=json.dumps(report))
            said = " ".join(self.terrace("apps", "restore", "-lost", "shop", expect=1).split())  # nobody answers
            self.assertIn(f"The backup {chosen['id']} of shop", said)
            self.assertEqual(f"terrace apps restore shop {older['id']} -lost" in said, is_unsure, said)

    def test_a_restore_that_is_repeated_at_once_is_requested_once(self) -> None:
        _, report = self.begin_with_backup()
        s3 = self.client("s3")

        def request(*options: str) -> str:
            s3.put_object(Bucket=RECORDS, Key="etcd/apps/status.json", Body=json.dumps(report))
            said = self.terrace("apps", "restore", "-auto-approve", "-detach", "-json", "shop", *options)
            return re.findall(r'"id": "(\w+)"', said)[0]

        s3.put_object(Bucket=RECORDS, Key="etcd/apps/status.json", Body=json.dumps(report))
        self.cluster.set("protect_data", "true")
        for wrong in "-into=", "-from=", "-node=", "-volume=", "", "-skip-backup", "-lost", "-database":
            self.terrace("apps", "restore", "-auto-approve", "-detach", "shop", wrong, expect=1)
        unguarded = "apps", "restore", "-cluster=harbor", "-auto-approve", "-skip-backup", "-detach", "shop"
        self.assertIn("-allow-data-loss", self.terrace(*unguarded, expect=1))
        self.assertNotIn("Contents", s3.list_objects_v2(Bucket=RECORDS, Prefix="etcd/apps/jobs/"))

        hour, ids = time.time() // 3600, {request(), request()}
        self.assertTrue(len(ids) == 1 or time.time() // 3600 != hour)
        job = {"id": min(ids), "kind": "restore", "app": "shop", "source": SAMPLE["id"], "state": "active"}
        report["data"]["jobs"] = [job]
        self.assertEqual(request(), job["id"])
        job["state"] = "succeeded"
        self.assertNotIn(request(), ids)

        job |= {"state": "active", "only": ["shop_data"], "replaced": True}
        for name in "shop_data", "shop:data", "data":
            self.assertEqual(request(f"-volume={name}"), job["id"])
        # A load counts as replaced data, but can be cancelled until it commits.
        for final in {}, {"final": "It has committed."}:
            report["requests"] = [{"app": "shop", "id": job["id"], "type": "job", "kind": "restore"} | final]
            s3.put_object(Bucket=RECORDS, Key="etcd/apps/status.json", Body=json.dumps(report))
            said = self.terrace("apps", "restore", "-auto-approve", "-detach", "shop", expect=1)
            self.assertEqual(f"terrace apps cancel shop {job['id']}" in said, not final, said)

    def test_the_emulator_stores_an_encrypted_object_that_begins_like_xml(self) -> None:
        self.begin()
        s3 = self.client("s3")
        s3.create_bucket(Bucket=BUCKET, CreateBucketConfiguration={"LocationConstraint": world.REGION})
        s3.put_object(Bucket=BUCKET, Key="pack", Body=b"<\x96")
        self.assertEqual(s3.get_object(Bucket=BUCKET, Key="pack")["Body"].read(), b"<\x96")

    def test_a_region_that_restic_lacks_gets_no_bucket(self) -> None:
        self.begin("backups", backups='{ region = "ap-east-2" }')
        self.terrace("up", "-auto-approve", "backups", expect=1)
        self.assertEqual(self.buckets(), [])
        for region, level in ("ap-east-2", "error"), ("us-east-2", "ok"):
            self.cluster.set("backups", f'{{ region = "{region}" }}')
            findings = json.loads(self.terrace("doctor", "-json", "backups", expect=int(level == "error")))["findings"]
            self.assertEqual([each["level"] for each in findings if each["name"] == "backups"], [level])

    def test_invalid_values(self) -> None:
        self.begin("backups")
        schedules = "daily", "61 * * * *", "0 3 * * 6-0", "0 22-2 * * *", "0 */48 * * *", "0 0 30 2 *", ""
        values = ["keep = 0", "keep = 1.5", *(f'schedule = "{each}"' for each in schedules)]
        for value in values + [f'region = "{each}"' for each in ("Ohio", "us-east-9", "cn-north-1")]:
            self.cluster.set("backups", f"{{ {value} }}")
            self.assertIn(f"backups.{value.split()[0]}", self.terrace("validate", "backups", expect=1))
        for schedule in "0 3 * * SUN", "@monthly", "off":
            self.cluster.set("backups", f'{{ schedule = "{schedule}" }}')
            self.terrace("validate", "backups")


class Keys(Case):
    def setUp(self) -> None:
        self.begin("backups", backups="{}", protect_data="true")
        self.terrace.environment["TERRACE_CA_PASSPHRASE"] = "correct horse"
        self.terrace("certs", "create")
        self.terrace("up", "-auto-approve", "backups")
        self.s3 = self.client("s3")
        sealed = self.openssl(b"swordfish", "-encrypt", "-aes256", "-outform", "PEM", "certs/rootCA.pem")
        self.s3.put_object(Bucket=BUCKET, Key="passwords/removed/0123abcd/root.pem", Body=sealed)

    def openssl(self, text: bytes, *words: str) -> bytes:
        command = ["openssl", "cms", *words]
        return subprocess.run(command, input=text, cwd=self.terrace.directory, capture_output=True).stdout

    def passwords(self) -> set[bytes]:
        """Returns what the present root key opens."""
        decrypt = "-decrypt", "-inform", "PEM", "-inkey", "certs/rootCA-key.pem", "-passin", "pass:correct horse"
        objects = self.s3.list_objects_v2(Bucket=BUCKET)["Contents"]
        texts = (self.s3.get_object(Bucket=BUCKET, Key=each["Key"])["Body"].read() for each in objects)
        return {self.openssl(each, *decrypt) for each in texts}

    def test_a_new_root_key_opens_all_backups_also_after_a_failure(self) -> None:
        self.terrace("certs", "renew", "-new-key", "rootCA")
        self.assertIn(b"swordfish", self.passwords())
        self.proxy.before = lambda _, request: DENIED if BUCKET in request.path else None
        self.terrace("certs", "renew", "-new-key", "rootCA", expect=1)
        self.terrace("certs", "delete", "-auto-approve", expect=1)
        self.terrace("certs", "renew", "site")
        self.proxy.before = None
        self.terrace("certs", "create")
        self.assertIn(b"swordfish", self.passwords())

    def test_no_advice_and_no_command_deletes_them_while_backups_exist(self) -> None:
        for name in "key", "passwords/shop/0123abcd":
            self.client("ssm").put_parameter(Name=f"/harbor/backups/{name}", Value="key", Type="SecureString")
        deletions = re.compile("certs delete|--name /harbor/backups/")
        self.assertEqual(deletions.findall(self.terrace("down", "-auto-approve", "-force", "all")), [])
        self.terrace("certs", "delete", "-auto-approve", expect=1)
        self.assertIn(b"swordfish", self.passwords())
        self.assertEqual(len(deletions.findall(self.terrace("down", "-auto-approve", "-force", "all", "backups"))), 3)
        self.terrace("certs", "delete", "-auto-approve")


class Roles(Case):
    def permitted(self, role: str, requests: dict[str, tuple[str, str, dict[str, Any]]]) -> set[str]:
        """Returns the names of the requests that IAM lets the role make."""
        arn = f"arn:aws:iam::{world.ACCOUNT}:role/harbor-{role}"
        key = self.client("sts").assume_role(RoleArn=arn, RoleSessionName="test")["Credentials"]
        session = boto3.Session(key["AccessKeyId"], key["SecretAccessKey"], key["SessionToken"], world.REGION)
        clients = {each: session.client(each, endpoint_url=self.moto.endpoint) for each in ("s3", "ssm")}
        names = set(requests)
        for name, (service, operation, params) in requests.items():
            try:
                getattr(clients[service], operation)(**params)
            except botocore.exceptions.ClientError as error:
                self.assertIn("AccessDenied", error.response["Error"]["Code"], f"{role}: {name}")
                names.remove(name)
        return names

    def test_applications_reach_no_backup_and_nodes_destroy_none(self) -> None:
        listed = '{ shop = { bucket = true, github = "repo:acme@1/shop@2:ref:refs/heads/main" }, blog = {} }'
        self.begin("backups", "applications", backups="{}", applications=listed)
        self.terrace("up", "-auto-approve", "worker", "applications")
        s3, bucket = self.client("s3"), {"Bucket": BUCKET}
        self.client("ssm").put_parameter(Name="/harbor/backups/key", Value="key", Type="SecureString")
        requests: dict[str, tuple[str, str, dict[str, Any]]] = {
            "read the key": ("ssm", "get_parameter", {"Name": "/harbor/backups/key"}),
            "delete the key": ("ssm", "delete_parameter", {"Name": "/harbor/backups/key"}),
            "list": ("s3", "list_objects_v2", bucket),
            "suspend": ("s3", "put_bucket_versioning", bucket | {"VersioningConfiguration": {"Status": "Suspended"}}),
            "change the lifecycle": ("s3", "delete_bucket_lifecycle", bucket),
            "delete the bucket": ("s3", "delete_bucket", bucket),
        }
        versions = {}
        for folder in "restic", "backups", "applications", "passwords":
            place = bucket | {"Key": f"{folder}/blog/object"}
            versions[folder] = place | {"VersionId": s3.put_object(**place, Body=b"saved")["VersionId"]}
            requests[f"read {folder}"] = "s3", "get_object", place
            requests[f"hide {folder}"] = "s3", "delete_object", place
            requests[f"write {folder}"] = "s3", "put_object", place
            requests[f"destroy {folder}"] = "s3", "delete_object", versions[folder]

        def of(*folders: str) -> set[str]:
            return {"list", *(f"{verb} {folder}" for verb in ("read", "hide", "write") for folder in folders)}

        expected = {"app-shop": set(), "deploy-shop": set(), "worker": of("restic"), "admiral": of("restic")}
        expected["etcd"] = of("backups", "applications", "passwords") | {"read the key"}
        self.assertEqual({role: self.permitted(role, requests) for role in expected}, expected)
        self.assertEqual({s3.get_object(**each)["Body"].read() for each in versions.values()}, {b"saved"})


class Server(Case):
    def setUp(self) -> None:
        self.begin("route53", "rds", rds_engines='["postgres"]')
        self.terrace("up", "-auto-approve", "rds")
        self.rds = self.client("rds")
        (self.first,) = self.servers().values()

    def servers(self) -> dict[str, str]:
        found = self.rds.describe_db_instances()["DBInstances"]
        return {each["DBInstanceIdentifier"]: each["DbiResourceId"] for each in found}

    def assert_restored(self) -> None:
        servers = self.servers()
        self.assertNotEqual(servers.pop("harbor-postgres"), self.first)
        self.assertEqual(list(servers.values()), [self.first])
        (named,) = self.rds.describe_db_instances(DBInstanceIdentifier="harbor-postgres")["DBInstances"]
        self.assertIn(named["MasterUserSecret"]["SecretArn"], self.terrace("-chdir=stacks/rds", "output", "-json"))
        self.terrace("plan", "-detailed-exitcode", "rds")

    def test_one_that_was_restored_by_hand_is_never_renamed_back(self) -> None:
        self.rds.restore_db_instance_to_point_in_time(
            SourceDBInstanceIdentifier="harbor-postgres", TargetDBInstanceIdentifier="new", UseLatestRestorableTime=True
        )
        for old, new in ("harbor-postgres", "damaged"), ("new", "harbor-postgres"):
            self.rds.modify_db_instance(DBInstanceIdentifier=old, NewDBInstanceIdentifier=new, ApplyImmediately=True)
            self.assertIn("has been renamed", self.terrace("up", "-auto-approve", "rds", expect=1))
        self.terrace("database", "adopt", "-auto-approve")
        self.assert_restored()

    def test_down_begins_only_after_the_earlier_server_is_deleted(self) -> None:
        self.terrace("database", "restore", "-auto-approve")
        (earlier,) = set(self.servers()) - {"harbor-postgres"}
        self.assertIn(earlier, self.terrace("down", "-auto-approve", "-force", "all", expect=1))
        self.assert_restored()
        self.rds.modify_db_instance(DBInstanceIdentifier=earlier, DeletionProtection=False, ApplyImmediately=True)
        self.rds.delete_db_instance(DBInstanceIdentifier=earlier, SkipFinalSnapshot=True)
        self.terrace("down", "-auto-approve", "-force", "all")
        self.assertEqual(self.servers(), {})

    def test_a_second_restore_goes_further_back_and_each_change_waits_for_a_busy_server(self) -> None:
        (first,) = self.rds.describe_db_instances()["DBInstances"]
        moment = first["InstanceCreateTime"].astimezone(datetime.timezone(datetime.timedelta(hours=1)))
        moment += datetime.timedelta(seconds=1)
        changes: list[Any] = []

        def busy_at_first(_: int, request: Any) -> Any:
            if not re.match("Restore|Modify", request.operation):
                return None
            changes.append(request)
            return BUSY if len(changes) in (1, 3, 5, 7) else None

        self.proxy.before = busy_at_first
        self.terrace("database", "restore", "-auto-approve")
        self.assert_restored()
        (earlier,) = set(self.servers()) - {"harbor-postgres"}

        def refuse_restore(_: int, request: Any) -> Any:
            """The emulator can't restore to one name twice in a minute."""
            if not request.operation.startswith("Restore"):
                return None
            changes.append(request)
            return DENIED

        self.proxy.before = refuse_restore
        self.terrace("database", "restore", "-auto-approve", f"-time={moment:%a, %d %b %Y %H:%M:%S %z}", expect=1)
        asked = dict(urllib.parse.parse_qsl(changes[-1].body.decode()))
        self.assertEqual(asked["SourceDBInstanceIdentifier"], earlier)
        self.assertEqual(datetime.datetime.fromisoformat(asked["RestoreTime"]), moment.replace(microsecond=0))

    def test_a_restore_continues_after_each_change(self) -> None:
        for moment in "", "yesterday", "2026-12-24T03:00:00", "1999-01-01T00:00:00Z", "2999-01-01T00:00:00Z":
            self.terrace("database", "restore", "-auto-approve", f"-time={moment}", expect=1)
        self.terrace("database", "restore", expect=1)
        self.assertEqual(len(self.servers()), 1)
        changes: list[Any] = []

        def after_one_change(_: int, request: Any) -> Any:
            if changes:
                return DENIED
            changes.extend(re.findall("^Restore|^Modify", request.operation))
            return None

        self.proxy.before = after_one_change
        for _ in "create", "rename the old", "rename the new", "renew the password":
            changes.clear()
            self.terrace("database", "restore", "-auto-approve", expect=1)
            self.assertEqual(len(changes), 1)
        self.proxy.before = None
        self.terrace("database", "restore", "-auto-approve")
        self.assert_restored()


if __name__ == "__main__":
    unittest.main()
