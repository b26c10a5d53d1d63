// The form in which a state can have the private key of an aws_iam_server_certificate without showing it.
#pragma once

#include <string>

#include "base/encoding.h"
#include "base/text.h"

namespace terrace::aws {

// Returns the digest of a PEM text. hashicorp/aws stored it until version 3, and still takes it for the key.
// Any other text is returned as it is.
inline std::string key_digest(const std::string& key) {
  if (key.find("-----BEGIN") == std::string::npos) return key;
  std::string text(trim(key));
  std::erase(text, '\r');
  return hex_encode(sha1(text));
}

}  // namespace terrace::aws
