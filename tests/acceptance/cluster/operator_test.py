"""What an operator asks of a cluster and does to it, all on one emulated AWS: nodes, single answers, passwords, a shell; node configurations
shown, compared and pushed; nodes replaced in turn; the registry of machines; the load balancers' certificate; the lock on the cluster; the trail.
Each also where the stack was never created, and with bad input."""
import datetime
import fcntl
import getpass
import itertools
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time
import unittest

import cluster
import world
from polling import until

BUCKET = f"{world.ACCOUNT}-harbor-cloudinit"


def setUpModule():
    """One AWS, behind a proxy that mends some of moto's answers, and a cluster that is up."""
    global moto, proxy, made
    moto = world.Moto()
    unittest.addModuleCleanup(moto.close)
    proxy = world.Proxy(moto.endpoint)
    unittest.addModuleCleanup(proxy.close)
    made = cluster.Cluster(proxy.endpoint, "etcd_size = 3\nworker_size = { min = 3, desired = 3, max = 4 }\n" + cluster.EVERYTHING,
                           (*cluster.FIVE, "route53", "elb-ci", "elb-dockerhub", "rds", "cloudtrail"))
    unittest.addModuleCleanup(made.close)
    made.terrace.environment["TERRACE_CA_PASSPHRASE"] = "correct horse battery"
    made.terrace("up", "-auto-approve", "all")


class Operator(unittest.TestCase):
    """Tests on the cluster that is up; or, where they name `stacks`, on one of its own in an empty AWS, with `up` made."""
    values, stacks, up = cluster.EVERYTHING, (), []

    @classmethod
    def setUpClass(cls):
        cls.moto, cls.cluster = moto, made
        if cls.stacks:
            cls.moto = world.Moto()
            cls.addClassCleanup(cls.moto.close)
            cls.cluster = cluster.Cluster(cls.moto.endpoint, cls.values, cls.stacks)
            cls.addClassCleanup(cls.cluster.close)
            if cls.up:
                cls.cluster.terrace("up", "-auto-approve", *cls.up)
        client = world.session(cls.moto.endpoint)
        cls.s3, cls.autoscaling, cls.ec2, cls.iam, cls.elb = client("s3"), client("autoscaling"), client("ec2"), client("iam"), client("elb")

    def terrace(self, *arguments, expect=0):
        return self.cluster.terrace(*arguments, expect=expect)

    def stored(self, role):
        return self.s3.get_object(Bucket=BUCKET, Key=f"{role}/ignition.json")

    def group(self, role):
        return self.autoscaling.describe_auto_scaling_groups(AutoScalingGroupNames=[f"harbor-{role}"])["AutoScalingGroups"][0]

    def nodes(self, role):
        return {i["InstanceId"]: i["LaunchTemplate"]["Version"] for i in self.group(role)["Instances"]}


class ConfigTest(Operator):
    def test_show_prints_files_and_units_by_name(self):
        shown = self.terrace("config", "show", "worker")
        self.assertIn(f"s3://{BUCKET}/worker/ignition.json", shown)
        self.assertIn("==== /etc/terrace/node.env (mode 644)\n", shown)
        self.assertIn("TERRACE_ROLE=worker\n", shown)
        self.assertIn("==== unit opt-data.mount (enabled)\n[Unit]\n", shown)
        self.assertEqual(json.loads(self.terrace("config", "show", "-json", "worker")), json.loads(self.stored("worker")["Body"].read()))

    def test_a_change_is_shown_pushed_and_touches_nothing_else(self):
        self.assertIn("is up to date with the local files", self.terrace("config", "diff", "worker"))
        before, etag = self.nodes("worker"), self.stored("etcd")["ETag"]
        motd = cluster.node_file(self.cluster.directory, "worker", "etc/motd", "Welcome to ${cluster_name}.\n")
        self.addCleanup(self.push_without, motd)
        differs = self.terrace("config", "diff", "worker", expect=2)
        self.assertIn("+==== /etc/motd (mode 644)\n+Welcome to harbor.\n", differs)
        self.assertIn("@@ -", differs)
        self.assertTrue(json.loads(self.terrace("config", "diff", "-json", "worker", expect=2))["differs"])
        self.terrace("config", "push", "-auto-approve", "worker")
        self.assertIn("Welcome to harbor.", self.terrace("config", "show", "worker"))
        self.assertIn("is up to date with the local files", self.terrace("config", "diff", "worker"))
        self.assertEqual((self.nodes("worker"), self.stored("etcd")["ETag"]), (before, etag))
        again = self.terrace("config", "push", "-auto-approve", "worker")
        self.assertTrue(again.endswith(f"\ns3://{BUCKET}/worker/ignition.json is up to date with the local files.\n"), again)

    def push_without(self, path):
        path.unlink()
        self.terrace("config", "push", "-auto-approve", "worker")

    def test_what_cannot_be(self):
        self.assertIn("Unknown role vpc", self.terrace("config", "show", "vpc", expect=1))
        self.assertIn("Unknown role wroker", self.terrace("config", "diff", "wroker", expect=1))
        self.assertIn("ROLE is missing", self.terrace("config", "push", expect=1))

    def test_a_configuration_that_was_deleted_is_missed_and_put_back(self):
        self.s3.delete_object(Bucket=BUCKET, Key="etcd/ignition.json")
        self.assertIn("terrace config push etcd", " ".join(self.terrace("config", "show", "etcd", expect=1).split()))
        self.terrace("config", "push", "-auto-approve", "etcd")
        self.assertIn("TERRACE_ROLE=etcd\n", self.terrace("config", "show", "etcd"))


