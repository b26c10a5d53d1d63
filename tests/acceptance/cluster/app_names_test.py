"""Which application a deploy changes, with real folders and remotes. cluster/AppChoice has 5,000 sequences without
them. TERRACE_LIVES=FIRST-LAST chooses other seeds."""

import base64
import contextlib
import dataclasses
import json
import os
import pathlib
import random
import re
import shlex
import subprocess
import sys
import tempfile
import unittest
import unittest.mock
from typing import Any

import cluster
import missing
import mock_buildx
import world
from reports import BUCKET

sys.path.append(str(world.ROOT / "tools" / "agree"))
from compose import readers  # noqa: E402

WANTED = "etcd/apps/wanted/"


@dataclasses.dataclass(frozen=True)
class Project:
    path: pathlib.Path
    remote: str = ""
    stated: str = ""
    way: str = "file"  # in which it states its name

    def write(self, **web: object) -> list[str]:
        """Returns the arguments of its deploy."""
        self.path.mkdir(parents=True, exist_ok=True)
        if self.remote and not (self.path / ".git").exists():
            subprocess.run(["git", "init", "-q", "--template=", self.path], check=True)
            subprocess.run(["git", "-C", self.path, "remote", "add", "origin", self.remote], check=True)
        compose = {"services": {"web": {"image": "shop:1", "environment": {"FROM": repr(self)}} | web}}
        name, variable = {"name": self.stated}, f"COMPOSE_PROJECT_NAME={self.stated}"
        way = self.way if self.stated else ""
        (self.path / "compose.yaml").write_text(json.dumps(compose | (name if way == "file" else {})))
        (self.path / ".env").write_text(variable if way == ".env" else "")
        (self.path / "more.yaml").write_text(json.dumps(name))
        (self.path / "more.env").write_text(variable)
        words = {"-f": ["-f=compose.yaml", "-f=more.yaml"], "-env-file": ["-env-file=more.env"]}
        return [*words.get(way, []), str(self.path)]

    def is_same_as(self, other: "Project", app: str) -> bool:
        is_same_source = self.remote == other.remote if self.remote and other.remote else self.path == other.path
        return is_same_source and (self.stated or app) == (other.stated or app)


