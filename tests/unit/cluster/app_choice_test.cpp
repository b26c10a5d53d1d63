// Plays seeded deploys of several checkouts, by the commands of each release. acceptance/app_names has real folders.
#include "cluster/apps/project/app_choice.h"

#include <map>
#include <random>
#include <set>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/text.h"

namespace terrace::cluster::app_choice_test {

struct Checkout {
  std::string parent;
  std::string folder;
  std::string remote = {};
  std::string stated = {};
  std::string host = "example.com";
  NamedFiles files = {};
  bool is_linked = false;  // a worktree. Those of one remote belong to the checkout under /ada

  ProjectOrigin origin() const {
    ProjectOrigin project{stated, parent + "/" + folder, remote};
    project.folders = {{folder_key(project, remote.empty() ? "" : host + "/" + remote), 0}};
    project.files = files;
    return project;
  }
  bool shares_repository_with(const Checkout& other) const {
    const auto is_adas = [](const Checkout& each) { return each.is_linked || each.parent == "/ada"; };
    return is_adas(*this) && is_adas(other) && !remote.empty() && remote == other.remote &&
           origin().path != other.origin().path;
  }
  // The folder has compose.yaml and .env, and no override file.
  std::string read_files() const {
    return fmt::format("{} {}", files.compose.empty() ? "compose.yaml" : joined(files.compose),
                       files.env.empty() ? ".env" : joined(files.env));
  }
  std::string text() const {
    return fmt::format("{}/{} remote={} name={} {}", parent, folder, remote, stated, read_files());
  }
};

class NamesWorld {
 public:
  // Returns the application that a deploy without -name gets, or an empty string for a stop.
  std::string choice(const Checkout& checkout) const {
    const AppChoice choice = choose_application(candidates(checkout));
    return std::holds_alternative<Chosen>(choice) ? std::get<Chosen>(choice).name : "";
  }
  Ambiguous stop(const Checkout& checkout) const {
    return std::get<Ambiguous>(choose_application(candidates(checkout)));
  }

  void deploy(const Checkout& checkout, const std::string& name, bool is_named) {
    apps_[name] = {name, KnownApp::kDeployed, next_record(candidates(checkout), known(name, checkout), is_named)};
    take(checkout, name, is_named);
  }
  // It keeps the folders, which it does not know. It has never seen a record with files.
  void deploy_as_0_3(const Checkout& checkout, const std::string& name) {
    ProjectOrigin record = checkout.origin();
    record.folders = known(name).record.value_or(ProjectOrigin()).folders;
    record.files.reset();
    apps_[name] = {name, KnownApp::kDeployed, record};
    owners_[name] = checkout;
    folders_[name].insert(checkout.folder);
    paths_[name].insert(checkout.origin().path);
  }
  void deploy_as_0_2(const std::string& name) {
    if (!is_deployed(name)) apps_[name] = {name, KnownApp::kDeployed};
  }
  void list(const std::string& name) { apps_.try_emplace(name, KnownApp{name, KnownApp::kListed}); }

  bool is_deployed(const std::string& name) const { return known(name).state == KnownApp::kDeployed; }

  // The oracle: whether the application is this checkout's, by who has deployed it.
  bool may_replace(const Checkout& checkout, const std::string& name) const {
    if (!owners_.contains(name)) return checkout.folder == name && (checkout.stated.empty() || checkout.stated == name);
    const Checkout& owner = owners_.at(name);
    const bool is_other_worktree = (checkout.is_linked || checkout.shares_repository_with(owner)) &&
                                   !paths_.at(name).contains(checkout.origin().path);
    if (apps_.at(name).record.value().files && (owner.read_files() != checkout.read_files() || is_other_worktree))
      return false;
    return is_same_project(owner, checkout, name) &&
           ((owner.stated.empty() && checkout.stated.empty()) || folders_.at(name).contains(checkout.folder));
  }

 private:
  static bool is_same_project(const Checkout& a, const Checkout& b, const std::string& app) {
    const bool is_same_source =
        a.remote.empty() || b.remote.empty() ? a.origin().path == b.origin().path : a.remote == b.remote;
    return is_same_source && (a.stated.empty() ? app : a.stated) == (b.stated.empty() ? app : b.stated);
  }

