#include "channel/state_info_summary.h"

#include <algorithm>
#include <array>

#include "base/mix_bits.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::channel {

namespace {

constexpr std::uint32_t kSummaryField = 0x4757;
constexpr std::uint32_t kSummarySaltField = 1;
constexpr std::uint32_t kSummaryNewestField = 2;
constexpr std::uint32_t kSummaryEntryField = 3;

// An entry is one varint. From its lowest bits on, it has the fingerprint, the author, and the age in seconds.
constexpr int kFingerprintBits = 8;
constexpr int kAuthorBits = 20;
constexpr int kBitsBelowSecond = 30;

constexpr std::uint64_t LowBits(std::uint64_t value, int count) { return value & ((std::uint64_t{1} << count) - 1); }

}  // namespace

StateInfoSummary::StateInfoSummary(std::uint32_t salt, std::span<const ChannelMember* const> records) : salt_(salt) {
  entries_.reserve(records.size());
  for (const ChannelMember* record : records) entries_.push_back(EntryOf(*record));
  std::ranges::sort(entries_, {}, &Entry::author);
}

StateInfoSummary::Entry StateInfoSummary::EntryOf(const ChannelMember& record) const {
  const std::uint64_t author =
      base::MixBits(base::MixBits(salt_ ^ base::FirstWord(record.peer.pki_id.view())) ^ record.timestamp.incarnation);
  return {.author = LowBits(author, kAuthorBits),
          .fingerprint = LowBits(base::MixBits(author ^ record.timestamp.sequence), kFingerprintBits),
          .second = record.timestamp.sequence >> kBitsBelowSecond};
}

base::Bytes StateInfoSummary::AppendTo(base::ByteView request) const {
  std::uint64_t newest = 0;
  for (const Entry& entry : entries_) newest = std::max(newest, entry.second);
  wire::FieldWriter summary;
  summary.Integer(kSummarySaltField, salt_).Integer(kSummaryNewestField, newest);
  for (const Entry& entry : entries_) {
    const std::uint64_t age_and_author = (newest - entry.second) << kAuthorBits | entry.author;
    const std::uint64_t value = age_and_author << kFingerprintBits | entry.fingerprint;
    // Integer leaves a zero out, but an element of a list must be written.
    constexpr std::array<char, 2> kZeroEntry = {kSummaryEntryField << 3, 0};
    value == 0 ? summary.Raw({kZeroEntry.data(), kZeroEntry.size()}) : summary.Integer(kSummaryEntryField, value);
  }
  return base::Bytes(wire::FieldWriter().Raw(request).Element(kSummaryField, summary.written()).Take());
}

std::optional<StateInfoSummary> StateInfoSummary::ReadFrom(base::ByteView request, std::size_t max_entries) {
  wire::FieldReader message(request);
  do {
    if (!message.Next()) return std::nullopt;
  } while (!message.field().IsBytes(kSummaryField));

  StateInfoSummary summary;
  std::uint64_t newest = 0;
  wire::FieldReader reader(message.field().bytes);
  while (reader.Next()) {
    const wire::Field& field = reader.field();
    if (field.IsVarint(kSummarySaltField)) summary.salt_ = field.integer;
    if (field.IsVarint(kSummaryNewestField)) {
      if (!summary.entries_.empty()) return std::nullopt;  // All ages must count from the same second.
      newest = field.integer;
    }
    if (!field.IsVarint(kSummaryEntryField)) continue;
    const std::uint64_t age = field.integer >> (kFingerprintBits + kAuthorBits);
    if (age > newest || summary.entries_.size() == max_entries) return std::nullopt;
    summary.entries_.push_back({.author = LowBits(field.integer >> kFingerprintBits, kAuthorBits),
                                .fingerprint = LowBits(field.integer, kFingerprintBits),
                                .second = newest - age});
  }
  if (reader.malformed() || !std::ranges::is_sorted(summary.entries_, {}, &Entry::author)) return std::nullopt;
  return summary;
}

bool StateInfoSummary::Covers(const ChannelMember& record) const {
  const Entry own = EntryOf(record);
  const auto found = std::ranges::equal_range(entries_, own.author, {}, &Entry::author);
  if (found.size() != 1) return false;  // If two authors have this hash, either entry could be the wrong one.
  const Entry& theirs = found.front();
  return theirs.second > own.second || (theirs.second == own.second && theirs.fingerprint == own.fingerprint);
}

}  // namespace grapevine::channel
