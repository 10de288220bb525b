#include "services/events/private_responses.h"

#include <memory>
#include <string>
#include <utility>

#include "services/block_runs.h"
#include "wire/field_writer.h"

namespace grapevine::services {

namespace {

// protos.DeliverResponse with a protos.BlockAndPrivateData.
base::Bytes EncodeWithPrivateData(const ledger::BlockView& block, const PrivateBlocks::Sets& sets) {
  wire::FieldWriter entries;
  for (const auto& [index, set] : sets)
    entries.Element(2, wire::FieldWriter().Integer(1, index).Element(2, set).Take());
  const std::size_t block_size = ledger::SerializedSize(block);
  const std::size_t size = wire::ElementSize(1, block_size) + entries.written().size();
  wire::FieldWriter writer;
  writer.Reserve(wire::ElementSize(4, size));
  std::string response = writer.Header(4, size).Header(1, block_size).Take();
  ledger::AppendSerialized(response, block);
  response += entries.written();
  return base::Bytes(std::move(response));
}

}  // namespace

base::Handle PrivateResponses::Read(std::uint64_t first, std::uint64_t last, msp::SignedData request,
                                    Done<std::vector<base::Bytes>> done) {
  if (auto read_sets = blocks_.PrepareRun(first, request)) {
    return Encode(first, last, std::move(read_sets), std::move(done));
  }
  auto encoding = std::make_unique<base::Handle>();
  base::Handle waiting = blocks_.Read(
      first, std::move(request),
      [this, first, encoding = encoding.get(), done = std::move(done)](base::Result<PrivateBlocks::Sets> sets) mutable {
        if (!sets) return std::exchange(done, nullptr)(std::unexpected(sets.error()));
        auto given = [all = std::vector{std::move(*sets)}](std::uint64_t) mutable { return std::move(all); };
        *encoding = Encode(first, first, std::move(given), std::move(done));
      });
  return base::Handle([waiting = std::move(waiting), encoding = std::move(encoding)]() mutable {
    waiting.Reset();
    encoding.reset();
  });
}

base::Handle PrivateResponses::Encode(std::uint64_t first, std::uint64_t last, PrivateBlocks::ReadRun read_sets,
                                      Done<std::vector<base::Bytes>> done) {
  auto encode = [first, read_sets = std::move(read_sets)](
                    const ledger::BlockRun& run) mutable -> base::Result<std::vector<base::Bytes>> {
    GRAPEVINE_ASSIGN(const auto& sets, read_sets(first + run.blocks.size() - 1));
    std::vector<base::Bytes> responses;
    for (std::size_t i = 0; i < sets.size(); ++i) responses.push_back(EncodeWithPrivateData(run.blocks[i], sets[i]));
    return responses;
  };
  return EncodeRun<base::Bytes>(RunsOf(channel_), first, last, std::move(encode), std::move(done));
}

}  // namespace grapevine::services
