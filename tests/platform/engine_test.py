"""What an engine makes of the platform without any API: formatting, refused values, and the nodes' Ignition configurations.

usage: engine_test.py ENGINE [unittest arguments]

ENGINE is the path of terrace, or "terraform" for the Terraform that tools/agree installs: both have to answer the same.
TERRACE_ACCEPT=1 writes the expected configurations anew."""
import base64
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PLATFORM = ROOT / "platform"
GOLDEN = ROOT / "tests" / "golden" / "platform"

RENDER = '''
module "node_config" {
  source   = "./modules/node-config"
  for_each = toset(["etcd", "worker", "admiral"])

  cluster_name   = "harbor"
  role           = each.key
  update_channel = "beta"

  cloudinit_bucket = "123456789012-harbor-cloudinit"
  registries       = ["dockerhub.harbor.internal", "dockerhub.example.com"]

  settings = {
    reboot_window = "Sun 05:30 3h"
    time_zone     = ""
    flannel       = "10.2.0.0/16"
    apps          = null
  }

  environment = {
    TERRACE_REGION               = "us-west-2"
    TERRACE_ETCD_INITIAL_CLUSTER = "s3://123456789012-harbor-cloudinit/etcd/initial-cluster"
  }
}

module "fedora_coreos" {
  source = "./modules/node-config"

  cluster_name     = "harbor"
  role             = "worker"
  os               = "fedora-coreos"
  update_channel   = "testing"
  cloudinit_bucket = "123456789012-harbor-cloudinit"
}

output "json" {
  value = merge({ for role, config in module.node_config : role => config.json }, { fedora-coreos = module.fedora_coreos.json })
}
'''


def engine(directory, *arguments):
    environment = {name: value for name, value in os.environ.items() if not name.startswith("TF_")}
    environment.update(CHECKPOINT_DISABLE="1", NO_COLOR="1")
    return subprocess.run([ENGINE, *arguments], cwd=directory, env=environment, stdin=subprocess.DEVNULL, capture_output=True,
                          text=True)


class Folder(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="terrace-platform-")
        self.addCleanup(folder.cleanup)
        self.directory = pathlib.Path(folder.name)

    def run_engine(self, *arguments, expect=0):
        done = engine(self.directory, *arguments)
        self.assertEqual(done.returncode, expect, f"{arguments}\n{done.stdout}{done.stderr}")
        return done


class FormatTest(Folder):
    def test_every_file_is_formatted(self):
        done = engine(PLATFORM, "fmt", "-check", "-recursive")
        self.assertEqual((done.returncode, done.stdout), (0, ""), done.stderr)


