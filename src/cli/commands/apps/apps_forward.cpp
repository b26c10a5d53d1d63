// terrace apps forward. One ssh process has the local port. Its command on the node says when all is ready, and runs
// until its input ends.
#include <arpa/inet.h>
#include <sys/socket.h>

#include <array>
#include <csignal>
#include <cstring>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/interrupts.h"
#include "base/shell.h"
#include "base/subprocess.h"
#include "base/temporary_folder.h"
#include "base/text.h"
#include "cli/activity.h"
#include "cli/commands/apps/apps_commands.h"
#include "cli/run/cluster/nodes.h"
#include "cli/run/cluster/ssh_route.h"
#include "cluster/apps/run.h"
#include "cluster/directory/new_cluster.h"
#include "node/database/database_url.h"
#include "node/database/postgres.h"
#include "node/worker/port_forward.h"

namespace terrace::cli {

namespace {

constexpr int kSshFailed = 255;

struct ForwardRequest {
  std::string app;
  std::string service;  // empty for the database on RDS
  int port = 0;         // of the service
  int local_port = 0;
  std::string node;  // may be empty
  std::string identity;
  bool json = false;
};

Status<> parse_forward_target(const std::string& text, ForwardRequest& request) {
  if (text == "database") return {};
  if (RE2::FullMatch(text, R"(([^:]+):(\d+))", &request.service, &request.port) && is_port(request.port)) return {};
  return cluster::refuse(fmt::format("Invalid target \"{}\"", text),
                         "Write \"database\" for the database on RDS, or a service and its container's port, such as "
                         "db:5432.");
}

// Returns the port if it is free on 127.0.0.1. For 0, returns any free one.
Result<int> free_local_port(int port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(static_cast<uint16_t>(port));
  socklen_t length = sizeof(address);
  const Descriptor trial(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int yes = 1;
  ::setsockopt(trial.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));  // as ssh does
  auto* const plain = reinterpret_cast<sockaddr*>(&address);
  if (::bind(trial.get(), plain, length) != 0 || ::getsockname(trial.get(), plain, &length) != 0)
    return cluster::refuse(fmt::format("Cannot open port {} on 127.0.0.1", port),
                           fmt::format("{}. Choose another with -port.", std::strerror(errno)));
  return int{ntohs(address.sin_port)};
}

// Puts a backslash before each backslash, and before each `special` character.
std::string with_backslashes(const std::string& text, char special) {
  std::string escaped;
  for (const char each : text) {
    if (each == '\\' || each == special) escaped += '\\';
    escaped += each;
  }
  return escaped;
}

// Returns the settings as a connection string of libpq.
std::string connection_string(const nlohmann::ordered_json& settings) {
  std::vector<std::string> words;
  for (const auto& [key, value] : settings.items()) {
    const std::string text = value.get<std::string>();
    const bool is_plain = RE2::FullMatch(text, R"([\w./-]+)");
    words.push_back(fmt::format("{}={}", key, is_plain ? text : "'" + with_backslashes(text, '\'') + "'"));
  }
  return joined(words, " ");
}

class Forward {
 public:
  Forward(Context& context, cluster::Directory& directory, Apps& apps, ForwardRequest request)
      : context_(context), directory_(directory), apps_(apps), request_(std::move(request)) {}

  Status<> to_service() {
    const auto [instance, container] = TRY(cluster::find_task(apps_, request_.app, request_.service, request_.node));
    route_ = TRY(find_ssh_route(context_, directory_, instance, request_.identity, {}));
    const std::string socket = "/run/terrace-forward-" + context_.random.uuid();
    const Signals signals(context_);
    return run_ssh(socket, fmt::format("sudo /opt/terrace/terraced forward -container={} -port={} -socket={}",
                                       shell_argument(container), request_.port, socket));
  }

  Status<> to_database() {
    const std::map<std::string, std::string> login = TRY(read_login());
    const std::string roots = TRY(apps_.run("Reading the certificates of RDS",
                                            node::download_roots(context_.network, directory_.aws().client())));
    const std::string wanted = request_.node.empty() ? "worker" : request_.node;
    route_ = TRY(find_ssh_route(context_, directory_, wanted, request_.identity, {}));
    const Signals signals(context_);  // so that the folder is removed
    const Result<TemporaryFolder, std::string> folder = TemporaryFolder::create();
    if (!folder.ok()) return Failure{action_failed("Storing the password", folder.error())};
    const std::string password = fmt::format("*:*:*:*:{}\n", with_backslashes(login.at("PGPASSWORD"), ':'));
    // libpq connects to hostaddr, and expects host in the certificate.
    libpq_["host"] = login.at("PGHOST");
    libpq_["hostaddr"] = "127.0.0.1";
    libpq_["port"] = std::to_string(request_.local_port);
    libpq_["dbname"] = login.at("PGDATABASE");
    libpq_["user"] = login.at("PGUSER");
    libpq_["sslmode"] = "verify-full";
    TRY(add_file("sslrootcert", join_path(folder->path(), "rds-ca.pem"), roots));
    TRY(add_file("passfile", join_path(folder->path(), "pgpass"), password));
    return run_ssh(login.at("PGHOST") + ":" + login.at("PGPORT"), fmt::format("echo {}; cat", node::kForwardReady));
  }

