#include "tftest/runner.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/encoding.h"
#include "lang/hash.h"
#include "state/address.h"
#include "tftest/attempt.h"

namespace terrace::tftest {

namespace {

std::vector<config::CheckRule> rules_of(const config::Module& module, const std::string& object) {
  const std::string name = object.substr(object.find('.') + 1);
  if (object.starts_with("var."))
    return module.variables.contains(name) ? module.variables.at(name).validations : std::vector<config::CheckRule>();
  if (object.starts_with("output."))
    return module.outputs.contains(name) ? module.outputs.at(name).preconditions : std::vector<config::CheckRule>();
  if (object.starts_with("check."))
    return module.checks.contains(name) ? module.checks.at(name).asserts : std::vector<config::CheckRule>();
  const auto resource = module.resources.find(object);
  if (resource == module.resources.end()) return {};
  std::vector<config::CheckRule> rules = resource->second.lifecycle->preconditions;
  const std::vector<config::CheckRule>& after = resource->second.lifecycle->postconditions;
  rules.insert(rules.end(), after.begin(), after.end());
  return rules;
}

bool is_of_rule(const Diagnostic& diagnostic, const config::CheckRule& rule) {
  const SourceRange& at = diagnostic.rule.valid() ? diagnostic.rule : diagnostic.subject;
  const SourceRange& condition = rule.condition->range;
  return at.valid() && at.file->path == condition.file->path && at.start == condition.start;
}

// Removes the expected failures from `diagnostics`, and returns their objects.
std::set<std::string> take_expected(const Run& run, const config::Module& module, Diagnostics& diagnostics) {
  std::set<std::string> failed;
  Diagnostics rest;
  for (Diagnostic& each : diagnostics.items()) {
    const auto expected = std::find_if(run.expected.begin(), run.expected.end(), [&](const ExpectedFailure& one) {
      // A data source that fails inside a check block fails the check.
      const auto data = module.resources.find(each.address);
      if (data != module.resources.end() && "check." + *data->second.in_check == one.object) return true;
      if (!one.instance.empty() && one.instance != each.address) return false;
      const std::vector<config::CheckRule> rules = rules_of(module, one.object);
      return std::any_of(rules.begin(), rules.end(), [&](const auto& rule) { return is_of_rule(each, rule); });
    });
    if (expected == run.expected.end())
      rest.add(std::move(each));
    else
      failed.insert(expected->object);
  }
  diagnostics = std::move(rest);
  return failed;
}

// Turns failed checks, which are warnings in a plan, into errors of the test.
void raise_checks(Diagnostics& diagnostics) {
  if (diagnostics.has_errors()) return;
  Diagnostics raised;
  for (Diagnostic& each : diagnostics.items()) {
    if (each.code == Code::kCheckAssertion) each.severity = Severity::kError;
    raised.add(std::move(each));
  }
  diagnostics = std::move(raised);
}

void report_missing_failures(const Run& run, const std::set<std::string>& failed, Diagnostics& diagnostics) {
  for (const ExpectedFailure& expected : run.expected) {
    if (!failed.contains(expected.object))
      diagnostics.error(
          "Missing expected failure",
          fmt::format("The checkable object, {}, was expected to report an error but did not.", expected.object),
          expected.range);
  }
}

std::set<std::string> runs_named_by(const Run& run) {
  std::set<std::string> names;
  const auto collect_names = [&names](const hcl::Expression* expression) {
    if (expression == nullptr) return;
    hcl::for_each_traversal(*expression, [&names](const hcl::Traversal& traversal) {
      if (traversal.root == "run" && !traversal.steps.empty()) names.insert(traversal.steps[0].text);
    });
  };
  for (const auto& [name, attribute] : run.variables) collect_names(attribute.expression);
  for (const Override& override : run.overrides) collect_names(override.values);
  for (const config::CheckRule& rule : run.asserts) {
    collect_names(rule.condition);
    collect_names(rule.error_message);
  }
  return names;
}

}  // namespace

Runner::Runner(Effects effects, Options options, const TestFile& file)
    : effects_(std::move(effects)), options_(std::move(options)), file_(file) {}

Runner::~Runner() = default;

// States stay on disk until they are empty, so that the next test destroys the objects of a killed one.
std::string Runner::state_path(const Run& run) const {
  const std::string name = hex_encode(lang::digest("sha256", file_.path + "\n" + run.state_key)).substr(0, 16);
  return join_path(effects_.data_directory, "tests/" + name + ".tfstate");
}

std::size_t Runner::group_size(std::size_t first) const {
  std::set<std::string> names, keys;
  std::size_t size = 0;
  for (std::size_t i = first; i < file_.runs.size(); ++i, ++size) {
    const Run& run = file_.runs[i];
    const std::set<std::string> needed = runs_named_by(run);
    const bool waits =
        std::any_of(needed.begin(), needed.end(), [&](const auto& name) { return names.contains(name); });
    if (size > 0 && (!run.is_parallel || waits || keys.contains(run.state_key))) break;
    names.insert(run.name);
    keys.insert(run.state_key);
    if (!run.is_parallel) return 1;
  }
  return size;
}

Task<Status> Runner::run() {
  effects_.observer.file_started(file_);
  for (std::size_t i = 0; i < file_.runs.size();) {
    TaskGroup group(effects_.loop);
    const std::size_t end = i + group_size(i);
    for (; i < end; ++i) group.add(run_one(file_.runs[i]));
    Task<void> joined = group.join();
    co_await joined;
  }
  effects_.observer.tearing_down(file_);
  Task<void> removing = tear_down();
  co_await removing;
  effects_.observer.file_done(file_, status_);
  co_return status_;
}

Task<void> Runner::run_one(const Run& run) {
  RunResult result;
  std::unique_ptr<Attempt> attempt;
  if (is_over_ || (options_.interrupt != nullptr && options_.interrupt->requested)) {
    result.status = Status::kSkip;
    effects_.observer.run_done(file_, run, result, nullptr, nullptr);
    co_return;
  }
  effects_.observer.run_started(file_, run);
  const Duration wall = effects_.loop.clock().wall(), start = effects_.loop.clock().monotonic();
  Task<RunResult> working = execute(run, attempt);
  result = co_await working;
  result.began = wall;
  result.elapsed = effects_.loop.clock().monotonic() - start;
  if (result.status != Status::kPass) status_ = std::max(status_, result.status);
  is_over_ = is_over_ || result.status == Status::kError;
  const bool is_planned = attempt != nullptr && attempt->is_planned();
  effects_.observer.run_done(file_, run, result, is_planned ? &attempt->plan_run().plan() : nullptr,
                             is_planned && run.applies ? &attempt->session().state() : nullptr);
  if (attempt == nullptr) co_return;
  Task<Diagnostics> closing = attempt->close();
  (void)co_await closing;
  kept_.push_back(std::move(attempt));
}

Task<RunResult> Runner::execute(const Run& run, std::unique_ptr<Attempt>& attempt) {
  RunResult result;
  result.status = Status::kError;
  // First destroy the objects that a killed test of this file left.
  const bool is_first =
      std::none_of(last_.begin(), last_.end(), [&run](const Run* other) { return other->state_key == run.state_key; });
  if (is_first && effects_.files.exists(state_path(run))) {
    std::vector<std::string> left;
    Task<Diagnostics> destroying = destroy(run, left);
    result.diagnostics = co_await destroying;
    if (result.diagnostics.has_errors()) co_return result;
  }
  attempt = std::make_unique<Attempt>(*this, run, false);
  result.diagnostics = attempt->prepare();
  if (result.diagnostics.has_errors()) co_return result;
  Task<Diagnostics> opening = attempt->open();
  result.diagnostics.append(co_await opening);
  if (result.diagnostics.has_errors()) co_return result;
  Task<Diagnostics> planning = attempt->plan_run().make(attempt->plan_options(run.mode));
  Diagnostics reported = co_await planning;
  attempt->set_planned();
  const Diagnostics original = reported;
  std::set<std::string> failed = take_expected(run, attempt->module(), reported);
  const bool can_apply = !original.has_errors();
  if (run.applies && can_apply) {
    std::erase_if(last_, [&run](const Run* other) { return other->state_key == run.state_key; });
    last_.push_back(&run);
    apply::Options options;
    options.parallelism = options_.parallelism;
    options.interrupt = options_.interrupt;
    options.processes = &effects_.processes;
    Task<apply::ApplyResult> applying =
        apply::apply(attempt->plan_run(), attempt->session(), effects_.loop, effects_.random, std::move(options));
    apply::ApplyResult applied = co_await applying;
    reported = std::move(applied.diagnostics);
    failed = take_expected(run, attempt->module(), reported);
  } else if (run.applies && !failed.empty()) {
    reported = original;
    for (const std::string& object : failed)
      reported.warning(
          "Expected failure while planning",
          fmt::format("A custom condition within {} failed during the planning stage and prevented the "
                      "requested apply operation. While this was an expected failure, the apply operation "
                      "could not be executed and so the overall test case will be marked as a failure and the "
                      "original diagnostic included in the test report.",
                      object));
  }
  raise_checks(reported);
  if (!reported.has_errors()) report_missing_failures(run, failed, reported);
  const bool is_good = !reported.has_errors();
  result.diagnostics.append(std::move(reported));
  attempt->settle(run.applies && can_apply ? &attempt->session().state() : nullptr);
  outputs_[run.name] = attempt->outputs();
  if (!is_good) co_return result;
  result.status = Status::kPass;
  attempt->check_assertions(result);
  co_return result;
}

Task<Diagnostics> Runner::destroy(const Run& run, std::vector<std::string>& left) {
  auto attempt = std::make_unique<Attempt>(*this, run, true);
  Diagnostics diagnostics = attempt->prepare();
  if (!diagnostics.has_errors()) {
    Task<Diagnostics> opening = attempt->open();
    diagnostics = co_await opening;
  }
  if (!diagnostics.has_errors()) {
    Task<Diagnostics> planning = attempt->plan_run().make(attempt->plan_options(plan::Mode::kDestroy));
    diagnostics = co_await planning;
  }
  if (!diagnostics.has_errors()) {
    apply::Options options;
    options.parallelism = options_.parallelism;
    options.processes = &effects_.processes;
    Task<apply::ApplyResult> applying =
        apply::apply(attempt->plan_run(), attempt->session(), effects_.loop, effects_.random, std::move(options));
    apply::ApplyResult applied = co_await applying;
    diagnostics = std::move(applied.diagnostics);
    for (const auto& [address, resource] : attempt->session().state().resources) {
      for (const auto& [key, instance] : resource.instances) left.push_back(address.instance_text(key));
    }
    if (!diagnostics.has_errors() && left.empty()) (void)effects_.files.remove(state_path(run));
  }
  Task<Diagnostics> closing = attempt->close();
  (void)co_await closing;
  kept_.push_back(std::move(attempt));
  co_return diagnostics;
}

Task<void> Runner::tear_down() {
  while (!last_.empty()) {
    const Run& run = *last_.back();
    last_.pop_back();
    std::vector<std::string> left;
    Task<Diagnostics> destroying = destroy(run, left);
    const Diagnostics diagnostics = co_await destroying;
    if (diagnostics.has_errors()) status_ = Status::kError;
    effects_.observer.torn_down(file_, run, diagnostics, left);
  }
}

}  // namespace terrace::tftest
