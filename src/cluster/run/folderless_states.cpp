#include "cluster/run/folderless_states.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/objects.h"
#include "aws/provider/advice.h"
#include "backends/s3_state_store.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "base/shell.h"
#include "base/text.h"
#include "cluster/aws_cli.h"
#include "cluster/state_values.h"
#include "lang/quote.h"
#include "stacks/state_places.h"
#include "state/session.h"

namespace terrace::cluster {

namespace {

constexpr std::string_view kStateFileSuffix = "/terraform.tfstate";

// Returns the stack of "../vpc/terraform.tfstate" or "vpc/terraform.tfstate", or an empty string.
std::string stack_of_state_path(std::string_view path) {
  if (!path.ends_with(kStateFileSuffix)) return {};
  path.remove_suffix(kStateFileSuffix.size());
  return std::string(path.substr(path.rfind('/') + 1));
}

// Returns the stacks whose states were read when `state` was last applied.
std::vector<std::string> stacks_read_by(const state::State& state) {
  std::set<std::string> names;
  for (const auto& [address, resource] : state.resources) {
    if (address.type != "terraform_remote_state") continue;
    for (const auto& [key, instance] : resource.instances) {
      if (!instance.current) continue;
      const nlohmann::json attributes = checked_json(instance.current->attributes);
      const nlohmann::json& config = object_at(object_at(attributes, "config"), "value");
      names.insert(stack_of_state_path(text_at(config, "path") + text_at(config, "key")));
    }
  }
  names.erase("");
  return {names.begin(), names.end()};
}

bool has_cluster_tag(const state::State& state, const std::string& cluster) {
  for (const auto& [address, resource] : state.resources) {
    for (const auto& [key, instance] : resource.instances) {
      if (address.mode != state::Mode::kManaged || !instance.current) continue;
      const nlohmann::json attributes = checked_json(instance.current->attributes);
      if (text_at(object_at(attributes, "tags_all"), "Cluster") == cluster) return true;
    }
  }
  return false;
}

class FolderlessSearch {
 public:
  explicit FolderlessSearch(Directory& directory) : directory_(directory) {}

  Checked<std::vector<FolderlessState>> run() {
    const stacks::StatePlace place = stacks::written_place(directory_.files);
    if (!place.bucket.empty()) search_bucket(place);
    search_folders();
    return std::move(found_);
  }

 private:
  void search_folders() {
    const Result<std::vector<DirectoryEntry>, FileError> entries = directory_.files.list("stacks");
    if (!entries) return;
    for (const DirectoryEntry& entry : *entries) {
      const std::string path = fmt::format("stacks/{}{}", entry.name, kStateFileSuffix);
      if (!entry.is_directory || directory_.has_stack(entry.name) || is_used(path) ||
          std::ranges::count(found_.value, entry.name, &FolderlessState::name) > 0)
        continue;
      state::LocalStateStore store(directory_.files, directory_.loop, directory_.random, {}, {path, "", ""});
      state::StateSession session(store, directory_.files, directory_.loop, directory_.random);
      const Diagnostics opened = directory_.loop.run(session.open());
      if (opened.has_errors()) {
        warn(path, opened.items().front().detail);
        continue;
      }
      std::vector<std::string> moves;
      for (const std::string& file : {path, store.journal().name()}) {
        if (directory_.files.exists(file))
          moves.push_back(fmt::format("mv {} {}", shell_argument(file), shell_argument(file + ".kept")));
      }
      add(entry.name, moves, session);
    }
  }

  void search_bucket(const stacks::StatePlace& place) {
    nlohmann::json config = {{"region", place.region}};
    if (!place.profile.empty()) config["profile"] = place.profile;
    const auto opened = directory_.until_signal(directory_.pool.open(config));
    if (!opened || !opened->value) return;  // the stacks report this error when they open their states
    aws::Backend& backend = *opened->value;
    const auto keys = directory_.until_signal(aws::list_objects(backend, place.bucket, ""));
    if (!keys) return;
    if (!*keys) return warn("s3://" + place.bucket, aws::with_advice(keys->error()));
    // Another bucket than the cluster's own may also hold the states of other projects.
    const bool is_own_bucket = place.bucket == directory_.values().bucket(backend.account_id, "states");
    // A stack whose first apply was killed has a journal, but no state.
    std::set<std::string> state_keys;
    for (const std::string& key : **keys) state_keys.insert(key.substr(0, key.rfind(".journal/")));
    const std::string move = aws_command("s3 mv", place.region, place.profile);
    for (const std::string& key : state_keys) {
      const std::string name = stack_of_state_path(key);
      const std::string url = fmt::format("s3://{}/{}", place.bucket, key);
      if (key != name + std::string(kStateFileSuffix) || name.starts_with('.') || is_used(url) ||
          directory_.has_stack(name))
        continue;
      backends::S3Place stored;
      stored.aws = opened->value;
      stored.bucket = place.bucket;
      stored.key = key;
      backends::S3StateStore store(directory_.loop, directory_.random, {}, "", std::move(stored));
      state::StateSession session(store, directory_.files, directory_.loop, directory_.random);
      const Result<Diagnostics> read = directory_.until_signal(session.open());
      if (!read) return;
      if (read->has_errors() && is_own_bucket) warn(url, read->items().front().detail);
      if (read->has_errors() || (!is_own_bucket && !has_cluster_tag(session.state(), directory_.values().name)))
        continue;
      std::vector<std::string> moves;
      if (std::ranges::count(**keys, key) > 0)
        moves.push_back(fmt::format("{} {} {}", move, shell_argument(url), shell_argument(url + ".kept")));
      if (session.has_leftovers())
        moves.push_back(fmt::format("{} --recursive {} {}", move, shell_argument(url + ".journal/"),
                                    shell_argument(url + ".kept.journal/")));
      add(name, moves, session);
    }
  }

