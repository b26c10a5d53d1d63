# The Ignition configuration of one kind of node, put together from the files and units under nodes/.
# Every one of them is a template; nodes/README.md says what it may refer to.
locals {
  nodes   = "${path.module}/../../nodes"
  folders = ["common", var.os, var.role]

  # Files that editors, file managers and git leave behind are skipped, by their name or their folder's.
  leftovers = [
    "[.](DS_Store|AppleDouble|LSOverride|Spotlight-V100|Trashes|fseventsd|localized|directory|idea|vscode|history)",
    "[.](git|gitkeep|gitignore|gitattributes|terraform)",
    "[.](_|#|~lock[.]|nfs[0-9a-f]{8}|fuse_hidden|goutputstream-|Trash-)[^/]*",
    "(?i:(eh)?thumbs[.]db|desktop[.]ini)|__MACOSX|__pycache__|Icon[[:cntrl:]]|4913|#[^/]*#",
    "[.][^/]*[.]sw[a-p]",
    "[^/]*(~|___jb_(tmp|old|bak)___|:Zone[.]Identifier)",
    "[^/]*[.](?i:orig|rej|bak|bkp|old|sw[nop]|kate-swp|save([.][0-9]+)?|tmp[0-9]*|dpkg-old|rpmsave)",
    "[^/]*( copy( [0-9]+)?| - Copy| [(](copy|[0-9]+|[^/]*conflicted copy[^/]*)[)]|_(BACKUP|BASE|LOCAL|REMOTE)_[0-9]+)([.][^/]*)?",
  ]
  leftover = "(^|/)(${join("|", local.leftovers)})(/|$)"

  # The agent is stored in the bucket under the hash of its content: a node whose configuration names one archive never
  # gets another, and the one that running groups were made with stays until they have been told of the next.
  agent_name   = { x86_64 = "terraced", arm64 = "terraced-arm64" }[var.architecture]
  agent_path   = "${local.nodes}/${local.agent_name}.tar.gz"
  agent_sha512 = fileexists(local.agent_path) ? filesha512(local.agent_path) : null
  agent = local.agent_sha512 == null ? null : {
    path   = local.agent_path
    key    = "${var.role}/${local.agent_name}-${substr(local.agent_sha512, 0, 16)}.tar.gz"
    sha512 = local.agent_sha512
  }

  values = {
    cluster_name   = var.cluster_name
    role           = var.role
    os             = var.os
    architecture   = var.architecture
    loader         = { x86_64 = "ld-linux-x86-64.so.2", arm64 = "ld-linux-aarch64.so.1" }[var.architecture]
    update_channel = var.update_channel
    os_version     = var.os_version == null ? "" : var.os_version
    local_domain   = endswith(var.internal_domain, ".local") ? var.internal_domain : ""
    flannel        = try(coalesce(var.settings["flannel"]), "")
    containers     = try(coalesce(var.settings["containers"]), "")
    registries     = var.registries
    node = merge(
      { cluster = var.cluster_name, role = var.role },
      { for key, value in var.settings : key => value if value != null && value != "" },
    )
    environment = merge({ TERRACE_CLUSTER = var.cluster_name, TERRACE_ROLE = var.role }, var.environment)
  }

  # The sources of each folder's files, by their path on the node. A drop-in under units/ is a file like any other.
  sources = [
    for folder in local.folders : merge(
      { for path in fileset("${local.nodes}/${folder}/files", "**") : "/${path}" => "${local.nodes}/${folder}/files/${path}" },
      { for path in fileset("${local.nodes}/${folder}/units", "*.d/*.conf") : "/etc/systemd/system/${path}" => "${local.nodes}/${folder}/units/${path}" },
    )
  ]

  # A file overrides one with the same path in an earlier folder. A template that renders to nothing creates no file.
  # Line endings become LF, however they were saved. templatefile drops a byte order mark.
  layers = [
    for sources in local.sources : {
      for path, source in sources : path => replace(templatefile(source, local.values), "\r\n", "\n")
      if !can(regex(local.leftover, path)) && (trimspace(templatefile(source, local.values)) != "" || file(source) == "")
    }
  ]
  files = merge(concat(local.layers, [{ (local.docker_path) = local.docker_text }])...)

  units = merge([
    for folder in local.folders : {
      for name in fileset("${local.nodes}/${folder}/units", "*") :
      name => replace(templatefile("${local.nodes}/${folder}/units/${name}", local.values), "\r\n", "\n")
      if !can(regex(local.leftover, name)) && trimspace(templatefile("${local.nodes}/${folder}/units/${name}", local.values)) != ""
    }
  ]...)

  # What is too large for this document: fetched from the bucket with the node's role, and refused where its hash differs.
  fetched = local.agent == null ? {} : {
    "/opt/terrace/terraced.tar.gz" = {
      source = "s3://${var.cloudinit_bucket}/${local.agent.key}"
      sha512 = local.agent.sha512
    }
  }

  ignition = templatefile("${local.nodes}/ignition.json.tftpl", {
    disks   = {} # for an edited template of an earlier version; terrace-disks.service formats the disks
    files   = local.files
    fetched = local.fetched
    units   = local.units
  })
  document = jsondecode(local.ignition)

  # After a change of the architecture or the system, the old nodes must not take this configuration when they reboot.
  # Links name both, because agents of earlier versions refuse a configuration with a link that they don't know.
  links = concat(
    var.architecture == "arm64" ? [{ path = "/etc/terrace/architecture", target = "arm64", overwrite = true }] : [],
    coalesce(var.first_os, var.os) != var.os ? [{ path = "/etc/terrace/os", target = var.os, overwrite = true }] : [],
  )
  linked_storage = merge(local.document.storage, { links = concat(local.links, try(local.document.storage.links, [])) })
}
