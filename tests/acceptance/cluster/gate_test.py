"""Tries each guard of src/cluster/run/guards.cpp on each way to change stacks. The stacks are tiny stand-ins: a guard
knows the platform's by their names."""

import dataclasses
import json
import re
import shutil
import unittest
import urllib.parse
from collections.abc import Callable

import cluster
import mock_buildx
import questions
import reports
import world

SOURCE = (world.ROOT / "src/cluster/run/guards.cpp").read_text()
ROW = r'\{"([^"]+)",\s+k\w+,\s+k(\w+),\s+k(\w+),\s+k(\w+),'
GUARDS = {name: (mode, moment, repeat) for name, mode, moment, repeat in re.findall(ROW, SOURCE)}

FOLDER = "-chdir=stacks/{0} "
VALUES = " -var-file=../../cluster.tfvars"
EDITS = {
    "up": ["up -auto-approve {0}"],
    "saved plan": ["plan -out=all.plan {0}", "apply all.plan"],
    "apply in a folder": [FOLDER + "apply -auto-approve" + VALUES],
    "saved plan in a folder": [FOLDER + "plan -out=one.plan" + VALUES, FOLDER + "apply one.plan"],
    "listing": ["apps deploy -auto-approve -detach -platform=linux/amd64 ../blog"],
}
DESTROYS = {
    "down": ["down -auto-approve {0}"],
    "saved destroy": ["plan -destroy -out=all.plan {0}", "apply all.plan"],
    "destroy in a folder": [FOLDER + "destroy -auto-approve" + VALUES],
}
WAYS = {"Edit": EDITS, "Destroy": DESTROYS, "AnyMode": EDITS | DESTROYS}
ASKING = "up", "apply in a folder", "down", "destroy in a folder"
# The sources that start an apply, each with a way that runs the same code.
STARTS = {
    "apps_listing.cpp": "listing",
    "cloudtrail_command.cpp": "up",
    "cluster_run.cpp": "up",
    "config_command.cpp": "up",
    "database_command.cpp": "up",
    "down_command.cpp": "down",
    "etcd_upgrade.cpp": "up",
    "root_commands.cpp": "apply in a folder",
    "saved_plans.cpp": "saved plan",
    "stack_commands.cpp": "up",
}
HOLDER = {"id": "1", "who": "ada@tower", "command": "roll etcd", "process": "elsewhere"}


def resource(kind: str, body: str, name: str = "it") -> str:
    return f'resource "{kind}" "{name}" {{\n{body}\n}}\n'


def reads(stack: str) -> str:
    path = f"${{path.module}}/../{stack}/terraform.tfstate"
    return f'data "terraform_remote_state" "it" {{\nbackend = "local"\nconfig = {{ path = "{path}" }}\n}}\n'


def record(name: str, kind: str, value: str, more: str = "allow_overwrite = true", label: str = "it") -> str:
    body = f'zone_id = aws_route53_zone.it.id\nname = "{name}"\ntype = "{kind}"\nttl = 60\nrecords = ["{value}"]\n'
    return resource("aws_route53_record", body + more, label)


def zone(name: str, label: str = "it") -> str:
    return resource("aws_route53_zone", f'name = "{name}"', label)


def database(identifier: str = "harbor-old", size: int = 20) -> str:
    body = f'identifier = "{identifier}"\nallocated_storage = {size}\nengine = "postgres"\nskip_final_snapshot = true\n'
    return resource("aws_db_instance", body + 'instance_class = "db.t3.micro"\nusername = "a"\npassword = "12345678"')


def stored(name: str, key: str, content: str) -> str:
    body = f'bucket = "{world.ACCOUNT}-harbor-cloudinit"\nkey = "{key}"\ncontent = {json.dumps(content)}'
    return resource("aws_s3_object", body, name)


def etcd(version: str = "3.5.21") -> str:
    files = {"etcd.env": f"ETCD_IMAGE=quay.io/coreos/etcd:v{version}\n", "node.json": '{"containers": "10.240.0.0/13"}'}
    listed = [
        {"path": f"/etc/terrace/{name}", "contents": {"source": "data:," + urllib.parse.quote(text)}}
        for name, text in files.items()
    ]
    ignition = json.dumps({"ignition": {"version": "3.3.0"}, "storage": {"files": listed}})
    group = 'min_size = 0\nmax_size = 0\navailability_zones = ["us-west-2a"]\n'
    return (
        'variable "container_network" {}\n'
        + stored("it", "etcd/ignition.json", ignition)
        + resource("aws_launch_template", 'image_id = "ami-0f1a7ca4000000001"\ninstance_type = "t3.micro"')
        + resource("aws_autoscaling_group", group + "launch_template {\nid = aws_launch_template.it.id\n}")
    )


