"""The drill's two applications. notes is Django with PostgreSQL, a WebSocket server, a schedule, and Redis on a local
volume. shop is not listed. It has a web server without a health check, and uploads: a writer and a reader on one
volume, and a database on another."""

import pathlib
from typing import Any

import notes_app
import public_shop
import swarm
import uploads_site
from starter_shop import REGISTRY

Compose = dict[str, Any]
IMAGE = f"{REGISTRY}/lab/notes:1"
PACKAGES = (*notes_app.PACKAGES, "python3-redis", "python3-websockets", "redis-server")
WEB = """case $$(busybox cat /run/secrets/key) in bad*) echo wrong key; exit 3;; esac
exec gunicorn --bind=0.0.0.0:8000 --threads=8 --graceful-timeout=60 notes.wsgi"""
# Signs the volume each second. Like a large database, it needs time to stop.
STORE = """while :; do echo $$HOSTNAME >>/data/writers; busybox sleep 1; done &
redis-server --dir /data --appendonly yes --appendfsync always --protected-mode no &
trap 'kill $$!; busybox sleep 6; exit' TERM; wait $$!"""
BROKEN_WEB = {
    "crashes": {"command": ["python3", "-c", "import payments"]},
    "is unhealthy": {"healthcheck": {"test": ["CMD", "busybox", "false"], "interval": "2s"}},
    "lacks its image": {"image": f"{REGISTRY}/lab/notes:none"},
    "runs out of memory": {"mem_limit": "12m"},
}


def push(lab: swarm.Swarm) -> None:
    folder = pathlib.Path(__file__).with_name("app")
    files = {"notes/urls.py": (folder / "urls.py").read_text(), "live.py": (folder / "live.py").read_text()}
    notes_app.push(lab, "1", files, PACKAGES)


def public(host: str, port: int, check: list[str]) -> Compose:
    return {
        "healthcheck": {"test": ["CMD", *check]} | public_shop.check_times(),
        "deploy": {"replicas": 2, "labels": {"terrace.https": f"{host}.lab.localhost:{port}"}},
    }


def notes(version: str, broken: str = "") -> Compose:
    django = {"image": IMAGE, "environment": {"VERSION": version}, "secrets": ["database_url", "key"]}
    migrate = ["busybox", "false"] if broken == "fails its migration" else ["python3", "-m", "django", "migrate"]
    web = public("notes", 8000, ["wget", "-qO-", "http://127.0.0.1:8000/health"]) | {
        "command": ["busybox", "sh", "-c", WEB],
        "depends_on": {"migrate": {"condition": "service_completed_successfully"}},
    }
    services = {
        "web": django | web | BROKEN_WEB.get(broken, {}),
        "migrate": django | {"command": migrate},
        "live": {"image": IMAGE, "command": ["python3", "live.py"]}
        | public("live", 8001, ["busybox", "grep", "-q", ":1F41 ", "/proc/net/tcp"]),
        "tick": {
            "image": IMAGE,
            "command": ["busybox", "true"],
            "deploy": {"labels": {"terrace.schedule": "* * * * *"}},
        },
        "store": {
            "image": IMAGE,
            "command": ["busybox", "sh", "-c", STORE],
            "volumes": ["data:/data"],
            "deploy": {"endpoint_mode": "dnsrr", "update_config": {"monitor": "5s"}},
        },
    }
    secrets = {key: {"external": True} for key in ("database_url", "key")}
    return {"services": services, "secrets": secrets, "volumes": {"data": {}}}


def shop(version: str, broken: str = "") -> Compose:
    """Its only way to break is an image of the cluster's registry, for which it has no login."""
    compose = uploads_site.compose(is_public=True)
    compose["services"] |= public_shop.compose(int(version))["services"]
    del compose["services"]["web"]["healthcheck"]
    if broken:
        compose["services"]["web"]["image"] = f"{REGISTRY}/lab/notes:private"
    return compose
