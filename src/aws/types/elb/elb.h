// Shared by the resource types of classic load balancers.
#pragma once

#include "aws/types/common.h"

namespace terrace::aws::types {

extern const Kind kClassicBalancers;

}  // namespace terrace::aws::types
