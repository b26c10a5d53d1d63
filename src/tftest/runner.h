// Executes the runs of a test file. Each plans or applies the module under test and checks its assertions. Their
// objects are destroyed when the file is done. The `test` command creates one runner per file.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "apply/apply.h"
#include "base/processes.h"
#include "config/variables.h"
#include "schema/provider.h"
#include "schema/uses.h"
#include "state/state_store.h"
#include "tftest/test_file.h"

namespace terrace::tftest {

enum class Status : uint8_t { kPass, kFail, kError, kSkip };  // an error ends the file, a failed assertion does not

struct RunResult {
  Status status = Status::kPass;
  Diagnostics diagnostics;
  std::size_t asserts = 0, failed_asserts = 0;
  Duration began{0};  // wall clock
  Duration elapsed{0};
};

// Receives progress events, in order.
class Observer {
 public:
  virtual ~Observer() = default;
  virtual void file_started(const TestFile& file) = 0;
  virtual void run_started(const TestFile& file, const Run& run) = 0;
  // `plan` is null if there is none, and `state` if nothing was applied.
  virtual void run_done(const TestFile& file, const Run& run, const RunResult& result, const plan::Plan* plan,
                        const state::State* state) = 0;
  virtual void tearing_down(const TestFile& file) = 0;
  // `left` are the objects that could not be destroyed.
  virtual void torn_down(const TestFile& file, const Run& run, const Diagnostics& diagnostics,
                         const std::vector<std::string>& left) = 0;
  virtual void file_done(const TestFile& file, Status status) = 0;
};

// The dependencies of a runner. All of them outlive it.
struct Effects {
  FileSystem& files;
  Loop& loop;
  Random& random;
  schema::ProviderRegistry& providers;
  Processes& processes;
  Observer& observer;
  state::Identity identity;
  std::string data_directory;     // its folder `tests` holds the states until they are empty
  std::string working_directory;  // absolute
  // Makes the external providers of a run's configuration available. May be empty.
  std::function<Diagnostics(const std::vector<schema::TypeUse>&)> prepare_providers = nullptr;
};

struct Options {
  config::VariableSources variables;  // from the command line and the environment
  std::string test_directory = "tests";
  int parallelism = 10;
  const apply::Interrupt* interrupt = nullptr;  // may be null
};

class Attempt;

class Runner {
 public:
  Runner(Effects effects, Options options, const TestFile& file);
  ~Runner();
  // Executes all runs and returns the worst status.
  Task<Status> run();

 private:
  friend class Attempt;
  Task<void> run_one(const Run& run);
  Task<RunResult> execute(const Run& run, std::unique_ptr<Attempt>& attempt);
  // Returns how many runs from `first` on can execute in parallel.
  std::size_t group_size(std::size_t first) const;
  Task<void> tear_down();
  // Destroys the objects in the run's state, and lists those that remain in `left`.
  Task<Diagnostics> destroy(const Run& run, std::vector<std::string>& left);
  std::string state_path(const Run& run) const;

  Effects effects_;
  Options options_;
  const TestFile& file_;
  std::map<std::string, lang::Value> outputs_;  // by run: an object
  std::vector<const Run*> last_;                // the last run of each state, in the order of use
  std::set<std::string> warned_;                // override targets that do not exist
  std::vector<std::unique_ptr<Attempt>> kept_;  // diagnostics point into their files
  Status status_ = Status::kPass;
  bool is_over_ = false;  // the remaining runs are skipped
};

}  // namespace terrace::tftest
