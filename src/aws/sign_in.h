// Credentials of users who signed in with the AWS CLI. `aws sso login` and `aws login` cache tokens under ~/.aws, and
// this code refreshes them as the CLI does. Part of the credential chain.
#pragma once

#include <string>

#include "aws/credentials.h"

namespace terrace::aws {

// The effects needed to send requests and to cache tokens.
struct SignInEffects {
  Loop& loop;
  Network& network;
  FileSystem& files;
  Random& random;
  const Environment& environment;
};

struct SsoProfile {
  std::string session;    // the sso-session section; empty if the profile names the portal itself
  std::string start_url;  // the portal, if `session` is empty
  std::string region;
  std::string account_id;
  std::string role_name;
};

// Returns the role's credentials. An error gives only the cause; the caller advises signing in again.
Task<Result<Credentials, std::string>> sso_credentials(SignInEffects effects, SsoProfile profile);
// `session` is the profile's login_session.
Task<Result<Credentials, std::string>> login_credentials(SignInEffects effects, std::string session,
                                                         std::string region);

}  // namespace terrace::aws