 private:
  Result<std::map<std::string, std::string>> read_login() {
    const std::string& name = request_.app;
    TRY(cluster::checked(app::check_app_name(name)));
    const std::optional<app::SecretValue> url =
        TRY(apps_.read_parameter(apps_.parameter_of(name, app::kDatabaseSecret)));
    TRY(apps_.read_settings());
    const ListedApp* listed = apps_.listed(name);
    if (apps_.settings() && (listed == nullptr || !listed->database))
      return cluster::refuse(fmt::format("{} has no database on RDS", name),
                             "It lacks \"database = true\" under applications in cluster.tfvars. For a database in a "
                             "container, name its service and port, such as db:5432.");
    if (!url)
      return cluster::refuse(fmt::format("{} has no secret {} yet", name, app::kDatabaseSecret),
                             "The cluster has not created its database. To see why, run \"terrace status\".");
    const Result<std::map<std::string, std::string>> login = node::libpq_variables(url->value);
    if (!login.ok()) return Failure{action_failed("Reading the login of " + name, login.error())};
    return login;
  }

  Status<> add_file(const char* setting, const std::string& path, const std::string& content) {
    const Status<FileError> written = context_.files.write_atomic(path, content, 0600);
    if (!written.ok()) return Failure{action_failed("Writing " + path, written.error().message)};
    libpq_[setting] = path;
    return {};
  }

  Status<> run_ssh(const std::string& target, const std::string& command) {
    SpawnOptions options;
    // A shared connection would keep the port open after the end.
    options.arguments = {"ssh", "-T", "-S", "none", "-o", "ConnectTimeout=15", "-o", "ServerAliveInterval=15"};
    for (const Arguments& more : {ssh_forward_options(request_.local_port, target), route_.options})
      options.arguments.insert(options.arguments.end(), more.begin(), more.end());
    options.arguments.insert(options.arguments.end(), {"--", fmt::format("{}@{}", kSshUser, route_.host), command});
    const Result<Pipe, std::string> input = Pipe::open();
    Result<Pipe, std::string> output = Pipe::open();
    if (!input.ok() || !output.ok()) return cluster::refuse("Cannot run ssh", "Too many files are open.");
    options.input = input->reader.get();
    options.output = options.errors = output->writer.get();
    options.parent_death_signal = SIGTERM;
    // A terminal that closes ends only ssh, so that this process can clean up. The same goes for a closed output.
    std::signal(SIGHUP, SIG_IGN);
    std::signal(SIGPIPE, SIG_IGN);
    options.default_signals = {SIGHUP};
    if (context_.activity != nullptr) context_.activity->end();  // ssh may ask a question
    apps_.reporter.note(fmt::format("Connecting to {}.", route_.node.id));
    Result<Subprocess, std::string> ssh = Subprocess::spawn(options);
    if (!ssh.ok()) return cluster::refuse("Cannot run ssh", ssh.error() + ". Install an SSH client.");
    output->writer.close();
    follow(output->reader.get());
    if (g_interrupts > 0) return cluster::shown_unless(is_ready_);
    return failure(ssh->wait());
  }

  // Passes on what ssh and its command say, until they end or a signal arrives.
  void follow(int output) {
    std::string text;
    while (true) {
      const std::optional<bool> is_readable =
          run_until_signal(context_, context_.network.ready(output, Want::kRead, std::chrono::hours(1)));
      if (!is_readable) return;
      if (!*is_readable) continue;
      std::array<char, 4096> buffer{};
      const ssize_t count = ::read(output, buffer.data(), buffer.size());
      if (count <= 0) return;
      text.append(buffer.data(), static_cast<size_t>(count));
      for (size_t end = 0; (end = text.find('\n')) != std::string::npos; text.erase(0, end + 1))
        take_line(std::string(trim(text.substr(0, end))));
    }
  }

  void take_line(const std::string& line) {
    if (line.ends_with(node::kForwardReady)) return announce();
    has_timed_out_ = has_timed_out_ || line.ends_with("timed out");  // ssh has one exit code for all its errors
    context_.terminal.print_error(visible(line) + "\n");
  }

