#include "plugins/digest_cache.h"

#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <thread>

#include <fmt/format.h>

#include "base/descriptor.h"
#include "base/encoding.h"
#include "base/file_digest.h"
#include "base/file_system.h"

namespace terrace::plugins {

namespace {

constexpr off_t kSmallestCachedFile = 1 << 20;
constexpr size_t kSha256Digits = 64;
constexpr std::chrono::milliseconds kClockTick{50};  // more than a tick of the clock that stamps files

// Returns what identifies the file's content; empty if the file is missing.
std::string stamp_of(const std::string& path, struct stat& info) {
  if (::stat(path.c_str(), &info) != 0) return {};
  return fmt::format("{} {} {} {}.{} {}.{} ", info.st_dev, info.st_ino, info.st_size, info.st_mtim.tv_sec,
                     info.st_mtim.tv_nsec, info.st_ctim.tv_sec, info.st_ctim.tv_nsec);
}

// Network and FAT file systems have no ctime that can be trusted. tmpfs misses writes through a mapping.
bool has_reliable_ctime(const Descriptor& file) {
  constexpr uint32_t kZfs = 0x2FC12FC1;
  constexpr std::array<uint32_t, 6> kTypes = {EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC,       BTRFS_SUPER_MAGIC,
                                              F2FS_SUPER_MAGIC, OVERLAYFS_SUPER_MAGIC, kZfs};
  struct statfs system {};
  return ::fstatfs(file.get(), &system) == 0 &&
         std::find(kTypes.begin(), kTypes.end(), static_cast<uint32_t>(system.f_type)) != kTypes.end();
}

// The kernel refuses a read lease while the file is open or mapped for writing. Only the file's owner can ask.
bool is_being_written(const Descriptor& file) {
  ::fcntl(file.get(), F_SETSIG, SIGURG);  // by default, a writer's arrival would end this process with SIGIO
  if (::fcntl(file.get(), F_SETLEASE, F_RDLCK) != 0) return errno == EAGAIN;
  ::fcntl(file.get(), F_SETLEASE, F_UNLCK);
  return false;
}

// Returns true if every change from now on gives the file another ctime. A change in the tick of the last one would
// not, so this waits for that tick to end.
bool wait_until_settled(const std::string& path, const struct stat& info) {
  using namespace std::chrono;
  const Descriptor file = open_file(path, O_RDONLY | O_NONBLOCK);
  if (!has_reliable_ctime(file)) return false;
  const nanoseconds resolution = seconds(info.st_ctim.tv_nsec == 0 ? 1 : 0);  // some disks store whole seconds
  const nanoseconds changed = seconds(info.st_ctim.tv_sec) + nanoseconds(info.st_ctim.tv_nsec);
  const nanoseconds left = changed + resolution + kClockTick - system_clock::now().time_since_epoch();
  if (left > kClockTick) return false;
  std::this_thread::sleep_for(left);
  return !is_being_written(file);
}

bool is_private(const std::string& path) {
  struct stat info {};
  return ::stat(path.c_str(), &info) == 0 && info.st_uid == ::geteuid() && (info.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

}  // namespace

Result<std::string, std::string> cached_sha256(const std::string& path, const std::string& cache) {
  SystemFileSystem files;
  struct stat info {};
  const std::string stamp = stamp_of(path, info);
  const bool uses_cache = !cache.empty() && info.st_size >= kSmallestCachedFile;
  const std::string entry = join_path(cache, fmt::format("{:x}_{:x}", info.st_dev, info.st_ino));
  if (uses_cache && is_private(entry)) {
    const Result<std::string, FileError> text = files.read(entry);
    if (text && text->starts_with(stamp) && text->size() == stamp.size() + kSha256Digits)
      return text->substr(stamp.size());
  }
  const bool is_settled = uses_cache && wait_until_settled(path, info);
  const Result<std::string, std::string> digest = file_digest(path, "sha256");
  if (!digest) return digest;
  std::string digits = hex_encode(*digest);
  // Without the entry, the next run only takes longer.
  if (is_settled && stamp_of(path, info) == stamp && files.make_directories(cache, 0700).ok())
    (void)files.write_atomic(entry, stamp + digits, 0600);
  return digits;
}

}  // namespace terrace::plugins
