// A table begins with its data blocks, and the content of each shows where it ends. So the index is needed only to find
// the block after a damaged one. A search for that block could find one that a client has put into a value.
#include "database/table_reader.h"

#include <snappy.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>

#include "database/log_format.h"
#include "ledger/varint.h"

namespace grapevine::runtime {

using base::ByteView;
using base::Result;

namespace {

constexpr std::size_t kTableWordBytes = 4;
// The trailer of a block has its compression and a checksum.
constexpr std::size_t kTableTrailerBytes = 1 + kTableWordBytes;
constexpr char kUncompressedBlock = 0;
// A stored key ends with the type of the change and its sequence number.
constexpr std::size_t kTableKeyTagBytes = 8;
constexpr std::size_t kTableFooterBytes = 53;
// The footer of format 6 and later has this mark after its first byte, and then these fields.
constexpr ByteView kSaltedFooterMark("\x3e\x00\x7a\x00", 4);
constexpr std::size_t kFooterSaltOffset = 9;
constexpr std::size_t kFooterMetaindexSizeOffset = 13;
// Most blocks fit into the first read.
constexpr std::uint64_t kFirstBlockReadBytes = 64UL << 10;

std::uint32_t TableWordAt(ByteView bytes, std::size_t offset) {
  return static_cast<std::uint32_t>(LittleEndianOf(bytes.substr(offset, kTableWordBytes)));
}

// The highest bits of a block's last word are flags.
std::size_t RestartCountAt(ByteView block, std::size_t offset) { return TableWordAt(block, offset) & 0x0fff'ffffU; }

// Returns the entries of a block without the array of restart points that follows them.
ByteView EntriesOfBlock(ByteView block) {
  if (block.size() < kTableWordBytes) return {};
  const std::size_t array_bytes = (RestartCountAt(block, block.size() - kTableWordBytes) + 1) * kTableWordBytes;
  return block.substr(0, block.size() - std::min(array_bytes, block.size()));
}

// Takes one entry, and returns its value. `key` is the previous entry's key, and becomes this one's.
std::optional<ByteView> TakeTableEntry(ByteView& entries, std::string& key) {
  ledger::ByteReader reader(entries);
  const auto shared = reader.Varint();
  const auto own = reader.Varint();
  const auto value = reader.Varint();
  const ByteView rest = reader.rest();
  if (!shared || !own || !value || *shared > key.size() || *own == 0) return std::nullopt;
  if (*own > rest.size() || *value > rest.size() - *own) return std::nullopt;
  key.resize(*shared);
  key += rest.substr(0, *own);
  entries = rest.substr(*own + *value);
  return rest.substr(*own, *value);
}

// The first restart point is 0, which is no entry. The array ends with the number of restart points.
std::optional<std::size_t> SizeOfPlainBlock(ByteView bytes) {
  ByteView rest = bytes;
  for (std::string key; TakeTableEntry(rest, key);) continue;
  if (TableWordAt(rest, 0) != 0) return std::nullopt;
  for (std::size_t count = 1; (count + 1) * kTableWordBytes <= rest.size(); ++count) {
    if (RestartCountAt(rest, count * kTableWordBytes) != count) continue;
    return bytes.size() - rest.size() + (count + 1) * kTableWordBytes;
  }
  return std::nullopt;
}

// Snappy's format has the uncompressed length, and then literals and copies that add up to it.
std::optional<std::size_t> SizeOfSnappyBlock(ByteView bytes) {
  constexpr std::size_t kLongestShortLiteral = 60;
  ledger::ByteReader reader(bytes);
  std::uint64_t left = reader.Varint().value_or(0);
  std::size_t at = bytes.size() - reader.rest().size();
  while (left > 0 && at < bytes.size()) {
    const std::size_t tag = static_cast<unsigned char>(bytes[at++]);
    const std::size_t type = tag % 4;
    std::size_t length = type == 1 ? tag / 4 % 8 + 4 : tag / 4 + 1;
    if (type == 0 && length > kLongestShortLiteral) {
      const std::size_t length_bytes = length - kLongestShortLiteral;
      length = LittleEndianOf(bytes.substr(at, length_bytes)) + 1;
      at += length_bytes;
    }
    at += type == 0 ? length : std::size_t{1} << (type - 1);
    left -= std::min<std::uint64_t>(left, length);
  }
  return left == 0 ? std::optional(at) : std::nullopt;
}

// Returns by how much the stored checksum of a block with its trailer exceeds the one without a salt.
std::uint32_t ChecksumExcessOf(ByteView stored) {
  constexpr std::uint32_t kCompressionFactor = 0x6b9083d9;
  const std::size_t size = stored.size() - kTableTrailerBytes;
  const auto hash = static_cast<std::uint32_t>(XXH3_64bits(stored.data(), size));
  return TableWordAt(stored, size + 1) - (hash ^ (static_cast<unsigned char>(stored[size]) * kCompressionFactor));
}

std::uint32_t SaltAtOffset(std::uint32_t salt, std::uint64_t offset) {
  return salt ^ static_cast<std::uint32_t>(offset + (offset >> 32));
}

// Returns the uncompressed content of a block, or nothing if it is damaged.
std::string UnpackTableBlock(ByteView stored, std::uint32_t salt, std::uint64_t offset) {
  if (stored.size() <= kTableTrailerBytes) return {};
  const std::uint32_t excess = ChecksumExcessOf(stored);
  if (excess != 0 && excess != SaltAtOffset(salt, offset)) return {};
  const ByteView packed = stored.substr(0, stored.size() - kTableTrailerBytes);
  if (stored[packed.size()] == kUncompressedBlock) return std::string(packed);
  std::string content;
  if (snappy::IsValidCompressedBuffer(packed.data(), packed.size())) {
    snappy::Uncompress(packed.data(), packed.size(), &content);
  }
  return content;
}

// Returns nothing unless all of the block consists of changes in ascending order.
std::vector<StoredChange> ParseDataBlock(ByteView block) {
  std::vector<StoredChange> changes;
  std::string key;
  for (ByteView entries = EntriesOfBlock(block); !entries.empty();) {
    const auto value = TakeTableEntry(entries, key);
    if (!value || key.size() < kTableKeyTagBytes) return {};
    const ByteView tag = ByteView(key).substr(key.size() - kTableKeyTagBytes);
    StoredChange change{.key = key.substr(0, key.size() - tag.size()), .sequence = LittleEndianOf(tag.substr(1))};
    if (tag.front() == kStoredValue) change.value = *value;
    if (!change.value && tag.front() != kStoredDeletion) return {};
    if (!changes.empty() && change.key < changes.back().key) return {};
    changes.push_back(std::move(change));
  }
  return changes;
}

}  // namespace

Result<RocksDbTableReader> RocksDbTableReader::Open(std::unique_ptr<base::File> file) {
  GRAPEVINE_ASSIGN(const auto& size, file->Size());
  RocksDbTableReader table(std::move(file), size);
  GRAPEVINE_ASSIGN(const auto& index, table.ReadFooter());
  Result<void> read = table.ReadIndex(index, /*is_top_level=*/true);
  if (read && table.starts_.empty()) read = table.DeriveSalt();
  if (!read) return std::unexpected(read.error());
  return table;
}

std::optional<RocksDbTableReader::Extent> RocksDbTableReader::TakeExtent(ByteView& bytes) {
  ledger::ByteReader reader(bytes);
  const auto offset = reader.Varint();
  const auto size = reader.Varint();
  bytes = reader.rest();
  return offset && size ? std::optional(Extent{*offset, *size}) : std::nullopt;
}

// Returns where the index is. The footer may be wrong, which the checksum of the index then shows.
Result<RocksDbTableReader::Extent> RocksDbTableReader::ReadFooter() {
  const std::uint64_t offset = size_ - std::min<std::uint64_t>(size_, kTableFooterBytes);
  GRAPEVINE_ASSIGN(const auto& footer, file_->ReadAt(offset, kTableFooterBytes));
  if (footer.size() < kTableFooterBytes) return Extent();
  salt_ = TableWordAt(footer, kFooterSaltOffset);
  if (ByteView fields = ByteView(footer).substr(1); !fields.starts_with(kSaltedFooterMark)) {
    TakeExtent(fields);
    return TakeExtent(fields).value_or(Extent());
  }
  const std::uint64_t size = TableWordAt(footer, kFooterMetaindexSizeOffset);
  GRAPEVINE_ASSIGN(const auto& metaindex, ReadContent({offset - kTableTrailerBytes - size, size}));
  std::string key;
  for (ByteView entries = EntriesOfBlock(metaindex); auto value = TakeTableEntry(entries, key);) {
    if (key == "rocksdb.index") return TakeExtent(*value).value_or(Extent());
  }
  return Extent();
}

// An entry of an index has a whole key and an extent. The index has two levels unless it names the first data block.
Result<void> RocksDbTableReader::ReadIndex(Extent extent, bool is_top_level) {
  GRAPEVINE_ASSIGN(const auto& block, ReadContent(extent));
  for (ByteView entries = EntriesOfBlock(block); !entries.empty();) {
    ledger::ByteReader reader(entries);
    if (reader.Varint() != 0 || !reader.LengthPrefixed()) break;
    entries = reader.rest();
    const auto named = TakeExtent(entries);
    if (!named || named->offset >= size_) break;
    is_top_level = is_top_level && named->offset > 0;
    if (is_top_level) {
      GRAPEVINE_TRY(ReadIndex(*named, /*is_top_level=*/false));
    } else if (starts_.empty() || starts_.back() < named->offset) {
      starts_.push_back(named->offset);
    }
  }
  return {};
}

// Replaces the salt of a doubtful footer by the one on which the first two blocks agree.
Result<void> RocksDbTableReader::DeriveSalt() {
  const auto first = ReadDataBlock(0);
  GRAPEVINE_ASSIGN(const auto& second, first && !first->empty() ? ReadDataBlock(first->size()) : first);
  if (second.empty()) return {};
  const std::uint32_t salt = ChecksumExcessOf(*first);
  if (ChecksumExcessOf(second) == SaltAtOffset(salt, first->size())) salt_ = salt;
  return {};
}

Result<std::string> RocksDbTableReader::ReadContent(Extent extent) const {
  if (extent.offset > size_ || extent.size > size_ - extent.offset) return {};
  GRAPEVINE_ASSIGN(auto&& stored, file_->ReadAt(extent.offset, extent.size + kTableTrailerBytes));
  return UnpackTableBlock(stored, salt_, extent.offset);
}

std::uint64_t RocksDbTableReader::NextStartAfter(std::uint64_t offset) const {
  const auto next = std::ranges::upper_bound(starts_, offset);
  return next == starts_.end() ? size_ : *next;
}

// Returns the unchecked block at this offset with its trailer, or nothing if it has no end.
Result<std::string> RocksDbTableReader::ReadDataBlock(std::uint64_t offset) const {
  const std::uint64_t limit = NextStartAfter(offset) - offset;
  for (std::uint64_t wanted = kFirstBlockReadBytes;; wanted *= 4) {
    auto bytes = file_->ReadAt(offset, std::min(wanted, limit));
    if (!bytes) return bytes;
    // The first entry shares no bytes with another one, whereas Snappy's format begins with a positive length.
    const auto size = bytes->starts_with('\0') ? SizeOfPlainBlock(*bytes) : SizeOfSnappyBlock(*bytes);
    if (size && *size + kTableTrailerBytes <= bytes->size()) {
      bytes->resize(*size + kTableTrailerBytes);
      return bytes;
    }
    if (wanted >= limit) return {};
  }
}

Result<std::vector<StoredChange>> RocksDbTableReader::NextBlock() {
  for (; next_ < size_; next_ = NextStartAfter(next_)) {
    GRAPEVINE_ASSIGN(const auto& stored, ReadDataBlock(next_));
    std::vector<StoredChange> changes = ParseDataBlock(UnpackTableBlock(stored, salt_, next_));
    if (changes.empty() || changes.front().key < last_key_) continue;
    next_ += stored.size();
    last_key_ = changes.back().key;
    return changes;
  }
  return {};
}

}  // namespace grapevine::runtime
