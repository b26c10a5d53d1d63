// Deletes the database that terrace has created for an application.
#pragma once

#include <string>

#include "aws/client.h"
#include "base/processes.h"
#include "node/apps/data/data_jobs.h"
#include "node/runtime/settings.h"

namespace terrace::node {

// Its logins and its secret go with it. Can be repeated.
Task<Result<StepResult>> drop_app_database(aws::Client& client, Processes& processes, const Settings& settings,
                                           std::string docker_socket, std::string app);

}  // namespace terrace::node
