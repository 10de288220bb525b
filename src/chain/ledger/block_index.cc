#include "ledger/block_index.h"

#include <utility>

#include "ledger/checksum.h"
#include "ledger/transaction_id.h"
#include "ledger/varint.h"
#include "wire/field_writer.h"

namespace grapevine::ledger {
namespace {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

const std::string kFormatKey("_\0f", 3);
constexpr ByteView kFormat = "2.0";
constexpr ByteView kFilesInfoKey = "blkMgrInfo";
constexpr ByteView kLastIndexedKey = "indexCheckpointKey";
// This key sorts first, so that an interrupted deletion of the index does not leave it behind.
constexpr ByteView kRebuiltToKey = "RebuiltTo";
constexpr ByteView kSpareConfigKey = "configBlock";
constexpr ByteView kRepairedFileKey = "repairedFile";
constexpr char kNumberKind = 'n';
constexpr char kHashKind = 'h';
constexpr char kTransactionIdKind = 't';
constexpr char kTransactionKind = 'a';

std::unexpected<base::Error> Corrupt(ByteView key) {
  return Fail(ErrorCode::kCorrupt,
              "the block index has a value that does not decode under the key {}; stop the peer and delete the index, "
              "it is rebuilt from the block files at the next start",
              base::ToHex(key));
}

std::string EncodeLocation(std::uint64_t file, std::uint64_t offset, std::uint64_t length) {
  std::string value;
  AppendVarint(value, file);
  AppendVarint(value, offset);
  AppendVarint(value, length);
  return value;
}

// Reads a value that begins with the fields of EncodeLocation. `decode` gets the location, the length, and a reader of
// the further fields, which Fabric and earlier releases ignore.
template <typename T, typename Decode>
std::optional<T> DecodeLocated(ByteView value, const Decode& decode, bool& is_malformed) {
  ByteReader reader(value);
  const auto file = reader.Varint();
  const auto offset = reader.Varint();
  const auto length = reader.Varint();
  is_malformed = !file || !offset || !length;
  if (is_malformed) return std::nullopt;
  return decode(RecordLocation{*file, *offset}, *length, reader);
}

template <typename T, typename Decode>
Result<std::optional<T>> FindLocated(base::KeyValueIndex& index, const std::string& key, const Decode& decode) {
  GRAPEVINE_ASSIGN(const auto& value, index.Get(key));
  if (!value) return std::nullopt;
  bool is_malformed = false;
  auto found = DecodeLocated<T>(*value, decode, is_malformed);
  if (is_malformed) return Corrupt(key);
  return found;
}

BlockEntry DecodeBlockEntry(RecordLocation location, std::uint64_t /*length*/, ByteReader& more) {
  return {.location = location,
          .checksum = more.Varint(),
          .body_bytes = more.Varint().value_or(0),
          .header_hash = std::string(more.rest())};
}

std::string WithVarint(std::string value, std::uint64_t number) {
  AppendVarint(value, number);
  return value;
}

// TxIDIndexValue: blk_location 1, tx_location 2, tx_validation_code 3.
std::string EncodeTransactionValue(ByteView block, ByteView transaction, std::uint8_t code) {
  return wire::FieldWriter().Bytes(1, block).Bytes(2, transaction).Integer(3, code).Take();
}

}  // namespace

void AppendOrderPreserving(std::string& out, std::uint64_t value) {
  int count = 0;
  for (std::uint64_t rest = value; rest != 0; rest >>= 8) ++count;
  out.push_back(static_cast<char>(count));
  while (count-- > 0) out.push_back(static_cast<char>(value >> (8 * count)));
}

std::optional<std::uint64_t> TakeOrderPreserving(ByteView& in) {
  if (in.empty()) return std::nullopt;
  const auto count = static_cast<unsigned char>(in[0]);
  if (count > 8 || in.size() < 1U + count) return std::nullopt;
  std::uint64_t value = 0;
  for (unsigned i = 1; i <= count; ++i) value = value << 8 | static_cast<unsigned char>(in[i]);
  in.remove_prefix(1U + count);
  return value;
}

Result<void> BlockIndex::CheckFormat() {
  GRAPEVINE_ASSIGN(const auto& format, index_.Get(kFormatKey));
  if (!format) {
    base::IndexBatch batch;
    batch.Put(kFormatKey, std::string(kFormat));
    return index_.Write(batch, true);
  }
  if (*format == kFormat) return {};
  return Fail(
      ErrorCode::kInvalid,
      "the block index has format '{}', this program writes '{}': choose another folder, or delete the index to "
      "have it rebuilt from the block files",
      *format, kFormat);
}

Result<std::optional<BlockFilesInfo>> BlockIndex::FilesInfo() const {
  const std::string key = Key(kFilesInfoKey);
  GRAPEVINE_ASSIGN(const auto& value, index_.Get(key));
  if (!value) return std::nullopt;
  ByteReader reader(*value);
  const auto file = reader.Varint();
  const auto size = reader.Varint();
  const auto last = reader.Varint();
  const auto none = reader.Varint();
  if (!file || !size || !last || !none || *none > 1) return Corrupt(key);
  return BlockFilesInfo{*file, *size, *last, *none == 1};
}

Result<std::optional<std::uint64_t>> BlockIndex::LastIndexed() const { return FindNumber(Key(kLastIndexedKey)); }

Result<std::optional<std::uint64_t>> BlockIndex::RebuiltTo() const { return FindNumber(Key(kRebuiltToKey)); }

Result<std::optional<std::uint64_t>> BlockIndex::FindNumber(const std::string& key) const {
  GRAPEVINE_ASSIGN(const auto& value, index_.Get(key));
  if (!value) return std::nullopt;
  const auto number = ByteReader(*value).Varint();
  if (!number) return Corrupt(key);
  return *number;
}

Result<std::optional<RecordLocation>> BlockIndex::FindLocation(const std::string& key) const {
  return FindLocated<RecordLocation>(index_, key,
                                     [](RecordLocation location, std::uint64_t, ByteReader&) { return location; });
}

std::string BlockIndex::NumberKey(char kind, std::uint64_t number) const {
  std::string key = prefix_;
  key.push_back(kind);
  AppendOrderPreserving(key, number);
  return key;
}

Result<std::optional<RecordLocation>> BlockIndex::FindBlock(std::uint64_t number) const {
  return FindLocation(NumberKey(kNumberKind, number));
}

Result<std::optional<RecordLocation>> BlockIndex::FindBlock(ByteView header_hash) const {
  return FindLocation(prefix_ + kHashKind + std::string(header_hash));
}

Result<std::optional<TransactionExtent>> BlockIndex::FindExtent(std::uint64_t block, std::uint64_t index) const {
  std::string key = NumberKey(kTransactionKind, block);
  AppendOrderPreserving(key, index);
  return FindLocated<TransactionExtent>(index_, key, [](RecordLocation begin, std::uint64_t size, ByteReader& more) {
    return TransactionExtent{.begin = begin, .size = size, .checksum = more.Varint()};
  });
}

Result<std::optional<BlockEntry>> BlockIndex::FindEntry(std::uint64_t number) const {
  return FindLocated<BlockEntry>(index_, NumberKey(kNumberKind, number), DecodeBlockEntry);
}

Result<std::vector<BlockEntry>> BlockIndex::FindAdjacentEntries(std::uint64_t first, std::uint64_t last,
                                                                std::size_t max_bytes) const {
  std::vector<BlockEntry> entries;
  std::uint64_t bytes = 0;
  const auto add = [&](std::optional<BlockEntry> entry) {
    if (!entry || !entry->checksum) return false;
    const RecordLocation begin = entries.empty() ? entry->location : entries.front().location;
    if (entry->location != RecordLocation{begin.file, begin.offset + bytes}) return false;
    bytes += VarintSize(entry->body_bytes) + entry->body_bytes;
    entries.push_back(std::move(*entry));
    return bytes < max_bytes && first + entries.size() <= last;
  };
  if (first == last) {  // A look-up costs less than a scan.
    GRAPEVINE_ASSIGN(auto&& entry, FindEntry(first));
    add(std::move(entry));
    return entries;
  }
  const std::string prefix = prefix_ + kNumberKind;
  const auto scanned = index_.ScanFrom(prefix, NumberKey(kNumberKind, first), [&](ByteView key, ByteView value) {
    key.remove_prefix(prefix.size());
    bool is_malformed = false;
    return TakeOrderPreserving(key) == first + entries.size() &&
           add(DecodeLocated<BlockEntry>(value, DecodeBlockEntry, is_malformed));
  });
  if (!scanned) return std::unexpected(scanned.error());
  return entries;
}

Result<std::optional<std::uint64_t>> BlockIndex::FindBlockNumber(ByteView header_hash) const {
  return FindLocated<std::uint64_t>(index_, prefix_ + kHashKind + std::string(header_hash),
                                    [](RecordLocation, std::uint64_t, ByteReader& more) { return more.Varint(); });
}

// A transaction that does not parse has the empty id, as in Fabric.
std::string BlockIndex::IdKey(ByteView transaction, std::uint64_t block, std::uint64_t index) const {
  const std::string id = TransactionId(transaction);
  std::string key = NumberKey(kTransactionIdKind, id.size());
  key += id;
  AppendOrderPreserving(key, block);
  AppendOrderPreserving(key, index);
  return key;
}

// The data hash does not cover where one transaction ends and the next begins, so their sizes are compared here.
Result<std::string> BlockIndex::FindCodes(const BlockView& block) const {
  std::string codes;
  for (const ByteView transaction : block.transactions) {
    GRAPEVINE_ASSIGN(const auto& extent, FindExtent(block.header.number, codes.size()));
    GRAPEVINE_ASSIGN(const auto& value, index_.Get(IdKey(transaction, block.header.number, codes.size())));
    if (!value || !extent || extent->size != VarintSize(transaction.size()) + transaction.size()) {
      return Fail(ErrorCode::kInvalid, "block {} had another transaction {}", block.header.number, codes.size());
    }
    codes.push_back(static_cast<char>(VarintField(*value, 3)));
  }
  return codes;
}

Result<std::optional<std::string>> BlockIndex::SpareConfigBlock() const { return index_.Get(Key(kSpareConfigKey)); }

void BlockIndex::SetSpareConfigBlock(base::IndexBatch& batch, std::string block) const {
  batch.Put(Key(kSpareConfigKey), std::move(block));
}

Result<std::optional<std::uint64_t>> BlockIndex::RepairedFile() const { return FindNumber(Key(kRepairedFileKey)); }

void BlockIndex::SetRepairedFile(base::IndexBatch& batch, std::optional<std::uint64_t> file) const {
  if (!file) return batch.Delete(Key(kRepairedFileKey));
  batch.Put(Key(kRepairedFileKey), WithVarint({}, *file));
}

Result<std::optional<TransactionLocation>> BlockIndex::FindTransaction(ByteView id, std::uint64_t height) const {
  std::string prefix = NumberKey(kTransactionIdKind, id.size());
  prefix += id;
  std::optional<TransactionLocation> found;
  bool malformed = false;
  // Keys are in order of block and position: the first one is the first occurrence.
  auto scanned = index_.Scan(prefix, [&](ByteView key, ByteView value) {
    ByteView rest = key.substr(prefix.size());
    const auto block = TakeOrderPreserving(rest);
    const auto index = TakeOrderPreserving(rest);
    malformed = !block || !index;
    // An entry beyond the height is left over from a block that recovery has dropped.
    if (malformed || *block >= height) return false;
    found = TransactionLocation{*block, *index, static_cast<std::int32_t>(VarintField(value, 3))};
    return false;
  });
  if (!scanned) return std::unexpected(scanned.error());
  if (malformed) return Corrupt(prefix);
  return found;
}

Result<void> BlockIndex::ScanTransactionIds(std::uint64_t height, const std::function<bool(ByteView)>& visit) const {
  return ScanIdKeys(prefix_ + kTransactionIdKind, height, visit);
}

Result<void> BlockIndex::FindTransactionIds(std::uint64_t height, ByteView beginning,
                                            const std::function<bool(ByteView)>& visit) const {
  constexpr std::size_t kIdCharacters = 64;
  if (beginning.size() > kIdCharacters) return {};
  return ScanIdKeys(NumberKey(kTransactionIdKind, kIdCharacters).append(beginning), height, visit);
}

Result<void> BlockIndex::ScanIdKeys(ByteView key_prefix, std::uint64_t height,
                                    const std::function<bool(ByteView)>& visit) const {
  std::string last;
  std::string malformed;
  const auto scanned = index_.Scan(key_prefix, [&](ByteView key, ByteView) {
    ByteView rest = key.substr(prefix_.size() + sizeof(kTransactionIdKind));
    const auto size = TakeOrderPreserving(rest);
    const ByteView id = rest.substr(0, size.value_or(0));
    rest.remove_prefix(id.size());
    const auto block = TakeOrderPreserving(rest);
    if (!size || !block) {
      malformed = key;
      return false;
    }
    // Transactions without an id have the empty one.
    if (id == last || *block >= height) return true;
    last = id;
    return visit(id);
  });
  if (scanned && !malformed.empty()) return Corrupt(malformed);
  return scanned;
}

void BlockIndex::AddBlock(base::IndexBatch& batch, const BlockView& block, RecordLocation location) const {
  const std::string block_location = EncodeLocation(location.file, location.offset, 0);
  const BlockChecksums checksums = ChecksumsOf(block);
  const std::string hash = block.header.Hash().ToString();
  batch.Put(NumberKey(kNumberKind, block.header.number),
            WithVarint(WithVarint(block_location, checksums.block), BodySize(block)) + hash);
  batch.Put(prefix_ + kHashKind + hash, WithVarint(block_location, block.header.number));

  std::uint64_t offset = location.offset + TransactionsOffset(block);
  const ByteView codes =
      block.metadata.size() > kTransactionsFilterSlot ? block.metadata[kTransactionsFilterSlot] : ByteView();
  for (std::size_t i = 0; i < block.transactions.size(); ++i) {
    const ByteView transaction = block.transactions[i];
    const std::size_t length = VarintSize(transaction.size()) + transaction.size();
    const std::string place = EncodeLocation(location.file, offset, length);
    offset += length;

    const char code = i < codes.size() ? codes[i] : kNotValidated;
    batch.Put(IdKey(transaction, block.header.number, i),
              EncodeTransactionValue(block_location, place, static_cast<std::uint8_t>(code)));

    std::string number_key = NumberKey(kTransactionKind, block.header.number);
    AppendOrderPreserving(number_key, i);
    batch.Put(std::move(number_key), WithVarint(place, checksums.transactions[i]));
  }
}

void BlockIndex::SetInfo(base::IndexBatch& batch, const BlockFilesInfo& info) const {
  std::string value;
  AppendVarint(value, info.latest_file);
  AppendVarint(value, info.latest_file_size);
  AppendVarint(value, info.last_block);
  AppendVarint(value, info.no_blocks ? 1 : 0);
  batch.Put(Key(kFilesInfoKey), std::move(value));
  if (info.no_blocks) {
    batch.Delete(Key(kLastIndexedKey));
    return;
  }
  std::string last;
  AppendVarint(last, info.last_block);
  batch.Put(Key(kLastIndexedKey), std::move(last));
}

void BlockIndex::SetRebuiltTo(base::IndexBatch& batch, std::optional<std::uint64_t> block) const {
  if (!block) return batch.Delete(Key(kRebuiltToKey));
  std::string number;
  AppendVarint(number, *block);
  batch.Put(Key(kRebuiltToKey), std::move(number));
}

}  // namespace grapevine::ledger
