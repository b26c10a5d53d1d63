// The psql scripts that change a login of an application, or drop its database.
#pragma once

#include <string>

#include "node/database/database_effects.h"

namespace terrace::node {

// Returns a password in the form that PostgreSQL stores (RFC 5803), so that the server never sees or logs the password.
std::string scram_verifier(const std::string& password, const std::string& salt);

// The script can be repeated, and suits an administrator with only CREATEROLE and CREATEDB. `salt` is random.
std::string login_script(const LoginChange& change, const std::string& salt);

// Drops an application's database and its logins, if terrace has created them. It can be repeated.
std::string drop_script(const std::string& app);

}  // namespace terrace::node
