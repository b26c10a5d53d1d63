// Judges what becomes of the data disks. It knows their files, and which writes an operator or EC2 has given up. It
// never asks the product where a disk is.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "simulation/volumes/judge.h"

namespace terrace::simulation {

class DiskJudge {
 public:
  DiskJudge(Scenario& scenario, Judge& judge) : scenario_(scenario), judge_(judge) {}

  // These writes may be lost, but no later ones. All copies of a disk have its `identity`.
  void waive(const std::string& identity, const Files& files) {
    for (const auto& [name, mark] : files) waived_.emplace(name, mark.line, mark.write);
    given_up_[identity] = files;
  }

  // A node mounts a copy from a snapshot. It may lack only the writes that were given up.
  void go_back(const std::string& identity, Files files) {
    for (const auto& [name, last] : given_up_[identity]) {
      if (files[name] == last || !judge_.is_latest(name, last)) continue;
      if (files[name].line != last.line) judge_.recover(name, files[name]);
      if (files[name].line == last.line) judge_.rewind(name, files[name]);
    }
  }

  // `files` are destroyed, or terrace says that they are. `others` still exist.
  void lose(const std::string& how, const Files& files, const std::vector<const Files*>& others = {}) {
    for (const auto& each : files) {
      const auto& [name, mark] = each;
      const auto has_it = [&](const Files* other) {
        return other->contains(each.first) && other->at(each.first) == each.second;
      };
      if (judge_.is_latest(name, mark) && judge_.is_acknowledged(name, mark) &&
          !waived_.contains({name, mark.line, mark.write}) && std::ranges::none_of(others, has_it))
        scenario_.violated(how + ", with the last write to " + name);
    }
  }

 private:
  Scenario& scenario_;
  Judge& judge_;
  std::set<std::tuple<std::string, int, int>> waived_;
  std::map<std::string, Files> given_up_;  // last, by identity
};

}  // namespace terrace::simulation
