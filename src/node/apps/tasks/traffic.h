// The public requests that a proxy has answered.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "records/storage/document.h"

namespace terrace::node {

// The upper bounds of the classes of response times, in milliseconds. The last class also has all longer ones.
inline constexpr std::array<uint64_t, 27> kResponseTimeBounds = {
    1,   2,   3,   5,    7,    10,   15,   20,   30,   50,    70,    100,   150,  200,
    300, 500, 700, 1000, 1500, 2000, 3000, 5000, 7000, 10000, 20000, 30000, 60000};

struct Traffic {
  uint64_t requests = 0;
  uint64_t errors = 0;               // with a status of 500 or more
  std::vector<uint64_t> times = {};  // the count of each class, up to the last that has any
  bool operator==(const Traffic&) const = default;

  // `status` is 0 for a request without a response.
  void count(uint64_t status, uint64_t milliseconds);
  // Adds what a counter has gained from `before` to `now`.
  void add_gain(const Traffic& before, const Traffic& now);
  // Returns the time within which this share of the responses has ended, or nullopt without any.
  std::optional<uint64_t> milliseconds_of(uint64_t percent) const;
};

// Counters that only grow.
struct ProxyTraffic {
  std::string run;                           // they start from 0 with each new value
  std::map<std::string, Traffic> apps = {};  // by application
  uint64_t overflows = 0;                    // how often it had more requests than it could count
  bool operator==(const ProxyTraffic&) const = default;
};

void describe(Fields& fields, Traffic& traffic);
void describe(Fields& fields, ProxyTraffic& traffic);

}  // namespace terrace::node
