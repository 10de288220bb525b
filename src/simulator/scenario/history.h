// What the clients of one channel have seen, and which faults the scenario has injected. This plain value is the only
// input of the checker (history_check.h), and holds nothing from inside a peer. Times count from the scenario's start.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "scenario/bank.h"
#include "state/state_reader.h"

namespace grapevine::scenario {

// A block and its private data reach every current peer within this time.
inline constexpr base::Duration kSpreadTime = std::chrono::seconds(5);
// A process or a connection works again this long after its fault.
inline constexpr base::Duration kStartTime = std::chrono::seconds(5);
// Fabric's peer looks for the private data of old blocks this often.
inline constexpr base::Duration kReconciliationTime = std::chrono::seconds(60);

struct Period {
  // No run lasts this long, and other times can be added to it.
  static constexpr base::Duration kNever = std::chrono::years(1);

  base::Duration from{};
  base::Duration until{};

  bool Overlaps(Period other) const { return from <= other.until && until >= other.from; }
};

// What an event does to one machine, without any time for recovery.
struct Disturbance {
  enum class Effect : std::uint8_t {
    kGone,         // It answers no call.
    kEmpty,        // It answers no call, and has no world state afterwards.
    kSlow,         // Its callers may wait for long.
    kApart,        // Its link to `other` is slow or broken.
    kLate,         // It validates or delivers blocks late, and answers calls nevertheless.
    kNoChaincode,  // Its chaincode does not run.
  };

  Effect effect = Effect::kGone;
  Period period{};
  std::string machine{};
  std::string other{};
  bool is_silence = false;      // With kSlow or kApart, nothing gets through, so others can notice the fault.
  bool empties_ledger = false;  // With kEmpty, the peer has no blocks afterwards either.

  bool is_outage() const { return is_silence || effect == Effect::kGone || effect == Effect::kEmpty; }
};

// A call that has ended.
struct ClientCall {
  enum class Method : std::uint8_t { kEvaluate, kEndorse, kSubmit, kCommitStatus, kHeight };

  Method method = Method::kEvaluate;
  std::string organization{};  // the client's
  std::string peer{};          // the peer that was called; empty if the client found none
  std::string transaction{};
  Operation operation{};
  base::Duration dialled{};  // when the client began to open the call's connection
  base::Duration started{};
  base::Duration ended{};
  base::Duration timeout = base::Duration::max();
  bool is_hasty = false;     // Its deadline is meant to be missed.
  bool is_repeated = false;  // The same proposal has just missed its deadline.
  base::Status status{};

  // The remaining fields are the results of a successful call.
  std::string result{};                  // the answer of Evaluate, or DescribeWrites for Endorse
  std::vector<std::string> executors{};  // the peer that has evaluated, or those that have endorsed
  std::map<std::string, std::optional<state::Version>> versions{};  // the keys that an endorsed transaction has read
  std::uint64_t height = 0;      // the peer's height, or the number after that of the transaction's block
  bool is_valid = false;         // the commit status
  std::uint64_t definition = 0;  // the block of the chaincode's definition that an endorsed transaction has read

  Period period() const { return {started, ended}; }
};

// A chaincode event as a listener has received it.
struct ClientEvent {
  std::string peer;
  base::Duration time{};
  std::uint64_t block = 0;
  std::string transaction{};
};

struct ClientHistory {
  // This faulty machine stands for additional members of every organisation, which lie and serve no call.
  static constexpr char kHostilePeers[] = "hostile peers";

  // A block as the ordering service has made it, without validation codes.
  struct Block {
    base::Duration time{};
    std::vector<std::string> transactions{};  // their ids
  };
  struct Listener {
    std::string peer{};  // the peer at which it has listened last
    std::vector<ClientEvent> events{};
  };
  struct Fault {
    std::string machine;
    base::Duration from{};
    base::Duration until{};  // This includes the time for recovery.
    bool is_lag = false;     // The peer validates late, and must serve nevertheless.
  };
  // A gossip stream between two peers, as the network has seen it.
  struct Stream {
    base::Duration authenticated{};
    std::string initiator{};
    std::string responder{};
  };
  struct Peer {
    std::vector<std::string> sources{};  // the peers that may pull its blocks from the orderers
    std::string relay{};
    base::Duration pull_retry_threshold{};
    bool is_fabric = false;  // It gets its blocks as Fabric's peer does.
    bool follows = false;    // It gets them from a leader, unless it is elected itself.
  };
  // What a running Grapevine peer with one channel tells a load balancer, and the height that it shows.
  struct Probe {
    base::Duration time{};
    bool is_ready = false;
    std::uint64_t height = 0;
  };

  // Returns the block that has added an organisation to the collection, or 0.
  std::uint64_t AdmissionOf(const std::string& organization) const {
    return admissions.contains(organization) ? admissions.at(organization) : 0;
  }
  bool IsMember(const std::string& organization, base::Duration time) const {
    return std::ranges::count(members, organization) > 0 && blocks[AdmissionOf(organization)].time <= time;
  }

  // Returns whether the collection may have a key whose value no peer has, and this peer has given up waiting.
  bool MayHaveLostValue(const std::string& peer, base::Duration time) const {
    const base::Duration threshold = peers.at(peer).pull_retry_threshold;
    return std::ranges::any_of(lost_values, [&](base::Duration lost) { return lost + threshold <= time; });
  }

  bool is_strict = false;
  std::map<std::string, Peer> peers;
  std::map<std::string, std::string> organizations;  // by the name of each machine; empty for an orderer
  std::vector<std::string> members;                  // the organisations of the collection at the end
  std::map<std::string, std::uint64_t> admissions;
  std::size_t acknowledgements = 0;  // the collection's requiredPeerCount
  std::uint64_t block_to_live = 0;
  std::size_t endorsements = 1;    // A public key needs so many organisations; a private one needs one member.
  std::size_t orderer_quorum = 1;  // So many orderers must accept a transaction.
  base::Duration within{};         // the time for a call that meets no fault
  base::Duration rejoin_time{};    // Peers have found each other and a leader this long after a fault.
  std::vector<Fault> faults;       // Only a run that is not strict is checked against these.
  std::vector<Disturbance> disturbances;
  std::vector<base::Duration> lost_values;  // when transactions were submitted whose private data no peer has
  std::vector<std::uint64_t> upgrades;      // the blocks with further definitions of the chaincode

  std::vector<Stream> streams;  // These were opened during a strict run, in this order.
  std::vector<Block> blocks;
  std::vector<ClientCall> calls;
  std::map<std::string, Listener> listeners;         // by organisation
  std::map<std::string, std::vector<Probe>> probes;  // by peer, in a strict run
  base::Duration end{};
};

}  // namespace grapevine::scenario
