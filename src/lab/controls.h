// The lab's control API, which `terrace lab` calls. lab/hub.h lists its requests.
#pragma once

#include <string>
#include <vector>

#include "aws/client.h"
#include "base/file_system.h"
#include "lab/state.h"
#include "lab/wires.h"
#include "node/runtime/http_server.h"

namespace terrace::lab {

class Controls {
 public:
  Controls(Loop& loop, FileSystem& files, aws::Client& client, Wires& wires, const Groups& groups, ManagedNodes& nodes,
           const BrokenNodes& broken, EventLog& events)
      : loop_(loop),
        files_(files),
        client_(client),
        wires_(wires),
        groups_(groups),
        nodes_(nodes),
        broken_(broken),
        events_(events) {}

  node::Page respond(const node::PageRequest& request);

 private:
  std::vector<ManagedNode*> of_role(const std::string& role);
  // Returns the nodes that match a name, an id, a role, a group, "leader", "follower", "majority" or "all".
  std::vector<ManagedNode*> select(const std::string& word);
  std::string names_of_all() const;
  node::Page perform(const node::PageRequest& request, const std::vector<ManagedNode*>& nodes, bool api);
  Task<void> replace(std::vector<std::string> ids);
  nlohmann::json status();
  nlohmann::json events(const node::PageRequest& request) const;

  Loop& loop_;
  FileSystem& files_;
  aws::Client& client_;
  Wires& wires_;
  const Groups& groups_;
  ManagedNodes& nodes_;
  const BrokenNodes& broken_;
  EventLog& events_;
};

}  // namespace terrace::lab
