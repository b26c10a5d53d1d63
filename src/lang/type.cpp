#include "lang/type.h"

#include <algorithm>
#include <array>
#include <cassert>

namespace terrace::lang {

struct Type::Node final : Content {
  Node(Type of, std::vector<Attribute> named, std::vector<Type> listed, bool is_dynamic_inside)
      : element(std::move(of)),
        attributes(std::move(named)),
        elements(std::move(listed)),
        has_dynamic(is_dynamic_inside),
        depth(element.depth() + 1) {
    for (const Attribute& each : attributes) depth = std::max(depth, each.type.depth() + 1);
    for (const Type& each : elements) depth = std::max(depth, each.depth() + 1);
  }
  Type element;
  std::vector<Attribute> attributes;
  std::vector<Type> elements;
  bool has_dynamic;
  int depth;
};

namespace {

const Type& type_of(const Type::Attribute& attribute) {
  return attribute.type;
}
const Type& type_of(const Type::AttributeView& attribute) {
  return *attribute.type;
}

// The objects of one resource all have the same few types, so recent ones are kept to be shared.
constexpr int kRecentBits = 10;
std::array<Type, 1 << kRecentBits>& recent_objects() {
  static std::array<Type, 1 << kRecentBits> recent;
  return recent;
}

// The place among them of a type with these attributes. Another may be there.
template <typename Attributes>
Type& recent_object(const Attributes& attributes) {
  constexpr uint64_t kOdd = 0x9e3779b97f4a7c15;
  uint64_t hash = 0;
  for (const auto& each : attributes)
    hash = (hash + each.name.size() * 16 + static_cast<uint64_t>(type_of(each).kind())) * kOdd;
  return recent_objects()[hash >> (64 - kRecentBits)];
}

}  // namespace

const Type::Node& Type::node() const {
  return node_.as<Node>();
}

Type::Type(TypeKind kind, Type element) : kind_(kind) {
  const bool has_dynamic = element.has_dynamic();
  node_ = Shared::make<Node>(std::move(element), std::vector<Attribute>(), std::vector<Type>(), has_dynamic);
}

Type Type::object(std::vector<Attribute> attributes) {
  const auto by_name = [](const Attribute& a, const Attribute& b) { return a.name < b.name; };
  if (!std::is_sorted(attributes.begin(), attributes.end(), by_name))
    std::sort(attributes.begin(), attributes.end(), by_name);
  Type& recent = recent_object(attributes);
  const auto is_same = [](const Attribute& a, const Attribute& b) {
    return a.type.kind_ == b.type.kind_ && a.type.node_ == b.type.node_ && a.optional == b.optional && a.name == b.name;
  };
  if (recent.is_object() && std::ranges::equal(attributes, recent.attributes(), is_same)) return recent;
  const bool has_dynamic = std::ranges::any_of(attributes, [](const Attribute& a) { return a.type.has_dynamic(); });
  Type type(TypeKind::kObject);
  type.node_ = Shared::make<Node>(Type(), std::move(attributes), std::vector<Type>(), has_dynamic);
  return recent = type;
}

Type Type::sorted_object(std::span<const AttributeView> attributes) {
  const Type& recent = recent_object(attributes);
  const auto is_same = [](const AttributeView& a, const Attribute& b) {
    return a.type->kind_ == b.type.kind_ && a.type->node_ == b.type.node_ && !b.optional && a.name == b.name;
  };
  if (recent.is_object() && std::ranges::equal(attributes, recent.attributes(), is_same)) return recent;
  std::vector<Attribute> copies;
  copies.reserve(attributes.size());
  for (const AttributeView& each : attributes) copies.push_back({std::string(each.name), *each.type, false});
  return object(std::move(copies));
}

Type Type::tuple(std::vector<Type> elements) {
  const bool has_dynamic = std::ranges::any_of(elements, &Type::has_dynamic);
  Type type(TypeKind::kTuple);
  type.node_ = Shared::make<Node>(Type(), std::vector<Attribute>(), std::move(elements), has_dynamic);
  return type;
}

const Type& Type::element() const {
  assert(is_collection());
  return node().element;
}

const std::vector<Type::Attribute>& Type::attributes() const {
  assert(is_object());
  return node().attributes;
}

const std::vector<Type>& Type::elements() const {
  assert(is_tuple());
  return node().elements;
}

int Type::attribute_index(std::string_view name) const {
  const std::vector<Attribute>& all = attributes();
  auto found = std::lower_bound(all.begin(), all.end(), name, [](const Attribute& attribute, std::string_view wanted) {
    return attribute.name < wanted;
  });
  return found != all.end() && found->name == name ? static_cast<int>(found - all.begin()) : -1;
}

int Type::attribute_index(std::string_view name, std::size_t likely) const {
  const std::vector<Attribute>& all = attributes();
  return likely < all.size() && all[likely].name == name ? static_cast<int>(likely) : attribute_index(name);
}

const Type::Attribute* Type::find_attribute(std::string_view name) const {
  int index = attribute_index(name);
  return index < 0 ? nullptr : &attributes()[static_cast<std::size_t>(index)];
}

bool Type::has_dynamic() const {
  return node_ ? node().has_dynamic : is_dynamic();
}

int Type::depth() const {
  return node_ ? node().depth : 0;
}

bool operator==(const Type& a, const Type& b) {
  if (a.kind_ != b.kind_) return false;
  if (a.node_ == b.node_) return true;
  if (a.is_collection()) return a.element() == b.element();
  if (a.is_tuple()) return a.elements() == b.elements();
  const std::vector<Type::Attribute>& left = a.attributes();
  const std::vector<Type::Attribute>& right = b.attributes();
  return std::equal(left.begin(), left.end(), right.begin(), right.end(),
                    [](const Type::Attribute& x, const Type::Attribute& y) {
                      return x.name == y.name && x.optional == y.optional && x.type == y.type;
                    });
}

std::string Type::friendly_name() const {
  switch (kind_) {
    case TypeKind::kDynamic:
      return "dynamic";
    case TypeKind::kString:
      return "string";
    case TypeKind::kNumber:
      return "number";
    case TypeKind::kBool:
      return "bool";
    case TypeKind::kList:
      return "list of " + element().friendly_name();
    case TypeKind::kSet:
      return "set of " + element().friendly_name();
    case TypeKind::kMap:
      return "map of " + element().friendly_name();
    case TypeKind::kObject:
      return "object";
    case TypeKind::kTuple:
      return "tuple";
  }
  return "dynamic";
}

std::string Type::constraint_text() const {
  switch (kind_) {
    case TypeKind::kDynamic:
      return "any";
    case TypeKind::kList:
      return "list(" + element().constraint_text() + ")";
    case TypeKind::kSet:
      return "set(" + element().constraint_text() + ")";
    case TypeKind::kMap:
      return "map(" + element().constraint_text() + ")";
    case TypeKind::kObject: {
      std::string text;
      for (const Attribute& attribute : attributes()) {
        std::string type = attribute.type.constraint_text();
        text +=
            (text.empty() ? "" : ", ") + attribute.name + "=" + (attribute.optional ? "optional(" + type + ")" : type);
      }
      return "object({" + text + "})";
    }
    case TypeKind::kTuple: {
      std::string text;
      for (const Type& element : elements()) text += (text.empty() ? "" : ", ") + element.constraint_text();
      return "tuple([" + text + "])";
    }
    default:
      return friendly_name();
  }
}

}  // namespace terrace::lang
