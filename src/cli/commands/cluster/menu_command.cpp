// menu: the cluster on one screen. The left column chooses a stack or a part of the cluster, the middle an action, the
// rest is the log of what was run: terrace's own commands, as one would type them.
#include <algorithm>
#include <clocale>
#include <cwchar>
#include <sstream>
#include <utility>

#include <fmt/format.h>
#include <langinfo.h>
#include <ncurses.h>
#include <unistd.h>

#include "base/age.h"
#include "cli/commands/cluster/menu_model.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster_directory.h"
#include "cluster/child.h"

namespace terrace::cli {

namespace {

constexpr int kRowsWidth = 30;
constexpr int kActionsWidth = 14;
constexpr int kLookMs = 50;
constexpr int kCtrlC = 3;
constexpr int kEscape = 27;

std::vector<StackState> stack_states(Context& context) {
  ClusterAccess access(context);
  std::vector<StackState> states;
  if (!context.check(access.read())) return states;
  (void)access.require_values();  // says what is wrong with them; states are read without
  for (const std::string& name : access.stacks().order()) {
    StackState one;
    one.name = name;
    one.was_created = !access.state(name).lineage.empty();
    one.is_readable = access.can_read(name);
    one.is_locked = access.lock_of(name).has_value();
    for (const auto& [address, resource] : access.state(name).resources) {
      if (address.mode == state::Mode::kManaged) one.objects += resource.instances.size();
    }
    states.push_back(std::move(one));
  }
  return states;
}

// The terminal as ncurses has it, from construction to destruction.
class Screen {
 public:
  Screen() {
    std::setlocale(LC_ALL, "");
    // What terrace says is UTF-8, and so is nearly every terminal.
    if (std::string_view(nl_langinfo(CODESET)) != "UTF-8") std::setlocale(LC_CTYPE, "C.UTF-8");
    initscr();
    raw();
    noecho();
    keypad(stdscr, TRUE);
    set_escdelay(25);
    curs_set(0);
    timeout(kLookMs);
  }
  ~Screen() { endwin(); }
  Screen(const Screen&) = delete;
  Screen& operator=(const Screen&) = delete;

  // Gives the terminal to `program` until that returns.
  template <typename Program>
  void lend(Program program) {
    def_prog_mode();
    endwin();
    program();
    reset_prog_mode();
    clearok(stdscr, TRUE);
  }

  void draw(const MenuModel& model, const std::string& cluster, const std::string& running) {
    erase();
    const int height = LINES;
    const int width = COLS;
    text(0, 0, width, fmt::format(" terrace: {} ", cluster), A_REVERSE);
    rows(model, height);
    actions(model, height);
    log(model, height, width);
    std::string state = running.empty() ? "" : " running: terrace " + running + " (Ctrl-C interrupts)";
    if (model.scrolled() > 0) state += fmt::format(" [{} below]", count_text(model.scrolled(), "line"));
    text(height - 2, 0, width, state, A_BOLD);
    text(height - 1, 0, width, " Arrows move  Enter run  r refresh  PgUp/Dn scroll  q quit", A_DIM);
    if (model.asks()) question(model, height, width);
    refresh();
  }

 private:
  // Cut at `width` columns.
  static void text(int y, int x, int width, const std::string& words, int attribute) {
    width = std::min(width, COLS - x);
    if (y < 0 || y >= LINES || width <= 0) return;
    attron(attribute);
    mvaddwstr(y, x, folded(words, width, false).front().c_str());
    attroff(attribute);
  }

  // The words in rows of at most `width` columns, broken between words where `at_spaces`: of some scripts a character
  // takes two, an accent none. What the terminal's locale lacks is a question mark.
  static std::vector<std::wstring> folded(const std::string& words, int width, bool at_spaces) {
    std::vector<std::wstring> rows(1);
    std::mbstate_t state{};
    int left = width;
    for (std::size_t at = 0; at < words.size();) {
      wchar_t character = L'?';
      std::size_t length = std::mbrtowc(&character, words.data() + at, words.size() - at, &state);
      if (length == 0 || length > words.size()) {
        state = std::mbstate_t{};
        character = L'?';
        length = 1;
        while (at + length < words.size() && (words[at + length] & 0xC0) == 0x80) ++length;
      }
      at += length;
      int columns = wcwidth(character);
      if (columns < 0) {
        character = L' ';
        columns = 1;
      }
      if (columns > left) {
        const std::size_t space = at_spaces ? rows.back().find_last_of(L' ') : std::wstring::npos;
        std::wstring next;
        // A word that is longer than most of the row is broken.
        if (space != std::wstring::npos && space > rows.back().size() / 3) {
          next = rows.back().substr(space + 1);
          rows.back().resize(space);
        }
        left = width - std::max(wcswidth(next.c_str(), next.size()), 0);
        rows.push_back(std::move(next));
      }
      left -= columns;
      rows.back() += character;
    }
    return rows;
  }

