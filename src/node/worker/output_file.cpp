#include "node/worker/output_file.h"

#include <sys/statvfs.h>

#include <cstring>
#include <optional>
#include <string_view>

#include <fmt/format.h>

#include "base/descriptor.h"

namespace terrace::node {

namespace {

using Rest = OutputPage::Rest;

constexpr size_t kLengthBytes = 4;
constexpr size_t kMaxEntryBytes = 128U << 10U;  // Docker splits a line at 16 KiB
constexpr size_t kBlockBytes = 256U << 10U;
// A page ends with the block that reaches one of these.
constexpr size_t kPageBytes = 4U << 20U;
constexpr size_t kRawPageBytes = 8U << 20U;
constexpr size_t kPagePieces = 10000;
constexpr uint64_t kPageFileBytes = 32U << 20U;
constexpr uint64_t kFullDiskBytes = 16U << 20U;  // that are free

constexpr const char* kDamagedOutput =
    "Docker's log of the task is damaged, as after a full disk or a crash. To check the node, run \"terrace status\".";

struct ProtoField {
  uint64_t number = 0;
  uint64_t value = 0;
  std::string_view bytes = {};
};

std::optional<uint64_t> take_varint(std::string_view& rest) {
  uint64_t value = 0;
  for (unsigned shift = 0; shift < 64 && !rest.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(rest.front());
    rest.remove_prefix(1);
    value |= uint64_t{byte & 0x7FU} << shift;
    if (byte < 0x80) return value;
  }
  return std::nullopt;
}

// Calls `visit` with each field. Returns false unless all are numbers or strings.
template <typename Visit>
bool visit_proto(std::string_view message, const Visit& visit) {
  constexpr uint64_t kNumber = 0, kString = 2;
  while (!message.empty()) {
    const std::optional<uint64_t> tag = take_varint(message);
    const std::optional<uint64_t> value = take_varint(message);
    if (!tag || !value) return false;
    const uint64_t type = *tag & 7U;
    if (type != kNumber && (type != kString || *value > message.size())) return false;
    const std::string_view bytes = message.substr(0, type == kString ? *value : 0);
    message.remove_prefix(bytes.size());
    visit(ProtoField{*tag >> 3U, *value, bytes});
  }
  return true;
}

// Returns false if the entry is invalid. Docker drops the line break, and marks the parts of a line that have none.
bool add_output_entry(std::string_view entry, std::vector<OutputPiece>& pieces) {
  constexpr uint64_t kSource = 1, kLine = 3, kIsPartial = 4, kPart = 5, kIsLast = 1;
  std::string_view source, line, part;
  bool is_partial = false, is_last = false;
  const auto read_entry = [&](const ProtoField& field) {
    if (field.number == kSource) source = field.bytes;
    if (field.number == kLine) line = field.bytes;
    if (field.number == kIsPartial) is_partial = field.value != 0;
    if (field.number == kPart) part = field.bytes;
  };
  const auto read_part = [&](const ProtoField& field) { is_last |= field.number == kIsLast && field.value != 0; };
  if (!visit_proto(entry, read_entry) || !visit_proto(part, read_part)) return false;
  const bool is_error = source == "stderr";
  if (!is_error && source != "stdout") return false;
  if (pieces.empty() || pieces.back().is_error != is_error) pieces.push_back({is_error});
  pieces.back().bytes += line;
  if (!is_partial || is_last) pieces.back().bytes += '\n';
  return true;
}

// Moves the whole entries from the front of `block` to the page. Returns false at an invalid one.
bool take_output_entries(std::string_view& block, OutputPage& page) {
  while (block.size() >= kLengthBytes) {
    const std::string_view head = block.substr(0, kLengthBytes);
    size_t length = 0;
    for (const char each : head) length = length << 8U | static_cast<unsigned char>(each);
    if (length > kMaxEntryBytes) return false;
    const size_t size = length + 2 * kLengthBytes;
    if (block.size() < size) break;
    if (!block.substr(0, size).ends_with(head) || !add_output_entry(block.substr(kLengthBytes, length), page.pieces))
      return false;
    block.remove_prefix(size);
    page.next += size;
  }
  return true;
}

size_t output_bytes(const OutputPage& page) {
  size_t bytes = 0;
  for (const OutputPiece& piece : page.pieces) bytes += piece.bytes.size();
  return bytes;
}

// Docker drops the lines that it can't write.
bool is_on_full_disk(const Descriptor& file) {
  struct statvfs disk {};
  return ::fstatvfs(file.get(), &disk) != 0 || disk.f_bfree * disk.f_frsize < kFullDiskBytes;
}

OutputPage with_loss(OutputPage page, std::string why) {
  page.rest = Rest::kLost;
  page.why = std::move(why);
  return page;
}

std::string unreadable_output(int error) {
  return fmt::format("Docker's log of the task can't be read: {}.", std::strerror(error));
}

OutputPage read_output_page(const Descriptor& file, uint64_t position, bool has_ended, size_t limit) {
  OutputPage page{.rest = Rest::kMore, .next = position};
  std::string buffer(kBlockBytes, '\0');
  while (page.next - position < kPageFileBytes && page.pieces.size() < kPagePieces && output_bytes(page) < limit) {
    const ssize_t count = ::pread(file.get(), buffer.data(), buffer.size(), static_cast<off_t>(page.next));
    if (count < 0) return with_loss({}, unreadable_output(errno));
    const std::string_view block(buffer.data(), static_cast<size_t>(count));
    std::string_view rest = block;
    if (!take_output_entries(rest, page)) return with_loss(std::move(page), kDamagedOutput);
    if (rest.size() < block.size()) continue;
    if (has_ended && !rest.empty()) return with_loss(std::move(page), kDamagedOutput);
    if (is_on_full_disk(file))
      return with_loss(std::move(page), "The disk of the task's node is full. To check it, run \"terrace status\".");
    page.rest = has_ended ? Rest::kNothing : Rest::kNotYet;
    break;
  }
  return page;
}

}  // namespace

// The second file only shows that the first was full. Each option overrides the node's default.
OutputPage read_output_file(const std::string& path, uint64_t position, bool has_ended, bool is_raw) {
  const Descriptor file = open_file(path, O_RDONLY);
  const int error = errno;
  // Docker renames a full file before it creates the next. So without that name, the open file is the first.
  if (::access((path + ".1").c_str(), F_OK) == 0)
    return with_loss({},
                     "The output is over the limit of 1 GB, in which each line counts 30 bytes more. Compress it, or "
                     "write it to a volume or a bucket.");
  if (!file.valid()) return with_loss({}, unreadable_output(error));
  return read_output_page(file, position, has_ended, is_raw ? kRawPageBytes : kPageBytes);
}

}  // namespace terrace::node
