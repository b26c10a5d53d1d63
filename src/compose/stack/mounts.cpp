// Translates volumes, bind mounts, tmpfs and shm_size into mounts, and warns of data that lives on one node only.
#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/labels.h"
#include "compose/merge.h"
#include "compose/stack/stack.h"
#include "compose/syntax.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

// On Flatcar and on Fedora CoreOS.
bool is_on_each_node(const std::string& path) {
  static const RE2 kPresent(
      R"(/|/(?:proc|sys|dev)(?:/.*)?|/(?:etc|home|opt|run|tmp|usr|var)|(?:/usr)?/lib/modules|/usr/share/zoneinfo(?:/.*)?|)"
      R"(/etc/(?:group|hosts|machine-id|os-release|passwd|resolv\.conf|ssl|ssl/certs)|/opt/data|)"
      R"(/var/(?:run|lib|log|log/journal|lib/docker|lib/docker/(?:containers|volumes)|lib/terrace(?:/metrics)?))");
  return RE2::FullMatch(path, kPresent);
}

class MountTranslator {
 public:
  MountTranslator(Project& project, Budget& budget) : project_(project), budget_(budget) {}

  void translate(const std::string& name, Json& service) {
    name_ = name;
    dropped_.clear();
    own_.clear();
    Json mounts = take_member(service, "volumes");
    for (const Json& each : take_member(service, "tmpfs")) mounts.push_back(tmpfs_mount(each.get<std::string>()));
    std::set<std::string> targets;
    for (Json& mount : mounts) {
      if (!project_.problems.attempt([&] { check_mount(mount); })) continue;
      if (!targets.insert(clean_path(text_at(mount, "target"))).second)
        throw AppProblem{fmt::format("{} has two mounts at {}", name, text_at(mount, "target")), "Remove one of them."};
    }
    const Json shared_memory = take_member(service, "shm_size");
    if (!shared_memory.is_null() && targets.contains("/dev/shm")) dropped_.insert("shm_size");
    if (!shared_memory.is_null() && !targets.contains("/dev/shm")) {
      mounts.push_back(tmpfs_mount("/dev/shm:size=" + shared_memory.get<std::string>()));
      check_mount(mounts.back());
    }
    if (!mounts.empty()) service["volumes"] = std::move(mounts);
    check_replicas(service);
    if (!own_.empty())
      warn({Weight::kNote,
            "{who} {has a local volume, so it waits|have local volumes, so they wait} while no node has that disk."});
    if (!dropped_.empty())
      warn({Weight::kDiffers,
            "[{who} {mounts its|mount their} volumes without {what}], which terrace does not support."},
           {dropped_.begin(), dropped_.end()});
  }

 private:
  void warn(Cause cause, std::vector<std::string> what = {}, std::string where = {}) {
    project_.warnings.add(cause, {name_, std::move(what), std::move(where)});
  }

  void check_replicas(const Json& service) {
    const Json& deploy = object_at(service, "deploy");
    const bool is_global = text_at(deploy, "mode").starts_with("global");
    const bool is_colocated = text_at(object_at(deploy, "labels"), kColocateLabel) == "true";
    if (is_colocated && is_global)
      throw AppProblem{fmt::format("{} is global, and can't have {}", name_, kColocateLabel),
                       "A global service runs on each node. Remove the label."};
    if (is_global && !own_.empty())
      warn({Weight::kBreaks,
            "{who} {is|are} global, so each node has its own copy of {what}. These are not backed up or moved."},
           {own_.begin(), own_.end()});
  }

  // Docker would give each new task an empty volume.
  void name_volume(Json& mount) {
    const std::string key = key_from(name_ + clean_path(text_at(mount, "target")));
    project_.document["volumes"].emplace(key, Json::object());
    mount["source"] = key;
  }

  // Converts PATH[:OPTIONS].
  Json tmpfs_mount(const std::string& entry) {
    static const RE2 kMode("mode=([0-7]{1,5})");
    const size_t colon = entry.find(':');
    Json mount{{"type", "tmpfs"}, {"target", entry.substr(0, colon)}};
    if (colon == std::string::npos) return mount;
    for (const std::string& option : split(entry.substr(colon + 1), ',')) {
      budget_.spend(Budget::kValueBytes);
      if (option.starts_with("size=") && parse_bytes(option.substr(5))) {
        mount["tmpfs"]["size"] = option.substr(5);
      } else if (int mode = 0; RE2::FullMatch(option, kMode, RE2::Octal(&mode))) {
        mount["tmpfs"]["mode"] = mode;
      } else if (option == "exec") {
        mount["tmpfs"]["exec"] = "true";
      } else if (option == "ro") {
        mount["read_only"] = true;
      } else if (option != "rw" && option != "noexec" && option != "nosuid" && option != "nodev" && !option.empty()) {
        dropped_.insert("the tmpfs option " + option);  // the others are Docker's defaults
      }
    }
    return mount;
  }

  void check_subpath(const Json& mount) const {
    const std::string subpath = text_at(object_at(mount, "volume"), "subpath");
    if (subpath.empty()) return;
    if (text_at(mount, "source").empty())
      throw AppProblem{fmt::format("{} has a subpath in a volume without a name", name_),
                       "Such a volume is empty. Set \"source\"."};
    if (subpath.starts_with('/') || (clean_path(subpath) + "/").starts_with("../"))
      throw AppProblem{fmt::format("{} has the invalid subpath \"{}\"", name_, subpath),
                       "Write a relative path inside the volume."};
  }

