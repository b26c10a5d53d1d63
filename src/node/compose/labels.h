// The labels that users set, next to those of cron.h, https_label.h and node/repair/volume_watch.h.
#pragma once

namespace terrace::node::compose {

// Under a service's `deploy`.
inline constexpr const char* kAlarmLabel = "terrace.alarm";
inline constexpr const char* kWatchLabel = "terrace.watch";
inline constexpr const char* kRebalanceLabel = "terrace.rebalance";
// Older commands wrote its only value, "disable", for `security_opt: [label=disable]`.
inline constexpr const char* kSelinuxLabel = "terrace.selinux";

// Of a volume that is a folder on the cluster's file system.
inline constexpr const char* kSharedLabel = "terrace.shared";

}  // namespace terrace::node::compose
