#include "compose/passwords.h"

#include <string>

#include <re2/re2.h>

#include "base/text.h"
#include "compose/secret_references.h"

namespace terrace::compose {

bool is_password(std::string_view name, std::string_view value) {
  // As in MYSQL_RANDOM_ROOT_PASSWORD=yes.
  if (value.empty() || has_word("0 1 true false yes no", ascii_lower(value)) || is_reference(value)) return false;
  static const RE2 kName(R"((?i)(?:password|secret|secret_key|secret_key_base|token|app_key|(?:db|smtp|mail)_pass)$)",
                         RE2::Latin1);
  return RE2::PartialMatch({name.data(), name.size()}, kName);
}

bool may_be_password(std::string_view name, std::string_view value) {
  static const RE2 kName(R"((?i)password|secret|token|pass(?:wd|phrase)?$|api_?key|)"
                         R"((?:^|[_.-])(?:pwd?|keys?|salt|credentials|masterauth)$)",
                         RE2::Latin1);
  static const RE2 kOfOther(R"((?i)[_.-](?:file|path|dir|url|uri|id|name|method|type)$)", RE2::Latin1);
  static const RE2 kPlain(R"((?i)|true|false|yes|no|on|off|\d{1,5}[a-z]?|\.?(?:/[a-z0-9_.-]+)+/?)", RE2::Latin1);
  const re2::StringPiece key(name.data(), name.size());
  return is_password(name, value) || (RE2::PartialMatch(key, kName) && !RE2::PartialMatch(key, kOfOther) &&
                                      !RE2::FullMatch({value.data(), value.size()}, kPlain) && !is_reference(value));
}

}  // namespace terrace::compose
