"""Seeded trees for a role's folder under nodes/. A tree is valid as it is made, and may then get one random edit."""

import json
import random
from typing import Any, NamedTuple

DAEMON_JSON = "files/etc/docker/daemon.json"

COMMANDS = ["/usr/bin/true", "true", "-/usr/bin/true 100%%", "/bin/sh -c 'echo \"%n\"; exit'", "/bin/echo a \\\n  b"]
OPTIONS = ["User=root", "WorkingDirectory=/var", 'Environment=A=1 "B=2 3"', "RestartSec=1min 5s", "PrivateTmp=yes"]
TRIGGERS = ["OnCalendar=daily", "OnCalendar=Mon..Fri *-*-1,15 03:00 UTC", "OnCalendar=*:0/15", "OnBootSec=5min"]
UNIT_LINES = [
    *("ExecStart=/usr/bin/true", "ExecStart=", "ExecStart=bin/app", "ExecStartPre=./app", "ExecStop=/usr/bin/"),
    *("ExecStartPost=/bin/sh -c 'echo", "ExecStartPre=/bin/date +%F", "ExecStart=/bin/true ; /bin/true"),
    *("Type=oneshot", "Type=dbus", "Type=daemon", "Restart=always", "Restart=yes", "RemainAfterExit=sure"),
    *("User=core:docker", "Group=a/b", "WorkingDirectory=app", "EnvironmentFile=app.env", "Environment=A=1 2"),
    *("RestartSec=soon", "KillMode=all", "Description=50%x", "Requires=docker", "After=a.service,b.service"),
    *("OnCalendar=", "OnCalendar=0 3 * * *", "OnCalendar=25:00", "OnCalendar=*:*/5", "Where=/srv/other", "What="),
    *("[Service", "[Service] # the app", "[service]", "[Unit]", "--verbose", "# a comment", "; a comment \\"),
    *("Before=basic.target", "Before=local-fs.target", "ListenStream=", "PathChanged=", "Description=" + "a" * 2100),
]
UNIT_NAMES = ["README.md", "app", "my app.service", "app.Service", "@.service", "a@.mount", "a.scope", "a.service.j2"]
SETTINGS: dict[str, list[Any]] = {
    "debug": [True, False],
    "dns": [["192.0.2.53"], ["2001:db8::53"]],
    "dns-search": [["example.com"]],
    "labels": [["team=a"]],
    "log-level": ["warn", "debug"],
    "log-opts": [{"max-size": "50m", "max-file": "2"}],
    "mtu": [1400],
    "exec-opts": [["native.cgroupdriver=systemd"]],
    "bip": ["172.30.0.1/16"],
    "features": [{"containerd-snapshotter": False}],
    "registry-mirrors": [["https://mirror.example.com"]],
    "insecure-registries": [["registry.example.com:5000", "10.0.0.0/8"]],
    "default-address-pools": [[{"base": "172.31.0.0/16", "size": 24}]],
    "default-ulimits": [{"nofile": {"Name": "nofile", "Soft": 1024, "Hard": 4096}}],
    "default-shm-size": ["128M"],
    "default-cgroupns-mode": ["private"],
    "max-concurrent-downloads": [6],
    "metrics-addr": ["127.0.0.1:9323"],
    "proxies": [{"no-proxy": "example.com"}],
}
OTHER_KEYS = ["selinux-enabled", "hosts", "containerd", "runtimes", "init-path", "graph", "log-opt", "Debug", "tls"]
OTHER_VALUES = [True, "true", "x", "", -1, 1.5, 3, [], ["x"], [1], {}, {"x": 1}, {"x": "y"}, None, "/usr/bin/true"]


class Tree(NamedTuple):
    files: dict[str, str]  # by path in the role's folder
    is_edited: bool


def valid_units(dice: random.Random) -> dict[str, str]:
    service = ["[Unit]", "Description=An app", "After=network.target", "[Service]"]
    service += [dice.choice(["Type=simple", "Type=oneshot", "Restart=always"]), f"ExecStart={dice.choice(COMMANDS)}"]
    service += [*dice.sample(OPTIONS, 2), "[Install]", "WantedBy=multi-user.target"]
    name, text = dice.choice(
        [
            ("app.timer", f"[Timer]\n{dice.choice(TRIGGERS)}"),
            ("app.socket", "[Socket]\nListenStream=/run/app.socket"),
            ("app.path", "[Path]\nPathChanged=/etc/app"),
            ("var-app.mount", "[Mount]\nWhat=tmpfs\nWhere=/var/app\nType=tmpfs"),
            ("app.service.d/10-more.conf", f"[Service]\n{dice.choice(OPTIONS)}"),
        ]
    )
    return {"units/app.service": "\n".join(service) + "\n", f"units/{name}": text + "\n"}


def without_a_character(dice: random.Random, text: str) -> str:
    at = dice.randrange(len(text))
    return text[:at] + text[at + 1 :]


def edit_units(dice: random.Random, files: dict[str, str]) -> None:
    path = dice.choice(sorted(files))
    lines = files[path].splitlines()
    at = dice.randrange(len(lines))
    match dice.choice(["insert", "append", "append", "remove", "typo", "name", "twice"]):
        case "insert":
            lines.insert(at, dice.choice(UNIT_LINES))
        case "append":
            lines.insert(lines.index("[Install]") if "[Install]" in lines else len(lines), dice.choice(UNIT_LINES))
        case "remove":
            del lines[at]
        case "typo":
            lines[at] = without_a_character(dice, lines[at])
        case "name":
            files[f"units/{dice.choice(UNIT_NAMES)}"] = files["units/app.service"]
        case "twice":
            files["files/etc/systemd/system/app.service"] = files["units/app.service"]
    files[path] = "\n".join(lines) + "\n"


def daemon_json(dice: random.Random, is_edited: bool) -> str:
    settings = {key: dice.choice(SETTINGS[key]) for key in dice.sample(sorted(SETTINGS), 4)}
    if is_edited and dice.random() < 0.4:
        return without_a_character(dice, json.dumps(settings, separators=(",", ":")))
    if is_edited:
        settings[dice.choice([*SETTINGS, *OTHER_KEYS])] = dice.choice(OTHER_VALUES)
    return json.dumps(settings, indent=2)


def tree(seed: int) -> Tree:
    dice = random.Random(seed)
    is_edited = dice.random() < 0.8
    if dice.random() < 0.35:
        return Tree({DAEMON_JSON: daemon_json(dice, is_edited)}, is_edited)
    files = valid_units(dice)
    if is_edited:
        edit_units(dice, files)
    return Tree(files, is_edited)
