// terrace lab up: starts the lab controller in its own namespaces, applies a cluster directory to the emulator, and
// waits until every node is healthy.
#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <limits>

#include <fmt/format.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "app/backups/restic.h"
#include "base/json_fields.h"
#include "base/own_process.h"
#include "cli/commands/lab/lab_boot.h"
#include "cli/commands/lab/lab_directory.h"
#include "cli/commands/lab/lab_programs.h"
#include "cli/commands/lab/lab_status.h"
#include "cluster/directory/values_file.h"
#include "compose/project.h"
#include "lab/control_groups.h"
#include "lab/hub.h"
#include "lab/namespaces.h"
#include "node/database/postgres.h"
#include "node/proxy/proxy.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::json;

constexpr const char* kCluster = "lab";
constexpr const char* kLabDomain = "lab.localhost";  // curl resolves its names to 127.0.0.1
constexpr Duration kPollInterval = std::chrono::milliseconds(300);
constexpr Duration kStartTimeout = std::chrono::seconds(90);
// A new account has 5 vCPUs, and a node takes 2.
constexpr int kMaxNodesOfNewAccount = 2;
constexpr int kStandInMemoryMib = 1024;
constexpr int kImageMemoryMib = 2048;
constexpr int kLeastMemoryMib = 512;
constexpr int kMostMemoryMib = 1 << 20;
constexpr int kMostBootsOfNewNode = 5;
constexpr int kHoursOfDay = 24;
constexpr size_t kConsoleLinesShown = 20;
// A socket path has at most 107 characters, and the path of a Docker socket adds this suffix to the lab's directory.
constexpr size_t kMaxDirectoryLength = 107 - sizeof("/nodes/i-0123456789abcdef0/disk/run/docker.sock") + 1;

// Returns the Python of moto_server's virtual environment, or else the one on PATH.
std::string python_with_moto(Context& context) {
  std::error_code error;
  const std::string sibling =
      (std::filesystem::canonical(find_program(context.environment.get("PATH"), "moto_server"), error).parent_path() /
       "python3")
          .string();
  return !error && ::access(sibling.c_str(), X_OK) == 0 ? sibling : "python3";
}

struct LabUpOptions {
  int size = 3;
  int workers = 1;
  bool containers = false;
  bool https = false;
  bool backups = false;
  bool empty = false;
  std::vector<std::string> preload;
  lab::EmulatorOptions emulator;
  LabKindFlags nodes;
  std::string image;
  std::string os = "flatcar";
  std::optional<int> memory_mib;

  bool boots() const { return nodes.kind() != lab::NodeKind::kPlain; }
};

bool are_machine_options_valid(Context& context, const LabUpOptions& options) {
  if (options.nodes.systemd && options.nodes.machines)
    return context.refuse("-systemd and -machines do not work together", "A lab has one kind of node. Choose one.");
  if (!options.nodes.machines && !options.image.empty())
    return context.refuse("-image needs -machines", "Only QEMU machines boot from a disk image.");
  if (options.nodes.systemd && options.memory_mib)
    return context.refuse("-memory does not work with -systemd", "It applies to plain nodes and to -machines.");
  if (options.os != "flatcar" && options.os != "fedora-coreos")
    return context.refuse("Invalid operating system", "-os must be flatcar or fedora-coreos.");
  if (options.os != LabUpOptions().os && options.empty)
    return context.refuse("-os does not work with -empty", "Set os in your cluster's cluster.tfvars.");
  if (options.os != LabUpOptions().os && !options.nodes.systemd && options.image.empty())
    return context.refuse("-os needs -systemd or -image", "Other nodes have no substitute for Fedora CoreOS.");
  if (options.memory_mib && (*options.memory_mib < kLeastMemoryMib || *options.memory_mib > kMostMemoryMib))
    return context.refuse("Invalid memory size",
                          fmt::format("-memory is in MiB, from {} to {}.", kLeastMemoryMib, kMostMemoryMib));
  if (options.image.empty()) return true;
  std::error_code error;
  if (!std::filesystem::is_regular_file(options.image, error) || std::filesystem::is_empty(options.image, error))
    return context.refuse("Cannot read the image " + options.image,
                          "It is empty or not a file. Use the QEMU image of Flatcar or Fedora CoreOS.");
  // Both publish their images compressed.
  std::string start(6, '\0');
  std::ifstream(options.image, std::ios::binary).read(start.data(), std::ssize(start));
  for (const auto& [magic, program] : {std::pair("BZh", "bunzip2"), {"\3757zXZ", "unxz"}, {"\037\213", "gunzip"}}) {
    if (start.starts_with(magic))
      return context.refuse("The image " + options.image + " is compressed",
                            fmt::format("Unpack it with {}.", program));
  }
  return true;
}

