#include "cluster/run/certificate_wait.h"

#include <fmt/format.h>
#include <algorithm>

#include "base/age.h"
#include "base/json_fields.h"
#include "cluster/edits/stack_order.h"
#include "cluster/names/domains.h"
#include "cluster/state_values.h"
#include "lang/members.h"

namespace terrace::cluster {

namespace {

// This machine's resolver may lag behind ACM's. An error counts as pending: the wait itself reports it.
Task<bool> is_issued(aws::Backend& backend, const state::State& https) {
  const auto certificates = objects_of_type(https, "aws_acm_certificate");
  if (certificates.empty()) co_return false;
  nlohmann::json params = {{"CertificateArn", text_at(certificates.front().second, "arn")}};
  const aws::ApiResult described = co_await backend.client().call("acm", "DescribeCertificate", std::move(params));
  co_return described&& text_at(object_at(*described, "Certificate"), "Status") == "ISSUED";
}

bool deletes_address(const plan::Plan& plan, const plan::Node& node) {
  if (node.step != plan::Step::kDelete) return false;
  const plan::ResourceChange& change = plan.changes[node.subject];
  return plan.resource_of(change).address.type == "aws_route53_record" && lang::text_of(change.before, "type") == "A";
}

}  // namespace

bool requests_certificate(const plan::Plan& plan) {
  return std::ranges::any_of(plan.graph.nodes(), [&](const plan::Node& node) {
    return node.step == plan::Step::kCreate &&
           plan.resource_of(plan.changes[node.subject]).address.type == "aws_acm_certificate";
  });
}

bool deletes_addresses(const plan::Plan& plan) {
  return std::ranges::any_of(plan.graph.nodes(), [&](const plan::Node& node) { return deletes_address(plan, node); });
}

std::vector<bool> steps_before_certificate_wait(const plan::Plan& plan, bool with_the_wait) {
  for (uint32_t step = 0; step < plan.graph.size(); ++step) {
    const plan::Node& node = plan.graph.nodes()[step];
    if (node.step != plan::Step::kCreate ||
        plan.resource_of(plan.changes[node.subject]).address.type != "aws_acm_certificate_validation")
      continue;
    std::vector<bool> steps = with_needs(plan.graph, {step});
    steps[step] = with_the_wait;
    for (uint32_t other = 0; other < steps.size(); ++other)
      steps[other] = steps[other] && !deletes_address(plan, plan.graph.nodes()[other]);
    return steps;
  }
  return {};
}

Task<Diagnostics> check_certificate_wait(Directory& directory, const state::State& https, bool has_waited) {
  Diagnostics diagnostics;
  const bool issued = co_await is_issued(directory.aws(), https);
  if (issued) co_return diagnostics;
  const Resolver resolver = resolver_for(directory.aws());
  std::vector<Finding> findings = co_await examine_domains(directory.aws(), directory.values(), resolver);
  for (Finding& each : examine_external_records(directory.values(), https, resolver, true))
    findings.push_back(std::move(each));
  std::string text;
  bool must_stop = false;
  for (const Finding& each : findings) {
    const bool is_ok = each.level == Finding::Level::kOk;
    must_stop = must_stop || (!is_ok && each.name == "domain");
    if (!is_ok) text += fmt::format("- {}. {}\n", each.text, each.fix);
    if (is_ok && has_waited && !each.fix.empty()) text += fmt::format("- {}\n", each.fix);
  }
  if (must_stop && !has_waited) {
    diagnostics.error("ACM cannot issue the certificate yet",
                      text + "\nWhen the DNS is ready, run the same command again.");
  } else if (!text.empty()) {
    diagnostics.warning("The certificate depends on the domain's DNS", text);
  }
  co_return diagnostics;
}

Task<Diagnostics> await_dns(Directory& directory, const state::State& https, Duration timeout) {
  constexpr int kSecondsPerLookup = 10;
  Diagnostics checked = co_await check_certificate_wait(directory, https, false);
  if (!checked.has_errors() || timeout == Duration(0)) co_return checked;
  const std::string& detail = checked.items().front().detail;
  directory.reporter.say(
      fmt::format("\nWaiting up to {} for the DNS. After Ctrl-C, the same command goes on from here.\n{}",
                  elapsed_text(timeout), detail.substr(0, detail.rfind("\n\n"))));
  const Duration deadline = directory.loop.clock().monotonic() + timeout;
  for (int second = 1; checked.has_errors() && directory.loop.clock().monotonic() < deadline; ++second) {
    co_await directory.loop.sleep(std::chrono::seconds(1));
    if (!directory.reporter.check_interrupt().ok()) break;
    if (second % kSecondsPerLookup == 0) checked = co_await check_certificate_wait(directory, https, false);
  }
  co_return checked;
}

}  // namespace terrace::cluster
