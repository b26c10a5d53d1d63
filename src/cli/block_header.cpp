#include "cli/block_header.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "hcl/native_body.h"
#include "hcl/parser.h"

namespace terrace::cli {

namespace {

constexpr std::size_t kNone = SIZE_MAX;

// A block, or a JSON object or array. It covers the bytes after `begin`, up to `end`.
struct Region {
  uint32_t begin = 0;
  uint32_t end = UINT32_MAX;  // an unclosed region extends to the end of the file
  std::size_t around = kNone;
  std::string name;  // a block's header, or the JSON path from the parent
};

std::vector<Region> native_regions(const SourceFile& file) {
  std::vector<Region> regions;
  Checked<hcl::File> parsed = hcl::parse_file(std::make_shared<SourceFile>(file));
  const auto* root = dynamic_cast<const hcl::NativeBody*>(parsed.value.body.get());
  if (root == nullptr) return regions;
  for (const hcl::NativeBlock& each : root->blocks) {
    Region region{each.block.type_range.start, each.body->end_range.end, kNone, each.block.type};
    for (const std::string& label : each.block.labels) region.name += " \"" + label + "\"";
    regions.push_back(std::move(region));
  }
  return regions;
}

std::vector<Region> json_regions(const std::string& text) {
  struct Open {
    std::size_t region;
    bool is_array;
    bool at_key = true;
    std::string key = {};
    std::size_t index = 0;
  };
  std::vector<Region> regions;
  std::vector<Open> open;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"') {
      std::size_t end = at + 1;
      while (end < text.size() && text[end] != '"') end += text[end] == '\\' ? 2 : 1;
      if (!open.empty() && open.back().at_key) open.back().key = text.substr(at + 1, end - at - 1);
      at = end;
    } else if (c == '{' || c == '[') {
      Region region{static_cast<uint32_t>(at), UINT32_MAX, kNone, ""};
      if (!open.empty()) {
        region.around = open.back().region;
        region.name = open.back().is_array ? "[" + std::to_string(open.back().index) + "]" : "." + open.back().key;
      }
      open.push_back({regions.size(), c == '['});
      regions.push_back(std::move(region));
    } else if (open.empty()) {
      continue;
    } else if (c == '}' || c == ']') {
      regions[open.back().region].end = static_cast<uint32_t>(at);
      open.pop_back();
    } else if (c == ':') {
      open.back().at_key = false;
    } else if (c == ',') {
      open.back().at_key = true;
      ++open.back().index;
    }
  }
  return regions;
}

// Returns the regions of a file. Caches the last file, because thousands of errors may come from it in a row.
const std::vector<Region>& regions_of(const SourceFile& file) {
  struct Known {
    SourceFile file;
    std::vector<Region> regions;
  };
  static Known known;
  if (known.file.path != file.path || known.file.text != file.text)
    known = {file, file.path.ends_with(".json") ? json_regions(file.text) : native_regions(file)};
  return known.regions;
}

}  // namespace

std::string block_header(const SourceFile& file, uint32_t byte) {
  const std::vector<Region>& regions = regions_of(file);
  const auto behind = std::lower_bound(regions.begin(), regions.end(), byte,
                                       [](const Region& region, uint32_t place) { return region.begin < place; });
  std::size_t at = behind == regions.begin() ? kNone : static_cast<std::size_t>(behind - regions.begin()) - 1;
  while (at != kNone && byte > regions[at].end) at = regions[at].around;
  std::string header;
  for (; at != kNone; at = regions[at].around) header.insert(0, regions[at].name);
  return header.starts_with('.') ? header.substr(1) : header;
}

}  // namespace terrace::cli
