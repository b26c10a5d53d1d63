#include "node/apps/output/input_pages.h"

#include "node/apps/tasks/ticket_reader.h"
#include "node/apps/tasks/tickets.h"

namespace terrace::node {

Task<Page> serve_input_page(DurableStore& store, EtcdClient& etcd, std::vector<std::string> endpoints,
                            PageRequest asked) {
  const Result<InputTicket, Page> ticket = co_await read_ticket<InputTicket>(etcd, endpoints, kInputTickets, asked);
  if (!ticket.ok()) co_return ticket.error();
  if (!kInputPage.names_in(ticket->page)) co_return Page{};
  Result<std::optional<StoredObject>> object = co_await store.get(ticket->page, kInputPage.max_bytes);
  if (!object.ok()) co_return Page{503, "text/plain", "it cannot read the bucket"};
  if (!*object) co_return Page{};
  co_return Page{200, "application/octet-stream", std::move((*object)->body)};
}

}  // namespace terrace::node
