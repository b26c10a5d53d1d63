// Decides which application a project is deployed as. These are pure functions.
//
// The only candidates are the name that the project states, and its folder's name. The record of where an application
// came from confirms a candidate, or stops the deploy. No evidence chooses what is replaced.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "records/apps/apps.h"

namespace terrace::cluster {

// What the cluster has under one name.
struct KnownApp {
  enum State : uint8_t { kAbsent, kUnreadable, kListed, kDeployed };  // a removed one still has its volumes

  std::string name = {};
  State state = kAbsent;
  std::optional<ProjectOrigin> record = {};
  bool is_of_sibling = false;  // the record's path is in another worktree of the project's repository
};

struct Candidates {
  ProjectOrigin project;  // with its one folder
  KnownApp stated;        // has no name if the project states none, or its folder's
  KnownApp of_folder;
  NamedFiles default_files = {};  // that are read in place of an empty list
  bool is_linked = false;         // the project is in a linked worktree
};

struct Chosen {
  std::string name;
};
struct Ambiguous {
  std::string name;    // the application that the project may be
  std::string other;   // the other candidate; empty if that is no answer
  std::string reason;  // a sentence
  // The first one came from another path without a remote. So the deploy may go on if it changes nothing.
  bool passes_if_equal = false;
};
using AppChoice = std::variant<Chosen, Ambiguous>;

// Returns a project's key in ProjectOrigin::folders. `remote` is the whole address of its remote, and may be empty.
std::string folder_key(const ProjectOrigin& project, const std::string& remote);

// For a deploy without -name.
AppChoice choose_application(const Candidates& candidates);

// Returns the record of `app` after a deploy of the project. With `is_named`, -name has chosen it.
ProjectOrigin next_record(const Candidates& candidates, const KnownApp& app, bool is_named);

}  // namespace terrace::cluster
