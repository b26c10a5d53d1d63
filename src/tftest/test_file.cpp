#include "tftest/test_file.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/block_parts.h"
#include "config/blocks.h"
#include "config/file_names.h"
#include "config/instance_key.h"
#include "diag/location.h"
#include "hcl/json.h"
#include "hcl/native_body.h"
#include "hcl/parser.h"
#include "hcl/scanner.h"
#include "lang/evaluator.h"

namespace terrace::tftest {

namespace {

using hcl::Attribute;
using hcl::Block;
using hcl::BodyContent;
using hcl::BodySchema;

const std::vector<hcl::BlockSchema> kOverrides = {
    {"override_resource", {}}, {"override_data", {}}, {"override_module", {}}};

std::vector<hcl::BlockSchema> with_overrides(std::vector<hcl::BlockSchema> blocks) {
  blocks.insert(blocks.end(), kOverrides.begin(), kOverrides.end());
  return blocks;
}

// Returns a reference's address without keys: "module.a.aws_vpc.main".
std::string address_of(const hcl::Traversal& traversal) {
  std::string address = traversal.root;
  for (const hcl::TraversalStep& step : traversal.steps) {
    if (step.kind == hcl::TraversalStep::Kind::kAttribute) address += "." + step.text;
  }
  return address;
}

// Returns a reference's address with its keys, as a state writes it.
std::string instance_address_of(const hcl::Traversal& traversal) {
  std::string address = traversal.root;
  for (const hcl::TraversalStep& step : traversal.steps) {
    address += step.kind == hcl::TraversalStep::Kind::kAttribute   ? "." + step.text
               : step.kind == hcl::TraversalStep::Kind::kStringKey ? config::key_text(step.text)
                                                                   : "[" + step.text + "]";
  }
  return address;
}

// Returns the type of the block that can override `object`, which has no keys. Empty if there is none.
std::string override_type_for(const std::string& object) {
  std::vector<std::string> names = split(object, '.');
  while (names.size() > 1 && names[0] == "module") names.erase(names.begin(), names.begin() + 2);
  if (names.empty()) return "override_module";
  if (names[0] == "data") return names.size() == 3 ? "override_data" : "";
  return names.size() == (names[0] == "ephemeral" ? 3 : 2) ? "override_resource" : "";
}

class Reader {
 public:
  Reader(FileSystem& files, TestFile& file, Diagnostics& diagnostics)
      : files_(files), file_(file), diagnostics_(diagnostics) {}

  void read() {
    static const BodySchema kSchema = {{},
                                       with_overrides({{"run", {"name"}},
                                                       {"variable", {"name"}},
                                                       {"variables", {}},
                                                       {"provider", {"name"}},
                                                       {"mock_provider", {"name"}},
                                                       {"test", {}}})};
    bool is_parallel = false;
    for (const Block& block : blocks_in(file_.path, kSchema)) {
      if (block.type == "test")
        config::set_bool(content_of(block, {{{"parallel", false}}, {}}), "parallel", is_parallel, diagnostics_);
      else if (block.type == "variables")
        read_variables(block, file_.variables);
      else if (block.type == "variable")
        config::read_variable(file_.declared, block, diagnostics_);
      else if (block.type == "provider")
        read_provider(block);
      else if (block.type == "mock_provider")
        read_mock(block);
      else if (block.type == "run")
        read_run(block, is_parallel);
      else
        read_override(block, file_.overrides, false);
    }
  }

 private:
  std::vector<Block> blocks_in(const std::string& path, const BodySchema& schema) {
    Result<std::string, FileError> text = files_.read(path);
    if (!text) {
      diagnostics_.error("Failed to read file",
                         fmt::format("The file {} could not be read: {}.", path, text.error().message));
      return {};
    }
    auto source = std::make_shared<SourceFile>(SourceFile{path, *std::move(text)});
    Checked<hcl::File> parsed = path.ends_with(".json") ? hcl::parse_json_file(source) : hcl::parse_file(source);
    diagnostics_.append(std::move(parsed.diagnostics));
    file_.files.push_back(std::move(parsed.value));
    Checked<BodyContent> content = file_.files.back().body->content(schema);
    diagnostics_.append(std::move(content.diagnostics));
    return std::move(content.value.blocks);
  }

