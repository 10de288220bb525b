// Where a channel's organisations and orderers are, as applications are told.
#pragma once

#include "base/bytes.h"
#include "base/result.h"

namespace discovery {
class ConfigResult;
}

namespace grapevine::services {

// Describes the network in a serialised common.ConfigEnvelope. kCorrupt if it is none. Pure function, any thread.
base::Result<discovery::ConfigResult> DescribeNetwork(base::ByteView config_envelope);

}  // namespace grapevine::services
