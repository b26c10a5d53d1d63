// The journal of a state on an HTTP server. The protocol stores nothing but the state, so a run uploads checkpoints:
// states with the outcomes so far, and the open intents in a member that Terraform ignores. The whole journal is also
// in a local file, which has the outcomes that were not yet uploaded when a run was killed.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "backends/http_endpoint.h"
#include "state/state_store.h"

namespace terrace::backends {

class HttpJournal final : public state::JournalLog {
 public:
  // `path` is the local file's.
  HttpJournal(Loop& loop, Random& random, std::shared_ptr<HttpEndpoint> endpoint, FileSystem& files, std::string path);

  std::string name() const override { return path_; }
  Task<Result<std::optional<std::string>, FileError>> read() override;
  // A checkpoint that fails is no error here: the local file has the lines, and the next checkpoint includes them.
  Status<FileError> append(std::string_view lines) override;
  Task<Status<FileError>> sync() override;
  Task<Status<FileError>> remove() override;

  // Starts from the state that was just downloaded or uploaded.
  void start_from(std::optional<std::string> text);
  // As StateStore::end_checkpoints().
  Task<std::optional<int64_t>> end_checkpoints();
  // Returns the text of a state with the intents that are still open.
  std::string with_open_intents(std::string text) const;

 private:
  struct Progress;
  static Task<void> upload(std::shared_ptr<Progress> progress);

  Random& random_;
  FileSystem& files_;
  std::string path_;
  state::JournalFile file_;
  std::shared_ptr<Progress> progress_;
};

}  // namespace terrace::backends
