// Collects the warnings and notes of a project. Each cause gets one, however many services or mounts have it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace terrace::compose {

// In the order in which they are printed.
enum class Weight : uint8_t {
  kBreaks,       // the project is likely to fail, to be unreachable, or to lose data
  kExposes,      // a private file or a node is at risk
  kDiffers,      // from Compose, in a way that some programs notice
  kAdvice,       // it is no worse than under Compose
  kNote,         // it asks for no action
  kTranslation,  // what has become of a path or a build
};

// The text is a constant, so it can't differ from service to service. It is filled in from all occurrences:
//   {who}, {what}, {also}   lists, without repeats
//   {where}                 the lines in the Compose files
//   {has|have}              agrees with {who}, and {what:is|are} with {what}
//   [a clause]              is repeated for those whose {what} or {also} differs
struct Cause {
  consteval Cause(Weight its_weight, const char* its_text) : weight(its_weight), text(its_text) {}
  Weight weight;
  std::string_view text;
};

struct Occurrence {
  std::string who;  // usually a service
  std::vector<std::string> what = {};
  std::string where = {};  // from Places::of()
  std::vector<std::string> also = {};
};

struct Warning {
  Weight weight;
  std::string text;  // whole sentences
};

class Warnings {
 public:
  void add(Cause cause, Occurrence occurrence);
  // For a cause that a project can have only once.
  void add_whole(Weight weight, std::string sentence);
  void merge(const Warnings& other);

  // Returns them by weight, and then in the order of their first occurrence.
  std::vector<Warning> list() const;
  std::vector<std::string> texts() const;

 private:
  struct Entry {
    Weight weight;
    std::string text;
    std::vector<Occurrence> occurrences = {};  // empty if the text is whole
  };
  Entry& entry_of(Weight weight, std::string text);

  std::vector<Entry> entries_;
  std::map<std::string, size_t> indexes_;  // by text
};

}  // namespace terrace::compose