BACKUPS = 'variable "backups" {}\n'
ZONE = zone("example.org")
ADDRESS = record("www.example.org", "A", "203.0.113.1")
TOPIC = 'output "arn" {\nvalue = aws_sns_topic.it.arn\n}\n'
SUBSCRIBER = 'topic_arn = data.terraform_remote_state.it.outputs.arn\nprotocol = "email"\nendpoint = "a@example.org"'
STACKS = {
    "plain": "",
    "etcd": etcd(),
    "rds": database(),
    "backups": BACKUPS,
    "route53": ZONE + ADDRESS,
    "topic": resource("aws_sns_topic", 'name = "first"') + TOPIC,
    "user": reads("topic") + resource("aws_sns_topic_subscription", SUBSCRIBER),
    "network": resource("aws_vpc", 'cidr_block = "10.99.0.0/16"'),
    "bucket": resource("aws_s3_bucket", 'bucket = "harbor-mine"'),
    "queue": resource("aws_sqs_queue", 'name = "mine"'),
}


class Site:
    """A cluster directory and its account. Each stack has a parameter, which shows whether the stack was applied."""

    def __init__(self, moto: world.Moto, made: cluster.Cluster) -> None:
        self.moto, self.cluster, self.client = moto, made, world.session(moto.endpoint)
        self.stacks, self.terrace = made.directory / "stacks", made.terrace

    def __enter__(self) -> "Site":
        return self

    def __exit__(self, *_: object) -> None:
        self.cluster.close()
        self.moto.close()

    def copy(self) -> "Site":
        moto = self.moto.copy()
        return Site(moto, self.cluster.copy(moto.endpoint))

    def write(self, stack: str, text: str, mark: str = "new") -> None:
        if not (self.stacks / stack).exists():
            (self.stacks / stack).mkdir()
            for name in "versions.tf", "providers.tf", "cluster_variables.tf":
                shutil.copy(self.stacks / "s3" / name, self.stacks / stack)
        if mark:
            text += resource("aws_ssm_parameter", f'name = "/mark/{stack}"\ntype = "String"\nvalue = "{mark}"', "mark")
        (self.stacks / stack / "main.tf").write_text(f'locals {{\nstack = "{stack}"\n}}\n{text}')

    def marks(self) -> list[str]:
        return [each["Value"] for each in self.client("ssm").get_parameters_by_path(Path="/mark")["Parameters"]]

    def say(self, line: str, expect: int = 0) -> str:
        return " ".join(self.terrace(*line.split(), expect=expect).replace("│", " ").split())

    def run(self, lines: list[str], stack: str) -> str:
        """Returns the output of the first line that fails, or of the last one."""
        for line in lines:
            with self.terrace.start(*line.format(stack).split()) as process:
                said = process.communicate(timeout=120)[0]
            if process.returncode != 0:
                break
        return " ".join(said.replace("│", " ").split())

    def prepare_listing(self, stack: str) -> None:
        """Makes a deploy of ../blog list it, and plan `stack` as a dependency."""
        variables = 'variable "container_network" {}\nvariable "applications" {\ndefault = {}\n}\n'
        self.write("applications", variables + reads(stack), mark="")
        project = self.cluster.directory.parent / "blog"
        project.mkdir()
        (project / "Dockerfile").write_text("FROM scratch\n")
        (project / "compose.yaml").write_text("services: { web: { build: . } }\n")
        self.terrace.environment |= mock_buildx.install(project.parent)

    def put(self, bucket: str, key: str, document: object) -> None:
        self.client("s3").put_object(Bucket=bucket, Key=key, Body=json.dumps(document))

    def orphan_a_dependent(self) -> None:
        for path in (self.stacks / "user").glob("*.tf"):
            path.unlink()

    def move_states_elsewhere(self) -> None:
        other = self.cluster.copy(self.moto.endpoint)
        other.terrace("backend", "s3", "-auto-approve")
        other.close()

    def erase_state(self) -> None:
        (self.stacks / "plain/terraform.tfstate").replace(self.stacks / "plain/terraform.tfstate.backup")

    def share_all_other_states(self) -> None:
        shutil.move(self.stacks / "plain", self.cluster.directory)
        (self.stacks / "applications").rename(self.cluster.directory / "applications")
        self.terrace("backend", "s3", "-auto-approve")
        for stack in "plain", "applications":
            shutil.move(self.cluster.directory / stack, self.stacks)

    def lose_state(self) -> None:
        for path in (self.stacks / "network").glob("terraform.tfstate*"):
            path.unlink()

    def add_mail_record(self) -> None:
        (found,) = self.client("route53").list_hosted_zones()["HostedZones"]
        mail = {"Name": "example.org", "Type": "MX", "TTL": 60, "ResourceRecords": [{"Value": "1 mail.example.org"}]}
        batch = {"Changes": [{"Action": "CREATE", "ResourceRecordSet": mail}]}
        self.client("route53").change_resource_record_sets(HostedZoneId=found["Id"], ChangeBatch=batch)

    def report_as_0_3(self) -> None:
        self.put(reports.BUCKET, "etcd/apps/status.json", {"time": reports.ago(-3600), "features": ["history"]})

    def add_zone(self) -> None:
        self.client("route53").create_hosted_zone(Name="example.net", CallerReference="other")


