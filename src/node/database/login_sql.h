// The psql script that changes a login of an application.
#pragma once

#include <string>

#include "node/database/database_effects.h"

namespace terrace::node {

// Returns a password in the form that PostgreSQL stores (RFC 5803), so that the server never sees or logs the password.
std::string scram_verifier(const std::string& password, const std::string& salt);

// The script can be repeated, and suits an administrator with only CREATEROLE and CREATEDB. `salt` is random.
std::string login_script(const LoginChange& change, const std::string& salt);

}  // namespace terrace::node
