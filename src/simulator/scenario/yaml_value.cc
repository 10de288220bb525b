#include "scenario/yaml_value.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <span>

#include "base/ascii.h"
#include "config/value.h"
#include "scenario/figures.h"
#include "scenario/machines.h"
#include "wire/field_reader.h"

namespace grapevine::scenario {
namespace {

struct Measure {
  std::string_view name;
  double size;
};
constexpr std::array kByteMeasures = {
    Measure{"B", 1},        Measure{"kB", 1e3},        Measure{"MB", 1e6},          Measure{"GB", 1e9},
    Measure{"KiB", 1024.0}, Measure{"MiB", 1048576.0}, Measure{"GiB", 1073741824.0}};
constexpr std::array kRateMeasures = {Measure{"kbit/s", 125}, Measure{"Mbit/s", 125e3}, Measure{"Gbit/s", 125e6},
                                      Measure{"kB/s", 1e3},   Measure{"MB/s", 1e6},     Measure{"GB/s", 1e9}};

// A number that is not negative, with one of the measures behind it; less than 0: it is none.
double Measured(std::string_view text, std::span<const Measure> measures) {
  double number = -1;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
  if (error != std::errc() || !std::isfinite(number)) return -1;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  while (text.starts_with(' ')) text.remove_prefix(1);
  const auto measure = std::ranges::find(measures, text, &Measure::name);
  return measure == measures.end() ? -1 : number * measure->size;
}

}  // namespace

void YamlValue::Fail(const std::string& text) const {
  throw base::YamlError(is_entry_ ? node_->key_line : node_->line, key_.empty() ? text : key_ + ": " + text,
                        is_entry_ ? node_->key_column : node_->column);
}

std::string YamlValue::Text() const {
  if (!is_scalar()) Fail("must be a single value");
  if (!wire::IsUtf8(node_->text)) Fail("is not UTF-8; save the file as that");
  return node_->text;
}

bool YamlValue::YesOrNo() const {
  const std::string text = Text();
  if (text == "yes" || text == "true" || text == "on") return true;
  if (text == "no" || text == "false" || text == "off") return false;
  Fail(fmt::format("'{}' is neither yes nor no", text));
}

std::uint64_t YamlValue::Count(std::uint64_t least, std::uint64_t most) const {
  const std::string text = Text();
  const auto number = base::ParseNumber<std::uint64_t>(text);
  if (!number || *number < least || *number > most) {
    Fail(fmt::format("'{}' must be a whole number from {} to {}", text, least, most));
  }
  return *number;
}

base::Duration YamlValue::Time(base::Duration least, base::Duration most) const {
  const std::string text = Text();
  const auto time = config::ParseDuration(text);
  if (!time) Fail(fmt::format("'{}' {}", text, time.error().message));
  if (config::LacksUnit(text) && *time != base::Duration::zero()) {
    Fail(fmt::format("'{}' has no unit; write {}s if you mean seconds", text, text));
  }
  if (*time < least || *time > most) {
    Fail(fmt::format("'{}' must be from {} to {}", text, config::FormatDuration(least), config::FormatDuration(most)));
  }
  return *time;
}

std::uint64_t YamlValue::Bytes(std::uint64_t least, std::uint64_t most) const {
  const std::string text = Text();
  const double bytes = text == "0" ? 0 : Measured(text, kByteMeasures);
  if (bytes < 0) Fail(fmt::format("'{}' is not a size such as 20 kB or 1.5 MB", text));
  if (bytes < static_cast<double>(least) || bytes > static_cast<double>(most)) {
    Fail(fmt::format("'{}' must be from {} to {}", text, FigureText(Unit::kBytes, static_cast<std::int64_t>(least)),
                     FigureText(Unit::kBytes, static_cast<std::int64_t>(most))));
  }
  return static_cast<std::uint64_t>(std::llround(bytes));
}

std::uint64_t YamlValue::Rate() const {
  constexpr double kSlowest = 125;
  constexpr double kFastest = 1e12;
  const std::string text = Text();
  const double rate = Measured(text, kRateMeasures);
  if (rate < kSlowest || rate > kFastest) Fail(fmt::format("'{}' is not a rate such as 100 Mbit/s or 10 MB/s", text));
  return static_cast<std::uint64_t>(std::llround(rate));
}

std::uint32_t YamlValue::Share() const {
  constexpr double kMillionthsPerPercent = 1e4;
  constexpr double kMost = 99;
  static constexpr std::array kPercent = {Measure{"%", 1}};
  const std::string text = Text();
  const double percent = text == "0" ? 0 : Measured(text, kPercent);
  if (percent < 0 || percent > kMost) Fail(fmt::format("'{}' must be a share such as 0.5%, 99% at most", text));
  return static_cast<std::uint32_t>(std::lround(percent * kMillionthsPerPercent));
}

std::vector<YamlValue> YamlValue::Elements() const {
  if (!node_->is_list()) return {*this};
  std::vector<YamlValue> elements;
  for (const base::YamlNode& element : node_->children) elements.emplace_back(element, key_);
  return elements;
}

std::vector<std::string> YamlValue::Words() const {
  std::vector<std::string> words;
  for (const YamlValue& element : Elements()) words.push_back(element.Text());
  if (words.empty()) Fail("names nothing");
  return words;
}

std::vector<YamlValue> YamlValue::Entries() const {
  if (!is_map()) Fail("must have keys with values below it");
  std::vector<YamlValue> entries;
  for (const base::YamlNode& entry : node_->children) {
    entries.emplace_back(entry, entry.key, true);
    if (entry.is_key_repeated) entries.back().Fail("appears twice; remove one of them");
  }
  return entries;
}

void YamlValue::Fields(const std::vector<Field>& fields) const {
  for (const YamlValue& entry : Entries()) {
    const auto field = std::ranges::find(fields, entry.key(), &Field::key);
    if (field != fields.end()) {
      field->read(entry);
      continue;
    }
    std::vector<std::string> known;
    for (const Field& one : fields) known.emplace_back(one.key);
    const std::string nearest = Nearest(entry.key(), known);
    entry.Fail(fmt::format("unknown key; {}known here are {}",
                           nearest.empty() ? "" : fmt::format("did you mean {}? ", nearest), fmt::join(known, ", ")));
  }
}

}  // namespace grapevine::scenario
