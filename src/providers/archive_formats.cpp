#include "providers/archive_formats.h"

#include <fmt/format.h>
#include <zlib.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "lang/deflate.h"

namespace terrace::providers {

namespace {

class Bytes {
 public:
  Bytes& two(uint32_t value) { return number(value, 2); }
  Bytes& four(uint64_t value) { return number(value, 4); }
  Bytes& text(std::string_view more) {
    text_ += more;
    return *this;
  }
  std::size_t size() const { return text_.size(); }
  std::string take() { return std::move(text_); }

 private:
  Bytes& number(uint64_t value, int count) {
    for (int i = 0; i < count; ++i) text_ += static_cast<char>(value >> (8 * i) & 0xff);
    return *this;
  }
  std::string text_;
};

uint32_t checksum(std::string_view bytes) {
  return static_cast<uint32_t>(crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()));
}

bool is_ascii(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < 0x80; });
}

// --- zip

constexpr uint32_t kVersion = 20;
constexpr uint32_t kMadeByUnix = 3U << 8;
constexpr uint32_t kSizesFollow = 0x8, kNameIsUtf8 = 0x800;
constexpr uint32_t kDeflated = 8;
constexpr uint32_t kRegularFile = 0100000, kReadOnlyOfDos = 1;
constexpr uint32_t kNoDate = 0, kDateOfFiles = 0x8a21;  // a zero time wraps around to this date

// Adds the fields that the local header and the central directory share.
Bytes& add_common(Bytes& to, const ArchiveMember& member) {
  return to.two(kVersion)
      .two(kSizesFollow | (is_ascii(member.name) ? 0 : kNameIsUtf8))
      .two(kDeflated)
      .two(0)
      .two(member.mode ? kDateOfFiles : kNoDate);
}

// --- tar

constexpr std::size_t kRecord = 512;
constexpr std::size_t kLongestName = 100, kLongestPrefix = 155;
constexpr char kFile = '0', kExtended = 'x';

std::string octal(uint64_t value, int digits) {
  return fmt::format("{:0{}o}", value, digits) + '\0';
}

void put(std::string& record, std::size_t at, std::string_view text) {
  std::copy(text.begin(), text.end(), record.begin() + static_cast<std::ptrdiff_t>(at));
}

std::string tar_header(std::string_view name, std::string_view prefix, uint32_t mode, uint64_t size, char type) {
  std::string record(kRecord, '\0');
  put(record, 0, name.substr(0, kLongestName));
  put(record, 100, octal(mode, 7));
  put(record, 108, octal(0, 7));  // user
  put(record, 116, octal(0, 7));  // group
  put(record, 124, octal(size, 11));
  put(record, 136, octal(0, 11));  // time
  put(record, 148, "        ");    // the checksum, which is computed with spaces in this field
  record[156] = type;
  put(record, 257,
      std::string_view("ustar\0"
                       "00",
                       8));
  if (type == kFile) {
    put(record, 329, octal(0, 7));  // devices
    put(record, 337, octal(0, 7));
  }
  put(record, 345, prefix);
  uint32_t sum = 0;
  for (const char c : record) sum += static_cast<unsigned char>(c);
  put(record, 148, octal(sum, 6) + " ");
  return record;
}

void pad(std::string& text) {
  text.resize((text.size() + kRecord - 1) / kRecord * kRecord, '\0');
}

// Returns the slash at which to split a long name so that both parts fit, or nullopt.
std::optional<std::size_t> cut_of(std::string_view name) {
  const std::size_t slash = name.substr(0, kLongestPrefix + 1).rfind('/');
  if (slash == std::string_view::npos || slash == 0 || slash > kLongestPrefix) return std::nullopt;
  const std::size_t rest = name.size() - slash - 1;
  return rest == 0 || rest > kLongestName ? std::nullopt : std::optional(slash);
}

// Returns a pax record such as "27 path=a/long/name\n". The number is the length of the whole line.
std::string extended_record(const std::string& name) {
  const std::string rest = " path=" + name + "\n";
  std::size_t length = rest.size() + std::to_string(rest.size()).size();
  length = rest.size() + std::to_string(length).size();
  return std::to_string(length) + rest;
}

std::string ascii_part(std::string_view text) {
  std::string kept;
  std::copy_if(text.begin(), text.end(), std::back_inserter(kept),
               [](char c) { return static_cast<unsigned char>(c) < 0x80; });
  return kept;
}

void add_tar_entry(std::string& tar, const ArchiveMember& member) {
  const uint32_t mode = member.mode.value_or(0);
  std::string name = member.name, prefix;
  if (!is_ascii(name) || name.size() > kLongestName) {
    const std::optional<std::size_t> cut = is_ascii(name) ? cut_of(name) : std::nullopt;
    if (cut) {
      prefix = name.substr(0, *cut);
      name.erase(0, *cut + 1);
    } else {
      const std::size_t slash = name.rfind('/');
      const std::string folder = slash == std::string::npos ? "" : name.substr(0, slash + 1);
      const std::string text = extended_record(name);
      std::string special = ascii_part(folder + "PaxHeaders.0/" + name.substr(folder.size())).substr(0, kLongestName);
      while (special.ends_with('/')) special.pop_back();
      tar += tar_header(special, "", 0, text.size(), kExtended) + text;
      pad(tar);
      name = ascii_part(name);
    }
  }
  tar += tar_header(name, prefix, mode, member.content.size(), kFile) + member.content;
  pad(tar);
}

}  // namespace

std::string zip_of(const std::vector<ArchiveMember>& members) {
  Bytes file, list;
  for (const ArchiveMember& member : members) {
    const std::size_t begin = file.size();
    const std::string packed = lang::deflate(member.content, lang::DeflateEffort::kFaster);
    const uint32_t sum = checksum(member.content);
    file.text("PK\x03\x04");
    add_common(file, member).four(0).four(0).four(0).two(static_cast<uint32_t>(member.name.size())).two(0);
    file.text(member.name).text(packed);
    file.text("PK\x07\x08").four(sum).four(packed.size()).four(member.content.size());
    const uint32_t mode = member.mode.value_or(0);
    const uint32_t attributes = member.mode ? (kRegularFile | mode) << 16 | (mode & 0200 ? 0 : kReadOnlyOfDos) : 0;
    list.text("PK\x01\x02").two(kVersion | (member.mode ? kMadeByUnix : 0));
    add_common(list, member).four(sum).four(packed.size()).four(member.content.size());
    list.two(static_cast<uint32_t>(member.name.size())).two(0).two(0).two(0).two(0).four(attributes).four(begin);
    list.text(member.name);
  }
  const std::size_t begin = file.size(), size = list.size();
  const auto count = static_cast<uint32_t>(members.size());
  file.text(list.take()).text("PK\x05\x06").two(0).two(0).two(count).two(count).four(size).four(begin).two(0);
  return file.take();
}

std::string tar_gz_of(const std::vector<ArchiveMember>& members) {
  std::string tar;
  for (const ArchiveMember& member : members) add_tar_entry(tar, member);
  tar.append(2 * kRecord, '\0');
  Bytes file;
  file.text(std::string_view("\x1f\x8b\x08\0\0\0\0\0\0\xff", 10));
  file.text(lang::deflate(tar, lang::DeflateEffort::kNormal)).four(checksum(tar)).four(tar.size());
  return file.take();
}

}  // namespace terrace::providers
