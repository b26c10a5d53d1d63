#include "plugins/schemas.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/encoding.h"
#include "diag/utf8.h"
#include "plugins/diagnostics.h"
#include "plugins/wire.h"
#include "state/value_json.h"

namespace terrace::plugins {

namespace {

using lang::Type;
using schema::Attribute;
using schema::Block;
using schema::NestedBlock;
using schema::Nesting;

// Converts the protocol's nesting mode. A group is a single block that is always present.
Nesting nesting_of(uint64_t number) {
  switch (number) {
    case 2:
      return Nesting::kList;
    case 3:
      return Nesting::kSet;
    case 4:
      return Nesting::kMap;
    default:
      return Nesting::kSingle;
  }
}

Type collection_of(Nesting nesting, Type object) {
  switch (nesting) {
    case Nesting::kList:
      return Type::list(std::move(object));
    case Nesting::kSet:
      return Type::set(std::move(object));
    case Nesting::kMap:
      return Type::map(std::move(object));
    case Nesting::kSingle:
      break;
  }
  return object;
}

constexpr int kMaxSchemaDepth = 100;

int count_of(uint64_t number) {
  return static_cast<int>(std::clamp<int64_t>(static_cast<int64_t>(number), 0, INT32_MAX));
}

bool is_valid_name(std::string_view name) {
  return !name.empty() && find_bad_utf8(name) == std::string::npos;
}

template <typename T>
void sort_by_name(std::vector<T>& items) {
  std::sort(items.begin(), items.end(), [](const T& a, const T& b) { return a.name < b.name; });
}

class SchemaReader {
 public:
  explicit SchemaReader(int protocol) : protocol_(protocol) {}

  // `identity` is the type's entry in the response to GetResourceIdentitySchemas, if it has one.
  schema::TypeSchema type_schema(std::string_view message, std::string_view identity = {}) {
    const auto version = static_cast<int64_t>(find_number(message, 1));
    ok_ = ok_ && is_well_formed(message) && version >= 0;
    schema::TypeSchema made(version, block(find_field(message, 2), 0));
    MessageReader fields(identity);
    while (fields.next()) {
      if (fields.field() == 1) made.identity_version = static_cast<int64_t>(fields.number());
      if (fields.field() != 2) continue;
      Attribute& part = made.identity.attributes.emplace_back();
      part.name = find_field(fields.bytes(), 1);
      part.type = type(find_field(fields.bytes(), 2));
      part.required = find_number(fields.bytes(), 3) != 0;
    }
    ok_ = ok_ && made.identity_version >= 0;
    finish(made.identity);
    return made;
  }

  // Checks a name that the provider chose.
  std::string name(std::string_view text) {
    ok_ = ok_ && is_valid_name(text);
    return std::string(text);
  }

  void add_function(std::string_view entry, schema::ProviderSchema& into) {
    schema::FunctionSchema& made = into.functions[name(find_field(entry, 1))];
    MessageReader fields(find_field(entry, 2));
    while (fields.next()) {
      if (fields.field() == 1) made.parameters.push_back(parameter(fields.bytes()));
      if (fields.field() == 2) made.variadic = parameter(fields.bytes());
      if (fields.field() == 3) made.result = type(find_field(fields.bytes(), 1));
    }
  }

  bool ok() const { return ok_; }

 private:
  schema::FunctionSchema::Parameter parameter(std::string_view message) {
    return {to_utf8(std::string(find_field(message, 1))), type(find_field(message, 2)), find_number(message, 3) != 0,
            find_number(message, 4) != 0};
  }

  // Sorts the members, and checks that each has a name of its own.
  void finish(Block& block) {
    sort_by_name(block.attributes);
    sort_by_name(block.blocks);
    const auto has_own_names = [](const auto& members) {
      const auto is_same = [](const auto& a, const auto& b) { return a.name == b.name; };
      return std::adjacent_find(members.begin(), members.end(), is_same) == members.end() &&
             std::all_of(members.begin(), members.end(), [](const auto& each) { return is_valid_name(each.name); });
    };
    ok_ = ok_ && has_own_names(block.attributes) && has_own_names(block.blocks);
    for (const NestedBlock& nested : block.blocks) ok_ = ok_ && block.find_attribute(nested.name) == nullptr;
  }

  bool is_too_deep(int depth) {
    ok_ = ok_ && depth <= kMaxSchemaDepth;
    return depth > kMaxSchemaDepth;
  }

  Block block(std::string_view message, int depth) {
    Block made;
    if (is_too_deep(depth)) return made;
    MessageReader fields(message);
    while (fields.next()) {
      if (fields.field() == 2) made.attributes.push_back(attribute(fields.bytes(), depth + 1));
      if (fields.field() == 3) made.blocks.push_back(nested_block(fields.bytes(), depth + 1));
    }
    ok_ = ok_ && !fields.failed();
    finish(made);
    return made;
  }

