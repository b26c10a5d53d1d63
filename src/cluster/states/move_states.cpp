#include "cluster/states/move_states.h"

#include <fmt/format.h>
#include <algorithm>
#include <set>
#include "apply/directory_view.h"
#include "base/age.h"
#include "cluster/cluster_lock.h"
#include "cluster/states/state_bucket.h"
#include "cluster/states/state_migration.h"

namespace terrace::cluster {

namespace {

class StatesMover {
 public:
  StatesMover(Directory& directory, stacks::StatePlace place)
      : directory_(directory),
        backends_(directory.backends),
        place_(std::move(place)),
        destination_(place_.bucket.empty() ? "local files" : "s3://" + place_.bucket) {}

  Status<> run(Consent consent) {
    TRY(compare());
    if (!has_work() && !is_disowned()) {
      directory_.reporter.say(fmt::format("The states are already in {}.", destination_));
      return {};
    }
    ClusterLock lock(directory_.cluster(), directory_.reporter);
    TRY(lock.acquire(place_.bucket.empty() ? "backend local" : "backend s3"));
    report_plan();
    TRY(consent.ask(lock, {"Move", "Do you want to move the states?"}));
    const Status<> moved = move();
    Diagnostics diagnostics;
    for (Stack& stack : stacks_) {
      if (stack.migration) diagnostics.append(stack.migration->finish(moved.ok()));
    }
    const Status<> finished = directory_.reporter.check(diagnostics);
    TRY(moved);
    TRY(finished);
    directory_.reporter.say(
        fmt::format("\nMoved: the states of all {} stacks are now in {}.", stacks_.size(), destination_));
    return {};
  }

 private:
  struct Stack {
    std::string name;
    std::unique_ptr<apply::DirectoryView> files;
    state::BackendChoice desired;
    bool is_recorded = false;                   // .terraform/ already records `desired`
    std::unique_ptr<StateMigration> migration;  // null if there is no other location to copy from
  };

  // Compares the old and new location of each stack.
  Status<> compare() {
    Checked<std::vector<stacks::ChangedFile>> changed =
        stacks::with_states_in(directory_.files, directory_.stacks(), place_);
    Diagnostics diagnostics = std::move(changed.diagnostics);
    changed_ = std::move(changed.value);
    if (!diagnostics.has_errors() && !place_.bucket.empty()) {
      nlohmann::json bucket = nlohmann::json::object({{"Bucket", place_.bucket}});
      const aws::ApiResult found =
          directory_.loop.run(directory_.aws().client().call("s3", "HeadBucket", std::move(bucket)));
      bucket_is_new_ = !found && found.error().status == 404;
    }
    for (const std::string& name : directory_.stacks().order()) {
      if (diagnostics.has_errors()) break;
      diagnostics.append(compare_stack(name));
    }
    for (const Stack& stack : stacks_) {
      if (stack.migration) diagnostics.append(stack.migration->conflicts(stack.name));
    }
    return directory_.reporter.check(diagnostics);
  }

  Diagnostics compare_stack(const std::string& name) {
    const stacks::Stack& found = directory_.stacks().at(name);
    Stack stack;
    stack.name = name;
    stack.files = std::make_unique<apply::DirectoryView>(directory_.files, found.directory);
    Checked<state::BackendChoice> now = backends_.configured(*stack.files, *found.configuration->root);
    Checked<state::BackendChoice> desired = desired_choice(found);
    Checked<std::optional<state::RecordedBackend>> record = backends_.recorded(*stack.files);
    Diagnostics diagnostics = std::move(now.diagnostics);
    diagnostics.append(std::move(desired.diagnostics));
    diagnostics.append(std::move(record.diagnostics));
    if (diagnostics.has_errors()) return diagnostics;
    stack.desired = std::move(desired.value);
    const bool to_files = stack.desired.type == "local";
    stack.is_recorded = record.value ? record.value->choice == stack.desired : to_files;
    // The source is the recorded backend. A directory that was never initialized uses its configured backend.
    // Otherwise, local state files may be left from before.
    std::optional<state::BackendChoice> from;
    const auto is_elsewhere = [&](const state::BackendChoice& choice) {
      return backends_.state_name(choice, state::kDefaultWorkspace) !=
             backends_.state_name(stack.desired, state::kDefaultWorkspace);
    };
    if (record.value && is_elsewhere(record.value->choice))
      from = std::move(record.value->choice);
    else if (!record.value && is_elsewhere(now.value))
      from = std::move(now.value);
    else if (!to_files)
      from = state::BackendChoice{};
    if (from) {
      stack.migration =
          std::make_unique<StateMigration>(directory_.loop, *stack.files, backends_, std::move(*from), stack.desired);
      diagnostics = stack.migration->compare(bucket_is_new_);
    }
    stacks_.push_back(std::move(stack));
    return diagnostics;
  }

  // Returns the backend that the stack's backend.tf will configure after the move.
  Checked<state::BackendChoice> desired_choice(const stacks::Stack& stack) {
    const std::string text = stacks::backend_text(place_, stack.name);
    if (text.empty()) return backends_.configured(directory_.files, config::Module());
    apply::DirectoryView files(directory_.files, stack.directory, {{"backend.tf", text}});
    Checked<std::shared_ptr<config::Configuration>> loaded =
        config::load_configuration(files, ".", backends_.data_directory());
    if (loaded.diagnostics.has_errors()) return {{}, std::move(loaded.diagnostics)};
    return backends_.configured(files, *loaded.value->root);
  }