  BodyContent content_of(const Block& block, const BodySchema& schema) {
    Checked<BodyContent> content = block.body->content(schema);
    diagnostics_.append(std::move(content.diagnostics));
    return std::move(content.value);
  }

  void read_variables(const Block& block, Arguments& into) {
    Checked<std::vector<Attribute>> written = block.body->just_attributes();
    diagnostics_.append(std::move(written.diagnostics));
    for (Attribute& attribute : written.value) into.insert_or_assign(attribute.name, std::move(attribute));
  }

  // Reads a bare keyword (a string in JSON). Anything but one of `words` is an error.
  std::string keyword(const BodyContent& content, const char* name, const std::vector<std::string>& words,
                      const std::string& detail) {
    const Attribute* attribute = content.find(name);
    if (attribute == nullptr) return {};
    const hcl::Traversal* traversal = hcl::as_traversal(*attribute->expression);
    const std::string* text = hcl::as_literal_string(*attribute->expression);
    std::string word;
    if (traversal != nullptr && traversal->steps.empty())
      word = traversal->root;
    else if (text != nullptr && attribute->range.file->path.ends_with(".json"))
      word = *text;
    if (std::find(words.begin(), words.end(), word) != words.end()) return word;
    diagnostics_.error(fmt::format("Invalid \"{}\" keyword", name), detail, attribute->expression->range);
    return {};
  }

  bool is_known_in_plan(const BodyContent& content, bool otherwise) {
    const std::string when = keyword(
        content, "override_during", {"plan", "apply"},
        "The \"override_during\" argument requires one of the following keywords without quotes: apply or plan.");
    return when.empty() ? otherwise : when == "plan";
  }

  void read_override(const Block& block, std::vector<Override>& into, bool in_plan) {
    const bool is_module = block.type == "override_module";
    const char* values = is_module ? "outputs" : "values";
    const BodyContent content =
        content_of(block, {{{"target", true}, {values, false}, {"override_during", false}}, {}});
    const Attribute* target = content.find("target");
    const std::optional<hcl::Traversal> reference =
        target == nullptr ? std::nullopt : config::static_reference(*target->expression, false, diagnostics_);
    if (!reference) return;
    Override made;
    made.is_module = is_module;
    made.target = instance_address_of(*reference);
    made.object = address_of(*reference);
    made.range = target->expression->range;
    if (const std::string type = override_type_for(made.object); type != block.type) {
      diagnostics_.error("Invalid override target",
                         fmt::format("An {} block can't override {}.{}", block.type, made.target,
                                     type.empty() ? "" : " Use " + type + " instead."),
                         made.range);
    }
    for (const Override& other : into) {
      // A block in the test file may replace one in a file of mock data.
      if (other.target != made.target || other.range.file != made.range.file) continue;
      diagnostics_.error(fmt::format("Duplicate {} block", block.type),
                         fmt::format("{} is already overridden at {}.", made.target, file_and_line(other.range)),
                         block.definition_range);
    }
    if (const Attribute* given = content.find(values)) made.values = given->expression;
    made.in_plan = is_known_in_plan(content, in_plan);
    into.push_back(std::move(made));
  }

  void read_provider(const Block& block) {
    config::Module alone;
    config::read_provider(alone, block, diagnostics_);
    for (const config::ProviderConfig& provider : alone.providers)
      add_provider({provider.name, provider.alias, provider.body, {}, {}, provider.range});
  }

