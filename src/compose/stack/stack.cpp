#include "compose/stack/stack.h"

#include <array>
#include <set>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "compose/files.h"
#include "compose/keys.h"
#include "compose/merge.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

constexpr size_t kMaxNameInDocker = 63;

// "networks" -> "network"
std::string singular(const std::string& part) {
  return part.substr(0, part.size() - 1);
}

struct DroppedKeys {
  Problems& problems;
  std::set<std::string> ignored = {};
  std::set<std::string> harmless = {};
};

// Removes the unsupported keys below `mapping`.
void drop_unsupported(const Key& key, Json& mapping, const std::string& owner, const std::string& prefix,
                      DroppedKeys& dropped) {
  for (auto each = mapping.begin(); each != mapping.end();) {
    const Key* child = key.child(each.key());
    if (child == nullptr) {
      ++each;
      continue;
    }
    const std::string path = prefix + each.key();
    if (child->support == Support::kUsed) {
      if (child->form == Form::kMapping) drop_unsupported(*child, *each, owner, path + ".", dropped);
      if (child->form == Form::kList || child->form == Form::kNamed) {
        for (Json& entry : *each) drop_unsupported(*child, entry, owner, path + ".", dropped);
      }
      if (child->form == Form::kPairs) {
        for (Json& value : *each) value = value.is_null() ? Json("") : std::move(value);
      }
      // An empty value, often that of a variable, means the default.
      const bool is_empty = each->is_null() || (child->form == Form::kText && *each == "") ||
                            (child->form == Form::kMapping && each->empty());
      each = is_empty ? mapping.erase(each) : std::next(each);
      continue;
    }
    const bool is_set = *each != false && *each != "" && !each->empty();
    if (is_set && child->support == Support::kRefused)
      dropped.problems.add({fmt::format("{} can't use {}", owner, path), child->reason});
    if (is_set) (child->support == Support::kHarmless ? dropped.harmless : dropped.ignored).insert(path);
    each = mapping.erase(each);
  }
}

// Docker labels a volume for SELinux by itself, so :z only matters for a bind mount.
void drop_labels_of_volumes(Json& service) {
  if (!service.contains("volumes")) return;
  for (Json& mount : service["volumes"]) {
    if (text_at(mount, "type") == "volume" && object_at(mount, "bind").contains("selinux"))
      mount["bind"].erase("selinux");
  }
}

void drop_unsupported_keys(Project& project) {
  for (Json& service : project.document["services"]) drop_labels_of_volumes(service);
  for (auto& [part, entries] : project.document.items()) {
    const Key& key = *compose_keys().child(part);
    if (key.support == Support::kRefused && !entries.empty())
      project.problems.add({fmt::format("{} can't use {}", project.name, part), key.reason});
    for (auto& [name, entry] : entries.items()) {
      const bool is_service = part == "services";
      const std::string owner = is_service ? name : fmt::format("The {} {}", singular(part), name);
      DroppedKeys dropped{project.problems};
      drop_unsupported(key, entry, owner, "", dropped);
      const std::vector<std::string> harmless(dropped.harmless.begin(), dropped.harmless.end());
      const std::vector<std::string> ignored(dropped.ignored.begin(), dropped.ignored.end());
      if (!harmless.empty())
        project.warnings.add({Weight::kNote, "{what} {what:is|are} not used, for {who}."}, {name, harmless});
      if (ignored.empty()) continue;
      if (is_service) {
        project.warnings.add(kUnsupported, {name, ignored});
      } else {
        project.warnings.add(
            {Weight::kDiffers, "The [{who} {is|are} created without {what}], which terrace does not support."},
            {fmt::format("{} {}", singular(part), name), ignored});
      }
    }
  }
  project.document.erase("models");
}

void check_external_entries(Project& project) {
  for (const std::string part : {"networks", "volumes", "configs"}) {
    for (auto& [name, entry] : project.document[part].items()) {
      if (!flag_at(entry, "external")) {
        entry.erase("external");
        continue;
      }
      std::vector<std::string> others;
      for (const auto& [key, value] : entry.items()) {
        if (key != "external" && key != "name") others.push_back(key);
      }
      for (const std::string& key : others) entry.erase(key);
      if (!others.empty())
        project.warnings.add({Weight::kDiffers, "The [{who} {is|are} external, so {its|their} {what} is not used]."},
                             {fmt::format("{} {}", singular(part), name), others});
    }
  }
}

