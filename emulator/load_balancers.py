"""Plays Application Load Balancers in the lab, each with a haproxy on a loopback address: 127.0.0.1 for the first.

Like AWS's, it keeps its connections to the targets alive, and never retries a request. Unlike AWS's, it responds with
503 while no target is healthy, and knows only the default actions of its listeners. NODES/INSTANCE/draining exists
while a deregistered target finishes its requests; the lab delays the instance's lifecycle hook for that long."""

import contextlib
import csv
import itertools
import pathlib
import shutil
import socket
import subprocess
import time
from typing import Any

from moto.acm.models import acm_backends
from moto.cloudwatch.models import cloudwatch_backends
from moto.core import DEFAULT_ACCOUNT_ID
from moto.ec2.models import ec2_backends
from moto.elbv2.models import FakeTargetGroup, elbv2_backends

from .lab_certificates import Authority
from .patching import around
from .volumes import has_ended

SLOTS = 64
UNUSED_SLOTS = {f"slot{number + 1}": {"status": "MAINT", "scur": "0"} for number in range(SLOTS)}
SYNC_INTERVAL = 0.5
METRICS_INTERVAL = 60
COMMON = """\
global
  maxconn 2000
  ssl-default-bind-curves X25519:P-256  # haproxy may choose P-384, which more than doubles the cost of a request
  stats socket unix@control level admin
defaults
  mode http
  balance roundrobin
  retries 0
  http-reuse always
  timeout connect 10s
  timeout client {idle}s
  timeout server {idle}s
"""
BACKEND = """\
backend targets
  acl forwarded req.fhdr(x-forwarded-for) -m found
  http-request set-header X-Forwarded-For "%[req.fhdr(x-forwarded-for)], %[src]" if forwarded
  http-request set-header X-Forwarded-For %[src] unless forwarded
  http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]
  option httpchk GET {group.health_check_path}
  timeout check {group.health_check_timeout_seconds}s
  default-server check port {port} inter {group.health_check_interval_seconds}s
  default-server rise {group.healthy_threshold_count} fall {group.unhealthy_threshold_count}
  server-template slot {slots} 127.0.0.1:{group.port} disabled
"""


def default_action(listener: Any) -> dict[str, Any]:
    action: dict[str, Any] = listener.default_actions[0].data
    return action


def target_group_of(backend: Any, balancer: Any) -> Any:
    """Returns the group that the first forwarding listener names, or None."""
    for action in map(default_action, balancer.listeners.values()):
        named = action.get("ForwardConfig", {}).get("TargetGroups") or [action]
        if action["Type"] == "forward":
            return backend.target_groups.get(named[0]["TargetGroupArn"])
    return None


def deregister_terminated(region: str, group: Any) -> None:
    """moto keeps the targets that an Auto Scaling group has terminated."""
    ec2 = ec2_backends[DEFAULT_ACCOUNT_ID][region]
    instances = [each for each in group.targets if each.startswith("i-")]
    group.deregister_terminated_instances([each for each in instances if has_ended(ec2.get_instance(each))])


class Balancer:
    def __init__(self, folder: pathlib.Path, address: str, nodes: pathlib.Path, authority: Authority) -> None:
        self.folder, self.address, self.nodes, self.authority = folder, address, nodes, authority
        self.process: subprocess.Popen[bytes] | None = None
        self.configuration = ""
        self.slots: dict[str, str] = {}  # by instance
        self.draining: dict[str, float] = {}  # since when, by instance
        self.healthy: set[str] = set()
        self.checked: set[str] = set()  # the targets that have left the state "initial"
        folder.mkdir(parents=True, exist_ok=True)

    def configuration_of(self, region: str, balancer: Any, group: Any) -> str:
        text = COMMON.format(idle=balancer.attrs.get("idle_timeout.timeout_seconds", 60))
        for listener in balancer.listeners.values():
            text += f"frontend port{listener.port}\n  bind {self.address}:{listener.port}"
            if listener.protocol == "HTTPS":
                text += f" ssl crt {self.certificate_file(region, listener.certificate)} ssl-min-ver TLSv1.2"
            is_redirect = default_action(listener)["Type"] == "redirect"
            text += "\n  http-request redirect scheme https code 301\n" if is_redirect else "\n  use_backend targets\n"
        port = group.port if group.health_check_port == "traffic-port" else group.health_check_port
        return text + BACKEND.format(group=group, port=port, slots=SLOTS)

    def certificate_file(self, region: str, arn: str) -> str:
        path = self.folder / f"{arn.rpartition('/')[2]}.pem"
        if not path.exists():
            described = acm_backends[DEFAULT_ACCOUNT_ID][region].get_certificate(arn).describe()["Certificate"]
            path.write_bytes(self.authority.issue(described["SubjectAlternativeNames"]))
        return path.name

    def command(self, line: str) -> str:
        with socket.socket(socket.AF_UNIX) as control, contextlib.chdir(self.folder):  # a socket's path is short
            control.connect("control")
            control.sendall(f"{line}\n".encode())
            return control.makefile().read()

    def stop(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
        for instance in list(self.slots):
            self.forget(instance)
        self.process = None

    def forget(self, instance: str) -> None:
        del self.slots[instance]
        self.draining.pop(instance, None)
        self.healthy.discard(instance)
        (self.nodes / instance / "draining").unlink(missing_ok=True)

    def start(self, configuration: str) -> None:
        self.stop()
        self.configuration = configuration
        (self.folder / "haproxy.cfg").write_text(configuration)
        with (self.folder / "log").open("ab") as log:
            command = ["haproxy", "-db", "-f", "haproxy.cfg"]
            self.process = subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=log)

    def begin_draining(self, group: Any) -> None:
        for instance in self.slots.keys() - group.targets.keys() - self.draining.keys():
            self.draining[instance] = time.monotonic()
            self.command(f"set server targets/{self.slots[instance]} state drain")
            if (self.nodes / instance).is_dir():
                (self.nodes / instance / "draining").touch()

    def sync(self, region: str, balancer: Any, group: Any) -> None:
        if (configuration := self.configuration_of(region, balancer, group)) != self.configuration:
            self.start(configuration)
        rows = csv.DictReader(self.command("show stat targets 4 -1 no-maint").removeprefix("# ").splitlines())
        servers = UNUSED_SLOTS | {row["svname"]: row for row in rows}
        self.healthy = {each for each, slot in self.slots.items() if servers[slot]["status"].startswith("UP")}
        self.checked |= self.healthy
        delay = float(group.attributes["deregistration_delay.timeout_seconds"])
        for instance, since in list(self.draining.items()):
            if servers[self.slots[instance]]["scur"] == "0" or time.monotonic() - since >= delay:
                self.command(f"set server targets/{self.slots[instance]} state maint")
                self.forget(instance)
        for instance in group.targets.keys() - self.slots.keys():
            slot = self.slots[instance] = min(servers.keys() - self.slots.values())
            address = ec2_backends[DEFAULT_ACCOUNT_ID][region].get_instance(instance).private_ip_address
            steps = f"addr {address}", "state drain", "health down", "state ready"
            self.command("; ".join(f"set server targets/{slot} {step}" for step in steps))