// Prints the error and returns false if the options are invalid.
bool are_valid(Context& context, const LabUpOptions& options) {
  if (options.size < 1 || options.size > 9 || options.size % 2 == 0)
    return context.refuse("Invalid size", "-size must be 1, 3, 5, 7 or 9.");
  if (options.workers < 0 || options.workers > kMaxLabWorkers)
    return context.refuse("Invalid number of workers", fmt::format("-workers must be from 0 to {}.", kMaxLabWorkers));
  if (options.empty && (options.size != LabUpOptions().size || options.workers != LabUpOptions().workers))
    return context.refuse("-size and -workers do not work with -empty",
                          "Set the sizes in your cluster's cluster.tfvars.");
  if (!options.empty && options.emulator.pending_verification)
    return context.refuse("-pending-verification needs -empty",
                          "Such an account can't launch the nodes of the lab's own cluster.");
  if (!options.empty && options.emulator.new_account && options.size + options.workers > kMaxNodesOfNewAccount)
    return context.refuse("The cluster is too large for a new account",
                          "Its quota of 5 vCPUs allows two nodes. Add -size=1 -workers=1, or -empty.");
  if (options.https && !options.containers)
    return context.refuse("-https needs -containers",
                          "The load balancer forwards requests to the containers of applications.");
  if (options.backups && !options.containers)
    return context.refuse("-backups needs -containers",
                          "restic runs in containers, next to the applications' volumes.");
  if (options.emulator.applications && (!options.containers || options.boots()))
    return context.refuse("-applications needs -containers, and does not work with -systemd or -machines",
                          "Add -containers, and leave out -systemd and -machines.");
  if (!options.preload.empty() && !options.containers && !options.boots())
    return context.refuse("-preload needs -containers", "Without -containers the nodes have no Docker Engine.");
  return are_image_archives(context, options.preload) && are_machine_options_valid(context, options);
}

class Up {
 public:
  Up(Context& context, Lab& lab, LabUpOptions options) : context_(context), lab_(lab), options_(std::move(options)) {}

  int run() {
    const int code = make();
    if (interrupts_.noted()) {
      context_.print("Interrupted. Removing the lab.\n");
      lab_.clear();
      return 130;
    }
    if (code != 0 && !keep_) lab_.clear();
    return code;
  }

 private:
  int make() {
    if (!check()) return 1;
    if (!make_directory()) return 1;
    print_versions();
    if (options_.boots() && !boot_.prepare()) return 1;
    if (!add_images()) return 1;
    kvm_ = options_.nodes.machines && boot_.kvm_works();
    if (interrupts_.noted() || !start_hub()) return 1;
    if (options_.boots() && !boot_.push_images(options_.preload)) return 1;
    if (options_.empty) {
      context_.print(
          "\nThe lab is up, without a cluster. To create one: terrace lab exec terrace new NAME\n"
          "To remove the lab: terrace lab down\n");
      return 0;
    }
    if (!make_cluster()) return 1;
    return await_nodes();
  }

  // Nodes that boot have etcd and Docker in their images.
  void print_versions() {
    std::vector<std::string> programs;
    if (!options_.boots()) programs.emplace_back("etcd");
    if (!options_.boots() && options_.containers) programs.emplace_back("dockerd");
    if (options_.https) programs.emplace_back("haproxy");
    if (options_.emulator.applications) programs.emplace_back("psql");
    if (!programs.empty()) context_.print("The lab runs " + program_versions(context_, programs) + ".\n");
  }

  bool has_tools(const std::vector<std::string>& tools, const std::string& advice) {
    for (const std::string& tool : tools) {
      if (!find_program(context_.environment.get("PATH"), tool).empty()) continue;
      context_.fail(tool + " is not installed", advice);
      keep_ = true;
      return false;
    }
    return true;
  }

