"""Upgrades of running clusters, with real etcd. ./terrace-dev lab-test runs these cases."""

import contextlib
import functools
import hashlib
import json
import os
import pathlib
import re
import time
from collections.abc import Iterator

import lab
import lab_booted
import lab_disks
import public_shop
import releases
import swarm
import writers_app
from polling import until

IMAGE_FILE = "nodes/etcd/files/etc/terrace/etcd.env"
OLD_ETCD = "3.5.36"
(NEW_ETCD,) = re.findall(r":v(\S+)", (releases.ROOT / "platform" / IMAGE_FILE).read_text())


def versions(one: lab.Lab) -> list[str | None]:
    return [(each["health"] or {}).get("etcd", {}).get("version") for each in one.nodes().values()]


class OneMember(lab.LabCase):
    def test_it_is_upgraded_and_restores_the_snapshot_of_the_earlier_version(self) -> None:
        one = lab.Lab()
        self.addCleanup(one.close)
        # These nodes run the etcd on PATH. This one chooses the version by the node's image.
        tools = pathlib.Path(one.folder.name, "bin")
        tools.mkdir()
        (tools / "etcd").write_text(f"""#!/bin/sh
root=${{1#--config-file=}}
grep -qs {OLD_ETCD} "${{root%/var/lib/terrace/*}}/etc/terrace/etcd.env" && exec {releases.etcd(OLD_ETCD)}/etcd "$@"
exec {releases.etcd(NEW_ETCD)}/etcd "$@"
""")
        (tools / "etcd").chmod(0o755)
        one.run("up", "-empty", PATH=f"{tools}:{lab.environment()['PATH']}")
        one.run("exec", "terrace", "new", "harbor", "-allow-ssh-cidr=192.0.2.1/32")
        one.cwd /= "harbor"
        for path, old, new in ((IMAGE_FILE, NEW_ETCD, OLD_ETCD), ("cluster.tfvars", '"10.240.0.0/13"', "null")):
            (one.cwd / path).write_text((one.cwd / path).read_text().replace(old, new))
        one.run("exec", "terrace", "up", "-auto-approve", "-wait", "worker")
        one.until_well(1)
        self.assertEqual(versions(one), [OLD_ETCD])
        one.etcdctl("put", "kept", "before")
        one.start_client()

        began = time.monotonic()
        said = one.run("exec", "terrace", "etcd", "upgrade", "-auto-approve", "-json")
        lab.note("upgrade the only member of etcd", None, time.monotonic() - began)
        until("the node reports the new version", lambda: versions(one) == [NEW_ETCD])
        self.nothing_is_lost(one)

        one.etcdctl("put", "kept", "after")
        before = one.cluster_id()
        (snapshot,) = [event["snapshot"] for event in map(json.loads, said.splitlines()) if event["type"] == "snapshot"]
        one.run("exec", "terrace", "etcd", "restore", "-auto-approve", os.path.basename(snapshot))

        def is_another_cluster() -> bool:
            with contextlib.suppress(AssertionError):  # etcd stops for the restore
                return one.cluster_id() != before
            return False

        until("another cluster answers", is_another_cluster, 180)
        self.assertEqual(one.etcdctl("get", "--print-value-only", "kept"), "before\n")


