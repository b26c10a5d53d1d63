"""The cases of acceptance/permissions: every command, in the order of a cluster's lifecycle, with the printed
policies."""

import collections
import contextlib
import dataclasses
import json
import os
import pathlib
import shlex
import signal
import subprocess
import tempfile
import threading
import types
import urllib.request
from collections.abc import Callable

import apps_engine
import cluster
import keys_test
import menu_test
import nodes
import webhook_receiver
import world
from polling import until

COMPOSE = """
services:
  web: {image: "%s", secrets: [password, token]}
secrets:
  password: {file: ./password.txt}
  token: {external: true}
"""
PROBE = 'resource "terraform_data" "%s" {}\n'


class Scene:
    """The users, and the files and nodes that the commands need."""

    def __init__(self, moto: world.Moto, made: cluster.Cluster) -> None:
        self.moto, self.directory, self.owner = moto, made.directory, made.terrace
        self.client = world.session(moto.endpoint)
        self.cleanups = contextlib.ExitStack()
        self.folder = pathlib.Path(self.cleanups.enter_context(tempfile.TemporaryDirectory(prefix="permissions-")))
        self.running = self.cleanups.enter_context(contextlib.ExitStack())
        self.users: dict[str, world.Terrace] = {}
        agent = self.cleanups.enter_context(contextlib.closing(keys_test.Agent()))
        self.write(self.folder / "ssh", '#!/bin/sh\necho ssh "$@"\n').chmod(0o755)
        self.environment = {
            **made.terrace.environment,
            "TERRACE_CA_PASSPHRASE": "correct horse battery",
            "SSH_AUTH_SOCK": agent.socket,
            "PATH": f"{self.folder}:{os.environ['PATH']}",
        }
        self.write("nodes/terraced.tar.gz", "the agent's archive")
        self.write("stacks/probe/main.tf", PROBE % "a" + 'output "answer" {\n  value = 42\n}\n')
        self.write("stacks/probe/main.tftest.hcl", 'run "plan" {\n  command = plan\n}\n')
        self.receiver = self.cleanups.enter_context(webhook_receiver.server(0, self.folder / "messages", "127.0.0.1"))
        threading.Thread(target=self.receiver.serve_forever, daemon=True).start()
        self.cleanups.callback(self.receiver.shutdown)
        self.add_user("operator")
        self.add_user("reader", "-read-only")

    def write(self, path: str | pathlib.Path, text: str) -> pathlib.Path:
        file = self.directory / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def add_user(self, name: str, *options: str) -> None:
        """Creates a user with only the policy that `terrace permissions` prints."""
        iam = self.client("iam")
        iam.create_user(UserName=name)
        for path in map(pathlib.Path, self.owner("permissions", f"-out={self.folder}", *options, "all").split()):
            made = iam.create_policy(PolicyName=path.stem, PolicyDocument=path.read_text())
            iam.attach_user_policy(UserName=name, PolicyArn=made["Policy"]["Arn"])

    def report_quorum(self) -> None:
        self.client("cloudwatch").set_alarm_state(AlarmName="harbor-quorum", StateValue="OK", StateReason="it has one")

    def terrace(self, user: str) -> world.Terrace:
        if user not in self.users:
            key = self.client("iam").create_access_key(UserName=user)["AccessKey"]
            credentials = {"AWS_ACCESS_KEY_ID": key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"]}
            self.users[user] = world.Terrace(self.directory, {**self.environment, **credentials})
        return self.users[user]

    def denied(self) -> collections.Counter[str]:
        """Counts the calls that IAM has denied so far, including those that no command reported."""
        rejected = self.moto.rules()["refused"]
        return collections.Counter(
            {call: count for call, count in rejected.items() if "AccessDenied" in call or "Unauthorized" in call}
        )

    def instance(self, role: str) -> tuple[str, str]:
        """Returns the id and address of a node."""
        node = json.loads(self.owner("nodes", "-json", role))[0]
        return node["id"], node["private_address"]

    def start_etcd_node(self) -> None:
        instance, address = self.instance("etcd")
        node = nodes.Node(
            types.SimpleNamespace(moto=self.moto), "etcd", instance, address, self.folder, containers="10.240.0.0/13"
        )
        engine = self.running.enter_context(contextlib.closing(apps_engine.Engine(node.root, address)))
        self.running.callback(node.close)
        node.start(path=f"{engine.path}:{os.environ['PATH']}")
        s3, bucket = self.client("s3"), f"{world.ACCOUNT}-harbor-cloudinit"
        for key in ("etcd/status.json", "etcd/apps/status.json"):
            until(key, lambda key=key: s3.list_objects_v2(Bucket=bucket, Prefix=key)["KeyCount"], 90)

    def stop_etcd_node(self) -> None:
        self.running.close()

    def write_application(self, image: str) -> None:
        self.write("apps/shop/compose.yaml", COMPOSE % image)
        self.write("apps/shop/password.txt", f"the password of {image}")

    def delete_deployment_key(self) -> None:
        """Deletes the access key, because AWS does not delete a user that has one."""
        key = self.terrace(DEPLOYMENT).environment["AWS_ACCESS_KEY_ID"]
        self.client("iam").delete_access_key(UserName=DEPLOYMENT, AccessKeyId=key)

    def delete_earlier_server(self) -> None:
        rds = self.client("rds")
        for server in rds.describe_db_instances()["DBInstances"]:
            if "-before-" in (name := server["DBInstanceIdentifier"]):
                rds.modify_db_instance(DBInstanceIdentifier=name, DeletionProtection=False)
                rds.delete_db_instance(DBInstanceIdentifier=name, SkipFinalSnapshot=True)

    def close(self) -> None:
        self.cleanups.close()


def plainly(scene: Scene, terrace: world.Terrace, line: str) -> tuple[int, str]:
    """Returns the exit code and output. WORKER stands for a worker's id, and the text after " < " is the standard
    input."""
    line, _, typed = line.partition(" < ")
    words = [scene.instance("worker")[0] if word == "WORKER" else word for word in shlex.split(line)]
    done = subprocess.run(
        [terrace.program, *words],
        cwd=terrace.directory,
        env=terrace.environment,
        input=typed,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=600,
        check=False,
    )
    return done.returncode, done.stdout


def with_receiver(scene: Scene, terrace: world.Terrace, line: str) -> tuple[int, str]:
    """URL stands for a webhook that works."""
    url = f"http://127.0.0.1:{scene.receiver.server_port}{webhook_receiver.PATH}"
    code, said = plainly(scene, terrace, line.replace("URL", url))
    assert webhook_receiver.PATH not in said, said
    return code, said


def in_browser(scene: Scene, terrace: world.Terrace, line: str) -> tuple[int, str]:
    worker, _ = scene.instance("worker")
    with terrace.start(*line.split()) as process:
        try:
            address = next(output.strip() for output in process.stdout if "http://" in output)

            def complete_page() -> str:
                with urllib.request.urlopen(address, timeout=60) as answer:
                    page = answer.read().decode()
                return page if worker in page else ""

            page = until("the page shows the nodes", complete_page)
        finally:
            process.send_signal(signal.SIGINT)
        return process.wait(60), page


def on_terminal(_: Scene, terrace: world.Terrace, line: str) -> tuple[int, str]:
    with contextlib.closing(menu_test.Terminal(terrace.directory, terrace.environment)) as terminal:
        terminal.keys(f"{terrace.program} {line}; echo code $? of it", "Enter")
        screen = terminal.until("17 of 17")
        terminal.keys("q")
        terminal.until("code 0 of it")
        return 0, screen


OPERATOR, READER, DEPLOYMENT = "operator", "reader", "harbor-deployment"


@dataclasses.dataclass(frozen=True)
class Case:
    line: str
    codes: tuple[int, ...] = (0,)
    prints: str = ""
    users: tuple[str, ...] = (OPERATOR,)
    run: Callable[[Scene, world.Terrace, str], tuple[int, str]] = plainly


def reads(line: str, **more: object) -> Case:
    """Returns the case of a command that the read-only policy covers. The operator's policy includes that one."""
    return Case(line, users=(READER,), **more)


def deploys(line: str, **more: object) -> Case:
    return Case(line, users=(DEPLOYMENT,), **more)


IN_PROBE = "-chdir=stacks/probe"

# A Case is run and checked; anything else is called with the Scene.
CASES: list[Case | Callable[[Scene], object]] = [
    reads("version"),
    reads("new ../other -region=us-west-2 -allow-ssh-cidr=198.51.100.7/32"),
    reads("permissions vpc"),
    reads("upgrade -dry-run"),
    reads("validate vpc"),
    reads("fmt -check stacks/vpc"),
    reads("graph vpc"),
    reads("metadata functions -json"),
    Case("doctor all", prints="permissions checked"),
    reads("plan all"),
    Case("up -auto-approve all"),
    reads("plan -detailed-exitcode all"),
    lambda scene: cluster.node_file(scene.directory, "worker", "etc/motd", "Welcome.\n"),
    Case("backend s3 -auto-approve"),
    reads("config diff worker", codes=(2,)),
    reads("backend show"),
    reads("plan -lock=false -detailed-exitcode -only admiral"),
    Case("import all"),
    Case("session lock -why=test"),
    reads("session show"),
    Case("session unlock"),
    reads("config show worker"),
    Case("config push -auto-approve -now worker"),
    Case("roll -auto-approve worker"),
    Case("keys create"),
    Case("keys exists"),
    Case("keys add"),
    Case("keys fetch"),
    Case("certs create"),
    Case("certs show"),
    Case("certs renew site"),
    Case("certs fetch"),
    reads("nodes"),
    reads("ssh WORKER true", prints="core@"),
    reads("image"),
    reads("vpc-id"),
    reads("elb-name elb-ci"),
    Case("rds-passwords"),
    Case("database restore -auto-approve", prints="The earlier server stays"),
    Case("database adopt -auto-approve"),
    Scene.delete_earlier_server,
    reads("alarms list", prints="harbor-quorum"),
    Scene.report_quorum,
    Case("alarms test"),
    reads("cloudtrail show"),
    Case("cloudtrail delete -auto-approve"),
    Case("cloudtrail create -auto-approve"),
    # No node runs yet, so none can confirm these.
    Case("updates hold -timeout=1s", codes=(2,), prints="is stored"),
    Case("updates resume -timeout=1s", codes=(2,), prints="is stored"),
    Scene.start_etcd_node,
    reads("machines"),
    Case("autorepair pause -why=test"),
    reads("autorepair status", prints="is paused"),
    Case("autorepair resume"),
    reads("updates status", prints="Updates are on"),
    Case("autorepair replace -auto-approve i-0123456789abcdef0", codes=(1,), prints="There is no node"),
    reads("etcd status"),
    reads("etcd members"),
    Case("etcd backup"),
    reads("etcd snapshots", prints="etcd/snapshots/"),
    Case("etcd upgrade -dry-run"),
    Case("apps secret set shop token < a-token"),
    Case("apps secret import shop < a-token=1", prints="a-token of shop is set"),
    reads("apps secret list shop", prints="token"),
    Case("apps login registry.example.com ada < a-password"),
    lambda scene: scene.write_application("web:1"),
    deploys("apps deploy apps/shop", prints="web is running"),
    lambda scene: scene.write_application("web:2"),
    Case("apps deploy apps/shop"),
    Case("session lock -why=test"),
    deploys("apps scale -detach shop web=2"),
    Case("session unlock"),
    Case("apps rollback -detach shop"),
    Case("apps scale -detach shop web=1"),
    reads("apps list", prints="shop"),
    reads("apps check apps/shop", prints="image"),
    Case("apps deploy -dry-run apps/shop", prints="version"),
    reads("apps status shop"),
    reads("apps top shop", prints="web.1"),
    reads("apps top -since=168h -json", prints="interval_seconds"),
    Case("webhook set < URL-typo", codes=(1,), prints="status 404", run=with_receiver),
    Case("webhook test", codes=(1,), prints="has no webhook"),
    Case("webhook set < URL", prints="has accepted a test", run=with_receiver),
    Case("webhook set < URL-typo", codes=(1,), prints="Nothing was changed", run=with_receiver),
    Case("webhook test", prints="has accepted a test"),
    Case("webhook remove", prints="is removed"),
    reads("apps history shop", prints="user/operator"),
    reads("events", prints="user/operator"),
    deploys("apps restart -detach shop"),
    deploys("apps stop -detach shop web"),
    deploys("apps start shop"),
    deploys("apps maintenance -detach shop off"),
    Case("apps logs shop", prints="says hello"),
    deploys("apps run -detach shop web"),
    Case("apps cancel shop 00000000", codes=(1,), prints="has no operation"),
    reads("apps exec -node=i-0 shop web", codes=(1,), prints="No task of web is running"),
    reads("apps forward -node=i-0 shop web:80", codes=(1,), prints="No task of web is running"),
    # acceptance/forward opens the port, with the same policy.
    Case("apps forward shop database", codes=(1,), prints="has no database on RDS"),
    reads("status -html=status.html"),
    reads("status -check worker", codes=(2,), prints="not registered"),
    reads("etcd status -check", codes=(0, 2), prints="etcd has 1 of 1 member healthy"),
    reads("nodes -console WORKER"),
    Case("up -auto-approve -wait -timeout=0s worker", codes=(1,), prints="The end of the console"),
    reads("dashboard worker", run=in_browser),
    reads("menu", run=on_terminal),
    reads("apps volumes list"),
    Case("apps volumes delete -auto-approve shop_data", codes=(1,), prints="There is no volume"),
    Case("apps volumes move shop_data i-0", codes=(1,), prints="There is no volume"),
    Case("apps volumes recover -auto-approve i-0", codes=(1,), prints="has no kept disk"),
    Case("apps volumes create shop shop_data", codes=(1,), prints="shop_data"),
    Case("apps volumes keep shop shop_data", codes=(1,), prints="shop_data"),
    Case("apps backups shop", prints="has no backups"),
    Case("apps restore -auto-approve shop", codes=(1,), prints="has no backup"),
    # lab/Installed runs these two to their end, with the same policy.
    Case("apps import -auto-approve shop cluster.tfvars", codes=(1,), prints="can't be loaded"),
    Case("apps copy -auto-approve cluster.tfvars shop:data", codes=(1,), prints="is not a folder"),
    Case("apps backup -detach shop"),
    Case("apps remove -auto-approve -detach shop"),
    Case("apps remove -delete-data -auto-approve shop", codes=(1,), prints="the secrets a-token, password, token"),
    Case("apps secret remove shop token"),
    Case("apps secret rotate shop database_url", codes=(1,), prints="manages no database"),
    Case("apps logout registry.example.com"),
    Case("etcd restore -auto-approve"),
    Scene.stop_etcd_node,
    # One root module, whose state is in the bucket.
    reads(f"{IN_PROBE} init"),
    reads(f"{IN_PROBE} get"),
    reads(f"{IN_PROBE} modules"),
    reads(f"{IN_PROBE} providers"),
    reads(f"{IN_PROBE} test"),
    reads(f"{IN_PROBE} output answer", prints="42"),
    reads(f"{IN_PROBE} show"),
    Case(f"{IN_PROBE} console < 6 * 7", prints="42"),
    reads(f"{IN_PROBE} state list"),
    reads(f"{IN_PROBE} state show terraform_data.a"),
    reads(f"{IN_PROBE} state pull"),
    lambda scene: scene.write("stacks/probe/pulled.json", scene.owner(IN_PROBE, "state", "pull")),
    Case(f"{IN_PROBE} taint terraform_data.a"),
    Case(f"{IN_PROBE} untaint terraform_data.a"),
    Case(f"{IN_PROBE} state mv terraform_data.a terraform_data.b"),
    Case(f"{IN_PROBE} state rm terraform_data.b"),
    Case(f"{IN_PROBE} import terraform_data.a an-id"),
    Case(f"{IN_PROBE} state replace-provider -auto-approve terraform.io/builtin/terraform example.com/a/b"),
    Case(f"{IN_PROBE} state push -force pulled.json"),
    Case(f"{IN_PROBE} refresh"),
    Case(f"{IN_PROBE} destroy -auto-approve"),
    Case(f"{IN_PROBE} apply -auto-approve"),
    lambda scene: scene.client("s3").put_object(
        Bucket=f"{world.ACCOUNT}-harbor-states", Body=b'{"ID": "stuck"}', Key="probe/terraform.tfstate.tflock"
    ),
    Case(f"{IN_PROBE} force-unlock -force stuck"),
    Case(f"{IN_PROBE} workspace new second"),
    reads(f"{IN_PROBE} workspace list", prints="second"),
    reads(f"{IN_PROBE} workspace show"),
    Case(f"{IN_PROBE} workspace select default"),
    Case(f"{IN_PROBE} workspace delete second"),
    # A lab has an emulated AWS and credentials of its own. Only acceptance/lab starts one.
    *(
        reads(f"lab {name} -help")
        for name in (
            "boot",
            "clock",
            "console",
            "cut",
            "disks",
            "down",
            "exec",
            "heal",
            "hub",
            "kill",
            "push",
            "reboot",
            "replace",
            "roll",
            "scale",
            "status",
            "up",
            "wipe",
            "with-clock",
        )
    ),
    # No node boots here, so the self-test fails at its health check and removes its cluster. tests/lab/selftest_labs.py
    # goes further.
    Case("selftest -auto-approve -timeout=1s", codes=(1,), prints="The self-test failed: health Checks"),
    Case("selftest -clean"),
    Case("up -auto-approve worker"),
    Case("certs delete", codes=(1,), prints="Deletion cancelled"),  # it looks for backups
    Case("certs delete -auto-approve -allow-data-loss"),
    Case("keys delete -auto-approve"),
    Case("backend local -auto-approve"),
    Scene.delete_deployment_key,
    Case("down -auto-approve all"),
]
