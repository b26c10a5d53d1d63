#include "cluster/value_checks.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include "cluster/values.h"
#include "config/evaluation.h"
#include "hcl/native_body.h"
#include "hcl/parser.h"
#include "lang/evaluator.h"

namespace terrace::cluster {

namespace {

// A stub for evaluating variables, which cannot refer to resources.
class NoResources final : public config::ResourceValues {
 public:
  lang::Value resource_value(const config::ModuleInstance&, const config::Resource&) override {
    return lang::Value::dynamic();
  }
};

class Checker {
 public:
  Checker(FileSystem& files, const std::map<std::string, std::string>& environment,
          const std::vector<config::VariableOption>& options, std::vector<SourceFilePtr>& sources)
      : files_(files), environment_(environment), options_(options), sources_(sources) {}

  // Parses cluster.tfvars. Records the error and returns false if it is unreadable or malformed.
  bool read_lines() {
    Result<std::string, FileError> text = files_.read(kValuesFile);
    if (!text) {
      found_.error("Cannot read cluster.tfvars", text.error().message);
      return false;
    }
    auto source = std::make_shared<SourceFile>(SourceFile{kValuesFile, *std::move(text)});
    sources_.push_back(source);
    file_ = hcl::parse_file(source);
    for (Diagnostic diagnostic : file_.diagnostics.items()) {
      // An unquoted IP address parses as a malformed number, and every error after that is noise.
      std::string address;
      if (RE2::PartialMatch(line_of(*source, diagnostic.subject.start), R"([=\[,]\s*(\d+\.\d+\.\d+\.\d+(?:/\d+)?))",
                            &address))
        diagnostic.detail = fmt::format("Write addresses in quotes: \"{}\".", address);
      found_.add(std::move(diagnostic));
      break;
    }
    if (found_.has_errors()) return false;
    for (hcl::Attribute& attribute : file_.value.body->just_attributes().value) {
      const std::string name = attribute.name;
      lines_.emplace(name, std::move(attribute));
    }
    return true;
  }

  void check(const stacks::Stack& stack) {
    const config::Module& root = *stack.configuration->root;
    Checked<std::map<std::string, lang::Value>> given =
        config::collect_variables(files_, root, variable_sources(stack, environment_, options_), sources_);
    for (Diagnostic& diagnostic : given.diagnostics.items()) {
      if (diagnostic.severity == Severity::kError) add(with_hint(root, std::move(diagnostic)));
    }
    if (given.diagnostics.has_errors()) return;
    for (const auto& [name, variable] : root.variables) check_members(variable);
    NoResources resources;
    lang::FunctionContext functions;
    functions.files = &files_;
    config::Evaluation evaluation(*stack.configuration, std::move(given.value), functions, resources, "default");
    for (const auto& [name, variable] : root.variables) {
      Diagnostics failed;
      const lang::Value value = evaluation.variable(evaluation.root(), name, failed);
      if (name == "time_zone" && value.has_content() && value.type() == lang::Type::string())
        check_time_zone(variable, value.as_string());
      for (Diagnostic& diagnostic : failed.items()) add(at_its_value(variable, std::move(diagnostic)));
    }
  }

  Diagnostics take() { return std::move(found_); }

 private:
  static std::string line_of(const SourceFile& file, uint32_t byte) {
    const std::size_t at = std::min<std::size_t>(byte, file.text.size());
    const std::size_t before = at == 0 ? std::string::npos : file.text.rfind('\n', at - 1);
    const std::size_t begin = before == std::string::npos ? 0 : before + 1;
    return file.text.substr(begin, file.text.find('\n', at) - begin);
  }

  // Checks a time zone against this machine's database, if that has the zone's area.
  void check_time_zone(const config::Variable& variable, const std::string& zone) {
    const std::string path = "/usr/share/zoneinfo/" + zone;
    const Result<std::vector<DirectoryEntry>, FileError> area = files_.list(directory_of(path));
    if (zone.find('/') == std::string::npos || !area || area->empty() || files_.exists(path)) return;
    Diagnostic unknown;
    unknown.code = Code::kVariableValidation;
    unknown.summary = "Invalid value for variable";
    unknown.brief =
        fmt::format("time_zone \"{}\" is not in this machine's time zone database. For the names, run: ls {}", zone,
                    directory_of(path));
    add(at_its_value(variable, std::move(unknown)));
  }