  // The newest rows of the log that fit.
  static void log(const MenuModel& model, int height, int width) {
    const int left = std::min(kRowsWidth + kActionsWidth, width);
    if (left == width) return;
    const std::size_t visible = static_cast<std::size_t>(std::max(height - 3, 1));
    std::vector<std::wstring> rows;
    for (const std::string& line : model.log_view(visible)) {
      for (std::wstring& row : folded(line, width - left, true)) rows.push_back(std::move(row));
    }
    const std::size_t first = rows.size() - std::min(rows.size(), visible);
    for (std::size_t i = first; i < rows.size(); ++i) mvaddwstr(1 + static_cast<int>(i - first), left, rows[i].c_str());
  }

  // Keeps the chosen line in sight.
  static int first_line(std::size_t chosen, int visible) { return std::max(0, static_cast<int>(chosen) - visible + 1); }

  void rows(const MenuModel& model, int height) {
    const int visible = std::max(height - 3, 1);
    const int first = first_line(model.row(), visible);
    for (int i = 0; i < visible && first + i < static_cast<int>(model.rows().size()); ++i) {
      const MenuRow& row = model.rows()[static_cast<std::size_t>(first + i)];
      const bool chosen = first + i == static_cast<int>(model.row());
      const int attribute = !chosen ? A_NORMAL : model.focus() == MenuModel::Focus::kRows ? A_REVERSE : A_BOLD;
      text(1 + i, 0, kRowsWidth, fmt::format(" {:<13} {:<14}", row.name, row.status), attribute);
    }
  }

  void actions(const MenuModel& model, int height) {
    if (model.rows().empty()) return;
    const auto& actions = model.rows()[model.row()].actions;
    const int visible = std::max(height - 3, 1);
    const int first = first_line(model.action(), visible);
    for (int i = 0; i < visible && first + i < static_cast<int>(actions.size()); ++i) {
      const bool chosen = first + i == static_cast<int>(model.action()) && model.focus() == MenuModel::Focus::kActions;
      text(1 + i, kRowsWidth, kActionsWidth, fmt::format(" {:<12}", actions[static_cast<std::size_t>(first + i)].label),
           chosen ? A_REVERSE : A_NORMAL);
    }
  }

  void question(const MenuModel& model, int height, int width) {
    std::string command = "terrace";
    for (const std::string& word : model.asked().arguments) command += " " + word;
    const std::string lines[] = {" " + command,
                                 fmt::format(" Enter \"{}\" to run it. Press Esc to cancel.", model.asked().confirm),
                                 " > " + model.answer() + "_"};
    int y = std::max(height / 2 - 2, 0);
    for (const std::string& line : lines) {
      text(y, 2, width - 4, fmt::format("{:<{}}", line, std::max(width - 4, 1)), A_REVERSE);
      ++y;
    }
  }
};

std::optional<MenuModel::Key> key_of(int code) {
  using Key = MenuModel::Key;
  switch (code) {
    case KEY_UP:
    case 'k':
      return Key::kUp;
    case KEY_DOWN:
    case 'j':
      return Key::kDown;
    case KEY_LEFT:
    case 'h':
      return Key::kLeft;
    case KEY_RIGHT:
    case 'l':
    case '\t':
      return Key::kRight;
    case KEY_PPAGE:
      return Key::kPageUp;
    case KEY_NPAGE:
      return Key::kPageDown;
    case KEY_END:
      return Key::kEnd;
    case '\n':
    case '\r':
    case KEY_ENTER:
      return Key::kEnter;
    default:
      return std::nullopt;
  }
}

// Keys that leave the answer to a question as it is.
bool key_scrolls(int code) {
  return code == KEY_PPAGE || code == KEY_NPAGE || code == KEY_END;
}

class Menu {
 public:
  Menu(Context& context, std::string cluster) : context_(context), cluster_(std::move(cluster)) {}

  int run() {
    look();
    model_.log("Select a command with the arrow keys and press Enter. Its output is shown here.");
    Screen screen;
    while (true) {
      screen.draw(model_, cluster_, running_);
      take_output();
      if (on_terminal_) screen.lend([this] { run_there(); });
      const int code = getch();
      if (code == ERR || code == KEY_RESIZE) continue;
      if (!handle(code)) return 0;
    }
  }

