"""The controls with which a test, or a user of the lab, changes how the emulated AWS behaves. Each is an unsigned
POST with its argument in the query or the body. tests/README.md lists them."""

import base64
import pathlib
from collections.abc import Callable

from . import deferred_changes, registry
from .account import Account
from .alarms import Alarms
from .consoles import Consoles
from .databases import Databases
from .health_checks import HealthChecks
from .instance_refreshes import InstanceRefreshes
from .late_answers import LateAnswers
from .launches import Launches
from .load_balancers import LoadBalancers
from .moto_more import publish_image
from .public_dns import PUBLIC_DNS
from .registry_tokens import RegistryTokens
from .running_nodes import RunningNodes
from .spot_shares import SpotShares
from .volumes import Volumes


class Controls:
    def __init__(self, account: Account, late: LateAnswers, nodes: pathlib.Path | None) -> None:
        self.account, self.late = account, late
        self.launches, self.refreshes, self.consoles = Launches(account), InstanceRefreshes(), Consoles(nodes)
        self.nodes, self.health, self.alarms = RunningNodes(), HealthChecks(), Alarms()
        self.shares, self.volumes = SpotShares(self.launches), Volumes(nodes)
        self.balancers = LoadBalancers(nodes) if nodes else None
        self.folder = nodes.parent if nodes else None
        self.databases: Databases | None = None
        self.roots = b""
        self.tokens = RegistryTokens()
        self.tokens.install()
        self.alarms.install()
        self.health.install()
        self.launches.install()
        self.shares.install()
        self.volumes.install()
        self.refreshes.install()
        self.consoles.install()

    def by_path(self) -> dict[str, Callable[[str], object]]:
        return {
            "/new-account": self.new_account,
            "/verify-account": lambda _: setattr(self.account, "pending_verification", False),
            "/refuse-load-balancers": lambda state: setattr(self.account, "refuses_load_balancers", state != "off"),
            "/organization": self.account.organization.set_rules,
            "/public-dns": PUBLIC_DNS.set_records,
            "/rds-roots": self.rds_roots,
            "/maintenance-window": deferred_changes.pass_window,
            "/optimize-storage": deferred_changes.finish_optimizations,
            "/late-answers": lambda state: setattr(self.late, "enabled", state != "off"),
            "/settle": lambda _: self.late.young.clear(),
            "/fail-launches": lambda text: setattr(self.launches, "failure", text or None),
            "/console": self.set_console,
            "/groups": self.launches.list_groups,
            "/status-check": self.health.set_status_check,
            "/seed-zones": lambda seed: setattr(self.launches.zones, "seed", seed),
            "/next-zone": self.launches.zones.force,
            "/full-zones": lambda zones: setattr(self.launches.zones, "full", set(zones.split())),
            "/disks": self.volumes.list_disks,
            "/fail-volume": self.volumes.failed.add,
            "/snapshot-seconds": lambda seconds: setattr(self.volumes, "snapshot_seconds", float(seconds)),
            "/stick-shutdowns": lambda instances: setattr(self.volumes, "stuck", set(instances.split())),
            "/publish-image": publish_image,
            "/watch-nodes": self.nodes.watch,
            "/evaluate-alarms": self.alarms.evaluate,
            "/expire-registry-tokens": self.tokens.expire,
            "/registry-passwords": self.tokens.valid_passwords,
            "/play-applications": self.play_applications,
            "/unconfirmed": lambda addresses: setattr(self.alarms, "unconfirmed", set(addresses.split())),
        }

    def new_account(self, options: str) -> None:
        self.account.make_new("free-plan" in options.split("&"), "pending-verification" in options.split("&"))
        self.late.enabled = True

    def play_applications(self, address: str) -> None:
        if self.folder:
            self.databases = Databases(address)
            registry.start(self.folder / "ecr", address, self.tokens)

    def rds_roots(self, pem: str) -> bytes:
        self.roots = pem.encode() or self.roots
        server = self.databases.server if self.databases else None
        return server.roots() if server and not self.roots else self.roots

    def set_console(self, argument: str) -> None:
        instance, _, output = argument.partition("=")
        self.consoles.written[instance] = base64.b64decode(output)

    def after_request(self) -> None:
        """Lets Auto Scaling, EBS, load balancers and databases react to the changes of a request or a control."""
        self.health.replace()
        self.launches.retry()
        self.shares.replace()
        self.refreshes.advance()
        self.volumes.advance()
        if self.balancers:
            self.balancers.after_request()
        if self.databases:
            self.databases.after_request()
