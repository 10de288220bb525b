#include "node/blocks/block_fetch.h"

#include <algorithm>
#include <utility>

#include "statetransfer/nonces.h"

namespace grapevine::node {

namespace {

// A source is given up when nothing has arrived for the first time, or the answer has taken the second.
constexpr base::Duration kFetchIdleTimeout = std::chrono::seconds(5);
constexpr base::Duration kFetchTimeout = std::chrono::minutes(10);
// An orderer's stream is closed once so much is held.
constexpr std::size_t kMaxFetchedBytes = 8UL << 20;

}  // namespace

BlockFetch::BlockFetch(const delivery::OrdererStreamContext& context, channel::GossipService& gossip,
                       RepairSource source, std::uint64_t first, std::uint64_t end, Done done)
    : context_(context),
      gossip_(gossip),
      source_(std::move(source)),
      first_(first),
      end_(end),
      began_(context.environment.executor.Now()),
      done_(std::move(done)) {
  Wait();
  if (const auto* orderer = std::get_if<delivery::OrdererAddress>(&source_)) {
    OrdererStreamUser& user = *this;
    stream_.emplace(context_, *orderer, delivery::OrdererStreamOptions{.start = first}, user).Read();
  } else {
    Ask(std::get<spreading::Peer>(source_));
  }
}

void BlockFetch::Ask(const spreading::Peer& peer) {
  // This kind of nonce asks for no private data, and state transfer ignores the answer.
  const std::uint64_t nonce = statetransfer::ComparisonNonce(context_.environment.random);
  answers_ = gossip_.dispatcher().Register<wire::StateResponse>(
      context_.channel, [this, nonce, &peer](const comm::ReceivedMessagePtr& message) {
        if (message->message().nonce != nonce || message->connection().pki_id != peer.pki_id) return;
        for (const wire::BlockPayload& payload : message->message().As<wire::StateResponse>()->payloads) {
          if (payload.number >= first_ && payload.number < end_) blocks_.emplace(payload.number, payload.block);
        }
        Finish();
      });
  const wire::StateRequest request{.start = first_, .end = std::min(end_, first_ + kMaxPeerBlocks) - 1};
  gossip_.Send(wire::NewMessage(request, context_.channel, nonce), {peer.remote()});
}

void BlockFetch::OnBlock(std::uint64_t number, msp::Block block) {
  blocks_.emplace(number, block.bytes());
  held_bytes_ += block.size();
  if (number + 1 >= end_ || held_bytes_ >= kMaxFetchedBytes) return Finish();
  stream_->Read();
}

void BlockFetch::Wait() {
  timer_ = context_.environment.executor.After(kFetchIdleTimeout, [this] {
    if (context_.environment.executor.Now() - began_ < kFetchTimeout && IsArriving()) return Wait();
    Finish();
  });
}

bool BlockFetch::IsArriving() {
  if (const auto* peer = std::get_if<spreading::Peer>(&source_)) {
    return std::ranges::any_of(gossip_.comm().ArrivalsFrom(peer->pki_id), [](const comm::Arrival& arrival) {
      return arrival.cargo == comm::Cargo::kStateResponse;
    });
  }
  if (!stream_->open()) return context_.environment.executor.Now() - began_ <= context_.conn_timeout;
  const std::uint64_t before = std::exchange(received_bytes_, stream_->progress().received);
  return received_bytes_ > before;
}

void BlockFetch::Finish() {
  stream_.reset();
  timer_ = context_.environment.executor.After({}, [this] { std::exchange(done_, nullptr)(std::move(blocks_)); });
}

}  // namespace grapevine::node
