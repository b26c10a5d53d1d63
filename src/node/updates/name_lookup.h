// Looks a name up with one query over UDP, from a socket that may belong to a container's network namespace.
#pragma once

#include <string>

#include "base/readiness.h"
#include "base/stream.h"

namespace terrace::node {

// Returns a socket for has_address() in the network namespace that the thread is in now; -1 if there is none.
int new_lookup_socket();

// Whether the server answers in time, and with an address for the name. Closes the socket.
Task<bool> has_address(Readiness& readiness, int socket, SocketAddress server, std::string name, Duration timeout);

}  // namespace terrace::node
