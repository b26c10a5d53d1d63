"""A site with uploads: `upload` writes files to a volume, `files` serves them from the same one, and `db` has a row
for each in SQLite, on another volume."""

import pathlib
import shutil
import subprocess
from typing import Any

import public_shop
import swarm

VOLUMES = ("uploads", "db")
PROGRAMS = ("sh", "sleep", "cat", "httpd", "wget", "ls", "sync", "rm")
SCRIPTS = {
    "add": """n=$(cat)
echo $n >/www/uploads/$n && sync /www/uploads/$n /www/uploads && wget -qO- --post-data=$n http://db:8080/cgi-bin/sql""",
    "list": "ls /www/uploads",
    "rows": "wget -qO- http://db:8080/cgi-bin/sql",
    "sql": """[ $REQUEST_METHOD = POST ] && sql="INSERT INTO uploads VALUES ($(cat))" || sql="SELECT n FROM uploads"
sqlite3 -cmd '.timeout 9000' /data/db "CREATE TABLE IF NOT EXISTS uploads (n); $sql" """,
}
CGI = """#!/bin/sh
body=$(%s) || { printf 'Status: 500 Failed\\r\\nContent-Length: 0\\r\\n\\r\\n'; exit; }
printf 'Content-Length: %%s\\r\\n\\r\\n%%s' ${#body} "$body"
"""


def save_image(folder: pathlib.Path) -> pathlib.Path:
    """Writes shop:1 of public_shop, with this site's programs."""
    sqlite = str(shutil.which("sqlite3"))
    libraries = [each for each in subprocess.check_output(["ldd", sqlite], text=True).split() if each[0] == "/"]
    files = {path[1:]: pathlib.Path(path).read_bytes() for path in (sqlite, *libraries)}
    files |= {f"www/cgi-bin/{name}": (CGI % script).encode() for name, script in SCRIPTS.items()}
    return swarm.save_image(folder / "shop.tar", "shop:1", list(PROGRAMS), files | public_shop.FILES)


def compose(is_public: bool) -> dict[str, Any]:
    services = {}
    for name, mount in ("upload", "uploads:/www/uploads"), ("files", "uploads:/www/uploads:ro"), ("db", "db:/data"):
        service = public_shop.compose(1, 1, f"{name}.lab.localhost")["services"]["web"]
        if name == "db" or not is_public:
            del service["deploy"]["labels"], service["healthcheck"]
        services[name] = service | {"volumes": [mount]}
    return {"services": services, "volumes": {name: {} for name in VOLUMES}}
