#include "cli/run/providers/stand_ins.h"

#include "aws/provider/older_differences.h"
#include "aws/provider/older_provider.h"
#include "aws/provider/provider.h"

namespace terrace::cli {

const plugins::StandIns& stand_ins() {
  static const plugins::StandIns kStandIns = [] {
    plugins::StandIns all;
    for (const auto& [name, major] : std::initializer_list<std::pair<const char*, int64_t>>{{"archive", 2},
                                                                                            {"external", 2},
                                                                                            {"http", 3},
                                                                                            {"local", 2},
                                                                                            {"null", 3},
                                                                                            {"random", 3},
                                                                                            {"template", 2},
                                                                                            {"time", 0},
                                                                                            {"tls", 4}})
      all[plugins::full_source(name)].version = {major, 0, 0};
    all[std::string(aws::kAwsSource)] = {{6, 46, 0},
                                         aws::differences_from,
                                         aws::make_older_provider,
                                         {{"", "retry_mode", {"adaptive"}},
                                          {"", "tag_policy_compliance", {"error", "warning"}},
                                          {"aws_db_instance", "blue_green_update"},
                                          {"aws_iam_access_key", "pgp_key"}}};
    return all;
  }();
  return kStandIns;
}

}  // namespace terrace::cli
