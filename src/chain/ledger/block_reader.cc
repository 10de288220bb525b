#include <algorithm>
#include <utility>

#include "ledger/block_store.h"
#include "ledger/varint.h"

namespace grapevine::ledger {

using base::Bytes;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kMaxNoteBytes = 4096;

}  // namespace

BlockReader::BlockReader(base::FileSystem& files, base::KeyValueIndex& index, const BlockStoreConfig& config)
    : files_(&files),
      index_(index, config.channel),
      folder_(config.folder),
      max_record_bytes_(config.limits.max_record_bytes) {}

Result<Bytes> BlockReader::Read(std::uint64_t number) const {
  const auto location = index_.FindBlock(number);
  if (!location) return std::unexpected(location.error());
  if (!*location) return Fail(ErrorCode::kNotFound, "block {} is not in '{}'", number, folder_);
  return ReadAt(**location, number);
}

Result<Bytes> BlockReader::ReadByHash(base::ByteView header_hash) const {
  const auto location = index_.FindBlock(header_hash);
  if (!location) return std::unexpected(location.error());
  if (!*location) {
    return Fail(ErrorCode::kNotFound, "no block with hash '{}' is in '{}'", base::ToHex(header_hash), folder_);
  }
  return ReadAt(**location, std::nullopt);
}

Result<TransactionLocation> BlockReader::FindTransaction(base::ByteView id, std::uint64_t height) const {
  const auto found = index_.FindTransaction(id, height);
  if (!found) return std::unexpected(found.error());
  if (!*found) return Fail(ErrorCode::kNotFound, "no transaction '{}' is in '{}'", id, folder_);
  return **found;
}

Result<Bytes> BlockReader::ReadByTransactionId(base::ByteView id, std::uint64_t height) const {
  const auto found = FindTransaction(id, height);
  if (!found) return std::unexpected(found.error());
  return Read(found->block);
}

Result<Bytes> BlockReader::ReadTransaction(std::uint64_t block, std::uint64_t index) const {
  const auto extent = index_.FindExtent(block, index);
  if (!extent) return std::unexpected(extent.error());
  if (!*extent) return Fail(ErrorCode::kNotFound, "transaction {} of block {} is not in '{}'", index, block, folder_);
  const auto& [begin, size] = **extent;
  const std::string path = BlockFilePath(folder_, begin.file);
  const auto file = files_->OpenForRead(path);
  if (!file) return std::unexpected(file.error());
  auto content = (*file)->ReadAt(begin.offset, static_cast<std::size_t>(std::min(size, max_record_bytes_)));
  if (!content) return std::unexpected(content.error());
  const Bytes bytes(std::move(*content));
  ByteReader reader(bytes);
  const auto envelope = reader.LengthPrefixed();
  if (!envelope || !reader.empty()) {
    return Fail(ErrorCode::kCorrupt,
                "'{}', offset {}: the transaction that the index names is not here: stop the peer and run `grapevine "
                "ledger verify`",
                path, begin.offset);
  }
  return bytes.Slice(*envelope);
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

Result<Bytes> BlockReader::ReadAt(RecordLocation location, std::optional<std::uint64_t> number) const {
  const std::string path = BlockFilePath(folder_, location.file);
  auto file = files_->OpenForRead(path);
  if (!file) return std::unexpected(file.error());
  RecordReader reader(std::move(*file), location.offset, max_record_bytes_, RecordReader::kSingleBytes);
  const auto record = reader.Next();
  if (!record) return std::unexpected(record.error());
  if (record->state != ReadState::kRecord || (number && record->block.header.number != *number)) {
    return Fail(
        ErrorCode::kCorrupt,
        "'{}', offset {}: the block that the index names is not here: stop the peer and run `grapevine ledger verify`",
        path, location.offset);
  }
  return Bytes(SerializeBlock(record->block));
}

}  // namespace grapevine::ledger
