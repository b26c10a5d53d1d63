// Exposes the functions of external providers to the language.
#pragma once

#include <functional>
#include <string>

#include "lang/function.h"
#include "plugins/process.h"
#include "schema/schema.h"

namespace terrace::plugins {

// `send` sends a CallFunction request. `name` and `described` must outlive the function.
lang::Function external_function(const std::string& name, const schema::FunctionSchema& described,
                                 std::function<Response(const std::string&)> send);

}  // namespace terrace::plugins
