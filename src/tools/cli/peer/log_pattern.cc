#include "cli/peer/log_pattern.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <optional>
#include <utility>

#include "base/ascii.h"

namespace grapevine::tools {
namespace {

// These are the parts of Go's time layouts with their strftime formats. A part stands before its own prefixes.
constexpr std::pair<std::string_view, const char*> kTimeLayoutParts[] = {
    {"2006", "%Y"}, {"January", "%B"}, {"Jan", "%b"},    {"Monday", "%A"}, {"Mon", "%a"}, {"MST", "%Z"},
    {"002", "%j"},  {"01", "%m"},      {"02", "%d"},     {"03", "%I"},     {"04", "%M"},  {"05", "%S"},
    {"06", "%y"},   {"15", "%H"},      {"_2006", "_%Y"}, {"_2", "%e"},     {"1", "%-m"},  {"2", "%-d"},
    {"3", "%-I"},   {"4", "%-M"},      {"5", "%-S"},     {"PM", "%p"},     {"pm", "%P"}};

// Each of these three formats the part at the start of `layout` and removes it, if it is of its kind.
std::optional<std::string> TakeCalendarPart(std::string_view& layout, const std::tm& time) {
  for (const auto& [part, format] : kTimeLayoutParts) {
    if (!layout.starts_with(part)) continue;
    layout.remove_prefix(part.size());
    std::array<char, 32> text{};
    return std::string(text.data(), std::strftime(text.data(), text.size(), format, &time));
  }
  return std::nullopt;
}

std::optional<std::string> TakeZoneOffset(std::string_view& layout, const std::tm& time) {
  if (!layout.starts_with("Z07") && !layout.starts_with("-07")) return std::nullopt;
  const bool is_utc = layout.front() == 'Z' && time.tm_gmtoff == 0;
  const long minutes = std::abs(time.tm_gmtoff) / 60;
  std::string text = fmt::format("{}{:02}", time.tm_gmtoff < 0 ? '-' : '+', minutes / 60);
  layout.remove_prefix(3);
  for (const std::string_view separator : {":", ""}) {
    if (!layout.starts_with(std::string(separator) + "00")) continue;
    text += fmt::format("{}{:02}", separator, minutes % 60);
    layout.remove_prefix(separator.size() + 2);
    break;
  }
  return is_utc ? "Z" : text;
}

// Zeros give so many digits, and nines at most so many.
std::optional<std::string> TakeFraction(std::string_view& layout, long nanoseconds) {
  if (layout.size() < 2 || (layout[0] != '.' && layout[0] != ',') || (layout[1] != '0' && layout[1] != '9')) {
    return std::nullopt;
  }
  const std::size_t end = std::min(layout.find_first_not_of(layout[1], 1), layout.size());
  if (end < layout.size() && layout[end] >= '0' && layout[end] <= '9') return std::nullopt;
  std::string text = fmt::format("{}{:09}", layout[0], nanoseconds).substr(0, end);
  if (layout[1] == '9') text.resize(text.find_last_not_of('0') + 1);
  layout.remove_prefix(end);
  return text.size() == 1 ? "" : text;
}

std::string FormatGoTime(std::string_view layout, const LogFields& fields) {
  if (layout.empty()) layout = "2006-01-02T15:04:05.999Z07:00";
  std::string text;
  while (!layout.empty()) {
    std::optional<std::string> part = TakeZoneOffset(layout, fields.time);
    if (!part) part = TakeFraction(layout, fields.nanoseconds);
    if (!part) part = TakeCalendarPart(layout, fields.time);
    text += part ? *part : std::string(1, layout.front());
    if (!part) layout.remove_prefix(1);
  }
  return text;
}

// `format` is one of printf without its percent sign and its verb.
std::optional<std::string> FitLogField(std::string text, std::string_view format, bool is_number) {
  const std::string_view flags = format.substr(0, format.find_first_not_of("-0"));
  format.remove_prefix(flags.size());
  const std::size_t dot = std::min(format.find('.'), format.size());
  const auto width = dot == 0 ? 0 : base::ParseNumber<std::size_t>(format.substr(0, dot));
  if (!width || *width > kMaxLogFieldWidth) return std::nullopt;
  const auto pad = [&](std::size_t size, char filler, bool is_behind) {
    text.insert(is_behind ? text.size() : 0, size - std::min(size, text.size()), filler);
  };
  if (dot < format.size()) {
    const auto precision = base::ParseNumber<std::size_t>(format.substr(dot + 1));
    if (!precision || *precision > kMaxLogFieldWidth) return std::nullopt;
    is_number ? pad(*precision, '0', false) : text.resize(std::min(text.size(), *precision));
  }
  pad(*width, flags.contains('0') && !flags.contains('-') ? '0' : ' ', flags.contains('-'));
  return text;
}

// `field` is all of %{NAME:FORMAT}.
std::optional<std::string> FormatLogField(std::string_view field, const LogFields& fields) {
  const std::string_view inside = field.substr(2, field.size() - 3);
  const std::string_view name = inside.substr(0, inside.find(':'));
  std::string_view format = inside.substr(std::min(name.size() + 1, inside.size()));
  if (name == "color") return "";
  if (name == "time") return FormatGoTime(format, fields);
  const char verb = format.empty() ? 'v' : format.back();
  if (!format.empty()) format.remove_suffix(1);
  if (name == "id") {
    if (verb == 'd' || verb == 'v') return FitLogField(std::to_string(fields.id), format, true);
    if (verb != 'x' && verb != 'X') return std::nullopt;
    return FitLogField(fmt::format(fmt::runtime(verb == 'x' ? "{:x}" : "{:X}"), fields.id), format, true);
  }
  for (const auto& [known, text] : {std::pair("level", fields.level), std::pair("module", fields.module),
                                    std::pair("shortfunc", fields.function), std::pair("message", fields.message)}) {
    if (name == known) return verb == 's' || verb == 'v' ? FitLogField(std::string(text), format, false) : std::nullopt;
  }
  return std::string(field);
}

}  // namespace

base::Result<std::string> FormatLogLine(std::string_view pattern, const LogFields& fields) {
  std::string line;
  while (true) {
    const std::size_t begin = pattern.find("%{");
    const std::size_t end = pattern.find('}', begin);
    if (end == std::string_view::npos) return line.append(pattern);
    const std::string_view field = pattern.substr(begin, end + 1 - begin);
    const auto text = FormatLogField(field, fields);
    if (!text) return base::Fail(base::ErrorCode::kInvalid, "the format of {} is not supported", field);
    line.append(pattern.substr(0, begin)).append(*text);
    pattern.remove_prefix(end + 1);
  }
}

}  // namespace grapevine::tools