class MachinesTest(Operator):
    def test_from_the_groups_until_one_registers_then_from_etcd(self):
        ids = {**self.nodes("etcd"), **self.nodes("worker")}
        shown = self.terrace("machines")
        self.assertIn("No machines are registered in etcd yet", shown)
        found = json.loads(self.terrace("machines", "-json"))
        self.assertEqual((found["source"], {machine["id"] for machine in found["machines"]}), ("groups", set(ids)))
        self.assertEqual({machine["metadata"]["role"] for machine in found["machines"]}, {"etcd", "worker"})
        registered = [{"id": "i-0abc", "address": "10.10.1.9", "metadata": {"env": "harbor", "role": "etcd"}}]
        self.s3.put_object(Bucket=BUCKET, Key="etcd/machines.json", Body=json.dumps({"machines": registered}))
        self.addCleanup(self.s3.delete_object, Bucket=BUCKET, Key="etcd/machines.json")
        shown = self.terrace("machines")
        self.assertIn("Machines registered in etcd, reported", shown)
        self.assertIn("i-0abc   10.10.1.9  env=harbor,role=etcd", shown)
        found = json.loads(self.terrace("machines", "-json"))
        self.assertEqual(found, {"source": "etcd", "machines": registered})
        self.s3.put_object(Bucket=BUCKET, Key="etcd/machines.json", Body="no JSON")
        self.assertIn("etcd/machines.json is damaged", self.terrace("machines", expect=1))


