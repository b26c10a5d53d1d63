#include "cluster/secrets/stored_key.h"

#include <nlohmann/json.hpp>

#include "aws/objects.h"
#include "base/json_fields.h"
#include "pki/openssh.h"

namespace terrace::cluster {

Task<Result<std::optional<KeyPair>, aws::ApiError>> read_key_pair(aws::Backend& backend, std::string cluster) {
  nlohmann::json params;
  params["Filters"][0]["Name"] = "key-name";
  params["Filters"][0]["Values"][0] = std::move(cluster);
  params["IncludePublicKey"] = true;
  const aws::ApiResult response = co_await backend.client().call("ec2", "DescribeKeyPairs", std::move(params));
  if (!response) co_return Failure<aws::ApiError>{response.error()};
  std::optional<KeyPair> found;
  for (const nlohmann::json& pair : list_at(*response, "KeyPairs"))
    found = KeyPair{text_at(pair, "KeyPairId"), text_at(pair, "PublicKey")};
  co_return found;
}

bool is_same_key(const std::string& a, const std::string& b) {
  return pki::openssh_sha256(a) == pki::openssh_sha256(b);
}

std::string stored_key_name(const std::string& cluster) {
  return "keypairs/" + cluster + ".pem";
}

Task<Status<aws::ApiError>> store_key(aws::Backend& backend, std::string bucket, std::string cluster, std::string key) {
  auto writing = aws::write_secret_object(backend, std::move(bucket), stored_key_name(cluster), std::move(key),
                                          "application/x-pem-file");
  const auto written = co_await writing;
  if (!written) co_return Failure<aws::ApiError>{written.error()};
  co_return Status<aws::ApiError>();
}

}  // namespace terrace::cluster
