// What the clients of one channel have seen, and which faults the scenario has injected. This plain value is the only
// input of the checker (history_check.h), and holds nothing from inside a peer. Times count from the scenario's start.
#pragma once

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

// A call that has ended.
struct ClientCall {
  enum class Method : std::uint8_t { kEvaluate, kEndorse, kSubmit, kCommitStatus, kHeight };

  Method method = Method::kEvaluate;
  std::string organization{};  // the client's
  std::string peer{};          // the peer that was called; empty if no peer of the organisation was ready
  std::string transaction{};
  Operation operation{};
  base::Duration started{};
  base::Duration ended{};
  base::Duration timeout = base::Duration::max();
  bool is_repeated = false;  // The same proposal has just missed its deadline.
  base::Status status{};

  // The remaining fields are the results of a successful call.
  std::string result{};                  // the answer of Evaluate, or DescribeWrites for Endorse
  std::vector<std::string> executors{};  // the peer that has evaluated, or those that have endorsed
  std::map<std::string, std::optional<state::Version>> versions{};  // the keys that an endorsed transaction has read
  std::uint64_t height = 0;  // the peer's height, or the number after that of the transaction's block
  bool is_valid = false;     // the commit status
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

  std::map<std::string, std::string> organizations;  // by the name of each machine; empty for an orderer
  std::vector<std::string> members;                  // the organisations of the collection
  std::uint64_t block_to_live = 0;
  std::size_t endorsements = 1;    // A public key needs so many organisations; a private one needs one member.
  std::size_t orderer_quorum = 1;  // So many orderers must accept a transaction.
  base::Duration within{};         // the time for a call that meets no fault
  std::vector<Fault> faults;

  std::vector<Block> blocks;
  std::vector<ClientCall> calls;
  std::map<std::string, Listener> listeners;  // by organisation
  base::Duration end{};
};

}  // namespace grapevine::scenario
