// The log of one node of a development network.
#pragma once

#include <fstream>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "operations/log_output.h"

namespace grapevine::tools {

// Writes all lines to a file, and passes on what a developer wants to see in the terminal. One executor.
class DevLog final : public base::LogSink {
 public:
  struct Listener {
    std::function<void(std::string_view chaincode, std::string_view line)> chaincode_said;
    std::function<void(std::string_view line)> warned;
    // Optional: returns a remedy for a refusal that replaces the general one, or an empty text.
    std::function<std::string(std::string_view line)> find_correction = {};
  };

  // The file begins anew. Lines that cannot be written are lost.
  DevLog(const std::string& path, runtime::LogSpec spec, Listener listener);

  bool Enabled(base::LogLevel level, std::string_view logger) const override;
  bool Admit(base::LogLevel level, std::string_view logger, std::string_view format) override;
  void Write(base::LogLevel level, std::string_view logger, std::string_view line) override;
  void WriteWithFields(base::LogLevel level, std::string_view logger, std::string_view line,
                       std::span<const base::LogField> fields) override;

  runtime::LogOutput& output() { return output_; }

 private:
  std::ofstream file_;
  runtime::LogOutput output_;
  const Listener listener_;
};

}  // namespace grapevine::tools
