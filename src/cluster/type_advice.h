// Tells an operator what a variable takes, with an example.
#pragma once

#include <functional>
#include <string>

#include "config/module.h"
#include "lang/value.h"

namespace terrace::cluster {

// Returns "Write a list of strings. For example:" and a line for cluster.tfvars. The example is close to `given`, the
// wrong value (null if unknown), and satisfies `is_valid` if the variable's default or texts offer such a value.
std::string type_advice(const config::Variable& variable, const lang::Value& given,
                        const std::function<bool(const lang::Value&)>& is_valid);

}  // namespace terrace::cluster
