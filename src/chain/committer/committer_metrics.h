// What a committer shows of itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "base/environment.h"
#include "committer/state_builder.h"

namespace grapevine::committer {

class CommitterMetrics {
 public:
  CommitterMetrics(base::Metrics& metrics, std::string channel);
  ~CommitterMetrics();
  CommitterMetrics(const CommitterMetrics&) = delete;
  CommitterMetrics& operator=(const CommitterMetrics&) = delete;

  void SetHeight(std::uint64_t height) { height_.Set(static_cast<std::int64_t>(height)); }
  void SetShownHeight(std::uint64_t height) { shown_height_.Set(static_cast<std::int64_t>(height)); }
  void SetTrouble(bool trouble) { trouble_.Set(trouble ? 1 : 0); }
  struct Durations {
    base::Duration validating_and_writing;
    base::Duration writing;
  };
  // `blocks` were validated together and took so long.
  void Validated(std::size_t blocks, const Durations& durations,
                 const std::map<TransactionKind, std::uint64_t>& transactions);
  // This overload counts no time for writing.
  void Validated(std::size_t blocks, base::Duration duration,
                 const std::map<TransactionKind, std::uint64_t>& transactions) {
    Validated(blocks, Durations{.validating_and_writing = duration, .writing = {}}, transactions);
  }

 private:
  // Any writer of the channel can choose chaincode names, so kinds beyond this number are counted as unknown.
  static constexpr std::size_t kMaxKinds = 1000;

  base::Counter& CounterOf(TransactionKind kind);

  base::Metrics& metrics_;
  std::string channel_;
  base::Gauge& height_;
  base::Gauge& shown_height_;
  base::Gauge& trouble_;
  base::Histogram& duration_;
  base::Histogram& writing_duration_;
  base::Histogram& validation_duration_;
  std::map<TransactionKind, base::Counter*> kinds_;
};

}  // namespace grapevine::committer
