"""An application that keeps writing to real SQLite and PostgreSQL databases, each on a local volume. It tells a process
on an etcd node of each write that has been committed."""

import io
import pathlib
import shutil
import subprocess
import sys
import tarfile
from typing import Any

import swarm
from polling import until

DATABASES = ("sqlite", "postgres")
POSTGRES = pathlib.Path("/usr/lib/postgresql/15")
POSTGRES_USER = 999
HUB = "169.254.254.1"
# Appends "TIME LINE" to a file for each line that it receives.
LISTENER = """
import socketserver, sys, time
class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            if line.endswith(b"\\n"):
                file.write(b"%f %s" % (time.time(), line))
file = open(sys.argv[1], "ab", buffering=0)
socketserver.ThreadingTCPServer(("", 7000), Handler).serve_forever()
"""
# Each write changes an old row too, so that pages all over the file change.
WRITE = """run=$(head -c 6 /dev/urandom | xxd -p) n=0
echo "CREATE TABLE IF NOT EXISTS writes (id text PRIMARY KEY, n int, body text);"
echo "CREATE INDEX IF NOT EXISTS by_n ON writes (n);"
while n=$((n + 1)); do
  echo "BEGIN; INSERT INTO writes VALUES ('$run-$n', $n, '$(printf %0900d $n)');"
  echo "UPDATE writes SET n = n + 1 WHERE id = '$run-$((RANDOM % n))'; COMMIT; SELECT '${APP%_*} $1 $run-$n';" || exit
  usleep 100000
done"""
SCRIPTS = {
    "write": WRITE,
    "sqlite": """sh /write sqlite | sqlite3 -bail -cmd '.timeout 9000' -cmd 'PRAGMA journal_mode = WAL' /data/db |
        nc $LISTENER 7000""",
    "postgres": f"""[ -e /data/ready ] || {{ rm -rf /data/db && {POSTGRES}/bin/initdb -Nk -A trust /data/db &&
        echo host all all all trust >>/data/db/pg_hba.conf && sync -f /data && touch /data/ready && sync -f /data; }}
        exec {POSTGRES}/bin/postgres -D /data/db -h '*' -k /tmp -c shared_buffers=8MB""",
    "client": f"""while sleep 0.5; do
        sh /write postgres | {POSTGRES}/bin/psql -qAt -v ON_ERROR_STOP=1 -h postgres -U postgres | nc $LISTENER 7000
        done""",
}
CHECKS = {
    "sqlite": ["sqlite3", "-cmd", ".timeout 9000", "/data/db", "PRAGMA integrity_check; SELECT id FROM writes"],
    "postgres": [
        *(f"{POSTGRES}/bin/psql", "-qAt", "-h", "/tmp", "-v", "ON_ERROR_STOP=1"),
        *("-c", "SET client_min_messages = error; CREATE EXTENSION IF NOT EXISTS amcheck"),
        *("-c", "SELECT 'ok' FROM bt_index_parent_check('writes_pkey', true) a, bt_index_parent_check('by_n', true) b"),
        *("-c", "SELECT * FROM verify_heapam('writes')", "-c", "SELECT id FROM writes"),
    ],
}


def layers(*more: str) -> list[bytes]:
    programs = [str(shutil.which("sqlite3")), *(f"{POSTGRES}/bin/{each}" for each in ("postgres", "initdb", "psql"))]
    programs += [f"{POSTGRES}/lib/{each}.so" for each in ("plpgsql", "dict_snowball", "amcheck")] + list(more)
    libraries = {each for each in subprocess.check_output(["ldd", *programs], text=True).split() if each[0] == "/"}
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w", dereference=True) as layer:
        for each in sorted({"/bin/busybox", "/usr/share/postgresql/15", *(each.rstrip(":") for each in libraries)}):
            layer.add(each)
        for name in set(subprocess.check_output(["/bin/busybox", "--list"], text=True).split()) - {"busybox"}:
            link = tarfile.TarInfo(f"bin/{name}")
            link.type, link.linkname = tarfile.SYMTYPE, "busybox"
            layer.addfile(link)
        for name in "data", "tmp":
            folder = tarfile.TarInfo(name)
            folder.type, folder.mode, folder.uid = tarfile.DIRTYPE, 0o700, POSTGRES_USER
            layer.addfile(folder)
    files = SCRIPTS | {"etc/passwd": f"postgres:x:{POSTGRES_USER}:0::/tmp:/bin/sh\n"}
    scripts = swarm.tar_of({name: text.encode() for name, text in files.items()})
    return [content.getvalue(), scripts]


def save_image(path: pathlib.Path, *more: str) -> pathlib.Path:
    """Writes the image writers:1, with this machine's programs, and with `more` of them."""
    return swarm.save_layers(path, "writers:1", layers(*more), {"User": str(POSTGRES_USER)})


def save_postgres_image(path: pathlib.Path) -> pathlib.Path:
    """Writes the same as postgres:15. Like the official image, it has a VOLUME for its data."""
    return swarm.save_layers(path, "postgres:15", layers(), {"User": str(POSTGRES_USER), "Volumes": {"/data": {}}})


class Writers:
    def __init__(self, lab: swarm.Swarm) -> None:
        self.lab = lab
        self.file = pathlib.Path(lab.folder.name, "acknowledged")
        self.file.touch()
        member = lab.nodes()["etcd-1"]
        # No program of this machine runs in the network of a QEMU machine.
        place, self.address = (("-node=etcd-1", "-host"), member["address"]) if member["network"] else ((), HUB)
        lab.start_asking("listener", *place, sys.executable, "-c", LISTENER, str(self.file))

    def compose(self) -> dict[str, Any]:
        common = {
            "image": "writers:1",
            "environment": {"LISTENER": self.address, "APP": "{{.Service.Name}}"},
            "deploy": {"endpoint_mode": "dnsrr", "update_config": {"monitor": "5s"}},
            "stop_signal": "SIGKILL",
        }
        services = {name: common | {"command": ["sh", f"/{name}"], "volumes": [f"{name}:/data"]} for name in DATABASES}
        services["postgres"]["stop_signal"] = "SIGINT"
        services["client"] = common | {"command": ["sh", "/client"]}
        return {"services": services, "volumes": {name: {} for name in DATABASES}}

    def acknowledged(self, database: str, app: str = "shop", since: float = 0) -> dict[str, float]:
        """Returns the time of each write, by its ID."""
        lines = (line.split() for line in self.file.read_text().split("\n")[:-1])
        times = {words[3]: float(words[0]) for words in lines if words[1:3] == [app, database]}
        return {write: at for write, at in times.items() if at > since}

    def until_written(self, app: str = "shop", databases: tuple[str, ...] = DATABASES) -> dict[str, set[str]]:
        """Waits for further writes to each database, and returns all."""
        goal = {each: len(self.acknowledged(each, app)) + 5 for each in databases}
        until(f"{app} writes", lambda: all(len(self.acknowledged(each, app)) > goal[each] for each in goal), 180)
        return {each: set(self.acknowledged(each, app)) for each in databases}

    def stored(self, database: str, worker: str, container: str) -> set[str]:
        """Returns the IDs of the rows, after the database's own integrity check."""
        verdict, *ids = self.lab.docker(worker, "exec", container, *CHECKS[database]).splitlines()
        if verdict != "ok" or any("|" in each for each in ids):
            raise AssertionError(f"{database} is damaged: {[verdict, *ids][:5]}")
        return set(ids)
