"""`terrace apps check` warns where a project would not run as it does under Compose, and only there."""

import json
import os
import pathlib
import pty
import random
import re
import subprocess
import tempfile
import unittest
from typing import Any

import documents
import yaml

TERRACE = pathlib.Path(os.environ["TERRACE"]).resolve()
CADDY = "./Caddyfile:/etc/caddy/Caddyfile:ro"
NGINX = "./nginx.conf:/etc/nginx/conf.d/default.conf:ro"
REDIRECT = "server { listen 80; %s return 301 https://$host$request_uri; }"


def public(port: int = 80, **settings: Any) -> dict[str, Any]:
    return {"image": "web:1", "deploy": {"labels": {"terrace.https": f"shop.example.com:{port}"}}} | settings


# The settings that give a service one cause, by a phrase of its warning or note. NAME is the service's.
CAUSES: dict[str, dict[str, Any]] = {
    "secret://KEY": {"environment": {"NAME_PASSWORD": "hunter2", "SECRET_KEY_BASE": "hunter2"}},
    ".env does not set": {"environment": {"UNSET": None}},
    "folder of its own": {"volumes": ["./NAME.conf:/etc/a.conf"]},
    "mount a named volume": {"volumes": ["./NAME/files:/files"]},
    "may have passwords": {"volumes": ["./shared.env:/shared:ro"]},
    "the user owns": {"user": "app", "volumes": ["./NAME/data:/data"]},
    "no node has that disk": {"volumes": ["/NAME"]},
    "Docker's socket": {"volumes": ["/var/run/docker.sock:/s"]},
    "variable TZ": {"volumes": ["/etc/localtime:/etc/localtime:ro", "/etc/timezone:/etc/timezone:ro"]},
    "only on a node that has": {"volumes": ["/srv/NAME:/keys:ro"]},
    "tmpfs option": {"tmpfs": ["/a:uid=1"]},
    "without privileged": {"privileged": True},
    "platform is not used": {"platform": "linux/amd64"},
    "all capabilities": {"cap_add": ["ALL"]},
    "shell operator": {"command": "a && b"},
    "image's entrypoint": {"entrypoint": []},
    "start_period": {"healthcheck": {"test": "true", "interval": "5m"}},
    "restart: true": {"depends_on": {"base": {"condition": "service_started", "restart": True}}},
    "required: false": {"depends_on": {"base": {"condition": "service_healthy", "required": False}}},
    "only for 127.0.0.1": {"ports": ["127.0.0.1:80:80"]},
    "network_mode": {"network_mode": "bridge"},
    "is built without|are built without": {"image": None, "build": {"context": "./NAME", "args": ["UNSET"]}},
    "skipped": {"profiles": ["tools"]},
    "larger workers": {"mem_reservation": "2G"},
    "safe to repeat": {"stop_grace_period": "2h"},
    "waits? for a node": {"deploy": {"placement": {"constraints": ["node.labels.disk == NAME"]}}},
    "no effect without": {"deploy": {"labels": {"terrace.watch": "5m"}}},
    "one replica": {"deploy": {"labels": {"terrace.https": "NAME.example.com:80"}}},
    "only HTTPS": {"deploy": {"replicas": 2, "labels": {"terrace.https": "NAME.example.com:443"}}},
}


