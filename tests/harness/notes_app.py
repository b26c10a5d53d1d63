"""The Django application of tests/fixtures/notes, in a lab with -https and -applications. The lab reaches no registry,
so its image is made of Debian's packages."""

import functools
import pathlib
import shutil
import subprocess
import sys
import tempfile

import swarm
import user_cache
import world
from starter_shop import REGISTRY

FOLDER = world.ROOT / "tests/fixtures/notes"
HOST = "notes.lab.localhost"
STACKS = ("rds", "applications")
VALUES = {"rds_engines": '["postgres"]', "applications": "{ notes = { database = true } }"}
PACKAGES = ("busybox", "gunicorn", "python3-django", "python3-psycopg2", "tzdata")
UNUSED = (
    *("usr/share/doc", "usr/share/locale", "usr/share/man", "usr/share/perl", "usr/lib/*/perl", "usr/lib/*/perl-base"),
    *("usr/lib/python3/dist-packages/django/contrib", "usr/lib/python3/dist-packages/setuptools"),
)


def build_base(packages: tuple[str, ...], path: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory(prefix="building-", dir=path.parent) as work:
        root, layer = pathlib.Path(work, "root"), pathlib.Path(work, "layer.tar")
        architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
        subprocess.run([world.ROOT / "tools/debian-root", architecture, root, *packages], check=True)
        for unused in [path for pattern in UNUSED for path in root.glob(pattern)]:
            shutil.rmtree(unused)
        (root / "tmp").mkdir(exist_ok=True)
        (root / "usr/bin/wget").symlink_to("busybox")
        compile_all = ["/usr/bin/python3", "-m", "compileall", "-qq", "-s", str(root), "-p", "/"]
        subprocess.run([*compile_all, root / "usr/lib/python3", *root.glob("usr/lib/python3.*")], check=True)
        subprocess.run(["tar", "-cf", layer, "-C", root, "."], check=True)
        layer.rename(path)


def base_layer(packages: tuple[str, ...]) -> bytes:
    """Returns the packages as a tar archive, which is built once into the user's cache."""
    return user_cache.built(f"images/{'+'.join(packages)}.tar", functools.partial(build_base, packages)).read_bytes()


def push(
    lab: swarm.Swarm, tag: str, changes: dict[str, str] | None = None, packages: tuple[str, ...] = PACKAGES
) -> None:
    """Pushes a version with `changes` in place of the fixture's files. An etcd node does it, so workers must pull."""
    files = {str(path.relative_to(FOLDER)): path.read_text() for path in FOLDER.rglob("*.py")} | (changes or {})
    code = swarm.tar_of({f"app/{name}": text.encode() for name, text in files.items()})
    config = {"WorkingDir": "/app", "Env": ["PATH=/usr/bin", "DJANGO_SETTINGS_MODULE=notes.settings", f"VERSION={tag}"]}
    name, folder = f"{REGISTRY}/lab/notes:{tag}", pathlib.Path(lab.folder.name)
    image = swarm.save_layers(folder / "notes.tar", name, [base_layer(packages), code], config)
    script = f"""set -e; export DOCKER_CONFIG={folder}/docker
        {sys.executable} -m awscli ecr get-login-password | docker login --username AWS --password-stdin {REGISTRY}
        docker load --input={image}
        docker push {name}"""
    lab.run("exec", f"-node={min(lab.nodes('etcd'))}", "sh", "-c", script)
