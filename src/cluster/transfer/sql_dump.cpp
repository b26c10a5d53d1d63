#include "cluster/transfer/sql_dump.h"

#include <algorithm>
#include <utility>

#include <re2/re2.h>

#include "base/text.h"

namespace terrace::cluster {

namespace {

// Each statement that is left out by its first line is shorter: names have 63 bytes.
constexpr size_t kJudgedBytes = 16U << 10U;

bool is_word_byte(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return std::isalnum(byte) != 0 || c == '_' || byte >= 0x80;
}

constexpr const char* kNotOfPgDump = "has a command of psql that pg_dump does not write";

}  // namespace

Result<std::string, std::string> SqlDump::feed(std::string_view bytes) {
  if (bytes.find('\0') != std::string_view::npos) error_ = "is damaged: it has zero bytes";
  while (!bytes.empty() && error_.empty()) {
    const size_t line_end = bytes.find('\n');
    size_t length = line_end == std::string_view::npos ? bytes.size() : line_end + 1;
    if (!is_judged_) length = std::min(length, kJudgedBytes - head_.size());
    const std::string_view piece = bytes.substr(0, length);
    bytes.remove_prefix(length);
    if (is_judged_) {
      pass(piece);
    } else if (head_ += piece; piece.ends_with('\n') || head_.size() == kJudgedBytes) {
      begin_line();
    }
    if (piece.ends_with('\n')) end_line();
  }
  if (!error_.empty()) return Failure{error_};
  return std::exchange(output_, "");
}

Result<std::string, std::string> SqlDump::finish() {
  Result<std::string, std::string> rest = feed("\n");
  if (!rest.ok()) return rest;
  if (!is_complete_ || place_ != Place::kBetween)
    return Failure{std::string("is cut off: it lacks pg_dump's last line, \"PostgreSQL database dump complete\"")};
  if (!has_table_) return Failure{std::string("creates no table. Make it without --data-only and --section")};
  return rest;
}

void SqlDump::begin_line() {
  static const RE2 kOwnCommand(R"(\\((un)?restrict|connect|encoding) .*)", RE2::Latin1);
  static const RE2 kSchema("^CREATE SCHEMA ");
  is_judged_ = true;
  ends_rows_ = place_ == Place::kRows && (head_ == "\\.\n" || head_ == "\\.\r\n");
  if (place_ == Place::kBetween) {
    const std::string line(trim(head_));
    if (line.empty() || line.starts_with("--")) {
      read_comment(line);
      is_kept_ = keeps_entry_;
    } else if (line.starts_with('\\')) {
      if (!RE2::FullMatch(line, kOwnCommand)) error_ = kNotOfPgDump;
      is_kept_ = false;
    } else {
      place_ = Place::kCode;
      is_kept_ = keeps_statement(line);
      is_copy_ = line.starts_with("COPY ");
      if (!line.starts_with("CREATE SCHEMA IF NOT EXISTS "))
        RE2::Replace(&head_, kSchema, "CREATE SCHEMA IF NOT EXISTS ");
    }
  }
  pass(std::exchange(head_, ""));
}

void SqlDump::read_comment(const std::string& line) {
  static const RE2 kEntry("-- (?:Data for )?Name: (.*); Type: ([A-Z ]+); Schema: (.*); Owner:.*", RE2::Latin1);
  std::string name, type, schema;
  if (RE2::FullMatch(line, kEntry, &name, &type, &schema)) {
    has_entries_ = true;
    keeps_entry_ = keeps_entry(name, type, schema);
  } else if (line == "-- PostgreSQL database dump complete") {
    is_complete_ = keeps_entry_ = true;
  } else if (line == "-- PostgreSQL database dump") {
    is_complete_ = false;
  }
}

bool SqlDump::keeps_entry(const std::string& name, const std::string& type, const std::string& schema) {
  static const RE2 kOfOwner("(DEFAULT )?ACL|DATABASE|(PUBLICATION|SUBSCRIPTION) .*");
  static const RE2 kOfAdministrator("DATABASE PROPERTIES|EVENT TRIGGER|PUBLICATION|SUBSCRIPTION");
  static const RE2 kForeignComment("(DATABASE|EXTENSION|EVENT TRIGGER|PUBLICATION|SUBSCRIPTION) .*|SCHEMA \"?public\"?",
                                   RE2::Latin1);
  const std::string object = " " + schema + "." + name;
  has_table_ = has_table_ || type == "TABLE";
  if (type == "TABLE" || type == "SEQUENCE") defined_.insert(type + object);
  // Rows without a definition are those of an extension.
  const bool is_undefined =
      (type == "TABLE DATA" || type == "SEQUENCE SET") && !defined_.contains(type.substr(0, type.find(' ')) + object);
  if (is_undefined || RE2::FullMatch(type, kOfAdministrator)) {
    left_out_.push_back(type + " " + name);
    return false;
  }
  return !RE2::FullMatch(type, kOfOwner) && !(type == "COMMENT" && RE2::FullMatch(name, kForeignComment));
}

bool SqlDump::keeps_statement(const std::string& line) const {
  static const RE2 kLeftOut(R"re(ALTER ([^'"]|"[^"]*")* OWNER TO ([^\s'";]|"[^"]*")+;|BEGIN;|COMMIT;|)re"
                            R"re((RE)?SET (SESSION AUTHORIZATION|ROLE|default_tablespace|transaction_timeout)\b.*;)re",
                            RE2::Latin1);
  static const RE2 kCleaning("^(DROP |ALTER |CREATE OR REPLACE VIEW |SELECT pg_catalog.lo_unlink)");
  if (RE2::FullMatch(line, kLeftOut)) return false;
  // A setting is for the entries that follow.
  if (line.starts_with("SET ") || line.starts_with("SELECT pg_catalog.set_config(")) return true;
  return has_entries_ ? keeps_entry_ : !RE2::PartialMatch(line, kCleaning);
}

