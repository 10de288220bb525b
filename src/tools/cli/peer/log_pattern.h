// Patterns of FABRIC_LOGGING_FORMAT, such as "%{time:15:04:05} %{level:.4s} %{message}". Pure functions.
#pragma once

#include <cstddef>
#include <ctime>
#include <string>
#include <string_view>

#include "base/result.h"

namespace grapevine::tools {

// Fabric's default pattern, without its colours.
inline constexpr char kDefaultLogPattern[] =
    "%{time:2006-01-02 15:04:05.000 MST} %{id:04x} %{level:.4s} [%{module}] %{shortfunc} -> %{message}";
// A field is padded to at most this width.
inline constexpr std::size_t kMaxLogFieldWidth = 1000;

struct LogFields {
  std::tm time{};
  long nanoseconds = 0;
  unsigned id = 0;
  std::string_view level{};
  std::string_view module{};
  std::string_view function{};
  std::string_view message{};
};

// Returns the line without its end. %{color} writes nothing, and an unknown name stays as it is. kInvalid names a field
// whose format is not of the form [-0][WIDTH][.PRECISION]VERB with s or v, or for the id with d, v, x or X.
base::Result<std::string> FormatLogLine(std::string_view pattern, const LogFields& fields);

}  // namespace grapevine::tools
