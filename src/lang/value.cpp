#include "lang/value.h"

#include <algorithm>
#include <cassert>

#include <unicode/normalizer2.h>
#include <unicode/unistr.h>

#include "diag/utf8.h"
#include "lang/path.h"

namespace terrace::lang {

namespace {

// Most memory of a large plan is values, so each kind has room for its own content alone. A value's type and state say
// what it holds: a string's text, a Number, the Refinement of an unknown, or elements.
template <typename T>
struct Holder : Content {
  explicit Holder(T given) : held(std::move(given)) {}
  T held;
};
using Elements = std::vector<Value>;
using Keys = std::vector<std::string>;

// Records what the elements contain, so that no function call has to search a large argument.
template <>
struct Holder<Elements> : Content {
  explicit Holder(Elements given) : held(std::move(given)) {
    for (const Value& element : held) {
      marks = marks | element.marks_deep();
      is_wholly_known = is_wholly_known && element.is_wholly_known();
    }
  }
  Marks marks = Marks::kNone;
  bool is_wholly_known = true;
  Elements held;
};

struct MapHolder final : Holder<Elements> {
  MapHolder(Elements elements, Keys sorted) : Holder(std::move(elements)), keys(std::move(sorted)) {}
  Keys keys;
};

template <typename T>
Shared hold(T content) {
  return Shared::make<Holder<T>>(std::move(content));
}
template <typename T>
const T& held(const Shared& data) {
  return data.as<Holder<T>>().held;
}
const Keys& held_keys(const Shared& data) {
  return data.as<MapHolder>().keys;
}

// The type of an object with these values, whose names `name_at` gives.
template <typename NameAt>
Type type_of_attributes(const Elements& attributes, const NameAt& name_at) {
  std::vector<Type::AttributeView> views(attributes.size());
  for (std::size_t i = 0; i < views.size(); ++i) views[i] = {name_at(i), &attributes[i].type()};
  return Type::sorted_object(views);
}

void sort_members(std::vector<Value::Member>& members) {
  const auto by_name = [](const Value::Member& a, const Value::Member& b) { return a.first < b.first; };
  if (!std::is_sorted(members.begin(), members.end(), by_name))
    std::stable_sort(members.begin(), members.end(), by_name);
}

bool is_ascii(std::string_view text) {
  unsigned char bits = 0;
  for (const char c : text) bits |= static_cast<unsigned char>(c);
  return bits < 0x80;
}

// Bytes that order the elements of a set of compound values.
void append_order_key(const Value& value, std::string& key) {
  if (!value.is_known()) {
    key += '?';
    return;
  }
  if (value.is_null()) {
    key += '~';
    return;
  }
  const Type& type = value.type();
  switch (type.kind()) {
    case TypeKind::kString:
      key += '"' + value.as_string() + '"';
      return;
    case TypeKind::kNumber:
      key += value.as_number().text();
      return;
    case TypeKind::kBool:
      key += value.as_bool() ? 'T' : 'F';
      return;
    case TypeKind::kMap:
      key += '{';
      for (std::size_t i = 0; i < value.length(); ++i) {
        key += '"' + value.keys()[i] + "\":";
        append_order_key(value.elements()[i], key);
        key += ';';
      }
      key += '}';
      return;
    case TypeKind::kObject:
      key += '<';
      for (const Value& element : value.elements()) {
        append_order_key(element, key);
        key += ';';
      }
      key += '>';
      return;
    default:
      key += '[';
      for (const Value& element : value.elements()) {
        append_order_key(element, key);
        key += ';';
      }
      key += ']';
  }
}

// Of two values of which one at least is not known: does what is known of them tell them apart?
bool surely_differ(const Value& a, const Value& b) {
  if (!(a.type().kind() == b.type().kind())) return false;
  const Refinement& left = a.refinement();
  const Refinement& right = b.refinement();
  switch (a.type().kind()) {
    case TypeKind::kString: {
      const std::string& one = a.is_known() ? a.as_string() : left.prefix;
      const std::string& other = b.is_known() ? b.as_string() : right.prefix;
      const std::size_t common = std::min(one.size(), other.size());
      // A text that is known ends where it ends.
      if ((a.is_known() && one.size() < other.size()) || (b.is_known() && other.size() < one.size())) return true;
      return one.compare(0, common, other, 0, common) != 0;
    }
    case TypeKind::kNumber: {
      auto below = [](const Value& x, const Value& y) {
        std::optional<Number> high = x.is_known() ? x.as_number() : x.refinement().highest;
        std::optional<Number> low = y.is_known() ? y.as_number() : y.refinement().lowest;
        return high && low && *high < *low;
      };
      return below(a, b) || below(b, a);
    }
    case TypeKind::kList:
    case TypeKind::kMap: {
      auto shorter = [](const Value& x, const Value& y) {
        std::optional<int64_t> most =
            x.is_known() ? std::optional<int64_t>(static_cast<int64_t>(x.length())) : x.refinement().max_length;
        int64_t least = y.is_known() ? static_cast<int64_t>(y.length()) : y.refinement().min_length;
        return most && *most < least;
      };
      return shorter(a, b) || shorter(b, a);
    }
    default:
      return false;
  }
}

void combine(std::size_t& seed, std::size_t more) {
  seed ^= more + 0x9e3779b97f4a7c15ULL + (seed << 6) + (seed >> 2);
}

}  // namespace

std::string normalize_nfc(std::string text) {
  if (is_ascii(text)) return text;
  if (find_bad_utf8(text) != std::string::npos) text = as_utf8(text);
  UErrorCode status = U_ZERO_ERROR;
  const icu::Normalizer2* nfc = icu::Normalizer2::getNFCInstance(status);
  if (U_FAILURE(status)) return text;
  icu::UnicodeString from = icu::UnicodeString::fromUTF8(text);
  if (nfc->isNormalized(from, status) && U_SUCCESS(status)) return text;
  icu::UnicodeString to = nfc->normalize(from, status);
  std::string result;
  if (U_SUCCESS(status)) to.toUTF8String(result);
  return result;
}

Value Value::known(Type type, Shared data) {
  Value value;
  value.type_ = std::move(type);
  value.data_ = std::move(data);
  value.state_ = State::kKnown;
  return value;
}

Value Value::null(Type type) {
  Value value;
  value.type_ = std::move(type);
  return value;
}

Value Value::unknown(Type type) {
  Value value;
  value.type_ = std::move(type);
  value.state_ = State::kUnknown;
  return value;
}

Value Value::unknown(Type type, Refinement refinement) {
  Value value = unknown(std::move(type));
  static const Shared kNotNull = hold(Refinement{true, "", {}, {}, 0, {}});
  const bool is_common = refinement.not_null && refinement.prefix.empty() && !refinement.lowest &&
                         !refinement.highest && refinement.min_length == 0 && !refinement.max_length;
  value.data_ = is_common ? kNotNull : hold(std::move(refinement));
  return value;
}

Value Value::string(std::string text) {
  if (!is_ascii(text)) text = normalize_nfc(std::move(text));
  return known(Type::string(), Shared::make<Holder<std::string>>(std::move(text)));
}

Value Value::number(Number number) {
  return known(Type::number(), hold(std::move(number)));
}

Value Value::boolean(bool value) {
  Value result = known(Type::boolean(), {});
  result.bool_ = value;
  return result;
}

Value Value::list(Type element, std::vector<Value> elements) {
  return known(Type::list(std::move(element)), hold(std::move(elements)));
}

Value Value::tuple(std::vector<Value> elements) {
  std::vector<Type> types;
  types.reserve(elements.size());
  for (const Value& element : elements) types.push_back(element.type());
  return known(Type::tuple(std::move(types)), hold(std::move(elements)));
}

Value Value::set(Type element, std::vector<Value> elements) {
  Marks marks = Marks::kNone;
  for (Value& each : elements) {
    Marks inside = each.marks_deep();
    if (any(inside)) {
      marks = marks | inside;
      each = each.without_marks_deep();
    }
  }
  std::stable_sort(elements.begin(), elements.end(),
                   [](const Value& a, const Value& b) { return compare_for_set(a, b) < 0; });
  // Unknown elements may turn out to be equal or not: they all stay.
  elements.erase(
      std::unique(elements.begin(), elements.end(),
                  [](const Value& a, const Value& b) { return a.is_wholly_known() && compare_for_set(a, b) == 0; }),
      elements.end());
  return known(Type::set(std::move(element)), hold(std::move(elements))).with_marks(marks);
}

Value Value::map(Type element, std::vector<Member> members) {
  sort_members(members);
  Keys keys;
  Elements elements;
  keys.reserve(members.size());
  elements.reserve(members.size());
  for (Member& member : members) {
    if (!keys.empty() && keys.back() == member.first) {
      elements.back() = std::move(member.second);
      continue;
    }
    keys.push_back(std::move(member.first));
    elements.push_back(std::move(member.second));
  }
  return known(Type::map(std::move(element)), Shared::make<MapHolder>(std::move(elements), std::move(keys)));
}

Value Value::object(std::vector<Member> members) {
  sort_members(members);
  std::vector<std::string_view> names;
  Elements elements;
  names.reserve(members.size());
  elements.reserve(members.size());
  for (Member& member : members) {
    if (!names.empty() && names.back() == member.first) {
      elements.back() = std::move(member.second);
      continue;
    }
    names.push_back(member.first);
    elements.push_back(std::move(member.second));
  }
  return named(names, std::move(elements));
}

Value Value::named(std::span<const std::string_view> names, std::vector<Value> attributes) {
  assert(names.size() == attributes.size());
  Type type = type_of_attributes(attributes, [names](std::size_t i) { return names[i]; });
  return known(std::move(type), hold(std::move(attributes)));
}

Value Value::object_like(const Type& type, std::vector<Value> attributes) {
  if (!type.has_dynamic()) return object(type, std::move(attributes));
  const std::vector<Type::Attribute>& declared = type.attributes();
  Type own = type_of_attributes(attributes, [&](std::size_t i) { return std::string_view(declared[i].name); });
  return object(std::move(own), std::move(attributes));
}

Value Value::object(Type type, std::vector<Value> attributes) {
  assert(type.is_object() && type.attributes().size() == attributes.size());
  return known(std::move(type), hold(std::move(attributes)));
}

const Refinement& Value::refinement() const {
  static const Refinement kNothing;
  return data_ && state_ == State::kUnknown ? held<Refinement>(data_) : kNothing;
}

bool Value::is_wholly_known() const {
  if (!is_known()) return false;
  if (!has_content() || type_.is_primitive()) return true;
  return data_.as<Holder<Elements>>().is_wholly_known;
}

Value Value::with_marks(Marks marks) const {
  Value value = *this;
  value.marks_ = value.marks_ | marks;
  return value;
}

Value Value::without_marks() const {
  Value value = *this;
  value.marks_ = Marks::kNone;
  return value;
}

Marks Value::marks_deep() const {
  return has_content() && !type_.is_primitive() ? marks_ | data_.as<Holder<Elements>>().marks : marks_;
}

Value Value::without_marks_deep() const {
  if (!any(marks_deep())) return *this;
  Value value = without_marks();
  if (has_content() && !type_.is_primitive()) {
    Elements plain = held<Elements>(data_);
    for (Value& element : plain) element = element.without_marks_deep();
    value.data_ = type_.kind() == TypeKind::kMap ? Shared::make<MapHolder>(std::move(plain), held_keys(data_))
                                                 : hold(std::move(plain));
  }
  return value;
}

const std::string& Value::as_string() const {
  assert(has_content() && type_.kind() == TypeKind::kString);
  return held<std::string>(data_);
}

const Number& Value::as_number() const {
  assert(has_content() && type_.kind() == TypeKind::kNumber);
  return held<Number>(data_);
}

std::span<const Value> Value::elements() const {
  assert(has_content());
  if (type_.is_primitive()) return {};
  return held<Elements>(data_);
}

std::span<const std::string> Value::keys() const {
  assert(has_content() && type_.kind() == TypeKind::kMap);
  return held_keys(data_);
}

const Value* Value::find_key(std::string_view key) const {
  std::span<const std::string> all = keys();
  auto found = std::lower_bound(all.begin(), all.end(), key);
  return found != all.end() && *found == key ? &elements()[static_cast<std::size_t>(found - all.begin())] : nullptr;
}

const Value* Value::find_attribute(std::string_view name) const {
  assert(has_content() && type_.is_object());
  int index = type_.attribute_index(name);
  return index < 0 ? nullptr : &elements()[static_cast<std::size_t>(index)];
}

const Value& Value::attribute(std::string_view name) const {
  const Value* found = find_attribute(name);
  assert(found != nullptr);
  return *found;
}

bool Value::set_has(const Value& element) const {
  return std::binary_search(elements().begin(), elements().end(), element,
                            [](const Value& a, const Value& b) { return compare_for_set(a, b) < 0; });
}

Value Value::with_attribute(std::string_view name, Value value) const {
  int index = type_.attribute_index(name);
  assert(index >= 0);
  auto at = static_cast<std::size_t>(index);
  Elements changed = held<Elements>(data_);
  Value result = *this;
  if (!(type_.attributes()[at].type == value.type())) {
    std::vector<Type::Attribute> attributes = type_.attributes();
    attributes[at].type = value.type();
    result.type_ = Type::object(std::move(attributes));
  }
  changed[at] = std::move(value);
  result.data_ = hold(std::move(changed));
  return result;
}

bool Value::identical(const Value& other) const {
  if (state_ != other.state_ || marks_ != other.marks_ || !(type_ == other.type_)) return false;
  if (state_ != State::kKnown) return true;
  if (type_.kind() == TypeKind::kBool) return bool_ == other.bool_;
  if (data_ == other.data_) return true;
  if (type_.kind() == TypeKind::kString) return held<std::string>(data_) == held<std::string>(other.data_);
  if (type_.kind() == TypeKind::kNumber) return held<Number>(data_) == held<Number>(other.data_);
  return (type_.kind() != TypeKind::kMap || held_keys(data_) == held_keys(other.data_)) &&
         std::ranges::equal(elements(), other.elements(), &Value::identical);
}

bool Value::is_copy_of(const Value& other) const {
  return (data_ == other.data_ || (has_content() && type_.is_primitive())) && identical(other);
}

Value Value::equals(const Value& other) const {
  Marks marks = marks_deep() | other.marks_deep();
  auto answer = [&](bool equal) { return boolean(equal).with_marks(marks); };
  auto open = [&] {
    Refinement refinement;
    refinement.not_null = true;
    return unknown(Type::boolean(), refinement).with_marks(marks);
  };
  if (is_null() && other.is_null()) return answer(true);
  if (is_null() || other.is_null()) {
    const Value& rest = is_null() ? other : *this;
    if (rest.is_known() || rest.is_refined_not_null()) return answer(false);
    return open();
  }
  if (!type_.has_dynamic() && !other.type_.has_dynamic() && !(type_ == other.type_)) return answer(false);
  if (!is_known() || !other.is_known()) return surely_differ(*this, other) ? answer(false) : open();
  if (!(type_.kind() == other.type_.kind())) return answer(false);
  switch (type_.kind()) {
    case TypeKind::kBool:
      return answer(bool_ == other.bool_);
    case TypeKind::kString:
      return answer(held<std::string>(data_) == held<std::string>(other.data_));
    case TypeKind::kNumber:
      return answer(held<Number>(data_) == held<Number>(other.data_));
    default:
      break;
  }
  if (type_.kind() == TypeKind::kSet && (!is_wholly_known() || !other.is_wholly_known())) return open();
  if (length() != other.length()) return answer(false);
  if (type_.kind() == TypeKind::kMap && held_keys(data_) != held_keys(other.data_)) return answer(false);
  bool all_known = true;
  for (std::size_t i = 0; i < length(); ++i) {
    Value each = elements()[i].equals(other.elements()[i]);
    if (!each.is_known()) {
      all_known = false;
    } else if (!each.as_bool()) {
      return answer(false);
    }
  }
  return all_known ? answer(true) : open();
}

std::size_t Value::hash() const {
  std::size_t seed = static_cast<std::size_t>(type_.kind()) * 4 + static_cast<std::size_t>(state_);
  if (state_ != State::kKnown) return seed;
  switch (type_.kind()) {
    case TypeKind::kBool:
      combine(seed, bool_ ? 1 : 2);
      break;
    case TypeKind::kString:
      combine(seed, std::hash<std::string>()(held<std::string>(data_)));
      break;
    case TypeKind::kNumber:
      combine(seed, held<Number>(data_).hash());
      break;
    default:
      for (const std::string& key : type_.kind() == TypeKind::kMap ? keys() : std::span<const std::string>())
        combine(seed, std::hash<std::string>()(key));
      for (const Value& element : elements()) combine(seed, element.hash());
  }
  return seed;
}

int compare_for_set(const Value& a, const Value& b) {
  // Nulls and unknowns stand last.
  auto rank = [](const Value& v) { return v.has_content() ? 0 : v.is_null() ? 1 : 2; };
  if (rank(a) != rank(b)) return rank(a) - rank(b);
  if (rank(a) != 0) return 0;
  if (a.type_.kind() == b.type_.kind()) {
    switch (a.type_.kind()) {
      case TypeKind::kString:
        return held<std::string>(a.data_).compare(held<std::string>(b.data_));
      case TypeKind::kNumber: {
        std::strong_ordering order = held<Number>(a.data_) <=> held<Number>(b.data_);
        return order < 0 ? -1 : order > 0 ? 1 : 0;
      }
      case TypeKind::kBool:
        return static_cast<int>(a.bool_) - static_cast<int>(b.bool_);
      default:
        break;
    }
  }
  std::string left, right;
  append_order_key(a, left);
  append_order_key(b, right);
  return left.compare(right);
}

}  // namespace terrace::lang
