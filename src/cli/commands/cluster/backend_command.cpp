// terrace backend: shows where the states of a cluster are stored, and moves them.
#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "apply/directory_view.h"
#include "base/age.h"
#include "cli/activity.h"
#include "cli/commands/commands.h"
#include "cli/commands/state_migration.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster/local_files.h"
#include "cli/run/cluster/moved_states.h"
#include "cli/run/cluster/operation.h"
#include "cli/run/own_process.h"
#include "cluster/states/state_bucket.h"
#include "stacks/state_places.h"

namespace terrace::cli {

namespace {

int backend_show(Context& context, const Arguments& arguments) {
  Flags flags("backend show", "Shows where the state of each stack is stored.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  if (!access.read()) return 1;
  std::size_t widest = 0;
  for (const std::string& name : access.stacks().order()) widest = std::max(widest, name.size());
  for (const std::string& name : access.stacks().order())
    context.print(fmt::format("{:<{}}  {}\n", name, widest, access.stacks().at(name).state));
  return 0;
}

// Moves the states of all stacks to another backend. Reads and compares all states before the first write, and changes
// the backend configuration last. After an interruption, the same command continues.
class StatesMover {
 public:
  StatesMover(Context& context, ClusterAccess& access, stacks::StatePlace place)
      : context_(context),
        access_(access),
        backends_(access.aws_access().backends),
        place_(std::move(place)),
        destination_(place_.bucket.empty() ? "local files" : "s3://" + place_.bucket) {}

  int run(bool auto_approve) {
    if (!compare()) return 1;
    if (!has_work() && !is_disowned()) {
      context_.print(fmt::format("The states are already in {}.\n", destination_));
      return 0;
    }
    show();
    if (!auto_approve && !context_.check(confirm(context_, {"Move", "Do you want to move the states?"}))) return 1;
    const bool moved = move();
    Diagnostics diagnostics;
    for (Stack& stack : stacks_) {
      if (stack.migration) diagnostics.append(stack.migration->finish(moved));
    }
    context_.show(diagnostics);
    if (!moved || diagnostics.has_errors()) return 1;
    context_.print(fmt::format("\nMoved: the states of all {} stacks are now in {}.\n", stacks_.size(), destination_));
    return 0;
  }

 private:
  struct Stack {
    std::string name;
    std::unique_ptr<apply::DirectoryView> files;
    state::BackendChoice desired;
    bool is_recorded = false;                   // .terraform/ already records `desired`
    std::unique_ptr<StateMigration> migration;  // null if there is no other location to copy from
  };

  // Compares the old and new location of each stack. Prints the errors and returns false on failure.
  bool compare() {
    Checked<std::vector<stacks::ChangedFile>> changed =
        stacks::with_states_in(context_.files, access_.stacks(), place_);
    Diagnostics diagnostics = std::move(changed.diagnostics);
    changed_ = std::move(changed.value);
    if (!diagnostics.has_errors() && !place_.bucket.empty()) {
      nlohmann::json bucket = nlohmann::json::object({{"Bucket", place_.bucket}});
      const aws::ApiResult found =
          context_.loop.run(access_.aws().client().call("s3", "HeadBucket", std::move(bucket)));
      bucket_is_new_ = !found && found.error().status == 404;
    }
    for (const std::string& name : access_.stacks().order()) {
      if (diagnostics.has_errors()) break;
      diagnostics.append(compare_stack(name));
    }
    for (const Stack& stack : stacks_) {
      if (stack.migration) diagnostics.append(stack.migration->conflicts(stack.name));
    }
    context_.show(diagnostics);
    return !diagnostics.has_errors();
  }

  Diagnostics compare_stack(const std::string& name) {
    const stacks::Stack& found = access_.stacks().at(name);
    Stack stack;
    stack.name = name;
    stack.files = std::make_unique<apply::DirectoryView>(context_.files, found.directory);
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
          std::make_unique<StateMigration>(context_, *stack.files, backends_, std::move(*from), stack.desired);
      diagnostics = stack.migration->compare(bucket_is_new_);
    }
    stacks_.push_back(std::move(stack));
    return diagnostics;
  }

  // Returns the backend that the stack's backend.tf will configure after the move.
  Checked<state::BackendChoice> desired_choice(const stacks::Stack& stack) {
    const std::string text = stacks::backend_text(place_, stack.name);
    if (text.empty()) return backends_.configured(context_.files, config::Module());
    apply::DirectoryView files(context_.files, stack.directory, {{"backend.tf", text}});
    Checked<std::shared_ptr<config::Configuration>> loaded =
        config::load_configuration(files, ".", backends_.data_directory());
    if (loaded.diagnostics.has_errors()) return {{}, std::move(loaded.diagnostics)};
    return backends_.configured(files, *loaded.value->root);
  }

  // Returns whether the destination says that the states have left it, although this directory still uses it.
  bool is_disowned() const {
    if (place_.bucket.empty() || bucket_is_new_) return false;
    const auto last = context_.loop.run(cluster::read_states_move(access_.aws(), place_.bucket));
    return last && last->has_value() && (*last)->bucket != place_.bucket;
  }

  // Records the move in the buckets on both sides, for other copies of the directory.
  bool announce_move() {
    const cluster::StatesMove move{place_.bucket, user_at_host(), rfc3339(context_.clock.wall())};
    for (const std::string& bucket : std::set{stacks::written_place(context_.files).bucket, place_.bucket}) {
      if (bucket.empty()) continue;
      const Status<aws::ApiError> written = context_.loop.run(cluster::write_states_move(access_.aws(), bucket, move));
      if (!written) return access_.refuse("Recording the move in s3://" + bucket, written.error());
    }
    if (place_.bucket.empty() || place_.bucket == access_.bucket("states")) return true;
    const Status<aws::ApiError> named =
        context_.loop.run(cluster::write_state_bucket_name(access_.aws(), access_.values().name, place_.bucket));
    return named || access_.refuse("Storing the bucket's name in SSM", named.error());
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

  void show() const {
    std::size_t widest = 0;
    for (const Stack& stack : stacks_) widest = std::max(widest, stack.name.size());
    context_.print(fmt::format("The states of all {} stacks will be moved to {}:\n\n", stacks_.size(), destination_));
    for (const Stack& stack : stacks_) {
      if (!stack.migration || stack.migration->workspaces().empty())
        context_.print(fmt::format("  {:<{}}  nothing to copy\n", stack.name, widest));
      if (!stack.migration) continue;
      for (const StateMigration::Workspace& each : stack.migration->workspaces()) {
        context_.print(
            fmt::format("  {:<{}}  {}{}\n", stack.name, widest, action_text(each),
                        each.name == state::kDefaultWorkspace ? "" : fmt::format(" (workspace {})", each.name)));
      }
    }
    if (changed_.empty()) return;
    context_.print("\nThese files will be changed:\n\n");
    for (const stacks::ChangedFile& file : changed_)
      context_.print(fmt::format("  {} {}\n",
                                 file.text.empty()                  ? "-"
                                 : context_.files.exists(file.path) ? "~"
                                                                    : "+",
                                 file.path));
  }

  bool move() {
    const Doing doing(context_, "Moving the states");
    if (!place_.bucket.empty()) {
      Result<bool, aws::ApiError> made =
          context_.loop.run(cluster::make_state_bucket(access_.aws(), place_.bucket, access_.values().name));
      if (!made) return access_.refuse("Creating the bucket " + place_.bucket, made.error());
      if (*made) context_.print(fmt::format("Created {} (private, encrypted, with versioning)\n", destination_));
    }
    for (Stack& stack : stacks_) {
      if (!stack.migration) continue;
      const Diagnostics diagnostics = stack.migration->copy(true, Duration{0});
      context_.show(diagnostics);
      if (diagnostics.has_errors()) return false;
    }
    return announce_move() && write_files();
  }

  // Writes all files, or restores them after an error.
  bool write_files() {
    std::vector<stacks::ChangedFile> before;
    Status<FileError> written;
    for (const stacks::ChangedFile& file : changed_) {
      const Result<std::string, FileError> text = context_.files.read(file.path);
      before.push_back({file.path, text ? *text : std::string()});
      written = write(file);
      if (!written.ok()) break;
    }
    for (Stack& stack : stacks_) {
      if (written.ok() && !stack.is_recorded) written = backends_.record(*stack.files, stack.desired);
    }
    if (written.ok()) return true;
    for (const stacks::ChangedFile& file : before) (void)write(file);
    return context_.refuse(
        "Cannot write a file",
        written.error().message + ". The states were not moved. Fix the problem and run the same command again.");
  }

  Status<FileError> write(const stacks::ChangedFile& file) {
    return file.text.empty() ? context_.files.remove(file.path) : context_.files.write_atomic(file.path, file.text);
  }

  Context& context_;
  ClusterAccess& access_;
  state::Backends& backends_;
  stacks::StatePlace place_;
  std::string destination_;
  bool bucket_is_new_ = false;
  std::vector<stacks::ChangedFile> changed_;
  std::vector<Stack> stacks_;
};

int backend_s3(Context& context, const Arguments& arguments) {
  std::string bucket;
  bool auto_approve = false;
  Flags flags("backend s3 [options]",
              "Stores the states of all stacks in an S3 bucket that all operators of the cluster share, with a lock "
              "for each state. Creates the bucket and copies the existing states.");
  flags.text("bucket", &bucket, "NAME", "The bucket. Defaults to the one in use, or to ACCOUNT-CLUSTER-states.");
  flags.boolean("auto-approve", &auto_approve, "Don't ask for confirmation.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  if (!access.connect() || !access.matches_states() || !access.is_free()) return 1;
  if (bucket.empty()) bucket = stacks::written_place(context.files).bucket;
  if (bucket.empty()) bucket = access.bucket("states");
  const int code =
      StatesMover(context, access, {bucket, access.aws().region(), access.values().profile}).run(auto_approve);
  if (code != 0) return code;
  ClusterAccess moved(context);
  return moved.read() && share_local_files(context, moved, false) ? 0 : 1;
}

int backend_local(Context& context, const Arguments& arguments) {
  bool auto_approve = false;
  Flags flags("backend local [options]",
              "Stores the states of all stacks in local files, next to their configurations. The bucket keeps its "
              "copies, and tells other operators that the states have moved.");
  flags.boolean("auto-approve", &auto_approve, "Don't ask for confirmation.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  if (!access.connect() || !access.matches_states() || !access.is_free()) return 1;
  if (const std::optional<MovedStates> moved = find_moved_states(context, access, MoveSearch::kAnyBucket))
    warn_of(context, *moved);
  return StatesMover(context, access, {}).run(auto_approve);
}

constexpr Command kBackendCommands[] = {
    {"show", "Show where the states are stored", backend_show},
    {"s3", "Store them in an S3 bucket that all operators share", backend_s3},
    {"local", "Store them in local files", backend_local},
};

}  // namespace

int backend_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "backend",
                        "This command has subcommands to show and change where a cluster's states are stored.",
                        kBackendCommands, arguments);
}

}  // namespace terrace::cli
