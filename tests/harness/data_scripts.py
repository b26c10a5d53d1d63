"""Runs the scripts of src/node/apps/data/scripts as a node does: with BusyBox, in a root of their own. Needs root."""

import base64
import hashlib
import itertools
import json
import os
import pathlib
import shutil
import subprocess

from cryptography.hazmat.primitives import ciphers, poly1305

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAMS = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "terrace/programs/bin")
PASSWORD = "swordfish"
# The mounts end with their namespace.
ENTER = """root=$1 && hostname "$2" && shift 2
while [ "$1" != -- ]; do mount --rbind "$1" "$root$2"; shift 2; done
shift && exec chroot "$root" /usr/bin/setpriv "$@" """
# Docker's default capabilities (moby 28.4, oci/caps/defaults.go). Runs of PostgreSQL drop all.
CAPABILITIES = {
    "restic.sh": "-all,+chown,+dac_override,+fsetid,+fowner,+mknod,+net_raw,+setgid,+setuid,+setfcap,+setpcap,"
    "+net_bind_service,+sys_chroot,+kill,+audit_write",
    "postgres.sh": "-all",
}


class Node:
    runs = itertools.count()

    def __init__(self, root: pathlib.Path, script: str, shared: pathlib.Path) -> None:
        """Runs see the folder `shared` as /shared."""
        self.root, self.shared, self.capabilities = root, shared, CAPABILITIES[script]
        self.script = (ROOT / "src/node/apps/data/scripts" / script).read_text()
        for folder in "usr", "etc", "dev", "proc", "tmp", "shared", "programs", "bin", "database", "run/secrets":
            (root / folder).mkdir(parents=True)
        for folder in "lib", "lib64":
            (root / folder).symlink_to(f"usr/{folder}")
        # Both images are Alpine's, with BusyBox 1.37 in /bin: docker/Dockerfile.release of restic 0.18.1, and
        # 17/alpine3.23/Dockerfile of docker-library/postgres 6edb0a8. psql runs its \! with /bin/sh.
        busybox = shutil.copy(shutil.which("busybox", path=f"{PROGRAMS}:/usr/bin") or "busybox", root / "bin")
        subprocess.run([busybox, "--install", root / "bin"], check=True)
        (root / "run/secrets/password").write_text(PASSWORD)

    def start(self, step: str, prefix: pathlib.Path, **variables: str) -> subprocess.Popen[str]:
        """`prefix` has the programs in its folder bin. The run has its own process group, and the name `last_run`."""
        shutil.rmtree(self.root / "tmp")
        (self.root / "tmp").mkdir()
        self.last_run = f"run-{next(self.runs)}"
        mounts = [each for path in ("/usr", "/etc", "/dev", "/proc") for each in (path, path)]
        mounts += [str(self.shared), "/shared", str(prefix), "/programs"]
        command = ["unshare", "--mount", "--uts", "sh", "-ec", ENTER, "sh", self.root, self.last_run, *mounts, "--"]
        command += [f"--bounding-set={self.capabilities}", "--inh-caps=-all", "/usr/bin/env", "-i"]
        command += ["PATH=/bin:/programs/bin", *(f"{name}={value}" for name, value in variables.items())]
        return subprocess.Popen(
            [*command, "sh", "-c", self.script, "sh", step],
            stdout=subprocess.PIPE,
            text=True,
            errors="replace",
            start_new_session=True,
        )


def create_quick_repository(folder: pathlib.Path) -> None:
    """restic spends half a second on its password in each call. This writes the key again with the least effort."""
    restic = [PROGRAMS / "restic", "--no-cache", "--quiet", f"--repo={folder}"]
    environment = os.environ | {"RESTIC_PASSWORD": PASSWORD}
    subprocess.run([*restic, "init"], env=environment, check=True)
    master = subprocess.check_output([*restic, "cat", "masterkey"], env=environment)
    (path,) = (folder / "keys").iterdir()
    key = json.loads(path.read_text()) | {"N": 2, "r": 1, "p": 1}
    derived = hashlib.scrypt(PASSWORD.encode(), salt=base64.b64decode(key["salt"]), n=2, r=1, p=1)
    nonce = os.urandom(16)
    text = ciphers.Cipher(ciphers.algorithms.AES(derived[:32]), ciphers.modes.CTR(nonce)).encryptor().update(master)
    pad = ciphers.Cipher(ciphers.algorithms.AES(derived[32:48]), ciphers.modes.ECB()).encryptor().update(nonce)
    key["data"] = base64.b64encode(nonce + text + poly1305.Poly1305.generate_tag(derived[48:] + pad, text)).decode()
    path.unlink()
    content = json.dumps(key).encode()
    path.with_name(hashlib.sha256(content).hexdigest()).write_bytes(content)
