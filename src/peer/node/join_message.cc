#include "node/join_message.h"

#include "channel/config_update.h"

namespace grapevine::node {

channel::JoinMessage MakeJoinMessage(const msp::ChannelConfig& config) { return channel::JoinMessageOf(config); }

}  // namespace grapevine::node
