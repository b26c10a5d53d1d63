// The images that the agent runs are published in two registries, so that a node depends on neither alone.
#pragma once

#include <string>

namespace terrace::node {

// Returns the name of the same image in its other registry, or an empty string if none is known.
std::string second_source(const std::string& image);

}  // namespace terrace::node
