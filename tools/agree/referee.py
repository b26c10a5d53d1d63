"""Terraform, OpenTofu and hashicorp/aws, which micromamba installs once into the user's cache (1.7 GB)."""

from __future__ import annotations

import fcntl
import os
import pathlib
import shutil
import subprocess
from typing import NamedTuple

AWS, TERRAFORM, TOFU = "6.46.0", "1.15.5", "1.11.5"
OLDER_AWS = ("4.67.0", "5.100.0")
DOWNLOADS = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "terrace-dev")
CACHE = DOWNLOADS / f"referee-{AWS}-{TERRAFORM}-{TOFU}"


class Installation(NamedTuple):
    terraform: pathlib.Path
    tofu: pathlib.Path
    settings: pathlib.Path  # for TF_CLI_CONFIG_FILE: with it, the provider needs neither `init` nor a lock file


def provider() -> pathlib.Path:
    """Returns the executable of hashicorp/aws, which must be installed."""
    return next(CACHE.glob(f"env/plugins/*/hashicorp/aws/{AWS}/*/terraform-provider-aws*"))


def install_packages(prefix: pathlib.Path, *packages: str) -> bool:
    """Installs packages of conda-forge into `prefix`. Returns whether that succeeded."""
    command = ["micromamba", "create", "-q", "-y", "-p", str(prefix), "-c", "conda-forge", "--override-channels"]
    return subprocess.run([*command, *packages], check=False).returncode == 0


def write_settings(settings: pathlib.Path, folders: dict[str, pathlib.Path]) -> None:
    """Writes a CLI configuration in which each provider hashicorp/NAME is the executable in its folder."""
    overrides = "".join(f'    "hashicorp/{name}" = "{folder}"\n' for name, folder in folders.items())
    draft = settings.with_suffix(".new")
    draft.write_text(f"provider_installation {{\n  dev_overrides {{\n{overrides}  }}\n}}\n")
    draft.rename(settings)


def install(settings: pathlib.Path) -> bool:
    """Installs the three programs. Writes `settings` last, so that an interrupted installation starts over."""
    print(f"Installing Terraform, OpenTofu and hashicorp/aws into {CACHE}", flush=True)
    packages = [f"terraform={TERRAFORM}", f"opentofu={TOFU}", f"terraform-provider-aws={AWS}"]
    if not install_packages(CACHE / "env", *packages):
        return False
    write_settings(settings, {"aws": provider().parent})
    return True


def find() -> Installation | str:
    """Returns the programs, after installing them if necessary, or the reason why they are missing."""
    settings = CACHE / "cli.tfrc"
    if not settings.exists():
        if shutil.which("micromamba") is None:
            return "micromamba, which installs Terraform and hashicorp/aws, is not on PATH"
        CACHE.mkdir(parents=True, exist_ok=True)
        with open(CACHE / "lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not settings.exists() and not install(settings):
                return "micromamba could not install Terraform and hashicorp/aws"
    return Installation(CACHE / "env/bin/terraform", CACHE / "env/bin/tofu", settings)


class OlderProvider(NamedTuple):
    mirror: pathlib.Path  # for `init -plugin-dir`
    settings: pathlib.Path  # as in Installation


def find_older(version: str) -> OlderProvider | str:
    """Returns one of OLDER_AWS, after installing it if necessary, or the reason why it is missing."""
    prefix = DOWNLOADS / f"aws-{version}"
    found = OlderProvider(prefix / "plugins", prefix / "cli.tfrc")
    if found.settings.exists():
        return found
    if shutil.which("micromamba") is None:
        return "micromamba, which installs hashicorp/aws, is not on PATH"
    DOWNLOADS.mkdir(parents=True, exist_ok=True)
    with open(DOWNLOADS / f"aws-{version}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not found.settings.exists():
            if not install_packages(prefix, f"terraform-provider-aws={version}"):
                return f"micromamba could not install hashicorp/aws {version}"
            executable = next(found.mirror.glob("*/hashicorp/aws/*/*/terraform-provider-aws*"))
            write_settings(found.settings, {"aws": executable.parent})
    return found
