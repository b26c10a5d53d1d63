#include "cluster/value_checks.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include "aws/endpoint.h"
#include "aws/provider/advice.h"
#include "cluster/type_advice.h"
#include "cluster/values.h"
#include "compose/cron.h"
#include "compose/labels.h"
#include "config/evaluation.h"
#include "hcl/native_body.h"
#include "hcl/parser.h"
#include "hcl/scanner.h"
#include "lang/convert.h"
#include "lang/evaluator.h"
#include "lang/members.h"

namespace terrace::cluster {

namespace {

// A stub for evaluating variables, which cannot refer to resources.
class NoResources final : public config::ResourceValues {
 public:
  lang::Value resource_value(const config::ModuleInstance&, const config::Resource&) override {
    return lang::Value::dynamic();
  }
};

// Returns whether the diagnostic points at the variable's declaration or into one of its rules.
bool is_about(const config::Variable& variable, const Diagnostic& diagnostic) {
  const auto holds = [&](const SourceRange& range) {
    const SourceRange& at = diagnostic.subject;
    return at.file == range.file && range.start <= at.start && at.start < range.end;
  };
  return holds(variable.range) || std::ranges::any_of(variable.validations, [&](const config::CheckRule& rule) {
           return holds(rule.condition->range) || holds(rule.error_message->range);
         });
}

class Checker {
 public:
  Checker(FileSystem& files, const stacks::StackGraph& stacks, const std::map<std::string, std::string>& environment,
          const std::vector<config::VariableOption>& options, std::vector<SourceFilePtr>& sources)
      : files_(files), stacks_(stacks), environment_(environment), options_(options), sources_(sources) {}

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
    Checked<Given> given = collect(stack, root);
    if (given.diagnostics.has_errors()) return explain_unreadable(stack);
    for (const auto& declared : root.variables) {
      const std::string& name = declared.first;
      const config::Variable& variable = declared.second;
      check_members(variable);
      Checked<lang::Value> checked = evaluate(stack, given.value, name);
      const lang::Value& value = checked.value;
      const lang::Value& set = given.value.contains(name) ? given.value.at(name) : value;
      const bool is_text = set.has_content() && set.type() == lang::Type::string();
      if (name == "time_zone" && is_text && !checked.diagnostics.has_errors())
        check_time_zone(variable, set.as_string());
      if (name == "backups" && value.has_content() && !checked.diagnostics.has_errors())
        check_backups(variable, value, given.value);
      if (name == "region" && is_text && !aws::Partitions().known_region(set.as_string())) {
        add_invalid(variable, unknown_region(set.as_string()));
        continue;
      }
      for (Diagnostic& diagnostic : checked.diagnostics.items()) {
        // A rule that refers to another variable also gets that one's errors.
        const auto is_its_error = [&](const auto& other) {
          return &other.second != &variable && is_about(other.second, diagnostic);
        };
        if (std::ranges::any_of(root.variables, is_its_error)) continue;
        // A rule that cannot be evaluated with null would point into the stack's files.
        if (diagnostic.severity == Severity::kError && diagnostic.code != Code::kVariableValidation && set.is_null())
          add_invalid(variable, fmt::format("{} must not be null. {}", name, advice(stack, name, {})));
        else
          add(at_its_value(variable, std::move(diagnostic)));
      }
    }
  }

  Diagnostics take() { return std::move(found_); }

 private:
  using Given = std::map<std::string, lang::Value>;

  Checked<Given> collect(const stacks::Stack& stack, const config::Module& module) {
    return config::collect_variables(files_, module, variable_sources(stack, environment_, options_), sources_);
  }

  // Returns the value of a variable, and the errors of its validation rules.
  Checked<lang::Value> evaluate(const stacks::Stack& stack, const Given& given, const std::string& name) {
    NoResources resources;
    lang::FunctionContext functions;
    functions.files = &files_;
    config::Evaluation evaluation(*stack.configuration, given, functions, resources, "default");
    Checked<lang::Value> result;
    result.value = evaluation.variable(evaluation.root(), name, result.diagnostics);
    return result;
  }

  // Several stacks may declare a variable. The example must satisfy the one with the most rules.
  std::string advice(const stacks::Stack& stack, const std::string& name, const lang::Value& wrong) {
    const auto declared = [&](const stacks::Stack& in) -> const config::Variable& {
      return in.configuration->root->variables.at(name);
    };
    const stacks::Stack* strictest = &stack;
    for (const auto& [stack_name, other] : stacks_.stacks()) {
      if (other.configuration->root->variables.contains(name) &&
          declared(other).validations.size() > declared(*strictest).validations.size())
        strictest = &other;
    }
    Given values = collect(*strictest, *strictest->configuration->root).value;
    return type_advice(declared(*strictest), wrong, [&](const lang::Value& example) {
      if (const std::string schedule = lang::text_of(example, "schedule");
          name == "backups" && !schedule.empty() && !compose::CronLine::parse(schedule).ok())
        return false;
      values[name] = example;
      return !evaluate(*strictest, values, name).diagnostics.has_errors();
    });
  }

