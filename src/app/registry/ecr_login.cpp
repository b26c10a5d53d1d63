#include "app/registry/ecr_login.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include "aws/timestamp.h"
#include "aws/to_error.h"
#include "base/age.h"
#include "base/encoding.h"
#include "base/json_fields.h"

namespace terrace::inline app {

std::string ecr_login_id(int64_t issued, int64_t expires) {
  return fmt::format("ecr-{}-{}", issued, expires);
}

TokenAge token_age(const std::string& login_id, int64_t now) {
  static const RE2 kId(R"(ecr-(\d{1,12})-(\d{1,12}))");
  int64_t issued = 0;
  int64_t expires = 0;
  if (!RE2::FullMatch(login_id, kId, &issued, &expires)) return TokenAge::kDue;
  const int64_t third = (expires - issued) / 3;
  if (now - issued >= 2 * third) return TokenAge::kOverdue;
  return now - issued >= third ? TokenAge::kDue : TokenAge::kFresh;
}

Task<Result<Login>> read_ecr_login(aws::Client& client) {
  nlohmann::json params = nlohmann::json::object();
  const aws::ApiResult response = co_await client.call("ecr", "GetAuthorizationToken", std::move(params));
  if (!response.ok()) co_return Failure{aws::to_error(response.error())};
  const int64_t now = whole_seconds(client.loop().clock().wall());
  for (const nlohmann::json& token : list_at(*response, "authorizationData")) {
    // By this node's clock.
    const int64_t expires = whole_seconds(aws::timestamp_at(token, "expiresAt") - client.clock_offset());
    Login login{ecr_login_id(now, expires), base64_decode(text_at(token, "authorizationToken")).value_or("")};
    if (!login.credentials.empty() && token_age(login.id, now) == TokenAge::kFresh) co_return login;
  }
  co_return Failure{"ECR returned no valid token"};
}

}  // namespace terrace::inline app
