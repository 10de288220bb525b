// Logging, injected like everything else. One line per cause; a hostile peer must not be able to fill the disk, so
// lines caused by remote input go through a LogLimit.
#pragma once

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/executor.h"

namespace grapevine::base {

enum class LogLevel { kDebug, kInfo, kWarn, kError, kOff };

const char* ToString(LogLevel level);

// A named value that structured formats show beside a line's text, such as `channel`.
struct LogField {
  std::string key;
  std::variant<std::string, Duration> value;
};

// The destination of log lines. It is called on the executor of the logging code; an implementation shared by several
// threads locks by itself.
class LogSink {
 public:
  virtual ~LogSink() = default;
  // `logger` is Fabric's dotted name, as "gossip.comm".
  virtual bool Enabled(LogLevel level, std::string_view logger) const = 0;
  virtual void Write(LogLevel level, std::string_view logger, std::string_view line) = 0;
  // Asked after Enabled and before the line is made: false holds it back. `format` tells the lines of one cause from
  // others.
  virtual bool Admit(LogLevel /*level*/, std::string_view /*logger*/, std::string_view /*format*/) { return true; }
  // Takes the place of Write for a line that has fields. By default they are left out.
  virtual void WriteWithFields(LogLevel level, std::string_view logger, std::string_view line,
                               std::span<const LogField> /*fields*/) {
    Write(level, logger, line);
  }
};

// A named view of a sink. Copy freely. Default-constructed: silent.
class Logger {
 public:
  Logger() = default;
  Logger(LogSink* sink, std::string name) : sink_(sink), name_(std::move(name)), root_size_(name_.size()) {}

  // gossip.comm -> Named("comm") of gossip.
  Logger Named(std::string_view child) const;
  // Returns the logger that has this whole name at a Fabric peer, such as "kvledger" or "gossip.state". A root other
  // than "gossip" tells the nodes of one process apart, and stays in front: "a" gives "a.kvledger" and "a.state".
  Logger Renamed(std::string_view name) const;
  // Returns a logger whose lines have this field, in place of an earlier one with the same key.
  Logger With(std::string key, std::variant<std::string, Duration> value) const;
  bool Enabled(LogLevel level) const { return sink_ != nullptr && sink_->Enabled(level, name_); }

  template <typename... Args>
  void Debug(fmt::format_string<Args...> format, Args&&... args) const {
    Log(LogLevel::kDebug, format, std::forward<Args>(args)...);
  }
  template <typename... Args>
  void Info(fmt::format_string<Args...> format, Args&&... args) const {
    Log(LogLevel::kInfo, format, std::forward<Args>(args)...);
  }
  template <typename... Args>
  void Warn(fmt::format_string<Args...> format, Args&&... args) const {
    Log(LogLevel::kWarn, format, std::forward<Args>(args)...);
  }
  template <typename... Args>
  void Error(fmt::format_string<Args...> format, Args&&... args) const {
    Log(LogLevel::kError, format, std::forward<Args>(args)...);
  }
  // Logs at INFO and is never rate-limited, for events that an operator may have to prove. Do not use it for events
  // that remote parties can cause at will.
  template <typename... Args>
  void Audit(fmt::format_string<Args...> format, Args&&... args) const {
    if (Enabled(LogLevel::kInfo)) Write(LogLevel::kInfo, fmt::format(format, std::forward<Args>(args)...));
  }

 private:
  template <typename... Args>
  void Log(LogLevel level, fmt::format_string<Args...> format, Args&&... args) const {
#if FMT_VERSION >= 100000
    const fmt::string_view cause = format.get();
#else
    const fmt::string_view cause = format;
#endif
    if (Enabled(level) && sink_->Admit(level, name_, {cause.data(), cause.size()})) {
      Write(level, fmt::format(format, std::forward<Args>(args)...));
    }
  }

  void Write(LogLevel level, std::string_view line) const;

  LogSink* sink_ = nullptr;
  std::string name_;
  std::size_t root_size_ = 0;                            // The name begins with the one that the constructor got.
  std::shared_ptr<const std::vector<LogField>> fields_;  // null: none
};

// Lets through at most `burst` lines per `period` and counts the others.
class LogLimit {
 public:
  LogLimit(const Executor& executor, std::uint32_t burst, Duration period)
      : executor_(executor), burst_(burst), period_(period) {}
  // True if a line may be written now; `suppressed` (optional) receives how many were held back since the last one.
  bool Allow(std::uint64_t* suppressed = nullptr);

 private:
  const Executor& executor_;
  std::uint32_t burst_;
  Duration period_;
  SteadyTime window_start_{};
  std::uint32_t used_ = 0;
  std::uint64_t held_back_ = 0;
};

}  // namespace grapevine::base
