#include "ordering/form.h"

#include <algorithm>
#include <string>

#include "base/ascii.h"

namespace grapevine::ordering {

namespace {

constexpr std::string_view kLineBreak = "\r\n";
constexpr std::size_t kMaxBoundaryLength = 70;  // RFC 2046

// Removes and returns what stands before `separator`, or everything if there is none. The separator is removed, too.
std::string_view TakeUntil(std::string_view& text, std::string_view separator) {
  const std::string_view taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), taken.size() + separator.size()));
  return taken;
}

bool IsWord(std::string_view text, std::string_view lower_case) {
  return base::ToLower(base::Trim(text, " \t")) == lower_case;
}

// Finds `name=value` or `name="value"` among the parameters of a header.
std::optional<std::string_view> ParameterOf(std::string_view parameters, std::string_view name) {
  while (!parameters.empty()) {
    std::string_view parameter = TakeUntil(parameters, ";");
    if (IsWord(TakeUntil(parameter, "="), name)) return base::Trim(base::Trim(parameter, " \t"), "\"");
  }
  return std::nullopt;
}

// `text` begins with the part's headers.
std::optional<FormPart> ParsePart(std::string_view text) {
  std::optional<std::string_view> name;
  for (std::string_view line; !(line = TakeUntil(text, kLineBreak)).empty();) {
    if (IsWord(TakeUntil(line, ":"), "content-disposition")) name = ParameterOf(line, "name");
  }
  if (!name) return std::nullopt;
  return FormPart{.name = *name, .content = text};
}

}  // namespace

std::optional<std::string_view> FormBoundary(std::string_view content_type) {
  if (!IsWord(TakeUntil(content_type, ";"), "multipart/form-data")) return std::nullopt;
  const auto boundary = ParameterOf(content_type, "boundary");
  return boundary && !boundary->empty() && boundary->size() <= kMaxBoundaryLength ? boundary : std::nullopt;
}

base::Result<std::vector<FormPart>> ParseForm(std::string_view body, std::string_view boundary) {
  const std::string delimiter = fmt::format("{}--{}", kLineBreak, boundary);
  const std::string_view first = std::string_view(delimiter).substr(kLineBreak.size());
  TakeUntil(body, body.starts_with(first) ? first : delimiter);
  std::vector<FormPart> parts;
  while (!body.starts_with("--")) {
    if (!body.contains(delimiter)) return base::Fail(base::ErrorCode::kInvalid, "it ends before its last boundary");
    std::string_view text = TakeUntil(body, delimiter);
    TakeUntil(text, kLineBreak);
    const auto part = ParsePart(text);
    if (!part) return base::Fail(base::ErrorCode::kInvalid, "part {} has no name", parts.size() + 1);
    parts.push_back(*part);
  }
  return parts;
}

}  // namespace grapevine::ordering
