// Where a node's log lines go: one structured line for each event, with time, level, logger and text.
//
//   2026-11-22T23:40:09.123Z INFO  [gossip.comm] connected to peer0.org1.example.com:7051
//   {"level":"info","ts":1795390809.123,"name":"gossip.comm","msg":"connected to peer0.org1.example.com:7051"}
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/result.h"
#include "operations/log_spec.h"

namespace grapevine::runtime {

using namespace std::chrono_literals;  // NOLINT

class LogWriter;

enum class LogFormat { kConsole, kJson, kLogfmt };
// FABRIC_LOGGING_FORMAT: "json", "logfmt"; empty or one of Fabric's patterns ("%{...}"), whose content is not looked
// at, is kConsole. Error kInvalid.
base::Result<LogFormat> ParseLogFormat(std::string_view text);

// Formats one line, with its line feed. The console leaves out the fields `channel` and `txID`, which the texts name.
std::string FormatLogEntry(LogFormat format, base::WallTime now, base::LogLevel level, std::string_view logger,
                           std::string_view text, std::span<const base::LogField> fields = {});

// An attack must not fill the disk: of one cause (logger and format string) only so many lines in a period are written;
// the others are counted, and the count is written when the period is over.
struct LogLimits {
  std::uint32_t lines_per_cause = 100;
  std::uint32_t debug_lines_per_cause = 10000;  // an operator who debugs wants to see much
  base::Duration period = 10s;
  std::size_t max_causes = 4096;              // remembered in a period; further ones share one bound
  std::size_t serious_lines = 100;            // kept for SeriousAfter
  std::size_t max_waiting_bytes = 4UL << 20;  // Lines wait while standard error is blocked; further ones are dropped.
  base::Duration exit_wait = 3s;              // The destructor waits so long for those lines.
};

struct LogOptions {
  LogSpec spec{};
  LogFormat format = LogFormat::kConsole;
  LogLimits limits{};
  // Tests set these. If empty, standard error and the system's clock are used.
  std::function<void(std::string_view line)> write{};  // with the line feed
  std::function<base::WallTime()> now{};
};

// A log line of level WARN or above.
struct SeriousLine {
  std::uint64_t number = 0;  // in order, from 1 on
  base::LogLevel level = base::LogLevel::kWarn;
  std::string text;
};

// Shared by all loggers, executors and threads of the process; must outlive them. Never throws, and never waits for a
// reader of standard error; a line that cannot be written or kept is dropped, counted and announced. Control characters
// of texts, which may come from remote peers, are escaped: one event, one line.
class LogOutput final : public base::LogSink {
 public:
  explicit LogOutput(LogOptions options = {});
  ~LogOutput() override;

  bool Enabled(base::LogLevel level, std::string_view logger) const override;
  bool Admit(base::LogLevel level, std::string_view logger, std::string_view format) override;
  void Write(base::LogLevel level, std::string_view logger, std::string_view line) override;
  void WriteWithFields(base::LogLevel level, std::string_view logger, std::string_view line,
                       std::span<const base::LogField> fields) override;

  // Sets the specification for all threads.
  void SetSpec(LogSpec spec);
  LogSpec spec() const;
  // Writes how many lines were held back in periods that are over. Every line does that too; call it about once in a
  // period for the time after the last line.
  void WriteSummaries();

  // Returns the recent serious lines that come after `number`; all of them for 0.
  std::vector<SeriousLine> SeriousAfter(std::uint64_t number) const;
  std::uint64_t LastSerious() const;  // its number; 0: none
  // How many lines there were since the start, as logging_entries_*.
  void ShowIn(base::Metrics& metrics) const;

 private:
  using CauseKey = std::pair<std::string, std::string>;  // logger, format
  struct Cause {
    base::LogLevel level = base::LogLevel::kInfo;
    std::uint32_t written = 0;
    std::uint64_t held_back = 0;
  };

  static constexpr std::size_t kLevels = 4;

  void EndPeriodIfOver(base::WallTime now);
  void EndPeriod(base::WallTime now);
  void WriteAt(base::WallTime now, base::LogLevel level, std::string_view logger, std::string_view line,
               std::span<const base::LogField> fields = {});
  void AnnounceDropped(base::WallTime now);

  const LogFormat format_;
  const LogLimits limits_;
  const std::function<void(std::string_view)> write_;
  const std::unique_ptr<LogWriter> standard_error_;  // null if there is `write_`
  const std::function<base::WallTime()> now_;
  std::atomic<base::LogLevel> lowest_;  // below it nothing is enabled, without a lock
  std::atomic<bool> logs_calls_;        // Every call asks whether kCallLogger is enabled.
  mutable std::array<std::atomic<std::uint64_t>, kLevels> checked_{};

  mutable std::mutex mutex_;  // guards what follows
  LogSpec spec_;
  base::WallTime period_start_;
  std::map<CauseKey, Cause> causes_;  // the causes seen in this period
  std::deque<SeriousLine> serious_;
  std::uint64_t last_serious_ = 0;
  std::array<std::uint64_t, kLevels> written_{};
  std::uint64_t dropped_ = 0;
  std::uint64_t announced_ = 0;  // of the dropped lines
};

}  // namespace grapevine::runtime
