// Computes, reads and signs the update that turns one configuration of a channel into another. Pure functions, except
// that signatures have random nonces.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "client/client_user.h"
#include "common/configtx.pb.h"

namespace grapevine::tools::reconfig {

struct SignedUpdate {
  ::common::ConfigUpdateEnvelope envelope;
  ::common::ConfigUpdate content;  // what `envelope` holds
};

// Returns the smallest update, without signatures, as `configtxlator compute_update` does. The versions of `wanted` do
// not matter. Equal arguments give equal bytes. The update has no write set if the two do not differ.
SignedUpdate ComputeUpdate(const std::string& channel, const ::common::ConfigGroup& current,
                           const ::common::ConfigGroup& wanted);
// Tells whether a configuration has everything that the update writes, in that version or a later one.
bool HasUpdate(const ::common::ConfigGroup& channel, const ::common::ConfigUpdate& update);

// Reads a file of `peer channel signconfigtx`, or the bare output of `configtxlator compute_update`. Fails with
// kInvalid.
base::Result<SignedUpdate> ParseUpdateFile(const std::string& bytes);
// Returns the serialised common.Envelope for an orderer, which is also the content of such a file.
base::Result<std::string> WrapUpdate(const SignedUpdate& update, const ClientUser& user);
// Adds the user's signature. Errors are those of the key.
base::Result<void> AddSignature(::common::ConfigUpdateEnvelope& envelope, const ClientUser& user);

}  // namespace grapevine::tools::reconfig
