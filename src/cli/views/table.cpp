#include "cli/views/table.h"

#include <algorithm>

#include "cli/terminal.h"

namespace terrace::cli {

namespace {

// Characters, not bytes: continuation bytes of UTF-8 take no column.
std::size_t columns_of(const std::string& text) {
  return static_cast<std::size_t>(
      std::count_if(text.begin(), text.end(), [](unsigned char c) { return (c & 0xC0) != 0x80; }));
}

}  // namespace

std::string table_text(std::vector<std::vector<std::string>> rows, bool color) {
  for (std::vector<std::string>& row : rows) {
    for (std::string& cell : row) {
      cell = visible(cell);
      std::replace(cell.begin(), cell.end(), '\n', ' ');
    }
  }
  std::vector<std::size_t> widths;
  for (const std::vector<std::string>& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], columns_of(row[i]));
  }
  std::string text;
  for (std::size_t at = 0; at < rows.size(); ++at) {
    std::string line;
    for (std::size_t i = 0; i < rows[at].size(); ++i) {
      line += rows[at][i];
      if (i + 1 < rows[at].size()) line.append(widths[i] - columns_of(rows[at][i]) + 2, ' ');
    }
    line.erase(line.find_last_not_of(' ') + 1);
    text += at == 0 && color ? "\x1b[1m" + line + "\x1b[0m\n" : line + "\n";
  }
  return text;
}

}  // namespace terrace::cli
