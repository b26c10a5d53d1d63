"""Public HTTPS on real Docker Engines and HAProxy. ./terrace-dev lab-test runs these cases."""

import concurrent.futures
import itertools
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
from typing import Any

import lab
import public_shop
import swarm
import writers_app
from polling import until
from public_shop import HOST
from swarm_apps import AppsCase

CLIENT = pathlib.Path(lab.__file__).with_name("https_client.py")


class HttpsCase(AppsCase):
    managers = 1

    def begin_with_shop(self, workers: int) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lab-")))
        image = public_shop.save_image(self.folder)
        self.begin(f"-size={self.managers}", f"-workers={workers}", "-https", f"-preload={image}")

    def deploy(self, version: int, replicas: int = 2, name: str = "shop", host: str = HOST, expect: int = 0) -> str:
        folder = self.write_app(name, public_shop.compose(version, replicas, host))
        return self.terrace("apps", "deploy", folder, expect=expect)

    def get(self, url: str, *options: str) -> str:
        return self.swarm.run("exec", "curl", "-sm10", "-w", " %{http_code}", *options, url, expect=None)

    def until_version(self, version: int, host: str = HOST) -> None:
        wanted = f"version {version} 200"
        until(f"{host} has {wanted}", lambda: self.get(f"https://{host}/cgi-bin/slow") == wanted, 60, self.swarm.logs)

    def diagnosis(self, code: str) -> str:
        """Returns what the command of this problem of `status` prints, and then the problem's cause."""

        def find() -> dict[str, str] | None:
            problems = json.loads(self.terrace("status", "-check", "-json", expect=None))["health"]["problems"]
            return next((each for each in problems if each["code"] == code), None)

        problem = until(f"status has {code}", find)
        return self.terrace(*problem["command"].split()[1:], expect=None) + problem["cause"]

    def until_proxies_serve(self) -> None:
        def serve(status: dict) -> bool:
            workers = [each["health"] or {} for each in status["nodes"] if each["role"] == "worker"]
            return all(each.get("proxy", {}).get("in_service") for each in workers)

        self.swarm.until("all proxies are in service", serve, 240)

    def failed_requests(self) -> str:
        """Returns the proxies' reasons."""
        return self.terrace("apps", "logs", "-requests", "-tail=10000", r"-grep=\b50[234]\b", "shop", expect=None)

    def counted(self, what: str, action, hosts: tuple[str, ...] = (HOST,)) -> None:
        for host in hosts:
            self.swarm.start_asking(host, sys.executable, str(CLIENT), host)
        action()
        for host in hosts:
            answered, lost = self.swarm.answers(only=host)
            print(f"{what}, {host}: {answered} requests, {len(lost)} lost", flush=True)
            with self.subTest(what, host=host):
                self.assertEqual(lost[:10], [], self.swarm.logs() + (self.failed_requests() if lost else ""))
                self.assertGreater(answered, 0)


class ReplicasCase(HttpsCase):
    """The shop has a service with two replicas and a service with one. Each has its own host."""

    hosts = (HOST, "single.lab.localhost")

    def deploy_both(self, version: int) -> None:
        compose = public_shop.compose(version, 2)
        compose["services"]["single"] = public_shop.compose(version, 1, self.hosts[1])["services"]["web"]
        self.terrace("apps", "deploy", self.write_app("shop", compose))

    def until_both_have(self, version: int) -> None:
        for host in self.hosts:
            self.until_version(version, host)

    def setUp(self) -> None:
        self.begin_with_shop(2)
        self.deploy_both(0)
        self.until_both_have(0)


