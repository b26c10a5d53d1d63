"""Trees for a role's folder under nodes/, which set something in each way that the nodes' programs would obey."""

import json
from collections.abc import Iterator
from typing import Any, NamedTuple

from node_trees import DAEMON_JSON

DOCKERD = "[Service]\nExecStart=\nExecStart=/usr/bin/dockerd -H fd://"
DROP_IN = "units/docker.service.d/50-mine.conf"
SYSTEMD = "files/etc/systemd"
UPDATE_CONF = "files/etc/flatcar/update.conf"
ZINCATI = "files/etc/zincati/config.d"
PLATFORM = {"features": {"containerd-snapshotter": False}, "log-opts": {"max-size": "10m"}}


class Case(NamedTuple):
    refused: str  # a name that the error has; empty if the tree passes
    files: dict[str, str]


# The refused name, a key of daemon.json, and the same as a flag.
DOCKER: list[tuple[str, dict[str, Any], str]] = [
    ("data-root", {"data-root": "/var/docker"}, "--data-root /var/docker"),
    ("storage-driver", {"storage-driver": "devicemapper"}, "-s devicemapper"),
    ("storage-opts", {"storage-opts": ["overlay2.size=1G"]}, "--storage-opt=overlay2.size=1G"),
    ("iptables", {"iptables": False}, "--iptables=0"),
    ("ip-masq", {"ip-masq": False}, "--ip-masq=false"),
    ("log-driver", {"log-driver": "none"}, "--log-driver=none"),
    ("userns-remap", {"userns-remap": "default"}, "--userns-remap=default"),
    ("", {"data-root": "/var/lib/docker/"}, "--data-root=/var/lib/docker"),
    ("", {"storage-driver": "overlay2", "iptables": True}, "-soverlay2 --iptables"),
    ("", {"dns": ["192.0.2.1", "192.0.2.2"]}, "--dns 192.0.2.1,192.0.2.2"),
    ("", {"runtimes": {"a": {"path": "/a"}}, "default-runtime": "a"}, "--add-runtime a=/a --default-runtime=a"),
]
OF_ALL = [
    Case("containerd-snapshotter", {DAEMON_JSON: '{"features": {"containerd-snapshotter": true}}'}),
    Case("max-size", {DAEMON_JSON: '{"log-opts": {"max-size": "-1"}}'}),
    Case("max-size", {DAEMON_JSON: '{"log-opts": null}'}),
    Case("cache-disabled", {DAEMON_JSON: '{"log-driver": "syslog", "log-opts": {"cache-disabled": "true"}}'}),
    Case("", {DAEMON_JSON: '{"log-driver": "journald"}'}),
    Case("max-size", {DAEMON_JSON: '{"log-opts": {"max-size": "0"}}'}),
    Case("max-file", {DAEMON_JSON: '{"log-opts": {"max-file": "1", "compress": "true"}}'}),
    Case("max-file", {DAEMON_JSON: '{"log-driver": "local", "log-opts": {"max-file": "1"}}'}),
    Case("", {DAEMON_JSON: '{"log-driver": "local", "log-opts": {"max-file": "1", "compress": "false"}}'}),
    Case("", {DAEMON_JSON: '{"log-opts": {"max-file": "1", "max-size": "0.5g"}}'}),
    Case("gelf-address", {DAEMON_JSON: '{"log-driver": "gelf"}'}),
    Case("awslogs-group", {DAEMON_JSON: '{"log-driver": "awslogs"}'}),
    Case("splunk-token", {DAEMON_JSON: '{"log-driver": "splunk", "log-opts": {"splunk-url": "https://example.com"}}'}),
    Case("", {DAEMON_JSON: '{"log-driver": "gelf", "log-opts": {"gelf-address": "udp://192.0.2.1:12201"}}'}),
    Case("ListenStream", {"units/docker.socket.d/a.conf": "[Socket]\nListenStream=\nListenStream=127.0.0.1:2375\n"}),
    Case("ListenStream", {"units/docker.socket": "[Socket]\nListenStream=2375\n"}),
    Case("", {"units/docker.socket.d/a.conf": "[Socket]\nListenStream=127.0.0.1:2375\n"}),
    Case("", {DAEMON_JSON: '{"runtimes": {"a": {"path": "/a"}}}', DROP_IN: f"{DOCKERD} --add-runtime=b=/b\n"}),
    Case("--log-opt", {DROP_IN: f"{DOCKERD} --log-opt max-size=1m\n"}),
    Case("graph", {DROP_IN: f"{DOCKERD} --graph=/var/docker\n"}),
    Case("registry-mirrors", {DROP_IN: f"{DOCKERD} --registry-mirrors=https://mirror.example.com\n"}),
    Case("hosts", {DROP_IN: "[Service]\nExecStart=\nExecStart=/usr/bin/dockerd -H tcp://127.0.0.1:2375\n"}),
    Case("storage-driver", {DROP_IN: "[Service]\nEnvironment=DOCKER_DRIVER=vfs\n"}),
    Case("data-root", {DROP_IN: f"{DOCKERD} --data-root=$${{TOP}}/docker\nEnvironment=TOP=/var\n"}),
    Case("", {DROP_IN: f"{DOCKERD} --data-root=$${{TOP}}/docker\nEnvironment=TOP=/var/lib\n"}),
    Case("ip_forward", {"files/etc/sysctl.d/90-hardening.conf": "net.ipv4.ip_forward = 0\n"}),
    Case("masked", {f"{SYSTEMD}/system/containerd.service": ""}),
    Case("masked", {f"{SYSTEMD}/system.control/var-lib-docker.mount": ""}),
    Case("disabled", {"units/terraced.service": "[Service]\nExecStart=/usr/bin/true\n"}),
    Case("its mount", {"units/docker.service.d/10-own-disk.conf": "[Service]\nNice=1\n"}),
    Case("", {"units/docker.service.d/10-own-disk.conf": "[Unit]\nRequires=var-lib-docker.mount\n"}),
    Case("What", {"units/var-lib-.mount.d/a.conf": "[Mount]\nWhat=tmpfs\n"}),
    Case("Options", {"units/mount.d/a.conf": "[Mount]\nOptions=nodev,noexec\n"}),
    Case("", {"units/var-lib-docker.mount.d/a.conf": "[Mount]\nOptions=noatime,errors=remount-ro\n"}),
    Case("", {"units/mount.d/a.conf": "[Mount]\nWhat=tmpfs\n", "units/var-.mount.d/a.conf": "[Mount]\n"}),
]
OF_FLATCAR = [
    Case("REBOOT_STRATEGY", {UPDATE_CONF: "SERVER=https://updates.example.com/\n"}),
    Case("REBOOT_STRATEGY", {UPDATE_CONF: "REBOOT_STRATEGY=off\nREBOOT_STRATEGY=reboot\n"}),
    Case("REBOOT_STRATEGY", {UPDATE_CONF: "export REBOOT_STRATEGY=off\n"}),
    Case("", {UPDATE_CONF: '# ours\r\nREBOOT_STRATEGY = "off"\r\n'}),
    Case("", {UPDATE_CONF: "GROUP=a\n", f"{SYSTEMD}/system/locksmithd.service": ""}),
    Case("", {UPDATE_CONF: "A=a\n", "units/locksmithd.service.d/a.conf": "[Service]\nEnvironment=REBOOT_STRATEGY=off"}),
    Case(
        "REBOOT_STRATEGY",
        {"units/service.d/a.conf": "[Service]\nEnvironmentFile=/etc/a\n", "files/etc/a": "REBOOT_STRATEGY=reboot\n"},
    ),
]
OF_FEDORA_COREOS = [
    Case("strategy", {f"{ZINCATI}/90-mine.toml": '[updates]\nstrategy = "immediate"\n'}),
    Case("strategy", {f"{ZINCATI}/90-mine.toml": "updates.'strategy' = 'periodic' # at night\n"}),
    Case("base_url", {f"{ZINCATI}/90-mine.toml": 'updates = { fleet_lock = { base_url = "http://example.com/" } }\n'}),
    Case("strategy", {f"{ZINCATI}/55-terrace.toml": '[updates.fleet_lock]\nbase_url = "http://127.0.0.1:9977/"\n'}),
    Case("quotes", {f"{ZINCATI}/90-mine.toml": '[identity]\nrollout_wariness = "0.5"\n'}),
    Case("", {f"{ZINCATI}/90-mine.toml": "[identity]\nrollout_wariness = 0.5\n"}),
    Case("TOML", {f"{ZINCATI}/90-mine.toml": "[identity]\ngroup = workers\n"}),
    Case("strategy", {f"{ZINCATI}/90-mine.toml": '[updates]\n"\\u0073trategy" = "immediate"\n'}),
    Case("TOML", {f"{ZINCATI}/90-mine.toml": "[identity]\nrollout_wariness = 0.5.1\n"}),
    Case("", {f"{ZINCATI}/90-mine.toml": "a." * 8000 + "a = 1\n"}),
    Case("KiB", {f"{ZINCATI}/90-mine.toml": "a." * 9000 + "a = 1\n"}),
    Case("", {f"{ZINCATI}/50-mine.toml": '[updates]\nstrategy = "immediate"\n'}),
    Case("", {f"{ZINCATI}/90-mine.toml": '[updates]\nstrategy = "immediate"\nenabled = false\n'}),
    Case("", {f"{ZINCATI}/90-mine.toml": '[[updates.periodic.window]]\ndays = [\n"Sat", # a\n"Sun",\n]\n' * 2}),
    Case("iptables", {"files/usr/local/lib/systemd/system/docker.service.d/a.conf": f"{DOCKERD} --iptables=false\n"}),
]


