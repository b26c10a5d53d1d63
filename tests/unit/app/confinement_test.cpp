// Sweeps every field of Docker's specifications, in the two forms in which they reach Docker. The fields are those of
// the schema of `docker stack deploy` (3.13), and of ServiceSpec in the Engine's API (1.52).
#include "app/admission/confinement.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace::confinement_test {

using Json = nlohmann::json;
using Pointer = Json::json_pointer;
using Accepts = std::function<bool(const Json&)>;
using testing::IsEmpty;

const Listing kListing{{"arn:role", "1.dkr.ecr.eu-west-1.amazonaws.com/harbor/shop", "/harbor/apps/shop", ""},
                       "eu-west-1",
                       "169.254.170.2",
                       "ID",
                       "",
                       {"fs-1a.efs.eu-west-1.amazonaws.com", ""}};

// Has every field that is allowed.
Json safe_stack() {
  Json stack = Json::parse(R"({"version": "3.13",
    "services": {"web": {
      "cap_add": [], "cap_drop": ["NET_RAW"], "command": ["a"], "dns": ["1.1.1.1"], "dns_search": ["a"],
      "configs": [{"source": "c", "target": "/c", "uid": "1", "gid": "1", "mode": 256}],
      "secrets": [{"source": "s", "target": "/s", "uid": "1", "gid": "1", "mode": 256}],
      "deploy": {"endpoint_mode": "vip", "mode": "replicated", "replicas": 1, "labels": {"terrace.https": "a:1"},
        "placement": {"constraints": ["a==b"], "max_replicas_per_node": 1, "preferences": [{"spread": "a"}]},
        "resources": {"limits": {"cpus": "1", "memory": "1G", "pids": 1}, "reservations": {"cpus": "1", "memory": "1G",
          "generic_resources": [{"discrete_resource_spec": {"kind": "a", "value": 1}}]}},
        "restart_policy": {"condition": "any", "delay": "1s", "max_attempts": 1, "window": "1s"},
        "rollback_config": {"delay": "1s", "failure_action": "pause", "max_failure_ratio": 0.1, "monitor": "1s",
          "order": "stop-first", "parallelism": 1},
        "update_config": {"delay": "1s", "failure_action": "pause", "max_failure_ratio": 0.1, "monitor": "1s",
          "order": "stop-first", "parallelism": 1}},
      "entrypoint": ["a"], "environment": {"A": "b"}, "extra_hosts": ["a:1.1.1.1"], "hostname": "web_1",
      "healthcheck": {"disable": false, "interval": "1s", "retries": 1, "start_interval": "1s", "start_period": "1s",
        "test": ["CMD", "a"], "timeout": "1s"},
      "image": "a", "init": true, "isolation": "default", "labels": {"a": "b"},
      "logging": {"driver": "local", "options": {"max-size": "1m"}}, "networks": {"back": {"aliases": ["a.b_c"]}},
      "oom_score_adj": 1, "ports": [{"mode": "host", "protocol": "udp", "published": 61000, "target": 1}],
      "read_only": true, "stdin_open": true, "stop_grace_period": "1s", "stop_signal": "SIGINT", "sysctls": {"a": "1"},
      "tmpfs": ["/t"], "tty": true, "ulimits": {"nofile": {"soft": 1, "hard": 1}}, "user": "1", "working_dir": "/",
      "volumes": [{"type": "volume", "source": "data", "target": "/d", "read_only": true, "consistency": "cached",
                   "volume": {"nocopy": true, "subpath": "a"}}, {"type": "tmpfs", "target": "/u", "tmpfs": {"size": 1}}]}},
    "networks": {"back": {"attachable": true, "driver": "overlay", "external": false, "internal": true,
      "labels": {"a": "b"}, "ipam": {"driver": "default", "config": [{"subnet": "10.9.0.0/24"}]}},
      "https": {"attachable": true}},
    "volumes": {"data": {"driver": "local", "labels": {"terrace.disposable": "true"}},
      "up": {"name": "shop_up_1", "labels": {"terrace.shared": "true"}}},
    "configs": {"c": {"name": "shop_c_1", "file": "./ab12", "labels": {"a": "b"}, "template_driver": "golang"}},
    "secrets": {"s": {"external": true, "name": "shop_s_1"}}})");
  stack["volumes"]["up"]["driver_opts"] = shared_volume_options("shop", "up", kListing.storage);
  return stack;
}