class PublicDeploys(ReplicasCase):
    def test_no_request_is_lost(self) -> None:
        self.counted("ten deploys", lambda: [self.deploy_both(each) for each in range(1, 11)], self.hosts)
        self.until_both_have(10)
        self.counted("a rollback", lambda: self.terrace("apps", "rollback", "shop"), self.hosts)
        self.until_both_have(9)

        def add_and_remove_a_route() -> None:
            self.deploy(7, 1, "blog", "lab.localhost:8080,*.lab.localhost")
            self.until_version(7, "lab.localhost")
            self.until_version(7, "ada.lab.localhost")
            self.until_both_have(9)
            self.terrace("apps", "remove", "-auto-approve", "blog")

        self.counted("a new route", add_and_remove_a_route, self.hosts)
        self.a_host_becomes_private_and_a_service_has_no_network()

    def a_host_becomes_private_and_a_service_has_no_network(self) -> None:
        def deploy(allow: str) -> None:
            compose = public_shop.compose(9, 2)
            web = compose["services"]["web"]
            web["deploy"]["labels"] |= {"terrace.https.password": "secret://team", "terrace.https.allow": allow}
            alone = {"image": web["image"], "network_mode": "none", "deploy": {"endpoint_mode": "dnsrr"}}
            compose["services"]["alone"] = alone | {"command": ["sleep", "9999"]}
            self.terrace("apps", "deploy", self.write_app("shop", compose))

        def set_password(text: str) -> None:
            (self.folder / "password").write_text(text + "\n")
            self.swarm.run("exec", "sh", "-c", f"terrace apps secret set shop team <{self.folder}/password")

        def statuses(*options: str) -> set[str]:
            return {self.get(f"https://{HOST}/", *options)[-3:] for _ in self.swarm.nodes("worker")}

        set_password("first")
        deploy("0.0.0.0/0")
        self.assertEqual([statuses(), statuses("-ua:first")], [{"401"}, {"200"}])
        set_password("second")
        self.assertEqual([statuses("-ua:first"), statuses("-ua:second")], [{"401"}, {"200"}])
        deploy("203.0.113.7")
        self.assertEqual(statuses("-ua:second", "-HX-Forwarded-For: 203.0.113.7"), {"403"})
        routes = self.terrace("apps", "run", "shop", "alone", "--", "cat", "/proc/net/route")
        self.assertIn("eth0", routes)
        opening = self.terrace("apps", "deploy", "-dry-run", self.write_app("shop", public_shop.compose(9, 2)))
        self.assertIn(f"{HOST} was private", opening)
        self.assertNotRegex(routes, r"(?m)^\w+\s+00000000\s", "it has a default route")


class PublicRoutes(HttpsCase):
    def test_paths_redirects_and_timeouts(self) -> None:
        self.begin_with_shop(1)
        self.set_value("more_domains", '{ "eu.lab.localhost" = null }')
        self.terrace("up", "-auto-approve", "-only", "https")
        compose, deep = public_shop.compose(1, 1), "shop.eu.lab.localhost"
        web, api = compose["services"]["web"], public_shop.compose(2, 1, f"{HOST}/cgi-bin/slow")["services"]["web"]
        web["deploy"]["labels"] = {
            "terrace.https": f"{HOST}:8080, {deep}:8080",
            "terrace.https.redirect": "WWW.lab.localhost",
            "terrace.https.timeout": "2s",
        }
        for service in web, api:
            service["configs"] = [{"source": "late", "target": "/www/cgi-bin/slower", "mode": 0o555}]
        compose |= {"configs": {"late": {"content": "#!/bin/sh\nsleep 5"}}, "services": {"web": web, "api": api}}
        self.terrace("apps", "deploy", self.write_app("shop", compose))
        self.until_version(2)
        self.until_version(1, deep)
        self.assertEqual(self.get(f"https://{HOST}/"), "up 200")
        self.assertRegex(self.get(f"https://{HOST}/cgi-bin/slower"), " 504$")
        self.assertIn(f"location: https://{HOST}/a?b=c\n", self.get("https://www.lab.localhost/a?b=c", "-I"))
        self.deploy(3, 1, "blog", f"{HOST}/login", expect=1)
        self.a_wildcard_gets_only_the_other_hosts()

    def a_wildcard_gets_only_the_other_hosts(self) -> None:
        compose = public_shop.compose(4, 1, "*.lab.localhost") | {"configs": {"page": {"content": "text " * 1000}}}
        compose["services"]["web"]["configs"] = [{"source": "page", "target": "/www/page.html"}]
        self.terrace("apps", "deploy", self.write_app("tenants", compose))
        self.assertRegex(self.get("https://ada.lab.localhost/page.html", "--compressed", "-i"), "(?s)gzip.*text  200$")
        self.assertNotIn('"app_', self.terrace("status", "-json", expect=None))
        self.terrace("apps", "scale", "shop", "web=0")
        until("it has no tasks", lambda: self.get(f"https://{HOST}/").endswith(" 503"), 30)
        self.terrace("apps", "remove", "-auto-approve", "shop")
        self.until_version(4)


