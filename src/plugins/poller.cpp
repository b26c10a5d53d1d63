#include "plugins/poller.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <array>

namespace terrace::plugins {

Poller::Poller() : epoll_(::epoll_create1(EPOLL_CLOEXEC)) {}

Poller::~Poller() {
  ::close(epoll_);
}

void Poller::watch(int fd, uint32_t events, std::function<void(uint32_t)> on_ready) {
  epoll_event event{};
  event.events = events;
  event.data.fd = fd;
  const bool is_new = watched_.find(fd) == watched_.end();
  ::epoll_ctl(epoll_, is_new ? EPOLL_CTL_ADD : EPOLL_CTL_MOD, fd, &event);
  watched_[fd] = std::move(on_ready);
}

void Poller::forget(int fd) {
  if (watched_.erase(fd) > 0) ::epoll_ctl(epoll_, EPOLL_CTL_DEL, fd, nullptr);
}

void Poller::dispatch(Duration timeout) {
  std::array<epoll_event, 32> events{};
  const int64_t milliseconds = std::chrono::ceil<std::chrono::milliseconds>(timeout).count();
  const int count =
      ::epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), static_cast<int>(milliseconds));
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events[static_cast<size_t>(i)];
    // An earlier callback may have removed the descriptor.
    auto watched = watched_.find(event.data.fd);
    if (watched == watched_.end()) continue;
    const std::function<void(uint32_t)> on_ready = watched->second;
    on_ready(event.events);
  }
}

}  // namespace terrace::plugins
