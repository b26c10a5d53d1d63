// Serves a page of a run's input to the task's node, which may not read it from the bucket. Runs on etcd nodes.
#pragma once

#include <string>
#include <vector>

#include "node/etcd/etcd_client.h"
#include "node/runtime/http_server.h"
#include "records/storage/store.h"

namespace terrace::node {

Task<Page> serve_input_page(DurableStore& store, EtcdClient& etcd, std::vector<std::string> endpoints,
                            PageRequest asked);

}  // namespace terrace::node
