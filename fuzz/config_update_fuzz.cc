// Any bytes as a common.ConfigUpdate that all administrators have signed, so that no signature keeps the input from
// the rules behind it. An orderer that accepts it must be able to start from the block that it makes.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <vector>

#include "ordering/join_block.h"
#include "ordering/reconfiguration.h"
#include "ordering_channel.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace grapevine;
  static const fuzz::OrderingChannel channel;
  const testnet::Network& network = channel.network;
  const testnet::Member& sender = network.organizations().front().admin();
  common::ConfigUpdateEnvelope update;
  update.set_config_update(data, size);
  for (const testnet::Member* admin : {&sender, &network.orderer_organization().admin()}) {
    common::ConfigSignature& signature = *update.add_signatures();
    signature.set_signature_header(testnet::MakeSignatureHeader(network, *admin, "update").SerializeAsString());
    signature.set_signature(admin->key.Sign(signature.signature_header() + update.config_update()));
  }
  const std::string envelope =
      testnet::MakeEnvelope(testnet::MakeChannelHeader(common::CONFIG_UPDATE, "mychannel", channel.now),
                            testnet::MakeSignatureHeader(network, sender, "send"), update.SerializeAsString(), &sender);
  const auto next = ordering::Reconfigure(*channel.rules, ordering::ParseMessage(envelope).value(), channel.now,
                                          channel.orderer, "nonce");
  if (!next) return 0;
  const auto block = ordering::MakeBlock({.number = 1, .previous_hash = "hash", .last_config = 1},
                                         std::vector{next->transaction.view()}, channel.orderer, "nonce");
  const auto rules = ordering::ReadJoinBlock(block.value());
  if (!rules || !ordering::CheckMayOrder(**rules, channel.orderer, {})) std::abort();
  return 0;
}
