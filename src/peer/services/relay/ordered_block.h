// Released programs know ledger::AsOrdered by this name.
#pragma once

#include "ledger/ordered_block.h"

namespace grapevine::services {

using ledger::AsOrdered;  // NOLINT(misc-unused-using-decls)

}  // namespace grapevine::services
