#include "cluster/secrets/ssh_key.h"

#include <fmt/format.h>
#include "aws/objects.h"
#include "aws/provider/values.h"
#include "base/encoding.h"
#include "cluster/cluster_lock.h"
#include "cluster/may_change.h"
#include "pki/openssh.h"

namespace terrace::cluster {

namespace {

Status<> write_public_key(Directory& directory, const std::string& half) {
  const std::string path = key_path(directory.values().name);
  TRY(on_disk("Cannot write the public key", directory.files.make_directories(directory_of(path))));
  return on_disk("Cannot write the public key",
                 directory.files.write_atomic(path + ".pub", half + " " + directory.values().name + "\n", 0644));
}

Status<> write_private_key(Directory& directory, KeyPlaces& places, const std::string& text) {
  const std::string path = key_path(directory.values().name);
  places.local = text;
  if (!places.half())
    return refuse("Cannot read the stored private key",
                  fmt::format("s3://{}/{} is not a private key in OpenSSH format. Delete that object, then run "
                              "\"terrace keys create\" on a machine that has {}.",
                              directory.bucket("config"), stored_key_name(directory.values().name), path));
  TRY(write_public_key(directory, *places.half()));
  TRY(on_disk("Cannot write the private key", directory.files.write_atomic(path, text, 0600)));
  directory.reporter.say(fmt::format("Created {0} and {0}.pub", path));
  return {};
}

Result<KeyPair> import_key_pair(Directory& directory, const std::string& half) {
  const std::string& name = directory.values().name;
  const std::string text = half + " " + name;
  nlohmann::json params = {{"KeyName", name}, {"PublicKeyMaterial", base64_encode(text)}};
  params["TagSpecifications"][0]["ResourceType"] = "key-pair";
  const auto given = directory.values().all.find("tags");
  const bool has_tags = given != directory.values().all.end() && given->second.has_content();
  nlohmann::json tags = has_tags ? aws::to_json(given->second) : nlohmann::json::object();
  tags["Cluster"] = name;
  for (const auto& [key, value] : tags.items())
    params["TagSpecifications"][0]["Tags"].push_back({{"Key", key}, {"Value", value}});
  const std::string id =
      TRY(directory.cluster().call("Importing the key pair", "ec2", "ImportKeyPair", params)).value("KeyPairId", "");
  directory.reporter.say(fmt::format("Imported the key pair {} into EC2 ({})", name, id));
  return KeyPair{id, text};
}

Status<> store_private_key(Directory& directory, KeyPlaces& places) {
  if (!directory.was_created("s3")) {
    directory.reporter.say(
        "The key is not stored in the config bucket, which does not exist yet. \"terrace up\" stores the key.");
    return {};
  }
  const std::string bucket = directory.bucket("config");
  TRY(directory.cluster().call("Storing the key",
                               store_key(directory.aws(), bucket, directory.values().name, *places.local)));
  places.stored = places.local;
  directory.reporter.say(
      fmt::format("Stored in s3://{}/{} (encrypted with KMS)", bucket, stored_key_name(directory.values().name)));
  return {};
}

Status<> run_ssh_add(Directory& directory) {
  const Result<std::string, std::string> added =
      directory.processes.run("ssh-add -q \"" + key_path(directory.values().name) + "\"");
  if (!added) return refuse("Cannot add the key to the ssh-agent", added.error());
  directory.reporter.say("Added to the ssh-agent");
  return {};
}

Result<std::string> new_private_key(Directory& directory, const KeyPlaces& places) {
  const std::string& name = directory.values().name;
  if (places.pair)
    return refuse(
        "The private key is not on this machine",
        fmt::format(
            "EC2 has a key pair {} ({}), but its private key is neither in {} nor in the config bucket. To store it, "
            "run \"terrace up s3\" on the machine that created it. Then run \"terrace keys fetch\" here. If it is "
            "lost, run \"terrace keys delete\" and create a new one.",
            name, places.pair->id, key_path(name)));
  Result<pki::PrivateKey, std::string> key = pki::make_key(pki::KeyKind::kEd25519);
  if (!key) return refuse("Cannot create the key", key.error());
  return pki::openssh_private(*key, name, directory.random);
}

// Writes what keys/ lacks, and fails unless all places have the same key or none.
Result<KeyPlaces> complete_local_key(Directory& directory) {
  const std::string& name = directory.values().name;
  KeyPlaces places = TRY(find_ssh_key(directory));
  if (!places.local) {
    const std::string key =
        TRY(places.stored ? Result<std::string>(*places.stored) : new_private_key(directory, places));
    TRY(write_private_key(directory, places, key));
  }
  const std::optional<std::string> half = places.half();
  if (!half)
    return refuse(
        "Cannot read the private key",
        key_path(name) + " is not a private key in OpenSSH format. Move it away and run the same command again.");
  if (places.pair_is_other())
    return refuse(
        "EC2 has a different key",
        fmt::format("The key pair {} ({}) does not match {}. To download the stored key, run \"terrace keys fetch\". "
                    "To start over, run \"terrace keys delete\".",
                    name, places.pair->id, key_path(name)));
  if (places.stored_is_other())
    return refuse(
        "The keys do not match",
        fmt::format("{} and s3://{}/{} are different keys. Move the wrong one away and run the same command again. To "
                    "delete both keys and the key pair, run \"terrace keys delete\".",
                    key_path(name), directory.bucket("config"), stored_key_name(name)));
  if (!directory.files.exists(key_path(name) + ".pub")) TRY(write_public_key(directory, *half));
  return places;
}

}  // namespace

std::optional<std::string> KeyPlaces::half() const {
  return local ? pki::openssh_public_half(*local) : std::nullopt;
}

Result<KeyPlaces> find_ssh_key(Directory& directory) {
  TRY(directory.connect());
  const std::string& name = directory.values().name;
  KeyPlaces places;
  Result<std::string, FileError> text = directory.files.read(key_path(name));
  if (text || !text.error().not_found()) places.local = TRY(on_disk("Cannot read the private key", std::move(text)));
  places.pair = TRY(directory.query("Reading key pairs", read_key_pair(directory.aws(), name)));
  if (!directory.was_created("s3")) return places;
  const std::optional<StoredObject> object = TRY(directory.query(
      "Reading the stored key", aws::read_object(directory.aws(), directory.bucket("config"), stored_key_name(name))));
  if (object) places.stored = object->body;
  return places;
}

Result<KeyPlaces> create_ssh_key(Directory& directory) {
  TRY(may_change(directory));
  ClusterLock lock(directory.cluster(), directory.reporter);
  TRY(lock.acquire("keys create"));
  KeyPlaces places = TRY(complete_local_key(directory));
  const std::string half = places.half().value();
  if (!places.pair) places.pair = TRY(import_key_pair(directory, half));
  if (!places.stored) TRY(store_private_key(directory, places));
  if (directory.has_variable("SSH_AUTH_SOCK"))
    TRY(run_ssh_add(directory));
  else
    directory.reporter.say("The key was not added to an ssh-agent: none is running (SSH_AUTH_SOCK is not set).");
  directory.reporter.say(pki::openssh_sha256(half) +
                         " is ready. Nodes launched after the next \"terrace up\" accept it.");
  return places;
}

Status<> write_ssh_key(Directory& directory) {
  TRY(complete_local_key(directory));
  return {};
}

Status<> import_ssh_key(Directory& directory) {
  const KeyPlaces places = TRY(find_ssh_key(directory));
  if (const std::optional<std::string> half = places.half(); half && !places.pair)
    TRY(import_key_pair(directory, *half));
  return {};
}

void discard_ssh_key(Directory& directory) {
  const Result<KeyPlaces> places = find_ssh_key(directory);
  if (!places.ok() || places->pair || places->stored) return;
  const std::string path = key_path(directory.values().name);
  if (!directory.files.remove(path + ".pub") || !directory.files.remove(path)) return;
  (void)directory.files.remove(directory_of(path));  // it stays if it has other files
  directory.reporter.say(fmt::format("Deleted the unused key {} again.", path));
}

Status<> delete_ssh_key(Directory& directory, Consent consent) {
  TRY(may_change(directory));
  const Cluster& cluster = directory.cluster();
  ClusterLock lock(cluster, directory.reporter);
  TRY(lock.acquire("keys delete"));
  const std::string& name = directory.values().name;
  const KeyPlaces places = TRY(find_ssh_key(directory));
  if (!places.local && !places.stored && !places.pair) {
    directory.reporter.say("This cluster has no SSH key.");
    return {};
  }
  const Question question{
      "Deletion", "Do you really want to delete the cluster's SSH key?",
      fmt::format("This deletes {}, the key pair in EC2 and the copy in the config bucket. Running nodes still accept "
                  "the key.",
                  key_path(name))};
  TRY(consent.ask(lock, question));
  if (places.local && directory.has_variable("SSH_AUTH_SOCK"))
    (void)directory.processes.run("ssh-add -q -d \"" + key_path(name) + "\"");  // it may not have been there
  if (places.pair) TRY(cluster.call("Deleting the key pair", "ec2", "DeleteKeyPair", {{"KeyName", name}}));
  if (places.stored)
    TRY(cluster.call("Deleting the stored key",
                     aws::remove_object(cluster.aws(), cluster.config_bucket(), stored_key_name(name))));
  for (const std::string& path : {key_path(name) + ".pub", key_path(name)})
    TRY(on_disk("Cannot delete the key file", directory.files.remove(path)));
  directory.reporter.say("Deleted the cluster's SSH key: the file, the key pair and the stored copy.");
  return {};
}

Status<> add_ssh_key_to_agent(Directory& directory) {
  KeyPlaces places = TRY(find_ssh_key(directory));
  if (!places.local && !places.stored)
    return refuse("No key found",
                  "Neither the cluster directory nor the config bucket has the cluster's key. To create one, "
                  "run \"terrace keys create\".");
  if (!places.local) TRY(write_private_key(directory, places, *places.stored));
  if (!directory.has_variable("SSH_AUTH_SOCK"))
    return refuse(
        "No ssh-agent is running",
        "SSH_AUTH_SOCK is not set. Start an agent with \"eval $(ssh-agent)\". Then run the same command again.");
  return run_ssh_add(directory);
}

Status<> fetch_ssh_key(Directory& directory) {
  KeyPlaces places = TRY(find_ssh_key(directory));
  if (!places.stored)
    return refuse("The config bucket has no SSH key",
                  !places.pair ? "The cluster has no key. To create one, run \"terrace keys create\"."
                               : "To store it, run \"terrace up s3\" on the machine that created it.");
  if (places.stored_is_other()) {
    const std::string backup = fmt::format("keys/replaced-{}.pem", hex_encode(sha256(*places.local)).substr(0, 8));
    TRY(on_disk("Cannot keep a copy of the local key", directory.files.write_atomic(backup, *places.local, 0600)));
    directory.reporter.say(
        fmt::format("{} was a different key. It is now in {}", key_path(directory.values().name), backup));
  }
  return write_private_key(directory, places, *places.stored);
}

}  // namespace terrace::cluster
