"""Sweeps every type that holds data over every way to delete it. Each way lists the same losses, and changes nothing
without consent."""

import json
import re
import shutil
import subprocess
import unittest

import advice
import cluster
import world

READS = re.compile("GET|HEAD|Get|List|Describe")
HOLDERS = {
    "aws_cloudwatch_log_group": 'name = "mine"',
    "aws_db_instance": 'identifier = "mine"\nengine = "postgres"\ninstance_class = "db.t3.micro"\n'
    'allocated_storage = 20\nusername = "admin_of_it"\npassword = "not-for-long"\nskip_final_snapshot = true',
    "aws_dynamodb_table": 'name = "mine"\nbilling_mode = "PAY_PER_REQUEST"\nhash_key = "id"\n'
    'attribute {\nname = "id"\ntype = "S"\n}',
    "aws_ebs_volume": 'availability_zone = "us-west-2a"\nsize = 1',
    "aws_ecr_repository": 'name = "mine"',
    "aws_efs_file_system": "",
    "aws_instance": 'ami = "ami-0f1a7ca4000000001"\ninstance_type = "t3.micro"',
    "aws_kms_key": "",
    "aws_s3_bucket": 'bucket = "harbor-mine"',
    "aws_secretsmanager_secret": 'name = "mine"',
    "aws_sqs_queue": 'name = "mine"',
    "aws_vpc": 'cidr_block = "10.99.0.0/16"',
}
ADDRESSES = {f"{each}.it" for each in HOLDERS}
REST = 'locals {\n  stack = "mine"\n}\nresource "aws_sns_topic" "it" {\n  name = "mine"\n}\n'
IN_FOLDER = "-chdir=stacks/mine"
VALUES = "-var-file=../../cluster.tfvars"
REPLACE = " ".join(f"-replace={each}" for each in ADDRESSES)
MENTION = re.compile(r"\((\S+) in the stack mine\)")


def write_stack(made: cluster.Cluster, holders: dict[str, str]) -> None:
    blocks = (f'resource "{kind}" "it" {{\n{body}\n}}\n' for kind, body in holders.items())
    (made.directory / "stacks/mine/main.tf").write_text(REST + "".join(blocks))


def add_stack(made: cluster.Cluster, holders: dict[str, str]) -> None:
    (made.directory / "stacks/mine").mkdir()
    for name in "versions.tf", "providers.tf", "cluster_variables.tf":
        shutil.copy(made.directory / "stacks/s3" / name, made.directory / "stacks/mine")
    write_stack(made, holders)


class Case(unittest.TestCase):
    cluster: cluster.Cluster

    def run_line(self, line: str, answer: str = "") -> tuple[int, str]:
        terrace = self.cluster.terrace
        done = subprocess.run(
            [terrace.program, *line.split()],
            cwd=terrace.directory,
            env=terrace.environment,
            input=answer,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=120,
            check=False,
        )
        return done.returncode, " ".join(done.stdout.replace("│", " ").split())


