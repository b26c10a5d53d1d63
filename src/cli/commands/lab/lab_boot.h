// What "lab up" does for nodes that boot: it checks this machine, builds the stand-in, and fills the lab's registry.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/commands/lab/lab_directory.h"
#include "lab/node_options.h"

namespace terrace::cli {

// Each function prints the error and returns false if it fails.
class LabBoot {
 public:
  LabBoot(Context& context, Lab& lab, const Interrupts& interrupts, lab::NodeKind kind)
      : context_(context), lab_(lab), interrupts_(interrupts), kind_(kind) {}

  // Changes nothing. `needs_pinned_etcd`: the lab must have the version of etcd that a new cluster runs.
  bool check(bool needs_pinned_etcd);
  // Writes an archive of an image that has only these programs of this machine. This works for every kind of node.
  bool make_image(const std::string& image, const std::vector<std::string>& programs, const std::string& archive);
  // Writes the scripts into the lab's directory, and builds the stand-in unless the user's cache has it.
  bool prepare();
  // Tries to boot a kernel with KVM, and says which way the machines will run. It is no error if that fails.
  bool kvm_works();
  // Pushes an image of each version of etcd, and the images in `archives`, to the running lab.
  bool push_images(const std::vector<std::string>& archives);

 private:
  std::string stand_in() const;
  void find_etcd();
  // Runs a program until it ends or Ctrl-C is pressed. Returns whether it succeeded.
  bool run_on_host(std::vector<std::string> arguments, const std::string& log);

  Context& context_;
  Lab& lab_;
  const Interrupts& interrupts_;
  lab::NodeKind kind_;
  std::map<std::string, std::string> etcd_folders_;  // by version
};

// Prints the error and returns false unless all paths are files.
bool are_image_archives(Context& context, const std::vector<std::string>& paths);
// Pushes the images in an archive of "docker save" to the registry of a running lab, and prints their names.
bool push_to_lab(Context& context, Lab& lab, const std::string& archive);
// Returns the last lines of a node's console, or of another log, without control sequences.
std::string end_of_log(Context& context, const std::string& path, size_t lines);

}  // namespace terrace::cli
