"""Runs one step with Terraform, OpenTofu or terrace, and returns what can be observed."""

from __future__ import annotations

import dataclasses
import fcntl
import json
import os
import pathlib
import subprocess
import tempfile
import zlib
from typing import Any

import referee

from lives import order
from lives.life import SECRET, TOKEN, Step, write_files

LOCAL, RANDOM = "2.9.0", "3.9.0"
PROVIDERS = referee.DOWNLOADS / f"providers-local-{LOCAL}-random-{RANDOM}"
TIMEOUT_S = 120
STATE = "terraform.tfstate"

World = dict[str, str]  # the state and the files of the objects, by path


@dataclasses.dataclass
class Observation:
    plan_code: int
    apply_code: int | None = None
    output: str = ""  # of all commands but `show -json`
    plan: dict[str, Any] = dataclasses.field(default_factory=dict)
    graph: order.Graph = dataclasses.field(default_factory=dict)
    events: list[list[str]] = dataclasses.field(default_factory=list)  # the type and the step of each
    world: World = dataclasses.field(default_factory=dict)


def install_providers() -> pathlib.Path | None:
    """Returns a CLI configuration with which Terraform finds the providers of the lives, or None after a failure."""
    settings = PROVIDERS / "cli.tfrc"
    PROVIDERS.mkdir(parents=True, exist_ok=True)
    with open(PROVIDERS / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not settings.exists():
            packages = [f"terraform-provider-local={LOCAL}", f"terraform-provider-random={RANDOM}"]
            if not referee.install_packages(PROVIDERS / "env", *packages):
                return None
            folders = PROVIDERS.glob("env/plugins/*/hashicorp/*/*/*")
            referee.write_settings(settings, {each.parents[1].name: each for each in folders})
    return settings


def read_world(folder: pathlib.Path) -> World:
    paths = [*folder.glob(STATE), *folder.glob("objects/*/*/*")]
    return {str(path.relative_to(folder)): path.read_text() for path in paths}


def read_events(output: str) -> list[list[str]]:
    lines = [json.loads(line) for line in output.splitlines() if line.startswith("{")]
    return [
        [line["type"], order.step_name(line["hook"]["resource"]["addr"], line["hook"]["action"] == "delete")]
        for line in lines
        if line["type"] in ("apply_start", "apply_complete", "apply_errored")
    ]


@dataclasses.dataclass(frozen=True)
class Engine:
    program: pathlib.Path
    settings: pathlib.Path
    is_terrace: bool = False

    def environment(self) -> dict[str, str]:
        names = [
            name for name in os.environ if name in ("PATH", "HOME", "XDG_CACHE_HOME") or name.endswith("SAN_OPTIONS")
        ]
        return {name: os.environ[name] for name in names} | {
            "TF_CLI_CONFIG_FILE": os.fspath(self.settings),
            "TF_INPUT": "0",
            "TF_VAR_secret": SECRET,
            "TF_VAR_token": TOKEN,
            "CHECKPOINT_DISABLE": "1",
            # These halve the processor time of Terraform's short runs.
            "GOGC": "off",
            "GOMAXPROCS": "1",
            **({} if self.is_terrace else {"TF_DISABLE_PLUGIN_TLS": "1"}),
        }

    def run(self, folder: pathlib.Path, *arguments: str, wrapper: tuple[str, ...] = ()) -> tuple[int, str]:
        """Returns the exit code, and standard output followed by standard error."""
        command = [*wrapper, os.fspath(self.program), *arguments]
        try:
            done = subprocess.run(
                command, cwd=folder, env=self.environment(), capture_output=True, text=True, timeout=TIMEOUT_S
            )
        except subprocess.TimeoutExpired:
            return 124, f"no result after {TIMEOUT_S} s"
        return done.returncode, done.stdout + done.stderr

    def graph(self, folder: pathlib.Path, plan: dict[str, Any]) -> order.Graph:
        if len(order.planned_steps(plan)) < 2:
            return {}
        if self.is_terrace:
            return order.of_plan_file(json.loads(zlib.decompress((folder / "plan").read_bytes().split(b"\n", 1)[1])))
        return order.of_dot(self.run(folder, "graph", "-plan=plan")[1], plan)

    def observe(self, step: Step, world: World) -> Observation:
        with tempfile.TemporaryDirectory(prefix="life-") as name:
            folder = pathlib.Path(name)
            write_files(folder, world)
            step.set_up(folder)
            seen = self.observe_in(folder, step)
            seen.world = read_world(folder)
            return seen

    def observe_in(self, folder: pathlib.Path, step: Step) -> Observation:
        if step.command == "validate":
            code, output = self.run(folder, "validate", "-no-color")
            return Observation(code, output=output)
        code, output = self.run(folder, "plan", "-no-color", "-detailed-exitcode", "-out=plan", *step.flags)
        seen = Observation(code, output=output)
        if code not in (0, 2):
            return seen
        shown = self.run(folder, "show", "-json", "plan")[1]
        seen.plan = json.loads(next((line for line in shown.splitlines() if line.startswith("{")), "{}"))
        seen.plan = {name: seen.plan.get(name) for name in ("resource_changes", "resource_drift", "output_changes")}
        if step.excludes():  # Terraform could not go on from OpenTofu's state
            return seen
        seen.graph = self.graph(folder, seen.plan)
        arguments = ["-auto-approve", *step.flags] if self.is_terrace and step.command == "apply" else ["plan"]
        seen.apply_code, output = self.run(folder, "apply", "-json", *arguments)
        seen.output += output
        seen.events = read_events(output)
        return seen
