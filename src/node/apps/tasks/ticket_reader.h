// Looks up the ticket that a request to a node names. See node/apps/tasks/tickets.h.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/etcd/etcd_client.h"
#include "node/runtime/http_server.h"
#include "records/storage/document.h"

namespace terrace::node {

// Fails with the response for that request.
template <typename Ticket>
Task<Result<Ticket, Page>> read_ticket(EtcdClient& etcd, std::vector<std::string> endpoints, const char* prefix,
                                       PageRequest asked) {
  const std::string key = prefix + asked.query["ticket"];
  const Result<std::optional<KeyValue>> stored = co_await etcd.get_from_any(std::move(endpoints), key);
  if (!stored.ok()) co_return Failure{Page{503, "text/plain", "it cannot reach etcd"}};
  Result<Ticket> ticket = records::from_text<Ticket>(*stored ? (*stored)->value : "");
  if (!ticket.ok()) co_return Failure{Page{403, "text/plain", "it does not know the ticket"}};
  co_return std::move(*ticket);
}

}  // namespace terrace::node
