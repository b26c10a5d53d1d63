"""States in S3: runs, locks, workspaces and moves between backends, by Terraform's words; a run that was killed on one machine is
settled on another; a cluster whose states are shared."""
import json
import pathlib
import shutil
import signal
import tempfile
import unittest

import cluster
import world

BACKEND = '''terraform {
  backend "s3" {
    bucket       = "states"
    key          = "%s/terraform.tfstate"
    use_lockfile = true
    %s
  }
}
'''
DATA = 'resource "terraform_data" "a" {\n  input = "%s"\n}\noutput "o" {\n  value = terraform_data.a.output\n}\n'
VPC = 'resource "aws_vpc" "main" {\n  cidr_block = "10.0.0.0/16"\n}\n'
LOCK = {"ID": "11111111-2222-3333-4444-555555555555", "Operation": "OperationTypeApply", "Info": "", "Who": "ada@elsewhere",
        "Version": "1.11.4", "Created": "2026-01-02T03:04:05Z", "Path": "states/a/terraform.tfstate"}


class S3Test(unittest.TestCase):
    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(self.proxy.close)
        client = world.session(self.moto.endpoint)
        self.s3, self.dynamodb, self.ec2 = client("s3"), client("dynamodb"), client("ec2")
        self.s3.create_bucket(Bucket="states", CreateBucketConfiguration={"LocationConstraint": world.REGION})
        self.folder = tempfile.TemporaryDirectory(prefix="terrace-")
        self.addCleanup(self.folder.cleanup)
        self.here = self.machine("here", BACKEND % ("a", "") + DATA % "x")

    def machine(self, name, text):
        """A directory with a configuration and nothing else, as another operator has it."""
        directory = pathlib.Path(self.folder.name, name)
        directory.mkdir()
        (directory / "main.tf").write_text(text)
        return world.Terrace(directory, world.environment(self.proxy.endpoint))

    def write(self, terrace, text):
        pathlib.Path(terrace.directory, "main.tf").write_text(text)

    def keys(self):
        return [o["Key"] for o in self.s3.list_objects_v2(Bucket="states").get("Contents", [])]

    def state(self, key="a/terraform.tfstate"):
        return json.loads(self.s3.get_object(Bucket="states", Key=key)["Body"].read())

    def refused(self, terrace, words, *command):
        output = " ".join(terrace(*command, expect=1).split())
        for word in words:
            self.assertIn(word, output)

    def test_a_run_leaves_its_state_in_the_bucket_and_nothing_else(self):
        self.here("apply", "-auto-approve")
        self.assertEqual(self.keys(), ["a/terraform.tfstate"])
        self.assertEqual(self.state()["outputs"]["o"]["value"], "x")
        self.assertFalse(list(pathlib.Path(self.here.directory).glob("*.tfstate*")))
        other = self.machine("there", BACKEND % ("a", "") + DATA % "x")
        other("plan", "-detailed-exitcode")
        self.assertEqual(other("output", "-raw", "o"), "x")
        self.assertEqual(other("state", "list"), "terraform_data.a\n")
        other("taint", "terraform_data.a")
        self.assertIn("must be replaced", self.here("plan"))
        self.assertEqual(self.state()["serial"], 2)
        self.write(other, BACKEND % ("b", "") + 'data "terraform_remote_state" "a" {\n  backend = "s3"\n  config = {\n    bucket = "states"\n'
                   '    key    = "a/terraform.tfstate"\n  }\n}\noutput "o" {\n  value = data.terraform_remote_state.a.outputs.o\n}\n')
        other("init", "-reconfigure")
        other("apply", "-auto-approve")
        self.assertEqual(other("output", "-raw", "o"), "x")

    def test_a_lock_keeps_others_out_until_it_is_taken_away(self):
        self.s3.put_object(Bucket="states", Key="a/terraform.tfstate.tflock", Body=json.dumps(LOCK))
        self.refused(self.here, ["Error acquiring the state lock", "ada@elsewhere", "terrace force-unlock " + LOCK["ID"]], "plan")
        self.refused(self.here, ["does not match the existing lock ID"], "force-unlock", "-force", "1234")
        self.assertIn("successfully unlocked", self.here("force-unlock", "-force", LOCK["ID"]))
        self.refused(self.here, ["is not locked"], "force-unlock", "-force", LOCK["ID"])
        self.here("apply", "-auto-approve")

    def test_a_table_of_dynamodb_locks_too(self):
        self.dynamodb.create_table(TableName="locks", BillingMode="PAY_PER_REQUEST", KeySchema=[{"AttributeName": "LockID", "KeyType": "HASH"}],
                                   AttributeDefinitions=[{"AttributeName": "LockID", "AttributeType": "S"}])
        self.write(self.here, BACKEND.replace("use_lockfile = true", 'dynamodb_table = "locks"') % ("a", "") + DATA % "x")
        self.here("apply", "-auto-approve")
        items = self.dynamodb.scan(TableName="locks")["Items"]
        self.assertEqual([item["LockID"]["S"] for item in items], ["states/a/terraform.tfstate-md5"])
        self.dynamodb.put_item(TableName="locks", Item={"LockID": {"S": "states/a/terraform.tfstate"}, "Info": {"S": json.dumps(LOCK)}})
        self.refused(self.here, ["Error acquiring the state lock", "ada@elsewhere"], "apply", "-auto-approve")
        self.here("force-unlock", "-force", LOCK["ID"])
        self.here("plan", "-detailed-exitcode")
        self.here("workspace", "new", "dev")
        self.here("apply", "-auto-approve")
        self.here("workspace", "select", "default")
        self.here("workspace", "delete", "-force", "dev")
        items = self.dynamodb.scan(TableName="locks")["Items"]
        self.assertEqual([item["LockID"]["S"] for item in items], ["states/a/terraform.tfstate-md5"])
        # Somebody deletes the state: that is no state of nothing.
        self.s3.delete_object(Bucket="states", Key="a/terraform.tfstate")
        self.refused(self.here, ["s3://states/a/terraform.tfstate is missing", "states/a/terraform.tfstate-md5"], "apply", "-auto-approve")

    def killed_after(self, terrace, operation):
        """An apply that ends when AWS has carried out `operation` and before the answer is read."""
        process = terrace.start("apply", "-auto-approve")

        def kill(_, request):
            if request.operation == operation:
                process.send_signal(signal.SIGKILL)
                process.wait()
        self.proxy.after = kill
        process.communicate(timeout=60)
        self.proxy.after = None
        self.assertEqual(process.returncode, -signal.SIGKILL)

    def test_what_a_killed_run_made_is_taken_over_on_another_machine(self):
        self.write(self.here, BACKEND % ("a", "") + VPC)
        vpcs = len(self.ec2.describe_vpcs()["Vpcs"])
        self.killed_after(self.here, "CreateVpc")
        self.assertIn("a/terraform.tfstate.tflock", self.keys())
        other = self.machine("there", BACKEND % ("a", "") + VPC)
        # The lock of a process of this machine that is gone is nobody's.
        self.assertIn("0 added", other("apply", "-auto-approve").replace("No changes", "0 added"))
        self.assertEqual(len(self.ec2.describe_vpcs()["Vpcs"]), vpcs + 1)
        self.assertEqual(self.keys(), ["a/terraform.tfstate"])
        self.assertEqual([r["type"] for r in self.state()["resources"]], ["aws_vpc"])

    def test_a_state_that_another_run_wrote_is_not_overwritten(self):
        self.here("apply", "-auto-approve")

        def meanwhile(_, request):
            if request.method == "PUT" and request.path.endswith("/a/terraform.tfstate"):
                self.s3.put_object(Bucket="states", Key="a/terraform.tfstate", Body=json.dumps(dict(self.state(), serial=9)))
        self.write(self.here, BACKEND % ("a", "") + DATA % "y")
        self.proxy.before = meanwhile
        self.refused(self.here, ["Another run wrote s3://states/a/terraform.tfstate", "errored.tfstate"], "apply", "-auto-approve", "-lock=false")
        self.proxy.before = None
        self.assertEqual(self.state()["serial"], 9)
        self.assertIn('"y"', pathlib.Path(self.here.directory, "errored.tfstate").read_text())

    def test_workspaces(self):
        self.here("apply", "-auto-approve")
        self.assertIn('switched to workspace "dev"', self.here("workspace", "new", "dev"))
        self.assertEqual(self.here("workspace", "list"), "  default\n* dev\n\n")
        self.write(self.here, BACKEND % ("a", "") + DATA % "${terraform.workspace}")
        self.here("apply", "-auto-approve")
        self.assertEqual(self.state("env:/dev/a/terraform.tfstate")["outputs"]["o"]["value"], "dev")
        self.assertEqual(self.state()["outputs"]["o"]["value"], "x")
        self.refused(self.here, ["is your active workspace"], "workspace", "delete", "dev")
        self.here("workspace", "select", "default")
        self.refused(self.here, ["Workspace is not empty", "terraform_data.a"], "workspace", "delete", "dev")
        self.here("workspace", "delete", "-force", "dev")
        self.assertEqual(self.keys(), ["a/terraform.tfstate"])
        self.refused(self.here, ["doesn't exist"], "workspace", "select", "dev")
        self.refused(self.here, ["is not allowed"], "workspace", "new", "a/b")

    def test_an_empty_prefix_of_workspaces(self):
        """Terraform keeps them at WORKSPACE/KEY; older releases of terrace kept them where they are without a prefix."""
        self.write(self.here, BACKEND % ("a", 'workspace_key_prefix = ""') + DATA % "x")
        self.here("workspace", "new", "dev")
        self.here("apply", "-auto-approve")
        self.assertEqual(self.keys(), ["dev/a/terraform.tfstate"])
        self.assertEqual(self.here("workspace", "list"), "  default\n* dev\n\n")
        self.s3.copy_object(Bucket="states", Key="env:/old/a/terraform.tfstate", CopySource="states/dev/a/terraform.tfstate")
        self.assertIn("  old\n", self.here("workspace", "list"))
        self.here("workspace", "select", "old")
        self.here("plan", "-detailed-exitcode")
        self.write(self.here, BACKEND % ("a", 'workspace_key_prefix = ""') + DATA % "y")
        self.here("apply", "-auto-approve")
        self.assertEqual(self.keys(), ["dev/a/terraform.tfstate", "old/a/terraform.tfstate"])
        self.assertEqual(self.state("old/a/terraform.tfstate")["outputs"]["o"]["value"], "y")
        self.here("workspace", "select", "default")
        self.here("workspace", "delete", "-force", "dev")
        self.assertEqual(self.keys(), ["old/a/terraform.tfstate"])

    def answers(self, fits, *answers):
        """What fits is answered in AWS's place, as long as there are answers."""
        left = list(answers)
        self.proxy.before = lambda _, request: left.pop(0) if left and fits(request) else None
        return left

    def test_a_state_that_is_not_shown_yet_is_waited_for(self):
        """As S3 may do for minutes after versioning is first switched on."""
        self.here("apply", "-auto-approve")
        absent = (404, b"<Error><Code>NoSuchKey</Code><Message>The specified key does not exist.</Message></Error>")
        left = self.answers(lambda request: request.method == "GET" and request.path.endswith("/a/terraform.tfstate?x-id=GetObject")
                            or request.method == "GET" and request.path.endswith("/a/terraform.tfstate"), absent, absent)
        self.here("plan", "-detailed-exitcode")
        self.assertEqual(left, [])

    def test_another_write_under_way_is_waited_for(self):
        conflict = (409, b"<Error><Code>ConditionalRequestConflict</Code><Message>Conflict.</Message></Error>")
        left = self.answers(lambda request: request.method == "PUT" and "/a/terraform.tfstate" in request.path and "tflock" not in request.path,
                            conflict, conflict)
        self.here("apply", "-auto-approve")
        self.assertEqual(left, [])
        self.assertEqual(self.state()["serial"], 1)

    def test_rights_as_terraform_documents_them(self):
        """They name the state and its lock, not the journal."""
        denied = (403, b"<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>")
        self.proxy.before = lambda _, request: denied if ".journal" in request.path else None
        self.write(self.here, BACKEND % ("a", "") + VPC)
        output = self.here("apply", "-auto-approve")
        self.assertEqual(output.count("Running without a journal"), 1)
        self.assertIn("s3://states/a/terraform.tfstate.journal/", " ".join(output.split()))
        self.assertEqual([r["type"] for r in self.state()["resources"]], ["aws_vpc"])
        self.here("plan", "-detailed-exitcode")

    def test_a_key_from_the_environment_encrypts_the_state(self):
        keys = []

        def note(_, request):
            if request.method in ("GET", "PUT") and "/a/terraform.tfstate" in request.path:
                keys.append({name.lower(): value for name, value in request.headers.items()}.get("x-amz-server-side-encryption-customer-key"))
        self.proxy.before = note
        self.here.environment["AWS_SSE_CUSTOMER_KEY"] = "MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE="
        self.here("apply", "-auto-approve")
        self.assertEqual(set(keys), {"MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE="})
        self.write(self.here, BACKEND % ("a", 'kms_key_id = "k"') + DATA % "x")
        self.refused(self.here, ["Set either kms_key_id or the environment variable AWS_SSE_CUSTOMER_KEY"], "init", "-reconfigure")

    def test_states_move_with_the_backend(self):
        self.write(self.here, DATA % "x")
        self.here("apply", "-auto-approve")
        self.write(self.here, BACKEND % ("a", "") + DATA % "x")
        self.refused(self.here, ["Backend initialization required", "terrace init"], "plan")
        self.refused(self.here, ["-force-copy"], "init", "-input=false")
        self.assertIn('configured the backend "s3"', self.here("init", "-force-copy"))
        self.here("plan", "-detailed-exitcode")
        self.write(self.here, BACKEND % ("b", "") + DATA % "x")
        self.refused(self.here, ["Backend configuration block has changed"], "apply", "-auto-approve")
        self.refused(self.here, ["Backend configuration changed", "-migrate-state"], "init")
        self.here("init", "-migrate-state", "-force-copy")
        self.here("plan", "-detailed-exitcode")
        self.assertEqual(self.keys(), ["a/terraform.tfstate", "b/terraform.tfstate"])
        self.write(self.here, DATA % "x")
        self.refused(self.here, ['Unsetting the previously set backend "s3"'], "plan")
        self.here("init", "-migrate-state", "-force-copy")
        self.here("plan", "-detailed-exitcode")
        self.assertTrue(pathlib.Path(self.here.directory, "terraform.tfstate").exists())

    def test_objects_are_arguments_in_the_block_and_in_backend_config(self):
        self.write(self.here, BACKEND % ("a", 'endpoints = { s3 = "%s" }' % self.proxy.endpoint) + DATA % "x")
        role = '-backend-config=assume_role={ role_arn = "arn:aws:iam::%s:role/states" }' % world.ACCOUNT
        session = ("<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>AKIAIOSFODNN7EXAMPLE</AccessKeyId>"
                   "<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>2099-01-01T00:00:00Z"
                   "</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>")
        self.proxy.before = lambda _, request: (200, session.encode()) if request.operation == "AssumeRole" else None
        for options in ([role], [role], []):
            self.here("init", *options)
        self.proxy.clear()
        self.here("apply", "-auto-approve")
        self.assertIn("AssumeRole", [request.operation for request in self.proxy.requests])
        self.write(self.here, BACKEND % ("a", "") + DATA % "x")
        self.refused(self.here, ["Backend configuration block has changed"], "plan")
        self.refused(self.here, ["have changed: endpoints"], "init", role)

    def test_a_workspace_with_only_a_journal_is_listed_and_deleted(self):
        self.s3.put_object(Bucket="states", Key="env:/dev/a/terraform.tfstate.journal/00000001",
                           Body='{"journal":1,"lineage":"l","serial":0}\n')
        self.assertIn("dev", self.here("workspace", "list"))
        self.here("workspace", "delete", "-force", "dev")
        self.assertEqual(self.keys(), [])

    def test_what_is_wrong_is_told(self):
        self.write(self.here, BACKEND % ("a", 'bukket = "x"') + DATA % "x")
        self.refused(self.here, ["Unsupported argument", 'Did you mean "bucket"?'], "plan")
        self.write(self.here, BACKEND % ("a", "profile = var.p") + DATA % "x")
        self.refused(self.here, ["Variables not allowed"], "plan")
        self.write(self.here, BACKEND.replace('"states"', '"none"') % ("a", "") + DATA % "x")
        self.refused(self.here, ['S3 bucket "none" does not exist'], "plan", "-lock=false")
        other = self.machine("there", 'terraform {\n  backend "s3" {\n    key = "k"\n  }\n}\n' + DATA % "x")
        self.refused(other, ['needs the argument "bucket"', "-backend-config"], "plan")
        other("init", "-backend-config=bucket=states")
        other("apply", "-auto-approve")
        self.assertEqual(self.keys(), ["k"])


