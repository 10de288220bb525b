#include "ledger/block_run.h"

#include <algorithm>
#include <string>
#include <utility>

#include "ledger/block_store.h"
#include "ledger/checksum.h"
#include "ledger/sealed_files.h"
#include "ledger/varint.h"

namespace grapevine::ledger {

using base::Bytes;
using base::Result;

// Blocks are read singly if their entries have no checksums, or if something fails. Read then finds the cause, and
// records any damage.
Result<BlockRun> BlockReader::ReadRun(std::uint64_t first, std::uint64_t last, std::size_t max_bytes) const {
  if (BlockRun run = ReadAdjacent(first, last, max_bytes); !run.blocks.empty()) return run;
  return ReadRunSingly(first, last, max_bytes, [this](std::uint64_t number) { return Read(number); });
}

BlockRun BlockReader::ReadAdjacent(std::uint64_t first, std::uint64_t last, std::size_t max_bytes) const {
  const auto entries = index_.FindAdjacentEntries(first, last, max_bytes);
  if (!entries || entries->empty()) return {};
  std::uint64_t size = 0;
  for (const BlockEntry& entry : *entries) {
    if (entry.body_bytes > max_record_bytes_) return {};
    size += VarintSize(entry.body_bytes) + entry.body_bytes;
  }
  const RecordLocation begin = entries->front().location;
  const auto file = OpenSettledBlockFile(*files_, BlockFilePath(folder_, begin.file));
  if (!file) return {};

  BlockRun run;
  ByteReader records(run.buffers.emplace_back((*file)->ReadAt(begin.offset, size).value_or("")));
  run.blocks.reserve(entries->size());
  for (const BlockEntry& entry : *entries) {
    DecodedBody body = DecodeBody(records.LengthPrefixed().value_or(""));
    if (body.state != BodyState::kComplete || body.block.header.number != first + run.blocks.size() ||
        ChecksumsOf(body.block).block != entry.checksum) {
      break;
    }
    run.blocks.push_back(std::move(body.block));
    run.bytes += entry.body_bytes;
  }
  return run;
}

Result<BlockRun> ReadRunSingly(std::uint64_t first, std::uint64_t last, std::size_t max_bytes,
                               const std::function<Result<Bytes>(std::uint64_t)>& read_block) {
  BlockRun run;
  do {
    auto block = read_block(first + run.blocks.size());
    auto view = block ? ParseBlock(*block) : std::unexpected(block.error());
    if (!view && !run.blocks.empty()) break;  // A later run that begins with this block gets the error.
    if (!view) return std::unexpected(view.error());
    run.bytes += block->size();
    run.blocks.push_back(std::move(*view));
    run.buffers.push_back(std::move(*block));
  } while (first + run.blocks.size() <= last && run.bytes < max_bytes);
  return run;
}

Result<std::vector<Bytes>> ReadSerialized(const BlockReader& reader, std::uint64_t first, std::uint64_t last,
                                          std::size_t max_bytes, const std::function<Bytes(BlockView&)>& serialize) {
  std::vector<Bytes> blocks;
  std::size_t bytes = 0;
  while (first + blocks.size() <= last && (blocks.empty() || bytes < max_bytes)) {
    auto run = reader.ReadRun(first + blocks.size(), last, std::min(kRunBytes, max_bytes - bytes));
    if (!run && !blocks.empty()) break;
    if (!run) return std::unexpected(run.error());
    for (BlockView& view : run->blocks) {
      Bytes block = serialize(view);
      bytes += block.size();
      if (!blocks.empty() && bytes > max_bytes) return blocks;
      blocks.push_back(std::move(block));
    }
  }
  return blocks;
}

}  // namespace grapevine::ledger
