#include "cluster/node_config/sources.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "cluster/node_config/words.h"
#include "node/boot/file_units.h"

namespace terrace::cluster::node_config {

namespace {

constexpr const char* kLeftOut = "A file is left out of the nodes' configuration";
constexpr size_t kDeepestFolder = 40;  // ends a loop of links

// Returns whether a part of the path looks like the work of an editor or a file manager.
bool is_hidden(const std::string& path) {
  return matches(path,
                 "(?i).*/([.#][^/]*|[^/]*(~|___|:Zone[.]Identifier)|(eh)?thumbs[.]db|desktop[.]ini|Icon\r|4913|"
                 "__MACOSX|__pycache__)(/.*)?");
}

std::vector<std::string> files_below(FileSystem& files, const std::string& folder, size_t depth = 0) {
  std::vector<std::string> paths;
  for (const DirectoryEntry& entry : files.list(folder).value_or({})) {
    const std::string path = join_path(folder, entry.name);
    const Result<FileInfo, FileError> info = files.info(path);
    if (!info.ok() || !info->is_directory)
      paths.push_back(path);
    else if (depth < kDeepestFolder)
      std::ranges::move(files_below(files, path, depth + 1), std::back_inserter(paths));
  }
  return paths;
}

// Returns the path on the node for a path in a folder such as nodes/worker, or an empty string.
std::string destination_of(const std::string& relative) {
  if (relative.starts_with("files/")) return relative.substr(relative.find('/'));
  if (!matches(relative, "units/([^/]+|[^/]*[.]d/[^/]*[.]conf)")) return {};
  return node::kUnitsFolder + relative.substr(relative.find('/') + 1);
}

// Finds a line of a rendered file in its template. Returns 0 if it can't be told.
size_t line_in_source(const std::string& source, const std::string& rendered, size_t number) {
  const std::vector<std::string> lines = split(rendered, '\n');
  const std::vector<std::string> source_lines = split(source, '\n');
  if (number == 0 || number > lines.size()) return 0;
  if (lines.size() == source_lines.size()) return number;
  auto earlier = std::count(lines.begin(), lines.begin() + static_cast<ptrdiff_t>(number) - 1, lines[number - 1]);
  for (size_t i = 0; i < source_lines.size(); ++i) {
    if (source_lines[i] == lines[number - 1] && earlier-- == 0) return i + 1;
  }
  return 0;
}

}  // namespace

Sources::Sources(FileSystem& files, const std::string& role, const std::string& system) {
  for (const std::string& folder : {std::string("common"), system, role}) read_folder(files, "nodes/" + folder);
}

void Sources::read_folder(FileSystem& files, const std::string& folder) {
  for (const std::string& source : files_below(files, folder)) {
    // A device or a pipe has no size, and reading it might never end.
    const Result<FileInfo, FileError> info = files.info(source);
    std::string text = info.ok() && info->size > 0 ? files.read(source).value_or("") : "";
    std::erase(text, '\r');
    files_.push_back({source, destination_of(source.substr(folder.size() + 1)), std::move(text)});
  }
}

std::string Sources::source_of(const Place& place, const Entries& entries) const {
  const std::string rendered = text_in(entries, place.path);
  for (auto file = files_.rbegin(); file != files_.rend() && !place.mark.empty(); ++file) {
    const size_t at = file->path == place.path ? file->text.find(place.mark) : std::string::npos;
    if (at != std::string::npos)
      return fmt::format("{}:{}", file->source, 1 + std::ranges::count(file->text.substr(0, at), '\n'));
  }
  const File* found = nullptr;
  for (const File& file : files_) {
    if (place.path.empty() || file.path != place.path) continue;
    // A template that renders to nothing overrides no file.
    if (found == nullptr || file.text == rendered || (found->text != rendered && !trim(file.text).empty()))
      found = &file;
  }
  if (found == nullptr)
    return place.path.empty() || entries.contains(place.path) ? "nodes/ignition.json.tftpl" : "nodes/";
  const size_t line = line_in_source(found->text, rendered, place.line);
  return line == 0 ? found->source : fmt::format("{}:{}", found->source, line);
}

Diagnostics Sources::check_left_out(const Entries& entries) const {
  Diagnostics diagnostics;
  for (const File& file : files_) {
    if (is_hidden(file.source)) continue;
    const std::vector<std::string> parts = split(file.source, '/');
    const auto warn = [&](const char* text) { diagnostics.warning(kLeftOut, file.source + ": " + text); };
    const std::string twin = fmt::format("nodes/{}/files{}", parts[1], file.path);
    if (file.path.empty() && parts.size() > 4 && parts[2] == "units") {
      diagnostics.error(kLeftOut, file.source +
                                      ": A folder in units/ can hold only drop-ins. Name the file as in "
                                      "units/docker.service.d/50-mine.conf.");
    } else if (file.path.empty()) {
      if (!file.source.ends_with(".md")) warn("Only files/ and units/ are read. Move the file into one of them.");
    } else if (parts[2] == "units" && parts.size() > 4 && std::ranges::count(files_, twin, &File::source) > 0 &&
               entries.contains(file.path)) {
      diagnostics.warning(kLeftOut, fmt::format("{}: {} is the same drop-in. Remove one of them.", twin, file.source));
    } else if (trim(file.text).empty() && (!entries.contains(file.path) || !text_in(entries, file.path).empty())) {
      warn("The file is blank, or a link to no file. To mask a unit, put an empty file into files/etc/systemd/system.");
    } else if (entries.contains(file.path) || matches(file.text, R"((?s).*%\{.*|\s*\$\{.*\}\s*)")) {
      continue;
    } else if (parts[2] == "units" && parts.size() > 4 && matches(file.source, R"(.*/[\w@.-]+[.]d/[\w.-]+)")) {
      warn("This directory's modules read no drop-ins in units/. Run \"terrace upgrade\".");
    } else {
      warn("Its name looks like that of a backup or a copy. Rename or remove the file.");
    }
  }
  return diagnostics;
}

Diagnostics check_source_folders(FileSystem& files, const std::set<std::string>& roles) {
  std::vector<std::string> known = words_of("common flatcar fedora-coreos etcd worker admiral");
  known.insert(known.end(), roles.begin(), roles.end());
  Diagnostics diagnostics;
  for (const DirectoryEntry& entry : files.list("nodes").value_or({})) {
    const std::string path = "nodes/" + entry.name;
    if (is_hidden(path) || std::ranges::count(known, entry.name) > 0) continue;
    if (entry.is_directory ? files_below(files, path).empty() : !matches(entry.name, ".*[.](service|timer|mount|conf)"))
      continue;
    diagnostics.warning(kLeftOut, fmt::format("{}: Only the folders of a role, of a system, and common are read. {}",
                                              path, spelling_advice(entry.name, known, "Move it into one of them.")));
  }
  return diagnostics;
}

}  // namespace terrace::cluster::node_config
