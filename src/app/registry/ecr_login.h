// The token with which listed applications pull from the cluster's repositories in ECR. It lasts 12 hours, and swarm
// mode keeps a copy in each service. The login's id has the token's times, so each service's label says when it is due.
#pragma once

#include <cstdint>
#include <string>

#include "app/registry/logins.h"
#include "aws/client.h"

namespace terrace::inline app {

enum class TokenAge : uint8_t {
  kFresh,
  kDue,      // a third of its life has passed, or the login is not a token
  kOverdue,  // two thirds have passed
};

// Times are seconds since 1970.
std::string ecr_login_id(int64_t issued, int64_t expires);
TokenAge token_age(const std::string& login_id, int64_t now);

Task<Result<Login>> read_ecr_login(aws::Client& client);

}  // namespace terrace::inline app
