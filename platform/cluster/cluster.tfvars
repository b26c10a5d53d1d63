# The cluster's settings. A cluster consists of stacks: the Terraform configurations in stacks/, each with its own
# state. All stacks read this file. A setting that is commented out shows its default, or an example if it is off or
# empty by default. stacks/STACK/README.md describes each variable, and whether a change applies in place, needs a roll
# ("terrace roll" replaces the nodes), or is refused.

# ---- Main settings -------------------------------------------------------------------------------------------------

# The name is part of the names of buckets, roles and groups. A plan refuses a change once the cluster exists.
cluster_name = "@CLUSTER_NAME@"

# The AWS region. A plan refuses a change once the cluster exists.
region = "@REGION@"

# CIDR blocks that may connect to the nodes by SSH, and to the CI server by plain HTTP. An empty list allows nobody.
# Use your public IP address (see https://checkip.amazonaws.com) with /32, such as ["203.0.113.7/32"].
allow_ssh_cidr = "@ALLOW_SSH_CIDR@"

# The private DNS domain inside the VPC. A change gives the databases and load balancers new DNS names. After a change,
# run "terrace certs renew".
internal_domain = "@CLUSTER_NAME@.internal"

# The CIDR block for container networks. It must not overlap vpc_cidr, and cannot be changed to another block later.
# null disables "terrace apps".
container_network = "@CONTAINER_NETWORK@"

# The AWS security policy that sets the TLS versions and ciphers of the load balancers ci and dockerhub. null uses
# AWS's default, which still accepts TLS 1.0.
load_balancer_tls_policy = "@TLS_POLICY@"

# If true, -auto-approve and saved plans also need -allow-data-loss to delete or replace data, such as a bucket, a
# database, the file system, etcd's Auto Scaling group, or nodes with volumes. "down" and "destroy" do not.
protect_data = "@PROTECT_DATA@"

# Backups of the applications' volumes, databases, versions and secrets. They also let volumes move with a roll.
# To keep them in another region, add region = "us-east-2"; that cannot be changed later. schedule = "off" stops taking
# them, and null deletes their bucket. An example is { schedule = "0 3 * * *", keep = 14 }.
backups = "@BACKUPS@"

# With a list, "terrace up" creates only the stacks that these values need, and those named here: admiral, cloudtrail,
# efs, elb-ci or elb-dockerhub. It also creates the SSH key and the certificates. With null, it creates all stacks.
# optional_stacks = null

# ---- Recommended before production use ----------------------------------------------------------------------------

# The AWS accounts that terrace may change. With credentials of any other account, terrace changes nothing.
# allowed_account_ids = ["123456789012"]

# The profile in ~/.aws/config. By default, credentials come from the environment or the default profile.
# profile = "coreos-cluster"

# The SSH public key for the user "core" on the nodes. The default is the key from "terrace keys create", if it exists.
# ssh_public_key = "ssh-ed25519 AAAA... you@example.com"

# If true, "terrace ssh" connects through an EC2 Instance Connect Endpoint. That works with private nodes, and without
# allow_ssh_cidr.
# ssh_tunnel = false

# ---- The nodes ----------------------------------------------------------------------------------------------------

# AWS's Free plan launches only t3.micro, t3.small, t4g.micro, t4g.small, c7i-flex.large and m7i-flex.large.
# With a Graviton type, such as t4g.small, the nodes are arm64 and their containers need arm64 images.

# Number of etcd members: 1, 3, 5, 7 or 9. Three members survive the failure of one. A single member survives none.
# etcd_size          = 1
# etcd_instance_type = "t3.micro"
# etcd_disk_gib      = { root = 16, docker = 12, data = 100 }

# Number of workers, the nodes that run your containers. Add automatic = true to scale between min and max as the
# containers need.
# worker_size          = { min = 1, desired = 1, max = 2 }
# worker_instance_type = "t3.micro"
# The disks of the system, of images and containers, and of volumes.
# worker_disk_gib      = { root = 16, docker = 12, data = 100 }

# Runs workers as Spot Instances, preferring the cheapest type that has capacity. The first on_demand_base workers are
# On-Demand Instances, and so are on_demand_percent percent of the others. If those numbers change, AWS replaces workers.
# worker_spot = { instance_types = ["c7i-flex.large", "m7i-flex.large"], on_demand_base = 1, on_demand_percent = 0 }

# Minutes between the snapshots of each data disk that holds volumes. If a zone is lost, so are the writes since the
# last one. 0 takes no regular snapshots.
# disk_snapshot_minutes = 15

# Admiral nodes are an optional group for shared services, such as CI, a private registry and monitoring.
# admiral_load_balancers lists the load balancers in front of them: "ci", "dockerhub" or both.
# admiral_size           = { min = 1, desired = 1, max = 1 }
# admiral_instance_type  = "t3.small"
# admiral_disk_gib       = { root = 16, docker = 12, data = 100 }
# admiral_load_balancers = []

# CPU credits of burstable types such as t3. "unlimited" bills a busy node for its extra CPU time, and "standard"
# throttles the node. null uses the account's default, which is unlimited for t3.
# cpu_credits = null

