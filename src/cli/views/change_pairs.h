// Pairs the elements, members and blocks of two displayed values, and tells what becomes of each.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "cli/views/display.h"

namespace terrace::cli {

enum class Change : uint8_t { kNone, kCreate, kUpdate, kDelete };

// One element, member or block with what becomes of it.
struct Pair {
  const Display* before = nullptr;
  const Display* after = nullptr;
  Change change = Change::kNone;
};

inline bool is_absent(const Display* value) {
  return value == nullptr || value->kind == Display::Kind::kNull;
}

// None where both are absent, null or equal.
Change change_between(const Display* before, const Display* after);

inline Pair paired(const Display* before, const Display* after) {
  return Pair{before, after, change_between(before, after)};
}

// A member of a free object: one that is not there differs from one that is null.
Pair free_member(const Display* before, const Display* after);

// Lists of one length are compared index by index; others by their longest common subsequence, objects between two
// common elements as changed objects.
std::vector<Pair> list_pairs(const std::vector<Display>& before, const std::vector<Display>& after);

// What went or stayed in the order it had, then what is new.
std::vector<Pair> set_pairs(const std::vector<Display>& before, const std::vector<Display>& after);

// The blocks of one name, with their keys if they have any. One side may be null.
std::vector<std::pair<std::string, Pair>> block_pairs(const DisplayBlocks* before, const DisplayBlocks* after);

// Calls visit(name, before or null, after or null) for each name of either, in order.
template <typename Visit>
void merge_members(const Display* before, const Display* after, const Visit& visit) {
  static const std::vector<std::pair<std::string, Display>> kNoMembers;
  const auto& left = before == nullptr ? kNoMembers : before->members;
  const auto& right = after == nullptr ? kNoMembers : after->members;
  for (size_t i = 0, j = 0; i < left.size() || j < right.size();) {
    if (j == right.size() || (i < left.size() && left[i].first < right[j].first)) {
      visit(left[i].first, &left[i].second, nullptr);
      ++i;
    } else if (i == left.size() || right[j].first < left[i].first) {
      visit(right[j].first, nullptr, &right[j].second);
      ++j;
    } else {
      visit(left[i].first, &left[i].second, &right[j].second);
      ++i;
      ++j;
    }
  }
}

}  // namespace terrace::cli
