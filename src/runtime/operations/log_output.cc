#include "runtime/operations/log_output.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <utility>

#include "base/characters.h"
#include "base/utc_time.h"

namespace grapevine::runtime {

using base::LogLevel;
using base::WallTime;

namespace {

void WriteToStandardError(std::string_view line) {
  while (!line.empty()) {
    const auto written = write(STDERR_FILENO, line.data(), line.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return;
    line.remove_prefix(static_cast<std::size_t>(written));
  }
}

WallTime SystemNow() { return std::chrono::system_clock::now(); }

const char* LowerName(LogLevel level) { return NameOf(std::min(level, LogLevel::kError)); }

// Neither line feeds nor terminal sequences of a text reach the reader of the log. JSON's escapes, for both formats.
void AppendEscaped(std::string& output, std::string_view text, bool json) {
  while (!text.empty()) {
    const std::string_view before = text;
    const auto character = base::TakeCharacter(text);
    if (!character) {
      output += "\\ufffd";
    } else if (character == U'\n') {
      output += "\\n";
    } else if (base::IsControl(*character)) {
      output += fmt::format("\\u{:04x}", static_cast<std::uint32_t>(*character));
    } else {
      if (json && (character == U'"' || character == U'\\')) output += '\\';
      output += before.substr(0, before.size() - text.size());
    }
  }
}

std::string ConsoleLine(WallTime now, LogLevel level, std::string_view logger, std::string_view text) {
  std::string name = LowerName(level);
  std::ranges::transform(name, name.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
  std::string line = fmt::format("{} {:<5} [{}] ", base::FormatRfc3339Milliseconds(now), name, logger);
  AppendEscaped(line, text, false);
  return line + "\n";
}

std::string JsonLine(WallTime now, LogLevel level, std::string_view logger, std::string_view text) {
  const auto milliseconds = std::chrono::floor<std::chrono::milliseconds>(now.time_since_epoch()).count();
  std::string line = fmt::format(R"({{"level":"{}","ts":{}.{:03},"name":")", LowerName(level), milliseconds / 1000,
                                 milliseconds % 1000);
  AppendEscaped(line, logger, true);
  line += R"(","msg":")";
  AppendEscaped(line, text, true);
  return line + "\"}\n";
}

std::string LogfmtLine(WallTime now, LogLevel level, std::string_view logger, std::string_view text) {
  const auto milliseconds = std::chrono::floor<std::chrono::milliseconds>(now.time_since_epoch()).count();
  std::string line = fmt::format("ts={}.{:03} level={} name={} msg=\"", milliseconds / 1000, milliseconds % 1000,
                                 LowerName(level), logger);
  AppendEscaped(line, text, true);
  return line + "\"\n";
}

std::string FormatLine(LogFormat format, WallTime now, LogLevel level, std::string_view logger, std::string_view text) {
  switch (format) {
    case LogFormat::kJson:
      return JsonLine(now, level, logger, text);
    case LogFormat::kLogfmt:
      return LogfmtLine(now, level, logger, text);
    case LogFormat::kConsole:
      break;
  }
  return ConsoleLine(now, level, logger, text);
}

}  // namespace

base::Result<LogFormat> ParseLogFormat(std::string_view text) {
  if (text == "json") return LogFormat::kJson;
  if (text == "logfmt") return LogFormat::kLogfmt;
  if (text.empty() || text.contains("%{")) return LogFormat::kConsole;
  return base::Fail(base::ErrorCode::kInvalid, "log format '{}': 'json', 'logfmt', a pattern with '%{{', or nothing",
                    text);
}

LogOutput::LogOutput(LogOptions options)
    : format_(options.format),
      limits_(options.limits),
      write_(options.write ? std::move(options.write) : WriteToStandardError),
      now_(options.now ? std::move(options.now) : SystemNow),
      lowest_(options.spec.lowest()),
      spec_(std::move(options.spec)),
      period_start_(now_()) {}

LogOutput::~LogOutput() {
  const std::lock_guard lock(mutex_);
  EndPeriod(now_());
}

bool LogOutput::Enabled(LogLevel level, std::string_view logger) const {
  if (level < lowest_.load(std::memory_order_relaxed)) return false;
  if (level < LogLevel::kOff) checked_[static_cast<std::size_t>(level)].fetch_add(1, std::memory_order_relaxed);
  const std::lock_guard lock(mutex_);
  return level >= spec_.LevelOf(logger);
}

bool LogOutput::Admit(LogLevel level, std::string_view logger, std::string_view format) {
  const std::lock_guard lock(mutex_);
  EndPeriodIfOver(now_());
  CauseKey key{logger, format};
  if (causes_.size() >= limits_.max_causes && !causes_.contains(key)) key = {};
  Cause& cause = causes_[std::move(key)];
  cause.level = std::max(cause.level, level);
  const bool debug = level == LogLevel::kDebug;
  if (cause.written >= (debug ? limits_.debug_lines_per_cause : limits_.lines_per_cause)) {
    ++cause.held_back;
    return false;
  }
  ++cause.written;
  return true;
}

void LogOutput::Write(LogLevel level, std::string_view logger, std::string_view line) {
  const std::lock_guard lock(mutex_);
  WriteAt(now_(), level, logger, line);
}

void LogOutput::SetSpec(LogSpec spec) {
  const std::lock_guard lock(mutex_);
  lowest_.store(spec.lowest(), std::memory_order_relaxed);
  spec_ = std::move(spec);
}

std::vector<SeriousLine> LogOutput::SeriousAfter(std::uint64_t number) const {
  const std::lock_guard lock(mutex_);
  const auto first = std::ranges::upper_bound(serious_, number, {}, &SeriousLine::number);
  return {first, serious_.end()};
}

std::uint64_t LogOutput::LastSerious() const {
  const std::lock_guard lock(mutex_);
  return last_serious_;
}

void LogOutput::ShowIn(base::Metrics& metrics) const {
  const auto set = [](base::Counter& counter, std::uint64_t total) { counter.Add(total - counter.value()); };
  const std::lock_guard lock(mutex_);
  for (std::size_t i = 0; i < kLevels; ++i) {
    const base::Labels labels = {{"level", LowerName(static_cast<LogLevel>(i))}};
    set(metrics.GetCounter("logging_entries_checked", "Log lines checked against the levels in force.", labels),
        checked_[i].load(std::memory_order_relaxed));
    set(metrics.GetCounter("logging_entries_written", "Log lines written.", labels), written_[i]);
  }
}

LogSpec LogOutput::spec() const {
  const std::lock_guard lock(mutex_);
  return spec_;
}

void LogOutput::WriteSummaries() {
  const std::lock_guard lock(mutex_);
  EndPeriodIfOver(now_());
}

void LogOutput::EndPeriodIfOver(WallTime now) {
  // The wall clock may have been put back.
  if (now < period_start_ || now - period_start_ >= limits_.period) EndPeriod(now);
}

void LogOutput::EndPeriod(WallTime now) {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(limits_.period).count();
  for (const auto& [key, cause] : std::exchange(causes_, {})) {
    if (cause.held_back == 0) continue;
    const auto& [logger, format] = key;
    WriteAt(now, cause.level, logger.empty() ? "log" : logger,
            fmt::format("... {} more like this in {} s: {}", cause.held_back, seconds,
                        format.empty() ? "lines of various causes" : format));
  }
  period_start_ = now;
}

void LogOutput::WriteAt(WallTime now, LogLevel level, std::string_view logger, std::string_view line) {
  if (level >= LogLevel::kWarn) {
    serious_.push_back({.number = ++last_serious_, .level = level, .text = std::string(line)});
    if (serious_.size() > limits_.serious_lines) serious_.pop_front();
  }
  if (level < LogLevel::kOff) ++written_[static_cast<std::size_t>(level)];
  write_(FormatLine(format_, now, level, logger, line));
}

}  // namespace grapevine::runtime
