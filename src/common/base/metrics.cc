#include "base/metrics.h"

#include <algorithm>
#include <utility>

namespace grapevine::base {

void Sample::Add(std::uint64_t value) {
  if (taken_.observed++ % stride_ != 0) return;
  std::vector<std::uint64_t>& values = taken_.values;
  values.push_back(value);
  if (values.size() < kMost) return;
  for (std::size_t i = 0; i < kMost / 2; ++i) values[i] = values[2 * i];
  values.resize(kMost / 2);
  stride_ *= 2;
}

Sample::Taken Sample::Take() {
  stride_ = 1;
  return std::exchange(taken_, {});
}

void Histogram::Observe(std::uint64_t value) {
  if (sample_) sample_->Add(value);
  const auto bound = std::lower_bound(bounds_.begin(), bounds_.end(), value);
  ++counts_[static_cast<std::size_t>(bound - bounds_.begin())];
  ++count_;
  sum_ += value;
}

std::uint64_t Histogram::Quantile(std::uint32_t permille) const {
  if (count_ == 0 || bounds_.empty()) return 0;
  const std::uint64_t wanted = (count_ * permille + 999) / 1000;
  std::uint64_t seen = 0;
  for (std::size_t i = 0; i < bounds_.size(); ++i) {
    seen += counts_[i];
    if (seen >= wanted) return bounds_[i];
  }
  return bounds_.back();
}

// Returns the bounds in nanoseconds, in ascending order.
static std::vector<std::uint64_t> TimeBounds(TimeBuckets buckets) {
  constexpr std::uint64_t kMillisecond = 1'000'000;
  std::vector<std::uint64_t> bounds = {5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10000};
  if (buckets == TimeBuckets::kLedger) bounds = {5, 10, 15, 50, 100, 1000, 10000};
  for (std::uint64_t& bound : bounds) bound *= kMillisecond;
  return bounds;
}

namespace {
template <typename Families, typename Make>
auto& FindOrMake(Families& families, const std::string& name, const std::string& help, const Labels& labels,
                 Make make) {
  auto& family = families[name];
  if (family.help.empty()) family.help = help;
  auto& member = family.members[labels];
  if (!member) member = make();
  return *member;
}

std::string FullName(const std::string& name, const Labels& labels) {
  if (labels.empty()) return name;
  std::string full = name + "{";
  for (const auto& [key, value] : labels) {
    if (full.back() != '{') full += ",";
    full += key + "=\"" + value + "\"";
  }
  return full + "}";
}
}  // namespace

Counter& Metrics::GetCounter(const std::string& name, const std::string& help, const Labels& labels) {
  return FindOrMake(counters_, name, help, labels, [] { return std::make_unique<Counter>(); });
}

Gauge& Metrics::GetGauge(const std::string& name, const std::string& help, const Labels& labels) {
  return FindOrMake(gauges_, name, help, labels, [] { return std::make_unique<Gauge>(); });
}

Histogram& Metrics::GetHistogram(const std::string& name, const std::string& help, std::vector<std::uint64_t> bounds,
                                 const Labels& labels) {
  return FindOrMake(histograms_, name, help, labels, [&] { return MakeHistogram(std::move(bounds), 1); });
}

Histogram& Metrics::GetTimeHistogram(const std::string& name, const std::string& help, const Labels& labels,
                                     TimeBuckets buckets) {
  static constexpr std::uint64_t kSecond = 1'000'000'000;
  return FindOrMake(histograms_, name, help, labels, [&] { return MakeHistogram(TimeBounds(buckets), kSecond); });
}

std::unique_ptr<Histogram> Metrics::MakeHistogram(std::vector<std::uint64_t> bounds, std::uint64_t per_unit) const {
  auto histogram = std::make_unique<Histogram>(std::move(bounds), per_unit);
  if (keeps_samples_) histogram->KeepSample();
  return histogram;
}

void Metrics::KeepSamples() {
  keeps_samples_ = true;
  for (const auto& [name, family] : histograms_) {
    for (const auto& [labels, histogram] : family.members) histogram->KeepSample();
  }
}

std::uint64_t Metrics::CounterValue(const std::string& name, const Labels& labels) const {
  const auto family = counters_.find(name);
  if (family == counters_.end()) return 0;
  const auto member = family->second.members.find(labels);
  return member == family->second.members.end() ? 0 : member->second->value();
}

std::map<std::string, std::int64_t> Metrics::Snapshot() const {
  std::map<std::string, std::int64_t> values;
  for (const auto& [name, family] : counters_) {
    for (const auto& [labels, counter] : family.members) {
      values[FullName(name, labels)] = static_cast<std::int64_t>(counter->value());
    }
  }
  for (const auto& [name, family] : gauges_) {
    for (const auto& [labels, gauge] : family.members) values[FullName(name, labels)] = gauge->value();
  }
  return values;
}

}  // namespace grapevine::base
