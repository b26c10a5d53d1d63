"""The values that variables_test.py gives each variable of the platform. ctest takes only the first of each."""

import dataclasses

import world

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBTDCQGbXpxDvlOYcGBRFkBGRS6hHCgAkkIJMxHkqSw"
NEWER_RELEASE = "4600.2.0"  # published after the cluster has started
PROFILE = "operator"
# The account has these before the cluster.
ZONE, BOUNDARY = "example.net", "boundary"
CERTIFICATE = "CERTIFICATE"  # stands for the ARN, which ACM chooses

# The cluster that is edited has all stacks and these values. The others have their defaults.
RUNNING = {
    "etcd_size": "3",
    "domain": '"example.com"',
    "admiral_load_balancers": '["ci"]',
    "apps_repository": '"https://git.example.com/apps"',
    "ssh_public_key": f'"{KEY}U"',
}


@dataclasses.dataclass(frozen=True)
class Edit:
    value: str  # as in cluster.tfvars
    refused: str = ""  # the edit must be refused, with this earlier value in the message
    back_refused: str = ""  # the same for the way back
    after: str = ""  # a value that the variable gets first
    given: tuple[tuple[str, str], ...] = ()  # other variables that get a value first
    loses: str = ""  # a pattern of what the edit is meant to take from running nodes
    back_loses: str = ""  # the same for the way back


def values(*texts: str) -> list[Edit]:
    return [Edit(text) for text in texts]


DISKS = values("{ root = 20, data = 50 }", "{ docker = 30 }")
TYPES = values('"t4g.small"', '"m5.large"', '"t3.medium"')
SWARM_PORTS = r"harbor-etcd lost (tcp|udp) port (2377|7946|9978) "
RIGHTS = r"harbor-\w+ lost permission "
FROM_GITHUB = ("applications", '{ shop = { github = "repo:a/b:pull_request" } }')
MAY_DELETE = ("protect_data", "false")
HTTPS = ("public_https", "true")
IN_ZONE = ("domain", f'"apps.{ZONE}"')

