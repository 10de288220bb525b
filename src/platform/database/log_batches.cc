#include "database/log_batches.h"

#include <algorithm>
#include <span>
#include <utility>

#include "ledger/varint.h"

namespace grapevine::runtime {
namespace {

// A batch begins with its first sequence number and the number of its changes.
constexpr std::size_t kBatchSequenceBytes = 8;
constexpr std::size_t kBatchCountBytes = 4;

// Counts the first records as far as each continues the one before it, up to one that is certain.
std::size_t LengthOfBatchRun(std::span<const ParsedLog::Record> records) {
  std::size_t length = 1;
  while (length < records.size() && records[length - 1].is_from_search && !records[length].follows_damage &&
         SequenceAfterBatch(records[length - 1].content) == FirstSequenceOfBatch(records[length].content)) {
    ++length;
  }
  return length;
}

}  // namespace

std::uint64_t FirstSequenceOfBatch(base::ByteView batch) {
  return LittleEndianOf(batch.substr(0, kBatchSequenceBytes));
}

std::uint64_t SequenceAfterBatch(base::ByteView batch) {
  return FirstSequenceOfBatch(batch) + ChangesOfBatch(batch).size();
}

std::vector<StoredChange> ChangesOfBatch(base::ByteView batch) {
  std::vector<StoredChange> changes;
  ledger::ByteReader reader(batch.substr(std::min(batch.size(), kBatchSequenceBytes + kBatchCountBytes)));
  for (std::uint64_t sequence = FirstSequenceOfBatch(batch); !reader.empty(); ++sequence) {
    const auto type = reader.Varint();
    const auto key = reader.LengthPrefixed();
    const auto value = type == kStoredValue ? reader.LengthPrefixed() : std::nullopt;
    if (!key || (!value && type != kStoredDeletion)) break;
    changes.push_back({.key = std::string(*key), .sequence = sequence, .value = std::optional<std::string>(value)});
  }
  return changes;
}

std::string MakeBatch(std::uint64_t sequence, base::ByteView key, base::ByteView value) {
  std::string batch;
  AppendLittleEndian(batch, sequence, kBatchSequenceBytes);
  AppendLittleEndian(batch, 1, kBatchCountBytes);
  batch += kStoredValue;
  for (const base::ByteView part : {key, value}) {
    ledger::AppendVarint(batch, part.size());
    batch += part;
  }
  return batch;
}

ParsedLog ParseBatchLog(base::ByteView log, std::uint64_t synced) {
  ParsedLog parsed = ParseLog(log, AfterLogDamage::kSearch);
  std::vector<ParsedLog::Record> found = std::exchange(parsed.records, {});
  bool has_dropped = false;
  for (std::span rest(found); !rest.empty();) {
    const std::span run = rest.first(LengthOfBatchRun(rest));
    rest = rest.subspan(run.size());
    const bool is_synced_end = rest.empty() && !parsed.has_bad_end && synced > 0 &&
                               FirstSequenceOfBatch(run.front().content) <= synced &&
                               synced < SequenceAfterBatch(run.back().content);
    const bool counts = !run.back().is_from_search || is_synced_end;
    if (std::exchange(has_dropped, !counts)) run.front().follows_damage = true;
    if (counts) std::ranges::move(run, std::back_inserter(parsed.records));
  }
  parsed.has_gap = std::ranges::any_of(parsed.records, &ParsedLog::Record::follows_damage);
  parsed.has_bad_end = parsed.has_bad_end || has_dropped;
  return parsed;
}

}  // namespace grapevine::runtime
