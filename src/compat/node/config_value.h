// config/value.h in this namespace; see configuration.h.
#pragma once

#include "config/value.h"
#include "node/configuration.h"
