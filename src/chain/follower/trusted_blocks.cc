#include "follower/trusted_blocks.h"

#include <fmt/format.h>

#include "base/ascii.h"
#include "crypto/hash.h"

namespace grapevine::follower {

std::string DescribeTrustedBlocks(const ledger::BlockView& last) {
  return fmt::format("{} {}\n", last.header.number + 1, crypto::Sha256(ledger::SerializeBlock(last)).ToHex());
}

base::Result<std::uint64_t> ReadTrustedHeight(const ledger::BlockReader& blocks) {
  const auto note = blocks.ReadNote(kTrustedBlocksNote);
  if (!note) return std::unexpected(note.error());
  const auto height = base::ParseNumber<std::uint64_t>(base::ByteView(*note).substr(0, note->find(' ')));
  if (!height || *height == 0) return 0;
  const auto last = blocks.Read(*height - 1);
  if (!last && last.error().code == base::ErrorCode::kNotFound) return 0;
  if (!last && ledger::IsBlockDamage(last.error())) return *height;  // A repair keeps the codes.
  if (!last) return std::unexpected(last.error());                   // A damaged index says nothing about the blocks.
  const auto view = ledger::ParseBlock(*last);
  return view && DescribeTrustedBlocks(*view) == *note ? *height : 0;
}

}  // namespace grapevine::follower
