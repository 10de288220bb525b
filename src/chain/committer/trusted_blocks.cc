#include "committer/trusted_blocks.h"

#include <fmt/format.h>

#include "base/ascii.h"
#include "crypto/hash.h"
#include "ledger/store_sharing.h"
#include "ledger/transaction_codes.h"

namespace grapevine::committer {

namespace {

using DescribeLastBlock = std::string (*)(const ledger::BlockView& last);

std::string DescribeTrustedCodes(const ledger::BlockView& last) {
  const crypto::Digest hash = crypto::Sha256({last.header.Hash().view(), ledger::TransactionCodes(last).value_or("")});
  return fmt::format("{} {}\n", last.header.number + 1, hash.ToHex());
}

// Returns 0 unless the ledger has the block that the note describes.
base::Result<std::uint64_t> HeightOfTrustNote(const ledger::BlockReader& blocks, base::ByteView note,
                                              DescribeLastBlock describe) {
  const auto height = base::ParseNumber<std::uint64_t>(note.substr(0, note.find(' ')));
  if (!height || *height == 0) return 0;
  const auto last = blocks.Read(*height - 1);
  if (!last && last.error().code == base::ErrorCode::kNotFound) return 0;
  if (!last && ledger::IsBlockDamage(last.error())) return *height;  // A repair keeps the codes.
  if (!last) return std::unexpected(last.error());                   // A damaged index says nothing about the blocks.
  const auto view = ledger::ParseBlock(*last);
  return view && describe(*view) == note ? *height : 0;
}

base::Result<void> UpdateTrustNote(const ledger::BlockReader& blocks, const char* name, const std::string& text) {
  GRAPEVINE_ASSIGN(const auto& note, blocks.ReadNote(name));
  return note == text ? base::Result<void>() : blocks.WriteNote(name, text);
}

}  // namespace

std::string DescribeTrustedBlocks(const ledger::BlockView& last) {
  return fmt::format("{} {}\n", last.header.number + 1, crypto::Sha256(ledger::SerializeBlock(last)).ToHex());
}

base::Result<std::uint64_t> ReadTrustedHeight(const ledger::BlockReader& blocks) {
  GRAPEVINE_ASSIGN(const auto& note, blocks.ReadNote(kTrustedBlocksNote));
  auto height = HeightOfTrustNote(blocks, note, DescribeTrustedBlocks);
  if (note.empty() || !height || *height > 0) return height;
  const auto codes = blocks.ReadNote(kTrustedCodesNote);
  return codes ? HeightOfTrustNote(blocks, *codes, DescribeTrustedCodes) : std::unexpected(codes.error());
}

base::Result<std::optional<std::uint64_t>> ReadNotedTrust(base::FileSystem& files, const std::string& path) {
  const auto file = files.OpenForRead(path);
  if (!file && file.error().code == base::ErrorCode::kNotFound) return 0;
  GRAPEVINE_ASSIGN(const auto& text, file ? (*file)->ReadAt(0, SIZE_MAX) : std::unexpected(file.error()));
  return base::ParseNumber<std::uint64_t>(text.substr(0, text.find(' ')));
}

base::Result<void> RenewTrustedBlocks(const ledger::BlockReader& blocks, const ledger::BlockCopies& copies) {
  const auto lock = blocks.sharing().rewriting.Hold();
  GRAPEVINE_ASSIGN(const auto& height, ReadTrustedHeight(blocks));
  if (height == 0) return {};
  const auto copy = copies.find(height - 1);
  const auto last = copy != copies.end() ? base::Result<base::Bytes>(copy->second) : blocks.Read(height - 1);
  if (!last && ledger::IsBlockDamage(last.error())) return {};
  GRAPEVINE_ASSIGN(const auto& view, last ? ledger::ParseBlock(*last) : std::unexpected(last.error()));
  // The record of the codes comes first, because it fits both the stored block and its copy.
  const auto written = UpdateTrustNote(blocks, kTrustedCodesNote, DescribeTrustedCodes(view));
  return written ? UpdateTrustNote(blocks, kTrustedBlocksNote, DescribeTrustedBlocks(view)) : written;
}

}  // namespace grapevine::committer