  // Adds a diagnostic once, even if several stacks declare the same variable.
  void add(Diagnostic diagnostic) {
    if (reported_.insert(diagnostic.summary + diagnostic.detail).second) found_.add(std::move(diagnostic));
  }

  // Returns the option or environment variable that sets a value, or an empty string if cluster.tfvars does.
  std::string origin_of(const std::string& name) const {
    for (auto option = options_.rbegin(); option != options_.rend(); ++option) {
      if (option->kind == config::VariableOption::Kind::kValue && option->text.starts_with(name + "="))
        return "-var=" + name;
    }
    if (!lines_.contains(name) && environment_.contains("TF_VAR_" + name)) return "TF_VAR_" + name;
    return {};
  }

  Diagnostic at_its_value(const config::Variable& variable, Diagnostic diagnostic) const {
    if (diagnostic.code != Code::kVariableValidation) return diagnostic;
    diagnostic.detail = diagnostic.brief;
    const std::string origin = origin_of(variable.name);
    const auto line = lines_.find(variable.name);
    if (!origin.empty()) {
      diagnostic.detail += fmt::format("\n\nThe value comes from {}.", origin);
    } else if (line != lines_.end() && !variable.sensitive) {
      diagnostic.subject = line->second.range;
      diagnostic.context = {};
      diagnostic.values.clear();  // the quoted line shows the value
    }
    return diagnostic;
  }

  // Adds a hint to the error for a value of the wrong type, or for a word without quotes.
  Diagnostic with_hint(const config::Module& root, Diagnostic diagnostic) const {
    for (const auto& [name, attribute] : lines_) {
      const SourceRange& place = attribute.expression->range;
      if (diagnostic.subject.file == nullptr || diagnostic.subject.file->path != kValuesFile ||
          diagnostic.subject.start < place.start || diagnostic.subject.start >= place.end)
        continue;
      const auto variable = root.variables.find(name);
      if (variable == root.variables.end()) break;
      const lang::Type& type = variable->second.constraint.type;
      std::string hint = "Write text in quotes.";
      if (type.kind() == lang::TypeKind::kBool) hint = "Write true or false, without quotes.";
      if (type.kind() == lang::TypeKind::kNumber) hint = "Write a number, such as 3.";
      if (type.kind() == lang::TypeKind::kList) hint = "Write a list of strings, such as [\"one\", \"two\"].";
      diagnostic.summary = "Invalid value for variable";
      diagnostic.detail = fmt::format("The value of {} has the wrong type. {}", name, hint);
      break;
    }
    return diagnostic;
  }

  // Rejects attributes that the variable's type lacks. The type conversion would drop them silently.
  void check_members(const config::Variable& variable) {
    const auto line = lines_.find(variable.name);
    const lang::Type& type = variable.constraint.type;
    if (line == lines_.end() || type.kind() != lang::TypeKind::kObject) return;
    Diagnostics ignored;
    const std::optional<lang::Value> value = lang::constant(*line->second.expression, ignored);
    if (!value || !value->has_content() || value->type().kind() != lang::TypeKind::kObject) return;
    std::vector<std::string> known;
    for (const auto& attribute : type.attributes()) known.push_back(attribute.name);
    for (const auto& attribute : value->type().attributes()) {
      if (std::find(known.begin(), known.end(), attribute.name) != known.end()) continue;
      Diagnostic wrong;
      wrong.summary = "Invalid value for variable";
      wrong.detail = fmt::format("{} has no attribute \"{}\". Its attributes are {}.{}", variable.name, attribute.name,
                                 fmt::join(known, ", "), hcl::did_you_mean(attribute.name, known));
      wrong.subject = line->second.range;
      add(std::move(wrong));
    }
  }

  FileSystem& files_;
  const std::map<std::string, std::string>& environment_;
  const std::vector<config::VariableOption>& options_;
  std::vector<SourceFilePtr>& sources_;
  Checked<hcl::File> file_;
  std::map<std::string, hcl::Attribute> lines_;
  std::set<std::string> reported_;
  Diagnostics found_;
};

}  // namespace

Diagnostics check_values(FileSystem& files, const stacks::StackGraph& stacks, const std::vector<std::string>& names,
                         const std::map<std::string, std::string>& environment,
                         const std::vector<config::VariableOption>& options, std::vector<SourceFilePtr>& sources) {
  Checker checker(files, environment, options, sources);
  if (checker.read_lines()) {
    for (const std::string& name : names) checker.check(stacks.at(name));
  }
  return checker.take();
}

}  // namespace terrace::cluster