  NestedBlock nested_block(std::string_view message, int depth) {
    NestedBlock made;
    MessageReader fields(message);
    while (fields.next()) {
      if (fields.field() == 1) made.name = fields.text();
      if (fields.field() == 2) made.block = block(fields.bytes(), depth);
      if (fields.field() == 3) made.nesting = nesting_of(fields.number());
      if (fields.field() == 4) made.min_items = count_of(fields.number());
      if (fields.field() == 5) made.max_items = count_of(fields.number());
    }
    ok_ = ok_ && !fields.failed();
    return made;
  }

  Attribute attribute(std::string_view message, int depth) {
    Attribute made;
    if (is_too_deep(depth)) return made;
    MessageReader fields(message);
    const int write_only = protocol_ == 5 ? 10 : 11;
    const int nested_type = protocol_ == 5 ? -1 : 10;
    while (fields.next()) {
      const bool is_set = fields.number() != 0;
      if (fields.field() == 1) made.name = fields.text();
      if (fields.field() == 2 && !made.nested) made.type = type(fields.bytes());
      if (fields.field() == 4) made.required = is_set;
      if (fields.field() == 5) made.optional = is_set;
      if (fields.field() == 6) made.computed = is_set;
      if (fields.field() == 7) made.sensitive = is_set;
      if (fields.field() == 9 && is_set) made.deprecated = "This argument is deprecated.";
      if (fields.field() == write_only) made.write_only = is_set;
      if (fields.field() == nested_type) set_nested(made, fields.bytes(), depth);
    }
    ok_ = ok_ && !fields.failed();
    return made;
  }

  // Caches parsed types: hashicorp/aws has 114,000 attributes, but only 626 distinct types.
  Type type(std::string_view json) {
    auto known = types_.find(json);
    if (known != types_.end()) return known->second;
    Result<Type, std::string> type = state::decode_type(to_utf8(std::string(json)));
    ok_ = ok_ && type.ok();
    return types_[std::string(json)] = type.ok() ? *type : Type();
  }

  void set_nested(Attribute& of, std::string_view message, int depth) {
    NestedBlock nested;
    MessageReader fields(message);
    while (fields.next()) {
      if (fields.field() == 1) nested.block.attributes.push_back(attribute(fields.bytes(), depth + 1));
      if (fields.field() == 3) nested.nesting = nesting_of(fields.number());
    }
    ok_ = ok_ && !fields.failed();
    finish(nested.block);
    of.type = collection_of(nested.nesting, nested.block.implied_type());
    of.nested = std::make_shared<const NestedBlock>(std::move(nested));
  }

  int protocol_;
  std::map<std::string, Type, std::less<>> types_;
  bool ok_ = true;
};

// Returns the identity schemas by resource type.
std::map<std::string_view, std::string_view> identities_in(std::string_view response) {
  std::map<std::string_view, std::string_view> identities;
  MessageReader entries(find_field(response, kIdentitiesField));
  while (entries.next()) {
    if (entries.field() == 1) identities[find_field(entries.bytes(), 1)] = find_field(entries.bytes(), 2);
  }
  return identities;
}

// If `owner` holds the response, each type is decoded when it is first used.
Checked<schema::ProviderSchema> decode_schemas(std::string_view response, int protocol,
                                               const std::shared_ptr<const std::string>& owner) {
  Checked<schema::ProviderSchema> result;
  const auto reader = std::make_shared<SchemaReader>(protocol);
  bool is_whole = is_well_formed(response);
  const auto add_type = [&](std::string_view entry, schema::TypeSchemas& types, std::string_view identity) {
    is_whole = is_whole && is_well_formed(entry);
    const std::string name = reader->name(find_field(entry, 1));
    const std::string_view message = find_field(entry, 2);
    if (owner)
      types.add_later(name, [owner, reader, message, identity] { return reader->type_schema(message, identity); });
    else
      types.add(name, reader->type_schema(message, identity));
  };
  std::map<std::string_view, std::string_view> identities = identities_in(response);
  MessageReader fields(response);
  while (fields.next()) {
    const std::string_view bytes = fields.bytes();
    if (fields.field() == 1) result.value.provider = reader->type_schema(bytes).block;
    if (fields.field() == 2) add_type(bytes, result.value.resources, identities[find_field(bytes, 1)]);
    if (fields.field() == 3) add_type(bytes, result.value.data_sources, {});
    if (fields.field() == 4) result.diagnostics.add(read_diagnostic(bytes));
    if (fields.field() == 7) reader->add_function(bytes, result.value);
    if (fields.field() == 8) add_type(bytes, result.value.ephemerals, {});
  }
  if (!is_whole || !reader->ok())
    result.diagnostics.error("Unreadable provider schema",
                             "The provider described its resource types in a form that terrace can't read.");
  return result;
}

}  // namespace

Checked<schema::ProviderSchema> read_schemas(std::string_view response, int protocol) {
  return decode_schemas(response, protocol, nullptr);
}

schema::ProviderSchema read_schemas_on_demand(std::string response, int protocol) {
  const auto kept = std::make_shared<const std::string>(std::move(response));
  return decode_schemas(*kept, protocol, kept).value;
}

}  // namespace terrace::plugins
