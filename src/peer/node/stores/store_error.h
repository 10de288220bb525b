// The errors that a peer's databases report to their supervisor.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace grapevine::node {

enum class StoreKind : std::uint8_t { kBlockIndex, kWorldState, kPrivateData, kFabricPeer, kBlockFiles };

// A failed operation of a database. The code is kCorrupt if the database is damaged.
struct StoreError {
  StoreKind store;
  std::string channel;  // It is empty unless the store is a world state.
  base::Error error;
};

}  // namespace grapevine::node
