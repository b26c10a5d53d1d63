output "bucket_name" {
  description = "Name of the backup bucket; null without backups."
  value       = one(module.bucket[*].name)
}
