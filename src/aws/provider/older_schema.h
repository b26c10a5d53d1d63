// The attributes of hashicorp/aws 4 and 5 that version 6 lacks, and the translation of values that have them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "diag/diagnostic.h"
#include "schema/schema.h"

namespace terrace::aws {

// A resource type, data source or provider block with the attributes of an older major version added.
class OlderType {
 public:
  // `name` is "aws_eip", "data.aws_ami" or "provider". `current` must outlive this object.
  OlderType(std::string_view name, const schema::TypeSchema& current, int64_t major);
  OlderType(const OlderType&) = delete;
  OlderType& operator=(const OlderType&) = delete;

  // Returns true if the type differs in that version.
  static bool differs(std::string_view name, int64_t major);

  const schema::TypeSchema& schema() const { return schema_; }
  const schema::TypeSchema& current() const { return current_; }

  // Fills in the successors of the attributes that an older version stored.
  lang::Value with_successors(const lang::Value& stored) const;

  // These return values of the current schema.
  lang::Value lower_state(const lang::Value& state) const;
  // `prior` is null for a new object. Without one at all, the result is only fit for validation.
  lang::Value lower_config(const lang::Value& config, const lang::Value* prior, Diagnostics& diagnostics) const;
  lang::Value lower_planned(const lang::Value& planned, const lang::Value& config, const lang::Value& prior) const;

  // Returns `value` in the older schema. `source` is the older value that it was made from, or null.
  lang::Value raise(const lang::Value& value, const lang::Value& source) const;

 private:
  lang::Value translated(const lang::Value& value, Diagnostics& diagnostics) const;
  lang::Value with_old_id(const lang::Value& value, const lang::Value& source) const;
  lang::Value with_current_id(const lang::Value& value) const;

  std::string name_;
  int64_t major_;
  const schema::TypeSchema& current_;
  schema::TypeSchema schema_;
  std::vector<std::string> added_;                  // the top-level attributes that `current_` lacks
  std::vector<schema::FormerArgument> translated_;  // those of them that have a successor or are refused
  std::vector<schema::FormerArgument> former_;      // the arguments that are gone in the older version, too
};

}  // namespace terrace::aws
