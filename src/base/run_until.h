// Runs a task until it ends, an event is set or a timeout passes.
#pragma once

#include <memory>
#include <optional>

#include "base/loop.h"

namespace terrace {

// Returns the task's result, or nullopt if `until` is set first. The unfinished task then stays in the loop: call
// Loop::drop_tasks() before destroying anything that it uses.
template <typename T>
std::optional<T> run_until(Loop& loop, Task<T> task, const std::shared_ptr<Event>& until) {
  auto value = std::make_shared<std::optional<T>>();
  loop.spawn([](Task<T> running, std::shared_ptr<std::optional<T>> result, std::shared_ptr<Event> done) -> Task<void> {
    result->emplace(co_await running);
    done->set();
  }(std::move(task), value, until));
  loop.run([](std::shared_ptr<Event> event) -> Task<void> {
    Event& ended = *event;
    co_await ended;
  }(until));
  return std::move(*value);
}

// Like run_until(), with a timeout. For best-effort work, such as releasing a lock while a service does not respond.
template <typename T>
std::optional<T> run_within(Loop& loop, Duration limit, Task<T> task) {
  auto ended = std::make_shared<Event>(loop);
  loop.spawn([](Loop& clock, Duration length, std::shared_ptr<Event> event) -> Task<void> {
    co_await clock.sleep(length);
    event->set();
  }(loop, limit, ended));
  return run_until(loop, std::move(task), ended);
}
inline constexpr Duration kUnlockingTime = std::chrono::seconds(5);

}  // namespace terrace
