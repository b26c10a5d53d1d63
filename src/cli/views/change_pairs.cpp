#include "cli/views/change_pairs.h"

#include <algorithm>
#include <map>

#include "base/common_parts.h"

namespace terrace::cli {

namespace {

std::vector<const Display*> pointers(const std::vector<Display>& values) {
  std::vector<const Display*> result;
  result.reserve(values.size());
  for (const Display& value : values) result.push_back(&value);
  return result;
}

std::vector<Pair> unordered_pairs(const std::vector<const Display*>& before, const std::vector<const Display*>& after) {
  const auto holds = [](const std::vector<const Display*>& set, const Display* value) {
    return std::any_of(set.begin(), set.end(), [&](const Display* element) { return *element == *value; });
  };
  std::vector<Pair> pairs;
  for (const Display* element : before) {
    pairs.push_back(holds(after, element) ? Pair{element, element, Change::kNone}
                                          : Pair{element, nullptr, Change::kDelete});
  }
  for (const Display* element : after) {
    if (!holds(before, element)) pairs.push_back(Pair{nullptr, element, Change::kCreate});
  }
  return pairs;
}

}  // namespace

Change change_between(const Display* before, const Display* after) {
  if (is_absent(before)) return is_absent(after) ? Change::kNone : Change::kCreate;
  if (is_absent(after)) return Change::kDelete;
  return before == after || *before == *after ? Change::kNone : Change::kUpdate;
}

Pair free_member(const Display* before, const Display* after) {
  if (before == nullptr) return Pair{before, after, after == nullptr ? Change::kNone : Change::kCreate};
  if (after == nullptr) return Pair{before, after, Change::kDelete};
  return Pair{before, after, *before == *after ? Change::kNone : Change::kUpdate};
}

std::vector<Pair> list_pairs(const std::vector<Display>& before, const std::vector<Display>& after) {
  std::vector<Pair> pairs;
  if (before.size() == after.size()) {
    for (size_t i = 0; i < before.size(); ++i) pairs.push_back(free_member(&before[i], &after[i]));
    return pairs;
  }
  const auto is_object = [](const Display& value) {
    return value.kind == Display::Kind::kMap || value.kind == Display::Kind::kObject ||
           value.kind == Display::Kind::kFreeObject;
  };
  auto matches = common_parts(before.size(), after.size(), [&](size_t i, size_t j) { return before[i] == after[j]; });
  matches.emplace_back(before.size(), after.size());
  size_t i = 0;
  size_t j = 0;
  for (const auto& [match_before, match_after] : matches) {
    while (i < match_before) {
      if (j < match_after && is_object(before[i]) && is_object(after[j])) {
        pairs.push_back(free_member(&before[i++], &after[j++]));
      } else {
        pairs.push_back(free_member(&before[i++], nullptr));
      }
    }
    while (j < match_after) pairs.push_back(free_member(nullptr, &after[j++]));
    if (i < before.size() && j < after.size()) pairs.push_back(free_member(&before[i++], &after[j++]));
  }
  return pairs;
}

std::vector<Pair> set_pairs(const std::vector<Display>& before, const std::vector<Display>& after) {
  return unordered_pairs(pointers(before), pointers(after));
}

std::vector<std::pair<std::string, Pair>> block_pairs(const DisplayBlocks* before, const DisplayBlocks* after) {
  static const DisplayBlocks kNone;
  const auto& left = (before == nullptr ? kNone : *before).blocks;
  const auto& right = (after == nullptr ? kNone : *after).blocks;
  const DisplayNesting nesting = (after == nullptr ? *before : *after).nesting;
  std::vector<std::pair<std::string, Pair>> pairs;
  if (nesting == DisplayNesting::kSet) {
    std::vector<const Display*> old_blocks(left.size());
    std::vector<const Display*> new_blocks(right.size());
    std::ranges::transform(left, old_blocks.begin(), [](const auto& each) { return &each.second; });
    std::ranges::transform(right, new_blocks.begin(), [](const auto& each) { return &each.second; });
    for (const Pair& pair : unordered_pairs(old_blocks, new_blocks)) pairs.emplace_back("", pair);
  } else if (nesting == DisplayNesting::kMap) {
    std::map<std::string, Pair> by_key;
    for (const auto& [key, block] : left) by_key[key].before = &block;
    for (const auto& [key, block] : right) by_key[key].after = &block;
    for (const auto& [key, pair] : by_key) pairs.emplace_back(key, paired(pair.before, pair.after));
  } else {
    for (size_t i = 0; i < std::max(left.size(), right.size()); ++i) {
      pairs.emplace_back(
          "", paired(i < left.size() ? &left[i].second : nullptr, i < right.size() ? &right[i].second : nullptr));
    }
  }
  return pairs;
}

}  // namespace terrace::cli
