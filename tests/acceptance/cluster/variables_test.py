"""No edit of cluster.tfvars breaks a running cluster.

Each variable of the platform gets another value in a copy of a running cluster, and then its old value. An edit is
either refused before any change, or it converges to an empty plan while the running nodes lose nothing after any
request (emulator/running_nodes.py). What it did must be what the last sentence of the variable's description says.

usage: variables_test.py [VARIABLE...]             the first value of each, on the stacks that it concerns
       variables_test.py --all [VARIABLE...]       all values, on all stacks
       variables_test.py --pairs COUNT [--seed N]  two edits at once, with killed runs
"""

import argparse
import concurrent.futures
import contextlib
import copy
import json
import os
import random
import re
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator

import cluster
import policy_users
import world
from emulator.running_nodes import READING
from variables_cases import BOUNDARY, CASES, CERTIFICATE, NEWER_RELEASE, PROFILE, RUNNING, ZONE, Edit

STACKS = world.ROOT / "platform" / "stacks"
SENTENCE = re.compile(r'description = ".* Changes a running cluster: ([^.]+)\."\n')
IN_PLACE, WITH_ROLL, NO_EFFECT, REFUSED = "in place", "with a roll", "not at all", "not at all, a change is refused"
# What only nodes that are launched later get.
FOR_NEW_NODES = re.compile(r"CreateLaunchTemplateVersion|/ignition\.json|MapPublicIpOnLaunch|MixedInstancesPolicy")


def declarations() -> dict[str, dict[str, str]]:
    """Returns the block of each variable, by its name and its stack."""
    found: dict[str, dict[str, str]] = {}
    for path in sorted(STACKS.glob("*/*.tf")):
        for name, body in re.findall(r'(?ms)^variable "(\w+)" \{\n(.*?)^\}', path.read_text()):
            found.setdefault(name, {})[path.parent.name] = body
    return found


DECLARED = declarations()
STATE_READERS = {
    (path.parent.name, stack)
    for path in STACKS.glob("*/*.tf")
    for stack in re.findall(r"/([\w-]+)/terraform\.tfstate", path.read_text())
}


def documented(name: str) -> str:
    """Returns what all descriptions of the variable say that a change does."""
    said = {match[1] if (match := SENTENCE.search(body)) else "nothing" for body in DECLARED[name].values()}
    return " and ".join(sorted(said))


def concerned(name: str) -> list[str]:
    """Returns the stacks that declare a variable, or read the state of one that is concerned."""
    found = set(DECLARED[name])
    for _ in cluster.ALL:
        found |= {reader for reader, stack in STATE_READERS if stack in found}
    return sorted(found)