  bool is_used(const std::string& state) const {
    return std::ranges::any_of(directory_.stacks().stacks(),
                               [&](const auto& each) { return each.second.state == state; });
  }

  // `moves` are the commands that rename the state and its journal.
  void add(const std::string& name, const std::vector<std::string>& moves, state::StateSession& session) {
    // A create without an outcome may have succeeded.
    const std::size_t objects = ids_of(session.state()).size() + session.open_intents().size();
    if (objects == 0) return;
    found_.value.push_back({name, session.store().name(), objects, stacks_read_by(session.state()),
                            "terrace down " + shell_argument(name), joined(moves, " && "), session.state()});
  }

  void warn(const std::string& place, const std::string& cause) {
    found_.diagnostics.warning(fmt::format("Cannot check {} for states without a folder", place), cause);
  }

  Directory& directory_;
  Checked<std::vector<FolderlessState>> found_;
};

// Returns a configuration without resources. Its data sources only order the stacks: a destroy does not read them.
std::string empty_stack_text(const FolderlessState& state, const stacks::StatePlace& place,
                             const std::set<std::string>& stacks) {
  std::string text = R"(variable "cluster_name" {}
variable "region" {}
variable "profile" {
  default = null
}
variable "allowed_account_ids" {
  type    = list(string)
  default = []
}
provider "aws" {
  region              = var.region
  profile             = var.profile
  allowed_account_ids = length(var.allowed_account_ids) > 0 ? var.allowed_account_ids : null
}
)";
  for (std::size_t i = 0; i < state.needs.size(); ++i) {
    if (!stacks.contains(state.needs[i])) continue;
    text += fmt::format(
        "data \"terraform_remote_state\" \"stack{}\" {{\nbackend = \"local\"\nconfig = {{ path = {} }}\n}}\n", i,
        lang::quoted_literal(fmt::format("../{}{}", state.needs[i], kStateFileSuffix)));
  }
  return state.place.starts_with("s3://") ? text + stacks::backend_text(place, state.name) : text;
}

}  // namespace

Checked<std::vector<FolderlessState>> find_folderless_states(Directory& directory) {
  return FolderlessSearch(directory).run();
}

Diagnostics name_folderless_states(Directory& directory, const std::vector<std::string>& destroyed) {
  Checked<std::vector<FolderlessState>> found = find_folderless_states(directory);
  for (const FolderlessState& each : found.value) {
    std::vector<std::string> used = each.needs;
    std::erase_if(used, [&](const std::string& name) { return std::ranges::count(destroyed, name) == 0; });
    Diagnostic diagnostic;
    diagnostic.severity = used.empty() ? Severity::kWarning : Severity::kError;
    diagnostic.summary = fmt::format("The stack {} has a state, but no folder", each.name);
    diagnostic.detail = fmt::format(
        "{} has {}, which this command leaves in AWS.{}\n\nTo manage them again, restore the files of stacks/{}. To "
        "destroy them:\n  {}\nTo keep them without terrace:\n  {}",
        each.place, count_text(each.objects, "object"),
        used.empty() ? "" : fmt::format(" They depend on {}, so nothing was destroyed.", joined(used)), each.name,
        each.destroy_command, each.keep_command);
    found.diagnostics.add(std::move(diagnostic));
  }
  return found.diagnostics;
}

std::map<std::string, std::string> empty_stacks(Directory& directory, const std::vector<FolderlessState>& states) {
  std::set<std::string> stacks(directory.stacks().order().begin(), directory.stacks().order().end());
  for (const FolderlessState& each : states) stacks.insert(each.name);
  std::map<std::string, std::string> sources;
  for (const FolderlessState& each : states)
    sources["stacks/" + each.name + "/main.tf"] =
        empty_stack_text(each, stacks::written_place(directory.files), stacks);
  return sources;
}

}  // namespace terrace::cluster