def ways_to_set(settings: dict[str, Any], flags: str, system: str) -> Iterator[dict[str, str]]:
    yield {DAEMON_JSON: json.dumps(settings)}
    yield {DROP_IN: f"{DOCKERD} --config-file /opt/a.json\n", "files/opt/a.json": json.dumps(PLATFORM | settings)}
    yield {DROP_IN: f"{DOCKERD} \\\n  {flags}\n"}
    yield {"units/docker.service": f"{DOCKERD} {flags}\n"}
    yield {f"{SYSTEMD}/system.control/docker.service.d/a.conf": f"{DOCKERD} {flags}\n"}
    yield {DROP_IN: f"{DOCKERD} $MORE\nEnvironmentFile=-/etc/a/*.env\n", "files/etc/a/b.env": f"MORE='{flags}'\n"}
    if system == "flatcar":
        yield {"units/service.d/a.conf": f'[Service]\nEnvironment="DOCKER_OPT_IPMASQ={flags}"\n'}
        yield {f"{SYSTEMD}/system.conf.d/a.conf": f'[Manager]\nDefaultEnvironment="DOCKER_OPTS={flags}"\n'}


def cases(system: str) -> list[Case]:
    of_docker = [Case(name, files) for name, keys, flags in DOCKER for files in ways_to_set(keys, flags, system)]
    return of_docker + OF_ALL + (OF_FLATCAR if system == "flatcar" else OF_FEDORA_COREOS)