  // Returns whether the destination says that the states have left it, although this directory still uses it.
  bool is_disowned() const {
    if (place_.bucket.empty() || bucket_is_new_) return false;
    const auto last = directory_.loop.run(read_states_move(directory_.aws(), place_.bucket));
    return last && last->has_value() && (*last)->bucket != place_.bucket;
  }

  // Records the move in the buckets on both sides, for other copies of the directory.
  Status<> announce_move() {
    const StatesMove move{place_.bucket, directory_.cluster().who, rfc3339(directory_.loop.clock().wall())};
    for (const std::string& bucket : std::set{stacks::written_place(directory_.files).bucket, place_.bucket}) {
      if (!bucket.empty())
        TRY(directory_.cluster().call("Recording the move in s3://" + bucket,
                                      write_states_move(directory_.aws(), bucket, move)));
    }
    if (place_.bucket.empty() || place_.bucket == directory_.bucket("states")) return {};
    return directory_.cluster().call(
        "Storing the bucket's name in SSM",
        write_state_bucket_name(directory_.aws(), directory_.values().name, place_.bucket));
  }

  bool has_work() const {
    return !changed_.empty() || std::any_of(stacks_.begin(), stacks_.end(), [](const Stack& stack) {
      return !stack.is_recorded || (stack.migration && !stack.migration->workspaces().empty());
    });
  }

  static std::string action_text(const StateMigration::Workspace& each) {
    switch (each.action) {
      case StateMigration::Action::kCopied:
        return count_text(each.objects, "object") + ", will be copied";
      case StateMigration::Action::kReplacesOlder:
        return fmt::format("{}, replaces an older state (serial {}, this one has {})",
                           count_text(each.objects, "object"), each.destination_serial, each.serial);
      case StateMigration::Action::kKeepsNewer:
        return fmt::format("{}, not copied: the state there is newer (serial {}, this one has {})",
                           count_text(each.objects, "object"), each.destination_serial, each.serial);
      default:
        return count_text(each.objects, "object") + ", already there";
    }
  }

  void report_plan() const {
    std::size_t widest = 0;
    for (const Stack& stack : stacks_) widest = std::max(widest, stack.name.size());
    directory_.reporter.say(
        fmt::format("The states of all {} stacks will be moved to {}:\n\n", stacks_.size(), destination_));
    for (const Stack& stack : stacks_) {
      if (!stack.migration || stack.migration->workspaces().empty())
        directory_.reporter.say(fmt::format("  {:<{}}  nothing to copy\n", stack.name, widest));
      if (!stack.migration) continue;
      for (const StateMigration::Workspace& each : stack.migration->workspaces()) {
        directory_.reporter.say(
            fmt::format("  {:<{}}  {}{}\n", stack.name, widest, action_text(each),
                        each.name == state::kDefaultWorkspace ? "" : fmt::format(" (workspace {})", each.name)));
      }
    }
    if (changed_.empty()) return;
    directory_.reporter.say("\nThese files will be changed:\n\n");
    for (const stacks::ChangedFile& file : changed_)
      directory_.reporter.say(fmt::format("  {} {}\n",
                                          file.text.empty()                    ? "-"
                                          : directory_.files.exists(file.path) ? "~"
                                                                               : "+",
                                          file.path));
  }

  Status<> move() {
    directory_.reporter.progress("Moving the states");
    if (!place_.bucket.empty() &&
        TRY(directory_.cluster().call("Creating the bucket " + place_.bucket,
                                      make_state_bucket(directory_.aws(), place_.bucket, directory_.values().name))))
      directory_.reporter.say(fmt::format("Created {} (private, encrypted, with versioning)", destination_));
    for (Stack& stack : stacks_) {
      TRY(directory_.reporter.check_interrupt());
      if (stack.migration) TRY(directory_.reporter.check(stack.migration->copy(true, Duration{0})));
    }
    TRY(announce_move());
    return write_files();
  }

  // Writes all files, or restores them after an error.
  Status<> write_files() {
    std::vector<stacks::ChangedFile> before;
    Status<FileError> written;
    for (const stacks::ChangedFile& file : changed_) {
      const Result<std::string, FileError> text = directory_.files.read(file.path);
      before.push_back({file.path, text ? *text : std::string()});
      written = write(file);
      if (!written.ok()) break;
    }
    for (Stack& stack : stacks_) {
      if (written.ok() && !stack.is_recorded) written = backends_.record(*stack.files, stack.desired);
    }
    if (written.ok()) return {};
    for (const stacks::ChangedFile& file : before) (void)write(file);
    return refuse(
        "Cannot write a file",
        written.error().message + ". The states were not moved. Fix the problem and run the same command again.");
  }

  Status<FileError> write(const stacks::ChangedFile& file) {
    return file.text.empty() ? directory_.files.remove(file.path) : directory_.files.write_atomic(file.path, file.text);
  }

  Directory& directory_;
  state::Backends& backends_;
  stacks::StatePlace place_;
  std::string destination_;
  bool bucket_is_new_ = false;
  std::vector<stacks::ChangedFile> changed_;
  std::vector<Stack> stacks_;
};

}  // namespace

Status<> move_states(Directory& directory, stacks::StatePlace place, Consent consent) {
  return StatesMover(directory, std::move(place)).run(consent);
}

}  // namespace terrace::cluster