  void take(const Checkout& checkout, const std::string& name, bool is_named) {
    if (is_named && (!owners_.contains(name) || !is_same_project(owners_.at(name), checkout, name)))
      folders_[name].clear();
    owners_[name] = checkout;
    folders_[name].insert(checkout.folder);
    paths_[name].insert(checkout.origin().path);
  }

  KnownApp known(const std::string& name) const { return apps_.contains(name) ? apps_.at(name) : KnownApp{name}; }
  KnownApp known(const std::string& name, const Checkout& checkout) const {
    KnownApp app = known(name);
    app.is_of_sibling = owners_.contains(name) && checkout.shares_repository_with(owners_.at(name));
    return app;
  }
  Candidates candidates(const Checkout& checkout) const {
    return {checkout.origin(),
            known(checkout.stated == checkout.folder ? "" : checkout.stated, checkout),
            known(checkout.folder, checkout),
            {{"compose.yaml"}, {".env"}},
            checkout.is_linked};
  }

  std::map<std::string, KnownApp> apps_;
  std::map<std::string, Checkout> owners_;
  std::map<std::string, std::set<std::string>> folders_;  // from which the owner's project has deployed it
  std::map<std::string, std::set<std::string>> paths_;    // and any project
};

class Sequence {
 public:
  explicit Sequence(unsigned seed) : dice_(seed) {
    for (int i = 0; i < 4; ++i) {
      Checkout& added = checkouts_.emplace_back(Checkout{pick({"/ada", "/bob", "/ci", "/tree", "/twig"}), any_name(),
                                                         pick({"", "acme/shop", "acme/shop", "acme/wiki"})});
      added.is_linked = added.parent.starts_with("/t");
    }
  }

  void step() {
    Checkout checkout = checkouts_.at(dice_() % checkouts_.size());
    checkout.stated = pick({"", "shop", "shop", "staging"});  // as with -f, -env-file and -shell-env
    const std::vector<NamedFiles> variants = {
        {}, {{"compose.yaml"}}, {{}, {".env"}}, {{"compose.yaml", "staging.yaml"}}, {{}, {"staging.env"}}};
    if (dice_() % 2 == 0) checkout.files = variants.at(dice_() % variants.size());
    const unsigned kind = dice_() % 10;
    log += fmt::format("{}: {}\n", kind, checkout.text());
    if (kind == 0) return world_.deploy_as_0_2(checkout.folder);
    if (kind == 1) return world_.deploy_as_0_3(checkout, any_name());
    if (kind == 2) return world_.list(any_name());
    kind < 5 ? deploy_by_name(checkout) : deploy_without_name(checkout);
  }

  std::string log;

 private:
  std::string pick(const std::vector<std::string>& words) { return words.at(dice_() % words.size()); }
  std::string any_name() { return pick({"shop", "shop", "staging", "pr-17"}); }

  void deploy_by_name(const Checkout& checkout) {
    const std::string before = world_.choice(checkout);
    const bool had_one = world_.is_deployed(before);
    world_.deploy(checkout, any_name(), true);
    const std::string after = world_.choice(checkout);
    EXPECT_TRUE(!had_one || after == before || after.empty()) << "one deploy with -name has redirected the next ones";
  }

  void deploy_without_name(const Checkout& checkout) {
    std::string name = world_.choice(checkout);
    const bool is_answered = name.empty();
    if (is_answered) {
      const Ambiguous stop = world_.stop(checkout);
      name = stop.other.empty() || dice_() % 2 == 0 ? stop.name : stop.other;
    } else {
      EXPECT_TRUE(!world_.is_deployed(name) || world_.may_replace(checkout, name)) << "it replaces " << name;
    }
    EXPECT_TRUE(name == checkout.folder || name == checkout.stated) << name << " is no candidate";
    world_.deploy(checkout, name, is_answered);
    EXPECT_EQ(world_.choice(checkout), name) << "the next deploy goes elsewhere, or stops";
  }

