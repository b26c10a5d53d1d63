#include "node/boot/unit_text.h"

#include <algorithm>

#include <re2/re2.h>

#include "base/text.h"

namespace terrace::node {

std::vector<UnitLine> logical_lines(const std::string& text) {
  std::vector<UnitLine> lines;
  bool continues = false;
  size_t number = 0;
  for (const std::string& line : split(text, '\n')) {
    ++number;
    if (trim(line).starts_with('#') || trim(line).starts_with(';')) continue;
    if (!continues) lines.push_back({"", number});
    lines.back().text += line;
    const size_t backslashes = line.size() - (line.find_last_not_of('\\') + 1);
    continues = backslashes % 2 == 1;
    if (continues) lines.back().text.back() = ' ';
  }
  return lines;
}

std::vector<std::string> drop_in_names(const std::string& unit) {
  std::vector<std::string> names = {unit};
  const size_t dot = unit.rfind('.');
  if (dot == std::string::npos) return names;
  const std::string suffix = unit.substr(dot);
  const std::string stem = unit.substr(0, std::min(dot, unit.find('@')));
  if (stem.size() + 1 < dot) names.push_back(stem + "@" + suffix);
  for (size_t size = stem.size(); size-- > 2;) {
    if (stem[size - 1] == '-') names.push_back(stem.substr(0, size) + suffix);
  }
  names.push_back(suffix.substr(1));
  return names;
}

bool restarts_docker(const std::string& commands) {
  static const RE2 kRestart(R"((?m)^[^#\n]*\bsystemctl\b[^;&|\n]*\b(restart|stop|kill)\b[^;&|\n]* )"
                            R"((docker|containerd)([.]service|[.]socket)?($|[\s;&|'"]))");
  return RE2::PartialMatch(commands, kRestart);
}

}  // namespace terrace::node
