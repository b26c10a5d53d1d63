#include "backends/s3_journal.h"

#include <fmt/format.h>

#include "aws/objects.h"
#include "aws/provider/advice.h"

namespace terrace::backends {

namespace {

FileError journal_error(const std::string& what, const aws::ApiError& error) {
  return FileError{0, what + ": " + aws::with_advice(error)};
}

bool is_denial(const aws::ApiError& error) {
  return error.code == "AccessDenied";
}

}  // namespace

// Outlives the journal while a request is in flight.
struct S3Journal::Writing {
  Writing(Loop& the_loop, const S3Place& the_place)
      : loop(the_loop),
        place(the_place),
        prefix(the_place.key + ".journal/"),
        round(std::make_shared<Event>(the_loop)) {}

  Loop& loop;
  S3Place place;
  std::string prefix;
  std::string waiting;  // what no object has yet
  uint64_t appended = 0, written = 0;
  int64_t objects = 0;
  bool running = false;
  bool denied = false;
  std::optional<FileError> failure;
  std::shared_ptr<Event> round;  // set when an object is written or cannot be
};

S3Journal::S3Journal(Loop& loop, const S3Place& place) : writing_(std::make_shared<Writing>(loop, place)) {}

std::string S3Journal::name() const {
  return writing_->place.url() + ".journal/";
}

bool S3Journal::is_denied() const {
  return writing_->denied;
}

Task<Result<std::optional<std::string>, FileError>> S3Journal::read() {
  const S3Place& place = writing_->place;
  std::optional<std::string> text;
  Result<std::vector<std::string>, aws::ApiError> keys =
      co_await aws::list_objects(*place.aws, place.bucket, writing_->prefix);
  if (!keys && is_denial(keys.error())) {
    writing_->denied = true;
    co_return text;
  }
  if (!keys) co_return Failure<FileError>{journal_error("listing " + name(), keys.error())};
  writing_->objects = static_cast<int64_t>(keys->size());
  for (const std::string& key : *keys) {
    Result<std::optional<aws::StoredObject>, aws::ApiError> object =
        co_await aws::read_object(*place.aws, place.bucket, key, place.reading);
    if (!object) co_return Failure<FileError>{journal_error("reading " + key, object.error())};
    // Nothing of it may be passed over: it tells what a killed run has made.
    if (!object->has_value())
      co_return Failure<FileError>{FileError{
          0,
          fmt::format(
              "s3://{}/{} is listed, but S3 can't return it. Another run may be finishing. Run the same command again",
              place.bucket, key)}};
    text = text.value_or("") + (*object)->body;
  }
  co_return text;
}

Status<FileError> S3Journal::append(std::string_view lines) {
  if (writing_->failure) return Failure<FileError>{*writing_->failure};
  if (writing_->denied) return {};
  writing_->waiting += lines;
  ++writing_->appended;
  if (!std::exchange(writing_->running, true)) writing_->loop.spawn(write(writing_));
  return {};
}

Task<void> S3Journal::write(std::shared_ptr<Writing> writing) {
  Writing& w = *writing;
  while (!w.waiting.empty() && !w.failure) {
    Loop::Idle idle = w.loop.when_idle();
    co_await idle;
    std::string lines = std::exchange(w.waiting, {});
    const uint64_t all = w.appended;
    std::string key = fmt::format("{}{:08}", w.prefix, ++w.objects);
    Result<std::optional<std::string>, aws::ApiError> put =
        co_await aws::write_object(*w.place.aws, w.place.bucket, std::move(key), std::move(lines), w.place.writing);
    if (!put && w.written == 0 && is_denial(put.error())) w.denied = true;
    if (put || w.denied)
      w.written = all;
    else
      w.failure = journal_error("writing " + w.place.url() + ".journal", put.error());
    std::exchange(w.round, std::make_shared<Event>(w.loop))->set();
  }
  w.running = false;
}

Task<Status<FileError>> S3Journal::sync() {
  std::shared_ptr<Writing> writing = writing_;
  const uint64_t mine = writing->appended;
  while (writing->written < mine && !writing->failure) {
    std::shared_ptr<Event> round = writing->round;
    Event& ended = *round;
    co_await ended;
  }
  if (writing->failure) co_return Failure<FileError>{*writing->failure};
  co_return Status<FileError>{};
}

Task<Status<FileError>> S3Journal::remove() {
  Status<FileError> written = co_await sync();
  if (writing_->denied) co_return Status<FileError>{};
  const S3Place& place = writing_->place;
  Result<std::vector<std::string>, aws::ApiError> keys =
      co_await aws::list_objects(*place.aws, place.bucket, writing_->prefix);
  if (!keys) co_return Failure<FileError>{journal_error("listing " + name(), keys.error())};
  // The first one goes last: with it, what a killed removal leaves still reads as a journal.
  std::vector<std::string> rest = std::move(*keys);
  std::vector<std::string> first;
  if (!rest.empty()) first.push_back(rest.front());
  if (!rest.empty()) rest.erase(rest.begin());
  for (const std::vector<std::string>* part : {&rest, &first}) {
    Status<aws::ApiError> deleted = co_await aws::delete_objects(*place.aws, place.bucket, *part);
    if (!deleted) co_return Failure<FileError>{journal_error("deleting " + name(), deleted.error())};
  }
  writing_->objects = 0;
  co_return Status<FileError>{};
}

}  // namespace terrace::backends
