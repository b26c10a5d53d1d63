// Tests the reason codes of /health, and the logging of recurring errors.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "node/etcd/membership.h"
#include "node/runtime/reason.h"
#include "node/runtime/warn_once.h"

namespace terrace::node {
namespace {

TEST(Reason, DoesNotDependOnTheWording) {
  for (const Reason reason : {Reason::kOther, Reason::kSteady, Reason::kTerminating}) {
    for (const char* why : {"reworded", "this instance goes", "everything is as it should be"})
      EXPECT_EQ(reason_in({{"reason", to_string(reason)}, {"why", why}}), reason) << why;
  }
  EXPECT_EQ(reason_in({{"reason", "of a newer agent"}}), Reason::kOther);
}

TEST(Reason, NoSentenceStandsInForIt) {
  EXPECT_EQ(reason_in({{"why", "everything is as it should be"}}), Reason::kOther);
  EXPECT_EQ(reason_in(nlohmann::json()), Reason::kOther);
}

TEST(Reason, AReleasedInstanceIsTerminating) {
  View view;
  view.me = "i-1";
  view.store_answers = view.terminating = view.released = true;
  for (const bool running : {true, false}) {
    view.running = running;
    const Action action = decide(Policy{}, view);
    EXPECT_EQ(action.kind, running ? Action::Kind::kStop : Action::Kind::kWait);
    EXPECT_EQ(action.reason, Reason::kTerminating);
  }
  view.released = false;
  view.in_swarm = true;
  EXPECT_EQ(decide(Policy{}, view).reason, Reason::kOther) << "it still has to leave the swarm";
}

TEST(WarnOnce, LogsAnErrorAgainOnlyAfterAChangeOrASuccess) {
  struct RecordingLog final : Log {
    bool enabled(LogLevel) const override { return true; }
    void write(LogLevel, std::string_view message) override { lines.emplace_back(message); }
    std::vector<std::string> lines;
  } log;
  WarnOnce warnings(log);
  warnings.warn("disk", "full");
  warnings.warn("", "no route");
  warnings.warn("disk", "full");
  warnings.warn("disk", "missing");
  warnings.check("disk", Status<>());
  warnings.check("disk", Status<>(Failure{"missing"}));
  EXPECT_THAT(log.lines, testing::ElementsAre("disk: full", "no route", "disk: missing", "disk: missing"));
}

}  // namespace
}  // namespace terrace::node
