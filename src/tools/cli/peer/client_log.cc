#include "cli/peer/client_log.h"

#include <fmt/ostream.h>

#include <array>
#include <chrono>
#include <ctime>

#include "client/printable.h"

namespace grapevine::tools {

ClientLog::ClientLog(const runtime::ProcessEnvironment& environment, std::ostream& err) : err_(err) {
  const auto spec = runtime::ParseLogSpec(runtime::ReadVariable(environment, "FABRIC_LOGGING_SPEC"));
  const std::string pattern = runtime::ReadVariable(environment, "FABRIC_LOGGING_FORMAT");
  auto format = runtime::ParseLogFormat(pattern);
  if (const auto sample = FormatLogLine(pattern, {}); !sample) format = std::unexpected(sample.error());
  if (format == runtime::LogFormat::kConsole && !pattern.empty()) pattern_ = pattern;
  if (spec) spec_ = *spec;
  if (format && *format != runtime::LogFormat::kConsole) {
    structured_ = std::make_unique<runtime::LogOutput>(
        runtime::LogOptions{.spec = spec_, .format = *format, .write = [&err](std::string_view line) { err << line; }});
  }
  if (!spec) Write(base::LogLevel::kWarn, "main", "InitCmd", "FABRIC_LOGGING_SPEC: " + spec.error().message);
  if (!format) Write(base::LogLevel::kWarn, "main", "InitCmd", "FABRIC_LOGGING_FORMAT: " + format.error().message);
}

void ClientLog::Write(base::LogLevel level, std::string_view logger, std::string_view function, std::string_view text) {
  if (level < spec_.LevelOf(logger)) return;
  if (structured_) return structured_->Write(level, logger, text);
  constexpr std::array kLevelNames = {"DEBUG", "INFO", "WARN", "ERROR"};
  const auto now = std::chrono::system_clock::now();
  const std::time_t seconds = std::chrono::system_clock::to_time_t(now);
  const std::string message = Printable(text);
  LogFields fields{.nanoseconds = std::chrono::nanoseconds(now.time_since_epoch() % std::chrono::seconds(1)).count(),
                   .id = ++lines_,
                   .level = kLevelNames.at(static_cast<std::size_t>(level)),
                   .module = logger,
                   .function = function,
                   .message = message};
  localtime_r(&seconds, &fields.time);
  fmt::print(err_, "{}\n", FormatLogLine(pattern_, fields).value_or(message));
}

}  // namespace grapevine::tools
