// The marks with which Grapevine peers announce large blocks instead of pushing second copies. They are in fields that
// Fabric's peers ignore (docs/protocol/slow-links.md#large-blocks).
#pragma once

#include <cstdint>

#include "wire/envelope.h"
#include "wire/field_reader.h"

namespace grapevine::channel {

// The nonce of a state info whose author pushes along trees, and of a digest that announces a block.
inline constexpr std::uint64_t kAnnouncementNonce = 0x4756;

inline bool TakesAnnouncements(const wire::Envelope& state_info) {
  wire::FieldReader reader(state_info.payload_view());
  return reader.Next() && reader.field().IsVarint(1) && reader.field().integer == kAnnouncementNonce;
}

}  // namespace grapevine::channel
