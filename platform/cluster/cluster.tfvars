# The cluster's values. Every stack reads the ones it declares; stacks/STACK/README.md lists them all, and says
# what a change does to a running cluster: in place, with a roll, or not at all.
# Lists and objects are written as in the examples; what is commented out shows the default.

# ---- Required ----------------------------------------------------------------------------------------------------

# Name: part of every bucket, role and group, so it cannot be changed once the cluster exists.
cluster_name = "@CLUSTER_NAME@"

# Region: where everything is created. It cannot be changed either.
region = "@REGION@"

# Who may ssh to the nodes, and reach the CI server without TLS: your own public address with /32. Nobody while the list is
# empty; to open it, write for example ["203.0.113.7/32"] (https://checkip.amazonaws.com shows your address) and apply.
allow_ssh_cidr = "@ALLOW_SSH_CIDR@"

# Domain of the names inside the VPC. A change renames the databases and load balancers, and needs "terrace certs renew".
internal_domain = "@CLUSTER_NAME@.internal"

# Addresses for the networks of containers, outside of vpc_cidr. null turns "terrace apps" off. The block cannot be changed later.
container_network = "@CONTAINER_NETWORK@"

# Which TLS versions and ciphers load balancers accept: one of AWS's security policies. null uses AWS's default, which still
# accepts TLS 1.0.
load_balancer_tls_policy = "@TLS_POLICY@"

# Whether -auto-approve needs -allow-data-loss to delete or replace a bucket, a database, the file system, etcd's group, the VPC or nodes with volumes.
protect_data = "@PROTECT_DATA@"

# ---- Recommended before production use ----------------------------------------------------------------------------

# The only accounts that may be changed. With credentials of another account nothing is done.
# allowed_account_ids = ["123456789012"]

# Profile of ~/.aws/config to use. Without it credentials come from the environment or the default profile.
# profile = "coreos-cluster"

# The public key that logs in to nodes as core. Without it, the one that "terrace keys create" made; without both, none.
# ssh_public_key = "ssh-ed25519 AAAA... you@example.com"

# Whether "terrace ssh" goes through an EC2 Instance Connect Endpoint. It then needs no allow_ssh_cidr, and works with private nodes.
# ssh_tunnel = false

# ---- The nodes ----------------------------------------------------------------------------------------------------

# AWS's Free plan launches only t3.micro, t3.small, t4g.micro, t4g.small, c7i-flex.large and m7i-flex.large.
# With a Graviton type, such as t4g.small, a group's nodes are arm64, and its containers need images for that.

# Number of etcd members: 1, 3, 5, 7 or 9. With three, one may fail; with one, none.
# etcd_size          = 1
# etcd_instance_type = "t3.micro"
# etcd_disk_gib      = { root = 16, docker = 12, data = 100 }

# Number of workers: minimum, desired and maximum. With automatic = true the cluster changes it as the containers need.
# worker_size          = { min = 1, desired = 1, max = 2 }
# worker_instance_type = "t3.micro"
# worker_disk_gib      = { root = 16, docker = 12, data = 100 }

# Workers as spot instances, the cheapest type that has capacity first; on_demand_base and on_demand_percent keep some on-demand.
# worker_spot = { instance_types = ["c7i-flex.large", "m7i-flex.large"], on_demand_base = 1, on_demand_percent = 0 }

# Admiral: nodes for shared services, and the load balancers that send requests to them (ci, dockerhub).
# admiral_size           = { min = 1, desired = 1, max = 1 }
# admiral_instance_type  = "t3.small"
# admiral_disk_gib       = { root = 16, docker = 12, data = 100 }
# admiral_load_balancers = []

# CPU credits of burstable types such as t3: "unlimited" bills a busy node for its extra CPU time, "standard" slows it down.
# null is the account's default: unlimited for t3.
# cpu_credits = null

# Flatcar Container Linux: stable, beta, alpha or lts; or "fedora-coreos": stable, testing or next. New nodes are launched from one
# image of the channel until it is image_days old; os_version names one of the channel's releases, image_id any image.
# os             = "flatcar"
# update_channel = "stable"
# image_days     = 60
# os_version     = "4230.2.4"
# image_id       = "ami-0123456789abcdef0"

# When nodes reboot into updates, one node of a role at a time, and in which time zone. Empty allows any time.
# reboot_window = "05:30 3h"
# time_zone     = "UTC"

# What nodes keep under /var/lib/apps: a git repository (https, or git@HOST:PATH with the deploy key in the SSM
# parameter /CLUSTER/apps/deploy-key), or an S3 prefix, such as "s3://ACCOUNT-CLUSTER-config/apps/".
# apps_repository = "https://github.com/example/apps"
# apps_branch     = "main"

# Whether etcd nodes also run these applications. Everybody who can change them is then root there, and can read the key of etcd's CA.
# etcd_apps = false

# A network for containers across nodes, by flannel. Applications of "terrace apps" need none.
# flannel_network = "10.1.0.0/16"

# ---- The network --------------------------------------------------------------------------------------------------

# From /16 to /18. Subnets are cut out of it: with the default, etcd lives in 10.10.1.0/24 and workers in 10.10.32.0/19.
# It cannot be changed once nodes run.
# vpc_cidr   = "10.10.0.0/16"
# zone_count = 3

# public: nodes have public addresses. private: they have none, and reach the internet through NAT, which costs by the hour.
# topology = "public"

# Public domain. Without one, names exist only in the VPC, under internal_domain.
# domain = "example.com"

# Whether a load balancer serves the applications that have the label terrace.https. It needs domain, and costs about $27 a month.
# public_https = false

# The HAProxy that the workers then run.
# proxy_image = "public.ecr.aws/docker/library/haproxy:3.2-alpine"

# ---- Applications -------------------------------------------------------------------------------------------------

# Applications that get an AWS role, an image repository and a log group. stacks/applications/README.md explains the keys.
# applications = { shop = { database = true, bucket = true, github = "repo:acme@123/shop@456:ref:refs/heads/main" } }

# An account can have IAM's identity provider for GitHub only once. false uses the one that exists.
# github_provider = true

# The image with which the cluster creates their databases.
# psql_image = "public.ecr.aws/docker/library/postgres:17-alpine"

# ---- Databases ----------------------------------------------------------------------------------------------------

# Which servers run. Each costs about $15 a month.
# rds_engines = ["postgres", "mysql"]

# rds_instance_class = "db.t3.micro"
# rds_storage_gib    = 20
# rds_multi_az       = false

# Days that automated backups are kept. AWS's Free plan allows only 1.
# rds_backup_days = 7

# Major versions of new databases. Existing ones keep theirs.
# rds_postgres_version = "17"
# rds_mysql_version    = "8.4"

# AWS refuses to delete a database while the first is true; a final snapshot stays unless the second is.
# rds_deletion_protection = true
# rds_skip_final_snapshot = false

# Whether AWS Backup saves the shared file system.
# efs_backups = true

# ---- Alarms -------------------------------------------------------------------------------------------------------

# Who gets a mail when etcd loses its quorum, a disk fills up or an application is down. Each address must confirm a first mail.
# alarm_emails = ["ops@example.com"]

# ---- The rest -----------------------------------------------------------------------------------------------------

# Tags for all resources, in addition to Cluster and Stack.
# tags = { Owner = "platform team" }

# Whether destroying the buckets deletes what is in them. Otherwise a bucket that is not empty stays.
# buckets_force_destroy = false

# How long logs are kept, in days.
# logs_days = 365

# An IAM user for deployments from outside of AWS.
# deployment_user = false
