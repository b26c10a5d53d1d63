// Prepares a plain dump of pg_dump for one transaction of an application's login. It does what pg_restore does for an
// archive with --no-owner, --no-privileges and --no-tablespaces. It takes the dump in pieces of any size.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace terrace::cluster {

class SqlDump {
 public:
  // Returns the SQL for these bytes, as far as it is known. The errors are the ends of sentences about the dump.
  Result<std::string, std::string> feed(std::string_view bytes);
  // Returns the rest. Fails unless the dump is whole.
  Result<std::string, std::string> finish();

  // The entries that the application can't have, such as "EVENT TRIGGER audit".
  const std::vector<std::string>& left_out() const { return left_out_; }

 private:
  enum class Place : uint8_t { kBetween, kCode, kString, kEscapeString, kName, kDollarTag, kDollarQuote, kRows };

  void begin_line();
  void read_comment(const std::string& line);
  bool keeps_entry(const std::string& name, const std::string& type, const std::string& schema);
  bool keeps_statement(const std::string& line) const;
  void pass(std::string_view bytes);
  void scan(char c);
  void scan_code(char c);
  void end_line();

  std::string head_;  // the start of the present line, until that is judged
  bool is_judged_ = false;
  bool is_kept_ = true;     // the present statement
  bool is_copy_ = false;    // rows follow it
  bool ends_rows_ = false;  // the present line
  Place place_ = Place::kBetween;
  Place last_string_ = Place::kString;
  char previous_ = 0;
  char before_previous_ = 0;
  char last_of_code_ = 0;  // that is no space
  bool is_escaped_ = false;
  std::string tag_;     // of a dollar quote
  size_t matched_ = 0;  // of its end

  bool has_entries_ = false;
  bool keeps_entry_ = true;
  bool is_complete_ = false;
  bool has_table_ = false;
  std::set<std::string> defined_;  // "TABLE SCHEMA.NAME", and the same for sequences
  std::vector<std::string> left_out_;
  std::string output_;
  std::string error_;
};

}  // namespace terrace::cluster
