#include "stacks/state_places.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "hcl/format.h"

namespace terrace::stacks {

namespace {

constexpr const char* kBackendFile = "/backend.tf";

// A part of a file that gets another text.
struct Edit {
  uint32_t begin = 0, end = 0;
  std::string text;
};

std::string key_of(const std::string& stack) {
  return stack + "/terraform.tfstate";
}

// The arguments that name the state, a line each.
std::string bucket_arguments(const StatePlace& place, const std::string& stack) {
  std::string text =
      fmt::format("bucket = \"{}\"\nkey = \"{}\"\nregion = \"{}\"\n", place.bucket, key_of(stack), place.region);
  if (!place.profile.empty()) text += fmt::format("profile = \"{}\"\n", place.profile);
  return text;
}

class Writer {
 public:
  Writer(FileSystem& files, const StatePlace& place, Checked<std::vector<ChangedFile>>& result)
      : files_(files), place_(place), result_(result) {}

  void write(const Stack& stack) {
    if (!stack.configuration || stack.configuration->root == nullptr) return;
    const config::Module& root = *stack.configuration->root;
    const std::string own = stack.directory + kBackendFile;
    if (root.backend && root.backend->range.file->path != own) {
      result_.diagnostics.error("The stack has its own backend",
                                fmt::format("The block \"backend\" of the stack {} is in {}. Remove it, or move it to "
                                            "{}, and run the same command again. Nothing was changed.",
                                            stack.name, root.backend->range.file->path, own),
                                root.backend->range);
      return;
    }
    const std::string wanted = backend_text(place_, stack.name);
    const Result<std::string, FileError> there = files_.read(own);
    if ((there ? *there : "") != wanted) result_.value.push_back({own, wanted});
    std::map<const SourceFile*, std::vector<Edit>> edits;
    for (const auto& [address, read] : stack.reads) {
      const config::Resource& source = root.resources.at(address);
      const std::string& first = read.begin()->second;
      if (std::ranges::all_of(read,
                              [](const auto& each) { return !each.first.empty() && each.first == each.second; })) {
        edit(source, "${each.key}", edits);
      } else if (std::ranges::any_of(read, [&](const auto& each) { return each.second != first; })) {
        result_.diagnostics.error("Cannot change a data source with for_each",
                                  fmt::format("The keys of {} are not the names of the stacks that it reads. Use these "
                                              "names as its keys, and run the same command again. Nothing was changed.",
                                              address),
                                  source.for_each->range);
      } else if (!first.empty()) {
        edit(source, first, edits);
      }
    }
    for (auto& [file, all] : edits) apply(*file, std::move(all));
  }

 private:
  void edit(const config::Resource& source, const std::string& read,
            std::map<const SourceFile*, std::vector<Edit>>& edits) {
    static const hcl::BodySchema kSchema = {{{"backend", true}, {"config", true}}, {}};
    const hcl::BodyContent content = source.body->partial_content(kSchema).value;
    const hcl::Attribute& backend = *content.find("backend");
    const hcl::Attribute& config = *content.find("config");
    if (backend.range.file->path.ends_with(".json")) {
      result_.diagnostics.error("Cannot edit a JSON file",
                                fmt::format("Change the backend and config of this data source to the state of {} by "
                                            "hand, then run the same command again. Nothing was changed.",
                                            read),
                                backend.range);
      return;
    }
    const bool in_bucket = !place_.bucket.empty();
    edits[backend.range.file].push_back(
        {backend.range.start, backend.range.end, in_bucket ? "backend = \"s3\"" : "backend = \"local\""});
    edits[config.range.file].push_back(
        {config.range.start, config.range.end,
         in_bucket ? fmt::format("config = {{\n{}}}", bucket_arguments(place_, read))
                   : fmt::format("config = {{\npath = \"${{path.module}}/../{}\"\n}}", key_of(read))});
  }

  void apply(const SourceFile& file, std::vector<Edit> edits) {
    std::sort(edits.begin(), edits.end(), [](const Edit& a, const Edit& b) { return a.begin > b.begin; });
    std::string text = file.text;
    for (const Edit& edit : edits) text.replace(edit.begin, edit.end - edit.begin, edit.text);
    text = hcl::format(text);
    if (text != file.text) result_.value.push_back({file.path, std::move(text)});
  }

  FileSystem& files_;
  const StatePlace& place_;
  Checked<std::vector<ChangedFile>>& result_;
};

}  // namespace

std::string backend_text(const StatePlace& place, const std::string& stack) {
  if (place.bucket.empty()) return {};
  return hcl::format(fmt::format(
      "# The state of this stack, shared by all who operate the cluster. \"terrace backend\" writes this file.\n"
      "terraform {{\nbackend \"s3\" {{\n{}encrypt = true\nuse_lockfile = true\n}}\n}}\n",
      bucket_arguments(place, stack)));
}

StatePlace written_place(FileSystem& files) {
  const Result<std::vector<DirectoryEntry>, FileError> entries = files.list("stacks");
  if (!entries) return {};
  for (const DirectoryEntry& entry : *entries) {
    const Result<std::string, FileError> text = files.read("stacks/" + entry.name + kBackendFile);
    if (!text) continue;
    const auto argument = [&](const char* name) {
      std::string value;
      RE2::PartialMatch(*text, fmt::format("(?m)^ *{} *= \"([^\"]*)\"", name), &value);
      return value;
    };
    if (argument("key") == key_of(entry.name)) return {argument("bucket"), argument("region"), argument("profile")};
  }
  return {};
}

std::string reading_from(const StatePlace& place, std::string text) {
  static const RE2 kSource(
      R"((backend = "local"\n\n  config = \{\n    path = "\$\{path\.module\}/\.\./([a-z0-9-]+)/terraform\.tfstate"\n))");
  if (place.bucket.empty() || !RE2::PartialMatch(text, kSource)) return text;
  for (std::string source, stack; RE2::PartialMatch(text, kSource, &source, &stack);)
    text.replace(text.find(source), source.size(), "backend = \"s3\"\n\nconfig = {\n" + bucket_arguments(place, stack));
  return hcl::format(text);
}

Checked<std::vector<ChangedFile>> with_states_in(FileSystem& files, const StackGraph& stacks, const StatePlace& place) {
  Checked<std::vector<ChangedFile>> result;
  Writer writer(files, place, result);
  for (const std::string& name : stacks.order()) writer.write(stacks.at(name));
  return result;
}

}  // namespace terrace::stacks
