// What the files of `terrace etcd` share.
#pragma once

#include <string>

#include "cli/context.h"

namespace terrace::cli {

int etcd_upgrade_command(Context& context, const Arguments& arguments);

}  // namespace terrace::cli
