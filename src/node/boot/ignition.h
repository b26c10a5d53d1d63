// A node's Ignition configuration (spec 3.x, https://coreos.github.io/ignition/configuration-v3_3/), as far as a
// running system can take it up. Ignition itself applies it on the first boot; node/boot/bootstrap.h keeps the system
// to it afterwards.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/architecture.h"
#include "base/result.h"

namespace terrace::node {

// The values of the variable os.
inline constexpr const char* kFlatcar = "flatcar";
inline constexpr const char* kFedoraCoreOs = "fedora-coreos";

struct ConfiguredFile {
  std::string path;    // absolute
  std::string source;  // "data:...", "s3://BUCKET/KEY"; empty for an empty file
  std::string sha512;  // hex; empty where nothing is promised
  uint32_t mode = 0644;
};

struct ConfiguredUnit {
  struct DropIn {
    std::string name;  // "10-own-disk.conf"
    std::string contents;
  };
  std::string name;
  std::optional<bool> enabled;
  std::optional<std::string> contents;  // nothing: the image has the unit
  std::vector<DropIn> drop_ins;
};

struct ConfiguredUser {
  std::string name;
  std::vector<std::string> ssh_keys;
};

struct NodeConfiguration {
  std::vector<std::string> directories;
  std::vector<ConfiguredFile> files;
  std::vector<ConfiguredUnit> units;
  std::vector<ConfiguredUser> users;
  Architecture architecture = Architecture::kAmd64;  // of the agent that it installs
};

// Disks and file systems are Ignition's alone and are passed over: a change of theirs takes a new node. What else is
// not understood is an error that names it, so that nothing is taken up by half.
Result<NodeConfiguration> parse_ignition(const std::string& text);

// Returns the system that a configuration was made for, even if parse_ignition refuses it. Empty if nothing tells.
std::string system_of_configuration(const std::string& text);
// Returns whether a link names that system. Agents that don't compare systems refuse such a configuration.
bool links_to_system(const std::string& text);

// Where a first stage, the user-data, sends for the configuration: its ignition.config.replace.source. Empty where it
// is the configuration itself.
Result<std::string> replacement_of(const std::string& user_data);

// The bytes of a data URL (RFC 2397), plain or in base64.
Result<std::string> data_of(const std::string& url);

struct ObjectAddress {
  std::string bucket;
  std::string key;
};
// "s3://BUCKET/KEY"; nothing where it is none.
std::optional<ObjectAddress> parse_s3_url(const std::string& url);

}  // namespace terrace::node
