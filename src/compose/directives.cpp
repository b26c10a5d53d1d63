#include "compose/directives.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fnmatch.h>
#include <re2/re2.h>

#include "base/text.h"

namespace terrace::compose {

namespace {

constexpr size_t kMaxWordsShown = 6;

class DirectiveReader {
 public:
  DirectiveReader(const ProxyFiles& files, Dialect dialect, Budget& budget)
      : files_(files), is_nginx_(dialect == Dialect::kNginx), budget_(budget) {}

  // Only the first pass tells which files others include.
  std::vector<Directive> read_all() {
    for (const auto& file : files_) read(file, kTopBlock);
    if (included_.empty()) return std::move(all_);
    all_.resize(1);
    for (const auto& file : files_) {
      if (!included_.contains(file.first)) read(file, kTopBlock);
    }
    return std::move(all_);
  }

 private:
  void read(const ProxyFiles::value_type& file, size_t outer) {
    static const RE2 kOfNginx(R"((#[^\n]*|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[;{}]|(?:\$\{\w+\}|[^\s;{}])+))",
                              RE2::Latin1);
    static const RE2 kOfCaddy(R"((?:\\\r?\n[ \t]*)?(#[^\n]*|\n|"(?:[^"\\]|\\.)*"|`[^`]*`|\S+))", RE2::Latin1);
    budget_.spend(file.second.size() + Budget::kValueBytes);
    open_.insert(file.first);
    std::vector<size_t> blocks = {outer};
    std::vector<std::string> words;
    std::string word;
    for (re2::StringPiece rest(file.second.data(), file.second.size());
         RE2::FindAndConsume(&rest, is_nginx_ ? kOfNginx : kOfCaddy, &word);) {
      if (word.starts_with('#')) continue;
      if (word != (is_nginx_ ? ";" : "\n") && word != "{" && word != "}") {
        const bool is_quoted = word.size() > 1 && (word[0] == '"' || word[0] == '\'') && word.back() == word[0];
        words.push_back(is_quoted ? word.substr(1, word.size() - 2) : word);
        continue;
      }
      if (word == "{" && words.empty()) words.emplace_back();
      if (!words.empty()) add({std::exchange(words, {}), blocks.back(), &file.first});
      if (word == "{") blocks.push_back(is_nginx_ && all_.back().name() == "http" ? kTopBlock : all_.size() - 1);
      if (word == "}" && blocks.size() > 1) blocks.pop_back();
    }
    if (!words.empty()) add({std::move(words), blocks.back(), &file.first});
    open_.erase(file.first);
  }

  void add(const Directive& directive) {
    all_.push_back(directive);
    if (!is_nginx_ || directive.name() != "include") return;
    const std::string path = directive.argument(1), pattern = path.starts_with('/') ? path : "*/" + path;
    budget_.spend(files_.size());
    for (const auto& file : files_) {
      if (open_.contains(file.first) || ::fnmatch(pattern.c_str(), file.first.c_str(), 0) != 0) continue;
      included_.insert(file.first);
      read(file, directive.block);
    }
  }

  const ProxyFiles& files_;
  const bool is_nginx_;
  Budget& budget_;
  std::vector<Directive> all_ = {{{""}}};
  std::set<std::string> open_;  // the files that are being read
  std::set<std::string> included_;
};

}  // namespace

OpenRule Directive::as_open_rule() const {
  const auto shown = static_cast<ptrdiff_t>(std::min(words.size(), kMaxWordsShown));
  return {joined({words.begin(), words.begin() + shown}, " "), *file};
}

std::vector<Directive> read_directives(const ProxyFiles& files, Dialect dialect, Budget& budget) {
  return DirectiveReader(files, dialect, budget).read_all();
}

}  // namespace terrace::compose