class PublicRolls(ReplicasCase):
    managers = 3

    def reboot(self) -> None:
        self.swarm.run("reboot", "worker")
        until("both have rebooted", lambda: all(e["boots"] == 2 for e in self.swarm.nodes("worker").values()), 400)
        self.until_proxies_serve()

    def publish_a_port(self) -> None:
        """Deploys two copies of a web server with a port of their workers."""
        web = swarm.COMPOSE["services"]["web"] | {
            "image": "shop:1",
            "stop_signal": "SIGKILL",
            "configs": [{"source": "answer", "target": "/etc/answer"}],
            "deploy": {"endpoint_mode": "dnsrr", "replicas": 2},
        }
        compose = {"services": {"web": web}, "configs": {"answer": {"content": "version 1\n"}}}
        self.terrace("apps", "deploy", self.write_app("web", compose))

    def roll(self) -> None:
        began = time.monotonic()
        self.assertIn("2 nodes of lab-worker replaced", self.terrace("roll", "-auto-approve", "worker"))
        lab.note("roll both workers to a new image", None, time.monotonic() - began)

    def test_no_request_is_lost(self) -> None:
        self.counted("a reboot of both workers", self.reboot, self.hosts)
        self.publish_a_port()
        self.swarm.ask_any()
        self.set_value("image_id", '"ami-0123456789abcdef1"')
        self.terrace("up", "-auto-approve", "-only", "worker")
        self.counted("a roll", self.roll, self.hosts)
        self.swarm.until_answers(1)
        # A power cut may lose public requests, but one copy of the web server answers.
        for node in min(self.swarm.nodes("worker")), "leader":
            self.swarm.run("kill", node)
            self.swarm.until_joined(self.managers, 300)
            self.swarm.until_answers(1)
        answered, lost = self.swarm.answers()
        print(f"a roll and two power cuts, a published port: {answered} requests, {len(lost)} lost", flush=True)
        self.assertEqual(lost, [])
        self.assertGreater(answered, 100)


class PublicFaults(HttpsCase):
    def codes(self) -> list[str]:
        return [each["code"] for each in json.loads(self.terrace("status", "-json", expect=None))["health"]["problems"]]

    def test_a_proxy_that_docker_has_half_connected_is_replaced(self) -> None:
        self.begin_with_shop(1)
        until("the proxy runs", lambda: self.swarm.docker("worker-1", "ps", "--quiet", "--filter=name=terrace-proxy"))
        hosts = self.swarm.docker("worker-1", "inspect", "--format={{.HostsPath}}", "terrace-proxy").strip()
        as_docker = ["nsenter", "--mount", f"--target={self.swarm.process('worker-1')}", "sh", "-ec"]
        # As on a full disk, Docker can change the container's files, but can't create one.
        freeze = """for file in "$0"/hosts "$0"/resolv.conf; do mount --bind "$file" "$file"; done
            mount --rbind "$0" "$0"; mount -o remount,bind,ro "$0" """
        subprocess.run([*as_docker, freeze, os.path.dirname(hosts)], check=True)
        self.terrace("apps", "deploy", "-detach", self.write_app("shop", public_shop.compose(1, 1)))
        until("the proxy fails to join", lambda: "joining shop_https" in self.swarm.logs(), 60, self.swarm.logs)
        # The proxy fails its health check for 15 s. An idle connection of the load balancer can delay its stop by 60 s.
        self.get(f"https://{HOST}/")
        until("it is replaced", lambda: self.swarm.logs().count("starting the proxy") == 2, 120, self.swarm.logs)
        self.until_version(1)

    def test_no_old_version_answers_after_a_deploy_while_docker_hangs(self) -> None:
        self.begin_with_shop(2)
        self.deploy(1)
        self.until_proxies_serve()
        compose = public_shop.compose(2, 2)
        other = self.swarm.docker("worker-2", "info", "--format={{.Swarm.NodeID}}").strip()
        compose["services"]["web"]["deploy"]["placement"] = {"constraints": [f"node.id=={other}"]}
        self.assertTrue(self.swarm.docker("worker-1", "ps", "-qf", "name=shop_web"))

        def answers() -> set[str]:
            return {self.get(f"https://{HOST}/cgi-bin/slow") for _ in range(12)}

        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        os.kill(dockerd := self.swarm.process("worker-1"), signal.SIGSTOP)
        try:
            deploy = pool.submit(self.terrace, "apps", "deploy", self.write_app("shop", compose))
            until("the worker is down", lambda: "Down" in self.swarm.docker("etcd-1", "node", "ls"), 180)
            self.assertEqual(answers(), {"version 2 200"})
            self.assertFalse(deploy.done(), "Docker will list the old task again")
        finally:
            os.kill(dockerd, signal.SIGCONT)
        self.assertIn("has not stopped an old task", deploy.result())
        self.assertEqual(answers(), {"version 2 200"})

    def test_hosts_faults_and_the_end(self) -> None:
        self.begin_with_shop(1)
        self.assertIn(f"Its address: https://{HOST}/", self.deploy(1))
        self.until_version(1)
        self.assertEqual(self.get("https://other.lab.localhost/"), "No application has this host.\n 404")
        self.assertEqual(self.get(f"https://{HOST}/", "-H", f"Host: {HOST.upper()}:443"), "up 200")
        self.assertIn(f"location: https://{HOST}/a?b", self.get(f"http://{HOST}/a?b", "-i"))
        self.assertIn("The application shop has it", self.deploy(1, 1, "blog", expect=1))
        self.assertIn("The certificate is for", self.deploy(1, 1, "blog", "a.b.lab.localhost", expect=1))

        self.swarm.docker("worker-1", "kill", "terrace-proxy")
        self.until_version(1)
        self.until_proxies_serve()  # the load balancer may notice the crash only now
        self.swarm.run("kill", "-stay", "etcd-1")
        self.counted("without a manager", lambda: [self.until_version(1) for _ in range(40)])
        self.swarm.run("boot", "etcd-1")
        self.swarm.until_joined(1)

        self.terrace("apps", "scale", "shop", "web=0")
        until("it has no tasks", lambda: self.get(f"https://{HOST}/").endswith(" 503"), 30)
        # The proxy hangs while Docker calls it running. A paused one would be replaced at once.
        proxy = self.swarm.docker("worker-1", "inspect", "--format={{.Id}}", "terrace-proxy").strip()
        for process in swarm.processes_with("cgroup", f"/{proxy}"):
            os.kill(process, signal.SIGSTOP)
        until("status says so", lambda: "https_down" in self.codes(), 50, eager=True)
        until("the proxy is replaced", lambda: "https_down" not in self.codes(), 120)

        self.set_value("public_https", "false")
        self.terrace("up", "-auto-approve", "-only", "https")
        until("status says so", lambda: "app_not_public" in self.codes(), 200)
        self.assertIn("the cluster has no HTTPS", self.deploy(2, expect=1))
        # The settings may have been deleted by accident, so the proxy stays as long as a public service does.
        self.assertTrue(self.swarm.docker("worker-1", "ps", "-qf", "name=terrace-proxy"))
        self.terrace("apps", "remove", "-auto-approve", "shop")
        until("the proxy is gone", lambda: not self.swarm.docker("worker-1", "ps", "-aqf", "name=terrace-proxy"), 200)


