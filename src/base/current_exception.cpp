#include "base/current_exception.h"

#include <cxxabi.h>

#include <cstdlib>
#include <exception>
#include <memory>
#include <new>
#include <string_view>
#include <typeinfo>

#include <nlohmann/json.hpp>

namespace terrace {

namespace {

std::string current_exception_type() {
  const char* mangled = abi::__cxa_current_exception_type()->name();
  const std::unique_ptr<char, void (*)(void*)> name(abi::__cxa_demangle(mangled, nullptr, nullptr, nullptr), std::free);
  return name ? name.get() : mangled;
}

}  // namespace

bool is_out_of_memory() noexcept {
  if (!std::current_exception()) return false;
  try {
    throw;
  } catch (const std::bad_alloc&) {
    return true;
  } catch (...) {
    return false;
  }
}

std::string current_exception_text() {
  if (!std::current_exception()) return "std::terminate was called without an exception";
  try {
    throw;
  } catch (const nlohmann::json::exception& error) {
    const std::string_view message = error.what();  // begins with the type
    const std::size_t quote = message.find('\'');
    return std::string(message.substr(0, quote)) + (quote == std::string_view::npos ? "" : "...");
  } catch (const std::exception& error) {
    return current_exception_type() + ": " + error.what();
  } catch (...) {
    return current_exception_type();
  }
}

}  // namespace terrace