  void announce() {
    is_ready_ = true;
    if (request_.json) {
      nlohmann::ordered_json document{
          {"name", request_.app}, {"address", "127.0.0.1"}, {"port", request_.local_port}, {"node", route_.node.id}};
      if (!request_.service.empty()) document["service"] = request_.service;
      if (!libpq_.is_null()) document["connection"] = connection_string(libpq_);
      return context_.print_json(document);
    }
    const std::string target =
        request_.service.empty() ? "the database" : fmt::format("port {} of {}", request_.port, request_.service);
    std::string text =
        fmt::format("127.0.0.1:{} leads to {} of {}, until Ctrl-C.\n", request_.local_port, target, request_.app);
    if (!libpq_.is_null())
      text += fmt::format("To connect, run in another terminal:\n\npsql {}\n", shell_word(connection_string(libpq_)));
    context_.print(visible(text));
  }

  Status<> failure(const ExitStatus& end) const {
    const std::string& id = route_.node.id;
    if (end.code == node::kForwardTaskEnded)
      return cluster::refuse(fmt::format("The task of {} has ended", request_.service),
                             "A deploy or a restart may have replaced it. Run the same command again.");
    if (is_ready_)
      return cluster::refuse(
          fmt::format("The connection to {} has ended", id),
          fmt::format("{}Run the same command again.", route_.is_tunnel ? "AWS closes a tunnel after an hour. " : ""));
    if (end.code == node::kForwardPortClosed)
      return cluster::refuse(fmt::format("Nothing listens on port {} of {}", request_.port, request_.service),
                             "Its task refuses the connection. Name the TCP port that the container listens on.");
    if (end.code == kSshFailed && has_timed_out_ && !route_.is_tunnel)
      return cluster::refuse(fmt::format("The SSH connection to {} timed out", id), timeout_advice());
    if (end.code == kSshFailed || end.signal != 0)
      return cluster::refuse(fmt::format("The SSH connection to {} failed", id),
                             fmt::format("The cause is above. To try SSH alone, run \"terrace ssh {} true\".", id));
    return cluster::refuse(fmt::format("{} can't forward the port", id),
                           end.code == node::kForwardFailed
                               ? "The cause is above. To check the node, run \"terrace status\"."
                               : "Its agent may be older than this terrace. To upgrade it, run \"terrace upgrade\".");
  }

  std::string timeout_advice() const {
    if (route_.node.public_address.empty())
      return "The node has no public address, so allow_ssh_cidr can't open it to you. Set ssh_tunnel = true in "
             "cluster.tfvars, and run \"terrace up etcd\".";
    const std::optional<std::string> address = context_.loop.run(cluster::find_public_address(context_.network));
    return fmt::format(
        "Port 22 is open only to allow_ssh_cidr in cluster.tfvars. Add your present address{}, and run "
        "\"terrace up {}\".",
        address ? fmt::format(", \"{}/32\"", *address) : "", route_.node.role);
  }

  Context& context_;
  cluster::Directory& directory_;
  Apps& apps_;
  const ForwardRequest request_;
  SshRoute route_;
  nlohmann::ordered_json libpq_;  // the settings of a client; null for a service
  bool is_ready_ = false;
  bool has_timed_out_ = false;
};

}  // namespace

int apps_forward_command(Context& context, const Arguments& arguments) {
  ForwardRequest request;
  Flags flags("apps forward [options] NAME database|SERVICE:PORT",
              "Opens a port on 127.0.0.1 until Ctrl-C. It leads to the application's database on RDS, or to a TCP port "
              "of a running task, which need not be published. For the database on RDS, it prints a psql command that "
              "verifies the server. It connects to a node as \"terrace ssh\" does.");
  flags.integer("port", &request.local_port, "N", "The local port. Defaults to a free one.");
  flags.text("node", &request.node, "ID",
             "The instance to connect through. Defaults to that of the first task, or to a worker for the database.");
  with_identity(flags, &request.identity);
  flags.boolean("json", &request.json, "Print the port and the connection string as JSON, once the port is open.");
  std::string cluster_name;
  flags.text("cluster", &cluster_name, "NAME", "");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  if (!cluster_name.empty())
    return context.fail("\"terrace apps forward\" needs the cluster directory",
                        "It connects with the directory's ssh settings. Run it there without -cluster.");
  if (request.local_port != 0 && !is_port(request.local_port))
    return context.fail(fmt::format("Invalid port {}", request.local_port), "-port takes 1 to 65535.");
  request.app = rest[0];
  return run_query(context, request.json, [&](cluster::Directory& directory) -> Status<> {
    TRY(parse_forward_target(rest[1], request));
    request.local_port = TRY(free_local_port(request.local_port));
    TRY(directory.read());
    Apps apps = TRY(Apps::open(directory, std::nullopt, false));
    Forward forward(context, directory, apps, request);
    return request.service.empty() ? forward.to_database() : forward.to_service();
  });
}

}  // namespace terrace::cli
