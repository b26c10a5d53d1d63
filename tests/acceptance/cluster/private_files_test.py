"""Each kind of private file on each way from the operator's machine, and secret:// in each place."""

import json
import subprocess
import unittest
from typing import Any

from project_files_test import PRIVATE_KEY, TERRACE, InRepository

OF_CLUSTER = [
    "harbor/keys/harbor.pem",
    "harbor/keys/ca-passphrase.key",
    "harbor/certs/rootCA-key.pem",
    "harbor/certs/replaced-1/rootCA-key.pem",
    "harbor/stacks/vpc/terraform.tfstate",
    "harbor/stacks/vpc/terraform.tfstate.backup",
    "harbor/saved.tfplan",
]
# The content of each other file, and its outcome in a mount, a config, a context, and on the other ways.
OTHERS = {
    "app/plain.txt": ("A=1", "passes passes passes passes"),
    "app/.env.example": ("A=1", "passes passes passes passes"),
    "dist/ignored.js": ("A=1", "refused warned passes passes"),
    "app/.env": ("A=1", "warned warned warned passes"),
    "app/prod.env": ("A=1", "warned warned warned passes"),
    "app/.npmrc": ("//registry.example.com/:_authToken=abc", "warned warned warned passes"),
    "app/pulled.json": ('{"version": 4, "terraform_version": "1.15.5", "serial": 1}', "warned warned warned passes"),
    "app/all.out": ("terrace cluster plan 1, terrace 0.3.0\n", "refused refused refused refused"),
    "app/plan.bin": ("terrace plan 1\n", "refused refused refused refused"),
    "app/sqitch.plan": ("%project=shop", "passes passes passes passes"),
    "app/tls.pem": (PRIVATE_KEY, "refused warned warned passes"),
}


def ways_out(path: str) -> dict[str, tuple[int, dict[str, Any], dict[str, Any]]]:
    """Returns each way's column in OTHERS, the settings of its service, and the rest of its file."""
    secret = {"secrets": {"a": {"file": path}}}
    return {
        "mount": (0, {"volumes": [f"./{path}:/a:ro"]}, {}),
        "config": (1, {"configs": ["a"]}, {"configs": {"a": {"file": path}}}),
        "context": (2, {"build": "."}, {}),
        "additional context": (2, {"build": {"context": "empty", "additional_contexts": {"a": "."}}}, {}),
        "secret": (3, {"secrets": ["a"]}, secret),
        "build secret": (3, {"build": {"context": "empty", "secrets": ["a"]}}, secret),
        "ssh": (3, {"build": {"context": "empty", "ssh": [f"a={path}"]}}, {}),
    }


class Case(InRepository):
    def setUp(self) -> None:
        super().setUp()
        self.write({"Dockerfile": "", "empty/Dockerfile": "", ".gitignore": "dist\n", "harbor/cluster.tfvars": ""})

    def outcome(self, web: dict[str, Any], rest: dict[str, Any], named: str, *words: str) -> str:
        self.write({"compose.yaml": {"services": {"web": {"image": "a"} | web}} | rest})
        self.result = json.loads(self.run_check("-json", *words).stdout)
        if not self.result["valid"]:
            self.assertIn(named, json.dumps(self.result["errors"]))
            return "refused"
        return "warned" if any(named in each for each in self.result["warnings"]) else "passes"


