#include "cluster/host.h"

#include "base/own_process.h"
#include "base/process_mark.h"

namespace terrace::cluster {

Result<std::shared_ptr<aws::Backend>> Host::connect_to(const Values& values) const {
  Checked<std::shared_ptr<aws::Backend>> opened = TRY(until_signal(pool.open(values.provider_config())));
  TRY(reporter.check(opened.diagnostics));
  return std::move(opened.value);
}

Cluster Host::open_cluster(aws::Backend& backend, const Values& values) const {
  const std::string bucket = values.bucket(backend.account_id, "cloudinit");
  return {.loop = loop,
          .files = files,
          .random = random,
          .values = values,
          .who = user_at_host(),
          .process = process_mark(),
          .bucket_name = bucket,
          .bucket = std::make_shared<BucketStore>(backend.client(), bucket, advised),
          .backend = &backend};
}

}  // namespace terrace::cluster
