#include "records/apps/load_history.h"

#include <array>

#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

// A sample is stored as its time and then these, because names would take most of the space. -1 stands for nullopt.
constexpr std::array kLoadColumns = {&LoadSample::millicores, &LoadSample::memory,   &LoadSample::volumes,
                                     &LoadSample::seconds,    &LoadSample::requests, &LoadSample::errors,
                                     &LoadSample::median_ms,  &LoadSample::p95_ms};

std::vector<int64_t> load_row(const LoadSample& sample) {
  std::vector<int64_t> row = {sample.time};
  for (const auto column : kLoadColumns) row.push_back(sample.*column ? static_cast<int64_t>(*(sample.*column)) : -1);
  return row;
}

LoadSample load_sample(const std::vector<int64_t>& row) {
  if (row.size() <= kLoadColumns.size()) throw InvalidField{"has a row that is too short", "samples"};
  LoadSample sample{row[0]};
  for (size_t index = 0; index < kLoadColumns.size(); ++index) {
    if (row[index + 1] >= 0) sample.*kLoadColumns.at(index) = row[index + 1];
  }
  return sample;
}

}  // namespace

std::optional<double> LoadSample::requests_per_minute() const {
  if (!requests || seconds.value_or(0) == 0) return std::nullopt;
  return 60 * static_cast<double>(*requests) / static_cast<double>(*seconds);
}

std::optional<double> LoadSample::error_percent() const {
  if (!errors || requests.value_or(0) == 0) return std::nullopt;
  return 100 * static_cast<double>(*errors) / static_cast<double>(*requests);
}

void describe(Fields& fields, LoadDay& day) {
  std::map<std::string, std::vector<std::vector<int64_t>>> rows;
  for (const auto& [app, samples] : day.samples) {
    for (const LoadSample& each : samples) rows[app].push_back(load_row(each));
  }
  fields.required("day", day.day);
  fields.required("samples", rows);
  if (!fields.is_reading()) return;
  for (const auto& [app, own] : rows) {
    for (const std::vector<int64_t>& each : own) day.samples[app].push_back(load_sample(each));
  }
}

Record<LoadDay> load_record(int64_t day) {
  return kLoadDay.of(std::to_string(day % (kLoadDays + 1)));
}

}  // namespace terrace::inline records
