// terrace keys (cluster/secrets/ssh_key.h).
#include <fmt/format.h>
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cluster/secrets/ssh_key.h"
#include "pki/openssh.h"

namespace terrace::cli {

namespace {

void print_key(Context& context, cluster::Directory& directory, const cluster::KeyPlaces& places, bool json) {
  const std::string& name = directory.values().name;
  const std::string file = cluster::key_path(name);
  const std::optional<std::string> half = places.half();
  if (json)
    return context.print_json({{"name", name},
                               {"file", places.local ? nlohmann::ordered_json(file) : nullptr},
                               {"key_pair_id", places.pair ? places.pair->id : ""},
                               {"key_pair_is_same", places.pair && half && !places.pair_is_other()},
                               {"stored", places.stored.has_value()},
                               {"stored_is_same", places.stored && places.stored == places.local},
                               {"fingerprint", half ? pki::openssh_sha256(*half) : ""}});
  const std::string stored = places.stored ? "s3://" + directory.bucket("config") + "/" + cluster::stored_key_name(name)
                             : directory.was_created("s3") ? "missing"
                                                           : "missing (the stack s3 was never created)";
  context.print(fmt::format("file        {}\nkey pair    {}{}\nstored      {}{}\n", places.local ? file : "missing",
                            places.pair ? places.pair->id : "missing",
                            places.pair_is_other() ? ", a different key" : "", stored,
                            places.stored_is_other() ? ", a different key" : ""));
  if (half) context.print("fingerprint " + pki::openssh_sha256(*half) + "\n");
  if (places.stored && places.stored != places.local)
    context.print("To download the stored key, run \"terrace keys fetch\".\n");
}

int create_key_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("keys create [options]",
              "Creates the cluster's SSH key (Ed25519), imports it into EC2, stores it in the config bucket and adds "
              "it to a running ssh-agent. An existing key is kept.");
  flags.boolean("json", &json, "Print the locations of the key as JSON at the end.");
  if (auto code = context.parse(flags, arguments)) return *code;
  return run_change(context, json, [&](cluster::Directory& directory) -> Status<> {
    const cluster::KeyPlaces places = TRY(cluster::create_ssh_key(directory));
    if (json) print_key(context, directory, places, true);
    return {};
  });
}

int delete_key_command(Context& context, const Arguments& arguments) {
  cluster::Consent consent;
  Flags flags("keys delete [options]",
              "Deletes the cluster's SSH key: the file, the EC2 key pair and the copy in the config bucket.");
  consent.add_auto_approve(flags);
  if (auto code = context.parse(flags, arguments)) return *code;
  return run_change(context, false,
                    [&](cluster::Directory& directory) { return cluster::delete_ssh_key(directory, consent); });
}

int exists_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("keys exists [options]",
              "Shows where the cluster's SSH key is stored. Exit code 1 if it is missing somewhere.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  return run_query(context, json, [&](cluster::Directory& directory) -> Result<int> {
    const cluster::KeyPlaces places = TRY(cluster::find_ssh_key(directory));
    print_key(context, directory, places, json);
    return places.is_everywhere() ? 0 : 1;
  });
}

int add_command(Context& context, const Arguments& arguments) {
  Flags flags("keys add",
              "Adds the cluster's SSH key to the running ssh-agent. If the key is not on this machine, downloads it "
              "from the config bucket first.");
  if (auto code = context.parse(flags, arguments)) return *code;
  return run_query(context, false, cluster::add_ssh_key_to_agent);
}

int fetch_key_command(Context& context, const Arguments& arguments) {
  Flags flags("keys fetch",
              "Downloads the cluster's SSH key from the config bucket into keys/. A different local key is kept under "
              "another name.");
  if (auto code = context.parse(flags, arguments)) return *code;
  return run_query(context, false, cluster::fetch_ssh_key);
}

constexpr Command kKeysSubcommands[] = {
    {"create", "Create the key and store it", create_key_command},
    {"exists", "Show where the key is stored", exists_command},
    {"fetch", "Download the key from the config bucket", fetch_key_command},
    {"add", "Add the key to the running ssh-agent", add_command},
    {"delete", "Delete the key", delete_key_command},
};

}  // namespace

int keys_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "keys",
                        "This command has subcommands for the cluster's SSH key, which is a local file, an EC2 key "
                        "pair and a copy in the config bucket.",
                        kKeysSubcommands, arguments);
}

}  // namespace terrace::cli
