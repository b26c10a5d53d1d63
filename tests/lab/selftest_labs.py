"""`terrace selftest` with real nodes, in a new account. ./terrace-dev lab-test runs these cases."""

import concurrent.futures
import json
import os
import pathlib
import shutil

import data_scripts
import lab
import new_account
import source_shop
from emulator.lab_certificates import Authority
from polling import until

NEVER = {"registry", "deploy-role", "acm", "os-update", "other-nodes", "node-roles", "long-term"}
if not pathlib.Path("/proc/net/ip_vs").exists():
    NEVER |= {"virtual-address", "routing-mesh"}
# The build runs on the etcd node's Docker, which reaches the registry.
DOCKER = """#!/bin/sh
for socket in {lab}/nodes/*/disk/run/docker.sock; do
  if {docker} -H "unix://$socket" node ls >/dev/null 2>&1; then export DOCKER_HOST=unix://$socket; fi
done
exec {docker} "$@"
"""


def write_program(path: pathlib.Path, text: str) -> None:
    path.write_text(text)
    path.chmod(0o755)


class Selftest(lab.LabCase):
    def start(self, *options: str) -> None:
        self.account = new_account.NewAccount("-https", "-applications", "-backups", *options)
        self.addCleanup(self.account.close)
        self.account.timeout = 3000
        self.tools = self.account.cwd / "tools"
        self.tools.mkdir()
        write_program(self.tools / "docker", DOCKER.format(lab=self.account.directory, docker=shutil.which("docker")))
        path = f"{self.tools}:{data_scripts.PROGRAMS}:{pathlib.Path(lab.TERRACE).parent}:{os.environ['PATH']}"
        self.account.variables |= {"PATH": path, "DOCKER_CONFIG": str(source_shop.DOCKER_SETTINGS)}

    def selftest(self, expect: int, timeout: str = "15m") -> dict[str, set[str]]:
        """Returns the checks' names by outcome."""
        output = self.account.shell(f"terrace selftest -auto-approve -json -timeout={timeout}", expect=None)
        report = (self.account.cwd / "terrace-selftest.txt").read_text()
        print(report, flush=True)
        events = [json.loads(line) for line in output.splitlines() if line.startswith("{")]
        self.assertEqual(events[-1]["passed"], expect == 0)
        names: dict[str, set[str]] = {"passed": set(), "failed": set(), "left out": set()}
        for check in (each for each in events if each["type"] == "check"):
            names[check["outcome"]].add(check["name"])
        untested = report.partition("\nNot tested:\n")[2]
        self.assertEqual({line.split()[2] for line in untested.splitlines()}, names["left out"])
        until("the nodes are gone", lambda: not self.account.all_nodes())
        for listing, key in ("s3api list-buckets", "Buckets"), ("rds describe-db-instances", "DBInstances"):
            self.assertEqual(self.account.aws(listing)[key], [])
        self.assertEqual(self.account.aws("ec2 describe-key-pairs")["KeyPairs"], [])
        self.assertEqual([each for each in self.account.aws("ec2 describe-vpcs")["Vpcs"] if not each["IsDefault"]], [])
        return names

    def test_every_check_passes_with_the_printed_policy(self) -> None:
        self.start()
        self.account.aws(
            "service-quotas request-service-quota-increase --service-code ec2 --quota-code L-1216C47A --desired-value 6"
        )
        self.account.shell("terrace new harbor -allow-ssh-cidr=192.0.2.1/32")
        self.account.cwd /= "harbor"
        self.account.become_operator()
        self.assertEqual(self.selftest(expect=0)["left out"], NEVER)
        self.assertEqual(self.account.denied(), [])
        self.assertIn("$ cgpt find", (self.account.cwd / "terrace-selftest.txt").read_text())

    def test_the_free_plan_without_docker_and_restic(self) -> None:
        self.start("-free-plan")
        for name in "docker", "restic":
            write_program(self.tools / name, "#!/bin/sh\nexit 127\n")
        left_out = self.selftest(expect=0)["left out"]
        self.assertEqual(left_out - NEVER, {"build", "import", "copy", "replace-etcd", "two-workers"})

    def test_a_database_server_that_is_denied_costs_only_the_checks_of_databases(self) -> None:
        self.start()
        statements = [
            {"Effect": "Allow", "Action": "*", "Resource": "*"},
            {"Effect": "Deny", "Action": "rds:CreateDBInstance", "Resource": "*"},
        ]
        policy = self.tools / "policy.json"
        policy.write_text(json.dumps({"Version": "2012-10-17", "Statement": statements}))
        self.account.become_user([policy])
        names = self.selftest(expect=1)
        self.assertEqual(names["failed"], {"create"})
        of_data = {"secret", "query", "import", "copy", "volume-backup", "trial", "volume-restore", "databases"}
        self.assertEqual(
            names["left out"] - NEVER, of_data | {"task-database", "task-backup", "replace-etcd", "two-workers"}
        )

    def test_a_worker_that_stays_off_fails_one_check(self) -> None:
        self.start()
        report = self.account.cwd / "terrace-selftest.txt"

        def switch_off() -> None:
            until("the application runs", lambda: report.exists() and "passed   secret" in report.read_text(), 900)
            self.account.run("kill", "-stay", "worker")

        with concurrent.futures.ThreadPoolExecutor() as pool:
            switched = pool.submit(switch_off)
            names = self.selftest(expect=1, timeout="2m")
        switched.result()
        self.assertEqual(len(names["failed"]), 1)
        self.assertLessEqual({"s3-conditions", "databases", "remove"}, names["passed"])

    def break_the_worker(self) -> None:
        until("a worker runs", lambda: self.account.nodes("worker"), 600)
        tools = self.account.directory / "nodes" / self.account.nodes("worker")["worker-1"]["id"] / "bin"
        until("it has its programs", (tools / "update_engine_client").exists)
        write_program(tools / "cgpt", "#!/bin/sh\necho /dev/nvme0n13; echo /dev/nvme0n14\n")
        write_program(tools / "systemctl", "#!/bin/sh\nexit 1\n")

    def test_each_fault_fails_its_own_check(self) -> None:
        self.start()
        self.account.control("/refuse-load-balancers?on")
        other_roots = self.tools / "roots.pem"
        Authority(other_roots)
        self.account.run("exec", "curl", "-sf", "--data-binary", f"@{other_roots}", "127.0.0.1:4566/rds-roots")
        refusal = '[ "$2" != bake ] || { echo "ERROR: failed to push: denied"; exit 1; }\nexec '
        write_program(self.tools / "docker", (self.tools / "docker").read_text().replace("exec ", refusal))
        write_program(self.tools / "restic", '#!/bin/sh\n[ "$1" = version ]\n')
        with concurrent.futures.ThreadPoolExecutor() as pool:
            broken = pool.submit(self.break_the_worker)
            names = self.selftest(expect=1)
        broken.result()
        self.assertEqual(
            names["failed"], {"build", "query", "import", "copy", "update-lookups", "load-balancer", "https", "reboot"}
        )
        self.assertEqual(names["left out"] - NEVER, {"replace-etcd", "two-workers"})


if __name__ == "__main__":
    lab.main()