@dataclasses.dataclass
class Trial:
    said: str  # by the guard
    stack: str = "plain"
    edit: str | None = None  # the stack's new text
    arrange: Callable[[Site], object] = lambda _: None
    stops: tuple[str, ...] = tuple(EDITS | DESTROYS)  # on the other ways, the guard may only warn


def far_backups(site: Site) -> None:
    site.cluster.set("backups", '{ region = "ap-east-2" }')


TRIALS = {
    "states without a folder": Trial("but no folder", "topic", None, Site.orphan_a_dependent, tuple(DESTROYS)),
    "moved states": Trial("have moved to a bucket", arrange=Site.move_states_elsewhere),
    "erased states": Trial("has been emptied or deleted", arrange=Site.erase_state),
    "unshared states": Trial("state on one machine", arrange=Site.share_all_other_states, stops=tuple(EDITS)),
    "session lock": Trial(
        "holds the session lock",
        arrange=lambda site: site.put(f"{world.ACCOUNT}-harbor-config", "session-lock.json", {"who": "bob@tower"}),
    ),
    "identity": Trial("Cannot change cluster_name", arrange=lambda site: site.cluster.set("cluster_name", '"port"')),
    "old agents": Trial("agents are too old", "plain", stored("agent", "terraced.tar.gz", "new"), Site.report_as_0_3),
    "fixed networks": Trial(
        "Cannot change container_network",
        "etcd",
        arrange=lambda site: site.cluster.set("container_network", '"10.248.0.0/13"'),
    ),
    "renamed database": Trial("has been renamed", "rds", database("harbor-postgres")),
    "backup region": Trial(
        "can't be stored in", "backups", BACKUPS + resource("aws_s3_bucket", 'bucket = "harbor-backups"'), far_backups
    ),
    "database storage": Trial("AWS can only add storage", "rds", database(size=21)),
    "node configuration": Trial("Ignition", edit=stored("node_config", "worker/ignition.json", "{}")),
    "etcd image": Trial("Cannot change etcd from", "etcd", etcd("3.7.0")),
    "new names": Trial("already has a zone", "route53", STACKS["route53"] + zone("example.net", "net"), Site.add_zone),
    "objects in use": Trial("objects that are in use", "topic", resource("aws_sns_topic", 'name = "second"') + TOPIC),
    "zones with records": Trial("Cannot delete the zone", "route53", "", Site.add_mail_record),
    "deleted zones": Trial("deletes the public zone", "route53", "", stops=()),
    "deleted records": Trial("deletes the records of https_records", "route53", ZONE, stops=()),
    "ended backups": Trial("Backups will fail", "backups", arrange=far_backups, stops=()),
    "more than a listing": Trial("does more than to list blog"),
    "duplicates": Trial("objects that already exist", "network", arrange=Site.lose_state),
    "protected objects": Trial("harbor-mine contains", "bucket", "", lambda site: site.put("harbor-mine", "a", 1)),
    "lost data": Trial("This plan deletes data", "queue", "", stops=(*EDITS, "saved destroy")),
}
# It needs running nodes.
ELSEWHERE = {"unlisted volumes": ("volumes_test.py", "test_consent_covers_only_the_listed_volumes")}


