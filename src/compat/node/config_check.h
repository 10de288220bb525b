// config/check.h in this namespace; see configuration.h.
#pragma once

#include "config/check.h"
#include "node/configuration.h"
