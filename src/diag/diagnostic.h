// Diagnostics are values: what is wrong, why, how to fix it, and where. Every layer above base returns them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace terrace {

// A file's text as it was read, kept for excerpts. Shared by everything parsed from it.
struct SourceFile {
  std::string path;  // as shown to the user
  std::string text;
  bool hidden = false;                             // the text may hold secrets: no excerpt shows it
  mutable std::vector<uint32_t> line_starts = {};  // position_of() fills it in
};
using SourceFilePtr = std::shared_ptr<const SourceFile>;

// The bytes [start, end) of one file, which outlives the range: whoever parsed it keeps it (config::Configuration
// does). diag/location.h tells its lines and columns.
struct SourceRange {
  const SourceFile* file = nullptr;
  uint32_t start = 0;
  uint32_t end = 0;
  bool valid() const { return file != nullptr; }
};

// From the start of the first to the end of the second, in the same file.
inline SourceRange between(const SourceRange& first, const SourceRange& last) {
  return SourceRange{first.file, first.start, last.end};
}

enum class Severity : uint8_t { kError, kWarning };

// What a diagnostic is about, for code that treats some of them differently. Summary and detail are for people alone.
enum class Code : uint8_t {
  kNone,
  kNotInSchema,         // an argument, block or function that does not exist, or a required argument that is missing
  kUndeclared,          // a reference to an object or attribute that does not exist
  kUnknownExpansion,    // count, for_each or an import's id is not known before the apply
  kVariableNotSet,      // a required variable has no value
  kVariableValidation,  // this and the next five: a rule of that kind does not hold
  kPrecondition,
  kPostcondition,
  kOutputPrecondition,
  kCheckAssertion,  // or is not known yet
  kTestAssertion,
  kRequestFailed,   // `brief` has the action and AWS's error code
  kRequestInDoubt,  // a request failed, and may have been carried out
};

// One value that an expression in the excerpt used: `var.size` "is 3", already rendered without secrets.
struct ExpressionValue {
  std::string traversal;
  std::string statement;
};

// The function whose call failed: `while calling substr(str, offset, length)`.
struct FunctionCall {
  struct Parameter {
    std::string name;
    std::string type;  // as JSON: "string" or ["list","string"], quotes included
    bool is_variadic = false;
  };
  std::string called_as;  // as written in the configuration
  std::vector<Parameter> parameters;
  std::string return_type;  // as JSON
};

struct Diagnostic {
  Severity severity = Severity::kError;
  std::string summary;  // fixed text: "Unsupported attribute"
  std::string detail;   // what, why and how to fix it; whole sentences
  SourceRange subject;  // underlined in the excerpt
  SourceRange context;  // what the excerpt shows around it; the subject's lines when it is not set
  std::vector<ExpressionValue> values;
  std::shared_ptr<const FunctionCall> call;
  std::string address;  // of the resource instance or object concerned: `with aws_vpc.main,`
  Code code = Code::kNone;
  SourceRange rule = {};   // the condition that does not hold, wherever the subject is
  std::string brief = {};  // the cause alone, where the detail says more
};

// Diagnostics in the order they came.
class Diagnostics {
 public:
  Diagnostics() = default;
  Diagnostics(Diagnostic diagnostic) { add(std::move(diagnostic)); }

  void add(Diagnostic diagnostic) {
    has_errors_ = has_errors_ || diagnostic.severity == Severity::kError;
    items_.push_back(std::move(diagnostic));
  }
  // Cold: the compiler keeps the code that leads to them small and out of the way.
  [[gnu::cold]] void error(std::string summary, std::string detail, SourceRange subject = {},
                           SourceRange context = {}) {
    add(Diagnostic{Severity::kError, std::move(summary), std::move(detail), subject, context, {}, {}, {}});
  }
  [[gnu::cold]] void error(Code code, std::string summary, std::string detail, SourceRange subject = {},
                           SourceRange context = {}) {
    error(std::move(summary), std::move(detail), subject, context);
    items_.back().code = code;
  }
  [[gnu::cold]] void warning(std::string summary, std::string detail, SourceRange subject = {}) {
    add(Diagnostic{Severity::kWarning, std::move(summary), std::move(detail), subject, {}, {}, {}, {}});
  }
  void append(Diagnostics other) {
    for (Diagnostic& diagnostic : other.items_) add(std::move(diagnostic));
  }
  bool has_errors() const { return has_errors_; }
  bool empty() const { return items_.empty(); }
  const std::vector<Diagnostic>& items() const { return items_; }
  std::vector<Diagnostic>& items() { return items_; }

 private:
  std::vector<Diagnostic> items_;
  bool has_errors_ = false;
};

// A value (perhaps a partial one) and what was said while making it.
template <typename T>
struct [[nodiscard]] Checked {
  T value;
  Diagnostics diagnostics;
};

}  // namespace terrace
