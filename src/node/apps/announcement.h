// The old name of this header, for applications.cpp.
#pragma once

#include "node/etcd/announcement.h"
