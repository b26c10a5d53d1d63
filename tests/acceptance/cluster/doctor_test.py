"""`terrace doctor` prints a line for each problem that would stop the first apply, and changes nothing."""

import json
import re
import unittest

import cluster
import world

STANDARD_VCPUS = "L-1216C47A"


class Doctor(unittest.TestCase):
    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(self.proxy.close)
        self.quotas, self.denied = {STANDARD_VCPUS: 32.0, "L-F678F1CE": 5.0}, []
        self.proxy.before = self.answer
        self.cluster = cluster.Cluster(
            self.proxy.endpoint, f'allowed_account_ids = ["{world.ACCOUNT}"]\n', cluster.ALL
        )
        self.addCleanup(self.cluster.close)

    def answer(self, _, request):
        """Returns the quotas that the emulator lacks, and denies the operations that this operator may not perform."""
        if request.operation == "GetServiceQuota":
            return 200, json.dumps({"Quota": {"Value": self.quotas[json.loads(request.body)["QuotaCode"]]}}).encode()
        error = (
            "UnauthorizedOperation"
            if request.operation in self.denied
            else "DryRunOperation"
            if "DryRun" in request.parameters
            else None
        )
        if error:  # the emulator would execute some dry runs
            return 403 if request.operation in self.denied else 412, (
                f"<Response><Errors><Error><Code>{error}</Code><Message>{error}</Message></Error></Errors>"
                "<RequestID>1</RequestID></Response>"
            ).encode()
        return None

    def doctor(self, *arguments, expect=0):
        report = json.loads(self.cluster.terrace("doctor", "-json", *arguments, expect=expect))
        self.assertEqual(report["ok"], expect == 0)
        self.assertEqual([each for each in report["findings"] if each["level"] != "ok" and not each["fix"]], [])
        return {each["name"]: each for each in report["findings"] if each["level"] != "ok"}

    def test_a_name_that_cannot_be_looked_up_is_not_free(self):
        self.denied = ["GetRole"]
        found = self.doctor("all")
        self.assertEqual(found["names"]["level"], "warning")
        self.assertIn("role harbor-etcd", found["names"]["text"])

    def test_an_account_that_is_ready(self):
        before = self.moto.objects()
        self.assertEqual(self.doctor(), {})
        self.assertEqual(self.moto.objects(), before)
        lines = self.cluster.terrace("doctor", "worker").splitlines()
        self.assertEqual(
            [line.split()[:2] for line in lines],
            [
                ["ok", name]
                for name in (
                    "values",
                    "account",
                    "clock",
                    "region",
                    "image",
                    "types",
                    "permissions",
                    "quota",
                    "quota",
                    "names",
                    "stacks",
                )
            ],
        )

    def test_another_trail_is_a_warning(self) -> None:
        client = world.session(self.moto.endpoint)
        self.cluster.terrace("up", "-auto-approve", "cloudtrail")
        self.assertEqual(self.doctor("cloudtrail"), {})
        bucket = client("cloudtrail").describe_trails()["trailList"][0]["S3BucketName"]
        client("cloudtrail").create_trail(Name="audit", S3BucketName=bucket)
        self.assertIn("another trail (audit)", self.doctor("cloudtrail")["trails"]["text"])

    def test_what_would_stop_an_apply(self):
        client = world.session(self.moto.endpoint)
        client("iam").create_role(RoleName="harbor-etcd", AssumeRolePolicyDocument="{}")
        client("s3").create_bucket(
            Bucket=f"{world.ACCOUNT}-harbor-logs", CreateBucketConfiguration={"LocationConstraint": world.REGION}
        )
        self.quotas[STANDARD_VCPUS], self.denied = 5.0, ["CreateVpc"]
        found = self.doctor("all", expect=1)
        self.assertEqual(sorted(found), ["names", "permissions", "quota"])
        self.assertIn(f"bucket {world.ACCOUNT}-harbor-logs, role harbor-etcd", found["names"]["text"])
        self.assertEqual(found["quota"]["text"], "6 vCPUs are needed, 0 are in use, and the quota is 5")
        self.assertIn("ec2:CreateVpc", found["permissions"]["text"])
        # Problems in stacks that a smaller cluster does not need are not reported.
        found = self.doctor("worker", expect=1)
        self.assertEqual(
            {name: each["level"] for name, each in found.items()},
            {"names": "error", "permissions": "error", "quota": "warning"},
        )

    def test_wrong_values_are_found_before_aws_is_asked(self):
        values = self.cluster.directory / "cluster.tfvars"
        text = values.read_text()
        values.write_text(text + 'worker_instance_type = "t3.mikro"\n')
        self.assertEqual(self.doctor(expect=1)["types"]["text"], "t3.mikro is not offered in us-west-2")
        self.proxy.clear()
        values.write_text(text + "etcd_size = 2\n")
        wrong = self.doctor(expect=1)["values"]
        self.assertRegex(wrong["text"], r"^cluster.tfvars:\d+: Invalid value for variable$")
        self.assertIn("etcd_size must be 1, 3, 5, 7 or 9", wrong["fix"])
        self.assertEqual(self.proxy.requests, [])

    def test_another_account_is_refused(self):
        values = self.cluster.directory / "cluster.tfvars"
        values.write_text(values.read_text().replace(f'["{world.ACCOUNT}"]', '["999999999999"]'))
        self.assertEqual(list(self.doctor(expect=1)), ["credentials"])


