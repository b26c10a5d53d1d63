#include "backends/http_journal.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "state/journal.h"
#include "state/json_text.h"

namespace terrace::backends {

namespace {

// The member of a checkpoint: {"run": ID of the local file that it was made from, "intents": lines of a journal}.
constexpr const char* kJournalMember = "terrace_journal";

// What a state's text says of its journal.
struct StoredJournal {
  bool is_checkpoint = false;
  std::string lineage, run, intents;
  int64_t serial = 0;
};

StoredJournal stored_journal(const std::optional<std::string>& text) {
  StoredJournal found;
  if (!text) return found;
  state::JsonCursor cursor(*text);
  std::string key;
  cursor.begin_object();
  while (cursor.next_key(key)) {
    if (key == "lineage") {
      found.lineage = cursor.string();
    } else if (key == "serial") {
      found.serial = cursor.integer();
    } else if (key == kJournalMember) {
      const nlohmann::json member = checked_json(cursor.raw());
      found.is_checkpoint = true;
      found.run = text_at(member, "run");
      found.intents = text_at(member, "intents");
    } else {
      cursor.skip();
    }
  }
  return found;
}

std::string as_checkpoint(std::string text, const std::string& run, const std::string& intents) {
  text.erase(text.find_last_not_of(" \n", text.rfind('}') - 1) + 1);
  return text + fmt::format(",\n  \"{}\": {}\n}}\n", kJournalMember,
                            json_text(nlohmann::json::object({{"run", run}, {"intents", intents}})));
}

// Returns a line that says which state the journal continues. The last such line counts.
std::string journal_header(const std::string& lineage, int64_t serial, const std::string& run = {}) {
  return json_text(nlohmann::json::object({{"lineage", lineage}, {"serial", serial}, {"run", run}})) + "\n";
}

// Returns the lines of `journal` that hold these intents.
std::string intent_lines(const std::string& journal, const std::vector<state::Intent>& intents) {
  std::string lines;
  for (const std::string& line : split(journal, '\n')) {
    const auto is_in_line = [&line](const state::Intent& intent) { return line.find(intent.token) != line.npos; };
    if (line.starts_with("{\"intent\"") && std::ranges::any_of(intents, is_in_line)) lines += line + "\n";
  }
  return lines;
}

}  // namespace

// Outlives the journal while a request is in flight.
struct HttpJournal::Progress {
  Progress(Loop& the_loop, std::shared_ptr<HttpEndpoint> the_endpoint)
      : loop(the_loop), endpoint(std::move(the_endpoint)), round(std::make_shared<Event>(the_loop)) {}

  // Moves the outcomes of `pending` into the snapshot, and returns the next checkpoint.
  Result<std::string, std::string> next_checkpoint() {
    Diagnostics diagnostics;
    if (!snapshot) {
      Checked<state::State> parsed;
      if (text) parsed = state::parse_state(*text, endpoint->name());
      diagnostics = std::move(parsed.diagnostics);
      snapshot = std::move(parsed.value);
    }
    Checked<state::JournalContent> content = state::parse_journal(pending, endpoint->name(), *snapshot);
    diagnostics.append(std::move(content.diagnostics));
    content.value.serial = snapshot->serial;
    diagnostics.append(state::replay(content.value, endpoint->name(), *snapshot));
    if (diagnostics.has_errors()) return Failure<std::string>{diagnostics.items().back().summary};
    const std::string intents = intent_lines(pending, content.value.open);
    // Servers that keep versions, such as GitLab, accept each serial only once.
    snapshot->serial = stored.serial + 1;
    pending = journal_header(snapshot->lineage, snapshot->serial) + intents;
    return as_checkpoint(state::serialize_state(*snapshot), run, intents);
  }

  // After a failed upload, finds out whether the server has that checkpoint. Its serial is not simply skipped: a higher
  // serial would let errored.tfstate replace what other runs write later.
  Task<void> resolve_doubt() {
    if (!is_in_doubt) co_return;
    Result<std::optional<std::string>, std::string> now = co_await endpoint->get();
    if (!now) co_return;
    is_in_doubt = false;
    if (StoredJournal found = stored_journal(*now); found.run == run) stored = std::move(found);
  }

  Task<Status<std::string>> upload_checkpoint() {
    co_await resolve_doubt();
    Result<std::string, std::string> checkpoint = next_checkpoint();
    if (!checkpoint) co_return Failure<std::string>{checkpoint.error()};
    Task<Status<std::string>> uploading = endpoint->upload(*checkpoint);
    Status<std::string> done = co_await uploading;
    is_in_doubt = !done;
    if (done) stored = stored_journal(std::move(*checkpoint));
    co_return done;
  }