class RefusedValuesTest(Folder):
    """Values that an operator can get wrong: refused before anything is asked or made, with a message that says what is right."""

    def plan(self, stack, **values):
        folder, base = self.directory / stack, self.directory
        if not folder.exists():
            folder.mkdir()
            for path in (PLATFORM / "stacks" / stack).glob("*variable*.tf"):
                shutil.copy(path, folder)
            self.directory = folder
            self.run_engine("init", "-input=false")
            self.directory = base
        values = {"cluster_name": "harbor", "region": "us-west-2", **values}
        words = [f"-var={name}={value}" for name, value in values.items()]
        return engine(folder, "plan", "-input=false", "-no-color", *words)

    def assert_taken(self, stack, **values):
        done = self.plan(stack, **values)
        self.assertEqual(done.returncode, 0, f"{values}\n{done.stdout}{done.stderr}")

    def assert_refused(self, stack, message, **values):
        done = self.plan(stack, **values)
        said = " ".join((done.stdout + done.stderr).replace("│", " ").split())
        self.assertEqual(done.returncode, 1, said)
        self.assertIn("Invalid value for variable", said)
        self.assertIn(message, said)

    def test_good_values_are_taken(self):
        ed25519 = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBTDCQGbXpxDvlOYcGBRFkBGRS6hHCgAkkIJMxHkqSwU"
        for key in (ed25519, f"{ed25519} operator@example.com and more\n", "ssh-rsa AAAAB3NzaC1yc2E" + "A" * 350 + "== me"):
            self.assert_taken("worker", ssh_public_key=key)
        for kind in ("m5.metal", "u-6tb1.112xlarge", "c7i-flex.large", "m6id.metal-24xl", "g4dn.xlarge", "gr6.4xlarge", "x2iedn.32xlarge"):
            self.assert_taken("admiral", admiral_instance_type=kind)
        for zone in ("Europe/Berlin", "America/Argentina/Buenos_Aires", "Etc/GMT+5", "GMT", "EST5EDT", "Japan", "America/Port-au-Prince", ""):
            self.assert_taken("etcd", time_zone=zone)
        for url in ("https://github.com/example/apps", "git@github.com:example/apps.git", "ssh://git@git.example.com:2222/apps", "s3://123456789012-harbor-config/apps/"):
            self.assert_taken("worker", apps_repository=url, apps_branch="release/1.x")
        self.assert_taken("vpc", tags='{ Owner = "Zoë, no", "cost:center" = "a/b+c=d@e_f.g-h", Cluster = "x" }'.replace(", no", " Müller"))
        for stack, values in {
            "vpc": {"vpc_cidr": "172.20.0.0/17", "zone_count": 2, "allowed_account_ids": '["123456789012"]', "topology": "private"},
            "iam": {"cluster_name": "a", "container_network": "10.240.0.0/20"},
            "s3": {"logs_days": 1}, "route53": {"domain": "a.example.com"}, "rds": {"rds_storage_gib": 100},
            "admiral": {"admiral_load_balancers": '["ci", "dockerhub"]'},
            "etcd": {"etcd_size": 9, "update_channel": "lts", "allow_ssh_cidr": '["203.0.113.7/32", "198.51.100.0/24"]'},
            "worker": {"worker_size": "{ desired = 2, automatic = true }", "container_network": "10.240.0.0/13", "worker_disk_gib": "{ data = 500 }", "os": "fedora-coreos",
                       "update_channel": "next", "os_version": "41.20250105.1.0"},
        }.items():
            self.assert_taken(stack, **values)

    def test_even_or_absurd_etcd_sizes(self):
        for size in (0, 2, 4, 6, 8, 10, 11, -1):
            self.assert_refused("etcd", "etcd_size must be 1, 3, 5, 7 or 9. An even size needs a larger quorum",
                                etcd_size=size)

    def test_what_the_other_stacks_refuse(self):
        for stack, name, value, message in (
                ("route53", "domain", "Example.com", "domain must be a domain name in lower case"),
                ("route53", "domain", "example.com.", "without a trailing dot"),
                ("rds", "rds_storage_gib", 10, "that is the minimum for gp3 storage in RDS"),
                ("rds", "rds_instance_class", "t3.micro", "such as db.t3.micro"),
                ("rds", "rds_backup_days", 0, "rds_backup_days must be a whole number from 1 to 35"),
                ("rds", "rds_postgres_version", "17.2", "rds_postgres_version must be a major version"),
                ("rds", "rds_mysql_version", "8", "rds_mysql_version must be a major version"),
                ("vpc", "topology", "secret", "topology must be public or private"),
                ("alarms", "alarm_emails", '["a@example.com, b@example.com"]', "must be one email address"),
                ("https", "public_https", "true", "public_https needs a domain"),
                ("cloudtrail", "logs_days", 0, "logs_days must be at least 1"),
                ("admiral", "admiral_load_balancers", '["web"]', "admiral_load_balancers may contain only ci and dockerhub")):
            self.assert_refused(stack, message, **{name: value})

    def test_what_would_fail_on_nodes_or_in_the_middle_of_an_apply(self):
        for stack, name, message, wrong in (
                ("worker", "ssh_public_key", "must be the text of a public key, not its path",
                 ("~/.ssh/id_ed25519.pub", "ssh-ed25519 AAAA... you@example.com", "ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTY=", "")),
                ("etcd", "etcd_instance_type", "must be an instance type, such as t3.micro", ("", "t3", "T3.micro", "t3 micro", "db.t3.micro")),
                ("worker", "worker_spot", "worker_spot.instance_types must contain instance types", ('{ instance_types = ["t3.medium", "t4g"] }',)),
                ("worker", "worker_disk_gib", "root must be at least 13 GiB", ("{ root = 12 }", "{ data = 0 }")),
                ("worker", "worker_disk_gib", "whole numbers", ("{ root = 16.5 }",)),
                ("worker", "worker_size", "whole numbers", ("{ desired = 1.5 }",)),
                ("worker", "image_id", "must be an AMI ID", ("ami-123", "Flatcar-stable", "")),
                ("worker", "image_days", "must be a whole number from 0", (-1, 241, 1.5)),
                ("etcd", "time_zone", "such as Europe/Berlin", ("Berlin", "europe/berlin", "UTC+1:00", "Europe / Berlin")),
                ("worker", "apps_repository", "must be https://HOST/PATH", ("github.com/example/apps", "http://example.com/apps", "/srv/apps", "s3:bucket", "")),
                ("worker", "apps_branch", "must be the name of a branch", ("", "--upload-pack=x", "a b")),
                ("worker", "flannel_network", "must be an IPv4 block", ("10.1.0.0", "10.1.2.3/16", "fd00::/48", "10.1.0.0/24")),
                ("iam", "container_network", "must be an IPv4 block of /20 or larger", ("10.240.0.0", "10.240.0.0/21", "10.241.0.0/13", "fd00::/48", "")),
                ("worker", "container_network", "must not overlap 172.16.0.0/12 or 192.168.0.0/16", ("172.20.0.0/16", "0.0.0.0/0", "192.168.16.0/20")),
                ("vpc", "internal_domain", "must be a domain name in lower case", ("Harbor.internal", "harbor.internal.", "harbor", "")),
                ("vpc", "tags", "must not have keys that begin with", ('{ "aws:x" = "y" }', '{ "AWS:x" = "y" }', '{ cluster = "y" }')),
                ("vpc", "tags", "letters, digits, spaces", ('{ "a;b" = "y" }', '{ a = "<y>" }', '{ a = "%s" }' % ("y" * 257))),
                ("vpc", "vpc_cidr", "vpc_cidr has host bits set. Use 10.10.0.0/16", ("10.10.5.0/16",)),
                ("s3", "logs_days", "and a whole number", (1.5,)),
                ("rds", "rds_storage_gib", "a whole number of at least 20", (20.5,)),
                ("rds", "rds_instance_class", "such as db.t3.micro", ("db.", "db.t3", "DB.t3.micro"))):
            for value in wrong:
                with self.subTest(name=name, value=value):
                    self.assert_refused(stack, message, **{name: value})

    def test_the_lengths_of_tags_count_characters(self):
        self.assert_taken("vpc", tags='{ "%s" = "%s", a = "" }' % ("ü" * 128, "ü" * 256))
        for tag in (("", "y"), ("ü" * 129, "y"), ("a", "ü" * 257)):
            self.assert_refused("vpc", "keys of 1 to 128 characters", tags='{ "%s" = "%s" }' % tag)

    def test_ssh_from_everywhere(self):
        self.assert_refused("worker", "host bits set. Use 203.0.113.0/24, 10.0.0.1/32", allow_ssh_cidr='["203.0.113.7/24", "10.0.0.1/32"]')
        self.assert_refused("worker", "host bits set. Use 10.0.0.0/32.", allow_ssh_cidr='["10.0.0.0/1"]')
        for cidr in ('["0.0.0.0/0"]', '["203.0.113.7"]', '["somewhere"]', '["2001:db8::1/128"]'):
            self.assert_refused("worker", "allow_ssh_cidr must contain IPv4 blocks, such as 203.0.113.7/32", allow_ssh_cidr=cidr)

    def test_networks_that_leave_no_room(self):
        for cidr in ("10.10.0.0/19", "10.0.0.0/8", "10.10.0.0", "fd00::/16x"):
            self.assert_refused("vpc", "vpc_cidr must be an IPv4 block from /16 to /18", vpc_cidr=cidr)
        for cidr in ("127.0.0.0/16", "169.254.0.0/16", "230.1.0.0/16", "0.1.0.0/16"):
            self.assert_refused("vpc", "AWS refuses these blocks", vpc_cidr=cidr)
        self.assert_refused("vpc", "zone_count must be 1, 2, 3 or 4", zone_count=5)

    def test_names_that_buckets_cannot_have(self):
        for name in ("Harbor", "1harbor", "harbor-", "", "x" * 33, "harbor_one"):
            self.assert_refused("s3", "cluster_name must be 1 to 32 lower-case letters", cluster_name=name)

    def test_regions_accounts_channels_and_bounds(self):
        self.assert_refused("iam", "region must be the name of an AWS region", region="Oregon")
        self.assert_refused("iam", "allowed_account_ids must be AWS account IDs", allowed_account_ids='["12345"]')
        self.assert_refused("etcd", "update_channel must be stable, beta, alpha or lts with Flatcar", update_channel="edge")
        self.assert_refused("etcd", "and stable, testing or next with Fedora CoreOS", os="fedora-coreos", update_channel="lts")
        self.assert_refused("etcd", "os must be flatcar or fedora-coreos", os="windows")
        self.assert_refused("worker", "worker_size must have 0 <= min <= desired <= max", worker_size="{ min = 3 }")
        self.assert_refused("worker", "can't be automatic without container_network", worker_size="{ automatic = true }")


