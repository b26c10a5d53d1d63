#include "node/database/database_keeper.h"

#include <fmt/format.h>

#include "base/age.h"
#include "base/encoding.h"
#include "base/try.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

constexpr int64_t kSentUrlPollSeconds = 10;

}  // namespace

int64_t DatabaseKeeper::now() const {
  return whole_seconds(clock_.wall());
}

DatabaseRecord DatabaseKeeper::record_of(const std::string& app) const {
  return book_.contains(app) ? book_.at(app) : DatabaseRecord();
}

DatabaseView DatabaseKeeper::view_of(const std::string& app, const IsUsed& is_used) const {
  DatabaseView view{app, now(), read_};
  if (urls_.contains(app)) view.url = urls_.at(app);
  if (requests_.contains(app)) view.request = requests_.at(app);
  const DatabaseRecord record = record_of(app);
  for (const auto& [version, login] : record.versions) {
    if (is_used(app, version)) view.used.insert(version);
  }
  return view;
}

void DatabaseKeeper::reconcile(const std::set<std::string>& apps, const IsUsed& is_used) {
  if (is_busy_) return;
  if (apps != apps_) {
    apps_ = apps;
    must_read_ = true;
    problems_.clear();
  }
  if (apps_.empty() || now() < retry_) return;
  if (must_read_) return start(read());
  std::optional<std::pair<std::string, DatabaseStep>> first;
  for (const std::string& app : apps_) {
    const DatabaseView view = view_of(app, is_used);
    const DatabaseRecord record = record_of(app);
    problems_[app] = database_problem(view, record);
    if (may_arrive_after(record, read_) && view.now - read_ >= kSentUrlPollSeconds) should_read_ = true;
    DatabaseStep step = next_database_step(policy_, view, record);
    // The application that has failed the longest ago goes first, so that slow failures keep no other one waiting.
    if (step.kind != DatabaseStep::Kind::kNothing && (!first || record.failed < record_of(first->first).failed))
      first.emplace(app, std::move(step));
  }
  if (first) return start(perform(first->first, std::move(first->second)));
  failures_ = 0;
  if (should_read_) start(read());
}

std::vector<SwarmProblem> DatabaseKeeper::problems() const {
  std::vector<SwarmProblem> all;
  if (!apps_.empty() && !error_.empty()) all.push_back({"Failed to manage the databases: " + error_});
  for (const auto& [app, problem] : problems_) {
    if (!problem.message.empty()) all.push_back(problem);
  }
  return all;
}

std::string DatabaseKeeper::problem_of(const std::string& app) const {
  if (!error_.empty()) return error_;
  return problems_.contains(app) ? problems_.at(app).message : "";
}

void DatabaseKeeper::start(Outcome work) {
  is_busy_ = true;
  tasks_.add(run_in_background(std::move(work)));
}

Task<void> DatabaseKeeper::run_in_background(Outcome work) {
  Status<> done = co_await catch_exceptions(std::move(work));
  if (done.ok() && must_read_) done = co_await catch_exceptions(read());
  warnings_.check("managing the databases", done);
  error_ = done.ok() ? "" : sentences_of(done.error());
  if (!done.ok()) {
    must_read_ = true;  // a request that fails may have taken effect
    retry_ = now() + back_off_seconds(++failures_);
  }
  is_busy_ = false;
}

// The book comes first, so that it records no password that is newer than the secrets.
DatabaseKeeper::Outcome DatabaseKeeper::read() {
  must_read_ = should_read_ = false;
  const int64_t began = now();
  Result<Stored<DatabaseBook>> stored = co_await kDatabaseBook.read(store_);
  if (!stored.ok()) co_return Failure{stored.error()};
  Result<std::map<std::string, StoredUrl>> urls = co_await effects_.read_urls(apps_);
  if (!urls.ok()) co_return Failure{urls.error()};
  Result<std::map<std::string, RotationRequest>> requests = co_await effects_.read_requests(apps_);
  if (!requests.ok()) co_return Failure{requests.error()};
  book_ = stored->value.value_or(DatabaseBook());
  book_object_ = std::move(stored->object);
  urls_ = std::move(*urls);
  requests_ = std::move(*requests);
  read_ = began;
  co_return Status<>();
}

