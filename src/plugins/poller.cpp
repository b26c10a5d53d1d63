#include "plugins/poller.h"

#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>

namespace terrace::plugins {

Poller::Poller()
    : epoll_(::epoll_create1(EPOLL_CLOEXEC)), timer_(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK)) {
  watch(timer_, EPOLLIN, [this](uint32_t) {
    uint64_t times = 0;
    // A timer that was reset during this dispatch has not expired yet.
    if (::read(timer_, &times, sizeof times) < 0) return;
    const std::function<void()> on_time = std::move(on_time_);
    on_time_ = nullptr;
    if (on_time) on_time();
  });
}

Poller::~Poller() {
  ::close(timer_);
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

void Poller::set_timer(Duration length, std::function<void()> on_time) {
  itimerspec when{};
  // Zero would cancel the timer.
  const auto nanoseconds = std::max<int64_t>(length.count(), 1);
  if (length.count() >= 0) {
    when.it_value.tv_sec = nanoseconds / 1'000'000'000;
    when.it_value.tv_nsec = nanoseconds % 1'000'000'000;
    on_time_ = std::move(on_time);
  }
  ::timerfd_settime(timer_, 0, &when, nullptr);
}

void Poller::dispatch(Duration timeout) {
  std::array<epoll_event, 32> events{};
  const int64_t milliseconds = timeout.count() < 0 ? -1 : timeout.count() / 1'000'000;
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
