#include "cluster/run/upgrade_duties.h"

#include <algorithm>
#include <array>
#include "cluster/directory/values_file.h"
#include "stacks/state_places.h"

namespace terrace::cluster {

namespace {

// Early releases recorded no version, so their files tell them apart.
bool mentions(const PlatformText& files, const std::string& folder, const std::string& word) {
  return std::ranges::any_of(files, [&](const auto& each) {
    return each.first.starts_with(folder) && each.second.find(word) != std::string::npos;
  });
}

bool has_docker_settings(FileSystem& files) {
  return std::ranges::any_of(std::array{"etcd", "worker", "admiral"}, [&](const std::string& role) {
    return files.exists("nodes/" + role + "/files/etc/docker/daemon.json") ||
           files.exists("nodes/" + role + "/units/docker.service.d");
  });
}

}  // namespace

bool has_unstated_wide_roles(const PlatformText& before, const std::string& values) {
  return mentions(before, "stacks/applications/", "StringLikeIfExists = { \"s3:prefix\"") &&
         written_value(values, "applications").value_or("").find("github") != std::string::npos &&
         !written_value(values, "wide_deploy_roles");
}

std::vector<std::string> upgrade_duties(FileSystem& files, const PlatformText& before, const std::string& version,
                                        const std::string& values) {
  const auto is_set = [&](const char* name) {
    const std::string value = written_value(values, name).value_or("null");
    return value != "null" && value != "false" && value != "{}";
  };
  const bool is_before_0_5 = is_newer_version("0.5.0", version);
  const bool is_before_0_4 = is_newer_version("0.4.0", version);
  const bool is_0_1 = !mentions(before, "stacks/backups/", "resource");
  const bool is_before_0_3 = !mentions(before, "cluster/", "optional_stacks");
  const bool is_before_9173c602 = !mentions(before, "stacks/applications/", "resource");
  const bool has_containers = is_set("container_network");
  const bool is_shared = !stacks::written_place(files).bucket.empty();
  const std::pair<bool, const char*> duties[] = {
      {is_before_0_5,
       "Attach the policies of \"terrace permissions all\" again, also the read-only one. Then run \"terrace up "
       "existing\" and \"terrace roll etcd\". Until then, a worker that dies takes its volumes with it."},
      {is_before_0_5,
       "Destroy this cluster only with the new \"terrace down\". Terraform and 0.4.0 leave its kept disks and their "
       "snapshots."},
      {is_before_0_5,
       "A disk that you have attached by hand must be /dev/xvdc, or /dev/xvdb for Docker. A node mounts no other."},
      {is_before_0_5 && has_containers,
       "A deploy now stops where it would lose data, drop a restriction, or ignore a variable of the shell. A port on "
       "127.0.0.1 is no longer published. Run \"terrace apps deploy -dry-run\" for each project: it names the edit."},
      {is_before_0_5 && has_containers,
       "After the rolls, deploy each application again. Until then, the files in an image's own VOLUME go with their "
       "task, and a further replica gets an empty copy of a volume."},
      {is_before_0_5 && has_containers,
       "Each disk with volumes now gets snapshots, for about $0.05 a month for each GiB written. For none, set "
       "disk_snapshot_minutes = 0."},
      {is_before_0_5,
       "etcd now restores its newest snapshot once all its instances are terminated. To choose one yourself, first run "
       "\"terrace autorepair pause\"."},
      {is_before_0_5 && has_containers,
       "A database keeps its image's digest until you change the tag or add -pull=always. A lost volume without a "
       "backup waits for \"terrace apps volumes create\". \"terrace apps run\" needs -stdin or </dev/null in a pipe. "
       "Check your scripts."},
      {is_before_0_5 && is_set("public_https"),
       "A public service without a health check must listen within ten minutes. The proxy now compresses text, and "
       "makes its ETag weak. If clients send that in If-Match, add the label terrace.https.compress: \"false\"."},
      {is_before_0_4 && !written_value(values, "os").value_or("").starts_with("\"fedora"),
       "Run \"terrace updates hold\" until all nodes have the new agent. On Flatcar, that of 0.3.0 drains its node for "
       "15 minutes at each try of an update."},
      {is_before_0_4 && has_containers,
       "Check which application your deploys of staging have reached: without -name, 0.3.0 could deploy one project "
       "over another. The next deploy may ask for -name once, or for a line in .dockerignore."},
      {is_before_0_4 && has_containers,
       "Pass a build's arguments with -set. Give a service that needs a migration's work a depends_on, and a worker "
       "that must loop \"restart: always\"."},
      {is_before_0_4 && has_containers,
       "With -cluster, -auto-approve -skip-backup needs -allow-data-loss. The output of \"terrace apps run\" no longer "
       "goes to CloudWatch. Rename a secret of your own that is called like a part of database_url, such as "
       "database_url.host."},
      {is_before_0_3,
       "An empty argument or option is now an error, and more commands exit with 2 if their operation is not "
       "confirmed. "
       "Check your scripts."},
      {is_before_0_3 && is_set("protect_data"),
       "With -auto-approve, more commands need -allow-data-loss to delete data. Check your scripts."},
      {is_before_0_3 && has_containers,
       "Compose's name: now names a new application, and a service with build: and a local image is built. The next "
       "deploy restarts a service with a container_name. Run \"terrace apps deploy -dry-run\" for each project."},
      {!mentions(before, "modules/node-config/", "docker_defaults") && has_docker_settings(files),
       "A role's daemon.json now adds to those of common and of the platform. To drop a key, set it to null. Roll the "
       "nodes before you change a drop-in of Docker: older agents restart it on all workers at once."},
      {is_0_1, "Upgrade all operators: 0.1.0 ignores the lock that allows one change at a time."},
      {is_0_1 && has_containers,
       "After the roll, deploy each application with a volume again. \"terrace apps secret set\" now waits for its "
       "deploy."},
      {is_0_1 && is_set("os_version"),
       "os_version now turns off the updates of running nodes, including security fixes. Remove it from "
       "cluster.tfvars, unless you want that."},
      {is_0_1 && is_shared && (files.exists("stacks/elb-ci") || files.exists("stacks/elb-dockerhub")),
       "Older versions of the states of elb-ci and elb-dockerhub have the site's private key. If you use those stacks, "
       "run \"terrace certs renew -new-key site\"."},
      {is_0_1, "AWS_CA_BUNDLE now applies only to AWS. If you need it for other servers, set SSL_CERT_FILE."},
      {has_unstated_wide_roles(before, values),
       "The deploy roles keep their right to list two buckets, which CI jobs with 0.1.0 need. After you have upgraded "
       "those, remove wide_deploy_roles from cluster.tfvars."},
      {is_before_9173c602, "\"terrace up\" now waits until the cluster is healthy. Check your scripts."},
      {is_before_9173c602 && has_containers,
       "compose.override.yaml is now deployed. Run \"terrace apps check\" for each project."},
  };
  std::vector<std::string> notes;
  for (const auto& [applies, note] : duties) {
    if (applies) notes.emplace_back(note);
  }
  return notes;
}

}  // namespace terrace::cluster
