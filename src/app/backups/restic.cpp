#include "app/backups/restic.h"

#include <fmt/format.h>

#include "records/data/backups.h"

namespace terrace::inline app {

std::string restic_repository(const aws::Client& client, const BackupSettings& backups, const std::string& app,
                              const std::string& key) {
  std::string endpoint = aws::custom_endpoint(client.config(), "s3", "s3");
  if (endpoint.empty())
    endpoint =
        fmt::format("https://s3.{}.{}", backups.region, client.partitions().of_region(backups.region).dns_suffix);
  return fmt::format("s3:{}/{}/{}", endpoint, backups.bucket, restic_folder(app, key));
}

}  // namespace terrace::inline app
