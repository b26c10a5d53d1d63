// JSON strings with the escapes of Go's encoder, which Terraform's files and jsonencode() use.
#pragma once

#include <string>
#include <string_view>

namespace terrace {

// Appends `text` in quotes. Also escapes <, >, &, U+2028 and U+2029.
void append_json_string(std::string& out, std::string_view text);

}  // namespace terrace
