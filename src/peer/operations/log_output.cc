#include "operations/log_output.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/characters.h"
#include "base/duration.h"
#include "base/log_event.h"
#include "base/utc_time.h"
#include "os/log_writer.h"

namespace grapevine::runtime {

using base::LogLevel;
using base::WallTime;

namespace {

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

void AppendQuoted(std::string& output, std::string_view text) {
  output += '"';
  AppendEscaped(output, text, true);
  output += '"';
}

// A duration is a number of seconds in the structured formats, as at Fabric.
void AppendLogField(std::string& line, LogFormat format, const base::LogField& field) {
  if (field.key == base::kEventField) return;
  const bool is_json = format == LogFormat::kJson;
  if (format == LogFormat::kConsole && (field.key == "channel" || field.key == "txID")) return;
  line += is_json ? ",\"" + field.key + "\":" : " " + field.key + "=";
  if (const auto* const duration = std::get_if<base::Duration>(&field.value)) {
    line += format == LogFormat::kConsole ? base::FormatDuration(*duration)
                                          : fmt::format("{:.9f}", std::chrono::duration<double>(*duration).count());
    return;
  }
  const auto& text = std::get<std::string>(field.value);
  const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != '"' && c != '=' && c != '\\'; };
  if (is_json || !std::ranges::all_of(text, is_plain)) return AppendQuoted(line, text);
  line += text;
}

}  // namespace

std::string FormatLogEntry(LogFormat format, WallTime now, LogLevel level, std::string_view logger,
                           std::string_view text, std::span<const base::LogField> fields) {
  const auto milliseconds = std::chrono::floor<std::chrono::milliseconds>(now.time_since_epoch()).count();
  std::string line;
  if (format == LogFormat::kJson) {
    line = fmt::format(R"({{"level":"{}","ts":{}.{:03},"name":)", LowerName(level), milliseconds / 1000,
                       milliseconds % 1000);
    AppendQuoted(line, logger);
    line += R"(,"msg":)";
    AppendQuoted(line, text);
  } else if (format == LogFormat::kLogfmt) {
    line = fmt::format("ts={}.{:03} level={} name={} msg=", milliseconds / 1000, milliseconds % 1000, LowerName(level),
                       logger);
    AppendQuoted(line, text);
  } else {
    line = fmt::format("{} {:<5} [{}] ", base::FormatRfc3339Milliseconds(now),
                       base::ToString(std::min(level, LogLevel::kError)), logger);
    AppendEscaped(line, text, false);
  }
  for (const base::LogField& field : fields) AppendLogField(line, format, field);
  return line + (format == LogFormat::kJson ? "}\n" : "\n");
}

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
      write_(std::move(options.write)),
      standard_error_(write_ ? nullptr : std::make_unique<LogWriter>(STDERR_FILENO, limits_.max_waiting_bytes)),
      now_(options.now ? std::move(options.now) : SystemNow),
      lowest_(options.spec.lowest()),
      logs_calls_(options.spec.LevelOf(kCallLogger) <= LogLevel::kInfo),
      spec_(std::move(options.spec)),
      period_start_(now_()) {}

LogOutput::~LogOutput() {
  const std::lock_guard lock(mutex_);
  if (standard_error_ == nullptr) {
    EndPeriod(now_());
    return;
  }
  // A full buffer would drop the last lines, so they wait for the earlier ones.
  const auto end = std::chrono::steady_clock::now() + limits_.exit_wait;
  standard_error_->Flush(end);
  EndPeriod(now_());
  AnnounceDropped(now_());
  standard_error_->Flush(end);
}

bool LogOutput::Enabled(LogLevel level, std::string_view logger) const {
  if (level < lowest_.load(std::memory_order_relaxed)) return false;
  if (logger == kCallLogger && !logs_calls_.load(std::memory_order_relaxed)) return false;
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

void LogOutput::WriteWithFields(LogLevel level, std::string_view logger, std::string_view line,
                                std::span<const base::LogField> fields) {
  const std::lock_guard lock(mutex_);
  WriteAt(now_(), level, logger, line, fields);
}

void LogOutput::SetSpec(LogSpec spec) {
  const std::lock_guard lock(mutex_);
  lowest_.store(spec.lowest(), std::memory_order_relaxed);
  logs_calls_.store(spec.LevelOf(kCallLogger) <= LogLevel::kInfo, std::memory_order_relaxed);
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
  set(metrics.GetCounter("logging_entries_dropped", "Log lines that standard error did not take."), dropped_);
}

LogSpec LogOutput::spec() const {
  const std::lock_guard lock(mutex_);
  return spec_;
}

void LogOutput::WriteSummaries() {
  const std::lock_guard lock(mutex_);
  AnnounceDropped(now_());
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

void LogOutput::WriteAt(WallTime now, LogLevel level, std::string_view logger, std::string_view line,
                        std::span<const base::LogField> fields) {
  if (level >= LogLevel::kWarn) {
    serious_.push_back({.number = ++last_serious_, .level = level, .text = std::string(line)});
    if (serious_.size() > limits_.serious_lines) serious_.pop_front();
  }
  const std::string entry = FormatLogEntry(format_, now, level, logger, line, fields);
  AnnounceDropped(now);
  if (standard_error_ == nullptr) {
    write_(entry);
  } else if (announced_ < dropped_ || !standard_error_->Write(entry)) {  // No line overtakes the announcement.
    ++dropped_;
    return;
  }
  if (level < LogLevel::kOff) ++written_[static_cast<std::size_t>(level)];
}

// The line is written whatever the levels are: it stands where the others are missing.
void LogOutput::AnnounceDropped(WallTime now) {
  if (announced_ == dropped_) return;
  const std::string text =
      fmt::format("{} lines were dropped, because standard error did not take them", dropped_ - announced_);
  if (standard_error_->Write(FormatLogEntry(format_, now, LogLevel::kWarn, "log", text))) announced_ = dropped_;
}

}  // namespace grapevine::runtime
