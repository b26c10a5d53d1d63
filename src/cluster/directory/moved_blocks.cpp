#include "cluster/directory/moved_blocks.h"

#include <algorithm>
#include <vector>

#include "base/text.h"
#include "cluster/directory/text_merge.h"
#include "hcl/native_body.h"
#include "hcl/parser.h"

namespace terrace::cluster {

namespace {

struct Span {
  std::string name;  // type and labels
  std::size_t begin = 0, size = 0;
};

// Returns the start of the line before the one at `begin`, which must not be the first line.
std::size_t line_before(const std::string& text, std::size_t begin) {
  return begin < 2 ? 0 : text.rfind('\n', begin - 2) + 1;
}

// Returns the labelled blocks in reverse order, as whole lines with the comments directly above them. Returns nullopt
// after a syntax error.
std::optional<std::vector<Span>> blocks_of(const std::string& text) {
  const Checked<hcl::File> file = hcl::parse_file(std::make_shared<SourceFile>(SourceFile{"", text}));
  if (file.diagnostics.has_errors()) return std::nullopt;
  std::vector<Span> spans;
  for (const hcl::NativeBlock& each : static_cast<const hcl::NativeBody&>(*file.value.body).blocks) {
    if (each.block.labels.empty()) continue;
    std::size_t begin = text.rfind('\n', each.block.type_range.start) + 1;
    while (begin > 0 && text[line_before(text, begin)] == '#') begin = line_before(text, begin);
    const std::size_t end = std::min(text.find('\n', each.body->end_range.start), text.size() - 1) + 1;
    spans.insert(spans.begin(), {each.block.type + "." + joined(each.block.labels, "."), begin, end - begin});
  }
  return spans;
}

// Returns the text of a block, or an empty string if there is no such block.
std::string block_text(const std::string& text, const std::vector<Span>& spans, const std::string& name) {
  const auto found = std::ranges::find(spans, name, &Span::name);
  return found == spans.end() ? std::string() : text.substr(found->begin, found->size);
}

}  // namespace

int carry_edits(const std::string& base, const std::string& own, std::string& destination) {
  const auto in_base = blocks_of(base), in_own = blocks_of(own), moved = blocks_of(destination);
  if (!in_base || !in_own || !moved) return 0;
  int conflicts = 0;
  for (const Span& block : *moved) {
    const std::string was = block_text(base, *in_base, block.name);
    std::string edited = block_text(own, *in_own, block.name);
    std::erase(edited, '\r');
    if (was == edited) continue;
    const MergedText merged = merge_texts(was, edited, destination.substr(block.begin, block.size), OnConflict::kMark,
                                          "yours", "terrace upgrade");
    destination.replace(block.begin, block.size, merged.text);
    conflicts += merged.conflicts;
  }
  return conflicts;
}

std::string without_blocks_of(const std::string& destination, std::string text) {
  const auto here = blocks_of(text), moved = blocks_of(destination);
  if (!here || !moved) return text;
  for (const Span& block : *here) {
    if (block_text(destination, *moved, block.name).empty()) continue;
    const std::size_t next = text.find_first_not_of("\r\n", block.begin + block.size);
    text.erase(block.begin, std::min(next, text.size()) - block.begin);
  }
  return text;
}

}  // namespace terrace::cluster
