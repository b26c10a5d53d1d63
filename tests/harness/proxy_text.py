"""A worker's configuration of HAProxy, for a test on this machine."""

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
