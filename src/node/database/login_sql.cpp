#include "node/database/login_sql.h"

#include <fmt/format.h>

#include "base/encoding.h"

namespace terrace::node {

namespace {

constexpr int kScramIterations = 4096;  // PostgreSQL's own

// One transaction. The comment on the owner marks the roles as terrace's, and holds the highest serial so far.
// The comment on the first login takes a lock, so that two keepers take turns.
constexpr const char* kLoginTransaction = R"(
DO $$
DECLARE
  app constant text := current_setting('terrace.app');
  logins constant text[] := ARRAY[current_setting('terrace.first'), current_setting('terrace.second')];
  own_serial constant bigint := current_setting('terrace.serial');
  verifier constant text := nullif(current_setting('terrace.verifier'), '');
  app_role constant oid := (SELECT oid FROM pg_roles WHERE rolname = app);
  highest bigint := substring(shobj_description(app_role, 'pg_authid') FROM '^terrace serial (\d+)$');
  login text;
BEGIN
  IF app_role IS NOT NULL AND highest IS NULL THEN
    RAISE 'the role % exists, and terrace did not create it. Give the application another name', app;
  END IF;
  IF EXISTS (SELECT FROM pg_database WHERE datname = app AND datdba IS DISTINCT FROM app_role) THEN
    RAISE 'the database % exists, and terrace did not create it. Give the application another name', app;
  END IF;
  IF app_role IS NULL THEN
    EXECUTE format('CREATE ROLE %I NOLOGIN', app);
    EXECUTE format('GRANT %I TO CURRENT_USER', app);
    FOREACH login IN ARRAY logins LOOP
      EXECUTE format('CREATE ROLE %I NOLOGIN IN ROLE %I', login, app);
      EXECUTE format('ALTER ROLE %I SET role = %L', login, app);
    END LOOP;
  END IF;
  -- From version 16 on, a role's creator has this right, and needs it. An upgrade does not add it.
  IF current_setting('server_version_num')::int < 160000 THEN
    EXECUTE format('GRANT %I, %I, %I TO CURRENT_USER WITH ADMIN OPTION', app, logins[1], logins[2]);
  END IF;
  EXECUTE format('COMMENT ON ROLE %I IS %L', logins[1], 'terrace login');
  highest := substring(shobj_description(app_role, 'pg_authid') FROM '\d+');
  IF highest > own_serial THEN
    RAISE 'a later step has changed the logins of %', app;
  END IF;
  EXECUTE format('COMMENT ON ROLE %I IS %L', app, 'terrace serial ' || own_serial);
  EXECUTE format('ALTER ROLE %I %s PASSWORD %L', current_setting('terrace.login'),
                 CASE WHEN verifier IS NULL THEN 'NOLOGIN' ELSE 'LOGIN' END, verifier);
END $$;
)";

// The database accepts connections only once other applications have lost their access.
constexpr const char* kDatabaseStatements = R"(
SELECT format('CREATE DATABASE %1$I OWNER %1$I ALLOW_CONNECTIONS false', current_setting('terrace.app'))
  WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = current_setting('terrace.app')) \gexec
SELECT format('REVOKE ALL ON DATABASE %I FROM PUBLIC', current_setting('terrace.app')),
       format('ALTER DATABASE %I ALLOW_CONNECTIONS true', current_setting('terrace.app')) \gexec
)";

// Only a member of a login may end its sessions.
constexpr const char* kDropStatements = R"(
SELECT EXISTS (SELECT FROM pg_roles WHERE rolname = current_setting('terrace.app')
  AND shobj_description(oid, 'pg_authid') ~ '^terrace serial \d+$') AS is_own \gset
\if :is_own
  SELECT format('ALTER ROLE %I NOLOGIN', login), format('GRANT %I TO CURRENT_USER', login)
    FROM unnest(ARRAY[current_setting('terrace.first'), current_setting('terrace.second')]) AS login \gexec
  SELECT format('DROP DATABASE %I WITH (FORCE)', datname) FROM pg_database
    WHERE datname = current_setting('terrace.app') AND pg_get_userbyid(datdba) = datname \gexec
  SELECT format('DROP ROLE %I, %I, %I', current_setting('terrace.first'), current_setting('terrace.second'),
                current_setting('terrace.app')) \gexec
\endif
)";

// Values reach the script as settings of its session, and as hexadecimal digits, so that they stay text.
std::string session_setting(const char* name, const std::string& value) {
  return fmt::format("SELECT set_config('terrace.{}', convert_from(decode('{}', 'hex'), 'UTF8'), false);\n", name,
                     hex_encode(value));
}

std::string script_start(const std::string& app) {
  const std::vector<std::string> logins = logins_of(app);
  return "SET search_path = pg_catalog;\nSET statement_timeout = '60s';\n"
         "SET default_transaction_isolation = 'read committed';\n" +
         session_setting("app", app) + session_setting("first", logins.front()) +
         session_setting("second", logins.back());
}

}  // namespace

std::string scram_verifier(const std::string& password, const std::string& salt) {
  std::string block = hmac_sha256(password, salt + std::string("\0\0\0\1", 4));
  std::string salted = block;
  for (int round = 1; round < kScramIterations; ++round) {
    block = hmac_sha256(password, block);
    for (size_t i = 0; i < salted.size(); ++i) salted[i] = static_cast<char>(salted[i] ^ block[i]);
  }
  return fmt::format("SCRAM-SHA-256${}:{}${}:{}", kScramIterations, base64_encode(salt),
                     base64_encode(sha256(hmac_sha256(salted, "Client Key"))),
                     base64_encode(hmac_sha256(salted, "Server Key")));
}

std::string login_script(const LoginChange& change, const std::string& salt) {
  const bool sets_password = !change.password.empty();
  return script_start(change.app) + session_setting("login", change.login) +
         session_setting("serial", std::to_string(change.serial)) +
         session_setting("verifier", sets_password ? scram_verifier(change.password, salt) : "") + kLoginTransaction +
         (sets_password ? kDatabaseStatements : "");
}

std::string drop_script(const std::string& app) {
  return script_start(app) + kDropStatements;
}

}  // namespace terrace::node