  std::mt19937 dice_;
  std::vector<Checkout> checkouts_;
  NamesWorld world_;
};

TEST(AppChoice, NoSequenceChangesAnotherProjectsApplication) {
  for (unsigned seed = 0; seed < 5000 && !HasFailure(); ++seed) {
    Sequence sequence(seed);
    for (int step = 0; step < 16 && !HasFailure(); ++step) sequence.step();
    EXPECT_FALSE(HasFailure()) << "seed " << seed << "\n" << sequence.log;
  }
}

TEST(AppChoice, ClonesGoOnWithoutAName) {
  for (const std::string stated : {"", "shop", "store"}) {
    NamesWorld world;
    const Checkout laptop{"/ada", "shop", "acme/shop", stated}, runner{"/ci", "shop", "acme/shop", stated};
    const std::string name = world.choice(laptop);
    world.deploy_as_0_3(laptop, name);
    for (const Checkout& each : {runner, laptop, runner}) {
      ASSERT_EQ(world.choice(each), name);
      world.deploy(each, name, false);
    }
  }
}

TEST(AppChoice, ClonesInFoldersOfOtherNamesAnswerOnce) {
  NamesWorld world;
  const Checkout ada{"/ada", "shop", "acme/shop", "shop"}, bob{"/bob", "work", "acme/shop", "shop"};
  world.deploy_as_0_3(ada, "shop");
  EXPECT_EQ(world.choice(bob), "");
  world.deploy(bob, "shop", true);
  for (const Checkout& each : {ada, bob, ada}) {
    ASSERT_EQ(world.choice(each), "shop");
    world.deploy(each, "shop", false);
  }
  EXPECT_EQ(world.choice({"/bob", "pr-17", "acme/shop", "shop"}), "");
}

TEST(AppChoice, APreviewStopsAlsoWithItsFileInASubfolder) {
  NamesWorld world;
  world.deploy_as_0_3({"/ada/shop", "deploy", "acme/shop/deploy", "shop"}, "shop");
  EXPECT_EQ(world.choice({"/ci/shop", "deploy", "acme/shop/deploy", "shop"}), "shop");
  EXPECT_EQ(world.choice({"/ada/pr-17", "deploy", "acme/shop/deploy", "shop"}), "");
}

TEST(AppChoice, ARepositoryOfTheSameNameElsewhereStopsUntilEachHasAnswered) {
  NamesWorld world;
  const Checkout first{"/ada", "site", "sites/site", "", "one"}, second{"/bob", "site", "sites/site", "", "two"};
  world.deploy(first, "site", false);
  for (const Checkout& each : {second, first}) {
    EXPECT_EQ(world.choice(each), "");
    world.deploy(each, "site", true);
  }
  EXPECT_EQ(world.choice(second), "site");
}

TEST(AppChoice, OtherFilesStopEachTimeAndAWorktreeOnce) {
  NamesWorld world;
  const Checkout main{"/ada", "api", "acme/api"}, runner{"/ci", "api", "acme/api"};
  const Checkout linked{.parent = "/tree", .folder = "api", .remote = "acme/api", .is_linked = true};
  const Checkout staging{.parent = "/ada", .folder = "api", .remote = "acme/api", .files = {{}, {"staging.env"}}};
  world.deploy_as_0_3(main, "api");
  EXPECT_EQ(world.choice(staging), "api") << "it has no record of files yet";
  world.deploy(main, "api", false);
  EXPECT_EQ(world.choice(linked), "");
  world.deploy(linked, "api", true);
  for (const Checkout& each : {main, linked, runner, linked, main}) {
    ASSERT_EQ(world.choice(each), "api") << each.text();
    world.deploy(each, "api", false);
  }
  for (const Checkout& each : {staging, main}) {
    EXPECT_EQ(world.choice(each), "");
    world.deploy(each, "api", true);
  }
}

TEST(AppChoice, AListingNeverOverrulesARecord) {
  NamesWorld world;
  const Checkout wiki{"/ada", "wiki", "", "mediawiki"};
  world.list("wiki");
  EXPECT_EQ(world.choice(wiki), "");
  world.deploy_as_0_3(wiki, "mediawiki");
  EXPECT_EQ(world.choice(wiki), "mediawiki");
}

}  // namespace terrace::cluster::app_choice_test
