// A command of terrace's own as a child process, with what it prints as lines. The menu and selftest use it.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/subprocess.h"

namespace terrace::cluster {

class Child {
 public:
  Child() = default;
  ~Child();  // interrupts what still runs, and waits for it
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  // Changes to the environment; a name without a value is removed.
  using Variables = std::map<std::string, std::optional<std::string>>;

  // Starts this program with `arguments`, without colours. False where no process could be made. It is interrupted when
  // this process ends.
  bool start(const std::vector<std::string>& arguments, const Variables& variables = {});
  bool running() const { return process_.has_value(); }
  // The lines that came since the last call, waiting up to `wait_ms` for the first; the last one may lack its end until
  // it comes. Gives the exit code when the process is over.
  std::optional<int> read(std::deque<std::string>& lines, int wait_ms);
  // The question that it waits with, as its last line, which ends with `prompt`; empty where it waits for no answer.
  std::string question(std::string_view prompt) const;
  void answer(std::string line);
  // As Ctrl-C: the first lets it finish what is in flight, the second ends it.
  void interrupt();

 private:
  std::optional<Subprocess> process_;
  std::optional<Descriptor> input_;
  std::optional<Descriptor> output_;
  std::string partial_;
};

// Runs this program with `arguments` on the terminal, as a shell would, and gives its exit code; 127 where no process
// could be made. Ctrl-C is for it alone.
int run_on_terminal(const std::vector<std::string>& arguments);

}  // namespace terrace::cluster
