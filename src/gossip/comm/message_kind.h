// The type of a message, before decoding and after, for lanes and metrics. Internal to the library.
#pragma once

#include <cstddef>
#include <variant>

#include "comm/demultiplexer.h"
#include "wire/envelope.h"
#include "wire/message.h"

namespace grapevine::comm {

// A position in wire::Content, whose order is that of the schema's field numbers.
using MessageKind = std::size_t;
inline constexpr std::size_t kMessageKinds = std::variant_size_v<wire::Content>;

inline MessageKind KindOf(const wire::Message& message) { return message.content.index(); }
// Tells the kind of a message without decoding it; `empty` if that is not possible.
MessageKind KindOf(const wire::Envelope& envelope);
// Returns the same name as wire::TypeName.
const char* TypeName(MessageKind kind);
// Alive messages, membership requests and responses are kLiveness.
Lane LaneOf(MessageKind kind);
// Whether messages of this kind carry blocks or private data. All others overtake them in a send queue.
bool IsTransfer(MessageKind kind);
// Whether a peer still needs such a message after it has waited behind a transfer.
bool OutlastsTransfers(MessageKind kind);

}  // namespace grapevine::comm
