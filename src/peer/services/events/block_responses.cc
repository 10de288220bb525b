#include "services/events/block_responses.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <string>
#include <utility>

#include "delivery/run_source.h"
#include "delivery/seek_request.h"
#include "ledger/ordered_block.h"
#include "peer/events.pb.h"
#include "services/events/filtered_block.h"
#include "wire/field_writer.h"

namespace grapevine::services {

namespace {

base::Result<base::Bytes> EncodeResponse(const std::string& channel, ledger::BlockView& block, ResponseForm form) {
  if (form == ResponseForm::kFilteredBlock) {
    GRAPEVINE_ASSIGN(auto&& filtered, FilterParsedBlock(channel, block));
    protos::DeliverResponse response;
    *response.mutable_filtered_block() = std::move(filtered);
    return base::Bytes(response.SerializeAsString());
  }
  if (form == ResponseForm::kOrderedBlock || form == ResponseForm::kOrderedHeader) ledger::MakeOrdered(block);
  if (form == ResponseForm::kHeader || form == ResponseForm::kOrderedHeader) {
    return delivery::BlockResponse(delivery::WithoutData(base::Bytes(ledger::SerializeBlock(block))));
  }
  constexpr std::uint32_t kBlockField = protos::DeliverResponse::kBlockFieldNumber;
  const std::size_t size = ledger::SerializedSize(block);
  wire::FieldWriter writer;
  writer.Reserve(wire::ElementSize(kBlockField, size));
  std::string response = writer.Header(kBlockField, size).Take();
  ledger::AppendSerialized(response, block);
  return base::Bytes(std::move(response));
}

std::size_t BytesOfResponses(const BlockResponses::Run& run) {
  std::size_t bytes = 0;
  for (const base::Bytes& response : run) bytes += response.size();
  return bytes;
}

}  // namespace

base::Handle BlockResponses::ReadRun(const std::string& channel, const VisitRun& blocks,
                                     const delivery::WantedRun& wanted, ResponseForm form, Done<Run> done) {
  const Key key{.channel = channel, .form = form, .first = wanted.first};
  if (Run kept = FindKept(key, wanted.last); !kept.empty()) {
    return environment_.executor.After(
        {}, [kept = std::move(kept), done = std::move(done)]() mutable { done(std::move(kept)); });
  }
  std::shared_ptr<Pending>& pending = pending_[key];
  if (pending == nullptr) {
    std::uint64_t last = wanted.last;
    // The run ends where a kept one begins, so that clients keep sharing that.
    if (const auto next = kept_.upper_bound(key);
        next != kept_.end() && next->first.channel == channel && next->first.form == form) {
      last = std::min(last, next->first.first - 1);
    }
    pending = std::make_shared<Pending>();
    pending->work = EncodeEachBlock<base::Bytes>(
        blocks, wanted.first, last,
        [channel, form](ledger::BlockView& block) { return EncodeResponse(channel, block, form); },
        [this, key](const base::Result<Run>& run) { Complete(key, run); });
  }
  // A replay that nobody shares reuses its memory, because filling new pages costs more than reading the blocks.
  if (!wanted.is_only_reader || wanted.first == wanted.last) pending->is_kept = true;
  const std::uint64_t id = pending->next_id++;
  pending->waiting.emplace(id, std::move(done));
  return base::Handle([weak = std::weak_ptr(pending), id] {
    if (const auto waited = weak.lock()) waited->waiting.erase(id);
  });
}

// Returns the rest of the kept run that has the key's block, up to `last`.
BlockResponses::Run BlockResponses::FindKept(const Key& key, std::uint64_t last) const {
  const auto next = kept_.upper_bound(key);
  if (next == kept_.begin()) return {};
  const auto& [found, run] = *std::prev(next);
  if (found.channel != key.channel || found.form != key.form || key.first - found.first >= run.size()) return {};
  const auto rest = std::span(run).subspan(key.first - found.first);
  const auto part = rest.first(std::min<std::uint64_t>(rest.size() - 1, last - key.first) + 1);
  return {part.begin(), part.end()};
}

void BlockResponses::Complete(const Key& key, const base::Result<Run>& run) {
  const std::shared_ptr<Pending> pending = std::move(pending_.extract(key).mapped());
  if (run && pending->is_kept) Keep(key, *run);
  // A callback may cancel other waiters.
  while (!pending->waiting.empty()) {
    const auto first = pending->waiting.extract(pending->waiting.begin());
    first.mapped()(run);
  }
}

void BlockResponses::Keep(const Key& key, const Run& run) {
  const std::size_t bytes = BytesOfResponses(run);
  if (bytes > max_kept_bytes_) return;
  kept_.emplace(key, run);
  kept_order_.push_back(key);
  for (kept_bytes_ += bytes; kept_bytes_ > max_kept_bytes_; kept_order_.pop_front()) {
    kept_bytes_ -= BytesOfResponses(kept_.extract(kept_order_.front()).mapped());
  }
}

void BlockResponses::Forget(const std::string& channel) {
  std::erase_if(pending_, [&](const auto& entry) { return entry.first.channel == channel; });
  std::erase_if(kept_order_, [&](const Key& key) { return key.channel == channel; });
  std::erase_if(kept_, [&](const auto& entry) {
    if (entry.first.channel != channel) return false;
    kept_bytes_ -= BytesOfResponses(entry.second);
    return true;
  });
}

}  // namespace grapevine::services