class Sweep(Case):
    @classmethod
    def setUpClass(cls) -> None:
        cls.first_moto = world.Moto()
        cls.addClassCleanup(cls.first_moto.close)
        cls.first_cluster = cluster.Cluster(cls.first_moto.endpoint, stacks=("s3",))
        cls.addClassCleanup(cls.first_cluster.close)
        add_stack(cls.first_cluster, HOLDERS)
        cls.first_cluster.terrace("up", "-auto-approve", "mine")

    def setUp(self) -> None:
        self.moto = self.first_moto.copy()
        self.addCleanup(self.moto.close)
        self.client = world.session(self.moto.endpoint)
        self.proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(self.proxy.close)
        self.cluster = self.first_cluster.copy(self.proxy.endpoint)
        self.addCleanup(self.cluster.close)

    def changes(self) -> set[str]:
        return {each.operation for each in self.proxy.requests if not READS.match(each.operation)}

    def faults(self, line: str, code: int, answer: str = "") -> list[str]:
        """Returns what is wrong with a command that must list all holders, and change nothing."""
        self.proxy.clear()
        exited, output = self.run_line(line, answer)
        wrong = [f"{each} is listed wrongly" for each in ADDRESSES ^ set(MENTION.findall(output))]
        return wrong + [f"exit code {exited}: {output[-600:]}"] * (exited != code) + sorted(self.changes())

    def sweep(self, options: str = "") -> None:
        """Tries each way to apply the plan that has these options."""
        for line, code, answer in [
            (f"plan {options} -out=all.plan mine", 0, ""),
            ("show all.plan", 0, ""),
            ("apply all.plan", 1, ""),
            (f"apply {options} -auto-approve mine", 1, ""),
            (f"apply {options} mine", 1, "yes\n"),
            (f"{IN_FOLDER} plan {VALUES} {options} -out=one.plan", 0, ""),
            (f"{IN_FOLDER} apply one.plan", 1, ""),
            (f"{IN_FOLDER} apply {VALUES} {options} -auto-approve", 1, ""),
            (f"{IN_FOLDER} apply {VALUES} {options}", 1, "yes\nyes\n"),
        ]:
            with self.subTest(line):
                self.assertEqual(self.faults(line, code, answer), [])

    def test_the_sweep_has_every_type_that_declares_data(self) -> None:
        sources = "".join(path.read_text() for path in (world.ROOT / "src/aws/types").rglob("*.cpp"))
        self.assertEqual(set(re.findall(r'\(HeldData\{[^;]*;\s*type.name = "(\w+)"', sources)), set(HOLDERS))

    def test_delete(self) -> None:
        write_stack(self.cluster, {})
        self.sweep()
        self.assertEqual(self.faults("up -auto-approve mine", 1), [])
        self.assertEqual(self.faults("up -auto-approve -json mine", 1), [])
        self.assertEqual(self.run_line("up -auto-approve -allow-data-loss mine")[0], 0)
        self.assertEqual(set(self.cluster.states()), {"aws_sns_topic"})

    def test_replace(self) -> None:
        self.sweep(REPLACE)

    def test_destroy(self) -> None:
        self.sweep("-destroy")

    def test_taint_also_in_a_state_that_terraform_wrote(self) -> None:
        path = self.cluster.directory / "stacks/mine/terraform.tfstate"
        state = json.loads(path.read_text())
        del state["terrace_values"]
        path.write_text(json.dumps(state))
        for address in ADDRESSES:
            self.cluster.terrace(IN_FOLDER, "taint", address)
        self.sweep()

    def test_down_and_destroy_list_the_losses_and_need_no_option(self) -> None:
        for line in "down mine", "destroy mine", f"{IN_FOLDER} destroy {VALUES}":
            self.assertEqual(self.faults(line, 1, "no\n"), [], line)
        code, output = self.run_line(f"{IN_FOLDER} destroy {VALUES} -target=aws_ebs_volume.it", "yes\n")
        self.assertEqual((code, MENTION.findall(output)), (0, ["aws_ebs_volume.it"]))
        for path in (self.cluster.directory / "stacks/mine").glob("*.tf"):
            path.unlink()
        code, output = self.run_line("down -auto-approve mine")
        self.assertEqual((code, set(MENTION.findall(output))), (0, ADDRESSES - {"aws_ebs_volume.it"}))
        self.assertEqual(self.cluster.states(), {})

    def test_the_sweep_finds_a_way_without_the_guard(self) -> None:
        self.cluster.set("protect_data", "false")
        self.assertIn("DeleteVolume", self.faults("apply -destroy -auto-approve mine", 1))

    def test_what_aws_would_keep_is_refused_before_the_first_change(self) -> None:
        def refused(cause: str) -> None:
            for line in (
                f"apply -auto-approve -allow-data-loss {REPLACE} mine",
                "down -auto-approve mine",
                f"{IN_FOLDER} destroy {VALUES} -auto-approve",
            ):
                self.proxy.clear()
                code, output = self.run_line(line)
                self.assertEqual((code, self.changes()), (1, set()), line)
                self.assertIn(cause, output)

        self.client("s3").put_object(Bucket="harbor-mine", Key="upload")
        refused("harbor-mine contains 1 object")
        self.client("s3").delete_object(Bucket="harbor-mine", Key="upload")
        denial = 403, b"<Error><Code>AccessDenied</Code></Error>"
        self.proxy.before = lambda _, request: (
            denial if "harbor-mine" in request.path and "versions" in request.path else None
        )
        refused("Listing the bucket harbor-mine failed")
        self.proxy.before = None
        self.client("dynamodb").update_table(TableName="mine", DeletionProtectionEnabled=True)
        refused("deletion_protection_enabled = true")

    def test_a_plan_says_that_data_is_gone(self) -> None:
        self.client("rds").delete_db_instance(DBInstanceIdentifier="mine", SkipFinalSnapshot=True)
        self.client("sns").delete_topic(TopicArn=f"arn:aws:sns:{world.REGION}:{world.ACCOUNT}:mine")
        for line, code in [
            ("plan mine", 0),
            ("plan -refresh-only mine", 0),
            (f"{IN_FOLDER} plan {VALUES}", 0),
            ("up mine", 1),
            ("up -auto-approve mine", 0),
        ]:
            exited, output = self.run_line(line, "yes\n")
            self.assertEqual((exited, MENTION.findall(output)), (code, ["aws_db_instance.it"]), line)


