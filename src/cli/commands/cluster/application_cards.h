// The cards of the applications on the page of the status, the worst first.
#pragma once

#include <string>

#include "cli/views/page.h"
#include "cluster/apps/data/overview.h"
#include "cluster/health/health.h"

namespace terrace::cli {

struct ApplicationFacts {
  const AppsReport& report;
  const cluster::Verdict& verdict;
  const cluster::AppsPast& past;
  int64_t now;
};

std::string application_cards(const ApplicationFacts& facts, PageKind kind);

// Returns "running", "in maintenance", "last seen running" and so on.
std::string application_state(const ApplicationFacts& facts, const AppReport& app);
// Returns HTML for each of the first `limit` public addresses.
std::vector<std::string> address_links(const AppReport& app, size_t limit);
// Returns "5 hours ago", "none" and so on.
std::string last_backup_text(const ApplicationFacts& facts, const AppReport& app);

}  // namespace terrace::cli
