#include "cli/run/local_files.h"

namespace terrace::cli {

bool check_local_files(Context&, ClusterAccess&, const RunFlags&, const std::vector<std::string>&) {
  return true;
}

bool share_local_files(Context&, ClusterAccess&, const RunFlags&, const std::vector<std::string>&) {
  return true;
}

}  // namespace terrace::cli
