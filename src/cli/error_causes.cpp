// The errors come from many places, also from external providers, and have only their text in common: AWS's errors in
// the words of its SDKs, and the system's in those of strerror(). Only what is printed depends on these patterns.
#include "cli/error_causes.h"

#include <re2/re2.h>

namespace terrace::cli {

namespace {

std::string first_match(const std::string& text, const RE2& pattern) {
  std::string found;
  return RE2::PartialMatch(text, pattern, &found) ? found : std::string();
}

}  // namespace

std::string general_cause(const std::string& text) {
  static const RE2 kDisk(": (No space left on device|Disk quota exceeded|File too large|Read-only file system)");
  static const RE2 kDenied("api error (UnauthorizedOperation|AccessDenied|AuthorizationError)");
  static const RE2 kExpired("api error (ExpiredToken|RequestExpired|TokenRefreshRequired)");
  static const RE2 kUnknownKey("api error (InvalidClientTokenId|InvalidAccessKeyId|UnrecognizedClient|InvalidToken)");
  static const RE2 kThrottled("api error (RequestLimitExceeded|Throttling|TooManyRequests|SlowDown)");
  static const RE2 kOtherCode("api error (SignatureDoesNotMatch|RequestTimeTooSkewed|PendingVerification|Blocked)\\b");
  // A request without a response: "operation error EC2: CreateVpc, HOST: Couldn't connect to server".
  static const RE2 kNetwork("operation error [^:]+: \\w+(?:, exceeded [a-z ]+, \\d+)?, (\\S+[.:]\\S+): ");
  static const RE2 kLocked("(?s)^Error acquiring the state lock.*\n  Who: +(\\S*)");
  if (std::string cause = first_match(text, kDisk); !cause.empty()) return cause;
  if (RE2::PartialMatch(text, kDenied)) return "permission denied";
  if (RE2::PartialMatch(text, kExpired)) return "the credentials have expired";
  if (RE2::PartialMatch(text, kUnknownKey)) return "the credentials are not valid";
  if (RE2::PartialMatch(text, kThrottled)) return "too many requests";
  if (std::string code = first_match(text, kOtherCode); !code.empty()) return code;
  if (RE2::PartialMatch(text, kNetwork)) return "AWS cannot be reached";
  if (text.starts_with("No valid credential sources found")) return "no credentials";
  if (text.starts_with("execution halted")) return "interrupted";
  if (std::string who; RE2::PartialMatch(text, kLocked, &who))
    return "locked by " + (who.empty() ? "another run" : who);
  return {};
}

std::string general_cause(const Diagnostic& diagnostic) {
  return diagnostic.severity == Severity::kError ? general_cause(diagnostic.summary + "\n" + diagnostic.detail) : "";
}

std::string cause_of(const Diagnostic& diagnostic) {
  static const RE2 kPlace("[^ ]+\\.tf(\\.json)?:[0-9,:-]+|(s3://|stacks/)[^ :]+|, RequestID: [^,]+");
  if (std::string cause = general_cause(diagnostic); !cause.empty()) return cause;
  std::string text = diagnostic.summary + "\n" + diagnostic.detail;
  RE2::GlobalReplace(&text, kPlace, "");
  return text;
}

std::string unlock_command(const Diagnostic& diagnostic) {
  static const RE2 kCommand("(terrace force-unlock [\\w-]+)");
  return diagnostic.summary == "Error releasing the state lock" ? first_match(diagnostic.detail, kCommand) : "";
}

UnsavedState unsaved_state(const Diagnostic& diagnostic) {
  if (diagnostic.summary != "Failed to persist state to backend") return UnsavedState::kNo;
  if (diagnostic.detail.starts_with("The state was written to")) return UnsavedState::kInErroredFile;
  return diagnostic.detail.find("was printed") == std::string::npos ? UnsavedState::kInJournal : UnsavedState::kPrinted;
}

std::string missing_permission(const std::string& text) {
  static const RE2 kPermission("lack the permission ([\\w:-]+)");
  return first_match(text, kPermission);
}

std::string brief_error(const std::string& text) {
  static const RE2 kResponse("operation error .*, api error ([\\w.-]+): .*");
  static const RE2 kRequest(
      "operation error[^,]*(, exceeded [a-z ]+, \\d+)?(, https response [^,]+)?"
      "(, RequestID: [^,]+)?, ");
  std::string line = text.substr(0, text.find('\n'));
  RE2::Replace(&line, kResponse, "\\1");
  RE2::Replace(&line, kRequest, "");
  return line;
}

}  // namespace terrace::cli
