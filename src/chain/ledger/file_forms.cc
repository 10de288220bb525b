#include "ledger/file_forms.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "ledger/block_files.h"
#include "ledger/sealed_format.h"

namespace grapevine::ledger {

using base::ErrorCode;
using base::Result;

namespace {

Result<bool> FormsBeginAlike(const base::File& plain, const base::File& sealed, std::uint64_t bytes) {
  for (std::uint64_t offset = 0; offset < bytes; offset += RecordReader::kSequentialBytes) {
    const std::size_t size = std::min<std::uint64_t>(RecordReader::kSequentialBytes, bytes - offset);
    GRAPEVINE_ASSIGN(const auto& expected, plain.ReadAt(offset, size));
    const auto found = sealed.ReadAt(offset, size);
    if (!found && found.error().code != ErrorCode::kCorrupt) return std::unexpected(found.error());
    if (!found || *found != expected) return false;
  }
  return true;
}

Result<std::uint64_t> CountSoundBlocks(std::unique_ptr<base::File> file) {
  RecordReader reader(std::move(file), 0, BlockFilesLimits().max_record_bytes, RecordReader::kSingleBytes);
  std::string hash;
  for (std::uint64_t count = 0;; ++count) {
    const auto record = reader.Next();
    if (!record && record.error().code != ErrorCode::kCorrupt) return std::unexpected(record.error());
    if (!record || record->state != ReadState::kRecord) return count;
    const auto& header = record->block.header;
    if (count == 0) hash = header.previous_hash;
    if (!CheckLink(record->block, header.number, hash)) return count;
    hash = header.Hash().ToString();
  }
}

}  // namespace

Result<FormChoice> ChooseForm(base::FileSystem& files, const std::string& plain_path, const std::string& sealed_path) {
  GRAPEVINE_ASSIGN(auto&& plain, files.OpenForRead(plain_path));
  auto sealed = files.OpenForRead(sealed_path);
  if (sealed) sealed = ReadSealed(std::move(*sealed), sealed_path);
  if (!sealed && sealed.error().code == ErrorCode::kCorrupt) return FormChoice();
  if (!sealed) return std::unexpected(sealed.error());
  const auto plain_size = plain->Size();
  GRAPEVINE_ASSIGN(const auto& sealed_size, plain_size ? (*sealed)->Size() : plain_size);
  const bool has_same_size = *plain_size == sealed_size;
  GRAPEVINE_ASSIGN(const auto& alike, FormsBeginAlike(*plain, **sealed, std::min(*plain_size, sealed_size)));
  if (alike) {
    return FormChoice{.is_sealed = sealed_size > *plain_size, .contains_other = true, .are_equal = has_same_size};
  }
  const auto in_plain = CountSoundBlocks(std::move(plain));
  GRAPEVINE_ASSIGN(const auto& in_sealed, in_plain ? CountSoundBlocks(std::move(*sealed)) : in_plain);
  // No hash covers metadata, but the frames' checksums do. Another size comes from a repair, which writes a plain file.
  return FormChoice{.is_sealed = in_sealed == *in_plain ? has_same_size : in_sealed > *in_plain};
}

}  // namespace grapevine::ledger
