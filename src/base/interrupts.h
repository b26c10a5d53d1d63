// The number of SIGINTs and SIGTERMs that the current handler has received. Code that blocks the loop polls it, because
// the loop cannot deliver a signal meanwhile.
#pragma once

#include <csignal>

namespace terrace {

inline volatile std::sig_atomic_t g_interrupts = 0;

}  // namespace terrace
