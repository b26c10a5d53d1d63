#include "state/backend.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "hcl/json.h"
#include "hcl/native_body.h"
#include "hcl/parser.h"
#include "lang/convert.h"
#include "lang/evaluator.h"
#include "state/value_json.h"

namespace terrace::state {

namespace {

using lang::Value;

// Of the local backend; both are texts.
constexpr const char* kPath = "path";
constexpr const char* kWorkspaceDir = "workspace_dir";

const schema::Block& local_arguments() {
  static const schema::Block kArguments = [] {
    schema::Block block;
    for (const char* name : {kPath, kWorkspaceDir}) {
      schema::Attribute attribute;
      attribute.name = name;
      attribute.type = lang::Type::string();
      attribute.optional = true;
      block.attributes.push_back(std::move(attribute));
    }
    return block;
  }();
  return kArguments;
}

std::string text_of(const Value& settings, const char* name, const std::string& otherwise) {
  const Value* value = settings.has_content() ? settings.find_attribute(name) : nullptr;
  return value != nullptr && value->has_content() ? value->as_string() : otherwise;
}

// Puts arguments into settings, one at a time.
class Arguments {
 public:
  Arguments(const std::string& type, const schema::Block& block, Value& settings, Diagnostics& diagnostics)
      : type_(type), block_(block), settings_(settings), diagnostics_(diagnostics) {}

  void take(const hcl::Body& body) {
    Checked<std::vector<hcl::Attribute>> attributes = body.just_attributes();
    diagnostics_.append(std::move(attributes.diagnostics));
    for (const hcl::Attribute& attribute : attributes.value) {
      std::optional<Value> value = lang::constant(*attribute.expression, diagnostics_);
      if (value) take(attribute.name, *value, attribute.range);
    }
  }

  // Takes NAME=VALUE of -backend-config. The value of an object, a set or a map is an expression.
  void take_text(const std::string& name, const std::string& text, std::vector<SourceFilePtr>& kept) {
    const schema::Attribute* argument = block_.find_attribute(name);
    if (argument == nullptr || argument->type.is_primitive()) return take(name, Value::string(text), {});
    kept.push_back(std::make_shared<SourceFile>(SourceFile{fmt::format("<-backend-config={}=...>", name), text, true}));
    Checked<hcl::ExpressionPtr> expression = hcl::parse_expression(*kept.back());
    const bool failed = expression.diagnostics.has_errors();
    diagnostics_.append(std::move(expression.diagnostics));
    if (failed) return;
    if (std::optional<Value> value = lang::constant(*expression.value, diagnostics_)) take(name, *value, {});
  }

  void take(const std::string& name, const Value& value, const SourceRange& range) {
    const schema::Attribute* argument = block_.find_attribute(name);
    if (argument == nullptr) {
      std::vector<std::string> known;
      for (const schema::Attribute& each : block_.attributes) known.push_back(each.name);
      diagnostics_.error(Code::kNotInSchema, "Unsupported argument",
                         fmt::format("The backend \"{}\" has no argument named \"{}\".{}", type_, name,
                                     hcl::did_you_mean(name, known)),
                         range);
      return;
    }
    Result<Value, lang::ConvertError> converted = lang::convert(value, argument->type);
    if (converted)
      settings_ = settings_.with_attribute(name, *std::move(converted));
    else
      diagnostics_.error("Incorrect attribute value type",
                         fmt::format("Inappropriate value for attribute \"{}\": {}.", name, converted.error().message),
                         range);
  }

