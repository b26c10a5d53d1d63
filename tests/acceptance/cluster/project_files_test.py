"""`terrace apps check` on a team's repository: its mounted files, its builds, and Compose's options."""

import json
import os
import pathlib
import random
import re
import shutil
import subprocess
import tempfile
import unittest

TERRACE = pathlib.Path(os.environ["TERRACE"]).resolve()
PRIVATE_KEY = "-----BEGIN " + "PRIVATE KEY-----\n" + "MIIE" * 16 + "\n"


class InRepository(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="project-")))
        self.folder = self.home / "shop"
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(self.home)}
        self.folder.mkdir()
        self.git("init", "-q")

    def git(self, *words, check=True):
        return subprocess.run(["git", *words], cwd=self.folder, env=self.environment, check=check, capture_output=True)

    def write(self, files):
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text if isinstance(text, str) else json.dumps(text))
            (self.folder / name).chmod(0o644)

    def run_check(self, *words):
        command = [TERRACE, "apps", "check", *words]
        return subprocess.run(command, cwd=self.folder, env=self.environment, text=True, capture_output=True)

    def check(self, *words, valid=True):
        done = self.run_check("-json", *words)
        self.assertEqual(done.returncode, 0 if valid else 1, done.stdout + done.stderr)
        return json.loads(done.stdout)

    def mounting(self, *mounts, words=(), valid=True):
        self.write({"compose.yaml": {"services": {"web": {"image": "a", "volumes": mounts}}}})
        return self.check(*words, valid=valid)

    @staticmethod
    def shipped(result):
        """Returns the content and the mode of each file by its target."""
        stack = result["stack"]
        return {
            each["target"]: (stack["configs"][each["source"]]["content"], each["mode"])
            for each in stack["services"]["web"].get("configs", [])
        }

    @staticmethod
    def mounts(result):
        return {each["target"]: each["type"] for each in result["stack"]["services"]["web"].get("volumes", [])}


