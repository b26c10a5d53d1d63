// hashicorp/archive: archive_file packs files or texts into a zip or tar.gz file.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "base/encoding.h"
#include "base/umask.h"
#include "lang/glob.h"
#include "lang/hash.h"
#include "providers/archive_formats.h"
#include "providers/data_providers.h"
#include "providers/table_provider.h"

namespace terrace::providers {

namespace {

using lang::Type;
using lang::Value;

constexpr const char* kFailed = "Archive creation error";
constexpr uint64_t kMaxArchiveBytes = uint64_t{2} << 30;
constexpr std::size_t kMaxFiles = 65'535;
constexpr int kDeepest = 100;

// Collects the members of one archive, and stops at the first error.
class Packer {
 public:
  Packer(FileSystem& files, const std::string& working_directory, const Value& config)
      : files_(files), working_directory_(working_directory), config_(config) {}

  Result<std::vector<ArchiveMember>, std::string> pack() {
    if (const std::string mode = text_of(config_, "output_file_mode"); !mode.empty())
      mode_ = static_cast<uint32_t>(std::strtoul(mode.c_str(), nullptr, 8));
    if (config_.attribute("source_dir").has_content()) {
      pack_directory(text_of(config_, "source_dir"));
    } else if (config_.attribute("source_file").has_content()) {
      const std::string path = text_of(config_, "source_file");
      pack_file(path_of(path), path.substr(path.rfind('/') + 1));
    } else if (config_.attribute("source_content_filename").has_content()) {
      members_.push_back({text_of(config_, "source_content_filename"), text_of(config_, "source_content")});
    } else {
      pack_texts();
    }
    if (problem_.empty() && members_.empty()) problem_ = "the archive would be empty";
    if (!problem_.empty()) return Failure{problem_};
    return std::move(members_);
  }

 private:
  std::string path_of(const std::string& path) const { return join_path(working_directory_, path); }

  // Packs inline content sorted by name. Of two entries with the same name, the last wins.
  void pack_texts() {
    std::map<std::string, std::string> texts;
    for (const Value& source : config_.attribute("source").elements())
      texts[text_of(source, "filename")] = text_of(source, "content");
    for (auto& [name, text] : texts) members_.push_back({name, std::move(text)});
  }

  void pack_directory(const std::string& name) {
    const std::string root = path_of(name);
    const Result<FileInfo, FileError> info = files_.info(root);
    if (!info) return fail(info.error().message);
    if (!info->is_directory) return fail(name + " is a file; pack it with source_file");
    // An output file inside the source directory is packed as an empty file, whatever an earlier run wrote to it.
    std::error_code error;
    output_ = std::filesystem::weakly_canonical(path_of(text_of(config_, "output_path")), error);
    const std::filesystem::path inside = output_.lexically_relative(std::filesystem::weakly_canonical(root, error));
    if (!inside.empty() && *inside.begin() != "..") (void)files_.write_atomic(output_.string(), "", less_umask(0666));
    walk(root, "", 0);
  }

  void walk(const std::string& root, const std::string& below, int depth) {
    if (depth > kDeepest)
      return fail(below + " is more than 100 folders deep. Is there a symbolic link that points back?");
    const Result<std::vector<DirectoryEntry>, FileError> entries = files_.list(join_path(root, below));
    if (!entries) return fail(entries.error().message);
    for (const DirectoryEntry& entry : *entries) {
      const std::string name = below.empty() ? entry.name : below + "/" + entry.name;
      if (!problem_.empty()) return;
      if (is_excluded(name)) continue;
      if (!entry.is_directory) {
        pack_file(join_path(root, name), name);
        continue;
      }
      // hashicorp/archive also omits everything after such a link, and our hashes must match its hashes.
      if (truth_of(config_, "exclude_symlink_directories") && std::filesystem::is_symlink(join_path(root, name)))
        return;
      walk(root, name, depth + 1);
    }
  }

  bool is_excluded(const std::string& name) const {
    const Value& patterns = config_.attribute("excludes");
    return patterns.has_content() &&
           std::any_of(patterns.elements().begin(), patterns.elements().end(), [&name](const Value& pattern) {
             return pattern.has_content() && lang::glob_matches(pattern.as_string(), name);
           });
  }

  void pack_file(const std::string& path, const std::string& name) {
    const Result<FileInfo, FileError> info = files_.info(path);
    if (!info) return fail(info.error().message);
    if (info->is_directory) return fail(path + " is a directory; pack it with source_dir");
    bytes_ += info->size;
    if (bytes_ > kMaxArchiveBytes)
      return fail(fmt::format("the files are larger than {} MiB in total", kMaxArchiveBytes >> 20));
    if (members_.size() == kMaxFiles) return fail(fmt::format("there are more than {} files", kMaxFiles));
    std::error_code error;
    std::string content;
    if (output_.empty() || std::filesystem::weakly_canonical(path, error) != output_) {
      Result<std::string, FileError> read = files_.read(path);
      if (!read) return fail(read.error().message);
      content = *std::move(read);
    }
    members_.push_back({name, std::move(content), mode_.value_or(info->mode)});
  }

