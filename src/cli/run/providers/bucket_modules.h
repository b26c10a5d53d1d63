// Downloads modules from S3 for modules::Installer, with the credentials that the AWS CLI would use.
#pragma once

#include <string>

#include "cli/run/aws_access.h"
#include "modules/installer.h"

namespace terrace::cli {

Task<Status<std::string>> download_from_bucket(AwsAccess& aws, FileSystem& files, modules::BucketDownload download);

}  // namespace terrace::cli
