"""`apps import` and `apps copy` with the real pg_dump, restic and PostgreSQL. The test stands in for the swarm's
leader, and runs the nodes' scripts. lab/Installed runs the whole job."""

import bz2
import contextlib
import gzip
import hashlib
import hmac
import json
import lzma
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import tempfile
import threading
import unittest
from collections.abc import Callable
from unittest import mock

import cluster
import data_scripts
import missing
import reports
import world
from emulator.request import Request
from postgres_case import PostgresCase, prefix

RESTIC = (data_scripts.PROGRAMS / "restic").resolve()
SOURCE = """CREATE ROLE "old owner"; CREATE EXTENSION citext; CREATE SCHEMA "My App" AUTHORIZATION "old owner";
    CREATE TABLE "My App".notes (id serial PRIMARY KEY, body citext); ALTER TABLE "My App".notes OWNER TO "old owner";
    INSERT INTO "My App".notes (body) VALUES (E'it''s \\ ü\nCOMMIT;\nALTER TABLE a OWNER TO b;\n\\.\n');
    CREATE FUNCTION twice(int) RETURNS int LANGUAGE plpgsql AS $f$ BEGIN RETURN $1 * 2;
COMMIT;
END $f$; GRANT SELECT ON "My App".notes TO reports; CREATE TABLE files AS SELECT lo_from_bytea(0, 'a') AS id;
    CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
    CREATE EVENT TRIGGER audit ON sql_drop EXECUTE FUNCTION audit(); COMMENT ON EVENT TRIGGER audit IS 'a';
    CREATE TABLE noise AS SELECT md5(n::text) FROM generate_series(1, 9000) AS n"""
CONTENTS = """SELECT md5(body::text), lo_get(files.id), md5(prosrc), last_value, (SELECT count(*) FROM noise),
    to_regclass('present') FROM "My App".notes, files, pg_proc, "My App".notes_id_seq WHERE proname = 'twice'"""

# Each call gives another key, which soon expires.
CREDENTIALS = """#!/bin/sh
end=$(date -u -d '3 seconds' +%FT%TZ)
printf '{"Version": 1, "AccessKeyId": "AKIA%s", "SecretAccessKey": "s", "Expiration": "%s"}' $$ "$end"
"""
# Prints what restic 0.18.1 prints for a denied part, and then neither ends nor obeys SIGINT.
STUCK_RESTIC = f"""#!/bin/sh
case "$*" in *" backup "*) ;; *) exec {RESTIC} "$@" ;; esac
trap '' INT
echo 'Save(<data/8fb739455c>) failed: client.PutObject: Access Denied' >&2
exec sleep 600
"""


