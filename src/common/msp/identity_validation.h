// What the MSPs of a node say about an identity (docs/protocol/identities.md#identity-validation). Pure functions over
// an immutable configuration: run them on workers.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "msp/channel_config.h"
#include "msp/msp.h"

namespace grapevine::msp {

// The MSPs that a node asks about identities: that of its own organisation first, then its channels in order of name.
struct Deserializers {
  MspPtr local;
  std::map<std::string, ChannelConfigPtr> channels;
};

struct IdentityVerdict {
  std::string organization;            // MSP id of the MSP that can deserialise it, valid or not; else empty
  base::Result<IdentityPtr> identity;  // validated
  std::string channel;                 // the channel that validated it; empty: the local MSP
};

IdentityVerdict ValidateIdentity(const Deserializers& deserializers, base::ByteView serialized);

}  // namespace grapevine::msp
