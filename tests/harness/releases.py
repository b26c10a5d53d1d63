"""Earlier programs for tests of upgrades: releases of terrace, and versions of etcd. Each is built once, into the
user's cache."""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile

import user_cache

ROOT = pathlib.Path(__file__).resolve().parents[2]
LAST = "dd200da5"  # the last release


def etcd(version: str) -> pathlib.Path:
    """Returns the folder with etcd, etcdctl and etcdutl of this version."""
    built = subprocess.run([ROOT / "src/lab/build-etcd", version], stdout=subprocess.PIPE, text=True, check=True)
    if not built.stdout:
        raise RuntimeError(f"building etcd {version} needs Go on PATH")
    return pathlib.Path(built.stdout.strip())


def etcd_version(commit: str) -> str:
    """Returns the version of etcd that new clusters of this commit run."""
    show = ["git", "show", f"{commit}:platform/nodes/etcd/files/etc/terrace/etcd.env"]
    (version,) = re.findall(r"(?m)^ETCD_IMAGE=.*:v(.+)$", subprocess.check_output(show, cwd=ROOT, text=True))
    return version


def terrace(commit: str) -> pathlib.Path:
    """Returns the folder with terrace, terraced and terraced.tar.gz of a commit of this repository. The environment
    variable TERRACE_RELEASE_<commit> may name one that is built already."""
    if given := os.environ.get(f"TERRACE_RELEASE_{commit}"):
        return pathlib.Path(given).resolve()
    return user_cache.built(f"releases/{commit}", lambda folder: build(commit, folder))


def build_clone(source: pathlib.Path, preset: str) -> None:
    """Builds the programs and the agent's archive into build/PRESET of a clone."""
    # With these, the compiler's cache has the sources that are the same as in another clone.
    environment = os.environ | {"CCACHE_BASEDIR": str(source), "CCACHE_NOHASHDIR": "1"}
    for command in (
        ["cmake", f"--preset={preset}"],
        ["cmake", "--build", f"--preset={preset}", f"--parallel={os.cpu_count()}", "--target", "terrace", "agent"],
    ):
        done = subprocess.run(
            command, cwd=source, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        if done.returncode != 0:
            raise RuntimeError(f"{' '.join(command)} failed:\n{done.stdout[-4000:]}")


def build(commit: str, folder: pathlib.Path) -> None:
    print(f"building terrace {commit}", flush=True)
    with tempfile.TemporaryDirectory(prefix="building-", dir=folder.parent) as work:
        source, programs = pathlib.Path(work, "source"), pathlib.Path(work, "programs")
        subprocess.run(["git", "clone", "--quiet", "--shared", "--no-checkout", ROOT, source], check=True)
        subprocess.run(["git", "checkout", "--quiet", "--detach", commit], cwd=source, check=True)
        build_clone(source, "release")  # the compiler's cache has the last release from its own checks
        programs.mkdir()
        for name in ("terrace", "terraced", "terraced.tar.gz"):
            shutil.copy(source / "build/release" / name, programs)
        programs.rename(folder)


if __name__ == "__main__":
    terrace(LAST)
