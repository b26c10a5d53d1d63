// SystemProcessRunner: credential_process.
#include <cerrno>
#include <vector>

#include <poll.h>
#include <unistd.h>

#include "aws/credentials.h"
#include "base/subprocess.h"

namespace terrace::aws {

namespace {

// Words as a POSIX shell splits them: blanks part, quotes and backslashes hold together.
Result<std::vector<std::string>, std::string> split_words(std::string_view text) {
  std::vector<std::string> words;
  std::string word;
  bool open = false;
  char quote = '\0';
  for (std::size_t i = 0; i < text.size(); ++i) {
    char c = text[i];
    if (quote == '\'') {
      if (c == quote) {
        quote = '\0';
      } else {
        word += c;
      }
    } else if (c == '\\' && i + 1 < text.size()) {
      word += text[++i];
      open = true;
    } else if (quote == '"') {
      if (c == quote) {
        quote = '\0';
      } else {
        word += c;
      }
    } else if (c == '"' || c == '\'') {
      quote = c;
      open = true;
    } else if (c == ' ' || c == '\t' || c == '\n') {
      if (open) words.push_back(std::move(word));
      word.clear();
      open = false;
    } else {
      word += c;
      open = true;
    }
  }
  if (quote != '\0') return Failure(std::string("a quote is not closed"));
  if (open) words.push_back(std::move(word));
  if (words.empty()) return Failure(std::string("the command is empty"));
  return words;
}

// Reads both pipes until both are closed at the other side.
void drain(const Pipe& out, const Pipe& err, std::string& out_text, std::string& err_text) {
  pollfd waiting[2] = {{out.reader.get(), POLLIN, 0}, {err.reader.get(), POLLIN, 0}};
  std::string* texts[2] = {&out_text, &err_text};
  while (waiting[0].fd >= 0 || waiting[1].fd >= 0) {
    if (::poll(waiting, 2, -1) < 0) {
      if (errno == EINTR) continue;
      return;
    }
    for (int i = 0; i < 2; ++i) {
      if (waiting[i].revents == 0) continue;
      char buffer[4096];
      ssize_t got = ::read(waiting[i].fd, buffer, sizeof buffer);
      if (got > 0) {
        texts[i]->append(buffer, static_cast<std::size_t>(got));
      } else if (got == 0 || errno != EINTR) {
        waiting[i].fd = -1;
      }
    }
  }
}

}  // namespace

Result<std::string, std::string> SystemProcessRunner::run(const std::string& command) {
  auto words = split_words(command);
  if (!words.ok()) return Failure(words.error());
  Result<Pipe, std::string> out = Pipe::open();
  Result<Pipe, std::string> err = Pipe::open();
  if (!out || !err) return Failure("pipe: " + (out ? err : out).error());
  SpawnOptions options;
  options.arguments = *words;
  options.output = out->writer.get();
  options.errors = err->writer.get();
  Result<Subprocess, std::string> child = Subprocess::spawn(options);
  if (!child) return Failure(words->front() + ": " + child.error());
  out->writer.close();
  err->writer.close();
  std::string out_text;
  std::string err_text;
  drain(*out, *err, out_text, err_text);
  if (const ExitStatus status = child->wait(); !status.success()) {
    std::string how =
        status.signal == 0 ? "exit code " + std::to_string(status.code) : "signal " + std::to_string(status.signal);
    return Failure(words->front() + " ended with " + how + (err_text.empty() ? "" : ": " + err_text));
  }
  return out_text;
}

}  // namespace terrace::aws
