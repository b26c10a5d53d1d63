// terrace test: runs the test files of a module.
#include <algorithm>

#include <fmt/format.h>

#include "base/own_process.h"
#include "cli/commands/commands.h"
#include "cli/run/providers/providers.h"
#include "cli/run/run_flags.h"
#include "cli/run/signals.h"
#include "cli/views/test_command_views.h"

namespace terrace::cli {

namespace {

struct TestFlags {
  RunFlags run;
  std::vector<std::string> filters;
  std::string directory = "tests";
  std::string junit;
  bool json = false, verbose = false;
};

// Reads the test files that the filters select. Prints the errors and returns nullopt on failure.
std::optional<std::vector<tftest::TestFile>> read_files(Context& context, const TestFlags& flags, TestView& view) {
  std::vector<tftest::TestFile> files;
  Diagnostics diagnostics;
  const std::vector<std::string> found = tftest::find_test_files(context.files, flags.directory);
  for (const std::string& path : found) {
    if (!flags.filters.empty() &&
        std::none_of(flags.filters.begin(), flags.filters.end(),
                     [&path](const std::string& filter) { return clean_path(filter) == path; }))
      continue;
    Checked<tftest::TestFile> file = tftest::read_test_file(context.files, path);
    diagnostics.append(std::move(file.diagnostics));
    files.push_back(std::move(file.value));
  }
  for (const std::string& filter : flags.filters) {
    if (std::find(found.begin(), found.end(), clean_path(filter)) == found.end())
      diagnostics.warning("Unknown test file", fmt::format("There is no test file {}. Test files end in .tftest.hcl or "
                                                           ".tftest.json and are in this directory or in {}.",
                                                           filter, flags.directory));
  }
  view.diagnostics(diagnostics);
  if (diagnostics.has_errors()) return std::nullopt;
  return files;
}

int run_tests(Context& context, const TestFlags& flags) {
  Providers providers(context, nullptr);
  schema::ProviderRegistry& registry = providers.registry(working_directory());
  const std::unique_ptr<TestView> view = flags.json ? make_test_json_view(context, registry, flags.verbose)
                                                    : make_test_text_view(context, registry, flags.verbose);
  const std::optional<std::vector<tftest::TestFile>> files = read_files(context, flags, *view);
  if (!files) return 1;
  TestReport report(*view, RenderOptions{false, 78, context.render_options().block_header, ""});
  SystemProcesses processes(context.network);
  Signals signals(context);
  signals.is_changing = true;
  const tftest::Effects effects{context.files,       context.loop,
                                context.random,      registry,
                                processes,           report,
                                process_identity(),  providers.backends().data_directory(),
                                working_directory(), providers.effects(working_directory()).prepare_providers};
  tftest::Options options;
  options.variables = flags.run.settings(context, "").variables;
  options.test_directory = flags.directory;
  if (flags.run.parallelism > 0) options.parallelism = flags.run.parallelism;
  options.interrupt = &signals.interrupt;
  view->found(*files);
  for (const tftest::TestFile& file : *files) {
    tftest::Runner runner(effects, options, file);
    (void)context.loop.run(runner.run());
  }
  view->done(report.counts());
  if (!flags.junit.empty()) {
    const Status<FileError> written = context.files.write_atomic(flags.junit, report.junit());
    if (!written.ok()) return context.fail("The JUnit report can't be written", written.error().message + ".");
  }
  return report.counts().is_good() && !signals.interrupt.requested ? 0 : 1;
}

}  // namespace

int test_command(Context& context, const Arguments& arguments) {
  TestFlags given;
  std::string cloud;
  Flags flags("test [options]",
              "Runs a module's test files (*.tftest.hcl). Each run block plans or applies the module and checks the "
              "result. Everything that was created is destroyed at the end.");
  flags.list("filter", &given.filters, "FILE", "Run only this test file.");
  flags.boolean("json", &given.json, "Print the output as JSON lines.");
  flags.text("junit-xml", &given.junit, "FILE", "Write a report in JUnit's XML format, too.");
  flags.integer("parallelism", &given.run.parallelism, "N",
                "How many operations run at the same time. Defaults to 10.");
  flags.text("test-directory", &given.directory, "DIR", "A directory with more test files. Defaults to tests.");
  flags.call(
      "var",
      [&given](std::string text) {
        given.run.variables.push_back({config::VariableOption::Kind::kValue, std::move(text)});
      },
      "'NAME=VALUE'", "Set a value for one of the input variables of the root module.");
  flags.call(
      "var-file",
      [&given](std::string text) {
        given.run.variables.push_back({config::VariableOption::Kind::kFile, std::move(text)});
      },
      "FILENAME", "Load variable values from the given file.");
  flags.boolean("verbose", &given.verbose, "Print the plan or state of each run.");
  flags.text("cloud-run", &cloud, "SOURCE", "Not available: tests run on this machine.");
  if (auto code = context.parse(flags, arguments)) return *code;
  if (!cloud.empty())
    return context.fail("Tests can't run remotely",
                        "-cloud-run needs HCP Terraform. Remove it to run the tests on this machine.");
  return run_tests(context, given);
}

}  // namespace terrace::cli
