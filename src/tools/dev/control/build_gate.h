// Lets a call wait until the files that were saved before it have been built, and refuses it if that has failed.
#pragma once

#include <deque>
#include <list>

#include "dev/dev_chaincode.h"

namespace grapevine::tools {

// A chaincode can call any other, so a call waits for all of them. The network builds in rounds; a call waits for at
// most the running round and the next, however often files change. One executor. Handles must not outlive the gate.
class BuildGate {
 public:
  using Decided = std::move_only_function<void(base::Status)>;
  // Further calls end with UNAVAILABLE. An endorser accepts this many at once.
  static constexpr std::size_t kMaxWaiting = 2'000;

  // `world` and `chaincodes` must outlive it. The network's start is the first round.
  BuildGate(const DevWorld& world, std::list<DevChaincode>& chaincodes) : world_(world), chaincodes_(chaincodes) {}

  // Calls `decided` at once, or at the end of a round.
  void Admit(const base::Bytes& signed_proposal, Decided decided);
  // While the handle lives, these admit at once a proposal that a gateway works on, or the plan's first calls.
  base::Handle Exempt(base::Bytes signed_proposal);
  base::Handle ExemptFirstCalls() { return Exempt({}); }

  bool has_waiting() const { return !waiting_.empty(); }
  bool needs_round() const;
  void BeginRound() { ++round_; }
  // Passes the waiting calls on. It runs the loop while the gateways have no room for more.
  void EndRound();
  void DropWaiting() { waiting_.clear(); }
  // Returns {NAME: {"state", "message", "failedStep", "build", "source"}}. Commands read it in DevLayout::builds().
  std::string Describe() const;

 private:
  struct Waiting {
    std::string chaincode;
    std::uint64_t round;
    Decided decided;
  };
  base::Status Decide(const std::string& name) const;
  void Publish();

  const DevWorld& world_;
  std::list<DevChaincode>& chaincodes_;
  std::uint64_t round_ = 0;  // the last one that has begun
  std::deque<Waiting> waiting_;
  std::list<base::Bytes> exempt_;
  std::string published_;
};

}  // namespace grapevine::tools
