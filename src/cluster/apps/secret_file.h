// The values of secrets as operators give them: one by one, or in an env file. No error shows a part of a value.
#pragma once

#include <string>

#include "cluster/apps/secrets.h"

namespace terrace::cluster {

inline constexpr size_t kMaxSecretFileBytes = 1U << 20U;
inline constexpr size_t kMaxSecretsAtOnce = 200;

// `subject` begins the error, such as "The value".
Status<> check_secret_value(const std::string& subject, const std::string& value);

// Reads KEY=VALUE lines by Compose's rules, without the shell's variables.
Result<SecretValues> parse_secret_file(std::string text);

}  // namespace terrace::cluster
