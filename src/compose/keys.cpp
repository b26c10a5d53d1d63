#include "compose/keys.h"

#include <algorithm>
#include <array>

#include "base/text.h"

namespace terrace::compose {

namespace {

// A line is: KEY[,KEY...] FORM [one_of=A|B] [short=CHILD] [ignored | harmless | refused: REASON]. Children are
// indented.
// A key that restricts a service must not be ignored. stack/restrictions.cpp has those whose value decides.
// An ignored flag causes no warning if it is false. acceptance/compose holds this table against Compose's schema.
constexpr std::string_view kKeyTable = R"(
name text
version any
include list short=path
  path,env_file paths
  project_directory path
models any refused: Nodes have no Docker Model Runner. Run the model as a service.
services named
  annotations,attach,develop,platform any harmless
  cgroup,cgroupns_mode,credential_spec any ignored
  cpu_count,cpu_percent,cpu_period,cpu_rt_period,cpu_rt_runtime,cpu_shares any ignored
  device_cgroup_rules,devices,domainname,external_links,gpus,mac_address any ignored
  ipc,runtime,userns_mode text ignored
  cpu_quota,cpuset text refused: Swarm mode can't keep that limit. Replace it with cpus, such as cpus: 0.5.
  cgroup_parent text refused: Swarm mode can't keep that group's limits. Replace it with cpus and mem_limit.
  blkio_config,storage_opt any refused: Swarm mode can't limit a task's use of the disk. Remove the setting.
  mem_swappiness,memswap_limit,pid,post_start,pre_start,pre_stop any ignored
  uts,volume_driver any ignored
  oom_kill_disable,privileged flag ignored
  models any refused: Nodes have no Docker Model Runner. Run the model as a service.
  provider any refused: Providers are plugins of docker compose, which nodes don't run. Name an image.
  use_api_socket flag refused: Tasks don't get your Docker credentials. Mount /var/run/docker.sock, and use a secret.
  volumes_from any refused: Swarm mode can't take another service's volumes. Name the volume in both services.
  build mapping short=context
    context path
    dockerfile,dockerfile_inline,isolation,network,provenance,sbom,shm_size,target text
    additional_contexts,args,labels,ssh pairs
    cache_from,cache_to,entitlements,no_cache_filter,platforms,tags texts
    no_cache,privileged,pull flag
    extra_hosts hosts
    secrets list short=source
      source,target,uid,gid text
      mode mode
    ulimits named
      hard,soft integer
  container_name,hostname,image,network_mode,pull_policy,pull_refresh_after,restart,stop_signal,user,working_dir text
  isolation text one_of=default|process|hyperv
  init,read_only,stdin_open,tty flag
  cap_add,cap_drop,dns,dns_opt,dns_search,expose,group_add,links,profiles,security_opt,tmpfs texts
  command,entrypoint command
  environment,labels,sysctls pairs
  mem_limit,mem_reservation,shm_size bytes
  oom_score_adj,pids_limit integer
  scale count
  cpus cpus
  extra_hosts hosts
  label_file paths
  stop_grace_period duration
  configs,secrets list short=source
    source,target,uid,gid text
    mode mode
  depends_on named
    condition text one_of=service_started|service_healthy|service_completed_successfully
    required,restart flag
  deploy mapping
    endpoint_mode text one_of=vip|dnsrr
    labels pairs
    mode text one_of=replicated|global|replicated-job|global-job
    replicas count
    placement mapping
      constraints texts
      max_replicas_per_node count
      preferences list
        spread text
    resources mapping
      limits mapping
        cpus cpus
        memory bytes
        pids integer
      reservations mapping
        cpus cpus
        memory bytes
        devices any ignored
        generic_resources list
          discrete_resource_spec mapping
            kind text
            value count
    restart_policy mapping
      condition text one_of=any|on-failure|none|always|unless-stopped|no
      delay,window duration
      max_attempts count
    rollback_config,update_config mapping
      delay,monitor duration
      failure_action text one_of=continue|pause|rollback
      max_failure_ratio ratio
      order text one_of=start-first|stop-first
      parallelism count
  env_file list short=path
    path path
    format text one_of=raw
    required flag
  extends mapping short=service
    file path
    service text
  healthcheck mapping
    disable flag
    interval,start_interval,start_period,timeout duration
    retries count
    test test
  logging mapping
    driver text
    options pairs
  networks named
    aliases texts
    driver_opts pairs
    gw_priority,interface_name,ipv4_address,ipv6_address,link_local_ips,mac_address,priority any ignored
  ports list
    host_ip,published text
    target count
    mode text one_of=ingress|host
    protocol text
    app_protocol,name any harmless
  ulimits named
    hard,soft integer
  volumes list
    type text one_of=bind|volume|tmpfs|cluster|npipe|image
    consistency,source,target text
    read_only flag
    image any refused: Swarm mode can't mount an image. Copy its files into the service's image.
    bind mapping
      propagation text one_of=private|rprivate|shared|rshared|slave|rslave
      create_host_path flag ignored
      recursive text one_of=enabled|disabled|writable|readonly
      selinux any ignored
    tmpfs mapping
      size bytes
      mode mode
    volume mapping
      nocopy flag
      labels any ignored
      subpath text
networks named
  driver,name text
  attachable,external,internal flag
  driver_opts,labels pairs
  enable_ipv4 any ignored
  enable_ipv6 flag ignored
  ipam mapping
    driver text
    options any ignored
    config list
      subnet text
      aux_addresses,gateway,ip_range any ignored
volumes named
  driver,name text
  driver_opts,labels pairs
  external flag
  x-cluster-spec any
configs named
  content,environment,name,template_driver text
  external flag
  file path
  labels pairs
secrets named
  environment,name,template_driver text
  external flag
  file path
  labels any ignored
  driver,driver_opts any refused: Secrets come from Parameter Store here. Use "terrace apps secret set".
)";

// In the order of Form.
constexpr std::array<std::string_view, 20> kFormNames = {
    "any",  "text",    "flag", "integer", "count", "ratio", "cpus",  "duration", "bytes", "mode",
    "path", "command", "test", "texts",   "paths", "hosts", "pairs", "mapping",  "named", "list"};

// Adds the keys of the lines from `at` on that are indented by `indent` to `parent`.
void add_keys(Key& parent, const std::vector<std::string>& lines, size_t& at, size_t indent) {
  constexpr std::string_view kRefused = " refused: ";
  while (at < lines.size() && lines[at].find_first_not_of(' ') == indent) {
    const std::string line = lines[at++].substr(indent);
    const size_t refused = line.find(kRefused);
    const std::vector<std::string> words = split(line.substr(0, refused), ' ');
    Key key;
    key.form = static_cast<Form>(std::find(kFormNames.begin(), kFormNames.end(), words.at(1)) - kFormNames.begin());
    for (const std::string& word : words) {
      const std::string value = word.substr(word.find('=') + 1);
      if (word.starts_with("one_of=")) key.choices = split(value, '|');
      if (word.starts_with("short=")) key.short_for = value;
      if (word == "ignored") key.support = Support::kIgnored;
      if (word == "harmless") key.support = Support::kHarmless;
    }
    if (refused != std::string::npos) {
      key.support = Support::kRefused;
      key.reason = line.substr(refused + kRefused.size());
    }
    add_keys(key, lines, at, indent + 2);
    for (const std::string& name : split(words[0], ',')) {
      key.name = name;
      parent.children[name] = key;
    }
  }
}

}  // namespace

const Key* Key::child(const std::string& child_name) const {
  const auto found = children.find(child_name);
  return found == children.end() ? nullptr : &found->second;
}

const Key& compose_keys() {
  static const Key kRoot = [] {
    Key root;
    root.form = Form::kMapping;
    size_t at = 0;
    add_keys(root, split(trim(kKeyTable), '\n'), at, 0);
    return root;
  }();
  return kRoot;
}

}  // namespace terrace::compose
