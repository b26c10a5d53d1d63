// Multipart uploads to Amazon S3.
#pragma once

#include "aws/types/common.h"

namespace terrace::aws::types {

// The minimum size of every part but the last. A larger object is uploaded in parts.
inline constexpr std::size_t kPartSize = 16UL << 20;

// Performs PutObject for a binary body larger than one part. Parts upload concurrently and are retried separately.
Task<ApiResult> put_in_parts(Context& context, Json params);

}  // namespace terrace::aws::types