class SharedStates(Case):
    def setUp(self) -> None:
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.s3 = world.session(self.moto.endpoint)("s3")
        self.cluster = cluster.Cluster(self.moto.endpoint, stacks=("s3",))
        self.addCleanup(self.cluster.close)
        self.cluster.terrace("up", "-auto-approve", "s3")
        self.cluster.terrace("backend", "s3", "-auto-approve")
        add_stack(self.cluster, {})

    def versions(self) -> list[str]:
        listed = self.s3.list_object_versions(Bucket=f"{world.ACCOUNT}-harbor-states")["Versions"]
        return [each["VersionId"] for each in listed if each["Key"].endswith(".tfstate")]

    def test_no_stack_keeps_its_state_on_one_machine(self) -> None:
        for line in "up -auto-approve all", "import mine", f"{IN_FOLDER} apply {VALUES} -auto-approve":
            code, output = self.run_line(line)
            self.assertEqual(code, 1, line)
            self.assertIn("terrace backend s3", output)
        self.assertEqual(self.cluster.states(), {})
        self.assertIn("terrace backend s3", self.cluster.terrace("plan", "mine"))
        advice.in_directory(self.cluster.terrace).fixes("state_not_shared", "terrace backend s3")

    def test_both_locks_stop_every_command_that_writes_a_state(self) -> None:
        terrace = self.cluster.terrace
        terrace("backend", "s3", "-auto-approve")
        terrace("up", "-auto-approve", "mine")
        (self.cluster.directory / "stacks/mine/pulled").write_text(terrace(IN_FOLDER, "state", "pull"))
        terrace(IN_FOLDER, "workspace", "new", "old")
        terrace(IN_FOLDER, "workspace", "select", "default")
        in_folder = [
            f"apply -auto-approve {VALUES}",
            f"destroy -auto-approve {VALUES}",
            f"import {VALUES} aws_sns_topic.it an-arn",
            f"refresh {VALUES}",
            "state mv aws_sns_topic.it aws_sns_topic.other",
            "state push -force pulled",
            "state replace-provider -auto-approve hashicorp/aws example.com/a/b",
            "state rm aws_sns_topic.it",
            "taint aws_sns_topic.it",
            "untaint aws_sns_topic.it",
            "workspace delete old",
            "workspace new second",
            "workspace select -or-create second",
        ]
        lines = ["apply -auto-approve mine", "refresh mine", "import mine", *(f"{IN_FOLDER} {e}" for e in in_folder)]
        before = self.versions()
        holder = {"id": "1", "who": "ada@tower", "command": "roll etcd", "process": "elsewhere"}
        for bucket, key in ("config", "session-lock.json"), ("cloudinit", "lock.json"):
            self.s3.put_object(Bucket=f"{world.ACCOUNT}-harbor-{bucket}", Key=key, Body=json.dumps(holder))
            for line in lines:
                with self.subTest(line, lock=key):
                    code, output = self.run_line(line)
                    self.assertEqual((code, "ada@tower" in output), (1, True), output)
            terrace(IN_FOLDER, "state", "list")
            self.s3.delete_object(Bucket=f"{world.ACCOUNT}-harbor-{bucket}", Key=key)
        self.assertEqual(self.versions(), before)
        terrace(IN_FOLDER, "state", "rm", "aws_sns_topic.it")


class SharedObjects(Case):
    def test_the_identity_provider_stays_while_another_role_trusts_it(self) -> None:
        moto = world.Moto()
        self.addCleanup(moto.close)
        iam = world.session(moto.endpoint)("iam")
        self.cluster = cluster.Cluster(moto.endpoint, cluster.APPLICATIONS, ("s3", "iam", "applications"))
        self.addCleanup(self.cluster.close)
        self.cluster.terrace("up", "-auto-approve", "all")
        trust = iam.get_role(RoleName="harbor-deploy-store")["Role"]["AssumeRolePolicyDocument"]
        iam.create_role(RoleName="prod-deploy-shop", AssumeRolePolicyDocument=json.dumps(trust))
        self.cluster.terrace("plan", "-destroy", "-out=all.plan", "applications")
        for line, code in [
            ("up -auto-approve -allow-data-loss -var=applications={} applications", 1),
            ("apply -allow-data-loss all.plan", 1),
            (f"-chdir=stacks/applications destroy -auto-approve {VALUES}", 1),
            ("down -auto-approve -force all", 0),
        ]:
            exited, output = self.run_line(line)
            self.assertEqual((exited, "of the roles prod-deploy-shop " in output), (code, True), output)
            self.assertEqual(len(iam.list_open_id_connect_providers()["OpenIDConnectProviderList"]), 1)
        self.assertEqual(self.cluster.states(), {})


if __name__ == "__main__":
    unittest.main()
