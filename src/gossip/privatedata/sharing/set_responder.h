// Answers other peers' requests for private data (docs/protocol/private-data.md#answering).
#pragma once

#include <memory>
#include <string>

#include "base/environment.h"
#include "base/files.h"
#include "channel/gossip_service.h"
#include "committer/state_view.h"
#include "ledger/ledger.h"
#include "msp/message_crypto.h"
#include "privatestore/config.h"
#include "privatestore/gathering/set_writer.h"

namespace grapevine::privatedata {

// Borrowed; must outlive the responder, the index and the ledger also the workers' jobs.
struct SetResponderParts {
  channel::GossipService& gossip;
  msp::MessageCrypto& crypto;
  const ledger::Ledger& ledger;
  base::KeyValueIndex& index;
  privatestore::SetWriter& writer;
  committer::GetStateView chain;                           // empty: nothing is validated here
  std::function<std::uint64_t()> collections_height = {};  // PrivateDataParts describes it.
};

// The responder of one channel. Every request that has its turn gets one answer. It has the sets that are here and
// whose collection admits the requester, now or when they were committed. An uncommitted set also needs the policy of
// its push. A requester that is not admitted learns nothing. A set is named by its transaction, or, once that is
// committed, by its place in the chain: then it has only keys that the chain proves. Peers take turns;
// requests beyond the bounds are dropped and counted. Internal to the library. One executor; destroying it stops it.
class SetResponder {
 public:
  SetResponder(base::Environment environment, SetResponderParts parts, std::string channel,
               privatestore::PrivateDataLimits limits);
  ~SetResponder();
  SetResponder(const SetResponder&) = delete;
  SetResponder& operator=(const SetResponder&) = delete;

 private:
  class Impl;
  std::unique_ptr<Impl> recent_;
  std::unique_ptr<Impl> backlog_;
};

}  // namespace grapevine::privatedata
