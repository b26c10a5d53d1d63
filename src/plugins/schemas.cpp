#include "plugins/schemas.h"

#include <algorithm>

#include <fmt/format.h>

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

template <typename T>
void sort_by_name(std::vector<T>& items) {
  std::sort(items.begin(), items.end(), [](const T& a, const T& b) { return a.name < b.name; });
}

class SchemaReader {
 public:
  explicit SchemaReader(int protocol) : protocol_(protocol) {}

  schema::TypeSchema type_schema(std::string_view message) {
    int64_t version = 0;
    Block content;
    MessageReader fields(message);
    while (fields.next()) {
      if (fields.field() == 1) version = static_cast<int64_t>(fields.number());
      if (fields.field() == 2) content = block(fields.bytes());
    }
    ok_ = ok_ && !fields.failed();
    return schema::TypeSchema(version, std::move(content));
  }

  // Decodes one entry of a map from names to schemas.
  void add_type(std::string_view entry, schema::TypeSchemas& types) {
    std::string name;
    schema::TypeSchema schema;
    MessageReader fields(entry);
    while (fields.next()) {
      if (fields.field() == 1) name = fields.text();
      if (fields.field() == 2) schema = type_schema(fields.bytes());
    }
    ok_ = ok_ && !fields.failed();
    types.add(name, std::move(schema));
  }

  void add_function(std::string_view entry, schema::ProviderSchema& into) {
    schema::FunctionSchema& made = into.functions[std::string(find_field(entry, 1))];
    MessageReader fields(find_field(entry, 2));
    while (fields.next()) {
      if (fields.field() == 1) made.parameters.push_back(parameter(fields.bytes()));
      if (fields.field() == 2) made.variadic = parameter(fields.bytes());
      if (fields.field() == 3) made.result = type(find_field(fields.bytes(), 1));
    }
  }

  // Decodes a response to GetResourceIdentitySchemas.
  void add_identities(std::string_view response, schema::ProviderSchema& into) {
    MessageReader entries(response);
    while (entries.next()) {
      const std::string name(find_field(entries.bytes(), 1));
      if (entries.field() != 1 || !into.resources.contains(name)) continue;
      schema::TypeSchema known = into.resources.at(name);
      MessageReader fields(find_field(entries.bytes(), 2));
      while (fields.next()) {
        if (fields.field() == 1) known.identity_version = static_cast<int64_t>(fields.number());
        if (fields.field() != 2) continue;
        Attribute& made = known.identity.attributes.emplace_back();
        made.name = find_field(fields.bytes(), 1);
        made.type = type(find_field(fields.bytes(), 2));
        made.required = find_number(fields.bytes(), 3) != 0;
      }
      sort_by_name(known.identity.attributes);
      into.resources.add(name, std::move(known));
    }
  }

  bool ok() const { return ok_; }

 private:
  schema::FunctionSchema::Parameter parameter(std::string_view message) {
    return {std::string(find_field(message, 1)), type(find_field(message, 2)), find_number(message, 3) != 0,
            find_number(message, 4) != 0};
  }

  Block block(std::string_view message) {
    Block made;
    MessageReader fields(message);
    while (fields.next()) {
      if (fields.field() == 2) made.attributes.push_back(attribute(fields.bytes()));
      if (fields.field() == 3) made.blocks.push_back(nested_block(fields.bytes()));
    }
    ok_ = ok_ && !fields.failed();
    sort_by_name(made.attributes);
    sort_by_name(made.blocks);
    return made;
  }

  NestedBlock nested_block(std::string_view message) {
    NestedBlock made;
    MessageReader fields(message);
    while (fields.next()) {
      if (fields.field() == 1) made.name = fields.text();
      if (fields.field() == 2) made.block = block(fields.bytes());
      if (fields.field() == 3) made.nesting = nesting_of(fields.number());
      if (fields.field() == 4) made.min_items = static_cast<int>(fields.number());
      if (fields.field() == 5) made.max_items = static_cast<int>(fields.number());
    }
    ok_ = ok_ && !fields.failed();
    return made;
  }

  Attribute attribute(std::string_view message) {
    Attribute made;
    MessageReader fields(message);
    const int write_only = protocol_ == 5 ? 10 : 11;
    const int nested_type = protocol_ == 5 ? -1 : 10;
    while (fields.next()) {
      const bool is_set = fields.number() != 0;
      if (fields.field() == 1) made.name = fields.text();
      if (fields.field() == 2) {
        made.type = type(fields.bytes());
      }
      if (fields.field() == 4) made.required = is_set;
      if (fields.field() == 5) made.optional = is_set;
      if (fields.field() == 6) made.computed = is_set;
      if (fields.field() == 7) made.sensitive = is_set;
      if (fields.field() == 9 && is_set) made.deprecated = "This argument is deprecated.";
      if (fields.field() == write_only) made.write_only = is_set;
      if (fields.field() == nested_type) set_nested(made, fields.bytes());
    }
    ok_ = ok_ && !fields.failed();
    return made;
  }

  // Caches parsed types: hashicorp/aws has 114,000 attributes, but only 626 distinct types.
  Type type(std::string_view json) {
    auto known = types_.find(json);
    if (known != types_.end()) return known->second;
    Result<Type, std::string> type = state::decode_type(json);
    ok_ = ok_ && type.ok();
    return types_[std::string(json)] = type.ok() ? *type : Type();
  }

  void set_nested(Attribute& of, std::string_view message) {
    NestedBlock nested;
    MessageReader fields(message);
    while (fields.next()) {
      if (fields.field() == 1) nested.block.attributes.push_back(attribute(fields.bytes()));
      if (fields.field() == 3) nested.nesting = nesting_of(fields.number());
    }
    ok_ = ok_ && !fields.failed();
    sort_by_name(nested.block.attributes);
    of.type = collection_of(nested.nesting, nested.block.implied_type());
    of.nested = std::make_shared<const NestedBlock>(std::move(nested));
  }

  int protocol_;
  std::map<std::string, Type, std::less<>> types_;
  bool ok_ = true;
};

}  // namespace

Checked<schema::ProviderSchema> read_schemas(std::string_view response, int protocol) {
  Checked<schema::ProviderSchema> result;
  SchemaReader reader(protocol);
  MessageReader fields(response);
  while (fields.next()) {
    if (fields.field() == 1) result.value.provider = reader.type_schema(fields.bytes()).block;
    if (fields.field() == 2) reader.add_type(fields.bytes(), result.value.resources);
    if (fields.field() == 3) reader.add_type(fields.bytes(), result.value.data_sources);
    if (fields.field() == 4) result.diagnostics.add(read_diagnostic(fields.bytes()));
    if (fields.field() == 7) reader.add_function(fields.bytes(), result.value);
    if (fields.field() == 8) reader.add_type(fields.bytes(), result.value.ephemerals);
    if (fields.field() == kIdentitiesField) reader.add_identities(fields.bytes(), result.value);
  }
  if (fields.failed() || !reader.ok())
    result.diagnostics.error("Unreadable provider schema",
                             "The provider described its resource types in a form that terrace can't read.");
  return result;
}

}  // namespace terrace::plugins
