#include "cli/views/test_command_views.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "cli/block_header.h"
#include "cli/shown_diagnostics.h"
#include "cli/views/plan_text.h"
#include "cli/views/plan_view.h"
#include "cli/views/run_view.h"
#include "cli/views/state_view.h"
#include "diag/render.h"
#include "json_format/json_values.h"
#include "json_format/state_json.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::ordered_json;
using tftest::Run;
using tftest::RunResult;
using tftest::Status;
using tftest::TestFile;

const char* word_of(Status status) {
  constexpr const char* kWords[] = {"pass", "fail", "error", "skip"};
  return kWords[static_cast<int>(status)];
}

// Returns the status for people, who see an error as "fail".
const char* shown(Status status) {
  return status == Status::kError ? "fail" : word_of(status);
}

void count_result(TestCounts& counts, Status status) {
  ++(status == Status::kPass    ? counts.passed
     : status == Status::kFail  ? counts.failed
     : status == Status::kError ? counts.errors
                                : counts.skipped);
}

std::string left_text(const TestFile& file, const Run& run, const std::vector<std::string>& left) {
  std::string text = fmt::format(
      "\nterrace left the following resources in state after executing {}/{}. Run the test again to destroy them, or "
      "destroy them manually:\n",
      file.path, run.name);
  for (const std::string& address : left) text += "  - " + address + "\n";
  return text;
}

class TextTestView final : public TestView {
 public:
  TextTestView(Context& context, schema::ProviderRegistry& providers, bool verbose)
      : context_(context), providers_(providers), verbose_(verbose) {}

  void diagnostics(const Diagnostics& diagnostics) override { context_.show(diagnostics); }
  void found(const std::vector<TestFile>&) override {}

  void file_started(const TestFile& file) override { line(file.path, "in progress"); }
  void run_started(const TestFile&, const Run&) override {}
  void run_done(const TestFile&, const Run& run, const RunResult& result, const plan::Plan* plan,
                const state::State* state) override {
    line(fmt::format("  run \"{}\"", run.name), result.status);
    if (verbose_ && state != nullptr)
      context_.print("\n" + state_text(providers_, *state, context_.terminal.color()) + "\n");
    else if (verbose_ && plan != nullptr)
      context_.print(plan_text(*plan, providers_, context_.terminal.color(), context_.terminal.width()) + "\n");
    context_.show(result.diagnostics);
  }
  void tearing_down(const TestFile& file) override { line(file.path, "tearing down"); }
  void torn_down(const TestFile& file, const Run& run, const Diagnostics& diagnostics,
                 const std::vector<std::string>& left) override {
    if (diagnostics.has_errors())
      context_.print(fmt::format("\nterrace encountered an error destroying resources created while executing {}/{}.\n",
                                 file.path, run.name));
    context_.show(diagnostics);
    if (!left.empty()) context_.print(left_text(file, run, left));
  }
  void file_done(const TestFile& file, Status status) override { line(file.path, status); }

  void done(const TestCounts& counts) override {
    context_.print("\n" + context_.style(counts.is_good() ? "[green]" : "[red]") + counts.headline() +
                   context_.style("[reset]") + " " + counts.totals() + "\n");
  }

 private:
  void line(const std::string& what, Status status) {
    line(what, shown(status), status == Status::kPass ? "[green]" : status == Status::kSkip ? "" : "[red]");
  }
  void line(const std::string& what, const char* status, const char* color = "") {
    context_.print(what + "... " + context_.style(color) + status + context_.style("[reset]") + "\n");
  }

  Context& context_;
  schema::ProviderRegistry& providers_;
  bool verbose_;
};

class JsonLines final : public TestView {
 public:
  JsonLines(Context& context, schema::ProviderRegistry& providers, bool verbose)
      : context_(context), providers_(providers), verbose_(verbose) {
    print_json_version(context_);
  }

  void diagnostics(const Diagnostics& diagnostics) override { show({}, diagnostics); }

  void found(const std::vector<TestFile>& files) override {
    Json names = Json::object();
    std::size_t runs = 0;
    for (const TestFile& file : files) {
      names[file.path] = Json::array();
      for (const Run& run : file.runs) names[file.path].push_back(run.name);
      runs += file.runs.size();
    }
    print_line("info",
               fmt::format("Found {} file{} and {} run block{}", files.size(), files.size() == 1 ? "" : "s", runs,
                           runs == 1 ? "" : "s"),
               "test_abstract", {{"test_abstract", std::move(names)}});
  }

