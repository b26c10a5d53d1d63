// Tells the changes that list one application from all others. A deploy may apply only the former.
#pragma once

#include <string>

#include "base/result.h"
#include "cluster/plans.h"

namespace terrace::cluster {

// Fails if the plans do more than to list `app`. The first listing with a database also creates the server.
Status<> refuse_more_than_listing(const Plans& plans, const std::string& app);

}  // namespace terrace::cluster