// The schema's other fields, and the values that name what is not the application's own.
const Json kUnsafeInStack = Json::parse(R"({
  "/services/web": {"build": ".", "cap_add": ["SYS_ADMIN"], "cap_drop": ["CHOWN"], "cgroup_parent": "a",
    "cgroupns_mode": "host", "container_name": "a", "credential_spec": {"config": "a"}, "depends_on": ["a"],
    "devices": ["/dev/a"], "domainname": "a", "env_file": "/etc/a", "expose": ["1"], "external_links": ["a"],
    "hostname": "tasks.blog_web.blog_https", "image": "1.dkr.ecr.eu-west-1.amazonaws.com/harbor/blog", "ipc": "host",
    "isolation": "process", "links": ["a"], "mac_address": "a", "network_mode": "host", "pid": "host",
    "privileged": true, "restart": "no", "security_opt": ["a"], "shm_size": 1, "userns_mode": "host",
    "logging": {"driver": "awslogs", "options": {"awslogs-group": "/harbor/apps/blog"}}, "deploy.labels": {}},
  "/services/web/networks": {"https": {"aliases": ["a"]}},
  "/services/web/networks/back": {"driver_opts": {"a": "b"}, "ipv4_address": "10.9.0.2", "ipv6_address": "::2"},
  "/services/web/ports/0": {"published": 4789},
  "/services/web/volumes/0": {"type": "bind", "bind": {"propagation": "shared"}, "cluster": {}},
  "/services/web/volumes/1": {"type": "npipe"},
  "/networks/back": {"name": "blog_default", "driver": "macvlan", "driver_opts": {"a": "b"}, "external": true},
  "/networks/back/ipam": {"driver": "plugin"},
  "/networks/https": {"internal": true, "ipam": {"config": [{"subnet": "10.10.0.0/16"}]}},
  "/volumes/data": {"name": "blog_data", "driver": "plugin", "driver_opts": {"o": "bind"}, "external": {},
    "x-cluster-spec": {"group": "a"}},
  "/volumes/up": {"name": "blog_up_1"},
  "/volumes/up/driver_opts": {"device": ":/apps/blog/up", "o": "addr=fs-2b.efs.eu-west-1.amazonaws.com", "type": "none"},
  "/configs/c": {"name": "blog_c_1", "file": "../blog/ab12", "external": true, "template_driver": "plugin"},
  "/secrets/s": {"name": "blog_s_1", "file": "/etc/a", "driver": "plugin", "driver_opts": {}, "labels": {},
    "template_driver": "golang"}})");

const Json kNetworks = Json::parse(R"([{"Id": "1", "Name": "shop_back", "Driver": "overlay"},
  {"Id": "2", "Name": "blog_back", "Driver": "overlay"}, {"Id": "3", "Name": "shop_lan", "Driver": "macvlan"},
  {"Id": "4", "Name": "host", "Driver": "host"}])");

