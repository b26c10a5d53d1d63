#include "cluster/transfer/dump_file.h"

#include <array>
#include <cstring>
#include <filesystem>

#include <archive.h>
#include <fmt/format.h>
#include <re2/re2.h>
#include <zlib.h>

#include "cluster/cluster.h"

namespace terrace::cluster {

namespace {

constexpr size_t kDumpPieceBytes = 64U << 10U;

struct OtherFile {
  const char* pattern;
  const char* what;
};
constexpr std::array<OtherFile, 7> kOtherFiles = {{
    {"(?m)^-- PostgreSQL database cluster dump", "is one of pg_dumpall. Dump the one database with pg_dump"},
    {"(?m)^-- (MySQL|MariaDB) dump", "is one of MySQL. Only PostgreSQL's can be loaded"},
    {"^(SQLite format 3|PRAGMA foreign_keys)", "is one of SQLite. Only PostgreSQL's can be loaded"},
    {R"(^(\xFF\xFE|\xFE\xFF))", "is in UTF-16, as PowerShell's > writes it. Make it again with pg_dump --file"},
    {R"(^PK\x03\x04)", "is a ZIP archive. Unpack it first"},
    {R"((?s)^.{257}ustar)", "is a tar archive, but not pg_dump's. Unpack it first"},
    {"^$", "is empty"},
}};

std::string what_else(const std::string& start) {
  for (const OtherFile& each : kOtherFiles) {
    if (RE2::PartialMatch(start, RE2(each.pattern, RE2::Latin1))) return each.what;
  }
  return "was not written by pg_dump: it lacks the first line, \"PostgreSQL database dump\"";
}

bool is_whole_gzip(const std::string& path) {
  const std::unique_ptr<gzFile_s, int (*)(gzFile)> file(gzopen(path.c_str(), "rbe"), gzclose);
  if (!file) return false;
  std::string piece(kDumpPieceBytes, '\0');
  for (int got = 1; got > 0;) got = gzread(file.get(), piece.data(), kDumpPieceBytes);
  int code = Z_OK;
  gzerror(file.get(), &code);
  return code == Z_OK;
}

bool can_unpack(const std::string& path, int filter) {
  const std::unique_ptr<archive, int (*)(archive*)> reader(archive_read_new(), archive_read_free);
  archive_read_append_filter(reader.get(), filter);  // only this one: a large object may itself be compressed
  archive_read_support_format_empty(reader.get());
  archive_read_support_format_raw(reader.get());
  archive_entry* entry = nullptr;
  if (archive_read_open_filename(reader.get(), path.c_str(), kDumpPieceBytes) != ARCHIVE_OK) return false;
  if (const int state = archive_read_next_header(reader.get(), &entry); state != ARCHIVE_OK)
    return state == ARCHIVE_EOF;
  std::string piece(kDumpPieceBytes, '\0');
  la_ssize_t got = 1;
  while (got > 0) got = archive_read_data(reader.get(), piece.data(), piece.size());
  return got == 0;
}

}  // namespace

Status<> check_dump_folder(const std::string& path) {
  std::error_code error;
  for (std::filesystem::directory_iterator each(path, error), end; !error && each != end; each.increment(error)) {
    const std::string file = each->path();
    if ((file.ends_with(".gz") && !is_whole_gzip(file)) ||
        (file.ends_with(".zst") && !can_unpack(file, ARCHIVE_FILTER_ZSTD)) ||
        (file.ends_with(".lz4") && !can_unpack(file, ARCHIVE_FILTER_LZ4)))
      return refuse("The dump can't be loaded", file + " is cut off or damaged. Nothing was changed.");
  }
  if (error) return refuse("Cannot read the dump", fmt::format("{}: {}.", path, error.message()));
  return {};
}

// libarchive does not verify the checksum of gzip. So zlib comes first, which passes other files on as they are.
class DumpFile::Unpacker {
 public:
  explicit Unpacker(gzFile file) : file_(file, gzclose), reader_(archive_read_new(), archive_read_free) {
    archive_read_support_filter_bzip2(reader_.get());
    archive_read_support_filter_lz4(reader_.get());
    archive_read_support_filter_xz(reader_.get());
    archive_read_support_filter_zstd(reader_.get());
    archive_read_support_format_empty(reader_.get());
    archive_read_support_format_raw(reader_.get());
    archive_entry* entry = nullptr;
    state_ = archive_read_open(reader_.get(), this, nullptr, read_file, nullptr);
    if (state_ == ARCHIVE_OK) state_ = archive_read_next_header(reader_.get(), &entry);
  }