class Warnings(unittest.TestCase):
    def check(self, compose: dict[str, Any], files: dict[str, str] | None = None, cwd: str = "") -> dict[str, Any]:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "shop")
        for name, text in {"compose.yaml": yaml.safe_dump(compose), "Dockerfile": "FROM a\n", **(files or {})}.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)
        command = [TERRACE, "apps", "check", "-json", folder]
        return json.loads(subprocess.run(command, cwd=cwd or folder, capture_output=True, check=False).stdout)

    def warnings(self, web: dict[str, Any], files: dict[str, str] | None = None, **parts: Any) -> list[str]:
        result = self.check({"services": {"web": web}, **parts}, files)
        return [each for each in result["warnings"] if each not in result["harmless"]]

    def test_each_difference_gets_one_warning_with_its_line(self) -> None:
        for web, files, word in [
            (public(ports=["80:80", "443:443"]), {}, "loop"),
            (public(volumes=[CADDY]), {"Caddyfile": "shop.example.com {\n}\n"}, "loop"),
            (public(volumes=[NGINX]), {"nginx.conf": REDIRECT % ""}, "loop"),
            (public(command=["--entrypoints.web.http.redirections.entrypoint.to=websecure"]), {}, "loop"),
            (public(command="caddy reverse-proxy --from shop.example.com --to app:80"), {}, "loop"),
            (public(8080, ports=["8080:80"]), {}, "container's port, 80"),
            ({"image": "db:1", "healthcheck": {"test": "true", "interval": "5m"}}, {}, "start_period"),
            (public(443), {}, "plain HTTP"),
            (public(5432), {}, "another protocol"),
            (public(9000, image="php:8-fpm"), {}, "FastCGI"),
            (public(environment={"NEXTAUTH_URL": "x"}), {}, "HOSTNAME: 0.0.0.0"),
            (public(command="httpd -p $$HOSTNAME:80"), {}, "HOSTNAME: 0.0.0.0"),
            (public(build="."), {"Dockerfile": "FROM a\nCOPY .next/standalone .\n"}, "HOSTNAME: 0.0.0.0"),
            (public(volumes=["./uploads:/uploads:rw"]), {"uploads/a": "a"}, "uploads:/uploads"),
            (public(volumes=["./a.conf:/etc/app/a.conf"]), {"a.conf": "a"}, ":ro"),
            (public(volumes=["/etc/localtime:/etc/localtime:ro"]), {}, "TZ"),
            (public(volumes=["/srv/keys:/keys:ro"]), {}, "/srv/keys"),
        ]:
            with self.subTest(web):
                (warning,) = self.warnings(web, files)
                self.assertIn(word, warning)
                self.assertRegex(warning, r"\(compose\.yaml:\d+\)")

    def test_a_cause_gets_one_warning_that_names_all_its_services(self) -> None:
        def warnings(causes: dict[str, str]) -> list[str]:
            services = {"base": {"image": "a", "healthcheck": {"test": "true"}}}
            files = {"shared.env": "a"}
            for name, cause in causes.items():
                settings = {"image": "a"} | json.loads(json.dumps(CAUSES[cause]).replace("NAME", name))
                services[name] = {key: value for key, value in settings.items() if value is not None}
                files |= {f"{name}.conf": "a", f"{name}/files/a": "a", f"{name}/Dockerfile": "FROM a\n"}
            result = self.check({"services": services}, files)
            self.assertTrue(result["valid"], result)
            return result["warnings"]

        for seed in range(20):
            generator = random.Random(seed)
            chosen = generator.sample(sorted(CAUSES), len(CAUSES) if seed == 0 else generator.randint(1, 6))
            groups = {cause: [f"s{n}x{i}" for i in range(generator.randint(2, 5))] for n, cause in enumerate(chosen)}
            few = warnings({names[0]: cause for cause, names in groups.items()})
            many = warnings({name: cause for cause, names in groups.items() for name in names})
            self.assertEqual(len(many), len(few), (seed, many))
            self.assertNotRegex(" ".join(few + many), r"[{}\[\]]|\w\|\w|hunter2", seed)
            for cause, names in groups.items():
                (warning,) = [each for each in many if re.search(cause, each)]
                also = groups.get("the user owns", []) if "disk" in cause else []  # their folder is a volume
                self.assertEqual(set(re.findall(r"\bs\d+x\d\b", warning)), {*names, *also}, (seed, warning))

    def test_services_with_different_settings_keep_their_own(self) -> None:
        services = {name: {"image": "a", "privileged": True} for name in "ac"} | {"b": {"image": "a", "pid": "host"}}
        self.assertEqual(
            self.check({"services": services})["warnings"],
            ["a and c run without privileged; b runs without pid, which terrace does not support."],
        )

    def test_the_edit_that_matters_comes_first(self) -> None:
        first = {"image": "a", "platform": "linux/amd64", "environment": {"DB_PASS": "x"}, "privileged": True}
        result = self.check({"services": {"a": first, "web": {"image": "a", "ports": ["80:80"]}}})
        words = "terrace.https", "privileged", "DB_PASS", "platform"
        for warning, word in zip(result["warnings"], words, strict=True):
            self.assertIn(word, warning)

    def test_a_terminal_gets_the_verdict_first_and_the_stack_on_request(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "shop")
        folder.mkdir()
        (folder / "compose.yaml").write_text(json.dumps({"services": {"web": public(privileged=True)}}))
        for words in [], ["-yaml"]:
            reader, writer = pty.openpty()
            command, variables = [TERRACE, "apps", "check", *words], {"TERM": "xterm", "NO_COLOR": "1"}
            subprocess.run(command, cwd=folder, env=variables, stdout=writer, stderr=writer, check=True)
            os.write(writer, b"END\n")
            with open(reader) as screen:
                said = "".join(iter(screen.readline, "END\n"))
            os.close(writer)
            self.assertRegex(said, r"(?s)\Ashop can be deployed, with 1 warning\.\nWarning: .*\nNotes:\n- ")
            self.assertEqual("image: web:1" in said, bool(words))

    def test_what_no_usual_program_writes_to_gets_none(self) -> None:
        for mount in "./a/b:/etc/nginx/nginx.conf", "./a:/docker-entrypoint-initdb.d", "./a/b:/start.sh":
            self.assertEqual(self.warnings(public(volumes=[mount]), {"a/b": "a"}), [], mount)
        self.assertEqual(len(self.warnings(public(volumes=["./a:/etc/nginx/conf.d"]), {"a/b": "a"})), 1)

    def test_only_a_bind_mount_misses_its_label_for_selinux(self) -> None:
        self.assertEqual(self.warnings(public(volumes=["data:/a:z"]), volumes={"data": {}}), [])
        self.assertIn("selinux", self.warnings(public(volumes=["/proc:/a:ro,z"]))[0])

    def test_no_database_is_told_to_start_first(self) -> None:
        services = {name: {"image": f"{name}:1"} for name in ("api", "postgres", "redis", "shop")}
        services["web"] = public(image="nginx:1", depends_on=sorted(services))
        (warning,) = [each for each in self.check({"services": services})["warnings"] if "start-first" in each]
        self.assertRegex(warning, "^api and shop stop before")

    def test_dependencies_that_a_swarm_treats_differently(self) -> None:
        db = {"image": "db:1", "healthcheck": {"test": "true"}}
        for dependency, command, count in [
            ({"condition": "service_healthy", "restart": True}, "serve", 1),
            ({"condition": "service_healthy", "required": False}, "serve", 1),
            ({"condition": "service_started"}, "mongosh --eval 'rs.initiate()'", 1),
            ({"condition": "service_started", "required": False}, "serve", 0),
        ]:
            web = {"image": "web:1", "command": command, "depends_on": {"db": dependency}}
            result = self.check({"services": {"web": web, "db": db}})
            self.assertEqual((len(result["warnings"]), result["harmless"]), (count, []), dependency)

    def test_the_advised_edits_get_none(self) -> None:
        for web, files in [
            (public(volumes=[CADDY], ports=["443:443"]), {"Caddyfile": ":80 {\n}\n"}),
            (public(volumes=[CADDY]), {"Caddyfile": "http://shop.example.com {\n}\n"}),
            (public(volumes=[NGINX]), {"nginx.conf": REDIRECT % "if ($http_x_forwarded_proto = http)"}),
            (public(ports=["8080:80"]), {}),
            (public(healthcheck={"test": "true", "interval": "5m"}), {}),
            ({"image": "db:1", "healthcheck": {"test": "true", "interval": "5m", "start_period": "1m"}}, {}),
            (public(environment={"NEXTAUTH_URL": "x", "HOSTNAME": "0.0.0.0"}), {}),
            (public(volumes=["./uploads:/uploads:ro", "/proc:/host/proc:ro"]), {"uploads/a": "a"}),
            ({"image": "web:1", "restart": "no"}, {}),
        ]:
            with self.subTest(web):
                self.assertEqual(self.warnings(web, files), [])

    def test_the_examples_of_the_guides_get_none(self) -> None:
        for page in "README.md", "docs/start/getting-started.md":
            (example,) = [yaml.safe_load(block.text) for block in documents.blocks(page) if block.language == "yaml"]
            self.assertEqual(self.warnings(example.pop("services")["web"], **example), [], page)

    def test_a_health_check_reaches_its_service_by_each_name(self) -> None:
        web = {"image": "web:1", "container_name": "box", "networks": {"default": {"aliases": ["alias"]}}}
        web |= {"healthcheck": {"test": "wget $$URL"}, "environment": {"URL": "http://Alias:80/"}}
        web |= {"command": "serve --leader=box:80"}
        for replicas, names in (1, ["alias", "box"]), (2, ["alias"]):
            result = self.check({"services": {"web": web | {"deploy": {"replicas": replicas}}}})
            self.assertEqual(result["stack"]["services"]["web"]["extra_hosts"], [f"{each}:0.0.0.0" for each in names])

    def test_the_rules_of_the_cluster_are_errors_in_its_directory(self) -> None:
        named = {"services": {"web": {"build": "."}}, "networks": {"default": {"name": "shop-net"}}}
        (warning,) = self.check(named)["warnings"]
        self.assertIn("confined", warning)
        home = self.enterContext(tempfile.TemporaryDirectory())
        new = [TERRACE, "new", "-region=us-west-2", "-allow-ssh-cidr=192.0.2.1/32", "harbor"]
        subprocess.run(new, cwd=home, capture_output=True, check=True)
        self.assertFalse(self.check(named, cwd=f"{home}/harbor")["valid"])
        with open(f"{home}/harbor/cluster.tfvars", "a") as values:
            values.write("applications = { shop = { host_access = true } }\n")
        self.assertEqual(self.check(named, cwd=f"{home}/harbor")["warnings"], [])

    def test_addresses_that_the_nodes_use(self) -> None:
        for subnet, count in ("10.10.4.0/24", 1), ("10.0.0.0/8", 1), ("172.18.0.0/24", 1), ("10.11.0.0/16", 0):
            networks = {"default": {"ipam": {"config": [{"subnet": subnet}]}}}
            self.assertEqual(len(self.warnings({"image": "web:1"}, networks=networks)), count, subnet)
        self.assertEqual(len(self.warnings({"image": "web:1", "ports": ["53:53/udp"]})), 1)

    def test_a_folder_that_is_too_large_is_one_error(self) -> None:
        web = {"image": "web:1", "volumes": ["./static:/static:ro", "./small:/small:ro"]}
        files = {f"static/{number}": str(number) * 900_000 for number in range(6)} | {"small": "a"}
        (error,) = self.check({"services": {"web": web, "worker": web}}, files)["errors"]
        self.assertIn("./static,", error["summary"])


if __name__ == "__main__":
    unittest.main()
