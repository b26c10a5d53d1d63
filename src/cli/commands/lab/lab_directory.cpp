#include "cli/commands/lab/lab_directory.h"

#include <algorithm>
#include <filesystem>
#include <map>

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/json_fields.h"
#include "base/own_process.h"
#include "base/text.h"
#include "lab/control_groups.h"
#include "lab/hub.h"
#include "lab/namespaces.h"

namespace terrace::cli {

using Json = nlohmann::json;

namespace {

constexpr const char* kDirectory = "terrace-lab";

volatile sig_atomic_t g_interrupted = 0;

extern "C" void note_interrupt(int) {
  g_interrupted = 1;
}

}  // namespace

Interrupts::Interrupts() {
  g_interrupted = 0;
  struct sigaction action {};
  action.sa_handler = note_interrupt;
  sigaction(SIGINT, &action, nullptr);
  sigaction(SIGTERM, &action, nullptr);
}

Interrupts::~Interrupts() {
  signal(SIGINT, SIG_DFL);
  signal(SIGTERM, SIG_DFL);
}

bool Interrupts::noted() const {
  return g_interrupted != 0;
}

std::vector<std::string> lab_environment(Context& context) {
  std::map<std::string, std::string> variables = context.environment.all();
  std::erase_if(variables, [](const auto& each) {
    const std::string name = ascii_lower(each.first);
    return name.starts_with("aws_") || name.ends_with("_proxy") || name.starts_with("tf_");
  });
  variables["AWS_ENDPOINT_URL"] = lab::kApiUrl;
  variables["AWS_ACCESS_KEY_ID"] = "lab";
  variables["AWS_SECRET_ACCESS_KEY"] = "lab";
  variables["AWS_REGION"] = variables["AWS_DEFAULT_REGION"] = kLabRegion;
  variables["AWS_CONFIG_FILE"] = variables["AWS_SHARED_CREDENTIALS_FILE"] = "/dev/null";
  variables["AWS_EC2_METADATA_DISABLED"] = "true";
  variables["NO_PROXY"] = "*";
  variables["TERRACE_IN_LAB"] = "1";
  std::vector<std::string> out;
  for (const auto& [name, value] : variables) out.push_back(name + "=" + value);
  return out;
}

bool is_root_for_lab(Context& context) {
  if (::geteuid() == 0) return true;
  context.fail("The lab needs root",
               "It creates its own network and process namespaces, and touches nothing outside of them. Run it as "
               "root: sudo terrace lab ...");
  return false;
}

Lab::Lab(Context& context, const std::string& directory)
    : context_(context),
      directory_(std::filesystem::absolute(directory.empty() ? "." : directory).lexically_normal().string()) {}

std::string Lab::cluster() const {
  return directory_ + "/lab";
}

bool Lab::has_cluster() const {
  return context_.files.exists(cluster());
}

bool Lab::exists() const {
  return context_.files.exists(marker()) || context_.files.exists(lab::record_path(directory_));
}

pid_t Lab::hub() const {
  const Result<std::string, FileError> text = context_.files.read(lab::record_path(directory_));
  if (!text.ok()) return 0;
  const Json record = checked_json(*text);
  if (!record.is_object()) return 0;
  const pid_t pid = record.value("pid", 0);
  const bool same = pid > 0 && lab::start_of(pid) != 0 && lab::start_of(pid) == record.value("start", uint64_t{0});
  return same ? pid : 0;
}

bool Lab::enter() {
  if (!is_root_for_lab(context_)) return false;
  const pid_t pid = hub();
  if (pid == 0) {
    context_.fail("No lab is running", exists() ? "The lab in " + directory_ +
                                                      " was killed. To remove its files, run \"terrace lab down\"; to "
                                                      "start another, run \"terrace lab up\"."
                                                : "There is no lab in " + directory_ +
                                                      ". To start one, run \"terrace lab up\". To use another "
                                                      "directory, add -dir=DIR.");
    return false;
  }
  const Status<> joined = lab::join_network(pid);
  if (!joined.ok()) context_.fail("Cannot enter the lab's namespaces", joined.error().message);
  return joined.ok();
}

Result<Json> Lab::control(const std::string& method, const std::string& path) {
  HttpRequest request;
  request.method = method;
  request.url = std::string("http://") + lab::kControlAddress + path;
  request.use_proxy = false;
  request.timeout = std::chrono::seconds(30);
  const HttpResult response = context_.loop.run(context_.network.send(std::move(request)));
  if (!response.ok()) return Failure{response.error().message};
  if (response->status != 200) return Failure{response->body};
  return checked_json(response->body);
}

Result<int> Lab::run(const std::vector<std::string>& arguments, const std::string& network, std::string directory,
                     const std::string& docker) {
  std::error_code error;
  if (directory.empty()) directory = has_cluster() ? cluster() : std::filesystem::current_path(error).string();
  if (error) return Failure{"the current directory: " + error.message()};
  std::vector<std::string> environment = lab_environment(context_);
  for (std::string& variable : environment) {
    if (!network.empty() && variable.starts_with("AWS_ENDPOINT_URL=")) variable = lab::api_variable_of_nodes();
    if (variable.starts_with("PATH=")) variable = "PATH=" + programs() + ":" + context_.environment.get("PATH");
  }
  std::erase_if(environment, [](const std::string& each) { return each.starts_with("CURL_CA_BUNDLE="); });
  environment.push_back("CURL_CA_BUNDLE=" + directory_ + "/ca.pem");
  if (!docker.empty()) {
    std::erase_if(environment, [](const std::string& each) { return each.starts_with("DOCKER_HOST="); });
    environment.push_back("DOCKER_HOST=" + docker);
  }
  return lab::run_inside(hub(), network, directory, arguments, environment);
}

bool Lab::clear() {
  if (const pid_t pid = hub(); pid != 0) {
    ::kill(pid, SIGKILL);
    while (hub() == pid) {
      ::waitpid(pid, nullptr, WNOHANG);  // reaps it if it is a child of this process
      ::usleep(5000);
    }
  }
  lab::forget_all_containers(directory_);
  std::error_code error;
  std::filesystem::remove_all(directory_, error);
  if (error) context_.fail("The lab's directory cannot be removed", directory_ + ": " + error.message());
  return !error;
}

Flags& with_lab_directory(Flags& flags, std::string* directory) {
  *directory = kDirectory;
  return flags.text("dir", directory, "DIR", "The lab's directory. Defaults to terrace-lab.");
}

void LabKindFlags::add_to(Flags& flags) {
  flags.boolean("systemd", &systemd,
                "Boot each node in a container, with Ignition, systemd, disks and the platform's units.");
  flags.boolean("machines", &machines, "Boot each node in a QEMU machine, with a kernel of its own and NVMe disks.");
}

lab::NodeKind LabKindFlags::kind() const {
  if (machines) return lab::NodeKind::kMachines;
  return systemd ? lab::NodeKind::kSystemd : lab::NodeKind::kPlain;
}

void with_account_options(Flags& flags, lab::EmulatorOptions* options) {
  flags.boolean("new-account", &options->new_account,
                "Emulate an AWS account that was opened today: a quota of 5 vCPUs, no service-linked roles, a first "
                "launch that fails, and eventual consistency.");
  flags.boolean("free-plan", &options->free_plan, "A new account on AWS's Free plan.");
  flags.boolean("pending-verification", &options->pending_verification,
                "A new account that can't launch instances until it is verified.");
}

}  // namespace terrace::cli
