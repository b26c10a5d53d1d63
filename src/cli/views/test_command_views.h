// The output of `terrace test`: text, JSON lines and a JUnit report.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cli/context.h"
#include "schema/provider.h"
#include "tftest/runner.h"

namespace terrace::cli {

struct TestCounts {
  int passed = 0, failed = 0, errors = 0, skipped = 0;
  bool is_good() const { return failed + errors == 0; }
  std::string headline() const { return is_good() ? "Success!" : "Failure!"; }
  // Returns "1 passed, 2 failed, 1 skipped." or similar.
  std::string totals() const;
};

class TestView : public tftest::Observer {
 public:
  virtual void diagnostics(const Diagnostics& diagnostics) = 0;  // those that belong to no run
  virtual void found(const std::vector<tftest::TestFile>& files) = 0;
  virtual void done(const TestCounts& counts) = 0;
};

// With `verbose`, the view also prints the plan or state of each run. The arguments must outlive the view.
std::unique_ptr<TestView> make_test_text_view(Context& context, schema::ProviderRegistry& providers, bool verbose);
std::unique_ptr<TestView> make_test_json_view(Context& context, schema::ProviderRegistry& providers, bool verbose);

// Forwards events to `view`, counts the results, and collects them for a JUnit report.
class TestReport final : public tftest::Observer {
 public:
  TestReport(TestView& view, RenderOptions options) : view_(view), options_(std::move(options)) {}
  const TestCounts& counts() const { return counts_; }
  std::string junit() const;

  void file_started(const tftest::TestFile& file) override;
  void run_started(const tftest::TestFile& file, const tftest::Run& run) override { view_.run_started(file, run); }
  void run_done(const tftest::TestFile& file, const tftest::Run& run, const tftest::RunResult& result,
                const plan::Plan* plan, const state::State* state) override;
  void tearing_down(const tftest::TestFile& file) override { view_.tearing_down(file); }
  void torn_down(const tftest::TestFile& file, const tftest::Run& run, const Diagnostics& diagnostics,
                 const std::vector<std::string>& left) override;
  void file_done(const tftest::TestFile& file, tftest::Status status) override { view_.file_done(file, status); }

 private:
  struct Suite {
    std::string name;
    TestCounts counts;
    std::string cases;
    std::string broken_by;  // the run whose error caused the rest to be skipped
  };

  TestView& view_;
  RenderOptions options_;
  TestCounts counts_;
  std::vector<Suite> suites_;
};

}  // namespace terrace::cli
