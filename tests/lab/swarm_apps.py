"""Applications on real Docker Engines: the starter applications, deploys with faults, and a worker group that scales
with the load.

The lab reaches no registry, so images are built from Debian's packages of the same programs, and from kaniko as Go
builds it. Debian has neither Jenkins nor Grafana. A web server replaces them, which only shows that their Compose
files deploy."""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time
import urllib.parse

import lab
import nodes
import swarm
from polling import until

# ada's password is "lovelace".
HTPASSWD = "ada:$2a$04$JAcZ/PyuK5rEBI/PJoCEweWBcxWMV4iEw54HLNTvtm0SIZJM5tnkm"
KANIKO = "ghcr.io/osscontainertools/kaniko"


class AppsCase(lab.LabCase):
    def begin(self, *options):
        self.swarm = swarm.Swarm(*options)
        self.addCleanup(self.swarm.close)
        self.cluster = self.swarm.directory / "lab"

    def terrace(self, *words, **more):
        return self.swarm.run("exec", "terrace", *words, **more)

    def set_value(self, name, value):
        values = self.cluster / "cluster.tfvars"
        values.write_text(re.sub(rf"(?m)^{name} *=.*\n", "", values.read_text()) + f"{name} = {value}\n")

    def app(self, name):
        return next(each for each in json.loads(self.terrace("apps", "-json"))["applications"] if each["name"] == name)

    def write_app(self, name, compose):
        (self.cluster / name).mkdir(exist_ok=True)
        (self.cluster / name / "compose.yaml").write_text(json.dumps(compose))
        return name

    def web(self, version, **deploy):
        service = swarm.COMPOSE["services"]["web"]
        return self.write_app(
            "web",
            {
                "services": {
                    "web": service
                    | {
                        "image": f"web:{version}",
                        "stop_signal": "SIGKILL",
                        "deploy": {"endpoint_mode": "dnsrr", **deploy},
                    }
                }
            },
        )

    def supply_images(self):
        """Loads the images onto new workers, as the lab has no registry to pull from."""
        for name, node in self.swarm.nodes("worker").items():
            if node["state"] == "well" and name not in vars(self).setdefault("supplied", set()):
                self.swarm.load_image(1, [name])
                self.supplied.add(name)

    def in_background(self, *words):
        command = subprocess.Popen(
            [lab.TERRACE, "lab", "exec", f"-dir={self.swarm.directory}", "terrace", *words],
            env=lab.environment(),
            text=True,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
        self.addCleanup(command.stdout.close)
        return command


class Starters(AppsCase):
    def folder_of(self, repository):
        return pathlib.Path(self.swarm.folder.name, "images", repository)

    def image(self, app, repository, program, entry, *settings):
        """Imports an image on the nodes that run tasks, under the name in the Compose file."""
        name = re.search(rf"image: ({repository}:\S+)", (self.cluster / "apps" / app / "compose.yaml").read_text())[1]
        folder = self.folder_of(repository)
        nodes.install_busybox(folder / "bin")
        self.swarm.make_image(folder, app)
        (folder / "bin/bash").write_text('#!/bin/sh\nexec sh "$@"\n')
        (folder / "bin/bash").chmod(0o755)
        if program:
            path = shutil.which(program)
            shutil.copy(path, folder / "bin/program")
            for library in re.findall(
                r"(/\S+) \(", subprocess.run(["ldd", path], capture_output=True, text=True).stdout
            ):
                (folder / library[1:]).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(library, folder / library[1:])
        archive = shutil.make_archive(str(folder), "tar", folder)
        for node in "admiral-1", "worker-1":
            self.swarm.docker(
                node,
                "import",
                *(f"--change={each}" for each in [f"ENTRYPOINT {json.dumps(entry.split())}", *settings]),
                archive,
                name,
            )

    def with_input(self, text, *command):
        self.swarm.run("exec", "-node=admiral-1", "sh", "-c", 'printf %s "$0" | "$@"', text, *command)

    def deploy(self, app):
        began = time.monotonic()
        self.terrace("apps", "deploy", f"apps/{app}")
        lab.note(f"deploy the starter application {app}", None, time.monotonic() - began)

    def curl(self, *words):
        return self.swarm.run("exec", "-node=admiral-1", "curl", "-sm5", *words)

    def test_the_three(self):
        self.begin("-size=1", "-workers=1")
        self.terrace("up", "-auto-approve", "admiral")
        self.swarm.until("the admiral is there", lambda status: len(status["nodes"]) == 3)
        self.swarm.until_joined(1)
        for part in self.registry, self.ci, self.monitoring:
            with self.subTest(part.__name__):
                part()

    def registry(self):
        api = self.swarm.run("exec", "-node=admiral-1", "printenv", "AWS_ENDPOINT_URL").strip()
        self.image(
            "registry",
            "registry",
            "docker-registry",
            "/bin/program serve /etc/distribution/config.yml",
            f"ENV REGISTRY_STORAGE_S3_REGIONENDPOINT={api} REGISTRY_STORAGE_S3_FORCEPATHSTYLE=true",
            # kaniko follows no redirect to a link-local address, such as the lab's S3.
            "ENV REGISTRY_STORAGE_REDIRECT_DISABLE=true",
            "ENV AWS_ACCESS_KEY_ID=lab AWS_SECRET_ACCESS_KEY=lab",
        )  # Debian's version 2.8 cannot get a role's credentials through IMDSv2
        self.with_input(HTPASSWD, lab.TERRACE, "apps", "secret", "set", "registry", "htpasswd")
        self.with_input("shared", lab.TERRACE, "apps", "secret", "set", "registry", "http")
        self.deploy("registry")
        self.assertIn("UNAUTHORIZED", self.curl("http://127.0.0.1:5080/v2/_catalog"))
        # Docker uses plain HTTP only for localhost. On AWS, the load balancer has a certificate.
        pushed, config = "127.0.0.1:5080/web:7", f"--config={self.swarm.folder.name}/docker"
        self.swarm.load_image(7, ["admiral-1"])
        self.with_input("lovelace", "docker", config, "login", "-u", "ada", "--password-stdin", "127.0.0.1:5080")
        for words in ["tag", "web:7", pushed], [config, "push", pushed], ["rmi", "web:7", pushed]:
            self.swarm.docker("admiral-1", *words)
        self.with_input("lovelace", lab.TERRACE, "apps", "login", "127.0.0.1:5080", "ada")
        self.with_input("open sesame", lab.TERRACE, "apps", "secret", "set", "shop", "word")
        here = {
            "image": pushed,
            "deploy": {"endpoint_mode": "dnsrr", "placement": {"constraints": ["node.labels.role == admiral"]}},
        }
        self.terrace(
            "apps",
            "deploy",
            self.write_app(
                "shop",
                {
                    "services": {
                        "back": here | {"command": "httpd -f -h /run/secrets", "secrets": ["word"]},
                        "front": here
                        | {
                            "command": "busybox sh /start",
                            "configs": ["start"],
                            "ports": [{"target": 80, "published": 8081, "mode": "host"}],
                        },
                    },
                    "configs": {
                        "start": {
                            "content": "until busybox wget -qO /etc/word http://back/word; "
                            "do busybox sleep 1; done; exec httpd -f -h /etc\n"
                        }
                    },
                    "secrets": {"word": {"external": True}},
                },
            ),
        )
        self.assertEqual(self.curl("--retry", "10", "--retry-all-errors", "http://127.0.0.1:8081/word"), "open sesame")

    def ci(self):
        self.image("ci", "jenkins/jenkins", None, "httpd -f -p 8080 -h /", "USER 1000")
        self.image("ci", "amazon/aws-cli", None, "sh")
        kaniko = self.folder_of(KANIKO)
        (kaniko / "kaniko/.docker").mkdir(parents=True)
        self.assertTrue(shutil.which("executor"), "kaniko is missing: install Go, and ./terrace-dev lab-test builds it")
        shutil.copy(shutil.which("executor"), kaniko / "kaniko")
        nodes.install_busybox(kaniko / "busybox")
        self.image("ci", KANIKO, None, "/kaniko/executor", "VOLUME /busybox", "ENV DOCKER_CONFIG=/kaniko/.docker/")
        self.with_input("ada:lovelace", lab.TERRACE, "apps", "secret", "set", "ci", "registry")
        self.deploy("ci")
        self.assertEqual(self.curl("http://127.0.0.1:8080/etc/answer"), "version ci\n")

        def job(step):
            """Runs `step` as Jenkins runs a shell step, as the same user."""
            dockerfile = f"ARG REGISTRY\nFROM $REGISTRY/web:7\nRUN {json.dumps(['/bin/busybox', 'sh', '-c', step])}\n"
            jenkins = self.swarm.docker("admiral-1", "ps", "-qf", "name=ci_jenkins").strip()
            return self.swarm.docker(
                "admiral-1",
                "exec",
                jenkins,
                "sh",
                "-c",
                'cd "$(mktemp -d /dev/shm/XXXXXX)"; printf %s "$0" >Dockerfile; '
                'build-image hello:1 2>&1; echo "ended with $?"',
                dockerfile,
            )

        self.assertRegex(job("echo left >/etc/left; echo it broke; exit 7"), r"(?s)\nit broke\n.*ended with 7\n")
        began = time.monotonic()
        self.assertIn("ended with 0\n", job("cat /etc/left /etc/answer >/etc/built; true"))
        lab.note("a job of the CI server builds an image and pushes it", None, time.monotonic() - began)
        self.assertEqual(
            self.swarm.docker(
                "admiral-1",
                f"--config={self.swarm.folder.name}/docker",
                "run",
                "--rm",
                "--network=none",
                "--entrypoint=/bin/busybox",
                "127.0.0.1:5080/hello:1",
                "cat",
                "/etc/built",
            ).splitlines()[-1],
            "version 7",
        )
        until("the builder runs again", lambda: self.app("ci")["state"] == "running", 120)

    def monitoring(self):
        self.image("monitoring", "prom/prometheus", "prometheus", "/bin/program")
        self.image("monitoring", "prom/node-exporter", "prometheus-node-exporter", "/bin/program")
        self.image("monitoring", "grafana/grafana", None, "httpd -f -p 3000 -h /")
        self.with_input("secret", lab.TERRACE, "apps", "secret", "set", "monitoring", "password")
        self.deploy("monitoring")
        grafana = self.swarm.docker("admiral-1", "ps", "-qf", "name=monitoring_grafana").strip()
        # Uses the task's name: a service's virtual address needs IPVS, which some kernels lack.
        for panel in json.loads(self.curl("http://127.0.0.1:3000/etc/grafana/dashboards/cluster.json"))["panels"]:
            query = "http://tasks.monitoring_prometheus:9090/api/v1/query?query=" + urllib.parse.quote(
                panel["targets"][0]["expr"]
            )
            until(
                f"{panel['title']} has data",
                lambda query=query: json.loads(self.swarm.docker("admiral-1", "exec", grafana, "wget", "-qO-", query))[
                    "data"
                ]["result"],
                120,
            )


class Disturbed(AppsCase):
    def worker_with(self, version):
        workers = self.swarm.nodes("worker")
        return next((each for each in workers if self.swarm.get(each) == f"version {version}\n"), None)

    def evidence(self):
        tasks = self.swarm.docker(self.swarm.leader(), "service", "ps", "--no-trunc", "web_web")
        return self.terrace("apps", "status", "web", expect=None) + tasks + self.swarm.logs()

    def test_a_deploy_ends_on_one_version(self):
        self.begin("-size=3", "-workers=2")
        self.swarm.load_image(1)
        self.terrace("apps", "deploy", self.web(1, mode="global"))
        for version, (case, verb) in enumerate(
            [
                ("the command is killed, and a worker is drained", "drain"),
                ("the swarm leader loses power", "kill"),
                ("the swarm leader is cut off", "cut"),
            ],
            2,
        ):
            self.swarm.until_joined(3, 300)
            self.swarm.load_image(version)
            settings = {"update_config": {"monitor": "15s"}} if verb == "drain" else {}  # Docker must see the drain
            command = self.in_background("apps", "deploy", self.web(version, mode="global", **settings))
            desired = next(line for line in command.stdout if line.startswith("Deploying")).split()[-1]
            worker = until("one worker has it", lambda version=version: self.worker_with(version), 120, eager=True)
            began = time.monotonic()
            os.killpg(command.pid, signal.SIGKILL)
            command.wait()
            if verb == "drain":
                node = self.swarm.docker(worker, "info", "--format={{.Swarm.NodeID}}").strip()
                self.swarm.docker("etcd-1", "node", "update", "--availability=drain", node)
            else:
                self.swarm.run(verb, self.swarm.leader())
            until(
                "terrace apps says so",
                lambda desired=desired: self.app("web").items() >= {"state": "running", "version": desired}.items(),
                300,
                self.evidence,
            )
            self.swarm.until_answers(version)
            lab.note(f"in the middle of a deploy {case}", None, time.monotonic() - began)


class FollowingTheLoad(AppsCase):
    def test_workers_come_and_go(self):
        self.begin("-size=1", "-workers=1")
        self.set_value("worker_size", "{ min = 1, desired = 1, max = 3, automatic = true }")
        self.terrace("up", "-auto-approve", "worker")
        self.supply_images()
        self.terrace(
            "apps", "deploy", self.web(1, resources={"reservations": {"cpus": str(len(os.sched_getaffinity(0)) * 0.6)}})
        )
        for tasks in 2, 1:
            began = time.monotonic()
            self.terrace("apps", "scale", "-detach", "web", f"web={tasks}")
            while (
                len(self.swarm.nodes("worker")) != tasks
                or self.supply_images()
                or self.app("web")["state"] != "running"
            ):
                self.assertLess(time.monotonic() - began, 1000, self.terrace("apps"))
                time.sleep(5)
            lab.note(f"the workers follow a scale to {tasks}", None, time.monotonic() - began)
            self.swarm.until_answers(1)


if __name__ == "__main__":
    lab.main()
