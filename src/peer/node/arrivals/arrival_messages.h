// What nodes ask one another about the ways of blocks: a unary call, of which Fabric's peers know nothing. Both
// messages are protocol buffers:
//
//   message Question {
//     bytes identity = 1;   // of the node that asks, serialised msp.SerializedIdentity
//     bytes signature = 2;  // its own, over SignedText of the TLS certificate with which it asks
//     uint64 next = 3;      // of an earlier answer on this connection; else 0
//   }
//   message Answer {
//     uint64 now = 1;       // nanoseconds on a clock of the node that answers
//     uint64 next = 2;
//     repeated Arrival arrivals = 3;
//   }
//   message Arrival {
//     string channel = 1;
//     uint64 number = 2;
//     uint64 way = 3;       // ArrivalWay
//     bytes peer = 4;       // PKI-ID
//     string orderer = 5;   // endpoint
//     uint64 time = 6;      // on the same clock as `now`
//   }
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "node/arrivals/arrival_log.h"

namespace grapevine::node {

// The limits of an answer; ArrivalLog keeps less.
inline constexpr std::size_t kMaxAnswerBytes = 4UL << 20;
inline constexpr std::size_t kMaxAnswerArrivals = 10'000;

struct ArrivalQuestion {
  base::Bytes identity;
  base::Bytes signature;
  std::uint64_t next = 0;
};

struct ArrivalAnswer {
  base::SteadyTime now;
  std::uint64_t next = 0;
  std::vector<BlockArrival> arrivals;
};

// Returns the text that a request signs. With TLS no other party can reuse the signature, because it also needs the
// certificate's key.
base::Bytes SignedText(const base::Bytes& certificate);

// Nothing: malformed, or too much.
base::Bytes Encode(const ArrivalQuestion& question);
std::optional<ArrivalQuestion> DecodeArrivalQuestion(const base::Bytes& message);
base::Bytes Encode(const ArrivalAnswer& answer);
std::optional<ArrivalAnswer> DecodeArrivalAnswer(const base::Bytes& message);

}  // namespace grapevine::node
