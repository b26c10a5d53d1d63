// .terraform/terraform.tfstate: the backend that a directory was initialized with. Terraform, OpenTofu and terrace read
// each other's records.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "lang/value.h"

namespace terrace::state {

struct BackendRecord {
  std::string type;    // empty if the file names no backend
  std::string config;  // JSON: the arguments of the block, merged with those of -backend-config
  int64_t hash = 0;    // of the block alone; 0 in the records of older releases

  // Returns whether the record was made for a block with these arguments.
  bool is_of(const lang::Value& block) const;
};

Result<BackendRecord, std::string> parse_backend_record(std::string_view text);
// `block` has the arguments of the block alone, and `settings` also those of -backend-config.
std::string backend_record_text(const std::string& type, const lang::Value& block, const lang::Value& settings);

}  // namespace terrace::state
