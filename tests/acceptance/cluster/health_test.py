"""The verdict of `status`, and the wait of `up`, on an emulated AWS whose instances don't boot: the test writes the
nodes' reports. health_labs.py does the same with real nodes."""

import json
import pathlib
import re
import signal
import tempfile
import time
import unittest
import urllib.request

import cluster
import world
from polling import until
from reports import BUCKET, Reports



def words(text: str) -> str:
    return " ".join(text.replace("│", " ").split())


class Health(Reports, unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.moto = world.Moto()
        cls.addClassCleanup(cls.moto.close)
        cls.proxy = world.Proxy(cls.moto.endpoint)
        cls.addClassCleanup(cls.proxy.close)
        cls.cluster = cluster.Cluster(cls.proxy.endpoint, "etcd_size = 3\n")
        cls.addClassCleanup(cls.cluster.close)
        cls.terrace = cls.cluster.terrace
        cls.before = cls.terrace("status", "-check", expect=2)
        cls.created = cls.terrace("up", "-auto-approve", "worker")
        cls.client = staticmethod(world.session(cls.moto.endpoint))
        cls.s3 = cls.client("s3")
        cls.client("ssm").put_parameter(Name="/harbor/etcd/ca", Value="a CA", Type="SecureString")

    def setUp(self) -> None:
        self.proxy.before = None
        self.etcd, self.workers = (self.nodes(role) for role in ("etcd", "worker"))
        for key in ("status", "machines", "apps/status", "repairs", "recovery", "cluster", f"problems/{self.etcd[0]}"):
            self.s3.delete_object(Bucket=BUCKET, Key=f"etcd/{key}.json")

    def problems(self, *command: str, expect: int) -> list[dict]:
        return json.loads(self.terrace(*command, "-check", "-json", expect=expect))["health"]["problems"]

    def test_a_healthy_cluster(self) -> None:
        self.report()
        self.assertRegex(
            self.terrace("status"), r"(?m)^Healthy\. etcd has 3 of 3 members healthy .* 4 of 4 nodes ready"
        )
        lines = self.terrace("status", "-check").splitlines()
        self.assertEqual(len([each for each in lines if " elapsed] " not in each]), 1)
        self.assertEqual(self.problems("etcd", "status", expect=0), [])

    def report_of_0_3(self, age: int = 0) -> None:
        self.report(age=age, applications=({"name": "shop", "state": "running"},))
        self.edit("apps/status", lambda report: report.update(features=["history", "restart", "volume_copies"]))

    def test_an_older_cluster_gets_one_error_and_keeps_its_status(self) -> None:
        self.report_of_0_3()
        project = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="project-")), "compose.yaml")
        project.write_text("services: {web: {image: a}}")
        for line in "top", "restart shop", "backup shop", "remove -auto-approve shop", f"deploy -name=blog {project}":
            self.assertIn("terrace 0.4.0", words(self.terrace("apps", *line.split(), expect=1)))
        self.assertNotIn("Contents", self.s3.list_objects_v2(Bucket=BUCKET, Prefix="etcd/apps/wanted/"))
        for line in "status", "plan worker", "plan -destroy worker":
            self.assertNotIn("too old", self.terrace(*line.split()))

    def test_a_new_agent_is_refused_only_while_an_older_one_reports(self) -> None:
        upload = "plan", "-only", "-replace=module.nodes.aws_s3_object.agent[0]", "worker"
        self.assertNotIn("too old", self.terrace(*upload))
        self.report_of_0_3()
        self.assertIn("are too old", self.terrace(*upload, expect=1))
        self.report_of_0_3(age=3600)
        self.assertIn("may be too old", self.terrace(*upload))
        self.put("apps/status", "damaged")
        self.assertIn("may be too old", self.terrace(*upload))
        self.report()
        self.assertNotIn("too old", self.terrace(*upload))

    def test_a_cluster_that_does_not_exist_is_not_healthy(self) -> None:
        self.assertIn("The cluster has no etcd nodes", self.before)

    def test_only_check_changes_the_exit_code(self) -> None:
        for state, code in (
            ({"age": 3 * 3600}, "etcd_old_report"),
            ({"healthy": 1}, "etcd_no_quorum"),
            ({"healthy": 2}, "etcd_member_unhealthy"),
        ):
            self.report(**state)
            for command in (("status",), ("etcd", "status")):
                with self.subTest(code=code, command=command):
                    worst = self.problems(*command, expect=2)[0]
                    self.assertEqual(worst["code"], code)
                    self.assertIn(worst["command"], self.terrace(*command))

    def test_a_node_that_has_not_registered_is_named(self) -> None:
        self.report(silent=tuple(self.workers))
        self.assertEqual(
            [(each["nodes"], each["command"]) for each in self.problems("status", expect=2)],
            [(self.workers, f"terrace nodes -console {self.workers[0]}")],
        )
        self.terrace("etcd", "status", "-check")

    def test_the_problem_of_a_member_that_cannot_register(self) -> None:
        self.report(silent=(self.etcd[0],))
        message = "no <b>disk</b> at /dev/xvdc"
        for node in (self.etcd[0], "i-terminated"):
            self.put(f"problems/{node}", {"problems": [{"code": "disk_missing", "message": message}]})
        for command in (("status",), ("etcd", "status"), ("machines",)):
            self.assertEqual(self.terrace(*command).count(message), 1, command)
        self.assertEqual(
            json.loads(self.terrace("machines", "-json"))["problems"],
            [{"id": self.etcd[0], "code": "disk_missing", "message": message}],
        )

    def test_versions_that_are_bad_or_not_the_pinned_one(self) -> None:
        good = {"os": "flatcar", "release": "4757.2.4", "docker": "28.4.0"}
        for versions, codes in (
            ({}, []),
            ({"docker": "28.2.2"}, ["version_bad"]),
            ({"docker": "28.2.2+dfsg1"}, ["version_bad"]),
            ({"os": "fedora-coreos", "release": "42.20250410.3.1"}, ["version_bad"]),
            ({"update": "4757.2.1"}, ["update_bad"]),
            ({"update": "4757.2.10", "pinned": "4757.2.4"}, []),
            ({"pinned": "4593.2.5"}, ["version_not_pinned"]),
        ):
            self.report()
            self.edit("machines", lambda registry, own=good | versions: registry["machines"][-1].update(versions=own))
            status = json.loads(self.terrace("status", "-json"))
            self.assertEqual([each["code"] for each in status["health"]["problems"]], codes)
            self.assertEqual(status["groups"][-1]["nodes"][0]["versions"], good | versions)
        self.assertRegex(self.terrace("machines"), r"flatcar 4757.2.4 \(pinned\) +28.4.0 +-\n")

    def test_a_hold_that_no_leader_confirms_is_an_error(self) -> None:
        self.addCleanup(self.s3.delete_object, Bucket=BUCKET, Key="etcd/updates.json")
        self.report()
        self.assertIn("is unknown", self.terrace("updates", "status", expect=1))
        self.edit("status", lambda report: report.update(updates={"request": "an earlier one"}))
        self.assertIn("not confirmed", self.terrace("updates", "hold", "-timeout=1s", expect=2))
        self.assertIn("Updates are held", self.terrace("events"))

    def test_the_dashboard_needs_no_directory(self) -> None:
        self.report(applications=({"name": "shop", "state": "running", "services": []},))
        elsewhere = world.Terrace("/", self.terrace.environment | {"AWS_REGION": world.REGION})
        self.assertIn("has no cluster", elsewhere("dashboard", "-cluster=other", expect=1))
        with elsewhere.start("dashboard", "-json", "-cluster=harbor") as process:
            try:
                url = json.loads(process.stdout.readline())["url"]
                until("the page has the application", lambda: b"shop" in urllib.request.urlopen(url).read())
            finally:
                process.send_signal(signal.SIGINT)
        self.assertEqual(process.returncode, 0)

    def test_auto_repair_is_paused_and_resumed(self) -> None:
        self.report()
        self.terrace("autorepair", "pause", "-why=a leak", self.workers[0])
        (notice,) = self.problems("status", expect=0)
        self.assertRegex(notice["cause"], r"paused it .* \(a leak\)")
        self.terrace(*notice["command"].split()[1:])
        self.assertEqual(json.loads(self.terrace("autorepair", "status", "-json"))["pauses"], [])
        for verb in ("pause", "resume", "replace"):
            self.assertIn("There is no node", self.terrace("autorepair", verb, "worker", expect=1))
        self.put("repairs", {"version": 1})
        self.assertIn("is damaged", self.terrace("autorepair", "resume", expect=1))

    def test_a_member_that_the_quorum_needs_is_not_replaced_by_hand(self) -> None:
        for state, why in (
            ({}, "healthy member"),
            ({"healthy": 1}, "may need"),
            ({"healthy": 2, "age": 600}, "may need"),
        ):
            self.report(**state)
            self.assertIn(why, self.terrace("autorepair", "replace", "-auto-approve", self.etcd[2], expect=1))
        self.assertEqual(self.nodes("etcd"), self.etcd)

    def test_new_nodes_without_a_report(self) -> None:
        self.assertEqual(self.problems("status", expect=2)[0]["severity"], "critical")
        self.assertRegex(
            words(self.terrace("etcd", "status", expect=1)), r"has not reported yet .* started \d+ \w+ ago"
        )
        self.assertNotIn("operation is saved", words(self.terrace("apps", expect=1)))

    def test_what_cannot_be_read_is_unknown(self) -> None:
        self.report()
        self.proxy.before = lambda _, request: world.DENIED if request.path.endswith("/etcd/status.json") else None
        self.assertRegex(self.terrace("status"), r"(?m)^Health unknown\.")
        self.terrace("status", "-check", expect=1)
        self.terrace("etcd", "status", "-check", expect=1)
        self.assertIn("cannot tell", self.terrace("up", "-auto-approve", "-wait", "worker", expect=1))
        self.proxy.before = None
        self.s3.put_object(Bucket=BUCKET, Key="etcd/status.json", Body=b'{"time": \xff')
        self.assertIn("damaged", self.problems("status", expect=1)[0]["cause"])

    def test_the_page_begins_with_the_verdict_and_reports_stay_text(self) -> None:
        evil = "<script>alert(1)</script>\x1b[2J"
        self.report(applications=({"name": "shop", "state": "failed", "failed": {"version": "1", "why": evil}},))
        self.assertNotIn("\x1b", self.terrace("status", "-html=status.html"))
        page = (self.cluster.directory / "status.html").read_text()
        first = '<main>\n<section id="verdict" class="card verdict critical">'
        self.assertRegex(page, f"(?s){first}.*shop has failed.*<h2>etcd")
        self.assertNotIn("<script>alert", page)

    def test_the_console_has_no_control_characters(self) -> None:
        self.moto.set_console(
            self.workers[0], b"\x1b[1;31mFAILED\x1b[0m ignition-fetch\r\n\x07\x1b]0;x\x07emergency\xff"
        )
        for name in (self.workers[0], "worker"):
            self.assertEqual(self.terrace("nodes", "-console", name), "FAILED ignition-fetch\nemergency\ufffd\n")
        self.assertIn("FAILED", json.loads(self.terrace("nodes", "-json", "-console", "worker"))["output"])
        for wrong in ("i-0123456789abcdef0", "i-x", "nobody"):
            self.assertIn("There is no node", self.terrace("nodes", f"-console={wrong}", expect=1))

    def test_up_waits_on_an_emulator_only_when_asked(self) -> None:
        self.assertNotIn("Waiting", self.created)
        for command in (("up", "-wait", "-no-wait", "worker"), ("up", "-wait", "vpc"), ("apply", "worker")):
            self.assertNotIn("Waiting", self.terrace(*command, "-auto-approve", timeout=60))

    def test_up_shows_each_node_until_the_cluster_works(self) -> None:
        with self.terrace.start("up", "-auto-approve", "-wait", "worker") as up:
            self.addCleanup(up.kill)
            next(line for line in up.stdout if f"worker {self.workers[0]}: in service, not registered" in line)
            self.report()
            rest = up.stdout.read()
        self.assertEqual(up.returncode, 0, rest)
        self.assertRegex(rest, rf"(?s)worker {self.workers[0]}: ready.*The cluster works")

    def test_at_its_time_limit_up_shows_the_console_of_the_silent_node(self) -> None:
        self.report(silent=tuple(self.workers))
        self.moto.set_console(self.workers[0], b"".join(b"line %d\r\n" % number for number in range(100)))
        command = ("up", "-auto-approve", "-wait", "-timeout=0s", "worker")
        output = self.terrace(*command, expect=1)
        self.assertRegex(
            output, rf"(?s)Degraded: 1 problem.*console of {self.workers[0]}:.*line 99\n.*not healthy after"
        )
        self.assertNotIn("line 50", output)
        last = [json.loads(line) for line in self.terrace(*command, "-json", expect=1).splitlines()][-1]
        self.assertEqual((last["health"]["status"], list(last["consoles"])), ("degraded", self.workers))
        self.terrace(*command[:-1], "etcd")  # it does not wait for the workers

    def test_up_does_not_wait_for_members_that_are_gone(self) -> None:
        self.etcd = ["i-gone1", "i-gone2", "i-gone3"]
        self.report(age=600)
        output = self.terrace("up", "-auto-approve", "-wait", "worker", expect=1, timeout=60)
        self.assertRegex(output, "(?s)Run: terrace etcd restore.*etcd cannot form by itself")

    def test_status_and_events_follow_an_automatic_restore(self) -> None:
        members, self.etcd = self.etcd, ["i-gone1", "i-gone2", "i-gone3"]
        self.report(age=600)
        marker = {"version": 1, "state": "formed", "token": "t", "cluster_id": "1"}
        self.put("cluster", marker | {"generation": 1, "seed": "i-gone1"})
        output = self.terrace("up", "-auto-approve", "-wait", "-timeout=0s", "worker", expect=1)
        self.assertRegex(words(output), "restores the newest good snapshot by itself.*not healthy after")
        record = {"version": 1, "terminated": self.etcd, "removed": [], "restores": []}
        self.put("recovery", record | {"wait": {"generation": 1, "hold": "paused", "names": ["all"]}})
        output = self.terrace("up", "-auto-approve", "-wait", "worker", expect=1, timeout=60)
        self.assertRegex(output, "(?s)Run: terrace autorepair resume.*etcd cannot form by itself")

        snapshot = "etcd/snapshots/2026-11-26T16-35-51Z.db"
        restore = {"generation": 2, "time": int(time.time()), "instance": members[0], "snapshot": snapshot}
        self.put("recovery", record | {"restores": [restore]})
        self.assertNotIn("gone back", self.terrace("events"))
        self.put("cluster", marker | {"generation": 2, "seed": members[0]})
        self.etcd = members
        self.report()
        for command in ("status", "-check"), ("events",):
            self.assertRegex(words(self.terrace(*command)), "gone back to the snapshot of 2026-11-26T16:35:51Z.*once")

    def test_ctrl_c_ends_the_wait_and_changes_nothing(self) -> None:
        with self.terrace.start("up", "-auto-approve", "-wait", "worker") as up:
            self.addCleanup(up.kill)
            next(line for line in up.stdout if "Waiting up to" in line)
            self.proxy.clear()
            up.send_signal(signal.SIGINT)
            self.assertIn("All changes are applied", up.stdout.read())
        self.assertEqual(up.returncode, 1)
        self.assertEqual([each for each in self.proxy.requests if not re.match("Describe|GET", each.operation)], [])

    def test_failed_launches_are_shown_by_status_and_roll(self) -> None:
        self.report()
        self.moto.fail_launches("You have requested more vCPU capacity than your current vCPU limit of 5 allows.")
        self.addCleanup(self.moto.fail_launches, None)
        output = words(self.terrace("roll", "-auto-approve", "-all", "-timeout=1s", "worker", expect=1))
        self.assertRegex(output, "a launch failed: You have requested.*terrace roll -max-surge=0 -all worker")
        self.assertEqual((self.nodes("worker"), self.problems("status", expect=0)), (self.workers, []))
        self.client("autoscaling").terminate_instance_in_auto_scaling_group(
            InstanceId=self.workers[0], ShouldDecrementDesiredCapacity=False
        )
        worst = self.problems("status", expect=2)[0]
        self.assertEqual(worst["summary"], "The worker group has 0 of 1 node in service")
        self.assertIn("vCPU limit of 5", worst["cause"])

    def test_the_time_limit_covers_launches_that_fail(self) -> None:
        moto = world.Moto()
        self.addCleanup(moto.close)
        moto.new_account(pending_verification=True)
        new = cluster.Cluster(moto.endpoint)
        self.addCleanup(new.close)
        output = words(new.terrace("up", "-auto-approve", "-wait", "-timeout=2s", "worker", expect=1, timeout=120))
        self.assertRegex(
            output, "Critical.*The etcd group has 0 of 1 node in service. A launch failed .*being validated"
        )

    def test_more_nodes_than_one_request_can_name(self) -> None:
        moto = self.moto.copy()
        self.addCleanup(moto.close)
        client = world.session(moto.endpoint)
        roomy = next(each for each in client("ec2").describe_subnets()["Subnets"] if each["DefaultForAz"])
        client("autoscaling").update_auto_scaling_group(
            AutoScalingGroupName="harbor-worker", VPCZoneIdentifier=roomy["SubnetId"], MaxSize=200, DesiredCapacity=200
        )
        terrace = world.Terrace(self.cluster.directory, world.environment(moto.endpoint))
        self.assertIn("200 worker nodes are in service but not registered", terrace("status", "-check", "s3", expect=2))


if __name__ == "__main__":
    unittest.main()
