"""`terrace roll` of workers launches a new node before it terminates an old one, and rolls back if the first new node
fails."""

import json
import signal
import time
import unittest

import cluster
import world
from polling import until

BUCKET = f"{world.ACCOUNT}-harbor-cloudinit"


class Roll(cluster.AppliedCase):
    def setUp(self):
        super().setUp()
        client = world.session(self.moto.endpoint)
        self.s3, self.ec2, self.autoscaling = client("s3"), client("ec2"), client("autoscaling")
        self.first = self.nodes()

    def group(self):
        return self.autoscaling.describe_auto_scaling_groups(AutoScalingGroupNames=["harbor-worker"])[
            "AutoScalingGroups"
        ][0]

    def nodes(self):
        return {instance["InstanceId"] for instance in self.group()["Instances"]}

    def size(self):
        group = self.group()
        return group["DesiredCapacity"], group["MaxSize"]

    def configuration(self):
        return self.s3.get_object(Bucket=BUCKET, Key="worker/ignition.json")["Body"].read()

    def pass_a_second_since_the_last_launch(self):
        launched = max(
            instance["LaunchTime"]
            for reservation in self.ec2.describe_instances(InstanceIds=list(self.nodes()))["Reservations"]
            for instance in reservation["Instances"]
        )
        until("a second has passed since the last launch", lambda: time.time() > launched.timestamp() + 1)

    def configure(self, word):
        self.pass_a_second_since_the_last_launch()
        cluster.node_file(self.cluster.directory, "worker", "etc/motd", word)
        self.terrace("config", "push", "-auto-approve", "worker")

    def register(self, *nodes):
        machines = [{"id": node, "address": "10.10.5.9", "metadata": {"role": "worker"}} for node in nodes]
        self.s3.put_object(Bucket=BUCKET, Key="etcd/machines.json", Body=json.dumps({"machines": machines}))
        report = {"time": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()), "cluster_id": "1", "leader": "1"}
        self.s3.put_object(Bucket=BUCKET, Key="etcd/status.json", Body=json.dumps(report))

    def test_the_new_node_comes_first_and_all_can_be_taken_back(self):
        before = self.configuration()
        self.configure("second")
        sizes = []
        self.proxy.before = lambda _, request: (
            sizes.append(self.size()) if request.operation == "TerminateInstanceInAutoScalingGroup" else None
        )
        events = [json.loads(line) for line in self.terrace("roll", "-auto-approve", "-json", "worker").splitlines()]
        self.assertEqual(
            [event["type"] for event in events if event["type"] != "wait"], ["plan", "add", "replace", "done"]
        )
        self.assertEqual(sizes, [(2, 2)], "there were two nodes when the old one went")
        self.assertEqual((len(self.nodes()), self.nodes() & self.first, self.size()), (1, set(), (1, 2)))

        second = self.nodes()
        self.terrace("roll", "-auto-approve", "-back", "worker")
        self.assertEqual((len(self.nodes()), self.nodes() & second, self.configuration()), (1, set(), before))
        self.assertIn("There is nothing to roll back to", self.terrace("roll", "-back", "worker", expect=1))
        self.assertIn(
            "module.nodes.aws_s3_object.node_config",
            self.terrace("plan", "-detailed-exitcode", "worker", expect=2),
            "the files ask for the second",
        )

    def test_the_image_of_another_system_comes_back_only_with_its_configuration(self):
        def launch():
            return self.group()["LaunchTemplate"]["Version"], self.configuration()

        def change_system():
            self.pass_a_second_since_the_last_launch()
            self.cluster.set("os", '"fedora-coreos"')
            self.terrace("up", "-auto-approve", "-only", "worker")
            self.terrace("roll", "-auto-approve", "worker")

        flatcar = launch()
        change_system()
        self.terrace("roll", "-auto-approve", "-back", "worker")
        self.assertEqual(launch(), flatcar)

        change_system()
        fedora, nodes = launch(), self.nodes()
        for version in self.s3.list_object_versions(Bucket=BUCKET, Prefix="worker/ignition.json")["Versions"]:
            if not version["IsLatest"]:  # as after 30 days
                self.s3.delete_object(Bucket=BUCKET, Key=version["Key"], VersionId=version["VersionId"])
        self.terrace("roll", "-auto-approve", "-back", "worker", expect=1)
        self.assertEqual((launch(), self.nodes()), (fedora, nodes))

    def test_it_goes_back_where_the_first_new_node_does_not_register(self):
        self.register(*self.first)
        before = self.configuration()
        self.configure("broken")
        output = " ".join(self.terrace("roll", "-auto-approve", "-timeout=2s", "worker", expect=1).split())
        self.assertIn("The first new node did not become ready", output)
        self.assertEqual((self.nodes(), self.size(), self.configuration()), (self.first, (1, 2), before))
        self.assertIn("are up to date and ready", self.terrace("roll", "worker"))

    def test_an_interrupt_says_nothing_of_a_state(self):
        self.register(*self.first)
        process = self.terrace.start("roll", "-auto-approve", "-all", "worker")
        self.addCleanup(process.kill)
        until("a new node is launched", lambda: self.nodes() != self.first)
        process.send_signal(signal.SIGINT)
        output, _ = process.communicate(timeout=60)
        self.assertEqual(process.returncode, 1)
        self.assertNotRegex(output, r"data loss|\bstate\b")
        self.assertLessEqual(self.first, self.nodes())

    def test_it_waits_for_the_tasks_of_a_node_that_went(self):
        def report(**running):
            apps = [
                {"name": name, "state": "running", "services": [{"name": "web", "tasks": 2, "running": count}]}
                for name, count in running.items()
            ]
            self.s3.put_object(
                Bucket=BUCKET,
                Key="etcd/apps/status.json",
                Body=json.dumps({"time": "2026-01-01T00:00:00Z", "applications": apps}),
            )

        report(shop=2, broken=1)
        self.proxy.before = lambda _, request: (
            report(shop=1, broken=1) if request.operation == "TerminateInstanceInAutoScalingGroup" else None
        )
        output = " ".join(self.terrace("roll", "-auto-approve", "-all", "-timeout=2s", "worker", expect=1).split())
        self.assertIn("tasks of shop have not started again", output)

    def test_it_waits_while_a_node_that_goes_still_has_its_tasks(self):
        """The swarm leader drains the node some seconds later. Without any report of etcd, the roll ignores a stale
        report of the swarm."""
        for age, expect in (0, 1), (600, 0):
            report = {
                "time": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - age)),
                "applications": [],
                "instances": list(self.nodes()),
            }
            self.s3.put_object(Bucket=BUCKET, Key="etcd/apps/status.json", Body=json.dumps(report))
            output = " ".join(
                self.terrace("roll", "-auto-approve", "-all", "-timeout=2s", "worker", expect=expect).split()
            )
            self.assertEqual("still runs tasks" in output, expect == 1, output)

    def test_a_group_without_room_gets_some_for_the_time(self):
        self.autoscaling.update_auto_scaling_group(AutoScalingGroupName="harbor-worker", MaxSize=1)
        self.terrace("roll", "-auto-approve", "-all", "worker")
        self.assertEqual((len(self.nodes()), self.nodes() & self.first, self.size()), (1, set(), (1, 1)))


if __name__ == "__main__":
    unittest.main()