class RollTest(Operator):
    def await_later_second(self, role):
        launched = max(i["LaunchTime"] for r in self.ec2.describe_instances(InstanceIds=list(self.nodes(role)))["Reservations"]
                       for i in r["Instances"])
        until("a later second", lambda: time.time() > launched.timestamp() + 1)

    def make_outdated(self, role, word):
        """Changes the role's configuration, later than its nodes were launched. (The emulator says of every instance that it was
        made from the newest version of the launch template.)"""
        self.await_later_second(role)
        cluster.node_file(self.cluster.directory, role, "etc/motd", word + "\n")
        self.terrace("config", "push", "-auto-approve", role)

    def test_workers_one_after_the_other(self):
        self.assertIn("are up to date", self.terrace("roll", "worker"))
        before = self.nodes("worker")
        self.make_outdated("worker", "first")
        dry = self.terrace("roll", "-dry-run", "worker")
        self.assertIn("3 of 3 nodes of harbor-worker are out of date", dry)
        self.assertEqual(self.nodes("worker"), before)
        self.assertIn("older configuration", dry)
        self.assertIn("Roll cancelled", self.terrace("roll", "worker", expect=1))  # nobody answers
        self.assertEqual(self.nodes("worker"), before)
        events = [json.loads(line) for line in self.terrace("roll", "-auto-approve", "-json", "worker").splitlines()]
        self.assertEqual([e["instance"] for e in events if e["type"] == "replace"], events[0]["outdated"])
        self.assertEqual(set(events[0]["outdated"]), set(before))
        self.assertEqual(events[-1], {"type": "done", "replaced": 3, "verified": False})
        after = self.nodes("worker")
        self.assertEqual((len(after), set(after) & set(before), len(set(after.values()))), (3, set(), 1))

    def test_up_says_which_nodes_a_change_concerns_and_replaces_them(self):
        self.make_outdated("worker", "zeroth")  # so that the nodes are older than what follows
        self.terrace("roll", "-auto-approve", "worker")
        before = self.nodes("worker")
        self.await_later_second("worker")
        cluster.node_file(self.cluster.directory, "worker", "etc/motd", "of up\n")
        plan = self.terrace("plan", "worker")
        named = re.findall(r"worker +(.*) \(configuration\)\n.*next boot.*\n.*\n  terrace roll worker\n", plan)
        self.assertEqual([sorted(each.split(", ")) for each in named], [sorted(before)])  # those of one second are sorted by ID
        self.assertRegex(plan, r"These stacks cost about \$\d+ a month")
        applied = self.terrace("up", "-auto-approve", "-roll", "worker")
        self.assertIn("These nodes are replaced after the apply", applied)
        self.assertIn("3 nodes of harbor-worker replaced", applied)
        self.assertFalse(set(self.nodes("worker")) & set(before))

    def test_after_kill_9_the_next_goes_on(self):
        self.make_outdated("worker", "second")
        before = set(self.nodes("worker"))
        process = self.cluster.terrace.start("roll", "-auto-approve", "worker")
        until("one node is replaced", lambda: set(self.nodes("worker")) - before)
        process.send_signal(signal.SIGKILL)
        process.communicate()
        self.assertTrue(set(self.nodes("worker")) & before)
        self.terrace("roll", "-auto-approve", "worker")
        after = self.nodes("worker")
        self.assertEqual((len(after), set(after) & before), (3, set()))

    def test_etcd_only_while_its_leader_publishes_and_never_two_at_once(self):
        stop, whole, least = threading.Event(), threading.Event(), [3]

        def publish():
            """Plays etcd: a node of the group is a voter when it has been seen twice."""
            seen = set()
            while not stop.is_set():
                now = [i for i in self.nodes("etcd")]
                voters = [i for i in now if i in seen]
                seen = set(now)
                least[0] = min(least[0], len(voters) if voters else 3)
                report = {"time": datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ"), "cluster_id": "1", "leader": "1",
                          "members": [{"id": f"{n + 1:x}", "name": i, "address": f"10.10.1.{n + 10}", "healthy": True, "learner": i not in voters}
                                      for n, i in enumerate(now)], "alarms": [], "newest_snapshot": ""}
                machines = [{"id": i, "address": "10.10.1.9"} for i in voters]
                self.s3.put_object(Bucket=BUCKET, Key="etcd/machines.json", Body=json.dumps({"machines": machines}))
                self.s3.put_object(Bucket=BUCKET, Key="etcd/status.json", Body=json.dumps(report))
                if len(voters) == 3:
                    whole.set()
                stop.wait(0.3)

        self.make_outdated("etcd", "third")
        before = set(self.nodes("etcd"))
        self.s3.put_object(Bucket=BUCKET, Key="etcd/cluster.json", Body="{}")
        for name in "cluster", "machines", "status":
            self.addCleanup(self.s3.delete_object, Bucket=BUCKET, Key=f"etcd/{name}.json")
        silent = self.terrace("roll", "-auto-approve", "-timeout=1s", "etcd", expect=1)
        self.assertIn("0 of 3 nodes are ready: the etcd nodes have not reported yet", silent)
        self.assertEqual(set(self.nodes("etcd")), before)
        publisher = threading.Thread(target=publish)
        publisher.start()
        try:
            self.assertTrue(whole.wait(60))
            self.terrace("roll", "-auto-approve", "-max-unavailable=3", "etcd")
        finally:
            stop.set()
            publisher.join()
        after = set(self.nodes("etcd"))
        self.assertEqual((len(after), after & before), (3, set()))
        self.assertGreaterEqual(least[0], 2)

    def test_what_is_refused(self):
        self.assertIn("ROLE is missing", self.terrace("roll", expect=1))
        self.assertIn("There is no node group vpc", self.terrace("roll", "vpc", expect=1))
        self.assertIn("-max-unavailable must be 1 or more", self.terrace("roll", "-max-unavailable=0", "worker", expect=1))
        self.autoscaling.suspend_processes(AutoScalingGroupName="harbor-worker", ScalingProcesses=["Launch"])
        self.addCleanup(self.autoscaling.resume_processes, AutoScalingGroupName="harbor-worker", ScalingProcesses=["Launch"])
        self.assertIn("the process Launch of the group harbor-worker is suspended", self.terrace("roll", "worker", expect=1))


