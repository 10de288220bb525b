// A simulated application of one organisation in one channel. It calls a peer's gateway over the simulated network,
// listens for chaincode events, and records all that it sees in a history.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>

#include "scenario/client_link.h"
#include "scenario/history.h"

namespace grapevine::scenario {

// It runs on a host of its own, which no fault hits, from construction on. It does not wait for one operation to end
// before it starts the next.
class BankClient {
 public:
  // `stage` and `history` must outlive it. Times in the history count from now.
  BankClient(Stage& stage, const std::string& organization, const std::string& channel, ClientHistory& history);

  // Starts no further operations. Those under way and the listener go on.
  void Finish() { next_.Reset(); }
  bool is_idle() const { return open_calls_ == 0; }

 private:
  using Done = std::function<void(const ClientCall& call, const base::Bytes& response)>;

  base::Duration Now() const { return stage_.Now() - begun_; }
  void ScheduleNext();
  Operation Draw(const CallKind& kind);
  void Invoke(const Operation& operation);
  void Propose(const ClientCall& call, const base::Bytes& request, std::optional<base::Duration> haste);
  void Submit(const ClientCall& endorsed, base::ByteView payload);
  void AskHeight();
  // Reads an account at once, which must show what the peer has just reported.
  void ReadBack(const std::string& key);
  void Listen();
  void TakeEvents(const std::string& peer, const base::Bytes& response);
  // Makes a call and records it. `haste` replaces the usual deadline.
  void Send(const ClientCall& call, base::Bytes request, std::optional<base::Duration> haste, Done done);
  void ReadResponse(base::ByteView response, ClientCall& call) const;
  void ReadTransaction(base::ByteView envelope, ClientCall& call) const;
  // Returns a message with `content` and its signature as fields 1 and 2.
  std::string Signed(base::ByteView content) const;

  const Stage& stage_;
  const Applications& settings_;
  const std::string organization_;
  const std::string channel_;
  ClientHistory& history_;
  const base::SteadyTime begun_;
  TransactionMaker& transactions_;
  const testnet::Member& user_;
  simulation::Host& host_;
  base::Random random_;
  std::size_t open_calls_ = 0;
  base::Duration reconnected_ = -1s;  // when it last chose to use a new connection
  ClientLink link_;
  base::Handle listening_;
  base::Handle next_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::scenario
