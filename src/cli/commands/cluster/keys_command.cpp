// keys: the cluster's ssh key. It lies in three places: keys/ of the cluster directory (0600), EC2's key pairs (the
// public half), and the config bucket (encrypted by KMS), from where another operator's machine gets it.
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/objects.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster/nodes.h"
#include "cli/run/cluster/operation.h"
#include "cluster/secrets/stored_key.h"
#include "pki/openssh.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::json;

// Where the key is, as far as it is known.
struct Places {
  std::optional<std::string> local;   // the private key's text
  std::optional<std::string> stored;  // the same in the config bucket
  std::string pair_id;                // key-..., empty where EC2 has none of this name
  std::string pair_public;            // "ssh-ed25519 AAAA..." as EC2 has it, with or without a comment
};

class Keys {
 public:
  // With `json` what is done is not told; the answer is what exists().
  explicit Keys(Context& context, bool json = false) : context_(context), access_(context), json_(json) {}

  // Looks at all places. Where `changing`, somebody else's lock on the cluster is honoured. False after an error was
  // shown.
  bool open(bool changing) {
    if (!access_.connect() || (changing && !access_.may_change())) return false;
    name_ = access_.values().name;
    Result<std::string, FileError> text = context_.files.read(key_path(name_));
    if (text) places_.local = std::move(*text);
    if (!text && !text.error().not_found()) {
      context_.fail("Cannot read the private key", text.error().message);
      return false;
    }
    return find_pair() && find_stored();
  }

  int create();
  int remove(bool approved);
  int exists();
  int add();
  int fetch();

 private:
  void say(const std::string& line) const {
    if (!json_) context_.print(line);
  }
  std::string object_key() const { return cluster::stored_key_name(name_); }
  bool has_bucket() { return access_.was_created("s3"); }
  bool find_pair();
  bool find_stored();
  bool write_local(const std::string& text);
  bool write_public(const std::string& half);
  bool pair_is_other(const std::string& half) const {
    return !places_.pair_id.empty() && !cluster::is_same_key(places_.pair_public, half);
  }
  bool stored_is_other() const { return places_.stored && places_.local && *places_.stored != *places_.local; }
  bool import_pair(const std::string& public_text);
  bool store();
  bool add_to_agent();
  bool has_agent() const { return !context_.environment.get("SSH_AUTH_SOCK").empty(); }

  Context& context_;
  ClusterAccess access_;
  bool json_;
  std::string name_;
  Places places_;
};

bool Keys::find_pair() {
  const auto pair = context_.loop.run(cluster::read_key_pair(access_.aws(), name_));
  if (!pair) return access_.refuse("Reading key pairs", pair.error());
  if (!pair->has_value()) return true;
  places_.pair_id = (*pair)->id;
  places_.pair_public = (*pair)->public_key;
  return true;
}

bool Keys::find_stored() {
  if (!has_bucket()) return true;
  Result<std::optional<aws::StoredObject>, aws::ApiError> object =
      context_.loop.run(aws::read_object(access_.aws(), access_.bucket("config"), object_key()));
  if (!object) return access_.refuse("Reading the stored key", object.error());
  if (object->has_value()) places_.stored = std::move((*object)->body);
  return true;
}

bool Keys::write_local(const std::string& text) {
  std::optional<std::string> half = pki::openssh_public_half(text);
  if (!half) return context_.refuse("Cannot read the private key", "It is not a private key in OpenSSH format.");
  if (!write_public(*half)) return false;
  Status<FileError> written = context_.files.write_atomic(key_path(name_), text, 0600);
  if (!written) return context_.refuse("Cannot write the private key", written.error().message);
  say(fmt::format("Created {} and {}.pub\n", key_path(name_), key_path(name_)));
  places_.local = text;
  return true;
}