  // Reports the values that are missing or do not fit their types. Reading each variable alone shows whose error it is.
  void explain_unreadable(const stacks::Stack& stack) {
    Checked<Given> of_files = collect(stack, config::Module());
    for (Diagnostic& diagnostic : of_files.diagnostics.items()) add(std::move(diagnostic));
    if (of_files.diagnostics.has_errors()) return;
    for (const auto& [name, variable] : stack.configuration->root->variables) {
      config::Module alone;
      alone.variables[name] = variable;
      const Checked<Given> given = collect(stack, alone);
      const auto error = std::ranges::find(given.diagnostics.items(), Severity::kError, &Diagnostic::severity);
      if (error != given.diagnostics.items().end() && explained_.insert(name).second)
        add(with_advice(stack, variable, *error));
    }
  }

  Diagnostic with_advice(const stacks::Stack& stack, const config::Variable& variable, Diagnostic error) {
    lang::Value wrong;
    if (error.code == Code::kVariableNotSet) {
      error.detail = fmt::format("{} does not set {}, which has no default.", kValuesFile, variable.name);
    } else if (error.subject.valid() && error.subject.file->path == kValuesFile && lines_.contains(variable.name)) {
      const hcl::Expression& written = *lines_.at(variable.name).expression;
      Diagnostics not_constant;
      wrong = lang::constant(written, not_constant).value_or(lang::Value());
      const bool is_bare_word = wrong.is_null() && hcl::as_traversal(written) != nullptr;
      if (is_bare_word) wrong = lang::Value::string(lang::traversal_text(*hcl::as_traversal(written)));
      const Result<lang::Value, lang::ConvertError> converted = lang::convert(wrong, variable.constraint.type);
      if (is_bare_word || !converted)
        error.detail = fmt::format("The value of {} has the wrong type: {}.", variable.name,
                                   converted ? "it is a word without quotes" : converted.error().message);
      error.summary = "Invalid value for variable";
      const std::string_view culprit = std::string_view(error.subject.file->text)
                                           .substr(error.subject.start, error.subject.end - error.subject.start);
      if (!is_bare_word && not_constant.has_errors() && hcl::is_identifier(culprit)) {
        error.detail = fmt::format(
            "The value of {} contains a word without quotes. Put a string in quotes, or write true or false.",
            variable.name);
        return error;
      }
    }
    error.detail += " " + advice(stack, variable.name, wrong);
    return error;
  }

  static std::string unknown_region(const std::string& region) {
    return fmt::format(
        "terrace does not know the region \"{}\".{} A region that AWS has just opened needs a newer "
        "version of terrace.",
        region, aws::region_suggestion(region));
  }

  void add_invalid(const config::Variable& variable, std::string message) {
    Diagnostic invalid;
    invalid.code = Code::kVariableValidation;
    invalid.summary = "Invalid value for variable";
    invalid.brief = std::move(message);
    add(at_its_value(variable, std::move(invalid)));
  }

  static std::string line_of(const SourceFile& file, uint32_t byte) {
    const std::size_t at = std::min<std::size_t>(byte, file.text.size());
    const std::size_t before = at == 0 ? std::string::npos : file.text.rfind('\n', at - 1);
    const std::size_t begin = before == std::string::npos ? 0 : before + 1;
    return file.text.substr(begin, file.text.find('\n', at) - begin);
  }

  // The swarm leader reads the schedule with the same parser.
  void check_backups(const config::Variable& variable, const lang::Value& backups, const Given& given) {
    if (variable.constraint.type.kind() != lang::TypeKind::kObject ||
        variable.constraint.type.find_attribute("max_pause") == nullptr)
      return;  // an operator's own
    const std::string schedule = lang::text_of(backups, "schedule"), region = lang::text_of(backups, "region");
    if (const auto cron = compose::CronLine::parse(schedule); !cron.ok() && schedule != compose::kNoBackups)
      add_invalid(variable,
                  fmt::format("backups.schedule must be off, or a cron line such as @daily or \"0 3 * * *\". {}.",
                              cron.error()));
    if (region.empty()) return;
    const aws::Partitions partitions;
    const lang::Value own = given.contains("region") ? given.at("region") : lang::Value();
    if (!partitions.known_region(region)) {
      add_invalid(variable, "backups.region is not valid: " + unknown_region(region));
    } else if (own.has_content() && own.type() == lang::Type::string() &&
               partitions.of_region(region).id != partitions.of_region(own.as_string()).id) {
      add_invalid(variable, "backups.region must be in the same partition of AWS as " + own.as_string() + ".");
    }
  }

