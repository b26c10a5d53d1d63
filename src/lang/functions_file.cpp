// Paths, files and templates. Relative paths start at the working directory.
#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/home.h"
#include "diag/utf8.h"
#include "lang/convert.h"
#include "lang/function_tables.h"
#include "lang/glob.h"
#include "lang/hash.h"

namespace terrace::lang {

namespace {

// Paths start from the base directory.
std::string resolved(const Call& call, const std::string& path) {
  if (!path.empty() && path[0] == '/') return path;
  return join_path(call.context.base_directory, path);
}

// The file that the first argument names; "~/x" is in the home directory.
std::string file_of(const Call& call) {
  return resolved(call, expand_home(call.text(0)));
}

FunctionResult read_bytes(const Call& call, std::string& bytes) {
  if (call.context.files == nullptr) return call_error("no files can be read here");
  Result<std::string, FileError> content = call.context.files->read(file_of(call));
  if (!content) {
    const std::string& written = call.text(0);
    if (content.error().not_found() || written.empty()) {
      return call_error(
          fmt::format(
              "no file exists at \"{}\"; this function works only with files that are distributed as part of the "
              "configuration source code, so if this file will be created by a "
              "resource in this configuration you must instead obtain this result from an attribute of that resource",
              written),
          0);
    }
    std::string why = content.error().message;
    const std::string path = file_of(call);
    if (const std::size_t at = why.find(path); at != std::string::npos) why.replace(at, path.size(), written);
    return call_error(fmt::format("failed to read \"{}\": {}", written, why), 0);
  }
  bytes = *std::move(content);
  return Value::boolean(true);
}

FunctionResult file(const Call& call) {
  std::string bytes;
  FunctionResult read = read_bytes(call, bytes);
  if (!read) return read;
  if (find_bad_utf8(bytes) != std::string::npos) {
    return call_error(fmt::format(
        "contents of \"{}\" are not valid UTF-8; use the filebase64 function to obtain the Base64 encoded contents "
        "or the other file functions (e.g. filemd5, filesha256) to obtain file hashing results instead",
        call.text(0)));
  }
  return Value::string(bytes);
}

FunctionResult filebase64(const Call& call) {
  std::string bytes;
  FunctionResult read = read_bytes(call, bytes);
  if (!read) return read;
  return Value::string(base64_encode(bytes));
}

// A run hashes the same file many times: the digest of a large file is remembered while its size and time stay.
constexpr uint64_t kLargeFile = 1 << 20;

template <const char* kAlgorithm, bool kBase64>
FunctionResult file_hash(const Call& call) {
  static std::map<std::tuple<uint64_t, uint64_t, uint64_t, int64_t>, std::string> remembered;
  std::string now;
  std::string* hashed = &now;
  if (call.context.files != nullptr) {
    const Result<FileInfo, FileError> info = call.context.files->info(file_of(call));
    if (info && info->size >= kLargeFile && info->modified_ns != 0 && info->inode != 0)
      hashed = &remembered[{info->device, info->inode, info->size, info->modified_ns}];
  }
  if (hashed->empty()) {
    std::string bytes;
    FunctionResult read = read_bytes(call, bytes);
    if (!read) return read;
    *hashed = digest(kAlgorithm, bytes);
  }
  return Value::string(kBase64 ? base64_encode(*hashed) : hex_encode(*hashed));
}
FunctionResult fileexists(const Call& call) {
  if (call.context.files == nullptr) return call_error("no files can be read here");
  Result<FileInfo, FileError> info = call.context.files->info(file_of(call));
  if (!info) {
    if (info.error().not_found()) return Value::boolean(false);
    return call_error(fmt::format("failed to stat \"{}\": {}", call.text(0), info.error().message), 0);
  }
  if (info->is_directory) return call_error(fmt::format("\"{}\" is a directory, not a file", call.text(0)));
  return Value::boolean(true);
}

void collect(FileSystem& files, const std::string& root, const std::string& below, const std::string& pattern,
             std::vector<Value>& found) {
  Result<std::vector<DirectoryEntry>, FileError> entries = files.list(below.empty() ? root : join_path(root, below));
  if (!entries) return;
  for (const DirectoryEntry& entry : *entries) {
    std::string path = below.empty() ? entry.name : below + "/" + entry.name;
    if (entry.is_directory) {
      collect(files, root, path, pattern, found);
    } else if (glob_matches(pattern, path)) {
      found.push_back(Value::string(path));
    }
  }
}

FunctionResult fileset(const Call& call) {
  if (call.context.files == nullptr) return call_error("no files can be read here");
  if (!glob_valid(call.text(1))) {
    return call_error(
        fmt::format("failed to glob pattern \"{}\": syntax error in pattern", join_path(call.text(0), call.text(1))));
  }
  std::vector<Value> found;
  collect(*call.context.files, resolved(call, call.text(0)), "", call.text(1), found);
  return Value::set(Type::string(), std::move(found));
}

FunctionResult abspath(const Call& call) {
  return Value::string(clean_path(resolved(call, call.text(0))));
}

FunctionResult basename(const Call& call) {
  std::string path = call.text(0);
  if (path.empty()) return Value::string(".");
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  if (path == "/") return Value::string("/");
  return Value::string(path.substr(path.find_last_of('/') == std::string::npos ? 0 : path.find_last_of('/') + 1));
}

FunctionResult dirname(const Call& call) {
  const std::string& path = call.text(0);
  std::size_t slash = path.find_last_of('/');
  if (slash == std::string::npos) return Value::string(".");
  return Value::string(clean_path(path.substr(0, slash + 1)));
}

FunctionResult pathexpand(const Call& call) {
  std::string path = expand_home(call.text(0));
  if (path == "~" || path.starts_with("~/")) return call_error("the HOME directory is not known", 0);
  return Value::string(std::move(path));
}

FunctionResult check_variables(const Value& variables) {
  const Type& type = variables.type();
  if (!type.is_object() && type.kind() != TypeKind::kMap) return call_error("invalid vars value: must be a map", 1);
  for (std::size_t i = 0; variables.is_known() && i < variables.length(); ++i) {
    const std::string& name = type.is_object() ? type.attributes()[i].name : variables.keys()[i];
    if (std::isalpha(static_cast<unsigned char>(name[0])) == 0) {
      return call_error(
          fmt::format("invalid template variable name \"{}\": must start with a letter, followed by zero or "
                      "more letters, digits, and underscores",
                      name),
          1);
    }
  }
  return variables;
}

FunctionResult recursive(const char* name) {
  return call_error(fmt::format("cannot recursively call {} from inside another template function", name));
}

// With a sensitive variable the whole text is, whether it holds it or not.
FunctionResult rendered(const Call& call, const std::string& name, const std::string& content) {
  FunctionResult result = call.render(name, content, call.arguments[1]);
  if (!result) return result;
  return result->with_marks(call.arguments[1].marks_deep());
}

FunctionResult templatefile(const Call& call) {
  if (call.context.inside_template) return recursive("templatefile");
  FunctionResult variables = check_variables(call.arguments[1]);
  if (!variables) return variables;
  if (!call.arguments[1].is_known()) return Value::dynamic();
  std::string bytes;
  FunctionResult read = read_bytes(call, bytes);
  if (!read) return read;
  return rendered(call, call.text(0), bytes);
}

FunctionResult templatestring(const Call& call) {
  if (call.context.inside_template) return recursive("templatestring");
  FunctionResult variables = check_variables(call.arguments[1]);
  if (!variables) return variables;
  if (!call.arguments[1].is_known()) return Value::unknown(Type::string());
  return rendered(call, "<templatestring argument>", call.text(0));
}

FunctionResult direxists(const Call& call) {
  if (call.context.files == nullptr) return call_error("no files can be read here");
  const Result<FileInfo, FileError> info = call.context.files->info(resolved(call, call.text(0)));
  if (!info && info.error().not_found()) return Value::boolean(false);
  if (!info) return call_error(info.error().message, 0);
  if (!info->is_directory) return call_error(fmt::format("\"{}\" is not a directory", call.text(0)), 0);
  return Value::boolean(true);
}

}  // namespace

const std::vector<Function>& local_provider_functions() {
  static const std::vector<Function> kTable = {
      {"direxists", {{"path", Type::string()}}, std::nullopt, Type::boolean(), direxists}};
  return kTable;
}

const std::vector<Function>& file_functions() {
  static const Parameter kPath{"path", Type::string()};
  static const std::vector<Function> kTable = {
      {"abspath", {kPath}, std::nullopt, Type::string(), abspath},
      {"basename", {kPath}, std::nullopt, Type::string(), basename},
      {"dirname", {kPath}, std::nullopt, Type::string(), dirname},
      {"file", {kPath}, std::nullopt, Type::string(), file},
      {"filebase64", {kPath}, std::nullopt, Type::string(), filebase64},
      {"filebase64sha256", {kPath}, std::nullopt, Type::string(), file_hash<kSha256, true>},
      {"filebase64sha512", {kPath}, std::nullopt, Type::string(), file_hash<kSha512, true>},
      {"fileexists", {kPath}, std::nullopt, Type::boolean(), fileexists},
      {"filemd5", {kPath}, std::nullopt, Type::string(), file_hash<kMd5, false>},
      {"fileset", {kPath, {"pattern", Type::string()}}, std::nullopt, Type::set(Type::string()), fileset},
      {"filesha1", {kPath}, std::nullopt, Type::string(), file_hash<kSha1, false>},
      {"filesha256", {kPath}, std::nullopt, Type::string(), file_hash<kSha256, false>},
      {"filesha512", {kPath}, std::nullopt, Type::string(), file_hash<kSha512, false>},
      {"pathexpand", {kPath}, std::nullopt, Type::string(), pathexpand},
      {"templatefile",
       {kPath, {"vars", Type::dynamic(), false, true, true}},
       std::nullopt,
       Type::dynamic(),
       templatefile},
      {"templatestring",
       {{"template", Type::string()}, {"vars", Type::dynamic(), false, true, true}},
       std::nullopt,
       Type::string(),
       templatestring},
  };
  return kTable;
}

}  // namespace terrace::lang
