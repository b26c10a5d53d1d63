"""The versions of Docker, HAProxy, PostgreSQL, restic, BusyBox and Ignition that real nodes use, for the lab and the
tests. They are unpacked, not installed.
BIN has a link to each, and goes first on PATH: without a link, Debian 12's program runs."""

import contextlib
import fcntl
import os
import pathlib
import shutil
import subprocess
from collections.abc import Iterator

import referee

FOLDER = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "terrace", "programs")
BIN = FOLDER / "bin"
DOCKER_SETTINGS = FOLDER / "docker"
SUITE = "forky"  # Debian's next release. It moves, so the lab prints the versions.
# These run with Debian 12's libraries, runc and iptables.
DOCKER = ("docker", "docker-proxy", "containerd", "containerd-shim-runc-v2", "dockerd")
POSTGRESQL = "17"
OTHER_POSTGRESQL = ("15", "16", "18")  # for the tests of dumps
RESTIC = "0.18"
CADDY = "2.11"  # for the edits of the manual
BUSYBOX_SUITE = "trixie"  # has 1.37, as Alpine has in the images of restic and PostgreSQL
IGNITION = "v2.24.0"


@contextlib.contextmanager
def locked() -> Iterator[None]:
    BIN.mkdir(parents=True, exist_ok=True)
    with open(FOLDER / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def error_of(*command: str | pathlib.Path) -> str:
    """Runs a command. Returns the last line of its errors if it fails, and else an empty string."""
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=False)
    except OSError as error:
        return str(error)
    lines = done.stderr.strip().splitlines() or [f"{command[0]} exited with {done.returncode}"]
    return lines[-1].rstrip(".") if done.returncode != 0 else ""


def link(*programs: pathlib.Path) -> None:
    for program in programs:
        (BIN / program.name).unlink(missing_ok=True)
        (BIN / program.name).symlink_to(program)


def find(root: pathlib.Path, name: str) -> pathlib.Path:
    """Returns a program under `root`, or a path that does not exist."""
    found = (each for each in sorted((root / "usr").rglob(name)) if each.is_file() and os.access(each, os.X_OK))
    return next(found, root / "usr/bin" / name)


def use_own_libraries(root: pathlib.Path, program: pathlib.Path) -> str:
    loader = next((root / "usr/lib").glob("*/ld-linux-*.so.*"), None)
    if loader is None:
        return f"{SUITE} has no dynamic loader"
    return error_of("patchelf", "--set-interpreter", loader, "--force-rpath", "--set-rpath", loader.parent, program)


def unpack(root: pathlib.Path, *packages: str, suite: str = SUITE) -> str:
    shutil.rmtree(root, ignore_errors=True)
    architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    return error_of(pathlib.Path(__file__).with_name("debian-root"), "-suite", suite, architecture, root, *packages)


def install_docker() -> str:
    """Installs Docker and HAProxy. Returns the reason for a failure, or an empty string."""
    with locked():
        if (BIN / DOCKER[-1]).exists():  # the last link
            return ""
        root = FOLDER / SUITE
        print(f"Unpacking Docker and HAProxy of Debian {SUITE} into {root}", flush=True)
        if error := unpack(root, "docker.io", "docker-cli", "haproxy"):
            return error
        haproxy, docker = find(root, "haproxy"), [find(root, name) for name in DOCKER]
        errors = [use_own_libraries(root, haproxy), error_of(haproxy, "-v")]
        errors += [error_of(each, "-v" if "shim" in each.name else "--version") for each in docker]
        if any(errors):
            return next(filter(None, errors))
        link(haproxy, *docker)
        return ""


def install_buildx() -> str:
    """Docker finds it if DOCKER_CONFIG is DOCKER_SETTINGS. Returns the reason for a failure, or an empty string."""
    plugin = DOCKER_SETTINGS / "cli-plugins/docker-buildx"
    with locked():
        if plugin.exists():
            return ""
        root = FOLDER / f"{SUITE}-buildx"
        print(f"Unpacking buildx of Debian {SUITE} into {root}", flush=True)
        if error := unpack(root, "docker-buildx") or error_of(find(root, plugin.name), "version"):
            return error
        plugin.parent.mkdir(parents=True, exist_ok=True)
        plugin.unlink(missing_ok=True)
        plugin.symlink_to(find(root, plugin.name))
        return ""


def install_busybox() -> str:
    """Returns the reason for a failure, or an empty string."""
    with locked():
        if (BIN / "busybox").exists():
            return ""
        root = FOLDER / f"{BUSYBOX_SUITE}-busybox"
        print(f"Unpacking BusyBox of Debian {BUSYBOX_SUITE} into {root}", flush=True)
        if error := unpack(root, "busybox-static", suite=BUSYBOX_SUITE) or error_of(find(root, "busybox"), "true"):
            return error
        link(find(root, "busybox"))
        return ""


def install_from_conda(program: str, package: str, version: str, parent: pathlib.Path, name: str = "") -> str:
    """`name` is that of the link, if it is not the program's. Returns the reason for a failure, or an empty string."""
    linked = BIN / (name or program)
    with locked():
        if linked.exists():
            return ""
        if shutil.which("micromamba") is None:
            return "micromamba, which installs it, is not on PATH"
        prefix = parent / f"{package}-{version}"
        print(f"Installing {package} {version} into {prefix}", flush=True)
        if not referee.install_packages(prefix, f"{package}={version}"):
            return "micromamba could not install it"
        linked.unlink(missing_ok=True)
        linked.symlink_to(prefix / "bin" / program)
        return ""


def install_postgresql(version: str = POSTGRESQL) -> str:
    # Root runs the server as nobody, who can't enter root's home.
    parent = pathlib.Path("/var/cache/terrace") if os.geteuid() == 0 else FOLDER
    name = "" if version == POSTGRESQL else f"postgres-{version}"
    return install_from_conda("postgres", "postgresql", version, parent, name)


def install_restic() -> str:
    return install_from_conda("restic", "restic", RESTIC, FOLDER)


def install_caddy() -> str:
    return install_from_conda("caddy", "caddy", CADDY, referee.DOWNLOADS)


def install_ignition(path: str) -> str:
    """Builds ignition-validate with the Go on `path`. Returns the reason for a failure, or an empty string."""
    with locked():
        if (BIN / "ignition-validate").exists():
            return ""
        folder = FOLDER / f"ignition-{IGNITION}"
        print(f"Building ignition-validate {IGNITION} in {folder}", flush=True)
        package = f"github.com/coreos/ignition/v2/validate@{IGNITION}"
        if error := error_of("env", f"PATH={path}", f"GOBIN={folder}", "CGO_ENABLED=0", "go", "install", package):
            return error
        link((folder / "validate").replace(folder / "ignition-validate"))
        return ""
