// Decides from the injected faults what a client of Fabric's peer would suffer too. The manual lists these excuses of
// strict runs, and where they go beyond Fabric (scenario/README.md#strict-runs).
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "scenario/history.h"
#include "scenario/ledger_model.h"
#include "scenario/supply_gaps.h"

namespace grapevine::scenario {

// An excuse is the name of the fault in the comparison with real peers at which Fabric's peer does the same.
using Excuse = std::optional<std::string_view>;

class Excuses {
 public:
  // Both must outlive it.
  Excuses(const ClientHistory& history, const LedgerModel& model);

  // These explain a call that has failed or was late. The first one looks at machines and links. The second one looks
  // at the chaincode and its private data; `shown` is the height that the call's peer has shown before.
  Excuse ByNetwork(const ClientCall& call) const;
  Excuse ByChaincode(const ClientCall& call, std::uint64_t shown) const;
  // Names the limit of Grapevine that a failed or late call of a strict run has met. Fabric's peer would have answered.
  Excuse ByKnownLimit(const ClientCall& call) const;
  // Explains why a peer shows a private key without its value during a call.
  Excuse ForMissingValue(const std::string& peer, const std::string& key, const LedgerModel::Change& change,
                         Period call) const;
  // Explains any answer from another peer: a gateway whose own chaincode fails asks whichever peer is next.
  Excuse ForAnotherPeersAnswer(const ClientCall& call) const;

  // Returns whether a call may get a lower height than its peer has shown before it lost its ledger.
  bool MayHaveGoneBack(const ClientCall& call) const;
  bool MayBeDown(const std::string& peer, Period period) const;
  // Returns whether a peer may lack blocks, or may hold them back for their private data.
  bool MayBeBehind(const std::string& peer, Period period) const;
  bool MayAwaitPrivateData(const std::string& peer, Period period) const;
  // Returns whether a peer has no trouble with reaching another machine.
  bool Reaches(const std::string& peer, const std::string& other, Period period) const;
  // Returns whether a peer may be unable to learn the chain's height from every orderer.
  bool MayBeMisinformed(const std::string& peer, Period period) const;

 private:
  using Effect = Disturbance::Effect;
  // The periods in which a peer may have each kind of trouble.
  struct Troubles {
    std::map<std::string, Periods> unreachable;  // by the other machine
    Periods without_orderers;
    Periods unsupplied;  // Blocks come or are validated late.
    Periods waiting;     // A block waits for its private data.
    Periods behind;      // This joins the previous two.
    Periods down;        // It answers no call.
    Periods without_chaincode;
  };
  // A peer's wait for the private data of one transaction.
  struct Wait {
    base::Duration ordered{};
    base::Duration fetched{};
    base::Duration timeout{};
    bool may_prolong = false;  // Its holders may be unreachable, so that earlier blocks wait until its timeout.
  };

  // Returns the periods of a machine's disturbances, each prolonged by `recovery`. kApart counts only towards `other`.
  Periods Find(const std::string& machine, std::initializer_list<Effect> effects, base::Duration recovery,
               const std::string& other = {}) const;
  // Returns the periods at whose end a peer begins with an empty ledger.
  Periods FindLostLedgers(const std::string& peer) const;
  // Returns them in the order of their blocks.
  std::vector<Wait> ListWaits(const std::string& peer) const;
  const Troubles& Of(const std::string& peer) const;
  void FindReach(const std::string& peer);
  void FindSupply(const std::string& peer);
  void FindWaits(const std::string& peer);
  void FindOutages(const std::string& peer);
  // Returns when a peer can get a transaction's private data from one of its endorsers, at `earliest` or later.
  base::Duration FetchTime(const std::string& peer, const ClientCall& endorsement, base::Duration earliest) const;
  // Returns when every peer has, and has announced, the definition of the chaincode that a block brings.
  base::Duration SpreadTime(std::uint64_t block) const;
  std::uint64_t AdmissionOf(const std::string& peer) const;
  // Returns the call's peer, and its siblings if the gateway may prefer them because they are ahead.
  std::vector<std::string> FirstChoices(const ClientCall& call) const;
  bool MayHang(const std::string& peer, const std::string& other, Period period) const;
  bool MayDiffer(const ClientCall& call) const;
  Excuse ForSubmission(const ClientCall& call) const;
  Excuse ForProposal(const ClientCall& call) const;
  Excuse ForPrivateCall(const ClientCall& call, std::uint64_t shown) const;
  bool HasRestartedAfterRemoval(const std::string& peer, Period call) const;
  bool MayAwaitDefinition(const std::string& peer, Period call) const;
  bool CanExecute(const std::string& peer, const ClientCall& call) const;
  // Returns whether another peer must serve a call in time while the chaincode of the call's peer is down.
  bool HasSubstitute(const ClientCall& call) const;
  bool HasMajority(const ClientCall& call) const;

  const ClientHistory& history_;
  const LedgerModel& model_;
  std::vector<std::string> orderers_;
  std::map<std::string, Troubles> troubles_;  // by peer
};

}  // namespace grapevine::scenario