bool Keys::write_public(const std::string& half) {
  Status<FileError> written = context_.files.make_directories(directory_of(key_path(name_)));
  if (written) written = context_.files.write_atomic(key_path(name_) + ".pub", half + " " + name_ + "\n", 0644);
  return written || context_.refuse("Cannot write the public key", written.error().message);
}

bool Keys::import_pair(const std::string& public_text) {
  Json params = Json::object();
  params["KeyName"] = name_;
  params["PublicKeyMaterial"] = base64_encode(public_text);
  Json tag = Json::object();
  tag["Key"] = "Cluster";
  tag["Value"] = name_;
  Json tags = Json::object();
  tags["ResourceType"] = "key-pair";
  tags["Tags"] = Json::array({tag});
  params["TagSpecifications"] = Json::array({tags});
  aws::ApiResult answer = context_.loop.run(access_.aws().client().call("ec2", "ImportKeyPair", params));
  if (!answer) return access_.refuse("Importing the key pair", answer.error());
  places_.pair_id = answer->value("KeyPairId", "");
  places_.pair_public = public_text;
  say(fmt::format("Imported the key pair {} into EC2 ({})\n", name_, places_.pair_id));
  return true;
}

bool Keys::store() {
  if (!has_bucket()) {
    say("The key is not stored in the config bucket, which does not exist yet. \"terrace up\" stores the key.\n");
    return true;
  }
  const Status<aws::ApiError> written =
      context_.loop.run(cluster::store_key(access_.aws(), access_.bucket("config"), name_, *places_.local));
  if (!written) return access_.refuse("Storing the key", written.error());
  places_.stored = places_.local;
  say(fmt::format("Stored in s3://{}/{} (encrypted with KMS)\n", access_.bucket("config"), object_key()));
  return true;
}

// False when a running agent did not take it.
bool Keys::add_to_agent() {
  if (!has_agent()) {
    say("The key was not added to an ssh-agent: none is running (SSH_AUTH_SOCK is not set).\n");
    return true;
  }
  aws::SystemProcessRunner processes;
  Result<std::string, std::string> added = processes.run("ssh-add -q \"" + key_path(name_) + "\"");
  if (!added) return context_.refuse("Cannot add the key to the ssh-agent", added.error());
  say("Added to the ssh-agent\n");
  return true;
}

// Every step that is done already is left alone, so that an interrupted run goes on.
int Keys::create() {
  if (!places_.local && places_.stored) {
    if (!write_local(*places_.stored)) return 1;
  } else if (!places_.local) {
    if (!places_.pair_id.empty())
      return context_.fail(
          "The private key is not on this machine",
          fmt::format(
              "EC2 has a key pair {} ({}), but its private key is neither in {} nor in the config bucket. To store it, "
              "run \"terrace up s3\" on the machine that created it. Then run \"terrace keys fetch\" here. If it is "
              "lost, run \"terrace keys delete\" and create a new one.",
              name_, places_.pair_id, key_path(name_)));
    Result<pki::PrivateKey, std::string> key = pki::make_key(pki::KeyKind::kEd25519);
    if (!key) return context_.fail("Cannot create the key", key.error());
    if (!write_local(pki::openssh_private(*key, name_, context_.random))) return 1;
  }
  std::optional<std::string> half = pki::openssh_public_half(*places_.local);
  if (!half)
    return context_.fail(
        "Cannot read the private key",
        key_path(name_) + " is not a private key in OpenSSH format. Move it away and run the same command again.");
  if (pair_is_other(*half))
    return context_.fail(
        "EC2 has a different key",
        fmt::format("The key pair {} ({}) does not match {}. To download the stored key, run \"terrace keys fetch\". "
                    "To start over, run \"terrace keys delete\".",
                    name_, places_.pair_id, key_path(name_)));
  if (stored_is_other())
    return context_.fail(
        "The keys do not match",
        fmt::format("{} and s3://{}/{} are different keys. Move the wrong one away and run the same command again. To "
                    "delete both keys and the key pair, run \"terrace keys delete\".",
                    key_path(name_), access_.bucket("config"), object_key()));
  if (!context_.files.exists(key_path(name_) + ".pub") && !write_public(*half)) return 1;
  if (places_.pair_id.empty() && !import_pair(*half + " " + name_)) return 1;
  if (!places_.stored && !store()) return 1;
  if (!add_to_agent()) return 1;
  say(fmt::format("{} is ready. Nodes launched after the next \"terrace up\" accept it.\n",
                  pki::openssh_sha256(*half)));
  if (json_) exists();
  return 0;
}

