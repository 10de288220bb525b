#include "privatedata/sharing/push_receiver.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace grapevine::privatedata {

using base::ErrorCode;
using base::Result;
using comm::ReceivedMessagePtr;

namespace {

constexpr std::size_t kMaxDefined = 10'000;  // beyond it all are looked up again

const wire::PrivateDataMessage& ContentOf(const comm::ReceivedMessage& push) {
  return *push.message().As<wire::PrivateDataMessage>();
}

std::size_t NameBytes(const wire::PrivateDataMessage& push) {
  return push.tx_id.size() + push.chaincode.size() + push.collection.size();
}

std::size_t PushBytes(const wire::PrivateDataMessage& push) {
  return NameBytes(push) + push.rwset.size() + push.collection_configs.size();
}

void CountRefusedPush(base::Metrics& metrics, const char* reason) {
  metrics
      .GetCounter("gossip_privdata_refused", "Pushes of private data that were answered with a refusal",
                  {{"reason", reason}})
      .Add();
}

}  // namespace

PushReceiver::PushReceiver(base::Environment environment, channel::GossipService& gossip, msp::MessageCrypto& crypto,
                           const ledger::Ledger& ledger, privatestore::SetWriter& writer,
                           FindUndefinedCollection is_undefined, std::string channel,
                           const privatestore::PrivateDataConfig& config, privatestore::PrivateDataLimits limits)
    : environment_(std::move(environment)),
      gossip_(gossip),
      crypto_(crypto),
      ledger_(ledger),
      writer_(writer),
      is_undefined_(std::move(is_undefined)),
      channel_(std::move(channel)),
      config_(config),
      limits_(limits),
      stored_(environment_.metrics.GetCounter("gossip_privdata_stored",
                                              "Pushes of private data that were made durable and acknowledged",
                                              {{"channel", channel_}})),
      log_limit_(environment_.executor, 1, std::chrono::seconds(10)),
      disk_log_limit_(environment_.executor, 1, std::chrono::seconds(10)) {
  pushes_ = gossip_.dispatcher().Register<wire::PrivateDataMessage>(
      channel_, [this](const ReceivedMessagePtr& push) { Received(push); });
}

void PushReceiver::Refuse(const comm::ReceivedMessage& push, const char* reason, const std::string& error) {
  CountRefusedPush(environment_.metrics, reason);
  if (log_limit_.Allow()) {
    environment_.log.Warn("channel {}: private data from {} refused: {}", channel_, push.connection().pki_id.Short(),
                          error);
  }
  push.Ack(error);
}

void PushReceiver::Received(const ReceivedMessagePtr& push) {
  const wire::PrivateDataMessage& content = ContentOf(*push);
  const auto too_large = [&](const char* what, std::size_t bytes, std::size_t bound) {
    Refuse(*push, "too_large", fmt::format("{} of {} bytes; {} are kept at most", what, bytes, bound));
  };
  if (PushBytes(content) > limits_.max_set_bytes) {
    return too_large("private data", PushBytes(content), limits_.max_set_bytes);
  }
  if (NameBytes(content) > limits_.max_name_bytes) {
    return too_large("transaction id, chaincode and collection", NameBytes(content), limits_.max_name_bytes);
  }
  if (content.collection_configs.size() > limits_.max_config_bytes) {
    return too_large("collection configuration", content.collection_configs.size(), limits_.max_config_bytes);
  }
  if (content.tx_id.empty()) return Refuse(*push, "malformed", "private data without a transaction id");
  crypto_
      .VerifyByChannel(channel_, push->connection().identity, push->connection().evidence_signature,
                       push->connection().evidence_payload,
                       lifetime_.Guard([this, push](const Result<void>& verdict) { Checked(push, verdict); }))
      .Detach();
}

void PushReceiver::Checked(const ReceivedMessagePtr& push, const Result<void>& verdict) {
  if (verdict) return CheckCollection(push);
  const bool busy = verdict.error().code == ErrorCode::kExhausted;
  Refuse(*push, busy ? "busy" : "not_reader",
         fmt::format("private data for channel {} not taken: {}", channel_, verdict.error().message));
}

// Only a peer that is ahead of this one may name a collection that it does not know.
void PushReceiver::CheckCollection(const ReceivedMessagePtr& push) {
  const wire::PrivateDataMessage& content = ContentOf(*push);
  std::pair name(content.chaincode, content.collection);
  if (!is_undefined_ || defined_.contains(name)) return Store(push);
  auto look_up = is_undefined_(content.chaincode, content.collection, content.simulation_height,
                               lifetime_.Guard([this, push, name](bool undefined) {
                                 if (undefined) {
                                   return Refuse(*push, "unknown_collection",
                                                 fmt::format("channel {} has no collection '{}' of chaincode '{}'",
                                                             channel_, name.second, name.first));
                                 }
                                 if (defined_.size() >= kMaxDefined) defined_.clear();
                                 defined_.insert(name);
                                 Store(push);
                               }));
  if (!look_up) return Store(push);
  look_up->Detach();
}

void PushReceiver::Store(const ReceivedMessagePtr& push) {
  const wire::PrivateDataMessage& content = ContentOf(*push);
  if (!writer_.HasRoom(push->connection().pki_id, PushBytes(content))) {
    return Refuse(*push, "busy", "too much private data waits for the disk");
  }
  writer_.Store({.name = {content.tx_id, content.chaincode, content.collection},
                 .rwset = content.rwset,
                 .collection_configs = content.collection_configs,
                 .height = HeightOf(content),
                 .sender = push->connection().pki_id},
                lifetime_.Guard([this, push](const Result<void>& stored) { Answer(*push, stored); }));
}

// What the disk says names paths: that is for the own log only.
void PushReceiver::Answer(const comm::ReceivedMessage& push, const Result<void>& stored) {
  if (stored) {
    stored_.Add();
    return push.Ack({});
  }
  const ErrorCode code = stored.error().code;
  if (code == ErrorCode::kInvalid) return Refuse(push, "malformed", stored.error().message);
  if (code == ErrorCode::kExhausted) return Refuse(push, "full", stored.error().message);
  if (disk_log_limit_.Allow()) {
    environment_.log.Error("channel {}: private data cannot be stored: {}", channel_, stored.error().message);
  }
  Refuse(push, "disk", "the peer's disk does not take private data now; its log says why");
}

// A node that catches up must not count the age of new data from its own old height, and nobody can have data kept for
// ever by claiming a height that the channel does not have.
std::uint64_t PushReceiver::HeightOf(const wire::PrivateDataMessage& push) const {
  std::uint64_t highest = ledger_.height() + config_.transient_store_blocks;
  if (push.simulation_height > highest) {
    for (const channel::ChannelMember& member : gossip_.PeersOfChannel(channel_)) {
      highest = std::max(highest, member.properties.ledger_height);
    }
  }
  return std::clamp(push.simulation_height, ledger_.height(), highest);
}

base::Handle RefuseStrayPushes(base::Metrics& metrics, channel::GossipService& gossip) {
  return gossip.dispatcher().Register<wire::PrivateDataMessage>({}, [&metrics](const ReceivedMessagePtr& push) {
    CountRefusedPush(metrics, "channel_not_joined");
    push->Ack(fmt::format("no private data of channel '{}' is kept here: the channel is not joined",
                          push->message().channel));
  });
}

}  // namespace grapevine::privatedata
