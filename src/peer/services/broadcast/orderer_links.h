// Connections to real orderers that stay open between envelopes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "delivery/orderer_sources.h"
#include "services/done.h"

namespace grapevine::services {

struct OrdererLinksConfig {
  base::Duration dial_timeout = std::chrono::seconds(3);
  // The longest wait for the orderer's answer while the envelope's upload does not advance. After that the connection
  // counts as dead. An envelope is also repeated at full orderers for this long.
  base::Duration answer_timeout = std::chrono::seconds(10);
  // A connection that no envelope has used for so long is closed.
  base::Duration idle_timeout = std::chrono::minutes(5);
  // An orderer that has left an envelope unanswered comes after the others for so long, even if it answers probes.
  base::Duration distrust = std::chrono::seconds(10);
  // An orderer whose dial has timed out gets so long to connect, for later envelopes.
  base::Duration long_dial_timeout{};
};

// An orderer's answer to an envelope.
struct BroadcastAnswer {
  std::int32_t status = 0;    // common.Status
  std::string info;           // why, if it is no success
  base::Bytes certificate{};  // the orderer's; empty without TLS
};

// One executor. The caller bounds it: there is a connection for each address in use. Each envelope gets a stream of its
// own, and waits in a queue while this peer has its share of the orderer's places.
class OrdererLinks {
 public:
  // `dialer` is borrowed and must outlive it.
  OrdererLinks(const base::Environment& environment, delivery::Dialer& dialer, OrdererLinksConfig config = {});
  ~OrdererLinks();
  OrdererLinks(const OrdererLinks&) = delete;
  OrdererLinks& operator=(const OrdererLinks&) = delete;

  // The functions must not outlive the links.
  struct Upload {
    base::Handle handle;
    std::function<std::uint64_t()> sent;  // the bytes that have left, until the answer
    std::function<bool()> is_queued;      // It waits behind other envelopes.
  };
  // Says what becomes of an envelope whose handle is destroyed before its answer.
  enum class IfAbandoned : std::uint8_t {
    kCancel,
    kFinish,  // It is still sent, unless it then stays in the queue for long.
  };
  // Gives a serialised common.Envelope to the orderer at `address`. `done` runs once, as an event of its own, and must
  // not destroy this object: it gets the answer, or kExhausted if the orderer is full and has not taken the envelope,
  // or kUnavailable or kTimeout with the reason why there is no answer. Destroying the handle suppresses it; the
  // envelope may be ordered nevertheless.
  Upload StartUpload(const delivery::OrdererAddress& address, base::Bytes envelope, IfAbandoned if_abandoned,
                     Done<BroadcastAnswer> done);
  // Probes the orderer between envelopes too, while its connection is open. That pays if another one can replace it.
  void Watch(const delivery::OrdererAddress& address);
  // Returns whether the orderer is unreachable, or has answered neither envelopes nor probes for a second.
  bool IsSilent(const delivery::OrdererAddress& address) const;
  // Returns whether the orderer is silent, or has left an envelope unanswered a short time ago.
  bool IsDistrusted(const delivery::OrdererAddress& address) const;
  const OrdererLinksConfig& config() const { return config_; }

 private:
  class Link;
  class Exchange;
  using Key = std::pair<base::Endpoint, std::vector<std::string>>;  // with the authorities

  Link& LinkTo(const delivery::OrdererAddress& address);

  base::Environment environment_;
  delivery::Dialer& dialer_;
  OrdererLinksConfig config_;
  std::map<Key, std::unique_ptr<Link>> links_;
};

}  // namespace grapevine::services