class Files(Case):
    def test_each_kind_on_each_way(self) -> None:
        for path, (text, outcomes) in (OTHERS | dict.fromkeys(OF_CLUSTER, ("A=1", "refused " * 4))).items():
            self.write({path: text})
            for way, (column, web, rest) in ways_out(path).items():
                with self.subTest(path=path, way=way):
                    self.assertEqual(self.outcome(web, rest, path), outcomes.split()[column], self.result)
            (self.folder / path).unlink()

    def test_nothing_lets_a_clusters_file_out(self) -> None:
        key = OF_CLUSTER[1]
        self.write({key: "A=1", ".gitignore": "*.key\n"})
        (self.folder / "link").symlink_to(key)
        for way, (column, web, rest) in ways_out("link").items():
            self.assertEqual(self.outcome(web, rest, "link" if column != 2 else key, "-upload=link"), "refused", way)
        for web in {"env_file": key}, {"label_file": key}, {"volumes": ["./harbor:/a"]}:
            self.assertEqual(self.outcome(web, {}, key, "-upload=harbor"), "refused", web)
        secret = {"secrets": {"a": {"environment": "TERRACE_CA_PASSPHRASE"}}}
        self.assertEqual(self.outcome({"build": {"context": "empty", "secrets": ["a"]}}, secret, "phrase"), "refused")
        for build in {"context": "cwd://."}, {"context": "empty", "additional_contexts": ["a=cwd://harbor"]}:
            self.assertEqual(self.outcome({"build": build}, {}, "cwd://"), "refused")

    def test_a_context_follows_its_ignore_file(self) -> None:
        self.write({OF_CLUSTER[0]: "", "token.txt": "a"})
        web, rest = {"build": ".", "secrets": ["a"]}, {"secrets": {"a": {"file": "token.txt"}}}
        self.assertEqual(self.outcome(web, rest, ".dockerignore"), "refused")
        self.write({".dockerignore": self.result["error"]["detail"].split()[-1]})
        self.assertEqual(self.outcome(web, rest, "token.txt"), "warned")
        self.write({"Dockerfile.dockerignore": "token.txt"})
        self.assertEqual(self.outcome(web, rest, "Dockerfile.dockerignore"), "refused")

    def test_a_new_cluster_stays_out_of_its_projects_builds(self) -> None:
        self.write({".dockerignore": "*.log", "Dockerfile.dockerignore": ""})
        new = [TERRACE, "new", "-allow-ssh-cidr=198.51.100.7/32", "in[fra]/pier"]
        subprocess.run(new, cwd=self.folder, env=self.environment, check=True, capture_output=True)
        self.write({"in[fra]/pier/keys/pier.pem": PRIVATE_KEY})
        for build in ".", {"context": ".", "dockerfile": "empty/Dockerfile"}:
            self.assertEqual(self.outcome({"build": build}, {}, "pier"), "passes")
        self.assertEqual((self.folder / ".dockerignore").read_text().splitlines()[0], "*.log")

    def test_a_build_that_reads_outside_of_the_project(self) -> None:
        self.write({"../outside/Dockerfile": ""})
        secret = {"secrets": {"a": {"file": "~/outside/Dockerfile"}}}
        for build, rest in [
            ({"context": "../outside"}, {}),
            ({"context": "empty", "dockerfile": "../../outside/Dockerfile"}, {}),
            ({"context": "empty", "additional_contexts": {"a": str(self.home / "outside")}}, {}),
            ({"context": "empty", "secrets": ["a"]}, secret),
            ({"context": "empty", "ssh": ["a=../outside/Dockerfile"]}, {}),
        ]:
            self.assertEqual(self.outcome({"build": build}, rest, "outside"), "warned", build)
            self.assertEqual(self.outcome({"build": build}, rest, "outside", "-upload=../outside"), "passes", build)

    def test_a_repository_in_an_ignored_folder_is_ignored(self) -> None:
        self.write({"dist/clone/conf/a": "a"})
        self.git("init", "-q", "dist/clone")
        self.assertEqual(self.shipped(self.mounting("./dist/clone/conf:/a")), {})


class References(Case):
    @staticmethod
    def places(text: str) -> list[tuple[dict[str, Any], dict[str, Any]]]:
        return [
            ({"command": ["run", text]}, {}),
            ({"labels": {"a": text}}, {}),
            ({"healthcheck": {"test": text}}, {}),
            ({"build": {"context": "empty", "args": {"A": text}}}, {}),
            ({"configs": ["a"]}, {"configs": {"a": {"content": text}}}),
            ({"volumes": ["a:/a"]}, {"volumes": {"a": {"driver_opts": {"o": text}}}}),
        ]

    def test_a_reference_is_filled_in_or_refused(self) -> None:
        self.write({".env": "PW=secret://pw\nSAME=${PW}\nURL=redis://:${PW}@cache\n", "pw.txt": "secret://pw\n"})
        within = "x${PW}", "${PW}x"
        within += "$$${PW}", "${UNSET:-a $SAME}", "${URL}", "${PW}${SAME}", "-p${NO:-secret://pw}"
        places = [each for text in ("${PW}", *within) for each in self.places(text)]
        places += [({"environment": each}, {}) for text in within for each in ({"A": text}, [f"A={text}"])]
        places += [({"build": {"context": "empty", "args": ["PW"]}}, {}), ({"volumes": ["./.env:/a"]}, {})]
        for source in {"environment": "PW"}, {"environment": "URL"}, {"file": "pw.txt"}:
            places += [({part: ["pw"]}, {part: {"pw": source}}) for part in ("configs", "secrets")]
            places += [({"build": {"context": "empty", "secrets": ["pw"]}}, {"secrets": {"pw": source}})]
        for web, rest in places:
            with self.subTest(web=web, rest=rest):
                self.assertEqual(self.outcome(web, rest, "secret://"), "refused")
        for environment in {"A": "${SAME}"}, ["A=${PW}"], ["${UNSET:-A}=$PW"], ["PW"]:
            self.assertEqual(self.outcome({"environment": environment}, {}, "secret://"), "passes")
            self.assertEqual(self.result["stack"]["secrets"], {"pw": {"external": True, "name": "pw"}})

    def test_text_with_those_letters_stays_text(self) -> None:
        for text in "$$secret://vault/1/key", "topsecret://a":
            for web, rest in [*self.places(text), ({"environment": {"A": text}}, {})]:
                self.assertEqual(self.outcome(web, rest, "secret://"), "passes", (web, rest))

    def test_a_skipped_service_takes_no_secret_from_another(self) -> None:
        self.write({"pw.txt": "a", "web.env": "PW=secret://pw"})
        debug = {"image": "a", "profiles": ["debug"], "secrets": ["pw"], "environment": {"A": "secret://gone"}}
        secrets = {"pw": {"file": "pw.txt"}, "gone": {"file": "missing.txt"}}
        for web in {"environment": {"PW": "secret://pw"}}, {"env_file": "web.env"}:
            services = {"web": {"image": "a"} | web, "debug": debug}
            self.write({"compose.yaml": {"services": services, "secrets": secrets}})
            self.assertEqual(self.check()["stored_secrets"], ["pw"])


if __name__ == "__main__":
    unittest.main()
