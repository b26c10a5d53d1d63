#include "providers/local_provider.h"

#include <set>

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/umask.h"
#include "lang/hash.h"
#include "providers/table_provider.h"

namespace terrace::providers {

namespace {

using lang::Type;
using lang::Value;

struct Disk {
  FileSystem* files;
  std::string working_directory;
  std::shared_ptr<std::set<std::string>> made;  // files of this run
  std::string path(const std::string& name) const { return join_path(working_directory, name); }
};

std::vector<Field> computed_fields() {
  std::vector<Field> fields;
  for (const char* name : {"content_base64sha256", "content_base64sha512", "content_md5", "content_sha1",
                           "content_sha256", "content_sha512", "id"}) {
    fields.push_back({name, Type::string(), Mode::kComputed});
  }
  return fields;
}

// `object` with the digests of `bytes`; the id is the SHA-1.
Value with_digests(Value object, const std::string& bytes) {
  auto text = [&bytes](const char* algorithm) { return Value::string(hex_encode(lang::digest(algorithm, bytes))); };
  return with(std::move(object), {{"content_base64sha256", Value::string(base64_encode(lang::digest("sha256", bytes)))},
                                  {"content_base64sha512", Value::string(base64_encode(lang::digest("sha512", bytes)))},
                                  {"content_md5", text("md5")},
                                  {"content_sha1", text("sha1")},
                                  {"content_sha256", text("sha256")},
                                  {"content_sha512", text("sha512")},
                                  {"id", text("sha1")}});
}

// "0644" as a mode; nullopt for anything that is no octal mode.
std::optional<uint32_t> mode_of(const std::string& text) {
  if (text.size() < 3 || text.size() > 4) return std::nullopt;
  uint32_t mode = 0;
  for (char c : text) {
    if (c < '0' || c > '7') return std::nullopt;
    mode = mode * 8 + static_cast<uint32_t>(c - '0');
  }
  return mode <= 0777 ? std::optional(mode) : std::nullopt;
}

void validate_file(const Value& config, const std::vector<const char*>& contents, Diagnostics& diagnostics) {
  size_t given = 0;
  bool unknown = false;
  std::string names;
  for (const char* name : contents) {
    const Value& value = config.attribute(name);
    unknown = unknown || !value.is_known();
    if (!value.is_null()) ++given;
    names += (names.empty() ? "" : ",") + std::string(name);
  }
  if (given > 1 || (given == 0 && !unknown)) {
    diagnostics.error(
        "Invalid Attribute Combination",
        given > 1 ? fmt::format("{} attributes specified when one (and only one) of [{}] is required", given, names)
                  : fmt::format("No attribute specified when one (and only one) of [{}] is required", names));
  }
  for (const char* name : {"directory_permission", "file_permission"}) {
    const Value& value = config.attribute(name);
    if (!value.has_content() || mode_of(value.as_string())) continue;
    diagnostics.error("Invalid Attribute Value",
                      fmt::format("Attribute {}: bad mode permission: it is a string of three or four octal digits, "
                                  "such as \"0644\", not above 0777; got: {}",
                                  name, value.as_string()));
  }
}

// Uses no temporary file, which a killed run would leave behind. The next run writes a half-written file again.
Status<FileError> write_in_place(FileSystem& files, const std::string& path, const std::string& bytes, uint32_t mode) {
  if (Status<FileError> removed = files.remove(path); !removed.ok()) return removed;
  Result<std::unique_ptr<AppendFile>, FileError> file = files.open_append(path, mode);
  if (!file) return Failure(file.error());
  Status<FileError> written = (*file)->append(bytes);
  if (written.ok()) written = (*file)->sync();
  if (!written.ok()) (void)files.remove(path);
  return written;
}

Task<Checked<Value>> write_file(Disk disk, Value planned, std::string from_attribute) {
  std::string bytes = text_of(planned, from_attribute.c_str());
  if (planned.attribute("content_base64").has_content()) {
    std::optional<std::string> decoded = base64_decode_strictly(text_of(planned, "content_base64"));
    if (!decoded) co_return refusal("Create local file error", "content_base64 is not base64.");
    bytes = std::move(*decoded);
  } else if (planned.attribute("source").has_content()) {
    Result<std::string, FileError> source = disk.files->read(disk.path(text_of(planned, "source")));
    if (!source.ok()) {
      co_return refusal("Create local file error",
                        "An unexpected error occurred while reading the source. " + source.error().message);
    }
    bytes = std::move(*source);
  }
  std::string path = disk.path(text_of(planned, "filename"));
  std::string directory = directory_of(path);
  if (!disk.files->exists(directory)) {
    Status<FileError> made =
        disk.files->make_directories(directory, mode_of(text_of(planned, "directory_permission")).value_or(0777));
    if (!made.ok()) {
      co_return refusal("Create local file error",
                        "An unexpected error occurred while creating the file's directory. " + made.error().message);
    }
  }
  disk.made->insert(clean_path(path));
  Status<FileError> written =
      write_in_place(*disk.files, path, bytes, less_umask(mode_of(text_of(planned, "file_permission")).value_or(0777)));
  if (!written.ok()) {
    co_return refusal("Create local file error",
                      "An unexpected error occurred while writing the file. " + written.error().message);
  }
  co_return Checked<Value>{with_digests(std::move(planned), bytes), {}};
}

TableType file_type(const Disk& disk, bool sensitive) {
  TableType type;
  type.fields = computed_fields();
  std::string mode = sensitive ? "0700" : "0777";
  for (const char* name : {"content", "content_base64"}) {
    type.fields.push_back({name, Type::string(), Mode::kOptional, true, sensitive});
  }
  for (const char* name : {"directory_permission", "file_permission"}) {
    type.fields.push_back({name, Type::string(), Mode::kOptionalComputed, true, false, Value::string(mode)});
  }
  type.fields.push_back({"filename", Type::string(), Mode::kRequired, true});
  type.fields.push_back({"source", Type::string(), Mode::kOptional, true});
  std::vector<const char*> contents = {"content", "content_base64", "source"};
  if (!sensitive) {
    type.fields.push_back({"sensitive_content", Type::string(), Mode::kOptional, true, true, Value(),
                           "Use the `local_sensitive_file` resource instead"});
    contents.insert(contents.begin() + 1, "sensitive_content");
  }
  type.validate = [contents](const Value& config, Diagnostics& diagnostics) {
    validate_file(config, contents, diagnostics);
  };
  type.create = [disk, sensitive](Value planned) {
    bool secret = !sensitive && planned.attribute("sensitive_content").has_content();
    return write_file(disk, planned, secret ? "sensitive_content" : "content");
  };
  // A file that is gone or has been changed is made anew.
  type.read = [disk](const Value& current) -> Checked<Value> {
    Result<std::string, FileError> bytes = disk.files->read(disk.path(text_of(current, "filename")));
    if (!bytes.ok() && bytes.error().not_found()) return {Value(), {}};
    if (!bytes.ok()) {
      Checked<Value> result = refusal("Read local file error", bytes.error().message);
      result.value = current;
      return result;
    }
    bool same = hex_encode(lang::digest("sha1", *bytes)) == text_of(current, "id");
    return {same ? current : Value(), {}};
  };
  type.destroy = [disk](Value prior) -> Task<Diagnostics> {
    Diagnostics diagnostics;
    const std::string path = disk.path(text_of(prior, "filename"));
    // With create_before_destroy the file is the new object's by now.
    if (disk.made->count(clean_path(path)) != 0) co_return diagnostics;
    Status<FileError> removed = disk.files->remove(path);
    if (!removed.ok() && !removed.error().not_found()) {
      diagnostics.error("Delete local file error", removed.error().message);
    }
    co_return diagnostics;
  };
  return type;
}

TableData file_data(const Disk& disk, bool sensitive) {
  TableData data;
  data.fields = computed_fields();
  for (const char* name : {"content", "content_base64"}) {
    data.fields.push_back({name, Type::string(), Mode::kComputed, false, sensitive});
  }
  data.fields.push_back({"filename", Type::string(), Mode::kRequired});
  data.read = [disk](Value config) -> Task<Checked<Value>> {
    Result<std::string, FileError> bytes = disk.files->read(disk.path(text_of(config, "filename")));
    if (!bytes.ok()) {
      co_return refusal("Read local file data source error",
                        "The file at given path cannot be read.\n\nOriginal Error: " + bytes.error().message);
    }
    Value object = with_digests(std::move(config), *bytes);
    co_return Checked<Value>{with(std::move(object), {{"content", Value::string(*bytes)},
                                                      {"content_base64", Value::string(base64_encode(*bytes))}}),
                             {}};
  };
  return data;
}

Task<Checked<Value>> run_local_command(Processes& processes, std::string directory, Value config) {
  const std::string program = text_of(config, "command");
  Command command;
  command.arguments = {program};
  if (const Value& arguments = config.attribute("arguments"); arguments.has_content()) {
    for (const Value& each : arguments.elements()) {
      if (each.has_content()) command.arguments.push_back(each.as_string());
    }
  }
  command.directory = std::move(directory);
  command.input = text_of(config, "stdin");
  std::string output, errors;
  command.errors = &errors;
  const std::function<void(std::string_view)> keep = [&output](std::string_view text) { output += text; };
  const Result<ExitStatus, std::string> status = co_await processes.execute(std::move(command), keep);
  if (!status)
    co_return refusal("Command Execution Failed", fmt::format("{} did not start: {}.", program, status.error()));
  if (!status->success() && !truth_of(config, "allow_non_zero_exit_code"))
    co_return refusal("Command Execution Failed",
                      fmt::format("{} failed with {}.\n\n{}", program, status->text(), errors));
  const auto text = [](const std::string& bytes) {
    return bytes.empty() ? Value::null(Type::string()) : Value::string(bytes);
  };
  const Value code = Value::number(status->signal != 0 ? -1 : status->code);
  Value object = with(std::move(config), {{"exit_code", code}, {"stderr", text(errors)}, {"stdout", text(output)}});
  co_return Checked<Value>{std::move(object), {}};
}

TableData command_data(const Disk& disk, Processes& processes) {
  TableData data;
  data.fields = {{"allow_non_zero_exit_code", Type::boolean()}, {"arguments", Type::list(Type::string())},
                 {"command", Type::string(), Mode::kRequired},  {"exit_code", Type::number(), Mode::kComputed},
                 {"stderr", Type::string(), Mode::kComputed},   {"stdin", Type::string()},
                 {"stdout", Type::string(), Mode::kComputed},   {"working_directory", Type::string()}};
  data.read = [disk, &processes](Value config) {
    std::string directory = disk.path(text_of(config, "working_directory"));
    return run_local_command(processes, std::move(directory), std::move(config));
  };
  return data;
}

}  // namespace

std::unique_ptr<schema::Provider> make_local_provider(FileSystem& files, Processes& processes,
                                                      std::string working_directory) {
  Disk disk{&files, std::move(working_directory), std::make_shared<std::set<std::string>>()};
  Tables tables;
  tables.resources["local_file"] = file_type(disk, false);
  tables.resources["local_sensitive_file"] = file_type(disk, true);
  tables.data_sources["local_file"] = file_data(disk, false);
  tables.data_sources["local_sensitive_file"] = file_data(disk, true);
  tables.data_sources["local_command"] = command_data(disk, processes);
  tables.ephemerals = {"local_command"};
  return make_table_provider(std::move(tables));
}

}  // namespace terrace::providers
