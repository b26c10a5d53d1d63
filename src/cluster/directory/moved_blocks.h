// Preserves an operator's edits to blocks that a new version of the platform has moved to another file.
#pragma once

#include <optional>
#include <string>

namespace terrace::cluster {

// Merges the operator's edits into `destination`, for each labelled block that moved there. `base` is the old file as
// terrace wrote it, and `own` is the operator's version. Returns the number of conflicts.
int carry_edits(const std::string& base, const std::string& own, std::string& destination);

// Returns `text` without the blocks that `destination` has, and without the comments directly above them.
std::string without_blocks_of(const std::string& destination, std::string text);

}  // namespace terrace::cluster