class ReleasedCluster(lab_booted.BootedSwarm):
    """A cluster that the last release makes on nodes that boot, with a web server on each worker."""

    def __init__(self, etcd: str, *options: str) -> None:
        self.old = str(releases.terrace(releases.LAST) / "terrace")
        self.etcd_version = etcd
        for version in (etcd, NEW_ETCD):
            releases.etcd(version)  # the lab's registry has each version in the cache
        super().__init__("-empty", *options, "-backups")

    def create(self, members: int, workers: int) -> None:
        image = pathlib.Path(self.folder.name, "web.tar")
        self.push(swarm.save_image(image, "web:1", ["httpd"], {"etc/answer": b"version 1\n"}))
        self.launch(members, workers)
        self.run("exec", self.old, "apps", "deploy", self.application("web", 1))
        self.until_answers(1)

    def launch(self, members: int, workers: int) -> None:
        self.run("exec", self.old, "new", "clusters/lab", "-region=us-west-2", "-allow-ssh-cidr=192.0.2.1/32")
        self.cwd /= "clusters/lab"
        etcd_env = self.cwd / IMAGE_FILE
        etcd_env.write_text(etcd_env.read_text().replace(releases.etcd_version(releases.LAST), self.etcd_version))
        values = self.cwd / "cluster.tfvars"
        in_a_day = f'"0 {time.gmtime().tm_hour} * * *"'  # as in other labs: no backup comes in between at midnight
        sizes = f"etcd_size = {members}\nworker_size = {{ desired = {workers}, max = {workers} }}\n"
        values.write_text(values.read_text().replace('"@daily"', in_a_day) + sizes)
        self.run("exec", self.old, "up", "-auto-approve", "worker")
        self.until("all nodes are launched", lambda status: len(status["nodes"]) == members + workers)
        self.until_joined(members, 600)

    def terrace(self, *words: str) -> str:
        began = time.monotonic()
        said = self.run("exec", "terrace", *words)
        lab.note(f"terrace {' '.join(words)}", None, time.monotonic() - began)
        return said

    def get(self, node: str) -> str:
        return self.sh(node, "curl -sm2 http://127.0.0.1:8080/etc/answer", expect=None)

    def tasks(self) -> dict[str, str]:
        """Returns the running containers of each worker."""
        return {worker: self.docker(worker, "ps", "--format={{.ID}} {{.Names}}") for worker in self.nodes("worker")}

    def runs_new_agent(self, node: str) -> bool:
        new = hashlib.sha256(pathlib.Path(lab.TERRACE).with_name("terraced.tar.gz").read_bytes()).hexdigest()
        return self.sh(node, "sha256sum /opt/terrace/terraced.tar.gz").startswith(new)


class UpgradeCase(lab.LabCase):
    def create(self, etcd: str, members: int, workers: int, *options: str) -> None:
        self.one = ReleasedCluster(etcd, *options)
        self.addCleanup(self.one.close)
        self.one.create(members, workers)
        self.members = members
        self.one.ask_any()

    def upgrade(self) -> str:
        """Returns the output of `terrace upgrade`."""
        one = self.one
        with self.nothing_lost():
            said = one.terrace("upgrade", "-auto-approve")
            instances = set(one.all_nodes())
            one.terrace("up", "-auto-approve", "worker")
            self.assertEqual(set(one.all_nodes()), instances)
        return said

    @contextlib.contextmanager
    def nothing_lost(self, keeps_tasks: bool = True) -> Iterator[None]:
        """A client on the newest worker writes meanwhile, for as long as that worker exists."""
        one = self.one
        tasks = one.tasks()
        one.start_client(node=max(tasks))
        one.until_writes()
        yield
        one.until_joined(self.members, 300)
        if keeps_tasks:
            one.until_writes()
            self.assertEqual(one.tasks(), tasks)
        written, operations = one.end_client()
        worker = max(one.nodes("worker"))
        self.assertEqual(set(written) - one.stored(node=worker), set())
        self.assertIsNone(lab.not_linearizable(operations))
        one.etcdctl("del", "--prefix", "client/", node=worker)  # the next client begins with the same keys
        print(f"{len(written)} acknowledged writes are there", flush=True)


