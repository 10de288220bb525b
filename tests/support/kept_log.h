// A log that a test reads.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/log.h"

namespace grapevine::testing {

// Keeps the lines from INFO on as "LEVEL logger: text".
class KeptLog final : public base::LogSink {
 public:
  bool Enabled(base::LogLevel level, std::string_view /*logger*/) const override {
    return level >= base::LogLevel::kInfo;
  }
  bool Admit(base::LogLevel /*level*/, std::string_view /*logger*/, std::string_view /*format*/) override {
    return admits;
  }
  void Write(base::LogLevel level, std::string_view logger, std::string_view line) override {
    lines.push_back(fmt::format("{} {}: {}", base::ToString(level), logger, line));
  }

  base::Logger logger() { return {this, "peer"}; }
  std::vector<std::string> With(std::string_view part) const {
    std::vector<std::string> found;
    for (const std::string& line : lines) {
      if (line.contains(part)) found.push_back(line);
    }
    return found;
  }

  std::vector<std::string> lines;
  bool admits = true;  // false: the ration of every cause is used up
};

}  // namespace grapevine::testing
