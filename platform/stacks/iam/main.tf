# What nodes may do: a role and an instance profile for each kind of node, with only what it needs.
locals {
  stack = "iam"

  account       = data.aws_caller_identity.current.account_id
  partition     = data.aws_partition.current.partition
  cloudinit_arn = data.terraform_remote_state.s3.outputs.bucket_arns["cloudinit"]
  config_arn    = data.terraform_remote_state.s3.outputs.bucket_arns["config"]
  states_arn    = "arn:${local.partition}:s3:::${local.account}-${var.cluster_name}-states"

  # A bucket's name is free again once the bucket is gone: these permissions apply only while this account owns it.
  own_buckets = { StringEquals = { "aws:ResourceAccount" = local.account } }

  # What is added where nodes run containers.
  has_containers = var.container_network != null
  groups         = "arn:${local.partition}:autoscaling:${var.region}:${local.account}:autoScalingGroup:*:autoScalingGroupName/${var.cluster_name}"
  parameters     = "arn:${local.partition}:ssm:${var.region}:${local.account}:parameter/${var.cluster_name}"

  service_buckets = [for purpose in ["jenkins", "dockerhub"] : data.terraform_remote_state.s3.outputs.bucket_arns[purpose]]

  # Every node reads the configuration and the agent of its role. S3 says that an object is missing, rather than that access is
  # denied, only to callers that may list the bucket. That request names no prefix, hence "IfExists".
  own_configuration = {
    for role in ["etcd", "worker", "admiral"] : role => [
      {
        Sid       = "ReadOwnConfiguration"
        Effect    = "Allow"
        Action    = ["s3:GetObject"]
        Resource  = ["${local.cloudinit_arn}/${role}/*"]
        Condition = local.own_buckets
      },
      {
        Sid      = "SeeWhatIsThere"
        Effect   = "Allow"
        Action   = ["s3:ListBucket"]
        Resource = [local.cloudinit_arn]
        Condition = merge(local.own_buckets, {
          StringLikeIfExists = { "s3:prefix" = ["${role}/*", "etcd/*"] }
        })
      },
    ]
  }

  # Nodes that are not members of etcd ask its members for a certificate, and find them. A node can write its own request
  # only: AWS puts the ids of the role and of the instance for aws:userid.
  client_of_etcd = [
    {
      Sid    = "FindEtcd"
      Effect = "Allow"
      Action = ["s3:GetObject"]
      Resource = [
        "${local.cloudinit_arn}/etcd/initial-cluster",
        "${local.cloudinit_arn}/etcd/certificates/*",
      ]
      Condition = local.own_buckets
    },
    {
      Sid       = "AskForCertificate"
      Effect    = "Allow"
      Action    = ["s3:PutObject"]
      Resource  = ["${local.cloudinit_arn}/etcd/requests/$${aws:userid}"]
      Condition = local.own_buckets
    },
  ]

  # The applications: from the config bucket, or from a repository with its deploy key.
  applications = [
    {
      Sid       = "ReadApplications"
      Effect    = "Allow"
      Action    = ["s3:GetObject"]
      Resource  = ["${local.config_arn}/apps/*"]
      Condition = local.own_buckets
    },
    {
      Sid      = "ListApplications"
      Effect   = "Allow"
      Action   = ["s3:ListBucket"]
      Resource = [local.config_arn]
      Condition = merge(local.own_buckets, {
        StringLikeIfExists = { "s3:prefix" = ["apps/*"] }
      })
    },
    {
      Sid      = "ReadDeployKey"
      Effect   = "Allow"
      Action   = ["ssm:GetParameter"]
      Resource = ["${local.parameters}/apps/deploy-key"]
    },
  ]

  # Members of etcd manage the swarm, and whoever deploys from outside tells them what is to run.
  manages_containers = [
    for statement in [
      {
        Sid      = "ReadSecretsOfApplications"
        Effect   = "Allow"
        Action   = ["ssm:GetParameter", "ssm:GetParameters"]
        Resource = ["${local.parameters}/apps/registries", "${local.parameters}/apps/secrets/*", "${local.parameters}/apps/webhook"]
      },
      {
        Sid      = "FollowTheLoad"
        Effect   = "Allow"
        Action   = ["autoscaling:SetDesiredCapacity", "autoscaling:TerminateInstanceInAutoScalingGroup"]
        Resource = ["${local.groups}-worker"]
      },
    ] : statement if local.has_containers
  ]

  # The swarm's leader keeps the data disks of workers and admiral nodes, snapshots them, and moves them. Only tags confine
  # that: a request needs them on each instance, volume and snapshot that it names, and gives them to what it creates.
  disk_tags = {
    for kind in ["ResourceTag", "RequestTag"] :
    kind => { StringEquals = { "aws:${kind}/Cluster" = var.cluster_name, "aws:${kind}/Role" = ["worker", "admiral"] } }
  }
  all_of_ec2 = "arn:${local.partition}:ec2:${var.region}:*:*" # the ARN of a snapshot has no account

  keeps_disks = [
    for statement in [
      {
        Sid    = "UseOwnDisks"
        Effect = "Allow"
        Action = [
          "ec2:AttachVolume", "ec2:CreateSnapshot", "ec2:CreateVolume", "ec2:DeleteSnapshot", "ec2:DeleteVolume",
          "ec2:DetachVolume", "ec2:ModifyInstanceAttribute",
        ]
        Resource  = [local.all_of_ec2]
        Condition = local.disk_tags.ResourceTag
      },
      # Each names only the new resource. Otherwise the request's tags would do for a foreign source, too.
      {
        Sid       = "CreateOwnSnapshots"
        Effect    = "Allow"
        Action    = ["ec2:CreateSnapshot"]
        Resource  = ["arn:${local.partition}:ec2:*:*:snapshot/*"]
        Condition = local.disk_tags.RequestTag
      },
      {
        Sid       = "CreateOwnDisks"
        Effect    = "Allow"
        Action    = ["ec2:CreateVolume"]
        Resource  = ["arn:${local.partition}:ec2:*:*:volume/*"]
        Condition = local.disk_tags.RequestTag
      },
      {
        Sid       = "TagWhileCreating"
        Effect    = "Allow"
        Action    = ["ec2:CreateTags"]
        Resource  = [local.all_of_ec2]
        Condition = { StringEquals = { "ec2:CreateAction" = ["CreateSnapshot", "CreateVolume"] } }
      },
      # For an account whose default key for EBS is its own. Without these, a new volume vanishes.
      {
        Sid    = "UseKeyOfDisks"
        Effect = "Allow"
        Action = [
          "kms:CreateGrant", "kms:Decrypt", "kms:DescribeKey", "kms:GenerateDataKeyWithoutPlaintext", "kms:ReEncryptFrom",
          "kms:ReEncryptTo",
        ]
        Resource  = ["arn:${local.partition}:kms:*:*:key/*"]
        Condition = { StringEquals = { "kms:ViaService" = "ec2.${var.region}.amazonaws.com" } }
      },
    ] : statement if local.has_containers
  ]

  # A user's inline policies may have 2,048 characters in all, so these statements have no Sid.
  deploys_containers = [
    for statement in [
      # The state of s3 tells whether there is a bucket for the session lock.
      {
        Effect    = "Allow"
        Action    = ["s3:ListBucket"]
        Resource  = [local.cloudinit_arn, local.states_arn]
        Condition = merge(local.own_buckets, { StringLikeIfExists = { "s3:prefix" = ["etcd/apps/*", "s3/terraform.tfstate*"] } })
      },
      # A deployment stops while an operator has locked the cluster. The settings say whether an application is listed.
      {
        Effect    = "Allow"
        Action    = ["s3:GetObject"]
        Resource  = ["${local.config_arn}/session-lock.json", "${local.states_arn}/s3/terraform.tfstate*", "${local.cloudinit_arn}/etcd/settings/*"]
        Condition = local.own_buckets
      },
      # It checks that its secrets exist, and stores those that come from files. It reads the applications' logs.
      {
        Effect   = "Allow"
        Action   = ["ssm:AddTagsToResource", "ssm:GetParameter", "ssm:GetParameters", "ssm:PutParameter", "logs:FilterLogEvents"]
        Resource = ["${local.parameters}/apps/secrets/*", "arn:${local.partition}:logs:${var.region}:${local.account}:log-group:/${var.cluster_name}/apps/*"]
      },
      # It logs in to the registry. It wakes etcd's nodes with a tag, because they poll the bucket rarely while they are idle.
      {
        Effect   = "Allow"
        Action   = ["autoscaling:DescribeAutoScalingGroups", "ecr:GetAuthorizationToken"]
        Resource = ["*"]
      },
      {
        Effect   = "Allow"
        Action   = ["ec2:CreateTags"]
        Resource = ["arn:${local.partition}:ec2:${var.region}:${local.account}:instance/*"]
        Condition = {
          StringEquals                = { "aws:ResourceTag/Cluster" = var.cluster_name, "aws:ResourceTag/Role" = "etcd" }
          "ForAllValues:StringEquals" = { "aws:TagKeys" = ["TerraceWake"] }
        }
      },
    ] : statement if local.has_containers
  ]

  # What nodes of each kind may do, statement by statement.
  permissions = {
    etcd = concat(local.own_configuration["etcd"], local.applications, local.manages_containers, local.keeps_disks, [
      {
        Sid    = "KeepClusterRecords"
        Effect = "Allow"
        Action = ["s3:PutObject", "s3:DeleteObject"]
        Resource = [for name in concat(local.has_containers ? ["apps/*"] : [], [
          "backup.json", "certificates/*", "cluster.json", "events.json", "initial-cluster", "machines.json", "nodes/*",
          "problems/*", "recovery.json", "repairs.json", "requests/*", "snapshots/*", "status.json",
        ]) : "${local.cloudinit_arn}/etcd/${name}"]
        Condition = local.own_buckets
      },
      # The CA that members sign with. Whoever reads it can be a member.
      {
        Sid      = "SignCertificates"
        Effect   = "Allow"
        Action   = ["ssm:GetParameter", "ssm:PutParameter"]
        Resource = ["${local.parameters}/etcd/ca"]
      },
      # Members find each other through the autoscaling group, measure the age of images, and watch alarms and disks. These
      # actions cannot be narrowed.
      {
        Sid    = "FindMembers"
        Effect = "Allow"
        Action = concat([
          "autoscaling:DescribeAutoScalingGroups", "autoscaling:DescribeAutoScalingInstances", "autoscaling:DescribeLifecycleHooks",
          "ec2:DescribeImages", "ec2:DescribeInstances",
        ], local.has_containers ? ["cloudwatch:DescribeAlarms", "ec2:DescribeSnapshots", "ec2:DescribeVolumes"] : [])
        Resource = ["*"]
      },
      {
        Sid      = "LeaveBeforeTermination"
        Effect   = "Allow"
        Action   = ["autoscaling:CompleteLifecycleAction", "autoscaling:RecordLifecycleActionHeartbeat"]
        Resource = [for role in local.has_containers ? ["etcd", "worker", "admiral"] : ["etcd"] : "${local.groups}-${role}"]
      },
      {
        Sid      = "ReplaceFailedNodes"
        Effect   = "Allow"
        Action   = ["autoscaling:SetInstanceHealth"]
        Resource = [for role in ["etcd", "worker", "admiral"] : "${local.groups}-${role}"]
      },
    ])

    worker = concat(local.own_configuration["worker"], local.client_of_etcd, local.applications)

    # The services keep what they have in buckets of their own: CI its backups, the registry its images.
    admiral = concat(local.own_configuration["admiral"], local.client_of_etcd, local.applications, [
      {
        Sid       = "ListServiceBuckets"
        Effect    = "Allow"
        Action    = concat(["s3:ListBucket"], local.has_containers ? ["s3:GetBucketLocation", "s3:ListBucketMultipartUploads"] : [])
        Resource  = local.service_buckets
        Condition = local.own_buckets
      },
      {
        Sid       = "KeepServiceData"
        Effect    = "Allow"
        Action    = concat(["s3:GetObject", "s3:PutObject", "s3:DeleteObject"], local.has_containers ? ["s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"] : [])
        Resource  = [for bucket in local.service_buckets : "${bucket}/*"]
        Condition = local.own_buckets
      },
    ])
  }
}

