#include "compose/budget.h"

#include <fmt/format.h>

#include "compose/source.h"

namespace terrace::compose {

namespace {

constexpr size_t kMaxExpandedBytes = 16U << 20U;

}  // namespace

void Budget::spend(size_t bytes) {
  spent_ += bytes;
  if (spent_ <= kMaxExpandedBytes) return;
  throw AppProblem{"The application is too large",
                   fmt::format("After aliases, variables, extends, include, env_file, ports and configs are expanded, "
                               "its files exceed the limit of {} MiB ({} bytes).",
                               kMaxExpandedBytes >> 20U, kMaxExpandedBytes)};
}

void Budget::spend_on(const nlohmann::json& value) {
  spend(kValueBytes + (value.is_string() ? value.get_ref<const std::string&>().size() : 0));
  if (!value.is_structured()) return;
  for (auto each = value.begin(); each != value.end(); ++each) {
    if (value.is_object()) spend(each.key().size());
    spend_on(*each);
  }
}

}  // namespace terrace::compose
