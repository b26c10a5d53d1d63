// Linux's network namespaces.
#pragma once

#include <functional>
#include <string>

#include "base/result.h"

namespace terrace {

// Runs `work` with this thread in the namespace of the file `path`. The sockets that it opens stay there.
Status<> inside_network(const std::string& path, const std::function<void()>& work);

}  // namespace terrace
