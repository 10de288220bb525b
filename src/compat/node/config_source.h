// config/source.h in this namespace; see configuration.h.
#pragma once

#include "config/source.h"
#include "node/configuration.h"