class BackupsCase(UpgradeCase):
    def deploy_database(self, program: str) -> None:
        folder = pathlib.Path(self.one.folder.name, "db")
        folder.mkdir(exist_ok=True)
        service = {"image": "web:1", "command": ["httpd", "-f"], "volumes": ["data:/data"], "stop_signal": "SIGKILL"}
        service |= {"deploy": {"endpoint_mode": "dnsrr", "update_config": {"monitor": "5s"}}}
        (folder / "compose.yaml").write_text(json.dumps({"services": {"db": service}, "volumes": {"data": {}}}))
        self.one.run("exec", program, "apps", "deploy", str(folder))

    def roll_workers(self) -> None:
        one = self.one
        with self.nothing_lost(keeps_tasks=False):
            one.terrace("roll", "-auto-approve", "-all", "worker")
        self.assertTrue(all(map(one.runs_new_agent, one.all_nodes())))
        one.terrace("plan", "-detailed-exitcode", "worker")
        answered, failed = one.answers()
        self.assertEqual(failed, [], f"{answered} requests were answered")
        self.assertGreater(answered, 100)

    def in_volume(self, script: str) -> str:
        return self.one.sh(max(self.one.nodes("worker")), f"cd /var/lib/docker/volumes/db_data/_data && {script}")

    def backs_up_from_snapshot(self) -> bool:
        self.one.terrace("apps", "backup", "db")
        born, changed = self.in_volume("stat -c '%.3W %.3Y' ../../terrace-dump-db.snapshot/_data").split()
        return float(changed) > float(born) + 0.1  # the snapshot has been in this folder

    def back_up_and_write(self) -> None:
        self.deploy_database(self.one.old)
        self.in_volume("echo saved >mark")
        self.one.run("exec", self.one.old, "apps", "backup", "db")
        self.in_volume("echo later >mark")

    def check_ledger(self) -> str:
        """Returns the ID of the release's backup."""
        one = self.one
        (copy,) = json.loads(one.terrace("apps", "volumes", "-json"))["volumes"]
        self.assertEqual((copy["state"], copy["services"], "backed_up" in copy), ("in-use", ["db"], True))
        self.assertIn("db_data", one.run("exec", one.old, "roll", "-dry-run", "-all", "worker"))
        (first,) = json.loads(one.terrace("apps", "backups", "-json", "db"))
        self.assertIn("db_data", one.terrace("roll", "-dry-run", "worker"))
        return str(first["id"])

    def reboot_worker(self) -> None:
        one = self.one
        self.assertEqual(one.answers()[1], [])
        one.reboot(max(one.nodes("worker")))
        until("the upgraded node runs its new agent", lambda: one.runs_new_agent(max(one.nodes("worker"))), 120)
        one.until_answers(1)
        self.assertEqual(self.in_volume("cat mark; stat -f -c %T ."), "later\nbtrfs\n")
        one.ask_any()

    def roll_and_restore(self, first: str) -> None:
        """The release restores its own backup, and then one of the new agents."""
        one = self.one
        restore = "exec", one.old, "apps", "restore", "-auto-approve", "-skip-backup", "-allow-data-loss", "db"
        self.roll_workers()
        self.assertEqual(self.in_volume("cat mark; stat -f -c %T ."), "later\nbtrfs\n")
        self.assertTrue(self.backs_up_from_snapshot())
        one.run(*restore, first)
        self.assertEqual(self.in_volume("cat mark"), "saved\n")
        one.run(*restore)
        self.assertEqual(self.in_volume("cat mark"), "later\n")


