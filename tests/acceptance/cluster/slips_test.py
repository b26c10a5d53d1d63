"""Ordinary slips get one error that says what to type, and that repeats no secret."""

import contextlib
import pathlib
import random
import re
import shlex
import string
import tempfile
import unittest

import cluster
import documents
import world

SECRET = "hunter2"
ADVICE = "standard input"


class Slips(unittest.TestCase):
    made: cluster.Cluster

    @classmethod
    def setUpClass(cls) -> None:
        moto = cls.enterClassContext(contextlib.closing(world.Moto()))
        cls.made = cls.enterClassContext(contextlib.closing(cluster.Cluster(moto.endpoint, stacks=cluster.ALL)))

    def error(self, line: str, code: int = 1) -> str:
        output = " ".join(self.made.terrace(*shlex.split(line), expect=code).split())
        self.assertNotIn(SECRET, output)
        return output

    def with_values(self, values: str) -> None:
        path = self.made.directory / "cluster.tfvars"
        self.addCleanup(path.write_text, path.read_text())
        path.write_text(path.read_text() + values)

    def test_a_secret_on_the_command_line(self) -> None:
        for line in (
            f"secret set shop KEY {SECRET}",
            f"secret set shop KEY={SECRET}",
            f"secret set shop KEY -{SECRET}",
            f"secret set shop KEY ---{SECRET}",
            f"secret set KEY={SECRET} shop",
            f"secret set KEY {SECRET}!",
            f"secret remove shop KEY={SECRET}",
            f"login example.com ada {SECRET}",
            f"login example.com ada:{SECRET}",
            f"login ada:{SECRET}@example.com ada",
            f"login -p{SECRET} example.com ada",
        ):
            with self.subTest(line):
                self.assertIn(ADVICE, self.error(f"apps {line}"))

    def test_a_login_whose_words_are_in_one_pair_of_quotes(self) -> None:
        output = self.made.terrace("apps", "login", f"example.com ada {SECRET}", "ada", expect=1)
        self.assertIn("Invalid host", output)
        self.assertNotIn(SECRET, output)

    def test_an_assignment_in_the_wrong_place(self) -> None:
        for line, code in (
            (f"KEY={SECRET}", 1),
            (f"-var=a={SECRET} plan", 1),
            (f"plan ---var=a={SECRET}", 1),
            (f"plan -var a {SECRET}", 1),
            (f"plan -var {SECRET}", 1),
            (f"validate -var db_password:{SECRET}", 1),
            (f"apps check apps -set PW:{SECRET}==", 1),
            (f"console -var a={SECRET} -var=b={SECRET}", 1),
            (f"apps check -set KEY {SECRET}", 1),
            (f"apps check . -set KEY {SECRET}", 1),
            (f"apps secret KEY={SECRET}", 127),
            (f"certs create {SECRET}", 1),
        ):
            with self.subTest(line):
                self.error(line, code)

    def test_an_assignment_without_its_flag_or_its_equals_sign_in_every_command(self) -> None:
        pages = documents.help_texts().items()
        found = [(name, flag) for name, text in pages for flag in re.findall(r"(?m)^  (-\S+?)=\S*NAME=VALUE", text)]
        self.assertGreater(len(found), 10)
        for name, flag in found:
            with self.subTest(name):
                self.error(f"{name} {flag} a=1 b={SECRET}")
                for value in SECRET, f"{SECRET}==", f"-{SECRET}", f"={SECRET}":
                    for key in ("secret_key", "password", "token") if flag == "-backend-config" else ("a",):
                        self.assertIn("NAME=VALUE", self.error(f"{name} {flag} {key} {value}"))

    def test_an_assignment_that_is_split_in_the_wrong_place(self) -> None:
        key = f"{SECRET}AAAAbbbbCCCCdddd0000="  # in Base64
        commands = ["plan -var", "validate -var", "up -var", "apps check -set", "-chdir=stacks/vpc apply -var"]
        for command in *commands, "init -backend-config":
            for text in f"pw= {SECRET}", f"'pw {SECRET}=='", f"'pw: {SECRET}='", f"{SECRET}x==", key:
                for line in f"{command} {text}", f"{command}={text}":
                    with self.subTest(line):
                        self.assertNotIn(SECRET, self.made.terrace(*shlex.split(line), expect=None))
        self.error(f"plan '-var pw {SECRET}'")
        self.assertIn("worker", self.error("plan -var pw= worker nothing"))

    def test_a_setting_of_the_backend_that_is_taken_for_a_file(self) -> None:
        folder = self.made.directory.parent / "plain"
        folder.mkdir()
        (folder / "main.tf").write_text('terraform {\n  backend "http" {}\n}\n')
        for text in f"password {SECRET}", f"password: {SECRET}", f"password:{SECRET}", f"password {SECRET}==":
            with self.subTest(text):
                self.assertIn("password", self.error(f"-chdir={folder} init -backend-config '{text}'"))

    def test_a_command_of_another_level_or_of_compose(self) -> None:
        for line, code, meant in (
            ("deploy", 1, "apps deploy"),
            ("logs shop", 1, "apps logs"),
            ("top", 1, "apps top"),
            ("rm", 1, "apps remove"),
            ("ls", 1, "apps list"),
            ("apps stats", 127, "top"),
            ("snapshots", 1, "etcd snapshots"),
            ("apps up", 127, "deploy"),
            ("apps ps", 127, "status"),
            ("help apps deplyo", 127, "deploy"),
        ):
            with self.subTest(line):
                self.assertIn(f'Did you mean "{meant}"?', self.error(line, code))

    def test_no_typo_suggests_a_command_that_destroys(self) -> None:
        chance = random.Random(108)
        typos = {"docs", "dow", "downn", "destro", "detroy"}
        for word in ("down", "destroy") * 15:
            at = chance.randrange(len(word))
            typos.add(word[:at] + chance.choice(string.ascii_lowercase) + word[at + chance.randrange(2) :])
        for typo in sorted(typos - {"down", "destroy"}):
            for line, code in (typo, 1), (f"help {typo}", 1), (f"lab {typo}", 127):
                self.assertNotRegex(self.error(line, code), r'Did you mean "[^"]*(down|destroy)', line)

    def test_init_next_to_a_compose_file(self) -> None:
        for name in "compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml":
            folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
            (folder / name).write_text("services: {}")
            self.assertRegex(self.error(f"-chdir={folder} init"), "terrace apps check.*terrace new NAME")
            (folder / "main.tf").touch()
            self.made.terrace(f"-chdir={folder}", "init")

    def test_a_flag_of_compose(self) -> None:
        for line, meant in (
            ("apps deploy -d", "-detach?"),
            ("apps history -n 3 shop", "-tail?"),
            ("apps check --file a.yaml", "-f?"),
            ("apps run shop web ls -l", "write --"),
            ("apps deploy --profile debug", "COMPOSE_PROFILES"),
            ("--profile debug apps deploy", "COMPOSE_PROFILES"),
            ("status --profile=harbor", "AWS_PROFILE"),
        ):
            with self.subTest(line):
                self.assertIn(meant, self.error(line))

    def test_a_secret_in_place_of_a_path_or_name(self) -> None:
        urls = [f"postgres://{user}:{SECRET}@db.example.com/shop" for user in ("ada", "ada@example.com")]
        urls += [f"postgres://db/shop?password={SECRET}", f"'postgres://ada:a {SECRET}@db/shop'"]
        for text in *urls, f"PW={SECRET}", f"db_password={SECRET}", f"spring.datasource.password={SECRET}":
            for line in "apps check {}", "apps check -env-file {} apps", "apps import shop {}", "apps scale shop {}":
                with self.subTest(line.format(text)):
                    self.error(line.format(text))

    def test_a_secret_in_an_error_as_json(self) -> None:
        for text in f"postgres://ada:{SECRET}@db.example.com/shop", f"password={SECRET}":
            for line in "-chdir=stacks/vpc plan -json -var-file={}", "validate -json -var-file {} vpc":
                with self.subTest(line.format(text)):
                    self.error(line.format(text))

    def test_a_command_for_applications_before_the_first_up(self) -> None:
        with contextlib.closing(world.Moto()) as moto, contextlib.closing(cluster.Cluster(moto.endpoint)) as made:
            for line in "apps", "apps status shop", "apps deploy apps/registry":
                with self.subTest(line):
                    self.assertIn("has no cluster", made.terrace(*line.split(), expect=1))

    def test_two_compose_files_as_arguments(self) -> None:
        for command in "check", "deploy":
            self.assertIn("-f before each", self.error(f"apps {command} a.yaml b.yaml"))

    def test_a_file_that_a_new_clone_lacks(self) -> None:
        for text in (
            "services: {web: {image: a, env_file: .env}}",
            "{services: {web: {image: a, configs: [c]}}, configs: {c: {file: .env}}}",
            "{services: {web: {image: a, secrets: [s]}}, secrets: {s: {file: .env}}}",
        ):
            with self.subTest(text):
                (self.made.directory / "apps/compose.yaml").write_text(text)
                self.assertIn(".env, but there is no such file", self.error("apps check apps"))

    def test_an_invalid_value_is_not_blamed_on_the_values_that_depend_on_it(self) -> None:
        self.with_values('domain = "https://apps.example.com"\ndns_parent_zone = "example.com"\npublic_https = true\n')
        for line in "validate", "plan https":
            with self.subTest(line):
                output = self.error(line)
                self.assertEqual(output.count("Error:"), 1, output)
                self.assertNotIn("dns_parent_zone", output)

    def test_a_failed_plan_shows_no_outputs(self) -> None:
        self.made.terrace("up", "-auto-approve", "etcd")
        self.with_values('etcd_instance_type = "t3.mircro"\n')
        output = self.error("plan etcd")
        self.assertIn("t3.mircro", output)
        self.assertNotIn("Changes to Outputs", output)


if __name__ == "__main__":
    unittest.main()
