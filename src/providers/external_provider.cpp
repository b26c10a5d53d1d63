// hashicorp/external: runs a program that responds in JSON.
#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "providers/data_providers.h"
#include "providers/table_provider.h"

namespace terrace::providers {

namespace {

using Json = nlohmann::json;
using lang::Type;
using lang::Value;

// Returns the program and its arguments, without empty words.
std::vector<std::string> words_of(const Value& program) {
  std::vector<std::string> words;
  for (const Value& word : program.elements()) {
    if (word.has_content() && !word.as_string().empty()) words.push_back(word.as_string());
  }
  return words;
}

std::string query_of(const Value& query) {
  Json object = Json::object();
  for (std::size_t i = 0; query.has_content() && i < query.length(); ++i) {
    if (query.elements()[i].has_content()) object[query.keys()[i]] = query.elements()[i].as_string();
  }
  return json_text(object);
}

// Parses the program's output. Null becomes an empty string, as everywhere in this protocol.
Result<Value, std::string> parse_output(const std::string& output) {
  const Json response = checked_json(output);
  if (response.is_discarded()) return Failure{std::string("the output is not JSON")};
  if (!response.is_object())
    return Failure{fmt::format("the output is JSON of type {}, not an object", response.type_name())};
  std::vector<Value::Member> members;
  for (const auto& [name, value] : response.items()) {
    if (!value.is_string() && !value.is_null())
      return Failure{fmt::format("the value of \"{}\" is of type {}, not a string", name, value.type_name())};
    members.emplace_back(name, Value::string(value.is_null() ? "" : value.get<std::string>()));
  }
  return Value::map(Type::string(), std::move(members));
}

Task<Checked<Value>> run_program(DataEffects effects, Value config) {
  Command command;
  command.arguments = words_of(config.attribute("program"));
  if (command.arguments.empty())
    co_return refusal("External Program Missing",
                      "The data source was configured without a program to execute. Verify the configuration contains "
                      "at least one non-empty value.");
  const std::string program = command.arguments[0];
  command.directory = join_path(effects.working_directory, text_of(config, "working_dir"));
  command.input = query_of(config.attribute("query"));
  std::string output, errors;
  command.errors = &errors;
  const std::function<void(std::string_view)> keep = [&output](std::string_view text) { output += text; };
  const Status<std::string> done = co_await effects.processes.run(std::move(command), keep);
  if (!done.ok()) {
    while (errors.ends_with('\n')) errors.pop_back();
    co_return refusal("External Program Execution Failed",
                      fmt::format("The data source received an unexpected error while attempting to execute the "
                                  "program.\n\nProgram: {}\n{}{}State: {}",
                                  program, errors.empty() ? "" : "Error Message: ", errors.empty() ? "" : errors + "\n",
                                  done.error()));
  }
  Result<Value, std::string> response = parse_output(output);
  if (!response)
    co_return refusal("Unexpected External Program Results",
                      fmt::format("The data source received unexpected results after executing the program.\n\nProgram "
                                  "output must be a JSON encoded map of string keys and string values.\n\nProgram: "
                                  "{}\nResult Error: {}",
                                  program, response.error()));
  co_return Checked<Value>{with(std::move(config), {{"id", Value::string("-")}, {"result", *std::move(response)}}), {}};
}

}  // namespace

std::unique_ptr<schema::Provider> make_external_provider(const DataEffects& effects) {
  TableData data;
  data.fields = {{"id", Type::string(), Mode::kComputed},
                 {"program", Type::list(Type::string()), Mode::kRequired},
                 {"query", Type::map(Type::string())},
                 {"result", Type::map(Type::string()), Mode::kComputed},
                 {"working_dir", Type::string()}};
  data.validate = [](const Value& config, Diagnostics& diagnostics) {
    const Value& program = config.attribute("program");
    if (program.has_content() && program.length() == 0)
      diagnostics.error("Invalid Attribute Value", "Attribute program list must contain at least 1 elements, got: 0");
  };
  data.read = [effects](Value config) { return run_program(effects, std::move(config)); };
  Tables tables;
  tables.data_sources["external"] = std::move(data);
  return make_table_provider(std::move(tables));
}

}  // namespace terrace::providers
