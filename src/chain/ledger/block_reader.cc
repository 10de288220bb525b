#include <algorithm>
#include <utility>

#include "base/error_cause.h"
#include "ledger/block_store.h"
#include "ledger/checksum.h"
#include "ledger/sealed_files.h"
#include "ledger/store_sharing.h"
#include "ledger/varint.h"

namespace grapevine::ledger {

using base::Bytes;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kMaxNoteBytes = 4096;
constexpr std::size_t kRecordHeaderBytes = 128;  // These hold a record's length, its number and two hashes.
constexpr base::ByteView kDamageText = "is damaged on this peer's disk";

}  // namespace

bool IsBlockDamage(const base::Error& error) { return error.cause == base::ErrorCause::kBlockDamage; }

BlockReader::BlockReader(base::FileSystem& files, base::KeyValueIndex& index, const BlockStoreConfig& config)
    : files_(&files),
      index_(index, config.channel),
      folder_(config.folder),
      max_record_bytes_(config.limits.max_record_bytes),
      sharing_(std::make_shared<StoreSharing>()) {}

Result<Bytes> BlockReader::Read(std::uint64_t number) const {
  Bytes serialized;
  const auto read =
      Visit(number, [&](const BlockView& block, const BlockEntry&) { serialized = Bytes(SerializeBlock(block)); });
  if (read) return serialized;
  if (!IsBlockDamage(read.error())) return std::unexpected(read.error());
  Bytes spare(index_.SpareConfigBlock().value_or(std::nullopt).value_or(""));
  if (const auto block = ParseBlock(spare); block && block->has_header && block->header.number == number) return spare;
  return std::unexpected(read.error());
}

Result<std::uint64_t> BlockReader::FindNumber(base::ByteView header_hash) const {
  const auto number = index_.FindBlockNumber(header_hash);
  if (number && *number) return **number;
  GRAPEVINE_ASSIGN(const auto& location, index_.FindBlock(header_hash));
  if (!location) {
    return Fail(ErrorCode::kNotFound, "no block with hash '{}' is in '{}'", base::ToHex(header_hash), folder_);
  }
  GRAPEVINE_ASSIGN(auto&& file, OpenSettledBlockFile(*files_, BlockFilePath(folder_, location->file)));
  RecordReader reader(std::move(file), location->offset, max_record_bytes_, RecordReader::kSingleBytes);
  GRAPEVINE_ASSIGN(const auto& record, reader.Next());
  if (record.state != ReadState::kRecord || record.block.header.Hash().view() != header_hash) {
    return WithCause(base::ErrorCause::kBlockDamage,
                     Fail(ErrorCode::kCorrupt, "the block with hash '{}' {}", base::ToHex(header_hash), kDamageText));
  }
  return record.block.header.number;
}

Result<Bytes> BlockReader::ReadByHash(base::ByteView header_hash) const {
  const auto number = FindNumber(header_hash);
  auto block = number ? Read(*number) : std::unexpected(number.error());
  // An orderer may have written another block in the place of one that recovery has dropped.
  if (!block || msp::Block(*block).hash() == header_hash) return block;
  return Fail(ErrorCode::kNotFound, "no block with hash '{}' is in '{}'", base::ToHex(header_hash), folder_);
}

Result<TransactionLocation> BlockReader::FindTransaction(base::ByteView id, std::uint64_t height) const {
  GRAPEVINE_ASSIGN(const auto& found, index_.FindTransaction(id, height));
  if (!found) return Fail(ErrorCode::kNotFound, "no transaction '{}' is in '{}'", id, folder_);
  return *found;
}

Result<Bytes> BlockReader::ReadByTransactionId(base::ByteView id, std::uint64_t height) const {
  GRAPEVINE_ASSIGN(const auto& found, FindTransaction(id, height));
  return Read(found.block);
}

Result<Bytes> BlockReader::ReadTransaction(std::uint64_t block, std::uint64_t index) const {
  GRAPEVINE_ASSIGN(const auto& extent, index_.FindExtent(block, index));
  if (!extent) return Fail(ErrorCode::kNotFound, "transaction {} of block {} is not in '{}'", index, block, folder_);
  const auto& [begin, size, checksum] = *extent;
  if (const auto file = OpenSettledBlockFile(*files_, BlockFilePath(folder_, begin.file)); file && checksum) {
    const Bytes bytes((*file)->ReadAt(begin.offset, std::min(size, max_record_bytes_)).value_or(""));
    const auto envelope = ByteReader(bytes).LengthPrefixed();
    if (envelope && Crc32c(*envelope) == checksum) return bytes.Slice(*envelope);
  }
  // The whole block can be checked without a checksum, and reading it records any damage.
  Result<Bytes> envelope = Fail(ErrorCode::kNotFound, "block {} has no transaction {}", block, index);
  const auto read = Visit(block, [&](const BlockView& whole, const BlockEntry&) {
    if (index < whole.transactions.size()) envelope = Bytes(std::string(whole.transactions[index]));
  });
  return read ? envelope : std::unexpected(read.error());
}

