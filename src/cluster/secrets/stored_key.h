// The cluster's ssh key in AWS: the public key as an EC2 key pair, and the private key in the config bucket.
#pragma once

#include <optional>
#include <string>

#include "aws/provider/backend.h"

namespace terrace::cluster {

struct KeyPair {
  std::string id;          // key-...
  std::string public_key;  // "ssh-ed25519 AAAA...", with or without a comment
};

// Returns the key pair that has the cluster's name, if there is one.
Task<Result<std::optional<KeyPair>, aws::ApiError>> read_key_pair(aws::Backend& backend, std::string cluster);

// Compares two public keys, and ignores their comments.
bool is_same_key(const std::string& a, const std::string& b);

// Returns the private key's place in the cluster directory.
inline std::string key_path(const std::string& cluster) {
  return "keys/" + cluster + ".pem";
}

// Returns the private key's place in the config bucket: "keypairs/harbor.pem".
std::string stored_key_name(const std::string& cluster);

// Stores the private key, encrypted with KMS. Call it only with the key of the key pair: EC2 accepts one pair of a
// name, so two operators can't store different keys.
Task<Status<aws::ApiError>> store_key(aws::Backend& backend, std::string bucket, std::string cluster, std::string key);

}  // namespace terrace::cluster
