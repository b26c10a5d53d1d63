// Describes the exception that is being handled, in a catch block or in a handler of std::terminate.
#pragma once

#include <string>

namespace terrace {

// Returns whether it is std::bad_alloc. Allocates nothing.
bool is_out_of_memory() noexcept;

// Returns its type and message: "std::out_of_range: no such type". The input that the JSON library quotes is left out,
// because it may be a secret.
std::string current_exception_text();

}  // namespace terrace
