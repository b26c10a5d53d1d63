// `terraced forward`: the node's end of `terrace apps forward`. It passes the connections of a Unix socket to a port of
// a container. It connects from inside the container's network, so the image needs no program for that.
#pragma once

#include <cstdint>
#include <string>

#include "base/curl_network.h"
#include "base/loop.h"

namespace terrace::node {

struct PortForward {
  std::string container;
  uint16_t port = 0;
  std::string socket;  // only root and the user who has called sudo can connect
};

// It prints this line when it listens.
inline constexpr const char* kForwardReady = "terrace-forward-ready";
// Its exit codes. An agent of 0.4.0 lacks the command, and exits with 1.
inline constexpr int kForwardFailed = 2;
inline constexpr int kForwardTaskEnded = 3;
inline constexpr int kForwardPortClosed = 4;

// Runs the loop until standard input or the container ends, or `stop` is set. Returns the exit code.
int forward_port(Loop& loop, CurlNetwork& network, const std::string& root, const PortForward& forward, Event& stop);

}  // namespace terrace::node
