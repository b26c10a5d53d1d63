# The image that new nodes start from.
#
# A group keeps its current image, so that a release of Flatcar changes no plan by itself. A newer one takes its
# place when that image is gone, is older than image_days, or is not what os, update_channel and os_version ask for.
# Releases that are known to be bad are left out, unless there is no other.

# If the group exists, the current image comes from its launch template.
data "aws_autoscaling_groups" "made" {
  filter {
    name   = "tag:Cluster"
    values = [var.cluster_name]
  }
}

# The tag FirstOs remembers the system with which a group began. Only nodes of that system can have an agent that
# does not compare a configuration's system with its own.
data "aws_autoscaling_groups" "began_with_other_os" {
  filter {
    name   = "tag:Cluster"
    values = [var.cluster_name]
  }

  filter {
    name   = "tag:FirstOs"
    values = [local.other_os]
  }
}

locals {
  other_os = var.os == "flatcar" ? "fedora-coreos" : "flatcar"
  first_os = contains(data.aws_autoscaling_groups.began_with_other_os.names, local.name) ? local.other_os : var.os
}

data "aws_launch_template" "made" {
  count = contains(data.aws_autoscaling_groups.made.names, local.name) ? 1 : 0
  name  = local.name
}

data "aws_ami_ids" "published" {
  count = var.image_id == null ? 1 : 0

  owners = [local.image.owner]

  dynamic "filter" {
    for_each = local.image_filters

    content {
      name   = filter.key
      values = [filter.value]
    }
  }

  lifecycle {
    postcondition {
      condition     = length(self.ids) > 0
      error_message = "There is no image ${local.image.name} in this region. Images are removed some months after their release. Set os_version to a newer release, or to null for the newest."
    }
  }
}

locals {
  image_filters = { name = local.image.name, architecture = local.architecture, virtualization-type = "hvm" }

  # "terrace doctor" says what is wrong with them.
  bad_releases = {
    flatcar       = ["4757.2.0", "4757.2.1", "4757.2.2", "4757.2.3"]
    fedora-coreos = ["42.20250410.3.1"]
  }[var.os]
}

# With the same filters, it costs no further request.
data "aws_ami_ids" "bad" {
  count = var.image_id == null ? 1 : 0

  owners     = [local.image.owner]
  name_regex = "-(${replace(join("|", local.bad_releases), ".", "[.]")})-"

  dynamic "filter" {
    for_each = local.image_filters

    content {
      name   = filter.key
      values = [filter.value]
    }
  }
}

locals {
  # Newest first.
  offered   = flatten(data.aws_ami_ids.published[*].ids)
  good      = [for id in local.offered : id if !contains(flatten(data.aws_ami_ids.bad[*].ids), id)]
  published = length(local.good) > 0 ? local.good : local.offered
  launched  = [for id in data.aws_launch_template.made[*].image_id : id if contains(local.published, id)]
}

# The image that image_id names; else the one that is launched now, as long as it is published, and the newest.
data "aws_ami" "candidate" {
  count = length(local.candidates)

  include_deprecated = true

  filter {
    name   = "image-id"
    values = [local.candidates[count.index]]
  }
}

locals {
  candidates = var.image_id != null ? [var.image_id] : distinct(concat(local.launched, slice(local.published, 0, 1)))

  kept_images = [
    for image in data.aws_ami.candidate : image
    if var.image_id != null || var.os_version != null ||
    timecmp(timeadd(image.creation_date, "${24 * var.image_days}h"), plantimestamp()) > 0
  ]
  chosen_image = concat(local.kept_images, reverse(data.aws_ami.candidate))[0]

  # The disk that the image was made with: AWS starts no instance with a smaller one.
  image_gib = max(0, [
    for disk in local.chosen_image.block_device_mappings : try(tonumber(disk.ebs["volume_size"]), 0)
    if disk.device_name == local.chosen_image.root_device_name
  ]...)
}

check "release" {
  assert {
    condition     = !anytrue([for release in local.bad_releases : strcontains(local.chosen_image.name, "-${release}-")])
    error_message = "The image ${local.chosen_image.name} is known to be bad: its containers can lose their network. Choose another release with os_version or image_id."
  }
}

data "aws_ec2_instance_type" "this" {
  for_each = toset(var.spot == null ? [var.instance_type] : var.spot.instance_types)

  instance_type = each.value
}
