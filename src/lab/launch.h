// Reads an instance's launch settings from the emulated AWS.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "aws/client.h"
#include "lab/machine.h"

namespace terrace::lab {

// Sets the user data and metadata options of `instance`, and the credentials of its role. `launch_template` is
// the template reference that its group lists.
Task<Status<>> read_launch(aws::Client& client, nlohmann::json launch_template, Instance* instance);

}  // namespace terrace::lab
