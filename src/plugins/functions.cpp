#include "plugins/functions.h"

#include <algorithm>

#include "base/encoding.h"
#include "lang/function_tables.h"
#include "plugins/values.h"
#include "plugins/wire.h"

namespace terrace::plugins {

namespace {

lang::Parameter language_parameter(const schema::FunctionSchema::Parameter& described) {
  return {described.name.c_str(), described.type, described.allow_null, described.allow_unknown};
}

lang::FunctionResult function_result(const Response& response, const lang::Type& type, const lang::Call& call) {
  const std::size_t arguments = call.arguments.size();
  if (!response.ok())
    return lang::call_error(response.diagnostics.items().front().summary + ": " +
                            response.diagnostics.items().front().detail);
  if (const std::string_view error = find_field(response.message, 2); !error.empty()) {
    const uint64_t argument = find_number(error, 2, arguments);
    return lang::call_error(to_utf8(std::string(find_field(error, 1))),
                            argument < arguments ? static_cast<int>(argument) : -1);
  }
  Result<lang::Value, std::string> value = from_dynamic_value(find_field(response.message, 1), type);
  if (!value.ok()) return lang::call_error("the provider sent an invalid result: " + value.error());
  if (!value->is_wholly_known() && std::ranges::all_of(call.arguments, &lang::Value::is_wholly_known))
    return lang::call_error("the provider sent an unknown result for known arguments");
  return *std::move(value);
}

}  // namespace

lang::Function external_function(const std::string& name, const schema::FunctionSchema& described,
                                 std::function<Response(const std::string&)> send) {
  lang::Function function{name.c_str(), {}, std::nullopt, described.result, nullptr};
  for (const schema::FunctionSchema::Parameter& each : described.parameters)
    function.parameters.push_back(language_parameter(each));
  if (described.variadic) function.variadic = language_parameter(*described.variadic);
  function.run = [&name, &described, send = std::move(send)](const lang::Call& call) -> lang::FunctionResult {
    MessageWriter request;
    request.text(1, name);
    for (std::size_t i = 0; i < call.arguments.size(); ++i) {
      const auto& parameter = i < described.parameters.size() ? described.parameters[i] : described.variadic.value();
      if (!parameter.allow_unknown && !call.arguments[i].is_wholly_known())
        return lang::Value::unknown(described.result);
      request.message(2, to_dynamic_value(call.arguments[i], parameter.type));
    }
    return function_result(send(request.str()), described.result, call);
  };
  return function;
}

}  // namespace terrace::plugins
