// Asks other peers for private data that is missing (docs/protocol/private-data.md#asking).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/environment.h"
#include "channel/gossip_service.h"
#include "privatedata/asking/givers.h"
#include "privatestore/config.h"
#include "privatestore/sets/missing_set.h"
#include "spreading/request_budget.h"
#include "spreading/transfer_watch.h"

namespace grapevine::privatedata {

class CarriedSets;

// Several peers are asked at a time, those first that can have a set: its endorsers, then members of the collection
// whose ledger has the block, then the others. A peer that does not give a set costs one round trip, a silent one a
// second; what it gives later is taken as long as the set is wanted. An answer that is arriving is waited for. Nobody
// is asked twice for the same set, unless the answer may have been too large for it, or another peer has turned out to
// be silent. Internal to the library. One executor; destroying it stops it, also in a callback.
class SetRequester {
 public:
  struct Observers {
    // Sets have come. Call `done` once, with whether each of them is right: for those that are not others are asked.
    // Nothing, or destroying `done`, means that nobody knows: others are asked likewise, and nobody is blamed. What is
    // right is not asked for any more.
    std::function<void(std::vector<privatestore::ReceivedSet> sets,
                       std::move_only_function<void(const std::vector<bool>&)> done)>
        received;
    // Everybody who can have this set and answers has been asked in vain; nobody, if nobody is there. It is not asked
    // for any more.
    std::function<void(const privatestore::MissingSet& set, const std::vector<wire::PkiId>& asked)> not_found;
    // Returns whether applications wait for a set. The other sets are the backlog, which goes last.
    std::function<bool(const privatestore::SetPlace& place)> is_awaited = [](const privatestore::SetPlace&) {
      return true;
    };
  };

  SetRequester(base::Environment environment, channel::GossipService& gossip, std::string channel,
               privatestore::PrivateDataLimits limits, Observers observers);
  ~SetRequester();
  SetRequester(const SetRequester&) = delete;
  SetRequester& operator=(const SetRequester&) = delete;

  // Each set ends with success or with `not_found`. One that is being asked for already is ignored.
  void Ask(std::vector<privatestore::MissingSet> sets);
  // The number of sets that are being asked for.
  std::size_t size() const { return wanted_.size(); }
  // Returns whether a peer has not answered its last request.
  bool IsSilent(const wire::PkiId& peer) const { return givers_.IsSilent(peer); }
  // Returns the members of the channel, without those that seem to be cut off.
  std::set<wire::PkiId> FindReachable() const;
  // Repeats the requests that a peer has not answered, because it is reachable again.
  void AskAgain(const wire::PkiId& peer);
  // Call this before the verdict on a set of which only a part came. Others are asked, and its sender is not blamed.
  void NotePartial(const privatestore::SetPlace& place);

 private:
  struct Wanted {
    privatestore::MissingSet set;
    base::SteadyTime since;
    bool is_backlog = false;
    PeersAsked asked{};
    std::size_t pending = 0;          // requests and verdicts that it waits for; 0: it is in waiting_, or ends
    base::SteadyTime late_until{};    // a silent peer may still answer
    std::vector<wire::PkiId> late{};  // the peers that did not answer in time
    bool over = false;                // found or not found
    bool is_partial = false;          // The last answer had a part of the set.
    base::Handle end{};               // the event that tells that it is not found
  };
  using WantedPtr = std::shared_ptr<Wanted>;  // never null
  struct AwaitedFirst {
    bool operator()(const WantedPtr& a, const WantedPtr& b) const {
      return a->is_backlog == b->is_backlog ? a->set.place < b->set.place : b->is_backlog;
    }
  };
  struct Request {
    std::uint64_t nonce = 0;
    spreading::RequestBudget::Mark mark;
    std::vector<WantedPtr> sets;
    base::Handle timeout;
  };
  // What waits for a verdict of the user.
  struct Answer {
    wire::PkiId sender;
    std::size_t bytes = 0;
    std::vector<WantedPtr> sets{};  // one for each that the user sees
  };

  void StepSoon();
  void Step();
  bool IsArriving(Wanted& wanted);
  std::size_t Room(std::size_t share) const;
  void Send(const wire::PkiId& peer, std::vector<WantedPtr> sets);
  void NotFound(const privatestore::SetPlace& place);
  void Remove(const WantedPtr& wanted);
  void Release(const WantedPtr& wanted);

  void Received(const comm::ReceivedMessage& message);
  void Take(const wire::PrivateDataElement& element, Answer& answer, std::vector<privatestore::ReceivedSet>& received);
  void Answered(const wire::PkiId& peer, std::size_t bytes);
  void Unanswered(const wire::PkiId& peer);
  void Release(const Request& request, const wire::PkiId& peer, bool too_large);
  void Tell(Answer answer, std::vector<privatestore::ReceivedSet> received);
  void TakeVerdicts(std::uint64_t id, const std::vector<bool>& right);

  base::Environment environment_;
  channel::GossipService& gossip_;
  std::string channel_;
  privatestore::PrivateDataLimits limits_;
  Observers observers_;
  base::Counter& received_;
  base::Counter& wrong_;
  base::Histogram& durations_;
  base::LogLimit log_limit_;

  Givers givers_;
  spreading::TransferWatch transfers_;
  spreading::RequestBudget budget_;
  base::SteadyTime last_request_{};
  base::SteadyTime backlog_yields_until_{};
  std::size_t awaited_ = 0;  // So many wanted sets are not backlog.
  std::map<privatestore::SetPlace, WantedPtr> wanted_;
  std::set<WantedPtr, AwaitedFirst> waiting_;  // the sets still to be asked for
  std::map<wire::PkiId, Request> requests_;
  std::map<std::uint64_t, Answer> unchecked_;
  std::size_t unchecked_bytes_ = 0;  // their total size
  std::uint64_t next_answer_ = 1;
  bool step_soon_ = false;
  base::Handle late_step_;
  base::Handle answers_;
  std::unique_ptr<CarriedSets> carried_;
  base::Handle state_responses_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::privatedata
