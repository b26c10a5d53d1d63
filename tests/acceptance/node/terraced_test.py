"""terraced on etcd nodes: real etcd with certificates of its own on loopback addresses, against an emulated AWS."""
import datetime
import itertools
import json
import os
import pathlib
import re
import shutil
import signal
import ssl
import stat
import subprocess
import tempfile
import unittest
import urllib.error

import cluster
import missing
import nodes
import world
from polling import until


def another_ca():
    return subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=another CA", "-keyout", "-"],
        check=True, capture_output=True, text=True).stdout


class EtcdNodes(unittest.TestCase):
    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.folder = tempfile.TemporaryDirectory(prefix="terraced-")
        self.addCleanup(self.folder.cleanup)
        self.account = nodes.Account(self.moto)
        self.nodes = {}
        self.path = os.environ["PATH"]

    def launch_workers(self, size):
        self.account.make_group("worker", size)
        workers = [nodes.Node(self.account, "worker", instance, address, self.folder.name)
                   for instance, address in self.account.instances("worker").items()]
        for worker in workers:
            self.addCleanup(worker.close)
            worker.start(path=self.path)
        return workers

    def launch(self, size, **settings):
        self.account.make_group("etcd", size)
        for instance, address in self.account.instances("etcd").items():
            self.nodes[instance] = nodes.Node(self.account, "etcd", instance, address, self.folder.name, **settings)
            self.addCleanup(self.nodes[instance].close)
        for node in self.nodes.values():
            node.start("etcd", path=self.path)
        self.all_vote()

    def all_vote(self):
        names = set(self.nodes)
        until(f"{names} are the voters, seen by each",
              lambda: all(nodes.voters(node) == names for node in self.nodes.values()), 90,
              lambda: "\n".join(node.said()[-4000:] for node in self.nodes.values()))

    def change_etcd_configuration(self, sed_script):
        """Makes the nodes that start from now on run etcd with an edited copy of its configuration file."""
        tools = pathlib.Path(self.folder.name, "bin")
        tools.mkdir()
        (tools / "etcd").write_text(f"""#!/bin/sh
file="${{1#--config-file=}}"
sed '{sed_script}' "$file" > "$file.edited" && exec {shutil.which("etcd")} --config-file="$file.edited"
""")
        (tools / "etcd").chmod(0o755)
        self.path = f"{tools}:{os.environ['PATH']}"

    def published(self):
        return ",".join(f"{n.instance}=https://{n.address}:2380" for _, n in sorted(self.nodes.items())) + "\n"

    def test_one_node_forms_a_cluster_of_one(self):
        self.launch(1)
        node, = self.nodes.values()
        until("the membership is published", lambda: self.account.object("etcd/initial-cluster") == self.published())
        nodes.Etcd(node).put("a", "1")
        until("there is a snapshot", lambda: self.account.keys("etcd/snapshots/"))
        until("the node has logged it", lambda: "bytes, on schedule" in node.said())
        # The published CA is deleted, and another one put in its place: whoever has a certificate keeps to the first.
        ssm, ca = self.account.client("ssm"), f"/{nodes.CLUSTER}/etcd/ca"
        trusted = (node.root / "var/lib/terrace/tls/ca.pem").read_text()
        ssm.delete_parameter(Name=ca)
        self.assertEqual(node.end(), 0)
        self.assertIsNone(node.etcd_pid())
        node.start("etcd")
        until("the node misses the CA", lambda: "renewing this node's certificate: " in node.said())
        self.assertEqual(ssm.describe_parameters()["Parameters"], [])
        ssm.put_parameter(Name=ca, Type="SecureString", Value=another_ca())
        self.assertEqual(node.end(), 0)
        node.start("etcd")
        until("the node refuses it", lambda: "holds a CA that this cluster does not trust" in node.said())
        self.all_vote()
        self.assertEqual((node.root / "var/lib/terrace/tls/ca.pem").read_text(), trusted)
        self.assertEqual(nodes.Etcd(node).get("a"), "1")

    def test_etcd_as_a_unit_of_systemds_outlives_terraced(self):
        self.account.make_group("etcd", 1)
        (instance, address), = self.account.instances("etcd").items()
        node = self.nodes[instance] = nodes.Node(self.account, "etcd", instance, address, self.folder.name)
        self.addCleanup(node.close)
        systemd = nodes.Systemd(node)
        self.addCleanup(systemd.close)
        node.start("etcd", "systemd", systemd.path)
        self.all_vote()
        nodes.Etcd(node).put("a", "1")
        pid = systemd.pid()
        self.assertIsNone(node.etcd_pid(), "it is no child of terraced")
        self.assertEqual(node.end(), 0)
        self.assertEqual(nodes.Etcd(node).get("a"), "1")

        # Another terraced takes it as it is, gives it a new certificate, and starts it where it has ended.
        certificate = node.root / "var/lib/terrace/tls/node.pem"
        shown = lambda: ssl.get_server_certificate((node.address, 2379))  # noqa: E731
        before = shown()
        self.assertIn(before.strip(), certificate.read_text())
        certificate.unlink()
        node.start("etcd", "systemd", systemd.path)
        until("the node is well", node.healthy)
        self.assertNotEqual(shown(), before)
        self.assertIn(shown().strip(), certificate.read_text())
        self.assertEqual(systemd.pid(), pid)
        os.kill(pid, signal.SIGKILL)
        until("etcd runs again", lambda: systemd.pid() not in (None, pid))
        self.all_vote()
        self.assertEqual(nodes.Etcd(node).get("a"), "1")
        self.assertEqual({line.split()[-1] for line in systemd.asked()}, {"terrace-etcd.service"})

        # A disk that was away is mounted again.
        pid = systemd.pid()
        os.kill(pid, signal.SIGSTOP)  # terraced restarts a killed etcd at once, while the disk is still there
        systemd.unmount()
        os.kill(pid, signal.SIGKILL)
        until("the node misses its disk", lambda: "disk_unusable: The data disk" in node.said())
        self.all_vote()
        self.assertEqual(nodes.Etcd(node).get("a"), "1")
        self.assertIn("start --no-block var-lib-etcd.mount", systemd.asked())

    def test_three_nodes_form_one_cluster_and_each_may_be_lost(self):
        self.launch(3)
        one, two, three = self.nodes.values()
        until("the membership is published", lambda: self.account.object("etcd/initial-cluster") == self.published())
        self.assertIn('"cluster_id"', self.account.object("etcd/cluster.json"))
        self.assertTrue(self.account.keys("etcd/snapshots/"), "a snapshot before each join")
        nodes.Etcd(one).put("a", "1")
        before = {name: member["ID"] for name, member in nodes.Etcd(one).members().items()}

        # etcd killed: it comes back with its data, as the same member.
        pid = two.etcd_pid()
        os.kill(pid, signal.SIGKILL)
        until("etcd runs again", lambda: two.etcd_pid() not in (None, pid))
        self.all_vote()
        self.assertEqual({name: member["ID"] for name, member in nodes.Etcd(two).members().items()}, before)
        self.assertEqual(nodes.Etcd(two).get("a"), "1")

        # The agent killed: etcd goes with it and comes with it.
        two.end(signal.SIGKILL)
        nodes.Etcd(one).put("a", "2")
        two.start("etcd")
        self.all_vote()
        self.assertEqual(nodes.Etcd(two).get("a"), "2")

        # Its data lost: it comes back as another member, a learner at first.
        three.end()
        three.wipe()
        three.start("etcd")
        self.all_vote()
        after = {name: member["ID"] for name, member in nodes.Etcd(one).members().items()}
        self.assertNotEqual(after[three.instance], before[three.instance])
        self.assertEqual(after[one.instance], before[one.instance])
        self.assertIn("promote-me", three.said())
        self.assertEqual(nodes.Etcd(three).get("a"), "2")

        self.a_disk_goes_away_and_comes_back(one, two)
        self.nobody_without_a_certificate_is_heard(one)
        self.no_secret_shows()

    def a_disk_goes_away_and_comes_back(self, one, two):
        """It has its data still: the node waits for it and is the same member. A link to another file system stands for the mount."""
        place = two.root / "var/lib/etcd"
        disk = tempfile.TemporaryDirectory(prefix="disk-", dir="/dev/shm")
        self.addCleanup(disk.cleanup)
        two.end()
        shutil.copytree(place, disk.name, dirs_exist_ok=True)
        shutil.rmtree(place)
        place.symlink_to(disk.name)
        two.start("etcd")
        self.all_vote()
        member = nodes.Etcd(one).members()[two.instance]["ID"]

        place.unlink()
        place.mkdir()
        os.kill(two.etcd_pid(), signal.SIGKILL)
        until("the node misses its disk", lambda: "no disk is mounted at" in two.said())
        self.assertFalse(two.healthy())
        nodes.Etcd(one).put("a", "3")
        place.rmdir()
        place.symlink_to(disk.name)
        self.all_vote()
        self.assertEqual(nodes.Etcd(one).members()[two.instance]["ID"], member)
        self.assertEqual(nodes.Etcd(two).get("a"), "3")

    def test_etcd_takes_writes_again_after_it_ran_out_of_space(self):
        self.change_etcd_configuration('s/^{/{"quota-backend-bytes": 16777216,/')
        self.launch(3)
        one, *_ = self.nodes.values()
        etcd = nodes.Etcd(one)
        with self.assertRaises(urllib.error.HTTPError) as refused:
            for _ in range(30):
                etcd.put("a", os.urandom(500_000).hex())
        self.assertIn("database space exceeded", refused.exception.read().decode())
        until("etcd takes writes", lambda: self.writes(etcd, "1"), 90)
        self.assertEqual(len(etcd.get("a")), 1_000_000)
        self.assertEqual(etcd.call("maintenance/alarm", action="GET").get("alarms", []), [])

    def test_a_worker_reaches_etcd_without_knowing_its_members(self):
        tools = pathlib.Path(self.folder.name, "bin")
        tools.mkdir()
        (tools / "systemctl").write_text(f'#!/bin/sh\necho "$*" >> {tools}/asked\n')
        (tools / "systemctl").chmod(0o755)
        (tools / "rpm-ostree").write_text("""#!/bin/sh\necho '{"deployments": [{"staged": true, "version": "44"}]}'\n""")
        (tools / "rpm-ostree").chmod(0o755)
        self.path = f"{tools}:{os.environ['PATH']}"
        worker, = self.launch_workers(1)  # before there is a cluster
        self.launch(3, flannel="10.2.0.0/16")
        until("the worker is well", worker.healthy)
        local = nodes.LocalEtcd(worker)
        local.put("a", "1")
        self.assertEqual(local.get("a"), "1")
        grpc = subprocess.run(["etcdctl", f"--endpoints={worker.address}:2399", "get", "--print-value-only", "a"], text=True,
                              capture_output=True, timeout=30, env={"PATH": os.environ["PATH"]})
        self.assertEqual(grpc.stdout, "1\n", grpc.stderr)

        # Zincati's question, as Fedora CoreOS asks it; the answer comes with this node's turn.
        def may_reboot(headers={"fleet-lock-protocol": "true"}):  # noqa: B006
            body = json.dumps({"client_params": {"id": "a1", "group": "worker"}})
            return worker.page("/v1/pre-reboot", "POST", body, headers)

        self.assertEqual(may_reboot({})[0], 400)
        local.put("terrace/reboot/worker", json.dumps({"holders": [{"instance": min(self.nodes), "boot": "", "since": ""}]}))
        status, said = may_reboot()
        self.assertEqual((status, json.loads(said)["kind"]), (503, "not_yet"))
        local.put("terrace/reboot/worker", json.dumps({"holders": []}))

        # Whichever member is away, the endpoint goes to another.
        for node in self.nodes.values():
            node.end()
            until("a write through the worker", lambda: self.writes(local, node.instance), 30)
            node.start("etcd")
            self.all_vote()

        until("the updater may reboot this node", lambda: may_reboot()[0] == 200)
        holder, = json.loads(local.get("terrace/reboot/worker"))["holders"]
        self.assertEqual(holder["instance"], worker.instance)
        self.assertEqual(worker.page("/v1/steady-state", "POST", "{}", {"fleet-lock-protocol": "true"})[0], 200)

        # Flatcar's update engine does not ask: it stages an update and says so.
        self.assertFalse((tools / "asked").exists())
        staged = worker.root / "run/reboot-required"
        staged.parent.mkdir(exist_ok=True)
        staged.touch()
        until("the node reboots", (tools / "asked").exists)
        self.assertEqual((tools / "asked").read_text().splitlines()[0], "reboot")
        staged.unlink()
        self.assertEqual(json.loads(local.get("/coreos.com/network/config")), {"Network": "10.2.0.0/16", "Backend": {"Type": "vxlan"}})

        # What the leader's node publishes.
        everyone = sorted([*self.nodes, worker.instance])
        machines = until("everybody is registered", lambda: self.registry() if sorted(self.registry()) == everyone else None)
        self.assertEqual(machines[worker.instance]["address"], worker.address)
        self.assertEqual(machines[worker.instance]["metadata"], {
            "env": nodes.CLUSTER, "platform": "ec2", "provider": "aws", "region": world.REGION, "role": "worker",
            "zone": world.REGION + "a"})
        status = until("the state is published", lambda: self.status() if len(self.status().get("members", [])) == 3 else None)
        self.assertEqual({each["name"] for each in status["members"]}, set(self.nodes))
        until("each node is well", lambda: all(node.healthy() for node in self.nodes.values()))
        told = subprocess.run([nodes.TERRACED, "status", f"-root={worker.root}"], capture_output=True, text=True, timeout=30)
        self.assertEqual((told.returncode, json.loads(told.stdout)["healthy"]), (0, True), told.stderr)
        metrics = worker.page("/metrics")[1]
        self.assertIn("\nterraced_etcd_reached 1\n", metrics)
        self.assertIn("# TYPE terraced_endpoint_connections_total counter", metrics)

        # A worker's certificate is for clients alone, and a request in another's name gets none.
        certificate = subprocess.run(["openssl", "x509", "-in", worker.root / "var/lib/terrace/tls/node.pem", "-noout", "-text"],
                                     capture_output=True, text=True, check=True).stdout
        self.assertIn(worker.instance, certificate)
        self.assertNotIn("TLS Web Server Authentication", certificate)
        self.account.s3.put_object(Bucket=self.account.bucket, Key="etcd/requests/AROA:i-0stranger", Body=b"a request")
        until("the request of a stranger is refused", lambda: not self.account.keys("etcd/requests/"))
        self.assertIsNone(self.account.object("etcd/certificates/i-0stranger.pem"))

    def test_nothing_in_the_bucket_stops_a_cluster_that_serves(self):
        """The marker of another cluster, an old version of it, and objects with values of another type."""
        self.launch(3)
        one, two, three = self.nodes.values()
        worker, = self.launch_workers(1)
        until("the worker is well", worker.healthy)
        nodes.Etcd(one).put("a", "1")
        before = {name: member["ID"] for name, member in nodes.Etcd(one).members().items()}
        marker = json.loads(self.account.object("etcd/cluster.json"))

        def put(key, document, **options):
            self.account.s3.put_object(Bucket=self.account.bucket, Key=key, Body=json.dumps(document).encode(), **options)

        def why(node):
            return json.loads(node.page("/health")[1] or "{}").get("etcd", {}).get("why", "")

        put("etcd/backup.json", {"request": 1})
        put("worker/apply.json", {"version": 3})
        put("etcd/requests/AROA:i-0cold", {}, StorageClass="GLACIER")
        for wrong in (marker | {"token": "elsewhere", "cluster_id": "99", "generation": 9},
                      {"version": 1, "generation": 1, "state": "restore", "snapshot": "etcd/snapshots/old.db", "request": "over"}):
            put("etcd/cluster.json", wrong)
            until("each member sees the wrong marker, and serves",
                        lambda: all("delete that object" in why(node) and node.healthy() for node in self.nodes.values()))
        # One that starts again meanwhile takes its place again.
        two.end()
        two.start("etcd")
        self.all_vote()
        put("etcd/cluster.json", {"version": "1", "generation": -1})
        until("it is damaged", lambda: all("etcd/cluster.json is damaged" in node.said() for node in self.nodes.values()))
        self.account.s3.delete_object(Bucket=self.account.bucket, Key="etcd/cluster.json")
        until("the members have written their own again", lambda: self.account.object("etcd/cluster.json"))
        self.assertEqual({**json.loads(self.account.object("etcd/cluster.json")), "seed": ""}, {**marker, "seed": ""})
        self.all_vote()
        self.assertEqual({name: member["ID"] for name, member in nodes.Etcd(one).members().items()}, before)
        self.assertEqual(nodes.Etcd(three).get("a"), "1")
        # The other requests were answered, and nobody's agent has ended.
        until("the request in the archive is refused", lambda: not self.account.keys("etcd/requests/"), 90)
        for node in (*self.nodes.values(), worker):
            self.assertIsNone(node.process.poll(), node.said()[-2000:])
        self.assertTrue(worker.healthy())

    def test_members_of_an_earlier_agent_become_strict_one_after_the_other(self):
        """Its running etcd accepts all whom the CA has certified. Each restarts once, while the rest are a quorum."""
        self.change_etcd_configuration('/"log-level"/s/warn/info/')
        self.launch(3)
        one, *_ = self.nodes.values()
        nodes.Etcd(one).put("a", "1")
        before = {name: member["ID"] for name, member in nodes.Etcd(one).members().items()}
        accepted = lambda node: json.loads((node.root / "var/lib/terrace/etcd.json").read_text())["peer-transport-security"]  # noqa: E731
        for node in self.nodes.values():
            file = node.root / "var/lib/terrace/etcd.json"
            configuration = json.loads(file.read_text())
            tls = node.root / "var/lib/terrace/tls"
            security = {"cert-file": str(tls / "node.pem"), "key-file": str(tls / "node.key"), "trusted-ca-file": str(tls / "ca.pem"),
                        "client-cert-auth": True}
            file.write_text(json.dumps(configuration | {"peer-transport-security": security, "client-transport-security": security}))
            (tls / "ca-bundle.pem").unlink()
            (tls / "etcd-ca.pem").unlink()
        until("each accepts members alone",
              lambda: all("allowed-hostname" in accepted(node) for node in self.nodes.values()), 240)
        self.all_vote()
        restarts = sorted(self.only_restart(node) for node in self.nodes.values())
        for (_, serving), (stopping, _) in itertools.pairwise(restarts):
            self.assertLess(serving, stopping, f"two restarts overlap: {restarts}")
        self.assertEqual({name: member["ID"] for name, member in nodes.Etcd(one).members().items()}, before)
        self.assertEqual(nodes.Etcd(one).get("a"), "1")

    def only_restart(self, node):
        """Returns when etcd began to stop for the node's only restart, and when it served clients again.

        The times are those of etcd's own entries in the node's log: the agent's entries have whole seconds."""
        _, *restarts = node.said().split("restarting etcd to load the trusted CAs")
        self.assertEqual(len(restarts), 1)
        entries = [json.loads(line) for line in restarts[0].splitlines() if line.startswith('{"level"')]
        events = ["received signal; shutting down", "serving client traffic securely"]
        entries = [entry for entry in entries if entry["msg"] in events]
        self.assertEqual([entry["msg"] for entry in entries], events)
        return tuple(datetime.datetime.fromisoformat(entry["ts"]) for entry in entries)

    def test_a_workers_endpoint_administers_nothing(self):
        """Any process on a worker may use it. The endpoint of an etcd node is the operator's."""
        self.launch(1)
        member, = self.nodes.values()
        worker, = self.launch_workers(1)
        until("the worker is well", worker.healthy)

        def etcdctl(*words, node=worker):
            return subprocess.run(["etcdctl", f"--endpoints={node.address}:2399", "--command-timeout=10s", *words], text=True,
                                  capture_output=True, timeout=30, env={"PATH": os.environ["PATH"]})
        for words in (("member", "add", "thief", "--peer-urls=https://127.0.0.9:2380"), ("snapshot", "save", f"{self.folder.name}/all.db"),
                      ("user", "add", "thief:secret"), ("defrag",)):
            done = etcdctl(*words)
            self.assertNotEqual(done.returncode, 0, words)
            self.assertIn("this endpoint is for applications", done.stdout + done.stderr)
        local = nodes.LocalEtcd(worker)
        with self.assertRaises(urllib.error.HTTPError) as refused:
            local.call("cluster/member/add", peerURLs=["https://127.0.0.9:2380"])
        self.assertEqual(refused.exception.code, 403)
        for words in (("put", "a", "1"), ("get", "a"), ("member", "list"), ("lease", "grant", "60"), ("lock", "a", "true")):
            done = etcdctl(*words)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(local.get("a"), "1")
        for words in (("endpoint", "health"), ("alarm", "list"), ("snapshot", "save", f"{self.folder.name}/all.db")):
            done = etcdctl(*words, node=member)
            self.assertEqual(done.returncode, 0, done.stderr)

    def test_peers_accept_members_alone(self):
        """A worker's certificate is of the same CA, and opens the clients' port only."""
        self.launch(3)
        worker, = self.launch_workers(1)
        until("the worker is well", worker.healthy)
        member, *_ = self.nodes.values()
        for node in self.nodes.values():
            configuration = json.loads((node.root / "var/lib/terrace/etcd.json").read_text())
            self.assertEqual(configuration["peer-transport-security"]["allowed-hostname"], ["member.etcd.terrace.internal"])

        def members_at_the_peers_port(node):
            peer = nodes.Etcd(node)
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=peer.context))
            with opener.open(f"https://{member.address}:2380/members", timeout=5) as answer:
                return {each["name"] for each in json.load(answer)}
        self.assertEqual(members_at_the_peers_port(member), set(self.nodes))
        # Of Debian's etcd 3.4 the configuration file knows no names.
        if nodes.Etcd(member).call("maintenance/status")["version"].startswith("3.4."):
            missing.report("the rejection of a worker as a peer", "etcd 3.5 is not built")
        else:
            with self.assertRaises(OSError):
                members_at_the_peers_port(worker)

    def test_a_leaked_ca_opens_nothing_when_its_change_is_over(self):
        operator = cluster.Cluster(self.moto.endpoint)
        self.addCleanup(operator.close)
        operator.terrace.environment["TERRACE_CA_PASSPHRASE"] = "correct horse battery"
        operator.terrace("certs", "create")
        certs, folder = operator.directory / "certs", pathlib.Path(self.folder.name)
        for words in (["req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=thief",
                       "-keyout", folder / "thief.key", "-out", folder / "thief.csr"],
                      ["x509", "-req", "-in", folder / "thief.csr", "-CA", certs / "etcd-ca.pem", "-CAkey", certs / "etcd-ca-key.pem",
                       "-passin", "pass:correct horse battery", "-days", "30", "-set_serial", "7", "-out", folder / "thief.pem"]):
            subprocess.run(["openssl", *words], check=True, capture_output=True)
        with open(folder / "thief.pem", "a") as chain:
            chain.write((certs / "etcd-ca.pem").read_text())  # which the root has signed
        self.launch(1)
        node, = self.nodes.values()
        nodes.Etcd(node).put("a", "1")

        def thief_reads():
            thief = nodes.Etcd(node)
            thief.context = ssl.create_default_context(cafile=str(certs / "rootCA.pem"))
            thief.context.load_cert_chain(folder / "thief.pem", folder / "thief.key")
            try:
                return thief.get("a") == "1"
            except OSError:
                return False

        def start_again():
            node.end()
            node.start("etcd")
            self.all_vote()
            until("the node is well", node.healthy)

        self.assertTrue(thief_reads())
        operator.terrace("certs", "renew", "-new-key", "etcd-ca")
        start_again()
        self.assertTrue(thief_reads(), "what the old one signed is in use for a day more")
        # What nodes make of it when it was published a day ago: the new CA and its root.
        ssm, name = self.account.client("ssm"), f"/{nodes.CLUSTER}/etcd/ca"
        text = ssm.get_parameter(Name=name, WithDecryption=True)["Parameter"]["Value"]
        parts = re.findall(r"-----BEGIN .*?-----END [^\n]*\n", text, re.DOTALL)
        self.assertEqual(len(parts), 5)
        ssm.put_parameter(Name=name, Type="SecureString", Value="".join([*parts[:2], parts[-1]]), Overwrite=True)
        start_again()
        self.assertFalse(thief_reads())
        self.assertEqual(nodes.Etcd(node).get("a"), "1")

    def test_an_operator_takes_snapshots_and_goes_back_to_one(self):
        operator = cluster.Cluster(self.moto.endpoint)
        self.addCleanup(operator.close)
        terrace = operator.terrace
        self.assertIn("The stack etcd was never created", terrace("etcd", "status", expect=1))
        self.launch(1)
        until("the state is published", lambda: self.status().get("members"))
        node, = self.nodes.values()
        etcd = nodes.Etcd(node)
        etcd.put("a", "1")
        # A snapshot as large as the agent itself: in memory it would show, several times over.
        for number in range(12):
            etcd.put(f"large/{number}", "x" * 1_000_000)
        backup = subprocess.run([terrace.program, "etcd", "backup"], cwd=terrace.directory, env=terrace.environment,
                                stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300)
        self.assertEqual(backup.returncode, 0, backup.stderr)
        self.assertRegex(backup.stdout, rf"\As3://{self.account.bucket}/etcd/snapshots/\S+\n\Z")
        snapshot = backup.stdout.strip()
        self.assertIsNone(self.account.object("etcd/backup.json"))
        name = snapshot.rsplit("/", 1)[1]
        self.assertIn(name, terrace("etcd", "snapshots"))
        status = terrace("etcd", "status")
        self.assertIn("1 of 1 members healthy", status)
        self.assertRegex(status, f"{node.instance} .* leader +healthy +3\\.")
        before = json.loads(terrace("etcd", "members", "-json"))["cluster_id"]

        etcd.put("a", "2")
        self.assertIn("There is no snapshot", terrace("etcd", "restore", "-auto-approve", "yesterday.db", expect=1))
        s3, bucket = self.account.s3, self.account.bucket
        whole = s3.get_object(Bucket=bucket, Key=f"etcd/snapshots/{name}")["Body"].read()
        for damaged in b"", whole[:-1], whole[:4096], whole[:100] + bytes([whole[100] ^ 1]) + whole[101:]:
            s3.put_object(Bucket=bucket, Key="etcd/snapshots/damaged.db", Body=damaged)
            terrace("etcd", "restore", "-auto-approve", "damaged.db", expect=1)
        self.assertIn("Restore cancelled", terrace("etcd", "restore", name, expect=1))
        self.assertEqual(etcd.get("a"), "2")
        terrace("etcd", "restore", "-auto-approve", name)
        until("the snapshot is what etcd holds", lambda: nodes.voters(node) == {node.instance} and self.reads(etcd, "a") == "1")
        until("the new cluster is published", lambda: self.status()["cluster_id"] != before)
        self.assertTrue((node.root / "var/lib/etcd/previous/data/member").is_dir())
        self.assertEqual(etcd.get("large/11"), "x" * 1_000_000)
        self.assertLess(node.peak_memory(), 30 * int(os.environ.get("MEMORY_TIMES", 1)))
        self.assertEqual([path.name for path in (node.root / "var/lib/terrace").glob("*.db")], [])

    def reads(self, etcd, key):
        try:
            return etcd.get(key)
        except OSError:
            return None

    def writes(self, etcd, value):
        try:
            etcd.put("b", value)
            return etcd.get("b") == value
        except OSError:
            return False

    def registry(self):
        text = self.account.object("etcd/machines.json")
        return {each["id"]: each for each in json.loads(text)["machines"]} if text else {}

    def status(self):
        text = self.account.object("etcd/status.json")
        return json.loads(text) if text else {}

    def nobody_without_a_certificate_is_heard(self, node):
        etcd = nodes.Etcd(node)
        etcd.context = ssl.create_default_context(cafile=str(node.root / "var/lib/terrace/tls/ca.pem"))
        with self.assertRaises(OSError):
            etcd.members()

    def no_secret_shows(self):
        ca = self.account.client("ssm").get_parameter(Name="/harbor/etcd/ca", WithDecryption=True)["Parameter"]
        self.assertEqual(ca["Type"], "SecureString")
        secrets = [line for line in ca["Value"].splitlines() if not line.startswith("-----")] + ["role-secret-key", "role-session-token"]
        for node in self.nodes.values():
            secrets += [line for line in (node.root / "var/lib/terrace/tls/node.key").read_text().splitlines()
                        if not line.startswith("-----")]
        public = ca["Value"].split("-----BEGIN PRIVATE KEY")[0]
        secrets = [secret for secret in secrets if len(secret) > 8 and secret not in public]
        for node in self.nodes.values():
            for pid in (node.process.pid, node.etcd_pid()):
                shown = pathlib.Path(f"/proc/{pid}/environ").read_text() + pathlib.Path(f"/proc/{pid}/cmdline").read_text()
                self.assertFalse([secret for secret in secrets if secret in shown])
            for path in node.root.rglob("*"):
                if path.is_file() and stat.S_IMODE(path.stat().st_mode) & 0o077:
                    text = path.read_bytes().decode("latin-1")
                    self.assertFalse([secret for secret in secrets if secret in text], path)


