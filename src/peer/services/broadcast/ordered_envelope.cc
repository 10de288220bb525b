#include "services/broadcast/ordered_envelope.h"

#include <utility>

#include "endorsement/proposal_form.h"
#include "services/nested_fields.h"
#include "wire/field_reader.h"
#include "wire/in_place.h"

namespace grapevine::services {

base::Result<OrderedEnvelope> ReadOrderedEnvelope(const base::Bytes& message) {
  const auto envelope = wire::ReadFlat(message);
  const base::ByteView payload = envelope ? envelope->bytes[1] : base::ByteView();
  GRAPEVINE_TRY(endorsement::CheckBytesBesideData(message, wire::ReadChecked(payload).bytes[2]));
  // The fields lead through Payload and Header to ChannelHeader and SignatureHeader.
  auto channel = Follow(payload, {{1, true}, {1}, {4}});
  auto creator = Follow(payload, {{1, true}, {2}, {1}});
  if (!envelope || !channel || !creator || !wire::IsUtf8(*channel)) {
    return base::Fail(base::ErrorCode::kInvalid, "the envelope or one of its headers does not decode");
  }
  return OrderedEnvelope{.channel = std::move(*channel),
                         .request = {.data = message.Slice(payload),
                                     .identity = base::Bytes(std::move(*creator)),
                                     .signature = message.Slice(envelope->bytes[2])}};
}

}  // namespace grapevine::services
