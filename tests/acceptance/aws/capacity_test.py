"""When a group's launches fail, the wait continues and prints the reason, the group is kept, and the next run waits
again. Also, etcd's group is not replaced without approval."""

import json
import pathlib
import signal
import subprocess
import tempfile
import unittest

import cluster
import world

QUOTA = "You have requested more vCPU capacity than your current vCPU limit of 5 allows. Launching EC2 instance failed."
GROUP = """
variable "timeout" { default = "2s" }
variable "size" { default = 1 }
resource "aws_launch_template" "it" {
  image_id      = "%s"
  instance_type = "t3.micro"
}
resource "aws_autoscaling_group" "it" {
  name                      = "it"
  min_size                  = 0
  desired_capacity          = var.size
  max_size                  = 2
  availability_zones        = ["us-west-2a"]
  suspended_processes       = ["AZRebalance"]
  enabled_metrics           = ["GroupMinSize"]
  wait_for_capacity_timeout = var.timeout
  launch_template { id = aws_launch_template.it.id }
}
"""
APPLY = ("apply", "-auto-approve")
ETCD_GROUP = "module.nodes.aws_autoscaling_group.this"


def plain(output):
    return " ".join(output.replace("│", " ").split())


def group_of(moto, name):
    client = world.session(moto.endpoint)("autoscaling")
    return client.describe_auto_scaling_groups(AutoScalingGroupNames=[name])["AutoScalingGroups"][0]


class FailedLaunches(unittest.TestCase):
    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        image = world.session(self.moto.endpoint)("ec2").describe_images()["Images"][0]["ImageId"]
        (self.folder / "main.tf").write_text(GROUP % image)
        self.terrace = world.Terrace(self.folder, world.environment(self.moto.endpoint))
        self.moto.fail_launches(QUOTA)

    def waiting(self):
        """Starts an apply, and returns it once it has reported a failed launch."""
        process = self.enterContext(self.terrace.start(*APPLY, "-var=timeout=10m"))
        self.addCleanup(process.kill)
        self.assertTrue(any(QUOTA in line for line in process.stdout))
        return process

    def check_that_the_next_run_waits(self, *options):
        before = group_of(self.moto, "it")
        self.assertEqual([one["ProcessName"] for one in before["SuspendedProcesses"]], ["AZRebalance"])
        self.assertIn(f"The last failed launch: {QUOTA}", plain(self.terrace(*APPLY, *options, expect=1)))
        self.moto.fail_launches(None)
        self.assertIn("0 added, 1 changed, 0 destroyed", self.terrace(*APPLY, *options))
        self.assertEqual(group_of(self.moto, "it")["CreatedTime"], before["CreatedTime"])
        self.terrace("plan", "-detailed-exitcode", *options)

    def test_the_timeout(self):
        lines = [json.loads(line) for line in self.terrace(*APPLY, "-json", expect=1).splitlines()]
        self.assertEqual(sum(QUOTA in line["@message"] for line in lines), 1)
        [error] = [line["diagnostic"] for line in lines if line["type"] == "diagnostic"]
        self.assertIn("0 of 1 instances are in service after 2s", error["summary"])
        self.assertIn("Service Quotas", error["detail"])
        self.check_that_the_next_run_waits()

    def test_an_interrupt(self):
        process = self.waiting()
        process.send_signal(signal.SIGINT)
        self.assertIn("interrupted while 0 of 1", plain(process.communicate(timeout=60)[0]))
        self.assertEqual(process.returncode, 1)
        self.check_that_the_next_run_waits()

    def test_a_kill(self):
        process = self.waiting()
        process.kill()
        process.wait()
        self.check_that_the_next_run_waits()

    def test_a_group_that_grows(self):
        self.terrace(*APPLY, "-var=size=0")
        self.terrace(*APPLY, "-var=size=2", expect=1)
        self.check_that_the_next_run_waits("-var=size=2")

    def test_a_later_launch_works(self):
        process = self.waiting()
        self.moto.fail_launches(None)
        self.assertIn("Apply complete!", process.stdout.read())


class EtcdGroup(unittest.TestCase):
    def test_a_replacement_needs_its_own_approval(self):
        moto = world.Moto()
        self.addCleanup(moto.close)
        made = cluster.Cluster(moto.endpoint)
        self.addCleanup(made.close)
        terrace = made.terrace
        terrace("up", "-auto-approve", "etcd")
        created = group_of(moto, "harbor-etcd")["CreatedTime"]
        untaint = f"terrace -chdir=stacks/etcd untaint '{ETCD_GROUP}'"

        def answered(answers, *command):
            return subprocess.run(
                [terrace.program, *command],
                cwd=terrace.directory,
                env=terrace.environment,
                input=answers,
                text=True,
                capture_output=True,
                check=False,
            )

        terrace("-chdir=stacks/etcd", "taint", ETCD_GROUP)
        for command in "up", "apply":
            self.assertIn(untaint, plain(terrace(command, "-auto-approve", "etcd", expect=1)))
            asked = answered("yes\n", command, "etcd")
            self.assertEqual(asked.returncode, 1)
            self.assertIn("Enter the cluster's name, harbor, to confirm.", asked.stdout)
            self.assertIn(untaint, plain(asked.stdout + asked.stderr))
        in_stack = ("-chdir=stacks/etcd", "apply", "-var-file=../../cluster.tfvars")
        self.assertIn(untaint, plain(terrace(*in_stack, "-auto-approve", expect=1)))
        self.assertIn("Enter the cluster's name, harbor, to confirm.", answered("yes\nno\n", *in_stack).stdout)
        terrace("-chdir=stacks/etcd", "untaint", ETCD_GROUP)
        terrace("plan", "-detailed-exitcode", "etcd")
        self.assertEqual(group_of(moto, "harbor-etcd")["CreatedTime"], created)

        replace = ("apply", "-only", f"-replace={ETCD_GROUP}", "etcd")
        self.assertIn("needs -allow-data-loss", terrace(*replace, "-auto-approve", expect=1))
        self.assertIn("etcd's data is deleted with its nodes", terrace(*replace, "-auto-approve", "-allow-data-loss"))
        self.assertIn("1 added, 0 changed, 1 destroyed", answered("harbor\n", *replace).stdout)


if __name__ == "__main__":
    unittest.main()
