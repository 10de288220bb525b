#include "dev/dev_log.h"

#include <fmt/format.h>

#include <filesystem>
#include <utility>

#include "base/log_event.h"
#include "dev/calls/remedies.h"

namespace grapevine::tools {

namespace {

// A peer logs what the programs of the builder `dev` write under this name, followed by the package's label.
constexpr std::string_view kBuilderLogger = "chaincode.externalbuilder.dev.";

}  // namespace

DevLog::DevLog(const std::string& path, runtime::LogSpec spec, Listener listener)
    : output_({.spec = std::move(spec), .write = [this](std::string_view line) { file_ << line << std::flush; }}),
      listener_(std::move(listener)) {
  std::error_code ignored;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), ignored);
  file_.open(path);
}

bool DevLog::Enabled(base::LogLevel level, std::string_view logger) const {
  return logger.starts_with(kBuilderLogger) || output_.Enabled(level, logger);
}

bool DevLog::Admit(base::LogLevel level, std::string_view logger, std::string_view format) {
  return logger.starts_with(kBuilderLogger) || output_.Admit(level, logger, format);
}

void DevLog::Write(base::LogLevel level, std::string_view logger, std::string_view line) {
  WriteWithFields(level, logger, line, {});
}

void DevLog::WriteWithFields(base::LogLevel level, std::string_view logger, std::string_view line,
                             std::span<const base::LogField> fields) {
  output_.WriteWithFields(level, logger, line, fields);
  if (logger.starts_with(kBuilderLogger)) return listener_.chaincode_said(logger.substr(kBuilderLogger.size()), line);
  const std::string_view event = base::EventOf(fields);
  if (level < base::LogLevel::kWarn || event == base::kCallEvent) return;  // The log of calls says more.
  if (event != base::kRefusalEvent) return listener_.warned(line);
  std::string remedy = listener_.find_correction ? listener_.find_correction(line) : "";
  if (remedy.empty()) remedy = FindRemedy(line);
  listener_.warned(remedy.empty() ? std::string(line) : fmt::format("{}; {}", line, remedy));
}

}  // namespace grapevine::tools