class Gate(unittest.TestCase):
    first: Site

    @classmethod
    def setUpClass(cls) -> None:
        moto = world.Moto()
        cls.first = cls.enterClassContext(Site(moto, cluster.Cluster(moto.endpoint, stacks=("s3",))))
        # Every other value would cause a warning in each run.
        values = {"cluster_name": "harbor", "region": world.REGION, "container_network": "10.240.0.0/13"}
        text = "".join(f'{name} = "{value}"\n' for name, value in values.items())
        (cls.first.cluster.directory / "cluster.tfvars").write_text(text + "protect_data = true\nbackups = null\n")
        cls.first.say("up -auto-approve s3")
        for stack, text in STACKS.items():
            cls.first.write(stack, text, mark="old")
        cls.first.say("up -auto-approve all")

    def edited(self, trial: Trial) -> Site:
        site = self.first.copy()
        site.write(trial.stack, STACKS[trial.stack] if trial.edit is None else trial.edit)
        return site

    def test_the_lists_are_complete(self) -> None:
        self.assertEqual(len(GUARDS), len(re.findall(r"k(?:EveryStack|Platform),", SOURCE)))
        self.assertEqual(set(GUARDS), set(TRIALS) | set(ELSEWHERE))
        for file, test in ELSEWHERE.values():
            self.assertIn(f"def {test}(", (world.ROOT / "tests/acceptance/cluster" / file).read_text())
        starts = re.compile(r"\b(apply_stacks|take_down_stacks|up_command|pass_gate)\(|operation_?(->|\.)apply\(")
        sources = (world.ROOT / "src/cli").rglob("*.cpp")
        self.assertEqual({path.name for path in sources if starts.search(path.read_text())}, set(STARTS))
        self.assertLessEqual(set(STARTS.values()), set(EDITS | DESTROYS))

    def test_only_consent_registers_its_flags(self) -> None:
        flag = re.compile(r'\.boolean\(\s*"(auto-approve|allow-data-loss)"')
        sources = [path for layer in ("cluster", "cli") for path in (world.ROOT / "src" / layer).rglob("*.[ch]*")]
        self.assertEqual({path.name for path in sources if flag.search(path.read_text())}, {"consent.h"})

    def test_each_guard_on_each_way(self) -> None:
        """Another run holds the cluster's lock, and so stops what a guard lets pass."""
        for guard, trial in TRIALS.items():
            mode, moment, _ = GUARDS[guard]
            with self.edited(trial) as site:
                site.prepare_listing(trial.stack)
                trial.arrange(site)
                site.put(f"{world.ACCOUNT}-harbor-cloudinit", "lock.json", HOLDER)
                values = (site.cluster.directory / "cluster.tfvars").read_text()
                for way, lines in WAYS[mode].items():
                    with self.subTest(guard=guard, way=way):
                        said = site.run(lines, trial.stack)
                        if guard == "more than a listing" and way != "listing":
                            self.assertIn(HOLDER["who"], said)
                            continue
                        is_hidden = way == "listing" and moment == "Approval"  # by the guard of listings
                        self.assertIn(TRIALS["more than a listing"].said if is_hidden else trial.said, said)
                        if way in trial.stops:
                            self.assertNotIn(HOLDER["who"], said)
                self.assertEqual(site.marks(), ["old"] * len(STACKS), guard)
                self.assertEqual((site.cluster.directory / "cluster.tfvars").read_text(), values, guard)

    def test_what_happens_during_the_question_counts(self) -> None:
        for guard, (mode, _, repeat) in GUARDS.items():
            for way in sorted(set(WAYS[mode]) & set(ASKING)) if repeat == "Again" else ():
                trial = TRIALS[guard]
                with self.subTest(guard=guard, way=way), self.edited(trial) as site:
                    line = WAYS[mode][way][0].format(trial.stack).replace("-auto-approve", "")
                    ended = questions.answer(site.terrace, line, lambda trial=trial, site=site: trial.arrange(site))
                    self.assertEqual((ended, site.marks()), ((1, True), ["old"] * len(STACKS)))

    def test_the_platforms_rules_leave_the_operators_objects_alone(self) -> None:
        def weighted(name: str, address: str) -> str:
            policy = f'set_identifier = "{name}"\nweighted_routing_policy {{\nweight = 50\n}}'
            return record("api.example.org", "A", address, policy, name)

        dmarc = record("_dmarc.example.org", "TXT", "v=DMARC1", label="dmarc")
        for stack, own in ("plain", ZONE + ADDRESS), ("route53", STACKS["route53"]):
            with self.subTest(stack), self.first.copy() as site:
                site.write("queue", STACKS["queue"] + 'variable "domain" {\ndefault = "example.org"\n}\n')
                site.write(stack, own + dmarc + weighted("blue", "203.0.113.2"))
                site.say(f"up -auto-approve {stack}")  # for plain, a second zone of that name
                kept = ZONE if stack == "plain" else own
                site.write(stack, kept + weighted("blue", "203.0.113.2") + weighted("green", "203.0.113.3"))
                self.assertNotIn("Warning", site.say(f"up -auto-approve {stack}"))
                route53 = site.client("route53")
                for each in route53.list_hosted_zones()["HostedZones"]:
                    records = route53.list_resource_record_sets(HostedZoneId=each["Id"])["ResourceRecordSets"]
                    self.assertNotIn("TXT", [one["Type"] for one in records])

    def test_the_rules_of_backups_leave_the_operators_buckets_alone(self) -> None:
        with self.first.copy() as site:
            far_backups(site)
            site.write("plain", resource("aws_s3_bucket", 'bucket = "photo-backups"'))
            site.say("up -auto-approve plain backups")


if __name__ == "__main__":
    unittest.main()
