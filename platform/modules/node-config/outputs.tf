output "json" {
  description = "The Ignition configuration, spec 3.3.0, as compact JSON."
  value       = var.architecture == "arm64" ? jsonencode(merge(local.document, { storage = local.arm64_storage })) : jsonencode(local.document)
}

output "agent" {
  description = "The agent's archive: its path here, its key in the cloudinit bucket, its sha512. null where nodes/ has none."
  value       = local.agent
}
