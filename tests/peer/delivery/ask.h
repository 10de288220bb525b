// What clients ask a Deliver service for.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/executor.h"
#include "common/common.pb.h"
#include "crypto/hash.h"
#include "orderer/ab.pb.h"

namespace grapevine::delivery {

// What a client asks for; every part of it can be wrong.
struct Ask {
  orderer::SeekPosition start;
  orderer::SeekPosition stop;
  orderer::SeekInfo::SeekBehavior behavior = orderer::SeekInfo::BLOCK_UNTIL_READY;
  bool headers_only = false;
  std::string channel = "mychannel";
  base::Duration clock_offset{};
  std::optional<std::string> tls_cert_hash{};  // none: the right one
  bool has_start = true;
  bool has_stop = true;
};

inline orderer::SeekPosition Specified(std::uint64_t number) {
  orderer::SeekPosition position;
  position.mutable_specified()->set_number(number);
  return position;
}
inline orderer::SeekPosition Oldest() {
  orderer::SeekPosition position;
  position.mutable_oldest();
  return position;
}
inline orderer::SeekPosition Newest() {
  orderer::SeekPosition position;
  position.mutable_newest();
  return position;
}
inline orderer::SeekPosition NextCommit() {
  orderer::SeekPosition position;
  position.mutable_next_commit();
  return position;
}
inline Ask From(orderer::SeekPosition start, orderer::SeekPosition stop) {
  return {.start = std::move(start), .stop = std::move(stop)};
}

// The payload that `identity` has to sign. `tls_certificate` is the one that the client shows.
inline common::Payload SeekPayload(const Ask& ask, const base::Bytes& identity, base::WallTime time,
                                   const base::Bytes& tls_certificate) {
  common::ChannelHeader channel;
  channel.set_type(common::DELIVER_SEEK_INFO);
  const auto stated = (time + ask.clock_offset).time_since_epoch().count();
  channel.mutable_timestamp()->set_seconds(stated / 1'000'000'000);
  channel.mutable_timestamp()->set_nanos(static_cast<std::int32_t>(stated % 1'000'000'000));
  channel.set_channel_id(ask.channel);
  channel.set_tls_cert_hash(ask.tls_cert_hash.value_or(crypto::Sha256(tls_certificate).ToString()));
  common::SignatureHeader signature;
  signature.set_creator(identity.ToString());
  signature.set_nonce("nonce");
  orderer::SeekInfo seek;
  if (ask.has_start) *seek.mutable_start() = ask.start;
  if (ask.has_stop) *seek.mutable_stop() = ask.stop;
  seek.set_behavior(ask.behavior);
  if (ask.headers_only) seek.set_content_type(orderer::SeekInfo::HEADER_WITH_SIG_BYTES);
  common::Payload payload;
  payload.mutable_header()->set_channel_header(channel.SerializeAsString());
  payload.mutable_header()->set_signature_header(signature.SerializeAsString());
  payload.set_data(seek.SerializeAsString());
  return payload;
}

}  // namespace grapevine::delivery