class CommandLine(unittest.TestCase):
    def run_with(self, *arguments, **variables):
        return subprocess.run([nodes.TERRACED, *arguments], capture_output=True, text=True, timeout=60,
                              env={"PATH": os.environ["PATH"], **variables})

    def test_what_is_wrong_is_said(self):
        for arguments, words in [(["fly"], "unknown command fly"), (["run", "-supervisor=cron"], "systemd or process"),
                                 (["run", "-speed=9"], "unknown option -speed"), ([], "no command was given")]:
            result = self.run_with(*arguments)
            self.assertEqual(result.returncode, 1)
            self.assertIn(words, result.stderr)

    def test_status_says_that_nothing_runs(self):
        with tempfile.TemporaryDirectory() as root:
            file = pathlib.Path(root, "etc/terrace/node.json")
            file.parent.mkdir(parents=True)
            file.write_text('{"health": "127.0.0.1:1", "proxy_image": "haproxy:3", "psql_image": "postgres:18"}')
            result = self.run_with("status", f"-root={root}")
        self.assertEqual(result.returncode, 1)
        self.assertIn('Is "terraced run" running?', result.stderr)

    def test_a_broken_node_file_ends_the_run(self):
        with tempfile.TemporaryDirectory() as root:
            file = pathlib.Path(root, "etc/terrace/node.json")
            file.parent.mkdir(parents=True)
            for text, words in [("{", "not JSON"), ('{"colour": "red"}', "unknown setting"), ('{"role": 7}', "must be a string")]:
                file.write_text(text)
                result = self.run_with("run", f"-root={root}")
                self.assertEqual(result.returncode, 1, result.stderr)
                self.assertIn("node.json", result.stderr)
                self.assertIn(words, result.stderr)


if __name__ == "__main__":
    unittest.main()
