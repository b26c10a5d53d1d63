// Tells which errors have one cause, so that a command across stacks prints it once.
#pragma once

#include <string>

#include "diag/diagnostic.h"

namespace terrace::cli {

// Returns the cause of an error that is not about one object, but about the disk, the network, the credentials, their
// permissions or another run's locks: "No space left on device", "ExpiredToken". Returns an empty string for any other.
// `text` is the error's summary and detail.
std::string general_cause(const std::string& text);
std::string general_cause(const Diagnostic& diagnostic);

// Returns a text that is equal for diagnostics with one cause. Places are left out, because stacks have the same
// variables and backends in files of their own.
std::string cause_of(const Diagnostic& diagnostic);

// Returns the permission that an error says is missing, or an empty string.
std::string missing_permission(const std::string& text);

// Returns the command that removes the lock which an error could not release, or an empty string.
std::string unlock_command(const Diagnostic& diagnostic);

// Whether an error says that a state could not be saved, and where that state is instead.
enum class UnsavedState : uint8_t { kNo, kInErroredFile, kPrinted, kInJournal };
UnsavedState unsaved_state(const Diagnostic& diagnostic);

// Returns the first line of an error, with AWS's response cut down to its code: "creating EC2 VPC: VpcLimitExceeded".
std::string brief_error(const std::string& text);

}  // namespace terrace::cli
