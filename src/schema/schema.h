// What a provider says of its types: attributes with their modes, nested blocks, versions. Included by every provider,
// by the decoder of configuration blocks, by state and by plan.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <optional>
#include "lang/resource_mode.h"
#include "lang/type.h"
#include "lang/value.h"

namespace terrace::schema {

struct NestedBlock;

// One argument or result. A required attribute is never computed; one that is neither required nor optional is set by
// the provider alone (Terraform's plugin protocol, Schema.Attribute).
struct Attribute {
  std::string name;
  lang::Type type;
  bool required = false;
  bool optional = false;
  bool computed = false;
  bool sensitive = false;
  bool write_only = false;  // given to the provider, null in plan and state
  std::string deprecated;   // why, and what to use; empty when it is not
  // What its objects have, where they are described like blocks; null for any other attribute.
  std::shared_ptr<const NestedBlock> nested = nullptr;
};

enum class Nesting : uint8_t { kSingle, kList, kSet, kMap };

// An argument or block that older versions of the provider had. Left empty it is ignored.
struct FormerArgument {
  std::string name;
  std::string successor;  // takes its value: "db_name", "cpu_options.core_count"; empty where a value is an error
  std::string if_true;    // of a switch whose successor is a text
  std::string advice;     // since when it is gone, and what replaces it
  bool is_block = false;
};

// Attributes and nested blocks, each sorted by name.
struct Block {
  std::vector<Attribute> attributes;
  std::vector<NestedBlock> blocks;
  const std::vector<FormerArgument>* former = nullptr;

  const Attribute* find_attribute(std::string_view name) const;
  const NestedBlock* find_block(std::string_view name) const;
  // The object type of a value of this block: attributes by their types; blocks as object, list, set or map of objects.
  lang::Type implied_type() const;
};

struct NestedBlock {
  std::string name;
  Nesting nesting = Nesting::kList;
  int min_items = 0;
  int max_items = 0;  // 0: no limit
  Block block;
  bool computed = false;  // where the configuration has none, the provider chooses, and its choice stays
};

// A resource type or data source: its block and the version that stored states are written with.
struct TypeSchema {
  int64_t version = 0;
  Block block;
  lang::Type implied_type;  // block.implied_type(), made once
  // Is null the same as "", 0, false and an empty collection? It is to nearly all types of hashicorp/aws: those on its
  // older SDK. Then there is no change between one and the other.
  bool empty_is_null = false;
  // What references read of optional arguments that are null: the value that the provider means by leaving them out.
  std::vector<lang::Value::Member> left_out;
  // Returns a planned object as the plan's JSON has it. Set where a built-in type stands in for a provider that writes
  // the same plan with other values, such as "" for null. `before` is null unless the object is updated.
  std::function<lang::Value(const lang::Value& config, const lang::Value& before, const lang::Value& after)> reported;
  Block identity;  // what an external provider knows its objects by; without attributes where it has none
  int64_t identity_version = 0;

  TypeSchema() = default;
  TypeSchema(int64_t schema_version, Block content)
      : version(schema_version), block(std::move(content)), implied_type(block.implied_type()) {}
};

// Types by name. Copies share the schemas.
class TypeSchemas {
 public:
  void add(const std::string& name, TypeSchema schema);
  // `make` is called when the schema is first asked for: a run uses few of a large provider's types.
  void add_later(const std::string& name, std::function<TypeSchema()> make);
  // Those of `others` whose names are still free.
  void add_missing(const TypeSchemas& others);

  bool contains(std::string_view name) const;
  // nullptr where there is none.
  const TypeSchema* find(std::string_view name) const;
  const TypeSchema& at(std::string_view name) const;
  std::vector<std::string> names() const;

 private:
  struct Entry;
  std::map<std::string, std::shared_ptr<Entry>, std::less<>> entries_;
};

// A function of an external provider.
struct FunctionSchema {
  struct Parameter {
    std::string name;
    lang::Type type;
    bool allow_null = false;
    bool allow_unknown = false;
  };
  std::vector<Parameter> parameters;
  std::optional<Parameter> variadic;
  lang::Type result;
};

// Everything a provider has. Pointers into it stay valid for the provider's life.
struct ProviderSchema {
  Block provider;
  TypeSchemas resources;
  TypeSchemas data_sources;
  TypeSchemas ephemerals;
  std::map<std::string, FunctionSchema, std::less<>> functions;

  const TypeSchemas& types(lang::ResourceMode mode) const;
  // nullptr where there is none.
  const TypeSchema* find(lang::ResourceMode mode, std::string_view type) const;
};

// What the provider is asked to plan from a prior value and a configuration (Terraform's "proposed new state"): the
// configuration's value where it sets one; the prior value where it is null and the attribute is computed; nested
// blocks likewise, lists by index, maps by key, sets by equal configured parts. `prior` is null for a create.
lang::Value proposed_new(const Block& block, const lang::Value& prior, const lang::Value& config);

// `value` with every null attribute that is computed made unknown, nested blocks included: the plan of a create whose
// provider adds nothing.
lang::Value computed_unknown(const Block& block, const lang::Value& value);

// `value` with its write-only attributes unknown: a plan does not keep them, and the apply evaluates them again.
lang::Value write_only_unknown(const Block& block, lang::Value value);

// `value` with the attributes that the schema calls sensitive marked.
lang::Value mark_sensitive(const Block& block, const lang::Value& value);

// An object of the type as references see it.
lang::Value referenced(const TypeSchema& type, lang::Value value);

// A value for each attribute and block of `block`: null, or empty collections for blocks.
lang::Value empty_value(const Block& block);

}  // namespace terrace::schema
