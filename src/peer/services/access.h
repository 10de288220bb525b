// The checks of access to a channel, under the names that this library uses.
#pragma once

#include "endorsement/access.h"

namespace grapevine::services {

using endorsement::CheckAccess;
using endorsement::CheckPolicy;
using endorsement::PolicyOf;

}  // namespace grapevine::services
