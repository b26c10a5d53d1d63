"""A cluster directory for the acceptance tests: `terrace new` and the few values that a test wants different."""
import copy
import pathlib
import re
import shutil
import tempfile
import unittest

import world


# The stacks of a plain cluster, and all that the platform has.
FIVE = ("vpc", "s3", "iam", "etcd", "worker")
ALL = (*FIVE, "admiral", "alarms", "applications", "backups", "cloudtrail", "efs", "elb-ci", "elb-dockerhub",
       "https", "rds", "route53")

# What lets all be made, and taken down again, on the emulated AWS, which knows no backups of file systems.
EVERYTHING = """
domain                  = "example.com"
rds_deletion_protection = false
rds_skip_final_snapshot = true
buckets_force_destroy   = true
deployment_user         = true
efs_backups             = false
alarm_emails            = ["ops@example.com"]
"""
HTTPS = "public_https = true\n"
APPLICATIONS = 'applications = { store = { bucket = true, github = "repo:acme/store:ref:refs/heads/main" } }\n'


def node_file(directory, role, name, text):
    """Has the nodes of a role carry one more file; gives its path in the cluster directory."""
    path = pathlib.Path(directory, "nodes", role, "files", name)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    return path


def use_defaults(directory):
    """Takes back the values that `terrace new` writes since 0.5.0. `up` then creates no key and no certificates."""
    path = pathlib.Path(directory, "cluster.tfvars")
    path.write_text(re.sub(r"(?m)^(optional_stacks|worker_instance_type|worker_disk_gib) ", r"# \1 ", path.read_text()))


class Cluster:
    """A cluster directory in a temporary folder, and terrace run in it against `endpoint`."""

    def __init__(self, endpoint, values="", stacks=FIVE):
        self.folder = tempfile.TemporaryDirectory(prefix="terrace-")
        self.terrace = world.Terrace(self.folder.name, world.environment(endpoint))
        self.terrace("new", "harbor", "-region", world.REGION, "-allow-ssh-cidr", "198.51.100.7/32")
        self.directory = pathlib.Path(self.folder.name, "harbor")
        use_defaults(self.directory)
        for stack in set(ALL) - set(stacks):
            shutil.rmtree(self.directory / "stacks" / stack)
        if "backups" not in stacks:
            tfvars = self.directory / "cluster.tfvars"
            tfvars.write_text(re.sub(r"(?m)^backups = .*", "backups = null", tfvars.read_text()))
        if values:
            with open(self.directory / "cluster.tfvars", "a") as file:
                file.write("\n" + values)
        self.terrace = world.Terrace(self.directory, world.environment(endpoint))

    def copy(self, endpoint):
        """Returns a copy of the directory, in which terrace runs against `endpoint`."""
        other = copy.copy(self)
        other.folder = tempfile.TemporaryDirectory(prefix="terrace-")
        other.directory = shutil.copytree(self.directory, pathlib.Path(other.folder.name, "harbor"))
        other.terrace = world.Terrace(other.directory, world.environment(endpoint))
        return other

    def set(self, name, value):
        """Gives a variable this value in cluster.tfvars, as it is written there."""
        path = self.directory / "cluster.tfvars"
        path.write_text(re.sub(rf"(?m)^{name} *=.*\n", "", path.read_text()) + f"{name} = {value}\n")

    def states(self):
        return world.in_states(self.directory)

    def close(self):
        self.folder.cleanup()


class AppliedCase(unittest.TestCase):
    """Runs `terrace up` of `stacks` once. Each case gets copies as `cluster` and `moto`, with `proxy` between them."""

    stacks = ("worker",)

    @classmethod
    def setUpClass(cls):
        cls.first_moto = world.Moto()
        cls.addClassCleanup(cls.first_moto.close)
        cls.first_cluster = Cluster(cls.first_moto.endpoint)
        cls.addClassCleanup(cls.first_cluster.close)
        cls.first_cluster.terrace("up", "-auto-approve", *cls.stacks)

    def setUp(self):
        self.moto = self.first_moto.copy()
        self.addCleanup(self.moto.close)
        self.proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(self.proxy.close)
        self.cluster = self.first_cluster.copy(self.proxy.endpoint)
        self.addCleanup(self.cluster.close)
        self.terrace = self.cluster.terrace
