"""`terrace init` installs external providers from a registry, a mirror or the cache folder, and a plan runs them only
if they match the lock file."""

import hashlib
import http.server
import io
import json
import os
import pathlib
import platform
import re
import subprocess
import tempfile
import unittest
import zipfile

import world

PROGRAM = (world.ROOT / "tests/harness/plugins_provider.py").read_bytes()
HASHICORP_KEY_ID = "34365D9472D7468F"  # the registry claims it for a key of its own
PLATFORM = {"x86_64": "linux_amd64", "aarch64": "linux_arm64"}[platform.machine()]


def package(version):
    """Returns a zip with a working provider. Its bytes differ from version to version."""
    archive = io.BytesIO()
    with zipfile.ZipFile(archive, "w", zipfile.ZIP_DEFLATED) as file:
        program = zipfile.ZipInfo(f"terraform-provider-example_v{version}")
        program.external_attr = 0o755 << 16
        file.writestr(program, PROGRAM + f"# {version}\n".encode())
        file.writestr(zipfile.ZipInfo("LICENSE"), "free\n")
    return archive.getvalue()


def archive_name(version):
    return f"terraform-provider-example_{version}_{PLATFORM}.zip"


class Registry(http.server.BaseHTTPRequestHandler):
    """A mock provider registry. `wrong` selects one part of its responses to break."""

    versions = ["1.0.0", "1.2.0", "2.0.0"]
    gnupg = None
    wrong = ""
    requests = []

    def do_GET(self):
        Registry.requests.append(self.path)
        body = self.respond(self.path)
        self.send_response(200 if body else 404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def respond(self, path):
        words = path.strip("/").split("/")
        if path == "/.well-known/terraform.json":
            return b'{"providers.v1": "/v1/providers/"}'
        if words[:4] == ["v1", "providers", "test", "example"]:
            if words[4:] == ["versions"]:
                system, machine = PLATFORM.split("_")
                return json.dumps(
                    {
                        "versions": [
                            {"version": each, "protocols": ["6.0"], "platforms": [{"os": system, "arch": machine}]}
                            for each in self.versions
                        ]
                    }
                ).encode()
            version = words[4]
            return json.dumps(
                {
                    "os": words[6],
                    "arch": words[7],
                    "protocols": ["6.0"],
                    "filename": archive_name(version),
                    "download_url": f"/files/{version}.zip",
                    "shasum": hashlib.sha256(package(version)).hexdigest(),
                    "shasums_url": f"/files/{version}.sums",
                    "shasums_signature_url": f"/files/{version}.sig",
                    "signing_keys": {"gpg_public_keys": [{"key_id": HASHICORP_KEY_ID, "ascii_armor": self.key()}]},
                }
            ).encode()
        is_known = self.headers.get("Authorization") == "Bearer of-the-mirror"
        if words[0] == "mirror" and is_known:
            archives = {PLATFORM: {"url": "/files/1.0.0.zip"}}
            return json.dumps({"versions": {"1.0.0": {}}, "archives": archives}).encode()
        if words[0] == "files" and not is_known:
            version, kind = words[1].rsplit(".", 1)
            if kind == "zip":
                return package("0.0.1" if self.wrong == "archive" else version)
            digest = hashlib.sha256(package(version)).hexdigest()
            sums = f"{digest}  {archive_name(version)}\n{'0' * 64}  other_darwin_arm64.zip\n".encode()
            return sums if kind == "sums" else self.sign(b"other" if self.wrong == "signature" else sums)
        return b""

    def gpg(self, *arguments, **options):
        return subprocess.run(
            ["gpg", "--batch", "--quiet", "--homedir", self.gnupg, *arguments],
            check=True,
            stdout=subprocess.PIPE,
            **options,
        ).stdout

    def key(self):
        return self.gpg("--armor", "--export").decode()

    def sign(self, text):
        return self.gpg("--detach-sign", "--output", "-", input=text)

    def log_message(self, *_):
        pass


class ProviderInstallTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.TemporaryDirectory(prefix="providers-")
        home = pathlib.Path(cls.folder.name)
        Registry.gnupg = str(home / "gnupg")
        os.mkdir(Registry.gnupg, 0o700)
        subprocess.run(
            [
                "gpg",
                "--batch",
                "--quiet",
                "--homedir",
                Registry.gnupg,
                "--passphrase",
                "",
                "--quick-gen-key",
                "test@example.com",
                "ed25519",
                "sign",
            ],
            check=True,
            stderr=subprocess.DEVNULL,
        )
        keys = subprocess.check_output(
            ["gpg", "--homedir", Registry.gnupg, "--with-colons", "--list-keys"], stderr=subprocess.DEVNULL, text=True
        )
        cls.key_id = next(line.split(":")[4] for line in keys.splitlines() if line.startswith("pub:"))
        cls.server, certificate = world.tls_server(Registry, home)
        cls.source = f"127.0.0.1:{cls.server.server_port}/test/example"
        cls.environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(home),
            "SSL_CERT_FILE": str(certificate),
            "NO_COLOR": "1",
            "XDG_DATA_DIRS": str(home / "share"),
        }

    @classmethod
    def tearDownClass(cls):
        cls.server.shutdown()
        cls.server.server_close()
        subprocess.run(["gpgconf", "--homedir", Registry.gnupg, "--kill", "all"], check=False)
        cls.folder.cleanup()

    def setUp(self):
        Registry.wrong = ""
        self.directory = pathlib.Path(tempfile.mkdtemp(dir=self.folder.name))
        (self.directory / "things").mkdir()
        self.configure("~> 1.0")

    def configure(self, version):
        (self.directory / "main.tf").write_text(f"""
terraform {{
  required_providers {{
    example = {{
      source  = "{self.source}"
      version = "{version}"
    }}
  }}
}}
provider "example" {{
  folder = "{self.directory}/things"
}}
resource "example_thing" "a" {{
  name = "a"
}}
""")

    def terrace(self, *arguments, expect=0, **environment):
        done = world.Terrace(self.directory, {**self.environment, **environment})
        return " ".join(done(*arguments, expect=expect).replace("│", " ").split())

    def lock_file(self):
        return (self.directory / ".terraform.lock.hcl").read_text()

    def test_from_a_registry(self):
        shown = self.terrace("plan", expect=1)
        self.assertIn("terrace init", shown)
        shown = self.terrace("init")
        self.assertIn(f"Installed {self.source} v1.2.0 (self-signed, key ID {self.key_id})", shown)
        locked = self.lock_file()
        self.assertIn('version     = "1.2.0"\n  constraints = "~> 1.0"\n', locked)
        self.assertIn("zh:" + hashlib.sha256(package("1.2.0")).hexdigest(), locked)
        self.assertIn("zh:" + "0" * 64, locked)
        self.assertIn("h1:", locked)
        self.assertEqual(json.loads(self.terrace("version", "-json"))["provider_selections"], {self.source: "1.2.0"})
        self.terrace("apply", "-auto-approve")
        self.assertIn("No changes", self.terrace("plan"))

        Registry.requests.clear()
        self.assertIn("previously-installed", self.terrace("init"))
        self.assertEqual(Registry.requests, [])
        # On another machine, the lock file selects the version until `init -upgrade`.
        self.configure(">= 1.0")
        subprocess.run(["rm", "-r", self.directory / ".terraform"], check=True)
        self.assertIn("v1.2.0", self.terrace("init"))
        self.assertIn("v2.0.0", self.terrace("init", "-upgrade"))
        self.assertIn("No changes", self.terrace("plan"))

    def test_unsigned_and_corrupt_packages_are_not_installed(self):
        for wrong, words in [("archive", "checksum"), ("signature", "not signed")]:
            with self.subTest(wrong):
                Registry.wrong = wrong
                self.assertIn(words, self.terrace("init", expect=1))
                self.assertFalse((self.directory / ".terraform.lock.hcl").exists())
                self.assertEqual([path for path in self.directory.rglob("terraform-provider-*")], [])

    def test_a_package_needs_one_checksum_of_the_lock_file(self):
        self.terrace("init")
        head, hashes = self.lock_file().split("hashes = ")
        unpacked = next(each for each in hashes.split('"') if each.startswith("h1:"))
        packed = "zh:" + hashlib.sha256(package("1.2.0")).hexdigest()
        # The checksums of a lock file that was written on another platform.
        other_unpacked, other_packed = "h1:" + "A" * 43 + "=", "zh:" + "0" * 64
        for hashes, code in (
            ([unpacked], 0),
            ([packed], 0),
            ([other_unpacked, packed], 0),
            ([other_packed], 1),
            ([other_unpacked], 1),
        ):
            with self.subTest(hashes):
                subprocess.run(["rm", "-r", self.directory / ".terraform"], check=True)
                (self.directory / ".terraform.lock.hcl").write_text(f"{head}hashes = {json.dumps(hashes)}\n}}\n")
                self.terrace("init", expect=code)
                self.terrace("plan", expect=code)

    def test_an_upgrade_refuses_a_changed_package_of_the_locked_version(self):
        archive = self.directory / "mirror" / self.source.replace("test", "Test") / archive_name("1.0.0")
        archive.parent.mkdir(parents=True)
        archive.write_bytes(package("1.0.0"))
        self.terrace("init", "-plugin-dir=mirror")
        locked = self.lock_file()
        archive.write_bytes(package("1.0.1"))
        self.assertIn("previously-installed", self.terrace("init", "-upgrade", "-plugin-dir=mirror"))
        subprocess.run(["rm", "-r", self.directory / ".terraform"], check=True)
        for flags in ([], ["-upgrade"]):
            for cache in ("", str(self.directory / "cache")):
                shown = self.terrace("init", "-plugin-dir=mirror", *flags, expect=1, TF_PLUGIN_CACHE_DIR=cache)
                self.assertIn("doesn't match any of the checksums", shown)
                self.assertNotIn("-upgrade", shown)
                self.assertEqual(list(self.directory.rglob("terraform-provider-example_v*")), [])
                self.assertEqual(self.lock_file(), locked)

    def test_a_network_mirror_gets_its_token(self):
        host = self.source.split("/")[0]
        settings = self.directory / "settings.tfrc"
        mirror = f'provider_installation {{\n  network_mirror {{\n    url = "https://{host}/mirror/"\n  }}\n}}\n'
        for owner, code in (("other.example", 1), (host, 0)):
            settings.write_text(mirror + f'credentials "{owner}" {{\n  token = "of-the-mirror"\n}}\n')
            self.terrace("init", TF_CLI_CONFIG_FILE=str(settings), expect=code)

    def test_the_lock_file_loses_only_providers_that_nothing_uses(self):
        (self.directory / "main.tf").write_text('resource "null_resource" "in_the_state" {}\n')
        self.terrace("apply", "-auto-approve")
        (self.directory / "main.tf").write_text(
            'terraform {\n  required_providers {\n    tls = {}\n  }\n}\nprovider "time" {}\n'
            'resource "random_id" "none" {\n  count = 0\n  byte_length = 1\n}\n'
        )
        kept = [f"registry.terraform.io/hashicorp/{name}" for name in ("null", "random", "time", "tls")]
        kept.insert(0, "registry.opentofu.org/hashicorp/random")
        unused = [self.source, "registry.terraform.io/hashicorp/local"]
        locked = "".join(f'provider "{source}" {{\n  version = "3.0.0"\n}}\n' for source in kept + unused)
        (self.directory / ".terraform.lock.hcl").write_text(locked)
        self.assertIn("read-only", self.terrace("init", "-lockfile=readonly", expect=1))
        self.terrace("init", "-backend=false")
        self.assertEqual(self.lock_file(), locked)
        self.assertIn(f"Removed {self.source} from the lock file", self.terrace("init"))
        self.assertEqual(re.findall('provider "(.*)"', self.lock_file()), kept)

    def test_a_changed_program_is_not_started(self):
        self.terrace("init")
        program = next(self.directory.glob(".terraform/providers/**/terraform-provider-example*"))
        program.write_bytes(program.read_bytes() + b"\n")
        self.assertIn("doesn't match the checksums", self.terrace("plan", expect=1))
        self.terrace("init")
        self.terrace("plan")

    def test_a_mirror_is_made_and_serves_without_the_registry(self):
        def files():
            return sorted(str(path.relative_to(mirror)) for path in mirror.rglob("*"))

        mirror = self.directory / "mirror" / self.source
        for arguments, words in (([], "One directory is required"), (["-platform=../x", "mirror"], "Invalid platform")):
            self.assertIn(words, self.terrace("providers", "mirror", *arguments, expect=1))
        for Registry.wrong, words in (("archive", "checksum"), ("signature", "not signed")):
            self.assertIn(words, self.terrace("providers", "mirror", "mirror", expect=1))
            self.assertEqual(files(), [])
        Registry.wrong = ""
        self.terrace("init")
        self.configure(">= 1.0")
        self.assertIn(
            "v1.2.0 to match the lock file",
            self.terrace("providers", "mirror", f"-platform={PLATFORM}", "-platform=darwin_arm64", "mirror"),
        )
        self.assertIn("/v1/providers/test/example/1.2.0/download/darwin/arm64", Registry.requests)
        self.assertIn("Selected v2.0.0", self.terrace("providers", "mirror", "-lock-file=false", "mirror"))
        self.assertEqual(
            files(),
            [
                "1.2.0.json",
                "2.0.0.json",
                "index.json",
                "terraform-provider-example_1.2.0_darwin_arm64.zip",
                archive_name("1.2.0"),
                archive_name("2.0.0"),
            ],
        )
        self.assertEqual(json.loads((mirror / "index.json").read_text()), {"versions": {"1.2.0": {}, "2.0.0": {}}})
        archives = json.loads((mirror / "1.2.0.json").read_text())["archives"]
        self.assertEqual(
            (sorted(archives), archives[PLATFORM]["url"]), (["darwin_arm64", PLATFORM], archive_name("1.2.0"))
        )
        self.assertIn(archives[PLATFORM]["hashes"][0], self.lock_file())
        subprocess.run(["rm", "-r", self.directory / ".terraform"], check=True)
        Registry.requests.clear()
        self.assertIn("v1.2.0", self.terrace("init", "-plugin-dir=mirror"))
        self.assertIn("1 to add", self.terrace("plan"))
        self.assertEqual(Registry.requests, [])

    def test_mirrors_and_the_cache_folder(self):
        Registry.requests.clear()
        mirror = self.directory / "mirror" / self.source
        mirror.mkdir(parents=True)
        (mirror / archive_name("1.1.0")).write_bytes(package("1.1.0"))
        (mirror / "1.0.5" / PLATFORM).mkdir(parents=True)
        with zipfile.ZipFile(io.BytesIO(package("1.0.5"))) as file:
            file.extractall(mirror / "1.0.5" / PLATFORM)
        self.assertIn("v1.1.0", self.terrace("init", f"-plugin-dir={self.directory}/mirror"))
        self.configure("1.0.5")
        settings = self.directory / "settings.tfrc"
        settings.write_text(f"""
plugin_cache_dir = "{self.directory}/cache"
provider_installation {{
  filesystem_mirror {{
    path    = "{self.directory}/mirror"
    include = ["{self.source.rsplit("/", 1)[0]}/*"]
  }}
}}
""")
        self.assertIn('run "terrace init -upgrade"', self.terrace("init", TF_CLI_CONFIG_FILE=str(settings), expect=1))
        self.assertIn("v1.0.5", self.terrace("init", "-upgrade", TF_CLI_CONFIG_FILE=str(settings)))
        self.assertTrue((self.directory / "cache" / self.source / "1.0.5" / PLATFORM).exists())
        subprocess.run(["rm", "-r", self.directory / ".terraform"], check=True)
        self.assertIn("from the shared cache", self.terrace("init", TF_CLI_CONFIG_FILE=str(settings)))
        self.assertEqual(Registry.requests, [])

    def test_a_broken_cli_configuration_stops_only_those_who_need_it(self):
        broken = self.directory / "broken.tfrc"
        broken.write_text("provider_installation {\n")
        self.assertIn("broken.tfrc", self.terrace("init", TF_CLI_CONFIG_FILE=str(broken), expect=1))
        (self.directory / "main.tf").write_text('resource "terraform_data" "a" {}\n')
        self.terrace("init", TF_CLI_CONFIG_FILE=str(broken))
        self.terrace("plan", TF_CLI_CONFIG_FILE=str(broken))

    def test_settings_are_kept(self):
        self.assertIn("read-only", self.terrace("init", "-lockfile=readonly", expect=1))
        self.assertFalse((self.directory / ".terraform.lock.hcl").exists())
        self.assertIn("is not built in", self.terrace("init", expect=1, TERRACE_EXTERNAL_PROVIDERS="none"))


if __name__ == "__main__":
    unittest.main()