class AnswersTest(Operator):
    def test_nodes(self):
        shown = self.terrace("nodes").splitlines()
        self.assertEqual(shown[0].split(), ["ID", "ROLE", "PRIVATE", "PUBLIC", "ZONE", "TYPE", "STATE", "AGE", "IMAGE"])
        self.assertEqual(len(shown), 7)
        found = {each["id"]: each for each in json.loads(self.terrace("nodes", "-json"))}
        self.assertEqual(set(found), {*self.nodes("etcd"), *self.nodes("worker")})
        instances = [i for r in self.ec2.describe_instances(InstanceIds=list(found))["Reservations"] for i in r["Instances"]]
        for each in instances:
            node = found[each["InstanceId"]]
            self.assertEqual((node["private_address"], node["public_address"], node["zone"]),
                             (each["PrivateIpAddress"], each.get("PublicIpAddress", ""), each["Placement"]["AvailabilityZone"]))
            line = next(line for line in shown if line.startswith(each["InstanceId"]))
            self.assertIn(each["PrivateIpAddress"], line.split())
        of_etcd = self.terrace("nodes", "etcd")
        self.assertTrue(all(i in of_etcd for i in self.nodes("etcd")) and not any(i in of_etcd for i in self.nodes("worker")))
        self.assertIn("There is no node group wroker", self.terrace("nodes", "wroker", expect=1))

    def test_ssh(self):
        """With a stand-in for ssh, which says what it was called with."""
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        program = pathlib.Path(folder.name, "ssh")
        program.write_text('#!/bin/sh\necho "$@"\nexit 7\n')
        program.chmod(0o755)
        terrace = world.Terrace(self.cluster.directory, {**self.cluster.terrace.environment, "PATH": f"{folder.name}:{os.environ['PATH']}"})
        oldest, = [n for n in json.loads(self.terrace("nodes", "-json", "worker"))][:1]
        address = oldest["public_address"] or oldest["private_address"]
        self.assertEqual(terrace("ssh", "worker", "uptime", "-p", expect=7), f"-- core@{address} uptime -p\n")
        self.assertEqual(terrace("ssh", "-user=ada", "-identity=key", "-forward-agent", oldest["id"], expect=7), f"-A -i key -- ada@{address}\n")
        self.assertIn("There is no node i-0", terrace("ssh", "i-0", expect=1))
        self.assertIn("ROLE|ID is missing", terrace("ssh", expect=1))

    def test_single_answers(self):
        vpc = self.terrace("vpc-id").strip()
        self.assertEqual(self.ec2.describe_vpcs(VpcIds=[vpc])["Vpcs"][0]["CidrBlock"], "10.10.0.0/16")
        self.assertEqual(json.loads(self.terrace("vpc-id", "-json")), {"vpc_id": vpc, "vpc_cidr": "10.10.0.0/16"})
        names = {b["LoadBalancerName"]: b["DNSName"] for b in self.elb.describe_load_balancers()["LoadBalancerDescriptions"]}
        self.assertEqual(self.terrace("elb-name", "elb-ci").strip(), names["harbor-ci"])
        self.assertIn({"stack": "elb-ci", "name": "harbor-ci", "dns_name": names["harbor-ci"]}, json.loads(self.terrace("elb-name", "-json")))
        self.assertIn('There is no stack "elb-cd"', self.terrace("elb-name", "elb-cd", expect=1))
        image = self.terrace("image")
        self.assertRegex(image, r"Newest image of stable: ami-\w+  Flatcar-stable")
        self.assertRegex(image, r"worker +ami-\w+ +ami-\w+ \(3\) +newest")
        answer = json.loads(self.terrace("image", "-json", "-channel=beta"))
        self.assertEqual((answer["channel"], [g["role"] for g in answer["groups"]]), ("beta", ["etcd", "worker"]))
        self.assertIn('Flatcar Container Linux has no channel "gamma"', self.terrace("image", "-channel=gamma", expect=1))

    def test_passwords_of_databases_are_shown_to_who_asks_and_to_nobody_else(self):
        password = "P@55w0rd!"  # moto's, of every database
        log = pathlib.Path(self.cluster.folder.name, "log")
        noisy = world.Terrace(self.cluster.directory, {**self.cluster.terrace.environment, "TF_LOG": "trace", "TF_LOG_PATH": str(log)})
        self.assertRegex(noisy("rds-passwords"), rf"harbor-postgres +postgresadmin +{re.escape(password)} +\S+:5432\n")
        self.assertIn("every seven days", self.terrace("rds-passwords"))
        self.assertIn("GetSecretValue", log.read_text())
        found = json.loads(self.terrace("rds-passwords", "-json"))
        self.assertEqual({each["name"]: each["password"] for each in found}, {"harbor-postgres": password, "harbor-mysql": password})
        for text in (log.read_text(), self.terrace("show", "rds"), self.terrace("plan", "rds"), self.terrace("output", "rds"), self.terrace("show", "-json", "rds")):
            self.assertNotIn(password, text)

    def test_status(self):
        status = json.loads(self.terrace("status", "-json"))
        self.assertEqual({each["status"] for each in status["stacks"]}, {"in step"})
        self.assertEqual({each["role"]: (each["desired"], each["outdated"]) for each in status["groups"]}, {"etcd": (3, []), "worker": (3, [])})
        self.assertEqual(status["certificates"], [])
        version = {each["role"]: each["configuration"]["version"] for each in status["groups"]}
        self.assertRegex(self.terrace("status"), rf"(?m)^worker +3 +3 +us-west-2\w.* v1 +{version['worker'][:8]} of 20\S+Z +-$")

        # Somebody switched something off by hand, a file was changed, a stack is being worked on, and a certificate runs out.
        vpc = self.terrace("vpc-id").strip()
        self.ec2.modify_vpc_attribute(VpcId=vpc, EnableDnsHostnames={"Value": False})
        motd = cluster.node_file(self.cluster.directory, "worker", "etc/motd", "Moved.\n")
        certs = self.cluster.directory / "certs"
        certs.mkdir()
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=bought", "-keyout", certs / "site-key.pem",
                        "-days", "5", "-out", certs / "site.pem"], cwd=self.cluster.folder.name, check=True, capture_output=True)
        (self.cluster.directory / "stacks/iam/.terraform.tfstate.lock.info").write_text(json.dumps({"ID": "1", "Who": "ada@tower", "Created": "2026-01-01T00:00:00Z"}))
        with open(self.cluster.directory / "stacks/iam/terraform.tfstate", "r+") as state:
            fcntl.lockf(state, fcntl.LOCK_EX)
            shown = self.terrace("status")
        self.assertRegex(shown, r"(?m)^vpc +\d+ +drifted \(1 drifted; 0 to add, 1 to change, 0 to destroy\)$")
        self.assertIn("vpc: drifted: aws_vpc.this: enable_dns_hostnames", shown)
        self.assertRegex(shown, r"(?m)^worker +\d+ +configuration changed")
        self.assertRegex(shown, r"(?m)^iam +\d+ +locked +ada@tower since 2026-01-01T00:00:00Z$")
        self.assertIn("A certificate expires soon", shown)
        self.assertRegex(self.terrace("status"), r"(?m)^iam +\d+ +up to date$")  # whoever held it is gone
        shutil.rmtree(certs)
        motd.unlink()
        self.terrace("up", "-auto-approve", "vpc")
        self.assertRegex(self.terrace("status", "vpc"), r"(?m)^vpc +\d+ +up to date$")


