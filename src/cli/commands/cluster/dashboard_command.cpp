// terrace dashboard: serves the cluster's status to a browser on this machine, as a page that updates itself.
#include <fmt/format.h>
#include <re2/re2.h>

#include "app/names.h"
#include "base/json_fields.h"
#include "cli/commands/cluster/status_page.h"
#include "cli/commands/cluster/status_report.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/signals.h"
#include "cli/views/page.h"
#include "node/runtime/http_server.h"

namespace terrace::cli {

namespace {

constexpr int kFirstPort = 49152;  // the start of the dynamic port range
constexpr uint64_t kPorts = 16384;
constexpr int kPortAttempts = 20;
constexpr Duration kPollInterval = std::chrono::seconds(30);
constexpr Duration kMaxVerdictAge = std::chrono::minutes(2);  // an older verdict is not shown as current
constexpr const char* kHtml = "text/html; charset=utf-8";
constexpr Duration kTick = std::chrono::milliseconds(250);

// A web page can make its own host name resolve to 127.0.0.1. Any port is accepted, because SSH may forward another
// one.
bool is_for_this_machine(const node::PageRequest& request) {
  const auto host = request.headers.find("host");
  return host != request.headers.end() &&
         RE2::FullMatch(host->second, R"((?i)(127\.0\.0\.1|localhost|\[::1\])(:\d+)?)");
}

class Dashboard {
 public:
  // `name` is that of -cluster, or empty.
  Dashboard(Context& context, Arguments stacks, std::string name)
      : context_(context),
        signals_(context),
        stacks_(std::move(stacks)),
        name_(std::move(name)),
        path_("/" + context.random.uuid() + "/"),
        server_(context.loop, context.network, [this](const node::PageRequest& request) { return respond(request); }) {}

  int run(int port, bool json) {
    if (!listen(port)) return 1;
    page_ = page_text("Status", "Reading the cluster...", "", PageKind::kLive);
    context_.print(json ? json_text({{"url", address_}}) + "\n"
                        : fmt::format("The dashboard is at:\n  {}\n\nIt shows the cluster to everybody who has this "
                                      "address, on this machine only. "
                                      "Press Ctrl-C to stop.\n",
                                      address_));
    while (!signals_.interrupt.requested) {
      is_requested_ = false;
      poll();
      const Duration end = context_.clock.monotonic() + kPollInterval;
      // AWS is polled only while a browser requests the page.
      while (!signals_.interrupt.requested && (!is_requested_ || context_.clock.monotonic() < end)) {
        read_wanted_extras();
        context_.sleep(kTick);
      }
    }
    return 0;
  }

 private:
  bool listen(int port) {
    std::string why;
    for (int i = 0; i < (port == 0 ? kPortAttempts : 1); ++i) {
      const int tried = port != 0 ? port : kFirstPort + static_cast<int>(context_.random.next_u64() % kPorts);
      const std::string socket = fmt::format("127.0.0.1:{}", tried);
      const Status<> listening = server_.listen(socket);
      address_ = "http://" + socket + path_;
      if (listening) return true;
      why = listening.error().message;
    }
    return context_.refuse("Cannot start the dashboard", why + ".");
  }

  node::Page respond(const node::PageRequest& request) {
    if (!is_for_this_machine(request)) return {403, "text/plain", "Use the address that terrace printed.\n"};
    const std::string folder = path_ + "apps/";
    const std::string app = request.path.starts_with(folder) ? request.path.substr(folder.size()) : "";
    if (request.path != path_ && !app::check_app_name(app).ok())
      return {404, "text/plain", "Not found. Use the address that terrace printed.\n"};
    if (request.method != "GET") return {405, "text/plain", "Only GET works here.\n"};
    is_requested_ = true;
    if (last_ && is_current_ && context_.clock.wall() - read_at_ > kMaxVerdictAge)
      show_old("This status is from " + last_->time, "terrace is reading the cluster again.");
    if (app.empty()) return {200, kHtml, page_};
    if (!last_) return {200, kHtml, page_text(app, "Reading the cluster...", "", PageKind::kLive, true)};
    if (!fresh_extras_.contains(app)) wanted_extras_.insert(app);
    return {200, kHtml, application_page(*last_, past_, app, extras_[app])};
  }

  // Calls `read` with the cluster's applications, or with the error. Nothing reaches the terminal.
  void with_apps(const std::function<void(Result<cluster::Apps>&)>& read) {
    TextTerminal terminal;
    Context quiet = quiet_context(terminal);
    ClusterAccess access(quiet);
    Result<cluster::Apps> apps =
        cluster::Apps::open(access, name_.empty() ? std::nullopt : std::optional(name_), false);
    read(apps);
  }

