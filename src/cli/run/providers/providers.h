// The providers and backends that commands use.
#pragma once

#include <memory>
#include <string>

#include "apply/apply.h"
#include "apply/operation.h"
#include "aws/provider/provider.h"
#include "cli/context.h"
#include "cli/run/aws_access.h"
#include "providers/registry.h"
#include "providers/terraform_provider.h"

namespace terrace::cli {

// Owns the providers of a run. A process has one, so that equal provider configurations share an AWS client.
class Providers {
 public:
  // `siblings` may be null. If `aws` is null, the providers create their own. Both must outlive the providers.
  // Configurations read the disk through `inputs`, unless it is null.
  Providers(Context& context, providers::SiblingOutputs* siblings, AwsAccess* aws = nullptr,
            FileSystem* inputs = nullptr);
  ~Providers();
  // Returns the registry for the root module in `directory`. Relative paths to other states start there.
  schema::ProviderRegistry& registry(const std::string& directory);
  // Also starts the external providers that the objects in `state` need, and prints any errors.
  schema::ProviderRegistry& registry(const std::string& directory, const state::State& state);
  // Returns which providers have served the root module in `directory`, as a saved plan records it.
  std::string selection(const std::string& directory) const;
  state::Backends& backends();
  // Returns the effects for a run on the root module in `directory`. `observer` may be null.
  apply::Effects effects(const std::string& directory, plan::PlanObserver* observer = nullptr);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace terrace::cli
