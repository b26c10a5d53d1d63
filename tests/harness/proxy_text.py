"""A worker's configuration of HAProxy and its admin socket, for a test on this machine."""

import csv
import json
import os
import pathlib
import re
import subprocess


def of_routes(routes: object, *predecessor: str) -> str:
    program = pathlib.Path(os.environ["TERRACE"]).with_name("proxy-config")
    return subprocess.check_output([program, *predecessor], input=json.dumps(routes), text=True)


def in_folder(text: str, folder: pathlib.Path) -> str:
    """Makes Unix sockets of the proxy's ports, named by their numbers, and of Docker's DNS, named "dns"."""
    text = re.sub(r"bind :(\d+)", r"bind unix@/dev/shm/\1", text).replace("dns 127.0.0.11:53", "dns unix@/dev/shm/dns")
    return text.replace("/dev/shm", str(folder)).replace("maxconn 8000", "maxconn 100")


def with_server(text: str, server: str, service: str = r"\w+") -> str:
    """Replaces the servers that Docker's DNS would give a service. In `server`, the first group is that service."""
    return re.sub(rf"server-template ({service})\. .*\n +server \1\.0 .*", server, text)


def admin(folder: pathlib.Path, path: str, *options: str) -> str:
    command = ["curl", "-sS", "--unix-socket", f"{folder}/admin.sock", *options, f"http://proxy{path}"]
    return subprocess.check_output(command, text=True)


def switch(folder: pathlib.Path, host: str, server: str, action: str) -> None:
    admin(folder, "/", "--data", f"b=host.{host}&s={server}&action={action}")


def statistics(folder: pathlib.Path, host: str) -> dict[str, dict[str, str]]:
    """Returns the rows of the host's servers by their names, and its own as "BACKEND"."""
    rows = csv.DictReader(admin(folder, "/;csv").splitlines())
    return {row["svname"]: row for row in rows if row["# pxname"] == f"host.{host}"}
