#include "cli/views/page.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/build_info.h"
#include "base/encoding.h"
#include "cli/views/box_layout.h"

namespace terrace::cli {

namespace {

std::string_view file(std::string_view path) {
  for (const EmbeddedFile& each : page_files()) {
    if (each.path == path) return each.content;
  }
  return {};
}

std::string hash_source(std::string_view content) {
  return "'sha256-" + base64_encode(sha256(content)) + "'";
}

// Returns the code point if `text` begins with a bidirectional control character, otherwise 0.
int direction_at(std::string_view text) {
  if (text.size() < 3 || text[0] != '\xE2') return 0;
  const int last = static_cast<unsigned char>(text[2]);
  if (text[1] == '\x80' && last >= 0xAA && last <= 0xAE) return 0x2000 + last - 0x80;
  if (text[1] == '\x81' && last >= 0xA6 && last <= 0xA9) return 0x2040 + last - 0x80;
  return 0;
}

constexpr int kBoxHeight = 46;
constexpr int kMargin = 2;
constexpr int kGap = 56;

std::size_t characters(std::string_view text) {
  return static_cast<std::size_t>(std::count_if(text.begin(), text.end(), [](char c) { return (c & 0xC0) != 0x80; }));
}

// Returns the path of an arrow, from right to left. It bends only in the gaps between the columns.
std::string arrow_path(const std::vector<BoxLayout::Place>& places, int box_width) {
  constexpr int kHead = 10;  // the straight end, which carries the arrow's head
  const auto left_of = [&](const BoxLayout::Place& place) { return kMargin + place.column * (box_width + kGap); };
  std::string path = fmt::format("M{} {}", left_of(places.front()), kMargin + places.front().middle);
  for (std::size_t i = 1; i < places.size(); ++i) {
    const int right = left_of(places[i]) + box_width;
    path += fmt::format("C{0} {1} {0} {2} {3} {2}L{4} {2}", right + (kGap + kHead) / 2, kMargin + places[i - 1].middle,
                        kMargin + places[i].middle, right + kHead,
                        i + 1 < places.size() ? left_of(places[i]) : right + kHead / 2);
  }
  return path;
}

}  // namespace

std::string html_text(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto byte = static_cast<unsigned char>(text[at]);
    if (const int direction = direction_at(text.substr(at)); direction != 0) {
      out += fmt::format("\\u{:04x}", direction);
      at += 2;
    } else if (byte == '&') {
      out += "&amp;";
    } else if (byte == '<') {
      out += "&lt;";
    } else if (byte == '>') {
      out += "&gt;";
    } else if (byte == '"') {
      out += "&quot;";
    } else if (byte == '\'') {
      out += "&#39;";
    } else if ((byte < 0x20 && byte != '\n' && byte != '\t') || byte == 0x7F) {
      out += fmt::format("\\u{:04x}", byte);
    } else {
      out += text[at];
    }
  }
  return out;
}

std::string html_table(const HtmlRows& rows) {
  if (rows.size() < 2) return {};
  std::string text = "<table>\n";
  for (std::size_t i = 0; i < rows.size(); ++i) {
    text += i == 0 ? "<thead><tr>" : i == 1 ? "<tbody><tr>" : "<tr>";
    for (std::size_t column = 0; column < rows[i].size(); ++column) {
      const std::string cell = html_text(rows[i][column]);
      text += i == 0 ? "<th scope=\"col\">" + cell + "</th>"
                     : fmt::format("<td data-label=\"{}\">{}</td>", html_text(rows[0][column]), cell);
    }
    text += i == 0 ? "</tr></thead>\n" : "</tr>\n";
  }
  return text + "</tbody></table>\n";
}

std::string html_of_terminal(std::string_view text) {
  std::string out;
  std::string classes;
  while (!text.empty()) {
    const std::size_t escape = std::min(text.find("\x1b["), text.size());
    if (escape > 0) {
      const std::string plain = html_text(text.substr(0, escape));
      out += classes.empty() ? plain : fmt::format("<span class=\"{}\">{}</span>", classes, plain);
      text.remove_prefix(escape);
      continue;
    }
    const std::size_t end = text.find_first_not_of("0123456789", 2);
    if (end == std::string_view::npos || text[end] != 'm') {
      out += "\\u001b";
      text.remove_prefix(1);
      continue;
    }
    const std::string code(text.substr(2, end - 2));
    if (code.empty() || code == "0")
      classes.clear();
    else
      classes += (classes.empty() ? "t" : " t") + code;
    text.remove_prefix(end + 1);
  }
  return out;
}

