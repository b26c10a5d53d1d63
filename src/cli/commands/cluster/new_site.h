// The options and questions of `terrace new` for a cluster that serves a team's site.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/context.h"

namespace terrace::cli {

class NewSite {
 public:
  explicit NewSite(Context& context) : context_(context) {}

  void add_to(Flags& flags);
  // Returns whether one of its options is given. Otherwise `new` asks nothing, and does not call AWS.
  bool is_wanted() const { return !domain_.empty() || !dns_.empty() || !apps_.empty() || database_.has_value(); }

  // Checks the options, and on a terminal asks for those that are missing. `region` may be empty.
  Status<> complete(std::string& region);
  // Checks -alarm-email, or asks as complete() does. Returns the expressions for cluster.tfvars.
  Result<std::map<std::string, std::string>> alarm_values(bool is_site) const;
  // Looks at the account. Returns the expressions for cluster.tfvars.
  Result<std::map<std::string, std::string>> values(const std::string& region);
  // Sentences about what values() has chosen.
  const std::vector<std::string>& remarks() const { return remarks_; }

 private:
  using Parser = Result<std::string> (*)(const std::string& text);

  bool asks() const;
  Result<std::string> ask(const std::string& question, const std::string& usual, Parser parse) const;

  Context& context_;
  std::string domain_;
  std::string dns_;
  std::vector<std::string> apps_;
  std::vector<std::string> alarm_emails_;
  std::optional<bool> database_;
  bool input_ = true;
  std::vector<std::string> remarks_;
};

}  // namespace terrace::cli
