#include "compose/warnings.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include "base/encoding.h"
#include "base/text.h"

namespace terrace::compose {

namespace {

// Keeps the order of the words, and drops repeats.
class WordList {
 public:
  void add(const std::vector<std::string>& more) {
    for (const std::string& each : more) {
      if (seen_.insert(each).second) words_.push_back(each);
    }
  }
  const std::vector<std::string>& words() const { return words_; }

 private:
  std::vector<std::string> words_;
  std::set<std::string> seen_;
};

// Some occurrences of one cause.
struct Mentions {
  WordList who, what, also;
  std::map<std::string, std::set<int>> lines;  // by file

  void add(const Occurrence& each) {
    static const RE2 kPlace(R"((?s) \((.*):(\d+)\))", RE2::Latin1);
    who.add({each.who});
    what.add(each.what);
    also.add(each.also);
    std::string file;
    if (int line = 0; RE2::FullMatch(each.where, kPlace, &file, &line)) lines[file].insert(line);
  }
};

// Returns "a, b and c".
std::string listed_with_and(std::vector<std::string> words) {
  const std::string last = std::move(words.back());
  words.pop_back();
  return words.empty() ? last : joined(words) + " and " + last;
}

// Returns " (compose.yaml:3, 12; other.yaml:5)".
std::string lines_of(const Mentions& mentions) {
  std::vector<std::string> files;
  for (const auto& [file, lines] : mentions.lines) files.push_back(fmt::format("{}:{}", file, fmt::join(lines, ", ")));
  return files.empty() ? "" : fmt::format(" ({})", joined(files, "; "));
}

// Whole sentences need no comma.
std::string listed_with_commas(const std::vector<std::string>& words) {
  return joined(words,
                !words.empty() && words[0].ends_with('.') && words[0].find(' ') != std::string::npos ? " " : ", ");
}

std::string value_of_blank(const std::string& blank, const Mentions& mentions) {
  constexpr std::string_view kOfWhat = "what:";
  if (blank == "who") return listed_with_and(mentions.who.words());
  if (blank == "what") return joined(mentions.what.words());
  if (blank == "also") return listed_with_commas(mentions.also.words());
  if (blank == "where") return lines_of(mentions);
  const bool is_of_what = blank.starts_with(kOfWhat);
  const std::vector<std::string> forms = split(blank.substr(is_of_what ? kOfWhat.size() : 0), '|');
  return (is_of_what ? mentions.what : mentions.who).words().size() > 1 ? forms.back() : forms.front();
}

std::string filled_in(const std::string& text, const Mentions& mentions) {
  static const RE2 kBlank(R"(([^{]*)\{([^}]*)\})");
  std::string result;
  re2::StringPiece rest(text);
  for (std::string before, blank; RE2::Consume(&rest, kBlank, &before, &blank);)
    result += before + value_of_blank(blank, mentions);
  return result + std::string(rest);
}

// Those who have the same to tell share a clause.
std::string clauses_of(const std::string& clause, const std::vector<Occurrence>& occurrences) {
  std::map<std::string, Mentions> own;  // by who
  for (const Occurrence& each : occurrences) own[each.who].add(each);
  std::map<std::pair<std::vector<std::string>, std::vector<std::string>>, size_t> indexes;
  std::map<std::string, size_t> index_of;  // by who
  for (const auto& [who, mentions] : own)
    index_of[who] = indexes.try_emplace({mentions.what.words(), mentions.also.words()}, indexes.size()).first->second;
  std::vector<Mentions> groups(indexes.size());
  for (const Occurrence& each : occurrences) groups[index_of.at(each.who)].add(each);
  std::vector<std::string> clauses;
  for (const Mentions& each : groups) clauses.push_back(filled_in(clause, each));
  return joined(clauses, "; ");
}

std::string sentences_of(const std::string& text, const std::vector<Occurrence>& occurrences) {
  static const RE2 kClause(R"((.*)\[(.*)\](.*))");
  Mentions all;
  for (const Occurrence& each : occurrences) all.add(each);
  std::string before, clause, after;
  if (!RE2::FullMatch(text, kClause, &before, &clause, &after)) return filled_in(text, all);
  return filled_in(before, all) + clauses_of(clause, occurrences) + filled_in(after, all);
}

}  // namespace

Warnings::Entry& Warnings::entry_of(Weight weight, std::string text) {
  const auto [index, is_new] = indexes_.try_emplace(text, entries_.size());
  if (is_new) entries_.push_back({weight, std::move(text)});
  return entries_[index->second];
}

void Warnings::add(Cause cause, Occurrence occurrence) {
  entry_of(cause.weight, std::string(cause.text)).occurrences.push_back(std::move(occurrence));
}

void Warnings::add_whole(Weight weight, std::string sentence) {
  entry_of(weight, std::move(sentence));
}

void Warnings::merge(const Warnings& other) {
  for (const Entry& each : other.entries_) {
    std::vector<Occurrence>& own = entry_of(each.weight, each.text).occurrences;
    own.insert(own.end(), each.occurrences.begin(), each.occurrences.end());
  }
}

std::vector<Warning> Warnings::list() const {
  std::vector<Warning> warnings;
  for (const auto& [weight, text, occurrences] : entries_)
    warnings.push_back({weight, to_utf8(occurrences.empty() ? text : sentences_of(text, occurrences))});
  std::ranges::stable_sort(warnings, {}, &Warning::weight);
  return warnings;
}

std::vector<std::string> Warnings::texts() const {
  std::vector<std::string> texts;
  for (Warning& each : list()) texts.push_back(std::move(each.text));
  return texts;
}

}  // namespace terrace::compose