  bool check() {
    std::vector<std::string> tools = {"ip", "moto_server"};
    if (!options_.boots()) tools.insert(tools.end(), {"etcd", "etcdctl", "terraced"});
    if (!has_tools(tools,
                   "The lab needs Debian's packages iproute2, etcd-server and etcd-client, moto's moto_server on PATH "
                   "(pip install \"moto[server]==5.2.1\"), and terraced next to terrace. \"./terrace-dev lab\" "
                   "installs all of "
                   "them."))
      return false;
    if (options_.boots() && !boot_.check(!options_.empty)) {
      keep_ = true;
      return false;
    }
    if (options_.https &&
        !has_tools(
            {"haproxy"},
            "With -https, HAProxy runs as the load balancer and the workers' proxy. Install Debian's package haproxy."))
      return false;
    if (options_.backups &&
        !has_tools({"restic", "busybox"}, "With -backups the lab runs restic 0.18 or later, and BusyBox."))
      return false;
    constexpr const char* kForApplications =
        "With -applications the lab runs ECR and PostgreSQL. Install Debian's packages docker-registry and postgresql.";
    if (options_.emulator.applications && find_psql(context_).empty()) {
      keep_ = true;
      return context_.refuse("PostgreSQL is not installed", kForApplications);
    }
    if (options_.emulator.applications && !has_tools({"docker-registry"}, kForApplications)) return false;
    const bool runs_engines = options_.containers && !options_.boots();
    if (runs_engines &&
        !has_tools({"dockerd", "docker", "containerd", "runc", "iptables"},
                   "With -containers each node runs a Docker Engine. Install Debian's package docker.io."))
      return false;
    if (runs_engines && lab_.directory().size() > kMaxDirectoryLength) {
      context_.fail(
          "The path of the lab's directory is too long",
          fmt::format("With -containers it can have up to {} characters. To use another directory, add -dir=DIR.",
                      kMaxDirectoryLength));
      keep_ = true;
      return false;
    }
    if (lab_.hub() != 0) {
      context_.fail("A lab is already running in " + lab_.directory(),
                    "To remove it, run \"terrace lab down\". To start a second one, add -dir=DIR.");
      keep_ = true;
      return false;
    }
    if (lab_.exists() && !lock()) {
      context_.fail("A lab is being started in " + lab_.directory(), "To start a second one, add -dir=DIR.");
      keep_ = true;
      return false;
    }
    if (lab_.exists()) {
      context_.print("Removing the files of a killed lab in " + lab_.directory() + ".\n");
      return lab_.clear();
    }
    if (context_.files.exists(lab_.directory())) {
      context_.fail("The directory already exists",
                    lab_.directory() + " was not created by a lab. To use another directory, add -dir=DIR.");
      keep_ = true;
      return false;
    }
    return true;
  }

  // Creates the lab's marker, and holds it until this command ends.
  bool lock() {
    auto locked = context_.files.try_lock(lab_.marker());
    if (!locked.ok() || !*locked) return false;
    lock_ = std::move(**locked);
    return true;
  }

  std::string preload_folder() const { return lab_.directory() + "/preload"; }

  bool make_directory() {
    const Status<FileError> made = context_.files.make_directories(lab_.directory(), 0700);
    if (!made.ok()) return context_.refuse("Cannot create the lab's directory", made.error().message);
    if (!lock()) {
      keep_ = true;
      return context_.refuse("Cannot lock the lab's directory",
                             "Check that no other \"terrace lab up\" uses " + lab_.directory() + ".");
    }
    std::error_code error;
    std::filesystem::create_directory(lab_.programs(), error);
    if (!error) std::filesystem::create_symlink(own_program(), lab_.programs() + "/terrace", error);
    if (!error) std::filesystem::create_directory(preload_folder(), error);
    if (error) return context_.refuse("Cannot create the lab's directory", lab_.directory() + ": " + error.message());
    if (options_.boots()) return true;
    // Copy the archives: nodes may launch at any later time, and they do not see every folder of this machine.
    for (size_t i = 0; i < options_.preload.size(); ++i) {
      std::filesystem::copy_file(options_.preload[i], fmt::format("{}/{:03}.tar", preload_folder(), i + 1), error);
      if (error) return context_.refuse("Cannot copy the image archive " + options_.preload[i], error.message());
    }
    return true;
  }

  bool add_images() {
    const auto on_path = [&](const char* name) { return find_program(context_.environment.get("PATH"), name); };
    if (options_.https && !add_image(node::kDefaultProxyImage, {on_path("haproxy")})) return false;
    if (options_.backups && !add_image(app::kDefaultResticImage, {on_path("restic"), on_path("busybox")})) return false;
    if (!options_.emulator.applications) return true;
    std::vector<std::string> clients = {find_psql(context_)};
    const std::string folder = directory_of(clients.front());
    if (options_.backups)
      clients.insert(clients.end(), {folder + "/pg_dump", folder + "/pg_restore", on_path("busybox")});
    return add_image(node::kDefaultPsqlImage, clients);
  }

