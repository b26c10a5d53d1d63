// Keeps disk space for the file in which dockerd stores the states of its tasks. dockerd reports a state to the swarm
// only if it could store it, and never tries again. After a full disk, dead tasks would count as starting or running
// for ever, and nothing would replace them.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace terrace::node {

inline constexpr const char* kTaskDatabase = "var/lib/docker/swarm/worker/tasks.db";
inline constexpr int64_t kRoomForTasks = 16 << 20;  // bytes

// Allocates the blocks of the file, and kRoomForTasks more. Its size and content stay. A missing file is no error.
Status<> reserve_room_for_tasks(const std::string& path);

}  // namespace terrace::node