int Keys::remove(bool approved) {
  if (!places_.local && !places_.stored && places_.pair_id.empty()) {
    context_.print("This cluster has no SSH key.\n");
    return 0;
  }
  const cluster::Question question{
      "Deletion", "Do you really want to delete the cluster's SSH key?",
      fmt::format("This deletes {}, the key pair in EC2 and the copy in the config bucket. Running nodes still accept "
                  "the key.",
                  key_path(name_))};
  if (!approved && !context_.check(confirm(context_, question))) return 1;
  if (places_.local && has_agent()) {
    aws::SystemProcessRunner processes;
    (void)processes.run("ssh-add -q -d \"" + key_path(name_) + "\"");  // it may not have been there
  }
  if (!places_.pair_id.empty()) {
    Json params = Json::object();
    params["KeyName"] = name_;
    aws::ApiResult answer = context_.loop.run(access_.aws().client().call("ec2", "DeleteKeyPair", params));
    if (!answer) return access_.fail("Deleting the key pair", answer.error());
  }
  if (places_.stored) {
    Result<bool, aws::ApiError> removed =
        context_.loop.run(aws::remove_object(access_.aws(), access_.bucket("config"), object_key()));
    if (!removed) return access_.fail("Deleting the stored key", removed.error());
  }
  for (const std::string& path : {key_path(name_) + ".pub", key_path(name_)}) {
    Status<FileError> removed = context_.files.remove(path);
    if (!removed) return context_.fail("Cannot delete the key file", removed.error().message);
  }
  context_.print("Deleted the cluster's SSH key: the file, the key pair and the stored copy.\n");
  return 0;
}

int Keys::exists() {
  std::optional<std::string> half = places_.local ? pki::openssh_public_half(*places_.local) : std::nullopt;
  bool other_pair = half && pair_is_other(*half);
  bool all = places_.local && places_.stored && !places_.pair_id.empty() && !other_pair && !stored_is_other();
  if (json_) {
    nlohmann::ordered_json report = {{"name", name_},
                                     {"file", places_.local ? nlohmann::ordered_json(key_path(name_)) : nullptr},
                                     {"key_pair_id", places_.pair_id},
                                     {"key_pair_is_same", !places_.pair_id.empty() && half && !other_pair},
                                     {"stored", places_.stored.has_value()},
                                     {"stored_is_same", places_.stored && places_.local && !stored_is_other()},
                                     {"fingerprint", half ? pki::openssh_sha256(*half) : ""}};
    context_.print(json_text(report, 2) + "\n");
    return all ? 0 : 1;
  }
  std::string pair = places_.pair_id.empty() ? "missing" : places_.pair_id;
  std::string stored = places_.stored ? "s3://" + access_.bucket("config") + "/" + object_key()
                       : has_bucket() ? "missing"
                                      : "missing (the stack s3 was never created)";
  context_.print(fmt::format("file        {}\n", places_.local ? key_path(name_) : "missing"));
  context_.print(fmt::format("key pair    {}{}\n", pair, other_pair ? ", a different key" : ""));
  context_.print(fmt::format("stored      {}{}\n", stored, stored_is_other() ? ", a different key" : ""));
  if (half) context_.print("fingerprint " + pki::openssh_sha256(*half) + "\n");
  if (places_.stored && places_.stored != places_.local)
    context_.print("To download the stored key, run \"terrace keys fetch\".\n");
  return all ? 0 : 1;
}

