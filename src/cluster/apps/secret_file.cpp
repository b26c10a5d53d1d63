#include "cluster/apps/secret_file.h"

#include <algorithm>

#include <fmt/format.h>

#include "app/names.h"
#include "base/encoding.h"
#include "compose/env_file.h"
#include "compose/secret_references.h"

namespace terrace::cluster {

namespace {

constexpr const char* kUnreadableSecrets = "The secrets can't be read";

// A name that the file lacks may be a part of a password, so the error does not repeat it.
Result<SecretValues> read_pairs(std::string text) {
  SecretValues values;
  bool lacks_variable = false;
  const compose::Lookup no_shell = [&](const std::string& name) -> const std::string* {
    lacks_variable = lacks_variable || !values.contains(name);
    return nullptr;
  };
  Status<std::string> read;
  try {
    compose::Budget budget;
    read = compose::read_env_file(std::move(text), compose::EnvFormat::kCompose, no_shell, values, budget);
  } catch (const AppProblem&) {
    return refuse(kUnreadableSecrets, "Their variables expand to too much text. Put the values in single quotes.");
  }
  if (read.ok() && !lacks_variable) return values;
  const auto gap =
      std::ranges::find_if(values, [](const auto& each) { return compose::first_gap(each.second).has_value(); });
  if (gap != values.end())
    return refuse(kUnreadableSecrets,
                  fmt::format("The value of {} has a $ or a secret:// that would be replaced. Put it in single quotes.",
                              gap->first));
  if (read.ok())
    return refuse(kUnreadableSecrets, "A line has no =, or a value has a $. Write KEY='VALUE', with single quotes.");
  const size_t need = read.error().find(" needs ");
  return refuse(kUnreadableSecrets,
                need == std::string::npos
                    ? fmt::format("The cause: {}.", read.error())
                    : fmt::format("The value in {} has a $ that would be replaced. Put it in single quotes.",
                                  read.error().substr(0, need)));
}

}  // namespace

Status<> check_secret_value(const std::string& subject, const std::string& value) {
  if (to_utf8(value) != value || value.find('\0') != std::string::npos)
    return refuse(subject + " is not text",
                  "Parameter Store keeps only UTF-8 text. Encode it, for example with base64, and decode it in the "
                  "container.");
  if (compose::is_reference(value))
    return refuse(subject + " is a secret:// reference",
                  "That text would become the password. Nothing was changed. Give the value itself.");
  if (value.size() <= kMaxSecretBytes) return {};
  return refuse(subject + " is too long",
                fmt::format("The limit is {} bytes, and it has {}.", kMaxSecretBytes, value.size()));
}

Result<SecretValues> parse_secret_file(std::string text) {
  if (text.size() > kMaxSecretFileBytes)
    return refuse(kUnreadableSecrets, "They have more than 1 MiB. Check the file.");
  SecretValues values = TRY(read_pairs(std::move(text)));
  if (values.empty()) return refuse("No secret was given", "Write a line KEY=VALUE for each.");
  if (values.size() > kMaxSecretsAtOnce)
    return refuse("There are too many secrets", fmt::format("One command takes {}, and these are {}. Split the file.",
                                                            kMaxSecretsAtOnce, values.size()));
  for (const auto& [key, value] : values) {
    if (const Status<AppProblem> valid = app::check_secret_key(key); !valid.ok())
      return refuse("A key is invalid", valid.error().detail + " A value of several lines needs quotes.");
    if (value.empty())
      return refuse(fmt::format("The value of {} is empty", key),
                    "Parameter Store keeps no empty value. Remove that line.");
    TRY(check_secret_value("The value of " + key, value));
  }
  return values;
}

}  // namespace terrace::cluster