// Fails if another node has written since the book was read, which means that it has become the leader.
DatabaseKeeper::Outcome DatabaseKeeper::write(std::string app, DatabaseRecord record) {
  DatabaseBook book = book_;
  book[app] = std::move(record);
  CO_TRY(co_await kDatabaseBook.update(store_, book_object_, book));
  Result<Stored<DatabaseBook>> stored = co_await kDatabaseBook.read(store_);  // for the new ETag
  if (!stored.ok()) co_return Failure{stored.error()};
  if (stored->value != book) co_return fail_with(Error::kConflict, "another process has changed " + kDatabaseBook.key);
  book_ = std::move(book);
  book_object_ = std::move(stored->object);
  co_return Status<>();
}

DatabaseKeeper::Outcome DatabaseKeeper::perform(std::string app, DatabaseStep step) {
  if (step.kind == DatabaseStep::Kind::kSetPassword) return set_password(std::move(app), std::move(step.record));
  if (step.kind == DatabaseStep::Kind::kRemovePassword) return remove_password(std::move(app), std::move(step.record));
  return write(std::move(app), std::move(step.record));
}

DatabaseKeeper::Outcome DatabaseKeeper::set_password(std::string app, DatabaseRecord record) {
  must_read_ = true;
  const Result<DatabaseServer> server = co_await effects_.find_server();
  if (!server.ok()) co_return co_await record_failure(app, record_of(app), server.error().message);
  // A database keeps the form of its URL, unless the request for this rotation names one.
  bool is_verified = !urls_.contains(app) || urls_.at(app).is_verified;
  if (requests_.contains(app) && requests_.at(app).serial == record.current.serial)
    is_verified = requests_.at(app).verified.value_or(is_verified);
  Status<> has_roots;
  if (is_verified) has_roots = co_await effects_.store_roots();
  if (!has_roots.ok()) co_return co_await record_failure(app, record_of(app), has_roots.error().message);
  const LoginChange change{app, record.next->login, record.next->serial, effects_.new_password()};
  const std::string url =
      database_url(app, change.login, change.password, server->host + ":" + server->port, is_verified);
  record.next->fingerprint = url_fingerprint(url);
  const Status<> written = co_await write(app, record);
  if (!written.ok()) co_return written;
  const Status<> changed = co_await effects_.change_login(*server, change);
  if (!changed.ok()) co_return co_await record_failure(app, record, changed.error().message);
  log_.write(LogLevel::kInfo, fmt::format("the database login {} has a new password", change.login));
  co_return co_await send_url(app, url);
}

// The next step finds the URL in SSM, and records that.
DatabaseKeeper::Outcome DatabaseKeeper::send_url(std::string app, std::string url) {
  // Somebody may have set the secret while psql ran.
  const std::set<std::string> apps = {app};
  const Result<std::map<std::string, StoredUrl>> urls = co_await effects_.read_urls(apps);
  if (!urls.ok()) co_return Failure{urls.error()};
  DatabaseRecord record = record_of(app);
  const bool exists = urls->contains(app);
  if (policy_.keep_hand_set && exists && urls->at(app).is_set_by_hand(record)) co_return Status<>();
  record.sent = now();
  const Status<> written = co_await write(app, record);
  if (!written.ok()) co_return written;
  Status<UrlWriteError> sent = Failure{UrlWriteError{"the node was paused for too long during the step", false}};
  if (now() - record.sent < kSendWithinSeconds) sent = co_await effects_.write_url(app, url, exists);
  if (sent.ok()) co_return Status<>();
  if (!sent.error().may_arrive) record.sent = 0;
  co_return co_await record_failure(app, record, sent.error().message);
}

DatabaseKeeper::Outcome DatabaseKeeper::remove_password(std::string app, DatabaseRecord after) {
  const DatabaseRecord record = record_of(app);
  const Result<DatabaseServer> server = co_await effects_.find_server();
  if (!server.ok()) co_return co_await record_failure(app, record, server.error().message);
  const LoginChange change{app, record.old_login(), record.current.serial};
  const Status<> changed = co_await effects_.change_login(*server, change);
  if (!changed.ok()) co_return co_await record_failure(app, record, changed.error().message);
  log_.write(LogLevel::kInfo, fmt::format("the database login {} has lost its password", change.login));
  co_return co_await write(app, after);
}

DatabaseKeeper::Outcome DatabaseKeeper::record_failure(std::string app, DatabaseRecord record, std::string error) {
  while (error.ends_with('.')) error.pop_back();
  error = to_utf8(std::move(error));
  if (error != record.error) log_.write(LogLevel::kWarn, fmt::format("the database of {}: {}", app, error));
  ++record.failures;
  record.failed = now();
  record.error = std::move(error);
  return write(std::move(app), std::move(record));
}

}  // namespace terrace::node
