#include "services/events/block_responses.h"

#include <string>
#include <utility>

#include "delivery/seek_request.h"
#include "peer/events.pb.h"
#include "services/events/filtered_block.h"
#include "services/relay/ordered_block.h"

namespace grapevine::services {

namespace {

base::Result<base::Bytes> EncodeResponse(const std::string& channel, const base::Bytes& block, ResponseForm form) {
  if (form == ResponseForm::kBlock) return delivery::BlockResponse(block);
  if (form == ResponseForm::kHeader) return delivery::BlockResponse(delivery::WithoutData(block));
  if (form == ResponseForm::kOrderedBlock || form == ResponseForm::kOrderedHeader) {
    const auto ordered = AsOrdered(block);
    if (!ordered) return std::unexpected(ordered.error());
    return EncodeResponse(channel, *ordered,
                          form == ResponseForm::kOrderedBlock ? ResponseForm::kBlock : ResponseForm::kHeader);
  }
  auto filtered = FilterBlock(channel, block);
  if (!filtered) return std::unexpected(filtered.error());
  protos::DeliverResponse response;
  *response.mutable_filtered_block() = std::move(*filtered);
  return base::Bytes(response.SerializeAsString());
}

}  // namespace

base::Handle BlockResponses::Read(ChannelBlocks& channel, std::uint64_t number, ResponseForm form,
                                  Done<base::Bytes> done) {
  const Key key{.channel = &channel, .number = number, .form = form};
  if (const auto kept = kept_.find(key); kept != kept_.end()) {
    return environment_.executor.After(
        {}, [response = kept->second, done = std::move(done)]() mutable { done(std::move(response)); });
  }
  std::shared_ptr<Pending>& pending = pending_[key];
  if (pending == nullptr) {
    pending = std::make_shared<Pending>();
    pending->work = channel.ReadBlock(number, [this, key](base::Result<base::Bytes> block) {
      if (!block) return Complete(key, block);
      Encode(key, *block);
    });
  }
  const std::uint64_t id = pending->next_id++;
  pending->waiting.emplace(id, std::move(done));
  return base::Handle([weak = std::weak_ptr(pending), id] {
    if (const auto waited = weak.lock()) waited->waiting.erase(id);
  });
}

void BlockResponses::Encode(const Key& key, const base::Bytes& block) {
  pending_.at(key)->work = environment_.workers.Run(
      base::WorkKind::kBlock,
      [channel = key.channel->config()->channel_id(), block, form = key.form] {
        return EncodeResponse(channel, block, form);
      },
      [this, key](const base::Result<base::Bytes>& response) { Complete(key, response); });
}

void BlockResponses::Complete(const Key& key, const base::Result<base::Bytes>& response) {
  const std::shared_ptr<Pending> pending = std::move(pending_.extract(key).mapped());
  if (response) Keep(key, *response);
  // A callback may cancel other waiters.
  while (!pending->waiting.empty()) {
    const auto first = pending->waiting.extract(pending->waiting.begin());
    first.mapped()(response);
  }
}

void BlockResponses::Keep(const Key& key, const base::Bytes& response) {
  if (response.size() > max_kept_bytes_) return;
  kept_.emplace(key, response);
  kept_order_.push_back(key);
  for (kept_bytes_ += response.size(); kept_bytes_ > max_kept_bytes_; kept_order_.pop_front()) {
    kept_bytes_ -= kept_.extract(kept_order_.front()).mapped().size();
  }
}

void BlockResponses::Forget(const ChannelBlocks& channel) {
  std::erase_if(pending_, [&](const auto& entry) { return entry.first.channel == &channel; });
  std::erase_if(kept_order_, [&](const Key& key) { return key.channel == &channel; });
  std::erase_if(kept_, [&](const auto& entry) {
    if (entry.first.channel != &channel) return false;
    kept_bytes_ -= entry.second.size();
    return true;
  });
}

}  // namespace grapevine::services