  Loop& loop;
  std::shared_ptr<HttpEndpoint> endpoint;
  bool is_started = false;
  std::optional<std::string> text;       // of the state that the journal continues
  StoredJournal stored;                  // of the server's state
  std::optional<state::State> snapshot;  // of the last checkpoint
  std::string pending;                   // the open intents, and the lines since the last checkpoint
  std::string run;                       // empty until the local file is written
  uint64_t appended = 0, sent = 0, ended = 0, uploaded = 0;  // counts of append()
  bool is_uploading = false;
  bool is_in_doubt = false;
  std::string failure;           // of the last checkpoint that failed
  std::shared_ptr<Event> round;  // set when a checkpoint ends
};

HttpJournal::HttpJournal(Loop& loop, Random& random, std::shared_ptr<HttpEndpoint> endpoint, FileSystem& files,
                         std::string path)
    : random_(random),
      files_(files),
      path_(std::move(path)),
      file_(files, path_),
      progress_(std::make_shared<Progress>(loop, std::move(endpoint))) {}

void HttpJournal::start_from(std::optional<std::string> text) {
  Progress& progress = *progress_;
  progress.is_started = true;
  progress.stored = stored_journal(text);
  progress.text = std::move(text);
  progress.snapshot.reset();
  progress.is_in_doubt = false;
  progress.pending = progress.stored.intents;
  progress.run.clear();
}

Task<Result<std::optional<std::string>, FileError>> HttpJournal::read() {
  Progress& progress = *progress_;
  if (!progress.is_started) {
    Result<std::optional<std::string>, std::string> text = co_await progress.endpoint->download();
    if (!text) co_return Failure<FileError>{FileError{0, text.error()}};
    start_from(std::move(*text));
  }
  Result<std::optional<std::string>, FileError> file = co_await file_.read();
  if (!file) co_return file;
  const StoredJournal& stored = progress.stored;
  std::string lineage = stored.lineage;
  progress.pending = stored.intents;
  if (file->has_value()) {
    const std::string lines = (*file)->substr(0, (*file)->rfind('\n') + 1);
    Checked<state::State> current;
    if (progress.text) current = state::parse_state(*progress.text, progress.endpoint->name());
    Checked<state::JournalContent> local = state::parse_journal(lines, path_, current.value);
    // The caller reports a journal that is damaged, or belongs to another state.
    if (local.diagnostics.has_errors() || (!lineage.empty() && lineage != local.value.lineage)) co_return file;
    lineage = local.value.lineage;
    const std::string run = text_at(checked_json(lines.substr(0, lines.find('\n'))), "run");
    if (run == stored.run || local.value.serial >= stored.serial) {
      progress.pending = lines;
    } else {
      // A run elsewhere has written the state since. If that was Terraform, it dropped the intents without a check.
      std::erase_if(local.value.open, [&](const state::Intent& intent) {
        return current.value.find(intent.address, intent.key) != nullptr;
      });
      progress.pending += intent_lines(lines, local.value.open);
    }
  }
  std::optional<std::string> journal;
  if (stored.is_checkpoint || !progress.pending.empty())
    journal = progress.pending + journal_header(lineage, stored.serial);
  co_return journal;
}

Status<FileError> HttpJournal::append(std::string_view lines) {
  Progress& progress = *progress_;
  Status<FileError> written;
  if (progress.run.empty()) {
    progress.run = random_.uuid();
    const std::string header = journal_header(progress.stored.lineage, progress.stored.serial, progress.run);
    progress.pending = header + progress.pending + std::string(lines);
    written = files_.make_directories(directory_of(path_));
    if (written) written = files_.write_atomic(path_, progress.pending, 0600);
  } else {
    progress.pending += lines;
    written = file_.append(lines);
  }
  ++progress.appended;
  if (!std::exchange(progress.is_uploading, true)) progress.loop.spawn(upload(progress_));
  return written;
}

Task<void> HttpJournal::upload(std::shared_ptr<Progress> progress) {
  while (progress->is_uploading) {
    Loop::Idle idle = progress->loop.when_idle();
    co_await idle;
    if (progress->sent < progress->appended) {
      const uint64_t all = progress->sent = progress->appended;
      const Status<std::string> done = co_await progress->upload_checkpoint();
      if (done)
        progress->uploaded = all;
      else
        progress->failure = done.error();
      progress->ended = all;
    }
    progress->is_uploading = progress->sent < progress->appended;
    std::exchange(progress->round, std::make_shared<Event>(progress->loop))->set();
  }
}

Task<Status<FileError>> HttpJournal::sync() {
  const std::shared_ptr<Progress> progress = progress_;
  const uint64_t mine = progress->appended;
  while (progress->is_uploading && progress->ended < mine) {
    const std::shared_ptr<Event> round = progress->round;
    Event& ended = *round;
    co_await ended;
  }
  if (progress->uploaded < mine) co_return Failure<FileError>{FileError{0, progress->failure}};
  co_return Status<FileError>{};
}

Task<std::optional<int64_t>> HttpJournal::end_checkpoints() {
  const std::shared_ptr<Progress> progress = progress_;
  progress->sent = progress->appended;  // the state that follows has these lines
  while (progress->is_uploading) {
    const std::shared_ptr<Event> round = progress->round;
    Event& ended = *round;
    co_await ended;
  }
  co_await progress->resolve_doubt();
  std::optional<int64_t> serial;
  if (progress->stored.is_checkpoint) serial = progress->stored.serial;
  co_return serial;
}

std::string HttpJournal::with_open_intents(std::string text) const {
  state::State pool;
  const std::string& pending = progress_->pending;
  const std::string intents = intent_lines(pending, state::parse_journal(pending, path_, pool).value.open);
  return intents.empty() ? std::move(text) : as_checkpoint(std::move(text), "", intents);
}

Task<Status<FileError>> HttpJournal::remove() {
  progress_->pending = progress_->stored.intents;
  progress_->run.clear();
  co_return co_await file_.remove();
}

}  // namespace terrace::backends