  // Checks a time zone against this machine's database, if that has the zone's area.
  void check_time_zone(const config::Variable& variable, const std::string& zone) {
    const std::string path = "/usr/share/zoneinfo/" + zone;
    const Result<std::vector<DirectoryEntry>, FileError> area = files_.list(directory_of(path));
    if (zone.find('/') == std::string::npos || !area || area->empty() || files_.exists(path)) return;
    add_invalid(variable,
                fmt::format("time_zone \"{}\" is not in this machine's time zone database. For the names, run: ls {}",
                            zone, directory_of(path)));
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

  // Rejects attributes that the variable's type lacks. The type conversion would drop them silently.
  void check_members(const config::Variable& variable) {
    const auto line = lines_.find(variable.name);
    if (line == lines_.end()) return;
    Diagnostics ignored;
    const std::optional<lang::Value> value = lang::constant(*line->second.expression, ignored);
    if (!value) return;
    // Further inside, the operator's own variables may rely on that conversion.
    const bool is_deep = variable.name == "applications";
    check_members(variable.name, value->type(), variable.constraint.type, is_deep, line->second.range);
  }

  // `given` is the type of a literal, which consists of objects and tuples.
  void check_members(const std::string& path, const lang::Type& given, const lang::Type& type, bool is_deep,
                     const SourceRange& line) {
    using lang::TypeKind;
    if (is_deep && given.kind() == TypeKind::kTuple && type.kind() == TypeKind::kList) {
      for (std::size_t i = 0; i < given.elements().size(); ++i)
        check_members(fmt::format("{}[{}]", path, i), given.elements()[i], type.element(), is_deep, line);
    }
    if (given.kind() != TypeKind::kObject) return;
    for (const auto& attribute : given.attributes()) {
      const std::string inner = path + "." + attribute.name;
      if (is_deep && type.kind() == TypeKind::kMap) check_members(inner, attribute.type, type.element(), is_deep, line);
      if (type.kind() != TypeKind::kObject) continue;
      if (const auto* declared = type.find_attribute(attribute.name)) {
        if (is_deep) check_members(inner, attribute.type, declared->type, is_deep, line);
        continue;
      }
      std::vector<std::string> known;
      for (const auto& each : type.attributes()) known.push_back(each.name);
      Diagnostic wrong;
      wrong.summary = "Invalid value for variable";
      wrong.detail = fmt::format("{} has no attribute \"{}\". Its attributes are {}.{}", path, attribute.name,
                                 fmt::join(known, ", "), hcl::did_you_mean(attribute.name, known));
      wrong.subject = line;
      add(std::move(wrong));
    }
  }

  FileSystem& files_;
  const stacks::StackGraph& stacks_;
  const std::map<std::string, std::string>& environment_;
  const std::vector<config::VariableOption>& options_;
  std::vector<SourceFilePtr>& sources_;
  Checked<hcl::File> file_;
  std::map<std::string, hcl::Attribute> lines_;
  std::set<std::string> reported_;
  std::set<std::string> explained_;  // variables whose type error has been reported
  Diagnostics found_;
};

// Returns whether a precondition or postcondition of `module` takes its message from the same place as `assertion`.
bool is_also_a_condition(const config::Module& module, const config::CheckRule& assertion) {
  const auto source_of = [](const config::CheckRule& rule) {
    const hcl::Traversal* reference = hcl::as_traversal(*rule.error_message);
    return reference == nullptr ? std::string() : lang::traversal_text(*reference);
  };
  const std::string source = source_of(assertion);
  return !source.empty() && std::ranges::any_of(module.resources, [&](const auto& each) {
    return std::ranges::count(each.second.lifecycle->preconditions, source, source_of) > 0 ||
           std::ranges::count(each.second.lifecycle->postconditions, source, source_of) > 0;
  });
}

}  // namespace

Diagnostics as_if_not_applied(const config::Configuration& configuration, Diagnostics diagnostics) {
  std::set<std::pair<const SourceFile*, uint32_t>> required;  // where these assertions' conditions begin
  for (const auto& [directory, module] : configuration.modules) {
    for (const auto& [name, check] : module->checks) {
      for (const config::CheckRule& rule : check.asserts) {
        if (is_also_a_condition(*module, rule))
          required.emplace(rule.condition->range.file, rule.condition->range.start);
      }
    }
  }
  Diagnostics judged;
  for (Diagnostic& each : diagnostics.items()) {
    if (required.contains({each.rule.file, each.rule.start})) {
      each.severity = Severity::kError;
      each.summary = "A plan rejects this value, unless the cluster already uses it";
    }
    judged.add(std::move(each));
  }
  return judged;
}

Diagnostics check_values(FileSystem& files, const stacks::StackGraph& stacks, const std::vector<std::string>& names,
                         const std::map<std::string, std::string>& environment,
                         const std::vector<config::VariableOption>& options, std::vector<SourceFilePtr>& sources) {
  Checker checker(files, stacks, environment, options, sources);
  if (checker.read_lines()) {
    for (const std::string& name : names) checker.check(stacks.at(name));
  }
  return checker.take();
}

}  // namespace terrace::cluster
