#include "ordering/signing.h"

#include <chrono>
#include <cstddef>

#include "common/common.pb.h"
#include "ledger/block.h"

namespace grapevine::ordering {

namespace {

constexpr std::size_t kNonceBytes = 24;

std::string SignatureHeaderOf(const SigningIdentity& orderer, base::ByteView nonce) {
  ::common::SignatureHeader header;
  header.set_creator(orderer.serialized.ToString());
  header.set_nonce(std::string(nonce));
  return header.SerializeAsString();
}

}  // namespace

std::string MakeNonce(base::Random& random) {
  std::string nonce(kNonceBytes, '\0');
  for (char& byte : nonce) byte = static_cast<char>(random.Next());
  return nonce;
}

base::Result<base::Bytes> MakeBlock(const BlockPosition& position, std::span<const base::ByteView> envelopes,
                                    const SigningIdentity& orderer, base::ByteView nonce) {
  msp::BlockView block;
  block.has_header = true;
  block.transactions.assign(envelopes.begin(), envelopes.end());
  const crypto::Digest data_hash = block.DataHash();
  block.header = {.number = position.number, .previous_hash = position.previous_hash, .data_hash = data_hash.view()};

  ::common::OrdererBlockMetadata value;
  value.mutable_last_config()->set_index(position.last_config);
  ::common::Metadata signatures;
  signatures.set_value(value.SerializeAsString());
  ::common::MetadataSignature& own = *signatures.add_signatures();
  own.set_signature_header(SignatureHeaderOf(orderer, nonce));
  const auto signature = orderer.sign(signatures.value() + own.signature_header() + block.header.Encode());
  if (!signature) return base::Wrap(signature.error(), "cannot sign block {}", position.number);
  own.set_signature(signature->ToString());

  ::common::Metadata last_config;
  last_config.set_value(value.last_config().SerializeAsString());
  const std::string signatures_item = signatures.SerializeAsString();
  const std::string last_config_item = last_config.SerializeAsString();
  block.metadata = {signatures_item, last_config_item, {}, {}, {}};
  return base::Bytes(ledger::SerializeBlock(block));
}

base::Result<std::string> MakeConfigTransaction(const std::string& channel, base::ByteView config_envelope,
                                                base::WallTime now, const SigningIdentity& orderer,
                                                base::ByteView nonce) {
  ::common::ChannelHeader header;
  header.set_type(::common::CONFIG);
  header.set_channel_id(channel);
  header.mutable_timestamp()->set_seconds(std::chrono::floor<std::chrono::seconds>(now).time_since_epoch().count());
  ::common::Payload payload;
  payload.mutable_header()->set_channel_header(header.SerializeAsString());
  payload.mutable_header()->set_signature_header(SignatureHeaderOf(orderer, nonce));
  payload.set_data(std::string(config_envelope));

  ::common::Envelope envelope;
  envelope.set_payload(payload.SerializeAsString());
  const auto signature = orderer.sign(envelope.payload());
  if (!signature) return base::Wrap(signature.error(), "cannot sign the configuration");
  envelope.set_signature(signature->ToString());
  return envelope.SerializeAsString();
}

}  // namespace grapevine::ordering
