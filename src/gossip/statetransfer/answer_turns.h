// Decides which request is answered next, and how much may be under way to the requesting peers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "base/executor.h"
#include "base/handle.h"
#include "comm/received_message.h"
#include "statetransfer/request_queue.h"

namespace grapevine::statetransfer {

struct AnswerLimits {
  std::size_t max_requests;           // requests that wait for their turn
  std::size_t max_requests_per_peer;  // waiting requests per peer
  std::size_t max_answers;            // being made at a time, for all peers
  std::size_t max_answers_per_peer;   // being made or on their way to one peer
  std::size_t max_answer_bytes;       // the largest answer
  std::size_t max_unsent_bytes;       // answers on their way; see Reserve
};

// The turns of everybody who asks one responder. Each request is one turn, and peers take turns, so that no peer takes
// another one's share, and who reads slowly waits for itself only. One executor.
class AnswerTurns {
 public:
  using Id = std::uint64_t;

  // `go_on` is called in an event of its own when there may be a Next again because answers have left.
  AnswerTurns(base::Executor& executor, AnswerLimits limits, base::Task go_on);

  // False: there was no room for it, or another one had to go for it.
  bool Push(comm::ReceivedMessagePtr request);
  // A request whose turn has come; to be ended by Respond or Drop. Ask until there is none.
  std::optional<Id> Next();
  const comm::ReceivedMessage& request(Id id) const { return *turns_.at(id).request; }
  // The bytes that its answer may take: a quarter of what is left of the bound, so that peers that do not read make
  // answers short, and hold nobody up. They are taken until the turn ends. Once for each turn.
  std::size_t Reserve(Id id);
  void Respond(Id id, const wire::Envelope& answer);
  void Drop(Id id);

 private:
  struct Turn {
    comm::ReceivedMessagePtr request;
    std::size_t reserved_bytes = 0;
  };

  bool MayHaveTurn(const wire::PkiId& peer) const;
  void GoOnSoon();
  // Counts an answer until the handle goes.
  base::Handle OnItsWay(const wire::PkiId& peer, std::size_t bytes);

  base::Executor& executor_;
  AnswerLimits limits_;
  base::Task go_on_;
  RequestQueue waiting_;
  std::map<Id, Turn> turns_;
  Id next_id_ = 1;
  std::map<wire::PkiId, std::size_t> unsent_;  // answers on their way; none is 0
  std::size_t unsent_bytes_ = 0;               // their size, and what is reserved
  bool goes_on_soon_ = false;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::statetransfer