std::string stack_graph(const std::vector<GraphStack>& stacks) {
  Drawing drawing;
  std::map<std::string, std::size_t> by_name;
  std::size_t width = 80;
  for (const GraphStack& stack : stacks) {
    by_name[stack.name] = drawing.boxes.size();
    drawing.boxes.push_back({stack.name, stack.name, std::nullopt, true});
    width = std::max({width, characters(stack.name) * 9 + 20, characters(stack.note) * 7 + 20});
  }
  for (const GraphStack& stack : stacks) {
    for (const std::string& needed : stack.needs) {
      if (by_name.contains(needed)) drawing.box_arrows.emplace_back(by_name[stack.name], by_name[needed]);
    }
  }
  drawing.reduce();
  const BoxLayout layout = lay_out_boxes(drawing, kBoxHeight);
  const int box = std::min(static_cast<int>(width), 320);
  const auto x = [&](std::size_t stack) { return kMargin + layout.boxes[stack].column * (box + kGap); };
  const auto y = [&](std::size_t stack) { return kMargin + layout.boxes[stack].middle - kBoxHeight / 2; };
  int right = 0;
  std::string lines, boxes;
  for (const std::vector<BoxLayout::Place>& arrow : layout.arrows)
    lines += fmt::format("<path d=\"{}\" marker-end=\"url(#arrow)\"/>\n", arrow_path(arrow, box));
  for (std::size_t i = 0; i < stacks.size(); ++i) {
    const GraphStack& stack = stacks[i];
    right = std::max(right, x(i) + box + kMargin);
    boxes += fmt::format(
        "<a class=\"{0}\" href=\"#{1}\"><title>{2}: {11}</title><rect x=\"{4}\" y=\"{5}\" width=\"{6}\" height=\"{7}\" "
        "rx=\"6\"/><text class=\"name\" x=\"{8}\" y=\"{9}\">{2}</text><text class=\"kind\" x=\"{8}\" "
        "y=\"{10}\">{3}</text></a>\n",
        html_text(stack.kind), html_text(stack.anchor), html_text(stack.name), html_text(stack.note), x(i), y(i), box,
        kBoxHeight, x(i) + 10, y(i) + 19, y(i) + 37,
        html_text(stack.description.empty() ? stack.note : stack.description));
  }
  return fmt::format(
      "<svg width=\"{0}\" height=\"{1}\" viewBox=\"0 0 {0} {1}\" role=\"group\" aria-label=\"Stacks\">\n"
      "<defs><marker id=\"arrow\" viewBox=\"0 0 8 8\" refX=\"4\" refY=\"4\" markerWidth=\"8\" markerHeight=\"8\" "
      "orient=\"auto\"><path d=\"M0 0L8 4L0 8z\"/></marker></defs>\n{2}{3}</svg>\n",
      right, layout.height + 2 * kMargin, lines, boxes);
}

std::string page_text(const std::string& title, const std::string& subtitle, const std::string& body, PageKind kind,
                      bool has_graphs) {
  const bool is_live = kind == PageKind::kLive;
  const std::string_view style = file("page.css");
  std::string script(file("page.js"));
  if (is_live) script += file("live.js");
  if (has_graphs) script += fmt::format("{}\n{}", graph_library().front().content, file("graphs.js"));
  return fmt::format(
      "<!doctype html>\n<html lang=\"en\"{}>\n<head>\n<meta charset=\"utf-8\">\n"
      "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
      "<meta name=\"generator\" content=\"terrace {}\">\n"
      "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; base-uri 'none'; form-action 'none'; "
      "style-src {}; script-src {}{}\">\n<title>{}</title>\n<style>{}</style>\n</head>\n<body>\n"
      "<header>\n<h1>{}</h1>\n<p class=\"quiet\" id=\"subtitle\">{}</p>\n"
      "<button type=\"button\" id=\"theme\" hidden>Light / dark</button>\n</header>\n"
      "<main>\n{}</main>\n<script>{}</script>\n</body>\n</html>\n",
      is_live ? " data-live" : "", kBuild, hash_source(style), hash_source(script),
      is_live ? "; connect-src 'self'" : "", html_text(title), style, html_text(title), subtitle, body, script);
}

bool write_page(const Context& context, const std::string& path, const std::string& text) {
  const Status<FileError> written = context.files.write_atomic(path, text, 0644);
  if (!written) return context.refuse("Cannot write the page", written.error().message + ".");
  context.terminal.print_error(fmt::format("Wrote {}\n", path));
  return true;
}

}  // namespace terrace::cli
