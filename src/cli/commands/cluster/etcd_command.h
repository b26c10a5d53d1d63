// What the files of `terrace etcd` share.
#pragma once

#include <string>

#include "cli/context.h"
#include "node/runtime/bucket_store.h"

namespace terrace::cli {

// Asks the leader's node for a snapshot, and waits for it. Returns its key in the bucket.
Task<Result<std::string, std::string>> request_snapshot(Loop& loop, node::BucketStore& store, std::string request);

int etcd_upgrade_command(Context& context, const Arguments& arguments);

}  // namespace terrace::cli
