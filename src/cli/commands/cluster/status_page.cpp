#include "cli/commands/cluster/status_page.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/text.h"
#include "cli/commands/cluster/application_cards.h"
#include "cli/commands/cluster/application_page.h"
#include "cli/commands/cluster/status_report.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/views/health_view.h"
#include "cli/views/table.h"
#include "cli/views/verdict_card.h"
#include "cluster/apps/data/backups.h"
#include "node/etcd/snapshots.h"
#include "node/health/check_output.h"

namespace terrace::cli {

namespace {

// It is open while it has a problem.
std::string section(const char* id, const char* title, const std::string& note, bool is_well, const std::string& body) {
  return fmt::format(
      "<details id=\"{}\" class=\"card fold\"{}>\n<summary><h2>{}</h2> <span class=\"quiet\">{}</span></summary>\n<div "
      "class=\"wide\">{}</div></details>\n",
      id, is_well ? "" : " open data-open", title, html_text(note), body);
}

bool is_well(const cluster::Verdict& verdict, std::initializer_list<cluster::HealthArea> areas) {
  return verdict.about(areas).state() == cluster::HealthState::kHealthy;
}

const char* kind_of(const StackStatus& stack) {
  switch (stack.condition) {
    case Condition::kUpToDate:
      return "create";
    case Condition::kChanged:
    case Condition::kDrifted:
    case Condition::kPending:
    case Condition::kLocked:
      return "update";
    case Condition::kNeverCreated:
    case Condition::kNoState:
    case Condition::kTakenDown:
      return "none";
    default:
      return "error";
  }
}

// Renders a graph of the stacks that exist, and a table of those that are not up to date.
std::string stacks_part(const ClusterStatus& status) {
  std::vector<GraphStack> graph;
  std::string parts;
  std::vector<std::string> absent;
  for (std::size_t i = 0; i < status.facts.stacks.size(); ++i) {
    const StackStatus& stack = status.facts.stacks[i];
    if (stack.condition == Condition::kNeverCreated || stack.condition == Condition::kNoState ||
        stack.condition == Condition::kTakenDown) {
      absent.push_back(fmt::format("{} ({})", stack.name, name_of(stack.condition)));
      continue;
    }
    const bool has_additions =
        std::ranges::count(status.facts.additions.found, stack.name, &cluster::Addition::stack) > 0;
    const bool is_plain = stack.condition == Condition::kUpToDate && !has_additions;
    const bool only_additions = stack.condition == Condition::kUpToDate && has_additions;
    const char* kind = only_additions ? "update" : kind_of(stack);
    const char* note = only_additions                    ? "additions by hand"
                       : is_refused(status.facts, stack) ? "edit refused"
                                                         : condition_text(stack.condition);
    const std::string anchor = is_plain ? "stacks" : fmt::format("stack-{}", i + 1);
    // The longest note sets the width of all boxes, so the counts are left to the table.
    graph.push_back({stack.name, stack.needs, note, kind, anchor});
    if (is_plain) continue;
    std::string more;
    if (stack.lock) more += html_text(fmt::format("Locked by {} since {}\n", stack.lock->who, stack.lock->created));
    for (const std::string& drift : stack.drifted) more += html_text("Changed outside of terrace: " + drift) + "\n";
    for (const std::string& error : stack.errors) more += html_text(error) + "\n";
    parts +=
        fmt::format("<tr id=\"{}\"><td>{}</td><td>{}</td><td class=\"{}\"><span class=\"kind\">{}</span>{}</td></tr>\n",
                    anchor, html_text(stack.name), stack.objects, kind, html_text(stack_sentence(status.facts, stack)),
                    more.empty() ? "" : "<pre>" + more + "</pre>");
  }
  std::string body = "<div id=\"stacks\">" + (graph.empty() ? "" : stack_graph(graph)) + "</div>\n";
  if (!parts.empty())
    body +=
        "<table>\n<thead><tr><th scope=\"col\">Stack</th><th scope=\"col\">Objects</th><th "
        "scope=\"col\">Status</th></tr></thead>\n<tbody>" +
        parts + "</tbody></table>\n";
  if (!absent.empty())
    body += fmt::format("<details><summary>{} not created</summary><p>{}</p></details>\n",
                        count_text(std::ssize(absent), "stack"), html_text(joined(absent)));
  if (status.facts.stacks.empty()) return {};
  return section("stacks-part", "Stacks", parts.empty() ? count_text(graph.size(), "stack") + " up to date" : "",
                 parts.empty(), body);
}

std::string groups_part(const ClusterStatus& status, int64_t now) {
  HtmlRows groups = {{"Group", "In service", "Image", "Launch template", "Out of date"}};
  HtmlRows nodes = {{"Node", "Group", "Private address", "Public address", "Zone", "Type", "State", "Age", "Memory"}};
  std::map<std::string, std::string> memory;  // by instance
  if (status.facts.swarm && status.facts.swarm->usage) {
    for (const NodeUsage& each : status.facts.swarm->usage->nodes) {
      if (each.load) memory[each.instance] = cluster::space_text(each.load->memory);
    }
  }
  const std::map<std::string, cluster::NodeStage> stages = cluster::node_stages(status.facts);
  for (const cluster::Group& group : status.facts.groups) {
    const std::size_t old = status.outdated_nodes(group);
    groups.push_back({group.role, fmt::format("{} of {}", group.in_service(), group.desired),
                      image_text(status.facts, group.image_id, now), "v" + group.template_version,
                      old == 0 ? "-" : fmt::format("{} of {}", old, group.nodes.size())});
    for (const cluster::Node& node : group.nodes)
      nodes.push_back({node.id, group.role, node.private_address, node.public_address, node.zone, node.instance_type,
                       to_string(stages.at(node.id)), age_text(node.launched_s, now), memory[node.id]});
  }
  if (groups.size() == 1) return {};
  const auto has_nodes = [](const cluster::Problem& each) {
    return each.level < cluster::Problem::Level::kNotice &&
           (!each.nodes.empty() || each.area == cluster::HealthArea::kNodes);
  };
  return section("nodes", "Nodes", count_text(nodes.size() - 1, "node"),
                 std::ranges::none_of(status.verdict.problems, has_nodes), html_table(groups) + html_table(nodes));
}

std::string certificates_part(const ClusterStatus& status) {
  HtmlRows rows = {{"Certificate", "Purpose", "State", "Valid until"}};
  for (const cluster::CertificateReport& each : status.facts.certificates) {
    if (each.certificate)
      rows.push_back({each.file, each.purpose, to_string(each.state),
                      fmt::format("{} ({})", pki::moment_text(each.certificate->validity.not_after).substr(0, 10),
                                  count_text(each.days_left, "day"))});
  }
  const bool are_valid = std::ranges::count(status.verdict.problems, "certificate", &cluster::Problem::code) == 0;
  return rows.size() > 1 ? section("certificates", "Certificates", "", are_valid, html_table(rows)) : "";
}

std::string ago(const std::string& moment, int64_t now) {
  const std::optional<Duration> then = aws::parse_timestamp(moment);
  return then ? age_text(whole_seconds(*then), now) + " ago" : "-";
}

std::string etcd_part(const ClusterReport& etcd, const cluster::Verdict& verdict, int64_t now) {
  HtmlRows rows = {{"Member", "Address", "Role", "State", "Version"}};
  std::size_t healthy = 0;
  for (const MemberReport& each : etcd.members) {
    const Member& member = each.member;
    healthy += member.healthy ? 1 : 0;
    rows.push_back({member.name.empty() ? "(not started)" : member.name, member.address,
                    member.id == etcd.leader ? "leader"
                    : member.learner         ? "learner"
                                             : "follower",
                    member.healthy ? "healthy" : "unreachable", member.healthy ? each.status.version : "-"});
  }
  const std::optional<Duration> taken = node::snapshot_time(etcd.newest_snapshot);
  std::string text = fmt::format("<p>The last report, {}, had {} of {} members healthy. Newest snapshot: {}.</p>\n",
                                 html_text(ago(etcd.time, now)), healthy, etcd.members.size(),
                                 taken ? html_text(ago(rfc3339(*taken), now)) : "none yet");
  for (const std::string& alarm : etcd.alarms) text += "<p class=\"error kind\">Alarm: " + html_text(alarm) + "</p>\n";
  const bool works =
      verdict.etcd_works && is_well(verdict, {cluster::HealthArea::kEtcd, cluster::HealthArea::kEtcdUpkeep});
  return section("etcd", "etcd", works ? count_text(healthy, "healthy member") : "", works, text + html_table(rows));
}

// A file has each application's page below the cards.
std::string applications_part(const ApplicationFacts& facts, PageKind kind) {
  const std::string cards = application_cards(facts, kind);
  std::string text = fmt::format(
      "<section id=\"applications\">\n<h2>Applications <span class=\"quiet\">reported {}</span></h2>\n{}</section>\n",
      html_text(ago(facts.report.time, facts.now)),
      cards.empty() ? "<p>None yet.</p>\n" : "<div class=\"cards\">\n" + cards + "</div>\n");
  if (kind == PageKind::kLive) return text;
  for (const AppReport& app : facts.report.applications)
    text += fmt::format(
        "<details class=\"card fold\">\n<summary><h2>{0}</h2></summary>\n<div id=\"app-{0}\">{1}</div></details>\n",
        html_text(app.name), application_sections(facts, app, {}));
  return text;
}

std::string https_part(const cluster::HealthFacts& facts) {
  if (!facts.https_targets) return {};
  HtmlRows targets = {{"Worker", "State in the load balancer", "Reason"}};
  for (const auto& [instance, health] : *facts.https_targets) targets.push_back({instance, health.state, health.why});
  const auto is_healthy = [](const auto& each) { return each.second.state == "healthy"; };
  return section("https", "HTTPS", "", std::ranges::all_of(*facts.https_targets, is_healthy), html_table(targets));
}

std::string alarms_part(const cluster::HealthFacts& facts) {
  if (!facts.alarm_recipients) return {};
  HtmlRows rows = {{"Address", "Gets the mails"}};
  for (const std::string& address : facts.alarm_emails) {
    const bool is_confirmed = cluster::unconfirmed_addresses({address}, *facts.alarm_recipients).empty();
    rows.push_back({address, is_confirmed ? "yes" : "no: not confirmed"});
  }
  const bool are_confirmed = cluster::unconfirmed_addresses(facts.alarm_emails, *facts.alarm_recipients).empty();
  return section("alarms", "Alarms", "", are_confirmed, html_table(rows));
}

std::string costs_part(const ClusterStatus& status) {
  if (status.costs.stacks.empty()) return {};
  HtmlRows rows = {{"Stack", "Dollars a month"}};
  for (const cluster::StackCost& each : status.costs.stacks) {
    // Node costs come from the running instances, all other costs from the configuration.
    const bool is_pending =
        status.facts.group(each.stack) == nullptr &&
        std::any_of(status.facts.stacks.begin(), status.facts.stacks.end(), [&](const StackStatus& stack) {
          return stack.name == each.stack && stack.condition == Condition::kChanged;
        });
    rows.push_back(
        {each.stack, fmt::format("{:.2f}{}", each.dollars, is_pending ? " after its changes are applied" : "")});
  }
  return section("costs", "Costs", "", true,
                 "<p>" + html_text(cluster::costs_text(status.costs)) + "</p>\n" + html_table(rows));
}

std::string activities_part(const cluster::HealthFacts& facts) {
  constexpr std::size_t kShown = 10;
  std::multimap<int64_t, std::vector<std::string>, std::greater<>> by_time;
  for (const auto& [role, activities] : facts.activities) {
    for (const cluster::ScalingActivity& each : activities)
      by_time.emplace(each.started_s, std::vector{age_text(each.started_s, facts.now_s) + " ago", role,
                                                  each.description, each.message.empty() ? each.status : each.message});
  }
  HtmlRows rows = {{"When", "Group", "Change", "Result"}};
  for (auto each = by_time.begin(); each != by_time.end() && rows.size() <= kShown; ++each)
    rows.push_back(each->second);
  return rows.size() > 1 ? section("launches", "Last changes of nodes", "", true, html_table(rows)) : "";
}

std::string subtitle_of(const ClusterStatus& status) {
  return html_text(fmt::format("{}, account {}, read {}", status.region, status.account, status.time));
}

ApplicationFacts application_facts(const ClusterStatus& status, const cluster::AppsPast& past) {
  return {status.facts.swarm.value(), status.verdict, past, status.facts.now_s};
}

}  // namespace

std::string status_page(const ClusterStatus& status, const cluster::AppsPast& past, PageKind kind) {
  const cluster::HealthFacts& facts = status.facts;
  const int64_t now = facts.now_s;
  std::string body = verdict_card(status.verdict, "verdict", verdict_headline);
  if (status.session_lock)
    body += "<p><strong>Locked</strong> by " + html_text(cluster::describe(*status.session_lock)) + "</p>\n";
  if (facts.swarm) body += applications_part(application_facts(status, past), kind);
  body += groups_part(status, now);
  if (facts.etcd) body += etcd_part(*facts.etcd, status.verdict, now);
  if (!facts.etcd && facts.group("etcd") != nullptr)
    body += section("etcd", "etcd", "", false, "<p>There is no report of etcd.</p>\n");
  body += https_part(facts) + alarms_part(facts) + stacks_part(status) + activities_part(facts) + costs_part(status) +
          certificates_part(status);
  const bool has_graphs = kind == PageKind::kFile && past.load.ok() && !past.load->empty();
  return page_text("Status of " + status.cluster, subtitle_of(status), body, kind, has_graphs);
}

std::string application_page(const ClusterStatus& status, const cluster::AppsPast& past, const std::string& name,
                             const cluster::AppExtras& extras) {
  const AppReport* app = status.facts.swarm ? cluster::find_app(*status.facts.swarm, name) : nullptr;
  std::string body = fmt::format("<nav><a href=\"../\">All of {}</a></nav>\n", html_text(status.cluster));
  if (app != nullptr) {
    body += application_sections(application_facts(status, past), *app, extras, "verdict");
  } else {
    body += status.verdict.covers_applications ? "<p>The cluster has no such application.</p>\n"
                                               : verdict_card(status.verdict, "verdict", verdict_headline);
  }
  return page_text(name, subtitle_of(status), body, PageKind::kLive, true);
}

bool write_status_page(Context& context, const std::string& path, const ClusterStatus& status) {
  cluster::AppsPast past;
  if (status.facts.swarm) {
    ClusterAccess access(context);
    const Result<cluster::Apps> apps = cluster::Apps::open(access, std::nullopt, false);
    past.update(apps);
  }
  std::string page = status_page(status, past, PageKind::kFile);
  RE2::GlobalReplace(&page, RE2(std::string(node::kCheckPrinted) + "[^<]*", RE2::Latin1), node::kCheckFails);
  return write_page(context, path, page);
}

}  // namespace terrace::cli