int Keys::add() {
  if (!places_.local && !places_.stored)
    return context_.fail("No key found",
                         "Neither the cluster directory nor the config bucket has the cluster's key. To create one, "
                         "run \"terrace keys create\".");
  if (!places_.local && !write_local(*places_.stored)) return 1;
  if (!has_agent())
    return context_.fail(
        "No ssh-agent is running",
        "SSH_AUTH_SOCK is not set. Start an agent with: eval $(ssh-agent). Then run the same command again.");
  return add_to_agent() ? 0 : 1;
}

int Keys::fetch() {
  if (!places_.stored)
    return context_.fail("The config bucket has no SSH key",
                         places_.pair_id.empty()
                             ? "The cluster has no key. To create one, run \"terrace keys create\"."
                             : "To store it, run \"terrace up s3\" on the machine that created it.");
  if (stored_is_other()) {
    const std::string backup = fmt::format("keys/replaced-{}.pem", hex_encode(sha256(*places_.local)).substr(0, 8));
    const Status<FileError> kept = context_.files.write_atomic(backup, *places_.local, 0600);
    if (!kept) return context_.fail("Cannot keep a copy of the local key", kept.error().message);
    say(fmt::format("{} was a different key. It is now in {}\n", key_path(name_), backup));
  }
  return write_local(*places_.stored) ? 0 : 1;
}

int create_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("keys create [options]",
              "Creates the cluster's SSH key (Ed25519), imports it into EC2, stores it in the config bucket and adds "
              "it to a running ssh-agent. An existing key is kept.");
  flags.boolean("json", &json, "Print the locations of the key as JSON at the end.");
  if (auto code = context.parse(flags, arguments)) return *code;
  Keys keys(context, json);
  return keys.open(true) ? keys.create() : 1;
}

int delete_command(Context& context, const Arguments& arguments) {
  bool approved = false;
  Flags flags("keys delete [options]",
              "Deletes the cluster's SSH key: the file, the EC2 key pair and the copy in the config bucket.");
  flags.boolean("auto-approve", &approved, "Don't ask for confirmation.");
  if (auto code = context.parse(flags, arguments)) return *code;
  Keys keys(context);
  return keys.open(true) ? keys.remove(approved) : 1;
}

int exists_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("keys exists [options]",
              "Shows where the cluster's SSH key is stored. Exit code 1 if it is missing somewhere.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  Keys keys(context, json);
  return keys.open(false) ? keys.exists() : 1;
}

int add_command(Context& context, const Arguments& arguments) {
  Flags flags("keys add",
              "Adds the cluster's SSH key to the running ssh-agent. If the key is not on this machine, downloads it "
              "from the config bucket first.");
  if (auto code = context.parse(flags, arguments)) return *code;
  Keys keys(context);
  return keys.open(false) ? keys.add() : 1;
}

int fetch_key_command(Context& context, const Arguments& arguments) {
  Flags flags("keys fetch",
              "Downloads the cluster's SSH key from the config bucket into keys/. A different local key is kept under "
              "another name.");
  if (auto code = context.parse(flags, arguments)) return *code;
  Keys keys(context);
  return keys.open(false) ? keys.fetch() : 1;
}

constexpr Command kKeysSubcommands[] = {
    {"create", "Create the key and store it", create_command},
    {"exists", "Show where the key is stored", exists_command},
    {"fetch", "Download the key from the config bucket", fetch_key_command},
    {"add", "Add the key to the running ssh-agent", add_command},
    {"delete", "Delete the key", delete_command},
};

}  // namespace

int keys_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "keys",
                        "This command has subcommands for the cluster's SSH key, which is a local file, an EC2 key "
                        "pair and a copy in the config bucket.",
                        kKeysSubcommands, arguments);
}

}  // namespace terrace::cli
