// config/keys.h in this namespace; see configuration.h.
#pragma once

#include "config/keys.h"
#include "node/configuration.h"
