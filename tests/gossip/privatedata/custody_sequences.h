// Plays sequences of steps on real peers and on the model, and shrinks those that break a promise.
//
// A sequence is a text such as "write 0 +a+b; write 1 !a; snapshot 0; join-snapshot 0". A step has a verb, a peer, and
// for some verbs a number N or the actions of a transaction (see Action). A step that is impossible does nothing.
//
//   write, invalid    The peer endorses a transaction, which is ordered.
//   endorse, abandon  The peer endorses one that comes with the next block, or never.
//   lose              A transaction is ordered whose private data no peer has.
//   duplicate N       A transaction with private data is ordered again; 0 is the newest.
//   blocks N          N + 1 blocks without private data are ordered.
//   hour              More than an hour passes.
//   members N         Bit 0 makes peer 1 a member of the collections, and bit 1 peer 2. It begins as 1.
//   pull              The peer asks the others for the sets that no block has. Each sequence ends with this for all.
//   cut, heal         The peer loses or regains its connections to peers and orderers.
//   stop, start
//   kill N, power N   The process or the machine dies at write N + 1 of the next step, or after it, and starts again.
//   snapshot
//   join N            The peer leaves, loses its ledger, and joins network N with the genesis block.
//   join-snapshot N   It does so with a snapshot of any peer; 0 is the newest.
//   unjoin N          It unjoins, and joins with snapshot N - 1, or with the genesis block of network 0.
//   rollback N        It goes back by N + 1 blocks.
//   reset, rebuild, backup, restore, restore-over, take-over
//   check             The peers get time, and all promises are checked. Each sequence does so at its end.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "privatedata/custody_model.h"

namespace grapevine::custody {

// Runs the real peers. At first they are stopped, and have the genesis block of network 0.
class Driver {
 public:
  virtual ~Driver() = default;

  virtual void Order(std::size_t network, const Block& block) = 0;
  virtual void Run(std::chrono::seconds time) = 0;
  virtual void SetCutOff(std::size_t peer, bool is_cut_off) = 0;

  // These need a running peer. Endorse returns whether the peer has acknowledged the sets.
  virtual bool Endorse(std::size_t peer, const Transaction& transaction, std::uint64_t members) = 0;
  virtual void CatchUp(std::size_t peer) = 0;
  virtual void Snapshot(std::size_t peer) = 0;
  virtual void Backup(std::size_t peer) = 0;
  virtual Observation Observe(std::size_t peer, const std::vector<Place>& places) = 0;
  // This runs after each step, so that the peer has verdicts to remember. A driver may leave it to Observe.
  virtual StrictRanges ObserveStrict(std::size_t /*peer*/) { return {}; }
  // Returns all bytes that `peer` gives to `asker` of these uncommitted sets. A driver may leave this step out.
  virtual std::optional<std::string> Pull(std::size_t /*asker*/, std::size_t /*peer*/,
                                          const std::vector<const Set*>& /*sets*/) {
    return std::nullopt;
  }
  virtual void Stop(std::size_t peer) = 0;
  // The peer dies at that write, but at the latest in FinishKill. If it was running, it starts again by itself.
  virtual void PlanKill(std::size_t peer, std::uint64_t write, bool loses_power) = 0;
  virtual void FinishKill(std::size_t peer) = 0;

  // These need a stopped peer. Join returns false if the peer refuses, and then has no ledger.
  virtual void Start(std::size_t peer) = 0;
  virtual bool Join(std::size_t peer, const Extent& ledger) = 0;
  virtual void Unjoin(std::size_t peer) = 0;
  virtual void RollBack(std::size_t peer, std::uint64_t height) = 0;
  virtual void Rebuild(std::size_t peer) = 0;
  virtual void Restore(std::size_t peer, bool is_over_folder) = 0;
  virtual void TakeOver(std::size_t /*peer*/) {}
};
using MakeDriver = std::function<std::unique_ptr<Driver>()>;

// Returns the promise that the sequence breaks, or an empty text.
std::string Play(const MakeDriver& make, const std::string& sequence);

// Plays a random sequence for each seed, and fails the test with the shrunk form of those that break a promise.
// GRAPEVINE_SEQUENCE has sequences to play instead, one on each line. GRAPEVINE_WITHOUT has verbs to leave out.
void PlaySeeds(const MakeDriver& make, const std::vector<std::uint64_t>& seeds);

}  // namespace grapevine::custody