class TlsTest(Operator):
    def listeners(self, name):
        description, = self.elb.describe_load_balancers(LoadBalancerNames=[name])["LoadBalancerDescriptions"]
        return {each["Listener"]["LoadBalancerPort"]: each["Listener"] for each in description["ListenerDescriptions"]}

    def served(self, name):
        """What port 443 of a load balancer would show: the certificate and its chain, as IAM has them, checked by openssl."""
        arn = self.listeners(name)[443]["SSLCertificateId"]
        held = {each["Arn"]: each["ServerCertificateName"] for each in self.iam.list_server_certificates()["ServerCertificateMetadataList"]}
        self.assertEqual(len([each for each in held.values() if each.startswith(name + "-")]), 1)  # the old one is gone
        certificate = self.iam.get_server_certificate(ServerCertificateName=held[arn])["ServerCertificate"]
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        for file in ("CertificateBody", "CertificateChain"):
            pathlib.Path(folder.name, file).write_text(certificate[file])
        subprocess.run(["openssl", "verify", "-CAfile", self.cluster.directory / "certs/rootCA.pem", "-untrusted", "CertificateChain", "-verify_hostname",
                        "ci.example.com", "CertificateBody"], cwd=folder.name, check=True, capture_output=True)
        return certificate["CertificateBody"].strip()

    def test_load_balancers_take_the_sites_certificate_and_each_new_one(self):
        site = self.cluster.directory / "certs/site.pem"
        self.terrace("certs", "create")
        self.terrace("up", "-auto-approve", "all")
        self.terrace("plan", "-detailed-exitcode", "all")
        self.assertEqual({port: each["Protocol"] for port, each in self.listeners("harbor-ci").items()}, {80: "HTTP", 443: "HTTPS"})
        self.assertEqual(list(self.listeners("harbor-dockerhub")), [443])
        for name in ("harbor-ci", "harbor-dockerhub"):
            self.assertEqual(self.served(name), site.read_text().strip())
        before = site.read_text()
        self.terrace("certs", "renew", "site")
        self.assertNotEqual(site.read_text(), before)
        self.terrace("up", "-auto-approve", "elb-ci", "elb-dockerhub")
        self.assertEqual(self.served("harbor-ci"), site.read_text().strip())
        # One that was bought brings what signed it in its own file.
        intermediate = (self.cluster.directory / "certs/etcd-ca.pem").read_text()
        site.write_text(site.read_text() + intermediate)
        self.terrace("up", "-auto-approve", "elb-ci")
        arn = self.listeners("harbor-ci")[443]["SSLCertificateId"]
        chain = self.iam.get_server_certificate(ServerCertificateName=arn.split("/")[-1])["ServerCertificate"]["CertificateChain"]
        self.assertEqual(chain.strip(), intermediate.strip())