  void fail(std::string problem) {
    if (problem_.empty()) problem_ = std::move(problem);
  }

  FileSystem& files_;
  const std::string& working_directory_;
  const Value& config_;
  std::optional<uint32_t> mode_;
  std::filesystem::path output_;
  uint64_t bytes_ = 0;
  std::vector<ArchiveMember> members_;
  std::string problem_;
};

void validate_archive(const Value& config, Diagnostics& diagnostics) {
  const Value& sources = config.attribute("source");
  std::string given;
  int kinds = 0;
  for (const char* name : {"source_content_filename", "source_dir", "source_file", "source"}) {
    const Value& value = config.attribute(name);
    if (!value.is_known()) return;
    if (value.is_null() || (&value == &sources && sources.length() == 0)) continue;
    given += (given.empty() ? "" : " and ") + std::string(name);
    ++kinds;
  }
  if (kinds == 0) {
    diagnostics.error("Missing Attribute Configuration",
                      "At least one of these attributes must be configured: "
                      "[source,source_content_filename,source_file,source_dir]");
  } else if (kinds > 1) {
    diagnostics.error("Invalid Attribute Combination",
                      fmt::format("{} can't be given together. Use one data source for each archive.", given));
  }
}

Task<Checked<Value>> make_archive(DataEffects effects, Value config) {
  const std::string type = text_of(config, "type"), name = text_of(config, "output_path");
  if (type != "zip" && type != "tar.gz")
    co_return refusal(kFailed, fmt::format("error creating archive: archive type not supported: {}", type));
  Result<std::vector<ArchiveMember>, std::string> members =
      Packer(effects.files, effects.working_directory, config).pack();
  if (!members) co_return refusal(kFailed, fmt::format("{} was not created: {}.", name, members.error()));
  const std::string bytes = type == "zip" ? zip_of(*members) : tar_gz_of(*members);
  const std::string path = join_path(effects.working_directory, name);
  Status<FileError> written = effects.files.make_directories(directory_of(path), 0755);
  if (written.ok()) written = effects.files.write_atomic(path, bytes, less_umask(0666));
  if (!written.ok()) co_return refusal(kFailed, fmt::format("{} was not created: {}.", name, written.error().message));
  const auto digest = [&bytes](const char* algorithm) { return lang::digest(algorithm, bytes); };
  const std::string sha1 = hex_encode(digest("sha1")), sha256 = digest("sha256"), sha512 = digest("sha512");
  co_return Checked<Value>{
      with(std::move(config), {{"id", Value::string(sha1)},
                               {"output_base64sha256", Value::string(base64_encode(sha256))},
                               {"output_base64sha512", Value::string(base64_encode(sha512))},
                               {"output_md5", Value::string(hex_encode(digest("md5")))},
                               {"output_sha", Value::string(sha1)},
                               {"output_sha256", Value::string(hex_encode(sha256))},
                               {"output_sha512", Value::string(hex_encode(sha512))},
                               {"output_size", Value::number(static_cast<int64_t>(bytes.size()))}}),
      {}};
}

}  // namespace

std::unique_ptr<schema::Provider> make_archive_provider(const DataEffects& effects) {
  TableData data;
  data.fields = {{"exclude_symlink_directories", Type::boolean()},
                 {"excludes", Type::set(Type::string())},
                 {"output_file_mode", Type::string()},
                 {"output_path", Type::string(), Mode::kRequired},
                 {"output_size", Type::number(), Mode::kComputed},
                 {"type", Type::string(), Mode::kRequired}};
  for (const char* name : {"id", "output_base64sha256", "output_base64sha512", "output_md5", "output_sha",
                           "output_sha256", "output_sha512"})
    data.fields.push_back({name, Type::string(), Mode::kComputed});
  for (const char* name : {"source_content", "source_content_filename", "source_dir", "source_file"})
    data.fields.push_back({name, Type::string()});
  schema::NestedBlock source;
  source.name = "source";
  source.nesting = schema::Nesting::kSet;
  for (const char* name : {"content", "filename"}) {
    schema::Attribute attribute;
    attribute.name = name;
    attribute.type = Type::string();
    attribute.required = true;
    source.block.attributes.push_back(std::move(attribute));
  }
  data.blocks = {std::move(source)};
  data.validate = validate_archive;
  data.read = [effects](Value config) { return make_archive(effects, std::move(config)); };
  Tables tables;
  tables.data_sources["archive_file"] = std::move(data);
  return make_table_provider(std::move(tables));
}

}  // namespace terrace::providers
