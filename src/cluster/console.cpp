#include "cluster/console.h"

#include <algorithm>

#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::cluster {

Task<Result<std::string, aws::ApiError>> read_console(aws::Backend& backend, std::string instance) {
  nlohmann::json params = nlohmann::json::object();
  params["InstanceId"] = std::move(instance);
  nlohmann::json latest = params;
  latest["Latest"] = true;
  aws::ApiResult response = co_await backend.client().call("ec2", "GetConsoleOutput", std::move(latest));
  // Only running Nitro instances have a latest output. For the others, EC2 keeps the output of the last boot.
  if (!response && response.error().status == 400)
    response = co_await backend.client().call("ec2", "GetConsoleOutput", std::move(params));
  if (!response) co_return Failure<aws::ApiError>{response.error()};
  const std::string output = text_at(*response, "Output");
  co_return plain_console_text(base64_decode(output).value_or(output));
}

std::string plain_console_text(std::string bytes) {
  static const RE2 kLineEnd(R"(\r+\n?)");
  static const RE2 kControl(R"((?:\x1b\[|\x{9b})[0-?]*[ -/]*[@-~])"           // colours and cursor movements
                            R"(|\x1b[\]PX^_][^\x07\x1b\n]*(?:\x07|\x1b\\)?)"  // titles and other strings
                            R"(|\x1b[ -/]*[0-~])"                             // resets and character sets
                            R"(|[\x00-\x08\x0b-\x1f\x7f-\x{9f}])"             // single control characters
                            R"(|[\x{202a}-\x{202e}\x{2066}-\x{2069}])");      // changes of the writing direction
  std::string text = to_utf8(std::move(bytes));
  RE2::GlobalReplace(&text, kLineEnd, "\n");
  RE2::GlobalReplace(&text, kControl, "");
  return text;
}

std::string last_lines(std::string_view text, std::size_t count, std::string_view indent) {
  std::vector<std::string> lines = split(text, '\n');
  std::erase_if(lines, [](const std::string& line) { return trim(line).empty(); });
  std::string end;
  for (std::size_t at = lines.size() - std::min(count, lines.size()); at < lines.size(); ++at)
    end += concatenated({indent, lines[at], "\n"});
  return end;
}

}  // namespace terrace::cluster