class FromTheLastRelease(BackupsCase):
    def add_shop(self) -> str:
        """The release deploys a listed, public application with secrets and a config. Returns its folder."""
        one, folder = self.one, pathlib.Path(self.one.folder.name, "shop")
        folder.mkdir()
        one.push(public_shop.save_image(folder.parent))
        with open(one.cwd / "cluster.tfvars", "a") as values:
            values.write('public_https = true\ndomain = "lab.localhost"\napplications = { shop = {} }\n')
        one.run("exec", one.old, "up", "-auto-approve", "-no-wait", "https", "applications")
        compose = public_shop.compose(1, replicas=1)
        web = compose["services"]["web"]
        web |= {"secrets": ["word"], "configs": ["note"], "tmpfs": ["/scratch"], "mem_limit": "64m"}
        compose["services"]["queue"] = {
            "image": "shop:1",
            "command": ["sh", "-c", "sleep 9999"],
            "stop_signal": "SIGKILL",
            "environment": {"WORD": "secret://word"},
            "depends_on": {"web": {"condition": "service_healthy"}},
            "deploy": {"endpoint_mode": "dnsrr", "update_config": {"monitor": "5s"}},
        }
        compose |= {"secrets": {"word": {"file": "word.txt"}}, "configs": {"note": {"content": "a note"}}}
        (folder / "word.txt").write_text("open sesame")
        (folder / "compose.yaml").write_text(json.dumps(compose))
        one.run("exec", one.old, "apps", "deploy", str(folder))
        return str(folder)

    def swarm_tasks(self) -> dict[str, list[str]]:
        """Returns the IDs of each service's tasks, with those that have ended or have yet to start."""
        manager, tasks = max(self.one.nodes()), {}
        for service in "web_web", "db_db", "shop_web", "shop_queue":
            tasks[service] = sorted(self.one.docker(manager, "service", "ps", "--quiet", service).split())
            self.assertTrue(tasks[service], service)
        return tasks

    def push_agent(self, worker: str) -> None:
        one = self.one
        started = functools.partial(one.sh, worker, "systemctl show --value --property=InvocationID terraced")
        before = started().strip()
        one.terrace("config", "push", "-auto-approve", "-now", "worker")
        until("the agent has restarted", lambda: started().strip() not in ("", before), 180, one.logs)

    def test_new_agents_restart_no_task_and_use_the_old_ledger_and_backup(self) -> None:
        self.create(releases.etcd_version(releases.LAST), 1, 1, "-https")
        one = self.one
        shop = self.add_shop()
        self.back_up_and_write()
        tasks = self.swarm_tasks()
        self.assertFalse(any(map(one.runs_new_agent, one.all_nodes())))
        self.upgrade()
        with self.nothing_lost():
            one.terrace("up", "-auto-approve", "existing")
            one.terrace("roll", "-auto-approve", "etcd")
        first = self.check_ledger()
        self.assertTrue(self.backs_up_from_snapshot())  # with the old agent
        with self.nothing_lost():
            self.push_agent("worker-1")
            # The new leader renders each application again.
            self.deploy_database("terrace")
            for folder in one.application("web", 1), shop:
                one.terrace("apps", "deploy", folder)
        self.assertTrue(all(map(one.runs_new_agent, one.all_nodes())))
        self.assertEqual(self.swarm_tasks(), tasks)

        one.terrace("apps", "remove", "-auto-approve", "shop")
        self.reboot_worker()
        self.roll_and_restore(first)

    def test_a_worker_with_the_old_agent_dies_and_loses_no_write(self) -> None:
        self.one = one = ReleasedCluster(releases.etcd_version(releases.LAST))
        self.addCleanup(one.close)
        one.launch(1, 1)
        folder = pathlib.Path(one.folder.name, "shop")
        folder.mkdir()
        one.push(writers_app.save_image(folder.parent / "writers.tar"))
        writers = writers_app.Writers(one)
        (folder / "compose.yaml").write_text(json.dumps(writers.compose()))
        one.run("exec", one.old, "apps", "deploy", str(folder))
        one.terrace("upgrade", "-auto-approve")
        one.terrace("up", "-auto-approve", "existing")
        one.terrace("config", "push", "-auto-approve", "-now", "etcd")
        disk = lab_disks.data_disk(one, "worker-1")
        until("the disk is kept", lambda: lab_disks.is_kept(one, disk), 180, one.logs)
        self.assertFalse(one.runs_new_agent("worker-1"))
        lab_disks.assert_writers_survive(one, writers, changes_zone=False, cuts_power=False)


class FromAnOlderEtcd(UpgradeCase):
    def start(self, members: int, workers: int) -> None:
        self.create(OLD_ETCD, members, workers)
        self.assertIn(f"etcd stays at {OLD_ETCD}", self.upgrade())

    def upgrade_etcd(self) -> None:
        one = self.one
        self.assertEqual(versions(one), [OLD_ETCD] * self.members)
        instances = set(one.nodes())
        with self.nothing_lost():
            one.terrace("etcd", "upgrade", "-auto-approve")
        self.assertEqual((versions(one), set(one.nodes())), ([NEW_ETCD] * self.members, instances))
        self.assertTrue(all(map(one.runs_new_agent, instances)))
        one.terrace("plan", "-detailed-exitcode", "worker")
        status = functools.partial(one.run, "exec", "terrace", "status", "-check", expect=None)
        until("the warning of the agents' restart has ended", lambda: "Healthy. " in status(), 120, status)
        answered, failed = one.answers()
        self.assertEqual(failed, [], f"{answered} requests were answered")
        self.assertGreater(answered, 100)

    def test_it_is_rolled_to_the_new_agent_and_then_to_the_new_etcd(self) -> None:
        self.start(members=3, workers=2)
        one = self.one
        with self.nothing_lost():
            one.terrace("roll", "-auto-approve", "etcd")
        with self.nothing_lost(keeps_tasks=False):
            one.terrace("roll", "-auto-approve", "worker")
        one.until_answers(1)
        self.assertTrue(all(map(one.runs_new_agent, one.all_nodes())))
        self.upgrade_etcd()

    def test_its_only_member_gets_the_new_agent_with_the_new_etcd(self) -> None:
        self.start(members=1, workers=1)
        self.upgrade_etcd()


if __name__ == "__main__":
    lab.main()
