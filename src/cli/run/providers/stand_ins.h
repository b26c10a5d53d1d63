// The releases that the built-in providers stand in for.
#pragma once

#include "plugins/needs.h"

namespace terrace::cli {

const plugins::StandIns& stand_ins();

}  // namespace terrace::cli