  // Lets programs of this machine stand in for an image that nodes pull.
  bool add_image(const std::string& image, const std::vector<std::string>& programs) {
    options_.preload.push_back(
        fmt::format("{}/{}.tar", preload_folder(), std::filesystem::path(programs.front()).filename().string()));
    return boot_.make_image(image, programs, options_.preload.back());
  }

  bool start_hub() {
    lab::Contained hub;
    hub.arguments = {own_program(), "lab", "hub", "-dir=" + lab_.directory(), "-python=" + python_with_moto(context_)};
    if (options_.containers) hub.arguments.emplace_back("-containers");
    if (options_.emulator.applications) hub.arguments.emplace_back("-applications");
    // Nodes that boot get their agent from the cluster, so it may be missing here.
    if (const std::string agent = find_program(context_.environment.get("PATH"), "terraced"); !agent.empty())
      hub.arguments.push_back("-terraced=" + agent);
    if (!options_.preload.empty()) hub.arguments.push_back("-preload=" + preload_folder());
    if (options_.nodes.systemd) hub.arguments.emplace_back("-systemd");
    if (!options_.boots() && options_.memory_mib)
      hub.arguments.push_back(fmt::format("-memory={}", *options_.memory_mib));
    if (options_.nodes.machines) {
      const int memory = options_.memory_mib.value_or(options_.image.empty() ? kStandInMemoryMib : kImageMemoryMib);
      hub.arguments.insert(hub.arguments.end(),
                           {"-machines", fmt::format("-memory={}", memory), fmt::format("-kvm={}", kvm_)});
      if (!options_.image.empty())
        hub.arguments.push_back("-image=" + std::filesystem::absolute(options_.image).string());
    }
    if (options_.emulator.new_account) hub.arguments.emplace_back("-new-account");
    if (options_.emulator.free_plan) hub.arguments.emplace_back("-free-plan");
    if (options_.emulator.pending_verification) hub.arguments.emplace_back("-pending-verification");
    hub.environment = lab_environment(context_);
    hub.directory = lab_.directory();
    hub.log = lab_.log();
    const Result<pid_t> started = lab::start_contained(hub);
    if (!started.ok()) return context_.refuse("The lab cannot be started", started.error().message);
    const Json record = {{"pid", *started}, {"start", lab::start_of(*started)}};
    const Status<FileError> written =
        context_.files.write_atomic(lab::record_path(lab_.directory()), json_text(record) + "\n", 0600);
    if (!written.ok()) {
      ::kill(*started, SIGKILL);
      return context_.refuse("The lab cannot be started", written.error().message);
    }
    if (options_.nodes.systemd) {
      const Status<> watched = lab::after_end_of(*started, [&] { lab::forget_all_containers(lab_.directory()); });
      if (!watched.ok()) return context_.refuse("The lab cannot be started", watched.error().message);
    }
    const Duration end = context_.clock.monotonic() + kStartTimeout;
    bool joined = false;
    while (!interrupts_.noted()) {
      ::waitpid(*started, nullptr, WNOHANG);
      if (lab_.hub() == 0 || context_.clock.monotonic() >= end) {
        const Result<std::string, FileError> log = context_.files.read(lab_.log());
        return context_.refuse("The lab did not start", log.ok() ? *log : log.error().message);
      }
      if (!joined) joined = lab::join_network(*started).ok();
      if (joined && lab_.control("GET", "/status").ok()) {
        show_events();
        return true;
      }
      ::usleep(50000);
    }
    return false;
  }

  bool step(const std::vector<std::string>& arguments, const std::string& directory) {
    if (interrupts_.noted()) return false;
    std::vector<std::string> words = {own_program()};
    words.insert(words.end(), arguments.begin(), arguments.end());
    const Result<int> code = lab_.run(words, {}, directory);
    if (!code.ok()) return context_.refuse("Running terrace in the lab", code.error().message);
    return *code == 0;
  }

