// As base/instances.h, with what calls to AWS answer.
#pragma once

#include "aws/client.h"
#include "base/json_instances.h"

extern template class terrace::Result<nlohmann::json, terrace::aws::ApiError>;
extern template class terrace::Result<terrace::aws::Credentials, terrace::aws::CredentialsError>;
extern template class terrace::Task<terrace::Result<nlohmann::json, terrace::aws::ApiError>>;
extern template class terrace::Task<terrace::Result<terrace::aws::Credentials, terrace::aws::CredentialsError>>;
