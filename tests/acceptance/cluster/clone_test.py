"""A second operator's git clone of a full cluster. It plans no change, whatever other files either machine has, and
it gets the ssh key and the certificates."""

import base64
import json
import pathlib
import re
import shutil
import stat
import subprocess
import tempfile
import threading
import unittest

import cluster
import world

PASSPHRASE = "correct horse battery"
BUCKET = f"{world.ACCOUNT}-harbor-config"
# What editors, file managers and git leave behind.
STRAYS = (
    *(".DS_Store", "._motd", ".AppleDouble/motd", "__MACOSX/motd", "Thumbs.db", "Desktop.ini", ".directory", "Icon\r"),
    *(".motd.swp", "motd~", "#motd#", ".#motd", "4913", "motd.save", "motd.save.1", ".motd.kate-swp", ".~lock.motd#"),
    *("motd___jb_tmp___", ".idea/workspace.xml", ".vscode/settings.json", ".goutputstream-A1B2C3", ".nfs0000000012ab"),
    *("motd.orig", "motd.rej", "motd.bak", "motd.BAK", "motd.old", "motd.tmp", "motd:Zone.Identifier", ".gitkeep"),
    *("motd copy", "a copy 2.service", "a - Copy.service", "a (1).service", "a_BACKUP_123.service"),
)


def flowing(text: str) -> str:
    return " ".join(text.replace("│", " ").split())


def git(directory: pathlib.Path, *arguments: str) -> str:
    settings = ("-c", "user.name=ada", "-c", "user.email=ada@example.com", "-c", "core.excludesFile=/dev/null")
    return subprocess.run(
        ["git", *settings, *arguments], cwd=directory, check=True, capture_output=True
    ).stdout.decode()


def commit(directory: pathlib.Path) -> None:
    git(directory, "add", "-A")
    git(directory, "commit", "-qm", "Change the cluster")


