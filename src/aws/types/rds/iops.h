// RDS takes a size of storage only together with the server's IOPS, if it has any of its own.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace terrace::aws::types {

struct DatabaseStorage {
  std::string_view engine;
  std::string_view type;
  int64_t gib = 0;   // after the request
  int64_t iops = 0;  // before it
};

// Returns the IOPS that a request must have besides the size, or 0 for none. RDS refuses them for a small gp3 volume.
// A large one has at least 12,000.
inline int64_t iops_to_send(const DatabaseStorage& storage) {
  constexpr int64_t kLeastIops = 12000;
  if (storage.type != "gp3" || storage.engine.starts_with("sqlserver")) return storage.iops;
  const int64_t large_gib = storage.engine.starts_with("db2")      ? 100
                            : storage.engine.starts_with("oracle") ? 200
                                                                   : 400;  // MariaDB, MySQL and PostgreSQL
  return storage.gib < large_gib ? 0 : std::max(storage.iops, kLeastIops);
}

}  // namespace terrace::aws::types
