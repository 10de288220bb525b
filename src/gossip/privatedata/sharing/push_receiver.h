// Takes private data that endorsers push (docs/protocol/private-data.md#receiving-a-push).
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/environment.h"
#include "channel/gossip_service.h"
#include "ledger/ledger.h"
#include "msp/message_crypto.h"
#include "privatestore/config.h"
#include "privatestore/gathering/set_writer.h"

namespace grapevine::privatedata {

// Tells by an event of its own whether the channel certainly has no such collection after `height` blocks. Nothing, and
// no `done`, if that is not known here. Null: it never is.
using FindUndefinedCollection = std::function<std::optional<base::Handle>(
    const std::string& chaincode, const std::string& collection, std::uint64_t height,
    std::move_only_function<void(bool undefined)> done)>;

// Answers every push to one channel: with success once it is durable, else with the reason why it is not kept. Any
// reader of the channel may push. Internal to the library. One executor; everything borrowed must outlive it.
class PushReceiver {
 public:
  PushReceiver(base::Environment environment, channel::GossipService& gossip, msp::MessageCrypto& crypto,
               const ledger::Ledger& ledger, privatestore::SetWriter& writer, FindUndefinedCollection is_undefined,
               std::string channel, const privatestore::PrivateDataConfig& config,
               privatestore::PrivateDataLimits limits);

 private:
  void Received(const comm::ReceivedMessagePtr& push);
  void Checked(const comm::ReceivedMessagePtr& push, const base::Result<void>& verdict);
  void CheckCollection(const comm::ReceivedMessagePtr& push);
  void Store(const comm::ReceivedMessagePtr& push);
  void Answer(const comm::ReceivedMessage& push, const base::Result<void>& stored);
  std::uint64_t HeightOf(const wire::PrivateDataMessage& push) const;
  void Refuse(const comm::ReceivedMessage& push, const char* reason, const std::string& error);

  base::Environment environment_;
  channel::GossipService& gossip_;
  msp::MessageCrypto& crypto_;
  const ledger::Ledger& ledger_;
  privatestore::SetWriter& writer_;
  FindUndefinedCollection is_undefined_;
  std::set<std::pair<std::string, std::string>> defined_;  // chaincode and collection: need not be looked up again
  std::string channel_;
  privatestore::PrivateDataConfig config_;
  privatestore::PrivateDataLimits limits_;
  base::Counter& stored_;
  base::LogLimit log_limit_;
  base::LogLimit disk_log_limit_;
  base::Handle pushes_;
  base::Lifetime lifetime_;
};

// Refuses pushes to channels that have no PushReceiver: silence would cost the endorser seconds. For a whole node.
base::Handle RefuseStrayPushes(base::Metrics& metrics, channel::GossipService& gossip);

}  // namespace grapevine::privatedata