class LockTest(Operator):
    # How each command that changes the cluster is called; a new command belongs here, or to those that change nothing in AWS.
    CHANGING = {
        "apply": ["vpc"], "destroy": ["vpc"], "up": ["vpc"], "down": ["vpc"], "refresh": ["vpc"], "roll": ["worker"],
        "backend s3": [], "backend local": [], "certs create": [], "certs renew": [], "certs delete": [], "cloudtrail create": [], "cloudtrail delete": [],
        "config push": ["worker"], "etcd restore": [], "etcd upgrade": [], "keys create": [], "keys delete": [], "session lock": None, "session unlock": None,
        "autorepair pause": [], "autorepair resume": [], "autorepair replace": ["i-0123456789abcdef0"],
        "apps deploy": ["apps/registry"], "apps rollback": ["registry"], "apps scale": ["registry", "registry=2"], "apps remove": ["registry"],
        "apps secret": ["set", "registry", "TOKEN"], "apps login": ["docker.io", "ada"], "apps logout": ["docker.io"],
        "alarms test": [], "apps run": ["registry", "registry"], "database restore": [], "database adopt": [],
        "updates hold": [], "updates resume": [], "apps restart": ["registry"], "apps maintenance": ["registry", "on"],
        "apps backup": ["registry"], "apps restore": ["registry"], "apps volumes": ["delete", "registry_data"],
        "apps import": ["registry", "cluster.tfvars"], "apps copy": ["apps", "registry:data"], "apps cancel": ["registry"],
        "apps stop": ["registry"], "apps start": ["registry"], "webhook set": [], "webhook test": [], "webhook remove": [],
    }
    KEEPING = {
        "new", "upgrade", "dashboard", "doctor", "init", "get", "validate", "plan", "status", "nodes", "ssh", "menu", "console", "elb-name", "fmt", "force-unlock", "graph", "image", "import",
        "lab", "machines", "output", "permissions", "providers", "rds-passwords", "show", "state", "taint", "untaint", "vpc-id", "version", "workspace",
        "backend show", "certs show", "cloudtrail show", "config show", "config diff", "etcd status", "etcd members", "etcd snapshots", "etcd backup", "keys exists",
        "keys add", "session show", "modules", "metadata functions", "test", "apps list", "apps status", "apps logs", "apps check",
        "autorepair status", "selftest", "keys fetch", "certs fetch", "apps exec", "alarms list", "apps backups",
        "apps top", "apps history", "events", "updates status", "apps forward",
    }

    def commands(self):
        """Every command, and those of the ones that have some of their own."""
        listed = r"(?m)^  ([a-z][a-z0-9-]*) +[A-Z]"
        for command in re.findall(listed, self.terrace("help", "all")):
            more = re.findall(listed, self.terrace(command, "-help").partition("Subcommands:")[2])
            if command in ("lab", "state", "providers", "workspace"):  # of this machine, or of a state alone
                more = []
            yield from [f"{command} {each}" for each in more] or [command]

    def test_every_changing_command_honours_another_s_lock(self):
        self.assertEqual(set(self.commands()), {*self.CHANGING, *self.KEEPING})
        lock = {"id": "1", "who": "ada@tower", "created": "2026-01-01T00:00:00Z", "why": "mine"}
        bucket = f"{world.ACCOUNT}-harbor-config"
        self.s3.put_object(Bucket=bucket, Key="session-lock.json", Body=json.dumps(lock))
        self.addCleanup(self.s3.delete_object, Bucket=bucket, Key="session-lock.json")
        before = world.inventory(moto.endpoint)
        runs = [[*command.split(), *(["-auto-approve"] if "-auto-approve" in self.terrace(*command.split(), "-help") else []), *(names or [])]
                for command, names in self.CHANGING.items()]
        runs += [["-chdir=stacks/vpc", command, "-auto-approve", "-var-file=../../cluster.tfvars"] for command in ("apply", "destroy", "refresh")]
        for words in runs:
            with self.subTest(" ".join(words)):
                self.assertIn("ada@tower since 2026-01-01T00:00:00Z (mine)", " ".join(self.terrace(*words, expect=1).split()))
        self.assertEqual(world.inventory(moto.endpoint), before)
        self.terrace("roll", "-dry-run", "worker")
        self.terrace("plan", "vpc")
        self.assertIn("session lock: ada@tower", self.terrace("status"))
        self.terrace("session", "unlock", "-force")
        self.assertEqual(json.loads(self.terrace("session", "lock", "-why=rolling", "-json"))["why"], "rolling")
        self.assertIn("(lunch)", self.terrace("session", "lock", "-why=lunch"))
        self.assertIn("(lunch)", self.terrace("session", "show"))
        key = json.loads(self.terrace("keys", "create", "-json"))
        self.assertTrue(key["key_pair_is_same"] and key["stored_is_same"], key)
        self.terrace("keys", "delete", "-auto-approve")
        self.terrace("refresh", "vpc")  # one's own keeps nobody away
        self.terrace("session", "unlock")


