# What nodes may do for listed applications. A role's inline policies may have 10,240 characters in all, so these use
# patterns where they can.
locals {
  hosts = ["worker", "admiral"] # the nodes that run tasks

  database_arn = "${local.arns.rds}:db:${local.database}"

  keeps_databases = [
    for statement in [
      {
        Sid      = "FindDatabase"
        Effect   = "Allow"
        Action   = ["rds:DescribeDBInstances"]
        Resource = [local.database_arn]
      },
      # RDS names the secret, and tags it with its database.
      {
        Sid       = "ReadAdministratorsPassword"
        Effect    = "Allow"
        Action    = ["secretsmanager:GetSecretValue"]
        Resource  = ["${local.arns.secretsmanager}:secret:rds!db-*"]
        Condition = { StringEquals = { "aws:ResourceTag/aws:rds:primaryDBInstanceArn" = local.database_arn } }
      },
      # The wildcards save room. A role writes parameters only in its own account, where no other cluster has this name.
      {
        Sid      = "StoreDatabaseUrls"
        Effect   = "Allow"
        Action   = ["ssm:AddTagsToResource", "ssm:DeleteParameter", "ssm:PutParameter"]
        Resource = [for name in local.with_database : "arn:${local.partition}:ssm:*:*:parameter/${var.cluster_name}/apps/secrets/${name}/database_url"]
      },
    ] : statement if length(local.with_database) > 0
  ]
}

# Measures etcd's inline policies for the validation of `applications`, which must work before the role exists. Only
# StoreDatabaseUrls grows with the list. Change these numbers whenever a policy of etcd's role changes.
locals {
  partition_length = length(
    startswith(var.region, "cn-") ? "aws-cn" : startswith(var.region, "us-gov-") ? "aws-us-gov" : "aws"
  )

  # The policies of the stacks iam, applications and alarms, without the ARNs of StoreDatabaseUrls.
  etcd_policies_length = sum([
    5418 + 36 * length(var.cluster_name) + 19 * length(var.region) + 39 * local.partition_length,
    length(var.alarm_emails) > 0 ? 172 : 0,
    var.backups == null ? 0 : 703 + 6 * length(var.cluster_name) + 2 * length(var.region) + 6 * local.partition_length,
  ])
  room_for_databases = 10240 - local.etcd_policies_length

  # One ARN of StoreDatabaseUrls with its quotes and comma, but without the application's name.
  length_per_database = 53 + length(var.cluster_name) + local.partition_length
}

resource "aws_iam_role_policy" "managers" {
  count = local.count

  name = "applications"
  role = local.iam.role_names["etcd"]

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = concat(local.keeps_databases, [
      # A search by creation token names no file system.
      {
        Sid      = "GetRegistryTokenAndFindFileSystem"
        Effect   = "Allow"
        Action   = ["ecr:GetAuthorizationToken", "elasticfilesystem:DescribeFileSystems"]
        Resource = ["*"]
      },
      # Other nodes pull with the managers' token. The swarm leader deletes the old images that terrace has built.
      {
        Sid    = "PullAndExpireImages"
        Effect = "Allow"
        Action = [
          "ecr:BatchCheckLayerAvailability", "ecr:BatchDeleteImage", "ecr:BatchGetImage", "ecr:DescribeImages",
          "ecr:GetDownloadUrlForLayer",
        ]
        Resource = ["${local.arns.ecr}:repository/${var.cluster_name}/*"]
      },
    ])
  })
}

resource "aws_iam_role_policy" "hosts" {
  for_each = toset([for host in local.hosts : host if local.count > 0])

  name = "applications"
  role = local.iam.role_names[each.key]

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      {
        Sid      = "AssumeRolesOfApplications"
        Effect   = "Allow"
        Action   = ["sts:AssumeRole"]
        Resource = ["arn:${local.partition}:iam::${local.account}:role/${var.cluster_name}-app-*"]
      },
      {
        Sid      = "WriteLogs"
        Effect   = "Allow"
        Action   = ["logs:CreateLogStream", "logs:PutLogEvents"]
        Resource = ["${local.arns.logs}:log-group:/${var.cluster_name}/apps/*"]
      },
    ]
  })
}
