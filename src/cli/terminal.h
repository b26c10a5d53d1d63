// Where a command writes and what it asks: standard output, standard error and standard input as an effect. Commands
// and their renderers use it; main makes the one of the process.
#pragma once

#include <cstdio>
#include <optional>
#include <string>
#include <string_view>

namespace terrace::cli {

class Terminal {
 public:
  virtual ~Terminal() = default;

  // Standard output, shown at once.
  virtual void print(std::string_view text) = 0;
  // The same for one of many lines: it may wait for the next print() or flush(). True when it is the first that waits.
  virtual bool print_buffered(std::string_view text) {
    print(text);
    return false;
  }
  virtual void flush() {}
  // Standard error, shown at once and after everything printed before.
  virtual void print_error(std::string_view text) = 0;
  // One line without its line break; nullopt when the input has ended or a signal arrived.
  virtual std::optional<std::string> read_line() = 0;
  // Asks on standard error, and reads one line without an echo where the input is a terminal; nullopt on Ctrl-C, too.
  // The echo is off before the question stands there: what is typed at once shows nowhere.
  virtual std::optional<std::string> read_secret(std::string_view question) = 0;
  // Everything up to the end of the input.
  virtual std::string read_all() = 0;
  virtual bool input_is_terminal() const = 0;
  // The line at the foot of the screen: it stays below what is printed, until it is set to nothing. There is none where
  // !is_live().
  virtual void set_footer(const std::string&) {}

  // Whether text may carry colour.
  bool color() const { return color_; }
  void set_color(bool color) { color_ = color; }
  // Whether standard output is for the command's result alone. Warnings then go to standard error.
  bool is_for_result() const { return is_for_result_; }
  void set_for_result(bool is_for_result) { is_for_result_ = is_for_result; }
  // Whether a line may be drawn over: the output is a terminal that knows how.
  bool is_live() const { return live_; }
  // Columns: the window's, or 78 where there is none.
  int width() const { return width_; }
  // How often something was printed.
  std::size_t outputs() const { return outputs_; }

 protected:
  std::size_t outputs_ = 0;
  bool color_ = false;
  bool is_for_result_ = false;
  bool live_ = false;
  int width_ = 78;
};

// The process's own three streams. Colour is on when both outputs are a terminal that knows it (TERM is not "dumb") and
// NO_COLOR is empty.
class SystemTerminal final : public Terminal {
 public:
  SystemTerminal();
  void print(std::string_view text) override;
  bool print_buffered(std::string_view text) override;
  void flush() override;
  void print_error(std::string_view text) override;
  std::optional<std::string> read_line() override;
  std::optional<std::string> read_secret(std::string_view question) override;
  std::string read_all() override;
  bool input_is_terminal() const override;
  void set_footer(const std::string& line) override;

 private:
  void write(std::FILE* stream, std::string_view text);
  void hide_footer();

  std::string footer_;
  bool footer_is_shown_ = false;
  bool has_buffered_ = false;
  std::string pending_;  // read but not yet given out
  bool ended_ = false;
};

// Keeps what is printed: for what is read by the program itself. Nobody answers questions there.
class TextTerminal final : public Terminal {
 public:
  void print(std::string_view text) override { text_ += text; }
  void print_error(std::string_view text) override { text_ += text; }
  std::optional<std::string> read_line() override { return std::nullopt; }
  std::optional<std::string> read_secret(std::string_view) override { return std::nullopt; }
  std::string read_all() override { return ""; }
  bool input_is_terminal() const override { return false; }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

// `text` without a way to steer the terminal: control characters other than line breaks and tabs are written as
// escapes,
// "\u001b". For what others wrote: names of machines, reasons of locks, messages of services.
std::string visible(std::string_view text);

// `text` with its colour tags ([bold], [red], [green], [yellow], [cyan], [dark_gray], [light_gray], [underline],
// [reset]) made into terminal sequences and a reset at the end; without colour the tags vanish. Only for literals: what
// users wrote is put in afterwards.
std::string colorize(std::string_view text, bool color);

}  // namespace terrace::cli
