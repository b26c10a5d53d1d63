// How a run gets its standard input. A swarm can't close a task's input, so the task begins with src/probe.cpp. That
// waits until its node has stored the whole input in a volume, and then becomes the command, which reads that file.
//
// The entrypoint alone marks such a run. So an agent that knows nothing of input can't start the command without it.
#pragma once

#include <string>
#include <vector>

namespace terrace::inline docker {

inline constexpr const char* kInputOption = "-stdin";  // of the probe
inline constexpr const char* kInputMount = "/.terrace-input";
inline constexpr const char* kInputVolumeLabel = "terrace.run-input";
// The files in that volume. The second appears when the first is whole. It has the command's words, each with a NUL.
inline constexpr const char* kInputFile = "/input";
inline constexpr const char* kInputCommandFile = "/command";

// An empty `entrypoint` stands for the usual one.
std::vector<std::string> with_input_wait(std::vector<std::string> entrypoint);
std::vector<std::string> without_input_wait(std::vector<std::string> entrypoint);
bool has_input_wait(const std::vector<std::string>& entrypoint);

}  // namespace terrace::inline docker