  void check_mount(Json& mount) {
    const std::string type = text_at(mount, "type"), source = text_at(mount, "source");
    const std::string target = text_at(mount, "target");
    if (type == "bind" && !source.starts_with('/'))
      throw AppProblem{fmt::format("{} mounts {} from this machine", name_,
                                   source.empty()               ? "a folder"
                                   : mounts_project_path(mount) ? shown_path(source)
                                                                : source),
                       mounts_project_path(mount)
                           ? "Only \"terrace apps deploy\" uploads a project's files. Use a config or a volume."
                           : "Nodes don't have that path. Move it into the project, and write it as ./NAME."};
    if (!target.starts_with('/'))
      throw AppProblem{fmt::format("{} has a mount with the target \"{}\"", name_, target),
                       "The target must be an absolute path in the container."};
    if (type.empty() || type == "npipe" || type == "image" || (type == "tmpfs" && !source.empty()))
      throw AppProblem{fmt::format("{} has an invalid type for its mount at {}", name_, target),
                       "Nodes can mount the types volume, bind, and tmpfs without a source."};
    for (const Json& option : take_member(mount, "options")) dropped_.insert("the option " + option.get<std::string>());
    // Docker rejects the settings of another type.
    for (const std::string other : {"bind", "volume", "tmpfs"}) {
      if (other != type && !take_member(mount, other.c_str()).is_null())
        dropped_.insert(fmt::format("the {} options at {}", other, target));
    }
    // Docker's API accepts these for a service, and forgets them.
    if (const std::string recursive = text_at(object_at(mount, "bind"), "recursive");
        recursive == "writable" || recursive == "readonly") {
      mount["bind"].erase("recursive");
      dropped_.insert(fmt::format("recursive: {} at {}", recursive, target));
    }
    check_subpath(mount);
    if (object_at(mount, "tmpfs").contains("size"))
      mount["tmpfs"]["size"] = *parse_bytes(text_at(mount["tmpfs"], "size"));
    if (type == "volume" && source.empty()) name_volume(mount);
    if (type == "volume" && is_local_volume(definition_of(project_, "volumes", text_at(mount, "source"), name_)))
      own_.insert(text_at(mount, "source"));
    if (type != "bind") return;
    const std::string place = project_.places.of(name_, "volumes", source);
    if (source.ends_with("/docker.sock")) {
      warn({Weight::kExposes,
            "{who} {mounts|mount} Docker's socket, which gives {it|each} root access to its node. The node's Docker is "
            "not a swarm manager."});
    } else if (mounts_time_zone(mount)) {
      warn({Weight::kDiffers,
            "{who} {runs|run} without {what}{where}, which the nodes lack. They use UTC. Remove the mount, and set the "
            "variable TZ."},
           {source}, place);
    } else if (!flag_at(mount, "read_only")) {
      warn({Weight::kBreaks,
            "A bind mount must exist on the node. Outside /opt/data, its data is in no backup, and is lost with that "
            "node: {what}."},
           {source});
    } else if (!is_on_each_node(clean_path(source))) {
      warn({Weight::kBreaks,
            "{who} can start only on a node that has {what}{where}. If it is only on your own server, remove the "
            "mount. Ship a file from the project as ./NAME, and give a key as a secret."},
           {source}, place);
    }
  }

  Project& project_;
  Budget& budget_;
  std::string name_;               // of the current service
  std::set<std::string> dropped_;  // its options
  std::set<std::string> own_;      // its local volumes
};

}  // namespace

bool mounts_time_zone(const Json& mount) {
  const std::string source = clean_path(text_at(mount, "source"));
  return text_at(mount, "type") == "bind" && (source == "/etc/localtime" || source == "/etc/timezone");
}

bool is_shared_volume(const Json& volume) {
  return text_at(object_at(volume, "labels"), kSharedLabel) == "true";
}

Status<AppProblem> check_shared_volume(const std::string& name, const Json& volume) {
  static const RE2 kFolderName(R"([[:alnum:]][\w.-]{0,127})");
  if (!RE2::FullMatch(name, kFolderName))
    return Failure{AppProblem{fmt::format("Invalid name \"{}\" of a shared volume", name),
                              "The name must begin with a letter or digit, and have up to 128 letters, digits, dots, "
                              "hyphens and underscores."}};
  for (const auto& [key, value] : volume.items()) {
    if (key != "labels" && !(key == "driver" && value == "local"))
      return Failure{AppProblem{fmt::format("The volume {} is shared, and can't use {}", name, key),
                                "terrace names a shared volume, and sets its driver and options. Remove that key."}};
  }
  return {};
}

bool is_local_volume(const Json& volume) {
  if (is_shared_volume(volume)) return false;
  const std::string type = text_at(object_at(volume, "driver_opts"), "type");
  if (text_at(object_at(volume, "labels"), kDisposableLabel) == "true") return false;
  return volume.value("driver", "local") == "local" && !type.starts_with("nfs") && type != "cifs" && type != "tmpfs";
}

void translate_mounts(Project& project, Budget& budget) {
  for (const auto& [name, volume] : project.document["volumes"].items()) {
    const Status<AppProblem> checked =
        is_shared_volume(volume) ? check_shared_volume(name, volume) : Status<AppProblem>();
    if (!checked.ok()) project.problems.add(checked.error());
    if (const Json& options = object_at(volume, "driver_opts"); has_bind_option(text_at(options, "o")))
      project.warnings.add({Weight::kBreaks,
                            "The {volume|volumes} {who} {is the folder|are the folders} {what}, which must exist on "
                            "{its|their} node. Each other name of {that|such a} folder has the same files."},
                           {name, {text_at(options, "device")}});
  }
  MountTranslator translator(project, budget);
  for_each_service(project, std::bind_front(&MountTranslator::translate, &translator));
}

}  // namespace terrace::compose
