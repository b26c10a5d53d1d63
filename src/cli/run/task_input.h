// This program's standard input, as that of a task.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"

namespace terrace::cli {

// Returns whether it is a file with data that nobody has begun to read, or a pipe with data. Takes nothing from it.
// A file that is partly read belongs to somebody else, such as a shell's loop.
bool has_waiting_input();

// Returns the bytes that are left of a file, or nullopt for a pipe or a device. Fails if it can't be read.
Result<std::optional<uint64_t>> input_size();

// See cluster::InputDelivery::Source.
Result<std::optional<std::string>> read_task_input(size_t limit);

}  // namespace terrace::cli
