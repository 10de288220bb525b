// Tells which tag a message may have, and what a message is about (docs/protocol/messages.md#tags). Pure functions.
#pragma once

#include "wire/message.h"

namespace grapevine::wire {

// The tag that senders put. Not always one that HasLegalTag accepts: some contents are never routed, and peer_identity
// only travels inside others.
Tag SenderTag(const Content& content);

// What every message that reaches the gossip handlers must pass. Never asked of messages embedded in others, of
// acknowledgements and of private data.
bool HasLegalTag(const Message& message);

// Whether only members of the channel, or of the organisation, may see it.
inline bool IsChannelRestricted(Tag tag) {
  return tag == Tag::kChannelOnly || tag == Tag::kChannelAndOrg || tag == Tag::kChannelOrOrg;
}

// 12.
bool IsPullMessage(const Message& message);
PullType PullTypeOf(const Message& message);  // kUndefined if it is no pull message
bool IsRemoteStateMessage(const Message& message);
bool IsPrivateDataMessage(const Message& message);
bool IsDiscoveryMessage(const Message& message);

}  // namespace grapevine::wire
