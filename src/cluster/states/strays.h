// Finds objects that a plan would create, that AWS already has, and that no state contains: a state was lost, or is an
// old copy.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "aws/provider/backend.h"
#include "plan/plan.h"
#include "schema/provider.h"

namespace terrace::cluster {

// An AWS object that a plan would create. The plan outlives it.
struct Creation {
  std::string stack;
  std::string address;  // "aws_vpc.this"
  std::string type;     // "aws_vpc"
  const plan::ResourceChange* change = nullptr;
  schema::Provider* provider = nullptr;  // set by the caller of find_strays()

  // Returns whether the object gets the tag Cluster.
  bool is_tagged() const;
  // Returns whether AWS gives such objects only an ID, and would create a second one. They are found by their tags.
  bool is_nameless() const;
  // Returns whether all arguments are known, or at least those that cannot change and so identify the object.
  bool is_wholly_known() const { return change->config.is_wholly_known(); }
  bool is_identified() const;
};

std::vector<Creation> creations_of(const std::string& stack, const plan::Plan& plan);

// The types and IDs of the objects in states.
class KnownObjects {
 public:
  void add(const state::State& state);
  bool contains(const std::string& type, const std::string& id) const { return objects_.contains({type, id}); }

 private:
  std::set<std::pair<std::string, std::string>> objects_;
};

struct Stray {
  Creation as;
  std::string id;      // "vpc-0123"
  lang::Value object;  // as a state stores it; null for a nameless object, which has not been read yet
};

// Returns the strays in the order of their stacks' names and addresses. Sends only requests that read. An object that
// lacks the tag Cluster of its creation belongs to somebody else, and is left out. A nameless creation can match
// several objects.
Task<Checked<std::vector<Stray>>> find_strays(aws::Backend& backend, std::vector<Creation> creations,
                                              const KnownObjects& known);

}  // namespace terrace::cluster