// Has every field that is allowed, and the empty ones that engines add.
Json safe_run() {
  Json run = Json::parse(R"({"Name": "shop_run_1", "Labels": {"terrace.run": "1"}, "EndpointSpec": {"Mode": "dnsrr"},
    "Mode": {"Replicated": {"Replicas": 1}}, "TaskTemplate": {
      "ForceUpdate": 1, "Runtime": "container", "LogDriver": {"Name": "awslogs"}, "Networks": [{"Target": "1"}],
      "Placement": {"Constraints": ["a==b"], "MaxReplicas": 1, "Platforms": [{"OS": "linux"}],
        "Preferences": [{"Spread": {"SpreadDescriptor": "a"}}]},
      "Resources": {"Limits": {"MemoryBytes": 1, "NanoCPUs": 1, "Pids": 1}, "MemorySwappiness": null,
        "Reservations": {"GenericResources": [{"DiscreteResourceSpec": {"Kind": "a"}}], "MemoryBytes": 1, "NanoCPUs": 1}},
      "RestartPolicy": {"Condition": "none"},
      "ContainerSpec": {"Args": ["a"], "CapabilityDrop": ["CAP_NET_RAW"], "Command": ["a"], "Dir": "/", "Env": ["A=b"],
        "Groups": ["1"], "Hosts": ["1.1.1.1 a"], "Init": true, "OomScoreAdj": 1, "OpenStdin": true, "ReadOnly": true,
        "StopGracePeriod": 1, "StopSignal": "SIGINT", "Sysctls": {"a": "1"}, "TTY": true, "User": "1", "Hostname": "a.b",
        "Ulimits": [{"Name": "nofile"}], "Image": "a", "Isolation": "default", "Labels": {"terrace.credentials": "ID"},
        "Privileges": {"CredentialSpec": null, "SELinuxContext": null, "NoNewPrivileges": true},
        "DNSConfig": {"Nameservers": ["1.1.1.1"], "Options": ["a"], "Search": ["a"]}, "Healthcheck": {"Test": ["NONE"]},
        "Configs": [{"ConfigID": "1", "ConfigName": "shop_c_1", "File": {"Name": "/c"}}],
        "Secrets": [{"SecretID": "1", "SecretName": "shop_s_1", "File": {"Name": "s"}}],
        "Mounts": [{"Type": "volume", "Source": "shop_up_1", "Target": "/u", "ReadOnly": true, "Consistency": "cached",
            "VolumeOptions": {"Labels": {"a": "b"}, "NoCopy": true, "Subpath": "a", "DriverConfig": {"Name": "local"}}},
          {"Type": "tmpfs", "Target": "/t", "TmpfsOptions": {"Mode": 1, "Options": [["exec"]], "SizeBytes": 1}}]}}})");
  run["TaskTemplate"]["LogDriver"]["Options"] = awslogs_options(kListing);
  run[Pointer("/TaskTemplate/ContainerSpec/Mounts/0/VolumeOptions/DriverConfig/Options")] =
      shared_volume_options("shop", "up", kListing.storage);
  return run;
}

const Json kUnsafeInRun = Json::parse(R"({
  "": {"Name": "blog_web", "Networks": [{"Target": "2"}], "UpdateConfig": {"Parallelism": 1},
    "RollbackConfig": {"Parallelism": 1}},
  "/Labels": {"terrace.https": "a:1"},
  "/EndpointSpec": {"Ports": [{"PublishedPort": 1}]},
  "/Mode": {"GlobalJob": {"a": 1}, "ReplicatedJob": {"MaxConcurrent": 1}},
  "/TaskTemplate": {"Runtime": "plugin", "PluginSpec": {"Name": "a"}, "NetworkAttachmentSpec": {"ContainerID": "a"},
    "LogDriver": {"Name": "syslog"}, "Networks": [{"Target": "3"}]},
  "/TaskTemplate/LogDriver/Options": {"awslogs-group": "/harbor/apps/blog", "awslogs-endpoint": "http://a"},
  "/TaskTemplate/Networks/0": {"Target": "2", "Aliases": ["a"], "DriverOpts": {"a": "b"}},
  "/TaskTemplate/Resources": {"SwapBytes": 1, "MemorySwappiness": 1},
  "/TaskTemplate/ContainerSpec": {"CapabilityAdd": ["CAP_SYS_ADMIN"], "Hostname": "a.b_c", "Isolation": "process",
    "Image": "1.dkr.ecr.eu-west-1.amazonaws.com/harbor/blog:1@sha256:ab"},
  "/TaskTemplate/ContainerSpec/Privileges": {"CredentialSpec": {"Config": "a"}, "SELinuxContext": {"Disable": true},
    "Seccomp": {"Mode": "unconfined"}, "AppArmor": {"Mode": "disabled"}},
  "/TaskTemplate/ContainerSpec/Configs/0": {"ConfigName": "blog_c_1"},
  "/TaskTemplate/ContainerSpec/Secrets/0": {"SecretName": "shop-eu_s_1"},
  "/TaskTemplate/ContainerSpec/Mounts/0": {"Type": "bind", "Source": "blog_data", "BindOptions": {"Propagation": "shared"},
    "ImageOptions": {"Subpath": "a"}},
  "/TaskTemplate/ContainerSpec/Mounts/1": {"Type": ""},
  "/TaskTemplate/ContainerSpec/Mounts/0/VolumeOptions/DriverConfig": {"Name": "plugin"},
  "/TaskTemplate/ContainerSpec/Mounts/0/VolumeOptions/DriverConfig/Options": {"device": ":/apps/blog/up",
    "o": "addr=10.0.0.1", "type": "none"}})");

