#include "modules/archive.h"

#include <archive.h>
#include <archive_entry.h>
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <memory>

namespace terrace::modules {

namespace {

using Reader = std::unique_ptr<archive, decltype(&archive_read_free)>;
using Writer = std::unique_ptr<archive, decltype(&archive_write_free)>;

constexpr std::size_t kBlock = 64 * 1024;

Failure<std::string> error_from(archive* from) {
  const char* said = archive_error_string(from);
  return Failure{said == nullptr ? "the archive is damaged" : fmt::format("the archive can't be unpacked: {}", said)};
}

Status<std::string> copy_data(archive* from, archive* to, uint64_t& left, const UnpackLimits& limits) {
  const void* block = nullptr;
  std::size_t size = 0;
  la_int64_t offset = 0;
  uint64_t end = 0;
  for (;;) {
    const int read = archive_read_data_block(from, &block, &size, &offset);
    if (read < ARCHIVE_WARN) return error_from(from);
    // The holes of a sparse file count.
    const uint64_t added = std::max<uint64_t>(static_cast<uint64_t>(offset) + size, end) - end;
    if (added > left) return Failure{fmt::format("it is larger than {} MiB when unpacked", limits.bytes >> 20)};
    left -= added;
    end += added;
    if (read == ARCHIVE_EOF) return {};
    if (archive_write_data_block(to, block, size, offset) < ARCHIVE_WARN) return error_from(to);
  }
}

// Accepts files, folders and links, but no devices or pipes.
bool is_supported(archive_entry* entry) {
  const auto type = archive_entry_filetype(entry);
  return type == AE_IFREG || type == AE_IFDIR || type == AE_IFLNK || archive_entry_hardlink(entry) != nullptr;
}

}  // namespace

Status<std::string> unpack_archive(const std::string& path, const std::string& folder, const UnpackLimits& limits) {
  // Symbolic links above the folder are the user's and are followed. Links in the archive must not lead outside it.
  std::error_code error;
  const std::string root = std::filesystem::canonical(folder, error).string() + "/";
  if (error) return Failure{fmt::format("{}: {}", folder, error.message())};
  const Reader reader(archive_read_new(), archive_read_free);
  archive_read_support_filter_gzip(reader.get());
  archive_read_support_filter_bzip2(reader.get());
  archive_read_support_filter_xz(reader.get());
  archive_read_support_format_tar(reader.get());
  archive_read_support_format_zip(reader.get());
  if (archive_read_open_filename(reader.get(), path.c_str(), kBlock) != ARCHIVE_OK) return error_from(reader.get());
  const Writer writer(archive_write_disk_new(), archive_write_free);
  archive_write_disk_set_options(
      writer.get(), ARCHIVE_EXTRACT_TIME | ARCHIVE_EXTRACT_SECURE_NODOTDOT | ARCHIVE_EXTRACT_SECURE_SYMLINKS);
  uint64_t left = limits.bytes;
  for (uint64_t entries = 0;; ++entries) {
    archive_entry* entry = nullptr;
    const int read = archive_read_next_header(reader.get(), &entry);
    if (read == ARCHIVE_EOF) break;
    if (read < ARCHIVE_WARN) return error_from(reader.get());
    if (entries == limits.entries) return Failure{fmt::format("it has more than {} files", limits.entries)};
    const char* name = archive_entry_pathname(entry);
    if (name == nullptr) return Failure{std::string("the archive has a file without a name")};
    if (!is_supported(entry)) continue;
    archive_entry_set_pathname(entry, (root + name).c_str());
    if (const char* link = archive_entry_hardlink(entry)) archive_entry_set_hardlink(entry, (root + link).c_str());
    if (archive_write_header(writer.get(), entry) < ARCHIVE_WARN) return error_from(writer.get());
    const Status<std::string> copied = copy_data(reader.get(), writer.get(), left, limits);
    if (!copied.ok()) return copied;
    if (archive_write_finish_entry(writer.get()) < ARCHIVE_WARN) return error_from(writer.get());
  }
  if (archive_write_close(writer.get()) < ARCHIVE_WARN) return error_from(writer.get());
  return {};
}

}  // namespace terrace::modules