class NewAccount(unittest.TestCase):
    def begin(self, values="", running=None, **account):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(self.proxy.close)
        self.cluster = cluster.Cluster(
            self.proxy.endpoint, f'allowed_account_ids = ["{world.ACCOUNT}"]\n', cluster.ALL
        )
        self.addCleanup(self.cluster.close)
        self.defaults = (self.cluster.directory / "cluster.tfvars").read_text()
        self.set(values)
        if running:
            self.cluster.terrace("up", "-auto-approve", running)
        self.moto.new_account(**account)

    def set(self, values):
        (self.cluster.directory / "cluster.tfvars").write_text(f"{self.defaults}{values}\n")

    def doctor(self, *stacks, expect=0):
        """Returns a line for each finding that is not ok."""
        lines = self.cluster.terrace("doctor", *stacks, expect=expect).splitlines()
        return "\n".join(" ".join(line.split()) for line in lines if not line.startswith("ok"))

    def test_the_first_cluster_fits_the_free_plan_and_five_vcpus(self):
        self.begin(free_plan=True)
        output = self.doctor()
        self.assertRegex(
            output, r"warning plan .*Free plan.*\$100 of credits are left. The plan ends on \d{4}-\d\d-\d\d "
        )
        self.assertRegex(output, "warning plan .*Set rds_backup_days = 1")
        self.assertIn('warning quota "terrace up all" would use 6 vCPUs, and the quota is 5', output)
        self.assertRegex(output, "warning quota a roll launches .* would use 6 vCPUs.*-max-surge=0")
        self.assertEqual(re.findall(r"(?m)^error (\w+)", self.doctor("all", expect=1)), ["plan", "quota"])
        self.assertNotRegex(self.doctor("worker"), "up all|rds")
        self.set("rds_backup_days = 1")
        self.assertNotIn("rds_backup_days", self.doctor("rds"))

    def test_what_runs_is_not_needed_again_and_what_is_added_counts(self):
        self.begin(running="worker")
        self.assertRegex(self.cluster.terrace("doctor"), "ok +quota +0 vCPUs needed, 4 of 5 in use")
        self.set("etcd_size = 3\nworker_size = { desired = 190, max = 190 }")
        self.assertIn("error quota 382 vCPUs are needed, 4 are in use", self.doctor(expect=1))

    def test_each_type_that_the_free_plan_refuses_is_named_with_its_variable(self):
        self.begin(free_plan=True)
        for variable, value, stack in (
            ("etcd_instance_type", '"t3.large"', "etcd"),
            ("worker_instance_type", '"t3.large"', "worker"),
            ("admiral_instance_type", '"t3.large"', "admiral"),
            ("rds_instance_class", '"db.t3.large"', "rds"),
            ("worker_spot", '{ instance_types = ["t3.small", "t3.large"] }', "worker"),
        ):
            self.set(f"{variable} = {value}")
            self.assertRegex(
                self.doctor(stack, expect=1), rf"error plan .*t3.large for the stack {stack}. Set .*{variable}"
            )

    def test_spot_workers_count_against_their_own_quota(self):
        self.begin(
            "worker_size = { desired = 5, max = 5 }\n"
            'worker_spot = { instance_types = ["t3.small", "t3.medium"], on_demand_base = 1 }'
        )
        self.proxy.before = lambda _, request: (
            (200, b'{"Quota": {"Value": 5.0}}') if b"L-34B43A08" in request.body else None
        )
        output = self.cluster.terrace("doctor", "worker", expect=1)
        self.assertIn("4 vCPUs needed, 0 of 5 in use", output)
        self.assertRegex(output, "error +quota +8 spot vCPUs are needed")
        tried = [each.parameters["InstanceType"][0] for each in self.proxy.requests if each.operation == "RunInstances"]
        self.assertEqual(tried, ["t3.medium", "t3.micro", "t3.small"])

    def test_every_answer_to_a_dry_run_but_yes_is_a_finding(self):
        self.begin(pending_verification=True)
        self.assertRegex(self.doctor(expect=1), "error dry-run .*t3.micro.*PendingVerification.*still verifying")
        self.moto.verify_account()
        self.assertNotIn("dry-run", self.doctor("worker"))
        for operation in ("RunInstances", "CreateVpc"):
            for status, code, level in (
                (403, "PendingVerification", "error"),
                (400, "Blocked", "error"),
                (401, "OptInRequired", "error"),
                (400, "NeverHeardOf", "error"),
                (400, "VcpuLimitExceeded", "error"),
                (400, "VPCIdNotSpecified", "warning"),
                (503, "Unavailable", "warning"),
            ):
                body = f"<Response><Errors><Error><Code>{code}</Code><Message>No.</Message></Error></Errors></Response>"
                answers = {operation: (status, body.encode())}
                self.proxy.before = lambda _, request, answers=answers: answers.get(request.operation)
                self.assertRegex(self.doctor("etcd", expect=int(level == "error")), f"{level} dry-run .*{code}")


if __name__ == "__main__":
    unittest.main()
