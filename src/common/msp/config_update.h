// Checks that a channel's configuration follows from its predecessor by an authorised update, as Fabric's peers do
// (docs/protocol/identities.md#configuration-updates).
//
// The functions are pure, and use no clock. They verify signatures, so run them on workers.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/channel_config.h"

namespace common {
class ConfigUpdate;
class ConfigUpdateEnvelope;
}  // namespace common

namespace grapevine::msp {

// Checks the serialised common.ConfigEnvelope that is to follow `current`. Every error names the broken rule, and has
// the cause kRefusedUpdate. Its code is kUnavailable if other configurations must come first, and otherwise kDenied.
//
// The new configuration must be legal, unless it needs a capability that this version does not know. Then only a later
// version can tell, and ChannelConfig refuses to read it.
base::Result<void> CheckNextConfig(const ChannelConfig& current, base::ByteView config_envelope);
// Checks the serialised common.Envelope of a configuration block likewise, and that a member of `current` signed it.
base::Result<void> CheckConfigTransaction(const ChannelConfig& current, base::ByteView transaction);

// The remaining declarations are the steps of CheckNextConfig, for callers that make or order an update.

// An element that the update changes without the signatures that its mod_policy needs.
struct MissingSignatures {
  std::string element;  // its kind and path, as "[Value]  /Channel/Application/Org1MSP/MSP"
  std::string policy;   // the path in ChannelConfig::policies, as "/Channel/Application/Org1MSP/Admins"
  std::string reason;   // the policy's own explanation
};

// Checks the read set and the versions, and sets `next` to the resulting tree, which may still be illegal. Returns the
// elements that lack signatures, so the update is authorised only if there are none. The error is kInvalid.
// `tree` is that of `current`, and `update` is what `envelope` holds.
base::Result<std::vector<MissingSignatures>> ApplyUpdate(const ChannelConfig& current, const ::common::Config& tree,
                                                         const ::common::ConfigUpdateEnvelope& envelope,
                                                         const ::common::ConfigUpdate& update, ::common::Config& next);
// Fails with kDenied, naming the first element in Fabric's words, unless `missing` is empty.
base::Result<void> CheckSigned(const std::vector<MissingSignatures>& missing);
// Fails with kInvalid if `next` changes what no update may change, such as an organisation's MSP id.
base::Result<void> CheckSuccession(const ::common::Config& current, const ::common::Config& next);

}  // namespace grapevine::msp