  bool make_cluster() {
    if (!step({"new", kCluster, "-region", kLabRegion, "-allow-ssh-cidr", "192.0.2.1/32"}, lab_.directory()))
      return false;
    const std::string path = lab_.cluster() + "/cluster.tfvars";
    Result<std::string, FileError> values = context_.files.read(path);
    if (!values.ok()) return context_.refuse("Cannot read the lab's cluster.tfvars", values.error().message);
    std::string text = cluster::with_value(*values, "etcd_size", std::to_string(options_.size));
    text = cluster::with_value(text, "worker_size",
                               fmt::format("{{ min = 0, desired = {}, max = {} }}", options_.workers,
                                           std::max(options_.workers, kMaxLabWorkers)));
    text = cluster::with_value(text, "optional_stacks", "null");  // a lab starts without keys and certificates
    const bool is_flatcar = options_.os == "flatcar";
    if (!is_flatcar) text = cluster::with_value(text, "os", json_text(options_.os));
    text = cluster::with_value(text, "image_id", json_text(is_flatcar ? lab::kFlatcarImage : lab::kFedoraImage));
    text = cluster::with_value(text, "buckets_force_destroy", "true");
    text = cluster::with_value(text, "reboot_window", "\"\"");
    const std::string network =
        options_.containers ? "\"" + std::string(compose::kUsualContainerNetwork) + "\"" : "null";
    if (options_.containers || text.find("container_network") != std::string::npos)
      text = cluster::with_value(text, "container_network", network);
    // The first scheduled backup is a day away, so that a trial goes the same way at midnight.
    const int64_t hour = std::chrono::floor<std::chrono::hours>(context_.clock.wall()).count() % kHoursOfDay;
    text = cluster::with_value(text, "backups",
                               options_.backups ? fmt::format(R"({{ schedule = "0 {} * * *" }})", hour) : "null");
    if (options_.https)
      text = cluster::with_value(cluster::with_value(text, "public_https", "true"), "domain", json_text(kLabDomain));
    const Status<FileError> written = context_.files.write_atomic(path, text);
    if (!written.ok()) return context_.refuse("Cannot write the lab's cluster.tfvars", written.error().message);
    return step({"up", "-auto-approve", "etcd", options_.https ? "https" : "worker"}, lab_.cluster());
  }

  void show_events() {
    const Result<Json> events = lab_.control("GET", fmt::format("/events?since={}", shown_));
    if (!events.ok()) return;
    for (const Json& event : *events) {
      shown_ = event["number"];
      context_.print(
          fmt::format("{}  {}\n", event["time"].get<std::string>().substr(11, 8), event["text"].get<std::string>()));
    }
  }

  int await_nodes() {
    keep_ = true;
    const int minutes = options_.nodes.machines && !kvm_ ? 30 : options_.boots() ? 10 : 5;
    const Duration end = context_.clock.monotonic() + std::chrono::minutes(minutes);
    while (!interrupts_.noted()) {
      show_events();
      const Result<Json> status = lab_.control("GET", "/status");
      if (!status.ok()) return context_.fail("The lab is not responding", status.error().message);
      if (const Json& broken = (*status)["broken"]; !broken.empty()) {
        keep_ = false;
        return context_.fail("Cannot create a node", broken.front());
      }
      const Json& nodes = (*status)["nodes"];
      const auto healthy = std::count_if(nodes.begin(), nodes.end(), [&](const Json& node) {
        const bool needs_proxy = options_.https && node["role"] == "worker";
        return node["state"] == "well" && (!needs_proxy || flag_at(object_at(node["health"], "proxy"), "in_service"));
      });
      if (options_.containers && !docker_runs(nodes)) return 1;
      if (healthy == options_.size + options_.workers && (!options_.containers || is_swarm_complete(nodes))) {
        context_.print("\n" + lab_status_text(*status, context_.terminal.color()));
        context_.print(fmt::format(
            "\nThe lab is up. Its cluster is in {}; to run terrace there: terrace lab exec terrace status\n"
            "Try: terrace lab kill leader; terrace lab wipe follower; terrace lab scale 5; terrace lab status -watch\n"
            "To remove the lab: terrace lab down\n",
            lab_.cluster()));
        return 0;
      }
      for (const Json& node : nodes) {
        if (node["boots"] >= kMostBootsOfNewNode)
          return fail_with_consoles(*status, node["name"].get<std::string>() + " does not boot");
      }
      if (context_.clock.monotonic() >= end)
        return fail_with_consoles(*status, fmt::format("Not every node is ready after {} minutes", minutes));
      context_.sleep(kPollInterval);
    }
    return 1;
  }

