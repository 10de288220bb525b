// A node that stands for an orderer, real orderers behind it, and a peer that asks it, on virtual time.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "orderer/ab.pb.h"
#include "services/listener.h"
#include "services/relay/orderer_blocks.h"
#include "services/relay/orderer_broadcast.h"
#include "services/validated_chain.h"
#include "simulation/orderer_dialer.h"
#include "simulation/world.h"
#include "testnet/block_maker.h"

namespace grapevine::services {

inline constexpr char kOrderedBlocks[] = "/orderer.AtomicBroadcast/Deliver";
inline constexpr char kBroadcast[] = "/orderer.AtomicBroadcast/Broadcast";

// The blocks of a chain, with codes and commit hashes that nobody must get.
class GivenLedger final : public OrderedChannel {
 public:
  explicit GivenLedger(ValidatedChain& chain) : chain_(chain) {
    growth_ = chain_.OnGrowth([this] { Tell(); });
  }

  OrderingService service;

  void Supply(bool supplied) {
    is_supplied_ = supplied;
    Tell();
  }

  std::uint64_t height() const override { return chain_.height(); }
  base::Handle OnGrowth(std::function<void()> grown) override {
    const std::uint64_t id = next_id_++;
    listeners_[id] = std::move(grown);
    return base::Handle([this, id] { listeners_.erase(id); });
  }
  base::Handle ReadBlock(std::uint64_t number, Done<base::Bytes> done) override {
    return chain_.ReadBlock(number, std::move(done));
  }
  msp::ChannelConfigPtr config() const override { return chain_.config(); }
  bool is_supplied() const override { return is_supplied_; }
  const OrderingService& ordering_service() const override { return service; }

 private:
  void Tell() {
    const auto told = listeners_;
    for (const auto& [id, listener] : told) {
      if (listeners_.contains(id)) listener();
    }
  }

  ValidatedChain& chain_;
  bool is_supplied_ = true;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, std::function<void()>> listeners_;
  base::Handle growth_;
};

// Answers every envelope in the same way.
class GivenOrderer {
 public:
  explicit GivenOrderer(simulation::Host& host) : host_(host) {
    serving_ = host.server().ServeStream(kBroadcast, [this](std::unique_ptr<base::Stream> stream) {
      if (refusal || open_ >= places) {
        ++refusals;
        return stream->Finish(refusal.value_or(Full()));
      }
      streams_.push_back(std::make_unique<Client>(*this, std::move(stream)));
    });
  }

  common::Status status = common::SUCCESS;
  std::string info;
  bool is_silent = false;
  base::Duration delay{};  // of its answers
  std::vector<std::string> envelopes;
  std::optional<base::Status> refusal;  // Every new stream ends with it, unread.
  std::size_t places = SIZE_MAX;        // Further streams are refused while so many have no answer.
  std::size_t refusals = 0;
  std::size_t most_open = 0;    // streams without an answer, at one time
  std::size_t most_unread = 0;  // streams whose envelope had not arrived, at one time

  static base::Status Full() { return {base::StatusCode::kResourceExhausted, "too many broadcast streams", ""}; }
  simulation::Host& host() const { return host_; }
  delivery::OrdererAddress address() const { return {.endpoint = host_.endpoint(), .tls_authorities = {}}; }

 private:
  struct Client final : base::StreamHandler {
    Client(GivenOrderer& given, std::unique_ptr<base::Stream> accepted) : owner(given), stream(std::move(accepted)) {
      stream->SetHandler(*this);
      stream->Read(1);
      owner.most_open = std::max(owner.most_open, ++owner.open_);
      owner.most_unread = std::max(owner.most_unread, ++owner.unread_);
    }
    void OnMessage(base::Bytes message) override {
      if (std::exchange(is_unread, false)) --owner.unread_;
      owner.envelopes.push_back(message.ToString());
      if (owner.is_silent) return;
      if (owner.delay == base::Duration()) return Answer();
      answer = owner.host_.executor().After(owner.delay, [this] {
        Answer();
        stream->Finish({});
      });
    }
    void Answer() {
      if (std::exchange(is_open, false)) --owner.open_;
      orderer::BroadcastResponse response;
      response.set_status(owner.status);
      response.set_info(owner.info);
      stream->Send(base::Bytes(response.SerializeAsString()));
      if (owner.status != common::SUCCESS) return stream->Finish({});
      stream->Read(1);
    }
    void OnSent(std::size_t) override {}
    void OnHalfClose() override {
      if (!owner.is_silent && owner.delay == base::Duration()) stream->Finish({});
    }
    void OnEnd(const base::Status&) override {}

    GivenOrderer& owner;
    std::unique_ptr<base::Stream> stream;
    base::Handle answer;
    bool is_open = true;
    bool is_unread = true;
  };

  simulation::Host& host_;
  std::size_t open_ = 0;
  std::size_t unread_ = 0;
  std::vector<std::unique_ptr<Client>> streams_;
  base::Handle serving_;
};

// A gateway's stream. What it has received reads as "SUCCESS", "BAD_REQUEST: why", "end OK".
class Sender final : public base::StreamHandler {
 public:
  explicit Sender(std::unique_ptr<base::Stream> stream) : stream_(std::move(stream)) {
    stream_->SetHandler(*this);
    stream_->Read(100);
  }