def write(path: pathlib.Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def pem_files(folder: pathlib.Path) -> dict[str, tuple[str, int]]:
    return {path.name: (path.read_text(), stat.S_IMODE(path.stat().st_mode)) for path in folder.glob("*.pem")}


class Operator:
    def __init__(self, directory: pathlib.Path, endpoint: str) -> None:
        self.directory, self.certs = directory, directory / "certs"
        self.terrace = world.Terrace(directory, world.environment(endpoint, TERRACE_CA_PASSPHRASE=PASSPHRASE))
        self.terrace.environment.pop("SSH_AUTH_SOCK", None)

    def __call__(self, line: str, expect: int | None = 0) -> str:
        return flowing(self.terrace(*line.split(), expect=expect))

    def plans_no_change(self, stacks: str = "all") -> str:
        return self(f"plan -detailed-exitcode {stacks}")

    def buy_certificate(self, name: str) -> None:
        self.certs.mkdir(exist_ok=True)
        options = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout site-key.pem -out site.pem"
        subprocess.run(
            ["openssl", *options.split(), "-subj", f"/CN={name}"], cwd=self.certs, check=True, capture_output=True
        )


class CloneTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.first_moto = world.Moto()
        cls.addClassCleanup(cls.first_moto.close)
        values = cluster.EVERYTHING.replace("buckets_force_destroy", "# ") + 'admiral_load_balancers = ["dockerhub"]\n'
        cls.first = cluster.Cluster(cls.first_moto.endpoint, values, cluster.ALL)
        cls.addClassCleanup(cls.first.close)
        (cls.first.directory / "nodes/terraced.tar.gz").write_bytes(b"an agent\r\n\0")
        ada = Operator(cls.first.directory, cls.first_moto.endpoint)
        for line in ("keys create", "certs create", "up -auto-approve all", "backend s3 -auto-approve"):
            ada(line)
        git(ada.directory, "init", "-q")
        commit(ada.directory)

    def setUp(self) -> None:
        self.moto = self.first_moto.copy()
        self.addCleanup(self.moto.close)
        self.proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(self.proxy.close)
        self.client = world.session(self.moto.endpoint)
        copy = self.first.copy(self.proxy.endpoint)
        self.addCleanup(copy.close)
        self.ada = Operator(copy.directory, self.proxy.endpoint)
        self.bob = self.clone()

    def clone(self, *settings: str) -> Operator:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="terrace-")))
        git(folder, "clone", "-q", *settings, str(self.ada.directory), "bob's clone")
        return Operator(folder / "bob's clone", self.proxy.endpoint)

    def served(self) -> set[str]:
        iam = self.client("iam")
        names = [
            each["ServerCertificateName"] for each in iam.list_server_certificates()["ServerCertificateMetadataList"]
        ]
        found = [iam.get_server_certificate(ServerCertificateName=name)["ServerCertificate"] for name in names]
        return {each["CertificateBody"].strip() for each in found}

    def forget_stored_files(self) -> None:
        """Leaves the bucket and the directory as a released version did."""
        for each in self.client("s3").list_objects_v2(Bucket=BUCKET)["Contents"]:
            self.client("s3").delete_object(Bucket=BUCKET, Key=each["Key"])
        (self.ada.certs / ".stored.json").unlink()

    def test_a_clone_plans_no_change(self) -> None:
        # Without the committed files that a user may also ignore, and with other line ends and modes.
        bob = self.clone("-c", "core.autocrlf=true")
        self.assertIn(b"\r\n", (bob.directory / "nodes/common/units/terraced.service").read_bytes())
        (bob.directory / "nodes/common/units/terraced.service").chmod(0o755)
        (bob.directory / "nodes/terraced.tar.gz").unlink()
        shutil.rmtree(bob.directory / "keys")
        shutil.rmtree(bob.directory / ".terrace")
        self.assertNotIn("Warning", bob.plans_no_change())
        bob("-chdir=stacks/elb-dockerhub plan -detailed-exitcode -var-file=../../cluster.tfvars")
        self.assertFalse(bob.certs.exists())

    def test_status_and_costs_agree(self) -> None:
        ada, bob = (json.loads(each.terrace("status", "-json", "elb-dockerhub")) for each in (self.ada, self.bob))
        self.assertEqual(len(bob["certificates"]), 6)
        for member in ("stacks", "certificates"):
            self.assertEqual(bob[member], ada[member])
        self.assertEqual(self.bob("doctor elb-dockerhub"), self.ada("doctor elb-dockerhub"))
        plans = [each('plan -var=tags={"a"="b"} elb-dockerhub') for each in (self.ada, self.bob)]
        self.assertEqual(*(re.search(r"cost about \S+", plan)[0] for plan in plans))

    def test_no_ignored_file_changes_a_plan(self) -> None:
        """Puts a file for each line of .gitignore wherever a plan looks."""
        with open(self.bob.directory / ".git/info/exclude", "a") as own:
            own.write("*.auto.tfvars\nterraform.tfvars\nmine.tf\n")
        lines = (self.bob.directory / ".gitignore").read_text().split("\n") + [
            "*.auto.tfvars",
            "terraform.tfvars",
            "mine.tf",
        ]
        patterns = [
            line.strip("/").split("/")[-1] + "/x" * line.endswith("/") for line in lines if line[:1] not in "#!"
        ]
        names = {pattern.replace("[0-9]", "1").replace("*", "x") for pattern in patterns}
        self.assertLessEqual({"override.tf", "x.pem", "x.key", ".terraform/x"}, names)
        folders = (
            ".",
            "certs",
            "keys",
            "stacks/worker",
            "modules/node-group",
            "nodes",
            "nodes/worker/files/etc",
            "nodes/common/units",
        )
        for path in (f"{folder}/{name}" for folder in folders for name in names):
            text = "{}" if path.endswith(".json") else 'tags = { a = "b" }\n' if path.endswith("vars") else "# mine\n"
            write(self.bob.directory / path, text)
        git(self.bob.directory, "clean", "-fdq")  # removes those that git does not ignore in that place
        ignored = git(self.bob.directory, "ls-files", "--others").split("\n")[:-1]
        self.assertGreater(len(ignored), 100)
        refusal = self.bob("plan -only worker", expect=1)
        named = {path for path in ignored if f'"!/{path}"' in refusal}
        self.assertLessEqual(
            {"stacks/worker/override.tf", "stacks/worker/x.auto.tfvars", "nodes/worker/files/etc/x.key"}, named
        )
        self.bob.plans_no_change("vpc")
        self.bob("plan -destroy -only worker")
        for path in named:
            (self.bob.directory / path).unlink()
        self.assertNotIn("Warning", self.bob.plans_no_change("-only worker elb-ci"))

    def test_stray_files_do_not_reach_the_nodes(self) -> None:
        (self.bob.directory / ".git/info/exclude").write_text(".DS_Store\n*~\n")
        for folder in ("common/files/etc", "flatcar/files", "worker/units"):
            for name in STRAYS:
                write(self.bob.directory / "nodes" / folder / name, "${ not a template\n")
        # Only names that a person may have chosen get a warning.
        warned = re.findall(r"nodes/worker/units/(.+?): ", flowing(self.bob.plans_no_change("-only worker")))
        chosen = [name for name in STRAYS if re.fullmatch(r"(motd[. ]|a).*", name)]
        self.assertEqual(sorted(warned), sorted(chosen))

    def test_a_clone_names_an_ignored_file_that_was_applied(self) -> None:
        path = "nodes/worker/files/etc/ssl/company.pem"
        write(self.ada.directory / path, "a public certificate\n")
        away = (self.ada.directory / ".git").rename(self.ada.directory.parent / "git")
        self.assertIn(f"Other clones don't have {path}", self.ada("up -auto-approve -only worker"))
        away.rename(self.ada.directory / ".git")
        commit(self.ada.directory)
        self.assertIn(f"was applied with {path}", self.clone()("up -auto-approve -only worker", expect=1))
        # Released versions wrote no record.
        older = self.clone()
        (older.directory / ".terrace/ignored-files").unlink()
        self.assertIn("was applied with nodes/*/files/etc/ssl/company.pem", older("plan -only worker", expect=1))
        (older.directory / ".terrace/ignored-files").touch()
        older("plan -detailed-exitcode -only worker", expect=2)
        with open(self.ada.directory / ".gitignore", "a") as lines:
            lines.write(f"!/{path}\n")
        commit(self.ada.directory)
        self.clone().plans_no_change("-only worker")

    def test_the_second_operator_fetches_both(self) -> None:
        self.assertIn("terrace keys fetch", self.bob("keys exists", expect=1))
        self.assertIn("terrace certs fetch", self.bob("certs show", expect=1))
        for folder in ("keys", "certs"):
            self.bob(f"{folder} fetch")
            self.assertEqual(pem_files(self.bob.directory / folder), pem_files(self.ada.directory / folder))
        self.bob("keys exists")
        self.bob("certs show")
        self.assertEqual(git(self.bob.directory, "status", "--porcelain"), "")

    def test_private_keys_stay_private(self) -> None:
        log = self.bob.directory.parent / "log"
        self.ada("certs renew -new-key site")
        self.bob.terrace.environment.update(TF_LOG="trace", TF_LOG_PATH=str(log))
        output = (
            self.bob("plan -detailed-exitcode -only elb-ci", expect=2)
            + self.bob("certs fetch")
            + self.bob("keys fetch")
        )
        texts = [output, log.read_text(), git(self.ada.directory, "log", "-p")]
        s3 = self.client("s3")
        for each in s3.list_objects_v2(Bucket=BUCKET)["Contents"]:
            found = s3.get_object(Bucket=BUCKET, Key=each["Key"])
            if found.get("ServerSideEncryption") != "aws:kms":
                texts.append(found["Body"].read().decode())
        self.assertEqual(len(texts), 4)
        for key in (*self.ada.certs.glob("*-key.pem"), self.ada.directory / "keys/harbor.pem"):
            for text in texts:
                self.assertNotIn(key.read_text().split("\n")[2], text)
                self.assertNotIn(base64.b64encode(key.read_bytes()).decode()[80:160], text)
        # Of the config bucket, nodes can read these only.
        for role in ("etcd", "worker", "admiral"):
            policy = self.client("iam").get_role_policy(RoleName=f"harbor-{role}", PolicyName="node")["PolicyDocument"]
            objects = set(re.findall(rf"{BUCKET}/([^\"]*)", json.dumps(policy)))
            self.assertLessEqual(objects, {"apps/*", "session-lock.json"})

    def test_an_outdated_copy_does_not_roll_back(self) -> None:
        self.bob("certs fetch")
        old = pem_files(self.bob.certs)
        self.ada("certs renew -new-key site")
        self.assertIn("terrace certs fetch", self.bob("up -auto-approve -only elb-ci elb-dockerhub"))
        self.assertEqual(self.served(), {(self.ada.certs / "site.pem").read_text().strip()})
        self.assertIn("terrace certs fetch", self.bob("certs renew etcd-client", expect=1))
        self.assertEqual(pem_files(self.bob.certs), old)
        # An old backup is not a change either.
        for name, (text, _) in old.items():
            (self.ada.certs / name).write_text(text)
        self.assertIn("terrace certs fetch", self.ada.plans_no_change("-only elb-ci"))

    def test_a_cluster_of_a_released_version(self) -> None:
        self.forget_stored_files()
        self.assertIn("terrace up s3", self.bob("certs fetch", expect=1))
        self.bob.plans_no_change("-only elb-ci elb-dockerhub")
        shutil.copytree(self.ada.certs, self.bob.certs)
        self.ada("certs renew site")
        self.ada("up -auto-approve -only elb-ci")
        self.forget_stored_files()
        # Whoever stores first, the newer certificate wins.
        for operator, line in ((self.bob, "up -auto-approve s3"), (self.ada, "backend s3 -auto-approve")):
            self.assertIn("Stored the certificates", operator(line))
            self.bob.plans_no_change("-only elb-ci")
        self.bob("certs fetch")
        self.assertEqual(pem_files(self.bob.certs), pem_files(self.ada.certs))

    def test_two_bought_certificates(self) -> None:
        self.bob("certs fetch")
        self.ada.buy_certificate("ada.example.com")
        self.bob.buy_certificate("bob.example.com")
        bought = (self.bob.certs / "site.pem").read_text()
        self.ada("up -auto-approve -only elb-ci elb-dockerhub")
        self.assertIn("have both changed", self.bob("up -auto-approve -only elb-ci elb-dockerhub"))
        self.assertEqual(self.served(), {(self.ada.certs / "site.pem").read_text().strip()})
        self.bob("certs fetch")
        self.assertEqual([path.read_text() for path in self.bob.certs.glob("replaced-*/site.pem")], [bought])
        self.assertEqual(git(self.bob.directory, "status", "--porcelain"), "")

    def test_a_clone_applies_a_saved_plan_with_a_new_certificate(self) -> None:
        self.ada.buy_certificate("ada.example.com")
        self.ada("plan -out=review.tfplan -only elb-ci elb-dockerhub")
        shutil.copy(self.ada.directory / "review.tfplan", self.bob.directory)
        self.bob("apply review.tfplan")
        self.assertEqual(self.served(), {(self.ada.certs / "site.pem").read_text().strip()})
        self.assertFalse(self.bob.certs.exists())
        # The bucket still has the earlier certificate.
        self.bob.plans_no_change("-only elb-ci")

    def test_two_renew_at_once(self) -> None:
        self.bob("certs fetch")
        both = threading.Barrier(2)

        def meet(_, request) -> tuple[int, bytes] | None:
            if request.path.endswith("/lock.json"):  # so that they meet, as two of an earlier release do
                return 404, b"<Error><Code>NoSuchBucket</Code></Error>"
            if request.method == "PUT" and "index.json" in request.path:
                both.wait(60)
            return None

        self.proxy.before = meet
        runs = {each: each.terrace.start("certs", "renew", "-new-key", "etcd-ca") for each in (self.ada, self.bob)}
        outputs = {each: flowing(run.communicate(timeout=120)[0]) for each, run in runs.items()}
        self.proxy.before = None
        won, lost = sorted(runs, key=lambda each: runs[each].returncode)
        self.assertEqual((runs[won].returncode, runs[lost].returncode), (0, 1), outputs)
        self.assertIn("terrace certs fetch", outputs[lost])
        self.assertIn("were not stored", lost("up -auto-approve s3"))
        won("certs show")
        lost("certs fetch")
        lost("certs show")

    def test_a_replaced_ssh_key_does_not_come_back(self) -> None:
        self.bob("keys fetch")
        for line in ("keys delete -auto-approve", "keys create", "up -auto-approve -only etcd"):
            self.ada(line)
        self.assertIn("terrace keys fetch", self.bob.plans_no_change("-only etcd"))
        self.assertIn("is not the cluster's", self.bob("up -auto-approve s3"))
        self.assertIn("keys/replaced-", self.bob("keys fetch"))
        self.assertNotIn("Warning", self.bob.plans_no_change("-only etcd"))

    def test_down_names_what_stays(self) -> None:
        self.client("ssm").put_parameter(Name="/harbor/apps/deploy-key", Value="a key", Type="SecureString")
        # Only a machine that has the stored files may delete them without -force.
        self.assertIn("protected from deletion", self.bob("down -auto-approve -only s3", expect=1))
        output = self.ada("down -auto-approve all")
        self.assertIn("aws ssm delete-parameter --region us-west-2 --name /harbor/apps/deploy-key", output)
        for command in ("keys delete", "certs delete"):
            self.assertIn(f"terrace {command}", output)
            self.ada(f"{command} -auto-approve")
        self.assertEqual(self.client("ec2").describe_key_pairs()["KeyPairs"], [])
        names = [each["Name"] for each in self.client("ssm").describe_parameters()["Parameters"]]
        self.assertEqual(names, ["/harbor/apps/deploy-key"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
