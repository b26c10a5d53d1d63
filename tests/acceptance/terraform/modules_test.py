"""`init` and `get` fetch modules: from git, a registry, S3 and archives. What they leave behind is what Terraform 1.11.4 leaves
for the same configuration (MANIFEST is its own), so that either goes on from the other's.

usage: modules_test.py [ModulesTest.test_NAME...]"""
import contextlib
import functools
import hashlib
import http.server
import io
import json
import os
import pathlib
import subprocess
import tarfile
import tempfile
import unittest
import zipfile

import world

TOKEN = "token-of-this-registry"
FILES = {
    "main.tf": 'variable "name" { default = "whole" }\nmodule "inner" { source = "./sub" }\noutput "said" { value = "${var.name}, ${module.inner.where}" }\n',
    "sub/main.tf": 'output "where" { value = path.module }\n',
}


@functools.cache
def archive_of(kind):
    data = io.BytesIO()
    if kind == "zip":
        with zipfile.ZipFile(data, "w") as archive:
            for name, text in FILES.items():
                archive.writestr(name, text)
    else:
        with tarfile.open(fileobj=data, mode="w:gz") as archive:
            for name, text in FILES.items():
                entry = tarfile.TarInfo(name)
                entry.size = len(text)
                archive.addfile(entry, io.BytesIO(text.encode()))
    return data.getvalue()


class Registry(http.server.BaseHTTPRequestHandler):
    """ours/greeting/aws in three versions, for those who have the token; archives for all."""

    repository = ""

    def do_GET(self):
        body, headers, status = b"{}", {}, 200
        path = self.path.split("?")[0]
        known = self.headers.get("Authorization") == f"Bearer {TOKEN}"
        if path == "/.well-known/terraform.json":
            body = json.dumps({"modules.v1": "/api/modules/"}).encode()
        elif path.startswith("/api/") and not known:
            status = 401
        elif path == "/api/modules/ours/greeting/aws/versions":
            body = json.dumps({"modules": [{"versions": [{"version": each} for each in ("1.2.0", "1.10.0", "2.0.0", "2.1.0-beta1")]}]}).encode()
        elif path.startswith("/api/modules/ours/greeting/aws/") and path.endswith("/download"):
            status, headers = 204, {"X-Terraform-Get": f"git::file://{self.repository}?ref=v{path.split('/')[-2]}"}
        elif path == "/moved.zip":
            status, headers = 302, {"Location": "/greeting.zip"}
        elif path in ("/greeting.zip", "/greeting.tar.gz"):
            body = archive_of(path.split(".", 1)[1])
        elif path == "/SUMS":
            body = f"{'0' * 64}  greeting.tar.gz\n{hashlib.sha256(archive_of('zip')).hexdigest()}  greeting.zip\n".encode()
        elif path == "/api/modules/ours/odd/aws/versions":
            body = json.dumps({"modules": [1, {"versions": [None, {"version": 1}, {"version": ""}]}]}).encode()
        elif path == "/api/modules/ours/large/aws/versions":
            body = b" " * (17 << 20)
        elif path == "/circle":
            headers = {"X-Terraform-Get": "https://127.0.0.1:%d/circle" % self.server.server_port}
        elif path == "/endless":
            body = b"x" * (2 << 20)
        elif path == "/named":
            body = b'<html><head><meta name="terraform-get" content="https://127.0.0.1:%d/greeting.tar.gz"></head></html>' % self.server.server_port
        else:
            status = 404
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.send_header("Content-Type", "application/json" if body.startswith(b"{") else "application/octet-stream")
        self.send_header("Content-Length", str(0 if status == 204 else len(body)))
        self.end_headers()
        if status != 204:
            with contextlib.suppress(OSError):  # terrace hangs up at its limit
                self.wfile.write(body)

    def log_message(self, *_):
        pass


class ModulesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.TemporaryDirectory(prefix="terrace-modules-")
        home = pathlib.Path(cls.folder.name)
        cls.repository = home / "repository"
        for name, text in FILES.items():
            (cls.repository / name).parent.mkdir(parents=True, exist_ok=True)
            (cls.repository / name).write_text(text)
        git = ["git", "-C", cls.repository, "-c", "user.name=t", "-c", "user.email=t@example.com"]
        subprocess.run(["git", "init", "-q", "-b", "main", cls.repository], check=True)
        subprocess.run([*git, "add", "-A"], check=True)
        subprocess.run([*git, "commit", "-q", "-m", "one"], check=True)
        for tag in ("v1.2.0", "v1.10.0", "v2.0.0"):
            subprocess.run([*git, "tag", tag], check=True)
        Registry.repository = cls.repository
        cls.server, certificate = world.tls_server(Registry, home)
        cls.host = f"127.0.0.1:{cls.server.server_port}"
        cls.environment = {"PATH": os.environ["PATH"], "HOME": str(home), "SSL_CERT_FILE": str(certificate), "TF_TOKEN_127_0_0_1": "",
                           "CHECKPOINT_DISABLE": "1", "NO_COLOR": "1"}
        (home / ".terraform.d").mkdir()
        (home / ".terraform.d" / "credentials.tfrc.json").write_text(json.dumps({"credentials": {cls.host: {"token": TOKEN}}}))

    @classmethod
    def tearDownClass(cls):
        cls.server.shutdown()
        cls.server.server_close()
        cls.folder.cleanup()

    def setUp(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(dir=self.folder.name))
        self.terrace = world.Terrace(self.directory, self.environment)

    def write(self, text, path="main.tf"):
        text = text.replace("REPOSITORY", f"file://{self.repository}").replace("HOST", self.host)
        (self.directory / path).parent.mkdir(exist_ok=True)
        (self.directory / path).write_text(text)

    def manifest(self):
        modules = json.loads((self.directory / ".terraform/modules/modules.json").read_text())["Modules"]
        return {each["Key"]: (each["Source"].replace(f"file://{self.repository}", "REPOSITORY").replace(self.host, "HOST"),
                              each.get("Version", ""), each["Dir"]) for each in modules}

    def test_relative_paths_of_cas_start_where_terrace_was_started(self):
        for name, value in ("SSL_CERT_DIR", "cas"), ("SSL_CERT_FILE", "cas/ca.pem"), ("CURL_CA_BUNDLE", "cas/ca.pem"):
            with self.subTest(name):
                self.write(pathlib.Path(self.environment["SSL_CERT_FILE"]).read_text(), "cas/ca.pem")
                self.write('module "packed" { source = "https://HOST/greeting.tar.gz//sub" }', f"{name}/main.tf")
                without = self.environment | {"SSL_CERT_FILE": ""}
                world.Terrace(self.directory, without)(f"-chdir={name}", "get", expect=1)
                world.Terrace(self.directory, without | {name: value})(f"-chdir={name}", "get", expect=0)

    CONFIGURATION = """
        module "whole" { source = "git::REPOSITORY?ref=v1.2.0" }
        module "part" { source = "git::REPOSITORY//sub" }
        module "here" { source = "./local" }
        module "released" {
          source  = "HOST/ours/greeting/aws"
          version = "~> 1.2"
          name    = "released"
        }
        module "packed" { source = "https://HOST/greeting.tar.gz//sub" }
        output "said" { value = [module.whole.said, module.part.where, module.released.said, module.packed.where] }
    """
    LOCAL = 'module "far" { source = "HOST/ours/greeting/aws//sub" }'
    MANIFEST = {
        "": ("", "", "."),
        "here": ("./local", "", "local"),
        "here.far": ("HOST/ours/greeting/aws//sub", "2.0.0", ".terraform/modules/here.far/sub"),
        "packed": ("https://HOST/greeting.tar.gz//sub", "", ".terraform/modules/packed/sub"),
        "part": ("git::REPOSITORY//sub", "", ".terraform/modules/part/sub"),
        "released": ("HOST/ours/greeting/aws", "1.10.0", ".terraform/modules/released"),
        "released.inner": ("./sub", "", ".terraform/modules/released/sub"),
        "whole": ("git::REPOSITORY?ref=v1.2.0", "", ".terraform/modules/whole"),
        "whole.inner": ("./sub", "", ".terraform/modules/whole/sub"),
    }

    def test_each_way(self):
        self.write(self.CONFIGURATION)
        self.write(self.LOCAL, "local/main.tf")
        self.assertIn('Run "terrace init" to install all modules', self.terrace("plan", expect=1))
        said = self.terrace("init")
        self.assertIn(f"Downloading {self.host}/ours/greeting/aws 1.10.0 for released...", said)
        self.assertEqual(self.manifest(), self.MANIFEST)
        self.terrace("apply", "-auto-approve")
        self.assertEqual(json.loads(self.terrace("output", "-json", "said")),
                         ["whole, .terraform/modules/whole/sub", ".terraform/modules/part/sub", "released, .terraform/modules/released/sub",
                          ".terraform/modules/packed/sub"])
        self.assertNotIn("Downloading", self.terrace("init"))
        self.assertIn("for whole...", self.terrace("get", "-update"))
        self.assertEqual(self.manifest(), self.MANIFEST)

    def test_an_update_that_fails_loses_nothing(self):
        self.write('module "whole" { source = "git::REPOSITORY?ref=v1.2.0" }\noutput "said" { value = module.whole.said }')
        self.terrace("init")
        with contextlib.ExitStack() as after:
            away = self.repository.with_name("away")
            self.repository.rename(away)
            after.callback(away.rename, self.repository)
            self.assertIn("Could not download module", self.terrace("init", "-upgrade", expect=1))
        self.assertIn("whole, .terraform/modules/whole/sub", self.terrace("plan"))

    def test_archives_that_are_elsewhere(self):
        self.write("""
            module "moved" { source = "https://HOST/moved.zip" }
            module "named" { source = "https://HOST/named//sub" }
            output "said" { value = [module.moved.said, module.named.where] }
        """)
        self.terrace("get")
        self.assertIn(".terraform/modules/named/sub", self.terrace("plan"))

    def test_a_checksum_pins_an_archive(self):
        digits = {name: hashlib.new(name, archive_of("zip")).hexdigest() for name in ("md5", "sha1", "sha256", "sha512")}
        local = self.directory / "greeting.zip"
        local.write_bytes(archive_of("zip"))
        self.write(f"SHA1 (greeting.zip) = {digits['sha1']}\n", "SUMS")
        right = [f"{name}:{each}" for name, each in digits.items()]
        right += [digits["md5"], f"sha1%3A{digits['sha1']}", "file:https://HOST/SUMS", f"file:{self.directory}/SUMS"]
        sources = [f"{place}//sub?checksum={each}" for place in ("https://HOST/greeting.zip", local) for each in right]
        self.write("".join(f'module "m{i}" {{ source = "{source}" }}\n' for i, source in enumerate(sources)))
        self.terrace("init")
        zeros = "sha256:" + "0" * 64
        for source, words in (
            (f"https://HOST/greeting.zip?checksum={zeros}", "checksums did not match"),
            (f"https://HOST/moved.zip?archive=zip&checksum={zeros}&checksum=", "checksums did not match"),
            (f"{local}?checksum={zeros}", "checksums did not match"),
            ("https://HOST/greeting.tar.gz?checksum=file:https://HOST/SUMS", "checksums did not match"),
            ("https://HOST/moved.zip?checksum=file:https://HOST/SUMS", "no checksum for moved.zip"),
            ("https://HOST/greeting.zip?checksum=file:https://HOST/none", "none responded with 404"),
            ("https://HOST/greeting.zip?checksum=crc32:00000000", "invalid checksum"),
            (f"https://HOST/named?checksum={zeros}", "only be given for an archive"),
            (f"git::REPOSITORY?checksum={zeros}", "only be given for an archive"),
            (f"{self.repository}?checksum={zeros}", "only be given for an archive"),
        ):
            with self.subTest(source):
                self.write(f'module "refused" {{ source = "{source}" }}')
                self.assertIn(words, " ".join(self.terrace("init", expect=1).replace("│", " ").split()))
                self.assertEqual(list(self.directory.glob(".terraform/modules/refused*")), [])

    def test_from_absolute_paths(self):
        there = pathlib.Path(tempfile.mkdtemp(dir=self.folder.name))
        (there / "main.tf").write_text('output "said" { value = "first" }')
        (there / "a.zip").write_bytes(archive_of("zip"))
        self.write(f"""
            module "linked" {{ source = "{there}" }}
            module "again" {{ source = "{there}" }}
            module "packed" {{ source = "file://{there}/a.zip//sub" }}
            output "said" {{ value = [module.linked.said, module.again.said, module.packed.where] }}
        """)
        self.terrace("init")
        self.terrace("init", "-upgrade")
        (there / "main.tf").write_text('output "said" { value = "second" }')
        self.terrace("apply", "-auto-approve")
        self.assertEqual(json.loads(self.terrace("output", "-json", "said")), ["second", "second", ".terraform/modules/packed/sub"])
        self.assertEqual(self.manifest()["linked"], (f"file://{there}", "", ".terraform/modules/linked"))
        self.assertEqual(sorted(path.name for path in there.iterdir()), ["a.zip", "main.tf"])
        for path, words in ((there / "none", "No such file"), (there / "main.tf", "not a directory or an archive")):
            self.write(f'module "a" {{ source = "{path}" }}')
            self.assertIn(words, " ".join(self.terrace("init", expect=1).split()))

    def test_from_a_bucket(self):
        moto = world.Moto()
        self.addCleanup(moto.close)
        self.terrace = world.Terrace(self.directory, world.environment(moto.endpoint))
        s3 = world.session(moto.endpoint)("s3")
        s3.create_bucket(Bucket="modules", CreateBucketConfiguration={"LocationConstraint": world.REGION})
        s3.put_bucket_versioning(Bucket="modules", VersioningConfiguration={"Status": "Enabled"})
        version = s3.put_object(Bucket="modules", Key="old.zip", Body=archive_of("zip"))["VersionId"]
        objects = {"old.zip": b"broken", "a/b.tar.gz": archive_of("tar.gz"), "files2/bad.tf": "{", "files/": "", "out/../../x.tf": ""}
        for key, body in (objects | {f"files/{name}": text for name, text in FILES.items()}).items():
            s3.put_object(Bucket="modules", Key=key, Body=body)
        aws = f"s3::https://s3.{world.REGION}.amazonaws.com/modules"
        self.write(f"""
            module "packed" {{ source = "modules.s3-{world.REGION}.amazonaws.com/a/b.tar.gz//sub" }}
            module "old" {{ source = "{aws}/old.zip?version={version}&checksum=md5:{hashlib.md5(archive_of("zip")).hexdigest()}" }}
            module "files" {{ source = "s3::{moto.endpoint}/modules/files?region={world.REGION}" }}
            output "said" {{ value = [module.packed.where, module.old.said, module.files.said] }}
        """)
        self.terrace("init")
        self.assertNotIn("Downloading", self.terrace("init"))
        self.terrace("apply", "-auto-approve")
        self.assertEqual(json.loads(self.terrace("output", "-json", "said")),
                         [".terraform/modules/packed/sub", "whole, .terraform/modules/old/sub", "whole, .terraform/modules/files/sub"])
        for key, words in (("none.zip", "has no object none.zip"), ("none", "has no objects under none/"), ("old.zip", "old.zip: "),
                           ("out", "outside of the module's directory"), ("a/b.tar.gz?aws_profile=nobody", "nobody"),
                           ("a/b.tar.gz?checksum=" + "0" * 64, "checksums"), ("files?checksum=" + "0" * 64, "checksum")):
            self.write(f'module "a" {{ source = "{aws}/{key}" }}')
            self.assertIn(words, " ".join(self.terrace("init", expect=1).split()).partition("Could not download")[2].partition("): ")[2])

    def test_a_saved_plan_keeps_its_modules(self):
        self.write('module "whole" { source = "git::REPOSITORY?ref=v1.2.0" }\noutput "said" { value = module.whole.said }')
        self.terrace("init")
        self.terrace("plan", "-out=saved")
        (self.directory / ".terraform/modules/modules.json").unlink()
        self.assertIn("whole, .terraform/modules/whole/sub", self.terrace("apply", "saved"))

    def test_what_can_not_be_fetched(self):
        self.write("""
            module "a" { source = "git::REPOSITORY?ref=v9" }
            module "b" {
              source  = "HOST/ours/greeting/aws"
              version = ">= 3.0"
            }
            module "b2" {
              source  = "HOST/ours/greeting/aws"
              version = "newest"
            }
            module "c" { source = "git::REPOSITORY//nowhere" }
            module "d" { source = "https://HOST/none.zip" }
            module "d2" { source = "https://HOST/circle" }
            module "d3" { source = "https://HOST/endless" }
            module "d4" { source = "HOST/ours/odd/aws" }
            module "d5" { source = "HOST/ours/large/aws" }
            module "e" {
              source = "git::https://me:hunter2@127.0.0.1:1/a.git"
            }
        """)
        said = self.terrace("init", expect=1)
        for part in ('no branch, tag or commit "v9"', "has no version that >= 3.0 allows", "newest: This string does not use correct version constraint syntax",
                     "there is no directory nowhere in", "none.zip responded with 404", "too many redirects", "the limit is 1 MiB",
                     "odd/aws has no released version", "the limit is 16 MiB"):
            self.assertIn(part, " ".join(said.replace("│", " ").split()))
        self.assertNotIn("hunter2", said)
        self.write('module "a" { source = "nope" }')
        self.assertIn('use "./nope" instead', " ".join(self.terrace("init", expect=1).replace("│", " ").split()))
        self.write('module "a" {\n  source  = "git::REPOSITORY"\n  version = "1.0"\n}')
        self.assertIn('applies only to modules from a registry', " ".join(self.terrace("init", expect=1).replace("│", " ").split()))

    def test_a_source_from_a_variable(self):
        self.write('variable "ref" {\n  type  = string\n  const = true\n}\nmodule "a" { source = "git::REPOSITORY?ref=${var.ref}" }\n')
        self.write('ref = "v1.10.0"\n', "other.tfvars")
        terrace = world.Terrace(self.directory, self.environment | {"TF_VAR_ref": "v2.0.0"})
        for command in "init", "get":
            for options, ref in (["-var=ref=v1.2.0"], "v1.2.0"), (["-var-file=other.tfvars"], "v1.10.0"), ([], "v2.0.0"):
                terrace(command, *options)
                self.assertEqual(self.manifest()["a"][0], f"git::REPOSITORY?ref={ref}")
                for other in "plan", "validate", "graph", "console", "modules", "providers", "providers lock", "providers schema -json", "state pull":
                    terrace(*other.split(), *options)


if __name__ == "__main__":
    unittest.main()