class TrailTest(Operator):
    stacks = ("cloudtrail", "vpc")

    def test_its_life(self):
        self.assertIn("never created", self.terrace("cloudtrail", "show", expect=1))
        self.assertIn("7 to add, 0 to change, 0 to destroy", self.terrace("cloudtrail", "create", "-dry-run"))
        self.assertIn("never created", self.terrace("cloudtrail", "show", expect=1))
        lines = [json.loads(line) for line in self.terrace("cloudtrail", "create", "-auto-approve", "-json").splitlines()]
        self.assertEqual({line.get("stack") for line in lines if line["type"] == "apply_complete"}, {"cloudtrail"})
        self.terrace("cloudtrail", "create", "-auto-approve")
        shown = self.terrace("cloudtrail", "show")
        self.assertIn(f"bucket   {world.ACCOUNT}-harbor-cloudtrail\nregions  all\nlogging  on\n", shown)
        self.assertTrue(json.loads(self.terrace("cloudtrail", "show", "-json"))["is_logging"])
        self.terrace("cloudtrail", "delete", "-dry-run")
        self.assertIn("logging  on", self.terrace("cloudtrail", "show"))
        self.terrace("cloudtrail", "delete", "-auto-approve")
        self.assertIn("never created", self.terrace("cloudtrail", "show", expect=1))
        self.terrace("cloudtrail", "delete", "-auto-approve")


class NeverCreatedTest(Operator):
    stacks = cluster.ALL

    def test_each_says_so(self):
        for words in (["config", "show", "worker"], ["config", "diff", "etcd"], ["config", "push", "-auto-approve", "etcd"], ["roll", "worker"],
                      ["nodes", "worker"], ["ssh", "worker"], ["vpc-id"], ["elb-name", "elb-ci"], ["rds-passwords"], ["session", "show"],
                      ["cloudtrail", "show"], ["etcd", "status"], ["etcd", "backup"], ["etcd", "snapshots"], ["etcd", "upgrade"]):
            with self.subTest(words=words):
                self.assertIn("was never created", self.terrace(*words, expect=1))
        self.assertIn("The cluster has no nodes", self.terrace("machines", expect=1))
        self.assertIn("The cluster has no nodes", self.terrace("nodes", expect=1))
        self.assertIn("The cluster has no load balancer", self.terrace("elb-name", expect=1))
        self.assertEqual(json.loads(self.terrace("machines", "-json")), {"source": "groups", "machines": []})
        for words in (["nodes"], ["elb-name"], ["rds-passwords"]):
            self.assertEqual(json.loads(self.terrace(*words, "-json")), [])
        self.assertIn("No node groups exist yet", self.terrace("image"))
        status = json.loads(self.terrace("status", "-json"))
        self.assertEqual(({each["status"] for each in status["stacks"]}, status["groups"], status["session_lock"]), ({"never created"}, [], None))
        self.assertRegex(self.terrace("status"), r"(?m)^vpc +- +never created$")


