#include "cluster/host.h"

#include "base/encoding.h"
#include "base/own_process.h"
#include "base/process_mark.h"

namespace terrace::cluster {

namespace {

std::string ci_run_of(const Host& host) {
  const auto& variables = host.environment;
  if (host.has_variable("GITHUB_SERVER_URL") && host.has_variable("GITHUB_REPOSITORY") &&
      host.has_variable("GITHUB_RUN_ID"))
    return variables.at("GITHUB_SERVER_URL") + "/" + variables.at("GITHUB_REPOSITORY") + "/actions/runs/" +
           variables.at("GITHUB_RUN_ID");
  // GitLab, Jenkins, CircleCI and Buildkite
  for (const char* name : {"CI_JOB_URL", "BUILD_URL", "CIRCLE_BUILD_URL", "BUILDKITE_BUILD_URL"}) {
    if (host.has_variable(name)) return variables.at(name);
  }
  return {};
}

}  // namespace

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
          .backend = &backend,
          .ci_run = one_line(to_utf8(ci_run_of(*this)))};
}

}  // namespace terrace::cluster
