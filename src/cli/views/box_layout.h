// Lays out the boxes of a drawing in columns, so that no arrow passes behind a box. The pages' graph of stacks uses it.
#pragma once

#include <vector>

#include "cli/views/drawing.h"

namespace terrace::cli {

struct BoxLayout {
  struct Place {
    int column = 0;
    int middle = 0;  // in pixels from the top
  };
  std::vector<Place> boxes;
  // For each of box_arrows: its place in every column from its tail to its head.
  std::vector<std::vector<Place>> arrows;
  int height = 0;
};

// Puts each box to the right of those that it points to. The arrows must not form a cycle.
BoxLayout lay_out_boxes(const Drawing& drawing, int box_height);

}  // namespace terrace::cli
