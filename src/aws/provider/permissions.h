// What IAM has to allow for an operation: the actions, and what AWS asks for beside them. `terrace permissions` makes
// policies of it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace terrace::aws {

struct ResourceType;

struct Permission {
  std::string service;  // of the operation, as the tables name it: "elbv2"
  std::string action;   // as IAM names it: "elasticloadbalancing:CreateLoadBalancer"
  // The service that does it on the caller's behalf, or that gets the role: "rds". Empty where the caller acts itself.
  std::string through;

  auto operator<=>(const Permission&) const = default;
};

// What an operation, "s3:HeadBucket", needs.
std::vector<Permission> permissions_of(std::string_view operation);

// The names of operations in a table's text.
std::vector<std::string> operations_in(std::string_view text);
// All that objects of a type need from their creation to their end; the reading ones alone with `read_only`.
std::vector<std::string> operations_of(const ResourceType& type, bool read_only);

}  // namespace terrace::aws
