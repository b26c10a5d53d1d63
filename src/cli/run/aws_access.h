// The process's way to AWS: API models, programs that give credentials, one connection for each configuration, and the
// backends that keep states there. The providers and the commands on a cluster have one each.
#pragma once

#include "aws/models.h"
#include "aws/provider/provider.h"
#include "cli/context.h"
#include "cli/run/reporter.h"
#include "cluster/root_state.h"
#include "state/backend.h"

namespace terrace::cli {

// What a root module keeps beside its configuration lies there: TF_DATA_DIR, else .terraform.
std::string data_directory(const Environment& environment);
// Returns the user, host and process that locks record as their holder.
state::Identity process_identity();

// What a process needs to reach AWS; outlives whatever it opens.
struct AwsAccess {
  explicit AwsAccess(Context& context, bool json = false);
  aws::Models models;
  aws::SystemProcessRunner processes;
  aws::SessionEffects effects;
  aws::ProviderPool pool;
  std::unique_ptr<state::BackendType> s3;
  std::unique_ptr<state::BackendType> http;
  state::Backends backends;
  TerminalReporter reporter;
  cluster::Host host;  // for operations
};

using cluster::RootState;
// The state of the working directory's root module, or the file at `path` as -state names one; nothing after an error
// was shown.
std::optional<state::State> read_state(Context& context, const std::string& path = {});

}  // namespace terrace::cli
