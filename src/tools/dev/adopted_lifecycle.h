// The keys of `_lifecycle` with which a development network continues a real channel. The network defines its
// chaincodes in these keys and not by transactions, because each block would count towards `blockToLive`.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "chaincode/definition.h"
#include "client/lifecycle_client.h"
#include "msp/channel_config.h"
#include "state/snapshot_part.h"

namespace grapevine::tools {

// Give it the real channel's public keys by Take, and then call Define. It is a value in memory, for one thread.
class AdoptedLifecycle {
 public:
  // `config` is the network's own configuration. The keys that Define writes get `version`.
  AdoptedLifecycle(msp::ChannelConfigPtr config, state::Version version)
      : config_(std::move(config)), version_(version) {}

  // Returns whether the key is one of `_lifecycle`, which keys() has from then on.
  bool Take(const std::string& name_space, base::ByteView key, const state::StoredValue& value);

  // Returns nothing if `_lifecycle` does not define the chaincode, and kInvalid if its definition does not decode.
  base::Result<std::optional<ChaincodeTerms>> FindCommitted(const std::string& name) const;
  // Approves the terms, and commits them if their sequence is new. Terms that a peer would refuse change nothing, so
  // that the running network reports the refusal when it tries them.
  base::Result<void> Define(const ChaincodeTerms& terms, const std::string& package_id);

  const std::map<std::string, state::StoredValue>& keys() const { return keys_; }
  // Each organisation that has a peer gets these keys and values in its implicit collection.
  const std::map<std::string, std::string>& approvals() const { return approvals_; }
  // Returns the collections of the definitions that Define has committed.
  const std::vector<state::CollectionPackage>& collections() const { return collections_; }

 private:
  chaincode::ReadKey PublicKeys() const;

  msp::ChannelConfigPtr config_;
  state::Version version_;
  std::map<std::string, state::StoredValue> keys_;
  std::map<std::string, std::string> legacy_keys_;
  std::map<std::string, std::string> approvals_;
  std::vector<state::CollectionPackage> collections_;
};

}  // namespace grapevine::tools