# The operating system: "flatcar" (channels stable, beta, alpha, lts) or "fedora-coreos" (stable, testing, next).
# New nodes use the same AMI until it is image_days old. The next "terrace up" then selects the channel's newest AMI.
# os_version pins a release of the channel: new nodes start from it, and no node updates itself. image_id pins any AMI
# for new nodes, which still update themselves. A pin expires with its AMI: Flatcar withdraws one after nine months.
# os             = "flatcar"
# update_channel = "stable"
# image_days     = 60
# os_version     = "4757.2.4"
# image_id       = "ami-0123456789abcdef0"

# When nodes may reboot to install updates: a start time and a duration. "" allows any time. The nodes of a group
# reboot one at a time.
# reboot_window = "05:30 3h"
# time_zone     = "UTC"

# A git repository or an S3 prefix that nodes copy to /var/lib/apps. "terrace apps" does not need it. Use an https URL,
# git@HOST:PATH with a deploy key in the SSM parameter /CLUSTER/apps/deploy-key, or "s3://ACCOUNT-CLUSTER-config/apps/".
# apps_repository = "https://github.com/example/apps"
# apps_branch     = "main"

# If true, etcd nodes also run the scripts of apps_repository. Anyone who can change the repository is then root on
# those nodes, and can read the private key of etcd's CA.
# etcd_apps = false

# The CIDR block of a flannel network, which connects containers across nodes. "terrace apps" does not need it.
# flannel_network = "10.1.0.0/16"

# ---- The network --------------------------------------------------------------------------------------------------

# The VPC's CIDR block, from /16 to /18, and the number of Availability Zones. With the default block, etcd's subnets
# are in 10.10.1.0/24 and the workers' in 10.10.32.0/19. vpc_cidr cannot be changed once nodes run.
# vpc_cidr   = "10.10.0.0/16"
# zone_count = 3

# "public" gives nodes public IP addresses. With "private", nodes reach the internet through a NAT gateway, which AWS
# bills by the hour.
# topology = "public"

# The ARN of a policy that limits the cluster's IAM roles and users, if the account requires one.
# permissions_boundary = null

# The public DNS domain. Without it, DNS names exist only in the VPC, under internal_domain.
# domain = "example.com"

# The cluster creates a zone for the domain. If the domain is in use, name its Route 53 zone instead, or "external".
# dns_zone = "example.com"

# For a subdomain with a zone of its own: the Route 53 zone in which the cluster delegates it.
# dns_parent_zone = null

# If true, a public load balancer serves the applications that have the label terrace.https. This needs domain, and
# costs about $27 a month.
# public_https = false

# Further domains with their zones, the names that point to the load balancer, a certificate of your own, and the
# seconds for which a connection may be quiet. stacks/https/README.md explains them.
# more_domains          = { "example.org" = "external" }
# https_records         = ["*.example.com"]
# https_certificate_arn = null
# https_idle_timeout    = 60

# The HAProxy image that workers run with public_https.
# proxy_image = "public.ecr.aws/docker/library/haproxy:3.2-alpine"

# ---- Applications -------------------------------------------------------------------------------------------------

# Each application listed here gets an IAM role, an ECR repository and a log group. stacks/applications/README.md
# explains the attributes.
# applications = { shop = { database = true, bucket = true, github = "repo:acme@123/shop@456:ref:refs/heads/main" } }

# An AWS account can have only one IAM identity provider for GitHub. Set this to false if yours already has one.
# github_provider = true

# CI jobs with terrace 0.1.0 need deploy roles that may list the names of all objects in two buckets.
# wide_deploy_roles = false

# The image with psql that the cluster runs to create the applications' databases.
# psql_image = "public.ecr.aws/docker/library/postgres:17-alpine"

# ---- Databases ----------------------------------------------------------------------------------------------------

# The RDS database servers to create. Each costs about $15 a month.
# rds_engines = ["postgres", "mysql"]

# rds_instance_class = "db.t3.micro"
# rds_storage_gib    = 20
# rds_multi_az       = false

# Days that automated backups are kept. AWS's Free plan allows only 1.
# rds_backup_days = 7

# Major versions for new servers. An existing server keeps its version.
# rds_postgres_version = "17"
# rds_mysql_version    = "8.4"

# With deletion protection, AWS refuses to delete a server. Deleting a server leaves a final snapshot, unless
# rds_skip_final_snapshot is true.
# rds_deletion_protection = true
# rds_skip_final_snapshot = false

# Whether AWS Backup backs up the shared EFS file system daily.
# efs_backups = true

# ---- Alarms -------------------------------------------------------------------------------------------------------

# Addresses that get an email when etcd loses its quorum, a disk fills up or an application is down. Each recipient
# must confirm the subscription in an email from AWS.
# alarm_emails = ["ops@example.com"]

# ---- Other settings ------------------------------------------------------------------------------------------------

# Tags for all resources, in addition to Cluster and Stack.
# tags = { Owner = "platform team" }

# If true, destroying a bucket also deletes its objects. If false, "terrace up" refuses to delete a bucket that is not
# empty, and "terrace down" asks a second question or needs -force.
# buckets_force_destroy = false

# How long logs are kept, in days.
# logs_days = 365

# Whether to create an IAM user for deployments from outside AWS.
# deployment_user = false
