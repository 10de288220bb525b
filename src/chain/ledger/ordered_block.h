// A block as an orderer gives it.
//
// A pure function.
#pragma once

#include "base/bytes.h"
#include "base/result.h"
#include "ledger/block.h"

namespace grapevine::ledger {

// The serialised common.Block without codes and commit hash, which peers find out for themselves, and with as many
// slots of metadata as Fabric 3 demands. Header, data and the orderers' signatures stay as they are. kInvalid if it is
// no block.
base::Result<base::Bytes> AsOrdered(const base::Bytes& block);
// Does the same to a parsed block.
void MakeOrdered(BlockView& block);

}  // namespace grapevine::ledger
