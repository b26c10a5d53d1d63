#include "cli/commands/cluster/status_page.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/text.h"
#include "cli/commands/cluster/application_cards.h"
#include "cli/commands/cluster/status_report.h"
#include "cli/views/health_view.h"
#include "cli/views/table.h"
#include "cluster/apps/data/backups.h"
#include "cluster/health/problem_groups.h"
#include "node/etcd/snapshots.h"

namespace terrace::cli {

namespace {

using Rows = std::vector<std::vector<std::string>>;

// Renders an HTML table. Cells are plain text, and the first row is the heading.
std::string table(const Rows& rows) {
  std::string text = "<table>\n";
  for (std::size_t i = 0; i < rows.size(); ++i) {
    text += i == 0 ? "<thead><tr>" : i == 1 ? "<tbody><tr>" : "<tr>";
    for (std::size_t column = 0; column < rows[i].size(); ++column) {
      const std::string cell = html_text(rows[i][column]);
      text += i == 0 ? "<th scope=\"col\">" + cell + "</th>"
                     : fmt::format("<td data-label=\"{}\">{}</td>", html_text(rows[0][column]), cell);
    }
    text += i == 0 ? "</tr></thead>\n" : "</tr>\n";
  }
  return text + (rows.size() > 1 ? "</tbody></table>\n" : "</table>\n");
}

std::string section(const char* title, const std::string& body) {
  return fmt::format("<section class=\"card wide\">\n<h2>{}</h2>\n{}</section>\n", title, body);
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

std::string verdict_part(const cluster::Verdict& all) {
  cluster::Verdict verdict{{}, all.observed};
  std::string problems;
  for (const auto& [each, effects] : cluster::group_problems(all.problems)) {
    verdict.problems.push_back(each);
    std::string more;
    for (const cluster::Problem& effect : effects)
      more += fmt::format("<details><summary>{}.</summary><p>{}</p><code>{}</code></details>",
                          html_text(effect.summary), html_text(effect.cause), html_text(effect.command));
    problems += fmt::format(
        "<li class=\"{0}\"><span "
        "class=\"kind\">{0}</span><div><strong>{1}.</strong><p>{2}</p><code>{3}</code>{4}</div></li>\n",
        to_string(each.level), html_text(each.summary), html_text(each.cause), html_text(each.command), more);
  }
  return fmt::format("<section id=\"verdict\" class=\"card {}\">\n<h2 class=\"kind\">{}</h2>\n{}{}</section>\n",
                     to_string(verdict.state()), html_text(verdict_headline(verdict)),
                     verdict.observed.empty() ? "" : "<p>" + html_text(verdict.observed) + "</p>\n",
                     problems.empty() ? "" : "<ul>\n" + problems + "</ul>\n");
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
  return section("Stacks", body);
}

std::string groups_part(const ClusterStatus& status, int64_t now) {
  Rows groups = {{"Group", "In service", "Image", "Launch template", "Out of date"}};
  Rows nodes = {{"Node", "Group", "Private address", "Public address", "Zone", "Type", "State", "Age", "Memory"}};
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
  std::string text;
  if (groups.size() > 1) text += section("Node groups", table(groups));
  if (nodes.size() > 1) text += section("Nodes", table(nodes));
  return text;
}

std::string certificates_part(const ClusterStatus& status) {
  Rows rows = {{"Certificate", "Purpose", "State", "Valid until"}};
  for (const cluster::CertificateReport& each : status.facts.certificates) {
    if (each.certificate)
      rows.push_back({each.file, each.purpose, to_string(each.state),
                      fmt::format("{} ({})", pki::moment_text(each.certificate->validity.not_after).substr(0, 10),
                                  count_text(each.days_left, "day"))});
  }
  return rows.size() > 1 ? section("Certificates", table(rows)) : "";
}

std::string ago(const std::string& moment, int64_t now) {
  const std::optional<Duration> then = aws::parse_timestamp(moment);
  return then ? age_text(whole_seconds(*then), now) + " ago" : "-";
}

std::string etcd_part(const ClusterReport& etcd, int64_t now) {
  Rows rows = {{"Member", "Address", "Role", "State", "Version"}};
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
  return section("etcd", text + table(rows));
}

std::string applications_part(const AppsReport& report, const cluster::Verdict& verdict, int64_t now) {
  const std::string cards = application_cards(report, verdict, now);
  return fmt::format(
      "<section id=\"applications\">\n<h2>Applications <span class=\"quiet\">reported {}</span></h2>\n{}</section>\n",
      html_text(ago(report.time, now)),
      cards.empty() ? "<p>None yet.</p>\n" : "<div class=\"cards\">\n" + cards + "</div>\n");
}

std::string https_part(const cluster::HealthFacts& facts) {
  if (!facts.https_targets) return {};
  Rows targets = {{"Worker", "State in the load balancer", "Reason"}};
  for (const auto& [instance, health] : *facts.https_targets) targets.push_back({instance, health.state, health.why});
  return section("HTTPS", table(targets));
}

std::string alarms_part(const cluster::HealthFacts& facts) {
  if (!facts.alarm_recipients) return {};
  Rows rows = {{"Address", "Gets the mails"}};
  for (const std::string& address : facts.alarm_emails) {
    const bool is_confirmed = cluster::unconfirmed_addresses({address}, *facts.alarm_recipients).empty();
    rows.push_back({address, is_confirmed ? "yes" : "no: not confirmed"});
  }
  return section("Alarms", table(rows));
}

std::string costs_part(const ClusterStatus& status) {
  if (status.costs.stacks.empty()) return {};
  Rows rows = {{"Stack", "Dollars a month"}};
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
  return section("Costs", "<p>" + html_text(cluster::costs_text(status.costs)) + "</p>\n" + table(rows));
}

std::string activities_part(const cluster::HealthFacts& facts) {
  constexpr std::size_t kShown = 10;
  std::multimap<int64_t, std::vector<std::string>, std::greater<>> by_time;
  for (const auto& [role, activities] : facts.activities) {
    for (const cluster::ScalingActivity& each : activities)
      by_time.emplace(each.started_s, std::vector{age_text(each.started_s, facts.now_s) + " ago", role,
                                                  each.description, each.message.empty() ? each.status : each.message});
  }
  Rows rows = {{"When", "Group", "Change", "Result"}};
  for (auto each = by_time.begin(); each != by_time.end() && rows.size() <= kShown; ++each)
    rows.push_back(each->second);
  return rows.size() > 1 ? section("Last changes of nodes", table(rows)) : "";
}

}  // namespace

std::string status_page(const Context& context, const ClusterStatus& status, PageKind kind) {
  const int64_t now = whole_seconds(context.clock.wall());
  const cluster::HealthFacts& facts = status.facts;
  std::string body = verdict_part(status.verdict);
  if (status.session_lock)
    body += "<p><strong>Locked</strong> by " + html_text(cluster::describe(*status.session_lock)) + "</p>\n";
  if (facts.swarm) body += applications_part(*facts.swarm, status.verdict, now);
  if (facts.etcd) body += etcd_part(*facts.etcd, now);
  if (!facts.etcd && facts.group("etcd") != nullptr) body += section("etcd", "<p>There is no report of etcd.</p>\n");
  body += https_part(facts) + groups_part(status, now) + alarms_part(facts) + stacks_part(status) +
          activities_part(facts) + costs_part(status) + certificates_part(status);
  const std::string subtitle =
      html_text(fmt::format("{}, account {}, read {}", status.region, status.account, status.time));
  return page_text("Status of " + status.cluster, subtitle, body, kind);
}

bool write_status_page(const Context& context, const std::string& path, const ClusterStatus& status) {
  return write_page(context, path, status_page(context, status, PageKind::kFile));
}

}  // namespace terrace::cli