class Tunnel(HttpsCase):
    """A real sshd in the worker's network, behind a stand-in for the AWS CLI's tunnel."""

    def write(self, name: str, text: str) -> pathlib.Path:
        (self.folder / name).write_text(text)
        (self.folder / name).chmod(0o700)
        return self.folder / name

    def start_sshd(self) -> None:
        self.set_value("ssh_tunnel", "true")
        self.terrace("up", "-auto-approve", "-only", "etcd")
        worker, folder = self.swarm.nodes("worker")["worker-1"], self.folder
        self.swarm.run("exec", "ssh-keygen", "-qt", "ed25519", "-N", "", "-f", f"{folder}/key")
        self.write("passwd", "core:*:0:0::/:/bin/sh\nsshd:*:65534:65534::/:/bin/false\n")
        # The agent must see the worker's processes, whose namespace lies inside the lab's.
        status = pathlib.Path(f"/proc/{self.swarm.process('worker-1')}/status").read_text()
        dockerd = status.partition("NSpid:")[2].split()[1]
        agent = (
            f"nsenter --pid --target={dockerd} unshare --mount-proc {pathlib.Path(lab.TERRACE).with_name('terraced')}"
        )
        agent += f" -root={worker['disk']}"
        self.write("sudo", f'#!/bin/sh\ncase $1 in /opt/terrace/terraced) shift; exec {agent} "$@"; esac\nexec "$@"\n')
        self.write("aws", f'#!/bin/sh\necho "$@" >{folder}/asked\nexec busybox nc {worker["address"]} 22\n')
        self.write("ssh", f'#!/bin/sh\nexec /usr/bin/ssh -F none -o UserKnownHostsFile={folder}/known "$@"\n')
        self.write("known", f"{worker['id']} {(folder / 'key.pub').read_text()}")
        self.write("sshd_config", f"HostKey {folder}/key\nAuthorizedKeysFile {folder}/key.pub\nStrictModes no\n")
        serve = (
            'mount --bind "$0/passwd" /etc/passwd && mkdir -p /run/sshd && exec "$(command -v sshd)" -D '
            '-f "$0/sshd_config" -o "SetEnv PATH=$0:$PATH DOCKER_HOST=$DOCKER_HOST"'
        )
        self.swarm.start_asking("sshd", "-node=worker-1", "unshare", "--mount", "sh", "-c", serve, str(folder))
        listens = ["exec", "sh", "-c", f"busybox nc {worker['address']} 22 </dev/null; true"]
        until("sshd listens", lambda: "SSH-2.0" in self.swarm.run(*listens), 30)

    def test_exec_and_forward(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lab-")))
        images = [
            public_shop.save_image(self.folder),
            writers_app.save_image(self.folder / "writers.tar"),
            swarm.save_image(self.folder / "bare.tar", "bare:1", ["httpd"], {"www/index.html": b"no shell"}),
        ]
        self.begin("-size=1", "-workers=1", "-https", "-applications", *(f"-preload={each}" for each in images))
        self.deploy(1, 1)
        self.start_sshd()
        self.exec_passes_on_arguments_input_and_the_exit_code()
        self.set_value("rds_engines", '["postgres"]')
        self.set_value("applications", "{ notes = { database = true } }")
        self.terrace("up", "-auto-approve", "rds", "applications")
        plain = {"stop_signal": "SIGKILL", "deploy": {"endpoint_mode": "dnsrr"}}
        services = {
            "db": plain | {"image": "writers:1", "command": ["sh", "/postgres"], "expose": [5432]},
            "bare": plain | {"image": "bare:1", "command": ["httpd", "-f", "-p", "127.0.0.1:81", "-h", "/www"]},
        }
        services["db"]["environment"] = {"DATABASE_URL": "secret://database_url"}
        until("the database exists", lambda: "database_url" in self.terrace("apps", "secret", "list", "notes"), 180)
        self.terrace("apps", "deploy", self.write_app("notes", {"services": services}))
        self.psql_reaches_both_kinds_of_database()
        self.a_forward_needs_no_shell_and_ends_with_its_task()

    def forward(self, target: str) -> list[str]:
        command = "terrace", "apps", "forward", "-json", f"-identity={self.folder}/key", "notes", target
        return ["sh", "-c", 'PATH=$0:$PATH exec "$@"', str(self.folder), *command]

    def open_forward(self, target: str) -> dict[str, Any]:
        self.swarm.start_asking(target, *self.forward(target))
        output = self.swarm.clients[target].stdout
        return dict(json.loads("".join(itertools.takewhile(lambda line: line != "}\n", output)) + "}"))

    def psql_reaches_both_kinds_of_database(self) -> None:
        def psql(connection: str, sql: str) -> str:
            return str(self.swarm.run("exec", "psql", "-XAtw", connection, "-c", sql))

        self.assertEqual(psql(self.open_forward("database")["connection"], "SELECT current_user"), "notes\n")
        connection = f"host=127.0.0.1 port={self.open_forward('db:5432')['port']} user=postgres"
        self.assertEqual(psql(connection, "SELECT inet_client_addr() << '127.0.0.0/8'"), "f\n")
        self.assertEqual(len(psql(connection, "SELECT repeat('a', 20000000)")), 20000001)
        for target in "database", "db:5432":
            self.swarm.answers(only=target)
        sockets = "exec", "-node=worker-1", "ls", "/run"
        until("the node's socket is gone", lambda: "terrace-forward" not in self.swarm.run(*sockets), 30)

    def a_forward_needs_no_shell_and_ends_with_its_task(self) -> None:
        self.assertIn("Nothing listens on port 82 of bare", self.swarm.run("exec", *self.forward("bare:82"), expect=1))
        urls = [f"http://127.0.0.1:{self.open_forward('bare:81')['port']}/"] * 30
        self.assertEqual(self.swarm.run("exec", "curl", "-s", "--no-progress-meter", "-Z", *urls), "no shell" * 30)
        self.terrace("apps", "restart", "notes", "bare")
        with self.swarm.clients.pop("bare:81") as process:
            self.assertEqual(process.wait(60), 1)

    def exec_passes_on_arguments_input_and_the_exit_code(self) -> None:
        worker, folder = self.swarm.nodes("worker")["worker-1"], self.folder
        script = 'cat; echo "$0 $VERSION"; exit 7'
        command = [
            "terrace",
            "apps",
            "exec",
            f"-identity={folder}/key",
            "shop",
            "web",
            "--",
            "sh",
            "-c",
            script,
            "a 'b'",
        ]
        said = self.swarm.run("exec", "sh", "-c", 'echo in | PATH=$0:$PATH "$@"', str(folder), *command, expect=7)
        self.assertEqual(said, "in\na 'b' 1\n")
        self.assertIn(f"open-tunnel --region us-west-2 --instance-id {worker['id']} ", (folder / "asked").read_text())


if __name__ == "__main__":
    lab.main()
