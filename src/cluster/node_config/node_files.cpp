#include "cluster/node_config/node_files.h"

#include <fnmatch.h>

#include <algorithm>

#include "base/file_system.h"
#include "cluster/node_config/paths.h"

namespace terrace::cluster::node_config {

namespace {

constexpr int kMostLinks = 40;  // ends a loop

}  // namespace

NodeFiles::NodeFiles(const Entries& entries, std::string system, std::vector<Problem>& all)
    : entries_(entries), system_(std::move(system)), problems_(all, "", "A file of the nodes cannot be checked") {
  for (const auto& [path, entry] : entries)
    written_[join_path(resolved(directory_of(path)), path.substr(path.rfind('/') + 1))] = path;
}

std::string NodeFiles::resolved(std::string path) const {
  for (int i = 0; i < kMostLinks; ++i) {
    path = real_path(clean_path(path), system_);
    const auto link = std::ranges::find_if(entries_, [&](const auto& each) {
      return each.second.kind == Entry::Kind::kLink && is_within(path, real_path(each.first, system_));
    });
    if (link == entries_.end()) break;
    const std::string from = real_path(link->first, system_);
    const std::string& target = link->second.target;
    path = (target.starts_with('/') ? target : join_path(directory_of(from), target)) + path.substr(from.size());
  }
  return path;
}

std::optional<NodeFile> NodeFiles::read(const std::string& path) {
  const std::string real = resolved(path);
  if (real == "/dev/null") return NodeFile{path, ""};
  const auto found = written_.find(real);
  if (found == written_.end()) return std::nullopt;
  const Entry& entry = entries_.at(found->second);
  if (!entry.text)
    problems_.warning({found->second}, "The plan can't read " + path + ". Put its text into a file under nodes/.");
  return NodeFile{found->second, entry.text.value_or(""), entry.is_enabled};
}

std::set<std::string> NodeFiles::names_in(const std::string& folder, const std::string& pattern) const {
  const std::string start = resolved(folder) + "/";
  std::set<std::string> names;
  for (auto each = written_.lower_bound(start); each != written_.end() && each->first.starts_with(start); ++each) {
    const std::string name = each->first.substr(start.size());
    if (fnmatch(pattern.c_str(), name.c_str(), FNM_PATHNAME | FNM_PERIOD) == 0) names.insert(name);
  }
  return names;
}

}  // namespace terrace::cluster::node_config
