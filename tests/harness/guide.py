"""Types docs/start/getting-started.md and the way back of docs/start/moving-in.md, in a new account,
with the printed policy."""

import concurrent.futures
import json
import os
import pathlib
import shlex
import signal
import subprocess
import tempfile
import threading

import data_scripts
import documents
import lab
import new_account
import source_shop
import starter_shop
import yaml
from emulator.postgres_server import postgres_programs
from polling import until
from postgres_case import NOBODY

PAGE, DOMAIN = "docs/start/getting-started.md", "apps.example.com"
ANSWERS = {"Enter a value: $": "yes", r"Zone \[new\]: $": "", r"Email address .*\[none\]: $": ""}
VARYING = r"\d+ seconds? ago|version [0-9a-f]{12}"
DOCKERFILE = """FROM scratch
COPY root /
COPY page /www/cgi-bin/page
CMD ["httpd", "-f", "-p", "8080", "-h", "/www"]
"""
SHOP_PAGE = """#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
psql "$DATABASE_URL" -Atc 'TABLE products'
cat /uploads/logo
"""
# `up` waits for the nodes as it does on AWS. The build runs on the etcd node's Docker, which reaches the registry.
PRELUDE = """export TF_CLI_ARGS_up=-wait {keys}
terrace() {{
  for socket in {lab}/nodes/*/disk/run/docker.sock; do
    if docker -H "unix://$socket" node ls >/dev/null 2>&1; then export DOCKER_HOST=unix://$socket; fi
  done
  case $1 in
    down) printf 'harbor\\nyes\\n' | command terrace "$@" ;;
    dashboard) coproc {{ exec terrace "$@" 2>&1; }}; grep -m1 http:// <&"${{COPROC[0]}}"; kill "$COPROC_PID" ;;
    *) command terrace "$@" ;;
  esac
}}"""


def write_project(folder: pathlib.Path) -> None:
    (example,) = [block.text for block in documents.blocks(PAGE) if block.language == "yaml"]
    compose = yaml.safe_load(example)
    compose["services"]["web"]["deploy"]["endpoint_mode"] = "dnsrr"  # for a kernel without IPVS
    starter_shop.write_root(folder / "root", documents.ROOT / "platform/apps/shop")
    for name, text in {"compose.yaml": json.dumps(compose), "Dockerfile": DOCKERFILE, "page": SHOP_PAGE}.items():
        (folder / name).write_text(text)
    (folder / "page").chmod(0o755)


def write_dump(path: pathlib.Path) -> None:
    script = """initdb --no-sync --auth=trust --username=old -E UTF8 data >init.log 2>&1
        pg_ctl -s -D data -l log -o "-k $PWD -h ''" start; trap 'pg_ctl -s -D data -m immediate stop' EXIT
        psql -q -c "CREATE TABLE products AS SELECT 'an imported row'"; pg_dump --format=custom"""
    with tempfile.TemporaryDirectory(prefix="dump-") as folder:
        os.chown(folder, NOBODY, NOBODY)
        variables = {"PATH": str(postgres_programs()), "PGHOST": folder, "PGUSER": "old", "PGDATABASE": "postgres"}
        path.write_bytes(subprocess.check_output(["/bin/sh", "-ec", script], cwd=folder, env=variables, user=NOBODY))


