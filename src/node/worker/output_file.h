// Reads a task's output from the file of Docker's log driver "local", which alone keeps each byte. Docker's API has no
// position to continue at, and a manager ends the logs without an error when the task's node fails to read them.
//
// An entry is a protocol buffer (Docker's logdriver/entry.proto) between two copies of its length. Docker does not
// promise that format, so whatever differs from it is reported as a loss.
#pragma once

#include <cstdint>
#include <string>

#include "records/apps/run_output.h"

namespace terrace::node {

// Returns the page at `position`. `has_ended` must be from before the call. A page for raw_text() is larger.
OutputPage read_output_file(const std::string& path, uint64_t position, bool has_ended, bool is_raw = false);

}  // namespace terrace::node