data "aws_caller_identity" "current" {}

data "aws_partition" "current" {}

data "terraform_remote_state" "s3" {
  backend = "local"

  config = {
    path = "${path.module}/../s3/terraform.tfstate"
  }
}

resource "aws_iam_role" "node" {
  for_each = local.permissions

  name                 = "${var.cluster_name}-${each.key}"
  path                 = "/"
  description          = "What ${each.key} nodes of cluster ${var.cluster_name} may do"
  max_session_duration = 3600
  permissions_boundary = var.permissions_boundary

  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Action    = "sts:AssumeRole"
      Principal = { Service = local.partition == "aws-cn" ? "ec2.amazonaws.com.cn" : "ec2.amazonaws.com" }
    }]
  })
}

resource "aws_iam_role_policy" "node" {
  for_each = local.permissions

  name = "node"
  role = aws_iam_role.node[each.key].id

  # A role's inline policies may have 10,240 characters in all. etcd's need the room for the applications' databases.
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      for statement in each.value : { for key, value in statement : key => value if key != "Sid" || each.key != "etcd" }
    ]
  })
}

resource "aws_iam_instance_profile" "node" {
  for_each = local.permissions

  name = "${var.cluster_name}-${each.key}"
  path = "/"
  role = aws_iam_role.node[each.key].name
}

