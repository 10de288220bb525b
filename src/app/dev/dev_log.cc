#include "app/dev/dev_log.h"

#include <filesystem>
#include <utility>

#include "app/dev/dev_keys.h"

namespace grapevine::app {

namespace {

// A peer logs what the programs of the builder `dev` write under this name, followed by the package's label.
constexpr std::string_view kBuilderLogger = "gossip.dev.";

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
  output_.Write(level, logger, line);
  if (logger.starts_with(kBuilderLogger)) return listener_.chaincode_said(logger.substr(kBuilderLogger.size()), line);
  if (level < base::LogLevel::kWarn) return;
  const bool has_other_keys = line.contains("refused ") && line.contains("has no chain to a root certificate");
  listener_.warned(std::string(line) + (has_other_keys ? kOtherKeysRemedy : ""));
}

}  // namespace grapevine::app