  // Fills a piece, unless the file ends.
  Result<std::string, std::string> read() {
    std::string piece(state_ == ARCHIVE_OK ? kDumpPieceBytes : 0, '\0');
    const la_ssize_t got = piece.empty() ? 0 : archive_read_data(reader_.get(), piece.data(), piece.size());
    if (!error_.empty()) return Failure{error_};
    if (got < 0 || state_ < ARCHIVE_OK) {
      const char* cause = archive_error_string(reader_.get());
      return Failure{std::string(cause == nullptr ? "it is cut off" : cause)};
    }
    piece.resize(static_cast<size_t>(got));
    return piece;
  }

 private:
  static la_ssize_t read_file(archive* /*reader*/, void* data, const void** bytes) {
    auto& self = *static_cast<Unpacker*>(data);
    *bytes = self.buffer_.data();
    const int got = gzread(self.file_.get(), self.buffer_.data(), kDumpPieceBytes);
    int code = Z_OK;
    const std::string_view cause = gzerror(self.file_.get(), &code);
    if (code == Z_OK) return got;
    self.error_ = cause.substr(cause.rfind(": ") + 2);  // after the path
    return -1;
  }

  std::unique_ptr<gzFile_s, int (*)(gzFile)> file_;
  std::array<char, kDumpPieceBytes> buffer_{};
  std::string error_;
  std::unique_ptr<archive, int (*)(archive*)> reader_;
  int state_ = ARCHIVE_OK;
};

DumpFile::DumpFile(std::string path, std::unique_ptr<Unpacker> unpacker)
    : path_(std::move(path)), unpacker_(std::move(unpacker)) {}
DumpFile::DumpFile(DumpFile&&) noexcept = default;
DumpFile::~DumpFile() = default;

Failure<Error> DumpFile::refused(const std::string& why) const {
  return refuse("The dump can't be loaded", fmt::format("{} {}. Nothing was changed.", path_, why));
}

Result<DumpFile> DumpFile::open(const std::string& path) {
  static const RE2 kFirstComment(R"(^(--\r?\n)?-- PostgreSQL database dump\r?\n)", RE2::Latin1);
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  gzFile file = gzopen(path.c_str(), "rbe");
  if (file == nullptr) return refuse("Cannot read the dump", fmt::format("{}: {}.", path, std::strerror(errno)));
  DumpFile dump(path, std::make_unique<Unpacker>(file));
  Result<std::string, std::string> first = dump.unpacker_->read();
  if (!first.ok()) return dump.refused("is damaged: " + first.error());
  std::string& start = dump.first_ = std::move(*first);
  if (start.starts_with("PGDMP") || start.starts_with(std::string_view("toc.dat\0", 8))) return dump;
  if (start.starts_with(kByteOrderMark)) start.erase(0, kByteOrderMark.size());
  if (!RE2::PartialMatch(start, kFirstComment)) return dump.refused(what_else(start));
  dump.sql_.emplace();
  return dump;
}

Result<std::string> DumpFile::read() {
  while (!has_ended_) {
    Result<std::string, std::string> piece = std::exchange(first_, "");
    if (piece->empty()) piece = unpacker_->read();
    if (!piece.ok()) return refused("is damaged: " + piece.error());
    has_ended_ = piece->empty();
    if (sql_) piece = has_ended_ ? sql_->finish() : sql_->feed(*piece);
    if (!piece.ok()) return refused(piece.error());
    if (!piece->empty()) return std::move(*piece);
  }
  return std::string();
}

}  // namespace terrace::cluster