class GuideCase(lab.LabCase):
    def publish(self, records: dict) -> str:
        """Sets the DNS outside of AWS. Returns its server."""
        return json.loads(
            self.account.run("exec", "curl", "-s", "-d", json.dumps(records), "127.0.0.1:4566/public-dns")
        )

    def delegate(self, state: pathlib.Path, is_over: threading.Event) -> None:
        """Does what `up` asks for, while that runs."""

        def servers() -> list[str]:
            outputs = json.loads(state.read_text() or "{}").get("outputs", {}) if state.exists() else {}
            return outputs.get("name_servers", {}).get("value", [])

        until("the zone exists", lambda: servers() or is_over.is_set(), 1800)
        self.publish({DOMAIN: {"NS": servers()}})

    def page(self) -> str:
        return self.account.run(
            "exec", "curl", "-s", "--connect-to", "::127.0.0.1:", f"https://shop.{DOMAIN}/cgi-bin/page"
        )

    def begin(self, *options: str) -> documents.Shell:
        self.account = new_account.NewAccount("-https", "-applications", "-backups", *options)
        self.addCleanup(self.account.close)
        home = self.account.cwd
        write_project(home / "shop")
        write_dump(home / "shop.dump")
        (home / "uploads").mkdir()
        (home / "uploads/logo").write_text("a copied file\n")
        (home / "tools").mkdir()
        (home / ".docker").mkdir()
        (home / ".docker/cli-plugins").symlink_to(source_shop.DOCKER_SETTINGS / "cli-plugins")

        self.account.shell(
            f"terrace new policy/harbor -allow-ssh-cidr=192.0.2.1/32 -domain={DOMAIN} -app=shop -database"
        )
        self.account.cwd /= "policy/harbor"
        self.account.become_operator()
        self.account.cwd = home
        keys = " ".join(f"{name}={shlex.quote(each)}" for name, each in self.account.variables.items() if "AWS" in name)
        environment = lab.environment() | {"HOME": str(home), "TERM": "dumb", "TERRACE_DNS_SERVER": self.publish({})}
        environment["PATH"] = f"{home}/tools:{data_scripts.PROGRAMS}:{environment['PATH']}"
        prefix = lab.TERRACE, "lab", "exec", f"-dir={self.account.directory}"
        functions = PRELUDE.format(keys=keys, lab=self.account.directory)
        return documents.Shell(PAGE, home, environment, prefix=prefix, functions=functions)

    @documents.runs("docs/start/moving-in.md", "Move an application here")
    @documents.runs("docs/start/production.md", "Before production")
    @documents.runs(
        "docs/start/getting-started.md",
        "4. The cluster and the site",
        "5. Your data",
        "6. See it run",
        "8. Take it down",
    )
    def follow_the_guide(self, *options: str) -> None:
        shell = self.begin(*options)
        home, is_over = self.account.cwd, threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            delegated = pool.submit(self.delegate, home / "harbor/stacks/route53/terraform.tfstate", is_over)
            try:
                said = shell.run("4. The cluster and the site", answers=ANSWERS, varying=VARYING, timeout=2400)
            finally:
                is_over.set()
        delegated.result()
        print(said, flush=True)
        self.assertIn(f"https://shop.{DOMAIN}/", said.splitlines()[-2])
        self.account.cwd /= "harbor"
        status = json.loads(self.account.shell("terrace status -json"))
        self.assertEqual([each for each in status["health"]["problems"] if each["severity"] != "notice"], [])
        self.assertEqual([each["outdated"] for each in status["groups"]], [[], []])

        print(shell.run("5. Your data", answers=ANSWERS, timeout=1800), flush=True)
        until("the page has the data", lambda: self.page() == "an imported row\na copied file\n", 120, self.page)
        self.start_sshd(home / "tools", home / "harbor/keys/harbor.pem.pub")
        self.assertRegex(shell.run("6. See it run"), r"(?m)^Healthy\.")
        shell.page = "docs/start/production.md"
        shell.run("Before production")
        self.run_examples(shell)
        shell.page = "docs/start/moving-in.md"
        shell.run("Move an application here", timeout=1200)
        self.assertEqual((home / "harbor/uploads-back/logo").read_text(), "a copied file\n")
        shell.page = PAGE
        shell.run("8. Take it down", timeout=1200)
        self.assertEqual(self.account.denied(), [])
        until("the nodes are terminated", lambda: not self.account.all_nodes())

    def run_examples(self, shell: documents.Shell) -> None:
        """Runs the examples of the everyday commands. That of `down` is the guide's last step."""
        names = documents.everyday_commands(shell.type("terrace -help"))
        scripts = {name: documents.examples(shell.type(f"terrace help {name}")) for name in names}
        (last,) = documents.commands(PAGE, "8. Take it down")
        self.assertEqual(scripts.pop("down").strip(), last.script.strip())
        shell.type(f"mkdir ~/more; (cd ~/more\n{scripts.pop('new')})")
        with (self.account.cwd.parent / "shop/page").open("a") as page:
            page.write("echo a second version\n")
        for name, script in scripts.items():
            print(shell.type(script, answers=ANSWERS, timeout=1200), flush=True)
            if name == "apps deploy":
                self.assertIn("a second version", self.page())
        until("the page is as before", lambda: self.page() == "an imported row\na copied file\n", 120, self.page)

    def start_sshd(self, folder: pathlib.Path, public_key: pathlib.Path) -> None:
        """Starts sshd on the worker, and writes an `ssh` that connects to it: the lab has no public addresses."""
        address = self.account.nodes("worker")["worker-1"]["address"]
        subprocess.run(["ssh-keygen", "-qt", "ed25519", "-N", "", "-f", folder / "key"], check=True)
        (folder / "known").write_text(f"{address} {(folder / 'key.pub').read_text()}")
        (folder / "passwd").write_text("core:*:0:0::/:/bin/sh\nsshd:*:65534:65534::/:/bin/false\n")
        (folder / "sshd_config").write_text(f"HostKey {folder}/key\nAuthorizedKeysFile {public_key}\nStrictModes no\n")
        options = f"-F none -o HostName={address} -o UserKnownHostsFile={folder}/known"
        (folder / "ssh").write_text(f'#!/bin/sh\nexec /usr/bin/ssh {options} "$@"\n')
        (folder / "sudo").write_text('#!/bin/sh\nexec "$@"\n')
        for program in "ssh", "sudo":
            (folder / program).chmod(0o755)
        serve = (
            'mount --bind "$0/passwd" /etc/passwd && mkdir -p /run/sshd && '
            'exec "$(command -v sshd)" -D -f "$0/sshd_config" -o "SetEnv PATH=$0:$PATH DOCKER_HOST=$DOCKER_HOST"'
        )
        on_worker = [lab.TERRACE, "lab", "exec", f"-dir={self.account.directory}", "-node=worker-1"]
        sshd = subprocess.Popen(
            [*on_worker, "unshare", "--mount", "sh", "-c", serve, folder],
            env=lab.environment(),
            stdin=subprocess.DEVNULL,
            start_new_session=True,
        )
        self.addCleanup(sshd.wait)
        self.addCleanup(os.killpg, sshd.pid, signal.SIGKILL)
        probe = f"busybox nc {address} 22 </dev/null; true"
        until("sshd listens", lambda: "SSH-2.0" in self.account.run("exec", "sh", "-c", probe), 30)
