# Nodes with Fedora CoreOS run no flannel. A group that already has both settings gets only a warning.
locals {
  flannel_unsupported = var.os == "fedora-coreos" && var.flannel_network != null
  flannel_message     = "flannel_network works only with Flatcar: set os to flatcar, or flannel_network to null."

  # Only Fedora CoreOS has Zincati.
  flannel_already_unsupported = anytrue([for object in data.aws_s3_object.applied : strcontains(object.body, "/etc/zincati/")]) && anytrue([
    for settings in local.applied_settings : lookup(settings, "flannel", "") == var.flannel_network
  ])
}

# Only its precondition matters.
data "aws_partition" "flannel" {
  count = local.flannel_unsupported ? 1 : 0

  lifecycle {
    precondition {
      condition     = local.flannel_already_unsupported
      error_message = local.flannel_message
    }
  }
}

check "flannel" {
  assert {
    condition     = !local.flannel_unsupported
    error_message = local.flannel_message
  }
}