  void file_started(const TestFile& file) override { of_file(file, "in progress", {{"progress", "starting"}}); }
  void tearing_down(const TestFile& file) override { of_file(file, "tearing down", {{"progress", "teardown"}}); }
  void file_done(const TestFile& file, Status status) override {
    of_file(file, shown(status), {{"progress", "complete"}, {"status", word_of(status)}});
  }

  void run_started(const TestFile& file, const Run& run) override {
    of_run(file, run, "in progress", {{"progress", "starting"}, {"elapsed", 0}});
  }
  void run_done(const TestFile& file, const Run& run, const RunResult& result, const plan::Plan* plan,
                const state::State* state) override {
    of_run(file, run, shown(result.status), {{"progress", "complete"}, {"status", word_of(result.status)}});
    if (verbose_ && state != nullptr)
      print_line("info", "-verbose flag enabled, printing state", "test_state",
                 {{"@testfile", file.path},
                  {"@testrun", run.name},
                  {"test_state", json_format::state_json(providers_, *state)}});
    else if (verbose_ && plan != nullptr)
      print_line("info", "-verbose flag enabled, printing plan", "test_plan",
                 {{"@testfile", file.path}, {"@testrun", run.name}, {"test_plan", plan_json(*plan)}});
    show({{"@testfile", file.path}, {"@testrun", run.name}}, result.diagnostics);
  }
  void torn_down(const TestFile& file, const Run& run, const Diagnostics& diagnostics,
                 const std::vector<std::string>& left) override {
    show({{"@testfile", file.path}, {"@testrun", run.name}}, diagnostics);
    if (left.empty()) return;
    Json resources = Json::array();
    for (const std::string& address : left) resources.push_back({{"instance", address}});
    print_line("error", left_text(file, run, left), "test_cleanup",
               {{"@testfile", file.path}, {"@testrun", run.name}, {"test_cleanup", {{"failed_resources", resources}}}});
  }

  void done(const TestCounts& counts) override {
    print_line("info", counts.headline() + " " + counts.totals(), "test_summary",
               {{"test_summary",
                 {{"status", counts.errors > 0   ? "error"
                             : counts.failed > 0 ? "fail"
                                                 : "pass"},
                  {"passed", counts.passed},
                  {"failed", counts.failed},
                  {"errored", counts.errors},
                  {"skipped", counts.skipped}}}});
  }

 private:
  void print_line(const char* level, const std::string& message, const char* type, const Json& more) {
    print_json_line(context_, level, message, type, more);
  }
  void of_file(const TestFile& file, const std::string& words, const Json& more) {
    Json body = {{"path", file.path}};
    body.update(more);
    print_line("info", file.path + "... " + words, "test_file",
               {{"@testfile", file.path}, {"test_file", std::move(body)}});
  }
  void of_run(const TestFile& file, const Run& run, const std::string& words, const Json& more) {
    Json body = {{"path", file.path}, {"run", run.name}};
    body.update(more);
    print_line("info", fmt::format("  \"{}\"... {}", run.name, words), "test_run",
               {{"@testfile", file.path}, {"@testrun", run.name}, {"test_run", std::move(body)}});
  }
  // Prints diagnostics. `where` holds the fields that identify the run.
  void show(const Json& where, const Diagnostics& diagnostics) {
    const Diagnostics arranged = arrange(without_secrets(diagnostics, context_.typed));
    for (const Diagnostic& one : arranged.items()) {
      const bool is_error = one.severity == Severity::kError;
      Json more = where.is_null() ? Json::object() : where;
      more["diagnostic"] = diagnostic_json(one, block_header);
      print_line(is_error ? "error" : "warn", fmt::format("{}: {}", is_error ? "Error" : "Warning", one.summary),
                 "diagnostic", more);
    }
  }
  // Returns only the changes of a plan. The full JSON format would need its configuration.
  static Json plan_json(const plan::Plan& plan) {
    Json changes = Json::array();
    for (const plan::ResourceChange& change : plan.changes)
      changes.push_back({{"address", plan.address_of(change)}, {"action_reason", plan::action_reason(change.reason)}});
    return {{"resource_changes", std::move(changes)}};
  }

