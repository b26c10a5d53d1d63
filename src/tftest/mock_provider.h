// A provider that creates nothing: it returns the configured values and generates the rest. It backs mocked providers
// and overridden resources.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/random.h"
#include "schema/provider.h"

namespace terrace::tftest {

// The values for the computed attributes of a type.
struct MockValues {
  lang::Value attributes;  // an object; null for none
  bool in_plan = false;
  SourceRange range;  // for errors
};

struct MockTypes {
  std::map<std::pair<bool, std::string>, MockValues> types;  // by is_data and name
  MockValues others;
  bool imports = false;  // an overridden resource does; a mocked provider has no objects
};

// The private data of the objects that a mock has made. Real providers accept it.
inline constexpr std::string_view kMockedObject = R"({"terrace_mock":"e30="})";

// `schema` is the real provider's. It and `random` must outlive the result.
std::unique_ptr<schema::Provider> make_mock_provider(const schema::ProviderSchema& schema, const MockTypes& values,
                                                     Random& random);

}  // namespace terrace::tftest
