#include "compose/private_files.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/encoding.h"
#include "base/text.h"
#include "compose/source.h"

namespace terrace::compose {

namespace {

enum Verdict : uint8_t { kAllowed, kWarned, kRefused };

struct PrivacyRule {
  const char* fault;
  std::array<Verdict, 4> verdicts;  // of a mount, a config, a build context, and the other ways
};

// In the order of Privacy. A build needs ignored files such as dist/, and a secret may be a key.
constexpr std::array<PrivacyRule, 5> kPrivacyRules = {{
    {"", {kAllowed, kAllowed, kAllowed, kAllowed}},
    {"git ignores", {kRefused, kWarned, kAllowed, kAllowed}},
    {"may have passwords", {kWarned, kWarned, kWarned, kAllowed}},
    {"has a private key", {kRefused, kWarned, kWarned, kAllowed}},
    {"is a cluster's key, passphrase, state or plan", {kRefused, kRefused, kRefused, kRefused}},
}};

constexpr size_t kMaxNamedFiles = 5;

}  // namespace

Privacy privacy_of(const std::string& path, const std::string& text) {
  static const RE2 kKey(R"(-----BEGIN [A-Z ]*PRIVATE KEY( BLOCK)?-----(?s:.){0,200}[A-Za-z0-9+/]{40})", RE2::Latin1);
  static const RE2 kPasswords(
      R"((?i)(^|/)([^/]*\.env|\.env\.[^/]+|\.envrc|\.netrc|\.pgpass|\.pypirc|\.git-credentials|)"
      R"(\.aws/credentials|\.docker/config\.json|master\.key|[^/]*\.(tfstate(\.backup)?|p12|pfx|ppk))$)",
      RE2::Latin1);
  static const RE2 kSample(R"((?i)(^|[/._-])(example|sample|template|dist|defaults?)(\.env)?$)", RE2::Latin1);
  static const RE2 kToken(R"((_authToken|_auth|_password)\s*=\s*[^\s$])", RE2::Latin1);
  // A saved plan has the values of its states. `state pull` prints a state.
  static const RE2 kPlan(R"(^terrace (cluster )?plan \d+[,\n])", RE2::Latin1);
  static const RE2 kState(R"(^\s*\{\s*"version": *\d+,\s*"terraform_version": *"[^"]*",\s*"serial")", RE2::Latin1);
  if (RE2::PartialMatch(text, kPlan) || path.ends_with("/ca-passphrase.key")) return Privacy::kOfCluster;
  if (RE2::PartialMatch(text, kKey)) return Privacy::kPrivateKey;
  const bool has_passwords = path.ends_with(".npmrc")
                                 ? RE2::PartialMatch(text, kToken)
                                 : RE2::PartialMatch(path, kPasswords) && !RE2::PartialMatch(path, kSample);
  return has_passwords || RE2::PartialMatch(text, kState) ? Privacy::kPasswords : Privacy::kNone;
}

std::string judge_files(WayOut way, const std::vector<PrivateFile>& files, const std::string& user,
                        const std::string& remedy) {
  std::vector<std::string> warned;
  for (const PrivateFile& file : files) {
    const PrivacyRule& rule = kPrivacyRules.at(static_cast<size_t>(file.privacy));
    const Verdict verdict = rule.verdicts.at(static_cast<size_t>(way));
    if (verdict == kAllowed) continue;
    warned.push_back(to_utf8(fmt::format("{}, which {}", file.path, rule.fault)));
    if (verdict == kWarned) continue;
    const char* risk = file.privacy == Privacy::kOfCluster ? "Such a file gives access to the whole cluster. " : "";
    throw AppProblem{user + " " + warned.back(), risk + remedy};
  }
  if (const size_t count = warned.size(); count > kMaxNamedFiles) {
    warned.resize(kMaxNamedFiles);
    warned.push_back(fmt::format("and {} more", count - kMaxNamedFiles));
  }
  return joined(warned, "; ");
}

}  // namespace terrace::compose