  Context& context_;
  schema::ProviderRegistry& providers_;
  bool verbose_;
};

std::string xml_text(std::string_view text) {
  std::string out;
  for (const char c : text) {
    switch (c) {
      case '&':
        out += "&amp;";
        break;
      case '<':
        out += "&lt;";
        break;
      case '>':
        out += "&gt;";
        break;
      case '"':
        out += "&quot;";
        break;
      default:
        // XML cannot represent the other control characters.
        if (static_cast<unsigned char>(c) >= 0x20 || c == '\n' || c == '\t') out += c;
    }
  }
  return out;
}

}  // namespace

std::string TestCounts::totals() const {
  return fmt::format("{} passed, {} failed{}.", passed, failed + errors,
                     skipped > 0 ? fmt::format(", {} skipped", skipped) : "");
}

std::unique_ptr<TestView> make_test_text_view(Context& context, schema::ProviderRegistry& providers, bool verbose) {
  return std::make_unique<TextTestView>(context, providers, verbose);
}
std::unique_ptr<TestView> make_test_json_view(Context& context, schema::ProviderRegistry& providers, bool verbose) {
  return std::make_unique<JsonLines>(context, providers, verbose);
}

void TestReport::file_started(const TestFile& file) {
  suites_.push_back({file.path, {}, "", ""});
  view_.file_started(file);
}

void TestReport::run_done(const TestFile& file, const Run& run, const RunResult& result, const plan::Plan* plan,
                          const state::State* state) {
  count_result(counts_, result.status);
  Suite& suite = suites_.back();
  count_result(suite.counts, result.status);
  std::string times, inside;
  if (result.status != Status::kSkip)
    times = fmt::format(" time=\"{:.9f}\" timestamp=\"{}\"", std::chrono::duration<double>(result.elapsed).count(),
                        rfc3339(result.began));
  const std::string rendered = xml_text(render_diagnostics(result.diagnostics, options_));
  if (result.status == Status::kFail) {
    const auto& items = result.diagnostics.items();
    const auto first = std::find_if(items.begin(), items.end(),
                                    [](const Diagnostic& each) { return each.code == Code::kTestAssertion; });
    inside =
        fmt::format("\n      <failure message=\"{} of {} assertions failed: {}\">{}</failure>", result.failed_asserts,
                    result.asserts, first == items.end() ? "" : xml_text(first->detail), rendered);
  } else if (result.status == Status::kError) {
    if (suite.broken_by.empty()) suite.broken_by = run.name;
    inside = fmt::format("\n      <error message=\"Encountered an error\">{}</error>", rendered);
  } else if (result.status == Status::kSkip) {
    inside = fmt::format("\n      <skipped message=\"{}\"></skipped>",
                         suite.broken_by.empty() ? "Testcase skipped due to an interrupt"
                                                 : "Testcase skipped due to a previous testcase error");
  }
  suite.cases += fmt::format("    <testcase name=\"{}\" classname=\"{}\"{}>{}</testcase>\n", xml_text(run.name),
                             xml_text(file.path), times, inside.empty() ? "" : inside + "\n    ");
  view_.run_done(file, run, result, plan, state);
}

void TestReport::torn_down(const TestFile& file, const Run& run, const Diagnostics& diagnostics,
                           const std::vector<std::string>& left) {
  // A failed cleanup fails the test, even if every run passed.
  if (diagnostics.has_errors()) ++counts_.errors;
  view_.torn_down(file, run, diagnostics, left);
}

std::string TestReport::junit() const {
  std::string text = "<?xml version=\"1.0\" encoding=\"UTF-8\"?><testsuites>\n";
  for (const Suite& suite : suites_) {
    const TestCounts& counts = suite.counts;
    text += fmt::format(
        "  <testsuite name=\"{}\" tests=\"{}\" skipped=\"{}\" failures=\"{}\" errors=\"{}\">\n{}  </testsuite>\n",
        xml_text(suite.name), counts.passed + counts.failed + counts.errors + counts.skipped, counts.skipped,
        counts.failed, counts.errors, suite.cases);
  }
  return text + "</testsuites>\n";
}

}  // namespace terrace::cli
