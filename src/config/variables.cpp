#include "config/variables.h"

#include <algorithm>

#include <fmt/format.h>

#include "diag/location.h"
#include "hcl/json.h"
#include "hcl/parser.h"
#include "hcl/source.h"
#include "lang/convert.h"
#include "lang/evaluator.h"

namespace terrace::config {

namespace {

using lang::Value;

struct Given {
  Value value;
  SourceRange range;
  std::string origin;  // "the TF_VAR_x environment variable", -var="x=..."; empty for files
};

class Collector {
 public:
  Collector(FileSystem& files, const Module& module, std::vector<SourceFilePtr>& kept, Diagnostics& diagnostics)
      : files_(files), module_(module), kept_(kept), diagnostics_(diagnostics) {}

  std::map<std::string, Value> run(const VariableSources& sources) {
    undeclared_allowed_ = sources.undeclared_allowed;
    for (const auto& [name, text] : sources.environment) {
      if (!name.starts_with("TF_VAR_")) continue;
      std::string variable = name.substr(7);
      if (module_.variables.count(variable) != 0)
        set_text(variable, text, fmt::format("<value for var.{} from environment variable \"{}\">", variable, name),
                 fmt::format("the {} environment variable", name));
    }
    automatic_files(sources.directory);
    for (const VariableOption& option : sources.options) {
      if (option.kind == VariableOption::Kind::kFile) {
        file(option.text, true);
      } else {
        command_line(option.text);
      }
    }
    if (unreadable_) return {};
    for (const auto& [name, assigned] : sources.assigned) {
      if (module_.variables.count(name) != 0) given_[name] = Given{assigned.value, assigned.range, {}};
    }
    if (sources.ask) ask(sources.ask);
    return finish();
  }

 private:
  void automatic_files(const std::string& directory) {
    std::string prefix = directory == "." ? "" : directory;
    for (const char* name : {"terraform.tfvars", "terraform.tfvars.json"}) file(join_path(prefix, name), false);
    Result<std::vector<DirectoryEntry>, FileError> entries = files_.list(directory);
    if (!entries) return;
    for (const DirectoryEntry& entry : *entries) {
      if (!entry.is_directory && (entry.name.ends_with(".auto.tfvars") || entry.name.ends_with(".auto.tfvars.json")))
        file(join_path(prefix, entry.name), false);
    }
  }

  void file(const std::string& path, bool required) {
    Result<std::string, FileError> text = files_.read(path);
    if (!text) {
      if (!required && text.error().not_found()) return;
      unreadable_ = true;
      diagnostics_.error("Failed to read variables file",
                         fmt::format("Given variables file {} could not be read: {}.", path, text.error().message));
      return;
    }
    auto source = std::make_shared<SourceFile>(SourceFile{path, *std::move(text)});
    kept_.push_back(source);
    // An excerpt shows whole lines, also of a file that does not parse.
    source->hidden = std::ranges::any_of(module_.variables, [&](const auto& each) {
      return (each.second.sensitive || each.second.ephemeral) && source->text.find(each.first) != std::string::npos;
    });
    Checked<hcl::File> parsed = path.ends_with(".json") ? hcl::parse_json_file(source, true) : hcl::parse_file(source);
    bool failed = parsed.diagnostics.has_errors();
    diagnostics_.append(std::move(parsed.diagnostics));
    unreadable_ = unreadable_ || failed;
    if (failed) return;
    Checked<std::vector<hcl::Attribute>> attributes = parsed.value.body->just_attributes();
    diagnostics_.append(std::move(attributes.diagnostics));
    for (const hcl::Attribute& attribute : attributes.value) {
      if (module_.variables.count(attribute.name) == 0) {
        if (undeclared_allowed_) continue;
        source->hidden = true;  // the value may be a secret of another configuration
        undeclared(attribute, path);
        continue;
      }
      if (std::optional<Value> value = lang::constant(*attribute.expression, diagnostics_))
        given_[attribute.name] = Given{*std::move(value), attribute.expression->range, {}};
    }
  }

  void undeclared(const hcl::Attribute& attribute, const std::string& path) {
    diagnostics_.warning(
        "Value for undeclared variable",
        fmt::format("The root module does not declare a variable named \"{0}\" but a value was found in file \"{1}\". "
                    "If you meant to use this value, add a \"variable\" block to the "
                    "configuration.\n\nTo silence these warnings, use TF_VAR_... environment variables to provide "
                    "certain \"global\" settings to all configurations in your organization.",
                    attribute.name, path),
        attribute.range);
  }