// The record's checksum covers the whole block, so the header is checked by finding its hash in the index.
Result<BlockHashes> BlockReader::ReadHashes(std::uint64_t number) const {
  GRAPEVINE_ASSIGN(const auto& entry, FindEntry(number));
  const RecordLocation at = entry.location;
  const auto file = OpenSettledBlockFile(*files_, BlockFilePath(folder_, at.file));
  const std::string beginning = file ? (*file)->ReadAt(at.offset, kRecordHeaderBytes).value_or("") : "";
  ByteReader record(beginning);
  if (const DecodedBody body = DecodeBody(record.Varint() ? record.rest() : ""); body.has_hashes) {
    const auto& header = body.block.header;
    std::string hash = header.Hash().ToString();
    if (header.number == number && index_.FindBlock(hash).value_or(std::nullopt) == at) {
      return BlockHashes{std::move(hash), std::string(header.previous_hash)};
    }
  }
  return HashesOf(Read(number));  // Reading the whole block records any damage.
}

Result<std::string> BlockReader::ReadNote(const std::string& name) const {
  const auto file = files_->OpenForRead(folder_ + "/" + name);
  if (!file && file.error().code == ErrorCode::kNotFound) return std::string();
  if (!file) return std::unexpected(file.error());
  return (*file)->ReadAt(0, kMaxNoteBytes);
}

Result<void> BlockReader::WriteNote(const std::string& name, base::ByteView text) const {
  return WriteFileOnce(*files_, folder_, name, text);
}

Result<BlockEntry> BlockReader::FindEntry(std::uint64_t number) const {
  GRAPEVINE_ASSIGN(auto&& entry, index_.FindEntry(number));
  if (!entry) return Fail(ErrorCode::kNotFound, "block {} is not in '{}'", number, folder_);
  return std::move(*entry);
}

Result<void> BlockReader::Visit(std::uint64_t number, const Visitor& visit) const {
  auto read = VisitOnce(number, visit);
  if (read || !IsBlockDamage(read.error())) return read;
  // A repair may have moved the block between the look-up and the read.
  const auto lock = sharing_->replacing.Hold();
  read = VisitOnce(number, visit);
  if (read || !IsBlockDamage(read.error())) return read;
  // A block that recovery has dropped leaves its entry behind.
  if (const auto info = index_.FilesInfo().value_or(std::nullopt);
      info && (info->no_blocks || number > info->last_block)) {
    return Fail(ErrorCode::kNotFound, "block {} is not in '{}'", number, folder_);
  }
  if (sharing_->damaged.Add(number) && sharing_->report_damage) sharing_->report_damage();
  return read;
}

Result<void> BlockReader::VisitOnce(std::uint64_t number, const Visitor& visit) const {
  GRAPEVINE_ASSIGN(const auto& entry, FindEntry(number));
  const RecordLocation at = entry.location;
  const auto damaged = [&](base::ByteView problem) {
    return WithCause(base::ErrorCause::kBlockDamage,
                     Fail(ErrorCode::kCorrupt, "block {} {} (block file {}, offset {}): {}", number, kDamageText,
                          at.file, at.offset, problem));
  };
  auto file = OpenSettledBlockFile(*files_, BlockFilePath(folder_, at.file));
  if (!file) return file.error().code == ErrorCode::kIo ? std::unexpected(file.error()) : damaged(file.error().message);
  const std::uint64_t limit = entry.checksum ? std::min(entry.body_bytes, max_record_bytes_) : max_record_bytes_;
  RecordReader reader(std::move(*file), at.offset, limit,
                      entry.checksum ? VarintSize(limit) + limit : RecordReader::kSingleBytes);
  const auto record = reader.Next();
  // The repair reads an unreadable block again, and replaces it only by the same bytes (BlockMaintenance::CheckCopy).
  if (!record) return damaged(record.error().message);
  const BlockView& block = record->block;
  if (record->state != ReadState::kRecord || block.header.number != number)
    return damaged("its record does not decode");
  if (entry.checksum) {
    if (ChecksumsOf(block).block != entry.checksum) return damaged("its checksum is wrong");
  } else {
    GRAPEVINE_ASSIGN(const auto& known, index_.FindBlock(block.header.Hash().view()));
    if (known != at || block.DataHash().view() != block.header.data_hash) return damaged("its hashes are wrong");
  }
  visit(block, entry);
  return {};
}

}  // namespace grapevine::ledger
