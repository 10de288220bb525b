#include "services/events/private_responses.h"

#include <utility>

#include "wire/field_writer.h"

namespace grapevine::services {

namespace {

// protos.DeliverResponse with a protos.BlockAndPrivateData.
base::Bytes EncodeWithPrivateData(const base::Bytes& block, const PrivateBlocks::Sets& sets) {
  wire::FieldWriter content;
  content.Element(1, block);
  for (const auto& [index, set] : sets) {
    content.Element(2, wire::FieldWriter().Integer(1, index).Element(2, set).Take());
  }
  return base::Bytes(wire::FieldWriter().Element(4, content.Take()).Take());
}

}  // namespace

base::Handle PrivateResponses::Read(std::uint64_t number, msp::SignedData request, Done<base::Bytes> done) {
  const std::uint64_t id = next_id_++;
  Pending& pending = pending_[id];
  pending.done = std::move(done);
  pending.step = blocks_.Read(number, std::move(request), [this, id, number](base::Result<PrivateBlocks::Sets> sets) {
    if (!sets) return End(id, std::unexpected(sets.error()));
    ReadBlock(id, number, std::move(*sets));
  });
  return base::Handle(lifetime_.Guard([this, id] { pending_.erase(id); }));
}

void PrivateResponses::ReadBlock(std::uint64_t id, std::uint64_t number, PrivateBlocks::Sets sets) {
  pending_.at(id).step =
      channel_.ReadBlock(number, [this, id, sets = std::move(sets)](const base::Result<base::Bytes>& block) mutable {
        if (!block) return End(id, block);
        Encode(id, *block, std::move(sets));
      });
}

void PrivateResponses::Encode(std::uint64_t id, const base::Bytes& block, PrivateBlocks::Sets sets) {
  pending_.at(id).step = environment_.workers.Run(
      base::WorkKind::kBlock, [block, sets = std::move(sets)] { return EncodeWithPrivateData(block, sets); },
      [this, id](base::Bytes response) { End(id, std::move(response)); });
}

void PrivateResponses::End(std::uint64_t id, base::Result<base::Bytes> response) {
  Pending pending = std::move(pending_.extract(id).mapped());
  pending.done(std::move(response));
}

}  // namespace grapevine::services
