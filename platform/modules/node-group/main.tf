# A group of identical nodes: how one is launched, and how many there are.
locals {
  name       = "${var.cluster_name}-${var.role}"
  config_key = "${var.role}/ignition.json"
  config_url = "s3://${aws_s3_object.node_config.bucket}/${aws_s3_object.node_config.key}"

  # The cluster's own key is where "terrace keys create" puts it.
  own_key        = "${path.module}/../../keys/${var.cluster_name}.pem.pub"
  ssh_public_key = var.ssh_public_key != null ? var.ssh_public_key : fileexists(local.own_key) ? trimspace(file(local.own_key)) : null

  # Nodes and disks are made by the autoscaling group, not by this configuration: it has to be told their tags.
  node_tags = merge(var.tags, { Name = local.name, Role = var.role })

  # terrace wakes idle etcd nodes with a tag. EC2 launches no instance whose metadata would show a key of another form.
  shows_tags = var.role == "etcd" && alltrue([
    for key in keys(local.node_tags) : can(regex("^[A-Za-z0-9+=.,_:@-]+$", key)) && !contains([".", "..", "_index"], key)
  ])

  # The instance type decides. Graviton types are a1, and those with a g after their generation.
  architectures = {
    for type in distinct(concat([var.instance_type], var.spot == null ? [] : var.spot.instance_types)) :
    type => can(regex("^(a1[.]|[a-z]+[0-9]+g)", type)) ? "arm64" : "x86_64"
  }
  architecture = local.architectures[var.instance_type]
  is_arm       = local.architecture == "arm64"
  other_types  = [for type, architecture in local.architectures : type if architecture != local.architecture]

  # Who publishes the images, and what they are called. The third number of a release of Fedora CoreOS is its channel's.
  version        = var.os_version == null ? "*" : var.os_version
  fedora_version = var.os_version == null ? "*.*.${lookup({ next = 1, testing = 2 }, var.update_channel, 3)}.*" : var.os_version
  image = {
    flatcar       = { owner = "075585003325", name = "Flatcar-${var.update_channel}-${local.version}${local.is_arm ? "-arm64" : ""}-hvm" }
    fedora-coreos = { owner = "125523088429", name = "fedora-coreos-${local.fedora_version}-${local.is_arm ? "aarch64" : "x86_64"}" }
  }[var.os]

  is_burstable = alltrue([
    for type in concat([var.instance_type], keys(data.aws_ec2_instance_type.this)) : can(regex("^t[0-9]", type))
  ])

  # As the image names them; the node's configuration formats the second and the third.
  disks = {
    "/dev/xvda" = var.disk_gib.root
    "/dev/xvdb" = var.disk_gib.docker
    "/dev/xvdc" = var.disk_gib.data
  }
}

resource "aws_launch_template" "this" {
  name                   = local.name
  description            = "Nodes of ${local.name}"
  image_id               = local.chosen_image.id
  instance_type          = var.instance_type
  key_name               = one(aws_key_pair.operator[*].key_name)
  vpc_security_group_ids = [aws_security_group.this.id]
  update_default_version = true

  # Small, without secrets, and never changed: the configuration itself changes in the bucket.
  user_data = base64encode(jsonencode({
    ignition = {
      version = "3.3.0"
      config  = { replace = { source = local.config_url } }
    }
  }))

  iam_instance_profile {
    name = var.instance_profile_name
  }

  metadata_options {
    http_endpoint               = "enabled"
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
    instance_metadata_tags      = local.shows_tags ? "enabled" : null
  }

  # EC2 refuses this setting for types that are not burstable.
  dynamic "credit_specification" {
    for_each = var.cpu_credits != null && local.is_burstable ? [var.cpu_credits] : []

    content {
      cpu_credits = credit_specification.value
    }
  }

  dynamic "block_device_mappings" {
    for_each = local.disks

    content {
      device_name = block_device_mappings.key

      ebs {
        volume_type           = "gp3"
        volume_size           = block_device_mappings.value
        encrypted             = true
        delete_on_termination = true
      }
    }
  }

  tag_specifications {
    resource_type = "volume"
    tags          = local.node_tags
  }

  # Another key keeps the key pair's name. This tag makes it a new version, so that "terrace roll" replaces the nodes
  # that still accept the old key. An organization that requires tags looks for them here, and not in the group.
  dynamic "tag_specifications" {
    for_each = [
      for tags in [merge(
        length(setsubtract(keys(var.tags), ["Cluster", "Stack"])) == 0 ? {} : local.node_tags,
        local.ssh_public_key == null ? {} : { SshKey = substr(sha256(regex("^\\s*\\S*\\s*\\S*", local.ssh_public_key)), 0, 16) },
      )] : tags if length(tags) > 0
    ]

    content {
      resource_type = "instance"
      tags          = tag_specifications.value
    }
  }

  lifecycle {
    precondition {
      condition     = length(local.overlapping) == 0 || local.networks_are_applied
      error_message = local.overlap_message
    }

    precondition {
      condition     = var.disk_gib.root >= local.image_gib
      error_message = "The root volume of ${var.role} nodes is too small: root = ${var.disk_gib.root} GiB, and the image ${local.chosen_image.name} needs ${local.image_gib}. Set root in ${var.role}_disk_gib to at least ${local.image_gib}."
    }

    precondition {
      condition     = length(local.other_types) == 0
      error_message = "The instance types of ${var.role} nodes have different architectures. ${var.role}_instance_type is ${var.instance_type}, which is ${local.architecture}, and ${var.role}_spot has ${join(", ", local.other_types)}. Use only Graviton types in both, or only x86-64 types."
    }

    precondition {
      condition     = length(local.other_types) > 0 || alltrue([for type in data.aws_ec2_instance_type.this : contains(type.supported_architectures, local.chosen_image.architecture)])
      error_message = "The image ${local.chosen_image.name} is for ${local.chosen_image.architecture}, and instances of ${join(", ", keys(data.aws_ec2_instance_type.this))} can't run this architecture. ${var.image_id == null ? "Choose another type, such as t3.micro or t4g.small." : "image_id applies to all groups. To pin a release for both architectures, set os_version instead."}"
    }

    precondition {
      condition     = !startswith(lower(local.chosen_image.name), "${local.other_os}-")
      error_message = "The image ${local.chosen_image.name} is not an image of ${var.os}. Its nodes would get the configuration of the wrong system. Set os to \"${local.other_os}\", or change image_id."
    }

    precondition {
      condition     = !local.is_arm || var.agent != null
      error_message = "The agent for Graviton nodes is missing. ${var.instance_type} needs nodes/terraced-arm64.tar.gz, which is part of terrace's packages. Install terrace from a package, then run \"terrace upgrade\"."
    }
  }
}

