#include "services/events/private_responses.h"

#include <memory>
#include <string>
#include <utility>

#include "services/block_runs.h"
#include "wire/field_writer.h"

namespace grapevine::services {

namespace {

// Returns the bytes that precede a set in its entry of the map of private data.
std::string HeadOfPrivateEntry(std::uint64_t index, std::size_t set_size) {
  const std::string fields = wire::FieldWriter().Integer(1, index).Header(2, set_size).Take();
  return wire::FieldWriter().Header(2, fields.size() + set_size).Take() + fields;
}

// protos.DeliverResponse with a protos.BlockAndPrivateData.
base::Bytes EncodeWithPrivateData(const ledger::BlockView& block, const PrivateBlocks::Sets& sets) {
  const std::size_t block_size = ledger::SerializedSize(block);
  std::size_t size = wire::ElementSize(1, block_size);
  for (const auto& [index, set] : sets) size += HeadOfPrivateEntry(index, set.size()).size() + set.size();
  wire::FieldWriter writer;
  writer.Reserve(wire::ElementSize(4, size));
  std::string response = writer.Header(4, size).Header(1, block_size).Take();
  ledger::AppendSerialized(response, block);
  for (const auto& [index, set] : sets) response.append(HeadOfPrivateEntry(index, set.size())).append(set);
  return base::Bytes(std::move(response));
}

}  // namespace

// Holds one call of Read. Destroying it cancels that.
struct PrivateResponses::Reading {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  msp::SignedData request;
  Done<std::vector<base::Bytes>> done;
  base::Handle turn{};
  base::Handle waiting{};
  base::Handle encoding{};
};

base::Handle PrivateResponses::Read(std::uint64_t first, std::uint64_t last, msp::SignedData request,
                                    Done<std::vector<base::Bytes>> done) {
  auto owned = std::make_unique<Reading>(
      Reading{.first = first, .last = last, .request = std::move(request), .done = std::move(done)});
  owned->turn = turns_.Take([this, reading = owned.get()] { Begin(*reading); });
  return base::Handle([reading = std::move(owned)]() mutable { reading.reset(); });
}

void PrivateResponses::Begin(Reading& reading) {
  if (auto read_sets = blocks_.PrepareRun(reading.first, reading.request)) return Encode(reading, std::move(read_sets));
  // A read that waits for private data holds no turn, so that it delays no other block.
  reading.turn.Reset();
  reading.last = reading.first;
  reading.waiting =
      blocks_.Read(reading.first, reading.request, [this, &reading](base::Result<PrivateBlocks::Sets> sets) {
        if (!sets) return std::exchange(reading.done, nullptr)(std::unexpected(sets.error()));
        std::vector<PrivateBlocks::Sets> run;
        run.push_back(std::move(*sets));
        PrivateBlocks::ReadRun given = [all = std::move(run)](std::uint64_t) mutable { return std::move(all); };
        reading.turn =
            turns_.Take([this, &reading, read = std::move(given)]() mutable { Encode(reading, std::move(read)); });
      });
}

void PrivateResponses::Encode(Reading& reading, PrivateBlocks::ReadRun read_sets) {
  auto encode = [first = reading.first, read_sets = std::move(read_sets)](
                    const ledger::BlockRun& run) mutable -> base::Result<std::vector<base::Bytes>> {
    GRAPEVINE_ASSIGN(const auto& sets, read_sets(first + run.blocks.size() - 1));
    std::vector<base::Bytes> responses;
    for (std::size_t i = 0; i < sets.size(); ++i) responses.push_back(EncodeWithPrivateData(run.blocks[i], sets[i]));
    return responses;
  };
  // The next turn begins in a later event, when the stream has counted or dropped these responses.
  auto encoded = [&reading](base::Result<std::vector<base::Bytes>> responses) {
    reading.turn.Reset();
    std::exchange(reading.done, nullptr)(std::move(responses));
  };
  reading.encoding =
      EncodeRun<base::Bytes>(RunsOf(channel_), reading.first, reading.last, std::move(encode), std::move(encoded));
}

}  // namespace grapevine::services