void SqlDump::pass(std::string_view bytes) {
  if (is_kept_) output_ += bytes;
  if (place_ == Place::kBetween || place_ == Place::kRows) return;
  for (const char c : bytes) {
    scan(c);
    before_previous_ = std::exchange(previous_, c);
  }
}

void SqlDump::scan(char c) {
  switch (place_) {
    case Place::kString:
    case Place::kEscapeString:
      if (std::exchange(is_escaped_, false)) return;
      is_escaped_ = c == '\\' && place_ == Place::kEscapeString;
      if (c == '\'') last_string_ = std::exchange(place_, Place::kCode);
      return;
    case Place::kName:
      if (c == '"') place_ = Place::kCode;
      return;
    case Place::kDollarTag:
      tag_ += c;
      matched_ = 0;
      if (c == '$') place_ = Place::kDollarQuote;
      if (c == '$' || (is_word_byte(c) && tag_.size() < kJudgedBytes)) return;
      place_ = Place::kCode;  // a parameter, such as $1
      return scan_code(c);
    case Place::kDollarQuote:
      matched_ = c == tag_[matched_] ? matched_ + 1 : static_cast<size_t>(c == '$');
      if (matched_ == tag_.size()) place_ = Place::kCode;
      return;
    default:
      return scan_code(c);
  }
}

void SqlDump::scan_code(char c) {
  if (c != ' ' && c != '\t' && c != '\r' && c != '\n') last_of_code_ = c;
  if (c == '\\') error_ = kNotOfPgDump;
  if (c == '"') place_ = Place::kName;
  if (c == '$' && !is_word_byte(previous_)) {
    place_ = Place::kDollarTag;
    tag_ = "$";
  }
  if (c != '\'') return;
  const bool has_escapes = (previous_ == 'E' || previous_ == 'e') && !is_word_byte(before_previous_);
  place_ = has_escapes ? Place::kEscapeString : Place::kString;
  if (previous_ == '\'') place_ = last_string_;  // a doubled quote
}

void SqlDump::end_line() {
  is_judged_ = false;
  if (ends_rows_) place_ = Place::kBetween;
  if (place_ == Place::kCode && last_of_code_ == ';') place_ = is_copy_ ? Place::kRows : Place::kBetween;
}

}  // namespace terrace::cluster