class SharedClusterTest(unittest.TestCase):
    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.cluster = cluster.Cluster(self.moto.endpoint)
        self.addCleanup(self.cluster.close)
        self.s3 = world.session(self.moto.endpoint)("s3")

    def test_two_operators_have_one_cluster(self):
        terrace, bucket = self.cluster.terrace, f"{world.ACCOUNT}-harbor-states"
        terrace("up", "-auto-approve", "vpc", "s3")
        terrace("backend", "s3", "-auto-approve")
        terrace("backend", "s3", "-auto-approve")  # can be run again
        self.assertIn(f"s3://{bucket}/vpc/terraform.tfstate", terrace("backend", "show"))
        terrace("plan", "-detailed-exitcode", "vpc", "s3")
        terrace("up", "-auto-approve", "all")
        self.assertEqual(self.s3.get_bucket_versioning(Bucket=bucket)["Status"], "Enabled")
        # The other one has what git has.
        with tempfile.TemporaryDirectory(prefix="terrace-") as folder:
            other = pathlib.Path(folder, "harbor")
            ignored = shutil.ignore_patterns("*.tfstate", "*.tfstate.*", ".terraform", ".terraform.tfstate.lock.info")
            shutil.copytree(self.cluster.directory, other, ignore=ignored)
            theirs = world.Terrace(other, terrace.environment)
            theirs("plan", "-detailed-exitcode", "all")
            self.assertIn("vpc-", theirs("vpc-id"))
            theirs("down", "-auto-approve", "worker")
        self.assertIn("never created", terrace("status").replace("taken down", "never created"))
        terrace("backend", "local", "-auto-approve")
        self.assertFalse((self.cluster.directory / "stacks" / "vpc" / "backend.tf").exists())
        terrace("up", "-auto-approve", "all")
        terrace("down", "-auto-approve", "all")


if __name__ == "__main__":
    unittest.main(verbosity=2)
