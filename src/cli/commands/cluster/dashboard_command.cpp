// terrace dashboard: serves the cluster's status to a browser on this machine, as a page that updates itself.
#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "cli/commands/cluster/status_page.h"
#include "cli/commands/cluster/status_report.h"
#include "cli/commands/commands.h"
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
      while (!signals_.interrupt.requested && (!is_requested_ || context_.clock.monotonic() < end))
        context_.sleep(kTick);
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
    if (request.path != path_) return {404, "text/plain", "Not found. Use the address that terrace printed.\n"};
    if (request.method != "GET") return {405, "text/plain", "Only GET works here.\n"};
    is_requested_ = true;
    if (last_ && is_current_ && context_.clock.wall() - read_at_ > kMaxVerdictAge)
      show_old("This status is from " + last_->time, "terrace is reading the cluster again.");
    return {200, "text/html; charset=utf-8", page_};
  }

  // Reads the status and renders the page. An error is shown on the page, above the previous status.
  void poll() {
    TextTerminal terminal;
    Context quiet{terminal,        context_.environment, context_.clock,   context_.files,
                  context_.random, context_.loop,        context_.network, context_.log};
    quiet.signals = &signals_;
    std::optional<ClusterStatus> status =
        name_.empty() ? read_status(quiet, stacks_) : read_status_by_name(quiet, name_);
    if (signals_.interrupt.requested) return;
    if (status) {
      page_ = status_page(context_, *status, PageKind::kLive);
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
    page_ = status_page(context_, *last_, PageKind::kLive);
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
  Duration read_at_{0};        // wall time, which also passes while a laptop sleeps
  bool is_current_ = false;    // the page shows the verdict of last_
  bool is_requested_ = false;  // a browser has requested the page since the last poll
  node::HttpServer server_;
};

}  // namespace

int dashboard_command(Context& context, const Arguments& arguments) {
  int port = 0;
  Flags flags("dashboard [options] [STACK...|all]",
              "Shows the status of the cluster in a browser on this machine: its health and problems, etcd, "
              "applications, nodes, stacks, costs and certificates. The page updates itself while it is open. Makes no "
              "changes.");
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
