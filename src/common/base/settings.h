// The settings of core.yaml that several libraries read. Their defaults stand only here: config::Configuration and the
// libraries' options both take them from this file. All are plain values that may be copied to any thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <vector>

#include "base/executor.h"
#include "base/transport.h"

namespace grapevine::base {

inline constexpr Duration kDefaultConnectionTimeout = std::chrono::seconds(5);  // peer.connectiontimeout
inline constexpr std::uint64_t kDefaultMessageBytes = 100U << 20;         // peer.maxRecvMsgSize and peer.maxSendMsgSize
inline constexpr Duration kDefaultTimeWindow = std::chrono::minutes(15);  // peer.authentication.timewindow
inline constexpr Duration kDefaultEndorsementTimeout = std::chrono::seconds(30);  // peer.gateway.endorsementTimeout
inline constexpr Duration kDefaultBroadcastTimeout = std::chrono::seconds(30);    // peer.gateway.broadcastTimeout
inline constexpr Duration kDefaultGatewayDialTimeout = std::chrono::minutes(2);   // peer.gateway.dialTimeout
// This is the default of peer.gossip.election.leaderAliveThreshold.
inline constexpr Duration kDefaultLeaderAliveThreshold = std::chrono::seconds(10);
inline constexpr std::uint32_t kDefaultConcurrentStreams = 50'000;  // peer.maxConcurrentStreams

// Returns how many bytes of blocks, private data or identities one answer of gossip carries, given the lower of
// peer.maxRecvMsgSize and peer.maxSendMsgSize. The rest of the message is left for their names and framing. A raised
// limit gives no larger answers, because the asking peer may have the default.
constexpr std::uint64_t AnswerBytes(std::uint64_t message_bytes = kDefaultMessageBytes) {
  constexpr std::uint64_t kPercentOfMessage = 64;
  return std::min(message_bytes, kDefaultMessageBytes) * kPercentOfMessage / 100;
}

// The keys peer.limits.concurrency.* say how many calls and streams are served at a time. Zero allows any number.
struct ServiceLimits {
  std::uint64_t endorser = 2500;
  std::uint64_t deliver = 2500;
  std::uint64_t gateway = 500;
  // This limits chaincode event streams. The reader raises it to gatewayService, and makes it 0 if that is 0.
  std::uint64_t gateway_streams = 2500;

  friend bool operator==(const ServiceLimits&, const ServiceLimits&) = default;
};

// The keys peer.keepalive.* time the HTTP/2 pings of the peer as a client, as a server, and as a client of orderers.
struct KeepaliveConfig {
  Duration client_interval = std::chrono::seconds(60);
  Duration client_timeout = std::chrono::seconds(20);
  Duration server_interval = std::chrono::seconds(7200);
  Duration server_timeout = std::chrono::seconds(20);
  Duration server_min_interval = std::chrono::seconds(60);
  Duration deliver_interval = std::chrono::seconds(60);
  Duration deliver_timeout = std::chrono::seconds(20);

  friend bool operator==(const KeepaliveConfig&, const KeepaliveConfig&) = default;
};

// The keys peer.gossip.*, without their subgroups. The name of each count ends in its unit.
struct GossipKeys {
  std::vector<Endpoint> bootstrap;
  Endpoint endpoint;           // for this peer's organisation; peer.address if the key is absent
  Endpoint external_endpoint;  // If this is empty, the peer is hidden from other organisations.
  Duration dial_timeout = std::chrono::seconds(3);
  Duration conn_timeout = std::chrono::seconds(2);
  std::uint64_t receive_buffer_messages = 20;
  std::uint64_t send_buffer_messages = 200;
  Duration publish_cert_period = std::chrono::seconds(10);

  std::uint64_t propagate_iterations = 1;  // 0 turns push off, and can only be set in code.
  std::uint64_t propagate_peers = 3;
  std::uint64_t max_burst_messages = 10;
  Duration max_burst_latency = std::chrono::milliseconds(10);
  std::uint64_t max_blocks_stored = 10;

  Duration pull_interval = std::chrono::seconds(4);
  std::uint64_t pull_peers = 3;
  Duration digest_wait = std::chrono::seconds(1);
  Duration request_wait = std::chrono::milliseconds(1500);
  Duration response_wait = std::chrono::seconds(2);

  Duration publish_state_info_interval = std::chrono::seconds(4);
  Duration request_state_info_interval = std::chrono::seconds(4);
  Duration membership_tracker_interval = std::chrono::seconds(5);
  Duration alive_interval = std::chrono::seconds(5);
  Duration alive_expiration = std::chrono::seconds(25);
  Duration reconnect_interval = std::chrono::seconds(25);
  std::uint64_t max_connection_attempts = 120;
  std::uint64_t expiration_factor = 20;

  friend bool operator==(const GossipKeys&, const GossipKeys&) = default;
};

// A boolean setting whose default follows other settings. It reads and is assigned like a bool, and remembers whether a
// value was assigned.
class DerivedFlag {
 public:
  constexpr DerivedFlag(bool value) : value_(value) {}

  // Returns a flag that has this value until one is assigned or derived.
  static constexpr DerivedFlag Unset(bool value) {
    DerivedFlag flag(value);
    flag.is_set_ = false;
    return flag;
  }

  constexpr operator bool() const { return value_; }
  constexpr bool is_set() const { return is_set_; }

  // Gives the flag this value, unless one was assigned.
  constexpr void Derive(bool value) {
    if (!is_set_) value_ = value;
  }

 private:
  bool value_;
  bool is_set_ = true;
};

}  // namespace grapevine::base