  void read_mock(const Block& block) {
    static const BodySchema kSchema = {{{"alias", false}, {"source", false}, {"override_during", false}},
                                       with_overrides({{"mock_resource", {"type"}}, {"mock_data", {"type"}}})};
    const BodyContent content = content_of(block, kSchema);
    TestProvider provider;
    provider.name = block.labels[0];
    provider.range = block.definition_range;
    config::set_string(content, "alias", provider.alias, diagnostics_);
    const bool in_plan = is_known_in_plan(content, false);
    std::string source;
    config::set_string(content, "source", source, diagnostics_);
    if (!source.empty()) read_mock_files(source, provider, in_plan, content.find("source")->expression->range);
    for (const Block& inner : content.blocks) read_mock_part(inner, provider, in_plan);
    add_provider(std::move(provider));
  }

  void read_mock_files(const std::string& directory, TestProvider& provider, bool in_plan, const SourceRange& range) {
    static const BodySchema kSchema = {{}, with_overrides({{"mock_resource", {"type"}}, {"mock_data", {"type"}}})};
    const Result<std::vector<DirectoryEntry>, FileError> entries = files_.list(directory);
    if (!entries) {
      diagnostics_.error("Failed to read mock data directory",
                         fmt::format("Mock data directory {} does not exist or cannot be read.", directory), range);
      return;
    }
    for (const DirectoryEntry& entry : *entries) {
      if (!entry.name.ends_with(".tfmock.hcl") && !entry.name.ends_with(".tfmock.json")) continue;
      for (const Block& block : blocks_in(join_path(directory, entry.name), kSchema))
        read_mock_part(block, provider, in_plan);
    }
  }

  void read_mock_part(const Block& block, TestProvider& provider, bool in_plan) {
    if (block.type.starts_with("override_")) return read_override(block, provider.overrides, in_plan);
    const BodyContent content = content_of(block, {{{"defaults", false}, {"override_during", false}}, {}});
    MockType type;
    type.is_data = block.type == "mock_data";
    type.type = block.labels[0];
    type.range = block.definition_range;
    if (const Attribute* defaults = content.find("defaults")) type.defaults = defaults->expression;
    type.in_plan = is_known_in_plan(content, in_plan);
    provider.types.push_back(std::move(type));
  }

  void add_provider(TestProvider provider) {
    for (const TestProvider& other : file_.providers) {
      if (other.text() != provider.text()) continue;
      diagnostics_.error(
          "Duplicate provider block",
          fmt::format("A provider for {} is already defined at {}.", provider.text(), file_and_line(other.range)),
          provider.range);
      return;
    }
    file_.providers.push_back(std::move(provider));
  }

  void read_run(const Block& block, bool is_parallel) {
    static const BodySchema kSchema = {
        {{"command", false},
         {"expect_failures", false},
         {"providers", false},
         {"state_key", false},
         {"parallel", false}},
        with_overrides({{"assert", {}}, {"module", {}}, {"plan_options", {}}, {"variables", {}}})};
    const BodyContent content = content_of(block, kSchema);
    Run run;
    run.name = block.labels[0];
    run.range = block.definition_range;
    if (!hcl::is_identifier(run.name))
      diagnostics_.error("Invalid run block name",
                         "A name must start with a letter or underscore and may contain only letters, digits, "
                         "underscores, and dashes.",
                         block.label_ranges[0]);
    for (const Run& other : file_.runs) {
      if (other.name != run.name) continue;
      diagnostics_.error(
          "Duplicate \"run\" block names",
          fmt::format("This test file already has a run named {} at {}.", run.name, file_and_line(other.range)),
          run.range);
    }
    run.applies = keyword(content, "command", {"apply", "plan"},
                          "The \"command\" argument requires one of the following keywords without quotes: apply or "
                          "plan.") != "plan";
    run.is_parallel = is_parallel;
    config::set_bool(content, "parallel", run.is_parallel, diagnostics_);
    for (const Block& inner : content.blocks) read_run_part(inner, run);
    run.state_key = run.module == "." ? "" : run.module;
    config::set_string(content, "state_key", run.state_key, diagnostics_);
    if (const Attribute* expected = content.find("expect_failures")) read_expected(*expected, run);
    if (const Attribute* providers = content.find("providers"))
      run.providers = config::provider_map(*providers, diagnostics_);
    file_.runs.push_back(std::move(run));
  }

