#include "config/finding.h"

#include <fmt/format.h>

#include <algorithm>

namespace grapevine::config {

const char* ToString(Severity severity) {
  switch (severity) {
    case Severity::kNote:
      return "note";
    case Severity::kWarning:
      return "warning";
    case Severity::kError:
      return "error";
  }
  return "unknown";
}

namespace {

// Control characters as they are typed: a carriage return at the end of a value would hide what is wrong with it.
std::string Visible(const std::string& text) {
  std::string visible;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '\n') {
      visible += "\\n";
    } else if (c == '\r') {
      visible += "\\r";
    } else if (c == '\t') {
      visible += "\\t";
    } else if (byte < 0x20 || byte == 0x7f) {
      visible += fmt::format("\\x{:02x}", byte);
    } else {
      visible += c;
    }
  }
  return visible;
}

}  // namespace

std::string ToString(const ConfigFinding& finding) {
  const std::string subject = finding.value.empty() ? Visible(finding.key) + " is not set"
                                                    : Visible(finding.key) + " = " + Visible(finding.value);
  return fmt::format("{}: {}; {}", subject, finding.rule, finding.remedy);
}

bool HasError(const ConfigFindings& findings) {
  return std::ranges::any_of(findings, [](const ConfigFinding& f) { return f.severity == Severity::kError; });
}

}  // namespace grapevine::config
