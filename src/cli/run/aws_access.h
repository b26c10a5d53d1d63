// The process's way to AWS: API models, programs that give credentials, one connection for each configuration, and the
// backends that keep states there. The providers and the commands on a cluster have one each.
#pragma once

#include "aws/models.h"
#include "aws/provider/provider.h"
#include "cli/context.h"
#include "state/backend.h"

namespace terrace::cli {

// What a process needs to reach AWS; outlives whatever it opens.
// What a root module keeps beside its configuration lies there: TF_DATA_DIR, else .terraform.
std::string data_directory(const Environment& environment);

struct AwsAccess {
  explicit AwsAccess(Context& context);
  aws::Models models;
  aws::SystemProcessRunner processes;
  aws::SessionEffects effects;
  aws::ProviderPool pool;
  std::unique_ptr<state::BackendType> s3;
  std::unique_ptr<state::BackendType> http;
  state::Backends backends;
};

}  // namespace terrace::cli
