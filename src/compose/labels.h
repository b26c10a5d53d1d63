// The labels that users set, next to those of cron.h and https_label.h.
#pragma once

namespace terrace::compose {

// Under a service's `deploy`.
inline constexpr const char* kAlarmLabel = "terrace.alarm";
inline constexpr const char* kWatchLabel = "terrace.watch";
inline constexpr const char* kRebalanceLabel = "terrace.rebalance";
inline constexpr const char* kColocateLabel = "terrace.colocate";  // whether all replicas share one node and one copy
inline constexpr const char* kBackupLabel = "terrace.backup";  // for the whole application: a cron line, or kNoBackups
inline constexpr const char* kNoBackups = "off";
// Commands before 0.4.0 wrote its only value, "disable", for `security_opt: [label=disable]`.
inline constexpr const char* kSelinuxLabel = "terrace.selinux";

// Of a volume that is a folder on the cluster's file system.
inline constexpr const char* kSharedLabel = "terrace.shared";

// The label of a volume whose data may be lost, such as a cache.
inline constexpr const char* kDisposableLabel = "terrace.disposable";

}  // namespace terrace::compose