CASES = {
    "admiral_disk_gib": DISKS,
    "admiral_instance_type": TYPES,
    "admiral_load_balancers": [*values('["dockerhub"]', '["ci", "dockerhub"]'), Edit("[]", after='["dockerhub"]')],
    "admiral_size": values("{ min = 2, desired = 2, max = 3 }", "{ max = 4 }"),
    "alarm_emails": values('["ops@example.com", "Night@example.org"]'),
    "allow_ssh_cidr": values('["203.0.113.0/24", "192.0.2.1/32"]', "[]", '["198.51.100.7/32", "10.0.0.0/8"]'),
    "allowed_account_ids": values(f'["{world.ACCOUNT}"]'),
    "applications": [Edit("{ shop = { database = true, bucket = true } }", given=(MAY_DELETE,), back_loses=RIGHTS)],
    "backups": [
        Edit('{ schedule = "30 3 * * 1-5", keep = 3, max_pause = 10 }'),
        Edit("null", given=(MAY_DELETE,), loses=RIGHTS),
    ],
    "apps_branch": values('"release/2"'),
    "apps_repository": values("null", f'"s3://{world.ACCOUNT}-harbor-config/apps/"'),
    "buckets_force_destroy": values("true"),
    "cluster_name": [Edit('"haven"', refused="harbor")],
    "container_network": [Edit("null", loses=SWARM_PORTS), Edit('"10.200.0.0/14"', refused="10.240.0.0/13")],
    "cpu_credits": values('"standard"', '"unlimited"'),
    "deployment_user": values("true"),
    "disk_snapshot_minutes": values("5", "0"),
    "dns_parent_zone": [Edit(f'"{ZONE}"', given=(IN_ZONE,))],
    "dns_zone": [Edit(f'"{ZONE}"', given=(IN_ZONE, HTTPS)), Edit('"external"')],
    "domain": values('"example.org"', "null"),
    "efs_backups": values("false"),
    "etcd_apps": values("true"),
    "etcd_disk_gib": DISKS,
    "etcd_instance_type": TYPES,
    "etcd_size": values("5", "1"),
    "flannel_network": [Edit('"10.1.0.0/16"'), Edit('"10.2.0.0/16"', after='"10.1.0.0/16"', refused="10.1.0.0/16")],
    "github_provider": [
        Edit("true", after="false", given=(FROM_GITHUB,), back_refused="true"),
        Edit("false", given=(FROM_GITHUB,), refused="true"),
    ],
    "https_certificate_arn": [Edit(f'"{CERTIFICATE}"', given=(HTTPS,))],
    "https_idle_timeout": [Edit("300", given=(HTTPS,))],
    "https_records": [Edit('["www.example.com"]', given=(HTTPS,))],
    "image_days": values("0"),
    "image_id": values('"ami-0f1a7ca4000000003"'),
    "internal_domain": [Edit('"haven.internal"', given=(("admiral_load_balancers", '["ci", "dockerhub"]'),))],
    "load_balancer_tls_policy": values('"ELBSecurityPolicy-TLS-1-1-2017-01"', "null"),
    "logs_days": values("30"),
    "more_domains": [Edit(f'{{ "{ZONE}" = "{ZONE}", "eu.example.com" = null }}', given=(HTTPS,))],
    "os": values('"fedora-coreos"'),
    "os_version": values(f'"{NEWER_RELEASE}"'),
    "permissions_boundary": values(f'"arn:aws:iam::{world.ACCOUNT}:policy/{BOUNDARY}"'),
    "profile": values(f'"{PROFILE}"'),
    "optional_stacks": values('["efs"]'),
    "protect_data": values("false"),
    "proxy_image": values('"haproxy:3.2"'),
    "psql_image": values('"postgres:17"'),
    "public_https": values("true"),
    "rds_backup_days": values("1", "35"),
    "rds_deletion_protection": values("false"),
    "rds_engines": [Edit('["postgres"]', given=(("rds_deletion_protection", "false"), MAY_DELETE))],
    "rds_instance_class": values('"db.t3.small"'),
    "rds_multi_az": values("true"),
    "rds_mysql_version": values('"8.0"'),
    "rds_postgres_version": values('"16"', '"18"'),
    "rds_skip_final_snapshot": values("true"),
    "rds_storage_gib": [Edit("30", back_refused="30"), Edit("21", refused="20")],
    "reboot_window": values('"Sun 01:00 2h"', '""'),
    "region": [Edit('"us-east-2"', refused=world.REGION)],
    "ssh_public_key": values(f'"{KEY}A"', "null"),
    "ssh_tunnel": [Edit("true", back_loses="harbor-etcd lost tcp port 22 ")],
    "tags": values('{ Owner = "platform team" }', '{ Name = "mine", Team = "" }'),
    "time_zone": values('"Europe/Berlin"'),
    "topology": values('"private"'),
    "update_channel": values('"beta"', '"lts"'),
    "vpc_cidr": [Edit('"10.20.0.0/16"', refused="10.10.0.0/16"), Edit('"10.10.0.0/17"', refused="10.10.0.0/16")],
    "wide_deploy_roles": [Edit("true", given=(FROM_GITHUB,))],
    "worker_disk_gib": DISKS,
    "worker_instance_type": TYPES,
    "worker_size": [
        *values("{ min = 2, desired = 3, max = 4 }", "{ max = 5, automatic = true }"),
        Edit("{ min = 0, desired = 0, max = 0 }", loses="harbor-worker lost its instance"),
    ],
    "worker_spot": values('{ instance_types = ["t3.medium", "t3a.medium"], on_demand_base = 1 }'),
    "zone_count": [Edit("4"), Edit("2", refused="3")],
}
