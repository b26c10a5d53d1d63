// Reads a file that pg_dump has written, in any of its forms, and also compressed. Memory does not grow with its size.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/transfer/sql_dump.h"

namespace terrace::cluster {

// Fails if a dump in the format directory has a compressed file that is cut off. pg_restore takes that for its end.
Status<> check_dump_folder(const std::string& path);

class DumpFile {
 public:
  // Fails, and names what the file is, unless it begins like a dump of one PostgreSQL database.
  static Result<DumpFile> open(const std::string& path);
  DumpFile(DumpFile&&) noexcept;
  DumpFile& operator=(DumpFile&&) = delete;
  ~DumpFile();

  // Returns the name under which scripts/postgres.sh looks for it.
  std::string name() const { return sql_ ? "dump.sql" : "dump.archive"; }
  // Returns the next bytes for the node, and none at the end.
  Result<std::string> read();
  // What it has left out so far.
  std::vector<std::string> left_out() const { return sql_ ? sql_->left_out() : std::vector<std::string>(); }

 private:
  class Unpacker;

  DumpFile(std::string path, std::unique_ptr<Unpacker> unpacker);
  Failure<Error> refused(const std::string& why) const;

  std::string path_;
  std::unique_ptr<Unpacker> unpacker_;
  std::string first_;  // the bytes that open() has read
  std::optional<SqlDump> sql_;
  bool has_ended_ = false;
};

}  // namespace terrace::cluster