class Imports(PostgresCase, reports.Reports):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.moto = cls.enterClassContext(contextlib.closing(world.Moto()))
        values = "applications = { shop = { database = true } }\n"
        made = cluster.Cluster(cls.moto.endpoint, values, (*cluster.FIVE, "backups", "applications"))
        cls.terrace = cls.enterClassContext(contextlib.closing(made)).terrace
        cls.terrace("up", "-auto-approve", "backups", "applications")
        cls.terrace.environment["PATH"] = f"{data_scripts.PROGRAMS}:{os.environ['PATH']}"
        cls.terrace.environment["RESTIC_PASSWORD_FILE"] = "/the/operators/own"
        cls.client = staticmethod(world.session(cls.moto.endpoint))
        cls.s3 = cls.client("s3")

    def setUp(self) -> None:
        super().setUp()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="imports-")))
        self.worker = data_scripts.Node(self.folder / "worker", "restic.sh", self.server)
        self.volume = self.worker.root / "volumes/shop_uploads"
        self.volume.mkdir(parents=True)

    def fill_source(self) -> None:
        self.sql("CREATE DATABASE source", "admin", "postgres")
        self.addCleanup(self.sql, 'DROP DATABASE source; DROP ROLE "old owner"', "admin", "postgres")
        self.sql(SOURCE, "admin", "source")

    def dump(self, name: str, *options: str, compress: Callable[[bytes], bytes] | None = None) -> pathlib.Path:
        path = self.folder / name
        pg_dump = [prefix(self.version) / "bin/pg_dump", "-h", self.server, "-U", "admin", "-f", path]
        subprocess.run([*pg_dump, *options, "source"], check=True, capture_output=True)
        if compress:
            path.write_bytes(compress(path.read_bytes()))
        return path

    def request(self, *words: object, expect: int = 0, jobs: tuple[dict, ...] = ()) -> dict:
        """Returns the request that the command has stored, and takes it away."""
        report = json.loads((world.ROOT / "tests/fixtures/records/etcd-apps-status.json").read_text())
        volume = {"name": "shop_uploads", "app": "shop", "instance": "i-1", "id": "a", "services": ["web"]}
        data = {"backups": True, "volumes": [volume | {"supported": True}], "jobs": jobs}
        self.put("apps/status", report | {"time": reports.ago(0), "data": data, "features": ["cancel"]})
        self.said = self.terrace("apps", *map(str, words), "-auto-approve", "-detach", expect=expect)
        listed = self.s3.list_objects_v2(Bucket=reports.BUCKET, Prefix="etcd/apps/jobs/").get("Contents", [])
        self.assertEqual(len(listed), 0 if expect or jobs else 1, self.said)
        for each in listed:
            request = json.load(self.s3.get_object(Bucket=reports.BUCKET, Key=each["Key"])["Body"])
            self.s3.delete_object(Bucket=reports.BUCKET, Key=each["Key"])
            return request
        return {}

    def run_restic(self, step: str, request: dict) -> None:
        source, files = request["source"], request["imported"]
        secret = self.client("ssm").get_parameter(Name="/harbor/backups/key", WithDecryption=True)["Parameter"]["Value"]
        variables = {name: value for name, value in self.terrace.environment.items() if name.startswith("AWS_")} | {
            "RESTIC_REPOSITORY": f"s3:{self.moto.endpoint}/{world.ACCOUNT}-harbor-backups/restic/shop/{source['key']}",
            "RESTIC_PASSWORD": hmac.new(secret.encode(), b"shop", hashlib.sha256).hexdigest(),
            "RESTIC_CACHE_DIR": "/tmp/cache",
            "AWS_DEFAULT_REGION": world.REGION,
            "SNAPSHOT": (source.get("database") or source["parts"][0])["snapshot"],
            "IMPORTS": "true",
            "KEEPS_OWNERS": "true" * files.get("keep_owners", False),
        }
        variables |= {name.upper(): files.get(name, "") for name in ("owner", "file_mode", "folder_mode")}
        run = self.worker.start(step, RESTIC.parents[1], **variables)
        output = run.communicate()[0]
        self.assertEqual(run.returncode, 0, output)

    def load(self, path: pathlib.Path) -> str:
        """Returns the step that has failed, if any."""
        self.run_restic("fetch-dump", self.request("import", "shop", path))
        subprocess.run(["rm", "-rf", self.node.root / "database/import"], check=True)
        (self.worker.root / "database/import").rename(self.node.root / "database/import")
        for step in "connect", "load":
            login = {"PGHOST": "/shared", "PGUSER": "shop_a", "PGDATABASE": "shop"}
            run = self.node.start(step, prefix(self.version), IMPORTS="true", **login)
            self.said += run.communicate()[0]
            if run.returncode:
                return step
        return ""

    def test_each_form_of_pg_dump(self) -> None:
        self.fill_source()
        for path in (
            self.dump("plain", "--clean", "--create", "--verbose"),
            self.dump("inserts.gz", "--inserts", "--compress=1", "--use-set-session-authorization"),
            self.dump("custom.xz", "--format=custom", compress=lzma.compress),
            self.dump("tar.bz2", "--format=tar", compress=bz2.compress),
            self.dump("folder", "--format=directory"),
        ):
            with self.subTest(path.name):
                self.sql("CREATE TABLE IF NOT EXISTS present ()")
                self.assertEqual(self.load(path), "", self.said)
                self.assertEqual(self.sql(CONTENTS), self.sql(CONTENTS, "admin", "source"))
                self.assertRegex(self.said, "Warning: .*EVENT TRIGGER.* audit")

    def test_a_damaged_or_foreign_dump_changes_nothing(self) -> None:
        self.fill_source()
        self.sql("CREATE TABLE present AS SELECT 1")
        plain = self.dump("plain").read_bytes()
        packed = gzip.compress(plain)
        for content in (
            b"",
            plain[: len(plain) // 2],
            packed[:-9],
            packed[:-8] + bytes(4) + packed[-4:],
            lzma.compress(plain)[:-20],
            plain.decode().encode("utf-16"),
            self.dump("rows", "--data-only").read_bytes(),
            b"-- MySQL dump 10.13\n",
            b"--\n-- PostgreSQL database cluster dump\n--\n" + plain,
            random.Random(1).randbytes(999),
        ):
            (self.folder / "wrong").write_bytes(content)
            self.request("import", "shop", self.folder / "wrong", expect=1)
        for path in self.folder / "missing", self.folder, "":
            self.request("import", "shop", path, expect=1)

        cut = self.dump("cut", "--format=custom")
        os.truncate(cut, cut.stat().st_size - 100)
        self.assertEqual(self.load(cut), "connect")
        self.assertEqual(self.load(self.dump("rows", "--format=custom", "--data-only")), "connect")
        (self.folder / "wrong").write_bytes(plain.replace(b"ADD CONSTRAINT", b"ADD NONSENSE"))
        self.assertEqual(self.load(self.folder / "wrong"), "load")
        self.sql("CREATE EXTENSION pageinspect", "admin", "source")
        self.assertEqual(self.load(self.dump("extension")), "connect")
        self.assertEqual(self.sql("SELECT *, to_regclass('noise') FROM present"), "1|")

    def test_an_archive_that_is_cut_anywhere_is_refused_before_the_application_stops(self) -> None:
        self.fill_source()
        custom, tar = self.dump("custom", "--format=custom"), self.dump("tar", "--format=tar")
        folder = self.dump("folder", "--format=directory", "--compress=0")
        largest = max(folder.glob("[0-9]*"), key=lambda each: each.stat().st_size)
        imported = self.node.root / "database/import"
        for source, name in (custom, "dump.archive"), (tar, "dump.archive"), (largest, largest.name):
            whole = source.read_bytes()
            data_end = whole.index(b"restore.sql") if source == tar else len(whole) - 9
            for length in (data_end * tenths // 10 for tenths in range(1, 11)):
                with self.subTest(source.name, length=length):
                    shutil.rmtree(imported, ignore_errors=True)
                    shutil.copytree(folder, imported, ignore=None if source == largest else shutil.ignore_patterns("*"))
                    (imported / name).write_bytes(whole[:length])
                    self.step("connect", expect=1, IMPORTS="true")
                    self.assertIn("can't be read", self.output)

    def test_a_folder_whose_large_object_is_cut_is_refused(self) -> None:
        self.fill_source()
        script = "SELECT lo_create(0), lo_from_bytea(0, string_agg(md5, '')::bytea) FROM noise"
        self.sql(script, "admin", "source")
        for method in "gzip", "lz4", "zstd":
            with self.subTest(method):
                folder = self.dump(method, "--format=directory", f"--compress={method}")
                self.assertEqual(self.load(folder), "", self.said)
                largest = max(folder.glob("blob_*"), key=lambda each: each.stat().st_size)
                os.truncate(largest, largest.stat().st_size // 2)
                self.request("import", "shop", folder, expect=1)
        folder = self.dump("listless", "--format=directory")
        for each in folder.glob("blobs*.toc"):
            os.truncate(each, 0)
        self.assertEqual(self.load(folder), "connect")

    def test_an_upload_outlasts_its_credentials_and_shows_its_errors(self) -> None:
        proxy = self.proxy()
        (program := self.folder / "credentials").write_text(CREDENTIALS)
        (config := self.folder / "config").write_text(f"[default]\ncredential_process = sh {program}\n")
        keys: list[str] = []

        def refuse(_: int, request: Request) -> tuple[int, bytes] | None:
            if request.method != "PUT" or "/data/" not in request.path:
                return None
            keys.extend(re.findall(r"AKIA\d+", request.headers["Authorization"]))
            code = "BadDigest" if len(keys) == 1 else "ExpiredToken"
            error = f"<Error><Code>{code}</Code><Message>{code}</Message></Error>".encode()
            return (400, error) if keys[-1] == keys[0] else None

        proxy.before = refuse
        environment = {name: value for name, value in self.terrace.environment.items() if "ACCESS_KEY" not in name}
        environment |= {"AWS_CONFIG_FILE": str(config)}
        with mock.patch.object(self.terrace, "environment", environment):
            self.request("copy", self.uploads(), "shop:uploads")
        self.assertNotEqual(keys[-1], keys[0])
        self.assertIn("BadDigest", self.said)

    def uploads(self) -> pathlib.Path:
        (uploads := self.folder / "uploads").mkdir()
        (uploads / "photo").write_bytes(os.urandom(9999))
        return uploads

    def proxy(self) -> world.Proxy:
        proxy = self.enterContext(contextlib.closing(world.Proxy(self.moto.endpoint)))
        self.enterContext(mock.patch.dict(self.terrace.environment, AWS_ENDPOINT_URL=proxy.endpoint))
        return proxy

    def test_an_upload_that_s3_refuses_ends(self) -> None:
        """restic retries this one for 15 minutes."""
        message = "The AWS Access Key Id you provided does not exist in our records."
        refusal = 403, f"<Error><Code>InvalidAccessKeyId</Code><Message>{message}</Message></Error>".encode()
        self.proxy().before = lambda _, asked: refusal if asked.method == "PUT" and "/data/" in asked.path else None
        self.request("copy", self.uploads(), "shop:uploads", expect=1)
        self.assertIn(message, self.said.partition("Error:")[2])

    def test_a_restic_that_hangs_after_its_error_is_ended(self) -> None:
        (self.folder / "restic").write_text(STUCK_RESTIC)
        (self.folder / "restic").chmod(0o755)
        with mock.patch.dict(self.terrace.environment, PATH=f"{self.folder}:{self.terrace.environment['PATH']}"):
            self.request("copy", self.uploads(), "shop:uploads", expect=1)
        self.assertIn("Access Denied", self.said.partition("Error:")[2])

    def test_ctrl_c_says_what_is_left(self) -> None:
        uploads, proxy, target = self.uploads(), self.proxy(), self.folder / "out"
        self.request("copy", uploads, "shop:shop_uploads")
        (uploads / "new").write_text("new")
        for words, path, kill in (
            ((uploads, "shop:uploads"), "/data/", os.kill),
            ((uploads, "shop:uploads"), "/data/", os.killpg),  # as a terminal does
            (("shop:uploads", target), "/apps/jobs/", os.killpg),
        ):
            self.assertNotIn("Contents", self.s3.list_objects_v2(Bucket=reports.BUCKET, Prefix="etcd/apps/jobs/"))
            reached, ended = threading.Event(), threading.Event()

            def hold(_: int, asked: Request, path: str = path, events: tuple = (reached, ended)) -> None:
                if asked.method == "PUT" and path in asked.path:
                    events[0].set()
                    events[1].wait(60 if path == "/data/" else 0)

            proxy.before = hold
            with self.terrace.start("apps", "copy", "-auto-approve", *words, start_new_session=True) as command:
                self.assertTrue(reached.wait(60))
                kill(command.pid, signal.SIGINT)
                said = command.communicate(timeout=60)[0]
            ended.set()
            self.assertEqual((command.returncode, "Interrupted." in said), (1, True), said)
        self.assertFalse(target.exists())
        for each in self.s3.list_objects_v2(Bucket=reports.BUCKET, Prefix="etcd/apps/jobs/")["Contents"]:
            self.s3.delete_object(Bucket=reports.BUCKET, Key=each["Key"])

    def test_row_security_is_settled_before_the_application_stops(self) -> None:
        self.fill_source()
        policy = 'CREATE POLICY own ON noise TO reports, "old owner" USING (true)'
        self.sql(f"ALTER TABLE noise FORCE ROW LEVEL SECURITY; {policy}", "admin", "source")
        dumps = self.dump("plain"), self.dump("custom", "--format=custom")
        for path in dumps:
            self.assertEqual(self.load(path), "connect")
            self.assertIn("ALTER ROLE shop_a BYPASSRLS;", self.said)
        self.sql("ALTER ROLE shop_a BYPASSRLS", "admin")
        self.addCleanup(self.sql, "ALTER ROLE shop_a NOBYPASSRLS", "admin")
        self.sql('ALTER ROLE "old owner" RENAME TO gone', "admin")
        try:
            for path in dumps:
                self.assertEqual(self.load(path), "connect")
                self.assertIn('"old owner"', self.said)
        finally:
            self.sql('ALTER ROLE gone RENAME TO "old owner"', "admin")
        self.assertEqual(self.load(dumps[1]), "", self.said)
        self.sql("DROP TABLE noise")  # its policy names a role that the clean-up drops

    def test_a_folder_with_its_owners_and_modes(self) -> None:
        uploads = self.folder / "up loads"
        (uploads / "sub/.terrace-restore").mkdir(parents=True, mode=0o750)
        (uploads / ".terrace-restore").mkdir()
        (uploads / "sub/a\nb").write_text("a")
        (uploads / "sub/a\nb").chmod(0o640)
        (uploads / "sub").chmod(0o710)
        (uploads / "link").symlink_to("/etc/passwd")
        subprocess.run(["chown", "-hR", "501:20", uploads], check=True)
        os.chown(self.volume, 33, 34)
        for options, owner, modes in (
            ((), "33:34", ("640", "710")),
            (("-owner=keep",), "501:20", ("640", "710")),
            (("-owner=7:8", "-file-mode=600", "-folder-mode=0755"), "7:8", ("600", "755")),
        ):
            (self.volume / "present").touch()
            request = self.request("copy", *options, uploads, "shop:uploads")
            self.run_restic("fetch", request)
            self.run_restic("swap", request)
            self.assertEqual(sorted(os.listdir(self.volume)), ["link", "sub"])
            found = [(self.volume / each).lstat() for each in ("sub/a\nb", "sub", "link", ".")]
            self.assertEqual({f"{each.st_uid}:{each.st_gid}" for each in found}, {owner})
            self.assertEqual(tuple(f"{each.st_mode & 0o777:o}" for each in found[:2]), modes)

        job = {"id": "12345678", "kind": "restore", "app": "shop", "state": "active", "only": ["shop_uploads"]}
        running = (job | {"source": request["source"]["id"]},)
        self.request("copy", *options, uploads, "shop:uploads", jobs=running)
        (uploads / "new").touch()
        self.request("copy", *options, uploads, "shop:uploads", jobs=running, expect=1)

    def test_wrong_copies_are_refused(self) -> None:
        (self.folder / "empty").mkdir()
        for words in (
            (self.folder / "empty", "shop:uploads"),
            ("", "shop:uploads"),
            (self.folder, "shop:"),
            (self.folder, "shop:other"),
            (self.folder, "blog:uploads"),
            ("shop:uploads", "shop:uploads"),
            *((each, self.folder, "shop:uploads") for each in ("-owner=www", "-file-mode=a+r", "-node=i-2")),
            ("-skip-backup", self.folder, "shop:uploads"),
        ):
            self.request("copy", *words, expect=1)
        self.terrace("apps", "copy", "shop:uploads", str(self.folder), expect=1)


if __name__ == "__main__":
    missing.require_root()
    if not RESTIC.exists() or not (prefix(Imports.version) / "bin/psql").exists():
        missing.skip_all("restic and PostgreSQL are not installed")
    unittest.main()