resource "aws_autoscaling_group" "this" {
  name                             = local.name
  min_size                         = var.size.min
  desired_capacity                 = var.size.automatic ? null : var.size.desired
  max_size                         = var.size.max
  vpc_zone_identifier              = var.subnet_ids
  health_check_type                = "EC2"
  health_check_grace_period        = 300
  metrics_granularity              = "1Minute"
  wait_for_capacity_timeout        = "10m"
  suspended_processes              = var.suspended_processes
  load_balancers                   = var.load_balancers
  force_delete                     = false
  force_delete_warm_pool           = false
  ignore_failed_scaling_activities = false
  protect_from_scale_in            = false

  dynamic "launch_template" {
    for_each = var.spot == null ? ["on demand"] : []

    content {
      id      = aws_launch_template.this.id
      version = aws_launch_template.this.latest_version
    }
  }

  dynamic "mixed_instances_policy" {
    for_each = var.spot == null ? [] : [var.spot]

    content {
      instances_distribution {
        on_demand_base_capacity                  = mixed_instances_policy.value.on_demand_base
        on_demand_percentage_above_base_capacity = mixed_instances_policy.value.on_demand_percent
        spot_allocation_strategy                 = "price-capacity-optimized"
      }

      launch_template {
        launch_template_specification {
          launch_template_id = aws_launch_template.this.id
          version            = aws_launch_template.this.latest_version
        }

        dynamic "override" {
          for_each = mixed_instances_policy.value.instance_types

          content {
            instance_type = override.value
          }
        }
      }
    }
  }

  # Created with the group, so that it applies to the first instance, too.
  dynamic "initial_lifecycle_hook" {
    for_each = var.leaves_gracefully ? ["leave"] : []

    content {
      name                 = initial_lifecycle_hook.value
      lifecycle_transition = "autoscaling:EC2_INSTANCE_TERMINATING"
      heartbeat_timeout    = 300
      default_result       = "CONTINUE"
    }
  }

  # The agent reads LaunchImage for its metrics: nodes may not read launch templates.
  dynamic "tag" {
    for_each = merge(local.node_tags, var.size.automatic ? { Automatic = "true" } : {}, { LaunchImage = local.chosen_image.id, FirstOs = local.first_os })

    content {
      key                 = tag.key
      value               = tag.value
      propagate_at_launch = !contains(["Automatic", "LaunchImage", "FirstOs"], tag.key)
    }
  }

  lifecycle {
    precondition {
      condition     = local.size_fits || local.size_is_applied
      error_message = local.size_message
    }
  }

  # A node that boots before its egress rule exists cannot fetch its configuration.
  depends_on = [aws_vpc_security_group_egress_rule.all]
}

# Containers are moved away before their node is terminated. The group's own hook, as members of etcd have it, would replace the group
# where it exists already.
resource "aws_autoscaling_lifecycle_hook" "leave" {
  count = var.container_network == null || var.leaves_gracefully ? 0 : 1

  name                   = "leave"
  autoscaling_group_name = aws_autoscaling_group.this.name
  lifecycle_transition   = "autoscaling:EC2_INSTANCE_TERMINATING"
  heartbeat_timeout      = 300
  default_result         = "CONTINUE"
}