class Mounts(InRepository):
    def test_files_are_shipped_with_their_modes_and_other_mounts_hide_them(self):
        self.write({"start": "run", "conf/a b$c.conf": "a", "conf/sub/b": "b", "conf/c": "hidden"})
        (self.folder / "start").chmod(0o750)
        result = self.mounting("./conf:/etc/x/", "${PWD}/start:/etc/x/c:ro", "/etc/x/sub")
        self.assertEqual(self.shipped(result), {"/etc/x/a b$c.conf": ("a", 0o644), "/etc/x/c": ("run", 0o750)})
        self.assertIn(
            {"type": "tmpfs", "target": "/etc/x", "read_only": True}, result["stack"]["services"]["web"]["volumes"]
        )
        self.assertEqual(result["translations"], ["./conf (3 files), ./start are shipped, read-only."])
        self.write({"conf/a b$c.conf": "changed"})
        self.assertNotEqual(self.check()["version"], result["version"])

    def test_each_shipped_file_of_a_service_has_a_name_of_its_own_in_docker(self):
        """`docker stack deploy` sorts them by name. Equal names would change places, and restart the tasks."""
        self.write({f"conf/{'long' * 20}/{name}": "same" for name in "ab"})
        entries = self.mounting("./conf:/a", "./conf:/b")["stack"]["services"]["web"]["configs"]
        self.assertEqual(len({each["source"][:18] for each in entries}), 4)

    def test_a_folder_for_data_is_the_same_volume_in_each_of_its_forms(self):
        forms = [
            {},
            {"data/.gitkeep": ""},
            {"data/.gitignore": "*\n", "data/db": "x"},
            {".gitignore": "data\n", "data/db": "x"},
        ]
        volumes = set()
        for has_git in True, False:
            for files in forms:
                (self.folder / ".gitignore").unlink(missing_ok=True)
                shutil.rmtree(self.folder / "data", ignore_errors=True)
                self.write(files)
                result = self.mounting("./data:/a", "./x/../data/:/b:ro")
                self.assertEqual(
                    (self.mounts(result), self.shipped(result)), ({"/a": "volume", "/b": "volume"}, {}), files
                )
                volumes |= set(result["stack"]["volumes"])
            if has_git:
                shutil.rmtree(self.folder / ".git")
        self.assertEqual(volumes, {"data-3a6eb0"}, "data is kept under this key")

    def test_a_volume_that_binds_a_folder_of_the_project_is_a_mount_of_that_folder(self):
        self.write({"conf/app.ini": "a"})
        for seed in range(20):
            generator = random.Random(seed)
            folder, mode = generator.choice(["conf", "data", "a/b"]), generator.choice(["", ":ro"])
            expected = self.mounting(f"./{folder}:/a{mode}")
            base = generator.choice(["", "sub/"])
            start = generator.choice(["../" if base else "./", "${PWD}/", "$PWD/"])
            options = {"type": "none", "o": generator.choice(["bind", "rbind", "bind,rw"]), "device": start + folder}
            volume = {"driver_opts": options} | generator.choice([{}, {"driver": "local"}, {"name": "own"}])
            project = {"services": {"web": {"image": "a", "volumes": [f"own:/a{mode}"]}}, "volumes": {"own": volume}}
            self.write({"compose.yaml": {"include": ["sub/compose.yaml"]}, f"{base}compose.yaml": project})
            self.assertEqual(self.check()["stack"], expected["stack"], project)

    def test_a_bound_volume_keeps_its_subpath_and_its_read_only_option(self):
        self.write({"conf/web/app.ini": "a", "conf/other": "b"})
        part = {"type": "volume", "source": "conf", "target": "/a", "volume": {"subpath": "web"}}
        devices = {"conf": ("bind", "./conf"), "data": ("bind,ro", "./data"), "node": ("bind", "/opt/data/x")}
        volumes = {key: {"driver_opts": {"o": o, "device": device}} for key, (o, device) in devices.items()}
        web = {"image": "a", "volumes": [part, "data:/b", "node:/c"]}
        self.write({"compose.yaml": {"services": {"web": web}, "volumes": volumes}})
        result = self.check()
        self.assertEqual(self.shipped(result), {"/a/app.ini": ("a", 0o644)})
        mounts = {each["target"]: each for each in result["stack"]["services"]["web"]["volumes"]}
        self.assertEqual((mounts["/b"]["read_only"], mounts["/c"]["source"]), (True, "node"))

    def test_the_advice_gives_each_folder_one_volume_of_its_own(self):
        paths = ["./uploads", "./a/uploads", "./data", "./a/data", "./d"]
        self.write({f"{path}/logo": "x" for path in paths})
        for seed in range(20):
            generator = random.Random(seed)
            mounts = {
                (name, f"/{name}/{number}"): (path, generator.choice(["", "", ":ro"]))
                for name in ("proxy", "web", "worker")
                for number, path in enumerate(generator.sample(paths, 3))
            }
            services = {name: {"image": "a", "volumes": ["data:/own"]} for name, _ in mounts}
            for (name, target), (path, mode) in mounts.items():
                services[name]["volumes"].append(f"{path}:{target}{mode}")
            self.write({"compose.yaml": {"services": services, "volumes": {"data": {}}}})
            (warning,) = [each for each in self.check()["warnings"] if "mount a named volume" in each]
            advised = {}
            for key, target, mode in re.findall(r'"([\w-]+):(/[\w/]+)(:ro)?"', warning):
                advised.setdefault(key, set()).add((target, mode))
            written = {path for path, mode in mounts.values() if not mode}
            expected = [
                sorted((target, mode) for (_, target), (other, mode) in mounts.items() if other == path)
                for path in written
            ]
            self.assertCountEqual(map(sorted, advised.values()), expected, seed)
            self.assertNotIn("data", advised, seed)

    def test_a_reader_of_a_nested_folder_is_refused(self):
        for mounts in ("./d:/a", "./d/media:/b:ro"), ("./d:/a:ro", "./d/media:/b"):
            self.assertIn("subpath: media", self.mounting(*mounts, valid=False)["error"]["detail"])
        self.assertIn("separate volumes", " ".join(self.mounting("./d:/a", "./d/media:/b")["warnings"]))

    def test_what_is_refused(self):
        self.write({".gitignore": "local.ini\n", "local.ini": "x", "tls/key": PRIVATE_KEY, "large": "x" * 1_100_000})
        self.write({f"many/{number}": "x" for number in range(501)} | {"../outside": "x"})
        for folder, target in (
            ("out", "../../outside"),
            ("to-ignored", "../local.ini"),
            ("loop", "."),
            ("broken", "none"),
        ):
            (self.folder / folder).mkdir()
            (self.folder / folder / "link").symlink_to(target)
        os.mkfifo(self.folder / "pipe")
        sources = "./local.ini ./tls ./large ./many ../outside ./out ./to-ignored/link ./loop ./broken ./pipe . .. ~/x"
        for source in [*sources.split(), "./nginx.conf", "./Caddyfile", "./.env", "./crontab"]:
            with self.subTest(source):
                self.assertEqual(len(self.mounting(f"{source}:/x", valid=False)["errors"]), 1)
        for source in "./local.ini", "../outside", "./out/link":
            self.assertEqual(len(self.shipped(self.mounting(f"{source}:/x", words=[f"-upload={source}"]))), 1)

    def test_too_many_mounts_of_many_files_are_named_as_the_cause(self):
        self.write({f"conf/{number}": "x" for number in range(500)})
        services = {f"s{number}": {"image": "a", "volumes": ["./conf:/c"]} for number in range(30)}
        self.write({"compose.yaml": {"services": services}})
        self.assertEqual(self.check(valid=False)["error"]["summary"], "The application is too large")

    def test_nothing_is_shipped_if_git_cannot_tell(self):
        self.write({"conf/a": "a"})
        self.mounting("./conf:/x")
        (self.folder / ".git/index").write_text("damaged")
        self.check(valid=False)
        (self.folder / ".git/index").unlink()
        self.environment["PATH"] = str(self.home)
        self.check(valid=False)

    def test_generated_trees_ship_exactly_what_git_does_not_ignore(self):
        patterns = ["*.log", "b/", "/conf/a", "!keep.log", "c", "**/a/b", "!conf/b/", "*", "!*/", "sp ace"]
        names = ["a", "b", "c", "x.log", "keep.log", "sp ace", "-n", "[x]", "ü"]
        for seed in range(25):
            rng = random.Random(seed)
            for name in ".git", "conf":
                shutil.rmtree(self.folder / name, ignore_errors=True)
            self.git("init", "-q")
            paths = {"/".join(["conf", *rng.choices(names, k=rng.randint(1, 3))]) for _ in range(12)}
            paths = {each for each in paths if not any(other.startswith(each + "/") for other in paths)}
            self.write({each: each for each in paths} | {".gitignore": "\n".join(rng.sample(patterns, 3))})
            self.git("--literal-pathspecs", "add", "-f", rng.choice(sorted(paths)))
            kept = {each for each in paths if self.git("check-ignore", "-q", each, check=False).returncode == 1}
            self.assertEqual({text for text, _ in self.shipped(self.mounting("./conf:/x")).values()}, kept, seed)


