// Puts the program src/probe.cpp where tasks mount it.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/embedded.h"
#include "base/file_system.h"

namespace terrace::node {

// Only terraced has it.
std::span<const EmbeddedFile> embedded_probe();

// Leaves an equal file alone, so that a full disk does not matter. It outlasts a reboot.
Status<> install_probe(FileSystem& files, const std::string& root, std::string_view program);

}  // namespace terrace::node
