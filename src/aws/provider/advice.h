// What an operator does about an error of AWS's: one table from its code and operation to what it means here and how
// to fix it. Whatever shows an ApiError to a person puts this beside it.
#pragma once

#include <string>
#include <string_view>

#include "aws/codec.h"

namespace terrace::aws {

// One or more sentences; empty where nothing is known about the error beyond AWS's own words.
std::string advice(const ApiError& error);
// The error's description, and in a paragraph of its own the advice.
std::string with_advice(const ApiError& error);
// The advice for the StatusMessage of an Auto Scaling group's failed launch, which has no code; empty if there is none.
std::string launch_advice(std::string_view status_message);

// Returns " Did you mean ...?" with the known region that is most like `region`, or else an example of a region.
std::string region_suggestion(std::string_view region);

}  // namespace terrace::aws
