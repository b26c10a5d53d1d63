#include "base/ordered_reader.h"

#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

namespace terrace {

namespace {

using Ordered = nlohmann::ordered_json;

// Keeps values and names on two stacks until their array or object ends and its size is known.
class OrderedBuilder {
 public:
  bool null() { return add(nullptr); }
  bool boolean(bool value) { return add(value); }
  bool number_integer(int64_t value) { return add(value); }
  bool number_unsigned(uint64_t value) { return add(value); }
  bool number_float(double value, const std::string&) { return add(value); }
  bool string(const std::string& value) { return add(value); }
  static bool binary(const Ordered::binary_t&) { return false; }
  static bool parse_error(std::size_t, const std::string&, const Ordered::exception&) { return false; }

  bool key(const std::string& name) {
    names_.push_back(name);
    return true;
  }

  bool start_object(std::size_t) { return start(); }
  bool start_array(std::size_t) { return start(); }

  bool end_array() {
    Ordered::array_t elements;
    elements.reserve(values_.size() - starts_.back());
    for (std::size_t at = starts_.back(); at < values_.size(); ++at) elements.push_back(std::move(values_[at]));
    return end(std::move(elements));
  }

  bool end_object() {
    const std::size_t count = values_.size() - starts_.back();
    const std::size_t first_name = names_.size() - count;
    Ordered::object_t members;
    members.reserve(count);
    std::unordered_map<std::string_view, Ordered*> seen;
    for (std::size_t at = 0; at < count; ++at) {
      const std::string& name = names_[first_name + at];
      Ordered& value = values_[starts_.back() + at];
      if (count <= kFewMembers) {
        members[name] = std::move(value);
        continue;
      }
      Ordered*& place = seen[name];
      if (place == nullptr) place = &members.emplace_back(name, nullptr).second;
      *place = std::move(value);
    }
    names_.resize(first_name);
    return end(std::move(members));
  }

  Ordered take() { return std::move(values_.back()); }

 private:
  static constexpr std::size_t kFewMembers = 16;  // up to here, searching beats hashing

  bool add(Ordered value) {
    values_.push_back(std::move(value));
    return true;
  }

  bool start() {
    starts_.push_back(values_.size());
    return true;
  }

  bool end(Ordered whole) {
    values_.resize(starts_.back());
    starts_.pop_back();
    return add(std::move(whole));
  }

  std::vector<Ordered> values_;
  std::vector<std::string> names_;
  std::vector<std::size_t> starts_;
};

}  // namespace

Ordered read_ordered_json(std::string_view text) {
  OrderedBuilder builder;
  return Ordered::sax_parse(text.begin(), text.end(), &builder) ? builder.take() : Ordered(Ordered::value_t::discarded);
}

}  // namespace terrace