  base::Stream& stream() { return *stream_; }
  const std::vector<std::string>& heard() const { return heard_; }

  void OnMessage(base::Bytes message) override {
    orderer::BroadcastResponse response;
    EXPECT_TRUE(response.ParseFromString(message.ToString()));
    heard_.push_back(common::Status_Name(response.status()) + (response.info().empty() ? "" : ": " + response.info()));
  }
  void OnSent(std::size_t) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status& status) override {
    heard_.push_back(std::string("end ") + base::ToString(status.code));
  }

 private:
  std::unique_ptr<base::Stream> stream_;
  std::vector<std::string> heard_;
};

// A transaction of nobody's chaincode, as a gateway sends it to an orderer.
inline std::string EnvelopeOf(const testnet::Member& signer, const std::string& channel) {
  common::ChannelHeader header;
  header.set_channel_id(channel);
  common::SignatureHeader creator;
  creator.set_creator(signer.SerializedIdentity().ToString());
  common::Payload payload;
  payload.mutable_header()->set_channel_header(header.SerializeAsString());
  payload.mutable_header()->set_signature_header(creator.SerializeAsString());
  return SignedRequest(payload, signer).ToString();
}

struct RelayWorld {
  using Heard = std::vector<std::string>;

  explicit RelayWorld(std::size_t orderer_count = 3) {
    chain.Add(Validated(blocks.genesis()));
    for (int i = 0; i < 3; ++i) AddBlock();
    for (std::size_t i = 0; i < orderer_count; ++i) {
      orderer_hosts.push_back(&world.AddHost("orderer" + std::to_string(i)));
      orderers.push_back(std::make_unique<GivenOrderer>(*orderer_hosts.back()));
      ledger.service.orderers.push_back(orderers.back()->address());
    }
    deliver = std::make_unique<OrdererBlocks>(node.environment(), node.server(), channels);
    broadcast = std::make_unique<OrdererBroadcast>(node.environment(), node.server(), dialer, channels);
    connection = Dial(peer_host);
  }

  std::unique_ptr<base::Connection> Dial(simulation::Host& from) {
    std::unique_ptr<base::Connection> made;
    const base::Handle dial = from.transport().Dial(
        node.endpoint(), std::chrono::seconds(3),
        [&](base::Result<std::unique_ptr<base::Connection>> result) { made = std::move(*result); });
    EXPECT_TRUE(world.scheduler().RunUntil([&] { return made != nullptr; }, std::chrono::seconds(3)));
    return made;
  }

  void AddBlock() { chain.Add(Validated(blocks.Next())); }
  void Run(base::Duration duration = std::chrono::seconds(5)) { world.scheduler().RunFor(duration); }

  std::unique_ptr<Listener> Listen(const delivery::Ask& ask, const testnet::Member& signer) {
    auto listener = std::make_unique<Listener>(connection->Open(kOrderedBlocks, {}));
    listener->stream().Send(
        SignedRequest(delivery::SeekPayload(ask, signer.SerializedIdentity(), node.executor().WallNow(),
                                            connection->peer().local_certificate),
                      signer));
    return listener;
  }
  std::unique_ptr<Listener> Listen(const delivery::Ask& ask) { return Listen(ask, peer); }

  static std::string Envelope(const testnet::Member& signer, const std::string& channel = "mychannel") {
    return EnvelopeOf(signer, channel);
  }
  std::unique_ptr<Sender> Send(const std::string& envelope, base::Connection* client = nullptr) {
    auto sender = std::make_unique<Sender>((client == nullptr ? *connection : *client).Open(kBroadcast, {}));
    sender->stream().Send(base::Bytes(envelope));
    return sender;
  }
  // What is heard until nothing more happens.
  Heard Answer(const std::string& envelope) {
    const auto sender = Send(envelope);
    Run(std::chrono::minutes(1));
    return sender->heard();
  }
  std::size_t Taken() const {
    std::size_t taken = 0;
    for (const auto& orderer : orderers) taken += orderer->envelopes.size();
    return taken;
  }

  const testnet::Network network{{}};
  testnet::BlockMaker blocks{network, testnet::LoopbackChannel(network, 17050)};
  const testnet::Member& peer = network.peer(0, 0);
  const testnet::Member& user = network.organizations()[0].users[1];
  simulation::World world{1};
  simulation::Host& node = world.AddHost("node");
  simulation::Host& peer_host = world.AddHost("peer");
  simulation::OrdererDialer dialer{node};
  ValidatedChain chain{node.environment()};
  GivenLedger ledger{chain};
  GivenDirectory<OrderedChannel> channels{"mychannel", ledger};
  std::vector<simulation::Host*> orderer_hosts;
  std::vector<std::unique_ptr<GivenOrderer>> orderers;
  std::unique_ptr<OrdererBlocks> deliver;
  std::unique_ptr<OrdererBroadcast> broadcast;
  std::unique_ptr<base::Connection> connection;
};

}  // namespace grapevine::services