  int fail_with_consoles(const Json& status, const std::string& summary) {
    context_.print(lab_status_text(status, context_.terminal.color()));
    for (const Json& node : status["nodes"]) {
      if (node["state"] == "well") continue;
      context_.print(fmt::format("\nThe end of the console of {}:\n{}", node["name"].get<std::string>(),
                                 end_of_log(context_, node["log"], kConsoleLinesShown)));
    }
    return context_.fail(summary,
                         "The lab is still running. To see all of a node's console, run \"terrace lab console NODE\".");
  }

  // Prints the error and returns false if Docker keeps failing to start, as it does in an unprivileged container.
  bool docker_runs(const Json& nodes) {
    constexpr const char* kFailure = "failed to start daemon: ";
    constexpr int kMostFailures = 5;
    for (const Json& node : nodes) {
      const std::string path = directory_of(node["log"].get<std::string>()) + "/docker.log";
      const Result<std::string, FileError> log = context_.files.read(path);
      if (!log.ok()) continue;
      int failures = 0;
      size_t last = 0;
      for (size_t at = log->find(kFailure); at != std::string::npos; at = log->find(kFailure, at + 1)) {
        ++failures;
        last = at + std::strlen(kFailure);
      }
      if (failures < kMostFailures) continue;
      keep_ = false;
      context_.fail("Docker can't run on this machine",
                    log->substr(last, log->find('\n', last) - last) + "\nWithout -containers the lab needs no Docker.");
      return false;
    }
    return true;
  }

  Context& context_;
  Lab& lab_;
  LabUpOptions options_;
  Interrupts interrupts_;
  LabBoot boot_{context_, lab_, interrupts_, options_.nodes.kind()};
  std::unique_ptr<FileLock> lock_;
  bool kvm_ = false;
  bool keep_ = false;  // keep the directory after a failure
  uint64_t shown_ = 0;
};

}  // namespace

int lab_up_command(Context& context, const Arguments& arguments) {
  std::string directory;
  LabUpOptions options;
  Flags flags("lab up [options]",
              "Creates a cluster on this machine: an emulated AWS, the platform's etcd and worker stacks on it, and "
              "for each instance a network namespace that runs the agent and real etcd. With -systemd or -machines, "
              "the nodes really boot. The lab is isolated from the host's network.");
  with_lab_directory(flags, &directory);
  flags.integer("size", &options.size, "N", "Members of etcd: 1, 3, 5, 7 or 9. Defaults to 3.");
  flags.integer("workers", &options.workers, "N", "Workers. Defaults to 1.");
  flags.boolean("containers", &options.containers, "Join the nodes' Docker Engines in one swarm, for applications.");
  flags.boolean("https", &options.https,
                "Add public HTTPS for the names under lab.localhost, with this machine's haproxy. Needs -containers.");
  flags.boolean("applications", &options.emulator.applications,
                "Emulate ECR, RDS's PostgreSQL and EFS for listed applications, with this machine's docker-registry "
                "and PostgreSQL. Needs -containers.");
  flags.boolean("backups", &options.backups,
                "Back up and move the applications' data, with this machine's restic. Needs -containers.");
  options.nodes.add_to(flags);
  flags.text("image", &options.image, "FILE",
             "With -machines, the QEMU image of Flatcar or Fedora CoreOS. Defaults to an image built from Debian.");
  flags.text("os", &options.os, "NAME",
             "With -systemd or -image, the nodes' system: flatcar or fedora-coreos. Defaults to flatcar.");
  int memory_mib = std::numeric_limits<int>::min();
  flags.integer("memory", &memory_mib, "MIB",
                "The memory of each plain node or machine. A machine has 1024 by default, or 2048 with -image.");
  flags.list("preload", &options.preload, "FILE",
             "An archive of \"docker save\" whose images all nodes can run. Can be repeated.");
  flags.boolean(
      "empty", &options.empty,
      "Create no cluster. Each instance of the clusters that you create with \"terrace lab exec\" becomes a node.");
  with_account_options(flags, &options.emulator);
  if (auto code = context.parse(flags, arguments)) return *code;
  if (memory_mib != std::numeric_limits<int>::min()) options.memory_mib = memory_mib;
  options.emulator.new_account |= options.emulator.free_plan || options.emulator.pending_verification;
  if (!are_valid(context, options)) return 1;
  if (!is_root_for_lab(context)) return 1;
  Lab lab(context, directory);
  return Up(context, lab, std::move(options)).run();
}

}  // namespace terrace::cli
