// Where the settings of services stand in the Compose files, for warnings.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "compose/yaml.h"

namespace terrace::compose {

class Places {
 public:
  void add(const std::string& file, const std::vector<SettingLine>& lines);

  // Returns " (compose.yaml:12)" for the last line that has `text` under a service's `key`, or else for the key.
  // Returns an empty string for a setting that comes from an anchor or from another service.
  std::string of(const std::string& service, const std::string& key, const std::string& text = "") const;

 private:
  struct Line {
    std::string text;
    std::string place;
  };
  std::map<std::pair<std::string, std::string>, std::vector<Line>> lines_;  // by service and key
};

}  // namespace terrace::compose
