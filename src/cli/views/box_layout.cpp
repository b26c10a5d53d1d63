#include "cli/views/box_layout.h"

#include <algorithm>
#include <map>

namespace terrace::cli {

namespace {

constexpr int kSpace = 14;  // between the slots of a column

// A box, or a lane that is kept free for the arrows that cross a column on their way to one box.
struct Slot {
  BoxLayout::Place place;
  int height = 0;
  std::vector<std::size_t> targets = {};  // the slots in the column to the left that it points to
};

// Returns a slot for each box. A box's column is the length of its longest chain of arrows.
std::vector<Slot> box_slots(const Drawing& drawing, int box_height) {
  std::vector<Slot> slots(drawing.boxes.size(), Slot{{}, box_height});
  for (std::size_t round = 0; round < slots.size(); ++round) {
    for (const auto& [from, to] : drawing.box_arrows)
      slots[from].place.column = std::max(slots[from].place.column, slots[to].place.column + 1);
  }
  return slots;
}

// Adds the lanes to `slots`. Returns the slots that each arrow passes, from its tail to its head.
std::vector<std::vector<std::size_t>> route_arrows(const Drawing& drawing, std::vector<Slot>& slots) {
  std::map<std::pair<std::size_t, int>, std::size_t> lanes;  // by the box at the head, and the column
  std::vector<std::vector<std::size_t>> routes;
  for (const auto& [from, to] : drawing.box_arrows) {
    std::vector<std::size_t> route = {from};
    for (int column = slots[from].place.column - 1; column > slots[to].place.column; --column) {
      const auto [lane, is_new] = lanes.try_emplace({to, column}, slots.size());
      if (is_new) slots.push_back({{column, 0}, 0});
      route.push_back(lane->second);
    }
    route.push_back(to);
    for (std::size_t i = 1; i < route.size(); ++i) slots[route[i - 1]].targets.push_back(route[i]);
    routes.push_back(std::move(route));
  }
  return routes;
}

// Orders the slots of each column by the height of their targets, and stacks them. Returns the height of the picture.
int stack_slots(std::vector<Slot>& slots) {
  std::map<int, std::vector<std::pair<int, std::size_t>>> columns;
  for (std::size_t i = 0; i < slots.size(); ++i) columns[slots[i].place.column].emplace_back(0, i);
  int height = 0;
  for (auto& [column, members] : columns) {
    for (auto& [level, slot] : members) {
      for (const std::size_t target : slots[slot].targets) level += slots[target].place.middle;
      if (!slots[slot].targets.empty()) level /= static_cast<int>(slots[slot].targets.size());
    }
    std::ranges::sort(members);
    int top = 0;
    for (const auto& [level, index] : members) {
      Slot& slot = slots[index];
      slot.place.middle = std::max(level, top + slot.height / 2);
      top = slot.place.middle + slot.height / 2 + kSpace;
    }
    height = std::max(height, top - kSpace);
  }
  return height;
}

}  // namespace

BoxLayout lay_out_boxes(const Drawing& drawing, int box_height) {
  std::vector<Slot> slots = box_slots(drawing, box_height);
  const std::vector<std::vector<std::size_t>> routes = route_arrows(drawing, slots);
  BoxLayout layout;
  layout.height = stack_slots(slots);
  for (std::size_t i = 0; i < drawing.boxes.size(); ++i) layout.boxes.push_back(slots[i].place);
  for (const std::vector<std::size_t>& route : routes) {
    std::vector<BoxLayout::Place>& places = layout.arrows.emplace_back();
    for (const std::size_t slot : route) places.push_back(slots[slot].place);
  }
  return layout;
}

}  // namespace terrace::cli
