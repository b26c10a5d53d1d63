// The parameters in the query of a module's address.
#pragma once

#include <string>

namespace terrace::modules {

// Takes the parameter out of the URL's query, and returns its decoded value.
std::string take_parameter(std::string& url, const std::string& name);

}  // namespace terrace::modules