class LoadBalancers:
    def __init__(self, nodes: pathlib.Path) -> None:
        self.nodes = nodes
        self.authority = Authority(nodes.parent / "ca.pem")
        self.balancers: dict[str, Balancer] = {}  # by the ARN of the target group
        self.synced = self.measured = 0.0
        self.has_haproxy = bool(shutil.which("haproxy"))

        @around(FakeTargetGroup, "health_for")
        def health_for(original: Any, group: Any, target: dict[str, Any], ec2: Any) -> Any:
            status, balancer = original(group, target, ec2), self.balancers.get(group.arn)
            if status.status == "healthy" and not (balancer and target["Id"] in balancer.healthy):
                is_new = not balancer or target["Id"] not in balancer.checked
                status.status = "initial" if is_new else "unhealthy"
                status.reason = "Elb.InitialHealthChecking" if is_new else "Target.FailedHealthChecks"
                status.description = "Initial health checks in progress" if is_new else "Health checks failed"
            return status

    def add(self, arn: str) -> Balancer:
        used = {each.address for each in self.balancers.values()}
        address = next(each for number in itertools.count(1) if (each := f"127.0.0.{number}") not in used)
        self.balancers[arn] = Balancer(self.nodes.parent / "balancers" / address, address, self.nodes, self.authority)
        return self.balancers[arn]

    def after_request(self) -> None:
        """Starts a drain within the request that caused it, so that the lab never sees the termination first."""
        wanted = {
            group.arn: (region, balancer, group)
            for region, backend in elbv2_backends[DEFAULT_ACCOUNT_ID].items()
            for balancer in backend.load_balancers.values()
            if balancer.type == "application" and (group := target_group_of(backend, balancer))
        }
        for arn in self.balancers.keys() - wanted.keys():
            self.balancers.pop(arn).stop()
        if not wanted or not self.has_haproxy:
            return
        now = time.monotonic()
        is_due, is_measured = now - self.synced >= SYNC_INTERVAL, now - self.measured >= METRICS_INTERVAL
        self.synced, self.measured = now if is_due else self.synced, now if is_measured else self.measured
        for arn, (region, balancer, group) in wanted.items():
            deregister_terminated(region, group)
            played = self.balancers.get(arn) or self.add(arn)
            with contextlib.suppress(FileNotFoundError, ConnectionError):  # haproxy is starting
                played.begin_draining(group)
                if is_due:
                    played.sync(region, balancer, group)
            if is_measured:
                put_healthy_host_count(region, balancer, group, len(played.healthy))


def put_healthy_host_count(region: str, balancer: Any, group: Any, count: int) -> None:
    dimensions = [
        {"Name": "LoadBalancer", "Value": balancer.arn.partition(":loadbalancer/")[2]},
        {"Name": "TargetGroup", "Value": group.arn.rpartition(":")[2]},
    ]
    datum = {"MetricName": "HealthyHostCount", "Dimensions": dimensions, "Value": count}
    cloudwatch_backends[DEFAULT_ACCOUNT_ID][region].put_metric_data("AWS/ApplicationELB", [datum])
