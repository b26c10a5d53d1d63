"""What a copy, a second deploy and a deleted volume have in common with another application. The test stands in for the
swarm's leader. app/Storage has the spellings of each kind of data, and lab/ComingBack a real folder."""

import base64
import contextlib
import hashlib
import itertools
import json
import os
import pathlib
import subprocess
import tempfile
import unittest
from typing import Any

import cluster
import reports
import world

BACKUPS = f"{world.ACCOUNT}-harbor-backups"
URL = "postgres://shop:production@db.example.com/shop"
FOLDER = {"driver_opts": {"type": "none", "o": "bind", "device": "/srv/shop"}}
EXPORT = {"driver_opts": {"type": "nfs", "o": "addr=files.example.com", "device": ":/shop"}}


def project(volume: dict[str, Any], secrets: tuple[str, ...] = (), **web: object) -> dict[str, Any]:
    service = {"image": "shop:1", "volumes": ["data:/data", "files:/files"], "secrets": list(secrets)} | web
    parts = {"volumes": {"data": {}, "files": volume}, "secrets": {key: {"external": True} for key in secrets}}
    return {"services": {"web": service}} | parts


class SharedData(unittest.TestCase, reports.Reports):
    @classmethod
    def setUpClass(cls) -> None:
        moto = cls.enterClassContext(contextlib.closing(world.Moto()))
        made = cluster.Cluster(moto.endpoint, stacks=(*cluster.FIVE, "backups"))
        cls.terrace = cls.enterClassContext(contextlib.closing(made)).terrace
        cls.terrace("up", "-auto-approve", "backups")
        cls.s3, cls.ssm = map(world.session(moto.endpoint), ("s3", "ssm"))
        cls.ssm.put_parameter(Name="/harbor/backups/passwords/shop/key", Type="SecureString", Value="password")
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="shared-")))

    def keys(self, prefix: str) -> list[str]:
        listed = self.s3.list_objects_v2(Bucket=reports.BUCKET, Prefix=f"etcd/apps/{prefix}")
        return [each["Key"] for each in listed.get("Contents", [])]

    def secrets(self) -> dict[str, str]:
        found = self.ssm.get_parameters_by_path(Path="/harbor/apps/secrets/staging", WithDecryption=True)
        return {each["Name"].rpartition("/")[2]: each["Value"] for each in found["Parameters"]}

    def run_shop(self, compose: dict[str, Any], secrets: dict[str, str], **backup: object) -> None:
        """Lets shop run the file, with one backup. There is no other application."""
        for key in self.keys(""):
            self.s3.delete_object(Bucket=reports.BUCKET, Key=key)
        for key in self.secrets():
            self.ssm.delete_parameter(Name=f"/harbor/apps/secrets/staging/{key}")
        version = {"files": {"compose.yaml": base64.b64encode(json.dumps(compose).encode()).decode()}}
        self.put("apps/versions/shop/v1", version)
        self.put("apps/wanted/shop", {"request": "r1", "version": "v1"})
        encrypt = ["openssl", "enc", "-aes-256-cbc", "-pbkdf2", "-pass", "pass:password"]
        sealed = subprocess.check_output(encrypt, input=json.dumps({"version": version, "secrets": secrets}).encode())
        part = {"instance": "i-1", "snapshot": "aaaabbbb", "volumes": ["shop_data"]}
        record = {"id": "1", "app": "shop", "time": "2027-01-01T00:00:00Z", "key": "key", "parts": [part]} | backup
        record["application_sha256"] = hashlib.sha256(sealed).hexdigest()
        for key, body in ("applications/shop/1.enc", sealed), ("backups/shop/1.json", json.dumps(record)):
            self.s3.put_object(Bucket=BACKUPS, Key=key, Body=body)
        report = json.loads((world.ROOT / "tests/fixtures/records/etcd-apps-status.json").read_text())
        copy = {"app": "shop", "instance": "i-1", "id": "a", "supported": True}
        volumes = [copy | {"name": name} for name in ("shop_data", "shop_files")]
        report |= {"time": reports.ago(0)}
        self.put("apps/status", report | {"data": {"backups": True, "volumes": volumes, "jobs": []}})

    def request(self, *words: str, expect: int = 0) -> str:
        said = self.terrace("apps", *words, "-auto-approve", "-detach", expect=expect)
        self.assertEqual(len(self.keys("jobs/") + self.keys("wanted/staging")), 1 - expect, said)
        self.assertNotIn("production", said)
        return " ".join(said.split())

    def test_a_managed_secret_goes_to_no_other_application(self) -> None:
        backups = {"database": {"snapshot": "ccccdddd"}}, {"missing": ["the database"]}
        for backup, scope in itertools.product(backups, ([], ["-volume=shop_data"])):
            with self.subTest(backup=backup, scope=scope):
                self.run_shop(project({}, ("database_url",)), {"database_url": "production"}, **backup)
                self.request("restore", "-into=staging", *scope, "shop", "1", expect=1)
                self.assertEqual(self.secrets(), {})
        self.ssm.put_parameter(Name="/harbor/apps/secrets/staging/database_url", Type="SecureString", Value="own")
        self.request("restore", "-into=staging", "-volume=shop_data", "shop", "1")
        self.assertEqual(self.secrets(), {"database_url": "own"})

    def test_a_copy_is_refused_for_each_kind_of_shared_data(self) -> None:
        for compose, named in [
            (project(FOLDER), "/srv/shop"),
            (project(EXPORT), "files.example.com"),
            (project({"name": "uploads"}), "uploads"),
            (project({}, environment={"REPORTS": URL}), "REPORTS"),
            (project({}, ("legacy",)), "secret set staging legacy"),
        ]:
            with self.subTest(named):
                self.run_shop(compose, {"legacy": URL})
                self.assertIn(named, self.request("restore", "-into=staging", "shop", expect=1))
                self.assertEqual(self.secrets(), {})

    def test_a_copy_that_has_the_sources_login_already_is_refused(self) -> None:
        for key, backup in ("legacy", {}), ("database_url", {"missing": ["the database"]}):
            self.run_shop(project({}, (key,)), {key: URL}, **backup)
            rotated = URL.replace("production", "rotated")
            self.ssm.put_parameter(Name=f"/harbor/apps/secrets/staging/{key}", Type="SecureString", Value=rotated)
            self.assertIn(key, self.request("restore", "-into=staging", "-volume=shop_data", "shop", "1", expect=1))

    def test_a_copy_names_the_secrets_that_it_gets(self) -> None:
        self.run_shop(project({}, ("mail_token", "legacy")), {"mail_token": "token", "legacy": URL})
        self.ssm.put_parameter(Name="/harbor/apps/secrets/staging/legacy", Type="SecureString", Value="own")
        self.assertIn("mail_token", self.terrace("apps", "restore", "-into=staging", "shop", expect=1))
        self.assertIn("mail_token", self.request("restore", "-into=staging", "shop"))
        self.assertEqual(self.secrets(), {"mail_token": "token", "legacy": "own"})

    def test_a_restore_takes_only_the_secrets_that_it_names(self) -> None:
        self.run_shop(project({}, ("db_password", "mail_token")), {"db_password": "production", "mail_token": "token"})
        for key in "db_password", "mail_token":
            self.ssm.put_parameter(Name=f"/harbor/apps/secrets/staging/{key}", Type="SecureString", Value="own")

        def plan(*words: str) -> str:
            said = self.terrace("apps", "restore", "-into=staging", *words, "shop", expect=1)
            self.assertNotIn("production", said)
            return " ".join(said.split())

        self.assertIn("Take only those with -secrets=KEY", plan())
        self.assertIn("the backup's values: db_password, mail_token.", plan("-secrets"))
        self.assertIn("values: db_password. These secrets keep their values: mail_token.", plan("-secrets=db_password"))
        self.assertIn("staging uses these: db_password, mail_token.", plan("-secrets=db_password,production"))

    def test_a_backup_without_data_gives_a_secret_back(self) -> None:
        compose = {"services": {"web": {"image": "a", "secrets": ["key"]}}, "secrets": {"key": {"external": True}}}
        self.run_shop(compose, {"key": "production"}, parts=[])
        self.ssm.put_parameter(Name="/harbor/apps/secrets/shop/key", Type="SecureString", Value="later")
        self.addCleanup(self.ssm.delete_parameter, Name="/harbor/apps/secrets/shop/key")
        shop = {"name": "shop", "state": "running", "version": "v1", "request": "r1", "services": []}
        data = {"backups": True, "volumes": [], "jobs": []}
        self.put("apps/status", {"time": reports.ago(0), "applications": [shop], "data": data})
        self.assertIn("no data that shop uses", self.request("restore", "shop", expect=1))
        said = self.terrace("apps", "restore", "-secrets=key", "shop", expect=1)  # nobody answers its question
        self.assertIn("get the backup's values: key.", said)

    def test_a_second_deploy_of_one_project(self) -> None:
        for compose, code in [
            (project(FOLDER), 1),
            (project(EXPORT), 1),
            (project({}, volumes=["/srv/shop:/files"]), 1),
            (project({}, environment={"REPORTS": URL}), 0),
        ]:
            with self.subTest(compose):
                self.run_shop(compose, {})
                (self.folder / "compose.yaml").write_text(json.dumps(compose))
                self.assertIn("would share", self.request("deploy", "-name=staging", str(self.folder), expect=code))
                other = compose | {"services": {"reports": compose["services"]["web"]}}
                (self.folder / "compose.yaml").write_text(json.dumps(other))
                self.assertEqual("would share" in self.request("deploy", "-name=staging", str(self.folder)), code == 1)

    def test_a_scale_asks_for_an_empty_copy_only_on_a_terminal(self) -> None:
        self.run_shop(project({}), {})
        web = {"name": "web", "state": "running", "tasks": 1, "separate_volumes": ["shop_data"]}
        shop = {"name": "shop", "state": "running", "version": "v1", "request": "r1", "services": [web]}
        self.put("apps/status", {"time": reports.ago(0), "applications": [shop]})
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b"no\nyes\n")
        for source, count, code in (terminal, 2, 1), (terminal, 3, 0), (subprocess.DEVNULL, 4, 0):
            command = [self.terrace.program, "apps", "scale", "-detach", "shop", f"web={count}"]
            place = {"cwd": self.terrace.directory, "env": self.terrace.environment}
            done = subprocess.run(command, stdin=source, capture_output=True, timeout=120, check=False, **place)
            stored = json.load(self.s3.get_object(Bucket=reports.BUCKET, Key="etcd/apps/wanted/shop.json")["Body"])
            self.assertEqual((done.returncode, stored.get("scales", {})), (code, {} if code else {"web": count}))

    def test_a_restore_leaves_out_a_folder_that_another_application_mounts(self) -> None:
        names = "shop_data", "/opt/data/own", "/opt/data/both"
        compose = project({}, volumes=["data:/data", "/opt/data/own:/own", "/opt/data/both:/both", "/srv:/srv"])
        copy = {"app": "shop", "instance": "i-1", "supported": True, "services": ["web"]}
        volumes = [copy | {"name": name, "id": name} for name in names]
        volumes.append(copy | {"app": "blog", "name": "/opt/data/both/inner", "id": "blog's"})
        shop = {"name": "shop", "state": "running", "version": "v1", "request": "r1", "services": []}
        self.run_shop(compose, {}, parts=[{"instance": "i-1", "snapshot": "aaaabbbb", "volumes": names}], gaps=["/srv"])
        data = {"backups": True, "volumes": volumes, "jobs": []}
        self.put("apps/status", {"time": reports.ago(0), "applications": [shop], "data": data})
        self.assertIn("(gap: without /srv)", self.terrace("apps", "backups", "shop"))
        self.assertIn("blog has", self.request("restore", "-volume=/opt/data/both", "shop", expect=1))
        self.assertIn("/opt/data/both is left out, because the application blog", self.request("restore", "shop"))
        job = json.load(self.s3.get_object(Bucket=reports.BUCKET, Key=self.keys("jobs/")[0])["Body"])
        self.assertEqual([each["name"] for each in job["copies"]], ["/opt/data/own", "shop_data"])
        self.run_shop(compose, {}, parts=[{"instance": "i-1", "snapshot": "aaaabbbb", "volumes": ["/opt/data/both"]}])
        self.put("apps/status", {"time": reports.ago(0), "applications": [shop], "data": data})
        self.assertIn("has only /opt/data/both", self.request("restore", "shop", expect=1))

    def test_the_deletion_of_a_folders_volume_says_that_its_files_stay(self) -> None:
        self.run_shop(project(FOLDER), {})
        self.assertIn("/srv/shop", self.request("volumes", "delete", "-allow-data-loss", "shop_files"))


if __name__ == "__main__":
    unittest.main()
