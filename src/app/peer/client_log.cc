#include "app/peer/client_log.h"

#include <fmt/ostream.h>

#include <array>
#include <chrono>
#include <ctime>

#include "app/printable.h"

namespace grapevine::app {

ClientLog::ClientLog(const runtime::ProcessEnvironment& environment, std::ostream& err) : err_(err) {
  const auto spec = runtime::ParseLogSpec(runtime::ReadVariable(environment, "FABRIC_LOGGING_SPEC"));
  const auto format = runtime::ParseLogFormat(runtime::ReadVariable(environment, "FABRIC_LOGGING_FORMAT"));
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
  constexpr std::array kLevelNames = {"DEBU", "INFO", "WARN", "ERRO"};
  const auto now = std::chrono::system_clock::now();
  const std::time_t seconds = std::chrono::system_clock::to_time_t(now);
  std::tm local{};
  localtime_r(&seconds, &local);
  std::array<char, sizeof "2026-11-22 23:40:09"> time{};
  std::strftime(time.data(), time.size(), "%F %T", &local);
  fmt::print(err_, "{}.{:03} {} {:04x} {} [{}] {} -> {}\n", time.data(),
             std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch()).count() % 1000,
             local.tm_zone, ++lines_, kLevelNames.at(static_cast<std::size_t>(level)), logger, function,
             Printable(text));
}

}  // namespace grapevine::app