  void read_run_part(const Block& block, Run& run) {
    if (block.type == "variables") return read_variables(block, run.variables);
    if (block.type == "module") return read_module(block, run);
    if (block.type == "plan_options") return read_plan_options(block, run);
    if (block.type.starts_with("override_")) return read_override(block, run.overrides, false);
    if (std::optional<config::CheckRule> rule = config::read_rule(block, diagnostics_)) run.asserts.push_back(*rule);
  }

  void read_module(const Block& block, Run& run) {
    const BodyContent content = content_of(block, {{{"source", true}, {"version", false}}, {}});
    std::string source;
    config::set_string(content, "source", source, diagnostics_);
    if (source.starts_with("./") || source.starts_with("../")) {
      run.module = clean_path(source);
    } else if (!source.empty()) {
      diagnostics_.error("Module of a test is not local",
                         fmt::format("\"{}\": a run block can test only local modules, such as ./tests/setup. Call "
                                     "this module from a local one.",
                                     source),
                         content.find("source")->expression->range);
    }
  }

  void read_plan_options(const Block& block, Run& run) {
    const BodyContent content =
        content_of(block, {{{"mode", false}, {"refresh", false}, {"replace", false}, {"target", false}}, {}});
    const std::string mode = keyword(content, "mode", {"normal", "refresh-only"},
                                     "The \"mode\" argument requires one of the following keywords without quotes: "
                                     "normal or refresh-only.");
    if (mode == "refresh-only") run.mode = plan::Mode::kRefreshOnly;
    config::set_bool(content, "refresh", run.refresh, diagnostics_);
    if (!run.refresh && run.mode == plan::Mode::kRefreshOnly)
      diagnostics_.error("Incompatible plan options",
                         "The \"refresh\" option cannot be set to false when running a test in \"refresh-only\" mode.",
                         content.find("refresh")->range);
    for (const auto& [name, addresses] : {std::pair("replace", &run.replaces), std::pair("target", &run.targets)}) {
      const Attribute* attribute = content.find(name);
      if (attribute == nullptr) continue;
      for (const hcl::Traversal& reference : config::static_references(*attribute, diagnostics_))
        addresses->push_back(lang::traversal_text(reference));
    }
  }

  void read_expected(const Attribute& attribute, Run& run) {
    for (const hcl::Traversal& reference : config::static_references(attribute, diagnostics_)) {
      const std::string address = address_of(reference), instance = instance_address_of(reference);
      if (reference.root == "local" || reference.root == "module" || reference.steps.empty())
        diagnostics_.error("Invalid `expect_failures` reference",
                           fmt::format("You cannot expect failures from {}. You can only expect failures from "
                                       "checkable objects such as input variables, output values, check blocks, "
                                       "managed resources and data sources.",
                                       address),
                           reference.range());
      else
        run.expected.push_back({address, instance == address ? "" : instance, reference.range()});
    }
  }

  FileSystem& files_;
  TestFile& file_;
  Diagnostics& diagnostics_;
};

}  // namespace

std::vector<std::string> find_test_files(FileSystem& files, const std::string& test_directory) {
  std::vector<std::string> found;
  std::vector<std::string> directories = {"."};
  if (clean_path(test_directory) != ".") directories.push_back(clean_path(test_directory));
  for (const std::string& directory : directories) {
    const Result<std::vector<DirectoryEntry>, FileError> entries = files.list(directory);
    if (!entries) continue;
    for (const std::string& name : config::test_files(*entries))
      found.push_back(directory == "." ? name : join_path(directory, name));
  }
  std::sort(found.begin(), found.end());
  return found;
}

Checked<TestFile> read_test_file(FileSystem& files, const std::string& path) {
  Checked<TestFile> result;
  result.value.path = path;
  Reader(files, result.value, result.diagnostics).read();
  return result;
}

}  // namespace terrace::tftest
