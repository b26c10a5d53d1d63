"""The databases of listed applications: a node with real etcd and a mock Docker Engine, and a real PostgreSQL."""

import base64
import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

import apps_engine
import cluster
import nodes
import world
from emulator.postgres_server import PostgresServer, postgres_programs
from polling import until

ADMINISTRATOR = "postgresadmin"
SHOP = """
services:
  web: {image: "shop:1", secrets: [db, host, port, user, password, database]}
secrets:
  host: {external: true, name: database_url.host}
  port: {external: true, name: database_url.port}
  user: {external: true, name: database_url.user}
  password: {external: true, name: database_url.password}
  database: {external: true, name: database_url.database}
  db: {external: true, name: database_url}
"""
# Runs the psql of this machine in place of a container, against the test's server. Keeps each command and script.
DOCKER = """#!{python} -IS
import os, subprocess, sys
words = sys.argv[1:]
if words[0] == "rm":
    sys.exit()
if words[0] != "run":
    os.execv("{engine}/docker", sys.argv)
options, arguments = words[: words.index("--")], words[words.index("--") + 2 :]
assert words[len(options) + 1] == "my-psql:1", words
environment = dict((each[6:].split("=") for each in options if each.startswith("--env=")), PGHOSTADDR="127.0.0.1")
text = sys.stdin.read() if "--interactive" in options else ""
with open("{runs}/%03d" % len(os.listdir("{runs}")), "w") as file:
    file.write("-- " + " ".join(words) + "\\n" + text.partition("\\n")[2])
done = subprocess.run(["{psql}", *arguments], input=text.encode(), env=environment, start_new_session=True)
sys.exit(done.returncode)
"""