class TwoOperatorsTest(Operator):
    values, stacks, up = "", cluster.FIVE, ["-only", "s3"]

    def setUp(self):
        self.proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(self.proxy.close)
        self.slow = world.Terrace(self.cluster.directory, world.environment(self.proxy.endpoint))

    def assert_nothing_doubled(self, *stacks):
        """Every object of the states is there, and beside them only what groups launched and what a VPC is born with."""
        self.terrace("plan", "-detailed-exitcode", "-only", *stacks)
        held, known = world.inventory(self.moto.endpoint), self.cluster.states()
        for kind in ("aws_s3_bucket", "aws_iam_role", "aws_iam_instance_profile", "aws_security_group", "aws_vpc_endpoint"):
            self.assertEqual(held[kind], known.get(kind, set()), kind)

    def test_who_comes_second_sees_who_holds_the_lock(self):
        self.terrace("down", "-auto-approve", "-only", "iam")
        asked, go_on = threading.Event(), threading.Event()

        def hold(_, request):
            if request.operation.startswith("Create"):
                asked.set()
                go_on.wait(60)

        self.proxy.before = hold
        first = self.slow.start("up", "-auto-approve", "-only", "iam")
        self.assertTrue(asked.wait(60))
        before = self.moto.objects()
        me = f"{getpass.getuser()}@{socket.gethostname()}"
        for words in (["up", "-auto-approve", "etcd"], ["down", "-auto-approve", "iam"], ["plan", "iam"]):
            self.assertRegex(self.terrace(*words, expect=1), rf"Who: +{me}\n")
        self.assertRegex(self.terrace("status"), rf"\niam +\S+ +locked +{me} since ")
        self.assertEqual(self.moto.objects(), before)
        go_on.set()
        output, _ = first.communicate(timeout=60)
        self.assertEqual(first.returncode, 0, output)
        self.assert_nothing_doubled("s3", "iam")

    def test_different_stacks_are_made_one_after_the_other(self):
        self.terrace("down", "-auto-approve", "-only", "iam", "vpc")
        runs = [self.slow.start("up", "-auto-approve", "-lock-timeout=1m", "-only", stack) for stack in ("iam", "vpc")]
        outputs = [run.communicate(timeout=60)[0] for run in runs]
        self.assertEqual([run.returncode for run in runs], [0, 0], outputs)
        changes = [each.service for each in self.proxy.requests if each.operation.startswith("Create")]
        self.assertEqual(sorted(service for service, _ in itertools.groupby(changes)), ["ec2", "iam"])
        self.assert_nothing_doubled("s3", "iam", "vpc")

    def test_an_old_copy_of_the_states_takes_nothing_from_the_other(self):
        """The second operator's directory was copied before the first made more of the cluster and changed some."""
        self.terrace("down", "-auto-approve", "-only", "iam", "vpc")
        with tempfile.TemporaryDirectory(prefix="terrace-") as folder:
            other = world.Terrace(shutil.copytree(self.cluster.directory, pathlib.Path(folder, "harbor")), self.cluster.terrace.environment)
            self.terrace("up", "-auto-approve", "-only", "iam")
            before = self.moto.objects()
            said = other("up", "-auto-approve", "-only", "iam", expect=1)
            self.assertIn("This plan would create objects that already exist", said)
            self.assertIn("terrace import iam", said)
            other("up", "-auto-approve", "-only", "s3")
            self.assertEqual(self.moto.objects(), before)
        self.assert_nothing_doubled("s3", "iam")


class DifferenceTest(unittest.TestCase):
    def test_fmt_shows_the_hunks_that_diff_shows(self):
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder, "main.tf")
            lines = [f"value_{n:02} = {n}" for n in range(40)]
            for n in (0, 5, 6, 20, 39):
                lines[n] = lines[n].replace(" = ", "=")
            path.write_text("locals {\n" + "\n".join("  " + line for line in lines) + "\n}\n")
            before = path.read_text()
            terrace = world.Terrace(folder, world.environment("http://127.0.0.1:1"))
            shown = terrace("fmt", "-diff", "-write=false", "main.tf")
            terrace("fmt", "main.tf")
            wanted = subprocess.run(["diff", "-u", "--label=old/main.tf", "--label=new/main.tf", "-", path], input=before, capture_output=True,
                                    text=True).stdout
            self.assertEqual(shown.partition("--- ")[2], wanted.partition("--- ")[2])


if __name__ == "__main__":
    unittest.main()
