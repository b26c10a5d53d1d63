"""A team's repository on a cluster: builds, volumes from folders, secret variables, order, and old images. The
swarm's leader is a real agent with a mock Docker Engine."""

import base64
import contextlib
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
import unittest

import apps_engine
import cluster
import mock_buildx
import nodes
import world
from polling import until

VALUES = "applications = { shop = {}, vault = {}, old = {} }\n"
BACKUPS = f"{world.ACCOUNT}-harbor-backups"
REGISTRY = f"{world.ACCOUNT}.dkr.ecr.{world.REGION}.amazonaws.com"


class RecordingEngine(apps_engine.Engine):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.submitted = []

    def deploy(self, name, compose):
        self.submitted.append(sorted(compose["services"]))
        return super().deploy(name, compose)


class Projects(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        moto = cls.enterClassContext(contextlib.closing(world.Moto()))
        cls.root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="projects-")))
        cls.account = nodes.Account(moto)
        cls.account.s3.delete_bucket(Bucket=cls.account.bucket)  # the stack s3 creates it
        made = cluster.Cluster(moto.endpoint, VALUES, (*cluster.FIVE, "backups", "applications"))
        cls.operator = cls.enterClassContext(contextlib.closing(made)).terrace
        cls.operator("up", "-auto-approve", "backups", "applications")
        cls.account.make_group("etcd", 1)
        ((instance, address),) = cls.account.instances("etcd").items()
        cls.node = nodes.Node(cls.account, "etcd", instance, address, cls.root, containers="10.240.0.0/13")
        cls.addClassCleanup(cls.node.close)
        cls.engine = cls.enterClassContext(contextlib.closing(RecordingEngine(cls.node.root, address)))
        cls.start_node()
        until("the swarm leader publishes", lambda: cls.account.object("etcd/apps/status.json"), 90)

    @classmethod
    def start_node(cls):
        cls.node.start(path=f"{cls.engine.path}:{os.environ['PATH']}")

    def setUp(self):
        self.home = pathlib.Path(tempfile.mkdtemp(dir=self.root))
        self.variables = mock_buildx.install(self.home) | {"DOCKER_CONFIG": str(self.home / ".docker")}

    def write(self, folder, compose, **files):
        path = self.home / folder
        for name, text in {"compose.yaml": json.dumps(compose), **files}.items():
            (path / name).parent.mkdir(parents=True, exist_ok=True)
            (path / name).write_text(text)
        return path

    def apps(self, *words, code=0, typed="", **variables):
        done = subprocess.run(
            [self.operator.program, "apps", *map(str, words)],
            cwd=self.operator.directory,
            env=self.operator.environment | self.variables | variables,
            input=typed,
            text=True,
            capture_output=True,
            timeout=180,
        )
        self.assertEqual(done.returncode, code, f"{done.stdout}{done.stderr}{self.node.said()[-3000:]}")
        return done.stdout if "-json" in words else done.stdout + done.stderr

    def planned(self, folder, *words, **variables):
        return json.loads(self.apps("deploy", "-dry-run", "-json", *words, folder, **variables))

    def calls(self, command):
        log = self.home / "calls"
        calls = map(json.loads, log.read_text().splitlines() if log.exists() else [])
        return [each for each in calls if each["words"][1] == command]

    def bucket(self):
        return {key: self.account.object(key) for key in self.account.keys("etcd/apps/")}

    def requests(self):
        return {key: each for key, each in self.bucket().items() if "/wanted/" in key or "/versions/" in key}

    def test_once_a_volume_always_a_volume(self):
        compose = {"services": {"web": {"image": "a", "volumes": ["./data:/data"]}}}
        folder = self.write("notes", compose)
        self.apps("deploy", "-detach", folder)
        self.write("notes", compose, **{"data/seed": "seed"})
        self.assertFalse(self.planned(folder)["changes"])
        self.assertNotIn("volumes", self.planned(folder, "-upload=data")["after"])
        moved = self.write("notes/deploy", {"services": {"web": {"image": "a", "volumes": ["../data:/data/"]}}})
        self.assertEqual(
            self.planned(moved, "-name=notes")["after"]["volumes"], self.planned(folder)["after"]["volumes"]
        )
        self.apps("remove", "-auto-approve", "notes")
        self.assertNotIn("configs", self.planned(folder)["after"])

    def test_shipped_files_never_give_way_to_an_empty_volume(self):
        compose = {"services": {"web": {"image": "a", "volumes": ["./dist:/html"]}}}
        folder = self.write("site", compose, **{"dist/index": "page", ".gitignore": "dist"})
        self.apps("deploy", "-detach", "-upload=dist", folder)
        self.assertIn("-upload=./dist", self.apps("deploy", folder, code=1))
        shutil.rmtree(folder / "dist")
        self.apps("deploy", folder, code=1)

    def test_builds(self):
        build = {"context": ".", "args": {"PRICE": "5$$", "TAG": None, "UNSET": None}}
        build |= {"tags": ["backend"], "cache_from": ["backend"]}
        services = {
            "web": {"build": build, "image": "backend:latest"},
            "twin": {"build": build},
            "worker": {"image": "backend"},
            "proxy": {"build": {"dockerfile": "Proxy"}, "image": "acme/proxy:1"},
        }
        folder = self.write("shop", {"services": services}, Dockerfile="FROM a", Proxy="FROM b", **{".env": "TAG=7"})
        (self.home / ".docker").mkdir()
        (self.home / ".docker/config.json").write_text('{"credsStore": "desktop", "auths": {"ghcr.io": {}}}')
        for answer, is_built in [
            ("", False),
            ("no such host", False),
            ("ERROR: a: not found", True),
            ("401 Unauthorized", True),
        ]:
            self.assertEqual("proxy" in self.planned(folder, MOCK_INSPECT=answer)["builds"], is_built, answer)
        self.assertEqual(len(self.planned(folder, "-build")["builds"]), 4)
        self.assertEqual({each["words"][-1] for each in self.calls("imagetools")}, {"acme/proxy:1"})
        own = self.write(
            "own", {"services": {"web": {"build": ".", "image": f"{REGISTRY}/harbor/shop:1"}}}, Dockerfile=""
        )
        self.assertEqual(self.planned(own, "-name=shop", MOCK_INSPECT="ERROR: a: not found")["builds"], ["web"])
        self.assertIn("unlisted = {}", self.apps("deploy", "-name=unlisted", folder, code=1))
        self.assertEqual(self.calls("bake"), [])

        before, arm = self.requests(), "-platform=linux/arm64"
        for failure, advice in [
            ("docker: unknown command: docker buildx", "docker-buildx-plugin"),
            ("ERROR: Cannot connect to the Docker daemon at unix:///x", "Start it"),
            ("#5 0.2 exec /bin/sh: exec format error", "binfmt"),
            ("ERROR: failed to push x: 403 Forbidden", "terrace up applications"),
            ("#5 0.2 Cannot connect to the Docker daemon", "output above"),
        ]:
            said = self.apps("deploy", arm, folder, code=1, MOCK_BAKE=failure)
            self.assertIn(failure, said)
            self.assertIn(advice, " ".join(said.split()))
        self.assertIn("Install Docker", " ".join(self.apps("deploy", arm, folder, code=1, PATH="/none").split()))
        self.apps("deploy", arm, folder, code=1, MOCK_BAKE="terminate")
        self.assertFalse(pathlib.Path(self.calls("bake")[-1]["path"]).parent.exists())
        self.assertEqual(self.requests().keys(), before.keys())

        self.apps("deploy", arm, folder)
        bake = self.calls("bake")[-1]
        self.assertEqual(bake["words"][bake["words"].index("--") + 1 :], ["twin"])
        given = bake["file"]["services"]["twin"]["build"]
        self.assertEqual((given["args"], given["platforms"]), ({"PRICE": "5$$", "TAG": "7"}, ["linux/arm64"]))
        self.assertNotIn("backend", json.dumps(bake["file"]))
        self.assertFalse(bake["has_dot_env"], "bake would read it")
        self.assertEqual(
            (bake["config"]["credsStore"], set(bake["config"]["auths"])), ("desktop", {"ghcr.io", REGISTRY})
        )
        self.assertFalse(pathlib.Path(bake["path"]).parent.exists())
        built = f"{REGISTRY}/harbor/shop@{mock_buildx.digest_of(given | {'context': folder})}"
        images = {name: each["image"] for name, each in self.engine.stacks["shop"]["services"].items()}
        self.assertEqual(images, {"web": built, "twin": built, "worker": built, "proxy": "acme/proxy:1"})

    def test_a_new_tag_of_a_pulled_repository_is_built_if_it_is_missing(self):
        def project(tag):
            web = {"build": ".", "image": f"acme/web:{tag}"}
            return self.write("tagged", {"services": {"web": web}}, Dockerfile="")

        self.engine.digests["acme/web:1"] = "sha256:" + "a" * 64
        self.apps("deploy", project(1))
        missing = {"MOCK_INSPECT": "ERROR: a: not found"}
        self.assertEqual(self.planned(project(1), **missing)["builds"], [])
        self.assertEqual(self.planned(project(2), MOCK_INSPECT="401 Unauthorized")["builds"], [])
        self.assertIn("tagged = {}", self.apps("deploy", project(2), code=1, **missing))

    def test_an_unlisted_application_runs_the_official_image_that_it_would_build(self):
        folder = self.write("edge", {"services": {"web": {"build": ".", "image": "caddy:2"}}}, Dockerfile="")
        for variables in {}, {"PATH": "/none"}:
            planned = self.planned(folder, **variables)
            self.assertEqual((planned["builds"], "-build" in planned["warnings"][-1]), ([], True))
        self.assertEqual(self.planned(folder, "-name=old")["builds"], ["web"])
        self.assertIn("edge = {}", self.apps("deploy", "-build", folder, code=1))
        self.assertIn("edge = {}", self.apps("deploy", folder, code=1, MOCK_INSPECT="pull access denied"))

    def test_a_secret_variable_reaches_only_docker(self):
        value = "s3cr3t $HOME {{.Node.ID}} 'a'"
        web = {"image": "a", "environment": {"URL": "secret://url", "PLAIN": "1"}}
        folder = self.write("vault", {"services": {"web": web}})
        said = self.apps("deploy", folder, code=1)
        self.apps("secret", "set", "vault", "url", typed="secret://url", code=1)
        self.apps("login", "registry.example.com", "ada", typed="secret://url", code=1)
        self.assertIn("secret://", self.apps("run", "vault", "web", "--", "set", "secret://url", code=1))
        for typed in "first", value + "\n":
            said += self.apps("secret", "set", "vault", "url", typed=typed) + self.apps("deploy", folder)
        environment = self.engine.stacks["vault"]["services"]["web"]["environment"]
        self.assertEqual(environment["URL"], value.replace("{{", '{{"{{"}}'))
        self.assertEqual(self.planned(folder)["after"]["services"]["web"]["environment"], web["environment"])
        objects = self.bucket()
        versions = [json.loads(each)["files"] for key, each in objects.items() if "/versions/vault/" in key]
        files = [base64.b64decode(each) for version in versions for each in version.values()]
        said += self.apps("status", "vault") + self.apps("history", "vault") + self.node.said() + repr([objects, files])
        self.assertNotIn("s3cr3t", said)

    def test_a_service_changes_after_those_that_it_needs_healthy(self):
        def deploy(code=0, **images):
            needs = {"web": "api", "api": "db"}
            services = {name: {"image": image} for name, image in images.items()}
            for name, other in needs.items():
                services[name]["depends_on"] = {other: {"condition": "service_healthy"}}
            self.engine.submitted.clear()
            self.apps("deploy", self.write("ordered", {"services": services}), code=code)
            return self.engine.submitted

        self.assertEqual(deploy(db="a:1", api="a:1", web="a:1"), [["db"], ["api"], ["web"]])
        self.assertEqual(deploy(db="a:1", api="a:1", web="a:2"), [["api", "db", "web"]])
        self.assertEqual(deploy(1, db="broken", api="a:3", web="a:3"), [["db"], ["api", "db", "web"]])
        self.assertEqual(self.engine.stacks["ordered"]["services"]["web"]["image"], "a:2")

    def test_old_images_go_unless_a_version_or_a_backup_names_them_or_cannot_be_read(self):
        ecr = self.account.client("ecr")

        def push(service, days):
            tag = time.strftime(f"terrace-%Y%m%dT%H%M%SZ-{service}", time.gmtime(time.time() - days * 86400))
            manifest = {
                "mediaType": "application/vnd.docker.distribution.manifest.v2+json",
                "config": {"digest": service},
            }
            manifest |= {"schemaVersion": 2, "layers": [{"digest": service, "size": 1}]}
            pushed = ecr.put_image(repositoryName="harbor/old", imageManifest=json.dumps(manifest), imageTag=tag)
            return pushed["image"]["imageId"]["imageDigest"]

        def after_next_pass(line):
            seen = self.node.said().count(line)
            self.node.end()
            self.start_node()
            until(
                "the leader has looked at the images", lambda: self.node.said().count(line) > seen, 120, self.node.said
            )
            return {each["imageDigest"] for each in ecr.describe_images(repositoryName="harbor/old")["imageDetails"]}

        unused, named, young = push("unused", 31), push("named", 90), push("young", 29)
        self.assertEqual(len({unused, named, young}), 3)
        version = {"files": {}, "who": "", "time": "", "images": {"web": f"{REGISTRY}/harbor/old@{named}"}}
        where = {"Bucket": self.account.bucket, "Key": "etcd/apps/versions/another/0123456789ab.json"}
        self.account.s3.put_object(Body="{", **where)
        self.assertEqual(after_next_pass("old images are kept"), {unused, named, young})
        self.account.s3.put_object(Body=json.dumps(version), **where)

        backed_up = push("backed-up", 90)
        self.store_backup(version | {"images": {"web": f"{REGISTRY}/harbor/old@{backed_up}"}}, "password")
        self.assertEqual(after_next_pass("old images are kept"), {unused, named, young, backed_up})
        self.account.client("ssm").put_parameter(
            Name="/harbor/backups/passwords/gone/key", Value="password", Type="SecureString"
        )
        self.assertEqual(after_next_pass("deleted old tags"), {named, young, backed_up})

    def store_backup(self, version, password):
        encrypt = ["openssl", "enc", "-aes-256-cbc", "-pbkdf2", "-pass", f"pass:{password}"]
        sealed = subprocess.check_output(encrypt, input=json.dumps({"version": version}).encode())
        record = {"id": "1", "app": "gone", "time": "2027-01-01T00:00:00Z", "key": "key", "parts": []}
        record["application_sha256"] = hashlib.sha256(sealed).hexdigest()
        for key, body in ("applications/gone/1.enc", sealed), ("backups/gone/1.json", json.dumps(record)):
            self.account.s3.put_object(Bucket=BACKUPS, Key=key, Body=body)


if __name__ == "__main__":
    unittest.main()
