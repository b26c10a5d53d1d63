output "json" {
  description = "The Ignition configuration, spec 3.3.0, as compact JSON."
  value       = length(local.links) > 0 ? jsonencode(merge(local.document, { storage = local.linked_storage })) : jsonencode(local.document)
}

output "agent" {
  description = "The agent's archive: its local path, its key in the cloudinit bucket and its SHA-512. null if nodes/ has no archive."
  value       = local.agent
}
