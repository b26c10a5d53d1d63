// The files in the volume of a run's input. See docker/task_input.h. Each function can be repeated.
//
// A task that has started can write to that folder, so only regular files are opened, and no links.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "base/result.h"

namespace terrace::node {

bool is_input_released(const std::string& folder);

// Fails if that would leave a gap.
Status<> append_input(const std::string& folder, uint64_t position, std::string_view bytes);
// Lets the command start. Fails unless the input has `size` bytes.
Status<> release_input(const std::string& folder, uint64_t size, const std::vector<std::string>& command);
// Empties the file. Returns whether it is known that nobody has read from it.
Result<bool> delete_input(const std::string& folder);

// Returns what Docker would run without the wait for input. Both are the member "Config" of an inspected object.
std::vector<std::string> command_after_input(const nlohmann::json& container, const nlohmann::json& image);

}  // namespace terrace::node
