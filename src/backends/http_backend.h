// Terraform's backend "http": one state at a URL, with optional URLs for its lock
// (https://developer.hashicorp.com/terraform/language/backend/http). src/cli gives it to state::Backends.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/log.h"
#include "base/network.h"
#include "state/backend.h"

namespace terrace::backends {

// `environment` has the TF_HTTP_ variables. All references outlive the type and what it opens.
std::unique_ptr<state::BackendType> make_http_backend(Loop& loop, Network& network, Random& random, Log& log,
                                                      const std::map<std::string, std::string>& environment,
                                                      state::Identity identity);

}  // namespace terrace::backends