class Options(InRepository):
    def test_several_files_and_env_files(self):
        web = {"image": "a:${TAG}", "volumes": ["./data:/data", "../conf:/conf"], "build": {"context": ".."}}
        self.write(
            {"docker/a.yaml": {"name": "${NAME:-My_Shop}", "services": {"web": web}}, "conf/a": "a", "Dockerfile": ""}
        )
        self.write({"b.yaml": {"services": {"web": {"user": "${WHO:-nobody}"}}}, "docker/.env": "TAG=1\nWHO=own\n"})
        self.write({".env": "TAG=unused\n", "one.env": "TAG=2\nNAME=other\n", "two.env": "TAG=3\n"})
        files = "-f", "docker/a.yaml", "-f", str(self.folder / "b.yaml")
        for words, expected in [
            (files, ("my-shop", "a:1", "own")),
            ((*files, "-env-file=one.env", "-env-file=two.env"), ("other", "a:3", "nobody")),
            ((*files, "-name=given"), ("given", "a:1", "own")),
            (("docker/a.yaml", "-f=b.yaml"), ("my-shop", "a:1", "own")),
        ]:
            result = self.check(*words)
            service = result["stack"]["services"]["web"]
            self.assertEqual((result["name"], service["image"], service["user"]), expected)
            self.assertEqual(
                (set(result["stack"]["volumes"]), set(self.shipped(result))), ({"data-3a6eb0"}, {"/conf/a"})
            )
        for option in "-f=none.yaml", "-env-file=none", "-upload=none":
            self.check(*files, option, valid=False)

    def test_a_variable_that_the_command_overrides_gets_no_warning(self):
        self.write({"compose.yaml": {"services": {"web": {"image": "a:${TAG}"}}}})
        self.write({".env": "TAG=1\nTERRACE_CLUSTER=a\nTERRACE_REGION=b\n"})
        expected = ["TERRACE_CLUSTER and TERRACE_REGION in .env are not used."]
        self.assertEqual(self.check("-set=TAG=2")["warnings"], expected)

    def test_each_error_is_listed_whatever_others_there_are(self):
        faults = [
            {"enviroment": {"A": "1"}},
            {"user": "${UNSET}"},
            {"working_dir": "${OTHER:?set it}"},
            {"volumes": ["./a.conf:/a.conf"]},
            {"ports": ["22:22"]},
            {"env_file": "missing.env"},
            {"build": "./nowhere"},
            {"restart": "sometimes"},
            {"volumes_from": ["x"]},
            {"networks": ["undefined"]},
            {"secrets": ["undefined"]},
            {"depends_on": ["undefined"]},
            {"command": "run --password secret://key"},
            {"deploy": {"labels": {"terrace.watch": "half an hour"}}},
        ]
        for seed in range(30):
            rng = random.Random(seed)
            services = {name: {"image": "a"} for name in ("web", "db")}
            chosen = rng.sample(faults, rng.randint(1, 6))
            for fault in chosen:
                services[rng.choice(sorted(services))] |= fault
            self.write({"compose.yaml": {"services": services}})
            result = self.check(valid=False)
            self.assertEqual(len(result["errors"]), len(chosen), (chosen, result))
        self.assertRegex(self.run_check().stderr.splitlines()[0], rf"can't be deployed: {len(chosen)} error")

    def test_harmless_warnings_are_apart_from_those_of_ports(self):
        web = {"image": "a", "platform": "linux/amd64", "ports": ["80:8080", "127.0.0.1:5432:5432"]}
        self.write({"compose.yaml": {"services": {"web": web, "db": {"image": "a", "platform": "linux/amd64"}}}})
        result = self.check()
        platform, loopback = sorted(result["harmless"])
        (proxy,) = (each for each in result["warnings"] if each not in (platform, loopback))
        self.assertIn("does not publish port 5432", loopback)
        self.assertIn('terrace.https: "HOST:8080"', proxy)
        self.assertEqual(self.run_check().stderr.splitlines()[0], "shop can be deployed, with 1 warning.")

    def test_a_secret_of_a_build_is_not_stored_and_an_unused_build_needs_no_variable(self):
        built = {"build": {"context": ".", "secrets": ["npm"]}}
        pulled = {"image": "acme/web:1", "build": {"context": "./gone", "args": {"A": "${UNSET:?}"}}}
        compose = {"services": {"built": built, "pulled": pulled}, "secrets": {"npm": {"file": "npmrc"}}}
        self.write({"compose.yaml": compose, "Dockerfile": "", "npmrc": "token"})
        result = self.check()
        self.assertEqual((result["stored_secrets"], "secrets" in result["stack"]), ([], False))


if __name__ == "__main__":
    unittest.main()
