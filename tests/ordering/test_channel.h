// A channel of a test network with one orderer, and what its members send.
#pragma once

#include <cstddef>
#include <string>

#include "common/common.pb.h"
#include "orderer/ab.pb.h"
#include "ordering/signing.h"
#include "testnet/block_maker.h"
#include "testnet/network.h"

namespace grapevine::ordering {

class TestChannel {
 public:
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
    return Envelope(::common::ENDORSER_TRANSACTION, std::string(bytes, 'x'), now());
  }
  // Returns a request for all blocks from `first` on.
  std::string Seek(std::uint64_t first, base::WallTime time = now()) {
    ::orderer::SeekInfo seek;
    seek.mutable_start()->mutable_specified()->set_number(first);
    seek.mutable_stop()->mutable_specified()->set_number(~std::uint64_t{0});
    return Envelope(::common::DELIVER_SEEK_INFO, seek.SerializeAsString(), time);
  }
  // Returns an update that follows the previous one and lets blocks hold so many messages.
  std::string BatchSizeUpdate(std::uint32_t messages) {
    blocks.NextConfig({{.group = {"Orderer"}, .key = "BatchSize", .value = testnet::BatchSizeValue(messages)}});
    return blocks.last_update();
  }

  testnet::BlockMaker blocks{network(), testnet::LoopbackChannel(network(), 17050)};

 private:
  std::string Envelope(int type, std::string data, base::WallTime time) {
    return testnet::MakeEnvelope(testnet::MakeChannelHeader(type, "mychannel", time),
                                 testnet::MakeSignatureHeader(network(), user(), std::to_string(++made_)),
                                 std::move(data), &user());
  }

  std::size_t made_ = 0;
};

}  // namespace grapevine::ordering