# The same node with containers and without.
CONTAINERS = '''
module "node_config" {
  source   = "./modules/node-config"
  for_each = { off = null, on = "10.240.0.0/13" }

  cluster_name     = "harbor"
  role             = "worker"
  update_channel   = "stable"
  cloudinit_bucket = "123456789012-harbor-cloudinit"
  settings         = { containers = each.value }
}

output "json" {
  value = { for name, config in module.node_config : name => config.json }
}
'''


def node_configs(more=None, render=RENDER):
    """The nodes' configurations by kind, made of the platform's files and `more`: {path below nodes/: bytes}."""
    with tempfile.TemporaryDirectory(prefix="terrace-platform-") as folder:
        for name in ("modules", "nodes"):
            shutil.copytree(PLATFORM / name, pathlib.Path(folder, name))
        for path, content in (more or {}).items():
            pathlib.Path(folder, "nodes", path).parent.mkdir(parents=True, exist_ok=True)
            pathlib.Path(folder, "nodes", path).write_bytes(content)
        pathlib.Path(folder, "main.tf").write_text(render)
        for arguments in (["init", "-input=false"], ["apply", "-auto-approve", "-input=false"]):
            done = engine(folder, *arguments)
            if done.returncode:
                raise AssertionError(f"{arguments}\n{done.stdout}{done.stderr}")
        return json.loads(engine(folder, "output", "-json", "json").stdout)