 private:
  // What is wrong with the cluster's files stands in the log; the rows stay as they were.
  void look() {
    TextTerminal kept;
    Context context{kept,          context_.environment, context_.clock, context_.files, context_.random,
                    context_.loop, context_.network,     context_.log};
    std::vector<StackState> states = stack_states(context);
    if (!states.empty()) model_.set_rows(menu_rows(states));
    std::istringstream lines(kept.text());
    for (std::string line; std::getline(lines, line);) model_.log(line);
  }

  // The chosen action, with the terminal for itself.
  void run_there() {
    context_.print("$ terrace " + running_ + "\n");
    const int code = cluster::run_on_terminal(std::exchange(on_terminal_, std::nullopt)->arguments);
    context_.print(fmt::format("\n(exit code {}) Press Enter to return to the menu. ", code));
    (void)context_.terminal.read_line();
    ended(code);
  }

  void ended(int code) {
    model_.log(code == 0 ? "(done)" : fmt::format("(exit code {})", code));
    running_.clear();
    look();
  }

  // False when the menu is over.
  bool handle(int code) {
    if (model_.asks() || (model_.hears() && !key_scrolls(code))) {
      answer(code);
      return true;
    }
    if (code == kCtrlC) {
      if (!child_.running()) return false;
      child_.interrupt();
      model_.log("Interrupted: waiting for running operations to finish.");
      return true;
    }
    if (code == 'q') {
      if (!child_.running()) return false;
      model_.log("A command is still running. Press Ctrl-C to interrupt it, then q to quit.");
      return true;
    }
    if (code == 'r' && !child_.running()) look();
    const std::optional<MenuModel::Key> key = key_of(code);
    if (key) start(model_.press(*key));
    return true;
  }

  void answer(int code) {
    const bool to_command = model_.hears();
    if (to_command && code == kCtrlC) {
      child_.interrupt();
    } else if (to_command && code == kEscape) {
      model_.hear("");
      child_.answer("");
    } else if (code == kEscape || code == kCtrlC) {
      model_.cancel();
    } else if (code == '\n' || code == '\r' || code == KEY_ENTER) {
      if (to_command)
        child_.answer(model_.reply());
      else
        start(model_.submit());
    } else if (code == KEY_BACKSPACE || code == 127 || code == '\b') {
      model_.erase();
    } else if (code >= ' ' && code < 127) {
      model_.type(static_cast<char>(code));
    }
  }

  void start(const std::optional<MenuAction>& action) {
    if (!action) return;
    if (child_.running()) {
      model_.log("Another command is still running. Wait for it, or press Ctrl-C to interrupt it.");
      return;
    }
    running_.clear();
    for (const std::string& word : action->arguments) running_ += (running_.empty() ? "" : " ") + word;
    model_.press(MenuModel::Key::kEnd);
    model_.log("");
    model_.log("$ terrace " + running_);
    if (action->on_terminal) {
      on_terminal_ = action;
      return;
    }
    if (child_.start(action->arguments)) return;
    model_.log("Cannot start the command. The machine may be out of memory or processes.");
    running_.clear();
  }

  void take_output() {
    if (!child_.running()) return;
    std::deque<std::string> lines;
    const std::optional<int> code = child_.read(lines, 0);
    for (std::string& line : lines) model_.log(std::move(line));
    model_.hear(child_.question(kValuePrompt));
    if (!code) return;
    ended(*code);
  }

  Context& context_;
  std::string cluster_;
  MenuModel model_;
  cluster::Child child_;
  std::optional<MenuAction> on_terminal_;  // chosen, and to be run at once
  std::string running_;
};

}  // namespace

int menu_command(Context& context, const Arguments& arguments) {
  Flags flags("menu",
              "Opens a full-screen menu with the cluster's stacks, the commands for each of them, and their output.");
  if (auto code = context.parse(flags, arguments)) return *code;
  if (!is_cluster_directory(context.files)) return context.fail(cluster::not_a_cluster());
  if (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO))
    return context.fail("The menu requires a terminal",
                        "Standard input and output must be a terminal. In scripts, use the other commands. To list "
                        "them, run \"terrace help all\".");
  if (!context.terminal.is_live())
    return context.fail(
        "The menu does not support this terminal",
        "According to TERM, it can't move its cursor. Use the other commands. To list them, run \"terrace help all\".");
  ClusterAccess access(context);
  if (!context.check(access.read()) || !context.check(access.require_values())) return 1;
  return Menu(context, access.values().name).run();
}

}  // namespace terrace::cli
