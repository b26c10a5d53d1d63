#include "cli/commands/lab/lab_boot.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>
#include <re2/re2.h>
#include <signal.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/own_process.h"
#include "base/processes.h"
#include "base/text.h"
#include "cluster/directory/new_cluster.h"
#include "lab/stand_in.h"

namespace terrace::cli {

namespace {

// Returns terrace's folder in the user's cache, or an empty string if there is no home directory.
std::string lab_user_cache(Context& context) {
  const std::string cache = context.environment.get("XDG_CACHE_HOME");
  if (cache.starts_with('/')) return join_path(cache, "terrace");
  const std::string home = context.environment.get("HOME");
  return home.empty() ? home : join_path(home, ".cache/terrace");
}

std::string pinned_etcd_version() {
  std::string version;
  for (const EmbeddedFile& file : cluster::platform_files()) {
    if (file.path.ends_with("/etcd.env"))
      RE2::PartialMatch(std::string(file.content), "(?m)^ETCD_IMAGE=.*:v(.+)$", &version);
  }
  return version;
}

// Runs one of the lab's scripts that push images. The error is the end of what it wrote to standard error.
Status<std::string> run_push_script(Context& context, Lab& lab, const std::string& script, const std::string& path) {
  const std::string log = lab.directory() + "/push.log";
  const Result<int> code =
      lab.run({"sh", "-c", R"(exec "$@" 2>"$0")", log, join_path(lab::scripts_folder(lab.directory()), script), path},
              {}, lab.directory());
  if (!code.ok()) return Failure{code.error().message};
  if (*code == 0) return {};
  return Failure{end_of_log(context, log, 5)};
}

}  // namespace

std::string LabBoot::stand_in() const {
  return lab_user_cache(context_) + "/lab/" + lab::stand_in_name(kind_);
}

// Looks on PATH first, and then where src/lab/build-etcd builds.
void LabBoot::find_etcd() {
  std::vector<std::string> folders = split(context_.environment.get("PATH"), ':');
  std::error_code error;
  for (const auto& each : std::filesystem::directory_iterator(lab_user_cache(context_) + "/etcd", error))
    folders.push_back(each.path());
  SystemProcesses processes(context_.network);
  for (const std::string& folder : folders) {
    const auto has = [&](const char* name) { return ::access(join_path(folder, name).c_str(), X_OK) == 0; };
    if (!folder.starts_with('/') || !has("etcd") || !has("etcdctl") || !has("etcdutl")) continue;
    terrace::Command command;
    command.arguments = {folder + "/etcd", "--version"};
    std::string output;
    std::string version;
    const auto append = [&](std::string_view text) { output += text; };
    if (context_.loop.run(processes.run(std::move(command), append)).ok() &&
        RE2::PartialMatch(output, R"(etcd Version: (\S+))", &version))
      etcd_folders_.emplace(version, folder);
  }
}

bool LabBoot::check(bool needs_pinned_etcd) {
  if (utsname host{}; ::uname(&host) != 0 || std::string_view(host.machine) != "x86_64")
    return context_.refuse("Booting nodes requires an x86-64 machine", "Leave out -systemd and -machines.");
  if (lab_user_cache(context_).empty())
    return context_.refuse("Cannot find a cache directory for the nodes' image", "Set HOME or XDG_CACHE_HOME.");
  std::vector<std::pair<std::string, std::string>> programs = {
      {"bash", "bash"}, {"unshare", "util-linux"}, {"nsenter", "util-linux"}};
  if (kind_ == lab::NodeKind::kMachines)
    programs.insert(programs.end(), {{"qemu-system-x86_64", "qemu-system-x86"}, {"qemu-img", "qemu-utils"}});
  if (!context_.files.exists(stand_in())) programs.emplace_back("mmdebstrap", "mmdebstrap");
  for (const auto& [program, package] : programs) {
    if (find_program(context_.environment.get("PATH"), program).empty())
      return context_.refuse(
          program + " is not installed",
          fmt::format("A lab with -{} needs it. Install the package {}.", lab::kind_name(kind_), package));
  }
  const std::string device = kind_ == lab::NodeKind::kMachines ? "/dev/net/tun" : "/dev/loop-control";
  if (!context_.files.exists(device))
    return context_.refuse(device + " does not exist",
                           fmt::format("A lab with -{} needs it. Load its kernel module; in a container, run the "
                                       "container with --privileged and the host's /dev.",
                                       lab::kind_name(kind_)));
  find_etcd();
  const std::string pinned = pinned_etcd_version();
  if (needs_pinned_etcd ? etcd_folders_.contains(pinned) : !etcd_folders_.empty()) return true;
  return context_.refuse(
      fmt::format("etcd {} is not installed", pinned),
      "The lab builds etcd's image from a folder on PATH with etcd, etcdctl and etcdutl. Unpack etcd's release of this "
      "version and add its folder to PATH, or build it with src/lab/build-etcd.");
}

bool LabBoot::run_on_host(std::vector<std::string> arguments, const std::string& log) {
  const Descriptor output = open_file(log, O_WRONLY | O_CREAT | O_APPEND, 0600);
  // In namespaces of their own, all its processes and mounts end with it.
  arguments.insert(arguments.begin(), {"unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"});
  SpawnOptions options;
  options.arguments = std::move(arguments);
  options.input = SpawnOptions::kDevNull;
  options.output = options.errors = output.get();
  options.parent_death_signal = SIGKILL;
  options.own_process_group = true;
  Result<Subprocess> child = Subprocess::spawn(options);
  if (!child.ok()) return context_.refuse("Cannot run unshare", child.error().message);
  while (!interrupts_.noted()) {
    if (const std::optional<ExitStatus> status = child->poll()) return status->success();
    context_.sleep(std::chrono::milliseconds(100));
  }
  return false;
}

bool LabBoot::prepare() {
  const std::string scripts = lab::scripts_folder(lab_.directory());
  Status<FileError> written = lab::write_scripts(context_.files, scripts);
  if (written.ok()) written = context_.files.make_directories(directory_of(stand_in()), 0700);
  if (!written.ok()) return context_.refuse("Cannot write the lab's files", written.error().message);
  if (!context_.files.exists(stand_in())) {
    context_.print("Building the nodes' image from Debian's packages, into " + stand_in() +
                   ". This takes a minute or more, once.\n");
    const std::string log = scripts + "/build.log";
    if (!run_on_host({scripts + "/image/build", lab::kind_name(kind_), stand_in()}, log)) {
      return !interrupts_.noted() &&
             context_.refuse(
                 "Cannot build the nodes' image",
                 end_of_log(context_, log, 15) +
                     "\nCheck the free disk space and that \"apt-get update\" works, then run the same command again.");
    }
  }
  std::error_code error;
  std::filesystem::create_symlink(stand_in(), scripts + "/stand-in", error);
  return !error || context_.refuse("Cannot write the lab's files", scripts + ": " + error.message());
}

bool LabBoot::make_image(const std::string& image, const std::vector<std::string>& programs,
                         const std::string& archive) {
  const std::string scripts = lab::scripts_folder(lab_.directory());
  const Status<FileError> written = lab::write_scripts(context_.files, scripts);
  if (!written.ok()) return context_.refuse("Cannot write the lab's files", written.error().message);
  const std::string log = scripts + "/image.log";
  std::vector<std::string> command = {scripts + "/program-image", image, archive};
  command.insert(command.end(), programs.begin(), programs.end());
  if (run_on_host(command, log)) return true;
  return !interrupts_.noted() &&
         context_.refuse("Cannot build an image of " + programs.front(), end_of_log(context_, log, 5));
}

bool LabBoot::kvm_works() {
  const bool works = run_on_host({lab::scripts_folder(lab_.directory()) + "/probe-kvm"}, lab_.log());
  if (interrupts_.noted()) return false;
  context_.print(works ? "The machines run with KVM.\n"
                       : "KVM does not work here, so the machines run in software emulation. Each needs a processor, "
                         "and minutes to boot.\n");
  return works;
}

bool LabBoot::push_images(const std::vector<std::string>& archives) {
  for (const auto& [version, folder] : etcd_folders_) {
    const Status<std::string> pushed = run_push_script(context_, lab_, "push-etcd", folder);
    if (interrupts_.noted()) return false;
    if (!pushed.ok()) return context_.refuse("Cannot push the image of etcd " + version, pushed.error());
  }
  return std::ranges::all_of(archives, [&](const std::string& each) { return push_to_lab(context_, lab_, each); });
}

bool are_image_archives(Context& context, const std::vector<std::string>& paths) {
  for (const std::string& archive : paths) {
    std::error_code error;
    if (!std::filesystem::is_regular_file(archive, error))
      return context.refuse("Cannot read the image archive " + archive,
                            "It is not a file. To create one, run \"docker save -o FILE IMAGE\".");
  }
  return true;
}

bool push_to_lab(Context& context, Lab& lab, const std::string& archive) {
  const Status<std::string> pushed = run_push_script(context, lab, "push", std::filesystem::absolute(archive));
  return pushed.ok() || context.refuse("Cannot push the images in " + archive, pushed.error());
}

std::string end_of_log(Context& context, const std::string& path, size_t lines) {
  Result<std::string, FileError> text = context.files.read(path);
  if (!text.ok()) return text.error().message + "\n";
  RE2::GlobalReplace(&*text, RE2(R"(\x1b\[[0-9;?]*[A-Za-z]|\x1b[cM]|[\x00-\x08\x0b-\x1f])", RE2::Latin1), "");
  // systemd draws these lines over each other while it waits for a job.
  RE2::GlobalReplace(&*text, RE2(R"((?m)^(?:\[[ *]{6}\] .*\n)+(\[[ *]{6}\] .*\n))", RE2::Latin1), R"(\1)");
  std::vector<std::string> all = split(*text, '\n');
  if (!all.empty() && all.back().empty()) all.pop_back();
  if (all.size() > lines) all.erase(all.begin(), all.end() - static_cast<std::ptrdiff_t>(lines));
  return all.empty() ? "" : joined(all, "\n") + "\n";
}

}  // namespace terrace::cli
