// Watches several descriptors with epoll, each with a callback. The loop waits on fd(); blocking callers call
// dispatch() themselves.
#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "base/clock.h"

namespace terrace::plugins {

class Poller {
 public:
  Poller();
  ~Poller();
  Poller(const Poller&) = delete;
  Poller& operator=(const Poller&) = delete;

  // Returns a descriptor that is readable when dispatch() has work.
  int fd() const { return epoll_; }
  // Calls `on_ready` with the events that occur (EPOLLIN, ...). Watching a descriptor again replaces its events.
  void watch(int fd, uint32_t events, std::function<void(uint32_t)> on_ready);
  void forget(int fd);
  // Waits up to `timeout`, and runs the callbacks of all ready descriptors.
  void dispatch(Duration timeout);

 private:
  int epoll_;
  std::map<int, std::function<void(uint32_t)>> watched_;
};

}  // namespace terrace::plugins
