"""Runs terrace and Terraform on the same configurations, and reads their errors and planned actions."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from typing import Any

import referee
from cases import Case

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests" / "harness"), str(ROOT)]
import world  # type: ignore[import-not-found]  # noqa: E402

Answers = dict[int, str]  # by case number: "refused: WHY", "nothing", "update" or "replace"
Changes = dict[int, dict[str, Any]]  # by case number: "change" of the plan's JSON, with "planned_values"

MAX_PLANS = 6  # a plan reports only the errors of its first failing stage
WIDE = "-parallelism=100"  # the provider waits a minute or more for some types
PROVIDER = """\
provider "aws" {
  s3_use_path_style       = true
  skip_metadata_api_check = true
  max_retries             = 3
}
"""
STARTING = threading.Lock()
# Without these, the provider writes megabytes of logs, which Terraform parses and drops.
QUIET = {
    f"TF_LOG_{part}": "off"
    for part in ("SDK", "SDK_FRAMEWORK", "SDK_HELPER_SCHEMA", "SDK_MUX", "SDK_PROTO", "PROVIDER_AWS", "AWS_BASE")
}


@dataclasses.dataclass
class Program:
    name: str
    command: pathlib.Path
    settings: pathlib.Path
    endpoint: str = ""
    running_provider: str = ""

    def environment(self) -> dict[str, str]:
        """Returns fake credentials, and the emulator as the proxy for all requests, so that none leaves the machine."""
        assert self.endpoint, "programs run within emulated_aws()"
        variables: dict[str, str] = world.environment(
            self.endpoint,
            HTTP_PROXY=self.endpoint,
            CHECKPOINT_DISABLE="1",
            TF_IN_AUTOMATION="1",
            GOGC="400",
            TF_CLI_CONFIG_FILE=os.fspath(self.settings),
            TF_DATA_DIR=f".data-{self.name}",
            TERRACE_CA_PASSPHRASE="only for this test",
            **QUIET,
        )
        if self.running_provider:
            variables["TF_REATTACH_PROVIDERS"] = self.running_provider
        return variables

    def run(self, folder: pathlib.Path, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [self.command, *arguments], cwd=folder, env=self.environment(), capture_output=True, text=True, check=False
        )

    def text(self, folder: pathlib.Path, *arguments: str) -> str:
        done = self.run(folder, *arguments)
        if done.returncode:
            raise RuntimeError(
                f"{self.command} {' '.join(arguments)}: exit code {done.returncode}\n"
                f"{(done.stderr or done.stdout)[-2000:]}"
            )
        return done.stdout

    def json(self, folder: pathlib.Path, *arguments: str) -> Any:
        return json.loads(self.text(folder, *arguments))

    def provider_schema(self, folder: pathlib.Path) -> dict[str, Any]:
        providers = self.json(folder, "providers", "schema", "-json")["provider_schemas"]
        found: dict[str, Any] = next(each for source, each in providers.items() if source.endswith("/aws"))
        return found

    def schemas(self, folder: pathlib.Path) -> dict[str, Any]:
        found: dict[str, Any] = self.provider_schema(folder)["resource_schemas"]
        return found


def find_terrace() -> Program:
    command = pathlib.Path(os.environ.get("TERRACE", ROOT / "build" / "release" / "terrace")).resolve()
    # The user's CLI configuration may name hashicorp/aws, and terrace would run that instead of its built-in provider.
    return Program("terrace", command, pathlib.Path(os.devnull))


def find_referees() -> tuple[Program, Program] | str:
    """Returns Terraform and OpenTofu, or the reason why they are missing."""
    if isinstance(found := referee.find(), str):
        return found
    return Program("Terraform", found.terraform, found.settings), Program("OpenTofu", found.tofu, found.settings)


@contextlib.contextmanager
def emulated_aws(programs: list[Program]) -> Iterator[list[Program]]:
    """Yields copies of the programs that use a new, empty emulator."""
    with STARTING:
        moto = world.Moto()
    with contextlib.closing(moto):
        moto.serve_provider()
        yield [dataclasses.replace(each, endpoint=moto.endpoint) for each in programs]


@contextlib.contextmanager
def shared_provider(program: Program) -> Iterator[Program]:
    """Starts hashicorp/aws once, and yields `program` attached to it. Its commands must run one at a time.

    Terraform would start the provider several times for each command."""
    with (
        tempfile.TemporaryDirectory(prefix="provider-") as sockets,
        subprocess.Popen(
            [referee.provider(), "-debug"],
            env=program.environment() | {"PLUGIN_UNIX_SOCKET_DIR": sockets},
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
        ) as provider,
    ):
        try:
            line = next((line for line in provider.stdout or () if "TF_REATTACH_PROVIDERS=" in line), "")
            if not line:
                raise RuntimeError(f"hashicorp/aws did not start: exit code {provider.wait()}")
            yield dataclasses.replace(program, running_provider=line.split("'")[1])
        finally:
            provider.kill()


def prepare(folder: pathlib.Path) -> None:
    """Creates `folder` with a configuration of hashicorp/aws for the emulator."""
    folder.mkdir()
    (folder / "provider.tf").write_text(PROVIDER)


def diagnostics(text: str) -> list[dict[str, Any]]:
    """Returns the errors in the output of a command that ran with -json."""
    parsed = [json.loads(line).get("diagnostic") for line in text.split("\n") if line.startswith("{")]
    return [each for each in parsed if each and each["severity"] == "error"]


def write(folder: pathlib.Path, cases: dict[int, Case]) -> list[int | None]:
    """Writes the configuration. Returns, for each line, the number of its case."""
    lines: list[str] = []
    owners: list[int | None] = []
    kinds: dict[str, dict[int, Case]] = {}
    for number, case in cases.items():
        kinds.setdefault(case.made.kind, {})[number] = case

    def add(text: str, owner: int | None = None) -> None:
        for line in text.split("\n"):
            lines.append(line)
            owners.append(owner)

    add('{"resource": {')
    for at, (kind, several) in enumerate(kinds.items()):
        add(f'{"," if at else ""}"{kind}": {{')
        for index, (number, case) in enumerate(several.items()):
            add(f'{"," if index else ""}"c{number}": {json.dumps(case.arguments, indent=0)}', number)
        add("}")
    add("}}")
    (folder / "cases.tf.json").write_text("\n".join(lines))
    return owners


def rejections(output: str, owners: list[int | None]) -> Answers:
    found: Answers = {}
    for diagnostic in diagnostics(output):
        named = re.search(r"\.c(\d+)$", diagnostic.get("address") or "")
        place = diagnostic.get("range") or {}
        line = place.get("start", {}).get("line", 0) - 1
        owner = (
            int(named.group(1))
            if named
            else owners[line]
            if "cases" in place.get("filename", "") and 0 <= line < len(owners)
            else None
        )
        text = " ".join(f"{diagnostic['summary']}: {diagnostic.get('detail', '')}".split())
        if owner is None:
            raise RuntimeError(f"an error that belongs to no object: {text}")
        found.setdefault(owner, f"refused: {text}")
    return found


def write_state(path: pathlib.Path, cases: dict[int, Case]) -> None:
    resources = [
        {
            "mode": "managed",
            "type": case.made.kind,
            "name": f"c{number}",
            "provider": 'provider["registry.terraform.io/hashicorp/aws"]',
            "instances": [case.made.instance],
        }
        for number, case in cases.items()
        if case.made.instance
    ]
    path.write_text(
        json.dumps(
            {
                "version": 4,
                "terraform_version": "1.9.0",
                "serial": 1,
                "lineage": "agree",
                "outputs": {},
                "resources": resources,
            }
        )
    )


def plan_halves(program: Program, folder: pathlib.Path, cases: dict[int, Case]) -> tuple[Answers, Changes]:
    """Bisects the cases to find the value that crashes the provider. That case gets no answer."""
    every = list(cases.items())
    if len(every) == 1:
        print(
            f"agree: the provider crashes on {every[0][1].made.kind}.{every[0][1].argument} = {every[0][1].value!r}",
            file=sys.stderr,
        )
        return {}, {}
    first = plan_changes(program, folder, dict(every[: len(every) // 2]))
    second = plan_changes(program, folder, dict(every[len(every) // 2 :]))
    return first[0] | second[0], first[1] | second[1]


def plan_changes(program: Program, folder: pathlib.Path, cases: dict[int, Case]) -> tuple[Answers, Changes]:
    """Returns the refusals, and the changes of the other cases. An object without an instance is created."""
    answers: Answers = {}
    left = cases
    state, plan = folder / "cases.tfstate", folder / "cases.tfplan"
    for _ in range(MAX_PLANS):
        owners = write(folder, left)
        write_state(state, left)
        plan.unlink(missing_ok=True)
        done = program.run(
            folder, "plan", "-json", "-refresh=false", "-lock=false", "-input=false", f"-state={state}", f"-out={plan}"
        )
        if "panic:" in done.stderr:
            refused, changes = plan_halves(program, folder, left)
            return answers | refused, changes
        refused = rejections(done.stdout, owners)
        answers |= refused
        if plan.exists():  # Terraform saves a partial plan in spite of errors
            break
        if not refused:
            raise RuntimeError(
                f"{program.command} plan: exit code {done.returncode}\n{(done.stderr or done.stdout)[-2000:]}"
            )
        left = {number: case for number, case in left.items() if number not in refused}
    shown = program.json(folder, "show", "-json", str(plan))
    for path in (state, plan, folder / "cases.tf.json"):
        path.unlink(missing_ok=True)
    values = {each["address"]: each for each in shown["planned_values"]["root_module"].get("resources", [])}
    return answers, {
        int(each["name"][1:]): each["change"] | {"planned_values": values.get(each["address"])}
        for each in shown.get("resource_changes", [])
        if each["type"].startswith("aws_") and int(each["name"][1:]) not in answers
    }


def plan_cases(program: Program, folder: pathlib.Path, cases: dict[int, Case]) -> Answers:
    refused, changes = plan_changes(program, folder, cases)
    names = {("no-op",): "nothing", ("update",): "update"}
    return refused | {number: names.get(tuple(each["actions"]), "replace") for number, each in changes.items()}
