#include "records/storage/record.h"

#include <fmt/format.h>
#include "base/try.h"

namespace terrace::inline records {

std::optional<std::vector<std::string>> RecordKind::names_in(const std::string& other) const {
  std::vector<std::string> names;
  std::string_view pattern = key, rest = other;
  for (size_t name = pattern.find('{'); name != std::string_view::npos; name = pattern.find('{')) {
    if (!rest.starts_with(pattern.substr(0, name))) return std::nullopt;
    rest.remove_prefix(name);
    pattern.remove_prefix(pattern.find('}') + 1);
    const bool is_last = pattern.find('{') == std::string_view::npos;
    const size_t length = is_last ? rest.size() - std::min(rest.size(), pattern.size()) : rest.find('/');
    if (length == 0 || length == std::string_view::npos || rest.find('/') < length) return std::nullopt;
    names.emplace_back(rest.substr(0, length));
    rest.remove_prefix(length);
  }
  return rest == pattern ? std::optional(std::move(names)) : std::nullopt;
}

Error RecordKind::damaged(const std::string& why) const {
  return {Error::kDamaged, fmt::format("{} is damaged: {}", key, why), remedy};
}

Error RecordKind::lost() const {
  return {Error::kDamaged, key + " has been deleted", "Restore its last version in S3."};
}

void RecordKind::fill_in(const std::string& name) {
  const size_t start = key.find('{');
  key.replace(start, key.find('}', start) - start + 1, name);
}

Status<> RecordKind::check_size(const std::string& text) const {
  if (text.size() <= max_bytes) return {};
  return fail_with(Error::kRefused, fmt::format("it is larger than {} KiB", max_bytes >> 10U));
}

Error RecordKind::unreadable(Error cause) const {
  if (cause.code == Error::kDenied) cause.message = fmt::format("{} may not be read: {}", key, cause.message);
  return cause;
}

Task<Status<>> RecordKind::put(DurableStore& store, RecordKind record, std::string text,
                               std::optional<std::string> etag) {
  if (const Status<> size = record.check_size(text); !size.ok())
    co_return fail_with(Error::kRefused, fmt::format("{} can't be written: {}", record.key, size.error().message));
  if (!etag) co_return co_await store.put(record.key, std::move(text));
  Task<Result<bool>> request = etag->empty() ? store.put_if_absent(record.key, std::move(text))
                                             : store.put_if_match(record.key, std::move(text), *etag);
  const Result<bool> written = co_await request;
  if (!written.ok()) co_return Failure{written.error()};
  if (!*written) co_return fail_with(Error::kConflict, "another process has changed " + record.key);
  co_return Status<>();
}

}  // namespace terrace::inline records