class Names(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        moto = cls.enterClassContext(contextlib.closing(world.Moto()))
        made = cluster.Cluster(moto.endpoint, "applications = { wiki = {} }\n", (*cluster.FIVE, "applications"))
        cls.terrace = cls.enterClassContext(contextlib.closing(made)).terrace
        cls.terrace("up", "-auto-approve", "applications")
        cls.s3 = world.session(moto.endpoint)("s3")

    def setUp(self) -> None:
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="names-")))
        self.terrace.environment |= mock_buildx.install(self.home)
        for name in self.requests():
            self.s3.delete_object(Bucket=BUCKET, Key=f"{WANTED}{name}.json")

    def requests(self) -> dict[str, Any]:
        keys = [each["Key"] for each in self.s3.list_objects_v2(Bucket=BUCKET, Prefix=WANTED).get("Contents", [])]
        return {pathlib.Path(key).stem: json.load(self.s3.get_object(Bucket=BUCKET, Key=key)["Body"]) for key in keys}

    def deploy(self, *words: str) -> str:
        """Returns the application that has changed. After a stop, `answers` has the commands that it has printed."""
        before = self.requests()
        self.said = self.terrace("apps", "deploy", "-detach", "-platform=linux/amd64", *words, expect=None)
        changed = [name for name, request in self.requests().items() if request != before.get(name)]
        self.answers = [shlex.split(each) for each in re.findall(r"(?m)^\W*terrace apps deploy (.*)", self.said)]
        self.assertEqual((len(changed), len(self.answers)), (1, 0) if changed else (0, 2), self.said)
        for name in changed:
            verb = "replaces" if name in before else "creates"
            self.assertRegex(self.said.splitlines()[0], rf"{verb} .* {name}\b")
        return "".join(changed)

    def store_as(self, release: str, name: str) -> None:
        request = self.requests()[name]
        request.pop("project") if release == "0.2.0" else request["project"].pop("folders")
        self.s3.put_object(Bucket=BUCKET, Key=f"{WANTED}{name}.json", Body=json.dumps(request))

    def play(self, seed: int) -> None:
        dice, owners = random.Random(seed), {}
        remotes = "", "git@example.com:acme/shop.git", "git@example.com:acme/shop.git", "https://example.com/acme/blog"
        folders = ["shop", "shop", "staging", "wiki"]
        places = [(self.home / str(each) / dice.choice(folders), dice.choice(remotes)) for each in range(3)]
        for _ in range(7):
            stated, way = dice.choice(["", "shop", "shop", "staging"]), dice.choice(["file", ".env", "-f", "-env-file"])
            project = Project(*dice.choice(places), stated, way)
            words, had = project.write(), self.requests()
            name = self.deploy(*words)
            if name in had:
                is_folders = project.path.name == name and project.stated in ("", name)
                self.assertTrue(project.is_same_as(owners[name], name) if name in owners else is_folders, self.said)
            if not name:
                name = self.deploy(*dice.choice(self.answers))
                self.assertEqual(self.deploy(*words), name if name in (stated, project.path.name) else "")
            owners[name] = project
            release = dice.choice(["0.2.0", "0.3.0", "", ""])
            if release:
                self.store_as(release, name)
            if release == "0.2.0":
                del owners[name]

    def test_no_sequence_changes_another_projects_application(self) -> None:
        first, last = map(int, os.environ.get("TERRACE_LIVES", "1-5").split("-"))
        for seed in range(first, last + 1):
            with self.subTest(seed=seed):
                self.setUp()
                self.play(seed)

    def write_worktrees(self, name: str) -> list[pathlib.Path]:
        """Returns one project in two worktrees of a repository that has several."""
        folder = self.home / "mono/services/api"
        folder.mkdir(parents=True)
        web = {"image": "shop:${TAG:-1}"}
        (folder / "compose.yaml").write_text(json.dumps({"services": {"web": web}} | ({"name": name} if name else {})))
        (folder / "more.yaml").write_text(json.dumps({"services": {"web": {"command": "staging"}}}))
        (folder / "more.env").write_text("TAG=staging\n")
        git = ["git", "-C", self.home / "mono", "-c", "user.name=a", "-c", "user.email=a@example.com"]
        for words in "init --template=", "remote add origin a:acme/mono", "add .", "commit -m a", "worktree add ../pr":
            subprocess.run([*git, *words.split()], check=True, capture_output=True)
        return [folder, self.home / "pr/services/api"]

    def play_variants(self, seed: int, program: pathlib.Path) -> None:
        """The judge is Compose: what it takes for another project, or reads otherwise, replaces nothing silently."""
        dice, owners = random.Random(seed), {}
        folders = self.write_worktrees(["", "${STACK:-api}", "api${SUFFIX}", "${CI_SLUG:-api}"][seed % 4])
        shells = {"COMPOSE_PROJECT_NAME": "pr", "STACK": "beta", "SUFFIX": "-2", "TAG": "7", "OTHER": "a"}
        shells |= {"CI_SLUG": "review"}
        shells |= {"COMPOSE_FILE": "compose.yaml:more.yaml", "COMPOSE_ENV_FILES": "more.env"}
        for _ in range(8):
            folder, shell = (
                dice.choice([folders[0], *folders]),
                dict(dice.sample(list(shells.items()), dice.randint(0, 2))),
            )
            files = dice.choice(
                [[], [], ["-f=compose.yaml"], ["-f=compose.yaml", "-f=more.yaml"], ["--env-file=more.env"]]
            )
            flags = dice.choice([[], [], ["-shell-env"], ["-no-shell-env"]])
            command = [program, *files, "config", "--format=json"]
            used = {"HOME": str(self.home)} | ({} if flags == ["-no-shell-env"] else shell)
            project = json.loads(subprocess.check_output(command, cwd=folder, env=used, stderr=subprocess.DEVNULL))
            web, before, outer = project["services"]["web"], self.requests(), self.terrace.environment
            self.terrace.environment = outer | shell
            said = self.terrace("apps", "deploy", "-detach", *files, *flags, str(folder), expect=None)
            self.terrace.environment = outer
            changed = {name: request for name, request in self.requests().items() if request != before.get(name)}
            if not changed:
                self.assertRegex(said, "Your shell sets|can't tell whether|name needs", (shell, files, flags))
                self.assertFalse(flags and "Your shell" in said or "OTHER" in said, said)
                continue
            ((name, request),) = changed.items()
            self.assertEqual(name, project["name"], said)
            key = f"etcd/apps/versions/{name}/{request['version']}.json"
            stored = json.load(self.s3.get_object(Bucket=BUCKET, Key=key)["Body"])["files"]["compose.yaml"]
            self.assertEqual(json.loads(base64.b64decode(stored))["services"]["web"]["image"], web["image"], said)
            variant = folder, web.get("command"), "--env-file=more.env" in files or "COMPOSE_ENV_FILES" in used
            self.assertEqual(owners.setdefault(name, variant), variant, said)

    def test_no_shell_file_or_worktree_replaces_another_variant(self) -> None:
        if isinstance(program := readers.find_compose(), str):
            missing.report("the variants of a project", program)
            return
        first, last = map(int, os.environ.get("TERRACE_LIVES", "1-5").split("-"))
        for seed in range(first, last + 1):
            with self.subTest(seed=seed):
                self.setUp()
                self.play_variants(seed, program)

    def test_a_variable_of_ci_stops_only_for_the_name(self) -> None:
        folder = str(self.write_worktrees("${CI_SLUG:-api}")[0])
        self.enterContext(unittest.mock.patch.dict(self.terrace.environment, CI_SLUG="review"))
        self.assertIn("CI_SLUG", self.terrace("apps", "deploy", "-detach", folder, expect=1))
        self.assertEqual([self.deploy("-shell-env", folder), self.deploy("-name=api", folder)], ["review", "api"])

    def test_env_files_next_to_a_compose_files_folder_count_without_git(self) -> None:
        Project(self.home / "deploy").write()
        for name in "a.env", "b.env":
            (self.home / name).touch()
        words = "-f=deploy/compose.yaml", str(self.home)
        self.assertEqual([self.deploy(f"-env-file={each}.env", *words) for each in "ab"], ["deploy", ""])

    def test_a_dry_run_hides_the_running_password(self) -> None:
        project = Project(self.home / "shop")
        words = project.write(command="redis-cli -a ${REDIS_PASSWORD}", labels={"a": "${UNUSED_TOKEN:+b}"})
        self.deploy("-set=REDIS_PASSWORD=first-one", "-set=UNUSED_TOKEN=third-one", *words)
        said = self.terrace("apps", "deploy", "-dry-run", "-set=REDIS_PASSWORD=second-one", *words)
        self.assertEqual(re.findall(r"<secret \d>|\w+-one", said), ["<secret 1>", "<secret 2>"])
        key = f"etcd/apps/versions/shop/{self.requests()['shop']['version']}.json"
        stored = json.load(self.s3.get_object(Bucket=BUCKET, Key=key)["Body"])
        self.assertEqual(list(map(base64.b64decode, stored["passwords"])), [b"first-one"])

    def test_another_worktree_stops_once(self) -> None:
        main, linked = map(str, self.write_worktrees(""))
        self.assertEqual([self.deploy(main), self.deploy(linked)], ["api", ""])
        self.assertEqual([self.deploy(*each) for each in (self.answers[0], [main], [linked])], ["api"] * 3)

    def test_without_a_remote_another_path_passes_only_with_equal_files(self) -> None:
        bakery, dentist = (Project(self.home / each / "wiki") for each in ("bakery", "dentist"))
        for web, is_equal in ({"build": ".", "image": None}, False), ({}, True):
            for each in bakery, dentist:
                each.write(environment={}, **web)
                (each.path / "Dockerfile").write_text("FROM scratch")
            self.assertEqual(self.deploy(str(bakery.path)), "wiki")
            self.assertEqual(self.deploy(str(dentist.path)), "wiki" if is_equal else "")
        self.assertEqual(self.deploy("-auto-approve", *dentist.write()), "")
        self.assertIn("terrace -chdir=. apps", self.terrace("-chdir=.", "apps", "deploy", *dentist.write(), expect=1))
        self.assertEqual(self.deploy(*self.answers[1]), "dentist-wiki")

    def test_a_remote_counts_with_its_host_and_without_its_protocol_and_user(self) -> None:
        for number, (remote, name) in enumerate(
            [
                ("git@example.com:team/acme/shop.git", "shop"),
                ("https://ci:token@example.com/team/Acme/shop/", "shop"),
                ("ssh://git@ssh.example.com:443/team/acme/shop", "shop"),
                ("git@example.com:other/acme/shop.git", ""),
                ("git@example.org:team/acme/shop.git", ""),
            ]
        ):
            self.assertEqual(self.deploy(*Project(self.home / str(number) / "shop", remote).write()), name, remote)
            self.assertNotIn("token", json.dumps(self.requests()))
        for remotes in ("git@example.com:a.git", "https://example.com/a"), ("codecommit::us-west-2://a",) * 2:
            self.setUp()
            for number, remote in enumerate(remotes):
                self.assertEqual(self.deploy(*Project(self.home / str(number) / "a", remote).write()), "a", remote)

    def test_an_older_record_gets_its_whole_remote_from_its_folder(self) -> None:
        for number, (client, name) in enumerate([("bakery", "site"), ("dentist", ""), ("bakery", "site")]):
            project = Project(self.home / str(number) / "site", f"git@example.com:{client}/web/site.git")
            self.assertEqual(self.deploy(*project.write()), name)
            if name:
                self.store_as("0.3.0", name)

    def test_folders_with_other_letters_differ_and_an_answer_has_no_made_up_value(self) -> None:
        first, second = (Project(self.home / each, "git@example.com:acme/shop", "shop") for each in ("сайт", "чаща"))
        self.assertEqual(self.deploy(*first.write()), "shop")
        self.assertEqual(self.deploy("-set=A=one", "-set", "B=two", *second.write()), "")
        self.assertEqual(self.answers[0][3:6], ["-set=A", "-set", "B"])

    def test_a_listed_folder_that_states_another_name_stops_once(self) -> None:
        words = Project(self.home / "wiki", stated="mediawiki").write()
        self.assertEqual(self.deploy(*words), "")
        self.assertEqual([each[0] for each in self.answers], ["-name=wiki", "-name=mediawiki"])
        self.assertEqual([self.deploy(*self.answers[0]), self.deploy(*words)], ["wiki", "wiki"])


if __name__ == "__main__":
    unittest.main()
