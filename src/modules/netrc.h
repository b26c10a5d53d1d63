// Logins for the archives of modules, from the file NETRC or ~/.netrc.
#pragma once

#include <string>

#include "base/network.h"
#include "modules/cli_file.h"

namespace terrace::modules {

// Returns the header with the login of the URL's host, or none. A login in the URL goes first.
Headers netrc_authorization(FileSystem& files, const Environment& environment, const std::string& url);

}  // namespace terrace::modules