class Running:
    """A cluster with all stacks and running nodes, on an emulator of its own."""

    def __init__(self) -> None:
        self.moto = world.Moto()
        self.certificate = self.create_earlier_objects()
        self.cluster = cluster.Cluster(self.moto.endpoint, stacks=cluster.ALL)
        for name, value in RUNNING.items():
            self.cluster.set(name, value)
        self.cluster.terrace.environment["TERRACE_CA_PASSPHRASE"] = "correct horse battery"
        (self.cluster.directory / "nodes/terraced-arm64.tar.gz").write_text("this build may have no such agent")
        self.cluster.terrace("certs", "create")
        self.cluster.terrace("up", "-auto-approve", "all")
        for suffix in "hvm", "arm64-hvm":
            self.moto.publish_image(f"Flatcar-stable-{NEWER_RELEASE}-{suffix}")
        self.cluster.terrace("plan", "-detailed-exitcode", "all")
        self.stacks = ["all"]
        nodes = self.moto.watch_nodes()["nodes"]
        assert len(nodes) == 5, nodes
        for had in ("route to the internet", "egress", "tcp port", "the role", "permission", "configuration object"):
            assert all(had in node for node in nodes), f"the watch does not see {had}: {nodes}"

    def create_earlier_objects(self) -> str:
        """Creates what some values name. Returns the certificate's ARN."""
        client = world.session(self.moto.endpoint)
        client("route53").create_hosted_zone(Name=ZONE, CallerReference="earlier")
        policy = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]}
        client("iam").create_policy(PolicyName=BOUNDARY, PolicyDocument=json.dumps(policy))
        return client("acm").request_certificate(DomainName="example.com", ValidationMethod="DNS")["CertificateArn"]

    def value_of(self, edit: Edit) -> str:
        return edit.value.replace(CERTIFICATE, self.certificate)

    @contextlib.contextmanager
    def copy(self) -> Iterator["Running"]:
        other = copy.copy(self)
        other.moto = self.moto.copy()
        with contextlib.closing(other.moto), contextlib.closing(self.cluster.copy(other.moto.endpoint)) as directory:
            other.cluster = directory
            credentials = directory.directory.parent / "credentials"
            credentials.write_text(f"[{PROFILE}]\naws_access_key_id = test\naws_secret_access_key = test\n")
            directory.terrace.environment["AWS_SHARED_CREDENTIALS_FILE"] = str(credentials)
            yield other

    def destroy_settings(self) -> dict[str, object]:
        """Returns the settings that exist only in the states, because they matter only when an object is destroyed."""
        states = {path.parent.name: path for path in self.cluster.directory.glob("stacks/*/terraform.tfstate")}
        return {
            f"{stack} {one.get('module')} {one['type']} {one['name']}": [
                (each["attributes"].get("force_destroy"), each["attributes"].get("skip_final_snapshot"))
                for each in one["instances"]
            ]
            for stack, path in states.items()
            for one in json.loads(path.read_text())["resources"]
            if one["mode"] == "managed"
        }

    def changes(self, may_lose: str) -> list[str]:
        """Returns the changing requests since the last call. None of them may have harmed a running node."""
        seen = self.moto.watch_nodes()
        losses = [loss for loss in seen["losses"] if not (may_lose and re.match(may_lose, loss))]
        assert not losses, "\n".join(losses)
        return seen["changes"]

    def up(self, may_lose: str = "", has_policy: bool = False) -> tuple[str, str]:
        """Applies cluster.tfvars. Returns what that did, and the output; of a refusal only its errors."""
        before, terrace = self.destroy_settings(), self.cluster.terrace
        if has_policy:
            terrace = policy_users.operator_of(terrace, self.moto.endpoint)
            self.moto.watch_nodes()  # the new user is no change of the cluster
        process = terrace.start("up", "-auto-approve", *self.stacks)
        try:
            output, _ = process.communicate(timeout=120)
        except subprocess.TimeoutExpired:
            process.kill()
            output = process.communicate()[0] + "\nIt did not end."
        changes = self.changes(may_lose)
        if process.returncode != 0:
            assert process.returncode == 1 and not changes, f"it failed after {len(changes)} changes:\n{output[-2500:]}"
            assert "ended unexpectedly" not in output, output[-500:]
            return REFUSED, " ".join(output[output.index("Error:") :].split())
        if not changes and self.destroy_settings() == before:
            assert "No changes." in output, output[-2500:]
            return NO_EFFECT, output
        self.moto.pass_maintenance_window()
        self.cluster.terrace("plan", "-detailed-exitcode", *self.stacks)
        creates_subnet = any("CreateSubnet" in change for change in changes)
        return WITH_ROLL if any(map(FOR_NEW_NODES.search, changes)) and not creates_subnet else IN_PLACE, output

    def kill_up(self, after: int, may_lose: str) -> None:
        """Starts an apply, and kills it when AWS has executed that many changes and not yet answered the last."""
        left, started = iter(range(after - 1, -1, -1)), threading.Event()

        def count(_: int, request: world.Request) -> None:
            if not READING.match(request.operation) and next(left, None) == 0:
                started.wait()
                process.kill()
                process.wait()

        with contextlib.closing(world.Proxy(self.moto.endpoint)) as proxy:
            proxy.after = count
            environment = {**self.cluster.terrace.environment, "AWS_ENDPOINT_URL": proxy.endpoint}
            process = world.Terrace(self.cluster.directory, environment).start("up", "-auto-approve", "all")
            started.set()
            process.communicate(timeout=120)
        self.changes(may_lose)


def assert_refusal(name: str, earlier: str, did: str, output: str) -> None:
    """Checks that an edit was refused if it has to be, which `earlier` says, and only then."""
    assert (did == REFUSED) == bool(earlier), output if did == REFUSED else "it was not refused"
    named = name in output and re.search(rf"(?<![\w.-]){re.escape(earlier)}(?![\w-])", output)
    assert not earlier or named, f"the refusal must name {name} and its earlier value {earlier}: {output}"