void check_configs_and_secrets(Project& project) {
  for (const std::string part : {"configs", "secrets"}) {
    for_each_service(project, [&](const std::string& name, const Json& service) {
      for (const Json& each : list_at(service, part.c_str()))
        project.problems.attempt([&] { definition_of(project, part, text_at(each, "source"), name); });
    });
    for (auto& [name, entry] : project.document[part].items()) {
      const bool is_external = flag_at(entry, "external");
      if (!is_external && !take_member(entry, "name").is_null())
        project.warnings.add({Weight::kNote,
                              "The {who} {does not use its|do not use their} \"name\" setting: terrace generates a new "
                              "name whenever {it|one} changes."},
                             {fmt::format("{} {}", singular(part), name)});
      if (is_external && part == "configs")
        project.warnings.add({Weight::kDiffers,
                              "The {config|configs} {who} {is|are} external: terrace does not create {it|them}, so a "
                              "new swarm will not have {it|them}. Give {it|each} a file."},
                             {name});
    }
  }
}

}  // namespace

const Json& definition_of(const Project& project, const std::string& part, const std::string& entry,
                          const std::string& service) {
  const Json& entries = project.document.at(part);
  if (entry.empty())
    throw AppProblem{fmt::format("{} uses a {} without a name", service, singular(part)), "Set \"source\"."};
  if (!entries.contains(entry))
    throw AppProblem{fmt::format("{} uses the {} {}, which is not defined", service, singular(part), entry),
                     fmt::format("Add it under \"{}\" at the top level of the Compose file.", part)};
  return entries[entry];
}

void check_name_in_docker(const Project& project, const std::string& kind, const std::string& name) {
  static const RE2 kValidEnd("[a-zA-Z0-9_-]*[a-zA-Z0-9]");
  const size_t longest = kMaxNameInDocker - project.name.size() - 1;
  if (name.size() <= longest && RE2::FullMatch(name, kValidEnd)) return;
  throw AppProblem{fmt::format("Invalid {} name \"{}\"", kind, name),
                   fmt::format("In swarm mode a name can have up to {} letters, digits, hyphens and underscores, and "
                               "must end with a letter or digit.",
                               longest)};
}

const Json& deploy_labels(const Json& service) {
  return object_at(object_at(service, "deploy"), "labels");
}

void for_each_service(Project& project, const std::function<void(const std::string& name, Json& service)>& step) {
  for (const auto& each : project.document["services"].items())
    project.problems.attempt([&] { step(each.key(), each.value()); });
}

std::string key_from(const std::string& identity) {
  constexpr size_t kMaxReadableLength = 48, kHashLength = 6;
  static const RE2 kSeparators("[^a-zA-Z0-9]+");
  std::string readable = identity;
  RE2::GlobalReplace(&readable, kSeparators, "-");
  return readable.substr(0, kMaxReadableLength) + "-" + short_hash(identity).substr(0, kHashLength);
}

void translate_to_stack(Project& project, const FileReader& read, const ProjectOptions& options, Budget& budget) {
  const std::array<std::function<void()>, 15> steps = {[&] { translate_project_paths(project, read, options, budget); },
                                                       [&] { keep_restrictions(project); },
                                                       [&] { drop_unsupported_keys(project); },
                                                       [&] { check_external_entries(project); },
                                                       [&] { check_labels(project); },
                                                       [&] { translate_secret_variables(project); },
                                                       [&] { check_addresses(project); },
                                                       [&] { check_access(project, options, budget); },
                                                       [&] { translate_services(project, budget); },
                                                       [&] { fix_host_names(project, options); },
                                                       [&] { translate_https(project); },
                                                       [&] { translate_ports(project, budget); },
                                                       [&] { translate_networks(project); },
                                                       [&] { translate_mounts(project, budget); },
                                                       [&] { check_configs_and_secrets(project); }};
  try {
    for (const std::function<void()>& step : steps) project.problems.attempt(step);
  } catch (const Json::exception&) {
    if (project.problems.empty()) throw;  // otherwise a step has met what an earlier one refused
  }
  project.problems.throw_if_any();
}

}  // namespace terrace::compose