class Databases(unittest.TestCase):
    programs = postgres_programs()

    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="database-")))
        self.account = nodes.Account(self.moto)
        self.account.make_group("etcd", 1)
        ((instance, address),) = self.account.instances("etcd").items()
        self.node = nodes.Node(
            self.account, "etcd", instance, address, self.folder, containers="10.240.0.0/13", psql_image="my-psql:1"
        )
        self.addCleanup(self.node.close)
        self.engine = apps_engine.Engine(self.node.root, address)
        self.addCleanup(self.engine.close)
        self.runs = self.folder / "runs"
        self.runs.mkdir()
        docker = self.folder / "docker"
        docker.write_text(
            DOCKER.format(python=sys.executable, engine=self.engine.path, runs=self.runs, psql=self.programs / "psql")
        )
        docker.chmod(0o755)
        self.node.start(path=f"{self.folder}:{os.environ['PATH']}")
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        self.server = PostgresServer("127.0.0.1", port, ADMINISTRATOR, "unused", self.programs)
        self.addCleanup(self.server.close)
        self.moto.set_rds_roots(self.server.roots())
        self.server.as_superuser(f"CREATE DATABASE postgresdb OWNER {ADMINISTRATOR}")
        self.cluster = cluster.Cluster(self.moto.endpoint)
        self.addCleanup(self.cluster.close)
        self.ssm = self.account.client("ssm")
        self.passwords = set()

    def put(self, key, document):
        self.account.s3.put_object(Bucket=self.account.bucket, Key=key, Body=json.dumps(document))
        self.account.s3.put_object(Bucket=self.account.bucket, Key="etcd/apps/bell.json", Body=os.urandom(8).hex())

    def list_applications(self, *names):
        rest = {"role": "role", "repository": "registry/harbor/name", "log_group": "group"}
        listed = {name: {**rest, "database": True} for name in names} | {"plain": {**rest, "database": False}}
        self.put("etcd/settings/applications.json", {"applications": listed})

    def create_instance(self):
        created = self.account.client("rds").create_db_instance(
            DBInstanceIdentifier="harbor-postgres",
            Engine="postgres",
            DBInstanceClass="db.t3.micro",
            AllocatedStorage=20,
            MasterUsername=ADMINISTRATOR,
            ManageMasterUserPassword=True,
            Port=self.server.port,
        )
        self.secret = created["DBInstance"]["MasterUserSecret"]["SecretArn"]

    def change_administrators_password(self, password):
        self.passwords.add(password)
        self.server.set_password(password)
        value = json.dumps({"username": ADMINISTRATOR, "password": password})
        self.account.client("secretsmanager").put_secret_value(SecretId=self.secret, SecretString=value)

    def apps(self, *words, code=0, text=""):
        terrace = self.cluster.terrace
        run = subprocess.run(
            [terrace.program, "apps", *words],
            cwd=terrace.directory,
            env=terrace.environment,
            input=text,
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=120,
            check=False,
        )
        self.assertEqual(run.returncode, code, f"{words}\n{run.stdout}\n{self.node.said()[-3000:]}")
        return " ".join(run.stdout.split())

    def rotate(self, name, *options, code=0):
        return self.apps("secret", "rotate", *options, name, "database_url", code=code)

    def until(self, what, condition):
        return until(what, condition, 120, lambda: f"{self.problems()}\n{self.node.said()[-3000:]}")

    def problems(self):
        return "\n".join(json.loads(self.account.object("etcd/apps/status.json") or "{}").get("problems", []))

    def record(self, name):
        return json.loads(self.account.object("etcd/apps/databases.json") or '{"databases": {}}')["databases"].get(name)

    def url(self, name):
        """Waits for the application's first password, and returns its current URL."""
        self.until(f"{name} has a database", lambda: (self.record(name) or {}).get("stored"))
        parameter = self.ssm.get_parameter(Name=f"/harbor/apps/secrets/{name}/database_url", WithDecryption=True)
        url = parameter["Parameter"]["Value"]
        self.passwords.add(urllib.parse.urlsplit(url).password)
        return url

    def query(self, url, sql="SELECT 1"):
        done = self.server.query(url, sql)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.strip()

    def senders(self, name):
        entries = json.loads(self.apps("history", "-json", name))["entries"]
        return {each["action"]: each["identity"] for each in entries}

    def deployed(self, key):
        with self.engine.lock:
            name = self.engine.stacks["my-shop"]["secrets"][key]["name"]
            specs = [each["Spec"] for each in self.engine.objects["secrets"].values()]
        return base64.b64decode(next(each["Data"] for each in specs if each["Name"] == name)).decode()

    def check_creation(self):
        self.until("the swarm leader publishes", lambda: self.account.object("etcd/apps/status.json"))
        self.apps("secret", "set", "user", "database_url", text="postgres://mine")
        self.list_applications("my-shop", "user")
        self.until("the missing instance is reported", lambda: "RDS has no instance harbor-postgres" in self.problems())
        self.assertIn("does not exist yet", self.rotate("my-shop", code=1))
        self.create_instance()
        self.change_administrators_password("it's:a\\*first $one")
        shop = self.url("my-shop")
        self.assertRegex(shop, rf"^postgresql://my-shop_a:\w{{48}}@[\w.-]+:{self.server.port}/my-shop\?sslmode=verify-")
        self.assertIn("does not match host name", self.server.query(shop.replace("@harbor", "@a.harbor")).stderr)
        self.query(shop, "CREATE TABLE orders (id serial); INSERT INTO orders DEFAULT VALUES")

        self.assertIn("database_url of user was set by hand", self.problems())
        self.assertIn("set by hand", self.rotate("user", code=1))
        self.apps("secret", "remove", "user", "database_url")
        intruder = self.url("user").replace("/user?", "/my-shop?")
        self.assertEqual(self.query(self.url("user"), "SELECT current_user, session_user"), "user|user_a")
        self.assertIn("permission denied for database", self.server.query(intruder).stderr)

    def check_refusals(self):
        for verb in ("set", "remove"):
            self.assertIn("terrace manages", self.apps("secret", verb, "my-shop", "database_url", code=1, text="x"))
        self.apps("secret", "set", "my-shop", "database_url.password", code=1, text="x")
        folder = self.cluster.directory / "with-file"
        folder.mkdir()
        compose = "services: {web: {image: a, secrets: [database_url]}}\nsecrets: {database_url: {file: url}}\n"
        (folder / "compose.yaml").write_text(compose)
        (folder / "url").write_text("postgres://other")
        self.assertIn("terrace manages", self.apps("deploy", "-name=my-shop", "with-file", code=1))
        self.assertIn("Only database_url", self.apps("secret", "rotate", "my-shop", "token", code=1))
        for name in ("plain", "unlisted"):
            self.assertIn("manages no database", self.rotate(name, code=1))

    def check_rotation(self):
        folder = self.cluster.directory / "my-shop"
        folder.mkdir()
        (folder / "compose.yaml").write_text(SHOP)
        self.apps("deploy", "my-shop")
        first = self.url("my-shop")
        self.change_administrators_password("the-second-week")
        self.assertIn("The old password no longer works", self.rotate("my-shop"))
        second = self.url("my-shop")
        self.assertEqual(self.deployed("db"), second)
        parts = map(self.deployed, ("user", "password", "host", "port", "database"))
        self.assertEqual("postgresql://{}:{}@{}:{}/{}".format(*parts), second.partition("?")[0])
        self.until("the history has the rotation and its sender", lambda: len(self.senders("my-shop")) == 2)
        self.assertEqual(self.senders("my-shop")["secret"], self.senders("my-shop")["deploy"])
        changes = "ALTER TABLE orders ADD note text; INSERT INTO orders DEFAULT VALUES; SELECT count(*) FROM orders"
        self.assertEqual(self.query(second, changes), "2")
        self.assertIn("password authentication failed", self.server.query(first).stderr)
        configs = self.engine.stacks["my-shop"]["services"]["web"]["configs"]
        self.assertIn(second.rpartition("=")[2], json.dumps(configs))
        self.rotate("user", "-url=other", code=1)
        for options, scheme in (["-url=plain"], "postgres:"), ([], "postgres:"), (["-url=verified"], "postgresql:"):
            self.rotate("user", *options)
            self.assertTrue(self.url("user").startswith(scheme) and self.query(self.url("user")), options)

        # The first step of a keeper that was frozen arrives late.
        late = self.server.psql(
            f"host={self.server.folder} port={self.server.port} user={ADMINISTRATOR} dbname=postgres",
            (self.runs / "000").read_text(),
        )
        self.assertIn("a later step has changed the logins", late.stderr)
        self.assertNotEqual(self.server.query(first).returncode, 0)

    def check_secrecy(self):
        self.node.end()
        places = [self.server.log(), self.node.said(), *(path.read_text() for path in self.runs.iterdir())]
        places += [self.account.object(key) for key in self.account.keys("etcd/apps/")]
        self.assertEqual([each for each in self.passwords if each in "".join(places)], [])

    def test_the_life_of_a_database(self):
        self.check_creation()
        self.check_refusals()
        self.check_rotation()
        self.check_secrecy()


if __name__ == "__main__":
    unittest.main()
