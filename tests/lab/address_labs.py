"""Services call each other by their virtual addresses. That needs IPVS, so the nodes are machines under QEMU."""

import concurrent.futures
import json
import pathlib
import shutil
import sys
import tempfile

import lab
import lab_booted
import swarm
import writers_app
from lab_booted import BootedSwarm
from polling import until

SECONDS = 1500  # for software emulation on a busy host
PSQL = f"{writers_app.POSTGRES}/bin/psql -qAt -U postgres"
NGINX = """daemon off; pid /tmp/pid; events {}
http {
  access_log off; client_body_temp_path /tmp; proxy_temp_path /tmp;
  fastcgi_temp_path /tmp; uwsgi_temp_path /tmp; scgi_temp_path /tmp;
  server { listen 8080; location / { proxy_pass http://app:8080; add_header X-Proxy %d; } }
}
"""
PAGE = f"""#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
{PSQL} -h db -c "SELECT 'version $VERSION'"
"""
# A thirtieth of IPVS's 900 seconds, of the keepalive's 300, and of the 75 that Linux leaves after each probe.
IDLE_SECONDS, KEEPALIVE_SECONDS, PROBE_SECONDS = 30, 10, 2
# As `ipvsadm --set` does, with IP_VS_SO_SET_TIMEOUT.
SHORTEN = f"socket(S, 2, 3, 255) && setsockopt(S, 0, 1162, pack(q(iii), {IDLE_SECONDS}, 0, 0)) or die"


def write_project(folder: pathlib.Path, version: int) -> str:
    """Nothing in it is for terrace or for the lab."""
    check = {"interval": "10s", "timeout": "60s", "start_period": "10m"}
    services = {
        "db": {
            "command": ["sh", "/postgres"],
            "volumes": ["data:/data"],
            "healthcheck": {"test": f"{PSQL} -h db -c 'SELECT 1'"} | check,
        },
        "app": {
            "command": ["httpd", "-f", "-p", "8080", "-h", "/www"],
            "environment": {"VERSION": version},
            "volumes": ["./page:/www/cgi-bin/page:ro"],
            "healthcheck": {"test": "wget -qO- http://app:8080/cgi-bin/page"} | check,
            "depends_on": {"db": {"condition": "service_healthy"}},
        },
        "proxy": {
            "command": [shutil.which("nginx"), "-e", "stderr", "-c", "/nginx.conf"],
            "volumes": ["./nginx.conf:/nginx.conf:ro"],
            "ports": ["8080:8080"],
            "depends_on": ["app"],
        },
    }
    folder.mkdir(exist_ok=True)
    compose = {"services": {name: {"image": "writers:1"} | each for name, each in services.items()}}
    (folder / "compose.yaml").write_text(json.dumps(compose | {"volumes": {"data": {}}}))
    (folder / "nginx.conf").write_text(NGINX % version)
    (folder / "page").write_text(PAGE)
    (folder / "page").chmod(0o755)
    return str(folder)


class VirtualAddresses(lab.LabCase):
    def in_task(self, service: str, script: str) -> str:
        task = f"$(docker ps -qf name=shop_{service})"
        return self.lab.run("exec", "-node=worker-1", "sh", "-c", f'docker exec {task} sh -c "$0"', script, expect=None)

    def until_version(self, url: str, version: int) -> None:
        def is_served() -> bool:
            said = self.lab.run("exec", "curl", "-sim30", url, expect=None)
            return f"X-Proxy: {version}" in said and f"version {version}" in said

        until(f"version {version} answers", is_served, SECONDS)

    def test_nginx_an_application_and_postgresql(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        image = writers_app.save_image(folder / "image.tar", str(shutil.which("nginx")))
        self.lab = one = BootedSwarm("-machines", "-size=1", "-workers=1", f"-preload={image}")
        self.addCleanup(one.close)
        print("Docker", one.sh("worker-1", "docker version --format={{.Server.Version}}"), flush=True)
        one.run("exec", "terrace", "apps", "deploy", "-timeout=25m", write_project(folder / "shop", 1))
        url = f"http://{one.all_nodes()['worker-1']['address']}:8080/cgi-bin/page"
        self.until_version(url, 1)

        database = one.sh("worker-1", "docker ps -qf name=shop_db")
        client = swarm.CLIENT.replace("http://127.0.0.1:8080/etc/answer", url).replace("0.2", "2")
        one.start_asking("client", sys.executable, "-c", client)
        print(one.run("exec", "terrace", "apps", "deploy", "-timeout=25m", write_project(folder / "shop", 2)))
        self.until_version(url, 2)
        answered, lost = one.answers()
        # As under Compose, each old task stops before the new one starts.
        print(f"Both changed: {answered + len(lost)} requests, {len(lost)} lost", flush=True)
        self.assertEqual(one.sh("worker-1", "docker ps -qf name=shop_db"), database)
        self.assertNotIn("Failed", one.sh("etcd-1", "docker service ps shop_proxy"))
        self.an_idle_connection_survives()

    def an_idle_connection_survives(self) -> None:
        setting = "/proc/sys/net/ipv4/tcp_keepalive_time"
        self.assertEqual([self.in_task(each, f"cat {setting}") for each in ("app", "db")], ["300\n", "300\n"])
        self.lab.sh(
            "worker-1",
            f"set -e; for each in /run/docker/netns/lb_*; do nsenter --net=$each perl -e '{SHORTEN}'; done; "
            "for each in $(docker ps -qf name=shop_ | xargs docker inspect --format={{.State.Pid}}); do "
            f"nsenter --target=$each --net sh -c 'echo {KEEPALIVE_SECONDS} >{setting}; "
            f"echo {PROBE_SECONDS} >/proc/sys/net/ipv4/tcp_keepalive_intvl'; done",
        )
        query = f"timeout {5 * IDLE_SECONDS} {PSQL} -c 'SELECT 42, pg_sleep({2 * IDLE_SECONDS})' "
        as_linux = "\"host=db keepalives_idle=7200 options='-c tcp_keepalives_idle=7200'\""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            kept, forgotten = pool.map(lambda each: self.in_task("app", query + each), ["host=db", as_linux])
        print(f"An idle connection, with the keepalive: {kept!r}. With Linux's default: {forgotten!r}", flush=True)
        self.assertIn("42|", kept)
        self.assertNotIn("42|", forgotten)


if __name__ == "__main__":
    lab_booted.main()