 private:
  const std::string& type_;
  const schema::Block& block_;
  Value& settings_;
  Diagnostics& diagnostics_;
};

// A file of -backend-config, whose attributes stand at the top. It may hold secrets, so errors show none of its lines.
void take_file(FileSystem& files, const std::string& path, Arguments& arguments, std::vector<SourceFilePtr>& kept,
               Diagnostics& diagnostics) {
  Result<std::string, FileError> text = files.read(path);
  if (!text) {
    diagnostics.error("Failed to read file", fmt::format("-backend-config={}: {}.", path, text.error().message));
    return;
  }
  auto source = std::make_shared<SourceFile>(SourceFile{path, *std::move(text), true});
  kept.push_back(source);
  Checked<hcl::File> parsed = path.ends_with(".json") ? hcl::parse_json_file(source, true) : hcl::parse_file(source);
  bool failed = parsed.diagnostics.has_errors();
  diagnostics.append(std::move(parsed.diagnostics));
  if (!failed) arguments.take(*parsed.value.body);
}

Diagnostics needs_init(const std::string& reason, const std::string& advice, const SourceRange& range = {}) {
  Diagnostics diagnostics;
  diagnostics.error("Backend initialization required, please run \"terrace init\"",
                    fmt::format("Reason: {}\n\n{} Nothing was changed.", reason, advice), range);
  return diagnostics;
}

LocalBackend::Options local_options(const BackendChoice& choice, LocalBackend::Options options) {
  options.path = text_of(choice.settings, kPath, options.path);
  options.workspace_dir = text_of(choice.settings, kWorkspaceDir, options.workspace_dir);
  return options;
}

// Where a workspace's state lies.
std::string local_path(const LocalBackend::Options& options, const std::string& workspace) {
  if (!options.state_path.empty()) return options.state_path;
  if (workspace == kDefaultWorkspace) return options.path;
  return join_path(options.workspace_dir, workspace + "/terraform.tfstate");
}

// Describes the first argument that is set in the record and is not in `arguments`. Returns "" if there is none.
std::string unknown_argument(const BackendRecord& record, const schema::Block& arguments) {
  const nlohmann::json config = checked_json(record.config);
  if (!config.is_object()) return {};
  for (const auto& member : config.items()) {
    if (!member.value().is_null() && arguments.find_attribute(member.key()) == nullptr)
      return fmt::format("the argument \"{}\"", member.key());
  }
  return {};
}

// Returns the path of a local state that has content, or else of its journal, or "". A first apply that was killed
// leaves only a journal.
std::string state_or_journal(FileSystem& files, const std::string& state) {
  for (const std::string& path : {state, state + ".journal"}) {
    const Result<FileInfo, FileError> info = files.info(path);
    if (info && info->size > 0) return path;
  }
  return {};
}

constexpr const char* kInitAdvice =
    "Existing states may be in the previous backend. Run \"terrace init -migrate-state\" to copy them, or \"terrace "
    "init -reconfigure\" to leave them there.";

}  // namespace

bool BackendChoice::operator==(const BackendChoice& other) const {
  if (type != other.type) return false;
  // Values are compared as text, because their types differ in which attributes are optional.
  if (type != "local")
    return encode_value(settings, settings.type()) == encode_value(other.settings, other.settings.type());
  const LocalBackend::Options mine = local_options(*this, {}), others = local_options(other, {});
  return clean_path(mine.path) == clean_path(others.path) &&
         clean_path(mine.workspace_dir) == clean_path(others.workspace_dir);
}

bool is_workspace_name(const std::string& name) {
  return !name.empty() && name != "." && name != ".." && std::all_of(name.begin(), name.end(), [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view("-_.~!$&'()*+,;=:@").find(c) != std::string_view::npos;
  });
}

std::unique_ptr<StateStore> LocalBackend::store(const std::string& workspace) {
  const std::string lies_at = local_path(options_, workspace);
  std::string backup = options_.backup_path;
  if (backup.empty() && options_.edited_s > 0) backup = fmt::format("{}.{}.backup", lies_at, options_.edited_s);
  return std::make_unique<LocalStateStore>(files_, loop_, random_, identity_,
                                           LocalStateStore::Options{lies_at, options_.state_out_path, backup});
}

Task<Checked<std::vector<std::string>>> LocalBackend::workspaces() {
  Checked<std::vector<std::string>> found;
  found.value = {kDefaultWorkspace};
  Result<std::vector<DirectoryEntry>, FileError> entries = files_.list(options_.workspace_dir);
  if (entries) {
    for (const DirectoryEntry& entry : *entries) {
      if (entry.is_directory && entry.name != kDefaultWorkspace) found.value.push_back(entry.name);
    }
  } else if (!entries.error().not_found()) {
    found.diagnostics.error("Failed to list the workspaces", entries.error().message + ".");
  }
  std::sort(found.value.begin(), found.value.end());
  co_return found;
}

Task<Diagnostics> LocalBackend::remove(std::string workspace) {
  Diagnostics diagnostics;
  const std::string directory = join_path(options_.workspace_dir, workspace);
  // An empty directory goes at once, and so does a link: what it points at is not ours.
  if (files_.remove(directory).ok() && !files_.exists(directory)) co_return diagnostics;
  Result<std::vector<DirectoryEntry>, FileError> entries = files_.list(directory);
  if (entries) {
    for (const DirectoryEntry& entry : *entries) {
      Status<FileError> removed = files_.remove(join_path(directory, entry.name));
      if (!removed.ok()) diagnostics.error("Failed to delete the workspace", removed.error().message + ".");
    }
    Status<FileError> removed = files_.remove(directory);
    if (!removed.ok()) diagnostics.error("Failed to delete the workspace", removed.error().message + ".");
  }
  co_return diagnostics;
}

const BackendType* Backends::type(const std::string& name) const {
  auto found = types_.find(name);
  return found == types_.end() ? nullptr : found->second;
}

const schema::Block& Backends::arguments_of(const std::string& type_name) const {
  const BackendType* kind = type(type_name);
  return kind == nullptr ? local_arguments() : kind->arguments();
}

Diagnostics Backends::check_type(const std::string& name, const SourceRange& range) const {
  Diagnostics diagnostics;
  if (has_type(name)) return diagnostics;
  std::string known = "local";
  for (const auto& [each, kind] : types_) known += ", " + each;
  diagnostics.error("Unsupported backend type",
                    fmt::format("There is no backend type named \"{}\". terrace has: {}.", name, known), range);
  return diagnostics;
}

Checked<BackendChoice> Backends::configured(FileSystem& files, const config::Module& root,
                                            const std::vector<std::string>& more) {
  Checked<BackendChoice> result;
  BackendChoice& choice = result.value;
  Diagnostics& diagnostics = result.diagnostics;
  if (root.backend) choice.type = root.backend->type;
  diagnostics = check_type(choice.type, root.backend ? root.backend->range : SourceRange{});
  if (!root.backend && root.cloud.valid()) diagnostics = check_type("cloud", root.cloud);
  if (diagnostics.has_errors() || !root.backend) return result;
  const schema::Block& block = arguments_of(choice.type);
  choice.settings = schema::empty_value(block);
  Arguments arguments(choice.type, block, choice.settings, diagnostics);
  if (root.backend->body) arguments.take(*root.backend->body);
  choice.block = choice.settings;
  if (more.size() == 1 && more[0].empty()) return result;  // -backend-config="" asks for the block alone
  for (const std::string& each : more) {
    const std::size_t equals = each.find('=');
    if (equals == std::string::npos)
      take_file(files, each, arguments, kept_, diagnostics);
    else
      arguments.take_text(each.substr(0, equals), each.substr(equals + 1), kept_);
  }
  return result;
}

Checked<BackendChoice> Backends::choice_of(const std::string& name, const Value& config) const {
  Checked<BackendChoice> result;
  result.value.type = name;
  result.diagnostics = check_type(name, {});
  if (result.diagnostics.has_errors()) return result;
  const schema::Block& block = arguments_of(name);
  result.value.settings = schema::empty_value(block);
  if (!config.has_content()) return result;
  Arguments arguments(result.value.type, block, result.value.settings, result.diagnostics);
  const bool is_map = config.type().kind() == lang::TypeKind::kMap;
  if (!is_map && !config.type().is_object()) {
    result.diagnostics.error("Invalid backend configuration", "The argument \"config\" must be an object.");
    return result;
  }
  for (std::size_t i = 0; i < config.length(); ++i)
    arguments.take(is_map ? config.keys()[i] : config.type().attributes()[i].name, config.elements()[i], {});
  return result;
}

Checked<std::optional<RecordedBackend>> Backends::recorded(FileSystem& files) const {
  Checked<std::optional<RecordedBackend>> result;
  const auto unreadable = [&](const std::string& cause) {
    result.diagnostics.error("Unreadable backend record",
                             fmt::format("{}: {}. The file records where the state of this directory is. Run \"terrace "
                                         "init -reconfigure\" to write it again.",
                                         record_path(), cause));
    return result;
  };
  Result<std::string, FileError> text = files.read(record_path());
  if (!text) {
    if (!text.error().not_found()) result.diagnostics.error("Unreadable backend record", text.error().message + ".");
    return result;
  }
  Result<BackendRecord, std::string> record = parse_backend_record(*text);
  if (!record) return unreadable(record.error());
  if (record->type.empty()) return result;
  const std::string lacking = has_type(record->type) ? unknown_argument(*record, arguments_of(record->type))
                                                     : fmt::format("the backend \"{}\"", record->type);
  if (!lacking.empty()) {
    result.diagnostics.error(
        fmt::format("The state is in a backend that terrace can't use: \"{}\"", record->type),
        fmt::format("{} records {}, which terrace does not have. Nothing was changed. To bring the state over, run "
                    "the first command with the old backend block, and the others with the new one:\n\n"
                    "  terraform state pull >old.tfstate\n  terrace init -reconfigure\n"
                    "  terrace state push old.tfstate",
                    record_path(), lacking));
    return result;
  }
  const schema::Block& arguments = arguments_of(record->type);
  Result<Value, std::string> settings = decode_value(record->config, arguments.implied_type());
  if (!settings) return unreadable(settings.error());
  if (settings->is_null()) settings = schema::empty_value(arguments);
  result.value = RecordedBackend{{record->type, *std::move(settings)}, *record};
  return result;
}

Status<FileError> Backends::record(FileSystem& files, const BackendChoice& choice) const {
  if (choice.settings.is_null()) return files.remove(record_path());
  Status<FileError> made = files.make_directories(options_.data_directory);
  if (!made.ok()) return made;
  return files.write_atomic(record_path(), backend_record_text(choice.type, choice.block, choice.settings), 0600);
}

void Backends::complete(BackendChoice& choice, const std::optional<RecordedBackend>& recorded) const {
  if (!recorded || recorded->choice.type != choice.type || choice.settings.is_null()) return;
  const Value& settings = recorded->choice.settings;
  if (recorded->record.is_of(choice.block)) {
    choice.settings = settings;
  } else if (recorded->record.hash == 0 && choice.type != "local") {
    // Older releases did not record the block. Any argument that it lacks may be from -backend-config.
    for (const schema::Attribute& argument : arguments_of(choice.type).attributes) {
      if (choice.settings.attribute(argument.name).is_null())
        choice.settings = choice.settings.with_attribute(argument.name, settings.attribute(argument.name));
    }
  }
}

Diagnostics Backends::missing_arguments(const BackendChoice& choice, const SourceRange& range) const {
  Diagnostics diagnostics;
  if (choice.type == "local") {
    for (const char* name : {kPath, kWorkspaceDir}) {
      if (text_of(choice.settings, name, name).empty())
        diagnostics.error("Invalid backend argument",
                          fmt::format("{} of the backend \"local\" must not be empty.", name), range);
    }
    return diagnostics;
  }
  for (const std::string& name : type(choice.type)->required()) {
    const Value& value = choice.settings.attribute(name);
    if (value.has_content() && !(value.type().kind() == lang::TypeKind::kString && value.as_string().empty())) continue;
    diagnostics.error("Missing backend argument",
                      fmt::format("The backend \"{0}\" needs the argument \"{1}\". Write it into the block, or give "
                                  "it once: terrace init -backend-config='{1}=...'",
                                  choice.type, name),
                      range);
  }
  return diagnostics;
}

// For a directory without a record: a state that is still in the usual files must be migrated first.
Diagnostics Backends::check_local_leftovers(FileSystem& files, const BackendChoice& choice,
                                            const SourceRange& range) const {
  const Checked<std::string> selected = workspace(files);
  if (selected.diagnostics.has_errors()) return {};
  for (const std::string& name : {std::string(kDefaultWorkspace), selected.value}) {
    const std::string left = state_or_journal(files, local_path({}, name));
    if (left.empty() || (choice.type == "local" && !state_or_journal(files, state_name(choice, name)).empty()))
      continue;
    return needs_init(fmt::format("Initial configuration of the requested backend \"{}\"", choice.type),
                      fmt::format("There is a state in {}. Run \"terrace init\" to copy it to the new backend.", left),
                      range);
  }
  return {};
}

Checked<BackendChoice> Backends::chosen(FileSystem& files, const config::Module& root) {
  Checked<BackendChoice> choice = configured(files, root);
  Diagnostics& diagnostics = choice.diagnostics;
  if (diagnostics.has_errors()) return choice;
  Checked<std::optional<RecordedBackend>> record = recorded(files);
  diagnostics.append(std::move(record.diagnostics));
  if (diagnostics.has_errors()) return choice;
  const SourceRange range = root.backend ? root.backend->range : SourceRange{};
  complete(choice.value, record.value);
  if (!record.value) {
    if (choice.value != BackendChoice{}) diagnostics.append(check_local_leftovers(files, choice.value, range));
  } else if (const BackendChoice& before = record.value->choice; choice.value != before) {
    std::string reason = "Backend configuration block has changed";
    if (!root.backend)
      reason = fmt::format("Unsetting the previously set backend \"{}\"", before.type);
    else if (before.type != choice.value.type)
      reason = fmt::format("Backend type changed from \"{}\" to \"{}\"", before.type, choice.value.type);
    diagnostics.append(needs_init(reason, kInitAdvice, range));
  }
  if (!diagnostics.has_errors()) diagnostics.append(missing_arguments(choice.value, range));
  return choice;
}

Task<Checked<std::unique_ptr<Backend>>> Backends::open(FileSystem& files, const config::Module& root,
                                                       LocalBackend::Options flags) {
  Checked<std::unique_ptr<Backend>> result;
  Checked<BackendChoice> choice = chosen(files, root);
  const std::string type = choice.value.type;
  if (type != "local" && !(flags.state_path + flags.state_out_path + flags.backup_path).empty())
    choice.diagnostics.error("State file options are not supported here",
                             fmt::format("-state, -state-out and -backup name files of the local backend, and this "
                                         "configuration keeps its states in the backend \"{}\". Remove them.",
                                         type));
  result.diagnostics = std::move(choice.diagnostics);
  if (result.diagnostics.has_errors()) co_return result;
  BackendChoice kept = choice.value;
  Task<Checked<std::unique_ptr<Backend>>> opening = open(files, std::move(choice.value), std::move(flags));
  result = co_await opening;
  if (kept == BackendChoice{} || result.diagnostics.has_errors()) co_return result;
  const std::optional<RecordedBackend> before = recorded(files).value;
  if (before && before->record.is_of(kept.block)) co_return result;
  // From now on a block that is changed or taken out is noticed.
  Status<FileError> written = record(files, kept);
  // Files can be read where nothing can be written.
  if (!written.ok() && type != "local" && !before)
    result.diagnostics.error("Failed to save the backend configuration", written.error().message + ".");
  co_return result;
}

std::string Backends::state_name(const BackendChoice& choice, const std::string& workspace) const {
  if (const BackendType* kind = type(choice.type)) return kind->state_name(choice.settings, workspace);
  return local_path(local_options(choice, {}), workspace);
}

Task<Checked<std::unique_ptr<Backend>>> Backends::open(FileSystem& files, BackendChoice choice,
                                                       LocalBackend::Options flags) {
  Checked<std::unique_ptr<Backend>> result;
  auto found = types_.find(choice.type);
  if (found == types_.end()) {
    result.value = std::make_unique<LocalBackend>(files, loop_, random_, options_.identity,
                                                  local_options(choice, std::move(flags)));
    co_return result;
  }
  result.diagnostics = missing_arguments(choice, {});
  if (result.diagnostics.has_errors()) co_return result;
  Task<Checked<std::unique_ptr<Backend>>> opening =
      found->second->open(std::move(choice.settings), files, options_.data_directory);
  co_return co_await opening;
}

Checked<std::string> Backends::workspace(FileSystem& files) const {
  const std::string record = join_path(options_.data_directory, "environment");
  Checked<std::string> selected{options_.workspace, {}};
  if (selected.value.empty()) {
    Result<std::string, FileError> text = files.read(record);
    if (!text && !text.error().not_found())
      selected.diagnostics.error("The selected workspace can't be read", text.error().message + ".");
    if (text) selected.value = text->substr(0, text->find_last_not_of(" \t\r\n") + 1);
  }
  if (selected.value.empty()) selected.value = kDefaultWorkspace;
  // It becomes part of a path.
  if (!is_workspace_name(selected.value))
    selected.diagnostics.error(
        "Invalid workspace name",
        fmt::format("{} has \"{}\". Workspace names can have letters, digits, \"-\", \"_\" and \".\", but no slash. {}",
                    workspace_is_fixed() ? "The environment variable TF_WORKSPACE" : record, selected.value,
                    workspace_is_fixed() ? "Set it to another name, or unset it."
                                         : "Delete that file to select the workspace \"default\"."));
  return selected;
}

Status<FileError> Backends::select_workspace(FileSystem& files, const std::string& name) const {
  Status<FileError> made = files.make_directories(options_.data_directory);
  if (!made.ok()) return made;
  return files.write_atomic(join_path(options_.data_directory, "environment"), name, 0644);
}

}  // namespace terrace::state
