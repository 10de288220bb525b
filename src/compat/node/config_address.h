// config/address.h in this namespace; see configuration.h.
#pragma once

#include "config/address.h"
#include "node/configuration.h"