def there_and_back(running: Running, name: str, edit: Edit, stacks: list[str]) -> str:
    """Applies one edit and takes it back. Returns what the edit did."""
    with running.copy() as edited:
        edited.stacks = stacks
        path = edited.cluster.directory / "cluster.tfvars"
        if first := dict(edit.given) | ({name: edit.after} if edit.after else {}):
            for variable, value in first.items():
                edited.cluster.set(variable, value)
            assert edited.up()[0] != REFUSED
        before = path.read_text()
        value = running.value_of(edit)
        edited.cluster.set(name, value)
        assert path.read_text().count(f"{name} = {value}\n") > before.count(f"{name} = {value}\n"), "no edit"
        did, output = edited.up(edit.loses, has_policy=not edit.refused)
        assert_refusal(name, edit.refused, did, output)
        if did == WITH_ROLL and not any("terrace roll -all" in body for body in DECLARED[name].values()):
            assert "terrace roll " in output, "the plan does not say that running nodes need a roll"
        path.write_text(before)
        try:
            back, output = edited.up(edit.back_loses, has_policy=not edit.back_refused)
            assert_refusal(name, edit.back_refused, back, output)
            assert did != REFUSED or back == NO_EFFECT, "the refused run changed something"
        except AssertionError as error:
            raise AssertionError(f"on the way back, {error}") from None
        if edit is CASES[name][0] or not edit.refused:
            assert did == documented(name), f'it changes the cluster "{did}"; its description says "{documented(name)}"'
        return did + (", the way back is refused" if edit.back_refused else "")


def pair(running: Running, seed: int, edits: dict[str, Edit]) -> str:
    """Applies two edits at once. The first run is killed. Then the operator either goes on, or takes them back."""
    choose = random.Random(seed)
    may_lose = "|".join(each for edit in edits.values() for each in (edit.loses, edit.back_loses) if each)
    with running.copy() as edited:
        path = edited.cluster.directory / "cluster.tfvars"
        before, results = path.read_text(), []
        for name, edit in edits.items():
            edited.cluster.set(name, running.value_of(edit))
        for going_back in (False, True):
            if going_back:
                path.write_text(before)
            edited.kill_up(choose.choice((1, 1, 2, 3, 5, 8, 13, 21)), may_lose)
            if not going_back and choose.random() < 0.3:
                continue
            did, output = edited.up(may_lose)
            results.append(did)
            expected = any(edit.back_refused if going_back else edit.refused for edit in edits.values())
            # Two valid values can exclude each other.
            exclusions = "Invalid value|different architectures|can't run this architecture"
            is_invalid = not going_back and re.search(exclusions, output)
            assert did != REFUSED or ((expected or is_invalid) and any(name in output for name in edits)), output
        return "; ".join(results)


def run(jobs: list[tuple[str, Callable[[], str]]]) -> int:
    """Prints a line of a table for each job. Returns how many failed."""

    def attempt(job: tuple[str, Callable[[], str]]) -> bool:
        try:
            result, failed = job[1](), False
        except AssertionError as error:
            result, failed = f"FAILED: {error}", True
        print(f"| {job[0]} | {result} |\n", end="", flush=True)
        return failed

    print("| edit | what it does to a running cluster |\n|---|---|", flush=True)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return sum(pool.map(attempt, jobs))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("variables", nargs="*", metavar="VARIABLE")
    parser.add_argument("--all", action="store_true")
    parser.add_argument("--pairs", type=int, default=0, metavar="COUNT")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    if differing := sorted(DECLARED.keys() ^ CASES.keys()):
        sys.exit(f"variables_cases.py must have a case for each variable, and no other: {', '.join(differing)}")
    if unknown := sorted(set(options.variables) - CASES.keys()):
        parser.error(f"unknown variable: {', '.join(unknown)}")
    names = options.variables or sorted(CASES)

    running, jobs = Running(), []
    with contextlib.closing(running.moto), contextlib.closing(running.cluster):
        for name in names if options.all or not options.pairs else ():
            stacks = ["all"] if options.all else ["-only", *concerned(name)]
            for edit in CASES[name] if options.all else CASES[name][:1]:
                title = f"`{name} = {edit.value}`"
                jobs.append((title, lambda n=name, e=edit, s=stacks: there_and_back(running, n, e, s)))
        direct = {name: each for name in names if (each := [e for e in CASES[name] if not e.after and not e.given])}
        for seed in range(options.seed, options.seed + options.pairs):
            choose = random.Random(seed)
            edits = {name: choose.choice(direct[name]) for name in choose.sample(list(direct), 2)}
            title = f"seed {seed}: " + ", ".join(f"`{name} = {edit.value}`" for name, edit in edits.items())
            jobs.append((title, lambda s=seed, e=edits: pair(running, s, e)))
        failed = run(jobs)
    print(f"{len(jobs)} edits, {failed} failed")
    sys.exit(failed > 0)


if __name__ == "__main__":
    main()
