#include "channel/marks.h"

#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::channel {

namespace {
constexpr std::uint32_t kRolesField = 0x4756;
}  // namespace

base::Bytes WithRoles(const base::Bytes& payload, std::uint8_t roles) {
  if (roles == 0) return payload;
  return base::Bytes(wire::FieldWriter().Raw(payload.view()).Integer(kRolesField, roles).Take());
}

std::uint64_t NonceOf(const ChannelMember* member) {
  if (member == nullptr) return 0;
  wire::FieldReader reader(member->state_info.payload_view());
  return reader.Next() && reader.field().IsVarint(1) ? reader.field().integer : 0;
}

bool FollowsTrees(const ChannelMember* member) {
  const std::uint64_t mark = NonceOf(member) & kMarkBits;
  return mark == kAnnouncementNonce || mark == kStateTransferNonce;
}

bool HasRole(const ChannelMember* member, std::uint8_t role) {
  constexpr int kMaxFieldsRead = 8;  // An honest state info has four.
  if (member == nullptr) return false;
  wire::FieldReader reader(member->state_info.payload_view());
  for (int i = 0; i < kMaxFieldsRead && reader.Next(); ++i) {
    if (reader.field().IsVarint(kRolesField)) return (reader.field().integer & role) != 0;
  }
  return false;
}

}  // namespace grapevine::channel
