# Docker reads a single daemon.json, so those of all folders are merged, over the settings that the platform relies on.
# A later folder overrides a key, or adds to an object. null removes a key.
locals {
  docker_path     = "/etc/docker/daemon.json"
  docker_defaults = { features = { containerd-snapshotter = false }, log-opts = { max-size = "10m", max-file = "3" } }

  docker_texts   = compact([for layer in local.layers : lookup(layer, local.docker_path, "")])
  docker_invalid = [for text in local.docker_texts : text if !can(keys(jsondecode(text)))]
  docker_layers  = concat([local.docker_defaults], [for text in local.docker_texts : jsondecode(text) if can(keys(jsondecode(text)))])

  # A log driver that writes no files refuses their limits, so it gets no log-opts from earlier folders.
  driver_layer    = max(0, [for index, layer in local.docker_layers : index if can(layer["log-driver"])]...)
  log_driver      = try(coalesce(local.docker_layers[local.driver_layer]["log-driver"]), "json-file")
  first_log_layer = contains(["json-file", "local"], local.log_driver) ? 0 : local.driver_layer

  docker_values = {
    for key in distinct(flatten([for layer in local.docker_layers : keys(layer)])) : key => [
      for index, layer in local.docker_layers : layer[key] if can(layer[key]) && (key != "log-opts" || index >= local.first_log_layer)
    ]
  }
  docker_json = jsonencode({
    for key, values in local.docker_values : key => try(merge(values...), reverse(values)[0])
    if try(reverse(values)[0] != null, false)
  })

  # The plan's check names the line of an invalid file. A file that has all settings stays as it is, because any other
  # text would make running nodes wait for a reboot.
  docker_text = try(
    local.docker_invalid[0],
    reverse([for text in local.docker_texts : text if jsonencode(jsondecode(text)) == local.docker_json])[0],
    "${local.docker_json}\n",
  )
}