  void command_line(const std::string& text) {
    std::size_t equals = text.find('=');
    if (equals == std::string::npos) {
      diagnostics_.error("Invalid -var option",
                         "A -var option has no equals sign. Write a name and a value, like -var=\"key=value\".");
      return;
    }
    std::string name = text.substr(0, equals);
    name.erase(name.find_last_not_of(' ') + 1);
    if (module_.variables.count(name) == 0) {
      if (undeclared_allowed_) return;
      diagnostics_.error(
          "Value for undeclared variable",
          fmt::format("A variable named \"{}\" was assigned on the command line, but the root module does not declare "
                      "a variable of that name. To use this value, add a \"variable\" block to the configuration.",
                      name));
      return;
    }
    set_text(name, text.substr(equals + 1), fmt::format("<value for var.{}>", name),
             fmt::format("-var=\"{}=...\"", name));
  }

  void ask(const std::function<std::optional<std::string>(const Variable&)>& question) {
    for (const auto& [name, variable] : module_.variables) {
      if (variable.default_value || given_.count(name) != 0) continue;
      if (std::optional<std::string> answer = question(variable))
        set_text(name, *answer, fmt::format("<value for var.{}>", name), "an interactive prompt");
    }
  }

  // A value as text: as it is for strings and for variables without a type, otherwise an expression.
  void set_text(const std::string& name, const std::string& text, const std::string& file, const std::string& origin) {
    const Variable& variable = module_.variables.at(name);
    auto source = std::make_shared<SourceFile>(SourceFile{file, text, true});
    kept_.push_back(source);
    if (!hcl::is_readable(*source, diagnostics_)) return;
    SourceRange whole{source.get(), 0, static_cast<uint32_t>(text.size())};
    bool literal = !variable.has_type || variable.constraint.type.is_primitive();
    if (literal) {
      given_[name] = Given{Value::string(text), whole, origin};
      return;
    }
    Checked<hcl::ExpressionPtr> expression = hcl::parse_expression(*source);
    bool failed = expression.diagnostics.has_errors();
    diagnostics_.append(std::move(expression.diagnostics));
    if (failed) return;
    if (std::optional<Value> value = lang::constant(*expression.value, diagnostics_))
      given_[name] = Given{*std::move(value), whole, origin};
  }

  // Values of the command line, of the environment and of sensitive variables are not shown: the declaration is.
  void unsuitable(const Variable& variable, const Given& given, const std::string& why) {
    const SourceRange& place = given.range;
    if (!given.origin.empty()) {
      diagnostics_.error("Invalid value for input variable",
                         fmt::format("Unsuitable value for var.{} set using {}: {}.", variable.name, given.origin, why),
                         variable.range);
    } else if (variable.sensitive) {
      diagnostics_.error(
          "Invalid value for input variable",
          fmt::format("The given value is not suitable for var.{}, which is sensitive: {}. Invalid value "
                      "defined at {}.",
                      variable.name, why, file_and_range(place)),
          variable.range);
    } else {
      diagnostics_.error("Invalid value for input variable",
                         fmt::format("The given value is not suitable for var.{} declared at {}: {}.", variable.name,
                                     file_and_range(variable.range), why),
                         place);
    }
  }

  std::map<std::string, Value> finish() {
    std::map<std::string, Value> values;
    for (const auto& [name, variable] : module_.variables) {
      auto found = given_.find(name);
      if (found == given_.end()) {
        if (!variable.default_value) {
          diagnostics_.error(
              Code::kVariableNotSet, "No value for required variable",
              fmt::format("The root module input variable \"{}\" is not set, and has no default value. Use a -var or "
                          "-var-file command line argument to provide a value for this variable.",
                          name),
              variable.range);
        }
        continue;
      }
      if (!variable.deprecated.empty())
        diagnostics_.warning("Deprecated variable got a value", variable.deprecated, variable.range);
      Value value = found->second.value;
      if (variable.constraint.defaults && value.has_content())
        value = lang::apply_defaults(*variable.constraint.defaults, value);
      Result<Value, lang::ConvertError> converted = lang::convert(value, variable.constraint.type);
      if (!converted) {
        unsuitable(variable, found->second, converted.error().message);
        continue;
      }
      if (converted->is_null() && !variable.nullable && !variable.default_value) {
        diagnostics_.error("Required variable not set",
                           fmt::format("The given value is not suitable for var.{}: the variable is not nullable, so "
                                       "its value must not be null.",
                                       name),
                           found->second.range);
        continue;
      }
      values.emplace(name, *std::move(converted));
    }
    return values;
  }

  FileSystem& files_;
  const Module& module_;
  std::vector<SourceFilePtr>& kept_;
  Diagnostics& diagnostics_;
  std::map<std::string, Given> given_;
  bool undeclared_allowed_ = false;
  bool unreadable_ = false;  // a file: what it would have given is not missed
};

}  // namespace

Checked<std::map<std::string, Value>> collect_variables(FileSystem& files, const Module& module,
                                                        const VariableSources& sources,
                                                        std::vector<SourceFilePtr>& sources_kept) {
  Checked<std::map<std::string, Value>> result;
  result.value = Collector(files, module, sources_kept, result.diagnostics).run(sources);
  return result;
}

}  // namespace terrace::config
