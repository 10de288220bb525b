// When each new block came to the nodes of the network, and from whom, as they tell one another: the way of a block for
// the page of the network (docs/operate/monitoring.md#the-network-in-a-browser).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "base/environment.h"
#include "base/transport.h"
#include "channel/gossip_service.h"
#include "msp/message_crypto.h"
#include "node/arrivals/arrival_log.h"
#include "node/arrivals/arrival_messages.h"

namespace grapevine::node {

struct ArrivalSurveyConfig {
  base::Duration patience = std::chrono::seconds(30);          // without a call of Take: then it asks nobody any more
  base::Duration interval = std::chrono::seconds(1);           // between two questions to one peer, if they are few
  base::Duration least_pause = std::chrono::milliseconds(40);  // between any two questions
  base::Duration timeout = std::chrono::seconds(3);            // bounds connecting, and an answer
  base::Duration retry = std::chrono::seconds(10);             // the pause for a peer that did not answer
  std::size_t max_peers = 200;                                 // asked, each over a connection of its own
  std::size_t max_kept = 50'000;                               // arrivals that wait for Take; of more the newest
};

// An arrival at one node, on this node's clock: exact to half of the time that question and answer take.
struct Sighting {
  wire::PkiId at;
  BlockArrival arrival;
};

// Fabric's peers do not know the question, and nodes of other organisations do not answer it: each is asked once. One
// executor; destroying it stops it.
class ArrivalSurvey {
 public:
  struct Parts {
    channel::GossipService& gossip;
    base::Transport& transport;
    msp::MessageCrypto& crypto;
    ArrivalLog& log;  // the own one
  };
  // `identity`: own, serialised. Parts must outlive it.
  ArrivalSurvey(base::Environment environment, Parts parts, base::Bytes identity, ArrivalSurveyConfig config = {});
  ArrivalSurvey(const ArrivalSurvey&) = delete;
  ArrivalSurvey& operator=(const ArrivalSurvey&) = delete;

  // Returns what has become known since the last call. There is one caller, which polls; its first call starts the
  // survey.
  std::vector<Sighting> Take();
  // It was asked, and is no node.
  bool IsForeign(const wire::PkiId& peer) const;

 private:
  // Pending steps are destroyed before the connection.
  struct Asked {
    std::unique_ptr<base::Connection> connection{};
    ArrivalQuestion question{};  // the next one on this connection
    bool is_foreign = false;
    bool is_silent = false;  // a node that does not tell us
    base::SteadyTime not_before{};
    base::Duration ahead{};  // this node's clock minus the peer's
    base::Duration doubt = base::Duration::max();
    base::SteadyTime compared{};
    base::Handle step{};  // connecting, signing, asking; under way until `is_busy` ends
    bool is_busy = false;
  };

  void AskNext();
  void Connect(const spreading::Peer& peer, Asked& asked);
  void Ask(wire::PkiId id);  // by value, as below: the caller's goes with the step that has ended
  void Answered(wire::PkiId id, base::SteadyTime began, const base::UnaryResult& result);
  void Compare(Asked& asked, base::SteadyTime began, base::SteadyTime theirs) const;
  void Lose(wire::PkiId id);
  void Stop();

  base::Environment environment_;
  Parts parts_;
  base::Bytes identity_;
  const ArrivalSurveyConfig config_;
  bool is_asking_ = false;
  std::size_t place_ = 0;  // the next one's index among the members
  std::uint64_t own_next_ = 0;
  std::map<wire::PkiId, Asked> asked_;
  std::vector<Sighting> found_;
  base::Handle next_;
  base::Handle end_;
};

}  // namespace grapevine::node
