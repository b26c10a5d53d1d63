// The names that a cluster's stacks take in an account, and how to look them up. Pure: doctor.cpp calls AWS.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "cluster/account/doctor.h"

namespace terrace::cluster {

struct WantedName {
  const char* stack;
  const char* service;
  const char* operation;
  nlohmann::json params;
  std::string text;
  const char* list;  // a list in the response that is empty if the name is free
};

std::vector<WantedName> wanted_names(const Values& values, const std::string& account_id);

}  // namespace terrace::cluster