// The user chooses the names in these, or Docker only reads numbers and text from them.
const std::set<std::string> kOpenObjects = {"environment", "labels",    "options",     "sysctls",
                                            "ulimits",     "File",      "Labels",      "Sysctls",
                                            "Ulimits",     "Platforms", "Preferences", "GenericResources"};

// Adds a field that no list knows to `value` and to each object in it.
void add_unknown_fields(const Json& value, const Pointer& at, Json& changes) {
  if (value.is_object() && !at.to_string().ends_with("networks") && std::ranges::count(at.to_string(), '/') != 1)
    changes[at.to_string()]["future_field"] = {{"a", "b"}};
  if (!value.is_structured()) return;
  for (const auto& [key, member] : value.items()) {
    if (!kOpenObjects.contains(key)) add_unknown_fields(member, at / key, changes);
  }
}

// Returns the changes, each made alone, that `accepts` lets pass.
std::vector<std::string> escapes(const Json& safe, Json changes, const Accepts& accepts) {
  add_unknown_fields(safe, Pointer(), changes);
  std::vector<std::string> passed;
  for (const auto& [place, fields] : changes.items()) {
    for (const auto& [field, value] : fields.items()) {
      Json changed = safe;
      changed.at(Pointer(place))[field] = value;
      if (accepts(changed)) passed.push_back((Pointer(place) / field).to_string());
    }
  }
  return passed;
}

bool accepts_stack(const Json& stack) {
  return check_confined_stack("shop", kListing, stack, {}).ok();
}

bool accepts_run(const Json& run) {
  return check_confined_run("shop", "web", kListing, run, kNetworks).ok();
}

TEST(Confinement, AStackHasOnlyTheListedFieldsAndItsOwnNames) {
  ASSERT_TRUE(accepts_stack(safe_stack())) << check_confined_stack("shop", kListing, safe_stack(), {}).error().summary;
  EXPECT_THAT(escapes(safe_stack(), kUnsafeInStack, accepts_stack), IsEmpty());
}

TEST(Confinement, ARunHasOnlyTheListedFieldsAndItsOwnNames) {
  ASSERT_TRUE(accepts_run(safe_run()))
      << check_confined_run("shop", "web", kListing, safe_run(), kNetworks).error().summary;
  EXPECT_THAT(escapes(safe_run(), kUnsafeInRun, accepts_run), IsEmpty());
}

TEST(Confinement, TheSweepFindsAFieldThatIsNotChecked) {
  const auto ignores_hostnames = [](Json stack) {
    stack["services"]["web"].erase("hostname");
    return accepts_stack(stack);
  };
  EXPECT_THAT(escapes(safe_stack(), kUnsafeInStack, ignores_hostnames), testing::ElementsAre("/services/web/hostname"));
}

}  // namespace terrace::confinement_test
