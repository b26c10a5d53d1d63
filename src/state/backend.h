// Where the states of a root module are kept: in files beside it, or in what its block `backend` names. Runs, the state
// commands, workspaces and terraform_remote_state open them through Backends.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "base/loop.h"
#include "config/module.h"
#include "lang/value.h"
#include "schema/schema.h"
#include "state/backend_record.h"
#include "state/state_store.h"

namespace terrace::state {

inline constexpr const char* kDefaultWorkspace = "default";

// The states of one root module, one for each workspace.
class Backend {
 public:
  virtual ~Backend() = default;
  virtual std::unique_ptr<StateStore> store(const std::string& workspace) = 0;
  // Sorted; "default" is always one of them.
  virtual Task<Checked<std::vector<std::string>>> workspaces() = 0;
  // Deletes the workspace's state.
  virtual Task<Diagnostics> remove(std::string workspace) = 0;
};

// Files of Terraform's local backend. `path` is that of the default workspace, the others' are in `workspace_dir`.
class LocalBackend final : public Backend {
 public:
  struct Options {
    std::string path = "terraform.tfstate";
    std::string workspace_dir = "terraform.tfstate.d";
    // Of the flags -state, -state-out and -backup; empty where they are not given.
    std::string state_path, state_out_path, backup_path;
    // Of a change by hand, in seconds since 1970: its backup has a name of its own. 0 for runs.
    int64_t edited_s = 0;
  };
  LocalBackend(FileSystem& files, Loop& loop, Random& random, Identity identity, Options options)
      : files_(files), loop_(loop), random_(random), identity_(std::move(identity)), options_(std::move(options)) {}

  std::unique_ptr<StateStore> store(const std::string& workspace) override;
  Task<Checked<std::vector<std::string>>> workspaces() override;
  Task<Diagnostics> remove(std::string workspace) override;

 private:
  FileSystem& files_;
  Loop& loop_;
  Random& random_;
  Identity identity_;
  Options options_;
};

// A kind of backend that is not local: "s3", "http".
class BackendType {
 public:
  virtual ~BackendType() = default;
  // Its arguments; those that it can't do without are in required().
  virtual const schema::Block& arguments() const = 0;
  virtual std::vector<std::string> required() const = 0;
  // What tells a workspace's state from every other: "s3://bucket/key".
  virtual std::string state_name(const lang::Value& settings, const std::string& workspace) const = 0;
  // `settings` has a value for each argument. Errors say which one is wrong. The backend may keep files of its own in
  // `data_directory` of `files`.
  virtual Task<Checked<std::unique_ptr<Backend>>> open(lang::Value settings, FileSystem& files,
                                                       std::string data_directory) = 0;
};

// What a root module is set to: by its block, or as `terrace init` recorded it.
struct BackendChoice {
  std::string type = "local";
  lang::Value settings;    // an object; null where no block names a backend
  lang::Value block = {};  // the same without what -backend-config gave; null if it is not from a configuration
  // Do both have the same settings? Files need no block for their usual place.
  bool operator==(const BackendChoice& other) const;
};

struct RecordedBackend {
  BackendChoice choice;
  BackendRecord record;
};

class Backends {
 public:
  struct Options {
    std::string data_directory = ".terraform";  // of a root module, for what is recorded of it (TF_DATA_DIR)
    std::string workspace;                      // TF_WORKSPACE
    Identity identity;
  };
  // The types outlive it.
  Backends(Loop& loop, Random& random, std::map<std::string, BackendType*> types, Options options)
      : loop_(loop), random_(random), types_(std::move(types)), options_(std::move(options)) {}

  // In what follows `files` shows the directory of the root module, and outlives what is opened.

  // What the module is set to. A block that names another place than the recorded one, or states that are still
  // elsewhere, are errors that ask for `terrace init`: a run that looked at the wrong place would make everything a
  // second time.
  Checked<BackendChoice> chosen(FileSystem& files, const config::Module& root);
  // Opens that, and records it. `flags` has the paths of the command line.
  Task<Checked<std::unique_ptr<Backend>>> open(FileSystem& files, const config::Module& root,
                                               LocalBackend::Options flags);
  // The backend of a choice, whatever is recorded.
  Task<Checked<std::unique_ptr<Backend>>> open(FileSystem& files, BackendChoice choice, LocalBackend::Options flags);
  bool has_type(const std::string& name) const { return name == "local" || type(name) != nullptr; }
  // A choice from terraform_remote_state's arguments.
  Checked<BackendChoice> choice_of(const std::string& type, const lang::Value& config) const;
  // What tells the state from every other; for a local one its path, as the choice has it.
  std::string state_name(const BackendChoice& choice, const std::string& workspace) const;

  // What the block says, with `more` (of -backend-config: files of attributes, or NAME=VALUE) in front of it. Without
  // a block it is local.
  Checked<BackendChoice> configured(FileSystem& files, const config::Module& root,
                                    const std::vector<std::string>& more = {});
  // If the block is the one that was recorded, gives `choice` what -backend-config gave then.
  void complete(BackendChoice& choice, const std::optional<RecordedBackend>& recorded) const;
  Diagnostics missing_arguments(const BackendChoice& choice, const SourceRange& range) const;
  // Nothing where no backend was recorded. A backend or an argument that terrace lacks is an error.
  Checked<std::optional<RecordedBackend>> recorded(FileSystem& files) const;
  // `choice` is from configured(). Without a block, removes the record.
  Status<FileError> record(FileSystem& files, const BackendChoice& choice) const;

  const std::string& data_directory() const { return options_.data_directory; }

  // The workspace that is selected.
  Checked<std::string> workspace(FileSystem& files) const;
  Status<FileError> select_workspace(FileSystem& files, const std::string& name) const;
  bool workspace_is_fixed() const { return !options_.workspace.empty(); }

 private:
  std::string record_path() const { return join_path(options_.data_directory, "terraform.tfstate"); }
  const BackendType* type(const std::string& name) const;
  const schema::Block& arguments_of(const std::string& type_name) const;
  Diagnostics check_local_leftovers(FileSystem& files, const BackendChoice& choice, const SourceRange& range) const;
  Diagnostics check_type(const std::string& name, const SourceRange& range) const;

  Loop& loop_;
  Random& random_;
  std::map<std::string, BackendType*> types_;
  Options options_;
  std::vector<SourceFilePtr> kept_;  // files of -backend-config, for excerpts
};

// May a workspace be called so? Letters, digits and other characters that a URL takes as they are, without slashes.
bool is_workspace_name(const std::string& name);

}  // namespace terrace::state