# A user that deploys applications, such as CI outside of AWS: reads and writes their configuration.
resource "aws_iam_user" "deployment" {
  count = var.deployment_user ? 1 : 0

  name                 = "${var.cluster_name}-deployment"
  path                 = "/"
  force_destroy        = false
  permissions_boundary = var.permissions_boundary
}

resource "aws_iam_user_policy" "deployment" {
  count = var.deployment_user ? 1 : 0

  name = "deployment"
  user = aws_iam_user.deployment[0].name

  # With a long name of the cluster, IAM's limit has no room for the push.
  policy = length(local.deployment_policies.with_push) <= 2048 ? local.deployment_policies.with_push : local.deployment_policies.without_push
}

locals {
  deploys = concat(local.deploys_containers, [
    {
      Effect    = "Allow"
      Action    = ["s3:ListBucket", "s3:GetObject", "s3:PutObject", "s3:DeleteObject"]
      Resource  = concat([local.config_arn, "${local.config_arn}/apps/*"], local.has_containers ? ["${local.cloudinit_arn}/etcd/apps/*"] : [])
      Condition = local.own_buckets
    },
  ])

  pushes_images = [
    for statement in [
      {
        Effect = "Allow"
        Action = [
          "ecr:BatchCheckLayerAvailability", "ecr:BatchGetImage", "ecr:CompleteLayerUpload", "ecr:GetDownloadUrlForLayer",
          "ecr:InitiateLayerUpload", "ecr:PutImage", "ecr:UploadLayerPart",
        ]
        Resource = ["arn:${local.partition}:ecr:${var.region}:${local.account}:repository/${var.cluster_name}/*"]
      },
    ] : statement if local.has_containers
  ]

  deployment_policies = {
    with_push    = jsonencode({ Version = "2012-10-17", Statement = concat(local.deploys, local.pushes_images) })
    without_push = jsonencode({ Version = "2012-10-17", Statement = local.deploys })
  }
}
