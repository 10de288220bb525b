#include "committer/committer_metrics.h"

#include <utility>

namespace grapevine::committer {

CommitterMetrics::CommitterMetrics(base::Metrics& metrics, std::string channel)
    : metrics_(metrics),
      channel_(std::move(channel)),
      height_(metrics.GetGauge("grapevine_judged_height", "Blocks whose transactions are validated and durable.",
                               {{"channel", channel_}})),
      shown_height_(
          metrics.GetGauge("grapevine_shown_height", "Blocks that applications see.", {{"channel", channel_}})),
      trouble_(metrics.GetGauge("grapevine_judgement_trouble",
                                "1 while stored blocks cannot be validated although they should be, else 0",
                                {{"channel", channel_}})),
      duration_(metrics.GetTimeHistogram(
          "ledger_block_processing_time",
          "Seconds to validate a block whose signatures are already checked, and to store the result.",
          {{"channel", channel_}}, base::TimeBuckets::kLedger)),
      writing_duration_(metrics.GetTimeHistogram("ledger_statedb_commit_time",
                                                 "Seconds to write the outcome of a block to the world state.",
                                                 {{"channel", channel_}}, base::TimeBuckets::kLedger)),
      validation_duration_(metrics.GetTimeHistogram("gossip_privdata_validation_duration",
                                                    "Seconds to validate a block", {{"channel", channel_}})) {}

CommitterMetrics::~CommitterMetrics() {
  height_.Set(0);
  shown_height_.Set(0);
  trouble_.Set(0);
}

void CommitterMetrics::Validated(std::size_t blocks, const Durations& durations,
                                 const std::map<TransactionKind, std::uint64_t>& transactions) {
  for (std::size_t i = 0; i < blocks; ++i) {
    duration_.Observe(durations.validating_and_writing / blocks);
    writing_duration_.Observe(durations.writing / blocks);
    validation_duration_.Observe(durations.validating_and_writing / blocks);
  }
  for (const auto& [kind, count] : transactions) CounterOf(kind).Add(count);
}

base::Counter& CommitterMetrics::CounterOf(TransactionKind kind) {
  if (!kinds_.contains(kind) && kinds_.size() >= kMaxKinds) kind.chaincode = "unknown";
  base::Counter*& counter = kinds_[kind];
  if (counter == nullptr) {
    counter = &metrics_.GetCounter("ledger_transaction_count", "Number of transactions processed.",
                                   {{"channel", channel_},
                                    {"transaction_type", kind.type},
                                    {"chaincode", kind.chaincode},
                                    {"validation_code", kind.code}});
  }
  return *counter;
}

}  // namespace grapevine::committer
