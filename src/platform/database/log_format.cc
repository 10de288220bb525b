#include "database/log_format.h"

#include <algorithm>
#include <bit>
#include <optional>
#include <utility>

#include "ledger/checksum.h"
#include "ledger/varint.h"

namespace grapevine::runtime {
namespace {

// Returns the CRC-32C of the fragment's type and content, rotated and with a constant added.
std::uint32_t ChecksumOfFragment(base::ByteView fragment) {
  return std::rotr(ledger::Crc32c(fragment.substr(kFragmentHeaderBytes - 1)), 15) + 0xa282ead8U;
}

// Returns the size that the fragment at the beginning of `rest` claims, or 0 if it does not fit.
std::size_t ClaimedFragmentSize(base::ByteView rest) {
  if (rest.size() < kFragmentHeaderBytes) return 0;
  const std::size_t size =
      kFragmentHeaderBytes + LittleEndianOf(rest.substr(kFragmentChecksumBytes, kFragmentLengthBytes));
  return size <= rest.size() ? size : 0;
}

bool BeginsWithIntactFragment(base::ByteView rest) {
  const std::size_t size = ClaimedFragmentSize(rest);
  return size > 0 && LittleEndianOf(rest.substr(0, kFragmentChecksumBytes)) == ChecksumOfFragment(rest.substr(0, size));
}

// Returns the size of a damaged fragment, or 0 if it has none. A sector that was never written may end within the
// length.
std::size_t SizeOfDamagedFragment(base::ByteView rest) {
  const std::size_t size = ClaimedFragmentSize(rest);
  return size > kFragmentHeaderBytes && LittleEndianOf(rest.substr(0, kFragmentChecksumBytes)) != 0 ? size : 0;
}

// Follows the lengths of damaged fragments, and returns the offset of the intact one to which they lead.
std::optional<std::size_t> FollowDamagedLengths(base::ByteView rest) {
  for (std::size_t at = 0; const std::size_t size = SizeOfDamagedFragment(rest.substr(at));) {
    at += size;
    if (BeginsWithIntactFragment(rest.substr(at))) return at;
  }
  return std::nullopt;
}

// Returns the offset of the first intact fragment that begins a record, or the size of `rest`.
std::size_t SearchForRecord(base::ByteView rest) {
  for (std::size_t at = 0; at + kFragmentHeaderBytes <= rest.size(); ++at) {
    const char type = rest[at + kFragmentHeaderBytes - 1];
    if ((type == kOnlyFragment || type == kFirstFragment) && BeginsWithIntactFragment(rest.substr(at))) return at;
  }
  return rest.size();
}

void ApplyManifestRecord(base::ByteView record, EndOfTables& end) {
  for (ledger::ByteReader reader(record);;) {
    switch (static_cast<ManifestTag>(reader.Varint().value_or(0))) {
      case ManifestTag::kComparator:
        reader.LengthPrefixed();
        break;
      case ManifestTag::kLog:
        end.log = reader.Varint().value_or(0);
        break;
      case ManifestTag::kLastSequence:
        end.sequence = reader.Varint().value_or(0);
        break;
      case ManifestTag::kNextFile:
      case ManifestTag::kPreviousLog:
      case ManifestTag::kOldestLog:
      case ManifestTag::kMaxColumnFamily:
        reader.Varint();
        break;
      default:
        return;
    }
  }
}

}  // namespace

EndOfTables FindEndOfTables(const ParsedLog& manifest) {
  EndOfTables end;
  for (const ParsedLog::Record& record : manifest.records) ApplyManifestRecord(record.content, end);
  return end;
}

ParsedLog ParseLog(base::ByteView log, AfterLogDamage after) {
  ParsedLog parsed;
  std::optional<std::string> record;  // It has the fragments so far.
  bool is_damaged = false;            // Something was skipped since the last intact record.
  std::size_t searched_to = 0;        // The last block that was searched ends here.
  bool is_from_search = false;
  for (std::size_t at = 0; at < log.size();) {
    const std::size_t left = kLogBlockBytes - at % kLogBlockBytes;
    if (left < kFragmentHeaderBytes) {
      at += left;
      continue;
    }
    const base::ByteView rest = log.substr(at, left);
    const std::size_t size = ClaimedFragmentSize(rest);
    if (!BeginsWithIntactFragment(rest)) {
      const auto next = FollowDamagedLengths(rest);
      const bool searches = !next && after == AfterLogDamage::kSearch;
      if (searches) searched_to = at + left;
      at += searches ? SearchForRecord(rest) : next.value_or(left);
      is_damaged = true;
      record.reset();
      continue;
    }
    at += size;
    const char type = rest[kFragmentHeaderBytes - 1];
    const bool begins = type == kOnlyFragment || type == kFirstFragment;
    if (begins == record.has_value()) is_damaged = true;
    if (begins) {
      record.emplace();
      is_from_search = at <= searched_to;
    }
    if (!record) continue;
    *record += rest.substr(kFragmentHeaderBytes, size - kFragmentHeaderBytes);
    if (type != kOnlyFragment && type != kLastFragment) continue;
    parsed.has_gap = parsed.has_gap || is_damaged;
    if (!parsed.has_gap) parsed.intact_bytes = at;
    parsed.records.push_back({*std::exchange(record, std::nullopt), std::exchange(is_damaged, false), is_from_search});
  }
  parsed.has_bad_end = is_damaged || record.has_value();
  return parsed;
}

void AppendLogRecord(std::string& log, base::ByteView record) {
  for (bool is_first = true; is_first || !record.empty(); is_first = false) {
    const auto left = [&] { return kLogBlockBytes - log.size() % kLogBlockBytes; };
    if (left() < kFragmentHeaderBytes) log.append(left(), '\0');
    const base::ByteView part = record.substr(0, left() - kFragmentHeaderBytes);
    record.remove_prefix(part.size());
    const std::size_t begin = log.size();
    log.append(kFragmentChecksumBytes, '\0');
    AppendLittleEndian(log, part.size(), kFragmentLengthBytes);
    if (record.empty()) {
      log += is_first ? kOnlyFragment : kLastFragment;
    } else {
      log += is_first ? kFirstFragment : kMiddleFragment;
    }
    log += part;
    SealFragment(std::span(log).subspan(begin));
  }
}

void SealFragment(std::span<char> fragment) {
  const std::uint32_t crc = ChecksumOfFragment({fragment.data(), fragment.size()});
  for (std::size_t i = 0; i < kFragmentChecksumBytes; ++i) fragment[i] = static_cast<char>(crc >> (8 * i));
}

std::uint64_t LittleEndianOf(base::ByteView bytes) {
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    number |= std::uint64_t{static_cast<unsigned char>(bytes[i])} << (8 * i);
  }
  return number;
}

void AppendLittleEndian(std::string& out, std::uint64_t number, std::size_t bytes) {
  for (std::size_t i = 0; i < bytes; ++i) out += static_cast<char>(number >> (8 * i));
}

}  // namespace grapevine::runtime
