// An envelope that a client broadcasts, and the answer that it gets (docs/protocol/ordering.md#broadcast).
//
// The functions are pure and may run on any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "delivery/seek_request.h"

namespace grapevine::ordering {

// Broadcast and Deliver answer with the same codes, those of common.Status.
using Status = delivery::DeliverStatus;

// An orderer.BroadcastResponse. Refusals use Fabric's words where Fabric has some, because tools show and match them.
struct Answer {
  Status status = Status::kSuccess;
  std::string info = {};

  bool ok() const { return status == Status::kSuccess; }
  friend bool operator==(const Answer&, const Answer&) = default;
};

template <typename T>
using Checked = std::expected<T, Answer>;

inline std::unexpected<Answer> Refuse(Status status, std::string info) {
  return std::unexpected(Answer{.status = status, .info = std::move(info)});
}

// A common.Envelope, taken apart. Nothing in it has been verified.
struct Message {
  base::Bytes envelope;  // encoded anew, since peers refuse a block that holds any other encoding
  base::Bytes payload;
  base::Bytes signature;
  base::Bytes creator;    // a serialised msp.SerializedIdentity; empty if the signature header is unreadable
  std::int32_t type = 0;  // a common.HeaderType
  std::string channel;

  // This is the size that BatchSize limits.
  std::size_t size() const { return payload.size() + signature.size(); }
  bool is_config_update() const;
};

// Refuses with BAD_REQUEST if the envelope does not say which channel it is for.
Checked<Message> ParseMessage(base::ByteView envelope);

// Returns the serialised orderer.BroadcastResponse.
base::Bytes EncodeAnswer(const Answer& answer);

}  // namespace grapevine::ordering