  Context quiet_context(Terminal& terminal) {
    Context quiet{terminal,        context_.environment, context_.clock,   context_.files,
                  context_.random, context_.loop,        context_.network, context_.log};
    quiet.signals = &signals_;
    return quiet;
  }

  void read_wanted_extras() {
    if (wanted_extras_.empty()) return;
    const std::string name = *wanted_extras_.begin();
    fresh_extras_.insert(name);
    wanted_extras_.erase(name);
    const AppReport* app = last_->facts.swarm ? cluster::find_app(*last_->facts.swarm, name) : nullptr;
    if (app == nullptr || !last_->verdict.covers_applications) return;
    with_apps([&](Result<cluster::Apps>& apps) {
      if (apps.ok()) extras_[name] = cluster::read_extras(*apps, *last_->facts.swarm, *app);
    });
  }

  // Reads the status and renders the page. An error is shown on the page, above the previous status.
  void poll() {
    TextTerminal terminal;
    Context quiet = quiet_context(terminal);
    std::optional<ClusterStatus> status =
        name_.empty() ? read_status(quiet, stacks_) : read_status_by_name(quiet, name_);
    if (signals_.interrupt.requested) return;
    if (status) {
      if (status->facts.swarm) with_apps([&](Result<cluster::Apps>& apps) { past_.update(apps); });
      fresh_extras_.clear();
      page_ = status_page(*status, past_, PageKind::kLive);
      last_ = std::move(status);
      read_at_ = context_.clock.wall();
      is_current_ = true;
      return;
    }
    const std::string title = "The cluster could not be read at " + rfc3339(context_.clock.wall());
    if (last_) {
      show_old(title, terminal.text());
    } else {
      page_ = page_text("Status", html_text(title),
                        "<section class=\"card wide problems\"><pre>" + html_text(terminal.text()) + "</pre></section>",
                        PageKind::kLive);
    }
  }

  // Keeps the last status on the page, but not its verdict.
  void show_old(const std::string& summary, const std::string& cause) {
    last_->verdict = {{{cluster::Problem::Level::kUnknown, cluster::HealthArea::kUpkeep, "unreadable", summary, cause,
                        "terrace status"}},
                      "The tables below are from " + last_->time + "."};
    page_ = status_page(*last_, past_, PageKind::kLive);
    is_current_ = false;
  }

  Context& context_;
  Signals signals_;
  Arguments stacks_;
  std::string name_;
  std::string path_;  // random, so it also serves as the access token
  std::string address_;
  std::string page_;
  std::optional<ClusterStatus> last_;
  cluster::AppsPast past_;
  std::map<std::string, cluster::AppExtras> extras_;  // by application
  std::set<std::string> fresh_extras_;                // those that were read since the last poll
  std::set<std::string> wanted_extras_;               // the others that a browser has asked for
  Duration read_at_{0};                               // wall time, which also passes while a laptop sleeps
  bool is_current_ = false;                           // the page shows the verdict of last_
  bool is_requested_ = false;                         // a browser has requested the page since the last poll
  node::HttpServer server_;
};

}  // namespace

int dashboard_command(Context& context, const Arguments& arguments) {
  int port = 0;
  Flags flags("dashboard [options] [STACK...|all]",
              "Shows the cluster in a browser on this machine: its problems, and a page for each application with "
              "graphs of its load, tasks, crashes, history and backups. Nodes, etcd, stacks and costs follow. The "
              "pages update themselves while they are open. Makes no changes.");
  flags.integer("port", &port, "N", "The port on 127.0.0.1. Defaults to a free one.");
  bool json = false;
  flags.boolean("json", &json, "Print the address as JSON.");
  std::string name;
  flags.text("cluster", &name, "NAME",
             "Show a cluster with applications without its directory, and so without stacks, costs and certificates. "
             "The region and the credentials are found as the AWS CLI finds them.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (port < 0 || port > 65535)
    return context.fail("Invalid value for -port", "-port must be a number between 1 and 65535.");
  if (name.empty()) {
    if (!is_cluster_directory(context.files)) return context.fail(cluster::not_a_cluster());
    warn_of_overridden_values(context);
  } else if (!rest.empty()) {
    return context.fail("Stacks cannot be shown with -cluster",
                        "Leave them out, or run this in the cluster directory.");
  } else if (!read_status_by_name(context, name)) {
    return 1;
  }
  return Dashboard(context, rest, name).run(port, json);
}

}  // namespace terrace::cli
