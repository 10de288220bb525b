// A channel of a test network with one orderer, and what its members send.
#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "common/common.pb.h"
#include "orderer/ab.pb.h"
#include "ordering/signing.h"
#include "testnet/block_maker.h"
#include "testnet/network.h"

namespace grapevine::ordering {

class TestChannel {
 public:
  explicit TestChannel(std::string name = "mychannel") : blocks(network(), OptionsOf(name)), name_(std::move(name)) {}

  static const testnet::Network& network() {
    static const testnet::Network made{{.peers = 1}};
    return made;
  }
  static const testnet::Member& orderer() { return network().orderer_organization().nodes.front(); }
  static const testnet::Member& user() { return network().organizations().front().users.back(); }
  static base::WallTime now() { return network().config().not_before + std::chrono::hours(24); }

  static SigningIdentity IdentityOf(const testnet::Member& member) {
    return {.serialized = member.SerializedIdentity(),
            .sign = [key = member.key](base::ByteView message) { return base::Bytes(key.Sign(message)); }};
  }

  // Returns another transaction at each call.
  std::string Transaction(std::size_t bytes = 10) {
    return Envelope(::common::ENDORSER_TRANSACTION, std::string(bytes, 'x'), now(), user());
  }
  std::string TransactionOf(const testnet::Member& sender) {
    return Envelope(::common::ENDORSER_TRANSACTION, "x", now(), sender);
  }
  // Returns a request for all blocks from `first` on.
  std::string Seek(std::uint64_t first, base::WallTime time = now(), const testnet::Member& reader = user()) {
    ::orderer::SeekInfo seek;
    seek.mutable_start()->mutable_specified()->set_number(first);
    seek.mutable_stop()->mutable_specified()->set_number(~std::uint64_t{0});
    return Envelope(::common::DELIVER_SEEK_INFO, seek.SerializeAsString(), time, reader);
  }
  // Returns an update that follows the previous one and lets blocks hold so many messages.
  std::string BatchSizeUpdate(std::uint32_t messages) {
    blocks.NextConfig({{.group = {"Orderer"}, .key = "BatchSize", .value = testnet::BatchSizeValue(messages)}});
    return blocks.last_update();
  }
  // Returns an update that follows the previous one and replaces the MSP of the user's organisation.
  std::string MspUpdate(const std::string& value) {
    blocks.NextConfig({{.group = {"Application", user().msp_id}, .key = "MSP", .value = value}});
    return blocks.last_update();
  }

  testnet::BlockMaker blocks;

 private:
  static testnet::ChannelOptions OptionsOf(const std::string& name) {
    testnet::ChannelOptions options = testnet::LoopbackChannel(network(), 17050);
    options.name = name;
    return options;
  }
  std::string Envelope(int type, std::string data, base::WallTime time, const testnet::Member& sender) {
    return testnet::MakeEnvelope(testnet::MakeChannelHeader(type, name_, time),
                                 testnet::MakeSignatureHeader(network(), sender, std::to_string(++made_)),
                                 std::move(data), &sender);
  }

  std::string name_;
  std::size_t made_ = 0;
};

}  // namespace grapevine::ordering