class NodeConfigTest(Folder):
    @classmethod
    def setUpClass(cls):
        cls.configs = node_configs()

    def test_ignition_accepts_them(self):
        self.assertEqual(sorted(self.configs), ["admiral", "etcd", "fedora-coreos", "worker"])
        for role, text in self.configs.items():
            path = self.directory / f"{role}.json"
            path.write_text(text)
            done = subprocess.run(["ignition-validate", path], capture_output=True, text=True)
            self.assertEqual((done.returncode, done.stdout + done.stderr), (0, ""), role)

    def test_they_are_as_recorded(self):
        for role, text in self.configs.items():
            path = GOLDEN / f"{role}.ignition.json"
            readable = json.loads(text)
            for file in readable["storage"]["files"]:
                kind, _, content = file["contents"]["source"].partition(",")
                self.assertEqual(kind, "data:;base64")
                file["contents"]["source"] = base64.b64decode(content).decode().splitlines()
            for unit in readable["systemd"]["units"]:
                unit["contents"] = unit["contents"].splitlines()
            readable = json.dumps(readable, indent=2) + "\n"
            if os.environ.get("TERRACE_ACCEPT"):
                path.write_text(readable)
            self.assertEqual(readable, path.read_text(), role)

    def test_files_are_taken_as_people_leave_and_save_them(self):
        left = ["files/etc/.DS_Store", "files/etc/._night.conf", "files/etc/.night.conf.swp", "files/etc/night.conf~", "files/etc/#night.conf#",
                "files/etc/.#night.conf", "files/etc/night.conf.orig", "units/night.service~", "units/.night.service.swp"]
        taken = {"files/etc/night.conf": b"a\r\nb\r\n", "files/etc/.hidden": b"c\n", "files/etc/mask": b"", "units/night.service": b"[Service]\r\n",
                 "files/etc/elsewhere": b'%{ if os == "beos" }\nx\n%{ endif }\n', "units/elsewhere.mount": b'%{ if os == "beos" }\nx\n%{ endif }\n'}
        configs = node_configs({f"worker/{path}": content for path, content in {**dict.fromkeys(left, b"left behind\n"), **taken}.items()})
        before, after = json.loads(self.configs["worker"]), json.loads(configs["worker"])
        files = {file["path"]: base64.b64decode(file["contents"]["source"].partition(",")[2]) for file in after["storage"]["files"]}
        added = {path: files[path] for path in files.keys() - {file["path"] for file in before["storage"]["files"]}}
        self.assertEqual(added, {"/etc/night.conf": b"a\nb\n", "/etc/.hidden": b"c\n", "/etc/mask": b""})
        known = {unit["name"] for unit in before["systemd"]["units"]}
        self.assertEqual([(unit["name"], unit["contents"]) for unit in after["systemd"]["units"] if unit["name"] not in known],
                         [("night.service", "[Service]\n")])

    def test_containers_change_what_they_need_and_nothing_else(self):
        contents = {}
        for name, text in node_configs(render=CONTAINERS).items():
            config = json.loads(text)
            contents[name] = {file["path"]: base64.b64decode(file["contents"]["source"].partition(",")[2]).decode() for file in config["storage"]["files"]}
            contents[name].update({unit["name"]: unit["contents"] for unit in config["systemd"]["units"]})
        off, on = contents["off"], contents["on"]
        changed = {path: (off.get(path), text) for path, text in on.items() if off.get(path) != text}
        self.assertEqual(off.keys() - on.keys(), set())
        self.assertEqual(sorted(changed), ["/etc/systemd/system/docker.service.d/30-swarm.conf", "/etc/terrace/node.json", "terraced.service"])
        self.assertIn("Environment=GRPC_ENFORCE_ALPN_ENABLED=false\n", changed["/etc/systemd/system/docker.service.d/30-swarm.conf"][1])
        self.assertEqual(json.loads(changed["/etc/terrace/node.json"][1])["containers"], "10.240.0.0/13")
        self.assertIn("Wants=network-online.target docker.service\n", changed["terraced.service"][1])
        self.assertIn("Wants=network-online.target\n", changed["terraced.service"][0])

    def test_ignition_formats_nothing_and_disks_are_mounted_by_label(self):
        for role, where in {"etcd": "/var/lib/etcd", "worker": "/opt/data", "admiral": "/opt/data"}.items():
            config = json.loads(self.configs[role])
            self.assertEqual(sorted(config["storage"]), ["files"])
            units = {unit["name"]: unit["contents"] for unit in config["systemd"]["units"]}
            mount = where[1:].replace("/", "-") + ".mount"
            self.assertIn(f"WantedBy=var-lib-docker.mount {mount}\n", units["terrace-disks.service"])
            self.assertEqual(f"BindsTo={mount}\n" in units.get("terrace-data.target", ""), role != "etcd")
            mounts = [unit["contents"] for unit in config["systemd"]["units"] if unit["name"].endswith(".mount")]
            for label, path in {"docker": "/var/lib/docker", "data": where}.items():
                self.assertEqual(sum(f"What=/dev/disk/by-label/{label}\nWhere={path}\n" in mount for mount in mounts), 1, role)

    def test_no_node_gets_another_roles_files(self):
        for role in ("etcd", "worker"):
            update = next(file for file in json.loads(self.configs[role])["storage"]["files"]
                          if file["path"] == "/etc/flatcar/update.conf")
            content = base64.b64decode(update["contents"]["source"].partition(",")[2]).decode()
            self.assertIn("GROUP=beta\n", content)
            units = {unit["name"]: unit["contents"] for unit in json.loads(self.configs[role])["systemd"]["units"]}
            self.assertEqual("terrace-etcd.service" in units, role == "etcd")
            self.assertEqual("opt-data.mount" in units, role == "worker")
            self.assertEqual("flanneld" in units["flannel.service"], role == "worker", "a member of etcd runs no flannel")


def installed_terraform():
    sys.path += [str(ROOT), str(ROOT / "tests" / "harness")]
    import missing
    from tools.agree import referee

    if isinstance(installed := referee.find(), str):
        missing.skip_all(installed, test="platform/terraform")
    return installed.terraform


if __name__ == "__main__":
    name = sys.argv.pop(1)
    ENGINE = installed_terraform() if name == "terraform" else pathlib.Path(name).resolve()
    unittest.main()
